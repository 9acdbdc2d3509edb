// SPDX-License-Identifier: Apache-2.0
//! The portfolio: runs stages in time slices until their checks are settled.
//!
//! Each stage is a [coroutine], and [policy] decides which one runs next. Time slices are counted in
//! steps, so the order of all events is the same in each run.
//!
//! A stage has its own copy of the [`Facts`], which it exchanges with those of the portfolio at the end
//! of each of its quanta. Its next quantum thus depends on nothing that happens later, and a spare core
//! can run that quantum *ahead* of its turn. The result is looked at only when the turn has come, so the
//! number of cores changes the wall time and nothing else.
//!
//! A violation drops the targets of its check: incremental engines go on, and each other stage starts
//! again at its next turn. The stages end with the portfolio, except for the [resident] one and the
//! [fallback].

mod coroutine;
mod fallback;
mod policy;
mod possible;
mod problem;
mod resident;
mod worker;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use algo_absint::Wanted;
use algo_schedules::MemoryModel;
use cfa::Program;
use cpa_core::{Assurance, Cx, Facts, Invariants, Outcome, Reason, Stop, Verdict};
use steps::Steps;

use self::coroutine::{Coroutine, Event, Quantum};
pub(crate) use self::fallback::Fallback;
use self::policy::Account;
use self::possible::Collected;
pub(crate) use self::problem::Problem;
use self::worker::Worker;
use crate::config::Technique;
use crate::decisions::under_assumptions;
use crate::resources::{memory_used, stack_size, trim_heap};
use crate::schedule::Stage;
use crate::search::Run;
use crate::{Error, SearchReport, StageReport, Work};

/// The percentage of the memory limit above which stages are dropped.
const MEMORY_PRESSURE: u64 = 75;
/// How often the scheduler looks at the limits, and for idle cores.
const TICK: Duration = Duration::from_millis(5);
/// How long a run without a verdict waits at least for the reports of cancelled stages.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);
/// After a violation, the stages get as many steps again as they have had, and at least these,
/// before the program is sliced for the remaining checks.
const SLICING_DELAY: Steps = Steps::mega(250);
/// The slice for the remaining checks replaces the analysed program if the slice has less than this
/// percentage of the program's operations.
const SMALLER_SLICE: usize = 75;

/// Why a portfolio has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ending {
    /// No target is open, all stages have given up, or a limit is reached.
    Finished,
    /// A counterexample of the slice is not a counterexample of the whole program.
    Spurious,
    /// The checks that are still open depend on much less of the program.
    SmallerSlice,
    /// An unsupported construct has turned out to be reachable.
    Obstructed,
}

/// What a proof covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Coverage {
    /// The proof covers only some targets. An unsupported construct may still affect a check that
    /// has no targets.
    Targets,
    /// The proof covers the whole remaining problem, including the checks that have no targets.
    Program,
}

/// The thread and the results of a stage.
#[derive(Default)]
pub(crate) struct Runner {
    stage: Stage,
    /// The thread of the stage, from its first time slice until its last event.
    coroutine: Option<Coroutine>,
    /// The stage's own store of facts, which the scheduler synchronises with the shared store
    /// between quanta.
    facts: Facts,
    /// Whether the stage's engine can drop a violated target and continue without a restart; see
    /// [`cpa_core::Engine::is_incremental`].
    is_incremental: bool,
    /// The growth of the process in bytes while the stage's coroutine ran.
    memory: u64,
    report: StageReport,
    /// Why the scheduler has cancelled the stage, if it has.
    dropped: Option<Stop>,
    /// The program and checks on which the resident stage works, which differ from those of the
    /// current search. `None` for other stages.
    own_problem: Option<Problem>,
}

impl Runner {
    fn new(stage: Stage) -> Self {
        let report = StageReport { name: stage.name.clone(), ..StageReport::default() };
        Self { stage, report, ..Self::default() }
    }

    /// Moves the stage with its thread out of this runner, for use in a later search. The report
    /// stays behind, with an unknown outcome whose reason is `stop`.
    fn take(&mut self, stop: Stop) -> Self {
        let mut taken = std::mem::replace(self, Self::new(self.stage.clone()));
        std::mem::swap(&mut taken.report, &mut self.report);
        self.report.outcome = Some(Outcome::unknown(Reason::Stopped(stop)));
        taken
    }

