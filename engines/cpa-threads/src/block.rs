// SPDX-License-Identifier: Apache-2.0
//! The contents of an object, as one thread knows them.

use std::collections::{BTreeMap, BTreeSet};

use cfa::IntTy;
use numeric::Interval;

use crate::locks::Lock;
use crate::objects::Renaming;
use crate::relations::Scalar;
use crate::value::{Offsets, ThreadName, Value, Widening};

/// What the bytes of an object are before they are written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) enum Initial {
    /// This block provides no initial values, since they are recorded in another block.
    #[default]
    Nothing,
    Zero,
    /// The bytes are arbitrary, but hold no pointers.
    Uninitialised,
    /// The bytes are arbitrary, and may hold pointers.
    Opaque,
}

/// The synchronisation that has kept other threads away from a location since the current thread
/// last read or wrote the location.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Quiet {
    /// The locks that the thread has held continuously since its last access to the location.
    pub(crate) locks: BTreeSet<Lock>,
    /// The threads that had ended before the last access to the location.
    pub(crate) ended: BTreeSet<ThreadName>,
    /// The latches that the thread knew to be set at its last access to the location.
    pub(crate) after: BTreeSet<Scalar>,
}

/// The value that a thread has last read from one location, or written to it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cell {
    pub(crate) width: i128,
    pub(crate) value: Value,
    pub(crate) quiet: Quiet,
    /// Whether the write that produced the value happens before the thread's access, in the sense
    /// of the C memory model.
    pub(crate) is_acquired: bool,
}

impl Cell {
    pub(crate) fn new(width: i128, value: &Value, is_acquired: bool) -> Self {
        Self { width, value: value.stored(), quiet: Quiet::default(), is_acquired }
    }

    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let quiet = Quiet {
            locks: &self.quiet.locks & &other.quiet.locks,
            ended: &self.quiet.ended & &other.quiet.ended,
            after: &self.quiet.after & &other.quiet.after,
        };
        let is_acquired = self.is_acquired && other.is_acquired;
        Self {
            width: self.width,
            value: self.value.combine(&other.value, widening),
            quiet,
            is_acquired,
        }
    }
}

/// Writes that may or may not have taken place, each at one of some offsets.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct WeakWrites {
    /// The offsets and values of the writes, grouped by width and by the modulus, residue and
    /// stride of the offsets.
    groups: BTreeMap<[i128; 4], (Offsets, Value)>,
}

impl WeakWrites {
    pub(crate) fn add(
        &mut self,
        offsets: Offsets,
        width: i128,
        value: &Value,
        widening: Widening<'_>,
    ) {
        let key = [
            width,
            offsets.class.modulus(),
            offsets.class.residue(),
            offsets.window.map_or(0, |it| it.stride),
        ];
        let group = self.groups.entry(key).or_insert_with(|| (offsets, value.clone()));
        // The offsets come from pointers that are widened themselves.
        *group = (group.0.combine(offsets, Widening::NONE), group.1.combine(value, widening));
    }

    pub(crate) fn add_all(&mut self, other: &Self, widening: Widening<'_>) {
        other.iter().for_each(|(offsets, width, value)| self.add(offsets, width, value, widening));
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Offsets, i128, &Value)> {
        self.groups.iter().map(|(&[width, ..], (offsets, value))| (*offsets, width, value))
    }
}

/// Collects what a load may return.
pub(crate) struct Reading {
    offsets: Offsets,
    ty: IntTy,
    value: Value,
    /// Whether the loaded value may combine the bytes of several writes.
    pub(crate) is_mixed: bool,
}

impl Reading {
    pub(crate) fn new(offsets: Offsets, ty: IntTy) -> Self {
        Self { offsets, ty, value: Value::default(), is_mixed: false }
    }

    pub(crate) fn width(&self) -> i128 {
        (self.ty.bits / 8).into()
    }

    /// Joins `value` into the result of the load, for a write that supplies all loaded bytes.
    pub(crate) fn add_whole(&mut self, value: &Value) {
        let numbers = value.numbers.map(|range| range.wrap(self.ty));
        self.value = self.value.combine(&Value { numbers, ..value.clone() }, Widening::NONE);
    }

    /// Adds a write of `width` bytes at `offsets` if it may overlap the load. Returns whether it
    /// may overlap.
    pub(crate) fn add(&mut self, offsets: Offsets, width: i128, value: &Value) -> bool {
        let Some(distances) = self.offsets.overlap(self.width(), offsets, width) else {
            return false;
        };
        let is_covered = distances.leq(Interval::new(0, width - self.width()));
        if is_covered && (width == self.width() || value.is_zero()) {
            self.add_whole(value);
        } else {
            self.is_mixed = true;
            self.value = self.value.combine(value, Widening::NONE);
        }
        true
    }

