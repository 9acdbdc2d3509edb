// SPDX-License-Identifier: Apache-2.0
//! Compares the programs of a project with a revision, within one [`Budget`].
//!
//! 1. Each program is read, makes a [`Claim`], and waits. It starts later if its claim can be estimated, or if half of
//!    the time is spent.
//! 2. The programs that are *needed* run in parallel: in the order of how much of the change their tests reach,
//!    each one that has a part of the change which the earlier ones lack.
//! 3. The others run one by one, only if those have missed such a part.
//!
//! A strict comparison is always made, and has a limit of its own. Whether a comparison is strict is known only from
//! a run, so a program that the cache does not know is read once, and verified once, outside the limit.

use std::cmp::Reverse;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use itertools::{Either, Itertools};

use crate::budget::{Allowance, Budget, Share};
use crate::claim::{Claim, Estimates, Profile};
use crate::cover::Cover;
use crate::file::Proof;
use crate::outcome::Outcome;
use crate::pool::Pool;
use crate::runner::{Process, Runner, placed};

/// The most verifiers that wait with their programs in memory. Further ones start again.
const MAX_WAITING: usize = 32;
/// A program whose tests reach the change gets so many times the share of another. A unit test gets twice that.
const WEIGHT_OF_REACH: u32 = 3;

impl Claim {
    fn weight(&self) -> u32 {
        match (self.is_strict, self.reached) {
            (true, _) => 0,
            (false, 0) => 1,
            (false, _) if self.is_reaching_test => 2 * WEIGHT_OF_REACH,
            (false, _) => WEIGHT_OF_REACH,
        }
    }
}

/// A program that has not ended.
struct Claimant<'p, 'r> {
    proof: &'p Proof,
    /// What the cache knows of it, if its reading counts towards the limit.
    profile: Option<Profile>,
    claim: Claim,
    process: Option<Process<'r>>,
}

impl Claimant<'_, '_> {
    /// Whether it is a whole program, of which no version has been verified. For a unit test, one run is enough.
    fn needs_first_analysis(&self) -> bool {
        !self.claim.is_strict
            && self.proof.is_whole_program()
            && !self.proof.is_unit_test()
            && self.profile.as_ref().is_none_or(|it| it.is_only_read)
    }
}

/// A program that has ended, with its last claim.
type Finished<'p> = (Claim, Outcome<'p>);

/// The outcomes of a comparison.
#[derive(Default)]
pub(crate) struct Compared<'p> {
    pub(crate) outcomes: Vec<Outcome<'p>>,
    /// The names of the programs whose part of the change is left to others.
    pub(crate) spared: Vec<&'p str>,
    /// Those for which no time was left, and which have no changed file as far as the cache knows.
    pub(crate) unread: Vec<&'p str>,
}

/// Compares all `proofs` within the greatest of their time limits, on the `cores` that the user has given.
pub(crate) fn compare<'p>(
    proofs: &'p [Proof],
    runner: &Runner<'_>,
    pool: &Pool,
    cores: Option<usize>,
    estimates: Option<&Estimates>,
) -> Compared<'p> {
    let (mut all, mut limits) = (Vec::new(), Vec::new());
    for proof in proofs {
        let profile = estimates.and_then(|it| it.profile(proof));
        let is_strict = proof.arguments.iter().chain(&runner.comparison).any(|it| it == "--strict")
            || profile.as_ref().is_some_and(|it| it.is_clean);
        limits.extend((!is_strict).then(|| proof.time_limit()));
        let (profile, claim) =
            (profile.filter(|_| !is_strict), Claim { is_strict, ..Claim::default() });
        all.push(Claimant { proof, profile, claim, process: None });
    }
    let limit = limits.into_iter().collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
    let unknown = all.iter().filter(|it| it.needs_first_analysis()).count() as u32;
    let budget = Mutex::new(Budget { limit, ..Budget::default() });
    let first_budget = Mutex::new(Budget { limit, taken: Duration::ZERO, waiting: unknown });
    Comparison { runner, pool, cores, estimates, budget, first_budget }.run_all(all)
}