    fn is_resident(&self) -> bool {
        self.own_problem.is_some()
    }

    /// Whether the stage never runs ahead, since what it has found when it is cut off is reported.
    fn keeps_its_turns(&self) -> bool {
        self.is_resident() || self.stage.config.algorithm == Technique::Schedules
    }

    fn is_busy(&self) -> bool {
        self.coroutine.as_ref().is_some_and(Coroutine::is_busy)
    }

    /// Whether a spare core may start the next quantum of this stage early. The resident stage uses
    /// spare cores itself.
    fn may_run_ahead(&self) -> bool {
        self.stage.takes_turns()
            && !self.keeps_its_turns()
            && self.coroutine.as_ref().is_some_and(|coroutine| !coroutine.has_grant())
    }
}

/// One run of a list of stages, which are identified by their index.
pub(crate) struct Portfolio<'a, 'd> {
    run: &'a mut Run<'d>,
    problem: Problem,
    cores: usize,
    runners: Vec<Runner>,
    accounts: Vec<Account>,
    /// The threads of stages that have ended, until they have freed their memory.
    retired: Vec<JoinHandle<()>>,
    errors: Vec<Error>,
    /// The resident bytes at the last observation.
    memory: u64,
    /// The number of targets that were no longer open when proofs were last collected.
    closed: usize,
    collected: Collected,
    /// Whether the only stage is the [fallback]. Such a portfolio does not end in favour of a
    /// smaller slice.
    is_fallback: bool,
    /// When to slice for the open checks, as the sum of the stages' steps.
    slice_at: Option<Steps>,
    /// The number of passes after which the portfolio ends, if the resident stage runs alone.
    goal: Option<usize>,
    /// Why the portfolio ends; set as soon as no stage is to continue.
    ending: Option<Ending>,
    result: SearchReport,
}

impl<'a, 'd> Portfolio<'a, 'd> {
    pub(crate) fn new(run: &'a mut Run<'d>, problem: Problem, stages: Vec<Stage>) -> Self {
        let accounts = Account::of(&stages);
        let cancelled = Outcome::unknown(Reason::Stopped(Stop::Cancelled));
        Self {
            cores: run.cores(),
            runners: stages.into_iter().map(|stage| run.runner(stage)).collect(),
            run,
            accounts,
            retired: Vec::new(),
            errors: Vec::new(),
            memory: memory_used().unwrap_or(0),
            closed: 0,
            collected: Collected::default(),
            is_fallback: false,
            slice_at: None,
            goal: None,
            ending: None,
            result: SearchReport::new(problem.facts.open(), cancelled),
            problem,
        }
    }

    /// Runs the stages, and records each violation and each proof as it is found.
    pub(crate) fn run(mut self, cx: &Cx) -> Result<(SearchReport, Ending), Error> {
        let scheduled = self.schedule(cx);
        let stop = cx.check().err().unwrap_or(Stop::Cancelled);
        self.suspend_fallback(&stop);
        self.shut_down(&stop);
        self.hand_over(stop);
        scheduled?;
        self.collect_proofs();
        self.collect_possible(cx);
        if self.ending != Some(Ending::Finished) && self.goal.is_none() {
            self.result.outcome = self.unknown(cx);
        }
        let ending = self.ending.unwrap_or(Ending::Finished);
        let reported = self.runners.iter().any(|runner| runner.report.outcome.is_some());
        let started = self.runners.into_iter().zip(self.accounts).filter(|(_, a)| a.slices > 0);
        let stages = started.map(|(runner, _)| runner.report).collect();
        // An invalid configuration is fatal; the failure of one stage among others is a note.
        let is_failure = |error: &Error| matches!(error, Error::Panic | Error::Setup(_));
        match self.errors.into_iter().find(|error| !(reported && is_failure(error))) {
            Some(error) => Err(error),
            None => Ok((SearchReport { stages, ..self.result }, ending)),
        }
    }

    fn schedule(&mut self, cx: &Cx) -> Result<(), Error> {
        // A single analysis runs to its end, and reports what it finds.
        let awaits_obstacle = self.run.decisions.obstacle.is_none() && self.runners.len() > 1;
        self.read_passes();
        self.collect_proofs();
        while self.ending.is_none()
            && cx.check().is_ok()
            && let Some(index) = policy::next(&self.accounts)
        {
            self.start_quantum(cx, index)?;
            if let Some(quantum) = self.await_quantum(cx, index) {
                self.commit(index, quantum);
            }
            if self.runners[index].stage.max_steps() <= self.accounts[index].steps {
                self.drop_stages(&[index], &Stop::ShareUsed, SHUTDOWN_GRACE);
            }
            self.collect_possible(cx);
            self.consider_slicing();
            if awaits_obstacle && self.run.decisions.obstacle.is_some() {
                self.ending.get_or_insert(Ending::Obstructed);
            }
        }
        Ok(())
    }

