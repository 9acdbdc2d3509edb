// SPDX-License-Identifier: Apache-2.0
//! The sequence in which `qsort` and `bsearch` compare is unspecified, so a comparator that writes,
//! prints, terminates or reaches an error is unsupported.

use cfa::{FuncId, NodeId, Op, Scope};

use super::Orders;

impl Orders<'_> {
    /// Marks calls with impure comparators as unsupported.
    pub(super) fn reject_impure_comparators(&mut self) {
        for (sort, name) in &self.sequencing.sorts {
            let comparators = self.mod_ref.call_graph().callees(*sort);
            if comparators.iter().all(|&comparator| self.only_compares(comparator)) {
                continue;
            }
            let graph = &mut self.module.graph;
            for at in 0..graph.edges.len() {
                let cfa::Edge { src, span, ref op, .. } = graph.edges[at];
                if matches!(op, Op::Call { callee, .. } if callee == sort) {
                    let what = format!("'{name}' with a comparator that has side effects");
                    let op = Op::Unsupported { construct: what.into() };
                    graph.edges[at].src = graph.chain(src, vec![op], span);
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
        !writes
            && !effects.unsupported
            && calls.all(|(name, node, _)| returns(name) || is_model_input(name, *node))
            && !self.sites.marks.iter().any(|(_, node, _)| is_inside(*node))
            && !self.sites.labels.iter().any(|(_, node)| is_inside(*node))
    }
}
