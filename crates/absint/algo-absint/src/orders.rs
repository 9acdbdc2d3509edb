// SPDX-License-Identifier: Apache-2.0
//! The analysis of an operand as if the compiler evaluated it first (C11 6.5).
//!
//! ```c
//! return expected[cores] == run();
//! ```
//!
//! The module reads the array before the call, and the analysis goes on as if the check of the index
//! had held. A compiler may call `run` first, and a proof in `run` must not depend on that check. So
//! the states before the left operand also pass through the right one, and are dropped at its end.

use std::ops::Range;

use cfa::{CheckedModule, EdgeId, FuncId, FunctionRole, NodeId, Op, Span, UnsequencedEdges};
use cpa_core::Stop;
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::blocks::{Body, Functions};
use crate::erased::State;
use crate::iterator::Pass;

/// An operand that calls a function of the user, and is also analysed before the operands to its left.
pub(crate) struct EarlyOperand {
    /// The index of the operands in [`CheckedModule::unsequenced`].
    index: usize,
    /// The edges of the operands to the left, as they were lowered.
    left: Range<usize>,
    /// The edges of this operand, as they were lowered.
    right: Range<usize>,
    pub(crate) region: Region,
}

/// The code of some operands.
pub(crate) struct Region {
    /// The node at which the code starts.
    pub(crate) entry: NodeId,
    /// Its edges, with those that passes have inserted.
    pub(crate) edges: FxHashSet<EdgeId>,
}

impl EarlyOperand {
    /// Whether this operand and those to its left are parts of the operand `outer`.
    pub(crate) fn is_within(&self, outer: &Self) -> bool {
        outer.right.start <= self.left.start && self.right.end <= outer.right.end
    }
}

/// The early operands of a module, by the nodes at which the operands to their left start.
pub(crate) type EarlyOperands = FxHashMap<NodeId, Vec<EarlyOperand>>;

/// Finds the operands that can be analysed early.
struct Search<'a> {
    functions: &'a Functions,
    checked: &'a CheckedModule,
    /// The edges that have a guard.
    guarded: FixedBitSet,
    /// The reachable calls at each place in the source. The passes may have copied a call, or have
    /// replaced one through a pointer by several.
    calls: FxHashMap<(FuncId, Span), Vec<EdgeId>>,
    /// For each edge, the end of the run of consecutive edges of its function. Passes append their
    /// edges after all functions.
    ends_of_runs: Vec<usize>,
}

impl<'a> Search<'a> {
    fn new(functions: &'a Functions, checked: &'a CheckedModule) -> Self {
        let (module, count) = (&checked.module, checked.module.graph.edges.len());
        let mut guarded = FixedBitSet::with_capacity(count);
        guarded.extend(checked.guards.iter().map(|guard| guard.edge.index()));
        let mut ends_of_runs = vec![count; count];
        for at in (1..count).rev() {
            let continues = module.func_of(at - 1) == module.func_of(at);
            ends_of_runs[at - 1] = if continues { ends_of_runs[at] } else { at };
        }
        let mut search =
            Self { functions, checked, guarded, calls: Default::default(), ends_of_runs };
        for edge in (0..count).map(EdgeId::new) {
            if search.callee(edge).is_some() && functions.has_edge(edge) {
                search.calls.entry(search.place(edge)).or_default().push(edge);
            }
        }
        search
    }

    /// The function and the source of `edge`. A copy of a whole function has operands of its own.
    fn place(&self, edge: EdgeId) -> (FuncId, Span) {
        (self.checked.module.func_of(edge.index()), self.checked.edge(edge).span)
    }

    /// The function that `edge` calls, unless that only runs handlers.
    fn callee(&self, edge: EdgeId) -> Option<FuncId> {
        match self.checked.edge(edge).op {
            Op::Call { callee, .. }
                if self.checked.func(callee).role != FunctionRole::Dispatcher =>
            {
                Some(callee)
            }
            _ => None,
        }
    }

