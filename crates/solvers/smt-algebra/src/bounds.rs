// SPDX-License-Identifier: Apache-2.0
//! Interval reasoning over the comparisons of a conjunction.

use numeric::{IntTy, Interval};
use rustc_hash::FxHashMap;

use smt::semantics::to_signed;
use smt::term::{BvBin, BvCmp, Term, TermId, Terms};

/// The literal `left <= right`, or its negation.
struct Comparison {
    signed: bool,
    left: TermId,
    right: TermId,
    holds: bool,
}

/// The comparisons of a conjunction and the intervals that they imply.
#[derive(Default)]
pub(crate) struct Bounds {
    comparisons: Vec<Comparison>,
    /// The implied intervals, keyed by term and signedness.
    ranges: FxHashMap<(TermId, bool), Interval>,
}

/// All values of a width.
fn all(width: u32, signed: bool) -> Interval {
    Interval::of_type(IntTy { bits: width, signed })
}

/// Wider comparisons are ignored, so that bounds fit in 128 bits.
const WIDTH: u32 = 64;
/// Iterations of bound propagation.
const MAX_ITERATIONS: usize = 3;

impl Bounds {
    /// Collects the comparisons among the conjuncts `parts`.
    pub(crate) fn new(terms: &Terms, parts: &[TermId]) -> Self {
        let mut bounds = Bounds::default();
        for &part in parts {
            let (atom, negated) = terms.strip_not(part);
            let Term::BvCmp(op @ (BvCmp::Ule | BvCmp::Sle), left, right) = *terms.get(atom) else {
                continue;
            };
            if terms.width(left) <= WIDTH {
                bounds.comparisons.push(Comparison {
                    signed: op == BvCmp::Sle,
                    left,
                    right,
                    holds: !negated,
                });
            }
        }
        for at in 0..bounds.comparisons.len() {
            let Comparison { signed, left, right, holds } = bounds.comparisons[at];
            let width = terms.width(left);
            let number = |bits: u128| if signed { to_signed(width, bits) } else { bits as i128 };
            let constant = |t: TermId| terms.as_bv(t).map(number);
            let (term, bound) = match (constant(left), constant(right)) {
                (Some(k), None) if holds => (right, Interval::at_least(k)),
                (Some(k), None) => (right, Interval::at_most(k - 1)),
                (None, Some(k)) if holds => (left, Interval::at_most(k)),
                (None, Some(k)) => (left, Interval::at_least(k + 1)),
                _ => continue,
            };
            bounds.restrict(term, signed, bound);
        }
        bounds
    }

    fn restrict(&mut self, t: TermId, signed: bool, bound: Interval) {
        self.ranges.entry((t, signed)).and_modify(|old| *old = old.meet(bound)).or_insert(bound);
    }

    /// Propagates bounds through comparisons of non-constant terms.
    pub(crate) fn propagated(mut self, terms: &Terms) -> Self {
        for _ in 0..MAX_ITERATIONS {
            for at in 0..self.comparisons.len() {
                let Comparison { signed, left, right, holds } = self.comparisons[at];
                // The literal means `low + strict <= high`.
                let (low, high, strict) = if holds { (left, right, 0) } else { (right, left, 1) };
                let least = self.range(terms, low, signed).low;
                let most = self.range(terms, high, signed).high;
                self.restrict(low, signed, Interval::at_most(most - strict));
                self.restrict(high, signed, Interval::at_least(least + strict));
            }
        }
        self
    }

    /// Pairs that are equal by antisymmetry: `a <= b` with `b <= a` or `b < a + 1`.
    pub(crate) fn equal(&self, terms: &mut Terms) -> Vec<(TermId, TermId)> {
        let mut equal = Vec::new();
        for most in self.comparisons.iter().filter(|comparison| comparison.holds) {
            for other in self.comparisons.iter().filter(|other| other.signed == most.signed) {
                let (left, right) = (most.left, most.right);
                let found = if other.holds {
                    other.left == right && other.right == left
                } else if other.right == right {
                    // `right < left + 1`, which is false if the increment wraps around.
                    is_next(terms, left, other.left)
                } else {
                    // left > other.right, which is right - 1.
                    other.left == left && is_next(terms, other.right, right)
                };
                if found {
                    equal.push((left, right));
                }
            }
        }
        equal
    }

    /// An interval that contains the signed or unsigned value of a term.
    pub(crate) fn range(&self, terms: &Terms, part: TermId, signed: bool) -> Interval {
        let range = self.asserted_range(terms, part, signed);
        let Term::BvBin(op @ (BvBin::Udiv | BvBin::Sdiv | BvBin::Lshr), dividend, by) =
            *terms.get(part)
        else {
            return range;
        };
        let quotient = self.quotient(terms, op, dividend, by, signed);
        quotient.map_or(range, |quotient| quotient.meet(range))
    }

