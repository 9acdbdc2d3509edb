// SPDX-License-Identifier: Apache-2.0
//! Intervals of IEEE 754 values.
//!
//! Rounding to nearest is monotone, so the extreme results of an operation are its results at the
//! corners, rounded as the program rounds them. No outward rounding is needed.

use std::fmt;
use std::ops::Neg;

use crate::machine::{CmpOp, FloatFn, FloatOp, FloatTy, IntTy, Undefined};
use crate::{Interval, floats};

/// The numbers of a format from `low` to `high`, and possibly NaN. Infinities count as numbers.
/// An interval that contains a zero contains both zeros.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct FloatInterval {
    /// The format; both bounds are values of it.
    pub ty: FloatTy,
    /// The least number.
    pub low: f64,
    /// The greatest number; below `low` if there is none.
    pub high: f64,
    /// Whether all NaNs are elements.
    pub nan: bool,
}

impl FloatInterval {
    /// The numbers between two bounds, which are rounded to nearest.
    #[inline]
    pub fn new(ty: FloatTy, low: f64, high: f64) -> Self {
        Self { ty, low: ty.round(low), high: ty.round(high), nan: false }
    }

    /// All values of a format.
    pub fn top(ty: FloatTy) -> Self {
        Self { ty, low: f64::NEG_INFINITY, high: f64::INFINITY, nan: true }
    }

    /// Only NaN.
    pub fn nan(ty: FloatTy) -> Self {
        Self { ty, low: f64::INFINITY, high: f64::NEG_INFINITY, nan: true }
    }

    /// The values whose bit patterns lie in `bits`.
    pub fn from_bits(ty: FloatTy, bits: Interval) -> Self {
        let (sign, infinity) = (ty.sign_bit(), ty.encode(f64::INFINITY));
        let Interval { low, high } = bits;
        if 0 <= low && high <= infinity {
            Self::new(ty, ty.decode(low), ty.decode(high))
        } else if sign <= low && high <= sign + infinity {
            Self::new(ty, ty.decode(high), ty.decode(low))
        } else if low > infinity && high < sign || low > sign + infinity {
            Self::nan(ty)
        } else {
            Self::top(ty)
        }
    }

    /// Bounds the bit patterns, if the elements are non-zero numbers of one sign.
    pub fn to_bits(self) -> Option<Interval> {
        let (a, b) = (self.ty.encode(self.low), self.ty.encode(self.high));
        (!self.nan && self.has_numbers() && !self.contains(0.0))
            .then(|| Interval::new(a.min(b), a.max(b)))
    }

    /// Converts machine integers, rounding to nearest.
    pub fn from_int(ty: FloatTy, values: Interval) -> Self {
        let convert = |value| ty.decode(floats::from_int(ty, value));
        Self::new(ty, convert(values.low), convert(values.high))
    }

    /// The results of casting the elements to `ty`, truncating towards zero. Fails if some element
    /// is NaN, infinite or out of range.
    ///
    /// # Errors
    /// If some element is NaN or does not fit `ty`.
    pub fn to_int(self, ty: IntTy) -> Result<Interval, Undefined> {
        let values = Interval::new(self.low as i128, self.high as i128);
        (self.is_finite() && values.fits(ty))
            .then_some(values)
            .ok_or(Undefined::ConversionOutOfRange)
    }

    /// Converts to the other format, rounding to nearest.
    pub fn convert(self) -> Self {
        Self { nan: self.nan, ..Self::new(self.ty.other(), self.low, self.high) }
    }

    /// Whether some element is not NaN.
    pub fn has_numbers(self) -> bool {
        self.low <= self.high
    }

    /// Whether there are elements, all of them finite numbers.
    pub fn is_finite(self) -> bool {
        !self.nan && self.has_numbers() && !self.has_infinity()
    }

    /// Whether the elements are the two zeros.
    pub fn is_zero(self) -> bool {
        self.low == 0.0 && self.high == 0.0 && !self.nan
    }

    fn has_infinity(self) -> bool {
        self.low.is_infinite() || self.high.is_infinite()
    }

    /// Whether `value` is an element.
    pub fn contains(self, value: f64) -> bool {
        if value.is_nan() { self.nan } else { self.low <= value && value <= self.high }
    }

