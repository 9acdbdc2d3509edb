// SPDX-License-Identifier: Apache-2.0
//! Widening with thresholds (Blanchet et al., *A Static Analyzer for Large Safety-Critical
//! Software*, 2003, section 7.1.2): an unstable bound moves to the next threshold.
//!
//! Thresholds must be ascending. Each operator returns an upper bound of both operands.

use crate::{FloatInterval, Interval, IntervalSet};

/// The greatest threshold up to `low` and the least one from `high` on.
fn enclosing<T: Copy + Into<B>, B: PartialOrd>(
    thresholds: &[T],
    low: B,
    high: B,
) -> [Option<B>; 2] {
    let below = thresholds[..thresholds.partition_point(|&t| t.into() <= low)].last();
    let above = thresholds.get(thresholds.partition_point(|&t| t.into() < high));
    [below, above].map(|threshold| threshold.map(|&t| t.into()))
}

impl Interval {
    /// Moves both bounds outwards to the next threshold, but not beyond `limits`.
    pub fn round_out(self, thresholds: &[impl Copy + Into<i128>], limits: Self) -> Self {
        let [low, high] = enclosing(thresholds, self.low, self.high);
        Self::new(low.unwrap_or(limits.low), high.unwrap_or(limits.high)).meet(limits).join(self)
    }

    /// Widening; iteration stabilises as long as the operands stay within `limits`.
    pub fn widen(self, new: Self, thresholds: &[impl Copy + Into<i128>], limits: Self) -> Self {
        let outer = new.round_out(thresholds, limits);
        Self {
            low: if new.low < self.low { outer.low } else { self.low },
            high: if new.high > self.high { outer.high } else { self.high },
        }
    }
}

impl IntervalSet {
    /// Widens the hull and keeps up to `parts` intervals. Iteration stabilises if `parts` is 1.
    pub fn widen(&self, new: &Self, thresholds: &[i128], limits: Interval, parts: usize) -> Self {
        let joined = self.join(new).coarsen(parts);
        let (inner, outer) = (joined.hull(), self.hull().widen(new.hull(), thresholds, limits));
        let margins = [Interval::new(outer.low, inner.low), Interval::new(inner.high, outer.high)];
        Self::new([joined.intervals(), &margins].concat(), joined.congruence()).unwrap_or(joined)
    }
}

impl FloatInterval {
    /// Widening; iteration stabilises. The thresholds must be values of the format.
    pub fn widen(self, new: Self, thresholds: &[f64]) -> Self {
        let mut result = self.join(new);
        let [low, high] = enclosing(thresholds, new.low, new.high);
        if new.low < self.low && self.has_numbers() {
            result.low = low.unwrap_or(f64::NEG_INFINITY);
        }
        if new.high > self.high && self.has_numbers() {
            result.high = high.unwrap_or(f64::INFINITY);
        }
        result
    }
}