struct Comparison<'r> {
    runner: &'r Runner<'r>,
    pool: &'r Pool,
    cores: Option<usize>,
    estimates: Option<&'r Estimates>,
    budget: Mutex<Budget>,
    /// The further limit for the first analyses of the whole programs that the cache does not know.
    first_budget: Mutex<Budget>,
}

impl<'r> Comparison<'r> {
    fn budget(&self) -> MutexGuard<'_, Budget> {
        self.budget.lock().expect("no thread panics")
    }

    fn run_all<'p>(&self, all: Vec<Claimant<'p, 'r>>) -> Compared<'p> {
        let (mut finished, mut claimants) = self.claims(all);
        // Of equals, a real caller shows more than a driver, and a small program has more time left after loading.
        // A unit test may vary less, so it must be much smaller, and is of little use if it misses the change.
        claimants.sort_by_key(|Claimant { claim, proof, .. }| {
            (
                Reverse((
                    claim.reached,
                    claim.reached > 0 || !proof.is_unit_test(),
                    claim.in_use.len(),
                )),
                claim.has_driver,
                claim.size << usize::from(claim.is_reaching_test && !claim.takes_input),
                &proof.name,
            )
        });
        let mut planned = Cover::default();
        let (needed, others): (Vec<_>, Vec<_>) = claimants.into_iter().partition(|it| {
            // Beside a unit test, a program whose own tests miss the change gets only the time that is left.
            let is_needed = !it.claim.stands_by
                && !planned.includes(&it.claim)
                && (it.claim.reached > 0 || !planned.clone().with_unit_tests().includes(&it.claim));
            if is_needed {
                planned.plan(&it.claim);
            }
            is_needed
        });
        self.budget().waiting = needed.iter().map(|it| it.claim.weight()).sum();
        let at_once = self.pool.jobs().min(needed.len());
        // The running programs may leave some of their shares.
        let done = Mutex::new(Cover::default());
        let done = || done.lock().expect("no thread panics");
        let run_or_defer = |it: Claimant<'p, 'r>| {
            if it.claim.weight() > 0 && self.budget().is_spent() || done().includes(&it.claim) {
                return Either::Right(it);
            }
            let (claim, outcome) = self.run(it, at_once);
            done().add_outcome(&claim, &outcome);
            Either::Left((claim, outcome))
        };
        let results = self.pool.map(needed, |it| &it.proof.name, run_or_defer);
        let (ended, deferred): (Vec<_>, Vec<_>) = results.into_iter().partition_map(|it| it);
        finished.extend(ended);
        self.budget().waiting = 0;
        let (mut spared, mut unread) = (Vec::new(), Vec::new());
        for claimant in deferred.into_iter().chain(others) {
            let (cover, name) = (Cover::of(&finished), &*claimant.proof.name);
            let known = self.estimates.zip(claimant.profile.as_ref());
            let is_apart = claimant.process.is_none()
                && known.is_some_and(|(it, profile)| it.is_apart(claimant.proof, profile));
            // An estimate may have lines that the program does not compile.
            let asked = match cover.includes(&claimant.claim) {
                true => Either::Right(claimant),
                false => self.ask(claimant),
            };
            match asked {
                Either::Left((_, outcome)) if is_apart && outcome.lacks_time() => unread.push(name),
                Either::Left(ended) => finished.push(ended),
                Either::Right(claimant) if cover.includes(&claimant.claim) => spared.push(name),
                Either::Right(claimant) => finished.push(self.run(claimant, 1)),
            }
        }
        let checked = Cover::of(&finished).with_unit_tests();
        let mut outcomes = Vec::new();
        for (claim, outcome) in finished {
            if outcome.lacks_time() && checked.includes(&claim) {
                spared.push(&outcome.proof.name);
            } else {
                outcomes.push(outcome);
            }
        }
        outcomes.sort_by_key(|outcome| &outcome.proof.name);
        spared.sort_unstable();
        Compared { outcomes, spared, unread }
    }

    /// Starts `all` programs without an estimate, the best tested first. Returns those that end, and the others.
    fn claims<'p>(
        &self,
        mut all: Vec<Claimant<'p, 'r>>,
    ) -> (Vec<Finished<'p>>, Vec<Claimant<'p, 'r>>) {
        all.sort_by_cached_key(|Claimant { proof, profile, .. }| {
            let known = self.estimates.zip(profile.as_ref());
            known.map(|(it, profile)| (it.is_apart(proof, profile), Reverse(profile.reached.len())))
        });
        let waiting = AtomicUsize::new(0);
        let claim = |claimant: Claimant<'p, 'r>| {
            let put_off =
                self.estimates.zip(claimant.profile.as_ref()).and_then(|(it, profile)| {
                    let unread = || Claim { stands_by: true, ..Claim::default() };
                    it.of(claimant.proof, profile).or(self.budget().is_half_spent().then(unread))
                });
            match put_off {
                Some(claim) => Either::Right(Claimant { claim, ..claimant }),
                None => self.ask(claimant).map_right(|mut it| {
                    it.process.take_if(|_| waiting.fetch_add(1, Ordering::Relaxed) >= MAX_WAITING);
                    it
                }),
            }
        };
        self.pool.map(all, |it| &it.proof.name, claim).into_iter().partition_map(|it| it)
    }

    /// Starts a program, unless it is waiting. It either ends or makes its claim.
    fn ask<'p>(&self, claimant: Claimant<'p, 'r>) -> Either<Finished<'p>, Claimant<'p, 'r>> {
        if claimant.process.is_some() {
            return Either::Right(claimant);
        }
        let (start, proof, is_charged) =
            (Instant::now(), claimant.proof, claimant.profile.is_some());
        let first_budget = || self.first_budget.lock().expect("no thread panics");
        let old_time =
            claimant.needs_first_analysis().then(|| first_budget().take_part()).flatten();
        let allowance =
            Allowance { time_left: self.budget().left().filter(|_| is_charged), old_time };
        let output = match self.runner.start(proof, allowance) {
            Ok(mut process) => {
                let claim = process.question::<Claim>();
                let used = claim.as_ref().map_or(process.cpu_time(), |it| it.used);
                if is_charged {
                    self.budget().taken += used;
                }
                if let Some(granted) = old_time {
                    first_budget()
                        .settle(granted, granted.min(process.cpu_time().saturating_sub(used)));
                }
                self.estimates.zip(claim.as_ref()).inspect(|(it, claim)| it.note(proof, claim));
                if let Some(claim) = claim.filter(|it| !it.is_unchanged) {
                    return Either::Right(Claimant { claim, process: Some(process), ..claimant });
                }
                _ = process.proceed(&reply(Share::default()));
                process.verify()
            }
            Err(error) => Err(error),
        };
        let output = output.map_err(|error| placed(proof, error));
        Either::Left((claimant.claim, Outcome { proof, output, time: Some(start.elapsed()) }))
    }

    /// Runs a program within its share, as one of so many `at_once`.
    fn run<'p>(&self, claimant: Claimant<'p, 'r>, at_once: usize) -> Finished<'p> {
        let (start, planned) = (Instant::now(), claimant.claim.weight());
        let asked = self.ask(claimant);
        let weight = asked.as_ref().either(|_| 0, |it| it.claim.weight());
        let time = {
            let mut budget = self.budget();
            budget.waiting = (budget.waiting + weight).saturating_sub(planned);
            budget.take(weight)
        };
        asked.left_or_else(|Claimant { proof, claim, process, .. }| {
            let mut process = process.expect("it has made its claim");
            let cores = self.cores.filter(|_| proof.option("--cores").is_none());
            let share = Share { time, cores: cores.map(|it| (it / at_once).max(1) as u32) };
            if let (Ok(used), Some(granted)) = (process.proceed(&reply(share)), time) {
                self.budget().settle(granted, used);
            }
            let output = process.verify().map_err(|error| placed(proof, error));
            (claim, Outcome { proof, output, time: Some(start.elapsed()) })
        })
    }
}

fn reply(share: Share) -> String {
    serde_json::to_string(&share).expect("it has no map")
}
