// SPDX-License-Identifier: Apache-2.0
//! The resumable state of the CPA algorithm: ARG, reached set and waitlist.
//!
//! This module also applies refinements (Beyer, Dangl, Wendler, 2018, section 3.2.4), by pruning
//! subgraphs (lazy abstraction) or strengthening nodes in place (IMPACT).

use std::collections::BTreeSet;

use cfa::NodeId;
use rustc_hash::FxHashMap;

use crate::arg::{Arg, ArgId, Node, Todo};
use crate::composite::{Composite, Precision, State};
use crate::cpa::PartitionKey;
use crate::cx::{Cx, Stop};
use crate::erased::{ComponentPrecision, ComponentState};
use crate::reached::Reached;
use crate::refine::{Cut, Strengthening};
use crate::waitlist::Waitlist;
use cfa::Step;

/// The treatment of a node's descendants after a merge enlarges its state. They are always kept if
/// the node under expansion is among them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Remerge {
    /// Recompute the descendants, as path formulas require to avoid duplicate paths. To ensure
    /// termination this happens at most [`PRUNE_LIMIT`] times per partition.
    #[default]
    Prune,
    /// Keep the descendants and merge the new successors into them, as join and widening require.
    Keep,
}

/// How often, in one partition of the reached set, a merge may remove the descendants of the merged
/// node. Later merges keep them, which ensures termination.
pub(crate) const PRUNE_LIMIT: u32 = 64;

/// Event counters of an exploration.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counters {
    /// Nodes taken from the waitlist.
    pub iterations: u64,
    /// States computed by the transfer relation.
    pub successors: u64,
    /// The maximum number of successors of one node.
    pub max_successors: u64,
    /// States that changed the node they were merged into.
    pub merges: u64,
    /// States absorbed by a merge without changing the node.
    pub contained: u64,
    /// States that were covered (stop).
    pub covered: u64,
    /// Successful forced coverings.
    pub forced: u64,
    /// Nodes removed, by refinements or merges.
    pub removed: u64,
    /// The maximum size of the waitlist.
    pub max_waiting: usize,
    /// Sum over all iterations of the number of waiting nodes.
    pub sum_waiting: u64,
}

impl Counters {
    /// The counters as labelled statistics.
    pub fn report(&self) -> crate::Statistics {
        let average = self.sum_waiting as f64 / self.iterations.max(1) as f64;
        crate::Statistics::default()
            .with("Number of iterations", self.iterations)
            .with("Number of computed successors", self.successors)
            .with("Max successors for one state", self.max_successors)
            .with("Number of times merged", self.merges)
            .with("Number of times stopped", self.covered)
            .with("Max size of waitlist", self.max_waiting)
            .with("Average size of waitlist", average)
    }
}

/// What [`Exploration::apply_strengthening`] did.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Applied {
    /// Whether some node was strengthened.
    pub changed: bool,
    /// The strengthened node that is covered now, if there is one.
    pub covered: Option<ArgId>,
}

/// The treatment of nodes whose covering node is removed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Covered {
    /// Requeue the covered nodes; their states remain valid.
    Requeue,
    /// Remove the covered nodes too, so that they are recomputed with the refined precision.
    Remove,
}

/// The state of the CPA algorithm: the ARG, the reached set and the waitlist. An interrupted
/// exploration can be resumed from it.
pub struct Exploration {
    pub(crate) arg: Arg,
    pub(crate) reached: Reached,
    waitlist: Box<dyn Waitlist>,
    remerge: Remerge,
    /// Whether states with exactly one successor are [left out](crate::aggregation).
    pub(crate) aggregates: bool,
    prunes: FxHashMap<PartitionKey, u32>,
    waiting: usize,
    initial: Option<(State, Precision, NodeId)>,
    pub(crate) statistics: Counters,
    /// The iteration at which active loops are reported next.
    pub(crate) next_loop_report: u64,
}

