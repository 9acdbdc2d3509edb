// SPDX-License-Identifier: Apache-2.0
//! Guards of arithmetic and conversions (C17 6.3.1, 6.5p5, 6.5.5, 6.5.7).
//!
//! The conditions are linear wherever the operation is, so that numeric domains can decide them.

use crate::{Emitter, Val};
use c_sema::types::{Type, common_promoted};
use c_syntax::ast::Binary;
use cfa::exprs::contains;
use cfa::{BinOp, CmpOp, ExprId, Exprs, Fault, FloatTy, IntTy, Operands};
use num_integer::{div_ceil, div_floor};

use crate::arith::float_guards::check_float_conversion;
use crate::arith::integer::check_int128_conversion;

/// Whether the mathematical result of `+`, `-` or `*` is outside of the operands' type.
pub fn overflows(exprs: &mut Exprs, op: BinOp, a: ExprId, b: ExprId) -> ExprId {
    let ty = exprs.ty(a);
    let (min, max) = (ty.min(), ty.max());
    match (op, exprs.as_const(a), exprs.as_const(b)) {
        (BinOp::Add, _, Some(k)) => exprs.outside(a, min - k, max - k),
        (BinOp::Sub, _, Some(k)) => exprs.outside(a, min + k, max + k),
        (BinOp::Sub, Some(k), _) => exprs.outside(b, k - max, k - min),
        (_, _, Some(0)) => exprs.truth_const(false),
        (_, _, Some(k @ 1..)) => exprs.outside(a, div_ceil(min, k), div_floor(max, k)),
        (_, _, Some(k)) => exprs.outside(a, div_ceil(max, k), div_floor(min, k)),
        (_, Some(_), _) => overflows(exprs, op, b, a),
        (BinOp::Mul, ..) => exprs.binary(BinOp::MulOverflows, a, b),
        (BinOp::Sub, ..) if !ty.signed => exprs.cmp(CmpOp::Lt, a, b),
        _ if ty.bits <= 32 => {
            let [a, b] = [a, b].map(|x| exprs.cast(x, IntTy { bits: 64, signed: true }));
            let exact = exprs.binary(op, a, b);
            exprs.outside(exact, min, max)
        }
        _ => {
            let (positive, negative) = (exprs.outside(b, min, 0), exprs.outside(b, 0, max));
            let (inverse, up, down) = match op {
                BinOp::Add => (BinOp::Sub, positive, negative),
                _ => (BinOp::Add, negative, positive),
            };
            let [low, high] = [min, max].map(|limit| {
                let limit = exprs.constant(ty, limit);
                exprs.binary(inverse, limit, b)
            });
            let (above, below) = (exprs.cmp(CmpOp::Lt, high, a), exprs.cmp(CmpOp::Lt, a, low));
            let (above, below) = (exprs.and(up, above), exprs.and(down, below));
            exprs.or(above, below)
        }
    }
}

/// Emits the guards of a binary operator on promoted integers: for overflow, division by zero,
/// invalid shifts and lossy conversions of the operands.
pub fn check_operator(out: &mut impl Emitter, op: Binary, left: ExprId, right: ExprId) {
    if matches!(op, Binary::Shl | Binary::Shr) {
        let ty = out.exprs().ty(left);
        return check_shift(out, op == Binary::Shl, left, right, ty);
    }
    let ty = common_promoted(out.exprs().ty(left), out.exprs().ty(right));
    let [a, b] = [left, right].map(|operand| {
        check_narrowing(out, operand, ty);
        out.exprs().cast(operand, ty)
    });
    check_in_range(out, op, a, b, ty);
}

/// Emits the overflow and division guards of `a op b` for `+`, `-`, `*`, `/` and `%`. `range` is
/// the C type of the operation; `a` and `b` have one storage type, which may be wider.
pub(crate) fn check_in_range(
    out: &mut impl Emitter,
    op: Binary,
    a: ExprId,
    b: ExprId,
    range: IntTy,
) {
    let (op, symbol) = match op {
        Binary::Add => (BinOp::Add, "+"),
        Binary::Sub => (BinOp::Sub, "-"),
        Binary::Mul => (BinOp::Mul, "*"),
        Binary::Div => return check_division(out, "/", a, b, range),
        Binary::Rem => return check_division(out, "%", a, b, range),
        _ => return,
    };
    check_overflow(out, op, [a, b], range, Operands::Binary(symbol, a, b));
}

/// Emits a guard that fails if `-value` overflows.
pub fn check_negation(out: &mut impl Emitter, value: ExprId) {
    let ty = out.exprs().ty(value);
    let zero = out.exprs().constant(ty, 0);
    check_overflow(out, BinOp::Sub, [zero, value], ty, Operands::Value(value));
}

fn check_overflow(
    out: &mut impl Emitter,
    op: BinOp,
    [a, b]: [ExprId; 2],
    range: IntTy,
    operands: Operands,
) {
    let fault = if range.signed { Fault::SignedOverflow } else { Fault::UnsignedOverflow };
    if out.is_checked(fault) {
        let cond = overflows(out.exprs(), op, a, b);
        out.guard(fault, cond, operands);
        if range != out.exprs().ty(a) {
            let value = out.exprs().binary(op, a, b);
            let cond = out.exprs().outside(value, range.min(), range.max());
            out.guard(fault, cond, Operands::Conversion { value, format: None, to: range });
        }
    }
}

