// SPDX-License-Identifier: Apache-2.0
//! Copies that take cells and ranges along, as `realloc` and `memmove` do.
//!
//! A folded object has only one pointer. So a copy *moves* a range, and the source keeps stale pointers.

use mem_invariants::Heap;
use mem_numbers::Form;

use super::OwningRange;
use crate::cells::Block;
use crate::state::{Cell, State};

/// The cells and ranges of the source of a copy, each followed by its image in the destination.
#[derive(Default)]
pub(super) struct Moved {
    /// The cells that the source keeps.
    copied: Vec<[Cell; 2]>,
    /// The pointers that the copy may overwrite in the source.
    shifted: Vec<[Cell; 2]>,
    ranges: Vec<[OwningRange; 2]>,
}

impl State {
    /// Takes the members, the private pointers and the ranges out of the block `from`, so that a copy of its fields to
    /// `to` commits none of them. [`Self::finish_move`] must follow that copy.
    pub(super) fn begin_move(&mut self, heap: &mut Heap, to: Block, from: Block) -> Moved {
        let mut moved = Moved::default();
        if !heap.tracks_shapes() || !self.is_live(to.object) || !self.is_live(from.object) {
            return moved;
        }
        // The cells still hide the first contents of the source.
        self.settle(heap, from.object);
        let image = |offset: Form| offset.minus(&from.offset)?.plus(1, &to.offset);
        for cell in std::mem::take(&mut self.cells) {
            let offset =
                image(cell.offset).filter(|_| self.contains(&from, &cell.location().block()));
            let pair = offset.map(|offset| {
                [
                    cell,
                    Cell {
                        object: to.object,
                        offset,
                        is_dirty: true,
                        is_plain_data: false,
                        ..cell
                    },
                ]
            });
            let is_private = cell.value.object.is_some_and(|it| self.object(it).is_private());
            let is_pointer = is_private || self.element_stride(heap, &cell).is_some();
            let is_member =
                cell.value.object.is_none() && offset.is_some_and(|it| it.as_constant().is_some());
            match pair.filter(|_| is_pointer || is_member) {
                Some(pair) if !self.may_intersect(heap, &cell.location().block(), &to) => {
                    moved.copied.push(pair)
                }
                Some(pair) if is_pointer && cell.value.initialisation_flag(heap).is_empty() => {
                    moved.shifted.push(pair)
                }
                _ => self.cells.push(cell),
            }
        }
        for mut range in std::mem::take(&mut self.facts.shapes.ranges) {
            let is_inside = range.block(heap).is_some_and(|block| self.contains(&from, &block));
            if is_inside && !self.has_lengths_within(&range, &from) {
                range.pointers.length = None;
            }
            match image(range.start).zip(image(range.end)).filter(|_| is_inside) {
                Some((start, end)) => moved
                    .ranges
                    .push([range, OwningRange { holder: to.object, start, end, ..range }]),
                None => self.facts.shapes.ranges.push(range),
            }
        }
        moved
    }

    /// Puts what has been `moved` into the destination.
    pub(super) fn finish_move(&mut self, heap: &mut Heap, moved: Moved) {
        self.cells.extend(moved.copied.into_iter().flatten());
        for [old, new] in moved.shifted {
            self.uncover_cell(heap, &old);
            self.cells.push(new);
        }
        for [old, new] in moved.ranges {
            self.uncover(heap, &old);
            self.add_range(new);
        }
    }
}
