// SPDX-License-Identifier: Apache-2.0
//! Polynomial normal form of bit-vector equations.
//!
//! Both sides are read as polynomials modulo `2^width` whose indeterminates are the non-arithmetic
//! subterms. A constant difference decides the equation; otherwise equations whose differences
//! agree up to an odd factor share one atom. Polynomial identities thus need no solver, for which
//! 64-bit multipliers are intractable.
//!
//! Equations beyond a size or degree limit are not normalised, and even contents are not divided
//! out.

use numeric::Modular;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::ids::TermId;
use super::node::{BvBin, BvUn, Term};
use super::semantics::{inverse_odd, mask, signed_max};
use super::store::Terms;

/// Maximum number of monomials.
const MAX_MONOMIALS: usize = 60;
/// Maximum degree.
const MAX_DEGREE: usize = 8;

/// A sorted product of indeterminates, repeated for powers.
pub type Monomial = Vec<TermId>;

/// A polynomial over terms, modulo a power of two.
pub type Polynomial = numeric::Polynomial<TermId, u128>;

/// `a + factor * b`; `None` if it is too large.
pub fn plus(width: u32, a: &Polynomial, factor: u128, b: &Polynomial) -> Option<Polynomial> {
    a.add_scaled(Modular(width), factor, b).filter(|sum| sum.len() <= MAX_MONOMIALS)
}

/// The product of two polynomials; `None` if it is too large.
pub fn times(width: u32, a: &Polynomial, b: &Polynomial) -> Option<Polynomial> {
    if a.len() * b.len() > MAX_MONOMIALS * MAX_MONOMIALS / 4 || a.degree() + b.degree() > MAX_DEGREE
    {
        return None;
    }
    a.mul(Modular(width), b).filter(|product| product.len() <= MAX_MONOMIALS)
}

/// `a - b`; `None` if the result is too large.
pub fn minus(width: u32, a: &Polynomial, b: &Polynomial) -> Option<Polynomial> {
    plus(width, a, u128::MAX, b)
}

impl Terms {
    /// Whether a term is a sum, difference, product, negation or complement.
    pub fn is_arithmetic(&self, t: TermId) -> bool {
        matches!(
            *self.get(t),
            Term::BvBin(BvBin::Add | BvBin::Sub | BvBin::Mul, ..)
                | Term::BvUn(BvUn::Neg | BvUn::Not, _)
        )
    }

    /// A bit-vector term as a polynomial over its non-arithmetic subterms.
    pub fn polynomial(&mut self, root: TermId) -> Arc<Polynomial> {
        let order = self.post_order(&[root], |t| {
            self.polynomials.contains_key(&t) || !(self.is_arithmetic(t) || self.as_bv(t).is_some())
        });

        for t in order {
            // An oversized subterm becomes an indeterminate.
            let polynomial = self.expand(self.width(t), t).unwrap_or_else(|| Polynomial::var(t));
            self.polynomials.insert(t, Arc::new(polynomial));
        }
        self.known_polynomial(root)
    }

    fn known_polynomial(&self, t: TermId) -> Arc<Polynomial> {
        self.polynomials.get(&t).cloned().unwrap_or_else(|| Arc::new(Polynomial::var(t)))
    }

    fn expand(&self, width: u32, t: TermId) -> Option<Polynomial> {
        let (of, minus_one) = (|x| self.known_polynomial(x), mask(width));
        match *self.get(t) {
            Term::Bv { bits, .. } => Some(Polynomial::constant(bits)),
            Term::BvUn(BvUn::Neg, x) => minus(width, &Polynomial::default(), &of(x)),
            Term::BvUn(BvUn::Not, x) => minus(width, &Polynomial::constant(minus_one), &of(x)),
            Term::BvBin(BvBin::Add, x, y) => plus(width, &of(x), 1, &of(y)),
            Term::BvBin(BvBin::Sub, x, y) => minus(width, &of(x), &of(y)),
            Term::BvBin(BvBin::Mul, x, y) => times(width, &of(x), &of(y)),
            _ => None,
        }
    }

    /// `a - b`; `None` if that is too large.
    pub fn polynomial_difference(&mut self, a: TermId, b: TermId) -> Option<Polynomial> {
        minus(self.width(a), &self.polynomial(a), &self.polynomial(b))
    }

    /// The formula `polynomial = 0`.
    pub fn is_zero(&mut self, width: u32, polynomial: &Polynomial) -> TermId {
        let sum = self.polynomial_term(width, polynomial);
        let zero = self.bv(width, 0);
        self.eq(sum, zero)
    }

