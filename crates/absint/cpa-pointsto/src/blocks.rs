// SPDX-License-Identifier: Apache-2.0
//! Copies and fills of blocks of bytes, as loads and stores of their words.

use cfa::{BinOp, IntTy};
use cpa_core::domain::Use;
use itertools::Itertools;
use numeric::Interval;
use smallvec::SmallVec;

use crate::domain::Path;
use crate::memory::{Place, size_of};
use crate::offsets::{Bytes, Offsets, at_least};
use crate::state::{Operator, Slot, Term};
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value, Words};

/// The most words of a structure that a copy keeps apart.
const MAX_COPIED_WORDS: Bytes = 64;

/// The unsigned type of some `bytes`.
pub(crate) fn unit_type(bytes: Bytes) -> IntTy {
    IntTy { bits: 8 * bytes as u32, signed: false }
}

/// The elements of `unit` bytes at `first` plus the multiples of `period`, within a block of at most
/// `length` bytes.
pub(crate) fn elements(first: Bytes, period: Bytes, unit: Bytes, length: i128) -> Option<Place> {
    let span = Interval::new(0, length - i128::from(first + unit)).non_empty()?;
    let offsets = Offsets::multiples(span, period.into()).plus(Offsets::constant(first.into()));
    Some(Place { offsets, ty: unit_type(unit) })
}

