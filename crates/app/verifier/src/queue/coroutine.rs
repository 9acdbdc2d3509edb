// SPDX-License-Identifier: Apache-2.0
//! A job as a coroutine: a thread that runs for a *quantum* of steps, and then waits for the next.
//!
//! The scheduler holds the [`Coroutine`], and the thread the [`Yielder`]. The thread pauses at the first
//! check of its budget after the end of the quantum, or earlier if it has an [`Event`] to report. If the
//! job checks no budget for long, as within a join of large states, an [alarm](steps::set_alarm) pauses it.
//!
//! Z3 cannot pause, so it is cut off after the longest quantum, and starts again. For a longer attempt,
//! the job first *saves* the steps: it passes its turns, which the scheduler bills as if they were used.
//! So a solver never takes steps that are due to other jobs.

use std::any::Any;
use std::cell::Cell;
use std::io;
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, OnceLock};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use cpa_core::{Budget, CancelToken, Convergence, Cx, Engine, Invariants, Progress, Stop, Workers};
use smt::solver::ThreadClock;
use steps::{Cost, Deadline, Steps, Stopwatch};

use super::policy::MAX_QUANTUM;
use crate::resources::{Meter, RunBudget, stack_size, thread_time};
use crate::{Error, StageReport};

/// A check of the budget of a job.
const BUDGET_CHECK_COST: Cost = Cost::new(22);
/// The steps beyond its quantum within which a job must check its budget, or else is interrupted.
const SLACK: Steps = Steps::mega(20);
/// The maximum number of helper threads of a job. Each thread costs an arena of the allocator.
const MAX_WORKERS: usize = 16;

/// The factor by which the attempts of a solver grow when one is cut off. The work that the solver
/// repeats is thus a bounded fraction.
const ATTEMPT_GROWTH: u32 = 4;
/// The minimum number of remaining steps that a job's budget reports to its engine, so that the
/// engine does not give up by itself. Only the scheduler ends a job, at the end of a quantum.
const MIN_ALLOWANCE: Steps = Steps::mega(10);

/// The report of a job that has ended, and the invariants of its proof.
pub(crate) type JobResult = Result<(StageReport, Invariants), Error>;

/// Why a job pauses.
pub(crate) enum Event {
    /// The job has nothing to report but its steps and its facts.
    Progress,
    /// The job has published the result of a pass of abstract interpretation.
    PassResult {
        /// Whether the pass was not cut off.
        is_complete: bool,
    },
    /// What the job has to tell its stage, in a type that only the two know.
    Message(Box<dyn Any + Send>),
    /// The last event: the report, and the invariants of a proof. A violation in it is confirmed
    /// and leaves no target of interest.
    Ended(Box<JobResult>),
}

impl Event {
    /// Fails if the event is the end of a job by an error.
    pub(crate) fn into_result(self) -> Result<(), Error> {
        if let Event::Ended(result) = self { result.map(drop) } else { Ok(()) }
    }

    /// The message that the event carries, if that is a `T`; otherwise the event itself.
    pub(crate) fn into_message<T: Any>(self) -> Result<T, Self> {
        let Self::Message(message) = self else { return Err(self) };
        message.downcast().map(|message| *message).map_err(Self::Message)
    }
}

/// What the engine of a job has last said about itself.
#[derive(Clone, Copy, Default)]
pub(crate) struct JobStatus {
    pub(crate) convergence: Convergence,
    /// Whether the engine can drop a violated target and continue without a restart; see
    /// [`cpa_core::Engine::is_incremental`].
    pub(crate) is_incremental: bool,
    /// The pass of abstract interpretation that the engine is working on.
    pub(crate) pass: Option<&'static str>,
    /// Whether the engine has found a counterexample, and is reproducing it on the whole program.
    pub(crate) is_confirming: bool,
}

/// What a job has done in one quantum.
pub(crate) struct Quantum {
    pub(crate) steps: Steps,
    /// The steps that count towards the job's share. They include the steps that the job has saved in
    /// this quantum, and exclude those that it had saved before.
    pub(crate) billed: Steps,
    pub(crate) status: JobStatus,
    pub(crate) event: Event,
}

/// The data that both the scheduler and the job may access at any time. No result depends on the
/// timing of these accesses.
#[derive(Default)]
struct Shared {
    cancel: CancelToken,
    /// Whether the thread occupies a core.
    is_busy: AtomicBool,
    clock: OnceLock<Option<ThreadClock>>,
    /// The CPU time of the job's thread at its latest pause, in nanoseconds. The value is saved
    /// because the thread's clock cannot be read after the thread ends.
    own_nanos: AtomicU64,
    /// The CPU time that helper threads have used for the job, in nanoseconds.
    helper_nanos: AtomicU64,
    /// The same for the confined processes of the job's installed libraries, up to its latest pause.
    library_nanos: AtomicU64,
}