    pub(crate) fn log(&mut self, text: String) {
        self.result.log.push((self.run.meter.start.elapsed(), text));
    }

    /// Grants the stage `index` its next quantum of steps, and starts its thread if necessary. The
    /// stage may already have run that quantum ahead on a spare core.
    fn start_quantum(&mut self, cx: &Cx, index: usize) -> Result<(), Error> {
        let account = &mut self.accounts[index];
        if !account.is_in_slice() {
            account.start_slice();
            // The log grows with the logarithm of the time.
            if account.slices.is_power_of_two() {
                let text = format!("Starting stage {}, {account}", self.runners[index].stage.name);
                self.log(text);
            }
        }
        if self.runners[index].coroutine.is_none() {
            self.spawn(cx, index)?;
        }
        let mut steps = self.accounts[index].next_quantum();
        if self.runners.len() == 1 {
            // Nothing has run ahead, so the quantum can end with the budget.
            steps = steps.min(cx.allowance());
        }
        self.runners[index].coroutine.as_mut().expect("it has been spawned").grant(steps);
        Ok(())
    }

    fn spawn(&mut self, cx: &Cx, index: usize) -> Result<(), Error> {
        let (stack, is_alone) = (stack_size(self.runners.len()), self.runners.len() == 1);
        let runner = &mut self.runners[index];
        let has_all_cores = runner.is_resident() || is_alone && runner.stage.time_slice.is_none();
        // The fallback outlasts the share of this search.
        let allowance = if self.is_fallback { Steps::MAX } else { cx.allowance() };
        let worker = Worker {
            is_resident: runner.is_resident(),
            wanted: if runner.is_resident() { self.run.wanted.clone() } else { Wanted::default() },
            cores: if has_all_cores { self.cores } else { 1 },
            max_steps: runner.stage.max_steps().min(allowance),
            stage: runner.stage.clone(),
            problem: runner.own_problem.as_ref().unwrap_or(&self.problem).for_stage(),
            verifier: self.run.verifier.clone(),
            meter: Arc::clone(&self.run.meter),
        };
        runner.facts = worker.problem.facts.clone();
        runner.dropped = None;
        let builder = thread::Builder::new().name(runner.stage.name.clone()).stack_size(stack);
        let coroutine = Coroutine::spawn(builder, |yielder| worker.run(yielder));
        runner.coroutine = Some(coroutine.map_err(Error::Thread)?);
        Ok(())
    }

    /// Waits for the quantum of a stage. There is none if the run is cut off or the stage is dropped.
    fn await_quantum(&mut self, cx: &Cx, index: usize) -> Option<Quantum> {
        loop {
            self.run_ahead();
            let quantum = self.runners[index].coroutine.as_mut()?.receive(TICK);
            self.observe(index);
            if quantum.is_some() {
                return quantum;
            }
            self.relieve_memory_pressure();
            cx.check().ok()?;
        }
    }

    /// Lets the idle cores run the quanta whose turns come next.
    fn run_ahead(&mut self) {
        while self.cores > 1
            && self.runners.iter().filter(|runner| runner.is_busy()).count() < self.cores
            && let Some(index) =
                policy::furthest_behind(&self.accounts, |index| self.runners[index].may_run_ahead())
            && let Some(coroutine) = &mut self.runners[index].coroutine
        {
            coroutine.grant(self.accounts[index].next_quantum());
        }
    }

    /// Measures CPU time and memory. The change in resident memory is split between the stage whose turn
    /// it is and those that run ahead.
    fn observe(&mut self, current: usize) {
        self.run.meter.poll();
        let is_running = |&index: &usize| index == current || self.runners[index].is_busy();
        let running = Vec::from_iter((0..self.runners.len()).filter(is_running));
        let before = std::mem::replace(&mut self.memory, memory_used().unwrap_or(0));
        let growth = (self.memory as i64 - before as i64) / running.len() as i64;
        for index in running {
            let runner = &mut self.runners[index];
            let Some(coroutine) = &mut runner.coroutine else { continue };
            let time = coroutine.take_cpu_time();
            runner.report.cpu_time += time;
            self.run.verifier.observer.charged(&runner.stage.name, time);
            if growth > 0 || self.retired.is_empty() {
                runner.memory = runner.memory.saturating_add_signed(growth);
            }
        }
    }

