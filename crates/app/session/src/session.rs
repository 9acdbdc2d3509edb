// SPDX-License-Identifier: Apache-2.0
//! The state of one verification. Its steps are in the submodules.
//!
//! | Module | Contents |
//! |---|---|
//! | `reading`, `preparation` | the program as text; the other inputs, and the plan of the outputs |
//! | `dispatch` | loads the program, and does what the request asks for |
//! | `head_start` | the runs of a large program before it is loaded for proofs |
//! | `analysis`, `conclusion` | decides the checks; makes the result |
//! | `reach` | the functions that a unit test enters, before any analysis |
//! | `reuse` | what is taken from the cache, and left there |

mod analysis;
mod conclusion;
mod dispatch;
mod head_start;
pub(crate) mod preparation;
mod reach;
pub(crate) mod reading;
mod reuse;

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use baseline::Baseline;
use c_load::{Caller, Input};
use c_sema::Decisions;
use cfa::{Program, Property};
use cfa_c::Executable;
use cpa_core::{CancelToken, Check, Stop};
use file_io::Outputs;
use itertools::Itertools;
use report::Summary;
use verifier::{
    Config, IncrementalRun, SearchReport, SelfCheck, Testing, Until, Verification, Verifier,
};

use crate::Failure;
use crate::comparison::Alone;
use crate::ledger::Ledger;
use crate::limits::Limits;
use crate::monitor::{Monitor, Observed};
use crate::old_version::Since;
use crate::output_time::output_time;
use crate::request::Request;
use crate::since::Doubt;
use crate::testing::Samples;
use crate::testing::unit_test::Calls;
use crate::timeline::Phase;
use crate::version::Code;

/// What a verification gives.
pub enum Reply {
    /// The text that the request has asked for in place of a result. It is empty if the host has
    /// declined or interrupted the verification before its start.
    Text(String),
    /// The result.
    Result(Box<Summary>),
}

/// A verification in progress, as its [`Host`](crate::Host) sees it.
pub struct Session {
    pub(crate) request: Request,
    pub(crate) input: Input,
    pub(crate) config: Config,
    pub(crate) limits: Limits,
    pub(crate) outputs: Arc<Outputs>,
    pub(crate) cancel: CancelToken,
    /// The limit for which the run was cancelled, if it was not by a signal.
    pub(crate) limit_reached: OnceLock<Stop>,
    pub(crate) monitor: Arc<Monitor>,
    /// The lines of the program, if its result is compared with that of another version.
    pub(crate) code: Code,
    /// The name of this version of the program in the cache, if there is a cache.
    pub(crate) digest: Option<String>,
    /// The result in the file of `--baseline`.
    pub(crate) baseline: Option<Baseline>,
    /// The version in the revision of `--since`.
    pub(crate) since: Option<Since>,
    /// Why the comparison with that version cannot pass.
    pub(crate) doubt: Option<Doubt>,
    /// How long cancelled stages are waited for; `None` until they have ended.
    shutdown_grace: Option<Duration>,
    samples: Samples,
    /// How the entry function gets its arguments. Set once the sources are parsed.
    caller: OnceLock<Caller>,
    /// Whether the entry function is called again and again. Set with `caller`.
    is_repeated: OnceLock<bool>,
    substituted: OnceLock<Decisions>,
    /// Which calls may be varied. Set with `caller`, if the program is run on test cases.
    pub(crate) calls: OnceLock<Calls>,
    /// The changed functions that no run has entered, as far as they have been checked alone.
    pub(crate) alone: Mutex<Vec<Alone>>,
    /// The program lowered for concrete execution. Set during loading, if the program is run on
    /// test cases.
    executable: OnceLock<Arc<Executable>>,
    /// The state of `--self-check`, if requested. Set once the program is loaded.
    self_check: OnceLock<Arc<SelfCheck>>,
    /// The state of the incremental analysis with `--cache`. Set once the program is loaded.
    incremental: OnceLock<Arc<IncrementalRun>>,
}

impl Session {
    /// The request, in which the files of the program are its translation units.
    pub fn request(&self) -> &Request {
        &self.request
    }

    /// The program as it has been read.
    pub fn input(&self) -> &Input {
        &self.input
    }

    /// The wall time since the start.
    pub fn elapsed(&self) -> Duration {
        self.limits.start.elapsed()
    }

    /// Ends the analysis soon.
    pub fn cancel(&self) {
        self.cancel.cancel();
    }

    /// The stopping condition: the first violation with `--spec` or `--stop-on-fail`, and otherwise
    /// that all checks are decided. A comparison must not stop at an old violation.
    fn until(&self) -> Until {
        let is_for_comparison = self.since.is_some() || self.request.old_version.is_some();
        if (self.request.input.spec.is_some() || self.request.stop_on_fail) && !is_for_comparison {
            Until::FirstViolation
        } else {
            Until::AllDecided
        }
    }

