// SPDX-License-Identifier: Apache-2.0
//! Words as affine forms over other words, regardless of widths and overflows.
//!
//! A form only guesses at the value of its word. It serves to choose instances of quantifiers.

use itertools::Itertools;
use numeric::{Affine, Integers};
use sat_circuit::{Circuit, Kind, Op, Word};

/// The maximum depth of operations to which a word is decomposed into a linear form.
const MAX_DEPTH: u32 = 12;

pub(crate) type Form = Affine<Word, i128>;

pub(crate) fn form_of(circuit: &Circuit, word: Word) -> Form {
    form_within(circuit, word, MAX_DEPTH)
}

fn signed_value(circuit: &Circuit, word: Word) -> Option<i128> {
    let unused = 64 - circuit.width(word);
    Some(((circuit.value(word)? << unused) as i64 >> unused).into())
}

fn form_within(circuit: &Circuit, word: Word, depth: u32) -> Form {
    if let Some(value) = signed_value(circuit, word) {
        return Form::constant(value);
    }
    let of = |part| form_within(circuit, part, depth - 1);
    let decomposed = match circuit.kind(word) {
        _ if depth == 0 => None,
        Kind::Apply(Op::Add, a, b) => of(a).add_scaled(Integers, 1, &of(b)),
        Kind::Apply(Op::Sub, a, b) => of(a).add_scaled(Integers, -1, &of(b)),
        Kind::Apply(Op::Mul, a, b) => {
            signed_value(circuit, b).and_then(|factor| of(a).scale(Integers, factor))
        }
        // An offset that is rounded down to the start of a cell.
        Kind::Apply(Op::And, a, b) if matches!(signed_value(circuit, b), Some(-2 | -4 | -8)) => {
            Some(of(a))
        }
        Kind::Extend(inner, _) if circuit.width(inner) >= 32 => Some(of(inner)),
        Kind::Extend(inner, false) => Some(Form::var(inner)),
        Kind::Extract(whole, 0) if circuit.width(word) >= 32 => Some(of(whole)),
        _ => None,
    };
    decomposed.unwrap_or_else(|| Form::var(word))
}

/// Divides `form` by the magnitude of `divisor`, rounding down, and negates the quotient if
/// `divisor` is negative. The result has `width` bits.
pub(crate) fn quotient(circuit: &mut Circuit, form: &Form, divisor: i128, width: u32) -> Word {
    let (magnitude, sign) = (divisor.saturating_abs(), divisor.signum());
    let mut sum = circuit.constant(0, width);
    if form.terms.iter().any(|(_, factor)| factor % magnitude != 0) {
        let whole = quotient(circuit, form, 1, width);
        let part = circuit.apply_constant(Op::Udiv, whole, magnitude as u64);
        return circuit.apply(if sign < 0 { Op::Sub } else { Op::Add }, sum, part);
    }
    // A product with a negative factor would be a large circuit, so such terms are subtracted.
    let terms = form.terms.iter().map(|&(atom, factor)| (atom, factor.wrapping_div(divisor)));
    for (atom, factor) in terms.sorted_by_key(|&(_, factor)| factor < 0) {
        let atom = circuit.resize(atom, width, false);
        let term = circuit.apply_constant(Op::Mul, atom, factor.unsigned_abs() as u64);
        sum = circuit.apply(if factor < 0 { Op::Sub } else { Op::Add }, sum, term);
    }
    let constant = form.constant.div_euclid(magnitude).wrapping_mul(sign);
    circuit.apply_constant(Op::Add, sum, constant as u64)
}
