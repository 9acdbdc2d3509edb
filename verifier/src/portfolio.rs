// SPDX-License-Identifier: Apache-2.0
//! The portfolio scheduler: runs stages in doubling time slices until one has a verdict.
//!
//! Each stage has its own thread and solver contexts; at most one stage per core runs at a time.
//! Under memory pressure the stage that has allocated most is evicted.

mod worker;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use cfa::{NodeId, Program};
use cpa_core::{Assurance, CancelToken, Cx, Invariants, Outcome, Reason, Stop, Verdict};

use self::worker::{Message, Signals, TimeSlice, Worker};
use crate::resources::{Meter, memory_used, stack_size, trim_heap};
use crate::schedule::Stage;
use crate::{Error, SearchReport, StageReport, Task, Verifier};

/// The percentage of the memory limit above which stages are evicted.
const MEMORY_PRESSURE: u64 = 75;
/// How often the scheduler checks limits.
const TICK: Duration = Duration::from_millis(25);
/// Extra time before interrupting a stage that would lose its work.
const SUSPENSION_GRACE: Duration = Duration::from_secs(2);
/// Lengthens the slices of a stage whose final solver query restarts in each slice.
const FINAL_QUERY_FACTOR: u32 = 6;
/// How long a run without a verdict waits at least for the reports of cancelled stages.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);

/// The scheduler's view of a stage.
#[derive(Default)]
struct Runner {
    stage: Stage,
    /// Dropped to end the thread.
    sender: Option<Sender<TimeSlice>>,
    cancel: CancelToken,
    signals: Arc<Signals>,
    /// The time slices started, not counting the probe.
    slices: u32,
    /// Whether the latest time slice is the probe.
    probing: bool,
    report: StageReport,
    /// Growth of the process in bytes while the stage ran, split among concurrent stages.
    allocated: u64,
    evicted: bool,
}

impl Runner {
    fn started(&self) -> bool {
        self.slices > 0 || self.probing
    }
}

/// When a stage that overruns its slice, usually in a solver call, is interrupted.
struct Deadline {
    cpu: Duration,
    /// The fallback for systems without per-thread clocks.
    wall: Instant,
}

/// One run of a list of stages, which are identified by their index.
pub(crate) struct Portfolio<'a> {
    verifier: &'a Verifier,
    meter: &'a Meter,
    program: Arc<Program>,
    cores: usize,
    runners: Vec<Runner>,
    threads: Vec<JoinHandle<()>>,
    messages: Receiver<Message>,
    /// Stages whose probe has not started.
    probes: VecDeque<usize>,
    /// Stages waiting for a regular time slice, including those that are still probing.
    waiting: VecDeque<usize>,
    active: BTreeMap<usize, Option<Deadline>>,
    errors: Vec<Error>,
    /// Resident bytes at the last tick.
    memory: u64,
    /// The stage evicted last, until its thread has ended.
    evicting: Option<usize>,
    result: SearchReport,
}