/// What bounds the steps of a job.
pub(super) struct JobLimits {
    pub(super) meter: Arc<Meter>,
    /// The maximum number of steps that the job will be granted.
    pub(super) max_steps: Steps,
    /// Whether other jobs wait for the end of each quantum.
    pub(super) takes_turns: bool,
}

/// What the work of a job receives.
pub(crate) struct JobContext {
    /// The context whose checks end the quanta.
    pub(crate) cx: Cx,
    pub(crate) yielder: Rc<Yielder>,
    /// A place for the engine. It is freed after the last event, so that a verdict need not wait.
    pub(crate) engine: Option<Box<dyn Engine>>,
    meter: Arc<Meter>,
}

impl JobContext {
    /// The threads with which the job may use so many `cores`; `None` for one core.
    pub(crate) fn helpers(&self, cores: usize) -> Option<Workers> {
        let (meter, shared) = (Arc::clone(&self.meter), Arc::clone(&self.yielder.shared));
        let budget = move || -> Box<dyn Budget> {
            let job = Arc::clone(&shared);
            Box::new(HelperBudget { _run: meter.attach(), job, start: thread_time() })
        };
        let count = cores.min(MAX_WORKERS);
        (count > 1).then(|| Workers {
            count,
            stack_size: stack_size(count + 1),
            budget: Arc::new(budget),
        })
    }
}

/// The payload with which a cancelled job unwinds if it does not check its budget.
struct Abandoned;

/// The body of a job's thread.
fn run(yielder: Rc<Yielder>, limits: JobLimits, work: impl FnOnce(&mut JobContext) -> JobResult) {
    let JobLimits { meter, max_steps, takes_turns } = limits;
    let budget = JobBudget {
        _run: meter.attach(),
        yielder: Rc::clone(&yielder),
        watch: Stopwatch::start(),
        max_steps,
        takes_turns,
        attempt: Cell::new(MAX_QUANTUM),
        end_of_attempt: Cell::default(),
    };
    let cx = Cx::new(Box::new(budget), yielder.shared.cancel.clone());
    yielder.await_grant();
    let mut job = JobContext { cx, yielder, engine: None, meter };
    let result = match panic::catch_unwind(AssertUnwindSafe(|| work(&mut job))) {
        Ok(result) => result,
        Err(payload) if payload.is::<Abandoned>() => Ok(Default::default()),
        Err(_) => Err(Error::Panic),
    };
    steps::clear_alarm();
    job.yielder.send(Event::Ended(result.into()), Steps::ZERO);
    // An engine that has panicked may do so again.
    let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(job)));
}

/// The scheduler's handle on the thread of a job.
pub(super) struct Coroutine {
    handle: JoinHandle<()>,
    shared: Arc<Shared>,
    /// The channel that grants quanta to the job; `None` once the job is cancelled.
    grants: Option<Sender<Steps>>,
    quanta: Receiver<Quantum>,
    /// Whether the job has been granted a quantum whose result has not been received yet.
    has_grant: bool,
    /// The CPU time that has been [taken](Self::take_cpu_time).
    taken: Duration,
}

