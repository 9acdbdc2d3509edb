// SPDX-License-Identifier: Apache-2.0
//! The zero bytes that bound the scan of a string.

use std::sync::Arc;

use cfa::IntTy;
use mem_numbers::form::Form;
use mem_numbers::numbers::{HUGE, Infeasible};
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::layers::Layers;
use mem_values::targets::{Offsets, Place, Target};
use numeric::Interval;

use super::End;
use crate::cells::{Block, Location};
use crate::facts::{Fact, Facts};
use crate::state::{Cell, ObjectIndex, State, Value};

use rustc_hash::FxHashSet;

/// The most bytes of a constant object that are searched for a character.
const MAX_SCAN: i64 = 256;

impl State {
    /// The distance from the anchor of the object at `index` to a zero byte in it, if one is known.
    /// If the state has none, tries to derive one from the fields and remembers it.
    pub(super) fn terminator(&mut self, heap: &mut Heap, index: ObjectIndex) -> Option<Form> {
        if !heap.layers.contains(Layers::STRINGS) {
            return None;
        }
        let object = *self.object(index);
        let has_fields = object.pending.is_none() && !object.flags.contains(Flags::SUPERSEDED);
        if object.facts.strings.terminator.is_some() || object.targets.is_empty() || !has_fields {
            return object.facts.strings.terminator;
        }
        let targets = Arc::clone(heap.sets.get(object.targets));
        // A dirty cell may hold the last byte.
        let is_character = |cell: &Cell| {
            cell.is_dirty
                && cell.value.as_constant() != Some(0)
                && self.may_alias(heap, cell.object, index)
        };
        let has_dirty_character = self.cells.iter().any(is_character);
        if !has_dirty_character && targets.iter().all(|target| self.ends_with_zero(heap, target)) {
            self.set_terminator(heap, index, object.room.shifted(-1));
        } else if targets.iter().all(|target| self.starts_string(heap, target)) {
            let sizes = targets.iter().map(|target| heap.size(target.class).high);
            let end = self.numbers.any_in(Interval::new(0, sizes.max().unwrap_or(1) - 1));
            self.numbers.learn(object.room.minus(&end), Interval::at_least(1));
            self.set_terminator(heap, index, end);
            self.object_mut(index).facts.strings.is_first_zero = true;
        }
        self.object(index).facts.strings.terminator
    }

    /// Whether the position at `distance` from the anchor lies between the anchor and the first
    /// zero byte, inclusive.
    pub(super) fn precedes_first_zero(&self, index: ObjectIndex, distance: &Form) -> bool {
        let object = self.object(index);
        object.facts.strings.is_first_zero
            && self.numbers.entails(&distance.negated())
            && object
                .facts
                .strings
                .terminator
                .is_some_and(|end| self.numbers.is_at_most(distance, &end))
    }

    /// Whether the position at `distance` lies between the anchor and the first zero byte,
    /// inclusive. If so, records that the analysis relies on this fact, so that all writes before
    /// the zero byte are noted.
    pub(super) fn rely_on_first_zero(
        &self,
        heap: &mut Heap,
        index: ObjectIndex,
        distance: &Form,
    ) -> bool {
        let is_before = self.precedes_first_zero(index, distance);
        if is_before {
            for target in Arc::clone(heap.sets.get(self.object(index).targets)).iter() {
                heap.note_terminator(target.class, target.offsets.range.low);
            }
        }
        is_before
    }

    /// The block of the characters of the string at `pointer`, without the terminator. `None`
    /// unless `pointer` provably points to a terminated string in a live object.
    pub(super) fn read_string(&mut self, heap: &mut Heap, pointer: Value) -> Option<Block> {
        let (object, start) = (self.live_object(heap, pointer)?, pointer.form);
        let most = self.terminator(heap, object)?.minus(&start)?;
        Facts::on_block_access(
            self,
            heap,
            Block { object, offset: start, length: most.shifted(1) },
        );
        if !self.starts_within(object, &start) || !self.numbers.entails(&most.negated()) {
            return None;
        }
        let mut length = most;
        if !self.rely_on_first_zero(heap, object, &start) {
            let first = self.find_cell(object, &start, 1).map(|at| self.cells[at].value);
            let least = i128::from(first.is_some_and(|first| self.is_nonzero_character(&first)));
            let longest = self.numbers.bounds(&most).high.min(heap.word.max());
            length = self.numbers.any_in(Interval::new(least, longest).non_empty()?);
            self.numbers.assume_at_most(&length, &most).ok()?;
            // The later terminator of a string that has been split in two still bounds the second part.
            if !self.is_split(object) {
                self.set_terminator(heap, object, start.plus(1, &length)?);
                self.object_mut(object).facts.strings.is_first_zero = start == Form::ZERO;
            }
        }
        // The load of any one character commits and exposes what the loads of all would.
        let position = self.numbers.any_in(Interval::new(0, self.numbers.interval(&length).high));
        let location = Location { object, offset: start.plus(1, &position)?, bytes: 1 };
        self.fetch(heap, location, IntTy { bits: 8, signed: false }, false).ok()?;
        Some(Block { object, offset: start, length })
    }

