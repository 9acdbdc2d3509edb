// SPDX-License-Identifier: Apache-2.0
//! Arithmetic that wraps around and says whether it has, as for `__builtin_add_overflow`.

use crate::{Emitter, Val};
use c_sema::types::Type;
use cfa::{BinOp, CmpOp, ExprId, IntTy};

/// Computes `+`, `-` or `*` like `__builtin_add_overflow`. Returns a value whose conversion to `ty`
/// is the wrapped result, and the condition that the exact result is outside of `ty`; `None` unless
/// both operands are integers.
pub fn overflowing(
    out: &mut impl Emitter,
    op: BinOp,
    operands: [Val; 2],
    ty: IntTy,
) -> Option<(Val, ExprId)> {
    let widest = operands[0].ty().integer()?.bits.max(operands[1].ty().integer()?.bits);
    if let ([Val::Int(left, _), Val::Int(right, _)], 8 | 16 | 32 | 64) = (&operands, ty.bits) {
        let mut fits = |operand| match out.exprs().as_const(operand) {
            Some(value) => ty.wrap(value) == value,
            None => cfa::exprs::contains(ty, out.exprs().ty(operand)),
        };
        if ty.bits >= 32 && fits(*left) && fits(*right) {
            let [a, b] = [*left, *right].map(|operand| out.exprs().cast(operand, ty));
            // Unsigned arithmetic wraps without undefined behaviour.
            let unsigned = IntTy { signed: false, ..ty };
            let [x, y] = [a, b].map(|operand| out.exprs().cast(operand, unsigned));
            let value = Val::Int(out.exprs().binary(op, x, y), Type::Int(unsigned));
            let overflows = crate::arith::overflows(out.exprs(), op, a, b);
            return Some((value, out.exprs().truth(overflows)));
        }
        if widest <= 32 {
            let (value, overflows) = by_wider_type(out, op, *left, *right, ty);
            return Some((Val::Int(value, Type::Int(ty)), overflows));
        }
    }
    Some(crate::arith::exact_arithmetic(out, op, operands, ty))
}

/// Computes `left op right` exactly in 64 bits, for operands of at most 32 bits. Returns the result
/// wrapped to `ty`, and the condition that wrapping has changed it.
fn by_wider_type(
    out: &mut impl Emitter,
    op: BinOp,
    left: ExprId,
    right: ExprId,
    ty: IntTy,
) -> (ExprId, ExprId) {
    let signed = op != BinOp::Mul || out.exprs().ty(left).signed || out.exprs().ty(right).signed;
    let wide = IntTy { signed, bits: 64 };
    let (left, right) = (out.exprs().cast(left, wide), out.exprs().cast(right, wide));
    let exact = out.exprs().binary(op, left, right);
    let value = out.exprs().cast(exact, ty);
    let back = out.exprs().cast(value, wide);
    let changed = out.exprs().cmp(CmpOp::Ne, back, exact);
    // Equal bits may denote different values if the signedness differs.
    let (before, after) = (is_negative(out, exact), is_negative(out, value));
    let sign = out.exprs().cmp(CmpOp::Ne, before, after);
    (value, out.exprs().or(changed, sign))
}

fn is_negative(out: &mut impl Emitter, value: ExprId) -> ExprId {
    let ty = out.exprs().ty(value);
    let zero = out.exprs().constant(ty, 0);
    out.exprs().cmp(CmpOp::Lt, value, zero)
}