impl Coroutine {
    /// Starts a thread that waits for its first grant of steps and then calls `work`.
    pub(super) fn spawn(
        builder: Builder,
        limits: JobLimits,
        work: impl FnOnce(&mut JobContext) -> JobResult + Send + 'static,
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
                savings: Cell::default(),
                status: Cell::default(),
            };
            run(Rc::new(yielder), limits, work);
        })?;
        let grants = Some(grant_sender);
        Ok(Self { handle, shared, grants, quanta, has_grant: false, taken: Duration::ZERO })
    }

    /// Lets the job run its next quantum, unless it has been granted that quantum already.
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

    /// Waits at most `wait` for the job to finish its quantum, and returns what the job
    /// reports; `None` on a timeout.
    pub(super) fn receive(&mut self, wait: Duration) -> Option<Quantum> {
        let quantum = match self.quanta.recv_timeout(wait) {
            Ok(quantum) => quantum,
            Err(RecvTimeoutError::Timeout) => return None,
            Err(RecvTimeoutError::Disconnected) => Quantum {
                steps: Steps::ZERO,
                billed: Steps::ZERO,
                status: JobStatus::default(),
                event: Event::Ended(Box::new(Err(Error::Panic))),
            },
        };
        self.has_grant = false;
        Some(quantum)
    }

    /// Lets the job run to its end without further grants. Each check of its budget fails.
    pub(super) fn cancel(&mut self) {
        self.shared.cancel.cancel();
        self.grants = None;
    }

    /// Cancels the job, and returns its thread, which frees the memory of the engine.
    pub(super) fn retire(mut self) -> JoinHandle<()> {
        self.cancel();
        self.handle
    }

    /// The CPU time of the job since the last call.
    pub(super) fn take_cpu_time(&mut self) -> Duration {
        let Shared { clock, own_nanos, helper_nanos, library_nanos, .. } = &*self.shared;
        let now = clock.get().and_then(|clock| clock.as_ref()?.now());
        let own = now.unwrap_or(Duration::from_nanos(own_nanos.load(Relaxed)));
        let total =
            own + Duration::from_nanos(helper_nanos.load(Relaxed) + library_nanos.load(Relaxed));
        let new = total.saturating_sub(self.taken);
        self.taken += new;
        new
    }
}

/// The handle through which a job pauses and reports to the scheduler.
pub(crate) struct Yielder {
    shared: Arc<Shared>,
    grants: Receiver<Steps>,
    quanta: Sender<Quantum>,
    /// Measures the steps since the start of the current quantum.
    watch: Cell<Stopwatch>,
    /// The length of the current quantum; `None` once the scheduler has cancelled the job.
    granted: Cell<Option<Steps>>,
    /// The steps that the job has been billed for and has not used.
    savings: Cell<Steps>,
    status: Cell<JobStatus>,
}

impl Yielder {
    /// Changes the status that the next quanta report.
    pub(crate) fn update(&self, change: impl FnOnce(&mut JobStatus)) {
        let mut status = self.status.get();
        change(&mut status);
        self.status.set(status);
    }

    /// Does `work` to confirm a counterexample. The other engines of the search wait for its end.
    pub(crate) fn confirming<T>(&self, work: impl FnOnce() -> T) -> T {
        self.update(|status| status.is_confirming = true);
        let result = work();
        self.update(|status| status.is_confirming = false);
        result
    }

    /// Passes the `progress` of an engine on to the scheduler. Each pass has quanta of its own.
    pub(crate) fn note(self: &Rc<Self>, progress: &Progress) {
        if let Progress::Convergence(convergence) = *progress {
            self.update(|status| status.convergence = convergence);
        } else if let Progress::Interpreting { pass } = *progress {
            if self.status.get().pass.is_some() {
                self.pause(Event::Progress);
            }
            self.update(|status| status.pass = Some(pass));
        } else if let Progress::Interpreted { .. } = progress {
            self.pause(Event::PassResult { is_complete: !self.shared.cancel.is_cancelled() });
        }
    }

    /// Ends the quantum with a [message](Event::into_message) for the stage, and waits for the next quantum.
    pub(crate) fn tell(self: &Rc<Self>, message: impl Any + Send) {
        self.pause(Event::Message(Box::new(message)));
    }

    /// Ends the quantum with an event, and waits for the next quantum.
    fn pause(self: &Rc<Self>, event: Event) {
        self.send(event, Steps::ZERO);
        self.await_grant();
    }

    /// Passes turns until the job has saved so many `steps`, or is cancelled.
    fn save(self: &Rc<Self>, steps: Steps) {
        while self.savings.get() < steps
            && let Some(granted) = self.granted.get()
        {
            self.send(Event::Progress, granted.saturating_sub(self.watch.get().elapsed()));
            self.await_grant();
        }
    }

    /// Pauses a job that has overrun its quantum. If the job is cancelled meanwhile and still checks no
    /// budget, it is ended by unwinding.
    fn interrupt(self: Rc<Self>) {
        self.pause(Event::Progress);
        if self.granted.get().is_none() {
            steps::set_alarm(SLACK, || {
                if !std::thread::panicking() {
                    panic::resume_unwind(Box::new(Abandoned));
                }
            });
        }
    }

