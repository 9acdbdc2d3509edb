// SPDX-License-Identifier: Apache-2.0
//! The thread of a stage: builds its engine, runs it, and reports each violation. The engine does
//! not notice that it is suspended between time slices.

use std::cell::Cell;
use std::ops::ControlFlow;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::Sender;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use algo_absint::Wanted;
use cfa::Program;
use cpa_core::{
    Assurance, Budget, CancelToken, Convergence, Counterexample, Cx, Engine, Invariants, Outcome,
    Progress, Reason, Stop, Verdict, Workers,
};
use invgen::SpareCore;
use smt::solver::ThreadClock;

use super::Problem;
use super::preemption::Gate;
use crate::config::Technique;
use crate::resources::{Meter, RunBudget, stack_size, thread_time};
use crate::schedule::Stage;
use crate::{Error, StageReport, Task, Verifier};

/// Minimum wall time between two readings of the CPU clock, each of which is a system call.
const POLL_INTERVAL: Duration = Duration::from_micros(500);

/// The most further threads of a stage. Each has an arena of the allocator.
const MAX_WORKERS: usize = 16;

/// The signals of a thread, which identify it, and what has happened in it.
pub(super) type Message = (Arc<Signals>, Event);

/// What a stage tells the scheduler.
pub(super) enum Event {
    /// A confirmed violation, after which the stage goes on.
    Violation(Outcome),
    /// A counterexample of the slice could not be reproduced on the original program.
    Spurious,
    /// The resident stage has published the result of a pass, and waits to be resumed.
    PassEnded,
    /// The last event: the report, and the invariants of a proof. A violation in it is confirmed
    /// and leaves no target of interest.
    Ended(Result<(StageReport, Invariants), Error>),
}

impl Event {
    /// The confirmed counterexample that it reports, if any.
    pub(super) fn violation(&self) -> Option<&Counterexample> {
        let outcome = match self {
            Event::Violation(outcome) => outcome,
            Event::Ended(Ok((report, _))) => report.outcome.as_ref()?,
            Event::Spurious | Event::PassEnded | Event::Ended(Err(_)) => return None,
        };
        match outcome.verdict() {
            Verdict::False(run) => Some(run),
            Verdict::True | Verdict::Unknown(_) => None,
        }
    }
}

/// What a stage shares with the scheduler while it runs. Neither takes a lock for it.
#[derive(Default)]
pub(super) struct Signals {
    pub(super) cancel: CancelToken,
    clock: OnceLock<Option<ThreadClock>>,
    /// The CPU time of the work that further threads have done for it.
    helper_nanos: AtomicU64,
    convergence: AtomicU8,
    /// See [`Engine::is_incremental`].
    pub(super) is_incremental: AtomicBool,
    /// Whether it is confirming a counterexample, which its time slice does not limit.
    pub(super) is_confirming: AtomicBool,
}

impl Signals {
    /// The CPU time of the stage; `None` if its thread has ended or the system has no such clock.
    pub(super) fn cpu_time(&self) -> Option<Duration> {
        let own = self.clock.get().map_or(Some(Duration::ZERO), |clock| clock.as_ref()?.now())?;
        Some(own + self.helper_time())
    }

    fn helper_time(&self) -> Duration {
        Duration::from_nanos(self.helper_nanos.load(Relaxed))
    }

    /// The latest convergence that the engine has reported.
    pub(super) fn convergence(&self) -> Convergence {
        let all = [Convergence::Unknown, Convergence::Converging, Convergence::Diverging];
        let code = self.convergence.load(Relaxed);
        all.into_iter().find(|&convergence| convergence as u8 == code).unwrap_or_default()
    }
}

pub(super) struct Worker {
    pub(super) is_resident: bool,
    pub(super) wanted: Wanted,
    /// How many threads it may run at the same time. That is 1 unless it is the only stage.
    pub(super) cores: usize,
    pub(super) stage: Stage,
    pub(super) problem: Arc<Problem>,
    pub(super) verifier: Verifier,
    pub(super) meter: Arc<Meter>,
    pub(super) gate: Arc<Gate>,
    pub(super) signals: Arc<Signals>,
    pub(super) events: Sender<Message>,
}

