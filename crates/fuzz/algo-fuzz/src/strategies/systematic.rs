// SPDX-License-Identifier: Apache-2.0
//! Runs the [systematic changes](crate::fields::changes) of the samples, before any random ones.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Steps, Stopwatch};
use test_case::Part;

use crate::context::{BATCH_WORK, Context};
use crate::corpus::SeedId;
use crate::fields::changes::changes;
use crate::scheduler::Strategy;
use crate::share::Share;

/// The changes get `FIRST_STEPS`, and one in `SHARE` steps of the campaign.
const SHARE: u32 = 3;
const FIRST_STEPS: Steps = Steps::mega(200);
/// The steps for all but so many changes of a sample count `LATE_FACTOR` times.
const PROMISING: usize = 500;
const LATE_FACTOR: u32 = 3;
/// The least number of changes in a turn, which repays its snapshot.
const LEAST_RUNS: usize = 8;
/// The instructions that it takes to list the changes.
const LISTING_WORK: usize = 50_000;
/// The changes of arguments repeat the start-up, so their steps count this many times.
const ARGUMENT_FACTOR: u32 = 4;

/// The changes of the contents of a sample, or those of its arguments.
struct Series {
    id: SeedId,
    is_of_arguments: bool,
    tried: usize,
    spent: Steps,
}

pub(super) struct Systematic {
    share: Share,
    /// The number of seeds that have been dealt with.
    seeds: usize,
    unfinished: Vec<Series>,
}

impl Systematic {
    pub(super) fn new() -> Self {
        let share = Share::one_in(SHARE).with_allowance(FIRST_STEPS);
        Self { share, seeds: 0, unfinished: Vec::new() }
    }
}

impl Strategy for Systematic {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        for id in context.corpus.ids().skip(self.seeds) {
            if context.corpus[id].is_sample && !context.corpus[id].is_adopted {
                let series =
                    |is_of_arguments| Series { id, is_of_arguments, tried: 0, spent: Steps::ZERO };
                self.unfinished.extend([false, true].map(series));
            }
        }
        self.seeds = context.corpus.len();
        let rank = |&position: &usize| {
            let Series { id, is_of_arguments, spent, .. } = self.unfinished[position];
            (!context.corpus[id].relevance.reaches_change(), spent, is_of_arguments)
        };
        let next = (0..self.unfinished.len()).min_by_key(rank);
        let Some(position) = next.filter(|_| !self.share.is_exceeded(context.steps)) else {
            return false;
        };
        let (series, watch) = (&mut self.unfinished[position], Stopwatch::start());
        let is_finished = series.advance(context);
        series.spent += watch.elapsed() * if series.is_of_arguments { ARGUMENT_FACTOR } else { 1 };
        self.share.charge(watch.elapsed() * if series.tried > PROMISING { LATE_FACTOR } else { 1 });
        if is_finished {
            self.unfinished.remove(position);
        }
        true
    }
}

impl Series {
    /// Runs the next changes. Returns whether none is left.
    fn advance(&mut self, context: &mut Context) -> bool {
        context.trace(self.id);
        let seed = &context.corpus[self.id];
        let (case, layout) = (Rc::clone(&seed.case), Rc::clone(&seed.layout));
        let parts = match self.is_of_arguments {
            true => Vec::from_iter((1..case.arguments.len()).map(Part::Argument)),
            false => seed.requests.contents.clone(),
        };
        steps::charge(INSTRUCTION_COST, parts.len().min(1) * LISTING_WORK + 100 * self.tried);
        let deadline = Deadline::after(INSTRUCTION_COST.of(10 * BATCH_WORK as usize));
        for (runs, probe) in changes(&case, &layout, &parts).skip(self.tried).enumerate() {
            if runs >= LEAST_RUNS && deadline.is_over() || context.is_interrupted() {
                return false;
            }
            self.tried += 1;
            context.try_probe(probe, self.id);
        }
        true
    }
}
