// SPDX-License-Identifier: Apache-2.0
//! The SAT solver CaDiCaL (Biere et al., 2020).

use steps::Cost;

/// A literal in DIMACS convention.
pub type Literal = i32;

/// The encoding steps between two polls of the stop condition.
const POLL_INTERVAL: u64 = 1024;

/// Counts the work of the solver, and stops it. CaDiCaL's own counters are not accessible, but it makes
/// its callbacks at the same points in each run.
struct Terminator {
    condition: Box<dyn Fn() -> bool>,
    /// The square root of the number of variables. The propagations of a step grow roughly like that.
    scale: usize,
}

impl cadical::Callbacks for Terminator {
    fn terminate(&mut self) -> bool {
        steps::charge(Cost::SAT_DECISIONS, 1);
        steps::charge(Cost::SAT_DECISIONS_SCALED, self.scale);
        (self.condition)()
    }

    fn max_length(&self) -> i32 {
        i32::MAX
    }

    fn learn(&mut self, clause: &[Literal]) {
        steps::charge(Cost::SAT_CONFLICT, self.scale);
        steps::charge(Cost::SAT_LEARNED_LITERAL, clause.len());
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
        steps::charge(Cost::SAT_SOLVER, 1);
        let mut sat = Self { solver, variables: 0, steps: 0 };
        sat.stop_when(|| false);
        sat
    }
}

impl Sat {
    /// A fresh variable.
    pub(crate) fn variable(&mut self) -> Literal {
        self.variables += 1;
        self.variables
    }

    /// The number of variables.
    pub(crate) fn variables(&self) -> usize {
        self.variables as usize
    }

    /// Adds the disjunction of literals.
    pub(crate) fn clause(&mut self, literals: impl IntoIterator<Item = Literal>) {
        steps::charge(Cost::SAT_CLAUSE, 1);
        self.solver.add_clause(literals);
    }

    /// Sets the condition that is polled while solving. It may block, and so suspend a query.
    pub fn stop_when(&mut self, condition: impl Fn() -> bool + 'static) {
        self.solver.set_callbacks(Some(Terminator { condition: Box::new(condition), scale: 0 }));
    }

    /// Counts a step of encoding; `None` if the solver is to stop.
    pub(crate) fn step(&mut self) -> Option<()> {
        self.steps += 1;
        let stops = self.steps.is_multiple_of(POLL_INTERVAL)
            && self.solver.get_callbacks().is_some_and(|terminator| (terminator.condition)());
        (!stops).then_some(())
    }

    /// Whether the clauses are satisfiable under assumptions; `None` if the solver is stopped or
    /// exceeds a number of conflicts.
    pub(crate) fn solve(
        &mut self,
        assumptions: &[Literal],
        conflicts: Option<i32>,
    ) -> Option<bool> {
        steps::charge(Cost::SAT_VARIABLE, self.variables());
        let scale = self.variables().isqrt();
        self.solver.get_callbacks().expect("they are set at the start").scale = scale;
        self.solver.set_limit("conflicts", conflicts.unwrap_or(-1)).expect("the limit exists");
        self.solver.solve_with(assumptions.iter().copied())
    }

    /// Whether an assumption is in the core of the last query, which must be unsatisfiable.
    pub(crate) fn failed(&self, assumption: Literal) -> bool {
        self.solver.failed(assumption)
    }

    /// The value of a variable in the model; `false` if it is unassigned.
    pub fn value(&self, variable: Literal) -> bool {
        variable <= self.solver.max_variable() && self.solver.value(variable).unwrap_or(false)
    }
}