    /// Whether `object` has a zero byte at a variable offset before its terminator, as after `*colon = 0`.
    fn is_split(&self, object: ObjectIndex) -> bool {
        let Some(end) = self.object(object).facts.strings.terminator else { return false };
        self.cells.iter().any(|cell| {
            cell.object == object
                && cell.value.as_constant() == Some(0)
                && cell.offset.as_constant().is_none()
                && self.numbers.is_at_most(&cell.offset.shifted(1), &end)
        })
    }

    /// Handles a write at `offset` in the object at `index` that may store zeros within `places`:
    /// known terminators remain, but may no longer be the first zero bytes.
    pub(super) fn shorten_strings(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
        places: &[Place],
    ) {
        for place in places {
            if !self.object(index).is_private() && heap.has_strings(place.class) {
                let status = heap.status(place.class);
                self.add_flags(heap, status, Flags::SHORTENED);
            }
        }
        for other in self.indices() {
            let End { terminator: Some(end), is_first_zero: true } =
                self.object(other).facts.strings
            else {
                continue;
            };
            let is_later = other == index && self.numbers.is_at_most(&end, offset);
            if !is_later && self.may_alias(heap, index, other) {
                self.object_mut(other).facts.strings.is_first_zero = false;
            }
        }
    }

    /// Updates the terminator of an object after writes that have set the flags `effect` in the
    /// status field of its class.
    pub(super) fn disturb_terminator(&mut self, index: ObjectIndex, effect: Flags) {
        let Some(end) = self.object(index).facts.strings.terminator else { return };
        if effect.intersects(Flags::OVERWRITTEN | Flags::EXTENDED | Flags::SHORTENED) {
            self.object_mut(index).facts.strings.is_first_zero = false;
        }
        if effect.contains(Flags::OVERWRITTEN) {
            self.object_mut(index).facts.strings.terminator = None;
        } else if effect.contains(Flags::EXTENDED) {
            let most = self.numbers.interval(&self.object(index).room).high.min(HUGE) - 1;
            let least = self.numbers.interval(&end).low.min(most);
            let later = self.numbers.any_in(Interval::new(least, most));
            self.numbers.learn(later.minus(&end), Interval::NATURAL);
            self.object_mut(index).facts.strings.terminator = Some(later);
        }
    }

    /// Derives in this state the terminator of each declared character array that has one in
    /// `later`, where a loop has begun to scan the array. A join of both states can then keep the
    /// terminator.
    pub(super) fn adopt_texts(&mut self, heap: &mut Heap, later: &Self) {
        let strings =
            later.objects.iter().filter(|object| object.facts.strings.terminator.is_some());
        for class in strings.filter_map(|object| object.declared) {
            if heap.is_text(class) {
                let index = self.declared(heap, class);
                self.terminator(heap, index);
            }
        }
    }

    /// Whether a target is the start of a declared object that has a zero byte.
    fn starts_string(&self, heap: &mut Heap, &Target { class, offsets }: &Target) -> bool {
        if offsets != Offsets::constant(0) || !heap.is_text(class) {
            return offsets == Offsets::constant(0) && heap.is_fixed_string(class);
        }
        // From now on, all writes to it are noted in its status.
        heap.note_terminator(class, 0);
        let status = heap.status(class);
        !self.flags_of(heap, status).contains(Flags::NO_TERMINATOR)
    }

    /// Whether the objects of a class have one size, hold an array of characters, and end with a zero.
    fn ends_with_zero(&self, heap: &mut Heap, target: &Target) -> bool {
        if heap.class(target.class).is_fixed {
            return heap.is_fixed_string(target.class);
        }
        let Some(size @ 1..) = heap.size(target.class).as_constant() else { return false };
        let reaches_end = |&field: &mem_values::flags::FieldId| {
            let place = heap.field(field).place;
            place.stride == 1 && place.bytes == 1 && i128::from(place.last) + 2 >= size
        };
        heap.class(target.class).fields.iter().any(reaches_end)
            && self.values_at(heap, Place::scalar(target.class, size as i64 - 1, 1)).0.flags
                == Flags::ZERO
    }

