// SPDX-License-Identifier: Apache-2.0
//! The strategy-augmented CFA (section 3.2): summaries grafted beside, or in place of, loops.
//!
//! Alternatives are guarded by a chain of nondeterministic branches, which the strategy CPA
//! resolves. Loops within a copied body are augmented as well.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Program};

use crate::graft::{Role, Tag, graft};
use crate::loops::Loops;
use crate::strategy::Strategy;
use crate::strategy::memory::Claim;

/// An index into [`Augmented::choices`].
pub type ChoiceId = usize;

/// A branch in front of a loop at which the analysis chooses between the summaries of several
/// strategies and the loop itself.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Choice {
    /// The loop, as an index into [`cfa::LoopSites::sites`] of the original program.
    pub site: usize,
    /// The strategies in the order of their branches; the last one is the base strategy.
    pub strategies: Vec<Strategy>,
}

/// A part of the invariant that [`Strategy::Memory`] guesses for a loop.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Guess {
    pub(crate) site: usize,
    pub(crate) claim: Claim,
}

/// A CFA with abstracted loops. Variables and objects of the source have the ids of the original.
#[derive(Clone, Debug)]
pub struct Augmented {
    /// The rewritten program.
    pub program: Arc<Program>,
    /// The choices; none if each loop has a single strategy.
    pub choices: Vec<Choice>,
    pub(crate) tags: BTreeMap<EdgeId, Tag>,
    /// Maps the location that is reached when the assertion of a guessed invariant fails to that
    /// guess.
    pub(crate) guesses: BTreeMap<NodeId, Guess>,
}

impl Augmented {
    /// Rewrites `program` so that each loop is preceded by a choice between the loop itself and the
    /// summaries of those `strategies` that apply to it.
    pub fn new(program: &Program, loops: &Loops, strategies: &BTreeSet<Strategy>) -> Self {
        graft(program, loops, |site| {
            let offered =
                |strategy: &Strategy| *strategy == Strategy::Base || strategies.contains(strategy);
            loops.applicable(site).into_iter().rev().filter(offered).collect()
        })
    }

    /// Replaces each loop by the summary of one strategy, if that strategy applies.
    pub fn fixed(program: &Program, loops: &Loops, strategy: impl Fn(usize) -> Strategy) -> Self {
        graft(program, loops, |site| {
            loops.applicable(site).into_iter().filter(|one| *one == strategy(site)).collect()
        })
    }

    /// Whether an edge has no counterpart in the original program.
    pub fn is_synthetic(&self, edge: EdgeId) -> bool {
        self.tags[&edge].role != Role::Copy
    }

    /// The outermost over-approximating summary that contains an edge: its loop and its strategy.
    pub fn approximation(&self, edge: EdgeId) -> Option<(usize, Strategy)> {
        self.tags[&edge].approximation
    }

    /// The guess that an execution refutes by reaching a location.
    pub fn refuted_at(&self, node: NodeId) -> Option<Guess> {
        self.guesses.get(&node).copied()
    }

    /// The choice and the strategy, if the edge enters a summary other than the loop itself.
    pub fn entered(&self, edge: EdgeId) -> Option<(ChoiceId, Strategy)> {
        let Role::Enter(choice, index) = self.tags[&edge].role else { return None };
        Some((choice, self.choices[choice].strategies[index]))
    }
}
