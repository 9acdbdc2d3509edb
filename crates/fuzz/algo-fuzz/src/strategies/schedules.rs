// SPDX-License-Identifier: Apache-2.0
//! Runs the kept test cases under other schedules.
//!
//! A test case with threads gets [further switches](crate::mutation::switches). A signal is sent once
//! for each handler and each call of the library.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use concrete_libc::{ArrivalSite, Process};
use rustc_hash::FxHashSet;
use steps::Stopwatch;
use test_case::{Arrival, TestCase};

use crate::context::{Context, Listener, Origin};
use crate::executor::{MUTANT_FACTOR, MUTANT_WORK, SHORTEST_WORK, run};
use crate::mutation::switches::SwitchPoints;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Other schedules get one in this many steps of a campaign that has other work.
const SHARE: u32 = 12;
/// The number of schedules that a test case gets for each operation that synchronises.
const SCHEDULES_PER_OPERATION: usize = 16;

pub(super) struct Schedules {
    share: Share,
    agenda: Rc<RefCell<Agenda>>,
}

impl Schedules {
    pub(super) fn new(context: &mut Context) -> Self {
        Self { share: Share::one_in(SHARE), agenda: context.subscribe(Agenda::default()) }
    }

    /// Runs one test case under another schedule. Returns whether there was one left.
    fn try_schedule(&mut self, context: &mut Context) -> bool {
        let next = self.agenda.borrow_mut().queue.pop_front();
        let Some((case, work, variation)) = next else { return false };
        let watch = Stopwatch::start();
        let is_signalled = matches!(variation, Variation::Signal(_));
        let mutant = Rc::new(match variation {
            Variation::Signal(arrival) => {
                let mut mutant = TestCase::clone(&case);
                mutant.schedule.arrival = Some(arrival);
                mutant
            }
            Variation::Switches { points, remaining } => {
                let mutant = points.mutate(&case, &mut context.random);
                if remaining > 1 {
                    let rest = Variation::Switches { points, remaining: remaining - 1 };
                    self.agenda.borrow_mut().queue.push_back((case, work, rest));
                }
                mutant
            }
        });
        // Only this process looks for races. Any schedule changes how often blocks are entered, so
        // only a new block makes it worth keeping.
        let max_work = if context.executor.is_modelled {
            work + SHORTEST_WORK
        } else {
            MUTANT_FACTOR * work + MUTANT_WORK
        };
        run(&mut context.executor.complete, &mutant, max_work);
        context.executor.runs += 1;
        let machine = context.executor.complete.machine();
        if is_signalled {
            self.agenda.borrow_mut().add_switches(&mutant, &context.executor.complete);
        }
        if machine.failures().iter().any(|failure| context.findings.is_new(failure, &mutant))
            || context.guidance.has_new_block(machine.counts())
        {
            let work =
                if context.executor.is_modelled { context.executor.complete.work() } else { work };
            context.examine(mutant, max_work, Origin::Mutant { work });
        }
        self.share.charge(watch.elapsed());
        true
    }
}

impl Strategy for Schedules {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.share.is_due(context.steps) && self.try_schedule(context)
    }

    fn take_spare_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.try_schedule(context)
    }
}

/// The schedules that a test case has yet to get.
enum Variation {
    Signal(Arrival),
    Switches { points: SwitchPoints, remaining: usize },
}

/// The runs that are planned.
#[derive(Default)]
struct Agenda {
    /// Test cases with the work of their runs. They take turns, and a new one comes first.
    queue: VecDeque<(Rc<TestCase>, u64, Variation)>,
    signalled: FxHashSet<ArrivalSite>,
}

impl Agenda {
    fn add_switches(&mut self, case: &Rc<TestCase>, process: &Process) {
        if let Some(points) = SwitchPoints::of(process.machine()) {
            let remaining = SCHEDULES_PER_OPERATION * points.synchronisations.len();
            let variation = Variation::Switches { points, remaining };
            self.queue.push_front((Rc::clone(case), process.work_from_start(), variation));
        }
    }
}

impl Listener for Agenda {
    /// Plans other schedules for `case`, which `process` has just run.
    fn on_seed(&mut self, case: &Rc<TestCase>, process: &Process) {
        let entry = |variation| (Rc::clone(case), process.work_from_start(), variation);
        for (&site, arrival) in &process.observations().possible_arrivals {
            if self.signalled.insert(site) {
                self.queue.push_back(entry(Variation::Signal(arrival.clone())));
            }
        }
        self.add_switches(case, process);
    }
}
