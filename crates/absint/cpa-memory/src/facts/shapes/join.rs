// SPDX-License-Identifier: Apache-2.0
//! The join of the elements and the owning ranges of two objects, which are paired in their order.

use mem_invariants::Heap;
use mem_numbers::Form;

use super::OwningRange;
use crate::join::{Join, Joined, Match, Side};
use crate::state::{Cell, ObjectIndex, Value};

/// Gives up the ranges of both operands that have no match, and gives the result the nodes of both.
pub(super) fn reconcile(joined: &mut Joined<'_, '_>, heap: &mut Heap) {
    let shapes = &mut joined.result.facts.shapes;
    let origins = std::mem::take(&mut shapes.origins);
    for (side, state) in joined.sides.iter_mut().enumerate() {
        for at in (0..state.facts.shapes.ranges.len()).rev() {
            if origins.iter().all(|known| known[side] != at) {
                let range = state.facts.shapes.ranges.remove(at);
                state.give_up_range(heap, &range);
            }
        }
        state.facts.shapes.nodes.iter().for_each(|node| shapes.add_node(heap, node));
    }
}

impl Join<'_> {
    /// The objects of both operands that `object` stands for, if they are live and keep their anchors.
    fn holders(&self, object: ObjectIndex) -> Option<[ObjectIndex; 2]> {
        let [one, other] = [0, 1].map(|side| match self.pairs[object.index()][side] {
            Side::Object(index, Form::ZERO) if self.sides[side].is_live(index) => Some(index),
            _ => None,
        });
        Some([one?, other?])
    }

    /// Matches the elements and the ranges of `object`, whatever their offsets are.
    pub(crate) fn match_shapes(&mut self, object: ObjectIndex) {
        if self.heap.tracks_shapes()
            && let Some(holders) = self.holders(object)
        {
            self.match_elements(object, holders);
            self.match_ranges(object, holders);
        }
    }

    fn match_elements(&mut self, object: ObjectIndex, holders: [ObjectIndex; 2]) {
        let [ours, theirs] = [0, 1].map(|side| {
            let state = self.sides[side];
            let is_element = |cell: &Cell| {
                cell.object == holders[side] && state.element_stride(self.heap, cell).is_some()
            };
            Vec::from_iter(state.cells.iter().enumerate().filter(|(_, cell)| is_element(cell)))
        });
        for ((our_at, ours), (their_at, theirs)) in ours.into_iter().zip(theirs) {
            let offset = self.forms.offset([Some(ours.offset), Some(theirs.offset)]);
            let value = self.common_value(&ours.value, &theirs.value);
            let positions = [Some(our_at), Some(their_at)];
            self.matches.push(Match { cell: Cell { object, offset, value, ..*ours }, positions });
        }
    }

    fn match_ranges(&mut self, holder: ObjectIndex, holders: [ObjectIndex; 2]) {
        let [ours, theirs] = [0, 1].map(|side| {
            let is_free =
                |at: usize| self.facts.shapes.origins.iter().all(|known| known[side] != at);
            let ranges = self.sides[side].facts.shapes.ranges.iter().enumerate();
            Vec::from_iter(
                ranges.filter(|&(at, range)| range.holder == holders[side] && is_free(at)),
            )
        });
        for ((our_at, ours), (their_at, theirs)) in ours.into_iter().zip(theirs) {
            if let Some(range) = self.range(holder, [ours, theirs]) {
                self.facts.shapes.ranges.push(range);
                self.facts.shapes.origins.push([our_at, their_at]);
            }
        }
    }

    /// A range of `holder` that generalises two ranges, if they are alike.
    fn range(
        &mut self,
        holder: ObjectIndex,
        [ours, theirs]: [&OwningRange; 2],
    ) -> Option<OwningRange> {
        if ours.stride != theirs.stride || ours.hole.is_some() != theirs.hole.is_some() {
            return None;
        }
        let mut hole = None;
        if ours.hole.is_some() {
            let start =
                |range: &OwningRange| Some(Value::pointer(range.hole?, Form::ZERO, self.heap.word));
            let joined = self.common_value(&start(ours)?, &start(theirs)?);
            hole = Some(joined.object.filter(|_| joined.form == Form::ZERO)?);
        }
        let [start, end] = [[ours.start, theirs.start], [ours.end, theirs.end]].map(|bounds| {
            let folded = [0, 1].map(|side| Some(self.sides[side].numbers.folded(&bounds[side])));
            self.forms.offset(folded)
        });
        let pointers = ours.pointers.join(self.heap, theirs.pointers);
        Some(OwningRange { holder, start, end, stride: ours.stride, pointers, hole })
    }

    /// Guesses, of the form `lesser - greater`, that no object exceeds what can be allocated, and that the
    /// numbers among `values` stay clear of the ends of their types.
    pub(super) fn limits_of_sizes(&self, values: impl Iterator<Item = Value>) -> Vec<Form> {
        let largest = i128::from(self.heap.module().machine.largest_object());
        let sizes = self.objects.iter().map(|object| object.room.shifted(-largest));
        let numbers = values.filter(|value| value.object.is_none() && value.ty.bits >= 32);
        let limit = |value: Value| value.form.shifted(-largest.min(value.ty.max() / 8 * 7));
        sizes.chain(numbers.map(limit)).collect()
    }

    /// The bounds of the joined ranges and the ends of their holders, as indices into their arrays.
    pub(super) fn indices_of_ranges(&self) -> Vec<Form> {
        let mut indices = Vec::new();
        for (range, positions) in self.facts.shapes.ranges.iter().zip(&self.facts.shapes.origins) {
            let origin = self.sides[0]
                .origin_of(self.heap, &self.sides[0].facts.shapes.ranges[positions[0]]);
            let room = self.objects[range.holder.index()].room.shifted(origin % range.stride);
            let bounds = [range.start, range.end, room].into_iter();
            indices.extend(bounds.filter_map(|bound| bound.shifted(-origin).divided(range.stride)));
        }
        indices
    }
}
