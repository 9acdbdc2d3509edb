// SPDX-License-Identifier: Apache-2.0
//! The zero bytes that bound the scan of a string.

use std::sync::Arc;

use numeric::Interval;

use crate::flags::Flags;
use crate::form::Form;
use crate::heap::Heap;
use crate::numbers::Infeasible;
use crate::state::{Cell, ObjectIndex, State, Value};
use crate::targets::{Place, Target};

/// The most bytes of a constant object that are searched for a character.
const MAX_SCAN: i64 = 256;

impl State {
    /// The distance from the anchor of an object to a zero byte in it.
    pub(crate) fn terminator(&mut self, heap: &mut Heap, index: ObjectIndex) -> Option<Form> {
        let object = *self.object(index);
        if object.terminator.is_some() || object.targets.is_empty() || object.pending.is_some() {
            return object.terminator;
        }
        for target in Arc::clone(heap.sets.get(object.targets)).iter() {
            if !self.ends_with_zero(heap, target) {
                return None;
            }
        }
        // A dirty cell may hold the last byte.
        let is_character = |cell: &Cell| {
            cell.is_dirty
                && cell.value.as_constant() != Some(0)
                && self.may_alias(heap, cell.object, index)
        };
        if self.cells.iter().any(is_character) {
            return None;
        }
        self.set_terminator(heap, index, object.room.shifted(-1));
        self.object(index).terminator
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
    }

    /// Notes that a byte is zero. It replaces a known terminator, unless that is constant and no nearer.
    pub(crate) fn found_terminator(&mut self, heap: &mut Heap, index: ObjectIndex, distance: Form) {
        let is_better = |known: Form| {
            distance.as_constant().is_some() && self.numbers.is_at_most(&distance, &known)
        };
        if !self.object(index).terminator.is_some_and(is_better) {
            self.set_terminator(heap, index, distance);
        }
    }

    pub(crate) fn is_nonzero_character(&self, value: &Value) -> bool {
        value.object.is_none()
            && value.bytes() == 1
            && self.numbers.interval(&value.form).leq(Interval::new(-255, 255))
            && self.numbers.excludes_zero(&value.form)
    }

    /// Draws the conclusions from the characters that a test of `tested` has found to be zero or not: the
    /// first is a terminator, and the second is none.
    pub(crate) fn locate_terminators(
        &mut self,
        heap: &mut Heap,
        tested: &Form,
    ) -> Result<(), Infeasible> {
        for at in 0..self.cells.len() {
            let cell = self.cells[at];
            let is_tested = |symbol| tested.terms().iter().any(|term| term.0 == symbol);
            if cell.value.ty.bits != 8
                || !cell.value.form.as_term().is_some_and(|term| is_tested(term.0))
                || self.object(cell.object).flags.intersects(Flags::NO_OBJECT)
            {
                continue;
            }
            self.locate_in_table(heap, &cell)?;
            if self.is_nonzero_character(&cell.value) {
                let distance =
                    self.terminator(heap, cell.object).and_then(|end| cell.offset.minus(&end));
                distance.map_or(Ok(()), |distance| self.numbers.assume_nonzero(&distance))?;
            } else if self.numbers.interval(&cell.value.form) == Interval::constant(0) {
                self.found_terminator(heap, cell.object, cell.offset);
            }
        }
        Ok(())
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
            self.changes.add(status, Flags::OVERWRITTEN);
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
    }
}