    /// A verifier for a single verdict, limited to the resources that the process has left.
    pub(crate) fn verifier(&self) -> Verifier {
        Verifier {
            config: self.limits.remaining(&self.config, self.output_time()),
            until: Until::FirstViolation,
            invariants: false,
            inductive_invariants: false,
            finds_dead_code: false,
            is_for_comparisons: self.request.old_version.is_some(),
            shutdown_grace: self.shutdown_grace,
            observer: self.monitor.clone(),
            self_check: self.self_check.get().cloned(),
            skipped_functions: Vec::new(),
            incremental: None,
            testing: None,
            head_start: None,
        }
    }

    fn caller(&self) -> Caller {
        self.caller.get().copied().unwrap_or(Caller::Startup)
    }

    /// The plan of the search for test cases, if the program is run on any.
    pub(crate) fn testing(&self) -> Option<Testing> {
        let Self { request, input, .. } = self;
        let executable = Arc::clone(self.executable.get()?);
        let mut testing = self.samples.testing(executable, request, input, self.caller());
        testing.plan.has_lasting_state =
            self.caller() == Caller::Fuzzer && self.is_repeated.get() == Some(&true);
        // A program that chooses values is a harness, which says itself what is varied.
        if let Some(calls) = self.calls.get().filter(|_| !testing.plan.has_choices()) {
            testing.plan.interface = Arc::clone(&calls.interface);
            testing.plan.options.test_code = Arc::clone(&calls.test_code);
        }
        // Beside the test cases of the cache, recorded runs would reach no new code, and be dropped.
        if let (Some(cache), None) = (&request.cache, &request.tests.write_recorded) {
            // The names of the files may have changed since the old version.
            let of_old_version =
                self.since.as_ref().and_then(Since::old_version).map(|old| old.corpus.clone());
            let keys = [cache.key_of_corpus(input)].into_iter().chain(of_old_version).dedup();
            testing.plan.earlier_corpus.extend(keys.flat_map(|key| cache.corpus(&key)));
        }
        Some(testing)
    }

    /// Whether the program is run on test cases.
    pub(crate) fn is_tested(&self) -> bool {
        self.executable.get().is_some()
    }

    /// Searches all checks of a property jointly.
    pub(crate) fn search(
        &self,
        verifier: &Verifier,
        program: &Arc<Program>,
        property: &Property,
    ) -> Result<SearchReport, Failure> {
        let checks = Check::all(&program.checked, property);
        Ok(verifier.verify(&program.into(), &checks, &self.cancel)?.into_decisive())
    }

    /// The time to reserve for writing the results that are known so far.
    pub(crate) fn output_time(&self) -> Duration {
        let time = |ledger| output_time(&self.request, ledger);
        self.monitor.ledger().as_ref().map_or(Duration::ZERO, time)
    }

    /// Whether the analysis is running, and should end because it has stopped improving.
    pub(crate) fn has_stalled(&self) -> bool {
        let mut ledger = self.monitor.ledger();
        let Some(ledger) = ledger.as_mut().filter(|ledger| !ledger.is_closed) else { return false };
        let now = ledger.standing(self.limits.cpu_time());
        ledger.patience.as_mut().is_some_and(|patience| patience.is_exhausted_at(now))
    }

    /// Ends the recording of results, and returns them. Only the first caller gets them, and has to
    /// pass them to [`Session::conclude`]: the thread of the analysis, or the watchdog.
    pub(crate) fn close_ledger(&self, verification: Option<&mut Verification>) -> Option<Ledger> {
        let mut ledger = self.monitor.ledger();
        let ledger = ledger.as_mut().filter(|ledger| !ledger.is_closed)?;
        if let Some(Verification {
            checks,
            dead,
            dead_code_cut_off,
            reachable,
            alarms,
            facts,
            campaign,
            steps,
            ..
        }) = verification
        {
            ledger.record(checks.iter().map(|(&id, outcome)| (id, outcome)));
            ledger.dead = std::mem::take(dead);
            ledger.dead_code_cut_off = dead_code_cut_off.take();
            ledger.reachable = reachable.take();
            ledger.alarms = std::mem::take(alarms);
            (ledger.facts, ledger.steps) = (facts.clone(), *steps);
            ledger.campaign = std::mem::take(campaign);
        } else {
            self.monitor.drop_partial_pass(ledger);
            if ledger.campaign.report.is_none()
                && let Some(early) = ledger.early.take()
            {
                // The analysis has not yet taken over the findings of the head start.
                *ledger = Arc::unwrap_or_clone(early);
            }
            ledger.dead_code_cut_off = Some(self.stop());
        }
        if self.cancel.is_cancelled() || self.limit_reached.get().is_some() {
            ledger.explain_cancellation(&self.stop());
        }
        ledger.is_closed = true;
        Some(ledger.clone())
    }

    /// Why the run was cancelled.
    fn stop(&self) -> Stop {
        self.limit_reached.get().cloned().unwrap_or(Stop::Cancelled)
    }

    /// Starts charging time to `phase` and sets the status line. Returns the monitor's observations
    /// of the stages so far, and clears them.
    fn begin_phase(&self, phase: Phase, status: &str) -> Observed {
        self.monitor.timeline().begin(phase);
        let next = Observed { status: status.into(), ..Observed::default() };
        std::mem::replace(&mut *self.monitor.lock(), next)
    }
}
