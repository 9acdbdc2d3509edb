// SPDX-License-Identifier: Apache-2.0
//! Linear forms over symbols, which stand for mathematical integers.

use std::fmt;

use num_integer::{div_ceil, gcd};

/// A name for an integer or for the object of a pointer. Later ones are greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub struct Symbol(u32);

impl Symbol {
    /// A sentinel that precedes all symbols. Used as `first_own`, it marks the entry of a function.
    pub(crate) const ORIGIN: Self = Self(0);
    pub(crate) const FIRST: Self = Self(1);
    /// The limit on symbols: a pass gives up once it has created this symbol.
    pub(crate) const LIMIT: Self = Self(1 << 30);
    /// A sentinel that follows all symbols.
    pub(crate) const MAX: Self = Self(u32::MAX);

    pub(crate) fn next(self) -> Self {
        Self(self.0 + 1)
    }

    /// A tagged version of this symbol that differs from all ordinary symbols, to keep the two
    /// sides of a join apart.
    pub(crate) fn primed(self) -> Self {
        Self(self.0 | 1 << 31)
    }

    /// The bit of this symbol in a [signature](Form::signature).
    pub(crate) fn bit(self) -> u64 {
        1 << (self.0 % 64)
    }
}

const CAPACITY: usize = 6;
const MAX_COEFFICIENT: i64 = 1 << 30;
const MAX_CONSTANT: u128 = 1 << 90;

/// A sum of a few multiples of symbols, and a constant. Its numbers are so small that it can be
/// evaluated on machine integers without overflow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Form {
    length: u8,
    /// The symbols with their coefficients, in ascending order of the symbols and padded with
    /// zeros.
    terms: [(Symbol, i32); CAPACITY],
    pub(crate) constant: i128,
}

impl Form {
    pub(crate) const ZERO: Self = Self::constant(0);

    pub(crate) const fn constant(value: i128) -> Self {
        Self { length: 0, terms: [(Symbol::ORIGIN, 0); CAPACITY], constant: value }
    }

    pub(crate) fn symbol(symbol: Symbol) -> Self {
        let mut form = Self::ZERO;
        form.push(symbol, 1);
        form
    }

    fn push(&mut self, symbol: Symbol, coefficient: i32) {
        self.terms[usize::from(self.length)] = (symbol, coefficient);
        self.length += 1;
    }

    pub(crate) fn as_constant(&self) -> Option<i128> {
        (self.length == 0).then_some(self.constant)
    }

    pub(crate) fn terms(&self) -> &[(Symbol, i32)] {
        &self.terms[..usize::from(self.length)]
    }

    pub(crate) fn symbols(&self) -> impl Iterator<Item = Symbol> + use<> {
        self.terms.into_iter().take(self.length.into()).map(|term| term.0)
    }

    /// A Bloom filter of the symbols.
    pub(crate) fn signature(&self) -> u64 {
        self.terms().iter().fold(0, |bits, term| bits | term.0.bit())
    }

    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        self.terms().last().is_none_or(|term| term.0 < first)
    }

    pub(crate) fn coefficient(&self, symbol: Symbol) -> i128 {
        self.terms().iter().find(|term| term.0 == symbol).map_or(0, |term| term.1.into())
    }

    /// `self + factor * other`, unless it has too many terms or too large numbers.
    pub(crate) fn plus(&self, factor: i128, other: &Self) -> Option<Self> {
        let product = match i32::try_from(factor) {
            Ok(factor) => other.constant * i128::from(factor),
            Err(_) => other.constant.checked_mul(factor)?,
        };
        let constant = self.constant.checked_add(product)?;
        if constant.unsigned_abs() > MAX_CONSTANT {
            return None;
        }
        if other.length == 0 {
            return Some(Self { constant, ..*self });
        }
        let factor = i64::from(i32::try_from(factor).ok()?);
        let (mut sum, mut ours, mut theirs) =
            (Self::constant(constant), self.terms(), other.terms());
        while !(ours.is_empty() && theirs.is_empty()) {
            let first = |terms: &[(Symbol, i32)]| terms.first().map_or(Symbol::MAX, |term| term.0);
            let (symbol, mut coefficient) = (first(ours).min(first(theirs)), 0);
            if first(ours) == symbol {
                coefficient += i64::from(ours[0].1);
                ours = &ours[1..];
            }
            if first(theirs) == symbol {
                coefficient += i64::from(theirs[0].1) * factor;
                theirs = &theirs[1..];
            }
            if coefficient != 0 {
                if coefficient.abs() > MAX_COEFFICIENT || usize::from(sum.length) == CAPACITY {
                    return None;
                }
                sum.push(symbol, coefficient as i32);
            }
        }
        Some(sum)
    }

    pub(crate) fn minus(&self, other: &Self) -> Option<Self> {
        self.plus(-1, other)
    }

    pub(crate) fn times(&self, factor: i128) -> Option<Self> {
        if factor == 1 { Some(*self) } else { Self::ZERO.plus(factor, self) }
    }

    pub(crate) fn negated(&self) -> Self {
        Self { terms: self.terms.map(|term| (term.0, -term.1)), constant: -self.constant, ..*self }
    }

    pub(crate) fn shifted(&self, by: i128) -> Self {
        Self { constant: self.constant + by, ..*self }
    }

    /// The form without its constant.
    pub(crate) fn linear(&self) -> Self {
        Self { constant: 0, ..*self }
    }

    /// The selected terms, without the constant.
    pub(crate) fn part(&self, keep: impl Fn(Symbol, i128) -> bool) -> Self {
        let mut part = Self::ZERO;
        for &(symbol, coefficient) in self.terms() {
            if keep(symbol, coefficient.into()) {
                part.push(symbol, coefficient);
            }
        }
        part
    }

    /// The form without the term of a symbol.
    pub(crate) fn without(&self, symbol: Symbol) -> Self {
        self.part(|other, _| other != symbol).shifted(self.constant)
    }

    /// The quotient, if all numbers are multiples of the non-zero `divisor`.
    pub(crate) fn divided(&self, divisor: i128) -> Option<Self> {
        if divisor == 1 {
            return Some(*self);
        }
        if self.content() % divisor != 0 || self.constant % divisor != 0 {
            return None;
        }
        let terms = self.terms.map(|term| (term.0, (i128::from(term.1) / divisor) as i32));
        Some(Self { terms, constant: self.constant / divisor, ..*self })
    }

    /// The greatest common divisor of the coefficients; 0 for a constant.
    pub(crate) fn content(&self) -> i128 {
        if self.terms().iter().any(|term| term.1.abs() == 1) {
            return 1;
        }
        self.terms().iter().fold(0, |all, term| gcd(all, term.1)).into()
    }

    /// The form with coprime coefficients that is at most 0 exactly if this one is.
    pub(crate) fn normalised(&self) -> Self {
        match self.content() {
            0 | 1 => *self,
            content => {
                let linear = self.linear().divided(content).expect("the content divides");
                linear.shifted(div_ceil(self.constant, content))
            }
        }
    }

    /// Replaces each symbol by its value; `None` if one has none or the result is too large.
    pub(crate) fn substituted(
        &self,
        mut value: impl FnMut(Symbol) -> Option<Self>,
    ) -> Option<Self> {
        let start = Self::constant(self.constant);
        self.terms().iter().try_fold(start, |sum, term| sum.plus(term.1.into(), &value(term.0)?))
    }
}

impl fmt::Debug for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for &(symbol, coefficient) in self.terms() {
            write!(f, "{coefficient:+}*s{} ", symbol.0)?;
        }
        write!(f, "{:+}", self.constant)
    }
}
