// SPDX-License-Identifier: Apache-2.0
//! Runs the kept test cases under other schedules.
//!
//! Most bugs of threads need few preemptions, near the operations that synchronise (Musuvathi and
//! Qadeer, 2007). So a mutant gets one to three further switches, mostly there. In the modelled world,
//! a thread is also preempted once at each new switch point, and many threads are gathered at each place. A signal is sent once
//! for each handler and each call of the library.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa_vm::{Instruction, Machine, Observer, Pc, Step, ThreadEvent};
use concrete_libc::ArrivalSite;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashSet;
use steps::{Deadline, Steps, Stopwatch};
use test_case::{Arrival, Switch, TestCase};

use super::{
    Campaign, MUTANT_FACTOR, MUTANT_WORK, Origin, SHORT_MINIMISATION_STEPS, SHORTEST_WORK, run,
    run_traced, symptom,
};
use crate::report::{Finding, ScheduleNeed};

/// Other schedules get one in this many steps of a campaign that has other work.
const SHARE: u32 = 12;
/// The number of schedules that a test case gets for each operation that synchronises.
const SCHEDULES_PER_OPERATION: usize = 16;
/// The most switches that one mutation adds.
const MAX_NEW_SWITCHES: usize = 3;
/// A switch is near an operation if fewer switch points lie in between.
const NEAR: u64 = 8;
/// The number of threads that each get to run at a new switch point, and the share of that in the steps.
const PREEMPTING_THREADS: u8 = 3;
const PREEMPTION_SHARE: u32 = 4;
/// The most threads that are gathered at one place.
const MAX_GATHERED: usize = 32;
/// The most switches of a random schedule.
const MAX_RANDOM_SWITCHES: usize = 1024;
/// The longest turn of a schedule in which the threads take equal turns, in switch points.
const MAX_PERIOD: u64 = 8;
/// The number of schedules under which a finding is tried, to see whether it needs its own.
const TRIALS: usize = 32;

/// The switch points of a run that has started threads.
struct SwitchPoints {
    synchronisations: Vec<u64>,
    last: u64,
}

impl SwitchPoints {
    fn of(machine: &Machine) -> Option<Self> {
        let synchronisations = machine.synchronisations().to_vec();
        let last = machine.switch_points().max(*synchronisations.first()?);
        Some(Self { synchronisations, last })
    }

    /// A copy of `case` with further switches, and perhaps without some of its own.
    fn mutate(&self, case: &TestCase, random: &mut Pcg64Mcg) -> TestCase {
        let mut mutant = case.clone();
        let switches = &mut mutant.schedule.switches;
        switches.retain(|_| random.random_ratio(7, 8));
        let mut point = self.synchronisations[0];
        for _ in 0..random.random_range(1..=MAX_NEW_SWITCHES) {
            let operation = *self.synchronisations.choose(random).expect("a thread was started");
            point = match random.random_range(0..4) {
                0 => operation,
                1 => operation + random.random_range(0..NEAR),
                // The previous switch may lead to points that the run did not have.
                2 => point + random.random_range(0..4 * NEAR),
                _ => random.random_range(self.synchronisations[0]..=self.last),
            };
            switches.push(Switch { point, choice: random.random() });
        }
        switches.sort_unstable();
        mutant
    }

