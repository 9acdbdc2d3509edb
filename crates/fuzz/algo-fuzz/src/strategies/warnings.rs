// SPDX-License-Identifier: Apache-2.0
//! Looks for uses of uninitialised values although their check is not selected.
//!
//! Only the seeds and the findings are run for this, once each, so mutants are as fast as without it.

use std::rc::Rc;

use cfa::Span;
use cfa_vm::Failure;
use steps::{Deadline, Steps, Stopwatch};
use test_case::TestCase;

use crate::context::{Context, MAX_OBSERVED_WORK, SHORT_MINIMISATION_STEPS, is_uninitialised_use};
use crate::executor::{MUTANT_WORK, transcript};
use crate::minimisation::{Verdict, minimise};
use crate::report::{Finding, ScheduleNeed};
use crate::scheduler::Strategy;
use crate::share::Share;

/// These runs get `FIRST_STEPS`, and one in `SHARE` steps of the campaign.
const SHARE: u32 = 32;
const FIRST_STEPS: Steps = Steps::mega(5);
/// The most uses that a worker reports.
const MAX_WARNINGS: usize = 5;

pub(super) struct Warnings {
    share: Share,
    /// The number of seeds that have been dealt with.
    seeds: usize,
    reported: Vec<Span>,
}

impl Strategy for Warnings {
    /// Runs the new seeds under the observer of initialisation, as far as the share allows.
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let earlier_seeds = self.seeds;
        while context.warns_of_uninitialised()
            && self.seeds < context.corpus.len()
            && self.reported.len() < MAX_WARNINGS
            && !self.share.is_exceeded(context.steps)
            && context.executor.limits.check().is_ok()
        {
            let (seed, watch) = (context.corpus.at(self.seeds), Stopwatch::start());
            self.seeds += 1;
            if !seed.is_adopted {
                let case = Rc::clone(&seed.case);
                self.warn_about(context, &case);
            }
            self.share.charge(watch.elapsed());
        }
        self.seeds > earlier_seeds
    }
}

impl Warnings {
    pub(super) fn new() -> Self {
        Self {
            share: Share::one_in(SHARE).with_allowance(FIRST_STEPS),
            seeds: 0,
            reported: Vec::new(),
        }
    }

    fn warn_about(&mut self, context: &mut Context, case: &TestCase) {
        let Some(mut failure) = self.first_new_use(context, case, MAX_OBSERVED_WORK) else {
            return;
        };
        let max_work = 2 * context.executor.complete.work_from_start() + MUTANT_WORK;
        let deadline = Deadline::after(SHORT_MINIMISATION_STEPS);
        let mut acts = context.executor.complete.observations().acts.clone();
        let case = minimise(case.clone(), |case| {
            if deadline.is_over() || context.executor.limits.check().is_err() {
                return Verdict::GiveUp;
            }
            match self.first_new_use(context, case, max_work) {
                Some(found) if found.span == failure.span => {
                    failure = found;
                    acts.clone_from(&context.executor.complete.observations().acts);
                    Verdict::Kept
                }
                _ => Verdict::Lost,
            }
        });
        self.reported.push(failure.span);
        let schedule_need =
            if failure.turns.is_empty() { ScheduleNeed::NoThreads } else { ScheduleNeed::Unknown };
        context.findings.pending.push(Finding {
            old_behaviour: None,
            case: TestCase { acts, ..case },
            choices: transcript(&context.executor.complete),
            failure,
            earlier_failure: None,
            has_lost_bounds: context.executor.complete.observations().has_lost_bounds,
            failed_call: None,
            unset_variables: Vec::new(),
            uninitialised_use: None,
            sample: None,
            schedule_need,
        });
    }

    /// Runs a test case, and returns its first use of an uninitialised value that is not reported yet.
    fn first_new_use(
        &self,
        context: &mut Context,
        case: &TestCase,
        max_work: u64,
    ) -> Option<Failure> {
        let mut failures = context.observe_initialisation(case, max_work).into_iter();
        failures
            .find(|failure| is_uninitialised_use(failure) && !self.reported.contains(&failure.span))
    }
}
