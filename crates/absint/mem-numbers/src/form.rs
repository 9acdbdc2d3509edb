// SPDX-License-Identifier: Apache-2.0
//! Short linear forms over the symbols of one state.

use std::fmt;
use std::hash::{Hash, Hasher};

use num_integer::{div_ceil, gcd};
use serde::{Deserialize, Serialize};

/// A name for an integer. It is an index into the table of one state, and means nothing in another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Symbol(pub u32);

impl Symbol {
    /// The position of the symbol in the symbol table of its state.
    #[inline]
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

const CAPACITY: usize = 4;
/// The greatest magnitude of a coefficient in a form. With symbols of at most 2^91, this limit and
/// that on constants keep every evaluation within `i128`.
pub const MAX_COEFFICIENT: i128 = 1 << 24;
const MAX_CONSTANT: i128 = 1 << 118;

/// A sum of up to four multiples of symbols, and a constant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Form {
    /// The symbols with their coefficients, in ascending order of the symbols, padded with zero
    /// coefficients.
    terms: [(Symbol, i32); CAPACITY],
    /// The summand that has no symbol.
    pub constant: i128,
}

impl Form {
    /// The number 0.
    pub const ZERO: Self = Self::constant(0);

    /// A form without symbols.
    #[inline]
    pub const fn constant(constant: i128) -> Self {
        Self { terms: [(Symbol(0), 0); CAPACITY], constant }
    }

    /// The form `1 * symbol`.
    #[inline]
    pub fn symbol(symbol: Symbol) -> Self {
        Self::term(symbol, 1)
    }

    /// The form `coefficient * symbol`.
    #[inline]
    pub fn term(symbol: Symbol, coefficient: i32) -> Self {
        let mut form = Self::ZERO;
        form.terms[0] = (symbol, coefficient);
        form
    }

    /// The symbols with their non-zero coefficients, in ascending order.
    #[inline]
    pub fn terms(&self) -> &[(Symbol, i32)] {
        let mut length = 0;
        while length < CAPACITY && self.terms[length].1 != 0 {
            length += 1;
        }
        &self.terms[..length]
    }

    /// The value, if the form has no symbols.
    #[inline]
    pub fn as_constant(&self) -> Option<i128> {
        (self.terms[0].1 == 0).then_some(self.constant)
    }

    /// The symbol and its coefficient, if there is exactly one.
    #[inline]
    pub fn as_term(&self) -> Option<(Symbol, i32)> {
        (self.terms[0].1 != 0 && self.terms[1].1 == 0).then_some(self.terms[0])
    }

    /// The symbol, if the form is nothing else.
    #[inline]
    pub fn as_symbol(&self) -> Option<Symbol> {
        match self.as_term() {
            Some((symbol, 1)) if self.constant == 0 => Some(symbol),
            _ => None,
        }
    }

    /// A Bloom filter of the symbols, each with the sign of its coefficient.
    #[inline]
    pub(crate) fn signature(&self) -> u64 {
        let mut bits = 0;
        for (symbol, coefficient) in self.terms {
            if coefficient == 0 {
                break;
            }
            bits |= 1 << (symbol.0 % 32 * 2 + u32::from(coefficient < 0));
        }
        bits
    }

    /// Whether the two differ by a constant.
    #[inline]
    pub fn has_same_terms(&self, other: &Self) -> bool {
        self.terms == other.terms
    }

    /// `self + factor * other`; `None` if that has too many terms or too large numbers.
    #[inline]
    pub fn plus(&self, factor: i128, other: &Self) -> Option<Self> {
        let product = match factor {
            1 => other.constant,
            -1 => -other.constant,
            _ => other.constant.checked_mul(factor)?,
        };
        let constant = self.constant.checked_add(product)?;
        if !(-MAX_CONSTANT..=MAX_CONSTANT).contains(&constant) {
            return None;
        }
        if other.terms[0].1 == 0 {
            return Some(Self { constant, ..*self });
        }
        self.with_terms_of(i32::try_from(factor).ok()?, other, constant)
    }

