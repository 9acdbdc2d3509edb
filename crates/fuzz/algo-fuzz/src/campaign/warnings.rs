// SPDX-License-Identifier: Apache-2.0
//! Looks for uses of uninitialised values although their check is not selected.
//!
//! Only the seeds and the findings are run for this, once each, so mutants are as fast as without it.

use std::cell::RefCell;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa::{Fault, Span};
use cfa_vm::{Failure, FailureKind, Initialisation, Uses};
use steps::{Deadline, Steps, Stopwatch};
use test_case::TestCase;

use super::{Campaign, MUTANT_WORK, SHORT_MINIMISATION_STEPS, TRACING_SLOWDOWN, charge};
use crate::minimisation::{Verdict, minimise};
use crate::report::{Finding, ScheduleNeed};

/// These runs get `FIRST_STEPS`, and one in `SHARE` steps of the campaign.
const SHARE: u32 = 32;
const FIRST_STEPS: Steps = Steps::mega(5);
/// The instructions that are observed of one run.
const MAX_WORK: u64 = 10_000_000;
/// The most uses that a worker reports.
const MAX_WARNINGS: usize = 5;

/// The progress of the search for warnings.
#[derive(Default)]
pub(super) struct Warnings {
    /// The number of seeds that have been dealt with.
    seeds: usize,
    steps: Steps,
    reported: Vec<Span>,
}

impl Campaign {
    fn warns_of_uninitialised(&self) -> bool {
        // In a harness, an uninitialised variable often stands for any value.
        self.complete.machine().code().executable().observed.warns_of_uninitialised
            && self.choosing.is_none()
    }

    /// The first use of an uninitialised value in the run of `finding`, up to its failure.
    pub(super) fn uninitialised_use_before(&mut self, finding: &Finding) -> Option<Span> {
        if !self.warns_of_uninitialised() || finding.choices.work > MAX_WORK {
            return None;
        }
        let is_own = |failure: &Failure| {
            (&failure.kind, failure.span) == (&finding.failure.kind, finding.failure.span)
        };
        let failures = self.observe_initialisation(&finding.case, MAX_WORK);
        let earlier = &failures[..failures.iter().position(is_own)?];
        earlier.iter().find(|failure| is_use(failure)).map(|failure| failure.span)
    }

    /// Runs the new seeds under the observer of initialisation, as far as the share allows.
    pub(super) fn look_for_warnings(&mut self) {
        while self.warns_of_uninitialised()
            && self.warnings.seeds < self.corpus.len()
            && self.warnings.reported.len() < MAX_WARNINGS
            && self.warnings.steps.saturating_sub(FIRST_STEPS) * SHARE <= self.steps
            && self.limits.check().is_ok()
        {
            let (seed, watch) = (self.corpus.at(self.warnings.seeds), Stopwatch::start());
            self.warnings.seeds += 1;
            if !seed.is_adopted {
                self.warn_about(&Rc::clone(&seed.case));
            }
            self.warnings.steps += watch.elapsed();
        }
    }

    fn warn_about(&mut self, case: &TestCase) {
        let Some(mut failure) = self.first_new_use(case, MAX_WORK) else { return };
        let max_work = 2 * self.complete.work_from_start() + MUTANT_WORK;
        let deadline = Deadline::after(SHORT_MINIMISATION_STEPS);
        let mut acts = self.complete.observations().acts.clone();
        let case = minimise(case.clone(), |case| {
            if deadline.is_over() || self.limits.check().is_err() {
                return Verdict::GiveUp;
            }
            match self.first_new_use(case, max_work) {
                Some(found) if found.span == failure.span => {
                    failure = found;
                    acts.clone_from(&self.complete.observations().acts);
                    Verdict::Kept
                }
                _ => Verdict::Lost,
            }
        });
        self.warnings.reported.push(failure.span);
        let schedule_need =
            if failure.turns.is_empty() { ScheduleNeed::NoThreads } else { ScheduleNeed::Unknown };
        self.findings.push(Finding {
            old_behaviour: None,
            case: TestCase { acts, ..case },
            choices: super::transcript(&self.complete),
            failure,
            earlier_failure: None,
            failed_call: None,
            unset_variables: Vec::new(),
            uninitialised_use: None,
            sample: None,
            schedule_need,
        });
    }

    /// Runs a test case, and returns its first use of an uninitialised value that is not reported yet.
    fn first_new_use(&mut self, case: &TestCase, max_work: u64) -> Option<Failure> {
        let mut failures = self.observe_initialisation(case, max_work).into_iter();
        failures.find(|failure| is_use(failure) && !self.warnings.reported.contains(&failure.span))
    }

    /// Runs a test case under the observer of initialisation, and returns its failures in their order.
    fn observe_initialisation(&mut self, case: &TestCase, max_work: u64) -> Vec<Failure> {
        let (process, watch) = (&mut self.complete, Stopwatch::start());
        let observer = Initialisation::new(process.machine().code(), Uses::Decisive);
        process.run_with(Rc::new(RefCell::new(observer)), &Rc::new(case.clone()), max_work);
        charge(process, case, watch);
        steps::charge(INSTRUCTION_COST, ((TRACING_SLOWDOWN - 1) * process.work()) as usize);
        process.machine().failures().to_vec()
    }
}

fn is_use(failure: &Failure) -> bool {
    failure.kind == FailureKind::Fault(Fault::UninitializedRead)
}
