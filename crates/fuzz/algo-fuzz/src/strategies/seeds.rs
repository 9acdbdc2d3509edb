// SPDX-License-Identifier: Apache-2.0
//! Gives a turn to the seed that is furthest behind its weight, and lets further strategies mutate it.

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Steps, Stopwatch};

use crate::Report;
use crate::context::{BATCH_WORK, Context, SLOW_WORK, TURN_WORK};
use crate::corpus::SeedId;
use crate::scheduler::{Scheduler, Strategy};
use crate::share::Share;

/// Trimming and tracing the seeds gets `FIRST_STEPS`, and one in `TRACING_SHARE` steps.
const TRACING_SHARE: u32 = 6;
const FIRST_STEPS: Steps = Steps::mega(20);
/// The probes of a seed get the work of so many of its runs in each turn.
const RUNS: u64 = 16;

/// The turn of a seed.
#[derive(Clone, Copy)]
pub(crate) struct SeedTurn {
    pub(super) id: SeedId,
    /// When the seed has had the work of one turn.
    pub(super) deadline: Deadline,
}

pub(super) struct Seeds {
    mutations: Scheduler<SeedTurn>,
    tracing: Share,
}

impl Seeds {
    pub(super) fn new(mutations: Scheduler<SeedTurn>) -> Self {
        Self { mutations, tracing: Share::one_in(TRACING_SHARE).with_allowance(FIRST_STEPS) }
    }
}

impl Strategy for Seeds {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let turn_work = if context.has_choices() { TURN_WORK } else { BATCH_WORK };
        steps::charge(INSTRUCTION_COST, 2 * context.corpus.len());
        let Some(id) = context.corpus.next(turn_work) else { return false };
        let watch = Stopwatch::start();
        let mut deadline = Deadline::after(INSTRUCTION_COST.of(turn_work as usize));
        if context.has_choices() {
            context.trace(id);
        } else {
            // A seed that has to wait for its trace gets only random mutants.
            if context.corpus[id].is_sample || !self.tracing.is_exceeded(context.steps) {
                context.trace(id);
                self.tracing.charge(watch.elapsed());
            }
            let work = (RUNS * context.corpus[id].work).clamp(turn_work, SLOW_WORK);
            deadline = Deadline::after(INSTRUCTION_COST.of(work as usize));
        }
        let is_taken = self.mutations.take_turn(context, SeedTurn { id, deadline });
        context.corpus[id].spent += watch.elapsed().count() / INSTRUCTION_COST.of(1).count();
        is_taken
    }

    fn forget_instructions(&mut self) {
        self.mutations.forget_instructions();
    }

    fn report(&self, report: &mut Report) {
        self.mutations.report(report);
    }
}
