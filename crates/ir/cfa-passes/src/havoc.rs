// SPDX-License-Identifier: Apache-2.0
//! Rewriting of expressions into ones that read havocked variables. Proofs cover all their values;
//! counterexamples may not depend on them.

use cfa::{ExprId, Exprs, FuncId, HavocOrigin, IntTy, Module, Op, Scope, VarId};
use cfa_analysis::expressions_containing;
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashMap;

/// The context for rewriting the expressions on one node's outgoing edges. It collects the havocs
/// and other operations that must run before those edges.
pub(crate) struct Rewrite<'m> {
    /// The module that has the node.
    pub(crate) module: &'m mut Module,
    func: FuncId,
    /// The rewritten form of each expression so far. The flag lets a pass keep two forms, such as
    /// for a value whose bits are or are not observed.
    pub(crate) rewritten: FxHashMap<(ExprId, bool), ExprId>,
    /// The operations to insert before the node's edges.
    pub(crate) prelude: Vec<Op>,
}

impl Rewrite<'_> {
    /// A fresh variable of the current function.
    pub(crate) fn temporary(&mut self, name: &str, ty: IntTy) -> VarId {
        self.module.temporary(name, ty, Scope::Local(self.func))
    }

    /// A fresh variable that is havocked before the current node.
    pub(crate) fn arbitrary(&mut self, name: &str, ty: IntTy, origin: HavocOrigin) -> ExprId {
        let var = self.temporary(name, ty);
        self.prelude.push(Op::Havoc { var, origin });
        self.module.read(var)
    }
}

/// Rewrites the operations of `edges`, and inserts the required havocs before them. `rewrite` must
/// change only expressions that contain one for which `is_affected` holds; it need not see others.
pub(crate) fn rewrite_with_havocs(
    module: &mut Module,
    edges: &[usize],
    is_affected: impl Fn(&Exprs, ExprId) -> bool,
    mut rewrite: impl FnMut(&mut Rewrite<'_>, &mut Op),
) {
    let affected = expressions_containing(&module.exprs, |id| is_affected(&module.exprs, id));
    let leaving = module.graph.leaving();
    let mut done = FixedBitSet::new();
    for &at in edges {
        let cfa::Edge { src, span, .. } = module.graph.edges[at];
        let is_affected = |operand: &ExprId| affected.contains(operand.index());
        if done.contains(src.index())
            || !module.graph.edges[at].op.operands().iter().any(is_affected)
        {
            continue;
        }
        let func = module.graph.func(src);
        let mut state =
            Rewrite { module, func, rewritten: FxHashMap::default(), prelude: Vec::new() };
        // Both edges of a branch must keep the same condition.
        for &edge in leaving.of(src.index()) {
            let mut op =
                std::mem::replace(&mut state.module.graph.edges[edge as usize].op, Op::Skip);
            rewrite(&mut state, &mut op);
            state.module.graph.edges[edge as usize].op = op;
        }
        let prelude = state.prelude;
        let end = module.graph.chain(src, prelude, span);
        for &edge in leaving.of(src.index()) {
            module.graph.edges[edge as usize].src = end;
        }
        done.extend([src.index(), end.index()]);
    }
}
