// SPDX-License-Identifier: Apache-2.0
//! Describes a loop to the crate [`candidates`], and builds the circuits for its guesses. No proof relies on a guess
//! before that is proved itself.

use std::collections::BTreeSet;

use candidates::{Atom, Comparison, Formula, Monomial, Sum, Template, Test, Vocabulary};
use itertools::Itertools;
use numeric::{CmpOp, IntTy};
use sat_circuit::{Circuit, Kind, Op, Word};

use super::Event;
use super::frame::{Frame, Slot};
use super::havoc::{Havoc, Unknown};
use super::terms::{Substitution, implies, leaves, subterms};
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
    /// Adds the instances of the `templates`, each under the `premise`.
    fn guess(&mut self, premise: Word, vocabulary: &Vocabulary<Word>, templates: &[Template]) {
        for candidate in vocabulary.guess(templates) {
            if let Some(holds) = encode(self.circuit, &candidate.formula) {
                self.guesses.push(implies(self.circuit, premise, holds));
            }
        }
    }

    fn atom(&self, term: Word, signed: bool) -> Atom<Word> {
        Atom { term, ty: IntTy { bits: self.circuit.width(term), signed } }
    }

    /// A word has no sign of its own, so the caller says whether to read it as `signed`.
    fn describe(&self, quantity: &Quantity, signed: bool) -> candidates::Quantity<Word> {
        let mut described = candidates::Quantity::new(self.atom(quantity.current, signed));
        described.is_subject = !quantity.is_metadata && described.atom.ty.bits > 8;
        described.motion.entry = Some(self.atom(quantity.first, signed));
        described
    }

    /// How the quantities move.
    fn motions(&mut self) {
        let [unsigned, signed] = [false, true].map(|signed| {
            Vocabulary::of(self.quantities.iter().map(|it| self.describe(it, signed)))
        });
        self.guess(Word::TRUE, &unsigned, &[Template::Unchanged, Template::Monotonic]);
        self.guess(Word::TRUE, &signed, &[Template::Monotonic]);
    }

    /// The operands of a comparison keep their order, and its constant bounds the quantities.
    fn comparisons(&mut self, comparisons: &[Word]) {
        let (mut vocabulary, mut thresholds) = (Vocabulary::of([]), BTreeSet::new());
        for &comparison in comparisons {
            let (left, op, right) = match self.circuit.kind(comparison) {
                Kind::Apply(Op::Ult, _, bound) if self.circuit.value(bound).is_some() => {
                    vocabulary.conditions.push(comparison);
                    thresholds.insert(bound);
                    continue;
                }
                Kind::Apply(Op::Ult, left, right) => (left, CmpOp::Lt, right),
                Kind::Apply(Op::Eq, left, right) => (left, CmpOp::Eq, right),
                _ => continue,
            };
            let (left, right) = (self.atom(left, false), self.atom(right, false));
            let comparison = Comparison::new(left, op, right, left.ty);
            vocabulary.tests.push(Test { comparison, cursor: None });
        }
        for quantity in self.quantities.iter().filter(|it| !it.is_metadata) {
            let mut described = candidates::Quantity::new(self.atom(quantity.current, false));
            let bounds = thresholds.iter().take(MAX_THRESHOLDS).copied();
            let bounds = bounds.filter(|&it| self.circuit.width(it) == described.atom.ty.bits);
            described
                .constants
                .extend(bounds.filter_map(|it| self.circuit.value(it)).map(i128::from));
            vocabulary.quantities.push(described);
        }
        self.guess(
            Word::TRUE,
            &vocabulary,
            &[Template::Condition, Template::Test, Template::Limit],
        );
    }

    /// The guesses about pointers. An offset is in bounds if it is at most `largest_offset`.
    fn pointers(&mut self, largest_offset: u64) {
        let unknowns = &self.havoc.unknowns;
        let pointers = unknowns.iter().positions(|it| !it.points_to.is_empty()).map(|index| {
            let Atom { ty, .. } = self.atom(unknowns[index].offset, false);
            candidates::Quantity {
                is_pointer: true,
                ..candidates::Quantity::new(Atom { term: index, ty })
            }
        });
        let templates =
            [Template::NotNull, Template::InBounds, Template::NullOrObject, Template::SameObject];
        for candidate in Vocabulary::of(pointers).guess(&templates) {
            let circuit = &mut *self.circuit;
            match candidate.formula {
                Formula::NotNull(index) => {
                    self.guesses.push(circuit.not(unknowns[index].is_number))
                }
                Formula::InBounds(index) => {
                    let offset = unknowns[index].offset;
                    self.guesses.push(circuit.apply_constant(Op::Ult, offset, largest_offset + 1));
                }
                Formula::NullOrObject(index) => {
                    let is_null = circuit.apply_constant(Op::Eq, unknowns[index].number, 0);
                    self.guesses.push(implies(circuit, unknowns[index].is_number, is_null));
                }
                Formula::SameObject(one, other) => {
                    for (pointee, &cond) in &unknowns[one].points_to {
                        let other_cond = unknowns[other].points_to.get(pointee);
                        self.guesses.extend(other_cond.map(|&it| circuit.apply(Op::Eq, cond, it)));
                    }
                }
                _ => unreachable!("no other template is asked for"),
            }
        }
    }

    /// The state and the size of the object that an `owner` points to.
    fn ownership(&mut self, owner: &Unknown) {
        let mut vocabulary = Vocabulary::of([]);
        for quantity in self.quantities {
            let mut described = self.describe(quantity, false);
            if quantity.is_metadata {
                let mut sources = self.likely_values(quantity);
                sources.retain(|&it| self.circuit.width(it) == described.atom.ty.bits);
                let atoms =
                    |words: Vec<Word>| words.into_iter().map(|it| self.atom(it, false)).collect();
                described.sources = atoms(sources);
                described.motion.values = Some(atoms(self.assigned_constants(quantity)));
            }
            vocabulary.quantities.push(described);
        }
        for case in owner.points_to.values().copied().chain([owner.is_number]) {
            self.guess(case, &vocabulary, &[Template::Unchanged, Template::Values, Template::Copy]);
        }
    }

    /// The constants that are assigned to `metadata`, other than the 0 of no object. So an object is known to be
    /// live or freed, even if one function leaves it freed.
    fn assigned_constants(&self, metadata: &Quantity) -> Vec<Word> {
        let mut values =
            [metadata.first, metadata.next].map(|it| leaves(self.circuit, it)).concat();
        values.retain(|&value| matches!(self.circuit.kind(value), Kind::Const(1..)));
        values.sort_by_key(|&value| self.circuit.value(value));
        values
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

/// The bit for `formula`; `None` if it is no condition, choice or comparison of words.
fn encode(circuit: &mut Circuit, formula: &Formula<Word>) -> Option<Word> {
    match *formula {
        Formula::Condition(condition, true) => Some(condition),
        Formula::Condition(condition, false) => Some(circuit.not(condition)),
        Formula::OneOf(atom, ref values) => Some(values.iter().fold(Word::FALSE, |any, value| {
            let is_equal = circuit.apply(Op::Eq, atom.term, value.term);
            circuit.or(any, is_equal)
        })),
        Formula::Comparison(Comparison { ref left, op, ref right, ty }) => {
            let (left, right) = (word_of(circuit, left, ty)?, word_of(circuit, right, ty)?);
            let (op, left, right, truth) = match op {
                CmpOp::Eq | CmpOp::Ne => (Op::Eq, left, right, op == CmpOp::Eq),
                CmpOp::Lt => (Op::Ult, left, right, true),
                CmpOp::Le => (Op::Ult, right, left, false),
            };
            let bit = if ty.signed && op == Op::Ult {
                circuit.apply_signed(op, left, right)
            } else {
                circuit.apply(op, left, right)
            };
            Some(if truth { bit } else { circuit.not(bit) })
        }
        _ => None,
    }
}

/// The word for a `sum` that is a constant or an atom of the type `ty`.
fn word_of(circuit: &mut Circuit, sum: &Sum<Word>, ty: IntTy) -> Option<Word> {
    match (&sum.summands[..], sum.constant) {
        ([], constant) => Some(circuit.constant(constant.try_into().ok()?, ty.bits)),
        ([(1, Monomial::Linear(atom))], 0) if atom.ty == ty => Some(atom.term),
        _ => None,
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
        guesser.motions();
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
