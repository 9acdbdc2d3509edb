// SPDX-License-Identifier: Apache-2.0
//! The initialised parts of arrays.
//!
//! ```c
//! items[count++] = item;                   // the bytes below `4 * count` are initialised
//! items = realloc(items, 4 * capacity);    // and so are those of the new object
//! ```
//!
//! A prefix says nothing about values, so only a write of an uninitialised value can invalidate it.

use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::{Class, Flags, Layers};
use serde::{Deserialize, Serialize};

use crate::cells::{Block, Location};
use crate::state::{ObjectIndex, State, Value};

/// The number of prefixes from which a new one replaces the oldest.
const MAX_PREFIXES: usize = 10;

/// The fact that the bytes from `start` up to `end` are initialised, if `object` exists. Both are
/// distances from its anchor.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Prefix {
    pub(super) object: ObjectIndex,
    pub(super) start: i128,
    pub(super) end: Form,
}

impl Prefix {
    pub(super) fn block(&self) -> Block {
        let (offset, length) = (Form::constant(self.start), self.end.shifted(-self.start));
        Block { object: self.object, offset, length }
    }
}

impl State {
    /// The prefixes of `object` that start at or before `offset`.
    pub(super) fn prefixes_before(
        &self,
        object: ObjectIndex,
        offset: Form,
    ) -> impl Iterator<Item = &Prefix> {
        self.facts.initialisation.prefixes.iter().filter(move |prefix| {
            prefix.object == object
                && self.numbers.is_at_most(&Form::constant(prefix.start), &offset)
        })
    }

    /// Whether `block` certainly lies within a prefix.
    pub(crate) fn is_in_prefix(&self, block: &Block) -> bool {
        self.facts
            .initialisation
            .prefixes
            .iter()
            .any(|prefix| self.contains(&prefix.block(), block))
            && !self.object(block.object).flags.intersects(Flags::WILD)
    }

    /// Updates the prefixes after the store of `value` to `location`.
    pub(super) fn note_stored(&mut self, heap: &mut Heap, location: Location, value: &Value) {
        if !value.is_initialised {
            self.note_uninitialised(heap, location.block());
        } else if self.object(location.object).declared == Some(Class::GLOBALS) {
            // Variables have no arrays.
        } else if heap.tracks_shapes()
            && value.object.is_some_and(|it| self.object(it).is_private())
        {
            // A range will say so.
            self.extend_prefixes(location.block());
        } else if location.bytes == 1 && location.offset == Form::ZERO
            || self.array_around(heap, location.object, &location.offset).is_some()
        {
            self.note_initialised(heap, location.block());
        } else {
            self.extend_prefixes(location.block());
        }
    }

    /// Notes that all bytes of `block` are initialised.
    pub(super) fn note_initialised(&mut self, heap: &Heap, block: Block) {
        let is_tracked = heap.tables.checks_initialisation
            && heap.layers.contains(Layers::FIELDS | Layers::ARRAYS)
            && !self.object(block.object).flags.intersects(Flags::WILD);
        // A static object starts initialised, and rarely gets uninitialised bytes.
        let declared =
            self.object(block.object).declared.and_then(|class| heap.class(class).declared());
        let is_static = declared
            .is_some_and(|it| heap.module().objects[it.index()].scope == cfa::Scope::Global);
        if !is_tracked || is_static || self.extend_prefixes(block) {
            return;
        }
        let Some(start) = self.numbers.folded(&block.offset).as_constant() else { return };
        self.facts
            .initialisation
            .prefixes
            .retain(|known| (known.object, known.start) != (block.object, start));
        if self.facts.initialisation.prefixes.len() >= MAX_PREFIXES {
            self.facts.initialisation.prefixes.remove(0);
        }
        self.facts.initialisation.prefixes.push(Prefix {
            object: block.object,
            start,
            end: block.length.shifted(start),
        });
        self.merge_prefixes(block.object);
    }

