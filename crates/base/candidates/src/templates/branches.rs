// SPDX-License-Identifier: Apache-2.0
//! Templates from the branches that an iteration takes.

use numeric::CmpOp;

use super::motions::Direction;
use super::{Instances, Origin};
use crate::formula::{Approach, Comparison, Formula};
use crate::vocabulary::{Alternative, Branch, BranchId, QuantityId, Vocabulary};

impl<T: Copy> Branch<T> {
    /// The condition, if it is a comparison whose sides come closer in each iteration.
    fn approach(&self) -> Option<Approach<T>> {
        let &(ref left, op, ref right) = self.comparison.as_ref()?;
        let pace = left.slope? - right.slope?;
        let (left, right) = (left.atom, right.atom);
        match op {
            CmpOp::Ne if pace < 0 => Some(Approach { left: right, op, right: left, pace: -pace }),
            CmpOp::Ne | CmpOp::Lt | CmpOp::Le if pace > 0 => {
                Some(Approach { left, op, right, pace })
            }
            _ => None,
        }
    }

    /// Whether this exit is hardly ever missed. A variable may well step over the value in `if (i == k) break;`.
    pub(super) fn is_reliable_exit(&self) -> bool {
        self.is_loop_condition || !matches!(self.comparison, Some((_, CmpOp::Ne, _)))
    }
}

impl<T: Copy> Vocabulary<T> {
    /// The approaches that each iteration passes, and whose other side is `alternative`.
    fn approaches(
        &self,
        alternative: Alternative,
    ) -> impl Iterator<Item = (BranchId, &Branch<T>, Approach<T>)> {
        let certain = self
            .numbered_branches()
            .filter(move |(_, it)| it.alternative == alternative && it.is_certain && it.has_name);
        certain.filter_map(|(id, branch)| Some((id, branch, branch.approach()?)))
    }

    /// The approaches that end the loop.
    pub(super) fn exits(&self) -> impl Iterator<Item = (BranchId, &Branch<T>, Approach<T>)> {
        self.approaches(Alternative::Leaves)
    }
}

impl<T: Copy + Eq> Instances<'_, T> {
    /// Guesses that the quantity `id`, if it has a step, does not wrap around. A bound on the ghost counter says
    /// that already.
    pub(super) fn keeps_direction(&mut self, id: QuantityId, is_reliable: bool) -> Option<()> {
        let quantity = self.vocabulary.quantity(id);
        let pace = quantity.pace().filter(|_| self.vocabulary.counter.is_none())?;
        let comparison =
            quantity.has_moved(if pace > 0 { Direction::Up } else { Direction::Down })?;
        self.add(Origin::Quantity(id), comparison).is_reliable = is_reliable;
        Some(())
    }

    pub(super) fn exits(&mut self) {
        let vocabulary = self.vocabulary;
        for (id, branch, approach) in vocabulary.exits() {
            let mut moving = branch.condition.reads.clone();
            moving.retain(|&read| vocabulary.quantity(read).pace().is_some());
            for &read in &moving {
                self.keeps_direction(read, branch.is_reliable_exit());
            }
            let candidate = self.add(Origin::Branch(id), Formula::HasHeld(approach));
            candidate.exception = moving.first().copied();
            candidate.is_reliable = branch.is_reliable_exit();
        }
    }

    pub(super) fn guards(&mut self) {
        if self.vocabulary.exits().next().is_some() {
            return;
        }
        for (id, _, approach) in self.vocabulary.approaches(Alternative::Fails) {
            self.add(Origin::Branch(id), Formula::HasHeld(approach));
            // A loop that searches for a sentinel ends before it comes to the end of its array.
            self.add(Origin::Branch(id), Formula::StillHolds(approach));
        }
    }

    /// The candidate is the condition itself if the other side fails, and otherwise `a <= b` for `a < b`.
    pub(super) fn branches(&mut self) {
        let vocabulary = self.vocabulary;
        for (id, branch) in vocabulary.numbered_branches() {
            let mut reads = branch.condition.reads.iter().copied();
            let Some(irregular) = reads.find(|&it| vocabulary.quantity(it).motion.step.is_none())
            else {
                continue;
            };
            let formula = match (&branch.comparison, branch.alternative) {
                (Some((left, op, right)), Alternative::Fails) => {
                    Comparison::of_atoms(left.atom, *op, right.atom).into()
                }
                (None, Alternative::Fails) => Formula::Condition(branch.condition.atom.term, true),
                (Some((left, CmpOp::Lt, right)), _) => {
                    Comparison::of_atoms(left.atom, CmpOp::Le, right.atom).into()
                }
                _ => continue,
            };
            self.add(Origin::Branch(id), formula).exception = Some(irregular);
        }
    }
}
