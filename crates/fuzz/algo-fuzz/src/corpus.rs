// SPDX-License-Identifier: Apache-2.0
//! The test cases that are kept, and which of them is mutated next.
//!
//! A *feature* is a basic block with the class of the number of times that a run enters it, as in AFL. Each
//! feature has an *owner*: the cheapest known test case that has it. A run is kept if it has a new feature, or
//! a known one at a much lower cost. Seeds get work in proportion to their weights, which favour rare features
//! (Böhme, Manès and Cha, Entropic, 2020) and important blocks. Among inputs, fast seeds come before slow ones, and new
//! blocks before higher counts. The seeds with the arguments of a sample get at least half of the work: the many cheap seeds
//! that end in the parser of options would crowd them out.

use std::collections::VecDeque;
use std::rc::Rc;

use test_case::{Bytes, EntryKind, FailingCall, Part, TestCase};

use crate::checksums::Checksum;
use crate::comparisons::Replacement;
use crate::edits::Probe;
use crate::fields::Layout;
use crate::guidance::Relevance;

/// The number of buckets into which the hit counts of a block are grouped, as in AFL.
const CLASSES: usize = 8;
/// A test case replaces the cheapest known seed for a coverage feature if it costs less than this
/// percentage of that seed's cost. A long chain of chosen values gains more from each saving.
const CHEAPER_INPUT: u64 = 40;
const CHEAPER_VALUES: u64 = 60;
/// The cost of one byte of a test case, in instructions. `WORK_PER_RUN` is the fixed cost of a run.
const WORK_PER_BYTE: u64 = 20;
const WORK_PER_RUN: u64 = 1_000;
/// The merit of a feature whose block is also known with a lower count, against that of the lowest.
const HIGHER_COUNT: f32 = 0.1;
/// The scheduling weight of a sample, in addition to the weight of its coverage features.
const SAMPLE_WEIGHT: f32 = 0.5;
/// The additional scheduling weight of a sample that still has targeted changes to try.
const PROBED_SAMPLE_WEIGHT: f32 = 100.0;

/// The position of a seed in the corpus.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct SeedId(usize);

/// What a run has asked of its test case.
#[derive(Clone)]
pub(crate) struct Requests {
    /// The parts of the test case that the run has read: standard input and files.
    pub(crate) contents: Vec<Part>,
    pub(crate) calls_before_contents: Option<u64>,
    pub(crate) missing_paths: Vec<(Bytes, EntryKind)>,
    pub(crate) listed_directories: Vec<Bytes>,
    pub(crate) sockets: usize,
    pub(crate) started_programs: usize,
}

/// How much a run does before it first reads its input.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StartUp {
    /// So little that a snapshot is of no use.
    Short,
    /// Enough for a snapshot, as far as is known.
    Ordinary,
    /// So much that a change of anything but the contents is expensive.
    Long,
}

/// A test case in the corpus, with what its run has asked for.
pub(crate) struct Seed {
    pub(crate) case: Rc<TestCase>,
    /// The work of the seed's run, in instructions.
    pub(crate) work: u64,
    /// Whether the run has not come to its end.
    pub(crate) is_cut_off: bool,
    pub(crate) is_sample: bool,
    pub(crate) has_arguments_of_sample: bool,
    /// How near the run comes to the change at which the campaign aims.
    pub(crate) relevance: Relevance,
    pub(crate) requests: Requests,
    pub(crate) start_up: StartUp,
    /// The library calls of the seed's run into which a failure has yet to be injected: at the sites that no
    /// earlier seed has, and at the others. What follows a failure depends on the rest of the test case.
    pub(crate) new_calls: Vec<FailingCall>,
    pub(crate) known_calls: Vec<FailingCall>,
    /// The changes that are tried before any random ones.
    pub(crate) probes: VecDeque<Probe>,
    /// The operands that the seed's run has compared; `None` until the seed has been traced.
    pub(crate) replacements: Option<Vec<Replacement>>,
    /// The checksums in the input and the files of the seed; empty until the seed has been traced.
    pub(crate) checksums: Vec<Checksum>,
    /// What the run has shown of the structure of the test case; empty until the seed has been traced.
    pub(crate) layout: Rc<Layout>,
    /// Whether the test case is a mutant whose bytes may be removed before the seed is traced.
    pub(crate) may_be_trimmed: bool,
    /// Whether concolic execution has explored the path of the seed.
    pub(crate) is_explored: bool,
    /// Whether another worker has found the seed, and tries its targeted changes.
    pub(crate) is_adopted: bool,
    /// The total work of the runs of the seed's mutants, in instructions.
    pub(crate) spent: u64,
}

