// SPDX-License-Identifier: Apache-2.0
//! Terms paired with their sampled values, and the equations that those values satisfy.
//!
//! Equations are the null space of the sample matrix (Sharma, Gupta, Hariharan, Aiken, Liang and
//! Nori, *A Data Driven Approach for Algebraic Loop Invariants*, 2013).

use std::iter::once;

use cfa::ids::VarId;
use cfa::ir::{CmpOp, IntTy};
use cfa_smt::Encoding;
use cpa_predicate::Manager;
use itertools::Itertools;
use numeric::gauss::{independent, small_null_space};
use smt::{BvBin, TermId, Terms};

use crate::terms::{apply, compare, equals, number, resize, variable};

/// Samples with a monomial of this magnitude are ignored, since they have probably wrapped around.
const LARGE: u128 = 1 << 40;

/// An integer quantity that candidate invariants can mention, such as a variable or an array
/// element: its SMT term and its value in each sampled state.
#[derive(Clone)]
pub(crate) struct Observable {
    pub(crate) term: TermId,
    pub(crate) ty: IntTy,
    /// The program variable, if the term is one.
    pub(crate) var: Option<VarId>,
    /// The value in each sample, where it is defined.
    pub(crate) values: Vec<Option<i128>>,
}

impl Observable {
    pub(crate) fn new(term: TermId, ty: IntTy, values: impl Iterator<Item = Option<i128>>) -> Self {
        Self { term, ty, var: None, values: values.collect() }
    }

    /// A program variable without samples.
    pub(crate) fn of_var(manager: &mut Manager, var: VarId) -> Self {
        let ty = manager.encoder.program().var(var).ty;
        Self { term: variable(manager, var), ty, var: Some(var), values: Vec::new() }
    }

    /// The values that are defined.
    pub(crate) fn known(&self) -> impl Iterator<Item = i128> {
        self.values.iter().flatten().copied()
    }

    /// Whether every sample defines a value.
    pub(crate) fn is_total(&self) -> bool {
        !self.values.contains(&None)
    }

    /// The pairs of values in the samples that define both.
    pub(crate) fn pairs(&self, other: &Self) -> Vec<(i128, i128)> {
        self.values.iter().zip(&other.values).filter_map(|(a, b)| a.zip(*b)).collect()
    }

    /// This quantity restricted to the samples with the given indices.
    pub(crate) fn select(&self, samples: impl Iterator<Item = usize>) -> Self {
        Self { values: samples.map(|at| self.values[at]).collect(), ..*self }
    }

    /// The term extended or truncated to `width` bits.
    pub(crate) fn resized(&self, terms: &mut Terms, width: u32) -> TermId {
        resize(terms, self.term, self.ty, width)
    }

    /// The comparison `self op constant`.
    pub(crate) fn compare(&self, manager: &mut Manager, op: CmpOp, constant: i128) -> TermId {
        let constant = manager.encoder.constant(&mut manager.terms, constant, self.ty);
        compare(manager, op, self.ty, self.term, constant)
    }

    /// The comparison `self >= bound`.
    pub(crate) fn at_least(&self, manager: &mut Manager, bound: i128) -> TermId {
        let bound = manager.encoder.constant(&mut manager.terms, bound, self.ty);
        compare(manager, CmpOp::Le, self.ty, bound, self.term)
    }

    /// The formula `self % modulus == residue`; meaningful for non-negative values, or if the
    /// modulus is a power of two.
    pub(crate) fn congruent(&self, manager: &mut Manager, modulus: i128, residue: i128) -> TermId {
        let rest = match manager.encoder.encoding() {
            Encoding::Integer => manager.terms.int_mod(self.term, modulus),
            Encoding::Bitvector => apply(&mut manager.terms, BvBin::Urem, self.term, modulus),
        };
        let residue = manager.encoder.constant(&mut manager.terms, residue, self.ty);
        manager.terms.eq(rest, residue)
    }

