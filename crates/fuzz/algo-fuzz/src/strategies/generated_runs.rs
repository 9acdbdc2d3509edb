// SPDX-License-Identifier: Apache-2.0
//! Runs a program that chooses nondeterministic values from nothing, on generated values.
//!
//! Such a program has no samples, and often no end. So these runs have a growing limit, and a run that is
//! cut off may become a seed.

use cfa_vm::Resource;
use concrete_libc::Ending;
use steps::Stopwatch;
use test_case::TestCase;

use crate::Plan;
use crate::context::Context;
use crate::executor::{ITERATION_WORK, RUN_WORK};
use crate::generation::RandomValues;
use crate::restarts::RestartSchedule;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Runs that start from nothing get one in so many steps: if the program reads no buffer, and if it does.
const SHARE: u32 = 2;
const SHARE_WITH_BUFFERS: u32 = 16;

pub(super) struct GeneratedRuns {
    share: Share,
    lengths: RestartSchedule,
    /// The number of these runs so far.
    generated: u64,
}

impl GeneratedRuns {
    pub(super) fn new(plan: &Plan) -> Self {
        let mut lengths = RestartSchedule::new(plan.max_length, RandomValues::OPENING_RUNS);
        lengths.is_endless = !plan.executable.module.device_memory.is_empty();
        Self { share: Share::one_in(SHARE), lengths, generated: 0 }
    }

    /// Runs the program once on generated values.
    fn generate(&mut self, context: &mut Context) {
        let length = self.lengths.next();
        let number = self.lengths.retry_seed().unwrap_or(self.generated);
        self.generated += 1;
        context.value_mutator().generator.borrow_mut().plan_run(number);
        let case = context.reschedule(&TestCase::default()).unwrap_or_default();
        let ending = context.try_within(case.into(), length * ITERATION_WORK, None);
        let is_cut_off = matches!(ending, Ending::Exhausted(Resource::Work, _));
        let length = (context.executor.focused.work() + RUN_WORK) / ITERATION_WORK;
        self.lengths.ended(length, is_cut_off);
        context.records.expects_longer_runs = self.lengths.is_rising();
        if is_cut_off && number < RandomValues::OPENING_RUNS {
            context
                .note_for_replay(&context.executor.latest_case(), context.executor.focused.work());
        }
    }
}

impl Strategy for GeneratedRuns {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let has_buffers = context.value_mutator().has_buffers();
        self.share.resize(if has_buffers { SHARE_WITH_BUFFERS } else { SHARE });
        if self.generated >= RandomValues::OPENING_RUNS && !self.share.is_due(context.steps) {
            return false;
        }
        let watch = Stopwatch::start();
        self.generate(context);
        self.share.charge(watch.elapsed());
        true
    }
}