impl Seed {
    /// The instructions for which the test case has values, if the run was cut off; otherwise no limit.
    pub(crate) fn known_work(&self) -> u64 {
        if self.is_cut_off { self.work } else { u64::MAX }
    }

    fn log_work(&self) -> usize {
        (self.work + WORK_PER_RUN).ilog2() as usize
    }

    /// Removes and returns the first probe that can start from a snapshot.
    pub(crate) fn take_probe_of_contents(&mut self) -> Option<Probe> {
        let position = self.probes.iter().position(Probe::changes_contents)?;
        self.probes.remove(position)
    }
}

#[derive(Clone, Copy, Default)]
struct Feature {
    /// The cost below which a run replaces the cheapest known seed for this coverage feature.
    price: u32,
    /// The position, counted from 1, of the cheapest seed with this coverage feature; 0 if no run
    /// has had the feature.
    owner: u32,
    /// The number of runs that have had this coverage feature.
    runs: u32,
}

pub(crate) struct Corpus {
    seeds: Vec<Seed>,
    weights: Vec<f32>,
    features: Vec<Feature>,
    /// The positions of the coverage features that some seed has.
    known: Vec<u32>,
    /// Whether higher counts and longer runs are worth as much as others, as for the chosen values of a state machine.
    values_depth: bool,
    /// The sum of the binary logarithms of the seeds' work.
    log_work: usize,
}

/// Whether a run has a new coverage feature, reaches a known feature more cheaply than the corpus,
/// or does neither.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Novelty {
    None,
    Cheaper,
    New,
}

/// The cost, in instructions, by which seeds with the same coverage are compared: the `work` of the
/// run, plus a fixed overhead and a penalty for the test case's `size` in bytes.
pub(crate) fn cost(work: u64, size: usize) -> u32 {
    u32::try_from(work + WORK_PER_RUN + WORK_PER_BYTE * size as u64).unwrap_or(u32::MAX)
}

/// Calls `visit` with the index of each coverage feature of a run, given its block `counts`. A
/// feature is a block with the bucket of its hit count.
#[inline]
fn for_each_feature(counts: &[u8], mut visit: impl FnMut(usize)) {
    for (chunk, counts) in counts.as_chunks::<8>().0.iter().enumerate() {
        let mut rest = u64::from_le_bytes(*counts);
        while rest != 0 {
            let position = rest.trailing_zeros() as usize / 8;
            rest &= !(0xff << (8 * position));
            visit(
                (8 * chunk + position) * CLASSES
                    + usize::from(CLASS_OF_COUNT[usize::from(counts[position])]),
            );
        }
    }
}

/// Whether a run with these block `counts` has all the `features`.
pub(crate) fn has_features(counts: &[u8], features: &[u32]) -> bool {
    features.iter().all(|&feature| {
        let count = usize::from(counts[feature as usize / CLASSES]);
        count > 0 && usize::from(CLASS_OF_COUNT[count]) == feature as usize % CLASSES
    })
}

static CLASS_OF_COUNT: [u8; 256] = {
    let (mut classes, mut count) = ([0; 256], 0);
    while count < 256 {
        classes[count] = match count {
            0..=1 => 0,
            2 => 1,
            3 => 2,
            4..=7 => 3,
            8..=15 => 4,
            16..=31 => 5,
            32..=127 => 6,
            _ => 7,
        };
        count += 1;
    }
    classes
};

impl Corpus {
    pub(crate) fn new(counters: usize, values_depth: bool) -> Self {
        let features = vec![Feature::default(); counters * CLASSES];
        let (seeds, weights, known) = Default::default();
        Self { seeds, weights, features, known, values_depth, log_work: 0 }
    }

