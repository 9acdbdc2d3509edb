// SPDX-License-Identifier: Apache-2.0
//! Normal form of minima and maxima: a chain of comparisons over the constants and then the other
//! operands in id order. The maximum of an array is thus the same term for every permutation.
//!
//! Not normalised: two operands, more than [`MAX_OPERANDS`] operands, and later comparisons with a
//! constant, which become Boolean structure.

use std::rc::Rc;

use super::ids::TermId;
use super::node::{BvCmp, Term};
use super::store::Terms;

/// Maximum number of operands.
const MAX_OPERANDS: usize = 128;

/// The operands of a minimum or maximum.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Extremum {
    compared: BvCmp,
    greatest: bool,
    /// In the order of the chain.
    operands: Rc<[TermId]>,
}

impl Terms {
    /// The normal form of `ite(c, t, e)`, if it is a minimum or maximum. Binary ones are only
    /// recorded.
    pub(super) fn extremum(&mut self, c: TermId, t: TermId, e: TermId) -> Option<TermId> {
        let Term::BvCmp(compared, a, b) = *self.get(c) else { return None };
        let under = |t: TermId| match *self.get(t) {
            Term::Sext { arg, .. } | Term::Zext { arg, .. } => arg,
            _ => t,
        };
        if ![a, b].iter().any(|side| [t, e, under(t), under(e)].contains(side)) {
            return None;
        }
        // Strict and non-strict comparisons are interchangeable here.
        let strictly = if compared == BvCmp::Sle { BvCmp::Slt } else { BvCmp::Ult };
        let greatest = if [compared, strictly].iter().any(|&op| self.bv_cmp(op, e, t) == c) {
            true
        } else if [compared, strictly].iter().any(|&op| self.bv_cmp(op, t, e) == c) {
            false
        } else {
            return None;
        };
        // Both orders agree on non-negative values.
        let signless =
            compared == BvCmp::Sle && [t, e].iter().all(|&side| self.is_non_negative(side));
        let compared = if signless { BvCmp::Ule } else { compared };
        let mut operands = Vec::new();
        for side in [t, e] {
            match self.extrema.get(&side) {
                Some(inner) if inner.compared == compared && inner.greatest == greatest => {
                    operands.extend(inner.operands.iter().copied());
                }
                _ => operands.push(side),
            }
        }
        operands.sort_unstable_by_key(|&operand| (self.as_bv(operand).is_none(), operand));
        operands.dedup();
        if operands.len() > MAX_OPERANDS {
            return None;
        }
        if operands.len() == 2 {
            let plain = self.intern(Term::Ite(c, t, e));
            self.extrema.insert(plain, Extremum { compared, greatest, operands: operands.into() });
            return Some(plain);
        }
        // Reuse a branch that is already the chain of all operands but the last.
        let last = operands.len() - 1;
        let longer = [t, e].into_iter().find(|side| {
            self.extrema.get(side).is_some_and(|inner| {
                inner.compared == compared
                    && inner.greatest == greatest
                    && inner.operands[..] == operands[..last]
            })
        });
        let (mut chain, first) =
            longer.filter(|_| last > 2).map_or((operands[0], 2), |chain| (chain, last + 1));
        for known in first..=operands.len() {
            let next = operands[known - 1];
            // The next operand wins ties.
            let (low, high) = if greatest { (chain, next) } else { (next, chain) };
            let wins = self.bv_cmp(compared, low, high);
            chain = match *self.get(wins) {
                Term::True => next,
                Term::False => chain,
                Term::Not(loses) => self.intern(Term::Ite(loses, chain, next)),
                _ => self.intern(Term::Ite(wins, next, chain)),
            };
            self.extrema
                .insert(chain, Extremum { compared, greatest, operands: operands[..known].into() });
        }
        Some(chain)
    }

    /// Whether a term, or each operand of an extremum, is syntactically non-negative.
    fn is_non_negative(&self, side: TermId) -> bool {
        let plain = |&operand: &TermId| match *self.get(operand) {
            Term::Zext { .. } => true,
            Term::Bv { width, bits } => bits >> (width - 1) == 0,
            _ => false,
        };
        self.extrema
            .get(&side)
            .map_or_else(|| plain(&side), |inner| inner.operands.iter().all(plain))
    }
}
