// SPDX-License-Identifier: Apache-2.0
//! The portfolio: runs stages in time slices until their checks are settled.
//!
//! Each stage gets a thread with its first time slice, and at most one stage per core runs at a
//! time. The others are suspended wherever they happen to be, even within a solver query. `policy`
//! decides which stage runs next and which gives up its memory.
//!
//! The stages share one store of [`Facts`](cpa_core::Facts). A violation drops the targets of its
//! check from it: incremental engines go on, and each other stage starts again at its next turn.
//! They end with the portfolio, except for the `resident` one.

mod policy;
mod possible;
mod preemption;
mod problem;
mod resident;
mod worker;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::{Duration, Instant};

use algo_absint::Wanted;
use cfa::Program;
use cpa_core::{Assurance, Check, Cx, Invariants, Outcome, Reason, Stop, Verdict};

use self::policy::{Account, Status};
use self::possible::Collected;
pub use self::preemption::Preemption;
use self::preemption::{Gate, Heartbeat, PATIENCE, Preemptible};
pub(crate) use self::problem::Problem;
pub(crate) use self::resident::Handover;
use self::worker::{Event, Message, Signals, Worker};
use crate::decisions::under_assumptions;
use crate::resources::{memory_used, stack_size, trim_heap};
use crate::schedule::Stage;
use crate::search::Run;
use crate::{Error, SearchReport, StageReport};

/// The percentage of the memory limit above which stages are dropped.
const MEMORY_PRESSURE: u64 = 75;
/// How often the scheduler looks at clocks and memory.
const TICK: Duration = PATIENCE.checked_div(4).expect("the divisor is not zero");
/// The precision of time slices.
const MIN_WAIT: Duration = Duration::from_millis(1);
/// How long a run without a verdict waits at least for the reports of cancelled stages.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);
/// After a violation, the stages get as much time again as they have had, and at least this much,
/// before the program is sliced for the remaining checks.
const SLICING_DELAY: Duration = Duration::from_millis(250);
/// That slice replaces the program if it has less than this percentage of its operations.
const SMALLER_SLICE: usize = 75;

/// Why a portfolio has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ending {
    /// No target is open, all stages have given up, or a limit is reached.
    Finished,
    /// A counterexample of the slice is none of the program.
    Spurious,
    /// The checks that are still open depend on much less of the program.
    SmallerSlice,
    /// An unsupported construct has turned out to be reachable.
    Obstructed,
}

/// Why a stage is to start again.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Restart {
    Evicted,
    TargetsDropped,
}

/// The thread and the results of a stage.
#[derive(Default)]
struct Runner {
    stage: Stage,
    signals: Arc<Signals>,
    /// From its first time slice until its memory is freed.
    thread: Option<Preemptible>,
    /// Whether its thread has yet to send its last event.
    is_pending: bool,
    report: StageReport,
    /// Why the scheduler has cancelled it.
    dropped: Option<Stop>,
    /// Whether it starts again when its thread has ended.
    restart: Option<Restart>,
    /// The problem of the resident stage, which is not that of the portfolio.
    own_problem: Option<Arc<Problem>>,
    /// The CPU time of its thread in earlier portfolios.
    earlier: Duration,
}

impl Runner {
    fn new(stage: Stage) -> Self {
        let report = StageReport { name: stage.name.clone(), ..StageReport::default() };
        Self { stage, report, ..Self::default() }
    }

    fn is_resident(&self) -> bool {
        self.own_problem.is_some()
    }
}

/// One run of a list of stages, which are identified by their index.
pub(crate) struct Portfolio<'a, 'd> {
    run: &'a mut Run<'d>,
    problem: Arc<Problem>,
    cores: usize,
    runners: Vec<Runner>,
    accounts: Vec<Account>,
    heartbeat: Heartbeat,
    errors: Vec<Error>,
    /// The wall time and the resident bytes of the last observation.
    observed: (Instant, u64),
    /// The number of closed targets when proofs were last collected.
    closed: usize,
    collected: Collected,
    /// Whether it may end in favour of a smaller slice.
    may_slice: bool,
    /// When to slice for the open checks, as the sum of the stages' times.
    slice_at: Option<Duration>,
    /// The number of passes after which it ends, if the resident stage runs alone.
    goal: Option<usize>,
    /// Set as soon as no stage is to go on.
    ending: Option<Ending>,
    result: SearchReport,
}

