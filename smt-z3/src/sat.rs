// SPDX-License-Identifier: Apache-2.0
//! The SAT solver CaDiCaL (Biere et al., 2020).

use smt::Error;
use smt::solver::Limits;

use crate::watchdog::StopCondition;

/// A literal in DIMACS convention.
pub(crate) type Literal = i32;

/// A SAT solver with a variable allocator.
pub(crate) struct Sat {
    solver: cadical::Solver<StopCondition>,
    variables: Literal,
}

impl cadical::Callbacks for StopCondition {
    fn terminate(&mut self) -> bool {
        self.cause().is_some()
    }
}

impl Sat {
    pub(crate) fn new() -> Self {
        Sat { solver: cadical::Solver::new(), variables: 0 }
    }

    /// A fresh variable.
    pub(crate) fn variable(&mut self) -> Literal {
        self.variables += 1;
        self.variables
    }

    /// Adds the disjunction of literals.
    pub(crate) fn clause(&mut self, literals: impl IntoIterator<Item = Literal>) {
        self.solver.add_clause(literals);
    }

    /// Whether the clauses are satisfiable. Fails on a timeout, counted from now, or an interrupt.
    pub(crate) fn solve(&mut self, limits: &Limits) -> Result<bool, Error> {
        let stop = StopCondition::new(limits, limits.time_for_call());
        self.solver.set_callbacks(Some(stop.clone()));
        self.solver
            .solve()
            .ok_or_else(|| stop.cause().unwrap_or(Error::GaveUp("timeout".to_owned())))
    }

    /// The value of a variable in the model; `false` if it is unassigned.
    pub(crate) fn value(&self, variable: Literal) -> bool {
        self.solver.value(variable).unwrap_or(false)
    }
}
