// SPDX-License-Identifier: Apache-2.0
//! Replaces unmodelled values in the finished graph by havocked variables. Proofs cover all their
//! values; counterexamples may not depend on them.

use cfa::ids::{ExprId, FuncId, NodeId};
use cfa::ir::{HavocOrigin, IntTy, Op, Scope as VarScope};
use rustc_hash::{FxHashMap, FxHashSet};

use super::Lower;

/// The rewriting state for the outgoing edges of one node.
pub(super) struct Arbitrary {
    pub(super) func: FuncId,
    /// Memoised rewrites, by expression and mode.
    pub(super) rewritten: FxHashMap<(ExprId, bool), ExprId>,
    /// The operations to insert.
    pub(super) made: Vec<Op>,
}

impl Lower<'_> {
    /// Rewrites the operations of the selected edges and inserts the required havocs before them.
    pub(super) fn rewrite_with_havocs(
        &mut self,
        counts: &[bool],
        mut rewrite: impl FnMut(&mut Self, &mut Arbitrary, &mut Op),
    ) {
        let leaving = self.graph.leaving();
        let mut done: FxHashSet<NodeId> = FxHashSet::default();
        for (at, counts) in counts.iter().enumerate() {
            let (src, span) = (self.graph.edges[at].src, self.graph.edges[at].span);
            if !counts || done.contains(&src) {
                continue;
            }
            let func = self.graph.func(src);
            let mut arbitrary =
                Arbitrary { func, rewritten: FxHashMap::default(), made: Vec::new() };
            // Both edges of a branch must keep the same condition.
            for &edge in leaving.of(src.index()) {
                let mut op = std::mem::replace(&mut self.graph.edges[edge as usize].op, Op::Skip);
                rewrite(self, &mut arbitrary, &mut op);
                self.graph.edges[edge as usize].op = op;
            }
            let mut end = src;
            for op in arbitrary.made {
                let next = self.graph.node(func, false);
                self.graph.edge(end, next, op, span);
                end = next;
            }
            for &edge in leaving.of(src.index()) {
                self.graph.edges[edge as usize].src = end;
            }
            done.extend([src, end]);
        }
    }

    /// A fresh variable that is havocked before the current node.
    pub(super) fn arbitrary_value(
        &mut self,
        arbitrary: &mut Arbitrary,
        name: &str,
        ty: IntTy,
        origin: HavocOrigin,
    ) -> ExprId {
        let name = format!("{}::{name}", self.funcs[arbitrary.func.index()].name);
        let var = self.new_var(&name, ty, VarScope::Local(arbitrary.func), true);
        arbitrary.made.push(Op::Havoc { var, origin });
        self.exprs.var(var, ty)
    }
}
