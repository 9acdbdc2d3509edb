// SPDX-License-Identifier: Apache-2.0
//! Cuts the runs of a unit test into scenarios. Those that do anything new become samples.

use std::rc::Rc;
use std::sync::Arc;

use algo_concolic::INSTRUCTION_COST;
use carving::{Interface, Scenarios};
use cfa::Span;
use rustc_hash::FxHashSet;
use steps::{Deadline, Steps, Stopwatch};

use crate::context::{BATCH_WORK, Context, Origin};
use crate::corpus::{Novelty, cost};
use crate::executor::{FIRST_WORK, LONG_WORK, MUTANT_WORK, charge_rest};
use crate::scheduler::Strategy;
use crate::share::Share;
use crate::{Plan, Report};

/// Carving gets `FIRST_STEPS`, and one in `SHARE` steps of the campaign.
const SHARE: u32 = 2;
const FIRST_STEPS: Steps = Steps::giga(2);

pub(super) struct UnitTests {
    interface: Arc<Interface>,
    share: Share,
    /// The operations of the change at which the campaign aims.
    changed: FxHashSet<Span>,
    /// The number of the runs that have been recorded.
    recorded: usize,
    /// The scenarios of the latest of them, and whether one has behaved like the test.
    current: Option<(Scenarios, bool)>,
    /// The number of the scenarios that have.
    scenarios: usize,
}

impl UnitTests {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            interface: Arc::clone(&plan.interface),
            share: Share::one_in(SHARE).with_allowance(FIRST_STEPS),
            changed: plan.change.as_ref().map(|it| it.operations.clone()).unwrap_or_default(),
            recorded: 0,
            current: None,
            scenarios: 0,
        }
    }

    /// Records a run, or tries some of its scenarios. Returns whether anything was left.
    fn work(&mut self, context: &mut Context) -> bool {
        let watch = Stopwatch::start();
        if self.current.is_some() {
            self.try_scenarios(context);
        } else if let Some((case, work)) = context.test_runs.get(self.recorded) {
            let (process, options) = (&mut context.executor.complete, &context.executor.options);
            let case = if *work > LONG_WORK { process.in_haste(case) } else { Rc::clone(case) };
            let scenarios = Scenarios::record(
                process,
                options,
                &self.interface,
                &case,
                FIRST_WORK,
                &self.changed,
            );
            if case.hurried.is_some() {
                context.records.test_ending = Some(scenarios.ending.clone());
                context.guidance.cover(context.executor.complete.machine().counts());
                context.announce_test_run(&case);
            }
            charge_rest(scenarios.work, watch);
            self.recorded += 1;
            self.current = Some((scenarios, false));
        } else {
            return false;
        }
        self.share.charge(watch.elapsed());
        true
    }

    fn try_scenarios(&mut self, context: &mut Context) {
        let Some((scenarios, has_any)) = &mut self.current else { return };
        let deadline = Deadline::after(INSTRUCTION_COST.of(10 * BATCH_WORK as usize));
        while !scenarios.is_finished() && !deadline.is_over() && !context.is_interrupted() {
            let (watch, before, process) =
                (Stopwatch::start(), scenarios.work, &mut context.executor.focused);
            let case = scenarios.try_next(process);
            charge_rest(scenarios.work - before, watch);
            let Some(case) = case else { continue };
            (*has_any, self.scenarios) = (true, self.scenarios + 1);
            let (work, counts) = (process.work_from_start(), process.machine().counts());
            if context.corpus.observe(counts, cost(work, case.size())) == Novelty::New {
                context.examine(case, 3 * work + MUTANT_WORK, Origin::Carved);
                context.records.is_progress = true;
            }
        }
        if scenarios.is_finished()
            && let Some((_, false)) = self.current.take()
        {
            // The test is then a program like any other.
            let case = Rc::clone(&context.test_runs[self.recorded - 1].0);
            context.examine(case, FIRST_WORK, Origin::Carved);
        }
    }
}

impl Strategy for UnitTests {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        // Once a scenario reaches the change, as one of an earlier campaign may, those that do not can wait.
        let reaches_change = |id| {
            context.corpus[id].case.scenario.is_some()
                && context.corpus[id].relevance.reaches_change()
        };
        let is_needless = !self.changed.is_empty()
            && self.current.as_ref().is_none_or(|it| !it.0.is_at_change())
            && context.corpus.ids().any(reaches_change);
        !is_needless && !self.share.is_exceeded(context.steps) && self.work(context)
    }

    fn take_spare_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.work(context)
    }

    fn report(&self, report: &mut Report) {
        report.scenarios = Some(self.scenarios);
    }
}
