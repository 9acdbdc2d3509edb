// SPDX-License-Identifier: Apache-2.0
//! Sets of offsets as strided intervals (Reps, Balakrishnan and Lim, 2006).

use num_integer::gcd;
use numeric::Interval;

/// The largest distance that is represented exactly. A bound beyond it becomes infinite.
const FAR: i64 = 1 << 30;

/// A number of bytes. The extreme values stand for infinity.
pub(crate) type Bytes = i32;

/// `bound` as a lower bound of a number of bytes.
pub(crate) fn at_least(bound: i128) -> Bytes {
    if bound < (-FAR).into() { Bytes::MIN } else { bound.min(FAR.into()) as Bytes }
}

fn at_most(bound: i128) -> Bytes {
    if bound > FAR.into() { Bytes::MAX } else { bound.max((-FAR).into()) as Bytes }
}

/// A lower bound of the sum of two numbers with the given lower bounds.
pub(crate) fn least_sum(one: Bytes, other: Bytes) -> Bytes {
    if one == Bytes::MIN || other == Bytes::MIN {
        return Bytes::MIN;
    }
    at_least(i128::from(one) + i128::from(other))
}

/// A lower bound of the negation of a number with the upper bound `high`.
pub(crate) fn least_negation(high: Bytes) -> Bytes {
    if high == Bytes::MAX { Bytes::MIN } else { -high }
}

/// The numbers from `low` to `high` that are congruent to `phase` modulo `stride`. A finite bound
/// is itself a member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Offsets {
    pub(crate) low: Bytes,
    pub(crate) high: Bytes,
    /// 0 for a single offset, which is then the phase.
    pub(crate) stride: Bytes,
    phase: Bytes,
}

impl Offsets {
    pub(crate) const ALL: Self = Self { low: Bytes::MIN, high: Bytes::MAX, stride: 1, phase: 0 };
    pub(crate) const ZERO: Self = Self { low: 0, high: 0, stride: 0, phase: 0 };

    pub(crate) fn constant(offset: i64) -> Self {
        if !(-FAR..=FAR).contains(&offset) {
            return Self::ALL;
        }
        let offset = offset as Bytes;
        Self { low: offset, high: offset, stride: 0, phase: offset }
    }

    /// The multiples of `stride` within `range`, which must contain one.
    pub(crate) fn multiples(range: Interval, stride: i128) -> Self {
        let stride = if (1..=FAR.into()).contains(&stride) { stride as Bytes } else { 1 };
        Self::new(at_least(range.low), at_most(range.high), stride, 0).unwrap_or(Self::ALL)
    }

    /// `None` if no number has all these properties.
    fn new(mut low: Bytes, mut high: Bytes, stride: Bytes, phase: i64) -> Option<Self> {
        if stride == 0 {
            return (i64::from(low)..=high.into()).contains(&phase).then(|| Self::constant(phase));
        }
        let remainder = |number: i64| number.rem_euclid(stride.into()) as Bytes;
        if low != Bytes::MIN {
            low = low.saturating_add(remainder(phase - i64::from(low)));
        }
        if high != Bytes::MAX {
            high = high.saturating_sub(remainder(i64::from(high) - phase));
        }
        if low == high {
            return Some(Self::constant(low.into()));
        }
        (low < high).then(|| Self { low, high, stride, phase: remainder(phase) })
    }

    pub(crate) fn is_constant(self) -> bool {
        self.stride == 0
    }

    /// The bounds as an interval.
    pub(crate) fn range(self) -> Interval {
        Interval::new(
            if self.low == Bytes::MIN { Interval::TOP.low } else { self.low.into() },
            if self.high == Bytes::MAX { Interval::TOP.high } else { self.high.into() },
        )
    }

    /// All sums of a member of `self` and one of `other`.
    pub(crate) fn plus(self, other: Self) -> Self {
        let range = self.range() + other.range();
        let phase = i64::from(self.phase) + i64::from(other.phase);
        Self::new(at_least(range.low), at_most(range.high), gcd(self.stride, other.stride), phase)
            .unwrap_or(Self::ALL)
    }

