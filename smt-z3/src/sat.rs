// SPDX-License-Identifier: Apache-2.0
//! SAT solving under the limits of a query.

use smt::Error;
use smt::solver::Limits;
pub(crate) use smt_sat::{Literal, Sat};

use crate::watchdog::StopCondition;

/// Whether the clauses are satisfiable. Fails on a timeout, counted from now, or an interrupt.
pub(crate) fn solve(sat: &mut Sat, limits: &Limits) -> Result<bool, Error> {
    let stop = StopCondition::new(limits, limits.time_for_call());
    let polled = stop.clone();
    sat.stop_when(move || polled.cause().is_some());
    sat.solve(&[], None).ok_or_else(|| stop.cause().unwrap_or(Error::GaveUp("timeout".to_owned())))
}
