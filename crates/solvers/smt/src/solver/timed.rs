// SPDX-License-Identifier: Apache-2.0
//! A decorator that measures solver time.

use std::time::Duration;

use super::clock::ThreadClock;
use super::{CheckResult, Limits, Solver};
use crate::term::{TermId, Terms};

/// Runs `work` and adds its CPU time to `total`, if the system has clocks for threads.
fn measured<R>(total: &mut Duration, work: impl FnOnce() -> R) -> R {
    let now = || ThreadClock::of_this_thread().and_then(|clock| clock.now()).unwrap_or_default();
    let start = now();
    let result = work();
    *total += now().saturating_sub(start);
    result
}

/// Measures the CPU time of the calls into another solver.
pub struct Timed<S> {
    inner: S,
    time: Duration,
}

impl<S: Solver> Timed<S> {
    /// Wraps a solver.
    pub fn new(inner: S) -> Self {
        Timed { inner, time: Duration::ZERO }
    }

    /// The CPU time of all calls so far.
    pub fn time(&self) -> Duration {
        self.time
    }
}

impl<S: Solver> Solver for Timed<S> {
    fn push(&mut self) {
        measured(&mut self.time, || self.inner.push())
    }

    fn pop(&mut self) {
        measured(&mut self.time, || self.inner.pop())
    }

    fn assert(&mut self, terms: &Terms, formula: TermId) {
        measured(&mut self.time, || self.inner.assert(terms, formula))
    }

    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s> {
        measured(&mut self.time, || self.inner.check(terms, assumptions, limits))
    }
}
