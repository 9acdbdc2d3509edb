// SPDX-License-Identifier: Apache-2.0
//! Limits of a single check.

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use steps::{Deadline, Steps};

/// A budget that several calls share. It tells how much work a solver may do before it has to ask
/// again, or zero if the solver is to stop. Asking may suspend the thread.
#[derive(Clone)]
pub struct Allowance(Rc<dyn Fn() -> Steps>);

impl Allowance {
    /// An allowance that calls `ask` to learn how many steps the solver may take.
    pub fn new(ask: impl Fn() -> Steps + 'static) -> Self {
        Self(Rc::new(ask))
    }
}

impl fmt::Debug for Allowance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Allowance").finish_non_exhaustive()
    }
}

/// Resource limits of a solver call; unlimited by default.
#[derive(Clone, Debug, Default)]
pub struct Limits {
    /// The most work for the call.
    pub steps: Option<Steps>,
    /// The budget of the caller.
    pub allowance: Option<Allowance>,
    /// Set by another thread to cancel the call. The solver remains usable.
    pub interrupt: Option<Arc<AtomicBool>>,
}

impl Limits {
    /// No limit.
    pub fn none() -> Self {
        Self::default()
    }

    /// A copy of these limits that allows at most `steps` for the call.
    pub fn at_most(&self, steps: Steps) -> Self {
        let steps = self.steps.map_or(steps, |own| own.min(steps));
        Limits { steps: Some(steps), ..self.clone() }
    }

    /// When a call that starts now has used up its own steps.
    pub fn deadline(&self) -> Deadline {
        Deadline::after(self.steps.unwrap_or(Steps::MAX))
    }

    /// The steps that the [`Allowance`] grants now, regardless of the call's own limit: unlimited
    /// without an allowance, and zero if the interrupt flag is set.
    pub fn allowed(&self) -> Steps {
        if self.interrupt.as_ref().is_some_and(|flag| flag.load(Ordering::Relaxed)) {
            return Steps::ZERO;
        }
        self.allowance.as_ref().map_or(Steps::MAX, |allowance| (allowance.0)())
    }

    /// Returns a predicate that becomes true once a call that starts now has used up its steps or
    /// is interrupted. The predicate is cheap enough for a solver's inner loop.
    pub fn stop_condition(&self) -> impl Fn() -> bool + 'static {
        let (limits, deadline) = (self.clone(), self.deadline());
        move || deadline.is_over() || limits.interrupted()
    }

    /// Whether the interrupt flag is set or the budget of the caller is exhausted.
    pub fn interrupted(&self) -> bool {
        self.allowed().is_zero()
    }
}
