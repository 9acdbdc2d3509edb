// SPDX-License-Identifier: Apache-2.0
//! The zero bytes that bound the scan of a string.

use std::sync::Arc;

use numeric::Interval;

use crate::flags::Flags;
use crate::form::Form;
use crate::heap::Heap;
use crate::numbers::Infeasible;
use crate::state::{Cell, ObjectIndex, State, Value};
use crate::targets::{Offsets, Place, Target};

/// The most bytes of a constant object that are searched for a character.
const MAX_SCAN: i64 = 256;

impl State {
    /// The distance from the anchor of an object to a zero byte in it.
    pub(crate) fn terminator(&mut self, heap: &mut Heap, index: ObjectIndex) -> Option<Form> {
        let object = *self.object(index);
        let has_fields = object.pending.is_none() && !object.flags.contains(Flags::SUPERSEDED);
        if object.terminator.is_some() || object.targets.is_empty() || !has_fields {
            return object.terminator;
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
        }
        self.object(index).terminator
    }

    /// Looks for the terminators of the declared strings that a later state knows, since a loop has
    /// begun to scan them.
    pub(crate) fn adopt_texts(&mut self, heap: &mut Heap, later: &Self) {
        let strings = later.objects.iter().filter(|object| object.terminator.is_some());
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
        let reaches_end = |&field: &crate::flags::FieldId| {
            let place = heap.field(field).place;
            place.stride == 1 && place.bytes == 1 && i128::from(place.last) + 2 >= size
        };
        heap.class(target.class).fields.iter().any(reaches_end)
            && self.values_at(heap, Place::scalar(target.class, size as i64 - 1, 1)).0.flags
                == Flags::ZERO
    }

    pub(crate) fn set_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        self.object_mut(index).terminator = Some(distance);
        let least = self.numbers.interval(&distance).low;
        for target in Arc::clone(heap.sets.get(self.object(index).targets)).iter() {
            heap.note_terminator(target.class, target.offsets.range.low.saturating_add(least));
        }
        self.note_string(heap, index);
    }

    /// Notes in the status of a text that it has a zero byte, if an object with a terminator is that text.
    fn note_string(&mut self, heap: &mut Heap, index: ObjectIndex) {
        let object = self.object(index);
        if object.terminator.is_some()
            && let Some(class) = heap.sets.only_class(object.targets)
            && heap.is_text(class)
            && self.is_certain(heap, index)
        {
            let status = heap.status(class);
            self.changes.remove(status, Flags::NO_TERMINATOR);
        }
    }

    /// Notes that a byte is zero. It replaces a known terminator, unless that is constant and no nearer.
    pub(crate) fn found_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        let is_better = |known: Form| {
            distance.as_constant().is_some() && self.numbers.is_at_most(&distance, &known)
        };
        // A flag in a structure, or a global variable, ends no string.
        let is_flag = self.object(index).declared.is_some_and(|class| !heap.is_text(class))
            && distance.as_constant().is_some();
        if !is_flag && !self.object(index).terminator.is_some_and(is_better) {
            self.set_terminator(heap, index, distance);
        }
    }

    pub(crate) fn is_nonzero_character(&self, value: &Value) -> bool {
        value.object.is_none()
            && value.bytes() == 1
            && self.numbers.interval(&value.form).leq(Interval::new(-255, 255))
            && self.numbers.excludes_zero(&value.form)
    }

    /// Draws the conclusions from the cells that a test of `tested` has found to be zero or not.
    pub(crate) fn locate_terminators(
        &mut self,
        heap: &mut Heap,
        tested: &Form,
    ) -> Result<(), Infeasible> {
        for at in 0..self.cells.len() {
            let cell = self.cells[at];
            let is_tested = |symbol| tested.terms().iter().any(|term| term.0 == symbol);
            if cell.value.object.is_some()
                || !cell.value.form.as_term().is_some_and(|term| is_tested(term.0))
                || self.object(cell.object).flags.intersects(Flags::NO_OBJECT)
            {
                continue;
            }
            if cell.value.ty.bits == 8 {
                self.locate_in_table(heap, &cell)?;
                if self.numbers.interval(&cell.value.form) == Interval::constant(0) {
                    self.found_terminator(heap, cell.object, cell.offset);
                }
            }
            self.locate_nonzero(heap, &cell)?;
        }
        Ok(())
    }

    /// If a cell is not zero, notes that it is neither a terminator nor a sentinel.
    pub(crate) fn locate_nonzero(
        &mut self,
        heap: &mut Heap,
        cell: &Cell,
    ) -> Result<(), Infeasible> {
        if self.object(cell.object).flags.intersects(Flags::NO_OBJECT) {
            return Ok(());
        }
        if self.is_nonzero_character(&cell.value) {
            let distance =
                self.terminator(heap, cell.object).and_then(|end| cell.offset.minus(&end));
            return distance.map_or(Ok(()), |distance| self.numbers.assume_nonzero(&distance));
        }
        let is_nonzero = match cell.value.object {
            Some(_) => !self.pointer_flags(&cell.value).intersects(Flags::NO_OBJECT),
            None => {
                let form = &cell.value.form;
                self.numbers.excludes_zero(form) && self.numbers.interval(form).fits(cell.value.ty)
            }
        };
        if is_nonzero { self.exclude_sentinel(heap, cell) } else { Ok(()) }
    }

    /// Restricts the offset of a cell with one value to where a constant string or table has that byte.
    fn locate_in_table(&mut self, heap: &mut Heap, cell: &Cell) -> Result<(), Infeasible> {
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

    /// Forgets the terminators that a write of a range may overwrite. It lies within `places`.
    pub(crate) fn overwrite_terminators(
        &mut self,
        heap: &mut Heap,
        index: ObjectIndex,
        (offset, bytes): (&Form, &Form),
        places: &[Place],
    ) {
        let mut hit = false;
        for &place in places {
            if !heap.may_hit_terminator(place) {
                continue;
            }
            hit = true;
            if self.object(index).is_private() {
                continue;
            }
            let status = heap.status(place.class);
            self.changes.add(status, Flags::CLOBBERED);
            for holder in heap.holders(place.class) {
                let is_before = |target: &Target| {
                    target.class == place.class && target.offsets.range.low < place.end().into()
                };
                if heap.sets.get(heap.field(holder).hull.targets).iter().any(is_before) {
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
            let Some(end) = self.object(other).terminator else { continue };
            let is_spared = if other == index {
                offset.plus(1, bytes).is_some_and(|after| self.numbers.is_at_most(&after, &end))
                    || self.numbers.is_at_most(&end.shifted(1), offset)
            } else {
                !self.may_alias(heap, index, other) || {
                    let own = self.places(heap, other, &end, 1);
                    !own.iter().any(|own| places.iter().any(|place| place.overlaps(*own)))
                }
            };
            if !is_spared {
                self.object_mut(other).terminator = None;
            }
        }
        self.note_string(heap, index);
    }
}