    pub(crate) fn len(&self) -> usize {
        self.seeds.len()
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = SeedId> + use<> {
        (0..self.seeds.len()).map(SeedId)
    }

    /// The features that the seed `id` owns.
    pub(crate) fn features_of(&self, id: SeedId) -> Vec<u32> {
        let is_owned =
            |&position: &u32| self.features[position as usize].owner as usize == id.0 + 1;
        self.known.iter().copied().filter(is_owned).collect()
    }

    /// Notes that the seed `id` now reaches those of the `features` that it owns at this `cost`.
    pub(crate) fn reprice(&mut self, id: SeedId, features: &[u32], cost: u32) {
        let price = self.price(cost);
        for &position in features {
            let feature = &mut self.features[position as usize];
            if feature.owner as usize == id.0 + 1 {
                feature.price = price;
            }
        }
    }

    /// The number of the coverage features that some seed has.
    pub(crate) fn features(&self) -> usize {
        self.known.len()
    }

    /// Increments the run count of each coverage feature in the block `counts` of a run. Returns
    /// whether the run has a new feature, or a known one at a sufficiently lower `cost`.
    pub(crate) fn observe(&mut self, counts: &[u8], cost: u32) -> Novelty {
        let (mut is_new, mut is_cheaper) = (false, false);
        for_each_feature(counts, |position| {
            let feature = &mut self.features[position];
            feature.runs = feature.runs.saturating_add(1);
            is_new |= feature.owner == 0;
            is_cheaper |= cost < feature.price;
        });
        match (is_new, is_cheaper) {
            (true, _) => Novelty::New,
            (false, true) => Novelty::Cheaper,
            (false, false) => Novelty::None,
        }
    }

    /// Adds `seed`, and makes it the owner of each coverage feature in its block `counts` that is
    /// new or that it reaches at a lower `cost`. The `importance` of those blocks determines its
    /// scheduling weight.
    pub(crate) fn add(&mut self, seed: Seed, cost: u32, counts: &[u8], importance: &[f32]) {
        let (owner, mut merit) = (self.seeds.len() as u32 + 1, 0.0);
        let price = self.price(cost);
        for_each_feature(counts, |position| {
            let feature = &mut self.features[position];
            if feature.owner == 0 {
                self.known.push(position as u32);
            } else if price >= feature.price {
                return;
            }
            *feature = Feature { price, owner, ..*feature };
            merit += self.merit(position, importance);
        });
        self.log_work += seed.log_work();
        self.seeds.push(seed);
        self.weights.push(self.weight(&self.seeds[owner as usize - 1], merit));
    }

    /// Recomputes the scheduling weight of every seed from the coverage features for which it is
    /// the cheapest, given the `importance` of each block.
    pub(crate) fn reweigh(&mut self, importance: &[f32]) {
        let mut merits = vec![0.0; self.seeds.len()];
        for position in self.known.iter().map(|&position| position as usize) {
            merits[self.features[position].owner as usize - 1] += self.merit(position, importance);
        }
        self.log_work = self.seeds.iter().map(Seed::log_work).sum();
        self.weights =
            self.seeds.iter().zip(merits).map(|(seed, merit)| self.weight(seed, merit)).collect();
    }

    /// The cost below which a run replaces a seed of this `cost`.
    fn price(&self, cost: u32) -> u32 {
        let percentage = if self.values_depth { CHEAPER_VALUES } else { CHEAPER_INPUT };
        (u64::from(cost) * percentage / 100) as u32
    }

    /// What the feature at a `position` is worth to its owner.
    fn merit(&self, position: usize, importance: &[f32]) -> f32 {
        let (block, class) = (position / CLASSES, position % CLASSES);
        let is_lowest = self.features[position - class..position].iter().all(|it| it.owner == 0);
        let factor = if is_lowest || self.values_depth { 1.0 } else { HIGHER_COUNT };
        factor * importance[block] / (1.0 + self.features[position].runs as f32).sqrt()
    }

    /// The share of the work for a `seed` whose features have this `merit`.
    fn weight(&self, seed: &Seed, merit: f32) -> f32 {
        if seed.case.is_varied() && seed.requests.contents.is_empty() {
            // It serves only to let calls fail.
            return 0.0;
        }
        let bonus = if !seed.is_sample {
            0.0
        } else if seed.probes.is_empty() || !seed.relevance.reaches_change() {
            SAMPLE_WEIGHT
        } else {
            PROBED_SAMPLE_WEIGHT
        };
        let mean_work = 1u64 << (self.log_work / self.seeds.len());
        let speed = mean_work as f32 / (seed.work + WORK_PER_RUN) as f32;
        let merit = if self.values_depth { merit } else { merit * speed };
        (merit.sqrt() + bonus) * seed.relevance.factor()
    }

    /// The seed to mutate next: the one that would be furthest behind its weighted share of the
    /// work after `batch` more instructions, or after one run if a run takes longer.
    pub(crate) fn next(&self, batch: u64) -> Option<SeedId> {
        let are_samples_due = self.are_samples_due(|seed| seed.spent);
        self.least_by(are_samples_due, |seed, weight| {
            Some((seed.spent + seed.work.max(batch)) as f32 / weight)
        })
    }

    /// The weightiest seed that runs a server as a sample does, and may have probes of its messages.
    pub(crate) fn next_with_messages_to_probe(&self) -> Option<SeedId> {
        self.least_by(false, |seed, weight| {
            let is_served = seed.requests.sockets > 0 && !seed.requests.contents.is_empty();
            let is_due = is_served
                && seed.has_arguments_of_sample
                && (seed.replacements.is_none() || seed.probes.iter().any(Probe::changes_contents));
            is_due.then_some(-weight)
        })
    }

    /// The seed that the solver should explore next.
    pub(crate) fn next_unexplored(&self) -> Option<SeedId> {
        let are_samples_due = self.are_samples_due(|seed| u64::from(seed.is_explored));
        self.least_by(are_samples_due, |seed, weight| {
            let is_first = seed.is_sample && seed.relevance.reaches_change();
            (!seed.is_explored).then_some(if is_first { f32::MIN } else { -weight })
        })
    }

    /// Whether the seeds that have the command-line arguments of a sample account for at most half
    /// of the total `effort` of all seeds.
    fn are_samples_due(&self, effort: impl Fn(&Seed) -> u64) -> bool {
        let like_samples = self.seeds.iter().filter(|seed| seed.has_arguments_of_sample);
        2 * like_samples.map(&effort).sum::<u64>() <= self.seeds.iter().map(&effort).sum()
    }

    /// The seed with the least key. If `are_samples_due`, the seeds with the arguments of a sample
    /// come before all others.
    fn least_by(
        &self,
        are_samples_due: bool,
        key: impl Fn(&Seed, f32) -> Option<f32>,
    ) -> Option<SeedId> {
        let mut best = None;
        for (position, (seed, &weight)) in self.seeds.iter().zip(&self.weights).enumerate() {
            let Some(key) = key(seed, weight).filter(|_| weight > 0.0) else { continue };
            let rank = (are_samples_due && !seed.has_arguments_of_sample, key);
            if best.is_none_or(|(best_rank, _)| rank < best_rank) {
                best = Some((rank, SeedId(position)));
            }
        }
        best.map(|(_, id)| id)
    }

    /// The seed at a position.
    pub(crate) fn at(&self, position: usize) -> &Seed {
        &self.seeds[position]
    }

    /// The test cases that are the cheapest for at least one coverage feature. An input on which the program does not
    /// end is left out.
    pub(crate) fn owners(&self) -> Vec<TestCase> {
        let mut is_owner = vec![false; self.seeds.len()];
        for &position in &self.known {
            is_owner[self.features[position as usize].owner as usize - 1] = true;
        }
        let owners = self.seeds.iter().zip(is_owner).filter(|&(_, is_owner)| is_owner);
        let owners = owners.filter(|(seed, _)| self.values_depth || !seed.is_cut_off);
        owners.map(|(seed, _)| TestCase::clone(&seed.case)).collect()
    }
}

impl std::ops::Index<SeedId> for Corpus {
    type Output = Seed;

    fn index(&self, id: SeedId) -> &Seed {
        &self.seeds[id.0]
    }
}

impl std::ops::IndexMut<SeedId> for Corpus {
    fn index_mut(&mut self, id: SeedId) -> &mut Seed {
        &mut self.seeds[id.0]
    }
}
