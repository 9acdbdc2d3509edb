// SPDX-License-Identifier: Apache-2.0
//! Integer intervals (Moore, 1966; Cousot and Cousot, 1977).
//!
//! The operators `+`, `-` and `*` are those of the mathematical integers; a bound that overflows
//! becomes infinite. [`Interval::binary`] and [`Interval::wrap`] give the machine semantics.

use std::fmt;
use std::ops::{Add, Mul, Neg, Sub};

use serde::{Deserialize, Serialize};

use crate::machine::{BinOp, CmpOp, IntTy, UnOp, Undefined, binary_value};

const INFINITY: i128 = i128::MAX;

/// The integers from `low` to `high`, inclusive; empty if `low > high`.
///
/// Arithmetic on an empty interval gives an arbitrary interval. `Ord` is lexicographic; the
/// lattice order is [`Interval::leq`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Interval {
    /// The lower bound; `-i128::MAX` means unbounded.
    pub low: i128,
    /// The upper bound; `i128::MAX` means unbounded.
    pub high: i128,
}

impl Interval {
    /// All integers.
    pub const TOP: Self = Self::new(-INFINITY, INFINITY);
    /// The non-negative integers.
    pub const NATURAL: Self = Self::at_least(0);
    /// The truth values 0 and 1.
    pub const BOOL: Self = Self::new(0, 1);

    /// The integers from `low` to `high`.
    #[inline]
    pub const fn new(low: i128, high: i128) -> Self {
        // Excluding `i128::MIN` makes negation total.
        Self { low: low + (low == i128::MIN) as i128, high: high + (high == i128::MIN) as i128 }
    }

    /// A singleton.
    #[inline]
    pub const fn constant(value: i128) -> Self {
        Self::new(value, value)
    }

    /// The integers from `low` upwards.
    pub const fn at_least(low: i128) -> Self {
        Self::new(low, INFINITY)
    }

    /// The integers up to `high`.
    pub const fn at_most(high: i128) -> Self {
        Self::new(-INFINITY, high)
    }

    /// All values of a machine type.
    #[inline]
    pub fn of_type(ty: IntTy) -> Self {
        Self { low: ty.min(), high: ty.max() }
    }

    /// The lower bound, if it is finite.
    #[inline]
    pub fn lower(self) -> Option<i128> {
        (self.low > -INFINITY).then_some(self.low)
    }

    /// The upper bound, if it is finite.
    #[inline]
    pub fn upper(self) -> Option<i128> {
        (self.high < INFINITY).then_some(self.high)
    }

    /// The element of a singleton.
    #[inline]
    pub fn as_constant(self) -> Option<i128> {
        (self.lower()? == self.upper()?).then_some(self.low)
    }

    /// Whether there is no element.
    pub fn is_empty(self) -> bool {
        self.low > self.high
    }

    /// The interval, unless it is empty.
    pub fn non_empty(self) -> Option<Self> {
        (!self.is_empty()).then_some(self)
    }

    /// Whether `value` is an element.
    #[inline]
    pub fn contains(self, value: i128) -> bool {
        Self::constant(value).leq(self)
    }

    /// Inclusion; exact unless `self` is empty.
    #[inline]
    pub fn leq(self, other: Self) -> bool {
        other.low <= self.low && self.high <= other.high
    }

    /// Whether all elements are values of `ty`.
    #[inline]
    pub fn fits(self, ty: IntTy) -> bool {
        self.leq(Self::of_type(ty))
    }

    /// The convex hull.
    #[inline]
    pub fn join(self, other: Self) -> Self {
        Self { low: self.low.min(other.low), high: self.high.max(other.high) }
    }

    /// The intersection, which may be empty.
    #[inline]
    pub fn meet(self, other: Self) -> Self {
        Self { low: self.low.max(other.low), high: self.high.min(other.high) }
    }

    /// Bounds the powers of the elements.
    pub fn pow(self, exponent: u32) -> Self {
        let base = if exponent.is_multiple_of(2) { self.abs() } else { self };
        Self::new(base.low.saturating_pow(exponent), base.high.saturating_pow(exponent))
    }