    /// Extends the prefixes that reach the initialised `block`. Returns whether there are any.
    fn extend_prefixes(&mut self, block: Block) -> bool {
        let Some(end) = block.end() else { return false };
        let (numbers, mut is_found) = (&self.numbers, false);
        for prefix in self
            .facts
            .initialisation
            .prefixes
            .iter_mut()
            .filter(|prefix| prefix.object == block.object)
        {
            if numbers.is_at_most(&Form::constant(prefix.start), &block.offset)
                && numbers.is_at_most(&block.offset, &prefix.end)
            {
                is_found = true;
                // If the order of the two ends is not known, the later write is the better guess.
                if !numbers.is_at_most(&end, &prefix.end) {
                    prefix.end = end;
                }
            }
        }
        if is_found {
            self.merge_prefixes(block.object);
        }
        is_found
    }

    /// Merges two prefixes of `object` of which the first ends within the second.
    fn merge_prefixes(&mut self, object: ObjectIndex) {
        let own = Vec::from_iter(
            (0..self.facts.initialisation.prefixes.len())
                .filter(|&at| self.facts.initialisation.prefixes[at].object == object),
        );
        let meet = |&(&one, &other): &(&usize, &usize)| {
            let (first, second) = (
                &self.facts.initialisation.prefixes[one],
                &self.facts.initialisation.prefixes[other],
            );
            first.start < second.start
                && self.numbers.is_at_most(&Form::constant(second.start), &first.end)
                && self.numbers.is_at_most(&first.end, &second.end)
        };
        if let Some((&first, &second)) = itertools::iproduct!(&own, &own).find(meet) {
            self.facts.initialisation.prefixes[first].end =
                self.facts.initialisation.prefixes[second].end;
            self.facts.initialisation.prefixes.remove(second);
            self.merge_prefixes(object);
        }
    }

    /// Notes that bytes of `block` may have become uninitialised.
    pub(super) fn note_uninitialised(&mut self, heap: &mut Heap, block: Block) {
        if !heap.tables.checks_initialisation || !heap.has_fields() {
            return;
        }
        let mut prefixes = std::mem::take(&mut self.facts.initialisation.prefixes);
        prefixes.retain(|prefix| !self.may_intersect(heap, &prefix.block(), &block));
        self.facts.initialisation.prefixes = prefixes;
        if !self.object(block.object).is_private() {
            for class in self.classes_of(heap, block.object) {
                let status = heap.status(class);
                self.add_flags(heap, status, Flags::SPOILED);
            }
        }
    }

    /// The parts of the block `to` that a copy of `from` initialises because of the prefixes there.
    pub(super) fn copied_prefixes(&self, to: Block, from: Block) -> Vec<Block> {
        let copied = |prefix: &Prefix| {
            let mut part = prefix.block();
            if self.numbers.is_at_most(&part.offset, &from.offset) {
                part =
                    Block { offset: from.offset, length: prefix.end.minus(&from.offset)?, ..part };
            }
            if self.numbers.is_at_most(&from.end()?, &prefix.end) {
                part.length = from.end()?.minus(&part.offset)?;
            }
            let offset = part.offset.minus(&from.offset)?.plus(1, &to.offset)?;
            self.contains(&from, &part).then_some(Block { object: to.object, offset, ..part })
        };
        let is_known = !self.object(from.object).flags.intersects(Flags::WILD);
        self.facts
            .initialisation
            .prefixes
            .iter()
            .filter(|prefix| is_known && prefix.object == from.object)
            .filter_map(copied)
            .collect()
    }

    /// Moves what each prefix says into the flags of the fields that it covers entirely. The fact then
    /// outlives the pointers of this state.
    pub(super) fn promote_prefixes(&mut self, heap: &mut Heap) {
        for prefix in self.facts.initialisation.prefixes.clone() {
            let Some(before) = self.object(prefix.object).before.as_constant() else { continue };
            if !self.is_certain(heap, prefix.object) {
                continue;
            }
            let (start, end) =
                (before + prefix.start, before + self.numbers.bounds(&prefix.end).low);
            let is_whole = self.is_fully_initialised(prefix.object);
            for field in heap.fields_with_extents(self.classes_of(heap, prefix.object)[0]) {
                let place = heap.field(field).place;
                if is_whole || start <= place.first.into() && i128::from(place.end()) <= end {
                    self.changes.remove(field, Flags::UNINITIALISED);
                }
            }
            if is_whole && self.object(prefix.object).pending.is_none() && !heap.tracks_shapes() {
                self.facts.initialisation.prefixes.retain(|other| other.object != prefix.object);
            }
        }
    }
}