    /// Releases the memory of ended stages to the operating system. Near the memory limit, cancels
    /// the stage that uses the most memory, unless it is the only one left.
    fn relieve_memory_pressure(&mut self) {
        let was_freeing = !self.retired.is_empty();
        self.retired.retain(|thread| !thread.is_finished());
        if was_freeing && self.retired.is_empty() {
            trim_heap();
            self.memory = memory_used().unwrap_or(0);
        }
        let Some(limit) = self.run.verifier.config.memory else { return };
        if self.memory > limit.0 {
            self.run.meter.note_memory_out();
        }
        let live = self.accounts.iter().filter(|account| !account.has_ended).count();
        let largest = (0..self.runners.len()).max_by_key(|&index| self.runners[index].memory);
        if self.memory > limit.0 / 100 * MEMORY_PRESSURE
            && self.retired.is_empty()
            && live > 1
            && let Some(index) = largest.filter(|&index| self.runners[index].memory > 0)
        {
            self.log(format!("Memory pressure: dropping stage {}", self.runners[index].stage.name));
            self.drop_stages(&[index], &Stop::MemoryOut, SHUTDOWN_GRACE);
        }
    }

    /// Takes over the results of a quantum, and tells its stage what the other stages have found.
    fn commit(&mut self, index: usize, Quantum { steps, status, event }: Quantum) {
        steps::advance(steps);
        self.accounts[index].charge(steps, status.convergence);
        let runner = &mut self.runners[index];
        runner.is_incremental = status.is_incremental;
        runner.report.convergence = status.convergence;
        self.run.verifier.observer.worked(&Work {
            stage: &runner.stage.name,
            pass: status.pass,
            steps,
            ends_pass: matches!(event, Event::PassResult { is_complete: true }),
        });

        // The stage may not know yet that another one has closed the target.
        let reached = event.violation().map(|run| run.end(self.problem.original()));
        let is_new = reached.is_some_and(|target| self.problem.facts.is_open(target));
        if let Some(target) = reached.filter(|&target| self.problem.facts.is_unreachable(target)) {
            self.errors.push(self.problem.contradiction(target));
            self.ending = Some(Ending::Finished);
        }
        if let Event::Violation { dropped, .. } = &event {
            self.problem.facts.drop_targets(dropped.iter().copied());
        }
        if let Some(own) = &runner.own_problem {
            own.facts.absorb(&runner.facts);
        } else {
            self.problem.facts.absorb(&runner.facts);
            runner.facts.absorb(&self.problem.facts);
        }
        match event {
            Event::Violation { outcome, .. } if is_new && self.ending != Some(Ending::Finished) => {
                self.record_violation(index, outcome);
                self.restart_stages(index);
                self.accounts[index].prolong_slice();
                let steps = self.steps();
                self.slice_at = (!self.is_fallback).then(|| steps + steps.max(SLICING_DELAY));
            }
            Event::Progress | Event::Violation { .. } => {}
            Event::Spurious => _ = self.ending.get_or_insert(Ending::Spurious),
            Event::PassResult { .. } => self.read_passes(),
            Event::Ended(result) => self.end_stage(index, result),
        }
        if self.awaits_verdict(index) {
            self.record_proofs(Outcome::proof(), Coverage::Targets);
        } else {
            self.collect_proofs();
        }
    }

    /// Whether a stage has proved all its targets and is about to end, with its report and its invariants.
    fn awaits_verdict(&self, index: usize) -> bool {
        self.accounts[index].is_in_slice()
            && !self.runners[index].is_resident()
            && self.result.reached.is_empty()
            && self.problem.facts.closed() == self.result.targets.len()
    }

    /// The work of all stages.
    fn steps(&self) -> Steps {
        self.accounts.iter().map(|account| account.steps).sum()
    }

