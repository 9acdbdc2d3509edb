// SPDX-License-Identifier: Apache-2.0
//! Divides the time for a change among the programs of a project.
//!
//! 1. Each program whose code has changed makes a [`Claim`], and waits. If its claim can be estimated, it starts later.
//! 2. The programs that are *needed* run in parallel: in the order of how much of the change their tests reach,
//!    each one that has a part of the change which the earlier ones lack.
//! 3. The others run one by one, only if those have missed such a part.
//!
//! A strict comparison is always made, and has a limit of its own.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use itertools::{Either, Itertools};
use report::change::Place;
use serde::{Deserialize, Serialize};

use crate::claim::{Claim, Estimates};
use crate::file::Proof;
use crate::outcome::Outcome;
use crate::pool::Pool;
use crate::runner::{Process, Runner, placed};

/// The most verifiers that wait with their programs in memory. Further ones start again.
const MAX_WAITING: usize = 32;
/// A program whose tests reach the change gets so many times the share of another.
const WEIGHT_OF_REACH: u32 = 3;
/// The reading of many programs must not leave them without time, so it takes at most the limit divided by this number.
const READING_DIVISOR: u32 = 3;
/// In a smaller part of the limit, a program would hardly be loaded.
const MAX_SHARES: usize = 3;

/// What a project grants to a program.
#[derive(Serialize, Deserialize, Debug)]
pub struct Share {
    /// The CPU time from now on; `None` for its own limit.
    pub time: Option<Duration>,
    /// The number of cores; `None` for its own setting.
    pub cores: Option<u32>,
}

impl Claim {
    fn weight(&self) -> u32 {
        match (self.is_strict, self.reached) {
            (true, _) => 0,
            (false, 0) => 1,
            (false, _) => WEIGHT_OF_REACH,
        }
    }
}

/// The parts of the change that some programs take care of.
#[derive(Default)]
struct Cover {
    changed: BTreeSet<Place>,
    in_use: BTreeSet<Place>,
    /// The changed lines that they contain, but do not analyse.
    missed: BTreeSet<Place>,
}

impl Cover {
    /// Adds the lines of a `claim`, except the `missed` ones.
    fn add(&mut self, claim: &Claim, missed: &[Place]) {
        let is_seen = |line: &&Place| !missed.contains(line);
        self.missed.extend(missed.iter().cloned());
        self.changed.extend(claim.changed.iter().filter(is_seen).cloned());
        self.in_use.extend(claim.in_use.iter().filter(is_seen).cloned());
    }

    /// What some `finished` programs have analysed, or would have with more time.
    fn of<'a>(finished: impl Iterator<Item = &'a (Claim, Outcome<'a>)>) -> Self {
        let mut cover = Self::default();
        for (claim, outcome) in finished {
            if let Some(lines) = outcome.answer().and_then(|it| it.lines.as_ref()) {
                cover.add(claim, &lines.not_analysed);
            }
        }
        cover
    }

    /// Whether the program with this `claim` may be left out. A change without lines is one of its settings.
    fn includes(&self, claim: &Claim) -> bool {
        let is_missed_by_all = |line| claim.unused.contains(line) && self.missed.contains(line);
        !(claim.is_strict || claim.has_doubt || claim.changed.is_empty() && claim.in_use.is_empty())
            && claim.changed.difference(&self.changed).all(is_missed_by_all)
            && claim.in_use.difference(&self.in_use).all(is_missed_by_all)
    }
}

/// A program that has made its claim.
struct Claimant<'p, 'r> {
    proof: &'p Proof,
    claim: Claim,
    process: Option<Process<'r>>,
}

/// The CPU time of the comparisons that are not strict.
struct Budget {
    /// `None` if there is no limit.
    limit: Option<Duration>,
    /// What has been used, and the whole shares of the running programs.
    taken: Duration,
    /// The sum of the weights of the needed programs that have not started.
    waiting: u32,
    /// Each program gets at least the limit divided by this number.
    programs: u32,
}

impl Budget {
    fn left(&self) -> Option<Duration> {
        Some(self.limit?.saturating_sub(self.taken))
    }

    /// Takes the share of a program with this `weight`.
    fn take(&mut self, weight: u32) -> Option<Duration> {
        let all = self.waiting.max(weight);
        self.waiting = all - weight;
        let share =
            (self.left().filter(|_| weight > 0)? / all * weight).max(self.limit? / self.programs);
        self.taken += share;
        Some(share)
    }
}

/// The outcomes of a comparison.
pub(crate) struct Compared<'p> {
    pub(crate) outcomes: Vec<Outcome<'p>>,
    /// The names of the programs whose part of the change is left to others.
    pub(crate) spared: Vec<&'p str>,
}

