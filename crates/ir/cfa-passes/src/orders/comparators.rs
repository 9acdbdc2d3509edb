// SPDX-License-Identifier: Apache-2.0
//! The sequence in which `qsort` and `bsearch` compare is unspecified. If a comparator may write, print,
//! terminate or reach an error, a model that compares in any order replaces the exact one.

use cfa::{Adjacency, Behaviour, Construct, NodeId, Op, Scope};
use cfa_analysis::memory::{Provenance, nodes_called_by};
use rustc_hash::FxHashSet;

use super::Orders;

impl Orders<'_> {
    /// Chooses the model for each call of `qsort` or `bsearch`: the exact one if the comparator has
    /// no side effects, and otherwise one that compares elements in any order. No execution makes
    /// the extra call of the latter model that the lowering has emitted.
    pub(super) fn choose_sorting_models(&mut self, provenance: &mut Provenance) {
        let sorts = &self.sequencing.sorts;
        if sorts.is_empty() {
            return;
        }
        let (edges, leaving) = (self.module.reachable_edges(), self.module.graph.leaving());
        let startup = self.module.startup_edges().into_iter().collect();
        provenance.update(self.module, self.regions.len(), &edges, &startup);
        for at in edges {
            let Op::Call { callee, args, result } = self.module.graph.edges[at].op.clone() else {
                continue;
            };
            if sorts.iter().any(|&(_, any_order)| any_order == callee) {
                self.module.graph.edges[at].op = Op::Skip;
            } else if let Some(&(exact, any_order)) = sorts.iter().find(|sort| sort.0 == callee) {
                let comparator = *args.last().expect("each model takes it last");
                let mut nodes =
                    nodes_called_by(self.module, &leaving, provenance, exact, comparator);
                nodes.retain(|&node| {
                    let func = self.module.graph.func(node);
                    !self.module.is_model_with(func, Behaviour::ExchangesElements)
                });
                if !self.only_compares(&nodes, &leaving) {
                    self.module.graph.edges[at].op = Op::Call { callee: any_order, args, result };
                }
            }
        }
    }

    /// Whether the comparator code at `nodes` has no effect by which the order of its calls could
    /// be observed, such as writing non-local state, terminating or reaching an error.
    fn only_compares(&self, nodes: &FxHashSet<NodeId>, leaving: &Adjacency) -> bool {
        let module = &*self.module;
        let effects = self.mod_ref.of_bodies(nodes.iter().map(|&node| module.graph.func(node)));
        let is_own = |scope| matches!(scope, Scope::Local(func) if effects.callees.contains(&func));
        let writes = !effects.writes.is_empty()
            || effects.frees
            || self.clobbered(&effects).is_some()
            || !effects
                .stores
                .iter()
                .all(|&id| self.has_only(id, |_, object| is_own(object.scope)));
        let returns = |name: &str| {
            let mut namesakes = module.funcs.iter().filter(|func| *func.name == *name).peekable();
            namesakes.peek().is_some()
                && namesakes.all(|func| func.body.is_some())
                && !self.sequencing.noreturn.contains(name)
        };
        let is_model_input = |name: &str, node| {
            name.starts_with("__VERIFIER_nondet") && module.is_model(module.graph.func(node))
        };
        // A call through an invalid pointer is undefined, so it has no effect that could be missed.
        let is_unsupported = |&at: &u32| match &module.graph.edges[at as usize].op {
            Op::Unsupported { construct } => *construct != Construct::InvalidCallee,
            _ => false,
        };
        let mut calls = self.sites.calls.iter().filter(|(_, node, _)| nodes.contains(node));
        !writes
            && !nodes.iter().flat_map(|node| leaving.of(node.index())).any(is_unsupported)
            && calls.all(|(name, node, _)| returns(name) || is_model_input(name, *node))
            && !self.sites.marks.iter().any(|(_, node, _)| nodes.contains(node))
            && !self.sites.labels.iter().any(|(_, node)| nodes.contains(node))
    }
}
