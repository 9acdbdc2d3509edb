// SPDX-License-Identifier: Apache-2.0
//! The corpus: the best test case for each feature of a run, as in libFuzzer.
//!
//! A feature is a branch with the order of magnitude of its count, or a comparison of a check. The
//! best test case for a comparison is the one that comes closest to failing (compare Padhye et al.,
//! *FuzzFactory*, 2019). Features on which little time has been spent are mutated first (Böhme,
//! Pham and Roychoudhury, 2016).

use std::cell::{Cell, OnceCell};
use std::rc::Rc;

use cfa_interp::Coverage;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashSet;

use super::generation::InputGenerator;
use super::test_case::{Source, TestCase};

/// The lower bounds of the hit-count buckets. Each bucket of a branch is a separate feature.
const COUNTS: [u8; 8] = [1, 2, 3, 4, 8, 16, 32, 128];
/// The maximum number of features drawn in the tournament that selects the next test case to
/// mutate.
const TOURNAMENT: usize = 8;
/// One in this many mutants may replace an equally good parent, so that changes can accumulate which
/// are useless one by one.
const DRIFT: u32 = 16;
/// The limit on the values in all test cases, which is doubled for one with a new branch.
const MAX_VALUES: usize = 1 << 21;

/// A test case of the corpus.
pub(super) struct Entry {
    pub(super) case: TestCase,
    /// The number of back edges and calls in the run of this test case; `None` if the run has not
    /// ended.
    pub(super) length: Option<u64>,
    /// The operands of the comparisons in the run, set once the test case has been traced.
    pub(super) operands: OnceCell<Vec<[u64; 2]>>,
    /// The shared count of the values in all corpus entries, including this entry.
    values: Rc<Cell<usize>>,
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.values.update(|values| values - self.case.values());
    }
}

/// How well a run represents a feature; less is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// Whether a library call fails, after which little tends to happen.
    has_fault: bool,
    /// How far apart the operands of a check's comparison were, that is, how close the run came to
    /// failing the check; 0 for a branch feature.
    margin: u64,
    /// The number of inputs.
    size: usize,
}

struct Feature {
    best: Rc<Entry>,
    rank: Rank,
    /// The work of the runs that have covered this feature or were mutated from its test case.
    work: u64,
}

/// The features of one kind (hit counts of branches, or margins of checks) that have been found,
/// each with its best test case.
#[derive(Default)]
struct Features {
    found: Vec<Feature>,
    /// The index in `found` by the number of the feature.
    indices: Vec<Option<u32>>,
    /// The feature whose test case the next run replaces even if it is only as good.
    drifting: Option<usize>,
}

impl Features {
    fn index(&self, number: usize) -> Option<usize> {
        Some((*self.indices.get(number)?)? as usize)
    }

    /// Whether a run of `rank` should become the best for feature `number`; true if the feature is
    /// new. Adds `work` to the feature unless the run's margin is worse than the best.
    fn observe(&mut self, number: usize, rank: Rank, work: u64) -> bool {
        let Some(index) = self.index(number) else { return true };
        let feature = &mut self.found[index];
        if rank.margin <= feature.rank.margin {
            feature.work += work;
        }
        rank < feature.rank || (self.drifting == Some(index) && rank == feature.rank)
    }

    /// Makes an entry the best for a feature.
    fn assign(&mut self, number: usize, rank: Rank, entry: &Rc<Entry>) {
        let best = Rc::clone(entry);
        let Some(index) = self.index(number) else {
            self.indices.resize(self.indices.len().max(number + 1), None);
            self.indices[number] = Some(self.found.len() as u32);
            self.found.push(Feature { best, rank, work: 0 });
            return;
        };
        let feature = &mut self.found[index];
        if rank.margin < feature.rank.margin {
            feature.work /= 2;
        }
        feature.rank = rank;
        feature.best = best;
    }
}

/// A run that is over.
pub(super) struct Run<'a> {
    pub(super) inputs: &'a InputGenerator,
    pub(super) coverage: &'a Coverage,
    /// See [`Entry::length`].
    pub(super) length: Option<u64>,
    /// The cost of the run, in back edges and calls.
    pub(super) work: u64,
}

