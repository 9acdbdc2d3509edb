// SPDX-License-Identifier: Apache-2.0
//! The lengths of strings, as the distance from the anchor of an object to a terminator.
//!
//! ```c
//! size_t length = strlen(text);      // the distance gets a symbol, which is also `length`
//! char *copy = malloc(length + 1);
//! strcpy(copy, text);                // the same symbol bounds the copy
//! ```
//!
//! A pointer that is only loaded, passed on or scanned gets no such symbol.

use cfa::IntTy;
use mem_invariants::Heap;
use mem_numbers::{Form, HUGE, Infeasible};
use mem_values::{Flags, Offsets, Place};
use numeric::Interval;

use crate::cells::{Block, Location};
use crate::facts::Arenas;
use crate::state::{Cell, ObjectIndex, State, Value};

/// The most bytes of a constant object that are searched for a character.
const MAX_SCAN: i64 = 256;

impl State {
    /// The distance from the anchor of `object` to a terminator at or after `offset`, if there certainly is one.
    pub(crate) fn terminator_from(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<Form> {
        self.limit_to_member(heap, object, offset);
        if let Some(limit) = self.listed_limit(object, offset)
            && self.limit_of_string(object, offset) != self.object(object).terminator()
        {
            let longest = self.numbers.bounds(&limit.minus(offset)?).high.clamp(0, HUGE);
            return self.terminator_within(heap, object, offset, longest, limit);
        }
        if let Some(end) = self.object(object).terminator()
            && self.numbers.is_at_most(offset, &end)
        {
            return Some(end);
        }
        // The fields may bound the length better than the size of the object does.
        if (self.object(object).terminator().is_none() || !self.is_known_terminated(object, offset))
            && let Some(end) = self.derive_terminator(heap, object, offset)
        {
            return Some(end);
        }
        if !self.is_terminated(heap, object, offset) {
            return None;
        }
        let rest = self.object(object).room.minus(offset)?;
        let longest = self.numbers.interval(&rest).high.clamp(1, heap.word.max()) - 1;
        self.new_terminator(heap, object, offset, longest)
    }

    /// Derives such a terminator from the fields, and remembers it.
    fn derive_terminator(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
    ) -> Option<Form> {
        if !self.has_known_strings(heap, index) {
            return None;
        }
        if self.has_final_zero(heap, index)
            && let Some(last) = self.name_final_zero(heap, index, offset)
        {
            return Some(last);
        }
        let longest = self.longest_string(heap, index, offset)?;
        let limit = self.last_position(heap, index, offset, longest);
        self.terminator_within(heap, index, offset, longest, limit)
    }

    /// Notes that the last byte of the object at `index` is zero. Returns its position unless `offset` may lie beyond.
    pub(super) fn name_final_zero(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
    ) -> Option<Form> {
        let last = self.object(index).room.shifted(-1);
        let is_before = self.numbers.is_at_most(offset, &last);
        if is_before || self.object(index).terminator().is_none() {
            self.name_terminator(heap, index, last);
        }
        is_before.then_some(last)
    }

    /// Like [`Self::new_terminator`], for a terminator that does not lie beyond `limit` either.
    fn terminator_within(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
        longest: i128,
        limit: Form,
    ) -> Option<Form> {
        let end = self.new_terminator(heap, index, offset, longest)?;
        if self.is_live(index) {
            self.numbers.learn(limit.minus(&end), Interval::NATURAL);
        }
        Some(end)
    }

    /// Names the first terminator from `offset` on, which lies at most `longest` bytes further.
    fn new_terminator(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        offset: &Form,
        longest: i128,
    ) -> Option<Form> {
        let object = *self.object(index);
        let end = self.numbers.any_in(
            (self.numbers.bounds(offset) + Interval::new(0, longest))
                .meet(Interval::new(-HUGE, HUGE))
                .non_empty()?,
        );
        if offset.as_constant().is_none() {
            self.numbers.learn(end.minus(offset), Interval::new(0, longest));
        }
        if *offset == Form::ZERO || self.is_live(index) {
            self.numbers.learn(object.room.minus(&end), Interval::at_least(1));
        }
        self.name_terminator(heap, index, end);
        self.object_mut(index).facts.strings.is_first_zero =
            *offset == Form::ZERO && !self.may_be_vector(heap, index);
        Some(end)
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
            self.watch_terminator(heap, index, &Form::ZERO);
        }
        is_before
    }

    /// The block of the characters of the string at `pointer`, without the terminator. `None`
    /// unless `pointer` provably points to a terminated string in a live object.
    pub(crate) fn read_string(&mut self, heap: &mut Heap, pointer: Value) -> Option<Block> {
        let (object, start) = (self.live_object(heap, pointer)?, pointer.form);
        if self.may_be_vector(heap, object) {
            return None;
        }
        let most = self.terminator_from(heap, object, &start)?.minus(&start)?;
        Arenas::on_block_access(
            self,
            heap,
            Block { object, offset: start, length: most.shifted(1) },
        );
        if !self.starts_within(object, &start) {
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

    /// Notes a new terminator in the object at `index`, and in the flags of its texts.
    pub(super) fn set_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        self.name_terminator(heap, index, distance);
        self.terminate_members(
            heap,
            Block { object: index, offset: distance, length: Form::constant(1) },
        );
        self.note_string(heap, index);
    }

    /// Makes a terminator that is known already the one that the object at `index` names.
    fn name_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        if let Some(old) = self.object(index).terminator().filter(|&old| old != distance) {
            self.add_terminated(index, old);
        }
        let object = self.object_mut(index);
        (object.facts.strings.terminator, object.facts.strings.is_first_zero) =
            (Some(distance), false);
        self.watch_terminator(heap, index, &distance);
    }

    /// If the object at `index` has a terminator and is the only one of its class, notes in the
    /// status field of its class that the array has a zero byte.
    pub(super) fn note_string(&mut self, heap: &mut Heap, index: ObjectIndex) {
        let object = self.object(index);
        if object.facts.strings.terminator.is_some()
            && let Some(class) = heap.sets.only_class(object.targets)
            && heap.has_status_of_text(class)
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
        let is_in_text = |class, at| {
            heap.is_text(class)
                || heap
                    .class(class)
                    .known_texts()
                    .iter()
                    .any(|it| it.positions(Offsets::constant(at)).is_some())
        };
        let is_flag = self
            .object(index)
            .declared
            .zip(distance.as_constant())
            .is_some_and(|(class, at)| !is_in_text(class, at));
        if !is_flag && !self.object(index).facts.strings.terminator.is_some_and(is_better) {
            self.set_terminator(heap, index, distance);
        } else {
            self.terminate_members(
                heap,
                Block { object: index, offset: distance, length: Form::constant(1) },
            );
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
}
