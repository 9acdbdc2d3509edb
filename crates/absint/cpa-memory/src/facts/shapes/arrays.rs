// SPDX-License-Identifier: Apache-2.0
//! Which cells are elements of arrays, and how the ranges of an array are kept few.
//!
//! Neighbouring ranges are merged unless the program *names* the bound between them, as `count` and `i`
//! do. All choices here are heuristics: each one is sound.

use mem_invariants::{Heap, Kind};
use mem_numbers::Form;
use mem_values::Flags;

use super::unfolding::Part;
use super::{OwningPointers, OwningRange};
use crate::cells::Block;
use crate::state::{Cell, State, Value};

impl State {
    /// If `cell` is an *element*, the distance to the next one. An element is a dirty cell in an array
    /// that is null or points to a private object on the heap.
    pub(super) fn element_stride(&self, heap: &Heap, cell: &Cell) -> Option<i128> {
        if !heap.tracks_shapes() || !cell.is_dirty || cell.value.ty.bits != heap.word.bits {
            return None;
        }
        let value = self.resolved(cell.value);
        let is_on_heap = |object| {
            self.object(object).is_private()
                && !self.has_class(heap, object, |class| class.kind != Kind::Heap)
        };
        if value.as_constant() != Some(0) && !is_on_heap(value.object?)
            || self.has_class(heap, cell.object, |class| class.is_vector)
            || self.is_table_of_library(heap, cell.object)
        {
            return None;
        }
        let array = self.array_around(heap, cell.object, &cell.offset);
        let stride = array.map_or(cell.offset.content(), |array| array.stride);
        (stride >= heap.word_bytes() && self.is_live(cell.object)).then_some(stride)
    }

    /// Notes that `block`, which has no cell and no range, has been filled with zeros.
    pub(super) fn note_cleared(&mut self, heap: &Heap, block: Block) {
        let stride = heap.word_bytes();
        if heap.tracks_shapes()
            && self.is_live(block.object)
            && self
                .array_around(heap, block.object, &block.offset)
                .is_some_and(|it| it.stride == stride)
            && block.length.divided(stride).is_some()
            && let Some(end) = block.end()
        {
            let first =
                OwningRange::single(block.object, block.offset, stride, OwningPointers::NULL);
            self.add_range(OwningRange { end, ..first });
        }
    }

    /// Merges and drops ranges, so that each array has few.
    pub(super) fn simplify_ranges(&mut self, heap: &mut Heap) {
        (0..self.facts.shapes.ranges.len()).for_each(|at| self.trim_zeros(heap, at));
        self.take_ranges(|state, range| state.is_empty(range));
        for range in self.facts.shapes.ranges.clone() {
            if !range.is_null() && self.is_in_array(heap, &range) {
                self.cover_zeros_around(heap, &range);
            }
        }
        while let Some([left, right]) = self.mergeable_ranges(heap) {
            let (later, earlier) =
                (self.facts.shapes.ranges[right], &mut self.facts.shapes.ranges[left]);
            earlier.end = later.end;
            earlier.pointers = earlier.pointers.join(heap, later.pointers);
            self.facts.shapes.ranges.remove(right);
        }
        for range in self.take_ranges(|state, range| state.is_useless(heap, range)) {
            self.uncover(heap, &range);
        }
        self.unify_bounds(heap);
    }

    /// Shortens the range with the index `at` to the count of its array, if it has only null pointers and
    /// nothing else says where it ends.
    fn trim_zeros(&mut self, heap: &mut Heap, at: usize) {
        let range = self.facts.shapes.ranges[at];
        if !range.is_null() || self.has_known_end(heap, &range) {
            return;
        }
        let is_within = |name: &Form| {
            self.numbers.is_at_most(&range.start, name)
                && self.numbers.is_at_most(name, &range.end)
                && range.phase_of(name) == Some(0)
        };
        let count = self.lasting_names(heap, &range).find(is_within);
        if let Some(count) = count {
            self.facts.shapes.ranges[at].end = count;
            self.uncover(heap, &OwningRange { start: count, ..range });
        }
    }

