// SPDX-License-Identifier: Apache-2.0
//! Lets the solver follow the path of a seed, to fail its open checks and to flip its branches
//! (Godefroid, Levin and Molnar, 2008).

use std::collections::VecDeque;
use std::rc::Rc;

use algo_concolic::{Explorer, INSTRUCTION_COST, Targets};
use rand::prelude::*;
use steps::{Deadline, Stopwatch};
use test_case::TestCase;

use crate::Plan;
use crate::context::{BATCH_WORK, Context, SLOW_WORK};
use crate::corpus::SeedId;
use crate::edits::Probe;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Concolic execution gets one in this many steps of the campaign.
const SHARE: u32 = 8;
/// The same for a campaign that aims at a change.
const AIMED_SHARE: u32 = 4;
/// The maximum number of instructions that concolic execution follows in the run of a sample.
/// `EXPLORED_WORK` applies to other seeds.
const EXPLORED_SAMPLE_WORK: u64 = 6_000_000;
const EXPLORED_WORK: u64 = 1_000_000;
/// The most test cases that wait for the solver to match a further byte.
const MAX_WAITING: usize = 256;

pub(super) struct Concolic {
    share: Share,
    explorer: Explorer,
    /// The test cases that match a part of a string, each with the seed from which it descends.
    partial_matches: Vec<(Rc<TestCase>, SeedId)>,
}

impl Strategy for Concolic {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if !self.share.is_due(context.steps) {
            return false;
        }
        let watch = Stopwatch::start();
        let Some((case, id)) = self.next_to_explore(context) else { return false };
        self.explore(context, &case, id);
        self.share.charge(watch.elapsed());
        true
    }
}

impl Concolic {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            share: Share::one_in(if plan.change.is_some() { AIMED_SHARE } else { SHARE }),
            explorer: Explorer::default(),
            partial_matches: Vec::new(),
        }
    }

    /// The test case that the solver is to explore next, and the seed from which it descends.
    fn next_to_explore(&mut self, context: &mut Context) -> Option<(Rc<TestCase>, SeedId)> {
        match context.corpus.next_unexplored() {
            Some(id) if self.partial_matches.is_empty() || context.random.random() => {
                context.trace(id);
                Some((Rc::clone(&context.corpus[id].case), id))
            }
            _ => self.partial_matches.pop(),
        }
    }

    /// Runs concolic execution on the seed `id` or on a `case` that descends from it, and tries or
    /// queues the input changes that it suggests.
    fn explore(&mut self, context: &mut Context, case: &Rc<TestCase>, id: SeedId) {
        context.corpus[id].is_explored = true;
        let is_covered = context.guidance.is_covered.clone();
        let targets = Targets {
            is_open: context.guidance.is_open(),
            is_covered: Box::new(move |block| is_covered[block.index()]),
            preferred: context.guidance.preferred(),
        };
        let max_work =
            if context.corpus[id].is_sample { EXPLORED_SAMPLE_WORK } else { EXPLORED_WORK };
        let max_work = max_work.min(context.corpus[id].known_work());
        let queries = self.explorer.queries;
        let candidates =
            self.explorer.explore(&mut context.executor.focused, case, max_work, targets);
        context.records.queries += self.explorer.queries - queries;
        // The candidates of a slow seed wait for its turns.
        let deadline = Deadline::after(INSTRUCTION_COST.of(20 * BATCH_WORK as usize));
        let mut waiting = VecDeque::new();
        for candidate in candidates {
            if let Some(values) = &mut context.values {
                candidate.parts().for_each(|part| values.note_dependence(part));
            }
            if candidate.extends_match && self.partial_matches.len() < MAX_WAITING {
                self.partial_matches.push((candidate.apply(case).into(), id));
            }
            let probe = if Rc::ptr_eq(case, &context.corpus[id].case) {
                Probe::Bytes(candidate)
            } else {
                Probe::Case(candidate.apply(case).into())
            };
            if deadline.is_over() || context.corpus[id].work > SLOW_WORK {
                waiting.push_back(probe);
            } else {
                context.try_probe(probe, id);
            }
        }
        // They are better aimed than the other probes.
        waiting.append(&mut context.corpus[id].probes);
        context.corpus[id].probes = waiting;
    }
}