impl Transfer<'_> {
    /// The greatest power of two, up to the size of a pointer, that divides `length`. That is known
    /// to be a multiple of `known`.
    fn unit_of(&self, length: &Value, known: Bytes) -> Bytes {
        size_of(self.memory.word).min(known.max(1 << length.zeros))
    }

    /// Copies `length` bytes, a multiple of `unit`, between two blocks that have been checked.
    pub(crate) fn copy(
        &mut self,
        path: &mut Path,
        [to, from]: [Slot; 2],
        length: Slot,
        unit: Bytes,
    ) -> Result<(), Infeasible> {
        let length = self.bits(&mut path.state, length, self.memory.word)?;
        let most = path.state[length].numbers.high;
        let source = self.pointer(path, from);
        let (unit, word) = (self.unit_of(&path.state[length], unit), size_of(self.memory.word));
        let size = self.likely_element_size(path, length).filter(|it| unit > 2 && it % unit == 0);
        let places = match size {
            Some(size) if size / unit <= MAX_COPIED_WORDS => {
                let firsts = (0..size).step_by(unit as usize);
                firsts.filter_map(|first| elements(first, size, unit, most)).collect()
            }
            Some(size) if most == size.into() => self.members(&source, size, unit),
            _ => Vec::from_iter(elements(0, unit, unit, most)),
        };
        let mut writes = SmallVec::<(Place, Value), 4>::new();
        writes.extend(places.into_iter().map(|place| (place, self.fetch(path, &source, place))));
        if unit < word
            && most >= word.into()
            && let Some(words) = elements(0, word, word, most + i128::from(word) - 1)
        {
            // The pointers go with the words that the block touches, so that its other bytes stay plain data.
            writes.iter_mut().for_each(|(_, value)| *value = value.without_provenance());
            let value = self.fetch(path, &source, words);
            writes.extend(
                (value.may_have_object() || value.has_provenance()).then_some((words, value)),
            );
        }
        for (place, value) in writes {
            let value = value.unbounded(&mut self.memory.sets);
            self.write(path, to, place, value);
        }
        self.note_written(path, to, length);
        Ok(())
    }

    /// Divides a structure of some `size` at `source` into places of `unit` bytes. Each member that has been written as such
    /// a unit is a place of its own, and so is each run of units between them.
    fn members(&mut self, source: &Value, size: Bytes, unit: Bytes) -> Vec<Place> {
        let mut ends = self.memory.written_members(source.targets, unit);
        ends.retain(|start| (0..size).contains(start) && start % unit == 0);
        ends = ends.into_iter().flat_map(|start| [start, start + unit]).chain([0, size]).collect();
        let runs = ends.into_iter().tuple_windows();
        runs.filter_map(|(start, end)| elements(start, unit, unit, end.into())).collect()
    }

    /// The size of the structures in a block of some `length`, by the way in which that is computed.
    fn likely_element_size(&self, path: &Path, length: Slot) -> Option<Bytes> {
        let factor = path.state.terms_of(length).find_map(|term| match term.operator {
            Operator::WithLiteral(BinOp::Mul, _, factor) => Some(i128::from(factor)),
            _ => None,
        });
        factor.or(path.state[length].as_constant()).map(at_least).filter(|&size| size > 0)
    }

    /// Copies the start of the object at `from` to the new object at `to`, as `realloc` does.
    pub(crate) fn inherit(&mut self, path: &mut Path, [to, from]: [Slot; 2]) {
        let (new, old) = (path.state[to], path.state[from].as_pointer(self.memory.word));
        if old.is_wild() || new.is_wild() {
            self.memory.escape_reach(&old, Use::Release);
            self.memory.escape(new.targets);
            self.memory.escape(old.targets);
        }
        for old in self.memory.sets.classes(old.targets) {
            for new in self.memory.sets.classes(new.targets) {
                self.memory.inherit(new, old);
            }
        }
    }

    /// Sets each byte of a block that has been checked to the low byte of `byte`, as `memset` does.
    pub(crate) fn fill_with_byte(
        &mut self,
        path: &mut Path,
        to: Slot,
        byte: Value,
        length: Slot,
    ) -> Result<(), Infeasible> {
        if byte == Value::NULL {
            let length = self.bits(&mut path.state, length, self.memory.word)?;
            if self.is_whole(path, to, length) {
                // No load can see only some of these zeros, whatever the length is.
                self.memory.clear(path.state[to].targets);
                return self.fill(path, to, length, 1, Value::NONE);
            }
            return self.fill(path, to, length, self.unit_of(&path.state[length], 1), byte);
        }
        let range = if byte.is_number() { byte.numbers } else { Interval::TOP };
        let value =
            Value::range(range.wrap(unit_type(1))).computed_from(&byte, &mut self.memory.sets);
        self.fill(path, to, length, 1, value.derived_from(&byte))
    }

    /// Fills a block that has been checked with elements of `unit` bytes that have this `value`.
    pub(crate) fn fill(
        &mut self,
        path: &mut Path,
        to: Slot,
        length: Slot,
        unit: Bytes,
        value: Value,
    ) -> Result<(), Infeasible> {
        let length = self.bits(&mut path.state, length, self.memory.word)?;
        if let Some(place) = elements(0, unit, unit, path.state[length].numbers.high) {
            self.write(path, to, place, value);
        }
        self.note_written(path, to, length);
        Ok(())
    }

    /// Notes that `length` bytes at the pointer `to` no longer have their first contents.
    fn note_written(&self, path: &mut Path, to: Slot, length: Slot) {
        let (least, is_whole) =
            (at_least(path.state[length].numbers.low), self.is_whole(path, to, length));
        let pointer = &mut path.state[to];
        pointer.written.add(0, least);
        if is_whole {
            pointer.flags -= Flags::UNWRITTEN;
            pointer.written = Words::ALL;
        }
    }

    /// Whether a valid block of `length` bytes at `start` is all of its object.
    pub(crate) fn is_whole(&self, path: &Path, start: Slot, length: Slot) -> bool {
        let pointer = path.state[start].as_pointer(self.memory.word);
        let is_covered = |class| {
            let size = self.memory.sets.class(class).size;
            size.is_exact && i128::from(size.least) <= path.state[length].numbers.low
        };
        path.state.find(Term::unary(Operator::Size, start)) == Some(length)
            || !pointer.is_wild() && self.memory.sets.classes(pointer.targets).all(is_covered)
    }

    /// Exposes the objects whose addresses a block may hold, since its bytes leave the program.
    pub(crate) fn expose_contents(&mut self, path: &Path, start: Slot, length: Slot) {
        let pointer = path.state[start].as_pointer(self.memory.word);
        if let Some(place) = elements(0, 1, 1, path.state[length].numbers.high) {
            let bytes = self.fetch(path, &pointer, place);
            self.memory.show(&bytes);
        }
    }
}
