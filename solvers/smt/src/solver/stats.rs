// SPDX-License-Identifier: Apache-2.0
//! Counters of a solver.

use std::time::Duration;

use super::CheckResult;

/// Cumulative statistics of a solver.
#[derive(Clone, Debug, Default)]
pub struct SolverStats {
    /// Formulas asserted.
    pub assertions: u64,
    /// All checks.
    pub checks: u64,
    /// Checks answered "satisfiable".
    pub sat: u64,
    /// Checks answered "unsatisfiable".
    pub unsat: u64,
    /// Checks answered "unknown".
    pub unknown: u64,
    /// Times the solver had to be rebuilt after it failed or was interrupted.
    pub rebuilt: u64,
    /// Wall time spent in checks and assertions; zero unless the solver is wrapped in
    /// [`Timed`](super::Timed).
    pub time: Duration,
}

impl SolverStats {
    /// Counts a check with this result.
    pub fn count(&mut self, result: &CheckResult<'_>) {
        self.checks += 1;
        match result {
            CheckResult::Sat(_) => self.sat += 1,
            CheckResult::Unsat(_) => self.unsat += 1,
            CheckResult::Unknown(_) => self.unknown += 1,
        }
    }
}