/// Compares all `proofs` within the greatest of their time limits, on the `cores` that the user has given.
pub(crate) fn compare<'p, 'r>(
    proofs: &'p [Proof],
    runner: &'r Runner<'_>,
    pool: &Pool,
    cores: Option<usize>,
    estimates: Option<&Estimates>,
) -> Compared<'p> {
    let (mut outcomes, mut claimants) = claims(proofs, runner, pool, estimates);
    claimants
        .sort_by_key(|it| (Reverse((it.claim.reached, it.claim.in_use.len())), &it.proof.name));
    let shared = || claimants.iter().filter(|it| !it.claim.is_strict);
    let limit = shared().map(|it| it.proof.time_limit()).collect::<Option<Vec<_>>>();
    let (limit, programs) = (
        limit.and_then(|it| it.into_iter().max()),
        shared().filter(|it| !it.claim.stands_by).count().clamp(1, MAX_SHARES) as u32,
    );
    let reading: Duration = shared().map(|it| it.claim.used).sum();
    let taken = limit.map_or(reading, |limit| reading.min(limit / READING_DIVISOR));
    let mut planned = Cover::default();
    let (needed, others): (Vec<_>, Vec<_>) = claimants.into_iter().partition(|it| {
        let is_needed = !it.claim.stands_by && !planned.includes(&it.claim);
        if is_needed {
            planned.add(&it.claim, &[]);
        }
        is_needed
    });
    let waiting = needed.iter().map(|it| it.claim.weight()).sum();
    let budget = Mutex::new(Budget { limit, taken, waiting, programs });
    let budget = || budget.lock().expect("no thread panics");
    let run = |Claimant { proof, mut claim, process }: Claimant<'p, 'r>, at_once: usize| {
        let (start, weight) = (Instant::now(), claim.weight());
        let cores = cores
            .filter(|_| proof.option("--cores").is_none())
            .map(|it| (it / at_once).max(1) as u32);
        let restart = || {
            let mut process = runner.start(proof)?;
            claim = process.question().unwrap_or_default();
            budget().taken += claim.used;
            Ok(process)
        };
        let output = process.map_or_else(restart, Ok).and_then(|mut process| {
            let granted = budget().take(weight);
            let share = Share { time: granted.filter(|_| !claim.is_strict), cores };
            let share = serde_json::to_string(&share).expect("it has no map");
            if let (Ok(used), Some(granted)) = (process.proceed(&share), granted) {
                let mut budget = budget();
                budget.taken = budget.taken - granted + used;
            }
            process.verify()
        });
        let output = output.map_err(|error| placed(proof, error));
        (claim, Outcome { proof, output, time: Some(start.elapsed()) })
    };
    let at_once = pool.jobs().min(needed.len());
    let mut finished = pool.map(needed, |it| &it.proof.name, |it| run(it, at_once));
    let mut spared = Vec::new();
    for mut claimant in others {
        let cover = Cover::of(finished.iter());
        // An estimate may have lines that the program does not compile.
        if claimant.process.is_none() && !cover.includes(&claimant.claim) {
            match ask(claimant.proof, runner, estimates) {
                Either::Left(outcome) => {
                    outcomes.push(outcome);
                    continue;
                }
                Either::Right(asked) => claimant = asked,
            }
            budget().taken += claimant.claim.used;
        }
        if cover.includes(&claimant.claim) {
            spared.push(&*claimant.proof.name);
        } else {
            finished.push(run(claimant, 1));
        }
    }
    let lacks_time = |outcome: &Outcome<'_>| outcome.answer().is_some_and(|it| it.lacks_time);
    let checked = Cover::of(finished.iter().filter(|(_, it)| !lacks_time(it)));
    for (claim, outcome) in finished {
        if lacks_time(&outcome) && checked.includes(&claim) {
            spared.push(&outcome.proof.name);
        } else {
            outcomes.push(outcome);
        }
    }
    outcomes.sort_by_key(|outcome| &outcome.proof.name);
    spared.sort_unstable();
    Compared { outcomes, spared }
}

/// Starts all `proofs` without an estimate. Returns the outcomes of those that end without a claim, and the others.
fn claims<'p, 'r>(
    proofs: &'p [Proof],
    runner: &'r Runner<'_>,
    pool: &Pool,
    estimates: Option<&Estimates>,
) -> (Vec<Outcome<'p>>, Vec<Claimant<'p, 'r>>) {
    let waiting = AtomicUsize::new(0);
    let claim = |proof: &'p Proof| match estimates.and_then(|it| it.of(proof)) {
        Some(claim) => Either::Right(Claimant { proof, claim, process: None }),
        None => ask(proof, runner, estimates).map_right(|mut claimant| {
            claimant.process.take_if(|_| waiting.fetch_add(1, Ordering::Relaxed) >= MAX_WAITING);
            claimant
        }),
    };
    pool.map(proofs.iter().collect(), |it| &it.name, claim).into_iter().partition_map(|it| it)
}

/// Starts a `proof`, which either ends or makes a claim.
fn ask<'p, 'r>(
    proof: &'p Proof,
    runner: &'r Runner<'_>,
    estimates: Option<&Estimates>,
) -> Either<Outcome<'p>, Claimant<'p, 'r>> {
    let start = Instant::now();
    let output = match runner.start(proof).map(|mut it| (it.question(), it)) {
        Ok((Some(claim), process)) => {
            estimates.inspect(|it| it.note(proof, &claim));
            return Either::Right(Claimant { proof, claim, process: Some(process) });
        }
        Ok((None, process)) => process.verify(),
        Err(error) => Err(error),
    };
    let output = output.map_err(|error| placed(proof, error));
    Either::Left(Outcome { proof, output, time: Some(start.elapsed()) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_follow_the_weights_and_have_a_floor() {
        let seconds = |count| Some(Duration::from_secs(count));
        let mut budget =
            Budget { limit: seconds(60), taken: Duration::ZERO, waiting: 4, programs: 6 };
        assert_eq!(
            [3, 0, 1, 3].map(|it| budget.take(it)),
            [seconds(45), None, seconds(15), seconds(10)]
        );
    }
}
