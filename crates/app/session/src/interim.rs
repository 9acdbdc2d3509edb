// SPDX-License-Identifier: Apache-2.0
//! The results of a session that is still running.

use report::checks::Status;

use crate::ledger::{Ledger, is_cancelled};
use crate::{Session, Summary};

/// The counts by which a change of the results is noticed.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Tally {
    /// The number of violated checks.
    pub violated: usize,
    decided: usize,
    possibly_violated: usize,
    alarms: usize,
}

/// Whether the analysis is still running, and has recorded the path or test case of each violation.
fn is_presentable(ledger: &Ledger) -> bool {
    let mut violated = ledger.outcomes.iter().filter(|(_, outcome)| outcome.is_violation());
    !ledger.is_closed
        && violated
            .all(|(&id, _)| ledger.finding(id).is_some() || ledger.counterexample(id).is_some())
}

impl Session {
    /// How many checks are decided; `None` until the program is loaded.
    pub fn progress(&self) -> Option<String> {
        self.monitor.ledger().as_ref().map(Ledger::progress)
    }

    /// The progress, and what the verifier is doing.
    pub fn status_line(&self) -> String {
        self.monitor.status_line()
    }

    /// The results so far, if there are any and `is_wanted` accepts their counts.
    pub fn interim_results(
        &self,
        is_wanted: impl FnOnce(Tally) -> bool,
    ) -> Option<(Tally, Summary)> {
        let tally = |ledger: &Ledger| Tally {
            violated: ledger.violations,
            decided: ledger.decided().count(),
            possibly_violated: ledger.possible.len(),
            alarms: ledger.alarms.len(),
        };
        // Working on a copy keeps the ledger free for the analysis.
        let ledger = self
            .monitor
            .ledger()
            .as_ref()
            .filter(|it| is_wanted(tally(it)) && is_presentable(it))
            .cloned()?;
        let mut summary = ledger.summary(&self.input, true);
        self.compare_so_far(&mut summary);
        for result in &mut summary.checks {
            if let Status::Unknown(doubt) = &mut result.status
                && is_cancelled(&ledger.outcomes[&result.id])
            {
                doubt.reason = "not decided yet".into();
            }
        }
        Some((tally(&ledger), summary))
    }
}