    /// Switches all over a run. No one density finds all bugs, so each schedule draws its own
    /// (Groce, Zhang, Eide, Chen and Regehr, *Swarm Testing*, 2012).
    fn random_switches(&self, random: &mut Pcg64Mcg) -> Vec<Switch> {
        let (mut point, mut switches) = (self.synchronisations[0], Vec::new());
        let longest_turn = 2 << random.random_range(0..=(self.last - point + 1).ilog2());
        let period = random.random_ratio(1, 8).then_some(random.random_range(1..=MAX_PERIOD));
        // This run may be longer.
        while point < 2 * self.last && switches.len() < MAX_RANDOM_SWITCHES {
            let (length, choice) = match period {
                Some(period) if !switches.is_empty() => (period, 0),
                _ => (random.random_range(1..=longest_turn), random.random()),
            };
            point += length;
            switches.push(Switch { point: point - 1, choice });
        }
        switches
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

/// The schedules that a test case has yet to get.
enum Variation {
    Signal(Arrival),
    Switches { points: SwitchPoints, remaining: usize },
}

/// The state of the search for schedules.
#[derive(Default)]
pub(super) struct Schedules {
    /// Test cases with the work of their runs. They take turns, and a new one comes first.
    queue: VecDeque<(Rc<TestCase>, u64, Variation)>,
    signalled: FxHashSet<ArrivalSite>,
    new_points: Rc<RefCell<NewSwitchPoints>>,
    /// Test cases, each with its work and a switch that it has yet to get. The next one is last.
    preemptions: Vec<(Rc<TestCase>, u64, Switch)>,
    /// Test cases, each with its work and the operation at which its threads are to be stopped.
    gatherings: Vec<(Rc<TestCase>, u64, Pc)>,
    gathered_at: FxHashSet<Pc>,
    preemption_steps: Steps,
    steps: Steps,
}

impl Schedules {
    /// Plans other schedules for `case`, which `process` has just run.
    pub(super) fn add(&mut self, case: &Rc<TestCase>, process: &concrete_libc::Process) {
        let entry = |variation| (Rc::clone(case), process.work_from_start(), variation);
        for (&site, arrival) in &process.observations().possible_arrivals {
            if self.signalled.insert(site) {
                self.queue.push_back(entry(Variation::Signal(arrival.clone())));
            }
        }
        self.add_switches(case, process);
    }

    fn add_switches(&mut self, case: &Rc<TestCase>, process: &concrete_libc::Process) {
        if let Some(points) = SwitchPoints::of(process.machine()) {
            let remaining = SCHEDULES_PER_OPERATION * points.synchronisations.len();
            let variation = Variation::Switches { points, remaining };
            self.queue.push_front((Rc::clone(case), process.work_from_start(), variation));
        }
    }

    /// Whether the search has had less than its share of the campaign's `steps`.
    pub(super) fn is_due(&self, steps: Steps) -> bool {
        self.steps * SHARE < steps
    }
}

impl Campaign {
    /// Plans preemptions at the new switch points of `case`, which has just run and started threads.
    pub(super) fn plan_preemptions(&mut self, case: &Rc<TestCase>, work: u64) {
        let Schedules { new_points, preemptions, gatherings, gathered_at, .. } =
            &mut self.schedules;
        let Some(&start) = self.complete.machine().synchronisations().first() else { return };
        new_points.borrow_mut().start = start;
        run_traced(&mut self.complete, case, new_points.clone(), work);
        for point in new_points.borrow_mut().found.drain(..) {
            for choice in 0..PREEMPTING_THREADS {
                preemptions.push((Rc::clone(case), work, Switch { point, choice }));
            }
        }
        let visits = Rc::new(RefCell::new(Visits::default()));
        run_traced(&mut self.complete, case, visits.clone(), work);
        let Visits { points, started_threads, .. } = visits.take();
        if started_threads > PREEMPTING_THREADS.into() {
            let new = points.iter().filter(|&&(pc, point)| point > start && gathered_at.insert(pc));
            gatherings.extend(new.map(|&(pc, _)| (Rc::clone(case), work, pc)));
        }
    }

    /// Stops one thread after the other before an `operation`. A cycle of many locks needs that, and so
    /// does a section that admits too many threads.
    fn gather(&mut self, case: &TestCase, work: u64, operation: Pc) {
        let (mut mutant, mut last) = (case.clone(), 0);
        mutant.schedule.switches.clear();
        for _ in 0..=MAX_GATHERED {
            let visits = Rc::new(RefCell::new(Visits::default()));
            self.try_within(mutant.clone().into(), 2 * work + SHORTEST_WORK, Some(visits.clone()));
            let mut points = visits.take().points.into_iter();
            let Some((_, point)) = points.find(|&(pc, at)| pc == operation && at > last) else {
                break;
            };
            mutant.schedule.switches.push(Switch { point, choice: 0 });
            last = point;
        }
    }

    /// Runs a test case with a planned preemption, if one is due. Returns whether it has.
    pub(super) fn try_preemption(&mut self) -> bool {
        let is_due = self.schedules.preemption_steps * PREEMPTION_SHARE < self.steps;
        let watch = Stopwatch::start();
        if let Some((case, work, switch)) = self.schedules.preemptions.pop_if(|_| is_due) {
            let mut mutant = TestCase::clone(&case);
            mutant.schedule.switches.retain(|it| it.point < switch.point);
            mutant.schedule.switches.push(switch);
            self.try_within(mutant.into(), work + SHORTEST_WORK, None);
        } else if let Some((case, work, operation)) = self.schedules.gatherings.pop_if(|_| is_due) {
            self.gather(&case, work, operation);
        } else {
            return false;
        }
        self.schedules.preemption_steps += watch.elapsed();
        true
    }

    /// A copy of `case` with another schedule, if the latest mutant has started threads.
    pub(super) fn reschedule(&mut self, case: &TestCase) -> Option<TestCase> {
        let points = SwitchPoints::of(self.focused.machine())?;
        let mut mutant = points.mutate(case, &mut self.random);
        if self.random.random() {
            mutant.schedule.switches = points.random_switches(&mut self.random);
        }
        Some(mutant)
    }

    /// Runs one test case under another schedule. Returns whether there was one left.
    pub(super) fn try_schedule(&mut self) -> bool {
        let Some((case, work, variation)) = self.schedules.queue.pop_front() else { return false };
        let watch = Stopwatch::start();
        let is_signalled = matches!(variation, Variation::Signal(_));
        let mutant = Rc::new(match variation {
            Variation::Signal(arrival) => {
                let mut mutant = TestCase::clone(&case);
                mutant.schedule.arrival = Some(arrival);
                mutant
            }
            Variation::Switches { points, remaining } => {
                let mutant = points.mutate(&case, &mut self.random);
                if remaining > 1 {
                    let rest = Variation::Switches { points, remaining: remaining - 1 };
                    self.schedules.queue.push_back((case, work, rest));
                }
                mutant
            }
        });
        // Only this process looks for races. Any schedule changes how often blocks are entered, so
        // only a new block makes it worth keeping.
        let max_work = if self.is_modelled {
            work + SHORTEST_WORK
        } else {
            MUTANT_FACTOR * work + MUTANT_WORK
        };
        run(&mut self.complete, &mutant, max_work);
        self.runs += 1;
        let machine = self.complete.machine();
        if is_signalled {
            self.schedules.add_switches(&mutant, &self.complete);
        }
        if machine.failures().iter().any(|failure| self.is_new(failure, &mutant))
            || self.guidance.has_new_block(machine.counts())
        {
            let work = if self.is_modelled { self.complete.work() } else { work };
            self.examine(mutant, max_work, Origin::Mutant { work });
        }
        self.schedules.steps += watch.elapsed();
        true
    }

    /// Finds out whether a minimised `finding`, whose run takes at most `work`, needs its schedule.
    pub(super) fn schedule_need(&mut self, finding: &Finding, work: u64) -> ScheduleNeed {
        if finding.failure.turns.is_empty() {
            return ScheduleNeed::NoThreads;
        }
        if INSTRUCTION_COST.of(work as usize) > SHORT_MINIMISATION_STEPS {
            return ScheduleNeed::Unknown;
        }
        if !finding.case.schedule.switches.is_empty() {
            return ScheduleNeed::Particular;
        }
        let max_work = MUTANT_FACTOR * work + MUTANT_WORK;
        let deadline = Deadline::after(SHORT_MINIMISATION_STEPS * 4);
        run(&mut self.complete, &finding.case.clone().into(), max_work);
        let Some(points) = SwitchPoints::of(self.complete.machine()) else {
            return ScheduleNeed::Unknown;
        };
        let mut tried = 1;
        while tried < TRIALS && !deadline.is_over() {
            let mutant = points.mutate(&finding.case, &mut self.random);
            run(&mut self.complete, &mutant.into(), max_work);
            let failures = self.complete.machine().failures();
            let counterparts = Vec::from_iter(failures.iter().flat_map(|it| it.counterparts()));
            if !failures
                .iter()
                .chain(&counterparts)
                .any(|it| symptom(it) == symptom(&finding.failure))
            {
                return ScheduleNeed::Particular;
            }
            tried += 1;
        }
        ScheduleNeed::Independent { tried }
    }
}
