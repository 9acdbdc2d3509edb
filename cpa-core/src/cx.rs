// SPDX-License-Identifier: Apache-2.0
//! The context passed to every operation: budget, cancellation and progress reports.
//!
//! This crate reads no clock; the caller supplies a [`Budget`] that does.

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use cfa::ids::NodeId;

use crate::arg::ArgId;

/// Why a computation ended before it had an answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Stop {
    /// The time budget is used up.
    #[error("the time limit was reached")]
    Timeout,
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

/// How much time and memory is left.
pub trait Budget {
    /// Called once per expanded state, so it must be cheap.
    ///
    /// # Errors
    /// If the budget is exhausted.
    fn check(&self) -> Result<(), Stop>;
    /// The time that is left, if it is limited.
    fn remaining(&self) -> Option<Duration>;
    /// The time consumed so far; zero if it is not measured.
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
    fn remaining(&self) -> Option<Duration> {
        None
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
        /// Its number, from 1.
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
    /// A pass of abstract interpretation has ended, and its result is in the [`Facts`](crate::Facts).
    Interpreted {
        /// Its number, from 1.
        passes: usize,
    },
    /// The next solver query covers all executions and decides the verdict.
    FinalQuery,
    /// The engine has assessed its progress.
    Convergence(Convergence),
    /// The current path is in long-running loops.
    ActiveLoops {
        /// Their heads, outermost first, with iteration counts.
        loops: Vec<(NodeId, u64)>,
    },
    /// The program is executed.
    Executed {
        /// Executions that have ended.
        runs: u64,
        /// Backward jumps and calls of the current execution, if it is long.
        jumps: u64,
        /// The heads of its active loops, outermost first, with the jumps since each was first
        /// sampled.
        loops: Vec<(NodeId, u64)>,
    },
}

/// A part of a budget.
struct Share {
    budget: Rc<dyn Budget>,
    end: Duration,
}

impl Budget for Share {
    fn check(&self) -> Result<(), Stop> {
        self.budget.check()?;
        if self.budget.elapsed() >= self.end { Err(Stop::Timeout) } else { Ok(()) }
    }

    fn remaining(&self) -> Option<Duration> {
        let share = self.end.saturating_sub(self.budget.elapsed());
        Some(self.budget.remaining().map_or(share, |left| left.min(share)))
    }

    fn elapsed(&self) -> Duration {
        self.budget.elapsed()
    }
}

/// The means to do a part of an analysis on further threads.
#[derive(Clone)]
pub struct Workers {
    /// How many may run at the same time.
    pub count: usize,
    /// The stack size of each, in bytes.
    pub stack_size: usize,
    /// Called on such a thread: a budget that charges it to the run and measures its own time.
    pub budget: Arc<dyn Fn() -> Box<dyn Budget> + Send + Sync>,
}

type Listener = Box<dyn FnMut(&Progress)>;

/// The context of a run.
pub struct Cx {
    budget: Rc<dyn Budget>,
    /// Whether the budget is a share, whose expiry triggers no cancellation.
    is_share: bool,
    cancel: CancelToken,
    listener: Option<Listener>,
}

impl Cx {
    /// A context with the given limits.
    pub fn new(budget: Box<dyn Budget>, cancel: CancelToken) -> Self {
        Self { budget: Rc::from(budget), is_share: false, cancel, listener: None }
    }

    /// A context that shares budget and cancellation with this one and ends after the given time at
    /// the latest.
    pub fn share(&self, time: Duration) -> Self {
        let end = self.elapsed() + time;
        let share = Share { budget: Rc::clone(&self.budget), end };
        Self { budget: Rc::new(share), is_share: true, cancel: self.cancel.clone(), listener: None }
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
        if self.cancel.is_cancelled() {
            return Err(Stop::Cancelled);
        }
        self.budget.check()
    }

    /// The time that is left, if it is limited.
    pub fn remaining(&self) -> Option<Duration> {
        self.budget.remaining()
    }

    /// A probe for the remaining time if this context is a share. Nothing interrupts a solver when
    /// a share expires, so its caller must set a timeout.
    pub fn left_of_share(&self) -> Option<impl Fn() -> Duration + 'static> {
        let budget = Rc::clone(&self.budget);
        self.is_share.then_some(move || budget.remaining().unwrap_or(Duration::MAX))
    }

    /// The time consumed so far; zero if it is not measured.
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
        struct Clock(std::cell::Cell<u64>);
        impl Budget for Clock {
            fn check(&self) -> Result<(), Stop> {
                Ok(())
            }
            fn remaining(&self) -> Option<Duration> {
                None
            }
            fn elapsed(&self) -> Duration {
                // Each reading advances the clock by a second.
                self.0.set(self.0.get() + 1);
                Duration::from_secs(self.0.get())
            }
        }
        let whole = Cx::new(Box::new(Clock(std::cell::Cell::new(0))), CancelToken::new());
        assert!(whole.left_of_share().is_none());
        let share = whole.share(Duration::from_secs(3));
        let left = share.left_of_share().expect("this is a share");
        assert_eq!(left(), Duration::from_secs(2));
        assert_eq!(share.check(), Ok(()));
        assert_eq!(left(), Duration::ZERO);
        assert_eq!((share.check(), whole.check()), (Err(Stop::Timeout), Ok(())));
    }
}
