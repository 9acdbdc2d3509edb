// SPDX-License-Identifier: Apache-2.0
//! The sequence in which `qsort` and `bsearch` compare is unspecified. If a comparator may write, print,
//! terminate or reach an error, a model that compares in any order replaces the exact one.

use cfa::{Construct, FuncId, NodeId, Op, Scope};

use super::Orders;

impl Orders<'_> {
    /// Keeps one of the two models at each call. No execution makes the lowering's call of the second.
    pub(super) fn choose_sorting_models(&mut self) {
        for &(exact, any_order) in &self.sequencing.sorts {
            let comparators = self.mod_ref.call_graph().callees(exact);
            let is_pure = comparators.iter().all(|&comparator| self.only_compares(comparator));
            for edge in &mut self.module.graph.edges {
                match &mut edge.op {
                    Op::Call { callee, .. } if *callee == any_order => edge.op = Op::Skip,
                    Op::Call { callee, .. } if *callee == exact && !is_pure => *callee = any_order,
                    _ => {}
                }
            }
        }
    }

    fn only_compares(&self, comparator: FuncId) -> bool {
        let (module, effects) = (&*self.module, self.mod_ref.of_calls([comparator]));
        let is_own = |scope| matches!(scope, Scope::Local(func) if effects.callees.contains(&func));
        let writes = !effects.writes.is_empty()
            || effects.frees
            || self.clobbered(&effects).is_some()
            || !effects
                .stores
                .iter()
                .all(|&id| self.has_only(id, |_, object| is_own(object.scope)));
        let is_inside = |node: NodeId| effects.callees.contains(&module.graph.func(node));
        let returns = |name: &str| {
            let mut namesakes = module.funcs.iter().filter(|func| *func.name == *name).peekable();
            namesakes.peek().is_some()
                && namesakes.all(|func| func.body.is_some())
                && !self.sequencing.noreturn.contains(name)
        };
        let is_model_input = |name: &str, node| {
            name.starts_with("__VERIFIER_nondet") && module.is_model(module.graph.func(node))
        };
        let mut calls = self.sites.calls.iter().filter(|(_, node, _)| is_inside(*node));
        // A call through an invalid pointer is undefined, so it has no effect that could be missed.
        let is_unsupported = |edge: &cfa::Edge| {
            matches!(&edge.op, Op::Unsupported { construct } if *construct != Construct::InvalidCallee)
                && is_inside(edge.src)
        };
        let is_opaque = effects.unsupported && module.graph.edges.iter().any(is_unsupported);
        !writes
            && !is_opaque
            && calls.all(|(name, node, _)| returns(name) || is_model_input(name, *node))
            && !self.sites.marks.iter().any(|(_, node, _)| is_inside(*node))
            && !self.sites.labels.iter().any(|(_, node)| is_inside(*node))
    }
}