/// What a run has added to the corpus.
pub(super) struct Addition {
    pub(super) entry: Rc<Entry>,
    /// The number of branches that this run was the first to take.
    pub(super) branches: u64,
    /// Whether the run was the first to reach some hit-count bucket of a branch.
    pub(super) has_new_count: bool,
}

#[derive(Default)]
pub(super) struct Corpus {
    branches: Features,
    margins: Features,
    /// The number of values in all entries that exist.
    values: Rc<Cell<usize>>,
}

impl Corpus {
    /// The number of test cases.
    pub(super) fn len(&self) -> usize {
        let features = self.branches.found.iter().chain(&self.margins.found);
        FxHashSet::from_iter(features.map(|feature| Rc::as_ptr(&feature.best))).len()
    }

    /// An entry for the inputs of a run, which belongs to no feature yet.
    pub(super) fn entry(&self, run: &Run<'_>) -> Rc<Entry> {
        let (case, values) = (run.inputs.case.used(), Rc::clone(&self.values));
        values.update(|values| values + case.values());
        Rc::new(Entry { case, length: run.length, operands: OnceCell::new(), values })
    }

    /// Records a run, and keeps its inputs if they are the best for a feature.
    pub(super) fn observe(&mut self, run: &Run<'_>) -> Option<Addition> {
        let Run { inputs, coverage, work, .. } = *run;
        let streams = inputs.case.streams.values();
        let size = streams
            .filter(|it| matches!(it.source, Source::Bytes | Source::Number))
            .map(|it| it.used)
            .sum();
        let rank = Rank { has_fault: inputs.has_fault, margin: 0, size };
        let class = |count| COUNTS[1..].iter().take_while(|&&lowest| lowest <= count).count();
        let counts = coverage.branches().map(|(branch, n)| branch * COUNTS.len() + class(n));
        let counts = Vec::from_iter(counts.filter(|&it| self.branches.observe(it, rank, work)));
        let margins = coverage.margins().map(|(number, margin)| (number, Rank { margin, ..rank }));
        let margins = Vec::from_iter(margins.filter(|it| self.margins.observe(it.0, it.1, work)));
        (self.branches.drifting, self.margins.drifting) = (None, None);
        let is_new = |number: usize| self.branches.index(number).is_none();
        let is_new_branch = |&&number: &&usize| {
            let first = number - number % COUNTS.len();
            (first..first + COUNTS.len()).all(is_new)
        };
        let branches = counts.iter().filter(is_new_branch).count() as u64;
        let has_new_count = counts.iter().any(|&number| is_new(number));
        let is_full = self.values.get() + inputs.positions.len()
            > MAX_VALUES * if branches > 0 { 2 } else { 1 };
        if is_full || (counts.is_empty() && margins.is_empty()) {
            return None;
        }
        let entry = self.entry(run);
        counts.into_iter().for_each(|number| self.branches.assign(number, rank, &entry));
        margins.into_iter().for_each(|(number, rank)| self.margins.assign(number, rank, &entry));
        Some(Addition { entry, branches, has_new_count })
    }

    /// The test case to mutate next, which is charged in advance for a run like its own.
    pub(super) fn select(&mut self, random: &mut Pcg64Mcg, overhead: u64) -> Option<Rc<Entry>> {
        let for_check = self.branches.found.is_empty()
            || (!self.margins.found.is_empty() && random.random_range(0..4) == 0);
        let Features { found: features, drifting, .. } =
            if for_check { &mut self.margins } else { &mut self.branches };
        let contestants = random.random_range(1..=TOURNAMENT).min(features.len());
        let winner = (0..contestants)
            .map(|_| random.random_range(0..features.len()))
            .min_by_key(|&index| (features[index].rank.has_fault, features[index].work))?;
        *drifting = random.random_ratio(1, DRIFT).then_some(winner);
        let feature = &mut features[winner];
        feature.work += feature.best.length.unwrap_or(0) + overhead;
        Some(Rc::clone(&feature.best))
    }

    /// The best test case of a random branch feature; `None` if there is no such feature yet.
    pub(super) fn sample(&self, random: &mut Pcg64Mcg) -> Option<&TestCase> {
        Some(&self.branches.found.choose(random)?.best.case)
    }
}
