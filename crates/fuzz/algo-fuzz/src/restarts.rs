// SPDX-License-Identifier: Apache-2.0
//! The restart schedule: length limits for fuzzing runs.

/// Consecutive cut-off runs before the limit grows. Until some run completes, one suffices.
const PATIENCE: u32 = 4;
/// The binary logarithm of the factor by which the rising limit on the length of runs grows.
const RISE: u32 = 3;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Schedule {
    /// Equal time for each power of two, after Luby, Sinclair and Zuckerman (1993).
    #[default]
    Mixed,
    /// Grows geometrically until runs complete, for programs without short executions.
    Rising,
}

/// Chooses the length at which each fuzzing run is cut off. Two schedules get equal shares of time:
/// one mixes short and long limits, and one raises the limit until runs complete.
#[derive(Clone, Debug, Default)]
pub(crate) struct RestartSchedule {
    longest: u64,
    /// Runs of the mixed schedule so far.
    mixed: u64,
    rising: u64,
    /// Consecutive cut-off runs at the current rising limit.
    cut: u32,
    /// The number of seed runs.
    seeds: u64,
    seed: u64,
    seeds_left: u64,
    /// Whether any run has completed.
    ended: bool,
    /// Whether the latest run of the rising schedule was cut off.
    is_short: bool,
    /// Whether no run is expected to complete, as in firmware. A long run must then wait until
    /// short runs have used as much time as the long run will take.
    pub(crate) is_endless: bool,
    /// Back edges and calls spent by each schedule.
    spent: [u64; 2],
    current: Schedule,
}

impl RestartSchedule {
    /// The smallest limit, in back edges and calls.
    pub(crate) const SHORTEST: u64 = 1024;

    /// A schedule with limits up to `longest`, for a fuzzer with `seeds` seed runs.
    pub(crate) fn new(longest: u64, seeds: u64) -> Self {
        let rising = Self::SHORTEST.min(longest);
        RestartSchedule { longest, rising, seeds, ..Self::default() }
    }

    /// The length limit of the next run.
    pub(crate) fn next(&mut self) -> u64 {
        let [mixed, rising] = self.spent;
        let advance = if self.is_endless { self.rising } else { 0 };
        if rising + advance < mixed {
            self.current = Schedule::Rising;
            return self.rising;
        }
        self.current = Schedule::Mixed;
        self.mixed += 1;
        Self::SHORTEST
            .checked_shl(self.mixed.trailing_zeros())
            .map_or(self.longest, |length| length.min(self.longest))
    }

    /// The seed that the current run should retry, if any. Each is retried once when the limit
    /// grows.
    pub(crate) fn retry_seed(&mut self) -> Option<u64> {
        if self.current == Schedule::Mixed {
            return None;
        }
        self.seeds_left = self.seeds_left.checked_sub(1)?;
        let seed = self.seed;
        self.seed = (seed + 1) % self.seeds;
        Some(seed)
    }

    /// Whether longer runs are still to come that may reach more code.
    pub(crate) fn is_rising(&self) -> bool {
        self.is_short && self.rising < self.longest
    }

    /// Records the length of the current run and whether it was cut off.
    pub(crate) fn ended(&mut self, length: u64, cut: bool) {
        // Empty runs must not starve the other schedule.
        self.spent[usize::from(self.current == Schedule::Rising)] += length.max(1);
        self.ended |= !cut;
        if self.current == Schedule::Mixed {
            return;
        }
        self.is_short = cut;
        self.cut = if cut { self.cut + 1 } else { 0 };
        if self.cut >= if self.ended { PATIENCE } else { 1 } {
            self.cut = 0;
            let longer = (self.rising << RISE).min(self.longest);
            if longer > self.rising {
                self.seeds_left = self.seeds;
            }
            self.rising = longer;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The length limits that the schedule gives to the first `runs` runs, if every run needs a
    /// length of `needed` to complete.
    fn lengths(needed: u64, runs: usize) -> Vec<u64> {
        let mut lengths = RestartSchedule::new(1 << 20, 7);
        (0..runs)
            .map(|_| {
                let length = lengths.next();
                lengths.ended(length.min(needed), length < needed);
                length
            })
            .collect()
    }

    #[test]
    fn long_runs_come_soon_if_no_short_one_ends() {
        let found = lengths(300_000, 1000);
        let first =
            found.iter().position(|&length| length >= 300_000).expect("a run that is long enough");
        let before: u64 = found[..first].iter().sum();
        assert!(before < 5 * 300_000, "{before} in vain");
    }

    #[test]
    fn most_runs_stay_short_if_short_ones_end() {
        let found = lengths(500, 1000);
        let short = found.iter().filter(|&&length| length == RestartSchedule::SHORTEST).count();
        assert!(short > 700, "{short} of 1000");
        assert!(found.iter().any(|&length| length >= 64 * RestartSchedule::SHORTEST));
    }

    #[test]
    fn seeds_are_retried_when_the_limit_grows() {
        let mut lengths = RestartSchedule::new(1 << 30, 7);
        let mut tried = Vec::new();
        for _ in 0..2000 {
            let length = lengths.next();
            let retry_seed = lengths.retry_seed();
            tried.extend(retry_seed.filter(|_| length >= 100_000));
            // Only the last seed completes in under a million steps.
            let needed = if retry_seed.is_some_and(|seed| seed < 6) { 1_000_000 } else { 100_000 };
            lengths.ended(length.min(needed), length < needed);
        }
        assert!((0..7).all(|seed| tried.contains(&seed)), "{tried:?}");
        assert!(tried.len() < 30, "{} of 2000", tried.len());
    }

    #[test]
    fn no_run_is_longer_than_allowed() {
        let mut lengths = RestartSchedule::new(5000, 7);
        for _ in 0..2000 {
            let length = lengths.next();
            assert!((1..=5000).contains(&length));
            lengths.ended(length, true);
        }
    }
}