fn check_division(out: &mut impl Emitter, symbol: &'static str, a: ExprId, b: ExprId, ty: IntTy) {
    let operands = Operands::Binary(symbol, a, b);
    let is_zero = out.exprs().equals(b, 0);
    out.guard(Fault::DivisionByZero, is_zero, operands);
    if ty.signed {
        let (negates, is_least) = (out.exprs().equals(b, -1), out.exprs().equals(a, ty.min()));
        let cond = out.exprs().and(negates, is_least);
        let operands = if ty == out.exprs().ty(a) { operands } else { Operands::Value(a) };
        out.guard(Fault::DivisionOverflow, cond, operands);
    }
}

/// Emits the guards of a shift: for a count out of range and, in a signed left shift, for a
/// negative `value` and overflow. `range` is the C type of the shift; the type of `value` may be
/// wider.
pub(crate) fn check_shift(
    out: &mut impl Emitter,
    is_left: bool,
    value: ExprId,
    count: ExprId,
    range: IntTy,
) {
    let ty = out.exprs().ty(value);
    let operands = match (range == ty, is_left) {
        (true, true) => Operands::Binary("<<", value, count),
        (true, false) => Operands::Binary(">>", value, count),
        (false, _) => Operands::None,
    };
    let invalid = out.exprs().outside(count, 0, i128::from(range.bits) - 1);
    out.guard(Fault::ShiftCount, invalid, operands);
    if !(is_left && ty.signed) {
        return;
    }
    let negative = out.exprs().outside(value, 0, ty.max());
    out.guard(Fault::ShiftNegative, negative, operands);
    let count = out.exprs().cast(count, ty);
    let [low, high] = [range.min(), range.max()].map(|limit| {
        let limit = out.exprs().constant(ty, limit);
        out.exprs().binary(BinOp::Shr, limit, count)
    });
    let (below, above) =
        (out.exprs().cmp(CmpOp::Lt, value, low), out.exprs().cmp(CmpOp::Lt, high, value));
    let (valid, exceeds) = (out.exprs().not(invalid), out.exprs().or(below, above));
    let cond = out.exprs().and(valid, exceeds);
    out.guard(Fault::ShiftOverflow, cond, operands);
}

/// Emits a guard for the conversion of the floating-point `value` to the integer type `to`: the
/// value must lie in `(min - 1, max + 1)`.
pub fn check_truncation(out: &mut impl Emitter, value: ExprId, format: FloatTy, to: IntTy) {
    if !out.is_checked(Fault::FloatToInteger) {
        return;
    }
    let [below, least, above] = [to.min() - 1, to.min(), to.max() + 1]
        .map(|bound| out.exprs().constant(format.bits(), format.encode(bound as f64)));
    // `min` and `max + 1` are exact, whereas `min - 1` may round to `min`.
    let op = if below == least { CmpOp::Le } else { CmpOp::Lt };
    let low = out.exprs().float_cmp(op, format, below, value);
    let high = out.exprs().float_cmp(CmpOp::Lt, format, value, above);
    let fits = out.exprs().and(low, high);
    let (cond, format) = (out.exprs().not(fits), Some(format));
    out.guard(Fault::FloatToInteger, cond, Operands::Conversion { value, format, to });
}

/// Emits the guards of an implicit conversion: `LossyConversion` if an integer does not fit in the
/// integer type `to`, and `FloatOverflow` if a number overflows the floating type `to`.
pub fn check_conversion(out: &mut impl Emitter, value: &Val, to: &Type) {
    check_value_is_kept(out, Fault::LossyConversion, value, to);
}

/// Emits the guards of an explicit cast: `LossyCast` if an integer does not fit in the integer type
/// `to`, and `FloatOverflow` if a number overflows the floating type `to`.
pub fn check_cast(out: &mut impl Emitter, value: &Val, to: &Type) {
    check_value_is_kept(out, Fault::LossyCast, value, to);
}

fn check_value_is_kept(out: &mut impl Emitter, fault: Fault, value: &Val, to: &Type) {
    check_float_conversion(out, value, to);
    check_int128_conversion(out, fault, value, to);
    if let (Val::Int(value, Type::Int(_) | Type::BitInt(_)), Type::Int(to) | Type::BitInt(to)) =
        (value, to)
    {
        check_fits(out, fault, *value, *to);
    }
}

/// Emits a `LossyConversion` guard, which fails if the integer `value` does not fit in `to`. The
/// width of `to` may be that of a bit-field.
pub fn check_narrowing(out: &mut impl Emitter, value: ExprId, to: IntTy) {
    check_fits(out, Fault::LossyConversion, value, to);
}

fn check_fits(out: &mut impl Emitter, fault: Fault, value: ExprId, to: IntTy) {
    if out.is_checked(fault) && !contains(to, out.exprs().ty(value)) {
        let cond = out.exprs().outside(value, to.min(), to.max());
        out.guard(fault, cond, Operands::Conversion { value, format: None, to });
    }
}
