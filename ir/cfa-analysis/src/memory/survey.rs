// SPDX-License-Identifier: Apache-2.0
//! What each edge of a module accesses, for the passes that precede the assignment of regions.

use std::collections::BTreeMap;
use std::ops::Range;

use cfa::{ExprKind, Module, Op, PointerExpr, Scope};
use rustc_hash::FxHashSet;

use super::{ObjectSet, Partition, Provenance, Tag};

/// The program dereferences a pointer from the environment, so its module must be built with
/// [`externals_in_memory`](super::Environment::externals_in_memory).
#[derive(Debug)]
pub struct NeedsExternalsInMemory;

/// A points-to analysis of a copy of a module.
pub struct Survey {
    /// The analysed copy of the module, with regions and with the bodies of stubs, but without dead
    /// stores. Its copies and fills are expanded. It has the edges of the original under the same
    /// ids.
    pub module: Module,
    /// The result of [`regions`](super::regions()).
    pub partition: Partition,
    /// For the edge index of each copy or fill, the range of edges with the loads and stores that
    /// replace it.
    pub expansions: BTreeMap<usize, Range<usize>>,
    edges: Vec<usize>,
}

impl Survey {
    /// Creates a survey of `original` from its analysed copy `module`, the copy's regions, and the
    /// ranges of edges into which each copy or fill operation was expanded.
    pub fn new(
        original: &Module,
        module: Module,
        partition: Partition,
        expansions: BTreeMap<usize, Range<usize>>,
    ) -> Self {
        let (mut edges, startup) = (original.reachable_edges(), original.startup_edges());
        edges.retain(|at| startup.binary_search(at).is_err());
        Self { module, partition, expansions, edges }
    }

    /// The indices of the reachable edges of the original module, except those that run before the
    /// entry function.
    pub fn edges(&self) -> impl Iterator<Item = usize> {
        self.edges.iter().copied()
    }

    /// Computes the points-to sets of the analysed copy of the module.
    pub fn provenance(&self) -> Provenance {
        let (edges, startup) = (self.module.reachable_edges(), self.module.startup_edges());
        Provenance::new(
            &self.module,
            self.partition.regions.len(),
            &edges,
            &startup.into_iter().collect(),
        )
    }

    /// The loads and stores that can only access local objects whose addresses stay in local
    /// variables. A region may join such objects with all other objects, as soon as one `memcpy`
    /// has been given both.
    pub fn private_accesses(&self) -> FxHashSet<usize> {
        let (module, provenance) = (&self.module, self.provenance());
        let is_global = |&(index, _): &(usize, _)| module.vars[index].scope == Scope::Global;
        let globals = provenance.vars.iter().enumerate().filter(is_global).map(|(_, held)| held);
        let mut escaped = ObjectSet::default();
        for held in globals.chain(&provenance.regions) {
            escaped.union_with(&held.targets);
        }
        for id in module.exprs.ids() {
            if let ExprKind::Pointer(PointerExpr::Expose(pointer)) = module.exprs.get(id).kind {
                escaped.union_with(&provenance.value(module, pointer).targets);
            }
        }
        let is_private = |object: usize| {
            let declared = provenance.objects[object].declared;
            declared.is_some_and(|it| module.objects[it.index()].scope != Scope::Global)
                && !escaped.contains(object)
        };
        let mut edges = module.reachable_edges();
        edges.retain(|&at| match module.graph.edges[at].op {
            Op::Load { addr, .. } | Op::Store { addr, .. } => {
                let pointer = provenance.value(module, addr);
                let may_be_number = pointer.may_be(Tag::Unknown) || pointer.may_be(Tag::Invalid);
                !may_be_number && pointer.objects().all(is_private)
            }
            _ => false,
        });
        edges.into_iter().collect()
    }
}
