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

use mem_numbers::form::Form;
use mem_numbers::generalisation::{Generalisation, Purpose};
use mem_numbers::numbers::Range;
use mem_unknowns::Heap;
use mem_values::flags::{FieldId, FlagVector, Flags};
use mem_values::hull::Values;
use mem_values::layers::Layers;
use mem_values::targets::Place;

use super::Location;
use crate::state::{ObjectIndex, State};

/// The maximum number of segments that a state begins.
const MAX_SEGMENTS: usize = 8;
/// The number of widenings after which a loop invariant gets no further segments.
const LAST_NEW_SEGMENT: u32 = 3;
/// The flags with which an element may hold any value, so that a segment would say nothing.
const ARBITRARY: Flags = Flags::INDETERMINATE.union(Flags::WILD);

/// A prefix of an array in the latest object of a single class.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Segment {
    /// The elements of the array, without an upper limit.
    pub(crate) elements: Place,
    /// The segment has the elements whose offset in the object is less than this.
    pub(crate) end: Form,
    /// Whether an element may be zero. Each other element has a value from its field's invariant.
    pub(crate) may_be_zero: bool,
}

impl Segment {
    /// The segment that has none of `elements`, and so holds in any state.
    fn empty(elements: Place) -> Self {
        Self { elements, end: Form::constant(elements.first.into()), may_be_zero: false }
    }

    /// The number of elements in the segment, if a form can express it.
    pub(crate) fn length(&self) -> Option<Form> {
        self.end.shifted((-self.elements.first).into()).divided(self.elements.stride.into())
    }

