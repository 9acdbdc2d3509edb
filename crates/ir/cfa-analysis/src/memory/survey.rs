// SPDX-License-Identifier: Apache-2.0
//! What each edge of a module accesses, for the passes that precede the assignment of regions.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Range;

use cfa::{ExprKind, Module, Op, PointerExpr, Scope};
use fixedbitset::FixedBitSet;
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
    /// The [reachable edges](Module::reachable_edges) of the analysed copy.
    pub edges_of_copy: Vec<usize>,
    /// The [startup edges](Module::startup_edges) of the analysed copy.
    pub startup_of_copy: FxHashSet<usize>,
    /// The result of [`regions`](super::regions()).
    pub partition: Partition,
    /// For the edge index of each copy or fill, the range of edges with the loads and stores that
    /// replace it.
    pub expansions: BTreeMap<usize, Range<usize>>,
    edges: Vec<usize>,
    /// For each edge of the original, whether it is reachable.
    reachable: FixedBitSet,
    /// The number of variables of the original.
    vars: usize,
    provenance: OnceCell<Provenance>,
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
        let mut reachable = FixedBitSet::with_capacity(original.graph.edges.len());
        reachable.extend(edges.iter().copied());
        edges.retain(|at| startup.binary_search(at).is_err());
        let (vars, provenance) = (original.vars.len(), OnceCell::new());
        let edges_of_copy = module.reachable_edges();
        let startup_of_copy = module.startup_edges().into_iter().collect();
        Self {
            module,
            edges_of_copy,
            startup_of_copy,
            partition,
            expansions,
            edges,
            reachable,
            vars,
            provenance,
        }
    }

    /// Whether `module`, a later version of the original, has no further edges or variables.
    pub fn has_all_of(&self, module: &Module) -> bool {
        module.graph.edges.len() == self.reachable.len() && module.vars.len() == self.vars
    }

    /// Whether `module`, a later version of the original, reaches code that was dead, or has new
    /// allocations or calls with arguments.
    pub fn misses_code_of(&self, module: &Module) -> bool {
        let is_missed = |at: usize| match &module.graph.edges[at].op {
            Op::Skip | Op::Assume { .. } => false,
            Op::Alloc { .. } => true,
            Op::Call { args, .. } if !args.is_empty() => true,
            _ => at < self.reachable.len(),
        };
        module.reachable_edges().into_iter().any(|at| !self.reachable.contains(at) && is_missed(at))
    }

    /// The indices of the reachable edges of the original module, except those that run before the
    /// entry function.
    pub fn edges(&self) -> impl Iterator<Item = usize> {
        self.edges.iter().copied()
    }

    /// The points-to sets of the analysed copy of the module, which the first call computes.
    pub fn provenance(&self) -> &Provenance {
        self.provenance.get_or_init(|| {
            let (module, mut provenance) = (&self.module, Provenance::default());
            provenance.update(
                module,
                self.partition.regions.len(),
                &self.edges_of_copy,
                &self.startup_of_copy,
            );
            provenance
        })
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
        let mut edges = self.edges_of_copy.clone();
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