impl<'a> Portfolio<'a> {
    /// Starts an idle thread for each stage.
    pub(crate) fn spawn(
        verifier: &'a Verifier,
        meter: &'a Arc<Meter>,
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        mut stages: Vec<Stage>,
        log: Vec<(Duration, String)>,
    ) -> Result<Self, Error> {
        let cores = match verifier.config.cores {
            0 => thread::available_parallelism().map_or(1, usize::from),
            cores => cores as usize,
        };
        // A stage that runs to completion usually ends the run, so later ones are not probed.
        let sliced = stages.iter().take_while(|stage| stage.time_slice.is_some()).count();
        let mut probes: VecDeque<_> = (0..sliced).filter(|&i| stages[i].probe.is_some()).collect();
        if let Some(first) = (0..sliced).find(|&i| cores > 1 && stages[i].head_start.is_some()) {
            stages[first].probe = stages[first].head_start;
            probes.retain(|&index| index != first);
            probes.push_front(first);
        }
        let (reports, messages) = mpsc::channel();
        let (mut runners, mut threads, stack) = (Vec::new(), Vec::new(), stack_size(stages.len()));
        for (index, stage) in stages.into_iter().enumerate() {
            let (sender, slices) = mpsc::channel();
            let Stage { name, config, .. } = stage.clone();
            let thread = thread::Builder::new().name(name.clone()).stack_size(stack);
            let report = StageReport { name: name.clone(), ..StageReport::default() };
            runners.push(Runner { stage, sender: Some(sender), report, ..Runner::default() });
            let (signals, reports) = (Arc::clone(&runners[index].signals), reports.clone());
            let (program, targets, meter) = (program.clone(), targets.clone(), meter.clone());
            let (observer, invariants) = (Arc::clone(&verifier.observer), verifier.invariants);
            let work = move || {
                let task = Task { observer, ..Task::new(program, targets, config) };
                let worker = Worker { index, name, signals, slices, reports: reports.clone() };
                let run = AssertUnwindSafe(|| Rc::new(worker).run(&task, &meter, invariants));
                if let Err(error) = panic::catch_unwind(run).unwrap_or(Err(Error::Panic)) {
                    let _ = reports.send((index, Err(error)));
                }
            };
            threads.push(thread.spawn(work).map_err(Error::Thread)?);
        }
        let cancelled = Outcome::unknown(Reason::Stopped(Stop::Cancelled));
        let result = SearchReport { log, ..SearchReport::new(targets.clone(), cancelled) };
        Ok(Self {
            verifier,
            meter,
            program: Arc::clone(program),
            cores,
            waiting: (0..runners.len()).collect(),
            runners,
            threads,
            messages,
            probes,
            active: BTreeMap::new(),
            errors: Vec::new(),
            memory: 0,
            evicting: None,
            result,
        })
    }

