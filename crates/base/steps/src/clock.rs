// SPDX-License-Identifier: Apache-2.0
//! The logical clock of each thread.
//!
//! The clock is thread-local for the same reason as the CPU clock that it replaces: work is done deep
//! inside data structures, which know nothing of budgets. Only differences of its readings are visible.

use std::cell::Cell;
use std::marker::PhantomData;

use crate::{Cost, Steps};

thread_local! {
    static CLOCK: Cell<Steps> = const { Cell::new(Steps::ZERO) };
}

/// Advances this thread's step clock, its deterministic count of work, by the cost of `count`
/// operations.
#[inline]
pub fn charge(cost: Cost, count: usize) {
    advance(cost.of(count));
}

/// Advances the clock of this thread, as by the work that another thread has done for it.
#[inline]
pub fn advance(steps: Steps) {
    let now = CLOCK.get() + steps;
    CLOCK.set(now);
    crate::alarm::poll(now);
}

/// Like [`charge`], but an [alarm](crate::set_alarm) that is due waits for the next charge. For a
/// function that foreign code calls, since the handler of an alarm may unwind.
#[inline]
pub fn charge_in_callback(cost: Cost, count: usize) {
    CLOCK.set(CLOCK.get() + cost.of(count));
}

/// The reading of this thread's clock.
pub(crate) fn now() -> Steps {
    CLOCK.get()
}

/// Measures the work of the thread that has started it.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch {
    start: Steps,
    /// Keeps the stopwatch on its thread, since each thread has its own step clock.
    not_send: PhantomData<*const ()>,
}

impl Stopwatch {
    /// A stopwatch that starts now.
    pub fn start() -> Self {
        Self { start: CLOCK.get(), not_send: PhantomData }
    }

    /// The work since the start.
    pub fn elapsed(self) -> Steps {
        CLOCK.get().saturating_sub(self.start)
    }
}

/// A limit on the further steps of the thread that has set it, independent of wall time.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    watch: Stopwatch,
    steps: Steps,
}

impl Deadline {
    /// The deadline after this much more work.
    pub fn after(steps: Steps) -> Self {
        Self { watch: Stopwatch::start(), steps }
    }

    /// The work until the deadline; zero if it has passed.
    pub fn left(self) -> Steps {
        self.steps.saturating_sub(self.watch.elapsed())
    }

    /// Whether the deadline has passed.
    pub fn is_over(self) -> bool {
        self.left().is_zero()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_work_of_the_own_thread_counts() {
        let deadline = Deadline::after(Steps::mega(3));
        std::thread::spawn(|| advance(Steps::giga(1))).join().unwrap();
        advance(Steps::mega(2));
        assert_eq!(deadline.left(), Steps::mega(1));
        advance(Steps::mega(2));
        assert!(deadline.is_over());
    }
}