    fn record_violation(&mut self, index: usize, outcome: Outcome) {
        let Verdict::False(run) = outcome.verdict() else {
            unreachable!("callers pass violations")
        };
        let (original, checks) = (self.problem.original(), &self.problem.checks);
        let target = run.end(original);
        let outcome = under_assumptions(self.run.decisions.checked, outcome);
        let name = self.runners[index].stage.name.clone();
        for check in checks.iter().filter(|check| check.fails_at(original, target)) {
            if !self.run.decisions.is_settled(check) {
                self.run.decisions.reached(check, &outcome);
                self.result.reached.insert(check.id, name.clone());
            }
        }
        self.log(format!("Stage {name} reaches {}", original.place(target)));
        self.result.outcome = outcome;
    }

    /// Records the open checks whose targets are all unreachable.
    fn record_proofs(&mut self, proof: Outcome, coverage: Coverage) {
        let Problem { checks, facts, .. } = &self.problem;
        let proof = proof.assuming(facts.results::<MemoryModel>().flat_map(|it| it.0.clone()));
        let proved = Vec::from_iter(checks.iter().filter(|check| {
            (coverage == Coverage::Program
                || check.locations(self.problem.original()).next().is_some())
                && !self.run.decisions.is_settled(check)
                && check
                    .locations(self.problem.original())
                    .all(|target| facts.is_unreachable(target))
        }));
        self.run.decisions.proved(&proved, &under_assumptions(self.run.decisions.checked, proof));
    }

    /// Records the checks that running stages have proved, and ends the search if none is left.
    fn collect_proofs(&mut self) {
        let closed = self.problem.facts.closed();
        if std::mem::replace(&mut self.closed, closed) == closed {
            return;
        }
        self.record_proofs(Outcome::proof(), Coverage::Targets);
        if closed == self.result.targets.len() {
            if self.ending != Some(Ending::Finished) && self.result.reached.is_empty() {
                self.conclude(Outcome::proof());
            }
            self.ending = Some(Ending::Finished);
        }
    }

    /// Ends the search with a proof of all open targets.
    fn conclude(&mut self, proof: Outcome) {
        self.problem.facts.prove(self.problem.facts.open());
        self.record_proofs(proof.clone(), Coverage::Program);
        self.result.outcome = proof;
        self.ending = Some(Ending::Finished);
    }

    /// After a violation, restarts the stages that the violated targets may keep from a proof: the
    /// stages that have given up, and those that cannot drop a target. The stage `finder`, which
    /// found the violation, handles this itself.
    fn restart_stages(&mut self, finder: usize) {
        for index in 0..self.runners.len() {
            let runner = &self.runners[index];
            let adapts = runner.is_incremental && !self.accounts[index].has_ended;
            let is_cancelled = runner.dropped.is_some() && runner.coroutine.is_some();
            if index != finder && !adapts && !is_cancelled && !runner.is_resident() {
                self.retire(index);
                self.accounts[index].has_ended = false;
            }
        }
    }

    /// Ends the stage `index` without waiting for its report. Its thread frees its memory in the
    /// background.
    fn retire(&mut self, index: usize) {
        self.accounts[index].end();
        self.runners[index].memory = 0;
        self.retired.extend(self.runners[index].coroutine.take().map(Coroutine::retire));
    }

    /// Ends a search that makes no progress if the open checks have a much smaller slice.
    fn consider_slicing(&mut self) {
        let steps = self.steps();
        if self.slice_at.take_if(|at| *at <= steps).is_none() || self.ending.is_some() {
            return;
        }
        let (original, program, facts) =
            (self.problem.original(), self.problem.program(), &self.problem.facts);
        let size = |program: &Program| {
            let live = program.nodes.iter().flat_map(|node| &node.leaving);
            live.filter(|&&edge| program.edge(edge).op != cfa::Op::Skip).count()
        };
        if let Some(slice) = self.run.verifier.slice(original, &facts.open())
            && size(&slice.program) * 100 < size(program) * SMALLER_SLICE
        {
            self.ending = Some(Ending::SmallerSlice);
        }
    }

