// SPDX-License-Identifier: Apache-2.0
//! The SAT solver CaDiCaL (Biere et al., 2020).

use steps::Cost;

/// Creating a SAT solver.
const SAT_SOLVER_COST: Cost = Cost::new(800_000);
/// Adding a clause.
const SAT_CLAUSE_COST: Cost = Cost::new(660);
/// A query of the SAT solver, for each of its variables.
const SAT_VARIABLE_COST: Cost = Cost::new(68);
/// The decisions of the SAT solver between two polls of its stop condition.
const SAT_DECISIONS_COST: Cost = Cost::new(360);
/// The propagations of the SAT solver between two polls of its stop condition, for each unit of
/// the square root of the number of variables.
const SAT_DECISIONS_SCALED_COST: Cost = Cost::new(6);
/// A conflict, for each unit of the square root of the number of variables.
const SAT_CONFLICT_COST: Cost = Cost::new(1_200);
/// A literal of a learned clause.
const SAT_LEARNED_LITERAL_COST: Cost = Cost::new(1_300);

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
        steps::charge_in_callback(SAT_DECISIONS_COST, 1);
        steps::charge_in_callback(SAT_DECISIONS_SCALED_COST, self.scale);
        (self.condition)()
    }

    fn max_length(&self) -> i32 {
        i32::MAX
    }

    fn learn(&mut self, clause: &[Literal]) {
        steps::charge_in_callback(SAT_CONFLICT_COST, self.scale);
        steps::charge_in_callback(SAT_LEARNED_LITERAL_COST, clause.len());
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
        steps::charge(SAT_SOLVER_COST, 1);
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
        steps::charge(SAT_CLAUSE_COST, 1);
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
        steps::charge(SAT_VARIABLE_COST, self.variables());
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
