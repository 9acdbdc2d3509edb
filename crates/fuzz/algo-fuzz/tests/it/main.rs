// SPDX-License-Identifier: Apache-2.0
//! End-to-end tests of the engine.

mod fuzzer;
mod samples;

use std::cell::Cell;

use cpa_core::{Budget, CancelToken, Cx, Stop};

/// A budget for tests that expires after it has been polled the given number of times.
struct StepBudget(Cell<u32>);

impl Budget for StepBudget {
    fn check(&self) -> Result<(), Stop> {
        let left = self.0.get().checked_sub(1).ok_or(Stop::Timeout)?;
        self.0.set(left);
        Ok(())
    }
}

/// A context that times out after a number of budget checks.
pub(crate) fn budget(checks: u32) -> Cx {
    Cx::new(Box::new(StepBudget(Cell::new(checks))), CancelToken::new())
}
