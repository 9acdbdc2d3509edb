// SPDX-License-Identifier: Apache-2.0
//! The member beside an owning pointer that says how large its object is.
//!
//! ```c
//! struct block { unsigned length; char *bytes; } *blocks;   // `bytes` has `length` bytes in each block
//! ```

use cfa::IntTy;
use mem_invariants::Heap;
use mem_numbers::{Form, Infeasible};
use numeric::Interval;

use super::OwningRange;
use crate::cells::Block;
use crate::state::{Cell, ObjectIndex, State};

/// The fact that the object of a pointer has `unit * n + extra` bytes, where `n` is the number of type
/// `ty` that lies `distance` bytes after the pointer.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct Length {
    pub(super) distance: i128,
    pub(super) ty: IntTy,
    pub(super) unit: i128,
    pub(super) extra: i128,
}

impl Length {
    fn size(self, number: &Form) -> Option<Form> {
        Form::constant(self.extra).plus(self.unit, number)
    }
}

impl OwningRange {
    /// The positions of the lengths of this range, as a range, and the size of one length in bytes.
    fn lengths(&self) -> Option<(Self, i128)> {
        let Length { distance, ty, .. } = self.pointers.length?;
        let (start, end) = (self.start.shifted(distance), self.end.shifted(distance));
        Some((Self { start, end, ..*self }, (ty.bits / 8).into()))
    }
}

impl State {
    /// The cell beside `pointer` that gives the size of its object, if that size is variable.
    pub(super) fn length_beside(&self, pointer: &Cell) -> Option<Length> {
        let room = self.object(pointer.value.object?).room;
        let as_length = |cell: &Cell| {
            let (number, ty) = (cell.value.form, cell.value.ty);
            let distance = cell.offset.minus(&pointer.offset)?.as_constant()?;
            let unit = room.content().checked_div(number.content()).filter(|&unit| unit > 0)?;
            let extra = self.numbers.bounds(&room.plus(-unit, &number)?).as_constant()?;
            self.numbers.bounds(&number).fits(ty).then_some(Length { distance, ty, unit, extra })
        };
        let numbers =
            self.cells.iter().filter(|it| it.object == pointer.object && it.value.object.is_none());
        numbers.filter_map(as_length).min_by_key(|length| length.distance)
    }

    /// Gives `object`, which has been unfolded from the pointer at `offset` in `range`, its size.
    pub(super) fn assume_length(
        &mut self,
        heap: &mut Heap,
        range: &OwningRange,
        offset: Form,
        object: ObjectIndex,
    ) -> Result<(), Infeasible> {
        let Some(length) = range.pointers.length else { return Ok(()) };
        let value =
            self.load(heap, range.holder, offset.shifted(length.distance), length.ty, false)?;
        if value.object.is_none()
            && let Some(size) = length.size(&self.exact(value.form, length.ty))
            && let Some(difference) = size.minus(&self.object(object).room)
        {
            self.numbers.assume_within(&difference, Interval::constant(0))?;
            self.object_mut(object).room = size;
        }
        Ok(())
    }

    /// Forgets the lengths that a write to `block` may change.
    pub(super) fn overwrite_lengths(&mut self, heap: &Heap, block: Block) {
        for at in 0..self.facts.shapes.ranges.len() {
            let lengths = self.facts.shapes.ranges[at].lengths();
            if lengths
                .is_some_and(|(lengths, bytes)| self.may_touch_items(heap, &lengths, bytes, &block))
            {
                self.facts.shapes.ranges[at].pointers.length = None;
            }
        }
    }

    /// Whether the lengths of `range` lie within `block`, so that a copy takes them along.
    pub(super) fn has_lengths_within(&self, range: &OwningRange, block: &Block) -> bool {
        let lengths = range.lengths().and_then(|(lengths, bytes)| lengths.block_of_items(bytes));
        lengths.is_some_and(|lengths| self.contains(block, &lengths))
    }
}
