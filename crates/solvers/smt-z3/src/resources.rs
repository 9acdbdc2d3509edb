// SPDX-License-Identifier: Apache-2.0
//! Limits and measures a check by Z3's own count of resources (`rlimit`), which is deterministic.

use std::cell::Cell;
use std::ffi::{CStr, CString};

use smt::Error;
use smt::solver::Limits;
use steps::{Cost, Steps};
use z3_sys::*;

use crate::context::{Context, Owned};

/// A query of Z3.
const Z3_CHECK_COST: Cost = Cost::new(400_000);

/// The reason of a check that has used up its steps.
pub(crate) const OUT_OF_STEPS: &str = "out of steps";
/// The reason of a check whose caller is to stop.
pub(crate) const INTERRUPTED: &str = "interrupted";
/// The value of `rlimit` for a check without a limit.
const NO_LIMIT: u32 = 0;

/// Tracks Z3's deterministic work counter (`rlimit count`) of a context, so that the work can be
/// charged as steps.
pub(crate) struct ResourceCounter {
    /// A solver for reading the resource count, which Z3 shows only among a solver's statistics.
    /// This solver is never used for checks, so it has few statistics.
    idle_solver: Owned<Z3_solver>,
    /// The count up to which steps have been charged.
    charged: Cell<u32>,
}

impl Context {
    pub(crate) fn resource_counter(&self) -> Result<ResourceCounter, Error> {
        // SAFETY: the tactic and the solver are owned from their creation.
        let idle_solver = unsafe {
            let tactic = self.own(Z3_mk_tactic(self.raw(), c"skip".as_ptr()))?;
            self.own(Z3_mk_solver_from_tactic(self.raw(), tactic.raw))?
        };
        Ok(ResourceCounter { idle_solver, charged: Cell::new(0) })
    }

    /// Runs a check within the steps and the interrupt flag of `limits`, and charges its work
    /// to this thread, at the cost `unit` for each resource.
    /// The answer is undefined only if Z3 has given up by itself.
    pub(crate) fn metered(
        &self,
        counter: &ResourceCounter,
        unit: Cost,
        limits: &Limits,
        check: impl FnOnce() -> Z3_lbool,
    ) -> Result<Z3_lbool, Error> {
        let steps = limits.steps.unwrap_or(Steps::MAX);
        let limit = steps.count().div_ceil(unit.of(1).count()).max(1);
        self.limit_resources(u32::try_from(limit).unwrap_or(NO_LIMIT));
        let answer = match &limits.interrupt {
            Some(flag) => self.watchdog.guard(flag, check),
            None => check(),
        };
        let failure = self.error();
        self.limit_resources(NO_LIMIT);
        if let Err(Error::OutOfMemory) = failure {
            return Err(Error::OutOfMemory);
        }

        let count = self.resource_count(&counter.idle_solver)?;
        let used = count.wrapping_sub(counter.charged.replace(count));
        steps::charge(Z3_CHECK_COST, 1);
        steps::charge(unit, used as usize);
        if answer != Z3_L_UNDEF && failure.is_ok() {
            Ok(answer)
        } else if limits.interrupted() {
            Err(Error::GaveUp(INTERRUPTED.into()))
        } else if u64::from(used) >= limit {
            Err(Error::GaveUp(OUT_OF_STEPS.into()))
        } else {
            failure.map(|()| answer)
        }
    }

    /// Sets the resource limit of each later check in this context. Setting a parameter of the
    /// solver instead would make the solver reinitialise itself.
    fn limit_resources(&self, limit: u32) {
        let value = CString::new(limit.to_string()).expect("a number has no NUL");
        // SAFETY: both strings outlive the call.
        unsafe { Z3_update_param_value(self.raw(), c"rlimit".as_ptr(), value.as_ptr()) };
    }

    /// The resources that this context has used, modulo 2^32.
    fn resource_count(&self, solver: &Owned<Z3_solver>) -> Result<u32, Error> {
        let c = self.raw();
        // SAFETY: the solver is alive, the statistics are owned while they are read, and each index is
        // below their size.
        unsafe {
            let statistics = self.own(Z3_solver_get_statistics(c, solver.raw))?;
            let is_count = |&at: &u32| {
                CStr::from_ptr(Z3_stats_get_key(c, statistics.raw, at)) == c"rlimit count"
            };
            Ok(match (0..Z3_stats_size(c, statistics.raw)).rfind(is_count) {
                Some(at) if Z3_stats_is_uint(c, statistics.raw, at) => {
                    Z3_stats_get_uint_value(c, statistics.raw, at)
                }
                Some(at) => Z3_stats_get_double_value(c, statistics.raw, at) as u64 as u32,
                // Z3 leaves out the statistics that are 0.
                None => 0,
            })
        }
    }
}
