// SPDX-License-Identifier: Apache-2.0
//! Runs the [boundary values](crate::boundaries) of a change before any other mutants.

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Steps, Stopwatch};

use crate::context::{BATCH_WORK, Context};
use crate::corpus::SeedId;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Boundary values get `FIRST_STEPS`, and one in `SHARE` steps.
const SHARE: u32 = 6;
const FIRST_STEPS: Steps = Steps::mega(250);
/// The most seeds that are traced only for their boundary values.
const MAX_SEEDS: usize = 12;

pub(super) struct Bounds {
    share: Share,
    traced: usize,
}

impl Bounds {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE).with_allowance(FIRST_STEPS), traced: 0 }
    }

    /// Of the seeds that reach the change and are not traced, a sample, or else the fastest.
    fn next_seed(&self, context: &Context) -> Option<SeedId> {
        let seeds = context.corpus.ids().map(|id| (id, &context.corpus[id]));
        let due = seeds.filter(|(_, seed)| {
            self.traced < MAX_SEEDS
                && seed.relevance.reaches_change()
                && seed.replacements.is_none()
                && !seed.is_adopted
        });
        due.min_by_key(|(_, seed)| (!seed.is_sample, seed.work)).map(|(id, _)| id)
    }

    /// Tries some values, or traces a seed. Returns whether anything was left.
    fn work(&mut self, context: &mut Context) -> bool {
        let watch = Stopwatch::start();
        if context.boundary_probes.is_empty() {
            let Some(id) = self.next_seed(context) else { return false };
            self.traced += 1;
            context.trace(id);
        }
        let deadline = Deadline::after(INSTRUCTION_COST.of(10 * BATCH_WORK as usize));
        while !deadline.is_over()
            && !context.is_interrupted()
            && let Some((id, probe)) = context.boundary_probes.pop_front()
        {
            context.try_probe(probe, id);
        }
        self.share.charge(watch.elapsed());
        true
    }
}

impl Strategy for Bounds {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        !self.share.is_exceeded(context.steps) && self.work(context)
    }

    fn take_spare_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.work(context)
    }
}
