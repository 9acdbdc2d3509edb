// SPDX-License-Identifier: Apache-2.0
//! Copy-on-write refinement (Algorithm 3) and in-place refinement (Algorithm 2).
//!
//! Both cut the graph that contains the pivot and, in each enclosing graph along the path, the
//! descendants of the block entry. In-place refinement leaves holes: other graphs keep exit states
//! that no longer exist. Copy-on-write leaves the old graphs intact and replaces them in the cache.
//! We read Algorithm 3 as evaluating `getInitState(S, S*, σ)` on the old graph; the copy of S*
//! finds S' by a new lookup.
//!
//! A precision increment that is invisible in the pivot's block is applied before the block.

use std::collections::{BTreeMap, BTreeSet};

use cpa_core::{ArgId, ComponentPrecision, Cut, Precision, Stop};

use crate::bam::Bam;
use crate::block_graph::GraphId;
use crate::flatten::{FlatPath, Frame};

/// How refinements change graphs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum RefinementMode {
    /// A refinement changes copies of the block graphs; the old graphs stay valid.
    #[default]
    CopyOnWrite,
    /// A refinement changes the cached block graphs themselves.
    InPlace,
}

/// The node at which a refinement removes a subtree from a block graph.
#[derive(Clone, Copy, Debug)]
struct CutPoint {
    frame: usize,
    node: ArgId,
    /// Whether only the descendants of the node are removed.
    below: bool,
}

impl Bam {
    /// Applies a refiner's cut of the inlined path to the block graphs from which the path was
    /// built. A cut that would not make its block more precise moves to the enclosing graph.
    /// Returns whether a precision grew.
    pub(crate) fn apply(&mut self, flat: &mut FlatPath, cut: &Cut) -> Result<bool, Stop> {
        let (frame, node) = flat.origins[cut.pivot.index()];
        let mut place = CutPoint { frame, node, below: false };
        loop {
            let graph = self.store.get(flat.frames[place.frame].graph);
            let arg = graph.arg();
            if !arg.is_alive(place.node) {
                // An earlier cut removed it.
                return Ok(false);
            }
            let outer = flat.frames[place.frame].outer;
            if arg.root() == Some(place.node) && !place.below && outer.is_some() {
                // The entry of the block is computed where the block is used.
            } else if outer.is_none() || self.strengthens(flat, place, &cut.precisions) {
                break;
            }
            let Some((frame, node)) = outer else { break };
            let below = self.call_of(flat.frames[frame].graph, node).is_some();
            place = CutPoint { frame, node, below };
        }
        self.cut(&mut flat.frames, place, &cut.precisions)
    }

    /// Removes the descendants of the block entry `node` in the graph of `frame`, so that they are
    /// computed again. This repairs a hole: a use of a block graph that has since been changed in
    /// place.
    pub(crate) fn fill(
        &mut self,
        frames: &mut [Frame],
        frame: usize,
        node: ArgId,
    ) -> Result<(), Stop> {
        self.cut(frames, CutPoint { frame, node, below: true }, &[]).map(|_| ())
    }

    /// Whether adding the precisions `parts` at `place` changes a precision even after its
    /// reduction to the block that contains `place`.
    fn strengthens(
        &mut self,
        flat: &FlatPath,
        place: CutPoint,
        parts: &[ComponentPrecision],
    ) -> bool {
        let graph = self.store.get(flat.frames[place.frame].graph);
        let block = graph.block;
        self.touched(flat.frames[place.frame].graph, place).into_iter().any(|old| {
            let (new, differs) = self.cpa.refine_precision(parts, &old);
            let mut reduce = |precision| self.reducers.reduce_precision(block, precision);
            differs && reduce(&new) != reduce(&old)
        })
    }

    /// The current precisions of the nodes that a cut refines.
    fn touched(&self, graph: GraphId, place: CutPoint) -> Vec<Precision> {
        let arg = self.store.get(graph).arg();
        if place.below || arg.root() == Some(place.node) {
            return vec![arg.precision(place.node).clone()];
        }
        arg.parents(place.node).iter().map(|&(parent, _)| arg.precision(parent).clone()).collect()
    }

