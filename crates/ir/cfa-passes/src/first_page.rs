// SPDX-License-Identifier: Apache-2.0
//! Lets proofs cover objects that lie in the first page of memory.
//!
//! The [placement](crate::placement) takes for granted that no address is a small number. The rules of
//! SV-COMP only say that it is not null, and models of the Linux kernel compare addresses with
//! numbers such as 2012. So each such comparison may have either result in a proof. A counterexample
//! has that of the reference placement.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, HavocOrigin, MARGIN, Module, Op, PointerExpr};
use cfa_analysis::memory::{Carrier, Tainted, taint};
use rustc_hash::FxHashMap;

use crate::havoc::{Rewrite, rewrite_with_havocs};

/// The operands of a comparison whose result depends on whether an object lies in the first page.
#[derive(Clone, Copy)]
struct Operands {
    address: ExprId,
    number: ExprId,
}

/// Over-approximates the comparisons of addresses with small numbers in the user's code.
pub(crate) fn over_approximate(module: &mut Module) {
    let mut edges = module.reachable_edges();
    let comparisons = comparisons(module, &edges);
    if comparisons.is_empty() {
        return;
    }
    edges.retain(|&at| !module.is_model(module.func_of(at)));
    rewrite_with_havocs(
        module,
        &edges,
        |_, id| comparisons.contains_key(&id),
        |rewrite, op| {
            for expr in op.operands_mut() {
                *expr = abstracted(rewrite, &comparisons, *expr);
            }
        },
    );
}

/// The comparisons of what may be an address with what may be a small number, other than tests for null.
///
/// The order of an address and a variable is over-approximated already.
fn comparisons(module: &Module, edges: &[usize]) -> FxHashMap<ExprId, Operands> {
    let exprs = &module.exprs;
    let (converted, small) = (converted_addresses(module, edges), small_numbers(module, edges));
    let is_address = |id: ExprId| {
        exprs.as_const(id).is_none()
            && (module.pointers.contains(&id)
                || exprs.as_address(id).is_some()
                || converted.contains(&Carrier::Expr(id)))
    };
    let is_constant_from =
        |least, id| exprs.as_const(id).is_some_and(|it| (least..=MARGIN).contains(&it));
    let operands = |id| {
        let ExprKind::Cmp(op, left, right) = exprs.get(id).kind else { return None };
        let (is_left_small, is_right_small) = match op {
            CmpOp::Eq | CmpOp::Ne => {
                (small.contains(&Carrier::Expr(left)), small.contains(&Carrier::Expr(right)))
            }
            CmpOp::Lt => (is_constant_from(1, left), is_constant_from(2, right)),
            CmpOp::Le => (is_constant_from(2, left), is_constant_from(1, right)),
        };
        [(left, right, is_right_small), (right, left, is_left_small)]
            .into_iter()
            .find(|&(address, _, is_small)| is_small && is_address(address))
            .map(|(address, number, _)| (id, Operands { address, number }))
    };
    exprs.ids().filter_map(operands).collect()
}

/// The integers that may be converted pointers, or lie at some distance from one.
fn converted_addresses(module: &Module, edges: &[usize]) -> Tainted {
    let exprs = &module.exprs;
    let is_conversion =
        |&id: &ExprId| matches!(exprs.get(id).kind, ExprKind::Pointer(PointerExpr::Expose(_)));
    let seeds = Vec::from_iter(exprs.ids().filter(is_conversion).map(Carrier::Expr));
    let keeps_address = |id, operand| {
        exprs.ty(id).bits >= module.machine.pointer_bits
            && match exprs.get(id).kind {
                ExprKind::Binary(BinOp::Add | BinOp::BitOr | BinOp::BitAnd, ..) => true,
                ExprKind::Binary(BinOp::Sub, left, _) => operand == left,
                _ => is_copy(exprs, id, operand),
            }
    };
    let all = taint(module, edges, seeds.clone(), keeps_address);
    let is_distance = |id| matches!(exprs.get(id).kind, ExprKind::Binary(BinOp::Sub, _, right) if all.contains(&Carrier::Expr(right)));
    taint(module, edges, seeds, |id, operand| keeps_address(id, operand) && !is_distance(id))
}

/// The expressions and variables that may be copies of a positive constant which is an address in the first page.
fn small_numbers(module: &Module, edges: &[usize]) -> Tainted {
    let exprs = &module.exprs;
    let is_small = |&id: &ExprId| exprs.as_const(id).is_some_and(|it| (1..=MARGIN).contains(&it));
    let seeds = exprs.ids().filter(is_small).map(Carrier::Expr).collect();
    // A region would mix the numbers of a structure with its pointers.
    let is_store = |&at: &usize| matches!(module.graph.edges[at].op, Op::Store { .. });
    let edges = Vec::from_iter(edges.iter().copied().filter(|at| !is_store(at)));
    taint(module, &edges, seeds, |id, operand| is_copy(exprs, id, operand))
}

/// Whether the expression `id` may have the value of its `operand`.
fn is_copy(exprs: &Exprs, id: ExprId, operand: ExprId) -> bool {
    match exprs.get(id).kind {
        ExprKind::Cast(_) | ExprKind::Pointer(PointerExpr::Expose(_)) => true,
        ExprKind::Ite(_, then, otherwise) => operand == then || operand == otherwise,
        _ => false,
    }
}

fn abstracted(
    rewrite: &mut Rewrite<'_>,
    comparisons: &FxHashMap<ExprId, Operands>,
    id: ExprId,
) -> ExprId {
    if let Some(&known) = rewrite.rewritten.get(&(id, true)) {
        return known;
    }
    let operands = Vec::from_iter(rewrite.module.exprs.operands(id));
    let new = Vec::from_iter(operands.iter().map(|&at| abstracted(rewrite, comparisons, at)));
    let mut expr = if new == operands { id } else { rewrite.module.exprs.with_operands(id, &new) };
    if let Some(&Operands { address, number }) = comparisons.get(&id) {
        let [address, number] = [address, number].map(|at| rewrite.rewritten[&(at, true)]);
        let flips =
            rewrite.arbitrary("layout", rewrite.module.exprs.ty(expr), HavocOrigin::Placement);
        let Module { machine, exprs, .. } = rewrite.module;
        let (address, objects) = (exprs.cast(address, machine.size_type()), machine.object_range());
        let is_number = exprs.outside(address, *objects.start(), *objects.end());
        let is_elsewhere = exprs.outside(number, 1, MARGIN);
        let (is_exact, flips) = (exprs.or(is_number, is_elsewhere), exprs.truth(flips));
        let any = exprs.cmp(CmpOp::Ne, expr, flips);
        expr = exprs.ite(is_exact, expr, any);
    }
    rewrite.rewritten.insert((id, true), expr);
    expr
}