    /// `a = b` in normal form; `None` if structural rewriting should handle it.
    pub(super) fn polynomial_eq(&mut self, a: TermId, b: TermId) -> Option<TermId> {
        if !self.is_arithmetic(a) && !self.is_arithmetic(b) {
            return None;
        }
        let width = self.width(a);
        let ones = mask(width);
        let difference = self.polynomial_difference(a, b)?;
        let constant = difference.coefficient(&[]);
        let twos =
            difference.iter().filter(|(m, _)| !m.is_empty()).map(|(_, c)| c.trailing_zeros()).min();
        let Some(twos) = twos else { return Some(self.bool(constant == 0)) };
        if constant & mask(twos) != 0 {
            return Some(TermId::FALSE);
        }
        let leading = self.leading(width, &difference, twos);
        // The odd part of the leading coefficient is divided out. Where the content is even, this
        // is ambiguous only by multiples that change no coefficient.
        let odd = difference[&leading.monomial] >> twos;
        let inverse = inverse_odd(width, odd);
        let (mut left, mut right) = (BTreeMap::new(), BTreeMap::new());
        for (monomial, c) in difference.iter() {
            let c = c.wrapping_mul(inverse) & ones;
            let positive = *monomial == leading.monomial
                || (!leading.alone
                    && !monomial.is_empty()
                    && (c <= signed_max(width) || c == c.wrapping_neg() & ones));
            if positive {
                left.insert(monomial.clone(), c);
            } else {
                right.insert(monomial.clone(), c.wrapping_neg() & ones);
            }
        }
        let (left, right) =
            (self.polynomial_term(width, &left), self.polynomial_term(width, &right));
        if (left, right) == (a, b) || (left, right) == (b, a) {
            return None;
        }
        if self.is_arithmetic(left) || self.is_arithmetic(right) {
            let equation = if left == right { TermId::TRUE } else { self.ordered_eq(left, right) };
            let linear = |p: &Polynomial| p.keys().all(|monomial| monomial.len() <= 1);
            // Older terms cannot contain the equation, which keeps the translation acyclic.
            if a.max(b) < equation && [a, b].into_iter().all(|side| linear(&self.polynomial(side)))
            {
                self.written.entry(equation).or_insert((a, b));
            }
            return Some(equation);
        }
        self.nested(|terms| terms.eq(left, right))
    }

    /// The sides of an equation of sums before normalisation, such as `a + k = a + m` for `k = m`.
    /// They tend to share more with the rest of a formula, and never contain the equation itself.
    pub fn sides_as_written(&self, equation: TermId) -> Option<(TermId, TermId)> {
        let Term::Eq(a, b) = *self.get(equation) else { return None };
        let (a, b) = self.written.get(&equation).copied().unwrap_or((a, b));
        (self.is_arithmetic(a) || self.is_arithmetic(b)).then_some((a, b))
    }

    /// An unsimplified equation with ordered operands.
    pub(super) fn ordered_eq(&mut self, a: TermId, b: TermId) -> TermId {
        match (self.as_bv(a), self.as_bv(b)) {
            (Some(x), Some(y)) => self.bool(x == y),
            (Some(_), None) => self.intern(Term::Eq(b, a)),
            (None, Some(_)) => self.intern(Term::Eq(a, b)),
            (None, None) => self.intern(Term::Eq(a.min(b), a.max(b))),
        }
    }

    /// Selects the monomial by which the equation `difference = 0` is normalised, preferably a
    /// variable for which it can be solved. Only coefficients with exactly `twos` trailing zero
    /// bits are considered.
    fn leading(&self, width: u32, difference: &Polynomial, twos: u32) -> Leading {
        let candidates =
            || difference.iter().filter(|(m, c)| !m.is_empty() && c.trailing_zeros() == twos);
        let isolated = candidates().filter(|(m, _)| {
            twos == 0
                && m.len() == 1
                && difference.keys().filter(|other| other.contains(&m[0])).count() == 1
        });
        // Prefer small coefficients: `x = 3k + 1` over `k = (x - 1) / 3`. The weight is invariant
        // under scaling.
        let few = isolated.clone().count() <= MAX_COMPARED;
        let weight = |c: u128| {
            let inverse = inverse_odd(width, c);
            let sizes = difference.values().map(|other| {
                let scaled = other.wrapping_mul(inverse) & mask(width);
                scaled.min(scaled.wrapping_neg() & mask(width))
            });
            if few { sizes.max() } else { None }
        };
        let is_var = |m: &Monomial| self.as_var(m[0]).is_some();
        if let Some((monomial, _)) = isolated.min_by_key(|&(m, &c)| (!is_var(m), weight(c), m[0])) {
            return Leading { monomial: monomial.clone(), alone: true };
        }
        let (monomial, _) = candidates()
            .min_by_key(|(m, _)| (m.len(), (*m).clone()))
            .expect("some monomial has the least number of factors two");
        Leading { monomial: monomial.clone(), alone: false }
    }

    /// The term of a polynomial.
    pub fn polynomial_term(&mut self, width: u32, polynomial: &BTreeMap<Monomial, u128>) -> TermId {
        let mut sum = self.bv(width, 0);
        for (monomial, &c) in polynomial {
            let mut product = self.bv(width, 1);
            for &part in monomial {
                product = self.bv_bin(BvBin::Mul, product, part);
            }
            let c = self.bv(width, c);
            let product = self.bv_bin(BvBin::Mul, product, c);
            sum = self.bv_bin(BvBin::Add, sum, product);
        }
        sum
    }
}

/// The maximum number of variables whose resulting coefficients are compared when choosing the one
/// for which to solve an equation.
const MAX_COMPARED: usize = 8;

struct Leading {
    monomial: Monomial,
    /// The equation is solved for this monomial.
    alone: bool,
}
