// SPDX-License-Identifier: Apache-2.0
//! The operators without an instruction of their own, which are mostly those of floating-point numbers.
//!
//! C leaves open the bits of a NaN and the result of a conversion that is out of range. Both are those of
//! x86-64 here. Where the compiler may choose, an operator has no result, and the execution ends.

use cfa::{Expr, ExprId, ExprKind, Exprs, FloatOp, FloatTy, IntTy, floats};

use crate::interpreter::number;

/// Who performs an invalid operation, such as `0.0 / 0.0`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evaluator {
    /// The compiler, as in a static initialiser.
    Compiler,
    Processor,
    /// The processor, unless the operands are constants.
    Either,
}

/// Applies the top-level operator of the expression `id` to the operand values in `registers`;
/// `None` if the result depends on the compiler.
pub(crate) fn apply(
    exprs: &Exprs,
    id: ExprId,
    registers: [u64; 2],
    evaluator: Evaluator,
) -> Option<u64> {
    let mut operands = [0; 2];
    for (position, operand) in exprs.operands(id).enumerate() {
        operands[position] = number(registers[position], exprs.ty(operand));
    }
    let expr @ Expr { kind, ty } = exprs.get(id);
    let result = cfa::eval::apply(expr, operands).ok().map(|value| value as u64);
    // A compiler that folds constants need not get the result of the processor.
    let may_be_folded = || exprs.operands(id).all(|operand| exprs.as_const(operand).is_some());
    let [left, right] = registers;
    match *kind {
        ExprKind::FloatToInt(format, _) if result.is_none() && !may_be_folded() => {
            convert_out_of_range(format, left, *ty)
        }
        ExprKind::FloatToFloat(format, _) if is_nan(format, left) => {
            Some(convert_nan(format, left))
        }
        ExprKind::FloatFn(_, format, _) if is_nan(format, left) => Some(left | quiet_nan(format)),
        ExprKind::FloatFn(_, format, _) if is_nan(format, result?) => Some(default_nan(format)),
        ExprKind::Float(operator, format, ..) if is_nan(format, result?) => {
            let is_commutative = matches!(operator, FloatOp::Add | FloatOp::Mul);
            let is_negative_constant = |(operand, bits): (ExprId, u64)| {
                exprs.as_const(operand).is_some() && format.decode(bits.into()).is_sign_negative()
            };
            // gcc moves the sign of a constant even without optimisation, as in `x * -1.0`.
            if evaluator != Evaluator::Compiler
                && operator != FloatOp::Add
                && exprs.operands(id).zip(registers).any(is_negative_constant)
            {
                return None;
            }
            match (is_nan(format, left), is_nan(format, right)) {
                // The processor takes its first operand, but the compiler may swap the two.
                (true, true) if is_commutative && left != right => None,
                (true, _) => Some(left | quiet_nan(format)),
                (false, true) => Some(right | quiet_nan(format)),
                (false, false) if evaluator == Evaluator::Compiler => Some(quiet_nan(format)),
                (false, false) if evaluator == Evaluator::Either && may_be_folded() => None,
                (false, false) => Some(default_nan(format)),
            }
        }
        _ => result,
    }
}

fn is_nan(format: FloatTy, bits: u64) -> bool {
    format.decode(bits.into()).is_nan()
}

/// The positive quiet NaN without a payload.
fn quiet_nan(format: FloatTy) -> u64 {
    match format {
        FloatTy::F32 => 0x7fc0_0000,
        FloatTy::F64 => 0x7ff8_0000_0000_0000,
    }
}

/// The processor's result for an invalid operation such as 0.0 / 0.0. The sign bit is set.
fn default_nan(format: FloatTy) -> u64 {
    quiet_nan(format) | 1 << (format.bits().bits - 1)
}

/// A NaN in the other format, with the same sign and the same leading bits of the payload.
fn convert_nan(from: FloatTy, bits: u64) -> u64 {
    const EXTRA_DIGITS: u32 = f64::MANTISSA_DIGITS - f32::MANTISSA_DIGITS;
    let payload = bits & !default_nan(from);
    let (sign, payload) = match from {
        FloatTy::F32 => (bits >> 31 << 63, payload << EXTRA_DIGITS),
        FloatTy::F64 => (bits >> 63 << 31, payload >> EXTRA_DIGITS),
    };
    sign | quiet_nan(from.other()) | payload
}

/// The result of converting an out-of-range floating-point number to the type `to`. The processor
/// converts only to signed integers of 32 or 64 bits, and gives the least value if the number does
/// not fit. Compilers take the low bits of that result for the other types.
fn convert_out_of_range(from: FloatTy, bits: u64, to: IntTy) -> Option<u64> {
    let register_bits = match (to.bits, to.signed) {
        (8 | 16, _) | (32, true) => 32,
        (32, false) | (64, true) => 64,
        (64, false) if from.decode(bits.into()) < 0.0 => 64,
        _ => return None,
    };
    let register = IntTy { bits: register_bits, signed: true };
    let value = floats::to_int(from, bits.into(), register).unwrap_or(register.min());
    Some(to.wrap(value) as u64)
}
