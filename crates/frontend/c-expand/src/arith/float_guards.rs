// SPDX-License-Identifier: Apache-2.0
//! Optional guards of floating-point results that IEEE 754 defines: infinities and NaNs.
//!
//! Only the operation that first produces such a value is reported, not those that pass it on.

use crate::{Emitter, Val};
use c_sema::types::Type;
use c_syntax::ast::Binary;
use cfa::{ExprId, Fault, FloatTy, Operands};

/// Emits guards that fail if a real floating `result` is infinite although no operand is, or is NaN
/// although no operand is.
pub fn check_float_result(out: &mut impl Emitter, operands: &[Val], result: &Val) {
    if is_floating(result) {
        check_new(out, Fault::FloatOverflow, is_infinite, operands, result);
        check_new(out, Fault::NotANumber, is_nan, operands, result);
    }
}

/// Emits a guard that fails if converting the finite `value` to the floating type `to` overflows to
/// infinity.
pub(crate) fn check_float_conversion(out: &mut impl Emitter, value: &Val, to: &Type) {
    let may_overflow = match (value.ty(), to.format()) {
        (Type::Int128 { .. }, Some(FloatTy::F32)) => true,
        (from, Some(to)) => is_floating(value) && from.format().is_none_or(|from| from > to),
        (_, None) => false,
    };
    if may_overflow && out.is_checked(Fault::FloatOverflow) {
        let result = out.convert(value.clone(), to);
        check_new(out, Fault::FloatOverflow, is_infinite, std::slice::from_ref(value), &result);
    }
}

fn is_floating(value: &Val) -> bool {
    !matches!(value, Val::Opaque(..)) && value.ty().is_real() && value.ty().is_float()
}

/// Emits a guard for `fault` that fails if `test`, such as "is NaN", holds for `result` but for
/// none of the floating `operands`.
fn check_new<E: Emitter>(
    out: &mut E,
    fault: Fault,
    test: fn(&mut E, &Val) -> ExprId,
    operands: &[Val],
    result: &Val,
) {
    if !out.is_checked(fault) {
        return;
    }
    let mut cond = test(out, result);
    for operand in operands.iter().filter(|operand| is_floating(operand)) {
        let is_old = test(out, operand);
        let is_new = out.exprs().not(is_old);
        cond = out.exprs().and(cond, is_new);
    }
    out.guard(fault, cond, Operands::None);
}

fn is_nan(out: &mut impl Emitter, value: &Val) -> ExprId {
    let differs = out.arithmetic(Binary::Ne, value.clone(), value.clone());
    out.condition(differs)
}

fn is_infinite(out: &mut impl Emitter, value: &Val) -> ExprId {
    let format = value.ty().format().unwrap_or(FloatTy::F64);
    let ty = Type::of_format(format, out.machine());
    let [above, below] = [f64::INFINITY, f64::NEG_INFINITY].map(|limit| {
        let limit = out.constant(format.encode(limit), ty.clone());
        let equal = out.arithmetic(Binary::Eq, value.clone(), limit);
        out.condition(equal)
    });
    out.exprs().or(above, below)
}
