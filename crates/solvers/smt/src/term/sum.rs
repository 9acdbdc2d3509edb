// SPDX-License-Identifier: Apache-2.0
//! Linear normal form of bit-vector sums.
//!
//! Summands are ordered by id, positive before negative, with the constant last:
//! `((x + 3 * y) - z) + 5`. Sums that are equal modulo associativity, commutativity and collection
//! of like terms are thus identical. Products are not expanded, which would duplicate multipliers;
//! `polynomial` does that for equations.

use super::ids::TermId;
use super::ite_lifting::LeafOp;
use super::node::{BvBin, BvUn, Term};
use super::semantics::{mask, signed_max};
use super::store::Terms;
use numeric::{Affine, Modular};

/// Number of monomials up to which sums are merged.
const MAX_MONOMIALS: usize = 60;

/// A linear form modulo a power of two.
pub(super) type Sum = Affine<TermId, u128>;

/// `a + factor * b`.
fn plus(width: u32, a: &Sum, factor: u128, b: &Sum) -> Sum {
    a.add_scaled(Modular(width), factor, b).expect("modular arithmetic is total")
}

/// The absolute value of a coefficient, and whether it is negative.
fn magnitude(width: u32, c: u128) -> (u128, bool) {
    let negated = c.wrapping_neg() & mask(width);
    if c > signed_max(width) && negated < c { (negated, true) } else { (c, false) }
}

impl Terms {
    /// `a + factor * b`.
    pub(super) fn bv_plus(&mut self, a: TermId, factor: u128, b: TermId) -> TermId {
        let (width, left, right) = (self.width(a), self.sum_of(a), self.sum_of(b));
        let sum = plus(width, &left, factor, &right);
        if sum.terms.len() <= MAX_MONOMIALS {
            return self.sum_term(width, sum);
        }
        if factor != 1 && factor == mask(width) {
            return self.intern(Term::BvBin(BvBin::Sub, a, b));
        }
        let b = self.multiple(width, b, factor);
        self.intern(Term::BvBin(BvBin::Add, a.min(b), a.max(b)))
    }

    /// `a - b`.
    pub(super) fn difference(&self, a: TermId, b: TermId) -> Sum {
        plus(self.width(a), &self.sum_of(a), u128::MAX, &self.sum_of(b))
    }

    /// `factor * a`. The factor is not distributed over a sum, unless it is -1.
    pub(super) fn bv_scaled(&mut self, a: TermId, factor: u128) -> TermId {
        let width = self.width(a);
        let ones = mask(width);
        let mut sum = self.sum_of(a);
        let constant = sum.constant.wrapping_mul(factor) & ones;
        if sum.terms.len() > 1 && factor != ones {
            sum.constant = 0;
            let base = self.sum_term(width, sum);
            let terms = vec![(base, factor)];
            return self.sum_term(width, Sum { terms, constant });
        }
        self.sum_term(width, plus(width, &Sum::constant(0), factor, &sum))
    }

    /// The linear form of a term. An oversized sum is treated as a single variable.
    pub(super) fn sum_of(&self, t: TermId) -> Sum {
        let width = self.width(t);
        let mut sum = Sum::constant(0);
        let mut rest = t;
        loop {
            let (next, part, factor) = match *self.get(rest) {
                Term::BvBin(BvBin::Add, x, y) => (Some(x), y, 1u128),
                Term::BvBin(BvBin::Sub, x, y) => (Some(x), y, u128::MAX),
                Term::BvUn(BvUn::Neg, x) => (None, x, u128::MAX),
                _ => (None, rest, 1),
            };
            match *self.get(part) {
                Term::Bv { bits, .. } => {
                    sum.constant = sum.constant.wrapping_add(factor.wrapping_mul(bits))
                }
                Term::BvUn(BvUn::Neg, x) => {
                    sum.terms.push((x, factor.wrapping_neg() & mask(width)))
                }
                Term::BvBin(BvBin::Mul, x, k) => match self.as_bv(k) {
                    Some(k) => sum.terms.push((x, factor.wrapping_mul(k) & mask(width))),
                    None => sum.terms.push((part, factor & mask(width))),
                },
                _ => sum.terms.push((part, factor & mask(width))),
            }
            match next {
                Some(next) => rest = next,
                None => break,
            }
            if sum.terms.len() > MAX_MONOMIALS {
                return Sum::var(t);
            }
        }
        sum.constant &= mask(width);
        sum.terms.sort_unstable();
        // Oversized sums may repeat a variable.
        sum.terms.dedup_by(|later, earlier| {
            let same = later.0 == earlier.0;
            if same {
                earlier.1 = earlier.1.wrapping_add(later.1) & mask(width);
            }
            same
        });
        sum.terms.retain(|&(_, c)| c != 0);
        sum
    }

