// SPDX-License-Identifier: Apache-2.0
//! The context passed to every operation: budget, cancellation and progress reports.
//!
//! An analysis divides its effort in [steps](steps), so its results do not depend on the machine. It
//! cannot see how much of a limit is left: the [`Budget`] of the caller only cuts it off.

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use cfa::NodeId;
use steps::{Deadline, Steps, Stopwatch};

use crate::arg::ArgId;

/// Why a computation ended before it had an answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Stop {
    /// The time budget is used up.
    #[error("the time limit was reached")]
    Timeout,
    /// The run has taken all the steps that it may.
    #[error("the step limit was reached")]
    StepLimit,
    /// A [share](Cx::share) is used up, while the run may go on.
    #[error("the analysis has used up its share of the steps")]
    ShareUsed,
    /// The memory budget is used up.
    #[error("the memory limit was reached")]
    MemoryOut,
    /// The run was cancelled.
    #[error("the run was cancelled")]
    Cancelled,
    /// The technique does not apply or cannot continue.
    #[error("the analysis gave up: {0}")]
    GaveUp(String),
    /// An internal invariant is broken; no verdict may rest on the results.
    #[error("internal error: {0}")]
    Internal(String),
}

impl Stop {
    /// Whether more time or more steps would have let the computation go on.
    pub fn is_lack_of_effort(&self) -> bool {
        matches!(self, Self::Timeout | Self::StepLimit | Self::ShareUsed)
    }
}

/// The limits of a run.
pub trait Budget {
    /// Returns an error if a limit is reached and the computation must stop. Called once per
    /// expanded state, so it must be cheap. It may suspend the thread.
    ///
    /// # Errors
    /// If the budget is exhausted.
    fn check(&self) -> Result<(), Stop>;
    /// The most steps that may be taken before `check` is called again. Only a solver that cannot
    /// call `check` needs to know.
    fn allowance(&self) -> Steps {
        Steps::MAX
    }
    /// The CPU time consumed so far, for statistics only; zero if it is not measured.
    fn elapsed(&self) -> Duration {
        Duration::ZERO
    }
}

/// A budget without limits, for tests and nested runs that are limited from outside.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unlimited;

impl Budget for Unlimited {
    fn check(&self) -> Result<(), Stop> {
        Ok(())
    }
}

/// A flag for cancelling a run from any thread.
#[derive(Clone, Debug, Default)]
pub struct CancelToken(Arc<AtomicBool>);

impl CancelToken {
    /// A token that is not cancelled.
    pub fn new() -> Self {
        Self::default()
    }
    /// Asks the run to end.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
    /// Whether cancellation was requested.
    pub fn is_cancelled(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
    /// The shared flag itself, for a solver that polls it.
    pub fn flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.0)
    }
}

/// What an engine expects from more time, judging by its own counters. A scheduler distributes time
/// by it; no verdict depends on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Convergence {
    /// There is no evidence either way.
    #[default]
    Unknown,
    /// The remaining work appears finite, and ends with a verdict.
    Converging,
    /// Recent work has brought no verdict closer.
    Diverging,
}

/// A progress report.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Progress {
    /// Another batch of states was expanded.
    Explored {
        /// States expanded so far in this exploration.
        iterations: u64,
        /// Nodes of the abstract reachability graph.
        nodes: usize,
        /// The size of the waitlist.
        waiting: usize,
    },
    /// A refinement ended.
    Refined {
        /// The refinement's number, from 1.
        number: u64,
        /// The target state whose path was examined.
        target: ArgId,
        /// The name of the refiner and its result.
        what: String,
    },
    /// Loops are unrolled further.
    Unrolled {
        /// The new bound.
        bound: u32,
    },
    /// A pass of abstract interpretation begins.
    Interpreting {
        /// The pass's name in statistics.
        pass: &'static str,
    },
    /// A pass of abstract interpretation has ended, and its result is in the [`Facts`](crate::Facts).
    Interpreted {
        /// The pass's number, from 1.
        passes: usize,
    },
    /// The next solver query covers all executions and decides the verdict.
    FinalQuery,
    /// The engine has assessed its progress.
    Convergence(Convergence),
    /// The current path is in long-running loops.
    ActiveLoops {
        /// The heads of the active loops, outermost first, with iteration counts.
        loops: Vec<(NodeId, u64)>,
    },
    /// An engine is running the program on concrete inputs.
    Executed {
        /// Executions that have ended.
        runs: u64,
        /// Backward jumps and calls of the current execution, if it is long.
        jumps: u64,
        /// The heads of the current execution's active loops, outermost first, with the jumps since
        /// each was first sampled.
        loops: Vec<(NodeId, u64)>,
    },
}

/// The settings with which an analysis may start worker threads: their number, stack size and
/// budgets.
#[derive(Clone)]
pub struct Workers {
    /// How many worker threads may run at the same time.
    pub count: usize,
    /// The stack size of each worker thread, in bytes.
    pub stack_size: usize,
    /// Called on a worker thread to create a budget that charges the thread's CPU time to the run.
    /// That budget counts no steps.
    pub budget: Arc<dyn Fn() -> Box<dyn Budget> + Send + Sync>,
}

