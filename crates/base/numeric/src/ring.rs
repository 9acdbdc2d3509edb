// SPDX-License-Identifier: Apache-2.0
//! Coefficient rings of affine forms and polynomials.

/// A commutative ring with possibly partial operations. The ring is a value, so that it can carry
/// a modulus.
pub trait Ring: Copy {
    /// An element. The conversion from `bool` yields zero and one.
    type Element: Copy + Eq + From<bool>;

    /// Returns `a + b * c` in canonical form, or `None` on overflow.
    fn mul_add(self, a: Self::Element, b: Self::Element, c: Self::Element)
    -> Option<Self::Element>;
}

/// The integers, represented by `i128` with overflow checks.
#[derive(Clone, Copy, Debug)]
pub struct Integers;

impl Ring for Integers {
    type Element = i128;

    #[inline]
    fn mul_add(self, a: i128, b: i128, c: i128) -> Option<i128> {
        a.checked_add(b.checked_mul(c)?)
    }
}

/// The integers modulo `2^width`, for a width in `1..=128`. Operations never fail, and factors
/// need not be reduced: `u128::MAX` is -1 at every width.
#[derive(Clone, Copy, Debug)]
pub struct Modular(pub u32);

impl Ring for Modular {
    type Element = u128;

    #[inline]
    fn mul_add(self, a: u128, b: u128, c: u128) -> Option<u128> {
        Some(a.wrapping_add(b.wrapping_mul(c)) & (u128::MAX >> (128 - self.0)))
    }
}
