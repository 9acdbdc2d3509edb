// SPDX-License-Identifier: Apache-2.0
//! Size-limited polynomials with rational coefficients: a [`Polynomial`] over a common denominator.
//!
//! Program values are integer-valued; denominators arise from closed forms like `n * (n - 1) / 2`.

use cpa_core::Stop;
use num_integer::gcd;
use numeric::{Integers, Polynomial, monomial_quotient};
use steps::Cost;

use crate::error::Result;

/// Normalising a polynomial of a loop summary.
const POLYNOMIAL_COST: Cost = Cost::new(1_500);

/// An indeterminate, defined in the term store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Atom(pub(crate) u32);

/// The maximum number of summands of a polynomial; the analysis gives up beyond it.
const SUMMANDS: usize = 120;
/// The maximum degree.
const DEGREE: usize = 12;
/// The maximum magnitude of a coefficient, which leaves headroom for negation and rounding.
const COEFFICIENT: u128 = 1 << 120;

/// A polynomial over atoms with rational coefficients, stored in lowest terms as an integer
/// polynomial and a positive common divisor.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Poly {
    divisor: i128,
    summands: Polynomial<Atom, i128>,
}

/// Unwraps `value`. `None` stands for an overflow or an exceeded size limit, and makes the analysis
/// give up.
fn too_large<T>(value: Option<T>) -> Result<T> {
    value.ok_or_else(|| Stop::GaveUp("a closed form got too large".to_string()))
}

impl Poly {
    /// A constant.
    pub(crate) fn constant(value: i128) -> Poly {
        Poly { divisor: 1, summands: Polynomial::constant(value) }
    }

    /// An atom.
    pub(crate) fn atom(atom: Atom) -> Poly {
        Poly { divisor: 1, summands: Polynomial::var(atom) }
    }

    /// The value of a constant integer.
    pub(crate) fn as_constant(&self) -> Option<i128> {
        if self.divisor == 1 { self.summands.as_constant() } else { None }
    }

    /// The atom, if the polynomial is a single one.
    pub(crate) fn as_atom(&self) -> Option<Atom> {
        if let (&[atom], 1) = self.as_term()? { Some(atom) } else { None }
    }

    /// The monomial and the integer coefficient of a polynomial with one term.
    fn as_term(&self) -> Option<(&[Atom], i128)> {
        let (monomial, &factor) = self.summands.first_key_value()?;
        (self.summands.len() == 1 && self.divisor == 1).then_some((monomial, factor))
    }

    /// The polynomial `factor * monomial`.
    pub(crate) fn term(monomial: Vec<Atom>, factor: i128) -> Poly {
        Poly { divisor: 1, summands: Polynomial::term(monomial, factor) }
    }

    /// Maps the coefficients of the numerator, given their monomials.
    pub(crate) fn map(&self, f: impl Fn(&[Atom], i128) -> i128) -> Result<Poly> {
        Poly::from_parts(map_coefficients(&self.summands, f), self.divisor)
    }

    /// The numerator and the denominator.
    pub(crate) fn parts(&self) -> (&Polynomial<Atom, i128>, i128) {
        (&self.summands, self.divisor)
    }

    /// Reduces a fraction to lowest terms and enforces the size limits.
    fn from_parts(mut summands: Polynomial<Atom, i128>, divisor: i128) -> Result<Poly> {
        steps::charge(POLYNOMIAL_COST, 1);
        let small = summands.values().all(|c| c.unsigned_abs() <= COEFFICIENT);
        too_large(
            (small && summands.len() <= SUMMANDS && summands.degree() <= DEGREE).then_some(()),
        )?;
        let common =
            summands.values().fold(divisor, |d, &c| if d == 1 { 1 } else { gcd(d, c % d) });
        if common > 1 {
            summands = map_coefficients(&summands, |_, c| c / common);
        }
        Ok(Poly { divisor: divisor / common, summands })
    }

    /// `self + factor * other`.
    fn plus_scaled(&self, factor: i128, other: &Poly) -> Result<Poly> {
        let common = gcd(self.divisor, other.divisor);
        let mine = other.divisor / common;
        let theirs = self.divisor / common;
        let sum = || {
            let scaled = self.summands.scale(Integers, mine)?;
            scaled.add_scaled(Integers, theirs.checked_mul(factor)?, &other.summands)
        };
        Poly::from_parts(too_large(sum())?, too_large(self.divisor.checked_mul(mine))?)
    }

    /// The sum.
    pub(crate) fn plus(&self, other: &Poly) -> Result<Poly> {
        self.plus_scaled(1, other)
    }

    /// The difference.
    pub(crate) fn minus(&self, other: &Poly) -> Result<Poly> {
        self.plus_scaled(-1, other)
    }

    /// The product with a constant.
    pub(crate) fn scale(&self, factor: i128) -> Result<Poly> {
        Poly::constant(0).plus_scaled(factor, self)
    }

    /// The rational quotient by a non-zero constant.
    pub(crate) fn over(&self, divisor: i128) -> Result<Poly> {
        let whole = too_large(self.divisor.checked_mul(divisor.abs()))?;
        Poly::from_parts(too_large(self.summands.scale(Integers, divisor.signum()))?, whole)
    }

    /// The sum with a constant.
    pub(crate) fn offset(&self, value: i128) -> Result<Poly> {
        self.plus(&Poly::constant(value))
    }

