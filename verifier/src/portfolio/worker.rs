// SPDX-License-Identifier: Apache-2.0
//! The thread of a stage: builds its engine and runs it once. The engine does not notice that it is
//! suspended between time slices.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};
use std::sync::mpsc::Sender;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use cfa::{NodeId, Program};
use cpa_core::{Budget, CancelToken, Convergence, Cx, Engine, Invariants, Progress, Stop, Verdict};
use smt::solver::ThreadClock;

use crate::engines::shared_bounds::SharedBounds;
use crate::resources::{Meter, RunBudget, thread_time};
use crate::schedule::Stage;
use crate::{Error, StageReport, Task, Verifier};

/// Minimum wall time between two readings of the CPU clock, each of which is a system call.
const POLL_INTERVAL: Duration = Duration::from_micros(500);

/// The index of a stage, and its result.
pub(super) type Message = (usize, Result<(StageReport, Option<Invariants>), Error>);

/// What a stage shares with the scheduler while it runs. Neither takes a lock for it.
#[derive(Default)]
pub(super) struct Signals {
    pub(super) cancel: CancelToken,
    clock: OnceLock<Option<ThreadClock>>,
    convergence: AtomicU8,
}

impl Signals {
    /// The CPU time of the stage; `None` if its thread has ended or the system has no such clock.
    pub(super) fn cpu_time(&self) -> Option<Duration> {
        self.clock.get().map_or(Some(Duration::ZERO), |clock| clock.as_ref()?.now())
    }

    /// The latest convergence that the engine has reported.
    pub(super) fn convergence(&self) -> Convergence {
        let all = [Convergence::Unknown, Convergence::Converging, Convergence::Diverging];
        let code = self.convergence.load(Relaxed);
        all.into_iter().find(|&convergence| convergence as u8 == code).unwrap_or_default()
    }
}

pub(super) struct Worker {
    pub(super) index: usize,
    pub(super) stage: Stage,
    pub(super) program: Arc<Program>,
    pub(super) targets: BTreeSet<NodeId>,
    pub(super) verifier: Verifier,
    pub(super) meter: Arc<Meter>,
    pub(super) shared_bounds: Option<SharedBounds>,
    pub(super) signals: Arc<Signals>,
    pub(super) reports: Sender<Message>,
}

impl Worker {
    /// Runs the stage and sends one message. The engine is freed afterwards, so that a verdict does
    /// not wait for that.
    pub(super) fn run(self) {
        self.signals.clock.get_or_init(ThreadClock::of_this_thread);
        let budget = StageBudget {
            run: self.meter.attach(),
            limit: self.stage.time_slice.filter(|_| self.stage.once),
            next_poll: Cell::new(Instant::now()),
        };
        let mut cx = Cx::new(Box::new(budget), self.signals.cancel.clone());
        let mut engine = None;
        let search = AssertUnwindSafe(|| self.search(&mut cx, &mut engine));
        let result = panic::catch_unwind(search).unwrap_or(Err(Error::Panic));
        let _ = self.reports.send((self.index, result));
        // An engine that has panicked may do so again.
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(engine)));
    }

    fn search(
        &self,
        cx: &mut Cx,
        engine: &mut Option<Box<dyn Engine>>,
    ) -> Result<(StageReport, Option<Invariants>), Error> {
        let Self { stage: Stage { name, config, .. }, program, verifier, .. } = self;
        let task = Task::new(program.clone(), self.targets.clone(), config.clone());
        let (observer, shared_bounds) = (verifier.observer.clone(), self.shared_bounds.clone());
        let task = Task { observer, shared_bounds, ..task };
        let engine = engine.insert(crate::engines::build(&task)?);
        let (signals, observer) = (self.signals.clone(), verifier.observer.clone());
        let (stage, observed) = (name.clone(), program.clone());
        cx.on_progress(move |progress| match *progress {
            Progress::Convergence(convergence) => {
                signals.convergence.store(convergence as u8, Relaxed)
            }
            _ => observer.progress(&stage, &observed, progress),
        });
        let outcome = engine.run(cx);
        let proved = verifier.invariants && *outcome.verdict() == Verdict::True;
        let invariants = proved.then(|| engine.invariants());
        verifier.observer.inspect(name, program, &**engine);
        let report = StageReport {
            name: name.clone(),
            outcome: Some(outcome),
            notes: task.notes.take(),
            statistics: engine.statistics(),
            cpu_time: thread_time(),
        };
        Ok((report, invariants))
    }
}

/// The budget of a stage, within that of the run. Time elapses only while the stage runs.
struct StageBudget {
    run: RunBudget,
    /// The CPU time of a stage that gets only one time slice.
    limit: Option<Duration>,
    next_poll: Cell<Instant>,
}

impl Budget for StageBudget {
    fn check(&self) -> Result<(), Stop> {
        let now = Instant::now();
        if now < self.next_poll.get() {
            return Ok(());
        }
        self.run.check()?;
        if self.limit.is_some_and(|limit| thread_time() >= limit) {
            return Err(Stop::Timeout);
        }
        self.next_poll.set(now + POLL_INTERVAL);
        Ok(())
    }

    fn remaining(&self) -> Option<Duration> {
        let own = self.limit.map(|limit| limit.saturating_sub(thread_time()));
        own.into_iter().chain(self.run.remaining()).min()
    }

    fn elapsed(&self) -> Duration {
        thread_time()
    }
}
