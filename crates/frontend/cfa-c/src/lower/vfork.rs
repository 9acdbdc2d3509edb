// SPDX-License-Identifier: Apache-2.0
//! What the child of `vfork` leaves to its parent.
//!
//! The child runs in the memory and the stack frame of the caller. So the parent resumes at an unsupported edge that may
//! change everything, unless the child evidently writes only the result of the call, as POSIX demands.

use c_spec::Fact;
use cfa::ir::{Edge, Op, Span};
use cfa::{Behaviours, Construct, EdgeId, ExprId, ExprKind, NodeId, ObjectOp, VarId};
use rustc_hash::FxHashSet;

use super::call::Call;
use super::{Lower, Val};

/// A call of `vfork` in the current function.
pub(super) struct Vfork {
    /// The unsupported edge at which the parent resumes.
    refusal: EdgeId,
    /// The node from which both processes go on.
    after: NodeId,
    result: VarId,
}

impl<'a> Lower<'a> {
    /// Emits the unsupported edge on the path on which `vfork` returns to the parent.
    pub(super) fn resume_parent(&mut self, result: &Val, call: &Call<'_, 'a>) {
        let (is_parent, variable) = match *result {
            Val::Int(id, _) => (self.exprs.outside(id, -1, 0), self.exprs.converted_var(id)),
            _ => (self.exprs.truth_const(true), None),
        };
        let mut refusal = None;
        self.when(is_parent, call.range, |lower| {
            refusal = Some(lower.graph.next_edge());
            let what = "what the child of 'vfork' changes in the memory of its parent";
            lower.unsupported(what, call.range);
            c_libc::clobber_errno(&mut lower.library_call(call).0);
        });
        if let (Some(refusal), Some(result), true) = (refusal, variable, self.is_evaluated()) {
            self.cx.vforks.push(Vfork { refusal, after: self.cur, result });
        }
    }

    /// Confines the effect of each harmless child of the current function to the library. All its jumps must be complete.
    pub(super) fn confine_vforks(&mut self) {
        for vfork in std::mem::take(&mut self.cx.vforks) {
            if self.has_harmless_child(&vfork) {
                let call = Construct::UnmodelledCall("vfork".into(), Behaviours::default());
                let reason = "the child of 'vfork' shares the state of the library";
                let construct = Construct::Explained(call.into(), reason.into());
                self.graph[vfork.refusal].op = Op::Unsupported { construct };
            }
        }
    }

    /// Whether the child ends within this function, and before that only reads and makes [safe](Fact::SafeAfterVfork) calls.
    fn has_harmless_child(&self, vfork: &Vfork) -> bool {
        let leaving = self.graph.leaving();
        let edges = |node: NodeId| {
            leaving.of(node.index()).iter().map(|&at| &self.graph.edges[at as usize])
        };
        // The parent repeats these copies of the result before it can read them.
        let (mut start, mut zeros) = (vfork.after, vec![vfork.result]);
        let mut passed = FxHashSet::default();
        while let [edge] = Vec::from_iter(edges(start))[..]
            && passed.insert(start)
        {
            match edge.op {
                Op::Skip => {}
                Op::Assign { var, value }
                    if self.exprs.converted_var(value).is_some_and(|it| zeros.contains(&it)) =>
                {
                    zeros.push(var);
                }
                _ => break,
            }
            start = edge.dst;
        }
        let taken = |node| edges(node).filter(|edge| self.may_pass(&edge.op, &zeros));
        let nodes = cfa::reachable([start], |node| taken(node).map(|edge| edge.dst));
        let sites = self.calls.iter().filter(|it| nodes.contains(&it.1) || passed.contains(&it.1));
        let safe = sites.clone().filter(|(name, ..)| Fact::SafeAfterVfork.holds_for(name));
        // The helpers of a model are called at its span.
        let calls = FxHashSet::from_iter(safe.map(|&(.., span)| span));
        !nodes.contains(&self.cx.exit)
            && sites.into_iter().all(|(.., span)| calls.contains(span))
            && nodes
                .iter()
                .copied()
                .flat_map(taken)
                .all(|edge| self.is_harmless(edge, &zeros, &calls))
    }

    /// Whether an execution may pass `op` while the variables `zeros` are 0.
    fn may_pass(&self, op: &Op, zeros: &[VarId]) -> bool {
        let Op::Assume { cond, truth } = *op else { return true };
        let is_unknown = |&part: &ExprId| match self.exprs.get(part).kind {
            ExprKind::Var(var) => !zeros.contains(&var),
            ExprKind::Pointer(_) => true,
            _ => false,
        };
        cfa::reachable([cond], |part| self.exprs.operands(part)).iter().any(is_unknown)
            || cfa::eval(&self.exprs, cond, &mut |_| 0).ok().is_none_or(|it| (it != 0) == truth)
    }

    /// Whether `edge` changes nothing but a new temporary, or the state of the library within one of the safe `calls`.
    fn is_harmless(&self, edge: &Edge, zeros: &[VarId], calls: &FxHashSet<Span>) -> bool {
        let is_spare = |var: VarId| self.vars[var.index()].temporary && !zeros.contains(&var);
        let is_in_call = calls.contains(&edge.span);
        edge.op.written().is_none_or(is_spare)
            && match edge.op {
                Op::Skip | Op::Assume { .. } | Op::Assign { .. } => true,
                Op::Havoc { .. } | Op::Load { .. } => true,
                Op::Call { callee, .. } => {
                    let callee = &self.funcs[callee.index()];
                    is_in_call
                        && callee.span.file as usize >= self.library
                        && ![c_libc::USE_BUFFERS, c_libc::CHANGE_MAPPINGS].contains(&&*callee.name)
                }
                // A call stores its variadic arguments.
                Op::Store { .. } => is_in_call,
                Op::Object(ref op) => match **op {
                    ObjectOp::Check(_) | ObjectOp::Query { .. } => true,
                    ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_) => is_in_call,
                    _ => false,
                },
                Op::Alloc { .. } | Op::Free { .. } | Op::Zero { .. } => false,
                Op::Unsupported { .. } => false,
            }
    }
}
