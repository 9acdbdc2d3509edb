// SPDX-License-Identifier: Apache-2.0
//! Sparse affine forms over a coefficient [`Ring`].

use crate::ring::Ring;

/// The form `c1 * x1 + ... + cn * xn + constant` with variables `V` and coefficients `C`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Affine<V, C> {
    /// Variables in strictly ascending order, with non-zero canonical coefficients.
    pub terms: Vec<(V, C)>,
    /// The constant term.
    pub constant: C,
}

impl<V: Copy + Ord, C: Copy + Eq + From<bool>> Affine<V, C> {
    /// A constant form.
    pub fn constant(constant: C) -> Self {
        Self { terms: Vec::new(), constant }
    }

    /// The form `1 * var`.
    pub fn var(var: V) -> Self {
        Self { terms: vec![(var, true.into())], constant: false.into() }
    }

    /// The value of a form without variables.
    pub fn as_constant(&self) -> Option<C> {
        self.terms.is_empty().then_some(self.constant)
    }

    /// The coefficient of `var`; zero if it does not occur.
    pub fn coefficient(&self, var: V) -> C {
        self.terms.iter().find(|term| term.0 == var).map_or(false.into(), |term| term.1)
    }

    /// Returns `self + factor * other`, or `None` on overflow.
    pub fn add_scaled(
        &self,
        ring: impl Ring<Element = C>,
        factor: C,
        other: &Self,
    ) -> Option<Self> {
        let zero = C::from(false);
        let mut terms = Vec::with_capacity(self.terms.len() + other.terms.len());
        let mut left = self.terms.iter().copied().peekable();
        for &(var, coefficient) in &other.terms {
            terms.extend(std::iter::from_fn(|| left.next_if(|term| term.0 < var)));
            let old = left.next_if(|term| term.0 == var).map_or(zero, |term| term.1);
            let sum = ring.mul_add(old, factor, coefficient)?;
            if sum != zero {
                terms.push((var, sum));
            }
        }
        terms.extend(left);
        Some(Self { terms, constant: ring.mul_add(self.constant, factor, other.constant)? })
    }

    /// Returns `factor * self`, or `None` on overflow. Scaling by one reduces a form to a smaller
    /// modulus.
    pub fn scale(&self, ring: impl Ring<Element = C>, factor: C) -> Option<Self> {
        Self::constant(false.into()).add_scaled(ring, factor, self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ring::{Integers, Modular};

    #[test]
    fn addition_agrees_with_dense_vectors_at_width_two() {
        let digit = |code: u128, at: u32| (code >> (2 * at)) & 3;
        let form = |dense: &dyn Fn(u32) -> u128| Affine {
            terms: (0..2).map(|var| (var, dense(var))).filter(|term| term.1 != 0).collect(),
            constant: dense(2),
        };
        for code in 0..1 << 14 {
            let (a, b, factor) = (|at| digit(code, at), |at| digit(code, at + 3), digit(code, 6));
            let expected = form(&|at| (a(at) + factor * b(at)) % 4);
            assert_eq!(form(&a).add_scaled(Modular(2), factor, &form(&b)), Some(expected));
        }
    }

    #[test]
    fn overflow_is_reported() {
        assert_eq!(Affine::var(0).scale(Integers, i128::MAX).unwrap().scale(Integers, 2), None);
    }
}