    /// Whether the program names the end of `range`, or another range or an element starts there.
    fn has_known_end(&self, heap: &Heap, range: &OwningRange) -> bool {
        let follows = |(_, part): &(Part, OwningRange)| {
            part != range && self.numbers.are_equal(&part.start, &range.end)
        };
        self.is_named_bound(heap, range, &range.end)
            || self.parts_of(heap, range.holder).iter().any(follows)
    }

    /// Gives equal bounds the same form, that of a name if they have one. A join then keeps them equal.
    fn unify_bounds(&mut self, heap: &Heap) {
        let mut known = Vec::new();
        for holder in self.indices() {
            for (part, range) in self.parts_of(heap, holder) {
                let names = self.names(heap, &range);
                let unified = |bound: Form| {
                    let bound = self.numbers.folded(&bound);
                    if bound.as_constant().is_some() {
                        return bound;
                    }
                    self.equal_form(&names, &bound)
                        .or_else(|| self.equal_form(&known, &bound))
                        .unwrap_or(bound)
                };
                let (start, mut end) = (unified(range.start), unified(range.end));
                if range.hole.is_some() {
                    end = start.shifted(range.stride);
                }
                match part {
                    Part::Element(at) => {
                        self.cells[at].offset = start;
                        end = start.shifted(range.stride);
                    }
                    Part::Range(at) => {
                        self.facts.shapes.ranges[at] = OwningRange { start, end, ..range }
                    }
                }
                known.extend([start, end]);
            }
        }
    }

    /// Whether `range` may be merged with its neighbours.
    pub(super) fn is_in_array(&self, heap: &Heap, range: &OwningRange) -> bool {
        let array = self.array_around(heap, range.holder, &range.start);
        range.hole.is_none()
            && (range.as_member().is_none() || array.is_some_and(|it| it.stride == range.stride))
    }

    /// The offset of the first pointer of the array that `range` is a part of.
    pub(super) fn origin_of(&self, heap: &Heap, range: &OwningRange) -> i128 {
        let first = self.array_around(heap, range.holder, &range.start).map_or(0, |it| it.first);
        first + (range.start.constant - first).rem_euclid(range.stride)
    }

    /// The end that `range` would have if it extended to the end of its holder.
    fn limit_of(&self, heap: &Heap, range: &OwningRange) -> Option<Form> {
        let last = self.object(range.holder).room.shifted(-heap.word_bytes());
        Some(last.shifted(range.stride - range.phase_of(&last)?))
    }

    /// A form that equals `bound`, a bound of `range`, and that comes from the value of a variable or a
    /// member, or is an end of the array.
    fn name_of(&self, heap: &Heap, range: &OwningRange, bound: &Form) -> Option<Form> {
        self.equal_form(&self.names(heap, range), bound)
    }

    /// The first of `forms` that equals `wanted`.
    fn equal_form(&self, forms: &[Form], wanted: &Form) -> Option<Form> {
        forms.iter().copied().find(|form| self.numbers.are_equal(form, wanted))
    }

    /// The offsets in the array of `range` that the program names, and the ends of that array. The
    /// members come before the variables, which they outlive.
    fn names(&self, heap: &Heap, range: &OwningRange) -> Vec<Form> {
        let origin = Form::constant(self.origin_of(heap, range));
        let variables = self
            .frames
            .iter()
            .flatten()
            .filter_map(|(_, value)| self.position_of(heap, range, value));
        std::iter::once(origin).chain(self.lasting_names(heap, range)).chain(variables).collect()
    }

    /// The offsets in the array of `range` that a member or a global variable names, and its end.
    pub(super) fn lasting_names(
        &self,
        heap: &Heap,
        range: &OwningRange,
    ) -> impl Iterator<Item = Form> {
        let members = self.cells.iter().filter(|cell| cell.offset.as_constant().is_some());
        members
            .filter_map(|cell| self.position_of(heap, range, &cell.value))
            .chain(self.limit_of(heap, range))
    }

    /// Whether the program names the element that follows `bound`, or the one that precedes it.
    fn is_named_bound(&self, heap: &Heap, range: &OwningRange, bound: &Form) -> bool {
        let previous = bound.shifted(-range.stride);
        self.name_of(heap, range, bound).is_some()
            || self
                .frames
                .iter()
                .flatten()
                .filter_map(|(_, value)| self.position_of(heap, range, value))
                .any(|it| self.numbers.are_equal(&it, &previous))
    }