    fn end_stage(&mut self, index: usize, result: Result<(StageReport, Invariants), Error>) {
        let is_finished = self.ending == Some(Ending::Finished);
        self.retire(index);
        let runner = &mut self.runners[index];
        let name = runner.stage.name.clone();
        let (mut report, invariants) = match result {
            Ok(result) => result,
            Err(error) => {
                runner.report.notes.push(format!("stage {name} failed: {error}"));
                if let Error::Contradiction(_) = error {
                    self.ending = Some(Ending::Finished);
                    self.errors.push(error);
                } else if !is_finished && !runner.is_resident() {
                    self.errors.push(error);
                }
                let text = format!("Stage {name} failed");
                return if self.goal.is_some() { self.run.log(&text) } else { self.log(text) };
            }
        };
        let outcome = report.outcome.as_mut().expect("workers report an outcome");
        let is_cancelled = *outcome.verdict() == Verdict::Unknown(Reason::Stopped(Stop::Cancelled));
        if is_cancelled && let Some(stop) = runner.dropped.clone() {
            *outcome = Outcome::unknown(Reason::Stopped(stop));
        }
        let outcome = outcome.clone();
        let StageReport { cpu_time, convergence, .. } = runner.report;
        runner.report = StageReport { cpu_time, convergence, ..report };
        let steps = self.accounts[index].steps;
        self.log(format!("Stage {name}: {}, after {steps:.1} steps", outcome.verdict()));
        match outcome.verdict() {
            _ if is_finished => return,
            // Its verdict is about the whole program, and its proofs are in the facts of the run.
            _ if self.runners[index].is_resident() => return self.read_passes(),
            Verdict::Unknown(reason) => {
                if self.runners.len() > 1 && self.is_obstacle(reason) {
                    self.run.decisions.obstacle.get_or_insert_with(|| reason.clone());
                }
                return;
            }
            Verdict::True => self.conclude(outcome),
            Verdict::False(_) => self.record_violation(index, outcome),
        }
        self.ending = Some(Ending::Finished);
        self.result.found_by = Some(name);
        self.result.invariants = invariants;
    }

    /// Whether a stage has stopped at a construct that no stage supports. What only some stages lack,
    /// such as recursion, does not explain why the others fail.
    fn is_obstacle(&self, reason: &Reason) -> bool {
        let Reason::Unsupported { construct, .. } = reason else { return false };
        if self.run.has_threads() && *construct == cfa::Construct::Spawn {
            return false;
        }
        let op = cfa::Op::Unsupported { construct: construct.clone() };
        self.problem.program().edges.iter().any(|edge| edge.op == op)
    }

    /// Cancels stages, and takes the reports that arrive within `grace`.
    fn drop_stages(&mut self, stages: &[usize], why: &Stop, grace: Duration) {
        for &index in stages {
            let runner = &mut self.runners[index];
            if let Some(coroutine) = &mut runner.coroutine {
                coroutine.cancel();
                runner.dropped = Some(why.clone());
            }
        }
        let start = Instant::now();
        for &index in stages {
            // A stage that never runs ahead stops at the same point in each run, and may have partial
            // results. How far any other has come depends on the cores.
            let is_reproducible = self.runners.len() == 1 || self.runners[index].keeps_its_turns();
            let awaits_results = is_reproducible && self.ending.is_none();
            let grace = if awaits_results { Duration::MAX } else { grace };
            while let Some(coroutine) = &mut self.runners[index].coroutine
                && let Some(quantum) = coroutine.receive(grace.saturating_sub(start.elapsed()))
            {
                self.observe(index);
                if awaits_results || *why == Stop::Timeout {
                    self.commit(index, quantum);
                } else if let Event::Ended(result) = quantum.event {
                    self.keep_statistics(index, result.ok().map(|(report, _)| report));
                }
            }
            let runner = &mut self.runners[index];
            if let Some(why) = runner.dropped.clone().filter(|_| runner.coroutine.is_some()) {
                runner.report.outcome = Some(Outcome::unknown(Reason::Stopped(why)));
            }
            self.retire(index);
        }
    }

    /// Ends the cancelled stage `index`, keeping the statistics of its `report` but replacing the
    /// outcome by "cancelled".
    fn keep_statistics(&mut self, index: usize, report: Option<StageReport>) {
        let name = self.runners[index].stage.name.clone();
        let outcome = Some(Outcome::unknown(Reason::Stopped(Stop::Cancelled)));
        let report = StageReport { name, outcome, ..report.unwrap_or_default() };
        self.end_stage(index, Ok((report, Invariants::new())));
    }

