// SPDX-License-Identifier: Apache-2.0
//! The portfolio: runs stages in time slices until one has a verdict.
//!
//! Each stage gets a thread with its first time slice, and at most one stage per core runs at a
//! time. The others are suspended wherever they happen to be, even within a solver query. `policy`
//! decides which stage runs next and which gives up its memory.

mod policy;
mod preemption;
mod worker;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use cfa::{NodeId, Program};
use cpa_core::{Assurance, Cx, Outcome, Reason, Stop, Verdict};

use self::policy::{Account, Status};
use self::preemption::{Heartbeat, PATIENCE, Preemptible};
use self::worker::{Message, Signals, Worker};
use crate::engines::shared_bounds::SharedBounds;
use crate::resources::{Meter, memory_used, stack_size, trim_heap};
use crate::schedule::Stage;
use crate::{Error, SearchReport, StageReport, Verifier};

/// The percentage of the memory limit above which stages are dropped.
const MEMORY_PRESSURE: u64 = 75;
/// How often the scheduler looks at clocks and memory.
const TICK: Duration = PATIENCE.checked_div(4).expect("the divisor is not zero");
/// The precision of time slices.
const MIN_WAIT: Duration = Duration::from_millis(1);
/// How long a run without a verdict waits at least for the reports of cancelled stages.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);

/// What the stages search.
#[derive(Clone, Copy)]
pub(crate) struct Problem<'a> {
    /// The program to analyse, which may be a slice.
    pub(crate) program: &'a Arc<Program>,
    /// The program before slicing, for loop abstraction, which works on whole loop statements. It
    /// has the same locations and edges.
    pub(crate) unsliced: &'a Arc<Program>,
    pub(crate) targets: &'a BTreeSet<NodeId>,
}

/// The thread and the results of a stage.
#[derive(Default)]
struct Runner {
    stage: Stage,
    signals: Arc<Signals>,
    /// From its first time slice until its memory is freed.
    thread: Option<Preemptible>,
    /// Whether its thread has yet to send its message.
    is_pending: bool,
    report: StageReport,
    /// Why the scheduler has cancelled it.
    dropped: Option<Stop>,
    /// Whether it may start again when its thread has ended.
    is_evicted: bool,
}

/// One run of a list of stages, which are identified by their index.
pub(crate) struct Portfolio<'a> {
    verifier: &'a Verifier,
    meter: &'a Arc<Meter>,
    problem: Problem<'a>,
    cores: usize,
    runners: Vec<Runner>,
    accounts: Vec<Account>,
    shared_bounds: Option<SharedBounds>,
    heartbeat: Heartbeat,
    channel: (Sender<Message>, Receiver<Message>),
    errors: Vec<Error>,
    /// The wall time and the resident bytes of the last observation.
    observed: (Instant, u64),
    result: SearchReport,
}

impl<'a> Portfolio<'a> {
    pub(crate) fn new(
        verifier: &'a Verifier,
        meter: &'a Arc<Meter>,
        problem: Problem<'a>,
        stages: Vec<Stage>,
        log: Vec<(Duration, String)>,
    ) -> Self {
        let cores = match verifier.config.cores {
            0 => thread::available_parallelism().map_or(1, usize::from),
            cores => cores as usize,
        };
        let accounts = Account::of(&stages);
        let runner = |stage: Stage| {
            let report = StageReport { name: stage.name.clone(), ..StageReport::default() };
            Runner { stage, report, ..Runner::default() }
        };
        let cancelled = Outcome::unknown(Reason::Stopped(Stop::Cancelled));
        Self {
            verifier,
            meter,
            problem,
            cores,
            shared_bounds: (stages.len() > 1).then(SharedBounds::default),
            runners: stages.into_iter().map(runner).collect(),
            accounts,
            heartbeat: Heartbeat::default(),
            channel: mpsc::channel(),
            errors: Vec::new(),
            observed: (Instant::now(), memory_used().unwrap_or(0)),
            result: SearchReport { log, ..SearchReport::new(problem.targets.clone(), cancelled) },
        }
    }

    /// Runs until a stage has a verdict, all have given up, or `cx` stops.
    pub(crate) fn run(mut self, cx: &Cx) -> Result<SearchReport, Error> {
        let scheduled = self.schedule(cx);
        self.shut_down(cx.check().err().unwrap_or(Stop::Cancelled));
        scheduled?;
        if self.result.found_by.is_none() {
            self.result.outcome = self.unknown(cx);
        }
        let reported = self.runners.iter().any(|runner| runner.report.outcome.is_some());
        let started = self.runners.into_iter().zip(self.accounts).filter(|(_, a)| a.slices > 0);
        let stages = started.map(|(runner, _)| runner.report).collect();
        // An invalid configuration is fatal; the failure of one stage among others is a note.
        let is_failure = |error: &Error| matches!(error, Error::Panic | Error::Setup(_));
        match self.errors.into_iter().find(|error| !(reported && is_failure(error))) {
            Some(error) => Err(error),
            None => Ok(SearchReport { stages, ..self.result }),
        }
    }

