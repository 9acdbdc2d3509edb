// SPDX-License-Identifier: Apache-2.0
//! Conversions and operators: dispatch on the types of the operands.

use crate::{Emitter, Val};
use c_sema::types::{Type, common_arithmetic, int};
use c_syntax::ast::{Binary, Unary};
use cfa::BinOp;

use crate::arith::circuit::{Bit, WORD};
use crate::arith::elementwise::{
    complex_arithmetic, elements, value_of_elements, vector_arithmetic,
};
use crate::arith::integer::{int128_arithmetic, int128_shift, saturated};
use crate::arith::real::{convert_real, soft_arithmetic};

/// Builds the comparison `a op b` from `compare(x, y)`, which returns the conditions (`x < y`,
/// `x == y`).
pub(crate) fn relation<'c, T>(
    op: Binary,
    a: T,
    b: T,
    compare: impl Fn(T, T) -> (Bit<'c>, Bit<'c>),
) -> Bit<'c> {
    let (less, equal) =
        if matches!(op, Binary::Gt | Binary::Ge) { compare(b, a) } else { compare(a, b) };
    match op {
        Binary::Eq => equal,
        Binary::Ne => !equal,
        Binary::Lt | Binary::Gt => less,
        _ => less | equal,
    }
}

/// The `long double` with these 80 bits.
pub fn extended_constant(out: &mut impl Emitter, bits: u128) -> Val {
    let words = [bits, bits >> 64].map(|word| out.exprs().constant(WORD, (word as u64).into()));
    out.value_of_words(&words, &Type::long_double(out.machine()))
}

/// A conversion between scalar or vector types, of which one has several words.
pub fn convert(out: &mut impl Emitter, value: Val, to: &Type) -> Val {
    let from = value.ty();
    let converted = match (&from, to, value) {
        (.., Val::Opaque(_, why)) => Some(Val::Opaque(to.clone(), why)),
        (.., value) if from == *to => Some(value),
        (Type::Vector(..), _, value) | (_, Type::Vector(..), value) => out.reinterpret(value, to),
        (_, Type::Bool, value) => {
            let truth = out.condition(value);
            let truth = Val::Int(truth, Type::Int(out.exprs().ty(truth)));
            Some(out.convert(truth, to))
        }
        (_, Type::Complex(_), value) => {
            let elements = elements(out, value);
            Some(value_of_elements(out, elements, to))
        }
        (Type::Complex(_), _, value) => {
            let real = elements(out, value).swap_remove(0);
            Some(out.convert(real, to))
        }
        (Type::Pointer(_), _, value) | (_, Type::Pointer(_), value) => {
            let address = out.convert(value, &int(out.machine().pointer_bits, true));
            Some(out.convert(address, to))
        }
        (.., value) => (from.is_real() && to.is_real()).then(|| convert_real(out, value, to)),
    };
    converted.unwrap_or_else(|| {
        Val::Opaque(to.clone(), format!("conversion of a {}", from.describe()).into())
    })
}

/// A binary operator with a multiword operand, with its guards.
pub fn arithmetic(out: &mut impl Emitter, op: Binary, left: Val, right: Val) -> Val {
    let types = [left.ty(), right.ty()];
    let result = match common_arithmetic(&types[0], &types[1], out.machine()) {
        Some(Type::Int128 { .. }) if matches!(op, Binary::Shl | Binary::Shr) => {
            Some(int128_shift(out, op, left, right))
        }
        Some(Type::Int128 { signed }) => Some(int128_arithmetic(out, op, [left, right], signed)),
        Some(ty @ Type::Complex(_)) => complex_arithmetic(out, op, [left, right], &ty),
        Some(ty @ Type::Vector(..)) => vector_arithmetic(out, op, [left, right], &ty),
        Some(ty) => soft_arithmetic(out, op, [left, right], &ty),
        None => {
            let [left, right] = [left, right].map(|value| saturated(out, value));
            let is_offset = !(op.is_comparison() || left.is_multiword() || right.is_multiword());
            is_offset.then(|| out.arithmetic(op, left, right))
        }
    };
    result.unwrap_or_else(|| {
        let [left, right] = types.map(|ty| ty.describe());
        out.unsupported(format!("this operator on a {left} and a {right}"))
    })
}

/// `-value` for any arithmetic type.
pub(crate) fn negation(out: &mut impl Emitter, value: Val) -> Val {
    let ty = value.ty();
    if ty.elements().is_some() {
        let elements = elements(out, value);
        let negated = elements.into_iter().map(|element| negation(out, element)).collect();
        return value_of_elements(out, negated, &ty);
    }
    if !ty.is_float() {
        let zero = if value.is_bit_precise() { out.constant(0, ty) } else { out.int_constant(0) };
        return out.arithmetic(Binary::Sub, zero, value);
    }
    let mut words = out.words(value);
    let top = words.last_mut().expect("a value has words");
    let storage = out.exprs().ty(*top);
    let sign = out.exprs().constant(storage, 1 << (storage.bits - 1));
    *top = out.exprs().binary(BinOp::BitXor, *top, sign);
    out.value_of_words(&words, &ty)
}

/// Lowers the unary `+`, `-` or `~` on a multiword or bit-precise value. On a complex number, `~`
/// is the conjugate.
pub(crate) fn unary(out: &mut impl Emitter, op: Unary, value: Val) -> Val {
    match (op, value.ty()) {
        (Unary::Neg, _) => negation(out, value),
        (Unary::BitNot, ty @ Type::Complex(_)) => {
            let mut parts = elements(out, value);
            parts[1] = negation(out, parts[1].clone());
            value_of_elements(out, parts, &ty)
        }
        (Unary::BitNot, ty @ Type::BitInt(_)) => {
            let minus_one = out.int_constant(-1);
            let ones = out.convert(minus_one, &ty);
            out.arithmetic(Binary::BitXor, value, ones)
        }
        (Unary::BitNot, ty) => {
            let mut words = out.words(value);
            for word in &mut words {
                let storage = out.exprs().ty(*word);
                let ones = out.exprs().constant(storage, -1);
                *word = out.exprs().binary(BinOp::BitXor, *word, ones);
            }
            out.value_of_words(&words, &ty)
        }
        _ => value,
    }
}
