// SPDX-License-Identifier: Apache-2.0
//! Linear forms with an interval as constant term.

use numeric::{Affine, Integers, Interval};

/// The largest coefficient or factor. Products of two such numbers cannot overflow.
pub(crate) const MAX_COEFFICIENT: i128 = 1 << 32;

/// A linear combination of dimensions plus some element of an interval.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Linear {
    /// The linear combination of dimensions, with a constant term of zero.
    sum: Affine<usize, i128>,
    pub(crate) offset: Interval,
}

impl From<Interval> for Linear {
    fn from(offset: Interval) -> Self {
        Self { sum: Affine::constant(0), offset }
    }
}

impl Linear {
    /// A sum of terms. Dimensions must ascend; coefficients must be non-zero and at most 2^32 in
    /// magnitude.
    pub fn new(terms: Vec<(usize, i128)>) -> Self {
        Self { sum: Affine { terms, constant: 0 }, offset: Interval::constant(0) }
    }

    /// Adds an interval to the constant term.
    pub fn shifted(self, by: Interval) -> Self {
        Self { offset: self.offset + by, ..self }
    }

    pub(crate) fn terms(&self) -> &[(usize, i128)] {
        &self.sum.terms
    }

    pub(crate) fn as_constant(&self) -> Option<i128> {
        self.sum.as_constant().and(self.offset.as_constant())
    }

    /// `self + factor * other`.
    pub(crate) fn plus(&self, factor: i128, other: &Self) -> Self {
        let sum =
            self.sum.add_scaled(Integers, factor, &other.sum).expect("coefficients are small");
        Self { sum, offset: self.offset + other.offset * Interval::constant(factor) }
    }

    pub(crate) fn times(&self, factor: i128) -> Self {
        Self::new(Vec::new()).plus(factor, self)
    }

    /// The form without the term at `index`.
    pub(crate) fn without(&self, index: usize) -> Self {
        let mut rest = self.clone();
        rest.sum.terms.remove(index);
        rest
    }
}

/// The dense coefficients of `terms` over `dims` dimensions, followed by a constant.
pub(crate) fn dense(terms: &[(usize, i128)], dims: usize, constant: i128) -> Vec<i128> {
    let mut row = vec![0; dims + 1];
    terms.iter().for_each(|&(dim, coefficient)| row[dim] = coefficient);
    row[dims] = constant;
    row
}
