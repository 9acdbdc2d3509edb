// SPDX-License-Identifier: Apache-2.0
//! A stage as a coroutine: a thread that runs for a *quantum* of steps, and then waits for the next.
//!
//! The scheduler holds the [`Coroutine`], and the thread the [`Yielder`]. The thread pauses at the first
//! check of its budget after the end of the quantum, or earlier if it has an [`Event`] to report.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, OnceLock};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use cfa::NodeId;
use cpa_core::{CancelToken, Convergence, Counterexample, Invariants, Outcome, Verdict};
use smt::solver::ThreadClock;
use steps::{Steps, Stopwatch};

use crate::resources::thread_time;
use crate::{Error, StageReport};

/// Why a stage pauses.
pub(super) enum Event {
    /// The stage has nothing to report but its steps and its facts.
    Progress,
    /// A confirmed violation, after which the stage goes on.
    Violation {
        outcome: Outcome,
        /// The targets that are no longer of interest.
        dropped: BTreeSet<NodeId>,
    },
    /// A counterexample of the slice could not be reproduced on the original program.
    Spurious,
    /// The stage has published the result of a pass of abstract interpretation.
    PassResult {
        /// Whether the pass was not cut off.
        is_complete: bool,
    },
    /// The last event: the report, and the invariants of a proof. A violation in it is confirmed
    /// and leaves no target of interest.
    Ended(Result<(StageReport, Invariants), Error>),
}

impl Event {
    /// The confirmed counterexample that the event reports, if any.
    pub(super) fn violation(&self) -> Option<&Counterexample> {
        let outcome = match self {
            Event::Violation { outcome, .. } => outcome,
            Event::Ended(Ok((report, _))) => report.outcome.as_ref()?,
            Event::Progress | Event::Spurious | Event::PassResult { .. } | Event::Ended(Err(_)) => {
                return None;
            }
        };
        match outcome.verdict() {
            Verdict::False(run) => Some(run),
            Verdict::True | Verdict::Unknown(_) => None,
        }
    }
}

/// What the engine of a stage has last said about itself.
#[derive(Clone, Copy, Default)]
pub(super) struct EngineStatus {
    pub(super) convergence: Convergence,
    /// Whether the engine can drop a violated target and continue without a restart; see
    /// [`cpa_core::Engine::is_incremental`].
    pub(super) is_incremental: bool,
    /// The pass of abstract interpretation that the engine is working on.
    pub(super) pass: Option<&'static str>,
}

/// What a stage has done in one quantum.
pub(super) struct Quantum {
    pub(super) steps: Steps,
    pub(super) status: EngineStatus,
    pub(super) event: Event,
}

/// The data that both the scheduler and the stage may access at any time. No result depends on the
/// timing of these accesses.
#[derive(Default)]
pub(super) struct Shared {
    pub(super) cancel: CancelToken,
    /// Whether the thread occupies a core.
    is_busy: AtomicBool,
    clock: OnceLock<Option<ThreadClock>>,
    /// The CPU time of the stage's thread at its latest pause, in nanoseconds. The value is saved
    /// because the thread's clock cannot be read after the thread ends.
    own_nanos: AtomicU64,
    /// The CPU time that helper threads have used for the stage, in nanoseconds.
    helper_nanos: AtomicU64,
}

impl Shared {
    pub(super) fn add_helper_time(&self, time: Duration) {
        self.helper_nanos.fetch_add(time.as_nanos() as u64, Relaxed);
    }
}

/// The scheduler's handle on the thread of a stage.
pub(super) struct Coroutine {
    handle: JoinHandle<()>,
    shared: Arc<Shared>,
    /// The channel that grants quanta to the stage; `None` once the stage is cancelled.
    grants: Option<Sender<Steps>>,
    quanta: Receiver<Quantum>,
    /// Whether the stage has been granted a quantum whose result has not been received yet.
    has_grant: bool,
    /// The CPU time that has been [taken](Self::take_cpu_time).
    taken: Duration,
}

impl Coroutine {
    /// Starts a thread that waits for its first grant of steps and then calls `work`. `work` must
    /// end by calling [`finish`](Yielder::finish).
    pub(super) fn spawn(
        builder: Builder,
        work: impl FnOnce(Yielder) + Send + 'static,
    ) -> io::Result<Self> {
        let (grant_sender, grants) = mpsc::channel();
        let (quantum_sender, quanta) = mpsc::channel();
        let shared = Arc::new(Shared::default());
        let theirs = Arc::clone(&shared);
        let handle = builder.spawn(move || {
            theirs.clock.get_or_init(ThreadClock::of_this_thread);
            let yielder = Yielder {
                shared: theirs,
                grants,
                quanta: quantum_sender,
                watch: Cell::new(Stopwatch::start()),
                granted: Cell::default(),
                status: Cell::default(),
            };
            yielder.await_grant();
            work(yielder);
        })?;
        let grants = Some(grant_sender);
        Ok(Self { handle, shared, grants, quanta, has_grant: false, taken: Duration::ZERO })
    }

