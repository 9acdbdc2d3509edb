// SPDX-License-Identifier: Apache-2.0
//! Known bits (Regehr and Duongsaa, *Deriving Abstract Transfer Functions for Analyzing Embedded
//! Software*, 2006), for words that hold flags and bit-fields.

use cfa::{BinOp, IntTy};
use numeric::Interval;

/// Which of the lowest 64 bits of an integer in two's complement are certainly 0, and certainly 1.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) struct Bits {
    zeros: u64,
    ones: u64,
}

impl Bits {
    pub(crate) fn constant(value: i128) -> Self {
        Self { zeros: !(value as u64), ones: value as u64 }
    }

    /// The leading bits that both bounds of the interval share, and hence all its values.
    pub(crate) fn of_interval(Interval { low, high }: Interval) -> Self {
        let free = u128::MAX.checked_shr((low ^ high).leading_zeros()).unwrap_or(0) as u64;
        Self { zeros: !(low as u64) & !free, ones: low as u64 & !free }
    }

    pub(crate) fn join(self, other: Self) -> Self {
        Self { zeros: self.zeros & other.zeros, ones: self.ones & other.ones }
    }

    pub(crate) fn meet(self, other: Self) -> Self {
        Self { zeros: self.zeros | other.zeros, ones: self.ones | other.ones }
    }

    pub(crate) fn leq(self, other: Self) -> bool {
        self.join(other) == other
    }

    /// Forgets what is known about the bits beyond the width of `ty`.
    pub(crate) fn truncated(self, ty: IntTy) -> Self {
        let mask = u64::MAX >> (64 - ty.bits.min(64));
        Self { zeros: self.zeros & mask, ones: self.ones & mask }
    }

    /// The bits of `2^count * self + low`, where `low` is less than `2^count`.
    pub(crate) fn shifted_left(self, count: u32, low: u64) -> Self {
        Self {
            zeros: self.zeros << count | !low & ((1 << count) - 1),
            ones: self.ones << count | low,
        }
    }

    /// The known bits of `self op right`. Only `&`, `|`, `^`, and `>>` by a constant give any.
    pub(crate) fn binary(self, op: BinOp, right: Self) -> Self {
        match op {
            BinOp::BitAnd => Self { zeros: self.zeros | right.zeros, ones: self.ones & right.ones },
            BinOp::BitOr => Self { zeros: self.zeros & right.zeros, ones: self.ones | right.ones },
            BinOp::BitXor => Self {
                zeros: self.zeros & right.zeros | self.ones & right.ones,
                ones: self.zeros & right.ones | self.ones & right.zeros,
            },
            BinOp::Shr if right.zeros | right.ones == u64::MAX && right.ones < 64 => {
                Self { zeros: self.zeros >> right.ones, ones: self.ones >> right.ones }
            }
            _ => Self::default(),
        }
    }

    /// The values of a type that can have these bits.
    pub(crate) fn interval(self, ty: IntTy) -> Interval {
        if ty.bits > 64 || ty.signed && self.zeros >> (ty.bits - 1) & 1 == 0 {
            return Interval::of_type(ty);
        }
        let mask = ty.max() as u64;
        Interval::new((self.ones & mask).into(), (!self.zeros & mask).into())
    }
}