    /// Removes the subtree at `place` and adds `parts` to the precision there. In each enclosing
    /// graph, also removes what follows the entry into the block. Returns whether a precision grew.
    fn cut(
        &mut self,
        frames: &mut [Frame],
        place: CutPoint,
        parts: &[ComponentPrecision],
    ) -> Result<bool, Stop> {
        for old in self.touched(frames[place.frame].graph, place) {
            // Section 2.4: a refined precision is at least as strong as the old one.
            let (new, _) = self.cpa.refine_precision(parts, &old);
            if self.cpa.join_precision(&old, &new).1 || self.cpa.refine_precision(parts, &new).1 {
                return Err(Stop::Internal("a refinement makes a precision weaker".to_owned()));
            }
        }
        let mut places = vec![place];
        let mut outer = frames[place.frame].outer;
        while let Some((frame, node)) = outer {
            places.push(CutPoint { frame, node, below: true });
            outer = frames[frame].outer;
        }
        let mut copies: BTreeMap<GraphId, GraphId> = BTreeMap::new();
        let mut changed = false;
        let pivot = frames[place.frame].graph;
        for place in &places {
            let old = frames[place.frame].graph;
            let id = self.writable(old, &mut copies);
            // With recursion a graph may enclose itself. The outer cut then removes the pivot, so
            // the surviving node needs the precision too.
            let parts = if old == pivot { parts } else { &[] };
            let exploration = &mut self.store.get_mut(id).exploration;
            if !exploration.arg().is_alive(place.node) {
                continue;
            }
            changed |= if place.below {
                exploration.cut_below(&self.cpa, place.node, parts)
            } else {
                exploration.cut(&self.cpa, &Cut { pivot: place.node, precisions: parts.to_vec() })
            };
            self.store.get_mut(id).purge();
        }
        for frame in frames.iter_mut() {
            if let Some(&copy) = copies.get(&frame.graph) {
                frame.graph = copy;
            }
        }
        let refined = copies.get(&pivot).copied().unwrap_or(pivot);
        self.redirect(&copies, refined, parts);
        Ok(changed)
    }

    /// The graph to modify: `old` itself or its copy.
    fn writable(&mut self, old: GraphId, copies: &mut BTreeMap<GraphId, GraphId>) -> GraphId {
        if let Some(&known) = copies.get(&old) {
            return known;
        }
        let id = match self.settings.strategy {
            // No graph refers to the outermost one, so it needs no copy.
            _ if self.main == Some(old) => self.unsettled(old),
            RefinementMode::InPlace => self.unsettled(old),
            RefinementMode::CopyOnWrite => {
                let copy = self.store.get(old).duplicate((self.settings.waitlist)());
                self.store.counters.copies += 1;
                let id = self.store.insert(copy);
                self.store.register(&self.cpa, &mut self.reducers, id);
                id
            }
        };
        copies.insert(old, id);
        id
    }

    fn unsettled(&mut self, id: GraphId) -> GraphId {
        self.store.get_mut(id).settled = false;
        id
    }

    /// Invalidates the uses of changed graphs. Copy-on-write replaces an unsettled graph
    /// everywhere. In place, the exit states of a recursive block depend on each other, so every
    /// user reapplies the whole summary.
    fn redirect(
        &mut self,
        copies: &BTreeMap<GraphId, GraphId>,
        refined: GraphId,
        parts: &[ComponentPrecision],
    ) {
        let mut changed: BTreeSet<GraphId> = copies
            .keys()
            .copied()
            .filter(|&old| match self.settings.strategy {
                RefinementMode::CopyOnWrite => {
                    !self.store.get(old).settled && self.main != Some(old)
                }
                RefinementMode::InPlace => self.blocks.get(self.store.get(old).block).recursive,
            })
            .collect();
        let mut done = BTreeSet::new();
        while let Some(inner) = changed.pop_first() {
            if !done.insert(inner) {
                continue;
            }
            let ids: Vec<GraphId> = self.store.ids().collect();
            for id in ids {
                let graph = self.store.get(id);
                let stays = match self.settings.strategy {
                    RefinementMode::CopyOnWrite => {
                        graph.settled || copies.get(&id).is_some_and(|&copy| copy != id)
                    }
                    RefinementMode::InPlace => false,
                };
                if stays {
                    continue;
                }
                let using = graph
                    .uses
                    .iter()
                    .filter(|(_, uses)| uses.iter().any(|usage| usage.inner == inner));
                let nodes: Vec<ArgId> = using.map(|(&node, _)| node).collect();
                if nodes.is_empty() {
                    continue;
                }
                let graph = self.store.get_mut(id);
                for node in nodes {
                    if graph.arg().is_alive(node) {
                        graph.exploration.cut_below(
                            &self.cpa,
                            node,
                            if id == refined { parts } else { &[] },
                        );
                    }
                }
                graph.settled = false;
                graph.purge();
                if self.settings.strategy == RefinementMode::InPlace
                    && self.blocks.get(self.store.get(id).block).recursive
                {
                    changed.insert(id);
                }
            }
        }
    }
}
