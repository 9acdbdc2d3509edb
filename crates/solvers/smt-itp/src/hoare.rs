// SPDX-License-Identifier: Apache-2.0
//! Incremental checks of Hoare triples over one block.
//!
//! The path condition is asserted once. Each triple is one check under assumptions, whose core
//! identifies the necessary preconditions.

use rustc_hash::FxHashMap;
use smt::Error;

use smt::path::PathFormula;
use smt::solver::{CheckResult, Limits, Solver};
use smt::term::{SymId, TermId, Terms, Value};

/// Maximum number of counterexamples when filtering candidates.
const MAX_ITERATIONS: usize = 60;

/// The result of checking a Hoare triple.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Violation {
    /// Valid, with the positions of sufficient preconditions.
    None(Vec<usize>),
    /// Invalid, with the truth values of the probes in the counterexample's final state.
    Found(Vec<bool>),
    /// The solver gave up.
    Unknown(String),
}

/// Checks Hoare triples for one block. The block's formula is asserted in a solver scope, which is
/// popped on drop.
pub(crate) struct HoareChecker<'a> {
    pub(crate) terms: &'a mut Terms,
    solver: &'a mut dyn Solver,
    /// The formula of the block; `None` for a block without executions, for which every triple is
    /// valid.
    formula: Option<&'a PathFormula>,
    limits: &'a Limits,
    /// Solver calls that minimising one formula may use.
    pub(crate) attempts: usize,
}

impl<'a> HoareChecker<'a> {
    pub(crate) fn new(
        terms: &'a mut Terms,
        solver: &'a mut dyn Solver,
        formula: Option<&'a PathFormula>,
        limits: &'a Limits,
        attempts: usize,
    ) -> Self {
        solver.push();
        if let Some(formula) = formula {
            solver.assert(terms, formula.pc);
        }
        HoareChecker { terms, solver, formula, limits, attempts }
    }

    /// Whether the triple `{before} block {after}` is proved.
    pub(crate) fn implies(&mut self, before: &[TermId], after: TermId) -> bool {
        self.core(before, after).is_some()
    }

    /// A subset of `before` that suffices for `after`; `None` if the implication is not proved.
    pub(crate) fn core(&mut self, before: &[TermId], after: TermId) -> Option<Vec<TermId>> {
        let Violation::None(core) = self.violation(before, after, &[]) else { return None };
        Some(core.into_iter().map(|i| before[i]).collect())
    }

    /// Checks `{before} block {after}` and evaluates `probes` at the end of any counterexample.
    pub(crate) fn violation(
        &mut self,
        before: &[TermId],
        after: TermId,
        probes: &[TermId],
    ) -> Violation {
        let Some(formula) = self.formula else { return Violation::None(Vec::new()) };
        let after = formula.instantiate(self.terms, after);
        if after == TermId::TRUE {
            return Violation::None(Vec::new());
        }
        if let Some(i) = before.iter().position(|&fact| fact == TermId::FALSE || fact == after) {
            return Violation::None(vec![i]);
        }
        let violated = self.terms.not(after);
        let assumptions = [before, &[violated]].concat();
        // The values of the variables at the end, before the model borrows the solver.
        let (symbols, reads): (Vec<SymId>, Vec<TermId>) = self
            .terms
            .symbols_of_all(probes)
            .into_iter()
            .map(|(sym, _)| (sym, formula.value(self.terms, sym)))
            .unzip();
        match self.solver.check(self.terms, &assumptions, self.limits) {
            CheckResult::Unsat(core) => Violation::None(
                core.indices().iter().copied().filter(|&i| i < before.len()).collect(),
            ),
            CheckResult::Sat(_) if probes.is_empty() => Violation::Found(Vec::new()),
            CheckResult::Sat(model) => {
                let terms = &*self.terms;
                let Some(values) = model.values(terms, &reads) else {
                    return Violation::Unknown(Error::Inexpressible.to_string());
                };
                let values = FxHashMap::from_iter(symbols.into_iter().zip(values));
                let value = |t| terms.eval(t, &mut |sym, _| values[&sym].clone());
                Violation::Found(probes.iter().map(|&t| value(t) == Value::Bool(true)).collect())
            }
            CheckResult::Unknown(why) => Violation::Unknown(why),
        }
    }

    /// The `facts` that hold after the block, given `before`. Empty if the solver gives up.
    pub(crate) fn implied(&mut self, before: &[TermId], facts: &[TermId]) -> Vec<TermId> {
        let mut open = facts.to_vec();
        // Each counterexample refutes several facts at once.
        for _ in 0..MAX_ITERATIONS {
            let conjunction = self.terms.and_all(&open);
            match self.violation(before, conjunction, &open) {
                Violation::None(_) => return open,
                Violation::Found(truth) if truth.contains(&false) => {
                    open = open
                        .into_iter()
                        .zip(truth)
                        .filter_map(|(t, holds)| holds.then_some(t))
                        .collect();
                }
                Violation::Found(_) | Violation::Unknown(_) => break,
            }
        }
        Vec::new()
    }
}

impl Drop for HoareChecker<'_> {
    fn drop(&mut self) {
        self.solver.pop();
    }
}
