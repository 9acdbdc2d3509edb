// SPDX-License-Identifier: Apache-2.0
//! Limits of a single check.

use std::cell::{Cell, OnceCell};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::clock::{Deadline, Throttle};

/// The remainder of a time budget shared by several calls.
#[derive(Clone)]
pub struct TimeLeft(Rc<dyn Fn() -> Duration>);

impl TimeLeft {
    /// A budget whose remainder is obtained by calling `ask`.
    pub fn new(ask: impl Fn() -> Duration + 'static) -> Self {
        Self(Rc::new(ask))
    }
}

impl fmt::Debug for TimeLeft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TimeLeft").field(&(self.0)()).finish()
    }
}

/// Resource limits of a solver call; unlimited by default.
#[derive(Clone, Debug, Default)]
pub struct Limits {
    /// CPU time of the thread for the call.
    pub timeout: Option<Duration>,
    /// A shared budget, queried before each call.
    pub left: Option<TimeLeft>,
    /// Set by another thread to cancel the call. The solver remains usable.
    pub interrupt: Option<Arc<AtomicBool>>,
}

impl Limits {
    /// No limit.
    pub fn none() -> Self {
        Self::default()
    }

    /// A limit of the thread's CPU time.
    pub fn time(timeout: Duration) -> Self {
        Limits { timeout: Some(timeout), ..Limits::default() }
    }

    /// The same limits with the smaller of two timeouts.
    pub fn at_most(&self, timeout: Duration) -> Self {
        let timeout = self.timeout.map_or(timeout, |t| t.min(timeout));
        Limits { timeout: Some(timeout), ..self.clone() }
    }

    /// The CPU time available to a call that starts now.
    pub fn time_for_call(&self) -> Option<Duration> {
        let left = self.left.as_ref().map(|left| (left.0)());
        self.timeout.into_iter().chain(left).min()
    }

    /// Tells whether a call that starts now must stop. It is cheap enough for a solver's inner loop,
    /// because it reads the CPU clock at most once per millisecond.
    pub fn stop_condition(&self) -> impl Fn() -> bool + 'static {
        let (limits, throttle) = (self.clone(), Throttle::new(Duration::from_millis(1)));
        let (deadline, stopped) = (OnceCell::new(), Cell::new(self.interrupted()));
        move || {
            if !stopped.get() && throttle.is_due() {
                let deadline = deadline.get_or_init(|| limits.timeout.and_then(Deadline::after));
                stopped.set(limits.interrupted() || deadline.is_some_and(|end| end.is_over()));
            }
            stopped.get()
        }
    }

    /// Whether the interrupt flag is set or the shared budget is exhausted.
    pub fn interrupted(&self) -> bool {
        self.interrupt.as_ref().is_some_and(|flag| flag.load(Ordering::Relaxed))
            || self.left.as_ref().is_some_and(|left| (left.0)().is_zero())
    }
}
