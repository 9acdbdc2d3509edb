// SPDX-License-Identifier: Apache-2.0
//! Equations that hold in all samples. They are the null space of the sample matrix (Sharma, Gupta, Hariharan,
//! Aiken, Liang and Nori, *A Data Driven Approach for Algebraic Loop Invariants*, 2013).

use std::iter::once;

use itertools::Itertools;
use numeric::gauss::{MAX_COEFFICIENT, independent, small_null_space};
use numeric::{CmpOp, IntTy};

use super::{Instances, Origin};
use crate::formula::{Comparison, Monomial, Sum};
use crate::vocabulary::{Quantity, Vocabulary};

/// The most quantities among which equations are fitted.
const MAX_FITTED: usize = 12;
/// The most quantities whose pairwise products may occur in equations.
const MAX_MULTIPLIED: usize = 5;
/// The most quantities that are tested for holding a fixed address.
const MAX_ADDRESSES: usize = 24;
/// The least number of different samples from which a definition is guessed.
const MIN_DEFINING_SAMPLES: usize = 4;
/// The greatest factor in an equation that few samples support.
const SMALL_FACTOR: i128 = 64;
/// Samples with a monomial of this magnitude are ignored, since they have probably wrapped around.
const LARGE: u128 = 1 << 40;

/// The `quantities` that are not affine functions of their predecessors in the samples, as monomials.
fn affine_basis<T: Copy>(quantities: &[&Quantity<T>]) -> Vec<Monomial<T>> {
    let ones = vec![1; quantities.first().map_or(0, |it| it.samples.len())];
    let values = |it: &&Quantity<T>| it.samples.iter().map(|value| value.unwrap_or(0)).collect();
    let columns = Vec::from_iter(once(ones).chain(quantities.iter().map(values)));
    let kept = independent(&columns).into_iter().skip(1);
    kept.map(|column| Monomial::Linear(quantities[column - 1].atom)).collect()
}

impl<T: Copy + Eq> Vocabulary<T> {
    /// The quantities that have a value in each sample.
    fn total(&self) -> impl Iterator<Item = &Quantity<T>> + Clone {
        self.quantities.iter().filter(|quantity| !quantity.samples.contains(&None))
    }

    /// Each width of a quantity, with the first quantities that are no wider. An equation holds modulo its width.
    fn by_width(&self) -> impl Iterator<Item = (u32, Vec<&Quantity<T>>)> {
        let widths = self.total().map(|quantity| quantity.atom.ty.bits).sorted().dedup();
        widths.map(|bits| {
            (bits, self.total().filter(|it| it.atom.ty.bits <= bits).take(MAX_FITTED).collect())
        })
    }

    /// A row `[1, monomials..]` for each sample in which all `monomials` have moderate values.
    fn sample_matrix(&self, monomials: &[Monomial<T>]) -> Vec<Vec<i128>> {
        let columns = monomials
            .iter()
            .map(|monomial| self.values_of_monomial(monomial).expect("its atoms are quantities"));
        let columns = Vec::from_iter(columns);
        let row = |sample: usize| {
            let values = columns.iter().map(|it| it[sample].filter(|it| it.unsigned_abs() < LARGE));
            once(Some(1)).chain(values).collect()
        };
        (0..self.sample_count()).filter_map(row).collect()
    }
}

/// The basis of the null space of `rows` that expresses each dependent column by independent columns before it. Such
/// equations have few summands, so one that is not inductive takes few others with it.
fn by_predecessors(mut rows: Vec<Vec<i128>>, columns: usize) -> Vec<Vec<i128>> {
    rows.iter_mut().for_each(|row| row.reverse());
    let mut basis = small_null_space(&rows, columns);
    basis.iter_mut().for_each(|factors| factors.reverse());
    basis.reverse();
    basis
}

/// The equation `factors[0] + factors[1] * monomials[0] + ... == 0` of `bits` bits.
fn equation<T: Copy>(monomials: &[Monomial<T>], factors: &[i128], bits: u32) -> Comparison<T> {
    let summands = factors[1..].iter().copied().zip(monomials.iter().copied());
    let summands = summands.filter(|&(factor, _)| factor != 0).collect();
    let sum = Sum { summands, constant: factors[0] };
    Comparison::new(sum, CmpOp::Eq, 0, IntTy { bits, signed: true })
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn linear_equations(&mut self) {
        // Addresses are too large to appear as coefficients.
        for quantity in self.vocabulary.total().take(MAX_ADDRESSES) {
            if let Ok(address) = quantity.values().all_equal_value()
                && address.abs() > MAX_COEFFICIENT
            {
                self.add(
                    Origin::Other,
                    Comparison::with_constant(quantity.atom, CmpOp::Eq, address),
                );
            }
        }
        for (bits, quantities) in self.vocabulary.by_width() {
            self.fit(&Vec::from_iter(quantities.iter().map(|it| Monomial::Linear(it.atom))), bits);
        }
    }

    pub(super) fn quadratic_equations(&mut self) {
        for (bits, quantities) in self.vocabulary.by_width() {
            let mut monomials = affine_basis(&quantities);
            let factors = monomials.iter().take(MAX_MULTIPLIED).copied();
            let products = factors.combinations_with_replacement(2).map(|pair| match pair[..] {
                [Monomial::Linear(x), Monomial::Linear(y)] => Monomial::Product(x, y),
                _ => unreachable!("a basis is linear"),
            });
            monomials.extend(Vec::from_iter(products));
            self.fit(&monomials, bits);
        }
    }

    fn fit(&mut self, monomials: &[Monomial<T>], bits: u32) {
        let (rows, columns) = (self.vocabulary.sample_matrix(monomials), monomials.len() + 1);
        // An underdetermined system has accidental solutions. Only the simple ones are worth a try.
        let is_determined = rows.len() >= columns + 2;
        let is_linear = monomials.iter().all(|it| matches!(it, Monomial::Linear(_)));
        if !is_determined && (!is_linear || rows.len() < 2) {
            return;
        }
        let solutions = if is_linear {
            by_predecessors(rows, columns)
        } else {
            small_null_space(&rows, columns)
        };
        for factors in solutions {
            if is_determined || factors[1..].iter().all(|factor| factor.abs() <= SMALL_FACTOR) {
                self.add(Origin::Other, equation(monomials, &factors, bits));
            }
        }
    }

    pub(super) fn definitions(&mut self) {
        let vocabulary = self.vocabulary;
        let others = Vec::from_iter(vocabulary.quantities.iter().filter(|it| !it.is_subject));
        for (id, subject) in vocabulary.subjects() {
            let mut monomials = affine_basis(&others);
            monomials.push(Monomial::Linear(subject.atom));
            let rows =
                vocabulary.sample_matrix(&monomials).into_iter().sorted().dedup().collect_vec();
            if rows.len() < MIN_DEFINING_SAMPLES.max(monomials.len() + 2) {
                continue;
            }
            for factors in small_null_space(&rows, monomials.len() + 1) {
                if factors[monomials.len()] != 0 {
                    let definition = equation(&monomials, &factors, subject.atom.ty.bits);
                    self.add(Origin::Quantity(id), definition);
                }
            }
        }
    }
}
