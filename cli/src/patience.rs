// SPDX-License-Identifier: Apache-2.0
//! Ends a run without limits when its result has stopped improving.
//!
//! Patience is measured in steps, so the run ends at the same point on every machine.

use cpa_core::Stop;
use steps::Steps;
use verifier::Config;

use crate::args::Args;

/// The steps without an improvement after which a run ends.
const PATIENCE: Steps = Steps::giga(10);
/// The patience while no pass over the whole program has ended. The first such pass proves most
/// lines of a program, but none before its end.
const PATIENCE_FOR_FIRST_PASS: Steps = Steps::giga(20);
/// A result has improved when this percentage of its open checks has been decided.
const IMPROVEMENT_PERCENTAGE: usize = 5;

/// The state of a run at its latest improvement.
#[derive(Clone, Copy)]
pub(crate) struct Patience {
    steps: Steps,
    open_checks: usize,
}

impl Patience {
    /// The patience of a run that starts with so many checks; `None` if the user has said how long to
    /// search. A property file, a preset and a project belong to experiments and proofs with limits
    /// of their own.
    pub(crate) fn of_run(args: &Args, config: &Config, checks: usize) -> Option<Self> {
        // A limit of 0 is given as an argument, but is absent from the configuration.
        let has_limit = args.timelimit.is_some()
            || args.steplimit.is_some()
            || config.time_cpu.is_some()
            || config.time_wall.is_some()
            || config.steps.is_some();
        let is_default = config.schedule.as_deref() == Some("default");
        let applies = !has_limit && is_default && args.input.spec.is_none() && !args.describe;
        applies.then_some(Self { steps: Steps::ZERO, open_checks: checks })
    }

    /// Takes note of the `steps` so far and of the number of checks that are open now.
    pub(crate) fn observe(&mut self, steps: Steps, open_checks: usize) {
        if open_checks * 100 < self.open_checks * (100 - IMPROVEMENT_PERCENTAGE) {
            self.steps = steps;
            self.open_checks = open_checks;
        }
        // A proof may be withdrawn.
        self.open_checks = self.open_checks.max(open_checks);
    }

    /// Whether a run that has taken these `steps` should end.
    pub(crate) fn is_exhausted(&self, steps: Steps, awaits_first_pass: bool) -> bool {
        let patience = if awaits_first_pass { PATIENCE_FOR_FIRST_PASS } else { PATIENCE };
        self.open_checks > 0 && steps >= self.steps + patience
    }
}

/// The reason of the checks that such a run leaves open.
pub(crate) fn stall() -> Stop {
    Stop::GaveUp("nothing has improved for a while".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_noticeable_improvement_prolongs_a_run() {
        let mut patience = Patience { steps: Steps::ZERO, open_checks: 1000 };
        patience.observe(Steps::giga(1), 500);
        patience.observe(Steps::giga(2), 499);
        assert!(!patience.is_exhausted(PATIENCE, false));
        assert!(patience.is_exhausted(Steps::giga(1) + PATIENCE, false));
        assert!(!patience.is_exhausted(Steps::giga(1) + PATIENCE, true));

        let mut patience = Patience { steps: Steps::ZERO, open_checks: 3 };
        patience.observe(PATIENCE, 2);
        assert!(!patience.is_exhausted(PATIENCE, false));
    }
}
