// SPDX-License-Identifier: Apache-2.0
//! Tail-recursion elimination for functions whose self-calls are all in tail position.
//!
//! The caller only forwards the result and declarations reinitialise locals, so all activations can
//! share one set of variables. Functions with objects in memory are excluded, since their addresses
//! may escape. Purely integer functions are excluded too: their contracts are easier to infer than
//! the corresponding loop invariants.

use std::collections::BTreeMap;

use cfa::ir::{AllocKind, Body, ExprKind, Op, Scope as VarScope};
use cfa::{Adjacency, ExprId, FuncId, Module, NodeId, VarId};
use rustc_hash::FxHashSet;

/// Turns functions whose self-calls are all tail calls into loops. Skips the entry function,
/// functions with local objects in memory, and functions that compute only with integers. If the
/// module `checks_stack`, a marker stays in place of each call.
pub(crate) fn eliminate(module: &mut Module, checks_stack: bool) {
    let main = module.main;
    let mut own_calls: BTreeMap<FuncId, Vec<usize>> = BTreeMap::new();
    let mut in_memory: FxHashSet<FuncId> = FxHashSet::default();
    let mut beyond_integers: FxHashSet<FuncId> = FxHashSet::default();
    for (at, edge) in module.graph.edges.iter().enumerate() {
        let func = module.graph.func(edge.src);
        match edge.op {
            Op::Call { callee, .. } if callee == func && func != main => {
                own_calls.entry(func).or_default().push(at)
            }
            Op::Alloc { kind: AllocKind::Stack | AllocKind::VariableLength, .. } => {
                in_memory.insert(func);
            }
            Op::Load { .. } | Op::Store { .. } => {
                beyond_integers.insert(func);
            }
            Op::Assign { var, .. } if module.vars[var.index()].float.is_some() => {
                beyond_integers.insert(func);
            }
            _ => {}
        }
    }
    own_calls.retain(|func, _| beyond_integers.contains(func) && !in_memory.contains(func));
    if own_calls.is_empty() {
        return;
    }
    let leaving = module.graph.leaving();
    for (func, calls) in own_calls {
        let body = module.funcs[func.index()].body.expect("it calls itself");
        if !calls.iter().all(|at| is_tail_call(module, func, body, *at, &leaving)) {
            continue;
        }
        let start = module.graph.node(func, true);
        for &at in leaving.of(body.entry.index()) {
            module.graph.edges[at as usize].src = start;
        }
        module.graph.edge(body.entry, start, Op::Skip, module.funcs[func.index()].span);
        for at in calls {
            jump_to_entry(module, func, at, start);
            if checks_stack {
                let span = module.graph.edges[at].span;
                module.graph.edges[at].op = cfa_stack::tail_call_marker(module, span);
            }
        }
    }
}

/// Whether a call is in tail position.
fn is_tail_call(
    module: &Module,
    func: FuncId,
    body: Body,
    call: usize,
    leaving: &Adjacency,
) -> bool {
    let edge = &module.graph.edges[call];
    let Op::Call { args, result, .. } = &edge.op else { return false };
    if args.len() != module.funcs[func.index()].params.len() {
        return false;
    }
    // The variables that hold the result of the call.
    let mut same: FxHashSet<VarId> = result.iter().copied().collect();
    let mut node = edge.dst;
    let mut passed: FxHashSet<NodeId> = FxHashSet::default();
    while node != body.exit {
        let [at] = leaving.of(node.index()) else { return false };
        let edge = &module.graph.edges[*at as usize];
        match edge.op {
            Op::Skip => {}
            Op::Assign { var, value }
                if module.vars[var.index()].scope == VarScope::Local(func) =>
            {
                match module.exprs.get(value).kind {
                    ExprKind::Var(from) if same.contains(&from) => same.insert(var),
                    _ => return false,
                };
            }
            _ => return false,
        }
        if !passed.insert(node) {
            return false;
        }
        node = edge.dst;
    }
    module.funcs[func.index()].ret.is_none_or(|var| same.contains(&var))
}

/// Replaces the recursive tail call on the edge `call` by assignments of the arguments to the
/// parameters of `func`, and a jump to `start`, the start of its body.
fn jump_to_entry(module: &mut Module, func: FuncId, call: usize, start: NodeId) {
    let mut end = module.graph.node(func, false);
    let edge = &mut module.graph.edges[call];
    let Op::Call { args, .. } = std::mem::replace(&mut edge.op, Op::Skip) else {
        unreachable!("it is a call")
    };
    edge.dst = end;
    let span = edge.span;
    let params = module.funcs[func.index()].params.clone();
    let own = |value: ExprId, var: VarId| module.exprs.get(value).kind == ExprKind::Var(var);
    let mut changed: Vec<(VarId, ExprId)> =
        params.into_iter().zip(args).filter(|(var, value)| !own(*value, *var)).collect();
    // All arguments are evaluated before a parameter changes.
    let reads_changed = |value: ExprId, before: &[(VarId, ExprId)]| {
        let vars = module.exprs.vars(value);
        before.iter().any(|(var, _)| vars.contains(var))
    };
    let saved: Vec<usize> =
        (0..changed.len()).filter(|&at| reads_changed(changed[at].1, &changed[..at])).collect();
    for at in saved {
        let (param, value) = changed[at];
        let ty = module.vars[param.index()].ty;
        let var = module.temporary("arg", ty, VarScope::Local(func));
        module.vars[var.index()].float = module.vars[param.index()].float;
        end = module.graph.chain(end, vec![Op::Assign { var, value }], span);
        changed[at].1 = module.exprs.var(var, ty);
    }
    for (var, value) in changed {
        end = module.graph.chain(end, vec![Op::Assign { var, value }], span);
    }
    module.graph.edge(end, start, Op::Skip, span);
}
