// SPDX-License-Identifier: Apache-2.0
//! Gives a turn to the seed that is furthest behind its weight, and lets further strategies mutate it.

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Stopwatch};

use crate::Report;
use crate::context::{BATCH_WORK, Context, TURN_WORK};
use crate::corpus::SeedId;
use crate::scheduler::{Scheduler, Strategy};

/// The turn of a seed, whose comparisons have been recorded.
#[derive(Clone, Copy)]
pub(crate) struct SeedTurn {
    pub(super) id: SeedId,
    /// When the seed has had the work of one turn.
    pub(super) deadline: Deadline,
}

pub(super) struct Seeds {
    mutations: Scheduler<SeedTurn>,
}

impl Seeds {
    pub(super) fn new(mutations: Scheduler<SeedTurn>) -> Self {
        Self { mutations }
    }
}

impl Strategy for Seeds {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let turn_work = if context.has_choices() { TURN_WORK } else { BATCH_WORK };
        steps::charge(INSTRUCTION_COST, 2 * context.corpus.len());
        let Some(id) = context.corpus.next(turn_work) else { return false };
        let watch = Stopwatch::start();
        let deadline = Deadline::after(INSTRUCTION_COST.of(turn_work as usize));
        context.record_comparisons(id);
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