    /// The interval implied by the comparisons and by extensions.
    fn asserted_range(&self, terms: &Terms, part: TermId, signed: bool) -> Interval {
        let width = terms.width(part);
        let structural = match *terms.get(part) {
            Term::Sext { arg, .. } if signed => self.asserted_range(terms, arg, true),
            Term::Zext { arg, .. } => self.asserted_range(terms, arg, false),
            _ => all(width, signed),
        };
        self.ranges.get(&(part, signed)).map_or(structural, |&bound| bound.meet(structural))
    }

    /// The interval of a non-negative dividend's quotient by a positive constant.
    fn quotient(
        &self,
        terms: &Terms,
        op: BvBin,
        dividend: TermId,
        by: TermId,
        signed: bool,
    ) -> Option<Interval> {
        let width = terms.width(dividend);
        let constant = terms.as_bv(by)?;
        let divisor = match op {
            BvBin::Lshr if constant < u128::from(width) => 1i128 << constant,
            BvBin::Udiv | BvBin::Sdiv if constant > 0 => i128::try_from(constant).ok()?,
            _ => return None,
        };
        let Interval { low, high } = natural(
            self.asserted_range(terms, dividend, false),
            self.asserted_range(terms, dividend, true),
        );
        // With the highest bit clear, signed and unsigned division by a positive number are the
        // same.
        let small = all(width, true).high;
        if (op == BvBin::Sdiv && (high > small || divisor > small))
            || (signed && high / divisor > small)
        {
            return None;
        }
        Some(Interval::new(low / divisor, high / divisor))
    }

    /// Unsigned bounds of a monomial, if it cannot wrap around.
    pub(crate) fn product(&self, terms: &Terms, monomial: &[TermId]) -> Option<(u128, u128)> {
        let width = terms.width(*monomial.first()?);
        if width > WIDTH {
            return None;
        }
        let mut product = Interval::constant(1);
        for &part in monomial {
            let range = natural(self.range(terms, part, false), self.range(terms, part, true));
            product = product * range.non_empty()?;
        }
        product.leq(all(width, false)).then_some((product.low as u128, product.high as u128))
    }

    /// Rewrites the sign or zero extension `t` of a polynomial to the polynomial of the extended
    /// operands. `None` unless `t` is such an extension and the bounds exclude overflow.
    pub(crate) fn extended(&self, terms: &mut Terms, t: TermId) -> Option<TermId> {
        let (wide, arg, signed) = match *terms.get(t) {
            Term::Sext { width, arg } => (width, arg, true),
            Term::Zext { width, arg } => (width, arg, false),
            _ => return None,
        };
        let width = terms.width(arg);
        if !terms.is_arithmetic(arg) || wide > WIDTH {
            return None;
        }
        let mut sum = Interval::constant(0);
        for (monomial, &c) in terms.polynomial(arg).iter() {
            let mut product = Interval::constant(to_signed(width, c));
            for &part in monomial {
                product = product * self.range(terms, part, signed).non_empty()?;
            }
            sum = sum + product;
        }
        sum.leq(all(width, signed)).then(|| extend_operands(terms, wide, arg, signed))
    }
}

/// Refines an unsigned interval by the signed one.
fn natural(unsigned: Interval, signed: Interval) -> Interval {
    if signed.low >= 0 { unsigned.meet(signed) } else { unsigned }
}

/// Whether the second term is the first one plus 1.
fn is_next(terms: &mut Terms, first: TermId, second: TermId) -> bool {
    terms.width(first) == terms.width(second)
        && terms.polynomial_difference(second, first).is_some_and(|d| d.as_constant() == Some(1))
}

/// The polynomial `sum` over extended operands. Equals its extension unless it overflows.
pub(crate) fn extend_operands(terms: &mut Terms, wide: u32, sum: TermId, signed: bool) -> TermId {
    let width = terms.width(sum);
    let polynomial = terms.polynomial(sum);
    let mut result = terms.bv(wide, 0);
    for (monomial, &c) in polynomial.iter() {
        let factor = terms.bv(width, c);
        let mut product = terms.sext(wide, factor);
        for &part in monomial {
            let part = terms.extend(wide, part, signed);
            product = terms.bv_bin(BvBin::Mul, product, part);
        }
        result = terms.bv_bin(BvBin::Add, result, product);
    }
    result
}
