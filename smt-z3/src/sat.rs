// SPDX-License-Identifier: Apache-2.0
//! CaDiCaL, which decides whether clauses are satisfiable; nothing outside this file names it.

use smt::Error;
use smt::solver::Limits;

use crate::watchdog::StopCondition;

/// A variable or, if negative, its negation; not zero.
pub(crate) type Literal = i32;

/// Clauses, and the search for values that satisfy them.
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

    /// A variable that no clause has so far.
    pub(crate) fn variable(&mut self) -> Literal {
        self.variables += 1;
        self.variables
    }

    /// Adds the disjunction of literals.
    pub(crate) fn clause(&mut self, literals: impl IntoIterator<Item = Literal>) {
        self.solver.add_clause(literals);
    }

    /// Whether all clauses are satisfiable together.
    ///
    /// # Errors
    /// The time of the limits is over, counted from now, or the interrupt flag is set.
    pub(crate) fn solve(&mut self, limits: &Limits) -> Result<bool, Error> {
        let stop = StopCondition::new(limits, limits.time_for_call());
        self.solver.set_callbacks(Some(stop.clone()));
        self.solver
            .solve()
            .ok_or_else(|| stop.cause().unwrap_or(Error::GaveUp("timeout".to_owned())))
    }

    /// The value of a variable after the clauses were found to be satisfiable; any value where it does not matter.
    pub(crate) fn value(&self, variable: Literal) -> bool {
        self.solver.value(variable).unwrap_or(false)
    }
}
