// SPDX-License-Identifier: Apache-2.0
//! Products of two variables as uninterpreted functions, of which only monotonicity is known.
//!
//! That suffices for `index * width < count * width`, which a SAT solver takes exponential time to
//! derive from the bits (Cimatti, Griggio, Irfan, Roveri and Sebastiani, *Incremental Linearization*,
//! 2018).

use std::collections::BTreeMap;

use itertools::Itertools;
use sat_circuit::{Answer, Circuit, Kind, Op, Solver, Word};

use super::terms::{Substitution, at_most, implies, subterms};

/// The most products with one factor that lemmas relate.
const MAX_PRODUCTS: usize = 16;

/// An over-approximation of formulas, with an input in place of each product.
pub(super) struct Abstraction {
    substitution: Substitution,
    /// The lemmas that no model has violated yet, and that the solver therefore lacks.
    lemmas: Vec<Word>,
}

impl Abstraction {
    /// The abstraction for the products in `formulas`; `None` if they have none.
    pub(super) fn of(circuit: &mut Circuit, formulas: impl Iterator<Item = Word>) -> Option<Self> {
        let mut cofactors = BTreeMap::<Word, Vec<Word>>::new();
        let mut inputs = Vec::new();
        for word in subterms(circuit, formulas, |_| true) {
            if let Kind::Apply(Op::Mul, a, b) = circuit.kind(word)
                && circuit.value(b).is_none()
            {
                cofactors.entry(a).or_default().push(b);
                cofactors.entry(b).or_default().push(a);
                // The executor numbers its inputs upwards from 1.
                let number = u32::MAX - inputs.len() as u32;
                inputs.push((word, circuit.input(number, circuit.width(word))));
            }
        }
        if inputs.is_empty() {
            return None;
        }
        let mut lemmas = Vec::new();
        for (factor, others) in cofactors {
            let zero = circuit.constant(0, circuit.width(factor));
            let others = others.into_iter().take(MAX_PRODUCTS).chain([zero]);
            for [a, b] in others.array_combinations() {
                lemmas.push(congruence(circuit, factor, a, b));
                lemmas.push(monotonicity(circuit, factor, a, b));
                lemmas.push(monotonicity(circuit, factor, b, a));
            }
        }
        let mut substitution = Substitution::of_words(inputs);
        lemmas.iter_mut().for_each(|lemma| *lemma = substitution.rewrite(circuit, *lemma));
        Some(Self { substitution, lemmas })
    }

    /// Whether all `bits` can hold; `None` if the abstraction has a model that is none of theirs. The
    /// `solver` must be the same in each call.
    pub(super) fn check(
        &mut self,
        circuit: &mut Circuit,
        solver: &mut Solver,
        bits: &[Word],
        conflicts: i32,
    ) -> Option<Answer> {
        let images =
            Vec::from_iter(bits.iter().map(|&bit| self.substitution.rewrite(circuit, bit)));
        loop {
            let mut answer = solver.check(circuit, &images, Some(conflicts));
            let Answer::Sat(model) = &mut answer else { return Some(answer) };
            if bits.iter().all(|&bit| model.value(circuit, bit) == 1) {
                return Some(answer);
            }
            let violated =
                self.lemmas.iter().position(|&lemma| model.value(circuit, lemma) == 0)?;
            // If the solver is stopped, so is the next query.
            _ = solver.assert(circuit, self.lemmas.remove(violated));
        }
    }
}

/// If `a == b`, then `a * k == b * k`.
fn congruence(circuit: &mut Circuit, k: Word, a: Word, b: Word) -> Word {
    let [left, right] = [a, b].map(|other| circuit.apply(Op::Mul, other, k));
    let premise = circuit.apply(Op::Eq, a, b);
    let conclusion = circuit.apply(Op::Eq, left, right);
    implies(circuit, premise, conclusion)
}

/// If `a < b`, and `b` and `k` have at most half of the bits, then `k <= b * k` and `a * k <= b * k - k`.
fn monotonicity(circuit: &mut Circuit, k: Word, a: Word, b: Word) -> Word {
    let limit = 1 << (circuit.width(k) / 2);
    let mut premise = circuit.apply(Op::Ult, a, b);
    for factor in [b, k] {
        let is_small = circuit.apply_constant(Op::Ult, factor, limit);
        premise = circuit.and(premise, is_small);
    }
    let [less, more] = [a, b].map(|other| circuit.apply(Op::Mul, other, k));
    let rest = circuit.apply(Op::Sub, more, k);
    let [has_one, fits] = [(k, more), (less, rest)].map(|(x, y)| at_most(circuit, x, y));
    let conclusion = circuit.and(has_one, fits);
    implies(circuit, premise, conclusion)
}
