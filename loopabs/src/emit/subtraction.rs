// SPDX-License-Identifier: Apache-2.0
//! Writes unsigned arithmetic with negative constants as subtraction.
//!
//! Summaries compute modulo 2^bits, where `x - n` is `x + n * 4294967295U`. That is hard to read,
//! and a verifier that bit-blasts it builds an adder for each set bit of the constant.

use std::collections::BTreeMap;

use cfa::{BinOp, ExprId, ExprKind, Exprs, Name, Program, UnOp, VarId};

/// Like [`cfa::cexpr::expression`], but prints unsigned arithmetic with negative constants as
/// subtraction: `x - 1U` in place of `x + 4294967295U`.
pub(super) fn c_expression(
    program: &Program,
    from: &Exprs,
    id: ExprId,
    names: &BTreeMap<VarId, Name>,
) -> Option<String> {
    let mut exprs = Exprs::new();
    let id = with_subtractions(from, id, &mut exprs);
    cfa::cexpr::expression(program, &exprs, id, names)
}

/// Copies an expression to the store `to`, with subtractions in place of unsigned arithmetic with
/// negative constants. The value stays the same.
fn with_subtractions(from: &Exprs, id: ExprId, to: &mut Exprs) -> ExprId {
    let operands: Vec<_> = from.operands(id).map(|id| with_subtractions(from, id, to)).collect();
    let expr = from.get(id).clone();
    if let ExprKind::Binary(op @ (BinOp::Add | BinOp::Mul), ..) = expr.kind
        && !expr.ty.signed
    {
        for (one, other) in [(operands[0], operands[1]), (operands[1], operands[0])] {
            let Some(magnitude) = negated(to, other) else { continue };
            if op == BinOp::Add {
                return to.binary(BinOp::Sub, one, magnitude);
            }
            let product = to.binary(BinOp::Mul, one, magnitude);
            return to.unary(UnOp::Neg, product);
        }
    }
    to.rebuild(expr, &operands)
}

/// The negation of an unsigned expression, if that is simpler than the expression.
fn negated(exprs: &mut Exprs, id: ExprId) -> Option<ExprId> {
    let ty = exprs.ty(id);
    match exprs.get(id).kind {
        ExprKind::Unary(UnOp::Neg, operand) => Some(operand),
        ExprKind::Const(value) if ty.wrap(-value) < value => Some(exprs.constant(ty, -value)),
        _ => None,
    }
}
