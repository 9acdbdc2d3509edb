// SPDX-License-Identifier: Apache-2.0
//! Linear forms over symbols, which stand for mathematical integers.

use std::collections::BTreeMap;

use num_integer::{div_ceil, div_floor, gcd};
use numeric::Interval;
use numeric::affine::Affine;
use numeric::ring::Integers;

/// A symbol. Later ones have greater numbers.
pub(crate) type Symbol = u32;

pub(crate) type Substitution = BTreeMap<Symbol, Linear>;

/// The greatest coefficient of a value.
pub(crate) const MAX_COEFFICIENT: i128 = 1 << 24;

/// A form whose numbers are so far from the limits of `i128` that sums cannot overflow.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Linear(Affine<Symbol, i128>);

impl Linear {
    pub(crate) fn constant(value: i128) -> Self {
        Self(Affine::constant(value))
    }

    pub(crate) fn symbol(symbol: Symbol) -> Self {
        Self(Affine::var(symbol))
    }

    pub(crate) fn as_constant(&self) -> Option<i128> {
        self.0.as_constant()
    }

    /// The constant term.
    pub(crate) fn offset(&self) -> i128 {
        self.0.constant
    }

    pub(crate) fn terms(&self) -> &[(Symbol, i128)] {
        &self.0.terms
    }

    pub(crate) fn symbols(&self) -> impl Iterator<Item = Symbol> {
        self.terms().iter().map(|term| term.0)
    }

    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        self.terms().last().is_none_or(|term| term.0 < first)
    }

    pub(crate) fn coefficient(&self, symbol: Symbol) -> i128 {
        self.0.coefficient(symbol)
    }

    /// `self + factor * other`, unless its numbers are too large.
    pub(crate) fn plus(&self, factor: i128, other: &Self) -> Option<Self> {
        let sum = self.0.add_scaled(Integers, factor, &other.0)?;
        let is_small = sum.constant.unsigned_abs() < 1 << 100
            && sum.terms.iter().all(|term| term.1.unsigned_abs() < 1 << 50);
        is_small.then_some(Self(sum))
    }

    pub(crate) fn times(&self, factor: i128) -> Option<Self> {
        Self::constant(0).plus(factor, self)
    }

    pub(crate) fn minus(&self, other: &Self) -> Self {
        Self(self.0.add_scaled(Integers, -1, &other.0).expect("the numbers are small"))
    }

    pub(crate) fn negated(&self) -> Self {
        Self::constant(0).minus(self)
    }

    pub(crate) fn shifted(&self, by: i128) -> Self {
        Self(Affine { constant: self.offset() + by, terms: self.0.terms.clone() })
    }

    /// The selected terms, without the constant.
    pub(crate) fn part(&self, keep: impl Fn(Symbol, i128) -> bool) -> Self {
        let terms = self.terms().iter().copied().filter(|term| keep(term.0, term.1)).collect();
        Self(Affine { terms, constant: 0 })
    }

    /// The quotient, if all numbers are multiples of the non-zero `divisor`.
    pub(crate) fn divided(&self, divisor: i128) -> Option<Self> {
        let exact = |value: i128| {
            if divisor == 1 { Some(value) } else { (value % divisor == 0).then(|| value / divisor) }
        };
        let terms = self.terms().iter().map(|term| Some((term.0, exact(term.1)?)));
        Some(Self(Affine { terms: terms.collect::<Option<_>>()?, constant: exact(self.offset())? }))
    }

    /// The greatest common divisor of the coefficients; 0 for a constant.
    pub(crate) fn content(&self) -> i128 {
        self.terms()
            .iter()
            .fold(0, |all, term| if all == 1 || term.1.abs() == 1 { 1 } else { gcd(all, term.1) })
    }

    /// The form `t` without constant whose coefficients are coprime, the last one positive, and the
    /// factor `k` with `self = k * t + offset`. `None` for a constant.
    pub(crate) fn template(&self) -> Option<(Self, i128)> {
        let factor = self.content() * self.terms().last()?.1.signum();
        Some((self.part(|_, _| true).divided(factor)?, factor))
    }

    /// Substitutes simultaneously.
    pub(crate) fn substituted(&self, by: &Substitution) -> Option<Self> {
        let kept = self.part(|symbol, _| !by.contains_key(&symbol)).shifted(self.offset());
        let mut replaced = self.terms().iter().filter_map(|term| Some((term.1, by.get(&term.0)?)));
        replaced.try_fold(kept, |sum, (factor, value)| sum.plus(factor, value))
    }
}

/// The integers whose product with the non-zero `factor` lies in `range`.
pub(crate) fn preimage(range: Interval, factor: i128) -> Interval {
    let (range, factor) = (if factor < 0 { -range } else { range }, factor.abs());
    let low = range.lower().map_or(range.low, |low| div_ceil(low, factor));
    Interval::new(low, range.upper().map_or(range.high, |high| div_floor(high, factor)))
}
