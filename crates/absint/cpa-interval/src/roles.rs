// SPDX-License-Identifier: Apache-2.0
//! The roles of variables, by which states are kept apart, subdivided or bisected.

use std::collections::BTreeSet;

use cfa::{BinOp, ExprId, ExprKind, FloatOp, HavocOrigin, Op, Program, VarId};
use cfa_analysis::CallGraph;

use crate::input_box::Input;

fn is_declaration(op: &Op) -> bool {
    matches!(op, Op::Havoc { origin: HavocOrigin::Uninitialised, .. })
}

/// All assignments of a program, parameter passing included.
fn assignments(program: &Program) -> Vec<(VarId, ExprId)> {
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
fn closure(mut vars: BTreeSet<VarId>, edges: &[(VarId, VarId)]) -> BTreeSet<VarId> {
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

/// The floating-point variables in nonlinear products and quotients, and those copied to them.
pub(crate) fn factors(program: &Program) -> Vec<VarId> {
    let exprs = &program.exprs;
    let nonlinear = exprs.ids().filter(|&id| {
        matches!(exprs.get(id).kind, ExprKind::Float(FloatOp::Mul | FloatOp::Div, ..))
            && exprs.operands(id).all(|operand| exprs.as_const(operand).is_none())
    });
    let source = |(var, value)| Some((var, exprs.converted_var(value)?));
    let copies: Vec<_> = assignments(program).into_iter().filter_map(source).collect();
    let found = closure(nonlinear.flat_map(|id| exprs.vars(id)).collect(), &copies);
    found.into_iter().filter(|&var| program.var(var).float.is_some()).collect()
}

/// The inputs that an execution reads at most once: those of the entry function outside of loops.
pub(crate) fn single_inputs(program: &Program) -> Vec<(Input, VarId)> {
    let main = program.node(program.entry).func;
    if CallGraph::new(program).is_recursive(main) {
        return Vec::new();
    }
    let mut inputs = Vec::new();
    for id in program.edge_ids() {
        let edge = program.edge(id);
        if let Op::Havoc { var, .. } = edge.op
            && !is_declaration(&edge.op)
            && program.node(edge.src).func == main
            && program.loops.innermost(edge.src).is_none()
        {
            inputs.push(((id, 0), var));
        }
    }
    inputs
}
