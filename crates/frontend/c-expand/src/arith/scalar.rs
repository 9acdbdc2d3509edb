// SPDX-License-Identifier: Apache-2.0
//! Operators on single words. `float` and `double` are the bits of IEEE 754 numbers, evaluated in the
//! format of their type (`FLT_EVAL_METHOD` is 0). Directed rounding is in `real`.

use crate::{Assumption, Emitter, Val};
use c_sema::types::{Type, common_promoted};
use c_syntax::ast::Binary;
use cfa::{BinOp, CmpOp, ExprId, Exprs, FloatTy, IntTy};

use crate::arith::real::{convert_real, float_operator, rounds_dynamically, soft_arithmetic};

/// The message of the unsupported edge for floating-point arithmetic on targets where
/// `FLT_EVAL_METHOD` is not 0.
const EXCESS_PRECISION: &str =
    "floating-point arithmetic with excess precision (x87); compile with -msse2 -mfpmath=sse";

/// An arithmetic, bit, shift or comparison operator on promoted integers, without its guards.
pub(crate) fn integer_operator(
    exprs: &mut Exprs,
    op: Binary,
    left: ExprId,
    right: ExprId,
) -> ExprId {
    let (left_ty, right_ty) = (exprs.ty(left), exprs.ty(right));
    if matches!(op, Binary::Shl | Binary::Shr) {
        let right = exprs.cast(right, left_ty);
        let op = if op == Binary::Shl { BinOp::Shl } else { BinOp::Shr };
        return exprs.binary(op, left, right);
    }
    let ty = common_promoted(left_ty, right_ty);
    let left = exprs.cast(left, ty);
    let right = exprs.cast(right, ty);
    let comparison = match op {
        Binary::Lt => Some((CmpOp::Lt, left, right)),
        Binary::Le => Some((CmpOp::Le, left, right)),
        Binary::Gt => Some((CmpOp::Lt, right, left)),
        Binary::Ge => Some((CmpOp::Le, right, left)),
        Binary::Eq => Some((CmpOp::Eq, left, right)),
        Binary::Ne => Some((CmpOp::Ne, left, right)),
        _ => None,
    };
    if let Some((op, left, right)) = comparison {
        return exprs.cmp(op, left, right);
    }
    let op = match op {
        Binary::Add => BinOp::Add,
        Binary::Sub => BinOp::Sub,
        Binary::Mul => BinOp::Mul,
        Binary::Div => BinOp::Div,
        Binary::Rem => BinOp::Rem,
        Binary::BitAnd => BinOp::BitAnd,
        Binary::BitOr => BinOp::BitOr,
        Binary::BitXor => BinOp::BitXor,
        _ => unreachable!("shifts, comparisons and logical operators are handled above"),
    };
    exprs.binary(op, left, right)
}

/// The format of the usual arithmetic conversions (C11 6.3.1.8), if an operand is `float` or
/// `double` and neither has extended precision.
pub(crate) fn common_format(left: &Val, right: &Val) -> Option<FloatTy> {
    let format = |value: &Val| match value {
        Val::Int(_, ty) => ty.format(),
        _ => None,
    };
    match (format(left), format(right)) {
        (Some(a), Some(b)) => Some(a.max(b)),
        (Some(a), None) if matches!(right, Val::Int(..)) => Some(a),
        (None, Some(b)) if matches!(left, Val::Int(..)) => Some(b),
        _ => None,
    }
}

/// Converts an arithmetic value to a floating-point format.
pub fn in_format(out: &mut impl Emitter, value: Val, to: FloatTy) -> ExprId {
    let (ty, expr) = (value.ty(), out.words(value)[0]);
    match ty.format() {
        Some(from) if from == to => expr,
        None | Some(FloatTy::F64) if ty.is_real() && rounds_dynamically(out, &[expr]) => {
            let to = Type::of_format(to, out.machine());
            let rounded = convert_real(out, Val::Int(expr, ty), &to);
            out.words(rounded)[0]
        }
        Some(from) => out.exprs().float_to_float(from, expr),
        None => out.exprs().float_from_int(to, expr),
    }
}

/// A floating-point operation or comparison; `None` for integer-only operators.
pub(crate) fn float_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    format: FloatTy,
    left: Val,
    right: Val,
) -> Option<Val> {
    if out.machine().excess_precision {
        out.unsupported(EXCESS_PRECISION.into());
    }
    let left = in_format(out, left, format);
    let right = in_format(out, right, format);
    if op == Binary::Mul && out.machine().fuses {
        out.rely_on(Assumption::NoFusion);
    }
    if !op.is_comparison() && rounds_dynamically(out, &[left, right]) {
        let ty = Type::of_format(format, out.machine());
        let operands = [left, right].map(|bits| Val::Int(bits, ty.clone()));
        return soft_arithmetic(out, op, operands, &ty);
    }
    if let Some(op) = float_operator(op) {
        let expr = out.exprs().float(op, format, left, right);
        return Some(Val::Int(expr, Type::of_format(format, out.machine())));
    }
    let expr = match op {
        Binary::Lt => out.exprs().float_cmp(CmpOp::Lt, format, left, right),
        Binary::Le => out.exprs().float_cmp(CmpOp::Le, format, left, right),
        Binary::Gt => out.exprs().float_cmp(CmpOp::Lt, format, right, left),
        Binary::Ge => out.exprs().float_cmp(CmpOp::Le, format, right, left),
        Binary::Eq => out.exprs().float_cmp(CmpOp::Eq, format, left, right),
        Binary::Ne => {
            let equal = out.exprs().float_cmp(CmpOp::Eq, format, left, right);
            out.exprs().not(equal)
        }
        _ => return None,
    };
    Some(out.int_value(expr))
}

/// Flips the sign bit, even of a NaN.
pub(crate) fn negated(out: &mut impl Emitter, expr: ExprId, format: FloatTy) -> ExprId {
    let sign = out.exprs().constant(format.bits(), 1 << (format.bits().bits - 1));
    out.exprs().binary(BinOp::BitXor, expr, sign)
}

/// 1 unless the value is positive or negative zero.
pub fn float_truth(out: &mut impl Emitter, expr: ExprId, format: FloatTy) -> ExprId {
    let zero = out.exprs().constant(format.bits(), 0);
    let equal = out.exprs().float_cmp(CmpOp::Eq, format, expr, zero);
    out.exprs().not(equal)
}

/// Converts a floating-point value to an integer type or `_Bool`.
pub(crate) fn float_as_integer(
    out: &mut impl Emitter,
    expr: ExprId,
    from: FloatTy,
    to: &Type,
    storage: IntTy,
) -> ExprId {
    if *to == Type::Bool {
        let truth = float_truth(out, expr, from);
        return out.exprs().cast(truth, storage);
    }
    out.exprs().float_to_int(from, expr, storage)
}
