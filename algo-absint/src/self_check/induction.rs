// SPDX-License-Identifier: Apache-2.0
//! The conditions under which invariants and summaries hold, tested again when they are final.
//!
//! The search for them takes for granted that a widening includes its operands, that what a candidate
//! has included stays included, and that a footprint has all writes. These tests do not.

use cfa::NodeId;

/// The results of testing that the invariants and summaries in a part of a pass are inductive.
#[derive(Clone, Default)]
pub(crate) struct Induction {
    /// The number of invariants and summaries.
    pub(crate) tested: u64,
    /// The first loop head or function entry at which a test has failed, and why.
    pub(crate) failure: Option<(NodeId, &'static str)>,
}

impl Induction {
    /// Records that a condition must hold at a location; `otherwise` describes its failure.
    pub(crate) fn require(&mut self, holds: bool, node: NodeId, otherwise: &'static str) {
        if !holds {
            self.failure.get_or_insert((node, otherwise));
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.tested += other.tested;
        self.failure = self.failure.or(other.failure);
    }
}
