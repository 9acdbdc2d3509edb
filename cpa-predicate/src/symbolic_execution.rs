// SPDX-License-Identifier: Apache-2.0
//! Incremental feasibility checks for symbolic execution (King, 1976).
//!
//! Consecutive paths share a prefix, whose conditions stay on the solver's assertion stack. Cached
//! models often satisfy the extended path without a solver call.

use std::time::Duration;

use cpa_core::{Cx, Stop};
use rustc_hash::FxHashSet;
use smt::solver::{CheckResult, Solver, Timed};
use smt::{TermId, Terms, Value};

use crate::formula::Formula;
use crate::manager::{Manager, limits};
use crate::model_cache::{ModelCache, Valuation};
use smt::path::PathFormula;

/// The capacity of the model cache.
const MODELS: usize = 12;

/// Solver state shared by consecutive paths.
pub(crate) struct IncrementalSolver {
    solver: Timed<Box<dyn Solver>>,
    /// The asserted conditions, by scope.
    scopes: Vec<Vec<TermId>>,
    /// Models of recent paths.
    models: ModelCache<MODELS>,
}

impl IncrementalSolver {
    pub(crate) fn new(solver: Box<dyn Solver>) -> Self {
        Self { solver: Timed::new(solver), scopes: Vec::new(), models: ModelCache::default() }
    }

    pub(crate) fn time(&self) -> Duration {
        self.solver.time()
    }

    /// Whether a cached model satisfies `path`.
    fn has_cached_model(&mut self, terms: &Terms, path: TermId) -> bool {
        self.models
            .any(|model| terms.try_eval(path, &mut model.lookup(terms)) == Some(Value::Bool(true)))
    }

    /// Makes the assertion stack equivalent to `path`, retaining the common prefix.
    fn set(&mut self, terms: &Terms, path: TermId) {
        let conditions = terms.conjuncts(path);
        let wanted: FxHashSet<TermId> = conditions.iter().copied().collect();
        let common = self
            .scopes
            .iter()
            .take_while(|scope| scope.iter().all(|term| wanted.contains(term)))
            .count();
        for _ in common..self.scopes.len() {
            self.solver.pop();
        }
        self.scopes.truncate(common);
        let known: FxHashSet<TermId> = self.scopes.iter().flatten().copied().collect();
        let more: Vec<TermId> =
            conditions.into_iter().filter(|term| !known.contains(term)).collect();
        self.solver.push();
        for &condition in &more {
            self.solver.assert(terms, condition);
        }
        self.scopes.push(more);
    }

    fn check(&mut self, cx: &Cx, terms: &mut Terms, path: TermId) -> Option<bool> {
        self.set(terms, path);
        let answer = match self.solver.check(terms, &[], &limits(cx)) {
            CheckResult::Sat(model) => {
                self.models.insert(Valuation::new(terms, &model, terms.symbols(path)));
                Some(true)
            }
            CheckResult::Unsat(_) => Some(false),
            CheckResult::Unknown(_) => None,
        };
        if answer != Some(true) {
            // The next path will not contain the last condition.
            self.solver.pop();
            self.scopes.pop();
        }
        answer
    }
}

impl Manager {
    /// Like [`Manager::feasible`], but incremental across paths.
    pub(crate) fn branch_feasible(
        &mut self,
        cx: &mut Cx,
        formula: Formula,
        path: &PathFormula,
    ) -> Result<bool, Stop> {
        let start = self.formula_term(formula);
        let block = self.terms.and(start, path.pc);
        if let Some(&known) = self.feasible.get(&block) {
            return Ok(known);
        }
        cx.check()?;
        let solver =
            self.branches.take().unwrap_or_else(|| IncrementalSolver::new(self.branch_solver()));
        let branches = self.branches.insert(solver);
        let result = if branches.has_cached_model(&self.terms, block) {
            self.stats.recalled += 1;
            Some(true)
        } else {
            self.stats.checks += 1;
            branches.check(cx, &mut self.terms, block)
        };
        let answer = self.count_unknown(cx, result)?;
        Ok(self.cache_feasibility(block, answer))
    }
}
