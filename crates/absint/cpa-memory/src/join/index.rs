// SPDX-License-Identifier: Apache-2.0
//! The cells of each object of an operand, so that a join need not search for them.

use mem_numbers::Form;
use smallvec::SmallVec;

use crate::join::Join;
use crate::state::{Cell, ObjectIndex, State};

/// A list of the cells of each object, in their order in the state.
pub(super) struct CellIndex {
    /// For each object, its first cell.
    first: SmallVec<u32, 64>,
    /// For each cell, the next one in the same object.
    next: SmallVec<u32, 64>,
}

/// The index that ends a list.
const NO_CELL: u32 = u32::MAX;

impl CellIndex {
    pub(super) fn of(state: &State) -> Self {
        let mut index = Self {
            first: SmallVec::from_iter(std::iter::repeat_n(NO_CELL, state.objects.len())),
            next: SmallVec::from_iter(std::iter::repeat_n(NO_CELL, state.cells.len())),
        };
        for (at, cell) in state.cells.iter().enumerate().rev() {
            index.next[at] = std::mem::replace(&mut index.first[cell.object.index()], at as u32);
        }
        index
    }
}

impl<'a> Join<'a> {
    /// The cells of `object` in the operand `side`, with their indices.
    #[inline]
    pub(crate) fn cells_of(
        &self,
        side: usize,
        object: ObjectIndex,
    ) -> impl Iterator<Item = (usize, &'a Cell)> + use<'a> {
        let (cells, next) = (&self.sides[side].cells[..], &self.indices[side].next[..]);
        let mut at = self.indices[side].first[object.index()] as usize;
        std::iter::from_fn(move || {
            let item = (at, cells.get(at)?);
            at = next[at] as usize;
            Some(item)
        })
    }

    /// Like [`State::find_cell`] in the second operand, whose offsets are normalised.
    pub(super) fn their_cell(
        &self,
        object: ObjectIndex,
        offset: &Form,
        bytes: i64,
    ) -> Option<usize> {
        let mut latest = None;
        for (at, cell) in self.cells_of(1, object) {
            if cell.offset.constant == offset.constant
                && cell.offset.has_same_terms(offset)
                && cell.value.bytes() == bytes
            {
                latest = Some(at);
            }
        }
        latest
    }
}
