// SPDX-License-Identifier: Apache-2.0
//! The cache of block graphs, keyed by block, reduced state and reduced precision.
//!
//! A graph that was replaced by a copy stays alive while another graph refers to it.

use cfa::BlockId;
use cpa_core::{Composite, Cx, Precision, Reducers, State, Stop};
use rustc_hash::FxHashMap;

use crate::block_graph::{BlockGraph, GraphId};

/// Event counters of the cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CacheCounters {
    /// Lookups that found a settled graph: one that is fully explored and free of targets, as are
    /// all graphs it uses.
    pub hits: u64,
    /// Lookups that found a graph that is not yet known to be fully explored and free of targets.
    pub partial: u64,
    /// Lookups that found nothing.
    pub misses: u64,
    /// Copies made by refinements.
    pub copies: u64,
}

/// Owns all block graphs, and finds the graph for a block, a reduced entry state and a precision.
#[derive(Default)]
pub struct Cache {
    slots: Vec<Option<Box<BlockGraph>>>,
    cache: FxHashMap<(BlockId, u64), Vec<GraphId>>,
    pub(crate) counters: CacheCounters,
}

impl Cache {
    /// A graph. Panics if it has been collected.
    pub fn get(&self, id: GraphId) -> &BlockGraph {
        self.slots[id.index()].as_ref().expect("referenced graphs are alive")
    }

    pub(crate) fn get_mut(&mut self, id: GraphId) -> &mut BlockGraph {
        self.slots[id.index()].as_mut().expect("referenced graphs are alive")
    }

    /// All graphs that are alive.
    pub fn ids(&self) -> impl Iterator<Item = GraphId> + '_ {
        (0..self.slots.len()).filter(|&index| self.slots[index].is_some()).map(GraphId::new)
    }

    /// The number of graphs that are alive.
    pub(crate) fn len(&self) -> usize {
        self.slots.iter().flatten().count()
    }

    /// The number of graphs ever created.
    pub(crate) fn created(&self) -> usize {
        self.slots.len()
    }

    /// Whether a lookup can return this graph.
    pub fn is_cached(&self, id: GraphId) -> bool {
        self.cache.values().any(|bucket| bucket.contains(&id))
    }

    /// The event counters.
    pub fn counters(&self) -> CacheCounters {
        self.counters
    }

    pub(crate) fn insert(&mut self, graph: BlockGraph) -> GraphId {
        let id = GraphId::new(self.slots.len());
        self.slots.push(Some(Box::new(graph)));
        id
    }

    /// The graph for a block with the given reduced state and precision, if there is one.
    pub(crate) fn find(
        &mut self,
        cx: &mut Cx,
        cpa: &mut Composite,
        reducers: &mut Reducers,
        (block, state, precision): (BlockId, &State, &Precision),
    ) -> Result<Option<GraphId>, Stop> {
        let key = key(cpa, reducers, block, state);
        let candidates = self.cache.get(&key).cloned().unwrap_or_default();
        for id in candidates {
            let known = self.get(id);
            if known.precision == *precision && cpa.equal(cx, &known.entry, state)? {
                let settled = known.settled;
                self.counters.hits += u64::from(settled);
                self.counters.partial += u64::from(!settled);
                return Ok(Some(id));
            }
        }
        self.counters.misses += 1;
        Ok(None)
    }

    /// Makes lookups return the graph `id`, in place of older copies of that graph.
    pub(crate) fn register(&mut self, cpa: &Composite, reducers: &mut Reducers, id: GraphId) {
        let graph = self.get(id);
        let key = key(cpa, reducers, graph.block, &graph.entry);
        let mut kept = self.cache.get(&key).cloned().unwrap_or_default();
        kept.retain(|&other| !self.get(other).entry.same(&graph.entry));
        kept.push(id);
        self.cache.insert(key, kept);
    }

    /// Frees the graphs that are unreachable from the index and from `root`.
    pub(crate) fn collect(&mut self, root: GraphId) {
        let alive = cfa::reachable(self.cache.values().flatten().copied().chain([root]), |id| {
            let graph = self.get(id);
            let used = graph.uses.values().flatten().map(|usage| usage.inner);
            used.chain(graph.links.values().map(|link| link.inner))
        });
        for (index, slot) in self.slots.iter_mut().enumerate() {
            if !alive.contains(&GraphId::new(index)) {
                *slot = None;
            }
        }
    }
}

fn key(cpa: &Composite, reducers: &mut Reducers, block: BlockId, state: &State) -> (BlockId, u64) {
    (block, cpa.partition(state).0 ^ reducers.hash(state).rotate_left(17))
}