    /// Bounds the absolute values of the elements.
    pub fn abs(self) -> Self {
        Self::new(self.low.max(-self.high).max(0), self.high.max(-self.low))
    }

    /// Reduces the elements modulo 2^bits into `ty`.
    #[inline]
    pub fn wrap(self, ty: IntTy) -> Self {
        self.wrap_bounds(ty).and_then(Self::non_empty).unwrap_or(Self::of_type(ty))
    }

    /// Both bounds reduced into `ty`, if the interval has at most 2^bits elements.
    #[inline]
    pub(crate) fn wrap_bounds(self, ty: IntTy) -> Option<Self> {
        let width = self.upper()?.checked_sub(self.lower()?)?;
        (width < 1 << ty.bits).then(|| Self { low: ty.wrap(self.low), high: ty.wrap(self.high) })
    }

    /// A unary machine operator on values of `ty`.
    pub fn unary(self, op: UnOp, ty: IntTy) -> Self {
        match op {
            UnOp::Neg => (-self).wrap(ty),
            UnOp::BitNot => Self::new(!self.high, !self.low).wrap(ty),
        }
    }

    /// Over-approximates `self op right` with wrap-around in `ty`; exact on singletons. Fails if
    /// the operation may be undefined, as for a divisor that may be 0.
    ///
    /// # Errors
    /// If the operation is undefined for some pair of elements.
    pub fn binary(self, op: BinOp, ty: IntTy, right: Self) -> Result<Self, Undefined> {
        if self.low == self.high && right.low == right.high {
            return binary_value(op, ty, self.low, right.low).map(Self::constant);
        }
        Ok(self.binary_unwrapped(op, ty, right)?.wrap(ty))
    }

    /// Like [`Interval::binary`], but before the reduction into `ty`. A product may be unbounded.
    ///
    /// # Errors
    /// If the operation is undefined for some pair of elements.
    pub fn binary_unwrapped(self, op: BinOp, ty: IntTy, right: Self) -> Result<Self, Undefined> {
        Ok(match op {
            _ if self.is_empty() || right.is_empty() => Self::of_type(ty),
            BinOp::Add => self + right,
            BinOp::Sub => self - right,
            BinOp::Mul => self * right,
            BinOp::MulOverflows => {
                let product = self * right;
                let always = product.meet(Self::of_type(ty)).is_empty();
                Self::new(always.into(), (!product.fits(ty)).into())
            }
            BinOp::Div | BinOp::Rem if right.contains(0) => return Err(Undefined::DivisionByZero),
            BinOp::Div | BinOp::Rem if self.contains(ty.min()) && right.contains(-1) => {
                return Err(Undefined::DivisionOverflow);
            }
            BinOp::Div => self.corners(right, |x, y| x / y),
            BinOp::Rem => self.remainder(right.abs()),
            BinOp::Shl | BinOp::Shr if right.low < 0 || right.high >= ty.bits.into() => {
                return Err(Undefined::ShiftOutOfRange);
            }
            BinOp::Shl => self * Self::new(1 << right.low, 1 << right.high),
            BinOp::Shr => self.corners(right, |x, y| x >> y),
            BinOp::BitAnd | BinOp::BitOr | BinOp::BitXor => self.bitwise(op, ty, right),
        })
    }

    /// The image under a function that is monotone or antitone in each argument.
    #[inline]
    fn corners(self, other: Self, f: impl Fn(i128, i128) -> i128) -> Self {
        let (a, b) = (f(self.low, other.low), f(self.high, other.low));
        if other.low == other.high {
            return Self::new(a.min(b), a.max(b));
        }
        let (c, d) = (f(self.low, other.high), f(self.high, other.high));
        Self::new(a.min(b).min(c.min(d)), a.max(b).max(c.max(d)))
    }

    /// The remainder by a positive divisor; it has the sign of the dividend.
    fn remainder(self, divisor: Self) -> Self {
        let Self { low, high } = self;
        match divisor.as_constant() {
            _ if self.abs().high < divisor.low => self,
            Some(by) if low / by == high / by => Self::new(low % by, high % by),
            _ => Self::new(low.max(1 - divisor.high).min(0), high.min(divisor.high - 1).max(0)),
        }
    }

