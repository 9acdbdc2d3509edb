// SPDX-License-Identifier: Apache-2.0
//! Complex numbers (C17 6.3.1.6 to 6.3.1.8, G.5) and GCC's vectors, element by element.

use crate::{Emitter, Val};
use c_sema::types::{Type, int};
use c_syntax::ast::Binary;
use cfa::{CmpOp, HavocOrigin, UnOp};

use crate::arith::circuit::{WORD, circuit};
use crate::arith::operators::negation;

/// The elements of a complex number or vector; any other value is its only element.
pub(crate) fn elements(out: &mut impl Emitter, value: Val) -> Vec<Val> {
    let ty = value.ty();
    let Some((element, count)) = ty.elements() else { return vec![value] };
    let words = out.words(value);
    words
        .chunks(words.len() / count as usize)
        .map(|words| out.value_of_words(words, element))
        .collect()
}

/// Builds a complex number or vector of type `ty` from `values`, which are converted to the element
/// type. Missing elements are zero.
pub fn value_of_elements(out: &mut impl Emitter, mut values: Vec<Val>, ty: &Type) -> Val {
    let (element, count) = ty.elements().expect("a complex or vector type");
    values.resize(count as usize, out.int_constant(0));
    let mut words = Vec::new();
    for value in values {
        let value = out.convert(value, element);
        words.extend(out.words(value));
    }
    out.value_of_words(&words, ty)
}

/// Lowers a binary operator in the complex type `ty`; `None` if the operator is not supported. In
/// arithmetic, a real operand stays real and gets no zero imaginary part.
pub(crate) fn complex_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    operands: [Val; 2],
    ty: &Type,
) -> Option<Val> {
    use Binary::{Add, BitAnd, BitOr, Div, Eq, Mul, Ne, Sub};
    let (element, _) = ty.elements()?;
    let [left, right] = operands.map(|value| {
        let is_complex = value.ty().elements().is_some() || op.is_comparison();
        let value = out.convert(value, if is_complex { ty } else { element });
        elements(out, value)
    });
    let mut apply = |op, a: &Val, b: &Val| out.arithmetic(op, a.clone(), b.clone());
    let parts = match (op, &left[..], &right[..]) {
        (Eq | Ne, [a, b], [c, d]) => {
            let (real, imaginary) = (apply(op, a, c), apply(op, b, d));
            return Some(apply(if op == Eq { BitAnd } else { BitOr }, &real, &imaginary));
        }
        (Add | Sub, [a, b], [c, d]) => [apply(op, a, c), apply(op, b, d)],
        (Add | Sub, [a, b], [c]) | (Add, [a], [c, b]) => [apply(op, a, c), b.clone()],
        (Sub, [a], [c, d]) => [apply(op, a, c), negation(out, d.clone())],
        (Mul | Div, [a, b], [c]) | (Mul, [c], [a, b]) => [apply(op, a, c), apply(op, b, c)],
        (Mul, [a, b], [c, d]) => {
            let [ac, bd, ad, bc] = [(a, c), (b, d), (a, d), (b, c)].map(|(x, y)| apply(Mul, x, y));
            let parts = [apply(Sub, &ac, &bd), apply(Add, &ad, &bc)];
            // The run-time library may turn two NaNs into infinities (C17 G.5.1).
            let [x, y] = parts.each_ref().map(|part| apply(Ne, part, part));
            let recovers = apply(BitAnd, &x, &y);
            let recovers = out.condition(recovers);
            let product = value_of_elements(out, parts.into(), ty);
            let origin =
                HavocOrigin::Unmodelled { what: "complex product that is not finite".into() };
            let mut words = out.words(product);
            for word in &mut words {
                *word = out.havoc_if(recovers, *word, origin.clone());
            }
            return Some(out.value_of_words(&words, ty));
        }
        // The algorithm, and so the rounding error, differs between versions of libgcc.
        (Div, ..) if element.is_float() => {
            return Some(out.unmodelled("complex quotient", ty));
        }
        _ => return None,
    };
    Some(value_of_elements(out, parts.into(), ty))
}

/// Lowers a binary operator on vectors element by element; `None` if the type is not supported. A
/// scalar operand is broadcast, and a true comparison yields -1.
pub(crate) fn vector_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    operands: [Val; 2],
    ty: &Type,
) -> Option<Val> {
    let (element, count) = ty.elements()?;
    let bits = element.storage(out.machine())?.bits;
    let is_shift = matches!(op, Binary::Shl | Binary::Shr);
    let [left, right] = operands.map(|value| elements(out, value));
    let mut results = Vec::new();
    for (a, b) in left.iter().cycle().zip(right.iter().cycle()).take(count as usize) {
        let a = out.convert(a.clone(), element);
        let b = if is_shift { b.clone() } else { out.convert(b.clone(), element) };
        if is_shift && bits < 32 {
            // Unlike scalars, elements are not promoted.
            let count = out.promoted(b.clone());
            let count = out.exprs().cast(count, WORD);
            let most = out.exprs().constant(WORD, i128::from(bits) - 1);
            let invalid = out.exprs().cmp(CmpOp::Lt, most, count);
            out.when(invalid, |out| {
                out.unsupported("shift of a vector by a count that is out of range".into())
            });
        }
        // A promotion to `int` would let the product overflow.
        let wraps = op == Binary::Mul && *element == int(16, false);
        let a = if wraps { out.convert(a, &int(32, false)) } else { a };
        results.push(match out.arithmetic(op, a, b) {
            Val::Int(holds, ty) if op.is_comparison() => {
                Val::Int(out.exprs().unary(UnOp::Neg, holds), ty)
            }
            result => result,
        });
    }
    let mask = Type::Vector(int(bits, true).into(), count);
    Some(value_of_elements(out, results, if op.is_comparison() { &mask } else { ty }))
}

/// Lowers `__builtin_shuffle`: the last of `values` holds indices into the concatenation of the
/// other vectors. Returns `None` for unsupported operands.
pub fn shuffle(out: &mut impl Emitter, mut values: Vec<Val>) -> Option<Val> {
    let (mask, ty) = (values.pop()?, values.first()?.ty());
    let (element, count) = ty.elements()?;
    element.storage(out.machine())?;
    let sources: Vec<_> = values.into_iter().flat_map(|value| out.words(value)).collect();
    let mask = out.words(mask);
    let words: Vec<_> = circuit(out, |circuit| {
        let select = |index| {
            let index = circuit.input(index) & (sources.len() as u64 - 1);
            let chosen = (0u64..).zip(&sources).fold(circuit.word(0), |other, (at, source)| {
                index.equals(at).select(circuit.input(*source), other)
            });
            chosen.id
        };
        mask.into_iter().map(select).collect()
    });
    (words.len() as u64 == count).then(|| out.value_of_words(&words, &ty))
}
