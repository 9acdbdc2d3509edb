// SPDX-License-Identifier: Apache-2.0
//! The `__builtin_*_overflow` family, which stores a wrapped result and returns whether it
//! overflowed. The `_p` forms store nothing and take the type from their third argument.

use c_expand::Val;
use c_expand::arith::overflowing;
use c_sema::types::Type;
use c_syntax::ast::Expr;
use cfa::{BinOp, Fault, IntTy, MachineModel};

use crate::caller::or_unsupported;
use crate::members::check_element;
use crate::{Call, Caller};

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
        check_element(out, call.args[2], address, &ty, Fault::OutOfBoundsWrite);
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

/// The range against which `__builtin_*_overflow_p` tests: the unpromoted type of its third
/// argument `value`. A bit-field counts with its width.
fn precision(out: &mut impl Caller, call: &Call<'_>, value: &Val) -> Option<IntTy> {
    let at = call.args[2];
    if !matches!(call.ast.expr(at), Expr::Member { .. }) {
        return value.ty().integer();
    }
    let ty = out.type_of(at).integer()?;
    Some(IntTy { bits: out.bit_width(at).unwrap_or(ty.bits), ..ty })
}
