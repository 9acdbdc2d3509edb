// SPDX-License-Identifier: Apache-2.0
//! Ends a run without limits when its result has stopped improving.
//!
//! Patience is measured in CPU time and not in steps: a user waits for seconds, and a stage that is
//! stuck may report no steps for minutes.

use std::time::Duration;

use cfa::{CheckedModule, Mark};
use cpa_core::Stop;
use verifier::Config;

use crate::request::Request;

/// The time without an improvement after which a run ends.
const PATIENCE: Duration = Duration::from_secs(10);
/// A result has improved when this percentage of its open checks has been decided.
const IMPROVEMENT_PERCENTAGE: usize = 5;
/// The number of passes of abstract interpretation that are worth a longer wait. Each may prove many
/// lines, but none before its end.
pub(crate) const MAIN_PASSES: usize = 4;
/// The time of the whole run up to which the main passes are waited for.
const TIME_FOR_MAIN_PASSES: Duration = Duration::from_secs(50);
/// A large program gets so many times its time for loading instead.
const LOADING_FACTOR: u32 = 10;

/// How far a run has come.
#[derive(Clone, Copy)]
pub(crate) struct Standing {
    /// The CPU time of the process.
    pub(crate) time: Duration,
    pub(crate) open_checks: usize,
    pub(crate) violations: usize,
    pub(crate) awaits_main_passes: bool,
    /// The part of `time` by which other stages have delayed the first pass over the whole program;
    /// zero once that pass has ended.
    pub(crate) delay: Duration,
}

/// Decides when a run without limits ends.
#[derive(Clone, Copy)]
pub(crate) struct Patience {
    latest_improvement: Standing,
    time_for_main_passes: Duration,
    /// Whether each new violation is an improvement. A user who gives samples asks for bugs.
    values_each_violation: bool,
}

impl Patience {
    /// The patience of a run that has loaded its program, and stands at `start` after this time for `loading`; `None` if the run is not to
    /// end for lack of progress.
    pub(crate) fn of_run(
        request: &Request,
        config: &Config,
        checked: &CheckedModule,
        start: Standing,
        loading: Duration,
    ) -> Option<Self> {
        let has_limit = !request.analysis.ends_if_stalled
            || config.time_cpu.is_some()
            || config.time_wall.is_some()
            || config.steps.is_some();
        // Experiments and the proofs of a project get their limits from outside.
        let is_supervised =
            config.schedule.is_none() || request.input.spec.is_some() || request.describe;
        // Cancelling the analysis would also cancel the searches that follow it.
        let has_later_searches = request.self_check || Mark::Cover.points(checked).next().is_some();
        if has_limit || is_supervised || has_later_searches {
            return None;
        }
        Some(Self {
            latest_improvement: start,
            time_for_main_passes: TIME_FOR_MAIN_PASSES.max(loading * LOADING_FACTOR)
                + start.time.saturating_sub(loading),
            values_each_violation: !request.tests.samples.is_empty()
                || !request.tests.corpus.is_empty(),
        })
    }

    /// Takes note of the current standing, and returns whether the run should end.
    pub(crate) fn is_exhausted_at(&mut self, now: Standing) -> bool {
        let before = &mut self.latest_improvement;
        if now.open_checks * 100 < before.open_checks * (100 - IMPROVEMENT_PERCENTAGE)
            || self.values_each_violation && now.violations > before.violations
        {
            *before = now;
        }
        // A proof may be withdrawn.
        before.open_checks = before.open_checks.max(now.open_checks);
        let waiting_time = self.time_for_main_passes + now.delay.min(self.time_for_main_passes);
        if now.open_checks == 0 || now.awaits_main_passes && now.time < waiting_time {
            return false;
        }
        now.time >= before.time + PATIENCE
    }
}

/// The reason of the checks that are open when a run has lost its patience.
pub(crate) fn stall() -> Stop {
    Stop::GaveUp("nothing has improved for a while".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64, open_checks: usize) -> Standing {
        let time = Duration::from_secs(seconds);
        Standing {
            time,
            open_checks,
            violations: 0,
            awaits_main_passes: false,
            delay: Duration::ZERO,
        }
    }

    fn patience() -> Patience {
        Patience {
            latest_improvement: at(0, 1000),
            time_for_main_passes: TIME_FOR_MAIN_PASSES,
            values_each_violation: false,
        }
    }

    #[test]
    fn only_a_noticeable_improvement_prolongs_a_run() {
        let mut patience = patience();
        assert!(!patience.is_exhausted_at(at(9, 500)));
        assert!(!patience.is_exhausted_at(at(18, 499)));
        assert!(patience.is_exhausted_at(Standing { violations: 1, ..at(19, 498) }));
        patience.values_each_violation = true;
        assert!(!patience.is_exhausted_at(Standing { violations: 1, ..at(19, 498) }));
    }

    #[test]
    fn the_main_passes_are_waited_for_but_not_forever() {
        let waiting = |seconds| Standing { awaits_main_passes: true, ..at(seconds, 1000) };
        assert!(!patience().is_exhausted_at(waiting(49)));
        assert!(patience().is_exhausted_at(waiting(50)));
        let delay = Duration::from_secs(20);
        assert!(!patience().is_exhausted_at(Standing { delay, ..waiting(69) }));
    }
}
