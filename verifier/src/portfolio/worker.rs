// SPDX-License-Identifier: Apache-2.0
//! The thread of a stage: runs its engine one time slice at a time.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::mpsc::{Receiver, Sender, TryRecvError};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use cpa_core::{Budget, CancelToken, Cx, Invariants, Outcome, Progress, Reason, Stop, Verdict};
use smt::solver::ThreadClock;

use crate::resources::{Meter, RunBudget, thread_time};
use crate::{Error, StageReport, Task};

/// Minimum wall time between two readings of the CPU clock, each of which is a system call.
const POLL_INTERVAL: Duration = Duration::from_micros(500);

/// The index of a stage, and the result of its time slice.
pub(super) type Message = (usize, Result<(StageReport, Option<Invariants>), Error>);

/// Permission to run for some CPU time, or to completion.
pub(super) struct TimeSlice {
    pub(super) length: Option<Duration>,
    pub(super) cancel: CancelToken,
}

/// What the scheduler may read while the stage runs.
#[derive(Default)]
pub(super) struct Signals {
    pub(super) clock: OnceLock<Option<ThreadClock>>,
    /// The engine is suspended inside its budget check, because stopping it would lose its work.
    pub(super) suspends: AtomicBool,
    /// The engine has reported [`Progress::FinalQuery`].
    pub(super) final_query: AtomicBool,
    /// Its latest [`Progress::Converging`].
    pub(super) converging: AtomicBool,
}

pub(super) struct Worker {
    pub(super) index: usize,
    pub(super) name: String,
    pub(super) signals: Arc<Signals>,
    pub(super) slices: Receiver<TimeSlice>,
    pub(super) reports: Sender<Message>,
}

impl Worker {
    /// Serves time slices until the scheduler hangs up. The engine is built in the first one.
    pub(super) fn run(
        self: Rc<Self>,
        task: &Task,
        meter: &Arc<Meter>,
        invariants: bool,
    ) -> Result<(), Error> {
        let Ok(first) = self.slices.recv() else { return Ok(()) };
        let run = Rc::new(meter.attach());
        self.signals.clock.get_or_init(ThreadClock::of_this_thread);
        let mut engine = crate::engines::build(task)?;
        self.signals.suspends.store(engine.restarts(), Relaxed);
        for slice in std::iter::once(first).chain(&self.slices) {
            let budget = SliceBudget {
                run: Rc::clone(&run),
                end: Cell::new(slice.length.map(|length| thread_time() + length)),
                next_poll: Cell::new(Instant::now()),
                suspend: engine.restarts().then(|| Rc::clone(&self)),
            };
            let mut cx = Cx::new(Box::new(budget), slice.cancel);
            let (this, Task { observer, program, .. }) = (Rc::clone(&self), task.clone());
            cx.on_progress(move |progress| {
                this.signals.final_query.fetch_or(*progress == Progress::FinalQuery, Relaxed);
                if let Progress::Converging(converging) = *progress {
                    this.signals.converging.store(converging, Relaxed);
                }
                observer.progress(&this.name, &program, progress);
            });
            let outcome = engine.run(&mut cx);
            if matches!(self.slices.try_recv(), Err(TryRecvError::Disconnected)) {
                break;
            }
            let proved = invariants && *outcome.verdict() == Verdict::True;
            let invariants = proved.then(|| engine.invariants());
            task.observer.inspect(&self.name, &task.program, &*engine);
            let (notes, statistics) = (task.notes.borrow().clone(), engine.statistics());
            let report = StageReport { notes, statistics, ..self.report(outcome) };
            let _ = self.reports.send((self.index, Ok((report, invariants))));
        }
        Ok(())
    }

    fn report(&self, outcome: Outcome) -> StageReport {
        let name = self.name.clone();
        StageReport { name, outcome: Some(outcome), cpu_time: thread_time(), ..Default::default() }
    }
}

/// The budget of one time slice, within that of the run.
struct SliceBudget {
    run: Rc<RunBudget>,
    /// The thread's CPU time at which the slice ends.
    end: Cell<Option<Duration>>,
    next_poll: Cell<Instant>,
    /// If set, the end of a slice blocks until the next one instead of stopping the engine.
    suspend: Option<Rc<Worker>>,
}

impl Budget for SliceBudget {
    fn check(&self) -> Result<(), Stop> {
        let now = Instant::now();
        if now < self.next_poll.get() {
            return Ok(());
        }
        self.next_poll.set(now + POLL_INTERVAL);
        self.run.check()?;
        if self.end.get().is_none_or(|end| thread_time() < end) {
            return Ok(());
        }
        let worker = self.suspend.as_ref().ok_or(Stop::Timeout)?;
        let report = worker.report(Outcome::unknown(Reason::Stopped(Stop::Timeout)));
        let _ = worker.reports.send((worker.index, Ok((report, None))));
        let slice = worker.slices.recv().map_err(|_| Stop::Cancelled)?;
        self.end.set(slice.length.map(|length| thread_time() + length));
        self.run.check()
    }

    fn remaining(&self) -> Option<Duration> {
        let slice = self.end.get().map(|end| end.saturating_sub(thread_time()));
        slice.into_iter().chain(self.run.remaining()).min()
    }

    fn elapsed(&self) -> Duration {
        thread_time()
    }
}