    /// Over-approximates the bitwise and, or, or exclusive or of two intervals in `ty`, using that
    /// all elements of an interval share the leading bits in which its bounds agree.
    fn bitwise(self, op: BinOp, ty: IntTy, right: Self) -> Self {
        let mask = (1i128 << ty.bits) - 1;
        let [(x, free_x), (y, free_y)] = [self, right].map(|Self { low, high }| {
            let free = (1i128 << (i128::BITS - ((low ^ high) & mask).leading_zeros())) - 1;
            (low & mask & !free, free)
        });
        let free = free_x | free_y;
        // A non-negative operand bounds a conjunction.
        let cap = |operand: Self| if operand.low >= 0 { operand.high } else { mask };
        let bits = match op {
            BinOp::BitAnd => {
                Self::new(x & y, ((x | free_x) & (y | free_y)).min(cap(self)).min(cap(right)))
            }
            BinOp::BitOr => Self::new(x | y, x | y | free),
            _ => Self::new((x ^ y) & !free, (x ^ y) | free),
        };
        bits.wrap(ty)
    }

    /// The result of a comparison, if it is the same for all pairs of elements.
    #[inline]
    pub fn compare(self, op: CmpOp, right: Self) -> Option<bool> {
        match op {
            CmpOp::Eq | CmpOp::Ne if self.meet(right).is_empty() => Some(op == CmpOp::Ne),
            CmpOp::Eq | CmpOp::Ne => self.join(right).as_constant().map(|_| op == CmpOp::Eq),
            CmpOp::Lt if self.high < right.low => Some(true),
            CmpOp::Le if self.low > right.high => Some(false),
            CmpOp::Lt => (self.lower()? >= right.upper()?).then_some(false),
            CmpOp::Le => (self.upper()? <= right.lower()?).then_some(true),
        }
    }

    /// `Some(true)` if no element is zero, `Some(false)` if zero is the only element, and otherwise
    /// `None`.
    #[inline]
    pub fn truth(self) -> Option<bool> {
        self.compare(CmpOp::Ne, Self::constant(0))
    }

    /// Backward comparison: both operands restricted to `self op right`; `None` if unsatisfiable.
    pub fn assume(self, op: CmpOp, right: Self) -> Option<(Self, Self)> {
        let without = |Self { low, high }, other: Self| {
            let hit = |bound| i128::from(other.as_constant() == Some(bound));
            Self::new(low + hit(low), high - hit(high))
        };
        let (left, right) = match op {
            CmpOp::Eq => (self.meet(right), self.meet(right)),
            CmpOp::Ne => (without(self, right), without(right, self)),
            CmpOp::Lt | CmpOp::Le => {
                let gap = Self::at_least((op == CmpOp::Lt).into());
                (self.meet(right - gap), right.meet(self + gap))
            }
        };
        left.non_empty().zip(right.non_empty())
    }
}

impl Add for Interval {
    type Output = Self;
    #[inline]
    fn add(self, other: Self) -> Self {
        let sum = |a: i128, b, infinite| {
            if a == infinite || b == infinite { infinite } else { a.saturating_add(b) }
        };
        Self::new(sum(self.low, other.low, -INFINITY), sum(self.high, other.high, INFINITY))
    }
}

impl Neg for Interval {
    type Output = Self;
    #[inline]
    fn neg(self) -> Self {
        Self { low: -self.high, high: -self.low }
    }
}

impl Sub for Interval {
    type Output = Self;
    #[inline]
    fn sub(self, other: Self) -> Self {
        self + -other
    }
}

impl Mul for Interval {
    type Output = Self;
    #[inline]
    fn mul(self, other: Self) -> Self {
        self.corners(other, i128::saturating_mul)
    }
}

impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [low, high] =
            [self.lower(), self.upper()].map(|bound| bound.map_or("?".into(), |b| b.to_string()));
        write!(f, "{low}..{high}")
    }
}
