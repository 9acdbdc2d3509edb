// SPDX-License-Identifier: Apache-2.0
//! Discharges the easy checks by abstract interpretation, before any search.

use std::time::Duration;

use algo_absint::{Feasible, PRECISIONS, feasible_edges};
use cfa::Program;
use cpa_core::{Check, Cx};

/// The name under which the pass is reported.
pub(crate) const NAME: &str = "abstract interpretation";

/// The greatest part of the remaining time for the first precision, and for each further one.
const SHARES: [u32; 2] = [4, 40];
/// The time that is shared if there is more.
const MAX_TIME: Duration = Duration::from_secs(40);

/// The feasible edges, at increasing precision while checks are open; `None` if time runs out.
pub(crate) fn analyse(cx: &Cx, program: &Program, checks: &[Check]) -> Option<Feasible> {
    let share =
        |parts| cx.share(cx.remaining().map_or(MAX_TIME, |left| left.min(MAX_TIME)) / parts);
    let mut feasible = feasible_edges(&share(SHARES[0]), program, PRECISIONS[0]).ok()?;
    for &precision in &PRECISIONS[1..3] {
        if checks.iter().all(|check| is_proved(program, &feasible, check)) {
            break;
        }
        if let Ok(finer) = feasible_edges(&share(SHARES[1]), program, precision) {
            feasible = feasible.meet(&finer);
        }
    }
    Some(feasible)
}

pub(crate) fn is_proved(program: &Program, feasible: &Feasible, check: &Check) -> bool {
    !check.targets.iter().any(|&target| feasible.reaches(program, target))
}