    /// The code that the `lowered` edges have become. `None` if the passes have rearranged them.
    fn region(&self, lowered: &Range<usize>) -> Option<Region> {
        let edges = &self.checked.module.graph.edges[lowered.clone()];
        // The edge that enters an argument is added after the others.
        let inner = FxHashSet::from_iter(edges.iter().map(|edge| edge.dst));
        let entries = edges.iter().map(|edge| edge.src).filter(|node| !inner.contains(node));
        let mut regions = entries.dedup().filter_map(|entry| self.region_from(entry, lowered));
        regions.find(|region| self.is_complete(region, lowered))
    }

    /// The `lowered` and the inserted edges that follow `entry`. `None` if they lead back there.
    fn region_from(&self, entry: NodeId, lowered: &Range<usize>) -> Option<Region> {
        let all = &self.checked.module.graph.edges;
        let (exit, first_inserted) = (all.get(lowered.end)?.src, self.ends_of_runs[lowered.start]);
        let is_inside =
            |edge: &EdgeId| lowered.contains(&edge.index()) || edge.index() >= first_inserted;
        let leaving = |node: NodeId| {
            let edges = self.functions.leaving(node);
            if node != exit && edges.iter().all(is_inside) { edges } else { &[] }
        };
        let successors = |node| leaving(node).iter().map(|edge| all[edge.index()].dst);
        let nodes = cfa::reachable([entry], successors);
        let edges = FxHashSet::from_iter(nodes.into_iter().flat_map(leaving).copied());
        let is_entry = self.functions.has_node(entry)
            && edges.iter().all(|edge| all[edge.index()].dst != entry);
        is_entry.then_some(Region { entry, edges })
    }

    /// Whether `region` has all `lowered` edges that can be reached.
    fn is_complete(&self, region: &Region, lowered: &Range<usize>) -> bool {
        let mut originals =
            lowered.clone().map(EdgeId::new).filter(|&it| self.functions.has_edge(it));
        originals.all(|edge| region.edges.contains(&edge))
    }

    /// Whether a pass has copied a call of `region` to another place.
    fn is_copied(&self, region: &Region) -> bool {
        let calls = region.edges.iter().filter(|&&edge| self.callee(edge).is_some());
        let copies = calls.filter_map(|&call| self.calls.get(&self.place(call)));
        copies.flatten().any(|edge| !region.edges.contains(edge))
    }

    /// The right one of the `operands`, if a check on the left may hide those of its callees, with the
    /// node at which the left ones start.
    fn early_operand(
        &self,
        index: usize,
        operands: &UnsequencedEdges,
    ) -> Option<(NodeId, EarlyOperand)> {
        let UnsequencedEdges { left, right, is_order_assumed } = operands.clone();
        let region = self.region(&right).filter(|region| !self.is_copied(region))?;
        let mut callees = region.edges.iter().filter_map(|&edge| self.callee(edge));
        if callees.all(|callee| self.checked.module.is_model(callee)) {
            return None;
        }
        let earlier = self.region(&left)?;
        let has_call = earlier.edges.iter().any(|&edge| self.callee(edge).is_some());
        let has_guard = earlier.edges.iter().any(|edge| self.guarded.contains(edge.index()));
        // If the order is assumed, the right operand may need the effects of a call on the left.
        let is_wanted = if has_call { !is_order_assumed } else { has_guard };
        is_wanted.then_some((earlier.entry, EarlyOperand { index, left, right, region }))
    }
}

impl Functions {
    /// The operands of `checked`, which is the analysed module, that each pass also analyses early.
    pub(crate) fn find_early_operands(&self, checked: &CheckedModule) -> EarlyOperands {
        let (search, mut found) = (Search::new(self, checked), EarlyOperands::default());
        for (index, operands) in checked.unsequenced.iter().enumerate() {
            if let Some((start, operand)) = search.early_operand(index, operands) {
                found.entry(start).or_default().push(operand);
            }
        }
        found
    }

    /// The indices of the early operands in [`CheckedModule::unsequenced`].
    pub(crate) fn indices_of_early_operands(&self) -> FixedBitSet {
        self.early_operands.values().flatten().map(|operand| operand.index).collect()
    }
}

impl Pass<'_> {
    /// Analyses each of the `operands` from the `states` before the operands to its left.
    pub(crate) fn evaluate_early(
        &mut self,
        operands: &[Body],
        states: &[State],
    ) -> Result<(), Stop> {
        for operand in operands {
            for state in states {
                self.run(operand, state.clone())?;
            }
        }
        Ok(())
    }
}
