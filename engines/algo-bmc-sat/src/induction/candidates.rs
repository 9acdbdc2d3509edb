// SPDX-License-Identifier: Apache-2.0
//! Guesses at the invariant of a loop. No proof relies on a guess before that is proved itself.

use std::collections::BTreeSet;

use itertools::{Itertools, iproduct};
use sat_circuit::{Circuit, Kind, Op, Word};

use super::Event;
use super::frame::{Frame, Slot};
use super::havoc::{Havoc, Unknown};
use super::terms::{Substitution, at_most, implies, leaves, subterms};
use crate::executor::Executor;
use crate::memory::Location;
use crate::state::State;

/// The most candidates for one loop.
const MAX_CANDIDATES: usize = 400;
/// The most constants of comparisons that are tried as bounds.
const MAX_THRESHOLDS: usize = 4;

/// A guess at a part of a loop invariant.
#[derive(Clone, Copy)]
pub(crate) struct Candidate {
    /// It holds at the start of the arbitrary iteration.
    pub(super) assumed: Word,
    /// The paths on which it fails before the loop, and after the iteration.
    pub(super) violations: [Word; 2],
    /// The input that is set on the paths through its loop.
    pub(super) is_active: Word,
}

/// An integer or an offset that the loop changes.
#[derive(Clone, Copy)]
struct Quantity {
    /// Its value at the start of the arbitrary iteration.
    current: Word,
    /// Its value before the loop.
    first: Word,
    /// Its value after the iteration.
    next: Word,
    /// Whether it is kept for the checks, as the size of an object is.
    is_metadata: bool,
}

/// Collects formulas over the inputs of a [`Havoc`].
struct Guesser<'a> {
    circuit: &'a mut Circuit,
    havoc: &'a Havoc,
    quantities: &'a [Quantity],
    guesses: Vec<Word>,
}

impl Guesser<'_> {
    fn equal_if(&mut self, premise: Word, a: Word, b: Word) {
        if self.circuit.width(a) == self.circuit.width(b) {
            let equal = self.circuit.apply(Op::Eq, a, b);
            self.guesses.push(implies(self.circuit, premise, equal));
        }
    }

    fn ordered(&mut self, a: Word, b: Word) {
        self.guesses.extend([at_most(self.circuit, a, b), at_most(self.circuit, b, a)]);
    }

    /// A quantity only grows, or only shrinks.
    fn monotonic(&mut self) {
        for &Quantity { current, first, is_metadata, .. } in self.quantities {
            self.equal_if(Word::TRUE, current, first);
            if !is_metadata && self.circuit.width(current) > 8 {
                self.ordered(current, first);
                let has_fallen = self.circuit.apply_signed(Op::Ult, current, first);
                self.guesses.push(self.circuit.not(has_fallen));
            }
        }
    }

    /// The operands of a comparison keep their order, and its constant bounds the quantities.
    fn comparisons(&mut self, comparisons: &[Word]) {
        let mut thresholds = BTreeSet::new();
        for &comparison in comparisons {
            match self.circuit.kind(comparison) {
                Kind::Apply(Op::Ult, _, bound) if self.circuit.value(bound).is_some() => {
                    self.guesses.extend([comparison, self.circuit.not(comparison)]);
                    thresholds.insert(bound);
                }
                Kind::Apply(Op::Ult | Op::Eq, a, b) => {
                    self.guesses.push(comparison);
                    self.ordered(a, b);
                }
                _ => {}
            }
        }
        for (&bound, quantity) in iproduct!(thresholds.iter().take(MAX_THRESHOLDS), self.quantities)
        {
            let Quantity { current, is_metadata, .. } = *quantity;
            if !is_metadata && self.circuit.width(bound) == self.circuit.width(current) {
                self.guesses.push(at_most(self.circuit, current, bound));
            }
        }
    }

    /// A pointer is null or has an offset up to `largest_offset`, and two pointers have the same object.
    fn pointers(&mut self, largest_offset: u64) {
        let pointers = self.havoc.unknowns.iter().filter(|it| !it.points_to.is_empty());
        for pointer in pointers.clone() {
            self.guesses.push(self.circuit.not(pointer.is_number));
            self.guesses.push(self.circuit.apply_constant(
                Op::Ult,
                pointer.offset,
                largest_offset + 1,
            ));
            let null = self.circuit.constant(0, self.circuit.width(pointer.number));
            self.equal_if(pointer.is_number, pointer.number, null);
        }
        for (one, other) in pointers.tuple_combinations() {
            for (pointee, &cond) in &one.points_to {
                if let Some(&other_cond) = other.points_to.get(pointee) {
                    self.equal_if(Word::TRUE, cond, other_cond);
                }
            }
        }
    }

    /// The state and the size of the object that an `owner` points to.
    fn ownership(&mut self, owner: &Unknown) {
        let cases = owner.points_to.values().copied().chain([owner.is_number]);
        for (case, quantity) in iproduct!(cases, self.quantities) {
            self.equal_if(case, quantity.current, quantity.first);
            if quantity.is_metadata {
                let is_assigned = self.is_assigned_constant(quantity);
                self.guesses.push(implies(self.circuit, case, is_assigned));
                for value in self.likely_values(quantity) {
                    self.equal_if(case, quantity.current, value);
                }
            }
        }
    }

    /// Whether `metadata` has one of the constants that are assigned to it, other than the 0 of no
    /// object. So an object is known to be live or freed, even if one function leaves it freed.
    fn is_assigned_constant(&mut self, metadata: &Quantity) -> Word {
        let mut values =
            [metadata.first, metadata.next].map(|it| leaves(self.circuit, it)).concat();
        values.retain(|&value| matches!(self.circuit.kind(value), Kind::Const(1..)));
        values.sort_by_key(|&value| self.circuit.value(value));
        values.into_iter().fold(Word::FALSE, |any, value| {
            let is_equal = self.circuit.apply(Op::Eq, metadata.current, value);
            self.circuit.or(any, is_equal)
        })
    }

    /// The other quantities, the constants that the loop assigns to `metadata`, and for an assigned
    /// product such as `n * width`, the products of the quantities with its fixed factor.
    fn likely_values(&mut self, metadata: &Quantity) -> Vec<Word> {
        let width = self.circuit.width(metadata.current);
        let mut others = self.quantities.to_vec();
        others.retain(|other| self.circuit.width(other.current) == width);
        let mut values = Vec::from_iter(others.iter().map(|other| other.current));
        others.retain(|other| !other.is_metadata);
        for leaf in leaves(self.circuit, metadata.next) {
            match self.circuit.kind(leaf) {
                Kind::Const(_) => values.push(leaf),
                Kind::Apply(Op::Mul, a, b) if a.min(b) < self.havoc.is_active => {
                    for other in &others {
                        values.push(self.circuit.apply(Op::Mul, other.current, a.min(b)));
                    }
                }
                _ => {}
            }
        }
        values
    }
}

