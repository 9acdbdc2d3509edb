// SPDX-License-Identifier: Apache-2.0
//! Queries under the inductive subset of the candidates (Flanagan and Leino, *Houdini*, 2001).
//!
//! Only the candidates in the unsatisfiable core of a query are proved, and then those in their own
//! cores. A guess that is hard to prove thus costs nothing unless it is needed.

use cpa_core::{Cx, Stop};
use rustc_hash::FxHashSet;
use sat_circuit::{Answer, Circuit, Model, Word};

use super::candidates::Candidate;
use super::cases::Cases;
use crate::oracle::FEW_CONFLICTS;

pub(super) struct Houdini<'c> {
    cases: Cases<'c>,
    /// The candidates that are neither refuted nor proved. The proved ones are clauses of the solver.
    open: Vec<Candidate>,
}

impl<'c> Houdini<'c> {
    pub(super) fn new(cx: &Cx, cases: Cases<'c>, candidates: Vec<Candidate>) -> Self {
        let mut this = Self { cases, open: candidates };
        this.drop_easily_refuted(cx);
        this
    }

    pub(super) fn circuit(&self) -> &Circuit {
        self.cases.circuit
    }

    fn drop_easily_refuted(&mut self, cx: &Cx) {
        let mut open = std::mem::take(&mut self.open);
        while !open.is_empty() && cx.check().is_ok() {
            let circuit = &mut *self.cases.circuit;
            let any = open.iter().fold(Word::FALSE, |any, it| circuit.or(any, it.violated));
            let Answer::Sat(mut model) = self.solve(any, &open, FEW_CONFLICTS / 4) else { break };
            self.drop_violated(&mut open, &mut model);
        }
        self.open = open;
    }

    fn drop_violated(&self, candidates: &mut Vec<Candidate>, model: &mut Model) {
        candidates.retain(|candidate| model.value(self.circuit(), candidate.violated) == 0);
    }

    /// Whether the invariants exclude `path`, however long it takes to find out.
    pub(super) fn excludes(&mut self, cx: &Cx, path: Word) -> Result<bool, Stop> {
        let mut conflicts = FEW_CONFLICTS;
        loop {
            match self.check(cx, path, conflicts)? {
                Answer::Unsat => return Ok(true),
                Answer::Sat(_) => return Ok(false),
                Answer::Unknown => conflicts = conflicts.saturating_mul(4),
            }
        }
    }

    /// Whether `path` is feasible under the inductive candidates. Each query may take so many
    /// `conflicts`.
    pub(super) fn check(&mut self, cx: &Cx, path: Word, conflicts: i32) -> Result<Answer, Stop> {
        let mut assumed = self.open.clone();
        // Whether `assumed` lacks a candidate that may be inductive.
        let mut is_weakened = false;
        loop {
            cx.check()?;
            match self.refute_with_support(path, &assumed, conflicts) {
                Ok(()) => return Ok(Answer::Unsat),
                Err((query, answer)) if query == path => {
                    return Ok(if is_weakened { Answer::Unknown } else { answer });
                }
                Err((_, Answer::Sat(mut model))) => self.drop_violated(&mut assumed, &mut model),
                Err((query, _)) => {
                    assumed.retain(|candidate| candidate.violated != query);
                    is_weakened = true;
                }
            }
            if !is_weakened {
                self.open.clone_from(&assumed);
            }
        }
    }

    /// Refutes `path`, and proves the `assumed` candidates on which that relies. The error is the
    /// first query that is not refuted, with its answer.
    fn refute_with_support(
        &mut self,
        path: Word,
        assumed: &[Candidate],
        conflicts: i32,
    ) -> Result<(), (Word, Answer)> {
        let mut refuted = FxHashSet::default();
        let mut queries = vec![path];
        while let Some(query) = queries.pop() {
            if !refuted.insert(query) {
                continue;
            }
            match self.solve(query, assumed, conflicts) {
                Answer::Unsat => {}
                answer => return Err((query, answer)),
            }
            let core = self.cases.core.iter();
            queries.extend(core.filter_map(|&index| assumed.get(index)).map(|it| it.violated));
        }
        let proved = self.open.extract_if(.., |it| refuted.contains(&it.violated));
        proved.for_each(|candidate| self.cases.assert(candidate.assumed));
        Ok(())
    }

    /// The indices in the core of this query are those of `assumed`, followed by `query`.
    fn solve(&mut self, query: Word, assumed: &[Candidate], conflicts: i32) -> Answer {
        let assumptions = assumed.iter().map(|candidate| candidate.assumed);
        self.cases.check(&Vec::from_iter(assumptions.chain([query])), conflicts)
    }
}
