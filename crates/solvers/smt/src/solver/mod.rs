// SPDX-License-Identifier: Apache-2.0
//! The interface of incremental SMT solvers.
//!
//! A [`Solver`] holds a stack of assertions and decides their satisfiability under assumptions.
//! Solver failures are reported as unknown. Every solver enforces the bounds of the bounded integer
//! symbols in its input.
//!
//! [`Timed`] and [`Recorded`] decorate any solver.

mod clock;
mod limits;
mod model;
mod recorded;
mod timed;

pub use clock::ThreadClock;
pub use limits::{Allowance, Limits};
pub use model::{Assignment, Model};
pub use recorded::Recorded;
pub use timed::Timed;

use crate::term::{TermId, Terms};

/// The answer to a check.
pub enum CheckResult<'s> {
    /// Satisfiable, with a model.
    Sat(Model<'s>),
    /// Unsatisfiable, with an unsatisfiable core.
    Unsat(Core),
    /// Undecided, with the reason: a limit, an interrupt, incompleteness or a solver error.
    Unknown(String),
}

impl CheckResult<'_> {
    /// Whether the answer is "satisfiable".
    pub fn is_sat(&self) -> bool {
        matches!(self, CheckResult::Sat(_))
    }

    /// Whether the answer is "unsatisfiable".
    pub fn is_unsat(&self) -> bool {
        matches!(self, CheckResult::Unsat(_))
    }

    /// Whether the formulas are satisfiable; `None` if unknown.
    pub fn truth(&self) -> Option<bool> {
        match self {
            CheckResult::Sat(_) => Some(true),
            CheckResult::Unsat(_) => Some(false),
            CheckResult::Unknown(_) => None,
        }
    }
}

/// An unsatisfiable core, as positions in the list of assumptions. Not necessarily minimal.
#[derive(Clone, Eq, PartialEq, Debug, Default)]
pub struct Core {
    indices: Vec<usize>,
}

impl Core {
    /// A core of these positions, in any order.
    pub fn new(mut indices: Vec<usize>) -> Self {
        indices.sort_unstable();
        indices.dedup();
        Core { indices }
    }

    /// The positions in ascending order.
    pub fn indices(&self) -> &[usize] {
        &self.indices
    }

    /// Whether the assumption at this position belongs to the core.
    pub fn contains(&self, index: usize) -> bool {
        self.indices.binary_search(&index).is_ok()
    }

    /// Whether the core is empty, in which case the assertions alone are unsatisfiable.
    pub fn is_empty(&self) -> bool {
        self.indices.is_empty()
    }
}

/// An incremental solver. A solver is bound to one [`Terms`] store, which the caller passes each
/// time.
pub trait Solver {
    /// Opens a scope; the assertions that follow are undone by [`Solver::pop`].
    fn push(&mut self);

    /// Closes the innermost scope.
    ///
    /// # Panics
    ///
    /// If no scope is open.
    fn pop(&mut self);

    /// Adds a formula to the innermost scope. Errors appear in the answer of the next check.
    fn assert(&mut self, terms: &Terms, formula: TermId);

    /// Checks the assertions together with formulas that hold for this check only. The solver
    /// may add terms to the store.
    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s>;
}

impl<S: Solver + ?Sized> Solver for Box<S> {
    fn push(&mut self) {
        (**self).push();
    }

    fn pop(&mut self) {
        (**self).pop();
    }

    fn assert(&mut self, terms: &Terms, formula: TermId) {
        (**self).assert(terms, formula);
    }

    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s> {
        (**self).check(terms, assumptions, limits)
    }
}