    /// All numbers with the same alignment, which is all that a wrap-around preserves.
    pub(crate) fn wrapped(self) -> Self {
        Self::multiples(Interval::TOP, 1 << (self.stride | self.phase).trailing_zeros().min(12))
    }

    /// All numbers with the same stride and phase.
    pub(crate) fn unbounded(self) -> Self {
        if self.is_constant() { self } else { Self { low: Bytes::MIN, high: Bytes::MAX, ..self } }
    }

    /// The members from `low` to `high`; `None` if there are none.
    pub(crate) fn within(self, low: Bytes, high: Bytes) -> Option<Self> {
        if low <= self.low && self.high <= high {
            return Some(self);
        }
        Self::new(self.low.max(low), self.high.min(high), self.stride, self.phase.into())
    }

    pub(crate) fn join(self, other: Self) -> Self {
        if self == other {
            return self;
        }
        let distance = i64::from(self.phase) - i64::from(other.phase);
        let stride = gcd(gcd(self.stride, other.stride).into(), distance);
        let stride = if stride > FAR { 1 } else { stride as Bytes };
        Self::new(self.low.min(other.low), self.high.max(other.high), stride, self.phase.into())
            .unwrap_or(Self::ALL)
    }

    pub(crate) fn includes(self, other: Self) -> bool {
        self.low <= other.low && other.high <= self.high && self.join(other) == self
    }

    /// A superset of both in which the bounds that `new` exceeds are 0 or infinite.
    pub(crate) fn widen(self, new: Self) -> Self {
        let Self { mut low, mut high, stride, phase } = self.join(new);
        if low < self.low {
            low = if low < 0 { Bytes::MIN } else { 0 };
        }
        if high > self.high {
            high = Bytes::MAX;
        }
        Self::new(low, high, stride, phase.into()).unwrap_or(Self::ALL)
    }
}

/// Elements of one size at some offsets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Elements {
    pub(crate) starts: Offsets,
    pub(crate) bytes: Bytes,
}

impl Elements {
    /// The greatest distance from a pointer that is part of a [span](Self::span).
    const MAX_SPAN: i128 = 1 << 20;

    /// One element that covers them all, unless that is very large.
    pub(crate) fn span(self) -> Option<Self> {
        let Offsets { low, high, .. } = self.starts;
        (self.starts.range().abs().high <= Self::MAX_SPAN)
            .then(|| Self { starts: Offsets::constant(low.into()), bytes: high - low + self.bytes })
    }

    /// Whether bytes lie between each two of them.
    pub(crate) fn have_gaps(self) -> bool {
        self.starts.is_constant() || self.bytes < self.starts.stride
    }

    /// The distances from an element of `other` to one of `self` are congruent to the second result
    /// modulo the first.
    fn distances_from(self, other: Self) -> (i64, i64) {
        let period = i64::from(gcd(self.starts.stride, other.starts.stride));
        let distance = i64::from(self.starts.phase) - i64::from(other.starts.phase);
        (period, distance.checked_rem_euclid(period).unwrap_or(distance))
    }

    /// Whether the two may have a byte in common.
    pub(crate) fn overlaps(self, other: Self) -> bool {
        let precedes = |first: Self, second: Self| {
            i64::from(first.starts.high) + i64::from(first.bytes) <= second.starts.low.into()
        };
        if precedes(self, other) || precedes(other, self) {
            return false;
        }
        let (period, distance) = self.distances_from(other);
        period == 0 || distance < other.bytes.into() || period - distance < self.bytes.into()
    }

    /// Whether an element of `self` lies entirely within each element of `other` that it overlaps.
    pub(crate) fn is_nested_in(self, other: Self) -> bool {
        let (period, distance) = self.distances_from(other);
        let [inner, outer] = [self.bytes, other.bytes].map(i64::from);
        if period == 0 {
            return distance >= 0 && distance + inner <= outer;
        }
        [period, distance, outer].iter().all(|number| number % inner == 0)
    }
}