    /// The comparisons among `self op other` and `other op self` that hold in all samples, where
    /// `op` is `<` or `<=` on mathematical integers. Operands of different types require
    /// bit-vectors.
    pub(crate) fn orderings(&self, manager: &mut Manager, op: CmpOp, other: &Self) -> Vec<TermId> {
        let gap = i128::from(op == CmpOp::Lt);
        let mut found = Vec::new();
        for (a, b) in [(self, other), (other, self)] {
            if a.pairs(b).iter().all(|&(x, y)| x + gap <= y) {
                let (mut ty, mut sides) = (a.ty, [a.term, b.term]);
                if a.ty != b.ty {
                    ty = IntTy { bits: a.ty.bits.max(b.ty.bits) + 1, signed: true };
                    sides = [a, b].map(|side| side.resized(&mut manager.terms, ty.bits));
                }
                found.push(compare(manager, op, ty, sides[0], sides[1]));
            }
        }
        found
    }
}

/// A monomial in the equations that are fitted to samples: one quantity or a product. Each is a
/// column of the sample matrix.
#[derive(Clone, Copy)]
pub(crate) enum Feature<'a> {
    Linear(&'a Observable),
    Product(&'a Observable, &'a Observable),
}

impl Feature<'_> {
    fn value(&self, sample: usize) -> Option<i128> {
        let value = match self {
            Self::Linear(x) => x.values[sample]?,
            Self::Product(x, y) => x.values[sample]?.checked_mul(y.values[sample]?)?,
        };
        (value.unsigned_abs() < LARGE).then_some(value)
    }

    fn term(&self, terms: &mut Terms, width: u32) -> TermId {
        match self {
            Self::Linear(x) => x.resized(terms, width),
            Self::Product(x, y) => {
                let (x, y) = (x.resized(terms, width), y.resized(terms, width));
                terms.bv_bin(BvBin::Mul, x, y)
            }
        }
    }
}

/// One linear feature per quantity.
pub(crate) fn linear<'a>(atoms: impl IntoIterator<Item = &'a Observable>) -> Vec<Feature<'a>> {
    atoms.into_iter().map(Feature::Linear).collect()
}

/// All products of two of the first `count` quantities.
pub(crate) fn products<'a>(atoms: &[&'a Observable], count: usize) -> Vec<Feature<'a>> {
    let pairs = atoms.iter().take(count).combinations_with_replacement(2);
    pairs.map(|pair| Feature::Product(pair[0], pair[1])).collect()
}

/// The quantities that are not affine functions of their predecessors in the samples.
pub(crate) fn affine_basis<'a>(
    atoms: impl IntoIterator<Item = &'a Observable>,
) -> Vec<&'a Observable> {
    let atoms = Vec::from_iter(atoms);
    let mut columns = vec![vec![1; atoms.first().map_or(0, |atom| atom.values.len())]];
    columns.extend(atoms.iter().map(|atom| atom.values.iter().map(|x| x.unwrap_or(0)).collect()));
    independent(&columns).into_iter().skip(1).map(|at| atoms[at - 1]).collect()
}

/// A row `[1, features..]` for each of the first `samples` samples that defines all features.
pub(crate) fn sample_matrix(features: &[Feature], samples: usize) -> Vec<Vec<i128>> {
    let row = |at| once(Some(1)).chain(features.iter().map(|x| x.value(at))).collect();
    (0..samples).filter_map(row).collect()
}

/// The coefficients, constant first, of the equations that hold in all samples.
pub(crate) fn fit_equations(features: &[Feature], samples: usize) -> Vec<Vec<i128>> {
    let (rows, columns) = (sample_matrix(features, samples), features.len() + 1);
    // An underdetermined system has accidental solutions.
    if rows.len() < columns + 2 { Vec::new() } else { small_null_space(&rows, columns) }
}

/// The bit-vector `factors[0] + factors[1] * features[0] + ...`.
pub(crate) fn affine(
    terms: &mut Terms,
    features: &[Feature],
    factors: &[i128],
    width: u32,
) -> TermId {
    let mut sum = number(terms, factors[0], width);
    for (feature, &factor) in features.iter().zip(&factors[1..]).filter(|pair| *pair.1 != 0) {
        let value = feature.term(terms, width);
        let product = apply(terms, BvBin::Mul, value, factor);
        sum = terms.bv_bin(BvBin::Add, sum, product);
    }
    sum
}

/// The equation that sets an [`affine`] combination to zero.
pub(crate) fn equation(
    terms: &mut Terms,
    features: &[Feature],
    factors: &[i128],
    width: u32,
) -> TermId {
    let sum = affine(terms, features, factors, width);
    equals(terms, sum, 0)
}
