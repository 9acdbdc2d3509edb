// SPDX-License-Identifier: Apache-2.0
//! The test of a formula in the sampled states, as in Daikon (Ernst, Cockrell, Griswold and Notkin, 2001).

use numeric::CmpOp;

use crate::formula::{Atom, Comparison, Formula, Monomial, Sum};
use crate::vocabulary::Vocabulary;

impl<T: Copy + Eq> Vocabulary<T> {
    pub(crate) fn sample_count(&self) -> usize {
        self.quantities.first().map_or(0, |quantity| quantity.samples.len())
    }

    /// Whether `formula` holds in some sample and fails in none. True if the samples say nothing about such a
    /// formula, or about one of its atoms.
    pub(crate) fn fits_samples(&self, formula: &Formula<T>) -> bool {
        if self.sample_count() == 0 {
            return true;
        }
        let Some(results) = self.truth_values(formula) else { return true };
        !results.is_empty() && results.into_iter().all(|holds| holds)
    }

    /// The truth value of `formula` in each sample that defines all its atoms.
    fn truth_values(&self, formula: &Formula<T>) -> Option<Vec<bool>> {
        match formula {
            Formula::Comparison(Comparison { left, op, right, ty }) => {
                let holds = |(left, right): (Option<i128>, Option<i128>)| {
                    let (left, right) = (ty.wrap(left?), ty.wrap(right?));
                    Some(match op {
                        CmpOp::Eq => left == right,
                        CmpOp::Ne => left != right,
                        CmpOp::Lt => left < right,
                        CmpOp::Le => left <= right,
                    })
                };
                let sides = std::iter::zip(self.values_of(left)?, self.values_of(right)?);
                Some(sides.filter_map(holds).collect())
            }
            Formula::Congruence { value, modulus, residue, .. } => {
                let values = self.values_of(value)?.into_iter().flatten();
                Some(values.map(|value| value.rem_euclid(*modulus) == *residue).collect())
            }
            _ => None,
        }
    }

    /// The value of `sum` in each sample; `None` if one of its atoms is no quantity.
    fn values_of(&self, sum: &Sum<T>) -> Option<Vec<Option<i128>>> {
        let mut totals = vec![Some(sum.constant); self.sample_count()];
        for (factor, monomial) in &sum.summands {
            for (total, value) in totals.iter_mut().zip(self.values_of_monomial(monomial)?) {
                *total = total.zip(value).map(|it| it.0.wrapping_add(factor.wrapping_mul(it.1)));
            }
        }
        Some(totals)
    }

    pub(crate) fn values_of_monomial(&self, monomial: &Monomial<T>) -> Option<Vec<Option<i128>>> {
        let samples = |atom: &Atom<T>| {
            self.quantities.iter().find(|it| it.atom == *atom).map(|it| &it.samples)
        };
        Some(match monomial {
            Monomial::Linear(x) => samples(x)?.clone(),
            Monomial::Product(x, y) => {
                let factors = std::iter::zip(samples(x)?, samples(y)?);
                factors.map(|(&x, &y)| x?.checked_mul(y?)).collect()
            }
        })
    }
}