    /// Reports the current quantum, of which the job has `saved` so many steps.
    fn send(&self, event: Event, saved: Steps) {
        let steps = self.watch.replace(Stopwatch::start()).elapsed();
        let overrun = steps.saturating_sub(self.granted.get().unwrap_or(Steps::MAX));
        let prepaid = overrun.min(self.savings.get());
        self.savings.set(self.savings.get().saturating_sub(prepaid) + saved);
        let billed = steps.saturating_sub(prepaid) + saved;
        self.shared.own_nanos.store(thread_time().as_nanos() as u64, Relaxed);
        let in_libraries = confined_libs::cpu_time_of_own_helpers();
        self.shared.library_nanos.store(in_libraries.as_nanos() as u64, Relaxed);
        self.shared.is_busy.store(false, Relaxed);
        // The scheduler does not wait for every cancelled job.
        _ = self.quanta.send(Quantum { steps, billed, status: self.status.get(), event });
    }

    fn await_grant(self: &Rc<Self>) {
        if let Ok(steps) = self.grants.recv() {
            self.granted.set(Some(steps));
            let yielder = Rc::clone(self);
            steps::set_alarm(steps + SLACK, move || yielder.interrupt());
        } else {
            self.shared.cancel.cancel();
            self.granted.set(None);
            steps::clear_alarm();
        }
    }
}

/// The budget of a job. It never fails: the scheduler watches all limits, and cancels the job.
struct JobBudget {
    /// Charges the CPU time of this thread to the run.
    _run: RunBudget,
    yielder: Rc<Yielder>,
    watch: Stopwatch,
    max_steps: Steps,
    takes_turns: bool,
    /// The steps that a solver may take without a pause.
    attempt: Cell<Steps>,
    /// When the latest allowance is used up, unless the budget has been checked since.
    end_of_attempt: Cell<Option<Deadline>>,
}

impl Budget for JobBudget {
    fn check(&self) -> Result<(), Stop> {
        if self.end_of_attempt.take().is_some_and(Deadline::is_over) {
            self.attempt.set(self.attempt.get() * ATTEMPT_GROWTH);
        }
        // So even a loop that charges nothing else comes to the end of its quantum.
        // A solver may be the caller.
        steps::charge_in_callback(BUDGET_CHECK_COST, 1);
        match self.yielder.granted.get() {
            Some(steps) if self.yielder.watch.get().elapsed() >= steps => {
                self.yielder.pause(Event::Progress)
            }
            Some(_) => {}
            // The job now learns that it is cancelled, and may take its time to report.
            None => steps::clear_alarm(),
        }
        Ok(())
    }

    fn allowance(&self) -> Steps {
        let used = self.watch.elapsed();
        let left = self.max_steps.saturating_sub(used).max(MIN_ALLOWANCE);
        if !self.takes_turns {
            return left;
        }
        let attempt = self.attempt.get().min(left);
        self.yielder.save(attempt.saturating_sub(MAX_QUANTUM));
        self.end_of_attempt.set(Some(Deadline::after(self.attempt.get())));
        if self.yielder.shared.cancel.is_cancelled() { Steps::ZERO } else { attempt }
    }

    fn elapsed(&self) -> Duration {
        thread_time()
    }
}

/// Charges the CPU time of a further thread to its job and to the run.
struct HelperBudget {
    _run: RunBudget,
    job: Arc<Shared>,
    start: Duration,
}

impl Budget for HelperBudget {
    fn check(&self) -> Result<(), Stop> {
        Ok(())
    }
}

impl Drop for HelperBudget {
    fn drop(&mut self) {
        let time = thread_time().saturating_sub(self.start);
        self.job.helper_nanos.fetch_add(time.as_nanos() as u64, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_solver_that_cannot_pause_stays_within_its_share() {
        const QUERY: Steps = Steps::giga(3);
        const SLICE: Steps = Steps::mega(30);
        let meter = Meter::new(&crate::Config::default());
        let limits = JobLimits { meter, max_steps: Steps::MAX, takes_turns: true };
        let solve = |job: &mut JobContext| loop {
            let allowed = job.cx.allowance();
            steps::advance(allowed.min(QUERY));
            if allowed >= QUERY {
                return Ok(Default::default());
            }
        };
        let mut job = Coroutine::spawn(Builder::new(), limits, solve).unwrap();
        let (mut used, mut billed) = (Steps::ZERO, Steps::ZERO);
        loop {
            job.grant(SLICE);
            let quantum = job.receive(Duration::MAX).unwrap();
            (used, billed) = (used + quantum.steps, billed + quantum.billed);
            assert!(quantum.billed <= MAX_QUANTUM + SLICE && used <= billed);
            if matches!(quantum.event, Event::Ended(_)) {
                break;
            }
        }
        assert!(QUERY <= used && used < QUERY * 2);
    }
}
