// SPDX-License-Identifier: Apache-2.0
//! What a run has covered: the feedback of a fuzzer.

use cfa::EdgeId;
use steps::Cost;

use crate::Code;

/// A branch or comparison that a run covers.
const FUZZING_FEATURE_COST: Cost = Cost::new(8);

/// The branches that a run has taken, and how close it has come to the targets. A *check* is a
/// branch that leads straight to a target. Branches and the comparisons of checks are numbered.
pub struct Coverage {
    edges: Vec<EdgeId>,
    /// The saturating count of each branch.
    counts: Vec<u8>,
    /// The branches whose count is not 0.
    taken: Vec<u32>,
    /// The least distance of the operands of each comparison; `u64::MAX` until it is evaluated.
    margins: Vec<u64>,
    /// The comparisons that have been evaluated.
    evaluated: Vec<u32>,
}

impl Coverage {
    pub(crate) fn new(code: &Code) -> Self {
        Self {
            edges: code.branches.clone(),
            counts: vec![0; code.branches.len()],
            taken: Vec::new(),
            margins: vec![u64::MAX; code.margins as usize],
            evaluated: Vec::new(),
        }
    }

    /// Pairs of the index of each taken branch and its count, which saturates at 255. The branches
    /// of checks, and those that only lead to another branch, are left out.
    pub fn branches(&self) -> impl Iterator<Item = (usize, u8)> {
        self.taken.iter().map(|&branch| (branch as usize, self.counts[branch as usize]))
    }

    /// The edge of a branch.
    pub fn edge(&self, branch: usize) -> EdgeId {
        self.edges[branch]
    }

    /// The number of each comparison that a check has evaluated, and the least distance of its
    /// operands: the branch distance of Korel (1990).
    pub fn margins(&self) -> impl Iterator<Item = (usize, u64)> {
        self.evaluated.iter().map(|&number| (number as usize, self.margins[number as usize]))
    }

    pub(crate) fn has_taken(&self, branch: u32) -> bool {
        self.counts[branch as usize] > 0
    }

    pub(crate) fn clear(&mut self) {
        steps::charge(FUZZING_FEATURE_COST, self.taken.len() + self.evaluated.len());
        self.taken.drain(..).for_each(|branch| self.counts[branch as usize] = 0);
        self.evaluated.drain(..).for_each(|number| self.margins[number as usize] = u64::MAX);
    }

    #[inline]
    pub(crate) fn take(&mut self, branch: u32) {
        let count = &mut self.counts[branch as usize];
        if *count == 0 {
            self.taken.push(branch);
        }
        *count = count.saturating_add(1);
    }

    #[inline]
    pub(crate) fn compare(&mut self, number: u32, left: u64, right: u64) {
        let distance = (left.wrapping_sub(right) as i64).unsigned_abs();
        let margin = &mut self.margins[number as usize];
        if *margin == u64::MAX {
            self.evaluated.push(number);
        }
        *margin = distance.min(*margin);
    }
}
