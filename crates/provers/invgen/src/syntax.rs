// SPDX-License-Identifier: Apache-2.0
//! Syntactic hints for candidates: the constants, conditions and variables that a program uses.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::iter::once;

use cfa::ir::{BinOp, ExprKind, Op};
use cfa::{EdgeId, ExprId, NodeId, Program, VarId};
use cfa_smt::Encoding;
use cpa_predicate::Manager;
use indexmap::IndexMap;
use itertools::Itertools;
use rustc_hash::FxHashMap;

/// The constants in the operands of the selected operations, except those in store addresses.
pub(crate) fn constants_of(program: &Program, select: impl Fn(&Op) -> bool) -> BTreeSet<i128> {
    let mut pending = Vec::new();
    for edge in program.edges.iter().filter(|edge| select(&edge.op)) {
        match &edge.op {
            Op::Store { value, .. } => pending.push(*value),
            op => pending.extend(op.operands()),
        }
    }
    let mut found = BTreeSet::new();
    while let Some(id) = pending.pop() {
        found.extend(program.exprs.as_const(id));
        pending.extend(program.exprs.operands(id));
    }
    found
}

/// The variables of a branch condition; none for other operations.
pub(crate) fn branch_vars(program: &Program, op: &Op) -> Vec<VarId> {
    if let Op::Assume { cond, .. } = *op { program.exprs.vars(cond) } else { Vec::new() }
}

/// The source variables that are only ever assigned constants, with those constants.
pub(crate) fn enumerations(program: &Program) -> IndexMap<VarId, BTreeSet<i128>> {
    let mut assigned: IndexMap<VarId, Vec<Option<i128>>> = IndexMap::new();
    for edge in &program.edges {
        let Some(var) = edge.op.written().filter(|&var| !program.var(var).temporary) else {
            continue;
        };
        assigned.entry(var).or_default().push(match edge.op {
            Op::Assign { value, .. } => program.exprs.as_const(value),
            _ => None,
        });
    }
    assigned.into_iter().filter_map(|(var, all)| Some((var, Option::from_iter(all)?))).collect()
}

/// The variables that occur in conditions and non-constant assignments, most frequent first.
pub(crate) fn ranked_variables(program: &Program) -> Vec<VarId> {
    let mut weights = vec![0u32; program.vars.len()];
    for edge in &program.edges {
        branch_vars(program, &edge.op).iter().for_each(|var| weights[var.index()] += 2);
        if let Op::Assign { var, value } = edge.op
            && program.exprs.as_const(value).is_none()
        {
            once(var).chain(program.exprs.vars(value)).for_each(|var| weights[var.index()] += 1);
        }
    }
    for var in tested(program).flat_map(|cond| program.exprs.vars(cond)) {
        weights[var.index()] = weights[var.index()].max(1);
    }
    let used = weights.iter().positions(|&weight| weight > 0);
    used.sorted_by_key(|&at| Reverse(weights[at])).map(VarId::new).collect()
}

/// Whether the program multiplies variables and the encoding can express polynomial candidates.
pub(crate) fn has_polynomials(manager: &Manager) -> bool {
    let exprs = &manager.encoder.program().exprs;
    let is_product = |id| {
        matches!(exprs.get(id).kind, ExprKind::Binary(BinOp::Mul, ..))
            && exprs.operands(id).all(|factor| exprs.as_const(factor).is_none())
    };
    manager.encoder.encoding() == Encoding::Bitvector && exprs.ids().any(is_product)
}

/// Branch conditions, and Boolean expressions that are assigned or passed as arguments.
pub(super) fn tested(program: &Program) -> impl Iterator<Item = ExprId> {
    program.edges.iter().flat_map(move |edge| {
        let (exprs, assumed) = match &edge.op {
            Op::Assume { cond, .. } => (std::slice::from_ref(cond), true),
            Op::Assign { value, .. } => (std::slice::from_ref(value), false),
            Op::Call { args, .. } => (&args[..], false),
            _ => (&[][..], false),
        };
        exprs.iter().copied().filter(move |&id| assumed || program.exprs.is_truth(id))
    })
}

/// Whether a node is a loop head with an exit edge.
pub(crate) fn ends_loop(program: &Program, node: NodeId) -> bool {
    let leaves = |&edge: &EdgeId| {
        program.loops.around(program.edge(edge).dst).all(|around| around.head != node)
    };
    program.loops.is_head(node) && program.node(node).leaving.iter().any(leaves)
}

/// Whether a temporary is assigned once, outside loops, and never loaded, like an array's size.
pub(crate) fn is_fixed(program: &Program, temporary: VarId) -> bool {
    let mut assigned = program
        .edges
        .iter()
        .filter(|edge| matches!(edge.op, Op::Assign { var, .. } if var == temporary));
    let loaded = program
        .edges
        .iter()
        .any(|edge| matches!(edge.op, Op::Load { var, .. } if var == temporary));
    let once = assigned.next().is_some_and(|edge| program.loops.innermost(edge.src).is_none());
    once && assigned.next().is_none() && !loaded
}

/// The variables assigned once and outside loops, including unmodified parameters.
pub(super) fn single_assignment_variables(program: &Program) -> BTreeSet<VarId> {
    let parameters = program.funcs.iter().flat_map(|func| &func.params).map(|&var| (var, 1));
    let mut writes: FxHashMap<VarId, u32> = parameters.collect();
    for edge in &program.edges {
        if let Some(var) = edge.op.written() {
            // An assignment in a loop counts twice.
            *writes.entry(var).or_default() +=
                1 + u32::from(program.loops.innermost(edge.src).is_some());
        }
    }
    let single_assignment =
        |&(var, count): &(VarId, u32)| count == 1 && !program.var(var).temporary;
    writes.into_iter().filter(single_assignment).map(|(var, _)| var).collect()
}

/// The definition of a single-assignment temporary; otherwise the expression itself.
pub(crate) fn definition(program: &Program, id: ExprId) -> ExprId {
    let ExprKind::Var(temporary) = program.exprs.get(id).kind else { return id };
    let mut assigned = program.edges.iter().filter_map(|edge| match edge.op {
        Op::Assign { var, value } if var == temporary => Some(value),
        _ => None,
    });
    match (assigned.next(), assigned.next()) {
        (Some(value), None) if program.var(temporary).temporary => value,
        _ => id,
    }
}
