// SPDX-License-Identifier: Apache-2.0
//! The `__builtin_*_overflow` family, which stores a wrapped result and returns whether it
//! overflowed. The `_p` forms store nothing and take the type from their third argument.

use c_expand::Val;
use c_sema::types::Type;
use c_syntax::ast::Expr;
use cfa::{BinOp, CmpOp, ExprId, IntTy, MachineModel};

use crate::caller::or_unsupported;
use crate::{Call, Caller};

const LONG: IntTy = IntTy { bits: 64, signed: true };

/// The operator of a builtin, and its parameter type unless it is type-generic.
fn known(name: &str, machine: MachineModel) -> Option<(BinOp, Option<IntTy>)> {
    let stem = name.strip_prefix("__builtin_")?.strip_suffix("_overflow")?;
    let operator = |name: &str| match name {
        "add" => Some(BinOp::Add),
        "sub" => Some(BinOp::Sub),
        "mul" => Some(BinOp::Mul),
        _ => None,
    };
    if let Some(op) = operator(stem) {
        return Some((op, None));
    }
    let bits = match stem.get(4..)? {
        "" => machine.int_bits,
        "l" => machine.long_bits,
        "ll" => 64,
        _ => return None,
    };
    let signed = match stem.as_bytes()[0] {
        b's' => true,
        b'u' => false,
        _ => return None,
    };
    Some((operator(stem.get(1..4)?)?, Some(IntTy { bits, signed })))
}

/// Expands a call of an overflow builtin; `None` for other functions.
pub(crate) fn overflow(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let name = call.name;
    let predicate = name.strip_suffix("_p");
    let (op, of) = known(predicate.unwrap_or(name), out.machine())?;
    let params: Vec<Type> = of.map(|ty| vec![Type::Int(ty), Type::Int(ty)]).unwrap_or_default();
    let values = out.values(&params);
    out.call_site(name);
    let overflows = <[Val; 3]>::try_from(values).ok().and_then(|[left, right, third]| {
        if predicate.is_some() {
            let ty = precision(out, call, &third)?;
            return Some(overflowing(out, op, [left, right], ty)?.1);
        }
        let Val::Int(address, Type::Pointer(ty)) = third else { return None };
        let (value, overflows) =
            overflowing(out, op, [left, right], ty.integer().filter(|_| *ty != Type::Bool)?)?;
        let overflows = out.saved(overflows);
        out.write(address, &ty, value);
        Some(overflows)
    });
    let result = overflows
        .map(|overflows| out.convert(Val::Int(overflows, Type::Int(IntTy::INT)), &Type::Bool));
    Some(or_unsupported(out, name, result))
}

/// Expands `__builtin_addc` or `__builtin_subc` of any width; `None` for other functions.
pub(crate) fn with_carry(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let (op, suffix) = match call.name.split_at_checked("__builtin_addc".len())? {
        ("__builtin_addc", suffix) => (BinOp::Add, suffix),
        ("__builtin_subc", suffix) => (BinOp::Sub, suffix),
        _ => return None,
    };
    let bits = match suffix {
        "b" => 8,
        "s" => 16,
        "" => out.machine().int_bits,
        "l" => out.machine().long_bits,
        "ll" => 64,
        _ => return None,
    };
    let word = IntTy { bits, signed: false };
    let ty = Type::Int(word);
    let values = out.values(&[ty.clone(), ty.clone(), ty.clone()]);
    out.call_site(call.name);
    let result = <[Val; 4]>::try_from(values).ok().and_then(|[left, right, carry, target]| {
        let Val::Int(address, Type::Pointer(_)) = target else { return None };
        let (partial, first) = overflowing(out, op, [left, right], word)?;
        let (result, second) = overflowing(out, op, [partial, carry], word)?;
        let (result, carry) = (out.scalar(result, &ty), out.exprs().or(first, second));
        let result = out.saved(result);
        out.write(address, &ty, Val::Int(carry, Type::Int(IntTy::INT)));
        Some(Val::Int(result, ty))
    });
    Some(or_unsupported(out, call.name, result))
}

/// The unpromoted type of the third argument; a bit-field counts with its width.
fn precision(out: &mut impl Caller, call: &Call<'_>, value: &Val) -> Option<IntTy> {
    let at = call.args[2];
    if !matches!(call.ast.expr(at), Expr::Member { .. }) {
        return value.ty().integer();
    }
    let ty = out.type_of(at).integer()?;
    Some(IntTy { bits: out.bit_width(at).unwrap_or(ty.bits), ..ty })
}

/// A value that converts to the wrapped result, and whether the exact one is outside of `ty`.
fn overflowing(
    out: &mut impl Caller,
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
            let overflows = c_arith::overflows(out.exprs(), op, a, b);
            return Some((value, out.exprs().truth(overflows)));
        }
        if widest <= 32 {
            let (value, overflows) = by_wider_type(out, op, *left, *right, ty);
            return Some((Val::Int(value, Type::Int(ty)), overflows));
        }
    }
    Some(c_arith::exact_arithmetic(out, op, operands, ty))
}

/// Operands of at most 32 bits: 64 bits hold the exact result.
fn by_wider_type(
    out: &mut impl Caller,
    op: BinOp,
    left: ExprId,
    right: ExprId,
    ty: IntTy,
) -> (ExprId, ExprId) {
    let signed = op != BinOp::Mul || out.exprs().ty(left).signed || out.exprs().ty(right).signed;
    let wide = IntTy { signed, ..LONG };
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

fn is_negative(out: &mut impl Caller, value: ExprId) -> ExprId {
    let ty = out.exprs().ty(value);
    let zero = out.exprs().constant(ty, 0);
    out.exprs().cmp(CmpOp::Lt, value, zero)
}
