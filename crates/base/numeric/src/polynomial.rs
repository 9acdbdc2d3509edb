// SPDX-License-Identifier: Apache-2.0
//! Sparse multivariate polynomials over a coefficient [`Ring`].

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Deref;

use steps::Cost;

use crate::ring::Ring;

/// Adding a monomial to a polynomial.
const MONOMIAL_COST: Cost = Cost::new(71);

/// A product of variables in ascending order, repeated for powers. Its length is its degree.
pub type Monomial<V> = Vec<V>;

/// The product of two monomials.
pub fn monomial_product<V: Copy + Ord>(left: &[V], right: &[V]) -> Monomial<V> {
    let mut product = [left, right].concat();
    product.sort_unstable();
    product
}

/// The quotient of two monomials, if `divisor` divides `dividend`.
pub fn monomial_quotient<V: Copy + Ord>(dividend: &[V], divisor: &[V]) -> Option<Monomial<V>> {
    let mut divisor = divisor.iter().peekable();
    let rest = dividend.iter().filter(|var| divisor.next_if_eq(var).is_none()).copied().collect();
    divisor.next().is_none().then_some(rest)
}

/// A polynomial in canonical form. Dereferences to the map from monomials to their non-zero
/// coefficients. Limits on size and degree are left to the caller.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Polynomial<V, C>(BTreeMap<Monomial<V>, C>);

impl<V, C> Default for Polynomial<V, C> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<V, C> Deref for Polynomial<V, C> {
    type Target = BTreeMap<Monomial<V>, C>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

/// Collects *distinct* monomials with canonical coefficients, dropping zeros.
impl<V: Ord, C: Eq + From<bool>> FromIterator<(Monomial<V>, C)> for Polynomial<V, C> {
    fn from_iter<I: IntoIterator<Item = (Monomial<V>, C)>>(terms: I) -> Self {
        Self(terms.into_iter().filter(|term| term.1 != false.into()).collect())
    }
}

impl<V: Copy + Ord, C: Copy + Eq + From<bool>> Polynomial<V, C> {
    /// The polynomial `coefficient * monomial`.
    pub fn term(monomial: Monomial<V>, coefficient: C) -> Self {
        let mut terms = BTreeMap::new();
        if coefficient != false.into() {
            terms.insert(monomial, coefficient);
        }
        Self(terms)
    }

    /// A constant polynomial.
    pub fn constant(value: C) -> Self {
        Self::term(Vec::new(), value)
    }

    /// The polynomial `1 * var`.
    pub fn var(var: V) -> Self {
        Self::term(vec![var], true.into())
    }

    /// The coefficient of a monomial; `&[]` selects the constant term.
    pub fn coefficient(&self, monomial: &[V]) -> C {
        self.get(monomial).copied().unwrap_or(false.into())
    }

    /// The value of a polynomial without variables.
    pub fn as_constant(&self) -> Option<C> {
        self.keys().all(Vec::is_empty).then(|| self.coefficient(&[]))
    }

    /// The total degree; 0 for the zero polynomial.
    pub fn degree(&self) -> usize {
        self.keys().map(Vec::len).max().unwrap_or(0)
    }

    /// Removes a monomial and returns its coefficient, if it occurs.
    pub fn remove(&mut self, monomial: &[V]) -> Option<C> {
        self.0.remove(monomial)
    }

    /// Adds `a * b * monomial` in place. Returns `None` on overflow.
    pub(crate) fn add_term(
        &mut self,
        ring: impl Ring<Element = C>,
        a: C,
        b: C,
        monomial: Monomial<V>,
    ) -> Option<()> {
        steps::charge(MONOMIAL_COST, 1);
        let zero = C::from(false);
        match self.0.entry(monomial) {
            Entry::Vacant(entry) => {
                let product = ring.mul_add(zero, a, b)?;
                if product != zero {
                    entry.insert(product);
                }
            }
            Entry::Occupied(mut entry) => {
                entry.insert(ring.mul_add(*entry.get(), a, b)?);
                if *entry.get() == zero {
                    entry.remove();
                }
            }
        }
        Some(())
    }

    /// Returns `self + factor * other`, or `None` on overflow.
    pub fn add_scaled(
        &self,
        ring: impl Ring<Element = C>,
        factor: C,
        other: &Self,
    ) -> Option<Self> {
        let mut sum = self.clone();
        for (monomial, &coefficient) in other.iter() {
            sum.add_term(ring, factor, coefficient, monomial.clone())?;
        }
        Some(sum)
    }

    /// Returns `factor * self`, or `None` on overflow.
    pub fn scale(&self, ring: impl Ring<Element = C>, factor: C) -> Option<Self> {
        Self::default().add_scaled(ring, factor, self)
    }

    /// Returns `self * other`, or `None` on overflow.
    pub fn mul(&self, ring: impl Ring<Element = C>, other: &Self) -> Option<Self> {
        let mut product = Self::default();
        for (left, &a) in self.iter() {
            for (right, &b) in other.iter() {
                product.add_term(ring, a, b, monomial_product(left, right))?;
            }
        }
        Some(product)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ring::Modular;

    #[test]
    fn evaluation_is_a_homomorphism_at_width_two() {
        let polynomial = |code: u128| -> Polynomial<u32, u128> {
            [vec![], vec![1], vec![0, 1]]
                .into_iter()
                .zip([0, 2, 4].map(|at| (code >> at) & 3))
                .collect()
        };
        for code in 0..1 << 12 {
            let (p, q) = (polynomial(code), polynomial(code >> 6));
            let difference = p.add_scaled(Modular(2), u128::MAX, &q).unwrap();
            let product = p.mul(Modular(2), &q).unwrap();
            assert!(difference.values().chain(product.values()).all(|c| (1..4).contains(c)));
            for point in 0..16u128 {
                let value = |p: &Polynomial<u32, u128>| {
                    let terms =
                        p.iter().map(|(m, &c)| m.iter().fold(c, |c, x| c * (point >> (2 * x))));
                    terms.sum::<u128>() % 4
                };
                assert_eq!(value(&difference), (value(&p) + 3 * value(&q)) % 4);
                assert_eq!(value(&product), value(&p) * value(&q) % 4);
            }
        }
    }

    #[test]
    fn monomial_division_respects_powers() {
        assert_eq!(monomial_quotient(&[0, 1, 1, 2], &[1, 2]), Some(vec![0, 1]));
        assert_eq!(monomial_quotient(&[0, 1, 2], &[1, 1]), None);
    }
}
