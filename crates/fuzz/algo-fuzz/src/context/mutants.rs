// SPDX-License-Identifier: Apache-2.0
//! Makes and runs mutants, on the code without the guards that are proved.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa_vm::{Code, Resource, SharedObserver};
use concrete_libc::Ending;
use rand::prelude::*;
use steps::{Deadline, Stopwatch};
use test_case::{OldBehaviour, StreamId, TestCase};

use super::{BATCH_WORK, Context, Origin};
use crate::corpus::{Novelty, Seed, SeedId, StartUp, cost};
use crate::edits::Probe;
use crate::executor::{
    FIRST_WORK, LONG_WORK, MAX_CHARGED_BYTES, MUTANT_FACTOR, MUTANT_READS_AT_END, MUTANT_WORK,
    MUTANT_WORK_PER_BYTE, RUN_WORK, SHORTEST_WORK, charge_rest, run, run_traced,
};
use crate::findings::FailedRun;
use crate::mutation::Mutator;
use crate::mutation::switches::SwitchPoints;

/// Running mutants again with a higher instruction limit gets one in this many steps.
pub(super) const RETRY_SHARE: u32 = 8;
/// The mutants whose size makes a fuzz target repeat its start-up get one in this many steps.
pub(super) const OTHER_SIZES_SHARE: u32 = 8;
/// With threads, one in so many mutants has another schedule.
const SCHEDULE_SHARE: u32 = 3;
/// A run with so many activations and local objects may be on its way to an overflow of the stack.
const DEEP_STACK: usize = 200;

impl Context {
    /// Takes a snapshot of the run of the seed `id`, so that mutants of its input and files can
    /// skip the start-up of the program.
    pub(crate) fn take_snapshot(&mut self, id: SeedId) {
        let seed = &self.corpus[id];
        if let Some(calls) =
            seed.requests.calls_before_contents.filter(|_| seed.start_up != StartUp::Short)
        {
            let watch = Stopwatch::start();
            let has_snapshot = self.executor.focused.prepare(&seed.case, calls, seed.work);
            charge_rest(self.executor.focused.work(), watch);
            if !has_snapshot {
                self.corpus[id].start_up = StartUp::Short;
            } else if self.executor.focused.has_long_start() {
                self.corpus[id].start_up = StartUp::Long;
            }
        }
    }

    /// Runs a targeted change of the seed `id`.
    pub(crate) fn try_probe(&mut self, probe: Probe, id: SeedId) {
        if probe.changes_contents() {
            self.take_snapshot(id);
        }
        self.try_and_repair(probe.apply(&self.corpus[id].case), id);
    }

