// SPDX-License-Identifier: Apache-2.0
//! Templates that relate two terms: quantities, or the sides of a comparison in the program.

use numeric::CmpOp;

use super::{Instances, Origin};
use crate::formula::{Comparison, Formula};
use crate::vocabulary::{Quantity, QuantityId, Test, Vocabulary};

/// The most quantities with which one subject is compared.
const MAX_PARTNERS: usize = 12;

impl<T> Vocabulary<T> {
    /// The first integers that are comparable with the quantity `id`.
    pub(super) fn partners(
        &self,
        id: QuantityId,
    ) -> impl Iterator<Item = (QuantityId, &Quantity<T>)> {
        let class = self.quantity(id).comparability;
        let is_partner = move |&(other, quantity): &(QuantityId, &Quantity<T>)| {
            other != id
                && !quantity.is_pointer
                && class.is_some()
                && quantity.comparability == class
        };
        self.numbered().filter(is_partner).take(MAX_PARTNERS)
    }
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn orders(&mut self, op: CmpOp) {
        for (id, subject) in self.vocabulary.subjects().filter(|it| !it.1.is_pointer) {
            for (other, bound) in self.vocabulary.partners(id) {
                self.add(
                    Origin::Pair(id, other),
                    Comparison::of_atoms(subject.atom, op, bound.atom),
                );
            }
        }
    }

    pub(super) fn equalities(&mut self) {
        for (id, subject) in self.vocabulary.subjects().filter(|it| !it.1.is_pointer) {
            for (other, partner) in self.vocabulary.partners(id) {
                if subject.atom.ty == partner.atom.ty && (id < other || !partner.is_subject) {
                    let equality = Comparison::of_atoms(subject.atom, CmpOp::Eq, partner.atom);
                    self.add(Origin::Pair(id, other), equality);
                }
            }
        }
    }

    pub(super) fn copies(&mut self) {
        self.compare_with_sources(&[CmpOp::Eq]);
    }

    pub(super) fn lags(&mut self) {
        self.compare_with_sources(&[CmpOp::Le, CmpOp::Lt]);
    }

    fn compare_with_sources(&mut self, ops: &[CmpOp]) {
        for (id, quantity) in self.vocabulary.numbered() {
            for &source in &quantity.sources {
                for &op in ops {
                    self.add(Origin::Quantity(id), Comparison::of_atoms(quantity.atom, op, source));
                }
            }
        }
    }

    pub(super) fn conditions(&mut self) {
        for &condition in &self.vocabulary.conditions {
            for truth in [true, false] {
                self.add(Origin::Other, Formula::Condition(condition, truth));
            }
        }
    }

    /// For `if (++p >= end) break;`, the candidates include `p <= end` and `p < end`.
    pub(super) fn tests(&mut self) {
        for Test { comparison, cursor } in &self.vocabulary.tests {
            let with = |op| Comparison { op, ..comparison.clone() };
            let (at_most, at_least) = (with(CmpOp::Le), with(CmpOp::Le).mirrored());
            let variants = match comparison.op {
                CmpOp::Eq | CmpOp::Ne => [with(CmpOp::Eq), with(CmpOp::Ne), at_most, at_least],
                CmpOp::Lt | CmpOp::Le => {
                    [at_most, with(CmpOp::Lt), at_least, with(CmpOp::Lt).mirrored()]
                }
            };
            for variant in variants {
                self.add(Origin::Other, variant).exception = *cursor;
            }
        }
    }

    /// A loop `while (i <= n) i++;` ends with `i == n + 1`.
    pub(super) fn boundaries(&mut self) {
        for Test { comparison, cursor } in &self.vocabulary.tests {
            // `a < b` is the negation of `b <= a`, and so has the same boundary.
            let Comparison { left, right, ty, .. } = match comparison.op {
                CmpOp::Le => comparison.clone(),
                CmpOp::Lt => comparison.clone().mirrored(),
                CmpOp::Eq | CmpOp::Ne => continue,
            };
            let beyond = right.clone().shifted(1);
            for variant in [
                Comparison::new(left.clone(), CmpOp::Eq, right.clone(), ty),
                Comparison::new(left.clone(), CmpOp::Le, beyond.clone(), ty),
                Comparison::new(left.clone(), CmpOp::Eq, beyond, ty),
                Comparison::new(right, CmpOp::Le, left.shifted(1), ty),
            ] {
                self.add(Origin::Other, variant).exception = *cursor;
            }
        }
    }
}
