// SPDX-License-Identifier: Apache-2.0
//! Changes only the bytes that one function with open checks reads.
//!
//! In a large input, few random changes reach an inner function. Here all do. They start from a snapshot just before
//! these bytes are first used, and run to the end, so a finding is an ordinary test case.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use rand::prelude::*;
use steps::{Deadline, Stopwatch};

use crate::aims::Aim;
use crate::context::{BATCH_WORK, Context};
use crate::mutation::Mutator;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Aimed mutation gets one in this many steps.
const SHARE: u32 = 5;
/// Ordinary mutants of a seed with fewer bytes do nearly as well, so its steps count `SMALL_FACTOR` times.
const SMALL_SEED: usize = 1024;
const SMALL_FACTOR: u32 = 3;
/// A turn takes the work of so many runs of its seed, within these bounds in instructions.
const RUNS: u64 = 32;
const LEAST_WORK: u64 = 2 * BATCH_WORK;
const MOST_WORK: u64 = 100 * BATCH_WORK;
/// The least instructions of a seed for which a late snapshot is worth its cost.
const WORK_FOR_SNAPSHOT: u64 = 50_000;
/// In one of so many turns the bytes may change their number, and so start from no late snapshot.
const RESIZING_TURNS: u32 = 3;

pub(super) struct Aimed {
    share: Share,
}

impl Aimed {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE) }
    }
}

impl Strategy for Aimed {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if !self.share.is_due(context.steps) {
            return false;
        }
        let next = context.aims.next(|function| context.guidance.is_worth_aiming_at(function));
        let Some((function, aim)) = next else { return false };
        let watch = Stopwatch::start();
        mutate(context, &aim);
        context.aims.charge(function, watch.elapsed());
        let is_small = context.corpus[aim.id].case.size() < SMALL_SEED;
        self.share.charge(watch.elapsed() * if is_small { SMALL_FACTOR } else { 1 });
        true
    }
}

/// Runs one batch of mutants.
fn mutate(context: &mut Context, aim: &Aim) {
    let (work, keeps_size) = (aim.work, !context.random.random_ratio(1, RESIZING_TURNS));
    context.take_snapshot(aim.id);
    if keeps_size && work >= WORK_FOR_SNAPSHOT {
        context.take_late_snapshot(aim);
    }
    let work = (RUNS * work).clamp(LEAST_WORK, MOST_WORK);
    let deadline = Deadline::after(INSTRUCTION_COST.of(work as usize));
    let ranges = Rc::clone(&aim.ranges);
    while !deadline.is_over() && !context.is_interrupted() {
        let Context { random, dictionary, corpus, .. } = context;
        let seed = &corpus[aim.id];
        let mut mutator = Mutator { random, dictionary, seed, other: seed };
        let mutant = mutator.mutate_ranges(&aim.part, &ranges, keeps_size);
        context.try_and_repair(mutant, aim.id);
    }
}