impl Worker {
    /// Runs the stage. The engine is freed after the last event, so that a verdict does not
    /// wait for that.
    pub(super) fn run(self) {
        self.signals.clock.get_or_init(ThreadClock::of_this_thread);
        let budget = StageBudget {
            run: self.meter.attach(),
            limit: if self.stage.once { self.stage.time_slice } else { None },
            signals: Arc::clone(&self.signals),
            gate: Arc::clone(&self.gate),
            next_poll: Cell::new(Instant::now()),
            helps_since: Cell::new(None),
        };
        let mut cx = Cx::new(Box::new(budget), self.signals.cancel.clone());
        let mut engine = None;
        let search = AssertUnwindSafe(|| self.search(&mut cx, &mut engine));
        let result = panic::catch_unwind(search).unwrap_or(Err(Error::Panic));
        self.send(Event::Ended(result));
        // An engine that has panicked may do so again.
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(engine)));
    }

    fn send(&self, event: Event) {
        // The scheduler does not wait for cancelled stages.
        _ = self.events.send((Arc::clone(&self.signals), event));
    }

    /// The program to analyse. Loop abstraction works on whole loop statements, so not on a slice.
    fn program(&self) -> &Arc<Program> {
        let Problem { original, program, .. } = &*self.problem;
        if self.stage.config.loop_abstraction { original } else { program }
    }

    /// Further threads for the engine, which may end the stage with a proof. Hence there are none for
    /// loop abstraction, whose inner analyses do not decide the stage.
    fn spare_core(&self) -> Option<SpareCore> {
        let Stage { config, time_slice, .. } = &self.stage;
        let runs_alone = self.cores > 1 && (time_slice.is_none() || self.is_resident);
        if !runs_alone || config.loop_abstraction {
            return None;
        }
        let (meter, signals) = (Arc::clone(&self.meter), Arc::clone(&self.signals));
        // The further threads of the resident stage pause with it at the end of its turn.
        let gate = if self.is_resident { Arc::clone(&self.gate) } else { Arc::default() };
        let budget = move || -> Box<dyn Budget> {
            Box::new(StageBudget {
                run: meter.attach(),
                limit: None,
                signals: Arc::clone(&signals),
                gate: Arc::clone(&gate),
                next_poll: Cell::new(Instant::now()),
                helps_since: Cell::new(Some(thread_time())),
            })
        };
        let count = self.cores.min(MAX_WORKERS);
        let workers =
            Workers { count, stack_size: stack_size(count + 1), budget: Arc::new(budget) };
        Some(SpareCore { workers, on_proof: self.signals.cancel.clone() })
    }

    /// An engine for the targets that are open now.
    fn build(&self, task: &mut Task) -> Result<Box<dyn Engine>, Error> {
        task.targets = self.problem.facts.open();
        let mut engine = crate::engines::build(task)?;
        engine.share(&self.problem.facts);
        self.signals.is_incremental.store(engine.is_incremental(), Relaxed);
        Ok(engine)
    }

    fn search(
        &self,
        cx: &mut Cx,
        engine: &mut Option<Box<dyn Engine>>,
    ) -> Result<(StageReport, Invariants), Error> {
        let Self { stage: Stage { name, config, .. }, verifier, .. } = self;
        let program = self.program();
        let mut task = Task::new(program.clone(), Default::default(), config.clone());
        task.observer = verifier.observer.clone();
        task.self_check = verifier.self_check.clone();
        task.incremental = verifier.incremental.clone();
        task.wanted = self.wanted.clone();
        // Invariants are tested even if nobody asks for them.
        task.wanted.invariants |= task.self_check.is_some();
        task.spare_core = self.spare_core();
        let engine = engine.insert(self.build(&mut task)?);
        let (signals, observer) = (self.signals.clone(), verifier.observer.clone());
        let (stage, observed) = (name.clone(), program.clone());
        let (is_resident, gate, events) =
            (self.is_resident, self.gate.clone(), self.events.clone());
        cx.on_progress(move |progress| {
            if let Progress::Convergence(convergence) = *progress {
                return signals.convergence.store(convergence as u8, Relaxed);
            }
            observer.progress(&stage, &observed, progress);
            if is_resident && let Progress::Interpreted { .. } = progress {
                gate.close();
                _ = events.send((Arc::clone(&signals), Event::PassEnded));
                if !signals.cancel.is_cancelled() {
                    gate.checkpoint();
                }
            }
        });
        let outcome = loop {
            let outcome = self.repeat_violation(cx).unwrap_or_else(|| engine.run(cx));
            self.test_proofs(cx, &outcome)?;
            if let ControlFlow::Break(outcome) = self.publish(cx, outcome) {
                break outcome;
            }
            if let Err(stop) = cx.check() {
                break Outcome::unknown(Reason::Stopped(stop));
            }
            if !engine.is_incremental() {
                *engine = self.build(&mut task)?;
            }
        };
        let exports = verifier.invariants && *outcome.verdict() == Verdict::True;
        let invariants = if exports { engine.invariants() } else { Invariants::new() };
        verifier.observer.inspect(name, program, &**engine);
        let report = StageReport {
            name: name.clone(),
            outcome: Some(outcome),
            notes: task.notes.take(),
            statistics: engine.statistics(),
            convergence: self.signals.convergence(),
            cpu_time: thread_time() + self.signals.helper_time(),
        };
        Ok((report, invariants))
    }

    /// A violation with the inputs of one from an earlier run, if this is a stage that executes the program.
    fn repeat_violation(&self, cx: &Cx) -> Option<Outcome> {
        let incremental = self.verifier.incremental.as_ref();
        let incremental =
            incremental.filter(|_| self.stage.config.algorithm == Technique::Execution)?;
        let (expectations, program) = (incremental.expectations.as_ref()?, self.program());
        let mut saved = std::iter::from_fn(|| expectations.next_violation());
        let run = saved.find_map(|run| run.tried_on(cx, program, &self.problem.facts.open()))?;
        Some(Outcome::conclude(Verdict::False(run), Assurance::full(), program.assumptions.clone()))
    }

    /// Fails if the inputs of a violation contradict a proof.
    fn test_proofs(&self, cx: &Cx, outcome: &Outcome) -> Result<(), Error> {
        let Verdict::False(run) = outcome.verdict() else { return Ok(()) };
        self.signals.is_confirming.store(true, Relaxed);
        let result = self.problem.test_proofs(cx, self.program(), run);
        self.signals.is_confirming.store(false, Relaxed);
        result
    }

    /// Confirms and reports a violation, and drops its targets. Breaks with the outcome of the stage
    /// if that is to end.
    fn publish(&self, cx: &Cx, outcome: Outcome) -> ControlFlow<Outcome> {
        let Verdict::False(run) = outcome.verdict() else { return ControlFlow::Break(outcome) };
        let problem = &*self.problem;
        if !problem.facts.is_open(run.end(self.program())) {
            return ControlFlow::Continue(());
        }
        self.signals.is_confirming.store(true, Relaxed);
        let confirmed = problem.confirm(cx, self.program(), run);
        let stopped = cx.check().err();
        self.signals.is_confirming.store(false, Relaxed);
        let Some(run) = confirmed else {
            let reason = stopped.map(Reason::Stopped).unwrap_or_else(|| {
                self.send(Event::Spurious);
                Reason::NotPrecise("it is one of a slice of the program".into())
            });
            return ControlFlow::Break(Outcome::unknown(reason));
        };
        let (wanted, dropped) = problem.split_at(run.end(&problem.original));
        let assumptions = outcome.assumptions().to_vec();
        let outcome =
            Outcome::conclude(Verdict::False(run), outcome.assurance().clone(), assumptions);
        if wanted.is_empty() {
            return ControlFlow::Break(outcome);
        }
        // In this order, the scheduler has the violation before any outcome that leaves it out.
        self.send(Event::Violation(outcome));
        problem.facts.drop_targets(dropped);
        ControlFlow::Continue(())
    }
}