    /// The terms of `self + factor * other`, with the given `constant`.
    fn with_terms_of(&self, factor: i32, other: &Self, constant: i128) -> Option<Self> {
        match (factor, self.as_constant()) {
            (1, Some(_)) => return Some(Self { constant, ..*other }),
            (-1, Some(_)) => return Some(Self { constant, ..other.negated() }),
            (-1, None) if self.has_same_terms(other) => return Some(Self::constant(constant)),
            _ => {}
        }
        let factor = i64::from(factor);
        let (mut ours, mut theirs) = (self.terms(), other.terms());
        let (mut sum, mut length) = (Self::constant(constant), 0);
        loop {
            let symbol = match (ours.first(), theirs.first()) {
                (None, None) => return Some(sum),
                (Some(a), Some(b)) => a.0.min(b.0),
                (Some(only), None) | (None, Some(only)) => only.0,
            };
            let mut coefficient = 0;
            if let [(first, value), rest @ ..] = ours
                && *first == symbol
            {
                coefficient += i64::from(*value);
                ours = rest;
            }
            if let [(first, value), rest @ ..] = theirs
                && *first == symbol
            {
                coefficient += i64::from(*value) * factor;
                theirs = rest;
            }
            if coefficient != 0 {
                if length == CAPACITY || i128::from(coefficient.abs()) > MAX_COEFFICIENT {
                    return None;
                }
                sum.terms[length] = (symbol, coefficient as i32);
                length += 1;
            }
        }
    }

    /// `self - other`; `None` as for [`Self::plus`].
    #[inline]
    pub fn minus(&self, other: &Self) -> Option<Self> {
        self.plus(-1, other)
    }

    /// `factor * self`; `None` as for [`Self::plus`].
    #[inline]
    pub fn times(&self, factor: i128) -> Option<Self> {
        if factor == 1 { Some(*self) } else { Self::ZERO.plus(factor, self) }
    }

    /// `-self`.
    #[inline]
    pub fn negated(&self) -> Self {
        let [a, b, c, d] = self.terms;
        let terms = [(a.0, -a.1), (b.0, -b.1), (c.0, -c.1), (d.0, -d.1)];
        Self { terms, constant: -self.constant }
    }

    /// `self + by`.
    #[inline]
    pub fn shifted(&self, by: i128) -> Self {
        Self { constant: self.constant + by, ..*self }
    }

    /// The form without its constant.
    #[inline]
    pub fn linear(&self) -> Self {
        Self { constant: 0, ..*self }
    }

    /// The greatest common divisor of the coefficients; 0 for a constant.
    #[inline]
    pub fn content(&self) -> i128 {
        match self.terms[0].1 {
            0 => 0,
            1 | -1 => 1,
            _ => self.terms().iter().fold(0, |all, term| gcd(all, term.1)).into(),
        }
    }

    /// The quotient, if all numbers are multiples of the non-zero `divisor`.
    pub fn divided(&self, divisor: i128) -> Option<Self> {
        if divisor == 1 {
            return Some(*self);
        }
        if self.content() % divisor != 0 || self.constant % divisor != 0 {
            return None;
        }
        let terms = self.terms.map(|term| (term.0, (i128::from(term.1) / divisor) as i32));
        Some(Self { terms, constant: self.constant / divisor })
    }

    /// The form with coprime coefficients that is at most 0 exactly if this one is.
    pub fn normalised(&self) -> Self {
        match self.content() {
            0 | 1 => *self,
            content => {
                let linear = self.linear().divided(content).expect("the content divides");
                linear.shifted(div_ceil(self.constant, content))
            }
        }
    }

    /// Replaces each symbol by the form that `of` returns; `None` if `of` returns `None`, or if the
    /// result is too large.
    #[inline]
    pub fn substituted(&self, mut of: impl FnMut(Symbol) -> Option<Self>) -> Option<Self> {
        let mut sum = Self::constant(self.constant);
        for &(symbol, coefficient) in self.terms() {
            sum = sum.plus(coefficient.into(), &of(symbol)?)?;
        }
        Some(sum)
    }
}

impl Hash for Form {
    /// A hash that is tuned to the common case: most forms have at most one term and a small
    /// constant.
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let (symbol, coefficient) = self.terms[0];
        state.write_u64(u64::from(symbol.0) << 32 | u64::from(coefficient as u32));
        state.write_u64(self.constant as u64 ^ u64::from(self.terms[1].0.0) << 48);
    }
}

impl fmt::Debug for Form {
    #[inline]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (symbol, coefficient) in self.terms() {
            write!(f, "{coefficient:+}*s{} ", symbol.0)?;
        }
        write!(f, "{:+}", self.constant)
    }
}