    /// The flags of an element of the segment, given the `flags` of its field.
    pub(crate) fn narrowed(&self, flags: Flags) -> Flags {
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

/// The field for an array of which the scalar `place` is an element, if one has been found.
pub(crate) fn array_at(heap: &Heap, place: Place) -> Option<FieldId> {
    heap.field(heap.known_field(place)?).overlapping().find(|&field| {
        let array = heap.field(field).place;
        !array.is_scalar() && array.run == 1 && array.is_aligned_with(place)
    })
}

/// The segments of the join of two `sides`, with ends over the symbols of `forms`.
pub(crate) fn joined_segments(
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
    for &Segment { elements, .. } in
        sides[0].segments.iter().chain(sides[1].segments.iter().filter(|_| takes_new))
    {
        if joined.iter().any(|known| known.elements == elements) {
            continue;
        }
        let own = sides.map(|side| {
            let found = side.segments.iter().find(|segment| segment.elements == elements);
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
    pub(super) fn may_extend_segment(&self, heap: &Heap, location: Location) -> bool {
        !heap.is_coarse()
            && heap.layers.contains(Layers::ARRAYS)
            && self.only_place(heap, location).is_some_and(|place| array_at(heap, place).is_some())
    }

    /// After the commit of a value with `flags` to `location`: extends the segment that ends there, or
    /// begins a segment at the first element of an array.
    pub(crate) fn extend_segment(&mut self, heap: &mut Heap, location: Location, flags: Flags) {
        if flags.intersects(ARBITRARY) {
            return;
        }
        if self.may_extend_segment(heap, location) {
            self.begin_segment(heap, location, flags);
        }
        for at in 0..self.segments.len() {
            let segment = self.segments[at];
            let Some(offset) = self.offset_in(heap, &segment, location) else { continue };
            let next = offset.shifted(segment.elements.stride.into());
            if self.numbers.is_at_most(&offset, &segment.end)
                && self.numbers.is_at_most(&segment.end, &next)
            {
                self.segments[at].end = next;
                self.segments[at].may_be_zero |= flags.contains(Flags::ZERO);
                self.extend_over_zeros(heap, at);
            }
        }
    }

    /// Extends the segment with the index `at` over the following elements that are certainly zero. An
    /// initialiser such as `{1, 2}` clears those before it stores the others.
    fn extend_over_zeros(&mut self, heap: &mut Heap, at: usize) {
        let Place { class, stride, bytes, .. } = self.segments[at].elements;
        while let Some(end) = self.segments[at].end.as_constant()
            && let Ok(end) = i64::try_from(end)
            && let Some(field) = heap.known_field(Place::scalar(class, end, bytes))
            && self.flags_of(heap, field) == Flags::ZERO
        {
            self.segments[at].end = Form::constant((end + stride).into());
            self.segments[at].may_be_zero = true;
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
            && self.segments.len() < MAX_SEGMENTS
            && self.segments.iter().all(|segment| segment.elements != elements)
            && self.is_certain(heap, location.object)
            && (self.flags_of(heap, field) - flags).intersects(Flags::NO_OBJECT)
        {
            self.segments.push(Segment::empty(elements));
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

    /// Narrows the `values` that the fields allow at `location`, if that lies in a segment.
    pub(super) fn restrict_to_segment(
        &self,
        heap: &mut Heap,
        location: Location,
        values: &mut Values,
    ) {
        for segment in &self.segments {
            if let Some(offset) = self.offset_in(heap, segment, location)
                && self.numbers.is_at_most(&offset.shifted(1), &segment.end)
            {
                values.flags = segment.narrowed(values.flags);
            }
        }
    }

    /// Weakens or removes the segments that a write of values with `flags` to `field` may affect.
    ///
    /// Each element of a segment has been committed to a field that is aligned with it, and each later
    /// write to its bytes updates that field. So fields with elements of another size do not matter.
    pub(crate) fn weaken_segments(&mut self, heap: &Heap, field: FieldId, flags: Flags) {
        let place = heap.field(field).place;
        self.segments.retain_mut(|segment| {
            let is_hit = place.bytes == segment.elements.bytes && place.overlaps(segment.elements);
            segment.may_be_zero |= is_hit && flags.contains(Flags::ZERO);
            !(is_hit && flags.intersects(ARBITRARY))
        });
    }

    /// Weakens the segments of a join as the commits of that join have weakened the segments of an
    /// operand, from `before` to `after`.
    pub(crate) fn weaken_segments_like(&mut self, before: &[Segment], after: &[Segment]) {
        self.segments.retain_mut(|own| {
            let [old, new] =
                [before, after].map(|all| all.iter().find(|it| it.elements == own.elements));
            own.may_be_zero |= new.is_some_and(|new| new.may_be_zero);
            old.is_none() || new.is_some_and(|new| old.is_some_and(|old| old.end == new.end))
        });
    }

    /// Weakens the segments after other code has set the flags `written`.
    pub(crate) fn weaken_segments_by(&mut self, heap: &mut Heap, written: &FlagVector) {
        for segment in self.segments.clone() {
            for field in heap.fields_with_extents(segment.elements.class) {
                self.weaken_segments(heap, field, written.get(field));
            }
        }
    }

    /// Moves what each segment says into the flags of the fields that it covers entirely, where callers
    /// and callees see it too.
    pub(crate) fn promote_segments(&mut self, heap: &mut Heap) {
        self.promote_prefixes(heap);
        for segment in self.segments.clone() {
            let covers_object = self.indices().any(|index| {
                let size = self.object(index).before.plus(1, &self.object(index).room);
                self.is_object_of(heap, &segment, index)
                    && size.is_some_and(|size| self.numbers.is_at_most(&size, &segment.end))
            });
            let least_end = self.numbers.bounds(&segment.end).low;
            for field in heap.fields_with_extents(segment.elements.class) {
                let place = heap.field(field).place;
                if (place.bytes, place.run) == (segment.elements.bytes, 1)
                    && segment.elements.starts().includes(place.starts())
                    && (covers_object || i128::from(place.last) < least_end)
                    // Relations and variants have not been checked for indeterminate values.
                    && !heap.has_relations(field)
                {
                    let flags = self.flags_of(heap, field);
                    if segment.narrowed(flags) != flags {
                        self.changes.assign(field, segment.narrowed(flags));
                    }
                }
            }
        }
    }
}
