// SPDX-License-Identifier: Apache-2.0
//! Lets each call of the library fail once: at each new site, and then at the known sites of each sample.
//!
//! A large program has thousands of such sites. They have a share of their own, so that they do not delay the bugs
//! that need only an input.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use steps::{Deadline, Steps, Stopwatch};
use test_case::{FailingCall, TestCase};

use crate::Plan;
use crate::context::{BATCH_WORK, Context};
use crate::corpus::{SeedId, StartUp};
use crate::scheduler::Strategy;
use crate::share::Share;

/// Failing calls get `FIRST_STEPS`, and one in `SHARE` steps. `AIMED_SHARE` applies to a campaign that aims at a change.
const SHARE: u32 = 7;
const AIMED_SHARE: u32 = 4;
const FIRST_STEPS: Steps = Steps::mega(100);

/// The order of the calls: those of the seeds that reach a change come first, and of these the new sites.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    misses_change: bool,
    is_repeated: bool,
}

pub(super) struct FailingCalls {
    share: Share,
    /// The number of seeds whose calls have been queued.
    seeds: usize,
    /// No queue is empty.
    waiting: BTreeMap<Rank, VecDeque<(SeedId, FailingCall)>>,
}

impl FailingCalls {
    pub(super) fn new(plan: &Plan) -> Self {
        let share = Share::one_in(if plan.change.is_some() { AIMED_SHARE } else { SHARE });
        Self { share: share.with_allowance(FIRST_STEPS), seeds: 0, waiting: BTreeMap::new() }
    }

    fn queue_new_seeds(&mut self, context: &mut Context) {
        for id in context.corpus.ids().skip(self.seeds) {
            let seed = &mut context.corpus[id];
            let repeated =
                if seed.is_sample { std::mem::take(&mut seed.known_calls) } else { Vec::new() };
            for (is_repeated, mut calls) in
                [(false, std::mem::take(&mut seed.new_calls)), (true, repeated)]
            {
                if seed.start_up == StartUp::Long {
                    // The later calls can start from the snapshot.
                    calls.reverse();
                }
                for call in calls {
                    let rank =
                        Rank { misses_change: !seed.relevance.reaches_change(), is_repeated };
                    self.waiting.entry(rank).or_default().push_back((id, call));
                }
            }
        }
        self.seeds = context.corpus.len();
    }

    /// Runs some test cases with a failing call. Returns whether any was waiting.
    fn work(&mut self, context: &mut Context) -> bool {
        self.queue_new_seeds(context);
        let has_work = !self.waiting.is_empty();
        let deadline = Deadline::after(INSTRUCTION_COST.of(BATCH_WORK as usize));
        while !deadline.is_over()
            && let Some(mut queue) = self.waiting.first_entry()
        {
            let (id, call) = queue.get_mut().pop_front().expect("no queue is empty");
            if queue.get().is_empty() {
                queue.remove();
            }
            let (seed, watch) = (&context.corpus[id], Stopwatch::start());
            // The snapshot may be lost too, and has to be taken again.
            let factor = if seed.start_up == StartUp::Long { 2 } else { 1 };
            let failing = TestCase { failure: Some(call), ..TestCase::clone(&seed.case) };
            context.try_mutant(Rc::new(failing), id);
            self.share.charge(watch.elapsed() * factor);
        }
        has_work
    }
}

impl Strategy for FailingCalls {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        !self.share.is_exceeded(context.steps) && self.work(context)
    }

    fn take_spare_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.work(context)
    }
}