impl Exploration {
    /// An exploration that has not started.
    pub fn new(waitlist: Box<dyn Waitlist>, remerge: Remerge) -> Self {
        Self {
            arg: Arg::new(),
            reached: Reached::default(),
            waitlist,
            remerge,
            aggregates: false,
            prunes: FxHashMap::default(),
            waiting: 0,
            initial: None,
            statistics: Counters::default(),
            next_loop_report: 0,
        }
    }

    /// Leaves the states out of the graph that have exactly one successor. No component may merge states, strengthen
    /// them or adjust its precision. [`Self::expand_path`] must precede each use of a path.
    #[must_use]
    pub fn aggregating(self) -> Self {
        Self { aggregates: true, ..self }
    }

    /// The graph.
    pub fn arg(&self) -> &Arg {
        &self.arg
    }

    /// The event counters.
    pub fn statistics(&self) -> &Counters {
        &self.statistics
    }

    /// The size of the waitlist.
    pub fn waiting(&self) -> usize {
        self.waiting
    }

    /// Starts at the program's entry unless the exploration has already started.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub(crate) fn start(&mut self, cx: &mut Cx, cpa: &mut Composite) -> Result<(), Stop> {
        if self.arg.root().is_none() {
            let (state, precision, location) = cpa.initial(cx)?;
            self.start_at(cpa, state, precision, location);
        }
        Ok(())
    }

    /// Requeues a node that its old precision had blocked. The new state must be equivalent to the
    /// old one but may lie in another partition.
    pub fn reopen(
        &mut self,
        cpa: &Composite,
        id: ArgId,
        state: &ComponentState,
        precision: &ComponentPrecision,
    ) {
        let reopened = self.arg.state(id).with(state);
        let (refined, _) =
            cpa.refine_precision(std::slice::from_ref(precision), self.arg.precision(id));
        self.arg.node_mut(id).precision = refined;
        self.replace_state(cpa, id, reopened);
        self.requeue(id);
    }

    /// Starts from a given state instead of the program's entry, for nested analyses. The
    /// exploration must be new.
    pub fn start_at(
        &mut self,
        cpa: &Composite,
        state: State,
        precision: Precision,
        location: NodeId,
    ) -> ArgId {
        assert!(self.arg.root().is_none(), "an exploration is started once");
        self.initial = Some((state.clone(), precision.clone(), location));
        let root = self.add(cpa, state, precision, location, None);
        self.arg.set_root(root);
        root
    }

    /// Adds a node to the graph, the reached set and the waitlist.
    pub(crate) fn add(
        &mut self,
        cpa: &Composite,
        state: State,
        precision: Precision,
        location: NodeId,
        parent: Option<(ArgId, Step)>,
    ) -> ArgId {
        let id = self.insert(cpa, state, precision, location, parent);
        self.make_reached(id);
        self.enqueue(id);
        id
    }

    /// Adds a node to the graph and the reached set. The caller adds all its successors.
    pub(crate) fn add_explored(
        &mut self,
        cpa: &Composite,
        (state, precision): (State, Precision),
        parent: (ArgId, Step),
    ) -> ArgId {
        let id =
            self.insert(cpa, state, precision, parent.1.destination(cpa.program()), Some(parent));
        self.arg.node_mut(id).todo = Todo::none();
        self.make_reached(id);
        id
    }

    /// Adds a node that is covered.
    pub(crate) fn add_covered(
        &mut self,
        cpa: &Composite,
        (state, precision): (State, Precision),
        location: NodeId,
        parent: (ArgId, Step),
        by: ArgId,
    ) -> ArgId {
        let id = self.insert(cpa, state, precision, location, Some(parent));
        self.arg.note_cover(id, by);
        self.statistics.covered += 1;
        id
    }

    fn make_reached(&mut self, id: ArgId) {
        let node = self.arg.node(id);
        self.reached.insert(node.key, id, node.fingerprint, &node.state);
    }

    fn insert(
        &mut self,
        cpa: &Composite,
        state: State,
        precision: Precision,
        location: NodeId,
        parent: Option<(ArgId, Step)>,
    ) -> ArgId {
        let (fingerprint, rank) = (cpa.fingerprint(&state), cpa.rank(&state));
        let node = Node::new(cpa, state, precision, location);
        let id = self.arg.insert(Node { fingerprint, rank, todo: Todo::All, ..node });
        if let Some((parent, step)) = parent {
            self.arg.connect(parent, step, id);
        }
        id
    }

    /// Adds a node to the waitlist unless it is there.
    fn enqueue(&mut self, id: ArgId) {
        let node = self.arg.node_mut(id);
        if !node.queued {
            node.queued = true;
            let rank = node.rank.clone();
            self.waitlist.push(id, rank);
            self.waiting += 1;
            self.statistics.max_waiting = self.statistics.max_waiting.max(self.waiting);
        }
    }

    fn dequeue(&mut self, id: ArgId) {
        let node = self.arg.node_mut(id);
        if node.queued {
            node.queued = false;
            self.waiting -= 1;
        }
    }

    /// Requeues a node with additional pending steps.
    pub fn requeue_steps(&mut self, id: ArgId, steps: impl IntoIterator<Item = Step>) {
        let node = self.arg.node_mut(id);
        steps.into_iter().for_each(|step| node.todo.add(step));
        if !node.todo.is_none() {
            self.enqueue(id);
        }
    }

    /// Requeues a node with all its steps.
    pub fn requeue(&mut self, id: ArgId) {
        self.arg.node_mut(id).todo = Todo::All;
        self.enqueue(id);
    }

    /// Takes the next node from the waitlist.
    pub(crate) fn pop(&mut self) -> Option<ArgId> {
        while let Some(id) = self.waitlist.pop() {
            // An entry is stale when its node was removed, covered, or expanded through another
            // entry meanwhile.
            if self.arg.is_alive(id) && self.arg.node(id).queued {
                self.dequeue(id);
                return Some(id);
            }
        }
        assert_eq!(self.waiting, 0, "every waiting node has an entry in the waitlist");
        None
    }

    /// Takes the pending steps of a node that is about to be expanded.
    pub fn take_steps(&mut self, cpa: &Composite, id: ArgId) -> Vec<Step> {
        let node = self.arg.node_mut(id);
        match std::mem::replace(&mut node.todo, Todo::none()) {
            Todo::All => cpa.steps(&node.state),
            Todo::Steps(steps) => steps,
        }
    }

    /// Replaces the state of `node` by the result of merging a successor of `from` into it.
    pub(crate) fn merge_into(
        &mut self,
        cpa: &Composite,
        node: ArgId,
        state: State,
        precision: &Precision,
        (from, step): (ArgId, Step),
    ) {
        let prune = self.remerge == Remerge::Prune && self.may_prune(node, from);
        self.arg.connect(from, step, node);
        let (joined, _) = cpa.join_precision(precision, self.arg.precision(node));
        self.arg.node_mut(node).precision = joined;
        self.replace_state(cpa, node, state);
        if !self.arg.node(node).coverable {
            self.uncover_all(node);
        }
        if prune {
            self.prune_below(node);
        }
        self.requeue(node);
        self.statistics.merges += 1;
    }

    /// Whether a merge into `node` may remove its descendants while `from` is expanded: there are
    /// some, `from` is not among them, and the partition is within its limit of prunings. Counts
    /// the pruning towards that limit.
    fn may_prune(&mut self, node: ArgId, from: ArgId) -> bool {
        // A merge into an ancestor must not remove the node under expansion.
        if self.arg.children(node).is_empty() || self.arg.is_reachable(node, from) {
            return false;
        }
        let prunes = self.prunes.entry(self.arg.node(node).key).or_default();
        *prunes += 1;
        *prunes <= PRUNE_LIMIT
    }

    /// Handles a successor that `node` already subsumes: adds the edge `from` (parent and step) to
    /// `node` and joins the precisions, without requeueing the node.
    pub(crate) fn absorb(
        &mut self,
        cpa: &Composite,
        node: ArgId,
        precision: &Precision,
        from: (ArgId, Step),
    ) {
        self.arg.connect(from.0, from.1, node);
        // No requeueing: precisions need not be monotone, so it might not terminate.
        let (joined, _) = cpa.join_precision(precision, self.arg.precision(node));
        self.arg.node_mut(node).precision = joined;
        self.statistics.contained += 1;
    }

    fn replace_state(&mut self, cpa: &Composite, id: ArgId, state: State) {
        let (key, rank, fingerprint) =
            (cpa.partition(&state), cpa.rank(&state), cpa.fingerprint(&state));
        let (target, coverable) = (cpa.target(&state), cpa.coverable(&state));
        let node = self.arg.node_mut(id);
        let old_key = std::mem::replace(&mut node.key, key);
        let old_fingerprint = std::mem::replace(&mut node.fingerprint, fingerprint);
        (node.state, node.rank, node.target, node.coverable) = (state, rank, target, coverable);
        if node.covered_by.is_none() && (old_key, old_fingerprint) != (key, fingerprint) {
            self.reached.remove(old_key, id, old_fingerprint);
            self.make_reached(id);
        }
    }

    /// The nodes whose states may cover a node or a new state with the given key, the most recent
    /// first.
    pub(crate) fn covering_candidates(
        &self,
        key: PartitionKey,
    ) -> impl Iterator<Item = ArgId> + '_ {
        self.reached.partition(key).filter(|&id| self.arg.node(id).coverable)
    }

    /// Like [`Self::covering_candidates`], filtered by fingerprint.
    pub(crate) fn covering_states<'a>(
        &'a self,
        cpa: &Composite,
        key: PartitionKey,
        state: &State,
    ) -> impl Iterator<Item = ArgId> + use<'a> {
        self.reached.greater(cpa, key, state).filter(|&id| self.arg.node(id).coverable)
    }

    /// Looks for a node that covers the given one; `older` restricts the search to nodes made
    /// before it.
    pub(crate) fn find_cover(
        &self,
        cx: &mut Cx,
        cpa: &mut Composite,
        id: ArgId,
        older: bool,
    ) -> Result<Option<ArgId>, Stop> {
        let node = self.arg.node(id);
        if !node.coverable {
            return Ok(None);
        }
        for candidate in self.covering_states(cpa, node.key, &node.state) {
            if candidate == id || (older && candidate > id) {
                continue;
            }
            // Covering removes the descendants of the node, so they cannot cover it.
            if !node.children.is_empty() && self.arg.is_reachable(id, candidate) {
                continue;
            }
            if cpa.leq(cx, &node.state, self.arg.state(candidate))? {
                return Ok(Some(candidate));
            }
        }
        Ok(None)
    }

    /// Covers a node, dequeues it and removes its descendants.
    pub(crate) fn cover(&mut self, id: ArgId, by: ArgId) {
        self.prune_below(id);
        self.dequeue(id);
        let node = self.arg.node_mut(id);
        node.covered_by = Some(by);
        node.todo = Todo::All;
        node.uncovered = false;
        let (key, fingerprint) = (node.key, node.fingerprint);
        let inherited = std::mem::take(&mut node.covers);
        self.reached.remove(key, id, fingerprint);
        for &covered in &inherited {
            // The order is transitive, so whatever this node covered is covered by its coverer.
            self.arg.node_mut(covered).covered_by = Some(by);
        }
        let by = self.arg.node_mut(by);
        by.covers.extend(inherited);
        by.covers.insert(id);
    }

    /// Requeues the nodes that a node covers.
    fn uncover_all(&mut self, id: ArgId) {
        for covered in std::mem::take(&mut self.arg.node_mut(id).covers) {
            self.uncover(covered);
        }
    }

    fn descendants(&self, id: ArgId) -> BTreeSet<ArgId> {
        let mut nodes = self.arg.reachable(&[id]);
        nodes.remove(&id);
        nodes
    }

    fn uncover(&mut self, id: ArgId) {
        let node = self.arg.node_mut(id);
        node.covered_by = None;
        node.uncovered = true;
        self.make_reached(id);
        self.requeue(id);
    }

    /// Removes the descendants of a node other than itself.
    fn prune_below(&mut self, id: ArgId) {
        let removed = self.descendants(id);
        self.remove(removed, Covered::Requeue, |_, _| {});
        // Also removes self-loops, whose steps must be explored again.
        self.arg.disconnect_children(id);
    }

    /// Removes the nodes of `set`, which must contain all their children except the node below
    /// which the caller prunes. `covered` says what happens to the nodes that they cover. Each
    /// surviving parent is passed to `touch` and requeued for the removed edges.
    fn remove(
        &mut self,
        mut set: BTreeSet<ArgId>,
        covered: Covered,
        mut touch: impl FnMut(&mut Arg, ArgId),
    ) {
        if covered == Covered::Remove {
            // Covered nodes have no children and cover nothing, so one pass suffices.
            let more: Vec<ArgId> = set.iter().flat_map(|&id| self.arg.covers(id)).collect();
            set.extend(more);
        }
        let mut parents: Vec<(ArgId, Step)> = Vec::new();
        let mut uncovered: Vec<ArgId> = Vec::new();
        for &id in &set {
            self.dequeue(id);
            let node = self.arg.take(id);
            match node.covered_by {
                None => self.reached.remove(node.key, id, node.fingerprint),
                Some(by) if !set.contains(&by) => {
                    self.arg.node_mut(by).covers.remove(&id);
                }
                Some(_) => {}
            }
            for &(parent, step) in node.parents.iter().filter(|(parent, _)| !set.contains(parent)) {
                self.arg.node_mut(parent).children.retain(|&child| child != (id, step));
                parents.push((parent, step));
            }
            for &(child, step) in node.children.iter().filter(|(child, _)| !set.contains(child)) {
                self.arg.node_mut(child).parents.retain(|&parent| parent != (id, step));
            }
            uncovered.extend(node.covers.iter().filter(|covered| !set.contains(covered)));
        }
        self.statistics.removed += set.len() as u64;
        for (parent, step) in parents {
            touch(&mut self.arg, parent);
            self.requeue_steps(parent, [step]);
        }
        for id in uncovered {
            self.uncover(id);
        }
    }

    /// Removes the subtree that `cut` selects and refines the precisions. Returns whether the
    /// precision of a surviving parent changed.
    pub fn cut(&mut self, cpa: &Composite, cut: &Cut) -> bool {
        if !self.arg.is_alive(cut.pivot) {
            return false;
        }
        if self.arg.root() == Some(cut.pivot) {
            return self.restart(cpa, &cut.precisions);
        }
        let set = self.arg.reachable(&[cut.pivot]);
        if self.arg.root().is_some_and(|root| set.contains(&root)) {
            return self.restart(cpa, &cut.precisions);
        }
        let mut changed = false;
        self.remove(set, Covered::Remove, |arg, parent| {
            let (precision, differs) = cpa.refine_precision(&cut.precisions, arg.precision(parent));
            arg.node_mut(parent).precision = precision;
            changed |= differs;
        });
        changed
    }

    /// Removes the descendants of a node and requeues it with a refined precision. Returns whether
    /// the precision changed.
    pub fn cut_below(
        &mut self,
        cpa: &Composite,
        id: ArgId,
        precisions: &[ComponentPrecision],
    ) -> bool {
        let removed = self.descendants(id);
        if self.arg.root().is_some_and(|root| removed.contains(&root)) {
            return self.restart(cpa, precisions);
        }
        self.remove(removed, Covered::Remove, |_, _| {});
        if !self.arg.is_alive(id) {
            return false;
        }
        self.arg.disconnect_children(id);
        let (precision, changed) = cpa.refine_precision(precisions, self.arg.precision(id));
        self.arg.node_mut(id).precision = precision;
        self.requeue(id);
        changed
    }

    /// An independent copy with the same identifiers and shared states.
    pub fn duplicate(&self, mut waitlist: Box<dyn Waitlist>) -> Self {
        for id in self.arg.ids().filter(|&id| self.arg.is_waiting(id)) {
            waitlist.push(id, self.arg.node(id).rank.clone());
        }
        Self {
            arg: self.arg.clone(),
            reached: self.reached.clone(),
            waitlist,
            remerge: self.remerge,
            aggregates: self.aggregates,
            prunes: self.prunes.clone(),
            waiting: self.waiting,
            initial: self.initial.clone(),
            statistics: Counters::default(),
            next_loop_report: 0,
        }
    }

    /// Restarts from the initial state with a refined precision. Returns whether it changed.
    pub(crate) fn restart(&mut self, cpa: &Composite, precisions: &[ComponentPrecision]) -> bool {
        let (Some(root), Some((state, _, location))) = (self.arg.root(), self.initial.clone())
        else {
            return false;
        };
        let (precision, changed) = cpa.refine_precision(precisions, self.arg.precision(root));
        for id in Vec::from_iter(self.arg.ids()) {
            self.dequeue(id);
            self.arg.take(id);
            self.statistics.removed += 1;
        }
        self.reached = Reached::default();
        let root = self.add(cpa, state, precision, location, None);
        self.arg.set_root(root);
        changed
    }

    /// Replaces one component of each given node's state by the stronger one, and requeues the
    /// nodes that it covered. Returns whether any of the nodes was still in the graph.
    pub(crate) fn strengthen(&mut self, cpa: &Composite, nodes: &[Strengthening]) -> bool {
        let mut changed = false;
        for Strengthening { node, state } in nodes {
            if self.arg.is_alive(*node) {
                let stronger = self.arg.state(*node).with(state);
                self.replace_state(cpa, *node, stronger);
                self.uncover_all(*node);
                changed = true;
            }
        }
        changed
    }

    /// Applies an IMPACT refinement (McMillan, 2006): strengthens nodes, removes those that became
    /// bottom, and covers the first strengthened node that an older one subsumes.
    ///
    /// # Errors
    /// If a coverage check fails or the root would be removed.
    pub fn apply_strengthening(
        &mut self,
        cx: &mut Cx,
        cpa: &mut Composite,
        nodes: &[Strengthening],
        remove: &[ArgId],
    ) -> Result<Applied, Stop> {
        let mut applied = Applied { changed: self.strengthen(cpa, nodes), covered: None };
        for &id in remove {
            if !self.arg.is_alive(id) {
                continue;
            }
            let set = self.arg.reachable(&[id]);
            if self.arg.root().is_some_and(|root| set.contains(&root)) {
                return Err(Stop::Internal(format!(
                    "a refinement removes {id}, and with it the initial state"
                )));
            }
            self.remove(set, Covered::Requeue, |_, _| {});
        }
        for Strengthening { node, .. } in nodes {
            if !self.arg.is_alive(*node) || self.arg.covered_by(*node).is_some() {
                continue;
            }
            if let Some(by) = self.find_cover(cx, cpa, *node, true)? {
                self.cover(*node, by);
                self.statistics.covered += 1;
                applied.covered = Some(*node);
                break;
            }
        }
        Ok(applied)
    }

    /// Checks the invariants of graph, reached set and waitlist.
    ///
    /// # Errors
    /// Describes the first violated invariant.
    pub fn verify(&self) -> Result<(), String> {
        self.arg.verify()?;
        let mut uncovered = 0;
        let mut waiting = 0;
        for id in self.arg.ids() {
            let node = self.arg.node(id);
            if self.reached.contains(node.key, id) == node.covered_by.is_some() {
                return Err(format!("{id} must be either covered or in the reached set"));
            }
            uncovered += usize::from(node.covered_by.is_none());
            waiting += usize::from(node.queued);
        }
        if uncovered != self.reached.len() {
            return Err(format!(
                "{uncovered} nodes are not covered, but {} are reached",
                self.reached.len()
            ));
        }
        if waiting != self.waiting {
            return Err(format!("{waiting} nodes wait, but {} are counted", self.waiting));
        }
        Ok(())
    }
}
