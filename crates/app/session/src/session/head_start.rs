// SPDX-License-Identifier: Apache-2.0
//! Lets the fuzzer start on a large program before that is loaded for proofs.
//!
//! Until then, the ledger has the outline of the program, and only the checks that runs have failed. If the run
//! ends meanwhile, that is its result.

use std::sync::Arc;
use std::thread::{self, JoinHandle};

use c_load::Caller;
use cfa_c::Loaded;
use cpa_core::{Assurance, Counterexample, Outcome, Reason, Stop, Verdict};
use subprocess::Owner;
use verifier::{EarlyResults, Error, HeadStart, Observer, SearchReport, Until, Verifier};

use super::{Reply, Session};
use crate::ledger::Ledger;
use crate::monitor::Monitor;
use crate::{Failure, Host};

/// The head start of the fuzzer.
pub(super) enum Early {
    /// It has a core of its own.
    Running(JoinHandle<Result<Option<HeadStart>, Error>>),
    Ended(Result<Option<HeadStart>, Error>),
}

impl Early {
    /// Waits for the end. `None` if the schedule has no campaign.
    pub(super) fn finish(self) -> Result<Option<HeadStart>, Error> {
        match self {
            Self::Running(thread) => thread.join().map_err(|_| Error::Panic)?,
            Self::Ended(result) => result,
        }
    }
}

impl Session {
    /// Gives the fuzzer a head start, if the program and the request suit one. `outline` makes the outline of the program.
    pub(super) fn begin_head_start(&self, outline: impl FnOnce() -> Loaded) -> Option<Early> {
        let testing = self.can_report_early().then(|| self.testing()).flatten().map(Arc::new);
        let verifier = Verifier { until: self.until(), testing, ..self.verifier() };
        if !verifier.wants_head_start() {
            return None;
        }
        let mut ledger = Ledger::new(&outline(), Vec::new());
        (ledger.caller, ledger.is_outline) = (self.caller(), true);
        *self.monitor.ledger() = Some(ledger);
        let (monitor, cancel, owner) =
            (Arc::clone(&self.monitor), self.cancel.clone(), Owner::current());
        let (mut property, has_spare_core) =
            (self.input.property.clone(), verifier.has_spare_core());
        // A pragma enables a fault only in a part of the program.
        property.faults.retain(|fault| self.input.options.faults.contains(fault));
        let run = move || {
            owner.act(|| verifier.give_head_start(&property, &cancel, |it| record(&monitor, it)))
        };
        Some(if has_spare_core {
            let thread = thread::Builder::new().name("head start".into()).spawn(run);
            thread.map_or_else(|error| Early::Ended(Err(Error::Thread(error))), Early::Running)
        } else {
            Early::Ended(run())
        })
    }

    /// Whether all that the request asks for can be given without the module for proofs.
    fn can_report_early(&self) -> bool {
        let request = &self.request;
        let files = [
            &request.witness,
            &request.harness,
            &request.report,
            &request.output_path,
            &request.validate_witness,
        ];
        let asks_for_text = request.dump.is_some()
            || request.state_at.is_some()
            || !request.states_of.is_empty()
            || request.explain_schedule;
        let is_part = request.describe || request.since.is_some() || request.is_compared();
        files.iter().all(|file| file.is_none())
            && !(asks_for_text || is_part || request.self_check)
            && self.caller() != Caller::Harness
    }

    /// Whether the run ends with a head start, so that the program need not be loaded for proofs. A step limit does
    /// not count the loading.
    pub(super) fn ends_with(&self, head_start: &Result<Option<HeadStart>, Error>) -> bool {
        let has_violation = self.monitor.ledger().as_ref().is_some_and(|it| it.violations > 0);
        match head_start {
            Ok(Some(HeadStart { limit, .. })) => {
                limit.as_ref().is_some_and(|limit| *limit != Stop::StepLimit)
                    || self.cancel.is_cancelled()
                    || has_violation && self.until() == Until::FirstViolation
            }
            Ok(None) => false,
            Err(_) => true,
        }
    }

    /// The result of a run that [ends with](Self::ends_with) its `head_start`; `None` if the watchdog has taken over.
    pub(super) fn conclude_early(
        &self,
        host: &dyn Host,
        head_start: Option<HeadStart>,
    ) -> Result<Option<Reply>, Failure> {
        let Some(ledger) = self.close_ledger(None) else { return Ok(None) };
        let limit = head_start.and_then(|it| it.limit).unwrap_or_else(|| self.stop());
        let outcome = ledger.outcome().unwrap_or(Outcome::unknown(Reason::Stopped(limit)));
        self.conclude(host, &ledger, Some(SearchReport::new(Default::default(), outcome))).map(Some)
    }
}

/// Enters the `results` of a head start into the ledger, and shows the new violations.
fn record(monitor: &Monitor, results: &EarlyResults) {
    if !results.news.is_empty() {
        monitor.record(|ledger| ledger.extend(&results.checks));
    }
    monitor.tested(&results.campaign);
    let witness = Counterexample { is_test_case: true, ..Default::default() };
    let violation = Outcome::conclude(Verdict::False(witness), Assurance::full(), Vec::new());
    for check in results.checks.iter().filter(|check| results.news.contains(&check.id)) {
        monitor.decided(&[check], &violation);
    }
}
