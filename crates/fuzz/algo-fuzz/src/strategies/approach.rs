// SPDX-License-Identifier: Apache-2.0
//! Climbs towards open checks and uncovered branches, by changes of nondeterministic values that
//! reduce their [margins](crate::margins).

use std::cell::RefCell;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa_vm::Pc;
use indexmap::IndexMap;
use rustc_hash::FxHashMap;
use steps::{Deadline, Stopwatch};
use test_case::TestCase;

use crate::context::{Context, TURN_WORK};
use crate::corpus::SeedId;
use crate::margins::{Margin, Margins};
use crate::scheduler::Strategy;
use crate::share::Share;

/// Reducing margins gets one in this many steps.
const SHARE: u32 = 5;

/// The test case that comes closest to one goal.
struct Approach {
    margin: Margin,
    case: Rc<TestCase>,
    /// The seed from which the test case descends.
    seed: SeedId,
    /// The turns since the margin last shrank.
    turns: u32,
}

pub(super) struct Approaches {
    share: Share,
    approaches: IndexMap<Pc, Approach>,
}

impl Strategy for Approaches {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if !self.share.is_due(context.steps) {
            return false;
        }
        let Some(seed) = context.corpus.next(TURN_WORK) else { return false };
        let watch = Stopwatch::start();
        self.approach(context, seed);
        self.share.charge(watch.elapsed());
        true
    }

    fn forget_instructions(&mut self) {
        self.approaches.clear();
    }
}

impl Approaches {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE), approaches: IndexMap::new() }
    }

    /// Measures the margins of a seed, and then climbs towards the goal that has waited longest.
    fn approach(&mut self, context: &mut Context, seed: SeedId) {
        let is_covered = context.guidance.is_covered.clone();
        let is_missed = |margin: Margin| margin.missed.is_none_or(|it| !is_covered[it.index()]);
        self.approaches.retain(|_, approach| is_missed(approach.margin));
        let (is_open, least) = (context.guidance.is_open(), FxHashMap::default());
        let margins = Rc::new(RefCell::new(Margins { is_open, is_covered, only: None, least }));
        self.measure(context, Rc::clone(&context.corpus[seed].case), seed, &margins);

        let approaches = self.approaches.iter_mut();
        let Some((&goal, approach)) = approaches.min_by_key(|(_, it)| it.turns) else { return };
        approach.turns += 1;
        margins.borrow_mut().only = Some(goal);
        let deadline = Deadline::after(INSTRUCTION_COST.of(4 * TURN_WORK as usize));
        while !deadline.is_over() && context.findings.pending.is_empty() {
            let Approach { case, seed, .. } = &self.approaches[&goal];
            let (case, seed) = (Rc::clone(case), *seed);
            let (mutant, _) = context.vary(&case, seed);
            self.measure(context, mutant.into(), seed, &margins);
        }
    }

    /// Runs a descendant of a seed, and keeps it for each goal to which it comes closest. A tie
    /// counts while climbing, so that changes can accumulate which are useless one by one.
    fn measure(
        &mut self,
        context: &mut Context,
        case: Rc<TestCase>,
        seed: SeedId,
        margins: &Rc<RefCell<Margins>>,
    ) {
        let max_work = context.mutant_work(&case, seed);
        context.try_within(case, max_work, Some(margins.clone()));
        let (case, margins) = (context.executor.latest_case(), &mut *margins.borrow_mut());
        for (goal, margin) in margins.least.drain() {
            let new = Approach { margin, case: Rc::clone(&case), seed, turns: 0 };
            match self.approaches.get_mut(&goal) {
                Some(known) if known.margin.distance < margin.distance => {}
                Some(known) if known.margin.distance == margin.distance => {
                    if margins.only.is_some() {
                        known.case = new.case;
                    }
                }
                _ => drop(self.approaches.insert(goal, new)),
            }
        }
    }
}