    /// Bits `hi..=lo` of a sum, for `lo > 0`. Summands divisible by `2^lo` move out of the extract:
    /// the cell index of `p + 4 * i + 8` is that of `p` plus `i + 2`.
    pub(super) fn extract_of_sum(&mut self, hi: u32, lo: u32, t: TermId) -> TermId {
        let mut rest = self.sum_of(t);
        let width = hi - lo + 1;
        let mut moved = self.bv(width, 0);
        let is_divisible = |c: u128| c.trailing_zeros() >= lo;
        let divisible: Vec<(TermId, u128)> =
            rest.terms.iter().copied().filter(|&(_, c)| is_divisible(c)).collect();
        if divisible.is_empty() && rest.constant >> lo == 0 {
            return self.intern(Term::Extract { hi, lo, arg: t });
        }
        for (base, c) in divisible {
            // Only the low bits of the factors matter.
            let part = self.extract(width - 1, 0, base);
            moved = self.bv_plus(moved, c >> lo & mask(width), part);
        }
        rest.terms.retain(|&(_, c)| !is_divisible(c));
        let high = self.bv(width, rest.constant >> lo);
        rest.constant &= mask(lo);
        if rest.terms.is_empty() {
            return self.bv_plus(moved, 1, high);
        }
        let moved = self.bv_plus(moved, 1, high);
        let rest = self.sum_term(self.width(t), rest);
        let part = self.extract(hi, lo, rest);
        self.bv_plus(moved, 1, part)
    }

    fn is_sum(&self, t: TermId) -> bool {
        matches!(*self.get(t), Term::BvBin(BvBin::Add | BvBin::Sub, ..) | Term::BvUn(BvUn::Neg, _))
    }

    /// The term in normal form.
    fn sum_term(&mut self, width: u32, sum: Sum) -> TermId {
        let constant = sum.constant;
        // Flatten a nested sum once its coefficient is 1 or -1.
        if sum.terms.len() > 1
            && let Some(i) = sum.terms.iter().position(|&(base, c)| {
                self.is_sum(base)
                    && magnitude(width, c).0 == 1
                    && self.sum_of(base).terms[..] != [(base, 1)]
            })
        {
            let mut others = sum;
            let (base, c) = others.terms.remove(i);
            let merged = plus(width, &others, c, &self.sum_of(base));
            if merged.terms.len() <= MAX_MONOMIALS {
                return self.sum_term(width, merged);
            }
            return self.intern_sum(width, &plus(width, &others, c, &Sum::var(base)));
        }
        match sum.terms[..] {
            [] => self.bv(width, constant),
            [(base, 1)] if constant == 0 => base,
            [(base, c)] => self.monomial_plus(width, base, c, constant),
            _ => self.intern_sum(width, &sum),
        }
    }

    /// `c * base + constant`, through the leaves of an if-then-else tree of constants.
    fn monomial_plus(&mut self, width: u32, base: TermId, c: u128, constant: u128) -> TermId {
        if c == 1 {
            let k = self.bv(width, constant);
            if let Some(t) = self.on_leaves(LeafOp::BinLeft(BvBin::Add, k), base, false) {
                return t;
            }
            if self.is_sum(base) {
                let mut whole = self.sum_of(base);
                if whole.terms[..] != [(base, 1)] {
                    whole.constant = whole.constant.wrapping_add(constant) & mask(width);
                    return self.intern_sum(width, &whole);
                }
            }
        } else if c == mask(width) {
            let k = self.bv(width, constant);
            if let Some(t) = self.on_leaves(LeafOp::BinRight(BvBin::Sub, k), base, false) {
                return t;
            }
            if self.is_sum(base) {
                let negated = plus(width, &Sum::constant(constant), c, &self.sum_of(base));
                if negated.terms[..] != [(base, c)] {
                    return self.sum_term(width, negated);
                }
            }
        } else {
            let k = self.bv(width, c);
            if let Some(t) = self.on_leaves(LeafOp::BinLeft(BvBin::Mul, k), base, false) {
                return if constant == 0 { t } else { self.monomial_plus(width, t, 1, constant) };
            }
        }
        self.intern_sum(width, &Sum { terms: vec![(base, c)], constant })
    }

    fn intern_sum(&mut self, width: u32, sum: &Sum) -> TermId {
        let parts = || sum.terms.iter().map(|&(base, c)| (base, magnitude(width, c)));
        let mut result = None;
        let mut constant = sum.constant;
        for (base, (magnitude, _)) in parts().filter(|(_, (_, negative))| !negative) {
            let part = self.multiple(width, base, magnitude);
            result = Some(match result {
                None => part,
                Some(t) => self.intern(Term::BvBin(BvBin::Add, t, part)),
            });
        }
        for (base, (magnitude, _)) in parts().filter(|&(_, (_, negative))| negative) {
            let part = self.multiple(width, base, magnitude);
            result = Some(match result {
                Some(t) => self.intern(Term::BvBin(BvBin::Sub, t, part)),
                // Without a positive summand, the constant comes first.
                None if constant != 0 => {
                    let k = self.bv(width, constant);
                    constant = 0;
                    self.intern(Term::BvBin(BvBin::Sub, k, part))
                }
                None => self.intern(Term::BvUn(BvUn::Neg, part)),
            });
        }
        match result {
            None => self.bv(width, constant),
            Some(t) if constant == 0 => t,
            Some(t) => {
                let k = self.bv(width, constant);
                self.intern(Term::BvBin(BvBin::Add, t, k))
            }
        }
    }

    fn multiple(&mut self, width: u32, base: TermId, magnitude: u128) -> TermId {
        if magnitude == 1 {
            return base;
        }
        let k = self.bv(width, magnitude);
        match self.on_leaves(LeafOp::BinLeft(BvBin::Mul, k), base, false) {
            Some(t) => t,
            None => self.intern(Term::BvBin(BvBin::Mul, base, k)),
        }
    }
}
