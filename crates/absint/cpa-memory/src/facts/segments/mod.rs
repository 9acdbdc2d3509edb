// SPDX-License-Identifier: Apache-2.0
//! The prefixes of arrays that have been written (Cousot, Cousot and Logozzo, *A Parametric
//! Segmentation Functor for Fully Automatic and Scalable Array Content Analysis*, 2011).
//!
//! ```c
//! while (used < 64 && more()) names[used++] = "text";
//! if (pick < used) puts(names[pick]);   // below `used`, no element is indeterminate or null
//! ```
//!
//! The invariant of the array's field says which values are stored. A *segment* adds that the elements
//! up to a symbolic end hold one of those values, and no longer what they held before.

use mem_invariants::Heap;
use mem_numbers::{Form, Generalisation, Purpose, Range};
use mem_values::{FieldId, Flags, Layers, Offsets, Place, Values};
use module_interp::Mismatch;
use serde::{Deserialize, Serialize};

use crate::cells::Location;
use crate::cells::{Places, array_at};
use crate::facts::{Fact, SideEffect};
use crate::fields::Write;
use crate::join::{Join, Joined};
use crate::membership::{MAX_ELEMENTS, Membership};
use crate::state::{Cell, Frame, Object, ObjectIndex, State};

/// The segments of a state. Entry and exit states have none.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Segments {
    #[serde(skip)]
    all: Vec<Segment>,
}

/// The maximum number of segments that a state begins.
const MAX_SEGMENTS: usize = 8;
/// The number of widenings after which a loop invariant gets no further segments.
const LAST_NEW_SEGMENT: u32 = 3;
/// The flags with which an element may hold any value, so that a segment would say nothing.
const ARBITRARY: Flags = Flags::INDETERMINATE.union(Flags::WILD);

/// A prefix of an array in the latest object of a single class.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Segment {
    /// The elements of the array, without an upper limit.
    elements: Place,
    /// The segment has the elements whose offset in the object is less than this.
    end: Form,
    /// Whether an element may be zero. Each other element has a value from its field's invariant.
    may_be_zero: bool,
}

impl Segment {
    /// The segment that has none of `elements`, and so holds in any state.
    fn empty(elements: Place) -> Self {
        Self { elements, end: Form::constant(elements.first.into()), may_be_zero: false }
    }

    /// The number of elements in the segment, if a form can express it.
    fn length(&self) -> Option<Form> {
        self.end.shifted((-self.elements.first).into()).divided(self.elements.stride.into())
    }

    /// The flags of an element of the segment, given the `flags` of its field.
    fn narrowed(&self, flags: Flags) -> Flags {
        let mut narrowed = flags - ARBITRARY;
        narrowed.set(Flags::ZERO, self.may_be_zero && flags.intersects(Flags::NO_OBJECT));
        narrowed
    }

    /// Whether `bytes` bytes at `offset` have the size and the alignment of an element.
    fn is_in_step(&self, offset: &Form, bytes: i64) -> bool {
        let distance = offset.shifted((-self.elements.first).into());
        bytes == self.elements.bytes && distance.divided(self.elements.stride.into()).is_some()
    }
}

/// The segments of the join of two `sides`, with ends over the symbols of `forms`.
fn joined_segments(
    sides: [&State; 2],
    purpose: Purpose,
    forms: &mut Generalisation<'_>,
) -> Vec<Segment> {
    let takes_new = match purpose {
        Purpose::Merge => true,
        Purpose::Widen(earlier) => earlier < LAST_NEW_SEGMENT,
        Purpose::Inclusion(_) | Purpose::Interface(_) => false,
    };
    let mut joined: Vec<Segment> = Vec::new();
    for &Segment { elements, .. } in sides[0]
        .facts
        .segments
        .all
        .iter()
        .chain(sides[1].facts.segments.all.iter().filter(|_| takes_new))
    {
        if joined.iter().any(|known| known.elements == elements) {
            continue;
        }
        let own = sides.map(|side| {
            let found = side.facts.segments.all.iter().find(|segment| segment.elements == elements);
            found.map_or(Segment::empty(elements), |it| Segment {
                end: side.numbers.folded(&it.end),
                ..*it
            })
        });
        let end = forms.offset(own.map(|segment| Some(segment.end)));
        joined.push(Segment {
            elements,
            end,
            may_be_zero: own[0].may_be_zero || own[1].may_be_zero,
        });
    }
    joined
}

impl State {
    /// Whether a store to `location`, which has a constant offset, may begin or extend a segment.
    fn may_extend_segment(&self, heap: &Heap, location: Location) -> bool {
        !heap.is_coarse()
            && heap.layers.contains(Layers::ARRAYS)
            && self.only_place(heap, location).is_some_and(|place| array_at(heap, place).is_some())
    }

