// SPDX-License-Identifier: Apache-2.0
//! Answers each query for each function alone.
//!
//! A *case* is one way through the choices of the driver's loop, such as one branch of
//! `switch (any())`. It has a solver of its own. The choices are constants there, which removes the
//! functions of the other branches from all formulas.

use std::collections::BTreeSet;

use cpa_core::Cx;
use sat_circuit::{Answer, Circuit, Kind, Solver, Word};

use super::Event;
use super::terms::{Substitution, subterms};

/// With so many cases, further choices are ignored.
const MAX_CASES: usize = 64;
/// The most words in the condition of a choice. A larger condition is computed by the library.
const MAX_CHOICE_WORDS: usize = 6;

/// Bits that hold together.
type Cube = Vec<Word>;

/// Replaces the bits of a `cube` by their values.
fn simplifier(circuit: &Circuit, cube: &[Word]) -> Substitution {
    let with_value = |&bit| match circuit.kind(bit) {
        Kind::Not(inner) => (inner, Word::FALSE),
        _ => (bit, Word::TRUE),
    };
    Substitution::of_words(cube.iter().map(with_value).collect())
}

/// The leaves of the decision tree for the choices among the `events`.
pub(super) fn cubes(circuit: &mut Circuit, events: &[Event]) -> Vec<Cube> {
    let mut cubes = vec![Cube::new()];
    for event in events {
        let Event::Choice { path, condition } = *event else { continue };
        if subterms(circuit, [condition], |_| true).len() > MAX_CHOICE_WORDS {
            continue;
        }
        for index in 0..cubes.len() {
            let mut known = simplifier(circuit, &cubes[index]);
            if cubes.len() < MAX_CASES
                && known.rewrite(circuit, condition) == condition
                && known.rewrite(circuit, path) != Word::FALSE
            {
                cubes.push([&cubes[index][..], &[circuit.not(condition)]].concat());
                cubes[index].push(condition);
            }
        }
    }
    cubes
}

struct Case {
    solver: Solver,
    simplifier: Substitution,
    /// The lemmas that no model has violated yet, and that the solver therefore lacks.
    lemmas: Vec<Word>,
}

impl Case {
    fn assert(&mut self, circuit: &mut Circuit, fact: Word) {
        let fact = self.simplifier.rewrite(circuit, fact);
        // If the solver is stopped, so is the next query.
        _ = self.solver.assert(circuit, fact);
    }

    fn check(&mut self, circuit: &mut Circuit, bits: &[Word], conflicts: i32) -> Answer {
        loop {
            let mut answer = self.solver.check(circuit, bits, Some(conflicts));
            let Answer::Sat(model) = &mut answer else { return answer };
            let violated = self.lemmas.iter().position(|&lemma| model.value(circuit, lemma) == 0);
            let Some(index) = violated else { return answer };
            let lemma = self.lemmas.remove(index);
            self.assert(circuit, lemma);
        }
    }
}

/// Cases that together cover all executions.
pub(super) struct Cases<'c> {
    pub(super) circuit: &'c mut Circuit,
    cases: Vec<Case>,
    /// After a refutation, the indices of the bits that some case has needed.
    pub(super) core: BTreeSet<usize>,
}

impl<'c> Cases<'c> {
    /// One case for each of the `cubes`. All models will satisfy the `lemmas`.
    pub(super) fn new(cx: &Cx, circuit: &'c mut Circuit, cubes: &[Cube], lemmas: &[Word]) -> Self {
        let mut cases = Vec::new();
        for cube in cubes {
            let mut solver = Solver::default();
            for &bit in cube {
                solver.assert(circuit, bit).expect("nothing stops the solver yet");
            }
            let allowance = cx.allowance_probe();
            solver.sat().stop_when(move || allowance().is_zero());
            cases.push(Case {
                solver,
                simplifier: simplifier(circuit, cube),
                lemmas: lemmas.into(),
            });
        }
        Self { circuit, cases, core: BTreeSet::new() }
    }

    /// Assumes `fact` in all later queries.
    pub(super) fn assert(&mut self, fact: Word) {
        for case in &mut self.cases {
            case.assert(self.circuit, fact);
        }
    }

    /// Whether all `bits` can hold. Each case may take so many `conflicts`.
    pub(super) fn check(&mut self, bits: &[Word], conflicts: i32) -> Answer {
        self.core.clear();
        for case in &mut self.cases {
            let bits =
                Vec::from_iter(bits.iter().map(|&bit| case.simplifier.rewrite(self.circuit, bit)));
            if let Some(index) = bits.iter().rposition(|&bit| bit == Word::FALSE) {
                self.core.insert(index);
                continue;
            }
            match case.check(self.circuit, &bits, conflicts) {
                Answer::Unsat => self.core.extend(case.solver.core()),
                answer => return answer,
            }
        }
        Answer::Unsat
    }
}