    /// Lets the stage run its next quantum, unless it has been granted that quantum already.
    pub(super) fn grant(&mut self, steps: Steps) {
        if let Some(grants) = &self.grants
            && !self.has_grant
        {
            self.has_grant = true;
            self.shared.is_busy.store(true, Relaxed);
            // If the thread has gone, `receive` reports that.
            _ = grants.send(steps);
        }
    }

    pub(super) fn has_grant(&self) -> bool {
        self.has_grant
    }

    pub(super) fn is_busy(&self) -> bool {
        self.shared.is_busy.load(Relaxed)
    }

    /// Waits at most `wait` for the stage to finish its quantum, and returns what the stage
    /// reports; `None` on a timeout.
    pub(super) fn receive(&mut self, wait: Duration) -> Option<Quantum> {
        let quantum = match self.quanta.recv_timeout(wait) {
            Ok(quantum) => quantum,
            Err(RecvTimeoutError::Timeout) => return None,
            Err(RecvTimeoutError::Disconnected) => Quantum {
                steps: Steps::ZERO,
                status: EngineStatus::default(),
                event: Event::Ended(Err(Error::Panic)),
            },
        };
        self.has_grant = false;
        Some(quantum)
    }

    /// Lets the stage run to its end without further grants. Each check of its budget fails.
    pub(super) fn cancel(&mut self) {
        self.shared.cancel.cancel();
        self.grants = None;
    }

    /// Cancels the stage, and returns its thread, which frees the memory of the engine.
    pub(super) fn retire(mut self) -> JoinHandle<()> {
        self.cancel();
        self.handle
    }

    /// The CPU time of the stage since the last call.
    pub(super) fn take_cpu_time(&mut self) -> Duration {
        let Shared { clock, own_nanos, helper_nanos, .. } = &*self.shared;
        let now = clock.get().and_then(|clock| clock.as_ref()?.now());
        let own = now.unwrap_or(Duration::from_nanos(own_nanos.load(Relaxed)));
        let total = own + Duration::from_nanos(helper_nanos.load(Relaxed));
        let new = total.saturating_sub(self.taken);
        self.taken += new;
        new
    }
}

/// The handle through which a stage pauses and reports to the scheduler.
pub(super) struct Yielder {
    pub(super) shared: Arc<Shared>,
    grants: Receiver<Steps>,
    quanta: Sender<Quantum>,
    /// Measures the steps since the start of the current quantum.
    watch: Cell<Stopwatch>,
    granted: Cell<Steps>,
    pub(super) status: Cell<EngineStatus>,
}

impl Yielder {
    /// Pauses if the quantum is used up.
    pub(super) fn checkpoint(&self) {
        if self.watch.get().elapsed() >= self.granted.get() {
            self.pause(Event::Progress);
        }
    }

    /// Does some work within the current quantum, however long that work takes.
    pub(super) fn without_pausing<T>(&self, work: impl FnOnce() -> T) -> T {
        let granted = self.granted.replace(Steps::MAX);
        let result = work();
        self.granted.set(granted);
        result
    }

    /// Ends the quantum with an event, and waits for the next quantum.
    pub(super) fn pause(&self, event: Event) {
        self.send(event);
        self.await_grant();
    }

    /// Sends the stage's final `result` to the scheduler, which ends its last quantum.
    pub(super) fn finish(&self, result: Result<(StageReport, Invariants), Error>) {
        self.send(Event::Ended(result));
    }

    fn send(&self, event: Event) {
        let steps = self.watch.replace(Stopwatch::start()).elapsed();
        self.shared.own_nanos.store(thread_time().as_nanos() as u64, Relaxed);
        self.shared.is_busy.store(false, Relaxed);
        // The scheduler does not wait for every cancelled stage.
        _ = self.quanta.send(Quantum { steps, status: self.status.get(), event });
    }

    fn await_grant(&self) {
        if let Ok(steps) = self.grants.recv() {
            self.granted.set(steps);
        } else {
            self.shared.cancel.cancel();
            self.granted.set(Steps::MAX);
        }
    }
}