    /// After the commit of a value with `flags` to `location`: extends the segment that ends there, or
    /// begins a segment at the first element of an array.
    fn extend_segment(&mut self, heap: &mut Heap, location: Location, flags: Flags) {
        if flags.intersects(ARBITRARY) {
            return;
        }
        if self.may_extend_segment(heap, location) {
            self.begin_segment(heap, location, flags);
        }
        for at in 0..self.facts.segments.all.len() {
            let segment = self.facts.segments.all[at];
            let Some(offset) = self.offset_in(heap, &segment, location) else { continue };
            let next = offset.shifted(segment.elements.stride.into());
            if self.numbers.is_at_most(&offset, &segment.end)
                && self.numbers.is_at_most(&segment.end, &next)
            {
                self.facts.segments.all[at].end = next;
                self.facts.segments.all[at].may_be_zero |= flags.contains(Flags::ZERO);
                self.extend_over_zeros(heap, at);
            }
        }
    }

    /// Extends the segment with the index `at` over the following elements that are certainly zero. An
    /// initialiser such as `{1, 2}` clears those before it stores the others.
    fn extend_over_zeros(&mut self, heap: &mut Heap, at: usize) {
        let Place { class, stride, bytes, .. } = self.facts.segments.all[at].elements;
        while let Some(end) = self.facts.segments.all[at].end.as_constant()
            && let Ok(end) = i64::try_from(end)
            && let Some(field) = heap.known_field(Place::scalar(class, end, bytes))
            && self.flags_of(heap, field) == Flags::ZERO
        {
            self.facts.segments.all[at].end = Form::constant((end + stride).into());
            self.facts.segments.all[at].may_be_zero = true;
        }
    }

    /// Adds an empty segment if `location` is the first element of an array whose other elements may
    /// hold more than a value with `flags`.
    fn begin_segment(&mut self, heap: &mut Heap, location: Location, flags: Flags) {
        let Some(place) = self.only_place(heap, location) else { return };
        let Some(field) = array_at(heap, place) else { return };
        let elements = heap.field(field).place.without_end();
        // Input bytes take all values anyway.
        let is_any_byte = |range: Range| range.interval.high - range.interval.low >= 254;
        let is_data = place.bytes == 1 && heap.field(field).hull.numbers.is_some_and(is_any_byte);
        if elements.first == place.first
            && !is_data
            && self.facts.segments.all.len() < MAX_SEGMENTS
            && self.facts.segments.all.iter().all(|segment| segment.elements != elements)
            && self.is_certain(heap, location.object)
            && (self.flags_of(heap, field) - flags).intersects(Flags::NO_OBJECT)
        {
            self.facts.segments.all.push(Segment::empty(elements));
        }
    }

    /// The offset of `location` in its object, if it is certainly an element of the array of `segment`.
    fn offset_in(&self, heap: &mut Heap, segment: &Segment, location: Location) -> Option<Form> {
        let offset =
            self.numbers.folded(&self.object(location.object).before.plus(1, &location.offset)?);
        let is_element = self.is_object_of(heap, segment, location.object)
            && segment.is_in_step(&offset, location.bytes)
            && self.numbers.is_at_most(&Form::constant(segment.elements.first.into()), &offset);
        is_element.then_some(offset)
    }

    /// Whether `object` certainly is the object that `segment` describes.
    fn is_object_of(&self, heap: &mut Heap, segment: &Segment, object: ObjectIndex) -> bool {
        heap.sets.only_class(self.object(object).targets) == Some(segment.elements.class)
            && self.is_certain(heap, object)
    }

    /// Weakens or removes the segments that a write of values with `flags` to `field` may affect.
    ///
    /// Each element of a segment has been committed to a field that is aligned with it, and each later
    /// write to its bytes updates that field. So fields with elements of another size do not matter.
    fn weaken_segments(&mut self, heap: &Heap, field: FieldId, flags: Flags) {
        let place = heap.field(field).place;
        self.facts.segments.all.retain_mut(|segment| {
            let is_hit = place.bytes == segment.elements.bytes && place.overlaps(segment.elements);
            segment.may_be_zero |= is_hit && flags.contains(Flags::ZERO);
            !(is_hit && flags.intersects(ARBITRARY))
        });
    }

    /// Weakens the segments of a join as the commits of that join have weakened the segments of an
    /// operand, from `before` to `after`.
    fn weaken_segments_like(&mut self, before: &[Segment], after: &[Segment]) {
        self.facts.segments.all.retain_mut(|own| {
            let [old, new] =
                [before, after].map(|all| all.iter().find(|it| it.elements == own.elements));
            own.may_be_zero |= new.is_some_and(|new| new.may_be_zero);
            old.is_none() || new.is_some_and(|new| old.is_some_and(|old| old.end == new.end))
        });
    }
}

impl Segments {
    /// Narrows the `values` that the fields allow at `location`, if that lies in a segment.
    pub(crate) fn narrow(state: &State, heap: &mut Heap, location: Location, values: &mut Values) {
        for segment in &state.facts.segments.all {
            if let Some(offset) = state.offset_in(heap, segment, location)
                && state.numbers.is_at_most(&offset.shifted(1), &segment.end)
            {
                values.flags = segment.narrowed(values.flags);
            }
        }
    }

