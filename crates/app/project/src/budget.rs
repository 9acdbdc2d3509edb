// SPDX-License-Identifier: Apache-2.0
//! The one time limit that the programs of a project share for a change.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A program that runs gets at least the limit divided by this number, as far as time is left.
const MAX_SHARES: u32 = 3;
/// Less than the limit divided by this number is not granted, since a program would hardly be loaded.
const LEAST_DIVISOR: u32 = 6;

/// The CPU time with which a verifier starts, within its own limit.
#[derive(Clone, Copy, Default, Debug, clap::Args)]
pub struct Allowance {
    /// What is left of the project's limit.
    #[arg(long, hide = true, value_parser = humantime::parse_duration)]
    pub time_left: Option<Duration>,
    /// The most time for the analysis of an old version.
    #[arg(long, hide = true, value_parser = humantime::parse_duration)]
    pub old_time: Option<Duration>,
}

impl Allowance {
    /// Its options on a command line.
    pub fn arguments(self) -> impl Iterator<Item = String> {
        [("time-left", self.time_left), ("old-time", self.old_time)]
            .into_iter()
            .filter_map(|(option, time)| Some(format!("--{option}={}ms", time?.as_millis())))
    }
}

/// What a project grants to a program that has made its claim.
#[derive(Clone, Copy, Default, Serialize, Deserialize, Debug)]
pub struct Share {
    /// The CPU time from now on, for both versions; `None` for its own limit.
    pub time: Option<Duration>,
    /// The number of cores; `None` for its own setting.
    pub cores: Option<u32>,
}

/// A limit of CPU time that programs share.
#[derive(Default)]
pub(crate) struct Budget {
    /// `None` if there is no limit.
    pub(crate) limit: Option<Duration>,
    /// What has been used, and the whole shares of the running programs.
    pub(crate) taken: Duration,
    /// The sum of the weights of the needed programs that have not started.
    pub(crate) waiting: u32,
}

impl Budget {
    pub(crate) fn left(&self) -> Option<Duration> {
        Some(self.limit?.saturating_sub(self.taken))
    }

    pub(crate) fn is_half_spent(&self) -> bool {
        self.limit.is_some_and(|limit| self.taken > limit / 2)
    }

    pub(crate) fn is_spent(&self) -> bool {
        self.limit.zip(self.left()).is_some_and(|(limit, left)| left < limit / LEAST_DIVISOR)
    }

    /// Takes the share of a program with this `weight`. One without weight has its own limit.
    pub(crate) fn take(&mut self, weight: u32) -> Option<Duration> {
        let all = self.waiting.max(weight);
        self.waiting = all - weight;
        let left = self.left().filter(|_| weight > 0)?;
        let share = (left / all * weight).max(self.limit? / MAX_SHARES).min(left);
        let share = if self.is_spent() { Duration::ZERO } else { share };
        self.taken += share;
        Some(share)
    }

    /// Takes a part of what is left for one of the waiting programs, most of which may turn out to need none.
    pub(crate) fn take_part(&mut self) -> Option<Duration> {
        let part = self.left()? / self.waiting.clamp(1, MAX_SHARES);
        (self.taken, self.waiting) = (self.taken + part, self.waiting.saturating_sub(1));
        Some(part)
    }

    /// Replaces the time that a program was `granted` by what it has `used`.
    pub(crate) fn settle(&mut self, granted: Duration, used: Duration) {
        self.taken = self.taken - granted + used;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_follow_the_weights_and_stay_within_the_limit() {
        let seconds = |count| Some(Duration::from_secs(count));
        let shares = |weights: [u32; 4]| {
            let waiting = weights.iter().sum();
            let mut budget = Budget { limit: seconds(60), taken: Duration::ZERO, waiting };
            weights.map(|it| budget.take(it))
        };
        assert_eq!(shares([3, 0, 1, 0]), [seconds(45), None, seconds(15), None]);
        assert_eq!(shares([1; 4]), [seconds(20), seconds(20), seconds(20), seconds(0)]);
    }
}
