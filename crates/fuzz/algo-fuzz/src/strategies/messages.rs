// SPDX-License-Identifier: Apache-2.0
//! Runs long series of the probes of a server's messages.
//!
//! A series starts from one snapshot, which the turn of any other seed would discard.

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Stopwatch};

use crate::context::{Context, SLOW_WORK};
use crate::executor::MUTANT_FACTOR;
use crate::scheduler::Strategy;
use crate::share::Share;

/// The probes of the messages to a server precede other work for one in this many steps.
const SHARE: u32 = 2;

pub(super) struct Messages {
    share: Share,
}

impl Messages {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE) }
    }
}

impl Strategy for Messages {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if self.share.is_exceeded(context.steps) {
            return false;
        }
        let Some(id) = context.corpus.next_with_messages_to_probe() else { return false };
        let watch = Stopwatch::start();
        context.trace(id);
        context.take_snapshot(id);
        let work = SLOW_WORK.max(MUTANT_FACTOR * context.corpus[id].work);
        let deadline = Deadline::after(INSTRUCTION_COST.of(work as usize));
        while !deadline.is_over()
            && let Some(probe) = context.corpus[id].take_probe_of_contents()
        {
            context.try_probe(probe, id);
        }
        self.share.charge(watch.elapsed());
        true
    }
}
