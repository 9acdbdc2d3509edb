// SPDX-License-Identifier: Apache-2.0
//! Intervals of machine values, which are bit patterns read as integers or as floats.

use crate::machine::{FloatTy, IntTy};
use crate::{FloatInterval, Interval};

/// A set of bit patterns of one type, represented as an interval of either integers or
/// floating-point numbers.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum ValueInterval {
    /// Integers. A floating-point constant takes this form too, which keeps the sign of a zero.
    Int(Interval),
    /// The bit patterns of floating-point values.
    Float(FloatInterval),
}

impl ValueInterval {
    /// A single bit pattern.
    #[inline]
    pub fn constant(value: i128) -> Self {
        Self::Int(Interval { low: value, high: value })
    }

    /// All values of a type.
    #[inline]
    pub fn top(ty: IntTy) -> Self {
        Self::Int(Interval::of_type(ty))
    }

    /// The value 1 for `Some(true)`, 0 for `Some(false)`, and both values for `None`.
    #[inline]
    pub fn from_truth(truth: Option<bool>) -> Self {
        truth.map_or(Self::Int(Interval::BOOL), |truth| Self::constant(truth.into()))
    }

    /// The element of an integer singleton.
    #[inline]
    pub fn as_constant(self) -> Option<i128> {
        match self {
            Self::Int(Interval { low, high }) => (low == high).then_some(low),
            Self::Float(_) => None,
        }
    }

    /// Reads the bit patterns as integers.
    #[inline]
    pub fn integers(self) -> Interval {
        match self {
            Self::Int(values) => values,
            Self::Float(values) => values.to_bits().unwrap_or(Interval::of_type(values.ty.bits())),
        }
    }

    /// Reads the bit patterns as values of a floating-point format.
    #[inline]
    pub fn floats(self, ty: FloatTy) -> FloatInterval {
        match self {
            Self::Int(bits) => FloatInterval::from_bits(ty, bits),
            Self::Float(values) if values.ty == ty => values,
            Self::Float(_) => FloatInterval::top(ty),
        }
    }

    /// Whether all elements are values of `ty`.
    pub fn fits(self, ty: IntTy) -> bool {
        match self {
            Self::Int(values) => values.fits(ty),
            Self::Float(values) => values.ty.bits() == ty,
        }
    }

    /// Whether all bit patterns are non-zero (`true`) or zero (`false`).
    #[inline]
    pub fn truth(self) -> Option<bool> {
        match self {
            Self::Int(values) => values.truth(),
            Self::Float(values) => (!values.contains(0.0)).then_some(true),
        }
    }

    /// An upper bound. Pass the `format` if the values will be read as floats: the bit patterns
    /// of numbers with opposite signs have a coarse hull.
    #[inline]
    pub fn join(self, other: Self, format: Option<FloatTy>) -> Self {
        let ty = match (self, other, format) {
            _ if self == other => return self,
            (Self::Int(a), Self::Int(b), None) => return Self::Int(a.join(b)),
            (_, _, Some(ty)) => ty,
            (Self::Float(values), ..) | (_, Self::Float(values), _) => values.ty,
        };
        Self::Float(self.floats(ty).join(other.floats(ty)))
    }
}
