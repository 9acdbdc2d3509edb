// SPDX-License-Identifier: Apache-2.0
//! The transition relation of a block on a dedicated solver, which retains its learned clauses
//! across queries and paths.

use std::time::Duration;

use crate::hoare::Guards;
use smt::Error;

use super::justify::{State, value_in};
use smt::path::PathFormula;
use smt::solver::{CheckResult, Limits, Solver, measured};
use smt::term::{SymId, TermId, Terms, Value};
use smt_z3::{Z3Config, Z3Solver};

/// The solver is reset after this many activation literals.
const MAX_GUARDS: usize = 4000;

/// The result of a one-step reachability query.
#[derive(Debug)]
pub(crate) enum StepResult {
    /// Unreachable, with the positions of the target literals in the core.
    Blocked(Vec<usize>),
    /// Reachable from this state, which includes the inputs.
    Reachable(State),
    /// The solver gave up.
    Unknown(String),
}

/// A block with its solver.
pub(crate) struct Relation {
    pub(crate) formula: PathFormula,
    solver: Z3Solver,
    config: Z3Config,
    /// The instances that the path condition reads.
    reads: Vec<(SymId, u32)>,
    guards: Guards,
    /// Wall time spent in the solver.
    pub(crate) time: Duration,
}

impl Relation {
    pub(crate) fn new(terms: &mut Terms, formula: PathFormula, config: &Z3Config) -> Self {
        let mut solver = Z3Solver::new(config);
        let reads = terms.symbols(formula.pc).into_iter().collect();
        let (guards, time) = (Guards::new(terms), Duration::ZERO);
        solver.assert(terms, formula.pc);
        Relation { solver, config: config.clone(), reads, guards, time, formula }
    }

    fn check(
        &mut self,
        terms: &mut Terms,
        before: &[TermId],
        after: &[TermId],
        limits: &Limits,
    ) -> StepResult {
        if self.guards.known.len() >= MAX_GUARDS {
            self.solver = Z3Solver::new(&self.config);
            self.solver.assert(terms, self.formula.pc);
            self.guards.known.clear();
        }
        // The target comes first, because cores favour early assumptions.
        let assumptions = self.guards.literals(terms, &mut self.solver, &[after, before].concat());
        let mut reads = self.reads.clone();
        reads.extend(terms.symbols_of_all(after));
        match self.solver.check(terms, &assumptions, limits) {
            CheckResult::Unsat(core) => StepResult::Blocked(
                core.indices().iter().copied().filter(|&i| i < after.len()).collect(),
            ),
            CheckResult::Sat(model) => match model.assignment(terms, &reads) {
                Some(state) => StepResult::Reachable(state),
                None => StepResult::Unknown(Error::Inexpressible.to_string()),
            },
            CheckResult::Unknown(why) => StepResult::Unknown(why),
        }
    }

    /// Searches for a transition from the conjunction `before` to the conjunction `after`.
    pub(crate) fn step(
        &mut self,
        terms: &mut Terms,
        before: &[TermId],
        after: &[TermId],
        limits: &Limits,
    ) -> StepResult {
        let after: Vec<TermId> =
            after.iter().map(|&t| self.formula.instantiate(terms, t)).collect();
        if let Some(i) = after.iter().position(|&t| t == TermId::FALSE) {
            return StepResult::Blocked(vec![i]);
        }
        if before.contains(&TermId::FALSE) {
            return StepResult::Blocked(Vec::new());
        }
        let mut time = Duration::ZERO;
        let answer = measured(&mut time, || self.check(terms, before, &after, limits));
        self.time += time;
        answer
    }

    /// The `facts` that hold after the block, given `before`. Empty if the solver gives up.
    pub(crate) fn implied(
        &mut self,
        terms: &mut Terms,
        before: &[TermId],
        facts: &[TermId],
        limits: &Limits,
    ) -> Vec<usize> {
        let after: Vec<TermId> =
            facts.iter().map(|&t| self.formula.instantiate(terms, t)).collect();
        let mut open: Vec<usize> =
            (0..facts.len()).filter(|&i| after[i] != TermId::FALSE).collect();
        while !open.is_empty() {
            let all: Vec<TermId> = open.iter().map(|&i| facts[i]).collect();
            let conjunction = terms.and_all(&all);
            let violated = terms.not(conjunction);
            match self.step(terms, before, &[violated], limits) {
                StepResult::Blocked(_) => return open,
                StepResult::Unknown(_) => return Vec::new(),
                StepResult::Reachable(state) => {
                    let count = open.len();
                    open.retain(|&i| {
                        let mut value = |sym, index| value_in(terms, &state, sym, index);
                        terms.eval(after[i], &mut value) == Value::Bool(true)
                    });
                    if open.len() == count {
                        return Vec::new();
                    }
                }
            }
        }
        open
    }
}
