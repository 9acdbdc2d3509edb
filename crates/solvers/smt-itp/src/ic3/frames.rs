// SPDX-License-Identifier: Apache-2.0
//! The frames of IC3 in delta encoding (Eén, Mishchenko and Brayton, 2011), one sequence for each
//! location.

use std::collections::BTreeMap;

use smt::{TermId, Terms};

use crate::vocabulary::Facts;

/// The level of lemmas that hold after any number of blocks.
pub(super) const INVARIANT: usize = usize::MAX;

/// A clause that holds at a location in all executions of at most `level` blocks.
#[derive(Clone, Debug)]
pub(super) struct Lemma {
    /// The literals of the negation, sorted.
    pub(super) cube: Vec<TermId>,
    pub(super) clause: TermId,
    pub(super) level: usize,
}

impl Lemma {
    /// The lemma that excludes a cube.
    pub(super) fn excluding(terms: &mut Terms, mut cube: Vec<TermId>, level: usize) -> Self {
        cube.sort_unstable();
        let negated = Vec::from_iter(cube.iter().map(|&literal| terms.not(literal)));
        Lemma { clause: terms.or_all(&negated), cube, level }
    }

    /// Whether the lemma syntactically excludes a sorted cube.
    fn excludes(&self, cube: &[TermId]) -> bool {
        self.cube.iter().all(|literal| cube.binary_search(literal).is_ok())
    }
}

/// Frame `k` of a location is the conjunction of its lemmas of level `k` or higher.
#[derive(Default)]
pub(super) struct Frames {
    lemmas: BTreeMap<u32, Vec<Lemma>>,
}

impl Frames {
    /// The lemmas of a location.
    pub(super) fn lemmas(&self, location: u32) -> &[Lemma] {
        self.lemmas.get(&location).map_or(&[], Vec::as_slice)
    }

    /// The clauses of a frame, those of higher levels first.
    pub(super) fn clauses(&self, location: u32, level: usize) -> Vec<TermId> {
        let mut lemmas = Vec::from_iter(self.lemmas(location).iter().filter(|l| l.level >= level));
        lemmas.sort_by_key(|lemma| std::cmp::Reverse(lemma.level));
        lemmas.into_iter().map(|lemma| lemma.clause).collect()
    }

    /// The clauses of a location whose level is exactly `level`.
    pub(super) fn delta(&self, location: u32, level: usize) -> impl Iterator<Item = TermId> {
        self.lemmas(location).iter().filter(move |l| l.level == level).map(|l| l.clause)
    }

    /// Whether the frames `level` and `level + 1` are equal at all locations.
    pub(super) fn is_fixpoint(&self, level: usize) -> bool {
        self.lemmas.values().flatten().all(|lemma| lemma.level != level)
    }

    /// The frame `level` of all locations.
    pub(super) fn facts(&self, level: usize) -> Facts {
        self.lemmas.keys().map(|&location| (location, self.clauses(location, level))).collect()
    }

    /// The highest level at which a lemma syntactically excludes a sorted cube.
    pub(super) fn excluded_up_to(&self, location: u32, cube: &[TermId]) -> Option<usize> {
        self.lemmas(location).iter().filter(|l| l.excludes(cube)).map(|l| l.level).max()
    }

    /// Adds a lemma, unless another subsumes it, and removes those that it subsumes. `false` does
    /// not subsume, because lemmas wait behind it to be propagated.
    pub(super) fn add(&mut self, location: u32, new: Lemma) {
        let subsumes = |a: &Lemma, b: &Lemma| {
            a.level >= b.level && a.excludes(&b.cube) && a.cube.is_empty() == b.cube.is_empty()
        };
        let lemmas = self.lemmas.entry(location).or_default();
        if !lemmas.iter().any(|old| subsumes(old, &new)) {
            lemmas.retain(|old| !subsumes(&new, old));
            lemmas.push(new);
        }
    }

    /// Raises the given clauses of a location from `level` to the next one.
    pub(super) fn raise(&mut self, location: u32, level: usize, clauses: &[TermId]) {
        for lemma in self.lemmas.entry(location).or_default() {
            if lemma.level == level && clauses.contains(&lemma.clause) {
                lemma.level += 1;
            }
        }
    }
}