/// The budget of a stage, within that of the run. Time elapses only while the stage runs.
struct StageBudget {
    run: RunBudget,
    /// The CPU time of a stage that gets only one time slice.
    limit: Option<Duration>,
    signals: Arc<Signals>,
    gate: Arc<Gate>,
    next_poll: Cell<Instant>,
    /// On a further thread of the stage, the CPU time of that up to which the stage has been charged.
    helps_since: Cell<Option<Duration>>,
}

impl Drop for StageBudget {
    fn drop(&mut self) {
        self.charge_help();
    }
}

impl StageBudget {
    /// Adds the time of a further thread to that of its stage.
    fn charge_help(&self) {
        if let Some(since) = self.helps_since.get() {
            let now = thread_time();
            self.signals
                .helper_nanos
                .fetch_add(now.saturating_sub(since).as_nanos() as u64, Relaxed);
            self.helps_since.set(Some(now));
        }
    }

    fn left_of_limit(&self) -> Option<Duration> {
        if self.signals.is_confirming.load(Relaxed) {
            return None;
        }
        Some(self.limit?.saturating_sub(thread_time()))
    }
}

impl Budget for StageBudget {
    fn check(&self) -> Result<(), Stop> {
        let now = Instant::now();
        if now < self.next_poll.get() {
            return Ok(());
        }
        self.charge_help();
        self.gate.checkpoint();
        self.run.check()?;
        if self.left_of_limit() == Some(Duration::ZERO) {
            return Err(Stop::Timeout);
        }
        self.next_poll.set(now + POLL_INTERVAL);
        Ok(())
    }

    fn remaining(&self) -> Option<Duration> {
        self.left_of_limit().into_iter().chain(self.run.remaining()).min()
    }

    fn elapsed(&self) -> Duration {
        thread_time()
    }
}
