// SPDX-License-Identifier: Apache-2.0
//! Literals, conversions and operators for values of any type: selects the code for their types.

use crate::{Emitter, Val};
use c_sema::literals::Number;
use c_sema::types::Type;
use c_syntax::ast::{Binary, Unary};
use cfa::{IntTy, UnOp};

use crate::arith::pointers::{opaque_result, pointer_arithmetic};

/// Lowers a binary operator if an operand [is typeless](Val::is_typeless): emits an unsupported
/// edge and returns an unknown result. Returns `None` if both types are known.
pub fn typeless_operator(out: &mut impl Emitter, op: Binary, operands: &[Val; 2]) -> Option<Val> {
    let typeless = operands.iter().find(|operand| operand.is_typeless())?.clone();
    let truth = conversion(out, typeless.clone(), &Type::Bool);
    let int = Type::int(out.machine());
    Some(if op.is_comparison() { conversion(out, truth, &int) } else { typeless })
}

/// Conversion as if by assignment or cast.
pub fn conversion(out: &mut impl Emitter, value: Val, to: &Type) -> Val {
    let machine = out.machine();
    if value.is_typeless() && (to.storage(machine).is_some() || to.is_multiword()) {
        // This makes the use unsupported.
        out.integer(value);
        return out.unmodelled("a value of an unknown type", to);
    }
    if let Type::BitInt(exact) = *to {
        return crate::arith::convert_to_bit_precise(out, value, exact);
    }
    match (to, value.standard(machine)) {
        (Type::Void, _) => Val::Void,
        (Type::VaList, value @ Val::Int(_, Type::VaList)) => value,
        (Type::VaList, _) | (_, Val::Int(_, Type::VaList)) => {
            out.unsupported("conversion of a variable argument list".into());
            out.arbitrary(to)
        }
        (Type::Record(_), Val::Aggregate(place, ty)) if ty == *to => Val::Aggregate(place, ty),
        (_, value)
            if to.is_multiword() || (value.is_multiword() && to.storage(machine).is_some()) =>
        {
            crate::arith::convert(out, value, to)
        }
        (Type::Float(..), value @ Val::Int(..)) if to.format().is_some() => {
            let format = to.format().expect("checked by the guard");
            Val::Int(crate::arith::in_format(out, value, format), to.clone())
        }
        (Type::Bool | Type::Int(_), value) => {
            let (expr, from) = out.integer(value);
            let storage = to.storage(machine).expect("an integer type");
            if let Some(format) = from.format() {
                if *to != Type::Bool {
                    crate::arith::check_truncation(out, expr, format, storage);
                }
                return Val::Int(
                    crate::arith::float_as_integer(out, expr, format, to, storage),
                    to.clone(),
                );
            }
            let expr = match from {
                Type::Pointer(_) if *to != Type::Bool => out.exposed(expr),
                _ => expr,
            };
            let expr = match from {
                // gcc sign-extends pointers to wider integers, whatever their signedness.
                Type::Pointer(_) if storage.bits > machine.pointer_bits => {
                    out.exprs().cast(expr, IntTy { bits: machine.pointer_bits, signed: true })
                }
                _ => expr,
            };
            let expr = if *to == Type::Bool && from != Type::Bool {
                let truth = out.exprs().truth(expr);
                out.exprs().cast(truth, storage)
            } else {
                out.exprs().cast(expr, storage)
            };
            Val::Int(expr, to.clone())
        }
        // A signed integer is sign-extended first, as gcc does.
        (Type::Pointer(_), Val::Int(expr, _)) => {
            Val::Int(out.exprs().cast(expr, machine.size_type()), to.clone())
        }
        (_, Val::Opaque(_, why)) => Val::Opaque(to.clone(), why),
        _ => Val::opaque(to.clone()),
    }
}

/// The value of a numeric literal.
pub fn numeric_literal(out: &mut impl Emitter, number: Number) -> Val {
    let machine = out.machine();
    match number {
        Number::Int(value, ty) => out.constant(value, Type::Int(ty)),
        Number::BitPrecise(_, Type::Unknown(what)) => out.unsupported(what.into()),
        Number::BitPrecise(value, ty) => out.constant(value, ty),
        Number::Float(bits, ty) if ty.is_multiword() => {
            crate::arith::extended_constant(out, bits.cast_unsigned())
        }
        Number::Float(bits, ty) => out.constant(bits, ty),
        Number::Imaginary(number) => {
            let parts = vec![out.constant(0, Type::int(machine)), numeric_literal(out, *number)];
            let ty = Type::Complex(parts[1].ty().into());
            crate::arith::value_of_elements(out, parts, &ty)
        }
    }
}

/// `+`, `-` or `~` on a value of any type.
pub fn unary_arithmetic(out: &mut impl Emitter, op: Unary, value: Val) -> Val {
    if value.is_multiword() || value.is_bit_precise() {
        return crate::arith::unary(out, op, value);
    }
    if let Val::Opaque(ty, why) = &value
        && ty.is_float()
        && op != Unary::BitNot
    {
        return Val::Opaque(ty.clone(), why.clone());
    }
    if let Val::Int(expr, ty) = &value
        && let Some(format) = ty.format()
        && op != Unary::BitNot
    {
        let expr = if op == Unary::Neg { crate::arith::negated(out, *expr, format) } else { *expr };
        return Val::Int(out.bounded(expr), ty.clone());
    }
    let expr = out.promoted(value);
    let expr = match op {
        Unary::Neg => {
            crate::arith::check_negation(out, expr);
            out.exprs().unary(UnOp::Neg, expr)
        }
        Unary::BitNot => out.exprs().unary(UnOp::BitNot, expr),
        _ => expr,
    };
    let expr = out.bounded(expr);
    Val::Int(expr, Type::Int(out.exprs().ty(expr)))
}

/// An arithmetic, bit, shift or comparison operator on values of one word, without its checks.
pub fn scalar_operator(out: &mut impl Emitter, op: Binary, left: Val, right: Val) -> Val {
    let comparison = op.is_comparison();
    let [left, right] = if comparison && (left.is_pointer_like() || right.is_pointer_like()) {
        // An integer is converted to the type of the pointer, as gcc does.
        let ty = out.machine().size_type();
        [left, right].map(|operand| {
            let (operand, _) = out.integer(operand);
            out.exprs().cast(operand, ty)
        })
    } else {
        let (left, right) = match pointer_arithmetic(out, op, left, right) {
            Ok(value) => return value,
            Err(operands) => operands,
        };
        if let Some(value) = opaque_result(op, &left, &right) {
            return value;
        }
        if let Some(format) = crate::arith::common_format(&left, &right) {
            return match crate::arith::float_arithmetic(out, op, format, left, right) {
                Some(Val::Int(value, ty)) => Val::Int(out.bounded(value), ty),
                Some(value) => value,
                None => out.unsupported("floating-point value in place of an integer".into()),
            };
        }
        [left, right].map(|operand| out.promoted(operand))
    };
    let result = crate::arith::integer_operator(out.exprs(), op, left, right);
    let result = out.bounded(result);
    if comparison {
        out.int_value(result)
    } else {
        Val::Int(result, Type::Int(out.exprs().ty(result)))
    }
}