impl<'a, 'd> Portfolio<'a, 'd> {
    pub(crate) fn new(run: &'a mut Run<'d>, problem: Problem, stages: Vec<Stage>) -> Self {
        let (cores, stages) = (run.cores(), run.with_passes_beside(stages));
        let accounts = Account::of(&stages);
        let cancelled = Outcome::unknown(Reason::Stopped(Stop::Cancelled));
        Self {
            cores,
            runners: stages.into_iter().map(|stage| run.handover.runner(stage)).collect(),
            run,
            accounts,
            heartbeat: Heartbeat::default(),
            errors: Vec::new(),
            observed: (Instant::now(), memory_used().unwrap_or(0)),
            closed: 0,
            collected: Collected::default(),
            may_slice: true,
            slice_at: None,
            goal: None,
            ending: None,
            result: SearchReport::new(problem.facts.open(), cancelled),
            problem: Arc::new(problem),
        }
    }

    /// The same for a program that takes too long to slice.
    pub(crate) fn without_slicing(self) -> Self {
        Self { may_slice: false, ..self }
    }

    /// Runs the stages, and records each violation and each proof as it is found.
    pub(crate) fn run(mut self, cx: &Cx) -> Result<(SearchReport, Ending), Error> {
        let scheduled = self.schedule(cx);
        let stop = cx.check().err().unwrap_or(Stop::Cancelled);
        self.shut_down(&stop);
        self.hand_over(stop);
        scheduled?;
        self.collect_proofs();
        self.collect_possible(cx);
        if self.ending != Some(Ending::Finished) {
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
        while self.ending.is_none() && cx.check().is_ok() {
            self.end_slices();
            self.drop_stages(cx);
            while self.running().count() < self.cores
                && let Some(index) = policy::next(&self.accounts)
            {
                self.start_slice(index)?;
            }
            for (runner, account) in self.runners.iter().zip(&self.accounts) {
                if let (Some(thread), Status::Waiting) = (&runner.thread, account.status) {
                    thread.suspend();
                }
            }
            let restarts = self.runners.iter().any(|runner| runner.restart.is_some());
            let Some(left) = self.running().min().or(restarts.then_some(MIN_WAIT)) else { break };
            let message = self.run.handover.receiver.recv_timeout(left.clamp(MIN_WAIT, TICK));
            self.observe();
            if let Ok(message) = message {
                self.receive(message);
            }
            self.collect_proofs();
            self.collect_possible(cx);
            self.consider_slicing();
            if awaits_obstacle && self.run.decisions.obstacle.is_some() {
                self.ending.get_or_insert(Ending::Obstructed);
            }
        }
        Ok(())
    }

    /// The CPU time that is left of the time slice of each running stage.
    fn running(&self) -> impl Iterator<Item = Duration> {
        self.accounts.iter().filter_map(Account::left_of_slice)
    }

    pub(crate) fn log(&mut self, text: String) {
        self.result.log.push((self.run.meter.start.elapsed(), text));
    }

    /// Updates the accounts. The change in resident memory is split among the running stages.
    fn observe(&mut self) {
        self.run.meter.poll();
        let now = (Instant::now(), memory_used().unwrap_or(0));
        let (then, before) = std::mem::replace(&mut self.observed, now);
        let is_freeing = self.is_freeing();
        let growth = (now.1 as i64 - before as i64) / self.running().count().max(1) as i64;
        // The opening must not lose its passes to an eviction, so their memory is not charged.
        let is_exempt = self.run.completed_passes() < self.run.passes.awaited;
        let mut is_blocked = false;
        for (runner, account) in self.runners.iter_mut().zip(&mut self.accounts) {
            let is_running = account.left_of_slice().is_some();
            if runner.is_pending {
                let by_wall = account.time + (now.0 - then) * u32::from(is_running);
                let own = runner.signals.cpu_time().map(|time| time.saturating_sub(runner.earlier));
                let time = own.map_or(by_wall, |time| account.lost + time);
                is_blocked |= is_running && time == account.time;
                runner.report.convergence = runner.signals.convergence();
                account.observe(runner.report.convergence);
                self.run
                    .verifier
                    .observer
                    .charged(&runner.stage.name, time.saturating_sub(account.time));
                account.charge(time);
                runner.report.cpu_time = time;
            }
            if is_running && (growth > 0 || !is_freeing) && !(is_exempt && runner.is_resident()) {
                account.memory = account.memory.saturating_add_signed(growth);
            }
        }
        if !is_blocked {
            self.heartbeat.beat();
        }
    }

    /// Whether the thread of a stage that has ended may still hold memory.
    fn is_freeing(&self) -> bool {
        let mut stages = self.runners.iter().zip(&self.accounts);
        stages.any(|(runner, account)| account.status == Status::Ended && runner.thread.is_some())
    }

    fn end_slices(&mut self) {
        for index in 0..self.accounts.len() {
            let is_confirming = self.runners[index].signals.is_confirming.load(Relaxed);
            if is_confirming || self.accounts[index].left_of_slice() != Some(Duration::ZERO) {
                continue;
            }
            self.accounts[index].status = Status::Waiting;
            let Stage { once, time_slice, .. } = self.runners[index].stage;
            if once && time_slice.is_some_and(|limit| self.accounts[index].time >= limit) {
                self.drop_stage(index, Stop::Timeout);
            }
        }
    }

    fn start_slice(&mut self, index: usize) -> Result<(), Error> {
        let stack = stack_size(self.runners.len());
        let cores = if self.runners.len() == 1 { self.cores } else { 1 };
        let (runner, account) = (&mut self.runners[index], &mut self.accounts[index]);
        account.start_slice();
        if let Some(thread) = &runner.thread {
            thread.resume();
        } else {
            runner.signals = Arc::default();
            runner.dropped = None;
            runner.earlier = Duration::ZERO;
            let (gate, wanted) = if runner.is_resident() {
                (Gate::without_heartbeat(), self.run.wanted.clone())
            } else {
                (Gate::new(self.run.verifier.preemption, &self.heartbeat), Wanted::default())
            };
            let worker = Worker {
                is_resident: runner.is_resident(),
                wanted,
                cores,
                stage: runner.stage.clone(),
                problem: Arc::clone(runner.own_problem.as_ref().unwrap_or(&self.problem)),
                verifier: self.run.verifier.clone(),
                meter: Arc::clone(&self.run.meter),
                gate: Arc::clone(&gate),
                signals: Arc::clone(&runner.signals),
                events: self.run.handover.sender.clone(),
            };
            let builder = thread::Builder::new().name(runner.stage.name.clone()).stack_size(stack);
            let thread = Preemptible::spawn(builder, gate, || worker.run());
            runner.thread = Some(thread.map_err(Error::Thread)?);
            runner.is_pending = true;
        }
        // The log grows with the logarithm of the time.
        if account.slices.is_power_of_two() {
            let text = format!("Starting stage {}, {account}", runner.stage.name);
            self.log(text);
        }
        Ok(())
    }

    fn receive(&mut self, (sender, event): Message) {
        // The stages of earlier portfolios may still be ending.
        let is_sender = |runner: &Runner| Arc::ptr_eq(&runner.signals, &sender);
        let Some(index) = self.runners.iter().position(is_sender) else {
            // So may the resident stage, if it does not take part in this search.
            if let Event::Ended(_) = event
                && self.run.handover.resident.as_ref().is_some_and(is_sender)
            {
                self.run.stop_resident();
            }
            return;
        };
        // The target may have been proved while its violation was on the way.
        if let Some(run) = event.violation()
            && let target = run.end(&self.problem.original)
            && self.problem.facts.is_unreachable(target)
        {
            self.errors.push(self.problem.contradiction(target));
            self.ending = Some(Ending::Finished);
        }
        match event {
            Event::Violation(_) if self.ending == Some(Ending::Finished) => {}
            Event::Violation(outcome) => {
                self.record_violation(index, outcome);
                self.restart_stages(index);
                self.accounts[index].prolong_slice();
                let time = self.time();
                self.slice_at = self.may_slice.then(|| time + time.max(SLICING_DELAY));
            }
            Event::Spurious => _ = self.ending.get_or_insert(Ending::Spurious),
            Event::PassEnded => {
                self.read_passes();
                self.collect_proofs();
                if self.ending.is_none() && self.accounts[index].status != Status::Waiting {
                    self.runners[index].thread.iter().for_each(Preemptible::resume);
                }
            }
            Event::Ended(result) => self.end_stage(index, result),
        }
    }

    /// The CPU time of all stages.
    fn time(&self) -> Duration {
        self.accounts.iter().map(|account| account.time).sum()
    }

    fn record_violation(&mut self, index: usize, outcome: Outcome) {
        let Verdict::False(run) = outcome.verdict() else {
            unreachable!("callers pass violations")
        };
        let Problem { original, checks, .. } = &*self.problem;
        let target = run.end(original);
        let outcome = under_assumptions(original, outcome);
        let name = self.runners[index].stage.name.clone();
        for check in checks.iter().filter(|check| check.targets.contains(&target)) {
            if !self.run.decisions.is_settled(check) {
                self.run.decisions.reached(check, &outcome);
                self.result.reached.insert(check.id, name.clone());
            }
        }
        self.log(format!("Stage {name} reaches {}", original.place(target)));
        self.result.outcome = outcome;
    }

    /// Records the open checks that `is_proved` accepts and whose targets are all unreachable.
    fn record_proofs(&mut self, proof: Outcome, is_proved: impl Fn(&Check) -> bool) {
        let Problem { original, checks, facts, .. } = &*self.problem;
        let proved = Vec::from_iter(checks.iter().filter(|check| {
            is_proved(check)
                && !self.run.decisions.is_settled(check)
                && check.targets.iter().all(|&target| facts.is_unreachable(target))
        }));
        self.run.decisions.proved(&proved, &under_assumptions(original, proof));
    }

    /// Records the checks that running stages have proved, and ends the search if none is left.
    fn collect_proofs(&mut self) {
        let closed = self.problem.facts.closed();
        if std::mem::replace(&mut self.closed, closed) == closed {
            return;
        }
        self.record_proofs(Outcome::proof(), |check| !check.targets.is_empty());
        if closed == self.result.targets.len() {
            while let Ok(message) = self.run.handover.receiver.try_recv() {
                self.receive(message);
            }
            if self.ending != Some(Ending::Finished) && self.result.reached.is_empty() {
                self.conclude(Outcome::proof());
            }
            self.ending = Some(Ending::Finished);
        }
    }

    /// Ends the search with a proof of all open targets.
    fn conclude(&mut self, proof: Outcome) {
        self.problem.facts.prove(self.problem.facts.open());
        self.record_proofs(proof.clone(), |_| true);
        self.result.outcome = proof;
        self.ending = Some(Ending::Finished);
    }

    /// After a violation, lets the stages start again that its targets may keep from a proof: those
    /// that have given up, and those that cannot drop a target. The finder sees to itself.
    fn restart_stages(&mut self, finder: usize) {
        for index in 0..self.runners.len() {
            let Runner { signals, is_pending, restart, .. } = &self.runners[index];
            let adapts = index == finder
                || signals.is_incremental.load(Relaxed)
                || signals.is_confirming.load(Relaxed);
            let is_stale = match self.accounts[index].status {
                Status::Ended => restart.is_none(),
                Status::Waiting | Status::Running(_) => *is_pending && !adapts,
            };
            if is_stale && self.ending.is_none() && !self.runners[index].is_resident() {
                self.runners[index].restart = Some(Restart::TargetsDropped);
                self.drop_stage(index, Stop::Cancelled);
            }
        }
    }

    /// Ends a search that makes no progress if the open checks have a much smaller slice.
    fn consider_slicing(&mut self) {
        let time = self.time();
        if self.slice_at.take_if(|at| *at <= time).is_none() || self.ending.is_some() {
            return;
        }
        let Problem { original, program, facts, .. } = &*self.problem;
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
        self.accounts[index].status = Status::Ended;
        let runner = &mut self.runners[index];
        runner.is_pending = false;
        runner.thread.iter().for_each(Preemptible::resume);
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
        report.cpu_time =
            self.accounts[index].lost + report.cpu_time.saturating_sub(runner.earlier);
        let (outcome, cpu) = (outcome.clone(), report.cpu_time.as_secs_f64());
        let uncharged = report.cpu_time.saturating_sub(self.accounts[index].time);
        self.run.verifier.observer.charged(&name, uncharged);
        self.accounts[index].charge(report.cpu_time);
        runner.report = report;
        self.log(format!("Stage {name}: {}, after {cpu:.3} s of CPU time", outcome.verdict()));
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
        let op = cfa::Op::Unsupported { construct: construct.clone() };
        self.problem.program.edges.iter().any(|edge| edge.op == op)
    }

    /// Returns the memory of stages that have ended, and selects further ones to end.
    fn drop_stages(&mut self, cx: &Cx) {
        let mut freed = 0;
        for (runner, account) in self.runners.iter_mut().zip(&mut self.accounts) {
            if !runner.is_pending && runner.thread.take_if(|t| t.is_finished()).is_some() {
                freed += account.memory;
            }
            match runner.restart.take_if(|_| runner.thread.is_none()) {
                Some(Restart::Evicted) => account.evict(),
                Some(Restart::TargetsDropped) => account.restart(),
                None => {}
            }
        }
        if freed > policy::SMALL_MEMORY {
            trim_heap();
            self.observed.1 = memory_used().unwrap_or(0);
        }
        let (used, limit) = (self.observed.1, self.run.verifier.config.memory.map(|limit| limit.0));
        self.run.meter.memory_out.fetch_or(limit.is_some_and(|limit| used > limit), Relaxed);
        if limit.is_some_and(|limit| used > limit / 100 * MEMORY_PRESSURE)
            && !self.is_freeing()
            && let Some(index) = policy::largest(&self.accounts)
        {
            self.log(format!("Memory pressure: dropping stage {}", self.runners[index].stage.name));
            self.drop_stage(index, Stop::MemoryOut);
        }
        // A limit on wall time leaves that much CPU time to each core.
        let late =
            || policy::late(&self.accounts, cx.remaining()?.saturating_mul(self.cores as u32));
        if let Some(index) = late().or_else(|| policy::over_allowance(&self.accounts))
            && !self.runners[index].signals.is_confirming.load(Relaxed)
        {
            let (runner, account) = (&mut self.runners[index], &self.accounts[index]);
            runner.restart = Some(Restart::Evicted);
            let text = format!("Evicting stage {}, {account}", runner.stage.name);
            self.log(text);
            self.drop_stage(index, Stop::Timeout);
        }
    }

    /// Cancels a stage. It unwinds and frees its memory beside the running stages.
    fn drop_stage(&mut self, index: usize, why: Stop) {
        self.accounts[index].status = Status::Ended;
        let runner = &mut self.runners[index];
        runner.dropped = Some(why);
        runner.signals.cancel.cancel();
        runner.thread.iter().for_each(Preemptible::resume);
    }

    /// Suspends the resident stage, cancels the others, and collects the reports that arrive within
    /// the grace period.
    fn shut_down(&mut self, stop: &Stop) {
        let (staying, ending): (Vec<usize>, Vec<usize>) =
            (0..self.runners.len()).partition(|&index| self.outlives(index));
        for index in staying {
            self.accounts[index].status = Status::Waiting;
            self.runners[index].thread.iter().for_each(Preemptible::suspend);
        }
        ending.iter().for_each(|&index| self.runners[index].signals.cancel.cancel());
        let least = SHUTDOWN_GRACE * u32::from(self.ending.is_none());
        let grace =
            self.run.verifier.shutdown_grace.map_or(Duration::MAX, |grace| grace.max(least));
        // Otherwise suspended threads end a little later, unless the process has exited by then.
        if !grace.is_zero() {
            for &index in &ending {
                let why = self.runners[index].dropped.clone().unwrap_or_else(|| stop.clone());
                self.drop_stage(index, why);
            }
            let start = Instant::now();
            while ending.iter().any(|&index| self.runners[index].is_pending)
                && let Ok(message) =
                    self.run.handover.receiver.recv_timeout(grace.saturating_sub(start.elapsed()))
            {
                self.receive(message);
            }
        }
        if self.run.verifier.shutdown_grace.is_none() {
            for index in 0..self.runners.len() {
                if !self.outlives(index) {
                    self.runners[index].stop(true);
                }
            }
        }
        self.log("Stopping analysis".into());
    }

    /// The most informative reason: an unsupported construct, a limit, or that of the last stage.
    fn unknown(&self, cx: &Cx) -> Outcome {
        let program = &*self.problem.program;
        let outcomes = self.runners.iter().filter_map(|runner| runner.report.outcome.as_ref());
        let mut reasons = outcomes.clone().filter_map(|outcome| match outcome.verdict() {
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::True | Verdict::False(_) => None,
        });
        let unsupported = reasons.clone().find(|reason| {
            self.is_obstacle(reason)
                || self.runners.len() == 1 && matches!(reason, Reason::Unsupported { .. })
        });
        let expired = (cx.remaining() == Some(Duration::ZERO)).then_some(Stop::Timeout);
        let mut dropped = self.runners.iter().filter_map(|runner| runner.dropped.clone());
        let evicted = dropped.find(|stop| *stop == Stop::MemoryOut);
        let limit = expired.clone().or(cx.check().err()).or(evicted).map(Reason::Stopped);
        // A rejected counterexample explains why the other stages ran into the limit.
        let unconfirmed = reasons.clone().find_map(|reason| match (reason, &limit) {
            (Reason::Unconfirmed(why), Some(limit)) => {
                Some(Reason::Unconfirmed(format!("{why}; then {limit}")))
            }
            (reason @ Reason::Unconfirmed(_), None) => Some(reason),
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
