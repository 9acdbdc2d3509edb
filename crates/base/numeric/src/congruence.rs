// SPDX-License-Identifier: Apache-2.0
//! Congruences (Granger, *Static Analysis of Arithmetical Congruences*, 1989).

use std::ops::{Add, Mul, Neg};

use num_integer::gcd;

use crate::machine::IntTy;

/// The largest modulus and constant. It covers all machine values, and sums cannot overflow.
const LIMIT: i128 = 1 << 100;

/// The integers `residue + k * modulus`; a singleton if the modulus is 0.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Congruence {
    modulus: i128,
    residue: i128,
}

impl Congruence {
    /// All integers.
    pub const TOP: Self = Self { modulus: 1, residue: 0 };

    /// The class of `residue` modulo `modulus`. Beyond 2^100 it is weakened to a power of two.
    pub fn new(modulus: i128, residue: i128) -> Self {
        let small = |value| (-LIMIT..=LIMIT).contains(&value);
        if modulus == 0 && small(residue) {
            return Self { modulus, residue };
        }
        let modulus =
            if modulus != 0 && small(modulus) { modulus.abs() } else { power_of_two_in(modulus) };
        // A division of 128 bits is slow, and most moduli are powers of two.
        let mask = modulus - 1;
        Self {
            modulus,
            residue: if modulus & mask == 0 { residue & mask } else { residue.rem_euclid(modulus) },
        }
    }

    /// A singleton.
    pub fn constant(value: i128) -> Self {
        Self::new(0, value)
    }

    /// The modulus, which is not negative.
    pub fn modulus(self) -> i128 {
        self.modulus
    }

    /// The least non-negative element, or the element of a singleton.
    pub fn residue(self) -> i128 {
        self.residue
    }

    /// Whether `value` is an element.
    pub fn contains(self, value: i128) -> bool {
        value.checked_rem_euclid(self.modulus).unwrap_or(value) == self.residue
    }

    /// Inclusion.
    pub fn leq(self, other: Self) -> bool {
        other.contains(self.residue) && other.contains(self.residue + self.modulus)
    }

    /// The least upper bound.
    pub fn join(self, other: Self) -> Self {
        self.modulo(other.modulus).modulo(self.residue - other.residue)
    }

    /// Over-approximates the intersection by the sparser operand; `None` if it is empty.
    pub fn meet(self, other: Self) -> Option<Self> {
        let sparser = self.modulus == 0 || (1..=self.modulus).contains(&other.modulus);
        self.modulo(other.modulus).contains(other.residue).then_some(if sparser {
            self
        } else {
            other
        })
    }

    /// Adds all multiples of `modulus` to the elements.
    pub fn modulo(self, modulus: i128) -> Self {
        if self == Self::TOP || modulus == 0 || modulus == self.modulus {
            self
        } else {
            Self::new(gcd(self.modulus, modulus), self.residue)
        }
    }

    /// Reduces the elements modulo 2^bits into `ty`.
    pub fn wrap(self, ty: IntTy) -> Self {
        if self.modulus == 0 {
            Self::constant(ty.wrap(self.residue))
        } else {
            self.modulo(1 << ty.bits)
        }
    }
}

/// The greatest power of two up to 2^64 that divides `value`.
fn power_of_two_in(value: i128) -> i128 {
    1 << value.trailing_zeros().min(64)
}

impl Add for Congruence {
    type Output = Self;
    fn add(self, other: Self) -> Self {
        Self::new(self.modulus, self.residue + other.residue).modulo(other.modulus)
    }
}

impl Neg for Congruence {
    type Output = Self;
    fn neg(self) -> Self {
        Self::new(self.modulus, -self.residue)
    }
}

impl Mul for Congruence {
    type Output = Self;
    fn mul(self, other: Self) -> Self {
        // After an overflow the low 64 bits of a product are still exact.
        let product = |a: i128, b| match a.overflowing_mul(b) {
            (value, false) => Self::constant(value),
            (value, true) => Self::new(1 << 64, value),
        };
        let (m, r, n, s) = (self.modulus, self.residue, other.modulus, other.residue);
        let strides = [product(m, n), product(m, s), product(n, r)];
        strides.iter().fold(product(r, s), |all, by| all.modulo(by.modulus).modulo(by.residue))
    }
}
