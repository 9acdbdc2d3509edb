// SPDX-License-Identifier: Apache-2.0
//! Decides whether a sample supports a comparison, by the rule in `bench-harness/experiments/README.md`.
//!
//! Each task casts a vote, and the sum of the votes must exceed twice its standard error. For
//! counts this is the test of McNemar (1947), and for measurements the sign test, both in their
//! normal approximation.

use super::Outcome;

/// Each task votes for or against a claimed comparison. The margin of the votes must exceed this
/// multiple of the standard error.
const STANDARD_ERRORS: f64 = 2.0;

/// Measurements that differ by at most this share of the larger one are tied.
const TOLERANCE: f64 = 0.05;

/// The minimum number of tasks needed to decide a comparison. With fewer, even a unanimous vote
/// does not exceed [`STANDARD_ERRORS`].
pub(super) const MIN_TASKS: usize = 5;

/// A sum of votes below this is zero. Votes on a ratio are fractions.
const ROUNDING_ERROR: f64 = 1e-9;

/// The two sides of a comparison.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sides {
    /// The value that the claim says is the smaller one.
    pub smaller: f64,
    /// The value that the claim says is the larger one.
    pub larger: f64,
}

/// The kind of number that a claim compares, which determines how each task votes for or against
/// the claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quantity {
    /// A number of tasks, such as those solved.
    Count,
    /// A number for each task, such as its time.
    Measurement,
}

/// The outcome of a claimed comparison, with the numbers of tasks for and against it.
#[derive(Clone, Debug)]
pub(super) struct Tally {
    pub outcome: Outcome,
    /// The number of tasks that agree with the claim.
    pub agree: usize,
    /// The number of tasks that disagree.
    pub disagree: usize,
}

impl Quantity {
    /// Positive if the values agree with the claim, negative if they disagree, and 0 for a tie.
    fn vote(self, Sides { smaller, larger }: Sides) -> f64 {
        let difference = larger - smaller;
        match self {
            Quantity::Count => difference,
            Quantity::Measurement if difference.abs() <= TOLERANCE * larger.max(smaller) => 0.0,
            Quantity::Measurement => difference.signum(),
        }
    }

    /// Decides a claimed comparison from its values on the whole sample (`total`) and on each task.
    /// The outcome is undecided unless there are enough tasks, their votes have a clear margin,
    /// and `total` points the same way.
    pub(super) fn tally(self, total: Sides, tasks: impl Iterator<Item = Sides>) -> Tally {
        let votes: Vec<f64> = tasks.map(|sides| self.vote(sides)).collect();
        let sum: f64 = votes.iter().sum();
        let variance: f64 = votes.iter().map(|vote| vote * vote).sum();
        let is_clear = sum.abs() > STANDARD_ERRORS * variance.sqrt();
        let agree = votes.iter().filter(|vote| **vote > 0.0).count();
        let disagree = votes.iter().filter(|vote| **vote < 0.0).count();
        let tasks = votes.len();
        let outcome = if tasks < MIN_TASKS {
            too_few(tasks)
        } else if sum.abs() < ROUNDING_ERROR {
            Outcome::lacks(format!("tasks that break a tie of {agree}:{disagree}"))
        } else if !is_clear {
            // The sum and the variance both grow linearly with the sample.
            let needed =
                (tasks as f64 * STANDARD_ERRORS.powi(2) * variance / sum.powi(2)).floor() + 1.0;
            Outcome::lacks(format!(
                "about {needed} tasks instead of {tasks}, at a rate of {agree}:{disagree}"
            ))
        } else if sum * self.vote(total) <= 0.0 {
            Outcome::lacks(format!("totals that agree with the vote of {agree}:{disagree}"))
        } else {
            Outcome::exactly(sum > 0.0)
        };
        Tally { outcome, agree, disagree }
    }
}

/// The outcome of a comparison on fewer than [`MIN_TASKS`] tasks.
pub(super) fn too_few(tasks: usize) -> Outcome {
    Outcome::lacks(format!("at least {MIN_TASKS} comparable tasks instead of {tasks}"))
}

#[cfg(test)]
mod tests {
    use std::iter::repeat_n;

    use super::*;

    /// Decides a comparison for groups of identical tasks. Each group is
    /// `(number of tasks, supposedly smaller value, supposedly larger value)`.
    fn outcome(quantity: Quantity, groups: &[(usize, f64, f64)]) -> Outcome {
        let tasks = || {
            groups.iter().flat_map(|&(n, smaller, larger)| repeat_n(Sides { smaller, larger }, n))
        };
        let total = Sides {
            smaller: tasks().map(|sides| sides.smaller).sum(),
            larger: tasks().map(|sides| sides.larger).sum(),
        };
        quantity.tally(total, tasks()).outcome
    }

    #[test]
    fn counts_differ_by_the_tasks_that_only_one_side_has() {
        let counts = |agree, disagree| {
            outcome(Quantity::Count, &[(agree, 0.0, 1.0), (disagree, 1.0, 0.0), (100, 1.0, 1.0)])
        };
        assert_eq!([counts(5, 0), counts(8, 1), counts(61, 39)], [const { Outcome::Agrees }; 3]);
        assert_eq!([counts(0, 5), counts(1, 8)], [const { Outcome::Disagrees }; 2]);
        assert_eq!(counts(2, 0).lacking(), ["about 205 tasks instead of 102, at a rate of 2:0"]);
        assert_eq!(counts(3, 3).lacking(), ["tasks that break a tie of 3:3"]);
        for (agree, disagree) in [(0, 0), (4, 0), (0, 4), (6, 1), (60, 40)] {
            assert_eq!(counts(agree, disagree).name(), "undecided");
        }
    }

    #[test]
    fn measurements_need_a_margin_on_the_tasks_and_in_total() {
        let measured = |groups: &[_]| outcome(Quantity::Measurement, groups);
        assert_eq!(measured(&[(5, 1.0, 1.1)]), Outcome::Agrees);
        assert_eq!(measured(&[(5, 1.1, 1.0)]), Outcome::Disagrees);
        assert_eq!(measured(&[(50, 206.0, 207.0)]).name(), "undecided");
        // One task decides the total, and the others are tied or against it.
        assert_eq!(measured(&[(1, 1.0, 1000.0), (20, 1.0, 1.0)]).name(), "undecided");
        assert_eq!(measured(&[(1, 1.0, 1000.0), (20, 2.0, 1.0)]).name(), "undecided");
    }
}
