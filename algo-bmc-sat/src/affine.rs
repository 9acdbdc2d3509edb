// SPDX-License-Identifier: Apache-2.0
//! Words as sums of multiples of other words, regardless of widths and overflows.
//!
//! A form only guesses at the value of its word. It serves to choose instances of quantifiers.

use std::collections::BTreeMap;

use itertools::Itertools;
use smt_sat::{Circuit, Kind, Op, Word};

/// How deep a word is decomposed.
const MAX_DEPTH: u32 = 12;

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Linear {
    /// The factor of each atom, which is not zero.
    pub(crate) terms: BTreeMap<Word, i64>,
    pub(crate) constant: i64,
}

fn signed_value(circuit: &Circuit, word: Word) -> Option<i64> {
    let unused = 64 - circuit.width(word);
    Some((circuit.value(word)? << unused) as i64 >> unused)
}

impl Linear {
    pub(crate) fn of(circuit: &Circuit, word: Word) -> Self {
        let mut form = Self::default();
        form.add_word(circuit, word, 1, MAX_DEPTH);
        form
    }

    fn add_word(&mut self, circuit: &Circuit, word: Word, factor: i64, depth: u32) {
        if let Some(value) = signed_value(circuit, word) {
            self.constant = self.constant.wrapping_add(value.wrapping_mul(factor));
            return;
        }
        let Some(depth) = depth.checked_sub(1) else { return self.add_atom(word, factor) };
        match circuit.kind(word) {
            Kind::Apply(op @ (Op::Add | Op::Sub), a, b) => {
                self.add_word(circuit, a, factor, depth);
                let factor = if op == Op::Sub { factor.wrapping_neg() } else { factor };
                self.add_word(circuit, b, factor, depth);
            }
            Kind::Apply(Op::Mul, a, b) if let Some(scale) = signed_value(circuit, b) => {
                self.add_word(circuit, a, factor.wrapping_mul(scale), depth);
            }
            // An offset that is rounded down to the start of a cell.
            Kind::Apply(Op::And, a, b)
                if matches!(signed_value(circuit, b), Some(-2 | -4 | -8)) =>
            {
                self.add_word(circuit, a, factor, depth);
            }
            Kind::Extend(inner, _) if circuit.width(inner) >= 32 => {
                self.add_word(circuit, inner, factor, depth);
            }
            Kind::Extend(inner, false) => self.add_atom(inner, factor),
            Kind::Extract(whole, 0) if circuit.width(word) >= 32 => {
                self.add_word(circuit, whole, factor, depth);
            }
            _ => self.add_atom(word, factor),
        }
    }

    fn add_atom(&mut self, atom: Word, factor: i64) {
        let sum = self.terms.remove(&atom).unwrap_or(0).wrapping_add(factor);
        if sum != 0 {
            self.terms.insert(atom, sum);
        }
    }

    pub(crate) fn minus(&self, other: &Self) -> Self {
        let mut difference = self.clone();
        for (&atom, factor) in &other.terms {
            difference.add_atom(atom, factor.wrapping_neg());
        }
        difference.constant = self.constant.wrapping_sub(other.constant);
        difference
    }

    /// The quotient by the magnitude of a number, rounded down and with the sign of that number, as a
    /// word of a width.
    pub(crate) fn quotient(&self, circuit: &mut Circuit, divisor: i64, width: u32) -> Word {
        let (magnitude, sign) = (divisor.saturating_abs(), divisor.signum());
        let mut sum = circuit.constant(0, width);
        if self.terms.values().any(|factor| factor % magnitude != 0) {
            let whole = self.quotient(circuit, 1, width);
            let part = circuit.apply_constant(Op::Udiv, whole, magnitude as u64);
            return circuit.apply(if sign < 0 { Op::Sub } else { Op::Add }, sum, part);
        }
        // A product with a negative factor would be a large circuit, so such terms are subtracted.
        let terms = self.terms.iter().map(|(&atom, factor)| (atom, factor.wrapping_div(divisor)));
        for (atom, factor) in terms.sorted_by_key(|&(_, factor)| factor < 0) {
            let atom = circuit.resize(atom, width, false);
            let term = circuit.apply_constant(Op::Mul, atom, factor.unsigned_abs());
            sum = circuit.apply(if factor < 0 { Op::Sub } else { Op::Add }, sum, term);
        }
        let constant = self.constant.div_euclid(magnitude).wrapping_mul(sign);
        circuit.apply_constant(Op::Add, sum, constant as u64)
    }
}
