// SPDX-License-Identifier: Apache-2.0
//! Guesses a model of a floating-point formula.
//!
//! Such a formula often has many models among numbers of moderate size. The processor tests a
//! thousand of them in less time than it takes to bit-blast one multiplication.

use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;
use smt::{Evaluator, Sort, SymId, TermId, Terms, Value};

use crate::instance::Values;

const MAX_GUESSES: usize = 1000;
/// The most evaluations of terms for all guesses together.
const MAX_WORK: usize = 50_000;

/// Values of all variables that satisfy the `formulas`, if one of a few guesses does.
pub(crate) fn guess_model(terms: &Terms, formulas: &[TermId]) -> Option<Values> {
    let (mut evaluator, mut random) = (Evaluator::new(terms, formulas), Pcg32::seed_from_u64(0));
    for _ in 0..MAX_GUESSES.min(MAX_WORK / terms.size_of_all(formulas)) {
        let mut values = Values::default();
        let results = evaluator.run(terms, &mut |symbol, index| {
            let value = values.entry((symbol, index));
            value.or_insert_with(|| guess(terms, symbol, &mut random)).clone()
        })?;
        if results.iter().all(|result| *result == Value::Bool(true)) {
            return Some(values);
        }
    }
    None
}

/// Sorts do not tell floats from integers, so a word may get either.
fn guess(terms: &Terms, symbol: SymId, random: &mut Pcg32) -> Value {
    let number = random.random_range(-1.0..1.0) * f64::from(1 << random.random_range(0..6));
    let is_float = random.random_ratio(3, 4);
    match terms.symbol_sort(symbol) {
        Sort::Bv(32) if is_float => Value::Bv { width: 32, bits: (number as f32).to_bits().into() },
        Sort::Bv(64) if is_float => Value::Bv { width: 64, bits: number.to_bits().into() },
        Sort::Bv(width) => Value::Bv { width, bits: random.random_range(0..2) },
        Sort::Bool => Value::Bool(random.random()),
        Sort::Array { .. } | Sort::Int => terms.default_value(symbol),
    }
}
