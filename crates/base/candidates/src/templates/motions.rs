// SPDX-License-Identifier: Apache-2.0
//! Templates for how a loop moves its quantities, which need no count of its iterations.

use itertools::iproduct;
use numeric::{CmpOp, IntTy, Interval};

use super::{Instances, Origin};
use crate::formula::{Comparison, Sum};
use crate::vocabulary::{Alternative, Branch, Quantity, QuantityId, Vocabulary};

/// The type in which the distances that different quantities have moved are compared.
pub(super) const DISTANCE: IntTy = IntTy { bits: 64, signed: false };

/// The way in which a quantity moves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    Up,
    Down,
}

impl<T: Copy> Quantity<T> {
    /// `sum` plus `factor` times the distance that this quantity has moved since the entry of the loop.
    pub(super) fn add_distance(&self, sum: Sum<T>, factor: i128) -> Option<Sum<T>> {
        Some(sum.plus(factor, self.atom).plus(-factor, self.motion.entry?))
    }

    /// The comparison which says that it has moved in no other direction.
    pub(super) fn has_moved(&self, direction: Direction) -> Option<Comparison<T>> {
        let has_risen = Comparison::of_atoms(self.motion.entry?, CmpOp::Le, self.atom);
        Some(if direction == Direction::Up { has_risen } else { has_risen.mirrored() })
    }

    fn may_move(&self, direction: Direction) -> bool {
        let increments = self.motion.step.map(Interval::constant).or(self.motion.increments);
        increments
            .is_none_or(|it| if direction == Direction::Up { it.high > 0 } else { it.low < 0 })
    }
}

impl<T: Copy> Vocabulary<T> {
    /// Whether the quantity `id` has no constant step, moves only in one `direction`, and the loop ends at a limit
    /// that lies there.
    pub(super) fn approaches_limit(&self, id: QuantityId, direction: Direction) -> bool {
        let is_limit = |branch: &Branch<T>| match (&branch.comparison, direction) {
            (Some((moving, CmpOp::Lt | CmpOp::Le, _)), Direction::Up)
            | (Some((_, CmpOp::Lt | CmpOp::Le, moving)), Direction::Down) => {
                branch.alternative == Alternative::Leaves && moving.reads.contains(&id)
            }
            _ => false,
        };
        let quantity = self.quantity(id);
        let opposite = if direction == Direction::Up { Direction::Down } else { Direction::Up };
        quantity.pace().is_none()
            && !quantity.may_move(opposite)
            && self.branches.iter().any(is_limit)
    }
}

/// The integer other than 0 by which `unit` must be multiplied to give `multiple`.
fn ratio<T: Copy + Eq>(multiple: &Sum<T>, unit: &Sum<T>) -> Option<i128> {
    let ratio = match unit.summands.first() {
        Some((factor, _)) => multiple.summands.first()?.0 / factor,
        None => multiple.constant.checked_div(unit.constant)?,
    };
    let summands = unit.summands.iter().map(|&(factor, monomial)| (factor * ratio, monomial));
    let scaled = Sum { summands: summands.collect(), constant: unit.constant * ratio };
    (ratio != 0 && scaled == *multiple).then_some(ratio)
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn unchanged(&mut self) {
        for (id, quantity) in self.vocabulary.numbered() {
            if let Some(entry) = quantity.motion.entry {
                self.add(
                    Origin::Quantity(id),
                    Comparison::of_atoms(quantity.atom, CmpOp::Eq, entry),
                );
            }
        }
    }

    pub(super) fn monotonic(&mut self) {
        for (id, quantity) in self.vocabulary.subjects().filter(|it| it.1.motion.values.is_none()) {
            for direction in [Direction::Up, Direction::Down] {
                if quantity.may_move(direction)
                    && let Some(comparison) = quantity.has_moved(direction)
                {
                    let is_reliable = self.vocabulary.approaches_limit(id, direction);
                    self.add(Origin::Quantity(id), comparison).is_reliable = is_reliable;
                }
            }
        }
    }

    /// Equations between quantities that move in proportion, but by varying amounts, as a pointer and
    /// the remaining length do.
    pub(super) fn proportions(&mut self) {
        let irregular = self.vocabulary.numbered().filter(|it| it.1.motion.step.is_none());
        let leaders = irregular.clone().filter(|it| it.1.is_subject);
        for ((leader_id, leader), (id, follower)) in iproduct!(leaders, irregular) {
            let amounts = follower.motion.amount.as_ref().zip(leader.motion.amount.as_ref());
            let Some(factor) = amounts.and_then(|(own, unit)| ratio(own, unit)) else { continue };
            let is_mirrored = factor.abs() == 1 && id < leader_id && follower.is_subject;
            if id != leader_id
                && !is_mirrored
                && let Some(moved) = follower.add_distance(Sum::constant(0), 1)
                && let Some(expected) = leader.add_distance(Sum::constant(0), factor)
            {
                let equation = Comparison::new(moved, CmpOp::Eq, expected, DISTANCE);
                self.add(Origin::Pair(id, leader_id), equation);
            }
        }
    }

    /// These bounds show that a sum, or a variable that grows only in some iterations, does not wrap around.
    pub(super) fn growths(&mut self) {
        let counters = self.vocabulary.numbered().filter(|it| it.1.motion.rates.contains(&1));
        for ((id, growing), (counter_id, counter)) in
            iproduct!(self.vocabulary.subjects(), counters)
        {
            let base = growing.constants.iter().copied().max().unwrap_or(0);
            for &rate in growing.motion.rates.iter().filter(|&&rate| rate > 0 && id != counter_id) {
                let widest = growing.atom.ty.bits.max(counter.atom.ty.bits);
                let ty = IntTy { bits: widest + rate.ilog2() + 3, signed: true };
                if ty.bits < i128::BITS {
                    let limit = Sum::constant(base).plus(rate, counter.atom);
                    let bound = Comparison::new(growing.atom, CmpOp::Le, limit, ty);
                    self.add(Origin::Pair(id, counter_id), bound);
                }
            }
        }
    }

    pub(super) fn conserved_sums(&mut self) {
        let quantities = &self.vocabulary.quantities;
        let counters = quantities.iter().filter_map(|it| Some((it.atom, it.pace()?)));
        let unchanged = quantities.iter().filter(|it| it.motion.step == Some(0));
        for ((x, x_step), (y, y_step), bound) in iproduct!(counters.clone(), counters, unchanged) {
            if x != y && x_step.abs() == y_step.abs() && [x.ty, y.ty] == [bound.atom.ty; 2] {
                let sum = Sum::from(x).plus(-x_step / y_step, y);
                let at_most = Comparison::new(sum, CmpOp::Le, bound.atom, x.ty);
                self.add(Origin::Other, at_most.clone());
                self.add(Origin::Other, at_most.mirrored());
            }
        }
    }
}