    fn schedule(&mut self, cx: &Cx) -> Result<(), Error> {
        while self.result.found_by.is_none() && cx.check().is_ok() {
            self.end_slices();
            self.drop_stages(cx);
            while self.running().count() < self.cores
                && let Some(index) = policy::next(&self.accounts)
            {
                self.start_slice(index)?;
            }
            for (runner, account) in self.runners.iter().zip(&self.accounts) {
                let thread = runner.thread.iter().filter(|_| account.status == Status::Waiting);
                thread.for_each(Preemptible::suspend);
            }
            let evicted = self.runners.iter().any(|runner| runner.is_evicted).then_some(TICK);
            let Some(left) = self.running().min().or(evicted) else { break };
            let message = self.channel.1.recv_timeout(left.clamp(MIN_WAIT, TICK));
            self.observe();
            message.into_iter().for_each(|message| self.receive(message));
        }
        Ok(())
    }

    /// The CPU time that is left of the time slice of each running stage.
    fn running(&self) -> impl Iterator<Item = Duration> {
        self.accounts.iter().filter_map(Account::left_of_slice)
    }

    fn log(&mut self, text: String) {
        self.result.log.push((self.meter.start.elapsed(), text));
    }

    /// Updates the accounts. The change in resident memory is split among the running stages.
    fn observe(&mut self) {
        self.meter.poll();
        let now = (Instant::now(), memory_used().unwrap_or(0));
        let (then, before) = std::mem::replace(&mut self.observed, now);
        let is_freeing = self.is_freeing();
        let growth = (now.1 as i64 - before as i64) / self.running().count().max(1) as i64;
        let mut is_blocked = false;
        for (runner, account) in self.runners.iter_mut().zip(&mut self.accounts) {
            let is_running = account.left_of_slice().is_some();
            if runner.is_pending {
                let by_wall = account.time + (now.0 - then) * u32::from(is_running);
                let time = runner.signals.cpu_time().map_or(by_wall, |time| account.lost + time);
                is_blocked |= is_running && time == account.time;
                account.observe(runner.signals.convergence());
                account.charge(time);
                runner.report.cpu_time = time;
            }
            if is_running && (growth > 0 || !is_freeing) {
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
            if self.accounts[index].left_of_slice() != Some(Duration::ZERO) {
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
        let (runner, account) = (&mut self.runners[index], &mut self.accounts[index]);
        account.start_slice();
        if let Some(thread) = &runner.thread {
            thread.resume();
        } else {
            (runner.signals, runner.dropped) = Default::default();
            let Problem { program, unsliced, targets } = self.problem;
            let program = if runner.stage.config.loop_abstraction { unsliced } else { program };
            let worker = Worker {
                index,
                stage: runner.stage.clone(),
                program: Arc::clone(program),
                targets: targets.clone(),
                verifier: self.verifier.clone(),
                meter: Arc::clone(self.meter),
                shared_bounds: self.shared_bounds.clone(),
                signals: Arc::clone(&runner.signals),
                reports: self.channel.0.clone(),
            };
            let builder = thread::Builder::new().name(runner.stage.name.clone()).stack_size(stack);
            let thread = Preemptible::spawn(builder, &self.heartbeat, || worker.run());
            (runner.thread, runner.is_pending) = (Some(thread.map_err(Error::Thread)?), true);
        }
        // The log grows with the logarithm of the time.
        if account.slices.is_power_of_two() {
            let text = format!("Starting stage {}, {account}", runner.stage.name);
            self.log(text);
        }
        Ok(())
    }

    /// Handles the end of a stage.
    fn receive(&mut self, (index, result): Message) {
        self.accounts[index].status = Status::Ended;
        let runner = &mut self.runners[index];
        runner.is_pending = false;
        runner.thread.iter().for_each(Preemptible::resume);
        let name = runner.stage.name.clone();
        let (mut report, invariants) = match result {
            Ok(result) => result,
            Err(error) => {
                runner.report.notes.push(format!("stage {name} failed: {error}"));
                self.errors.extend(self.result.found_by.is_none().then_some(error));
                return self.log(format!("Stage {name} failed"));
            }
        };
        let outcome = report.outcome.as_mut().expect("workers report an outcome");
        let is_cancelled = *outcome.verdict() == Verdict::Unknown(Reason::Stopped(Stop::Cancelled));
        if let Some(stop) = runner.dropped.clone().filter(|_| is_cancelled) {
            *outcome = Outcome::unknown(Reason::Stopped(stop));
        }
        report.cpu_time += self.accounts[index].lost;
        let (outcome, cpu) = (outcome.clone(), report.cpu_time.as_secs_f64());
        self.accounts[index].charge(report.cpu_time);
        runner.report = report;
        self.log(format!("Stage {name}: {}, after {cpu:.3} s of CPU time", outcome.verdict()));
        if self.result.found_by.is_none() && !matches!(outcome.verdict(), Verdict::Unknown(_)) {
            (self.result.outcome, self.result.found_by) = (outcome, Some(name));
            self.result.invariants = invariants.unwrap_or_default();
        }
    }

    /// Returns the memory of stages that have ended, and selects further ones to end.
    fn drop_stages(&mut self, cx: &Cx) {
        let mut freed = 0;
        for (runner, account) in self.runners.iter_mut().zip(&mut self.accounts) {
            if !runner.is_pending && runner.thread.take_if(|t| t.is_finished()).is_some() {
                freed += account.memory;
                if std::mem::take(&mut runner.is_evicted) {
                    account.evict();
                }
            }
        }
        if freed > policy::SMALL_MEMORY {
            trim_heap();
            self.observed.1 = memory_used().unwrap_or(0);
        }
        let (used, limit) = (self.observed.1, self.verifier.config.memory.map(|limit| limit.0));
        self.meter.memory_out.fetch_or(limit.is_some_and(|limit| used > limit), Relaxed);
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
        if let Some(index) = late().or_else(|| policy::over_allowance(&self.accounts)) {
            let (runner, account) = (&mut self.runners[index], &self.accounts[index]);
            runner.is_evicted = true;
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

    /// Cancels all stages and collects the reports that arrive within the grace period.
    fn shut_down(&mut self, stop: Stop) {
        self.runners.iter().for_each(|runner| runner.signals.cancel.cancel());
        let least = SHUTDOWN_GRACE * u32::from(self.result.found_by.is_none());
        let grace = self.verifier.shutdown_grace.map_or(Duration::MAX, |grace| grace.max(least));
        // Otherwise suspended threads end a little later, unless the process has exited by then.
        if !grace.is_zero() {
            for index in 0..self.runners.len() {
                let why = self.runners[index].dropped.clone().unwrap_or_else(|| stop.clone());
                self.drop_stage(index, why);
            }
            let start = Instant::now();
            while self.runners.iter().any(|runner| runner.is_pending)
                && let Ok(last) = self.channel.1.recv_timeout(grace.saturating_sub(start.elapsed()))
            {
                self.receive(last);
            }
        }
        if self.verifier.shutdown_grace.is_none() {
            let threads = self.runners.iter_mut().filter_map(|runner| runner.thread.take());
            threads.for_each(|thread| thread.join().expect("workers catch panics"));
        }
        self.log("Stopping analysis".into());
    }

    /// The most informative reason: an unsupported construct, a limit, or that of the last stage.
    fn unknown(&self, cx: &Cx) -> Outcome {
        let program = self.problem.program;
        let outcomes = self.runners.iter().filter_map(|runner| runner.report.outcome.as_ref());
        let mut reasons = outcomes.clone().filter_map(|outcome| match outcome.verdict() {
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::True | Verdict::False(_) => None,
        });
        // What only some stages lack, such as recursion, does not explain why the others failed.
        let unsupported = reasons.clone().find(|reason| {
            let Reason::Unsupported { construct, .. } = reason else { return false };
            let op = cfa::Op::Unsupported { construct: construct.clone() };
            self.runners.len() == 1 || program.edges.iter().any(|edge| edge.op == op)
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
        let obstacle = expired.filter(|_| cx.left_of_share().is_none()).and_then(|limit| {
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
            let entry = match &edge.op {
                cfa::Op::Unsupported { construct }
                    if program.is_users(edge.span)
                        && *construct != cfa::Construct::InvalidCallee =>
                {
                    return Some((edge, construct));
                }
                cfa::Op::Call { callee, .. } => program.func(*callee).body.map(|body| body.entry),
                _ => None,
            };
            open.extend(entry.into_iter().chain([edge.dst]).filter(|&next| seen.insert(next)));
        }
    }
    None
}
