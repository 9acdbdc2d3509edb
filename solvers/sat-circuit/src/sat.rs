// SPDX-License-Identifier: Apache-2.0
//! The SAT solver CaDiCaL (Biere et al., 2020).

/// A literal in DIMACS convention.
pub type Literal = i32;

/// The encoding steps between two polls of the stop condition.
const POLL_INTERVAL: u64 = 1024;

struct Terminator(Box<dyn Fn() -> bool>);

impl cadical::Callbacks for Terminator {
    fn terminate(&mut self) -> bool {
        self.0()
    }
}

/// An incremental SAT solver with a variable allocator.
pub struct Sat {
    solver: cadical::Solver<Terminator>,
    variables: Literal,
    steps: u64,
}

impl Default for Sat {
    fn default() -> Self {
        // Inprocessing does not pay off for many incremental queries over simplified circuits.
        let solver = cadical::Solver::with_config("plain").expect("the configuration exists");
        Self { solver, variables: 0, steps: 0 }
    }
}

impl Sat {
    /// A fresh variable.
    pub fn variable(&mut self) -> Literal {
        self.variables += 1;
        self.variables
    }

    /// The number of variables.
    pub fn variables(&self) -> usize {
        self.variables as usize
    }

    /// Adds the disjunction of literals.
    pub fn clause(&mut self, literals: impl IntoIterator<Item = Literal>) {
        self.solver.add_clause(literals);
    }

    /// Sets the condition that is polled while solving. It may block, and so suspend a query.
    pub fn stop_when(&mut self, condition: impl Fn() -> bool + 'static) {
        self.solver.set_callbacks(Some(Terminator(Box::new(condition))));
    }

    /// Counts a step of encoding; `None` if the solver is to stop.
    pub(crate) fn step(&mut self) -> Option<()> {
        self.steps += 1;
        let stops = self.steps.is_multiple_of(POLL_INTERVAL)
            && self.solver.get_callbacks().is_some_and(|terminator| terminator.0());
        (!stops).then_some(())
    }

    /// Whether the clauses are satisfiable under assumptions; `None` if the solver is stopped or
    /// exceeds a number of conflicts.
    pub fn solve(&mut self, assumptions: &[Literal], conflicts: Option<i32>) -> Option<bool> {
        self.solver.set_limit("conflicts", conflicts.unwrap_or(-1)).expect("the limit exists");
        self.solver.solve_with(assumptions.iter().copied())
    }

    /// Whether an assumption is in the core of the last query, which must be unsatisfiable.
    pub fn failed(&self, assumption: Literal) -> bool {
        self.solver.failed(assumption)
    }

    /// The value of a variable in the model; `false` if it is unassigned.
    pub fn value(&self, variable: Literal) -> bool {
        variable <= self.solver.max_variable() && self.solver.value(variable).unwrap_or(false)
    }
}