    /// Whether a store to `location` should be committed at once.
    pub(crate) fn commits_at_once(state: &State, heap: &Heap, location: Location) -> bool {
        state.may_extend_segment(heap, location)
    }

    /// `state` becomes an exit state of its unit, which has no segments.
    pub(crate) fn on_exit(state: &mut State) {
        state.facts.segments.all.clear();
    }
}

impl Fact for Segments {
    fn on_new_thread(state: &mut State, heap: &Heap) {
        state.facts.segments.all.retain(|it| !heap.is_always_confined(it.elements.class));
    }

    #[inline(always)]
    fn on_side_effect(state: &mut State, heap: &mut Heap, effect: SideEffect<'_>) {
        match effect {
            SideEffect::Flags(written) => {
                for segment in state.facts.segments.all.clone() {
                    for field in heap.fields_with_extents(segment.elements.class) {
                        state.weaken_segments(heap, field, written.get(field));
                    }
                }
            }
            SideEffect::Damage(damage) => {
                state
                    .facts
                    .segments
                    .all
                    .retain(|it| !heap.is_changed_by(damage, it.elements.class));
            }
            SideEffect::WildWrite(_) => {}
        }
    }

    fn after_commit(state: &mut State, heap: &mut Heap, cell: &Cell, _: &Places, values: &Values) {
        state.extend_segment(heap, cell.location(), values.flags);
    }

    fn on_update(state: &mut State, heap: &mut Heap, field: FieldId, values: &Values, _: Write) {
        state.weaken_segments(heap, field, values.flags);
    }

    /// Moves what each segment says into the flags of the fields that it covers entirely, where callers
    /// and callees see it too.
    fn promote(state: &mut State, heap: &mut Heap) {
        for segment in state.facts.segments.all.clone() {
            let covers_object = state.indices().any(|index| {
                let size = state.object(index).before.plus(1, &state.object(index).room);
                state.is_object_of(heap, &segment, index)
                    && size.is_some_and(|size| state.numbers.is_at_most(&size, &segment.end))
            });
            let least_end = state.numbers.bounds(&segment.end).low;
            for field in heap.fields_with_extents(segment.elements.class) {
                let place = heap.field(field).place;
                if (place.bytes, place.run) == (segment.elements.bytes, 1)
                    && segment.elements.starts().includes(place.starts())
                    && (covers_object || i128::from(place.last) < least_end)
                    // Relations and variants have not been checked for indeterminate values.
                    && !heap.has_relations(field)
                {
                    let flags = state.flags_of(heap, field);
                    if segment.narrowed(flags) != flags {
                        state.changes.assign(field, segment.narrowed(flags));
                    }
                }
            }
        }
    }

    fn join_forms(join: &mut Join<'_>, _: &[Frame]) {
        join.facts.segments.all = joined_segments(join.sides, join.purpose, &mut join.forms);
    }

    fn list_indices(join: &Join<'_>, indices: &mut Vec<Form>) {
        indices.extend(join.facts.segments.all.iter().filter_map(Segment::length));
    }

    /// Tests the first elements of each segment against the invariants of their fields.
    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        for segment in &test.state.facts.segments.all {
            let (elements, end) = (segment.elements, test.numbers.bounds(&segment.end).low);
            let is_its_object = |object: &Object| {
                object.flags.is_empty()
                    && object.pending.is_none()
                    && test.heap.sets.only_class(object.targets) == Some(elements.class)
            };
            let known =
                test.state.objects.iter().position(is_its_object).and_then(|at| test.instances[at]);
            let declared = test.heap.class(elements.class).declared();
            let instance = known.or(declared.map(|id| test.execution.declared(id)));
            let Some(instance) = instance.filter(|&it| test.execution.is_live(it)) else {
                continue;
            };
            for &field in &test.heap.class(elements.class).fields {
                let place = test.heap.field(field).place;
                let Some(values) =
                    test.values_of(field).filter(|_| place.is_aligned_with(elements))
                else {
                    continue;
                };
                let values = Values { flags: segment.narrowed(values.flags), ..values };
                for offset in place.elements().take(MAX_ELEMENTS).map(i128::from) {
                    if offset < end
                        && elements.starts().includes(Offsets::constant(offset))
                        && let Some(concrete) = test.execution.load(instance, offset, place.bytes)
                    {
                        test.among(&values, concrete, place).map_err(|why| {
                            format!("the written element at offset {offset} {why}")
                        })?;
                    }
                }
            }
        }
        Ok(())
    }

    fn around_commits(
        joined: &mut Joined<'_, '_>,
        heap: &mut Heap,
        proceed: impl FnOnce(&mut Joined<'_, '_>, &mut Heap),
    ) {
        let earlier = [
            joined.sides[0].facts.segments.all.clone(),
            joined.sides[1].facts.segments.all.clone(),
        ];
        proceed(joined, heap);
        for (side, earlier) in joined.sides.iter().zip(&earlier) {
            joined.result.weaken_segments_like(earlier, &side.facts.segments.all);
        }
    }
}
