// SPDX-License-Identifier: Apache-2.0
//! The code that a call with a callback may execute.
//!
//! A call through a pointer is a case split over all functions of a compatible type. Here it has only
//! the cases to which the pointer may point.

use cfa::{
    Adjacency, CmpOp, Construct, ExprId, ExprKind, FuncId, FunctionRole, Module, NodeId, ObjectId,
    Op,
};
use rustc_hash::FxHashSet;

use super::provenance::{Provenance, Tag};

/// The nodes of other functions that a call of `func` may reach, excluding interrupt and signal
/// handlers. `callback` is the function pointer passed in that call, through which `func` itself
/// makes all its indirect calls. `leaving` has the edges that leave each node of the module.
pub fn nodes_called_by(
    module: &Module,
    leaving: &Adjacency,
    provenance: &Provenance,
    func: FuncId,
    callback: ExprId,
) -> FxHashSet<NodeId> {
    let entry = |func: FuncId| module.funcs[func.index()].body.map(|body| body.entry);
    let (mut reached, mut todo) = (FxHashSet::default(), Vec::from_iter(entry(func)));
    while let Some(node) = todo.pop() {
        if !reached.insert(node) {
            continue;
        }
        for &at in leaving.of(node.index()) {
            let edge = &module.graph.edges[at as usize];
            if let Some((pointer, selected)) = selection(module, &edge.op) {
                let pointer = if module.graph.func(node) == func { callback } else { pointer };
                let pointer = provenance.value(module, pointer);
                if !pointer.may_be(Tag::Unknown)
                    && !pointer.targets.contains(Provenance::declared(selected))
                {
                    continue;
                }
            }
            // What follows a call through an invalid pointer is undefined.
            if matches!(edge.op, Op::Unsupported { construct: Construct::InvalidCallee }) {
                continue;
            }
            todo.push(edge.dst);
            if let Op::Call { callee, .. } = edge.op
                && module.funcs[callee.index()].role != FunctionRole::Dispatcher
            {
                todo.extend(entry(callee));
            }
        }
    }
    reached.retain(|&node| module.graph.func(node) != func);
    reached
}

/// If `op` assumes that a pointer equals the address of a function, returns the pointer and the
/// function's object.
fn selection(module: &Module, op: &Op) -> Option<(ExprId, ObjectId)> {
    let &Op::Assume { cond, truth } = op else { return None };
    let ExprKind::Cmp(op, left, right) = module.exprs.get(cond).kind else { return None };
    if !matches!((op, truth), (CmpOp::Eq, true) | (CmpOp::Ne, false)) {
        return None;
    }
    [(left, right), (right, left)].into_iter().find_map(|(pointer, address)| {
        let (id, _) = module.exprs.as_address(address)?;
        let object = &module.objects[id.index()];
        let is_function = object.constant && object.size == 0;
        is_function.then_some((pointer, id))
    })
}