    /// The offset of the pointer that `value` selects in the array of `range`, as an index or a cursor.
    fn position_of(&self, heap: &Heap, range: &OwningRange, value: &Value) -> Option<Form> {
        match value.object {
            None => Form::constant(self.origin_of(heap, range)).plus(range.stride, &value.form),
            Some(object) if object == range.holder => {
                Some(value.form.shifted((-range.phase_of(&value.form)?).rem_euclid(range.stride)))
            }
            Some(_) => None,
        }
    }

    /// Whether `range` has only null pointers, which the program is unlikely to find again.
    fn is_useless(&self, heap: &Heap, range: &OwningRange) -> bool {
        let precedes = |(_, part): &(Part, OwningRange)| {
            part != range && self.numbers.are_equal(&part.end, &range.start)
        };
        let has_known_start = || {
            self.is_named_bound(heap, range, &range.start)
                || self.parts_of(heap, range.holder).iter().any(precedes)
        };
        range.is_null() && !(has_known_start() && self.has_known_end(heap, range))
    }

    /// The indices of two ranges of which the second begins where the first ends, and whose
    /// difference is not worth keeping.
    fn mergeable_ranges(&self, heap: &Heap) -> Option<[usize; 2]> {
        let ranges = &self.facts.shapes.ranges;
        let pairs = itertools::iproduct!(0..ranges.len(), 0..ranges.len());
        pairs.map(<[usize; 2]>::from).find(|&[one, other]| {
            let (left, right) = (&ranges[one], &ranges[other]);
            one != other
                && (left.holder, left.stride) == (right.holder, right.stride)
                && self.is_in_array(heap, left)
                && self.is_in_array(heap, right)
                && self.numbers.are_equal(&left.end, &right.start)
                && (left.is_null() == right.is_null()
                    || !self.is_named_bound(heap, left, &left.end))
        })
    }

    /// Adds ranges for the null pointers before and after `range`, as in a table from `calloc`.
    fn cover_zeros_around(&mut self, heap: &mut Heap, range: &OwningRange) {
        let neighbours = Vec::from_iter(self.ranges_of(range.holder).copied());
        let gap = OwningRange { pointers: OwningPointers::NULL, ..*range };
        let origin = Form::constant(self.origin_of(heap, range));
        for start in std::iter::once(origin).chain(neighbours.iter().map(|it| it.end)) {
            self.cover_zeros(heap, OwningRange { start, end: range.start, ..gap });
        }
        let farthest = Form::constant(self.numbers.interval(&range.end).high);
        let ends =
            self.limit_of(heap, range).into_iter().chain(neighbours.iter().map(|it| it.start));
        for end in ends.chain([farthest]) {
            self.cover_zeros(heap, OwningRange { start: range.end, end, ..gap });
        }
    }

    /// Adds the range `gap` of null pointers, if the fields say that it holds.
    fn cover_zeros(&mut self, heap: &mut Heap, gap: OwningRange) -> Option<()> {
        let block = gap.block(heap)?;
        let is_well_formed = gap.phase_of(&gap.end) == Some(0)
            && self.numbers.is_at_most(&gap.start, &gap.end)
            && self.is_inside(heap, gap.holder, &block.offset, &block.length);
        let offset = is_well_formed.then(|| self.any_offset_in(&gap))??;
        let flags = self.flags_without_cells(heap, gap.holder, &offset, heap.word_bytes() as i64);
        let meets_cell =
            |cell: &Cell| cell.is_dirty && self.may_touch(heap, &gap, &cell.location().block());
        let meets_range = |other: &OwningRange| {
            let bytes = heap.word_bytes();
            let is_interleaved = (other.holder, other.stride) == (gap.holder, gap.stride)
                && gap
                    .phase_of(&other.start)
                    .is_some_and(|it| (bytes..=gap.stride - bytes).contains(&it));
            !is_interleaved && self.may_touch(heap, other, &block)
        };
        if flags != Flags::ZERO
            || self.cells.iter().any(meets_cell)
            || self.facts.shapes.ranges.iter().any(meets_range)
        {
            return None;
        }
        self.evict_cells(heap, |state, heap, cell| {
            state.may_touch(heap, &gap, &cell.location().block())
        });
        self.add_range(gap);
        Some(())
    }
}