    /// Runs until a stage has a verdict, all have given up, or `cx` stops.
    pub(crate) fn run(mut self, cx: &Cx) -> Result<SearchReport, Error> {
        while self.result.found_by.is_none() && cx.check().is_ok() {
            self.interrupt_overruns();
            self.watch_memory();
            while self.active.len() < self.cores {
                let Some(next) = self.next() else { break };
                self.start(next);
            }
            if self.active.is_empty() {
                break;
            }
            match self.messages.recv_timeout(TICK) {
                Ok(message) => self.receive(message),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            self.meter.poll();
        }
        self.shut_down();
        if self.result.found_by.is_none() {
            self.result.outcome = self.unknown(cx);
        }
        let reported = self.runners.iter().any(|runner| runner.report.outcome.is_some());
        let started = self.runners.into_iter().filter(Runner::started);
        match self.errors.into_iter().find(|error| !(reported && matches!(error, Error::Panic))) {
            Some(error) => Err(error),
            None => Ok(SearchReport { stages: started.map(|r| r.report).collect(), ..self.result }),
        }
    }

    fn log(&mut self, text: String) {
        self.result.log.push((self.meter.start.elapsed(), text));
    }

    /// The next stage to run: probes first, then round-robin. A suspended stage overtakes a fresh
    /// one if all its slices, including the next, total at most a quarter of the other's first.
    /// A converging stage repeats its probe whenever it has had less than half of the time.
    fn next(&mut self) -> Option<usize> {
        let total: Duration = self.runners.iter().map(|runner| runner.report.cpu_time).sum();
        let is_owed = |index: &&usize| {
            let Runner { signals, report, stage, .. } = &self.runners[**index];
            signals.converging.load(Relaxed)
                && stage.probe.is_some()
                && report.cpu_time < total / 2
                && !self.active.contains_key(index)
        };
        if let Some(&index) = self.waiting.iter().find(is_owed) {
            self.probes.push_front(index);
        }
        if let Some(index) = self.probes.pop_front() {
            self.runners[index].probing = true;
            return Some(index);
        }
        let is_idle = |index: &usize| !self.active.contains_key(index);
        let idle = self.waiting.iter().position(is_idle)?;
        let first = &self.runners[self.waiting[idle]];
        let fresh = first.stage.time_slice.filter(|_| first.slices == 0);
        let overtakes = |index: &usize| {
            let Runner { slices, stage, .. } = &self.runners[*index];
            let total = stage.time_slice.and_then(|t| t.checked_mul((2u32 << slices.min(&24)) - 1));
            let is_short = total.zip(fresh).is_some_and(|(total, fresh)| total <= fresh / 4);
            *slices > 0 && is_short && is_idle(index)
        };
        let next = self.waiting.remove(self.waiting.iter().position(overtakes).unwrap_or(idle))?;
        self.runners[next].probing = false;
        Some(next)
    }

    /// Grants a stage its next time slice, which is unbounded for the last remaining stage.
    fn start(&mut self, index: usize) {
        let runner = &mut self.runners[index];
        let mut factor = 2u32.saturating_pow(runner.slices);
        if runner.signals.final_query.load(Relaxed) {
            factor = factor.saturating_mul(FINAL_QUERY_FACTOR);
        }
        let alone = self.waiting.is_empty() && self.active.is_empty() && !runner.stage.once;
        let (length, label) = if runner.probing {
            (runner.stage.probe, "probe".to_owned())
        } else {
            runner.slices += 1;
            let first = runner.stage.time_slice.filter(|_| !alone);
            (first.map(|t| t.saturating_mul(factor)), format!("time slice {}", runner.slices))
        };
        // A suspended engine keeps its token, so it is replaced only once it is spent.
        if runner.cancel.is_cancelled() {
            runner.cancel = CancelToken::new();
        }
        let slice = TimeSlice { length, cancel: runner.cancel.clone() };
        if runner.sender.as_ref().is_none_or(|sender| sender.send(slice).is_err()) {
            return;
        }
        let deadline = length.map(|length| Deadline {
            cpu: runner.report.cpu_time.saturating_add(length).saturating_add(length / 2),
            wall: Instant::now() + length.saturating_mul(4) + TICK,
        });
        self.active.insert(index, deadline);
        let limit = length.map_or(String::new(), |length| format!(", for at most {length:?}"));
        self.log(format!("Starting stage {}, {label}{limit}", self.runners[index].stage.name));
    }

    /// Handles the end of a time slice.
    fn receive(&mut self, (index, result): Message) {
        self.active.remove(&index);
        let runner = &mut self.runners[index];
        let name = runner.stage.name.clone();
        let invariants;
        (runner.report, invariants) = match result {
            Ok(report) => report,
            Err(error) => {
                runner.report.notes.push(format!("stage {name} failed: {error}"));
                self.log(format!("Stage {name} failed"));
                self.errors.push(error);
                return self.retire(index);
            }
        };
        let Runner { probing, evicted, stage: Stage { once, .. }, .. } = *runner;
        let outcome = runner.report.outcome.clone().expect("workers report an outcome");
        let cpu = runner.report.cpu_time.as_secs_f64();
        self.log(format!("Stage {name}: {}, after {cpu:.3} s of CPU time", outcome.verdict()));
        match outcome.verdict() {
            Verdict::True | Verdict::False(_) => {
                (self.result.outcome, self.result.found_by) = (outcome, Some(name));
                self.result.invariants = invariants.unwrap_or_else(Invariants::new);
            }
            Verdict::Unknown(Reason::Stopped(Stop::Timeout | Stop::Cancelled))
                if !evicted && (probing || !once) =>
            {
                self.waiting.extend((!probing).then_some(index));
            }
            Verdict::Unknown(_) => self.retire(index),
        }
    }

    /// Ends the thread of a stage, which frees its memory.
    fn retire(&mut self, index: usize) {
        self.runners[index].sender = None;
        self.waiting.retain(|&waiting| waiting != index);
    }

    fn interrupt_overruns(&self) {
        for (&index, deadline) in &self.active {
            let Some(deadline) = deadline else { continue };
            let Runner { signals, cancel, .. } = &self.runners[index];
            let grace = SUSPENSION_GRACE * u32::from(signals.suspends.load(Relaxed));
            let overrun = match signals.clock.get().and_then(|clock| clock.as_ref()?.now()) {
                Some(used) => used >= deadline.cpu.saturating_add(grace),
                None => Instant::now() >= deadline.wall + grace,
            };
            if overrun {
                cancel.cancel();
            }
        }
    }

    /// Attributes memory growth to the active stages and evicts one stage at a time under pressure.
    fn watch_memory(&mut self) {
        let Some(limit) = self.verifier.config.memory.map(|limit| limit.0) else { return };
        if self.evicting.take_if(|index| self.threads[*index].is_finished()).is_some() {
            trim_heap();
        }
        let Some(used) = memory_used() else { return };
        self.meter.memory_out.fetch_or(used > limit, Relaxed);
        let growth = used.saturating_sub(std::mem::replace(&mut self.memory, used));
        for &index in self.active.keys() {
            self.runners[index].allocated += growth / self.active.len() as u64;
        }
        let is_last = self.active.len() + self.waiting.len() <= 1;
        if used <= limit / 100 * MEMORY_PRESSURE || is_last || self.evicting.is_some() {
            return;
        }
        let is_live = |&i: &usize| self.runners[i].started() && !self.threads[i].is_finished();
        let live = (0..self.runners.len()).filter(is_live);
        let Some(index) = live.max_by_key(|&i| self.runners[i].allocated) else { return };
        self.log(format!("Memory pressure: evicting stage {}", self.runners[index].stage.name));
        self.evicting = Some(index);
        self.runners[index].evicted = true;
        self.runners[index].cancel.cancel();
        if !self.active.contains_key(&index) {
            self.retire(index);
        }
    }

    /// Cancels all stages and collects the reports that arrive within the grace period.
    fn shut_down(&mut self) {
        self.runners.iter().for_each(|runner| runner.cancel.cancel());
        let least = SHUTDOWN_GRACE * u32::from(self.result.found_by.is_none());
        let grace = self.verifier.shutdown_grace.map_or(Duration::MAX, |grace| grace.max(least));
        let start = Instant::now();
        while !self.active.is_empty()
            && let Ok((index, result)) =
                self.messages.recv_timeout(grace.saturating_sub(start.elapsed()))
        {
            self.active.remove(&index);
            if let Ok((report, _)) = result {
                self.runners[index].report = report;
            }
        }
        self.runners.iter_mut().for_each(|runner| runner.sender = None);
        if self.verifier.shutdown_grace.is_none() {
            self.threads.drain(..).for_each(|thread| thread.join().expect("workers catch panics"));
        }
        self.log("Stopping analysis".into());
    }

    /// The most informative reason: an unsupported construct, a limit, or that of the last stage.
    fn unknown(&self, cx: &Cx) -> Outcome {
        let outcomes = self.runners.iter().filter_map(|runner| runner.report.outcome.as_ref());
        let mut reasons = outcomes.clone().filter_map(|outcome| match outcome.verdict() {
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::True | Verdict::False(_) => None,
        });
        // What only some stages lack, such as recursion, does not explain why the others failed.
        let unsupported = reasons.clone().find(|reason| {
            let Reason::Unsupported { construct, .. } = reason else { return false };
            let op = cfa::Op::Unsupported { construct: construct.as_str().into() };
            self.runners.len() == 1 || self.program.edges.iter().any(|edge| edge.op == op)
        });
        let expired = (cx.remaining() == Some(Duration::ZERO)).then_some(Stop::Timeout);
        let evicted = self.runners.iter().any(|runner| runner.evicted).then_some(Stop::MemoryOut);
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
            let (edge, construct) = first_unsupported(&self.program)?;
            Some(Reason::Unsupported {
                construct: format!("{construct}; {limit} before it was shown to be unreachable"),
                place: self.program.location(edge.span).to_string(),
            })
        });
        let reason = unsupported.or(unconfirmed).or(obstacle).or(limit).or(reasons.next_back());
        let reason = reason.unwrap_or(Reason::Stopped(Stop::GaveUp("no stage applies".into())));
        let assumptions = outcomes.flat_map(|outcome| outcome.assumptions().to_vec()).collect();
        Outcome::conclude(Verdict::Unknown(reason), Assurance::full(), assumptions)
    }
}

/// The unsupported construct of the user's code that is nearest to the entry.
fn first_unsupported(program: &Program) -> Option<(&cfa::Edge, &str)> {
    let (mut open, mut seen) = (VecDeque::from([program.entry]), BTreeSet::new());
    while let Some(node) = open.pop_front() {
        for edge in program.node(node).leaving.iter().map(|&id| program.edge(id)) {
            let entry = match &edge.op {
                cfa::Op::Unsupported { construct }
                    if program.is_users(edge.span) && **construct != *cfa_c::NO_FUNCTION =>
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
