// SPDX-License-Identifier: Apache-2.0
//! Bit-precise integers of up to 64 bits (C23 6.2.5), which the integer promotions leave alone.
//!
//! A value is held sign- or zero-extended in the storage of its type. An operator computes in a
//! standard type, checks the exact range, and wraps the result around.

use crate::{Emitter, Val};
use c_sema::types::{Type, common_arithmetic, promote};
use c_syntax::ast::Binary;
use cfa::exprs::contains;
use cfa::{BinOp, ExprId, Exprs, Fault, IntTy, Operands};

use crate::arith::guards::{check_in_range, check_shift};
use crate::arith::integer::saturated;
use crate::arith::scalar::integer_operator;

/// Wraps `value` into the range of the bit-precise type `exact`. The result keeps the type of
/// `value`, which must be at least as wide.
fn wrapped(exprs: &mut Exprs, value: ExprId, exact: IntTy) -> ExprId {
    let ty = exprs.ty(value);
    if contains(exact, ty) {
        return value;
    }
    // With an offset, signed values wrap like unsigned ones, and numeric domains follow the sums.
    let unsigned = IntTy { signed: false, ..ty };
    let offset = exprs.constant(unsigned, -exact.min());
    let mask = exprs.constant(unsigned, exact.max() - exact.min());
    let mut result = exprs.cast(value, unsigned);
    for (op, operand) in [(BinOp::Add, offset), (BinOp::BitAnd, mask), (BinOp::Sub, offset)] {
        result = exprs.binary(op, result, operand);
    }
    exprs.cast(result, ty)
}

/// Discards the padding bits of a bit-precise value that comes from an object or a function.
pub fn without_padding(exprs: &mut Exprs, value: Val) -> Val {
    match value {
        Val::Int(bits, ty @ Type::BitInt(exact)) => Val::Int(wrapped(exprs, bits, exact), ty),
        value => value,
    }
}

/// A conversion to the bit-precise type `exact`, as by a cast.
pub(crate) fn convert_to_bit_precise(out: &mut impl Emitter, value: Val, exact: IntTy) -> Val {
    let (from, to) = (value.ty(), Type::BitInt(exact));
    let storage = to.storage(out.machine()).expect("a scalar type");
    let bits = out.scalar(value, &Type::Int(storage));
    if from.integer().is_some_and(|from| contains(exact, from)) {
        return Val::Int(bits, to);
    }
    if from.is_float() && out.is_checked(Fault::FloatToInteger) {
        let cond = out.exprs().outside(bits, exact.min(), exact.max());
        out.guard(Fault::FloatToInteger, cond, Operands::Value(bits));
    }
    without_padding(out.exprs(), Val::Int(bits, to))
}

/// A binary operator with a bit-precise operand, with its guards.
pub fn bit_precise_arithmetic(out: &mut impl Emitter, op: Binary, left: Val, right: Val) -> Val {
    if matches!(op, Binary::Shl | Binary::Shr) {
        return shift(out, op, left, right);
    }
    match common_arithmetic(&left.ty(), &right.ty(), out.machine()) {
        Some(ty @ Type::BitInt(exact)) => {
            let [a, b] = [left, right].map(|operand| {
                let bits = converted(out, operand, &ty);
                widened(out, bits)
            });
            check_in_range(out, op, a, b, exact);
            let result = integer_operator(out.exprs(), op, a, b);
            if op.is_comparison() { out.int_value(result) } else { narrowed(out, result, exact) }
        }
        // An unsigned bit-precise integer that is narrower than `int` must not make it unsigned.
        Some(ty @ Type::Int(_)) => {
            let [a, b] =
                [left, right].map(|operand| Val::Int(converted(out, operand, &ty), ty.clone()));
            out.arithmetic(op, a, b)
        }
        _ => {
            let [a, b] = [left, right].map(|operand| operand.standard(out.machine()));
            out.arithmetic(op, a, b)
        }
    }
}

/// Converts `operand` to `to`, the result type of the usual arithmetic conversions, and emits the
/// guard of that implicit conversion.
fn converted(out: &mut impl Emitter, operand: Val, to: &Type) -> ExprId {
    match operand {
        Val::Int(bits, ty) if ty == *to => bits,
        operand => out.assigned_words(operand, to)[0],
    }
}

fn shift(out: &mut impl Emitter, op: Binary, value: Val, count: Val) -> Val {
    let count = saturated(out, count);
    let Val::Int(bits, Type::BitInt(exact)) = value else {
        return out.arithmetic(op, value, count);
    };
    let (bits, count) = (widened(out, bits), out.promoted(count));
    check_shift(out, op == Binary::Shl, bits, count, exact);
    let result = integer_operator(out.exprs(), op, bits, count);
    narrowed(out, result, exact)
}

/// The value `bits` in a type of the same signedness that is at least as wide as `int`.
fn widened(out: &mut impl Emitter, bits: ExprId) -> ExprId {
    let storage = out.exprs().ty(bits);
    let wide = IntTy { signed: storage.signed, ..promote(storage, out.machine()) };
    out.exprs().cast(bits, wide)
}

fn narrowed(out: &mut impl Emitter, result: ExprId, exact: IntTy) -> Val {
    let ty = Type::Int(out.exprs().ty(result));
    out.convert(Val::Int(result, ty), &Type::BitInt(exact))
}