    /// Adds each of `writes` that may overlap the load. Returns whether any may overlap.
    pub(crate) fn add_all(&mut self, writes: &WeakWrites) -> bool {
        writes.iter().filter(|&(offsets, width, value)| self.add(offsets, width, value)).count() > 0
    }

    pub(crate) fn finish(self) -> Value {
        if self.is_mixed && !self.value.is_zero() {
            Value::any(self.ty, self.value.may_be_address())
        } else {
            self.value
        }
    }
}

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Block {
    pub(crate) initial: Initial,
    pub(crate) weak: WeakWrites,
    /// The values of disjoint locations, by offset. Cells take precedence over the initial contents
    /// and the weak writes.
    pub(crate) cells: BTreeMap<i128, Cell>,
    pub(crate) may_be_dead: bool,
    /// Whether the block records the object's history since its creation. If so, a state without a
    /// block for the object has no pointer to the object either. Otherwise such a state has merely
    /// not used the object.
    pub(crate) is_own: bool,
}

impl Block {
    /// The cell that is exactly one location.
    pub(crate) fn cell(&self, offsets: Offsets, width: i128) -> Option<&Cell> {
        self.cells.get(&offsets.range.as_constant()?).filter(|cell| cell.width == width)
    }

    /// Adds to `reading` the values that this block may hold at the loaded location. Returns
    /// whether the location is one of the block's cells.
    pub(crate) fn read(&self, reading: &mut Reading) -> bool {
        if let Some(cell) = self.cell(reading.offsets, reading.width()) {
            reading.add_whole(&cell.value);
            return true;
        }
        reading.add_whole(&match self.initial {
            Initial::Nothing => Value::default(),
            Initial::Zero => Value::constant(0),
            initial => Value::any(reading.ty, initial == Initial::Opaque),
        });
        reading.add_all(&self.weak);
        for (&offset, cell) in &self.cells {
            reading.add(Offsets::exactly(offset), cell.width, &cell.value);
        }
        false
    }

    /// The contents of this block as another thread receives them, without this thread's access
    /// history.
    pub(crate) fn without_history(&self) -> Self {
        let cells = self.cells.iter().map(|(&at, it)| (at, Cell::new(it.width, &it.value, false)));
        Self { cells: cells.collect(), is_own: false, ..self.clone() }
    }

    pub(crate) fn rename(&mut self, renaming: &Renaming) {
        self.weak.groups.values_mut().for_each(|(_, value)| value.rename(renaming));
        self.cells.values_mut().for_each(|cell| cell.value.rename(renaming));
    }

    /// Turns the cells that a range overlaps into weak writes.
    fn weaken(&mut self, offsets: Offsets, width: i128) {
        let overlaps = |offset: &i128, cell: &mut Cell| {
            offsets.overlap(width, Offsets::exactly(*offset), cell.width).is_some()
        };
        for (offset, cell) in self.cells.extract_if(.., overlaps) {
            self.weak.add(Offsets::exactly(offset), cell.width, &cell.value, Widening::NONE);
        }
    }

    /// Strongly updates the location at `offset` to `cell`. Cells that overlap it only in part
    /// become weak writes.
    pub(crate) fn set(&mut self, offset: i128, cell: Cell) {
        if self.cell(Offsets::exactly(offset), cell.width).is_none() {
            self.weaken(Offsets::exactly(offset), cell.width);
        }
        self.cells.insert(offset, cell);
    }

    /// Records that `value` may have been written to `width` bytes at one of `offsets` (a weak
    /// update). Overlapping cells become weak writes too.
    pub(crate) fn add(&mut self, offsets: Offsets, width: i128, value: &Value) {
        self.weaken(offsets, width);
        self.weak.add(offsets, width, value, Widening::NONE);
    }

    /// The values of all cells and weak writes of the block, without its initial contents.
    pub(crate) fn values(&self) -> impl Iterator<Item = &Value> {
        self.weak.iter().map(|(_, _, value)| value).chain(self.cells.values().map(|it| &it.value))
    }

    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        let mut weak = self.weak.clone();
        weak.add_all(&other.weak, widening);
        let mut cells = BTreeMap::new();
        for (block, rest) in [(self, other), (other, self)] {
            for (&offset, cell) in &block.cells {
                let offsets = Offsets::exactly(offset);
                match rest.cell(offsets, cell.width) {
                    Some(same) => {
                        _ = cells.entry(offset).or_insert_with(|| cell.combine(same, widening))
                    }
                    None => weak.add(offsets, cell.width, &cell.value, widening),
                }
            }
        }
        Self {
            initial: self.initial.max(other.initial),
            weak,
            cells,
            may_be_dead: self.may_be_dead || other.may_be_dead,
            is_own: self.is_own && other.is_own,
        }
    }
}
