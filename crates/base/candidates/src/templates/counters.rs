// SPDX-License-Identifier: Apache-2.0
//! Templates that relate a quantity to the number of iterations.
//!
//! That number is the ghost counter, if the vocabulary has one. Otherwise one induction variable *leads*, and the
//! others follow it, as in an invariant that a person would write.

use numeric::CmpOp;

use super::motions::{DISTANCE, Direction};
use super::{Instances, Origin};
use crate::formula::{Comparison, Formula, Sum};
use crate::vocabulary::{Quantity, QuantityId, Vocabulary};

/// The greatest guess at how far a quantity moves while the leader makes one step.
const MAX_PACE: i128 = 8;

impl<T: Copy + Eq> Vocabulary<T> {
    /// The induction variable by which the iterations are counted if there is no ghost counter. One that cannot
    /// wrap around is preferred, then one with a small step, then an integer.
    pub fn leader(&self) -> Option<QuantityId> {
        let moving = self.numbered().filter(|(_, it)| {
            self.counter.is_none()
                && it.has_name
                && it.motion.entry.is_some()
                && it.pace().is_some()
        });
        let rank = |&(id, it): &(QuantityId, &Quantity<T>)| {
            (!self.is_bounded(id), it.pace().map(i128::abs), it.is_pointer)
        };
        moving.min_by_key(rank).map(|(id, _)| id)
    }

    /// Whether a reliable guess keeps the induction variable `id` from wrapping around.
    fn is_bounded(&self, id: QuantityId) -> bool {
        let ends_loop = self.exits().any(|(_, branch, _)| {
            branch.is_reliable_exit() && branch.condition.reads.contains(&id)
        });
        ends_loop || self.scans.iter().any(|scan| scan.cursor == id && scan.is_unconditional)
    }

    /// The leader with its step.
    fn pacemaker(&self) -> Option<(QuantityId, &Quantity<T>, i128)> {
        let id = self.leader()?;
        Some((id, self.quantity(id), self.quantity(id).pace()?))
    }
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn progress(&mut self) {
        if let Some(counter) = self.vocabulary.counter {
            self.add(Origin::Other, Comparison::with_constant(counter, CmpOp::Ne, 0));
        }
    }

    pub(super) fn strides(&mut self) {
        if let Some((id, leader, pace)) = self.vocabulary.pacemaker()
            && pace.abs() > 1
            && let Some(value) = leader.add_distance(Sum::constant(0), pace.signum())
        {
            let (ty, modulus) = (leader.atom.ty, pace.abs());
            let is_reliable = self.vocabulary.is_bounded(id) || modulus.count_ones() == 1;
            let formula = Formula::Congruence { value, ty, modulus, residue: 0 };
            self.add(Origin::Quantity(id), formula).is_reliable = is_reliable;
        }
    }

    pub(super) fn steps(&mut self) {
        let pacemaker = self.vocabulary.pacemaker();
        for (id, quantity) in self.vocabulary.numbered() {
            let (Some(entry), Some(step)) = (quantity.motion.entry, quantity.motion.step) else {
                continue;
            };
            let (current, origin) = (quantity.atom, Origin::Quantity(id));
            if let Some(counter) = self.vocabulary.counter {
                let closed_form = Sum::from(entry).plus(step, counter);
                let equation = Comparison::new(current, CmpOp::Eq, closed_form, current.ty);
                self.add(origin, equation).is_reliable = true;
            } else if let Some((leader_id, leader, pace)) = pacemaker
                && id != leader_id
                && step != 0
                && let Some(equation) = follows(quantity, step, leader, pace)
            {
                let wraps_alike = step % pace == 0 && current.ty.bits <= leader.atom.ty.bits;
                let is_reliable = wraps_alike || self.vocabulary.is_bounded(leader_id);
                self.add(origin, equation).is_reliable = is_reliable;
            }
        }
    }

    pub(super) fn drifts(&mut self) {
        let pacemaker = self.vocabulary.pacemaker();
        for (id, quantity) in self.vocabulary.numbered() {
            let motion = &quantity.motion;
            let (None, None, Some(increments)) = (motion.step, &motion.values, motion.increments)
            else {
                continue;
            };
            let origin = Origin::Quantity(id);
            if let Some(counter) = self.vocabulary.counter
                && let Some(moved) = quantity.add_distance(Sum::constant(0), 1)
            {
                // One unsigned comparison states both bounds.
                let excess = moved.plus(-increments.low, counter);
                let most = Sum::constant(0).plus(increments.high - increments.low, counter);
                self.add(origin, Comparison::new(excess, CmpOp::Le, most, counter.ty));
            } else if let Some((_, leader, pace)) = pacemaker
                && increments.low == 0
                && increments.high > 0
            {
                self.stays_behind(origin, quantity, increments.high, leader, pace);
            }
        }
    }

    /// A `cursor` that only some iterations advance, by at most `most`, stays behind the `leader`.
    fn stays_behind(
        &mut self,
        origin: Origin,
        cursor: &Quantity<T>,
        most: i128,
        leader: &Quantity<T>,
        pace: i128,
    ) -> Option<()> {
        self.add(origin, cursor.has_moved(Direction::Up)?);
        for own_pace in 1..=most.min(MAX_PACE) {
            let moved = cursor.add_distance(Sum::constant(0), pace.abs())?;
            let allowed = leader.add_distance(Sum::constant(0), own_pace * pace.signum())?;
            self.add(origin, Comparison::new(moved, CmpOp::Le, allowed, DISTANCE));
        }
        Some(())
    }
}

/// The equation which says that `follower` has made as many steps of `step` as `leader` has made of `pace`.
fn follows<T: Copy>(
    follower: &Quantity<T>,
    step: i128,
    leader: &Quantity<T>,
    pace: i128,
) -> Option<Comparison<T>> {
    let (own_factor, factor) = if step % pace == 0 { (1, step / pace) } else { (pace, step) };
    let moved = follower.add_distance(Sum::constant(0), own_factor)?;
    let expected = leader.add_distance(Sum::constant(0), factor)?;
    Some(Comparison::new(moved, CmpOp::Eq, expected, follower.atom.ty))
}
