// SPDX-License-Identifier: Apache-2.0
//! Preempts threads systematically, in the modelled world.
//!
//! A thread is preempted once at each new switch point, and many threads are gathered at each place.

use std::cell::RefCell;
use std::rc::Rc;

use cfa_vm::{Instruction, Observer, Pc, Step, ThreadEvent};
use rustc_hash::FxHashSet;
use steps::Stopwatch;
use test_case::{Switch, TestCase};

use crate::context::{Context, Listener};
use crate::executor::{Executor, SHORTEST_WORK, run_traced};
use crate::scheduler::Strategy;
use crate::share::Share;

/// Preemptions get one in this many steps of the campaign.
const SHARE: u32 = 4;
/// The number of threads that each get to run at a new switch point.
const PREEMPTING_THREADS: u8 = 3;
/// The most threads that are gathered at one place.
const MAX_GATHERED: usize = 32;

pub(super) struct Preemptions {
    share: Share,
    agenda: Rc<RefCell<Agenda>>,
}

impl Preemptions {
    pub(super) fn new(context: &mut Context) -> Self {
        Self { share: Share::one_in(SHARE), agenda: context.subscribe(Agenda::default()) }
    }
}

impl Strategy for Preemptions {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if !self.share.is_due(context.steps) {
            return false;
        }
        let watch = Stopwatch::start();
        let preemption = self.agenda.borrow_mut().preemptions.pop();
        if let Some((case, work, switch)) = preemption {
            let mut mutant = TestCase::clone(&case);
            mutant.schedule.switches.retain(|it| it.point < switch.point);
            mutant.schedule.switches.push(switch);
            context.try_within(mutant.into(), work + SHORTEST_WORK, None);
        } else {
            let gathering = self.agenda.borrow_mut().gatherings.pop();
            let Some((case, work, operation)) = gathering else { return false };
            gather(context, &case, work, operation);
        }
        self.share.charge(watch.elapsed());
        true
    }
}

/// Stops one thread after the other before an `operation`. A cycle of many locks needs that, and so
/// does a section that admits too many threads.
fn gather(context: &mut Context, case: &TestCase, work: u64, operation: Pc) {
    let (mut mutant, mut last) = (case.clone(), 0);
    mutant.schedule.switches.clear();
    for _ in 0..=MAX_GATHERED {
        let visits = Rc::new(RefCell::new(Visits::default()));
        context.try_within(mutant.clone().into(), 2 * work + SHORTEST_WORK, Some(visits.clone()));
        let mut points = visits.take().points.into_iter();
        let Some((_, point)) = points.find(|&(pc, at)| pc == operation && at > last) else {
            break;
        };
        mutant.schedule.switches.push(Switch { point, choice: 0 });
        last = point;
    }
}

/// The runs that are planned.
#[derive(Default)]
struct Agenda {
    new_points: Rc<RefCell<NewSwitchPoints>>,
    /// Test cases, each with its work and a switch that it has yet to get. The next one is last.
    preemptions: Vec<(Rc<TestCase>, u64, Switch)>,
    /// Test cases, each with its work and the operation at which its threads are to be stopped.
    gatherings: Vec<(Rc<TestCase>, u64, Pc)>,
    gathered_at: FxHashSet<Pc>,
}

impl Listener for Agenda {
    /// Plans preemptions at the new switch points of a run that has started threads.
    fn on_new_block(&mut self, case: &Rc<TestCase>, work: u64, executor: &mut Executor) {
        let Self { new_points, preemptions, gatherings, gathered_at } = self;
        let process = &mut executor.complete;
        if !process.machine().has_started_threads() {
            return;
        }
        let Some(&start) = process.machine().synchronisations().first() else { return };
        new_points.borrow_mut().start = start;
        run_traced(process, case, new_points.clone(), work);
        for point in new_points.borrow_mut().found.drain(..) {
            for choice in 0..PREEMPTING_THREADS {
                preemptions.push((Rc::clone(case), work, Switch { point, choice }));
            }
        }
        let visits = Rc::new(RefCell::new(Visits::default()));
        run_traced(process, case, visits.clone(), work);
        let Visits { points, started_threads, .. } = visits.take();
        if started_threads > PREEMPTING_THREADS.into() {
            let new = points.iter().filter(|&&(pc, point)| point > start && gathered_at.insert(pc));
            gatherings.extend(new.map(|&(pc, _)| (Rc::clone(case), work, pc)));
        }
    }
}

/// Finds the switch points of a run whose instructions no run has executed beside other threads.
#[derive(Default)]
struct NewSwitchPoints {
    known: FxHashSet<Pc>,
    /// The switch point at which the run starts its first thread.
    start: u64,
    found: Vec<u64>,
}

impl Observer for NewSwitchPoints {
    fn step(&mut self, step: &Step<'_>) {
        let point = step.switch_points + 1;
        if matches!(
            step.instruction,
            Instruction::SwitchPoint { .. } | Instruction::Primitive { .. }
        ) && point >= self.start
            && step.code.is_in_program(step.pc)
            && self.known.insert(step.pc)
        {
            self.found.push(point);
        }
    }
}

/// Lists the first switch point of each operation of the program, which may lie in a model.
#[derive(Default)]
struct Visits {
    operation: Option<Pc>,
    points: Vec<(Pc, u64)>,
    started_threads: usize,
}

impl Observer for Visits {
    fn step(&mut self, step: &Step<'_>) {
        if step.code.is_in_program(step.pc) {
            self.operation = Some(step.pc);
        }
        if let Instruction::SwitchPoint { .. } | Instruction::Primitive { .. } = step.instruction {
            self.points.extend(self.operation.take().map(|pc| (pc, step.switch_points + 1)));
        }
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        self.started_threads += usize::from(matches!(event, ThreadEvent::Spawn(_)));
    }
}