    /// Cancels the stages. The resident one stays suspended unless the whole run is cut off.
    fn shut_down(&mut self, stop: &Stop) {
        let run_goes_on = self.ending.is_some() || *stop == Stop::ShareUsed;
        let stays = |index: usize| run_goes_on && self.runners[index].is_resident();
        let ending = Vec::from_iter((0..self.runners.len()).filter(|&index| !stays(index)));
        let least = if self.ending.is_none() { SHUTDOWN_GRACE } else { Duration::ZERO };
        let grace = self.run.verifier.shutdown_grace;
        self.drop_stages(&ending, stop, grace.map_or(Duration::MAX, |grace| grace.max(least)));
        if grace.is_none() {
            for thread in self.retired.drain(..) {
                thread.join().expect("workers catch panics");
            }
        }
        self.log("Stopping analysis".into());
    }

    /// Why the exploration of schedules has no verdict, if it is among the stages. The other searches
    /// only stop at the first thread.
    fn reason_of_schedules(&self, cx: &Cx) -> Option<Reason> {
        let runner =
            self.runners.iter().find(|it| it.stage.config.algorithm == Technique::Schedules)?;
        match (runner.report.outcome.as_ref().map(Outcome::verdict), cx.check()) {
            (Some(Verdict::Unknown(reason)), _) => Some(reason.clone()),
            (_, limit) => limit.err().map(Reason::Stopped),
        }
    }

    /// The UNKNOWN outcome of a search without a verdict. Its reason is, in order of preference, an
    /// unsupported construct, a reached limit, or the reason of the last stage.
    fn unknown(&self, cx: &Cx) -> Outcome {
        if let Some(reason) = self.reason_of_schedules(cx) {
            return Outcome::unknown(reason);
        }
        let program = self.problem.program();
        let outcomes = self.runners.iter().filter_map(|runner| runner.report.outcome.as_ref());
        let mut reasons = outcomes.clone().filter_map(|outcome| match outcome.verdict() {
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::True | Verdict::False(_) => None,
        });
        let unsupported = reasons.clone().find(|reason| {
            self.is_obstacle(reason)
                || self.runners.len() == 1 && matches!(reason, Reason::Unsupported { .. })
        });
        let expired = cx.check().err().filter(Stop::is_lack_of_effort);
        let mut dropped = self.runners.iter().filter_map(|runner| runner.dropped.clone());
        let evicted = dropped.find(|stop| *stop == Stop::MemoryOut);
        let limit = cx.check().err().or(evicted).map(Reason::Stopped);
        // A rejected counterexample explains why the other stages ran into the limit.
        let unconfirmed = reasons.clone().find_map(|reason| match (reason, &limit) {
            (Reason::Unconfirmed(why), Some(limit))
                if *limit != Reason::Stopped(Stop::ShareUsed) =>
            {
                Some(Reason::Unconfirmed(format!("{why}; then {limit}")))
            }
            (reason @ Reason::Unconfirmed(_), _) => Some(reason),
            _ => None,
        });
        // No proof is possible unless the remaining unsupported constructs are unreachable.
        let obstacle = expired.and_then(|limit| {
            if cx.left_of_share().is_some() || self.run.outlook.is_beyond_search {
                return None;
            }
            let (edge, construct) = first_unsupported(program)?;
            Some(Reason::Unsupported {
                construct: format!("{construct}; {limit} before it was shown to be unreachable")
                    .into(),
                place: program.location(edge.span).to_string(),
            })
        });
        let reason = unsupported.or(unconfirmed).or(obstacle).or(limit).or(reasons.next_back());
        let reason = reason.unwrap_or(Reason::Stopped(Stop::GaveUp("no stage applies".into())));
        let assumptions = outcomes.flat_map(|outcome| outcome.assumptions().to_vec()).collect();
        Outcome::conclude(Verdict::Unknown(reason), Assurance::full(), assumptions)
    }
}

/// The unsupported construct of the user's code that is nearest to the entry.
fn first_unsupported(program: &Program) -> Option<(&cfa::Edge, &cfa::Construct)> {
    let (mut open, mut seen) = (VecDeque::from([program.entry]), BTreeSet::new());
    while let Some(node) = open.pop_front() {
        for edge in program.node(node).leaving.iter().map(|&id| program.edge(id)) {
            if let cfa::Op::Unsupported { construct } = &edge.op
                && program.is_users(edge.span)
                && *construct != cfa::Construct::InvalidCallee
            {
                return Some((edge, construct));
            }
            open.extend(program.followers(edge).filter(|&next| seen.insert(next)));
        }
    }
    None
}