impl Executor<'_> {
    /// Records the candidates for a loop whose iteration with these `events` leads from `havoc` to
    /// `arrival`.
    pub(super) fn guess_invariants(
        &mut self,
        frame: &Frame,
        havoc: &Havoc,
        [entry, arrival]: [&State; 2],
        events: &[Event],
    ) {
        let mut before = self.valuation(frame, havoc, entry);
        let mut after = self.valuation(frame, havoc, arrival);
        let quantities = &self.quantities(havoc, &mut before, &mut after);
        let branches = events.iter().filter_map(|event| match *event {
            Event::Branch(condition) => Some(condition),
            _ => None,
        });
        let is_new_bit = |word| word > havoc.is_active && self.circuit.width(word) == 1;
        let mut comparisons = Vec::from_iter(subterms(self.circuit, branches, is_new_bit));
        comparisons.retain(|&word| before.apply(self.circuit, word).is_some());

        let mut guesser = Guesser { circuit: self.circuit, havoc, quantities, guesses: Vec::new() };
        guesser.pointers(self.program.machine.largest_object());
        guesser.monotonic();
        for owner in havoc.unknowns.iter().filter(|it| frame.owners.contains(&it.slot)) {
            guesser.ownership(owner);
        }
        guesser.comparisons(&comparisons);

        for guess in guesser.guesses.into_iter().unique().take(MAX_CANDIDATES) {
            if let Some(base) = before.apply(self.circuit, guess)
                && let Some(step) = after.apply(self.circuit, guess)
                && ![Word::FALSE, guess].contains(&base)
            {
                let fails_before = self.circuit.ite(base, Word::FALSE, entry.path.word());
                let fails_after = self.circuit.ite(step, Word::FALSE, arrival.path.word());
                self.add_candidate(havoc, guess, [fails_before, fails_after]);
            }
        }

        let writes = events.iter().filter_map(|event| match *event {
            Event::Write(location, offset) if frame.blocks.contains(&location) => {
                Some((location, offset))
            }
            _ => None,
        });
        for (location, offset) in writes.unique_by(|&(location, _)| location) {
            if let Some(first) = before.apply(self.circuit, offset)
                && self.circuit.value(first) != Some(0)
            {
                self.guess_unchanged_prefix(havoc, arrival, location, first);
            }
        }
    }

    fn quantities(
        &mut self,
        havoc: &Havoc,
        before: &mut Substitution,
        after: &mut Substitution,
    ) -> Vec<Quantity> {
        let mut found = Vec::new();
        for unknown in &havoc.unknowns {
            let current =
                if unknown.points_to.is_empty() { unknown.number } else { unknown.offset };
            let is_metadata = match unknown.slot {
                Slot::Local(var) | Slot::Global(var) => self.program.var(var).ghost,
                Slot::Cell(location, _) | Slot::Field(location, _) => {
                    self.program.region(location.region).shadow
                }
                Slot::Metadata(..) => true,
            };
            if self.circuit.value(current).is_none()
                && let Some(first) = before.apply(self.circuit, current)
                && let Some(next) = after.apply(self.circuit, current)
            {
                found.push(Quantity { current, first, next, is_metadata });
            }
        }
        found
    }

    /// Guesses that the loop leaves the first `length` bytes of a block unchanged, such as a header
    /// before an array. There must be only one such guess for a block.
    fn guess_unchanged_prefix(
        &mut self,
        havoc: &Havoc,
        arrival: &State,
        location: Location,
        length: Word,
    ) {
        let offset = self.fresh(self.circuit.width(length));
        let [old, new] = [&havoc.state, arrival]
            .map(|state| self.read(location, &state.memory[&location], offset));
        let is_same = self.circuit.apply(Op::Eq, old, new);
        let is_in_prefix = self.circuit.apply(Op::Ult, offset, length);
        let holds = implies(self.circuit, is_in_prefix, is_same);
        let violated = self.circuit.ite(holds, Word::FALSE, arrival.path.word());
        let guess = self.circuit.apply(Op::Eq, havoc.kept[&location], length);
        self.add_candidate(havoc, guess, [Word::FALSE, violated]);
    }

    fn add_candidate(&mut self, havoc: &Havoc, guess: Word, violations: [Word; 2]) {
        let assumed = implies(self.circuit, havoc.is_active, guess);
        self.record(Event::Candidate(Candidate {
            assumed,
            violations,
            is_active: havoc.is_active,
        }));
    }
}
