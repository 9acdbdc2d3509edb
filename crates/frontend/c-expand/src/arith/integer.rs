// SPDX-License-Identifier: Apache-2.0
//! The operators of `__int128`, with their guards, and overflow in mixed types.

use crate::{Emitter, Val};
use c_sema::types::{Type, int};
use c_syntax::ast::Binary;
use cfa::{BinOp, ExprId, Fault, IntTy};

use crate::arith::circuit::circuit;
use crate::arith::operators::relation;
use crate::arith::pair::{Exact, Pair};

/// An operator other than a shift, in a 128-bit type.
pub(crate) fn int128_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    operands: [Val; 2],
    signed: bool,
) -> Val {
    let ty = Type::Int128 { signed };
    let operands = operands.map(|value| out.assigned_words(value, &ty));
    let words = circuit(out, |circuit| {
        let [a, b] = operands.map(|words| Pair::input(circuit, &words, signed));
        if op.is_comparison() {
            let [x, y] = [a, b].map(|x| Pair { high: x.high ^ (u64::from(signed) << 63), ..x });
            return vec![relation(op, x, y, |x, y| (x.below(y), x.equals(y))).id];
        }
        match op {
            Binary::BitAnd => a.zip(b, |a, b| a & b),
            Binary::BitOr => a.zip(b, |a, b| a | b),
            Binary::BitXor => a.zip(b, |a, b| a ^ b),
            Binary::Div | Binary::Rem => division(op, a, b, signed),
            _ => ring_operation(op, a, b, signed),
        }
        .words()
    });
    let result = if op.is_comparison() { Type::int(out.machine()) } else { ty };
    out.value_of_words(&words, &result)
}

/// A shift of which an operand has 128 bits.
pub(crate) fn int128_shift(out: &mut impl Emitter, op: Binary, value: Val, count: Val) -> Val {
    let count = saturated(out, count);
    let ty @ Type::Int128 { signed } = value.ty() else {
        return out.arithmetic(op, value, count);
    };
    let (words, count) = (out.words(value), out.promoted(count));
    let words = circuit(out, |circuit| {
        let (value, count) = (Pair::input(circuit, &words, signed), circuit.input(count));
        let (valid, negative) = (count.below(128), circuit.bit(signed) & value.high.top_bit());
        circuit.guard(Fault::ShiftCount, || !valid);
        let sign = negative.select(u64::MAX, 0);
        let sign = Pair { high: sign, low: sign };
        let unsigned = value.zip(sign, |a, b| a ^ b);
        if op == Binary::Shl && signed {
            circuit.guard(Fault::ShiftNegative, || negative);
            circuit.guard(Fault::ShiftOverflow, || valid & unsigned.shift_right(count ^ 127).any());
        }
        let result = match op {
            Binary::Shl => value.shift_left(count),
            _ => unsigned.shift_right(count).zip(sign, |a, b| a ^ b),
        };
        result.undefined_if(!valid, "shift by a count that is out of range").words()
    });
    out.value_of_words(&words, &ty)
}

/// Converts a subscript or shift count to a standard integer type. A 128-bit value that does not
/// fit in 64 bits becomes `INT64_MAX`, so that it stays out of range.
pub fn saturated(out: &mut impl Emitter, value: Val) -> Val {
    let Val::Aggregate(_, Type::Int128 { signed }) = value else {
        return value.standard(out.machine());
    };
    let words = out.words(value);
    let word = circuit(out, |circuit| {
        let value = Pair::input(circuit, &words, signed);
        let fits = if signed { value.fits_signed_word() } else { !value.high.any() };
        fits.select(value.low, u64::MAX >> 1).id
    });
    out.value_of_words(&[word], &int(64, signed))
}

/// If `value` or `to` is a 128-bit integer, emits a guard for `fault` that fails if the integer
/// `value` does not fit in the integer type `to`.
pub(crate) fn check_int128_conversion(
    out: &mut impl Emitter,
    fault: Fault,
    value: &Val,
    to: &Type,
) {
    if out.is_checked(fault)
        && *to != Type::Bool
        && let (Some(from), Some(to)) = (value.ty().integer(), to.integer())
        && from.bits.max(to.bits) == 128
        && from != to
    {
        let words = out.words(value.clone());
        circuit(out, |circuit| {
            circuit.guard(fault, || Exact::input(circuit, &words, from.signed).exceeds(to));
        });
    }
}

/// The result modulo 2^128 of `+`, `-` or `*` on integers of any types, and whether the
/// mathematical result is outside of `to`.
pub(crate) fn exact_arithmetic(
    out: &mut impl Emitter,
    op: BinOp,
    operands: [Val; 2],
    to: IntTy,
) -> (Val, ExprId) {
    let operands = operands.map(|value| (value.ty().is_signed(), out.words(value)));
    let (words, overflows) = circuit(out, |circuit| {
        let [a, b] = operands.map(|(signed, words)| Exact::input(circuit, &words, signed));
        let exact = a.apply(op, b);
        (exact.wrapped().words(), exact.exceeds(to).id)
    });
    (out.value_of_words(&words, &Type::Int128 { signed: false }), overflows)
}

/// Computes `+`, `-` or `*` on 128-bit integers modulo 2^128, and emits the overflow guard.
fn ring_operation<'c>(op: Binary, a: Pair<'c>, b: Pair<'c>, signed: bool) -> Pair<'c> {
    let result = match op {
        Binary::Add => a.plus(b),
        Binary::Sub => a.minus(b),
        _ => a.times(b),
    };
    let fault = if signed { Fault::SignedOverflow } else { Fault::UnsignedOverflow };
    a.low.circuit.guard(fault, || match (op, signed) {
        (Binary::Add, false) => result.below(a),
        (Binary::Sub, false) => a.below(b),
        (Binary::Add, true) => ((a.high ^ result.high) & (b.high ^ result.high)).top_bit(),
        (Binary::Sub, true) => ((a.high ^ result.high) & (a.high ^ b.high)).top_bit(),
        _ => {
            let exact = Exact::new(a, signed).apply(BinOp::Mul, Exact::new(b, signed));
            let exceeds = exact.exceeds(IntTy { bits: 128, signed });
            // The redundant test spares solvers the multiplier in a widening multiplication.
            if signed { !(a.fits_signed_word() & b.fits_signed_word()) & exceeds } else { exceeds }
        }
    });
    result
}

/// Computes `/` or `%` on 128-bit integers, and emits the guards for division by zero and overflow.
/// In those two cases the result is unmodelled.
fn division<'c>(op: Binary, a: Pair<'c>, b: Pair<'c>, signed: bool) -> Pair<'c> {
    let circuit = a.low.circuit;
    let [least, minus_one] = [1 << 127, u128::MAX].map(|bits| Pair::constant(circuit, bits));
    let (by_zero, overflows) =
        (!b.any(), circuit.bit(signed) & b.equals(minus_one) & a.equals(least));
    circuit.guard(Fault::DivisionByZero, || by_zero);
    circuit.guard(Fault::DivisionOverflow, || overflows);
    let [x, y] = [a, b].map(|operand| Exact::new(operand, signed));
    let quotient = x.magnitude.quotient(y.magnitude).negated_if(x.negative ^ y.negative);
    let result = if op == Binary::Div { quotient } else { a.minus(quotient.times(b)) };
    result.undefined_if(by_zero | overflows, "undefined division")
}