    /// The product.
    pub(crate) fn times(&self, other: &Poly) -> Result<Poly> {
        too_large((self.summands.len() * other.summands.len() <= SUMMANDS * 4).then_some(()))?;
        let product = too_large(self.summands.mul(Integers, &other.summands))?;
        Poly::from_parts(product, too_large(self.divisor.checked_mul(other.divisor))?)
    }

    /// Multivariate division with remainder, by the leading term of `by`.
    pub(crate) fn divided(&self, by: &Poly) -> Result<(Poly, Poly)> {
        let (mut quotient, mut rest) = (Poly::constant(0), self.clone());
        let Some((lead, &factor)) = by.summands.iter().max_by_key(|term| term.0.len()) else {
            return Ok((quotient, rest));
        };
        for _ in 0..SUMMANDS {
            let multiple = |(monomial, coefficient): (&Vec<Atom>, &i128)| {
                let whole = rest.divisor == 1 && by.divisor == 1 && coefficient % factor == 0;
                if !whole {
                    return None;
                }
                Some(Poly::term(monomial_quotient(monomial, lead)?, coefficient / factor))
            };
            let Some(part) = rest.summands.iter().find_map(multiple) else { break };
            quotient = quotient.plus(&part)?;
            rest = rest.minus(&part.times(by)?)?;
        }
        Ok((quotient, rest))
    }

    /// Splits `c * x * y` with positive `c` into `x` and `c * y`, where `is_second` selects `y`.
    pub(crate) fn split_product(&self, is_second: impl Fn(Atom) -> bool) -> Option<(Poly, Poly)> {
        let (&[one, other], factor @ 1..) = self.as_term()? else { return None };
        let (first, second) =
            [(one, other), (other, one)].into_iter().find(|pair| is_second(pair.1))?;
        Some((Poly::atom(first), Poly::atom(second).scale(factor).ok()?))
    }

    /// Whether a summand has a negative coefficient.
    pub(crate) fn has_negative(&self) -> bool {
        self.summands.values().any(|coefficient| *coefficient < 0)
    }

    /// The power.
    pub(crate) fn power(&self, exponent: u32) -> Result<Poly> {
        (0..exponent).try_fold(Poly::constant(1), |power, _| power.times(self))
    }

    /// The primitive polynomial for the constraint `self <= 0` (with `bound`) or `self == 0`, and
    /// whether the equation passes the GCD test.
    pub(crate) fn primitive(&self, bound: bool) -> (Poly, bool) {
        let others = || self.summands.iter().filter(|(monomial, _)| !monomial.is_empty());
        let common = others().fold(0, |common, (_, coefficient)| gcd(common, *coefficient));
        let mut summands = self.summands.clone();
        let constant = summands.coefficient(&[]);
        if common > 1 && (bound || constant % common == 0) {
            // Rounding up affects only the constant, and is exact for an integer inequality.
            summands = map_coefficients(&summands, |_, c| -(-c).div_euclid(common));
        }
        (Poly { divisor: 1, summands }, common == 0 || constant % common == 0)
    }

    /// The constant summand if the divisor is 1, and otherwise 0.
    pub(crate) fn constant_part(&self) -> i128 {
        if self.divisor == 1 { self.summands.coefficient(&[]) } else { 0 }
    }

    /// All atoms, each once.
    pub(crate) fn atoms(&self) -> Vec<Atom> {
        let mut atoms: Vec<Atom> = self.summands.keys().flatten().copied().collect();
        atoms.sort_unstable();
        atoms.dedup();
        atoms
    }

    /// Writes an integer polynomial as `c * atom + rest`, where `atom` is not a factor in `rest`.
    pub(crate) fn linear_in(&self, atom: Atom) -> Option<(i128, Poly)> {
        let coefficient = *self.summands.get(&[atom][..])?;
        let mut rest = self.summands.clone();
        rest.remove(&[atom][..]);
        let occurs = rest.keys().flatten().any(|other| *other == atom);
        (self.divisor == 1 && !occurs).then_some((coefficient, Poly { divisor: 1, summands: rest }))
    }
}

fn map_coefficients(
    poly: &Polynomial<Atom, i128>,
    f: impl Fn(&[Atom], i128) -> i128,
) -> Polynomial<Atom, i128> {
    poly.iter().map(|(monomial, &c)| (monomial.clone(), f(monomial, c))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_polynomials_are_equal_as_data() {
        let (x, y) = (Poly::atom(Atom(0)), Poly::atom(Atom(1)));
        let sum = x.plus(&y).unwrap();
        let square = sum.times(&sum).unwrap();
        let parts = x.times(&x).unwrap().plus(&x.times(&y).unwrap().scale(2).unwrap()).unwrap();
        let parts = parts.plus(&y.power(2).unwrap()).unwrap();
        assert_eq!(square, parts);
        assert_eq!(square.minus(&parts).unwrap().as_constant(), Some(0));
    }

    #[test]
    fn halves_add_up() {
        let x = Poly::atom(Atom(0));
        let half = x.over(2).unwrap();
        assert_eq!(half.plus(&half).unwrap(), x);
        assert_eq!(half.scale(-2).unwrap(), x.scale(-1).unwrap());
        assert_eq!(half.linear_in(Atom(0)), None);
        assert_eq!(x.scale(3).unwrap().linear_in(Atom(0)), Some((3, Poly::constant(0))));
    }

    #[test]
    fn overflow_gives_up() {
        let large = Poly::constant(i128::MAX);
        assert!(large.plus(&large).is_err());
        assert!(large.times(&large).is_err());
        assert!(Poly::atom(Atom(0)).power(40).is_err());
    }
}