    /// Runs one batch of mutants of a seed.
    pub(crate) fn try_random_mutants(
        &mut self,
        id: SeedId,
        change: fn(&mut Mutator<'_>) -> TestCase,
    ) {
        let deadline = Deadline::after(INSTRUCTION_COST.of(BATCH_WORK as usize));
        while !deadline.is_over() {
            let other = self.corpus.at(self.random.random_range(0..self.corpus.len()));
            let (dictionary, seed) = (&self.dictionary, &self.corpus[id]);
            let mutant = change(&mut Mutator { random: &mut self.random, dictionary, seed, other });
            self.try_and_repair(mutant, id);
        }
    }

    /// A mutant of `case`, which descends from a seed, and the stream that is changed. Without such a
    /// stream, the schedule changes, or the generator is told to change values during the run.
    /// Requires that the program [has choices](Self::has_choices).
    pub(crate) fn vary(&mut self, case: &TestCase, id: SeedId) -> (TestCase, Option<StreamId>) {
        if self.executor.focused.machine().has_started_threads()
            && (case.streams.is_empty() || self.random.random_ratio(1, SCHEDULE_SHARE))
            && let Some(mutant) = self.reschedule(case)
        {
            return (mutant, None);
        }
        let values = self.values.as_mut().expect("the program chooses values");
        values.mutate(case, id, &self.corpus, &self.dictionary, &mut self.random)
    }

    /// A copy of `case` with another schedule, if the latest mutant has started threads.
    pub(crate) fn reschedule(&mut self, case: &TestCase) -> Option<TestCase> {
        let points = SwitchPoints::of(self.executor.focused.machine())?;
        let mut mutant = points.mutate(case, &mut self.random);
        if self.random.random() {
            mutant.schedule.switches = points.random_switches(&mut self.random);
        }
        Some(mutant)
    }

    /// Runs a mutant of the seed `id`, and keeps it if it does anything new.
    pub(crate) fn try_mutant(&mut self, case: Rc<TestCase>, id: SeedId) {
        if self.is_affordable(&case) {
            let max_work = self.mutant_work(&case, id);
            self.try_within(case, max_work, None);
        }
    }

    /// Whether a mutant is to run. Those that lose the snapshot of a fuzz target by their size have a share.
    pub(super) fn is_affordable(&mut self, case: &TestCase) -> bool {
        let Some(work) = self.executor.focused.work_lost_by(case) else { return true };
        if self.other_sizes.is_exceeded(self.steps) {
            steps::charge(INSTRUCTION_COST, RUN_WORK as usize);
            return false;
        }
        self.other_sizes.charge(INSTRUCTION_COST.of(work as usize));
        true
    }

    /// The instruction limit for a mutant of the seed `id`.
    pub(crate) fn mutant_work(&self, case: &TestCase, id: SeedId) -> u64 {
        let Seed { work, is_cut_off, .. } = self.corpus[id];
        if is_cut_off {
            return work;
        } else if work > LONG_WORK && self.findings.regressions.is_some() {
            // A comparison has no time for many long runs. The search from states gets to a late change.
            return MUTANT_WORK * 5;
        }
        let allowance = if self.has_choices() { SHORTEST_WORK } else { MUTANT_WORK };
        MUTANT_FACTOR * work + allowance + MUTANT_WORK_PER_BYTE * case.size() as u64
    }

    /// Runs `case` for at most `max_work` instructions, with generated values where it has none, and
    /// keeps it if it does anything new.
    pub(crate) fn try_within(
        &mut self,
        case: Rc<TestCase>,
        max_work: u64,
        observer: Option<SharedObserver>,
    ) -> Ending {
        steps::charge(INSTRUCTION_COST, case.size().min(MAX_CHARGED_BYTES) / 4);
        let values = self.values.as_ref().map(|values| Rc::clone(&values.generator));
        self.executor.focused.set_generator(values.clone().map(|values| values as _));
        self.executor
            .focused
            .limit_reads_at_end(self.executor.spins_without_input.then_some(MUTANT_READS_AT_END));
        let ending = match observer {
            Some(observer) => run_traced(&mut self.executor.focused, &case, observer, max_work),
            None => run(&mut self.executor.focused, &case, max_work),
        };
        self.executor.focused.set_generator(None);
        values.iter().for_each(|values| values.borrow_mut().end_run());
        let (has_choices, size) = (values.is_some(), self.executor.focused.completed_size());
        self.executor.runs += 1;
        let is_regression = self.is_regression_of_inherited_failure(&case);
        let machine = self.executor.focused.machine();
        let work_before_spinning = self
            .executor
            .focused
            .work_before_spinning(&ending)
            .filter(|_| self.executor.spins_without_input);
        if matches!(ending, Ending::Exhausted(Resource::Work, _))
            && machine.stack_depth() >= DEEP_STACK
            && let (_, Some(top)) = machine.deepest()
        {
            self.deep_mutant =
                Some((self.executor.focused.completed_case(), machine.code().span(top)));
        }
        // The first valid input may take far longer than its seed, which the program has rejected.
        if matches!(ending, Ending::Exhausted(Resource::Work, _))
            && max_work < FIRST_WORK
            && !has_choices
            && work_before_spinning.is_none()
            && self.retries.is_due(self.steps)
            && self.guidance.has_new_block(machine.counts())
        {
            let watch = Stopwatch::start();
            self.examine(case, FIRST_WORK, Origin::LongMutant);
            self.retries.charge(watch.elapsed());
            return ending;
        }
        let is_interesting = match ending {
            _ if is_regression => true,
            _ if machine.failures().iter().any(|failure| self.findings.is_new(failure, &case)) => {
                true
            }
            // A run with a failing call is no seed, but it reaches lines.
            _ if case.failure.is_some() => {
                self.guidance.cover(machine.counts());
                false
            }
            Ending::Exhausted(..) if let Some(work) = work_before_spinning => {
                self.corpus.observe(machine.counts(), cost(work, size)) > Novelty::None
            }
            Ending::Failed | Ending::Exhausted(..) if !has_choices => false,
            // Tasks never end, so the counts of a long run only show its length.
            Ending::Exhausted(..)
                if machine.has_started_threads() && max_work > SHORTEST_WORK + RUN_WORK =>
            {
                self.guidance.has_new_block(machine.counts())
            }
            _ => {
                let cost = cost(self.executor.focused.work_from_start(), size);
                self.corpus.observe(machine.counts(), cost) > Novelty::None
            }
        };
        if let Ending::Unsupported(what, span) = ending.clone()
            && !(has_choices && *what == *Code::DEAD_END)
        {
            *self.records.obstacles.entry((what, span)).or_default() += 1;
        }
        if is_interesting {
            let work = work_before_spinning.unwrap_or(self.executor.focused.work_from_start());
            // All guards take more work. The modelled world has only those that are needed.
            let max_work = if self.executor.is_modelled { work } else { 3 * work + MUTANT_WORK };
            if let Some((start, calls)) = self.executor.focused.long_start() {
                let watch = Stopwatch::start();
                self.executor.complete.prepare(start, calls, max_work);
                charge_rest(self.executor.complete.work(), watch);
            }
            self.examine(self.executor.focused.completed_case(), max_work, Origin::Mutant { work });
        }
        ending
    }

    /// Whether the latest mutant, `case`, has a failure that both versions have on other inputs, and passes in the
    /// old version.
    fn is_regression_of_inherited_failure(&mut self, case: &Rc<TestCase>) -> bool {
        let (machine, watch) = (self.executor.focused.machine(), Stopwatch::start());
        if let Some(regressions) = &mut self.findings.regressions
            && let Some(failure) = machine.failures().last()
            && regressions.is_inherited(failure)
            && regressions.is_due(self.steps)
            && !case.is_disturbed()
            && self.guidance.relevance(machine.counts()).reaches_change()
        {
            let work = self.executor.focused.work_from_start();
            let behaviour = regressions.replay(
                &self.executor.limits,
                FailedRun {
                    case,
                    failure,
                    failed_call: None,
                    work,
                    end: machine.span(),
                    choices: None,
                },
            );
            regressions.charge(watch);
            return behaviour == OldBehaviour::Passes;
        }
        false
    }
}
