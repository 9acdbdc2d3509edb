// SPDX-License-Identifier: Apache-2.0
//! The roles of variables, by which states are kept apart or subdivided.

use std::collections::BTreeSet;

use cfa::{BinOp, ExprId, ExprKind, HavocOrigin, Op, Program, VarId};

pub(crate) fn is_declaration(op: &Op) -> bool {
    matches!(op, Op::Havoc { origin: HavocOrigin::Uninitialised, .. })
}

/// All assignments of a program, parameter passing included.
pub(crate) fn assignments(program: &Program) -> Vec<(VarId, ExprId)> {
    let mut all = Vec::new();
    for edge in &program.edges {
        match &edge.op {
            Op::Assign { var, value } => all.push((*var, *value)),
            Op::Call { callee, args, .. } => {
                all.extend(program.func(*callee).params.iter().copied().zip(args.iter().copied()))
            }
            _ => {}
        }
    }
    all
}

/// Closes a set of variables under the edges `(from, to)`.
pub(crate) fn closure(mut vars: BTreeSet<VarId>, edges: &[(VarId, VarId)]) -> BTreeSet<VarId> {
    while edges.iter().filter(|(from, to)| vars.contains(from) && vars.insert(*to)).count() > 0 {}
    vars
}

/// The integer variables that are only assigned constants, truth values and each other; with
/// `counters`, also after adding a constant.
pub(crate) fn flags(program: &Program, counters: bool) -> Vec<VarId> {
    let (exprs, vars) = (&program.exprs, (0..program.vars.len()).map(VarId::new));
    let mut data: BTreeSet<_> = vars.clone().filter(|&v| program.var(v).float.is_some()).collect();
    let mut copies = Vec::new();
    for (var, value) in assignments(program) {
        let source = match exprs.get(value).kind {
            ExprKind::Binary(BinOp::Add | BinOp::Sub, from, step) if counters => {
                exprs.as_const(step).map_or(value, |_| from)
            }
            _ => value,
        };
        match exprs.get(source).kind {
            ExprKind::Const(_) => {}
            ExprKind::Var(from) => copies.push((from, var)),
            _ => data.extend((!exprs.is_truth(value)).then_some(var)),
        }
    }
    for edge in program.edges.iter().filter(|edge| !is_declaration(&edge.op)) {
        match edge.op {
            Op::Call { callee, result, .. } => copies.extend(program.func(callee).ret.zip(result)),
            Op::Assign { .. } => {}
            _ => data.extend(edge.op.written()),
        }
    }
    let data = closure(data, &copies);
    vars.filter(|var| !data.contains(var)).collect()
}
