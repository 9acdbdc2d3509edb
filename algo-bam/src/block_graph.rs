// SPDX-License-Identifier: Apache-2.0
//! The ARG of a block for one reduced entry state and precision (section 2.2).

use std::collections::{BTreeMap, BTreeSet};

use cfa::BlockId;
use cpa_core::{ArgId, Exploration, Precision, State, Waitlist};

cfa::entity!(
    /** Identifies a block graph. */
    GraphId,
    "g"
);

/// The application of a block summary at a node.
#[derive(Clone, Debug)]
pub struct BlockUse {
    /// The graph of the block.
    pub inner: GraphId,
    /// The state at the entry of the block, not reduced.
    pub entry: State,
    /// The precision at the entry of the block.
    pub precision: Precision,
    /// The exit nodes already expanded at this use of the block, with their states at that time.
    pub done: Vec<(ArgId, State)>,
    /// Whether the complete summary was applied, so that later changes of the graph are irrelevant.
    pub sealed: bool,
}

/// The exit node of an inner block graph from which a node of the enclosing graph was computed. The
/// link allows the path through the block to be reconstructed.
#[derive(Clone, Debug)]
pub struct ExitLink {
    /// The graph of the block.
    pub inner: GraphId,
    /// The node at the end of the block.
    pub exit: ArgId,
    /// The state at the entry of the block, not reduced.
    pub entry: State,
    /// The precision at the entry of the block.
    pub precision: Precision,
}

/// The ARG of a function or loop for one reduced entry state and precision. Its exit states are the
/// summary that BAM reuses.
pub struct BlockGraph {
    /// The block.
    pub block: BlockId,
    /// The reduced state that the block was entered with.
    pub entry: State,
    /// The reduced precision that the block was entered with.
    pub precision: Precision,
    /// The ARG and its waitlist.
    pub exploration: Exploration,
    /// For each node at which an inner block is entered, the summaries that are applied there.
    pub uses: BTreeMap<ArgId, Vec<BlockUse>>,
    /// For each ARG edge that stands for a whole inner block, the exit of the block that it comes
    /// from. The key is the edge's parent and child.
    pub links: BTreeMap<(ArgId, ArgId), ExitLink>,
    /// The exit nodes, possibly covered or removed.
    pub(crate) exits: BTreeSet<ArgId>,
    /// The targets found, possibly removed.
    pub(crate) targets: BTreeSet<ArgId>,
    /// The nodes that use the summary of a block graph that is not yet `settled`.
    pub(crate) pending: BTreeSet<ArgId>,
    /// Whether this graph and all graphs it uses are fully explored and free of targets.
    pub settled: bool,
}

impl BlockGraph {
    pub(crate) fn new(
        block: BlockId,
        entry: State,
        precision: Precision,
        exploration: Exploration,
    ) -> Self {
        Self {
            block,
            entry,
            precision,
            exploration,
            uses: BTreeMap::new(),
            links: BTreeMap::new(),
            exits: BTreeSet::new(),
            targets: BTreeSet::new(),
            pending: BTreeSet::new(),
            settled: false,
        }
    }

    pub(crate) fn arg(&self) -> &cpa_core::Arg {
        self.exploration.arg()
    }

    /// A shallow copy that shares the states.
    pub(crate) fn duplicate(&self, waitlist: Box<dyn Waitlist>) -> Self {
        Self {
            block: self.block,
            entry: self.entry.clone(),
            precision: self.precision.clone(),
            exploration: self.exploration.duplicate(waitlist),
            uses: self.uses.clone(),
            links: self.links.clone(),
            exits: self.exits.clone(),
            targets: self.targets.clone(),
            pending: self.pending.clone(),
            settled: false,
        }
    }

    /// Updates the bookkeeping after the ARG has changed: forgets removed nodes, and the block uses
    /// and exits of nodes that are on the waitlist again.
    pub(crate) fn purge(&mut self) {
        let arg = self.exploration.arg();
        let stays = |id: &ArgId| arg.is_alive(*id);
        let expanded = |id: &ArgId| arg.is_alive(*id) && !arg.is_waiting(*id);
        self.uses.retain(|id, _| expanded(id));
        self.pending.retain(expanded);
        self.exits.retain(expanded);
        self.targets.retain(stays);
        self.links.retain(|(from, to), _| stays(from) && stays(to));
    }

    /// A target that has not been removed.
    pub(crate) fn target(&self) -> Option<ArgId> {
        let arg = self.arg();
        self.targets.iter().copied().find(|&id| arg.is_alive(id) && arg.target(id).is_some())
    }

    /// The uncovered exit nodes: the summary of the block.
    pub fn exits(&self) -> impl Iterator<Item = ArgId> + '_ {
        let arg = self.arg();
        self.exits
            .iter()
            .copied()
            .filter(move |&id| arg.is_alive(id) && arg.covered_by(id).is_none())
    }

    /// The exit nodes whose current state has not been applied at `usage`.
    pub(crate) fn new_exits(&self, usage: &BlockUse) -> Vec<ArgId> {
        let arg = self.arg();
        let known = |id: ArgId| {
            usage.done.iter().any(|(done, state)| *done == id && state.same(arg.state(id)))
        };
        self.exits().filter(|&id| !known(id)).collect()
    }
}
