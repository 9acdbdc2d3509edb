// SPDX-License-Identifier: Apache-2.0
//! Unions of intervals in reduced product with a congruence.

use crate::machine::{BinOp, IntTy, Undefined};
use crate::{Congruence, Interval};

/// A non-empty set of integers: the elements of a congruence that lie in one of some intervals.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IntervalSet {
    intervals: Vec<Interval>,
    congruence: Congruence,
}

impl From<Interval> for IntervalSet {
    /// The set of all elements of `interval`, which must not be empty.
    fn from(interval: Interval) -> Self {
        let congruence = interval.as_constant().map_or(Congruence::TOP, Congruence::constant);
        Self { intervals: vec![interval], congruence }
    }
}

impl IntervalSet {
    /// The reduced product of arbitrary intervals and a congruence; `None` if it is empty.
    pub fn new(mut intervals: Vec<Interval>, congruence: Congruence) -> Option<Self> {
        intervals.retain(|interval| !interval.is_empty());
        intervals.sort_unstable();
        intervals.dedup_by(|next, last| {
            let touches = next.low <= last.high.saturating_add(1);
            if touches {
                *last = last.join(*next);
            }
            touches
        });
        intervals.retain_mut(|interval| {
            *interval = match (congruence.modulus(), congruence.residue()) {
                (0, value) => interval.meet(Interval::constant(value)),
                (1, _) => *interval,
                (m, r) => {
                    let (up, down) = (r - interval.low % m, interval.high % m - r);
                    *interval + Interval::new(up.rem_euclid(m), -down.rem_euclid(m))
                }
            };
            !interval.is_empty()
        });
        let hull = intervals.first()?.join(*intervals.last()?);
        let congruence = hull.as_constant().map_or(congruence, Congruence::constant);
        Some(Self { intervals, congruence })
    }

    /// The intervals: ascending, disjoint, and with finite bounds that are elements.
    pub fn intervals(&self) -> &[Interval] {
        &self.intervals
    }

    /// The congruence that all elements satisfy.
    pub fn congruence(&self) -> Congruence {
        self.congruence
    }

    /// The convex hull.
    pub fn hull(&self) -> Interval {
        self.intervals[0].join(self.intervals[self.intervals.len() - 1])
    }

    /// Whether `value` is an element.
    pub fn contains(&self, value: i128) -> bool {
        self.congruence.contains(value) && self.intervals.iter().any(|part| part.contains(value))
    }

    /// A sufficient condition for inclusion.
    pub fn leq(&self, other: &Self) -> bool {
        self.intervals.iter().all(|part| other.intervals.iter().any(|&outer| part.leq(outer)))
            && self.congruence.leq(other.congruence)
    }

    /// Over-approximates the union.
    pub fn join(&self, other: &Self) -> Self {
        let intervals = [self.intervals(), other.intervals()].concat();
        Self::new(intervals, self.congruence.join(other.congruence))
            .expect("operands are non-empty")
    }

    /// Over-approximates the intersection; `None` if it is empty.
    pub fn meet(&self, other: &Self) -> Option<Self> {
        let intervals = self.pairs(other).map(|(a, b)| a.meet(b)).collect();
        Self::new(intervals, self.congruence.meet(other.congruence)?)
    }

    /// Removes one element; `None` if it was the only one.
    pub fn without(&self, value: i128) -> Option<Self> {
        let intervals = vec![Interval::at_most(value - 1), Interval::at_least(value + 1)];
        self.meet(&Self { intervals, congruence: Congruence::TOP })
    }

    /// Closes the smallest gaps until at most `limit` intervals remain.
    pub fn coarsen(mut self, limit: usize) -> Self {
        let parts = &mut self.intervals;
        while parts.len() > limit
            && let Some(at) = (1..parts.len()).min_by_key(|&at| (parts[at] - parts[at - 1]).low)
        {
            parts[at - 1].high = parts.remove(at).high;
        }
        self
    }

    /// Reduces the elements modulo 2^bits into `ty`.
    pub fn wrap(self, ty: IntTy) -> Self {
        if self.hull().fits(ty) {
            return self;
        }
        let all = Interval::of_type(ty);
        let wrapped = self.intervals.iter().flat_map(|part| match part.wrap_bounds(ty) {
            Some(Interval { low, high }) if low > high => {
                [Interval { low, ..all }, Interval { high, ..all }]
            }
            bounds => [bounds.unwrap_or(all); 2],
        });
        Self::new(wrapped.collect(), self.congruence.wrap(ty)).unwrap_or_else(|| all.into())
    }

    /// A binary machine operator on values of `ty`, before [`IntervalSet::wrap`].
    ///
    /// # Errors
    /// If the operation may be undefined for some pair of elements.
    pub fn binary_unwrapped(&self, op: BinOp, ty: IntTy, right: &Self) -> Result<Self, Undefined> {
        if op == BinOp::BitAnd {
            for (mask, value) in [(self, right), (right, self)] {
                if let Some(mask @ 1..) = mask.hull().as_constant()
                    && mask & (mask + 1) == 0
                    && value.hull().low >= 0
                {
                    let divisor = Interval::constant(mask + 1).into();
                    return value.binary_unwrapped(BinOp::Rem, ty, &divisor);
                }
            }
        }
        let parts = self.pairs(right).map(|(a, b)| a.binary_unwrapped(op, ty, b));
        let intervals = parts.collect::<Result<_, _>>()?;
        let (a, b) = (self.congruence, right.congruence);
        let congruence = match (op, right.hull().as_constant()) {
            (BinOp::Add, _) => a + b,
            (BinOp::Sub, _) => a + -b,
            (BinOp::Mul, _) => a * b,
            (BinOp::Shl, Some(amount)) => a * Congruence::constant(1 << amount),
            (BinOp::Rem, _) if self.hull().abs().high < right.hull().abs().low => a,
            (BinOp::Rem, Some(divisor)) => a.modulo(divisor),
            _ => Congruence::TOP,
        };
        Ok(Self::new(intervals, congruence).unwrap_or_else(|| Interval::TOP.into()))
    }

    fn pairs(&self, other: &Self) -> impl Iterator<Item = (Interval, Interval)> {
        self.intervals.iter().flat_map(|&a| other.intervals.iter().map(move |&b| (a, b)))
    }
}