    /// The least upper bound of two intervals of one format.
    pub fn join(self, other: Self) -> Self {
        let (low, high) = (self.low.min(other.low), self.high.max(other.high));
        Self { low, high, nan: self.nan || other.nan, ..self }
    }

    /// The absolute values.
    pub fn abs(self) -> Self {
        Self { low: self.low.max(-self.high).max(0.0), high: self.high.max(-self.low), ..self }
    }

    /// Over-approximates the results of `self op right`. `same` states that both operands are the
    /// same concrete value, as in `x * x`.
    pub fn binary(self, op: FloatOp, right: Self, same: bool) -> Self {
        let Self { ty, low, high, .. } = self;
        let nan = self.nan || right.nan;
        let hull = |corners: &[(f64, f64)]| {
            corners.iter().fold(Self { nan, ..Self::nan(ty) }, |hull, &(x, y)| {
                let result = op.apply(x, y);
                if result.is_nan() {
                    Self::top(ty)
                } else {
                    hull.join(Self::new(ty, result, result))
                }
            })
        };
        let (infinite, zero) = (self.has_infinity(), self.contains(0.0));
        match op {
            _ if !self.has_numbers() || !right.has_numbers() => Self::nan(ty),
            FloatOp::Div if self.is_zero() && right.is_zero() => Self::nan(ty),
            FloatOp::Sub if same => Self { ty, low: 0.0, high: 0.0, nan: nan || infinite },
            FloatOp::Div if same => Self { ty, low: 1.0, high: 1.0, nan: nan || infinite || zero },
            FloatOp::Mul if same => hull(&[self.abs().low, self.abs().high].map(|x| (x, x))),
            // Only a zero can cause NaN or a pole away from the corners.
            FloatOp::Mul if infinite && right.contains(0.0) || zero && right.has_infinity() => {
                Self::top(ty)
            }
            FloatOp::Div if right.contains(0.0) => Self::top(ty),
            _ => {
                hull(&[(low, right.low), (low, right.high), (high, right.low), (high, right.high)])
            }
        }
    }

    /// Applies a function; all of them are monotone.
    pub fn function(mut self, function: FloatFn) -> Self {
        if function == FloatFn::Sqrt && self.low < 0.0 {
            (self.low, self.nan) = (0.0, true);
        }
        if !self.has_numbers() {
            return Self::nan(self.ty);
        }
        let (low, high) = (function.apply(self.low), function.apply(self.high));
        Self { nan: self.nan, ..Self::new(self.ty, low, high) }
    }

    /// The result of a comparison, if it is the same for all pairs of elements.
    pub fn compare(self, op: CmpOp, right: Self) -> Option<bool> {
        let Self { low, high, .. } = self;
        let (always, never) = match op {
            CmpOp::Eq => {
                (high <= right.low && right.high <= low, high < right.low || right.high < low)
            }
            CmpOp::Ne => return self.compare(CmpOp::Eq, right).map(|equal| !equal),
            CmpOp::Lt => (high < right.low, low >= right.high),
            CmpOp::Le => (high <= right.low, low > right.high),
        };
        if never || !self.has_numbers() || !right.has_numbers() {
            return Some(false);
        }
        (always && !self.nan && !right.nan).then_some(true)
    }

    /// Backward comparison: both operands restricted to `self op right`; `None` if unsatisfiable.
    pub fn assume(self, op: CmpOp, right: Self) -> Option<(Self, Self)> {
        let (high, low) = match op {
            CmpOp::Ne => return Some((self, right)),
            CmpOp::Eq => {
                let (right, left) = right.assume(CmpOp::Le, self)?;
                return left.assume(CmpOp::Le, right);
            }
            CmpOp::Lt => (self.ty.next_down(right.high), self.ty.next_up(self.low)),
            CmpOp::Le => (right.high, self.low),
        };
        let left = Self { high: self.high.min(high), nan: false, ..self };
        let right = Self { low: right.low.max(low), nan: false, ..right };
        (left.has_numbers() && right.has_numbers()).then_some((left, right))
    }
}

impl Neg for FloatInterval {
    type Output = Self;
    fn neg(self) -> Self {
        Self { low: -self.high, high: -self.low, ..self }
    }
}

impl fmt::Display for FloatInterval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.has_numbers(), if self.nan { "|NaN" } else { "" }) {
            (true, nan) => write!(f, "{:?}..{:?}{nan}", self.low, self.high),
            (false, _) => f.write_str("NaN"),
        }
    }
}