type Listener = Box<dyn FnMut(&Progress)>;

/// The context that long computations receive: the budget, the cancellation token and the listener
/// for progress reports.
pub struct Cx {
    budget: Rc<dyn Budget>,
    /// Measures the work that has been done since the budget was created.
    watch: Stopwatch,
    /// The end of the allotted work, if the context was created by [`Cx::share`].
    deadline: Option<Deadline>,
    cancel: CancelToken,
    listener: Option<Listener>,
}

impl Cx {
    /// A context with the given limits.
    pub fn new(budget: Box<dyn Budget>, cancel: CancelToken) -> Self {
        Self {
            budget: Rc::from(budget),
            watch: Stopwatch::start(),
            deadline: None,
            cancel,
            listener: None,
        }
    }

    /// A context with the budget and the cancellation of this one, which ends with [`Stop::ShareUsed`]
    /// after this much more work.
    pub fn share(&self, steps: Steps) -> Self {
        let steps = self.left_of_share().map_or(steps, |left| left.min(steps));
        Self {
            budget: Rc::clone(&self.budget),
            watch: self.watch,
            deadline: Some(Deadline::after(steps)),
            cancel: self.cancel.clone(),
            listener: None,
        }
    }

    /// Does `work` in a [share](Self::share) of `steps`, whose progress reports go to the listener of this context.
    pub fn with_share<T>(&mut self, steps: Steps, work: impl FnOnce(&mut Self) -> T) -> T {
        let mut share = Self { listener: self.listener.take(), ..self.share(steps) };
        let result = work(&mut share);
        self.listener = share.listener;
        result
    }

    /// A context without limits.
    pub fn unlimited() -> Self {
        Self::new(Box::new(Unlimited), CancelToken::new())
    }

    /// Sends progress reports to `listener` from now on.
    pub fn on_progress(&mut self, listener: impl FnMut(&Progress) + 'static) {
        self.listener = Some(Box::new(listener));
    }

    /// Checks whether the run may continue.
    ///
    /// # Errors
    /// If it is cancelled or its budget is exhausted.
    pub fn check(&self) -> Result<(), Stop> {
        self.budget.check()?;
        if self.cancel.is_cancelled() {
            return Err(Stop::Cancelled);
        }
        if self.deadline.is_some_and(Deadline::is_over) {
            return Err(Stop::ShareUsed);
        }
        Ok(())
    }

    /// The work that is left, if this context was created by [`Cx::share`].
    pub fn left_of_share(&self) -> Option<Steps> {
        self.deadline.map(Deadline::left)
    }

    /// Checks whether the run may continue, and returns the most work that may be done before the
    /// next such check. Returns zero if the run must stop.
    pub fn allowance(&self) -> Steps {
        if self.check().is_err() {
            return Steps::ZERO;
        }
        self.budget.allowance().min(self.left_of_share().unwrap_or(Steps::MAX))
    }

    /// [`Cx::allowance`] as a function that a solver can keep.
    pub fn allowance_probe(&self) -> impl Fn() -> Steps + 'static {
        let cx = self.share(Steps::MAX);
        move || cx.allowance()
    }

    /// The work of this thread under the budget so far.
    pub fn steps(&self) -> Steps {
        self.watch.elapsed()
    }

    /// The CPU time consumed so far, for statistics only; zero if it is not measured.
    pub fn elapsed(&self) -> Duration {
        self.budget.elapsed()
    }

    /// The token that cancels this run.
    pub fn cancel_token(&self) -> &CancelToken {
        &self.cancel
    }

    /// Whether progress is observed. Expensive reports should be skipped otherwise.
    pub fn has_listener(&self) -> bool {
        self.listener.is_some()
    }

    /// Reports progress to the listener, if there is one.
    pub fn report(&mut self, progress: &Progress) {
        if let Some(listener) = &mut self.listener {
            listener(progress);
        }
    }
}

impl fmt::Debug for Cx {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cx").field("cancel", &self.cancel).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cancelled_run_ends() {
        let cx = Cx::unlimited();
        assert_eq!(cx.check(), Ok(()));
        cx.cancel_token().clone().cancel();
        assert_eq!(cx.check(), Err(Stop::Cancelled));
    }

    #[test]
    fn a_share_ends_by_itself() {
        let whole = Cx::unlimited();
        let share = whole.share(Steps::mega(3));
        let inner = share.share(Steps::mega(9));
        steps::advance(Steps::mega(1));
        assert_eq!((share.check(), inner.allowance()), (Ok(()), Steps::mega(2)));
        steps::advance(Steps::mega(2));
        assert_eq!((inner.check(), whole.check()), (Err(Stop::ShareUsed), Ok(())));
    }

    #[test]
    fn a_share_borrows_the_listener() {
        let mut whole = Cx::unlimited();
        whole.on_progress(|_| {});
        assert!(whole.with_share(Steps::mega(1), |share| share.has_listener()));
        assert!(whole.has_listener());
    }
}
