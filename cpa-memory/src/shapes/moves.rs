// SPDX-License-Identifier: Apache-2.0
//! Copies that take cells and ranges along, as `realloc` and `memmove` do.
//!
//! A folded object has only one pointer. So a copy *moves* a range, and the source keeps stale pointers.

use mem_numbers::form::Form;
use mem_unknowns::Heap;

use super::OwningRange;
use crate::cells::Block;
use crate::state::{Cell, State};

/// The cells and ranges of the source of a copy, each followed by its image in the destination.
#[derive(Default)]
pub(crate) struct Moved {
    numbers: Vec<[Cell; 2]>,
    pointers: Vec<[Cell; 2]>,
    ranges: Vec<[OwningRange; 2]>,
}

impl State {
    /// Takes the private pointers and the ranges out of the block `from`, so that a copy of its fields to
    /// `to` commits none of them. [`Self::finish_move`] must follow that copy.
    pub(crate) fn begin_move(&mut self, heap: &Heap, to: Block, from: Block) -> Moved {
        let mut moved = Moved::default();
        if !heap.tracks_shapes() || !self.is_live(to.object) || !self.is_live(from.object) {
            return moved;
        }
        let image = |offset: Form| offset.minus(&from.offset)?.plus(1, &to.offset);
        for cell in std::mem::take(&mut self.cells) {
            let offset =
                image(cell.offset).filter(|_| self.contains(&from, &cell.location().block()));
            let pair = offset
                .map(|offset| [cell, Cell { object: to.object, offset, is_dirty: true, ..cell }]);
            let is_private = cell.value.object.is_some_and(|it| self.object(it).is_private());
            let is_moved = (is_private || self.element_stride(heap, &cell).is_some())
                && cell.value.initialisation_flag(heap).is_empty();
            match pair {
                Some(pair) if is_moved => {
                    moved.pointers.push(pair);
                    continue;
                }
                Some(pair)
                    if cell.value.object.is_none() && pair[1].offset.as_constant().is_some() =>
                {
                    moved.numbers.push(pair)
                }
                _ => {}
            }
            self.cells.push(cell);
        }
        for range in std::mem::take(&mut self.shapes.ranges) {
            let is_inside = range.block(heap).is_some_and(|block| self.contains(&from, &block));
            match image(range.start).zip(image(range.end)).filter(|_| is_inside) {
                Some((start, end)) => moved
                    .ranges
                    .push([range, OwningRange { holder: to.object, start, end, ..range }]),
                None => self.shapes.ranges.push(range),
            }
        }
        moved
    }

    /// Puts what has been `moved` into the block `to`.
    pub(crate) fn finish_move(&mut self, heap: &mut Heap, to: Block, moved: Moved) {
        for [old, new] in moved.pointers {
            if self.may_intersect(heap, &old.location().block(), &to) {
                self.uncover_cell(heap, &old);
            } else {
                self.cells.push(old);
            }
            self.cells.push(new);
        }
        self.cells.extend(moved.numbers.into_iter().map(|[_, new]| new));
        for [old, new] in moved.ranges {
            self.uncover(heap, &old);
            self.add_range(new);
        }
    }
}
