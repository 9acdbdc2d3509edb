// SPDX-License-Identifier: Apache-2.0
//! CPU time for work that may turn out to be useless.

use std::time::Duration;

use smt::solver::{Limits, Stopwatch, TimeLeft};

/// Bounds the time that one activity wastes by a fixed allowance and a share of the whole run.
/// Useful work is free, so an activity that keeps succeeding is never held back.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    run: Stopwatch,
    allowance: Duration,
    /// The activity may waste one part in this many of the run.
    parts: u32,
    wasted: Duration,
    /// The least time for which the next attempt is worth starting.
    needed: Duration,
}

/// One use of a [`Budget`].
#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    watch: Stopwatch,
    granted: Duration,
}

impl Budget {
    /// The budget of a run that starts now: `allowance`, and one in `parts` parts of the run.
    pub fn new(allowance: Duration, parts: u32) -> Self {
        let (wasted, needed) = Default::default();
        Budget { run: Stopwatch::start(), allowance, parts, wasted, needed }
    }

    /// Starts an attempt, unless too little time is left.
    pub fn attempt(&self) -> Option<Attempt> {
        let total = self.allowance.saturating_add(self.run.elapsed() / self.parts);
        let granted = total.saturating_sub(self.wasted);
        (granted > self.needed).then(|| Attempt::new(granted))
    }

    /// Charges for work that the next attempt will continue.
    pub fn charge(&mut self, time: Duration) {
        self.wasted += time;
    }

    /// Charges for an attempt that was of no use. If it ran out of time, the next one waits until
    /// it can have twice as much.
    pub fn waste(&mut self, attempt: Attempt, time: Duration) {
        self.charge(time);
        self.needed = if time >= attempt.granted { time * 2 } else { Duration::ZERO };
    }
}

impl Attempt {
    /// An attempt that starts now and may take the given time.
    pub(crate) fn new(granted: Duration) -> Self {
        Attempt { watch: Stopwatch::start(), granted }
    }

    /// The time since the start.
    pub fn elapsed(&self) -> Duration {
        self.watch.elapsed()
    }

    /// Whether the granted time is used up.
    pub fn is_over(&self) -> bool {
        self.elapsed() >= self.granted
    }

    /// `limits`, which also interrupt the solver when the attempt is over.
    pub fn within(self, limits: &Limits) -> Limits {
        let outer = Limits { timeout: None, ..limits.clone() };
        let left = move || {
            let own = self.granted.saturating_sub(self.elapsed());
            outer.time_for_call().map_or(own, |outer| outer.min(own))
        };
        Limits { left: Some(TimeLeft::new(left)), ..limits.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn waste_is_charged_and_an_exhausted_attempt_must_wait_for_twice_its_time() {
        let mut budget = Budget::new(HOUR * 3, 4);
        let attempt = budget.attempt().unwrap();
        budget.waste(attempt, HOUR * 2);
        let attempt = budget.attempt().unwrap();
        assert!((HOUR..HOUR * 2).contains(&attempt.granted));
        budget.waste(attempt, attempt.granted);
        budget.allowance += HOUR;
        assert!(budget.attempt().is_none());
        budget.allowance += HOUR * 2;
        assert!(budget.attempt().is_some());
    }
}