    pub(super) fn set_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        let object = self.object_mut(index);
        (object.facts.strings.terminator, object.facts.strings.is_first_zero) =
            (Some(distance), false);
        let least = self.numbers.interval(&distance).low;
        for target in Arc::clone(heap.sets.get(self.object(index).targets)).iter() {
            heap.note_terminator(target.class, target.offsets.range.low.saturating_add(least));
        }
        self.note_string(heap, index);
    }

    /// If the object at `index` has a terminator and is a declared character array, notes in the
    /// status field of its class that the array has a zero byte.
    fn note_string(&mut self, heap: &mut Heap, index: ObjectIndex) {
        let object = self.object(index);
        if object.facts.strings.terminator.is_some()
            && let Some(class) = heap.sets.only_class(object.targets)
            && heap.is_text(class)
            && self.is_certain(heap, index)
        {
            let status = heap.status(class);
            self.changes.remove(status, Flags::NO_TERMINATOR);
        }
    }

    /// Notes that the byte at `distance` from the anchor is zero. The byte replaces a known
    /// terminator, unless `distance` is a constant that does not exceed the distance of the known
    /// terminator.
    pub(super) fn found_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        let is_better = |known: Form| {
            distance.as_constant().is_some() && self.numbers.is_at_most(&distance, &known)
        };
        // A flag in a structure, or a global variable, ends no string.
        let is_flag = self.object(index).declared.is_some_and(|class| !heap.is_text(class))
            && distance.as_constant().is_some();
        if !is_flag && !self.object(index).facts.strings.terminator.is_some_and(is_better) {
            self.set_terminator(heap, index, distance);
        }
    }

    /// Given that the character in `cell` is zero, assumes that it is not before the first zero
    /// byte of its string, or else considers it as the object's terminator.
    pub(super) fn locate_zero(&mut self, heap: &mut Heap, cell: &Cell) -> Result<(), Infeasible> {
        match self.object(cell.object).facts.strings.terminator {
            Some(end) if self.rely_on_first_zero(heap, cell.object, &cell.offset) => {
                self.numbers.assume_at_most(&end, &cell.offset)
            }
            _ => {
                self.found_terminator(heap, cell.object, cell.offset);
                Ok(())
            }
        }
    }

    /// If `cell` holds a known byte of a constant string or table, restricts the cell's offset to
    /// the positions of that byte.
    pub(super) fn locate_in_table(
        &mut self,
        heap: &mut Heap,
        cell: &Cell,
    ) -> Result<(), Infeasible> {
        let Some(byte) = self.numbers.interval(&cell.value.form).as_constant() else {
            return Ok(());
        };
        let places = self.places_of(heap, cell);
        let is_short_table =
            |place: &Place| heap.class(place.class).is_fixed && place.last - place.first < MAX_SCAN;
        if !places.iter().all(is_short_table) {
            return Ok(());
        }
        let offsets = places.iter().filter_map(|&place| heap.offsets_of_byte(place, byte as u8));
        let offsets = offsets.reduce(Interval::join).ok_or(Infeasible)?;
        let offset = self.object(cell.object).before.plus(1, &cell.offset);
        offset.map_or(Ok(()), |offset| self.numbers.assume_within(&offset, offsets))
    }

    /// Updates the terminators that a write of `bytes` bytes at `offset` may overwrite. The write
    /// lies within `places`. `effect` is [`Flags::EXTENDED`] if the last written byte is zero, and
    /// otherwise [`Flags::CLOBBERED`].
    pub(super) fn overwrite_terminators(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        (offset, bytes): (&Form, &Form),
        places: &[Place],
        mut effect: Flags,
    ) {
        let after = offset.plus(1, bytes).zip(self.object(index).facts.strings.terminator);
        if after.is_some_and(|(after, end)| self.numbers.is_at_most(&after, &end)) {
            effect = Flags::EXTENDED;
        }
        let (mut hit, mut is_acquired) = (false, None);
        // A holder fares alike for all classes, except that only some can be owned.
        let mut visited = FxHashSet::default();
        for &place in places {
            if !heap.may_hit_terminator(place) {
                continue;
            }
            hit = true;
            if self.object(index).is_private() {
                continue;
            }
            let status = heap.status(place.class);
            self.add_flags(heap, status, effect);
            if effect == Flags::EXTENDED {
                // Each pointer that a zero byte has followed is still followed by one.
                continue;
            }
            for holder in heap.holders(place.class) {
                let is_before = |target: &Target| target.offsets.range.low < place.end().into();
                let visit = (holder, heap.is_ownable(place.class));
                if visited.contains(&visit)
                    || self.has_added(heap, holder, Flags::UNTERMINATED)
                    || !heap
                        .sets
                        .in_class(heap.field(holder).hull.targets, place.class)
                        .iter()
                        .any(is_before)
                {
                    continue;
                }
                visited.insert(visit);
                let holds_strings = !self.flags_of(heap, holder).contains(Flags::UNTERMINATED);
                let is_spared = holds_strings
                    && heap.is_ownable(place.class)
                    && heap.is_owning(holder)
                    && *is_acquired.get_or_insert_with(|| Facts::acquire(self, heap, index));
                if !is_spared {
                    self.taint_holder(
                        heap,
                        holder,
                        Flags::UNTERMINATED,
                        self.object(index).sharing,
                    );
                }
            }
        }
        if !hit {
            return;
        }
        for other in self.indices() {
            let Some(end) = self.object(other).facts.strings.terminator else { continue };
            let is_spared = if other == index {
                offset.plus(1, bytes).is_some_and(|after| self.numbers.is_at_most(&after, &end))
                    || self.numbers.is_at_most(&end.shifted(1), offset)
            } else {
                !self.may_alias(heap, index, other) || {
                    let own = self.places(heap, other, &end, 1);
                    !own.iter().any(|own| own.overlapped(places).next().is_some())
                }
            };
            if !is_spared {
                self.disturb_terminator(other, effect);
            }
        }
        self.note_string(heap, index);
    }
}
