// SPDX-License-Identifier: Apache-2.0
//! Steps for work that may turn out to be useless.

use smt::solver::{Allowance, Limits};
use steps::{Steps, Stopwatch};

/// Bounds the work that one activity wastes by a fixed allowance and a share of the whole run.
/// Useful work is free, so an activity that keeps succeeding is never held back.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    run: Stopwatch,
    allowance: Steps,
    /// The activity may waste the fraction `1 / parts` of the steps of the run.
    parts: u32,
    wasted: Steps,
    /// The least work for which the next attempt is worth starting.
    needed: Steps,
}

/// One use of a [`Budget`].
#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    watch: Stopwatch,
    granted: Steps,
}

impl Budget {
    /// The budget of a run that starts now: `allowance`, and one in `parts` parts of the run.
    pub fn new(allowance: Steps, parts: u32) -> Self {
        let (wasted, needed) = Default::default();
        Budget { run: Stopwatch::start(), allowance, parts, wasted, needed }
    }

    /// Starts an attempt, unless too few steps are left.
    pub fn attempt(&self) -> Option<Attempt> {
        let total = self.allowance + self.run.elapsed() / self.parts;
        let granted = total.saturating_sub(self.wasted);
        (granted > self.needed).then(|| Attempt::new(granted))
    }

    /// Counts `steps` as wasted without raising the minimum size of the next attempt, which will
    /// continue the work.
    pub fn charge(&mut self, steps: Steps) {
        self.wasted += steps;
    }

    /// Charges for an attempt that was of no use. If it ran out of steps, the next one waits until
    /// it can have twice as much.
    pub fn waste(&mut self, attempt: Attempt, steps: Steps) {
        self.charge(steps);
        self.needed = if steps >= attempt.granted { steps * 2 } else { Steps::ZERO };
    }
}

impl Attempt {
    /// An attempt that starts now and may take the given steps.
    pub(crate) fn new(granted: Steps) -> Self {
        Attempt { watch: Stopwatch::start(), granted }
    }

    /// The steps since the start.
    pub fn elapsed(&self) -> Steps {
        self.watch.elapsed()
    }

    /// Whether the granted steps are used up.
    pub fn is_over(&self) -> bool {
        self.elapsed() >= self.granted
    }

    /// `limits`, which also interrupt the solver when the attempt is over.
    pub fn within(self, limits: &Limits) -> Limits {
        let outer = limits.clone();
        let allowed = move || outer.allowed().min(self.granted.saturating_sub(self.elapsed()));
        Limits { allowance: Some(Allowance::new(allowed)), ..limits.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNIT: Steps = Steps::giga(1);

    #[test]
    fn waste_is_charged_and_an_exhausted_attempt_must_wait_for_twice_its_steps() {
        let mut budget = Budget::new(UNIT * 3, 4);
        let attempt = budget.attempt().unwrap();
        budget.waste(attempt, UNIT * 2);
        let attempt = budget.attempt().unwrap();
        assert!((UNIT..UNIT * 2).contains(&attempt.granted));
        budget.waste(attempt, attempt.granted);
        budget.allowance += UNIT;
        assert!(budget.attempt().is_none());
        budget.allowance += UNIT * 2;
        assert!(budget.attempt().is_some());
    }
}
