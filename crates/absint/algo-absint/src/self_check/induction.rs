// SPDX-License-Identifier: Apache-2.0
//! The conditions under which loop invariants hold, tested again when they are final.
//!
//! The search for them takes for granted that a widening includes its operands, and that what a
//! candidate has included stays included. These tests do not.

use cfa::NodeId;

/// The results of testing that the loop invariants in a part of a pass are inductive.
#[derive(Clone, Default)]
pub(crate) struct Induction {
    /// The number of loop invariants.
    pub(crate) tested: u64,
    /// The first loop head at which a test has failed, and why.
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
