// SPDX-License-Identifier: Apache-2.0
//! Punctured intervals: the constraint on an integer symbol.

use std::fmt;

use cfa::{CmpOp, IntTy};
use numeric::Interval;

/// The maximum number of excluded interior values (holes) that the intersection of two ranges
/// keeps.
const MAX_HOLES: usize = 4;

/// The signed and the unsigned integer type of `bytes` bytes, in this order.
pub(crate) fn types(bytes: u64) -> [IntTy; 2] {
    [true, false].map(|signed| IntTy { bits: 8 * bytes as u32, signed })
}

/// A non-empty interval without a few interior points, the holes, in ascending order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Range {
    bounds: Interval,
    holes: Vec<i128>,
}

impl From<Interval> for Range {
    fn from(bounds: Interval) -> Self {
        Self { bounds, holes: Vec::new() }
    }
}

impl Range {
    pub(crate) fn of(ty: IntTy) -> Self {
        Interval::of_type(ty).into()
    }

    pub(crate) fn point(value: i128) -> Self {
        Interval::constant(value).into()
    }

    pub(crate) fn between(low: i128, high: i128) -> Option<Self> {
        Interval::new(low, high).non_empty().map(Self::from)
    }

    pub(crate) fn bounds(&self) -> Interval {
        self.bounds
    }

    pub(crate) fn low(&self) -> i128 {
        self.bounds.low
    }

    pub(crate) fn high(&self) -> i128 {
        self.bounds.high
    }

    /// The element of a singleton.
    pub(crate) fn value(&self) -> Option<i128> {
        self.bounds.as_constant()
    }

    pub(crate) fn contains(&self, value: i128) -> bool {
        self.bounds.contains(value) && !self.holes.contains(&value)
    }

    pub(crate) fn includes(&self, other: &Self) -> bool {
        other.bounds.leq(self.bounds) && self.holes.iter().all(|&hole| !other.contains(hole))
    }

    /// Whether neither has holes and `next` starts within or directly after this interval.
    pub(crate) fn is_continued_by(&self, next: &Self) -> bool {
        let adjacent = (self.low()..=self.high() + 1).contains(&next.low());
        adjacent && self.holes.is_empty() && next.holes.is_empty()
    }

    /// Whether every bit pattern of this size is an element.
    pub(crate) fn is_any(&self, bytes: u64) -> bool {
        types(bytes).iter().any(|&ty| self.includes(&Self::of(ty)))
    }

    pub(crate) fn fits(&self, ty: IntTy) -> bool {
        self.bounds.fits(ty)
    }

    /// Over-approximates the intersection; `None` if it is empty.
    pub(crate) fn meet(&self, other: &Self) -> Option<Self> {
        let (mut bounds, mut holes) = (self.bounds.meet(other.bounds), self.all_holes(other));
        holes.iter().for_each(|&hole| bounds.low += i128::from(hole == bounds.low));
        holes.iter().rev().for_each(|&hole| bounds.high -= i128::from(hole == bounds.high));
        holes.retain(|&hole| bounds.contains(hole));
        holes.truncate(MAX_HOLES);
        Some(Self { bounds: bounds.non_empty()?, holes })
    }

    /// Removes an element; `None` if it was the only one.
    pub(crate) fn without(&self, value: i128) -> Option<Self> {
        self.meet(&Self { bounds: Interval::TOP, holes: vec![value] })
    }

    /// Drops the holes.
    pub(crate) fn filled(self) -> Self {
        self.bounds.into()
    }

    /// A range that includes both `self` and `other`.
    pub(crate) fn hull(&self, other: &Self) -> Self {
        let mut holes = self.all_holes(other);
        holes.retain(|&hole| !self.contains(hole) && !other.contains(hole));
        Self { bounds: self.bounds.join(other.bounds), holes }
    }

    /// Rounds the bounds outwards to ascending thresholds, and keeps only holes at thresholds.
    pub(crate) fn widened(&self, thresholds: &[i128], limits: &Self) -> Self {
        let holes = self.holes.iter().copied().filter(|hole| thresholds.contains(hole)).collect();
        Self { bounds: self.bounds.round_out(thresholds, limits.bounds), holes }
    }

    /// The result of a comparison, if it is the same for all pairs of elements.
    pub(crate) fn compare(&self, op: CmpOp, right: &Self) -> Option<bool> {
        match op {
            CmpOp::Eq | CmpOp::Ne if self.meet(right).is_none() => Some(op == CmpOp::Ne),
            _ => self.bounds.compare(op, right.bounds),
        }
    }

    fn all_holes(&self, other: &Self) -> Vec<i128> {
        let mut holes = [&self.holes[..], &other.holes].concat();
        holes.sort_unstable();
        holes.dedup();
        holes
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}, {}]", self.low(), self.high())?;
        self.holes.iter().try_for_each(|hole| write!(f, " not {hole}"))
    }
}
