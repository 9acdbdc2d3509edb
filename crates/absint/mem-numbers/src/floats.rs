// SPDX-License-Identifier: Apache-2.0
//! Ranges of the bit patterns of floating-point numbers.
//!
//! The patterns of the numbers from -1 to 2 form two intervals: from that of +0 up to that of 2, and
//! from that of -0 up to that of -1. Their hull has infinity and NaNs too. So a [`Range`] may have a
//! *gap* that ends just below a sign bit. That is a fact about integers, which stays true however the
//! program reads the bits.

use std::num::NonZeroU64;

use cfa::FloatTy;
use numeric::{FloatInterval, Interval};

use crate::numbers::Range;

/// The thresholds of all widenings. The numbers between them can be converted to `int`.
const LATE_THRESHOLDS: [f64; 3] = [-1e9, 0.0, 1e9];
/// The further thresholds of early widenings: the unit interval, and the limits of samples of 8 and
/// 16 bits with a margin for rounding errors.
const EARLY_THRESHOLDS: [f64; 6] = [-32768.5, -1.0, 1.0, 255.5, 32767.5, 65535.5];

/// The narrowest format that has the pattern `bits`.
fn format_of(bits: i128) -> FloatTy {
    if bits <= FloatTy::F32.bits().max() { FloatTy::F32 } else { FloatTy::F64 }
}

impl Range {
    /// The patterns of `values`.
    pub fn of_floats(values: FloatInterval) -> Self {
        let ty = values.ty;
        let range = if values.nan || !values.contains(0.0) {
            Self::new(values.to_bits().unwrap_or(Interval::of_type(ty.bits())))
        } else {
            let from_zero = |zero: f64, bound: f64| {
                Self::new(Interval::new(ty.encode(zero), ty.encode(bound.copysign(zero))))
            };
            from_zero(0.0, values.high).join(&from_zero(-0.0, values.low))
        };
        Self { is_float: true, ..range }
    }

    /// The values whose patterns are in this range, which must lie within the bits of `ty`.
    pub fn floats(&self, ty: FloatTy) -> FloatInterval {
        let parts = self.parts().map(|bits| FloatInterval::from_bits(ty, bits));
        parts.reduce(FloatInterval::join).unwrap_or(FloatInterval::top(ty))
    }

    /// The numbers that are left out, if the interval has some of them.
    pub fn gap(&self) -> Option<Interval> {
        let start = i128::from(self.gap_start?.get());
        let gap = Interval::new(start, format_of(start).sign_bit() - 1);
        gap.meet(self.interval).non_empty().map(|_| gap)
    }

    /// The non-empty intervals below and above the gap.
    pub fn parts(&self) -> impl Iterator<Item = Interval> + use<> {
        let parts = match self.gap() {
            Some(gap) => [Interval::at_most(gap.low - 1), Interval::at_least(gap.high + 1)]
                .map(|side| side.meet(self.interval).non_empty()),
            None => [Some(self.interval), None],
        };
        parts.into_iter().flatten()
    }

    /// The start of a gap that both ranges leave, if their `hull` looks like numbers of both signs.
    pub(crate) fn common_gap(&self, other: &Self, hull: Interval) -> Option<NonZeroU64> {
        let ty = format_of(hull.high);
        let sign = ty.sign_bit();
        if !(0..sign).contains(&hull.low)
            || hull.high < sign
            || hull.high > ty.encode(f64::NEG_INFINITY)
        {
            return None;
        }
        let positive = self.parts().chain(other.parts()).filter(|part| part.low < sign);
        let mut start = positive.map(|part| part.high + 1).max()?;
        if format_of(start) != ty {
            // The start must tell where the gap ends. This only adds subnormal numbers.
            start = FloatTy::F32.bits().max() + 1;
        }
        NonZeroU64::new(start as u64).filter(|_| start < sign)
    }

    /// Widens this range of patterns to include `joined`, its join with a new range. An unstable
    /// bound of the values moves to the next threshold.
    pub(crate) fn widen_floats(&self, joined: &Self, uses_landmarks: bool) -> Self {
        if joined == self {
            return *joined;
        }
        let ty = format_of(joined.interval.high);
        let mut thresholds = LATE_THRESHOLDS.to_vec();
        if uses_landmarks {
            thresholds.extend(EARLY_THRESHOLDS);
            if (0..ty.encode(f64::INFINITY)).contains(&joined.landmarks.high) {
                let landmark = ty.decode(joined.landmarks.high);
                thresholds.extend([-landmark, landmark]);
            }
            thresholds.sort_by(f64::total_cmp);
        }
        Self::of_floats(self.floats(ty).widen(joined.floats(ty), &thresholds)).join(joined)
    }
}

#[cfg(test)]
mod tests {
    use itertools::iproduct;

    use super::*;

    #[test]
    fn joins_and_widenings_keep_all_patterns() {
        let magnitudes = [0.0, 5e-324, 1e-45, 0.5, 300.0, 1e30, f64::INFINITY, f64::NAN];
        let patterns = iproduct!([FloatTy::F32, FloatTy::F64], magnitudes, [0, 1])
            .map(|(ty, magnitude, sign)| ty.encode(magnitude) + sign * ty.sign_bit());
        let only = |bits| Range { is_float: true, ..Range::new(Interval::constant(bits)) };
        let limits = Interval::of_type(FloatTy::F64.bits());
        for (a, b, c) in iproduct!(patterns.clone(), patterns.clone(), patterns) {
            let old = only(a).join(&only(b));
            for all in [old.join(&only(c)), old.widen(&only(c), limits, true)] {
                for bits in [a, b, c] {
                    assert!(all.parts().any(|part| part.contains(bits)), "{bits:x} in {all:?}");
                    assert_eq!(all.join(&only(bits)), all);
                }
            }
        }
    }

    #[test]
    fn numbers_of_both_signs_are_kept_exactly() {
        for ty in [FloatTy::F32, FloatTy::F64] {
            let values = FloatInterval::new(ty, -1.0, 2.5);
            assert_eq!(Range::of_floats(values).floats(ty), values);
        }
    }
}
