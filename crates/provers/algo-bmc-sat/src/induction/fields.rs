// SPDX-License-Identifier: Apache-2.0
//! Integers and pointers in memory whose cells are bytes, as in a structure that `memset` clears.
//!
//! A frame treats the bytes of such a *field* as one word, so that a pointer keeps its object. The
//! address counts as taken apart only if its bytes are read in another way than they were stored.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use sat_circuit::{Kind, Word};

use super::Event;
use super::terms::leaves;
use crate::executor::Executor;
use crate::memory::{Block, Location};
use crate::state::State;

/// The bytes that one store has written at a constant offset.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Field {
    offset: u64,
    pub(super) bits: u32,
}

impl Field {
    pub(super) fn bytes(self) -> Range<u64> {
        self.offset..self.offset.saturating_add((self.bits / 8).into())
    }
}

/// The fields of each block, with the bases of all objects to which each has pointed.
pub(super) type Fields = BTreeMap<Location, BTreeMap<Field, BTreeSet<u64>>>;

impl Executor<'_> {
    fn fields(&self, location: Location) -> Option<&BTreeMap<Field, BTreeSet<u64>>> {
        self.induction.as_ref()?.fields.get(&location)
    }

    /// The widest field that has the byte at `offset`.
    pub(super) fn field_at(&self, location: Location, offset: u64) -> Option<Field> {
        let before = self.fields(location)?.range(..=Field { offset, bits: u32::MAX }).rev();
        let near = before.map(|(&field, _)| field).take_while(|it| offset - it.offset < 8);
        near.filter(|field| field.bytes().contains(&offset)).max_by_key(|field| field.bits)
    }

    /// Records for a proof by induction that `value` is stored byte by byte.
    pub(crate) fn record_field(&mut self, location: Location, offset: Word, value: Word) {
        if self.induction.is_none() {
            return;
        }
        let field = self
            .circuit
            .value(offset)
            .map(|offset| Field { offset, bits: self.circuit.width(value) });
        // The bytes of a field must not wrap around.
        let Some(field) = field.filter(|it| it.offset <= self.program.machine.largest_object())
        else {
            return self.record_exposure(value);
        };
        let bases = self.known_objects(&State::default(), value).into_keys();
        self.induction()
            .fields
            .entry(location)
            .or_default()
            .entry(field)
            .or_default()
            .extend(bases);
    }

    /// Records for a proof by induction which addresses are taken apart by reading `value`.
    pub(crate) fn record_bytes_read(
        &mut self,
        state: &State,
        location: Location,
        offset: Word,
        value: Word,
    ) {
        if self.fields(location).is_none() {
            return;
        }
        let is_pieced_together = |leaf| {
            matches!(
                self.circuit.kind(leaf),
                Kind::Concat(..) | Kind::Extend(..) | Kind::Const(1..)
            )
        };
        let is_intact = !leaves(self.circuit, value).into_iter().any(is_pieced_together);
        let (offsets, bits) = (self.circuit.facts(offset), self.circuit.width(value));
        let [first, last] = [offsets.low, offsets.high].map(|offset| Field { offset, bits });
        self.expose_fields(state, location, |field| {
            let overlaps = first.offset < field.bytes().end && field.offset < last.bytes().end;
            overlaps && !(is_intact && field == first && field == last)
        });
    }

    /// Records for a proof by induction that any bytes of a block may be copied.
    pub(crate) fn record_block_read(&mut self, state: &State, location: Location) {
        self.expose_fields(state, location, |_| true);
    }

    fn expose_fields(
        &mut self,
        state: &State,
        location: Location,
        is_read: impl Fn(Field) -> bool,
    ) {
        let read =
            self.fields(location).into_iter().flatten().filter(|(field, _)| is_read(**field));
        let bases = read.flat_map(|(_, bases)| bases.intersection(&state.allocated));
        for base in Vec::from_iter(bases.copied()) {
            self.record(Event::Exposure(base));
        }
    }

    /// The bytes of the pointers in which two `blocks` differ, after a merge in a proof by induction.
    /// If each byte were merged alone, the objects of the pointers might not be recognised again.
    pub(crate) fn merge_pointer_fields(
        &mut self,
        location: Location,
        selector: Word,
        blocks: [&Block; 2],
    ) -> Vec<(u64, Word)> {
        let pointers = self.fields(location).into_iter().flatten().filter(|it| !it.1.is_empty());
        let mut cells = Vec::new();
        for field in Vec::from_iter(pointers.map(|(&field, _)| field)) {
            let [a, b] = blocks.map(|block| {
                let bytes = Vec::from_iter(field.bytes().map(|at| self.cell(location, block, at)));
                self.circuit.concat(&bytes)
            });
            if a != b {
                let merged = self.circuit.ite(selector, a, b);
                cells.extend(self.split(field, merged));
            }
        }
        cells
    }

    /// The bytes of `value` with their offsets in `field`.
    fn split(&mut self, field: Field, value: Word) -> Vec<(u64, Word)> {
        let bytes = (0..field.bits).step_by(8).map(|bit| self.circuit.extract(value, bit, 8));
        field.bytes().zip(bytes).collect()
    }

    /// The word in the cells at consecutive `offsets`.
    pub(super) fn get_cells(&mut self, state: &State, location: Location, offsets: &[u64]) -> Word {
        let block = state.memory.get(&location).cloned().unwrap_or_default();
        let cells = Vec::from_iter(offsets.iter().map(|&at| {
            let cell = self.cell(location, &block, at);
            state.path.simplify(self.circuit, cell)
        }));
        let (offset, value) = (self.word(offsets[0]), self.circuit.concat(&cells));
        let value = state.path.simplify(self.circuit, value);
        self.record_bytes_read(state, location, offset, value);
        value
    }

    pub(super) fn set_field(
        &mut self,
        state: &mut State,
        location: Location,
        field: Field,
        value: Word,
    ) {
        for (at, byte) in self.split(field, value) {
            state.set_cell(location, at, byte);
        }
        let offset = self.word(field.offset);
        self.record_field(location, offset, value);
    }
}
