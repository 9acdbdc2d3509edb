// SPDX-License-Identifier: Apache-2.0
//! Equations between cardinality terms.
//!
//! A counting loop yields a tree such as `ite(c, ite(d, 2, 1), ite(d, 1, 0))`. Proving it equal to
//! the tree for another order of the conditions is hard for SAT solvers, but both normalise to the
//! pseudo-Boolean sum `c + d`.

use rustc_hash::FxHashMap;

use crate::{equation, is_bitvector};
use smt::term::polynomial::{Polynomial, minus, plus};

use smt::term::{Term, TermId, Terms};

/// Decides the equations between counts that differ by a constant; `None` if there is none. `nodes`
/// is the post-order of `formula`.
pub(crate) fn without_counts(
    terms: &mut Terms,
    formula: TermId,
    nodes: &[TermId],
) -> Option<TermId> {
    let mut counts = Counts::default();
    let mut decided: FxHashMap<TermId, TermId> = FxHashMap::default();
    for &node in nodes {
        decided.extend(counts.decided(terms, node).map(|truth| (node, terms.bool(truth))));
    }
    if decided.is_empty() {
        return None;
    }
    let mut memo = decided;
    for &t in nodes {
        if !memo.contains_key(&t) {
            let new = terms.rebuild(t, |child| memo[&child]);
            memo.insert(t, new);
        }
    }
    Some(memo[&formula])
}

/// A cache of pseudo-Boolean sums.
#[derive(Default)]
struct Counts {
    memo: FxHashMap<TermId, Option<Polynomial>>,
}

impl Counts {
    /// Whether an equation of two counts holds, if they differ by a constant.
    fn decided(&mut self, terms: &mut Terms, node: TermId) -> Option<bool> {
        let (a, b) = equation(terms, node)?;
        if ![a, b].into_iter().all(|side| matches!(terms.get(side), Term::Ite(..))) {
            return None;
        }
        let difference = minus(terms.width(a), &self.sum(terms, a)?, &self.sum(terms, b)?)?;
        Some(difference.as_constant()? == 0)
    }

    /// A term as a pseudo-Boolean sum; `None` if it is not a count or is too large.
    fn sum(&mut self, terms: &mut Terms, number: TermId) -> Option<Polynomial> {
        for t in
            terms.post_order(&[number], |t| self.memo.contains_key(&t) || !is_bitvector(terms, t))
        {
            let sum = match *terms.get(t) {
                Term::Bv { bits, .. } => Some(Polynomial::constant(bits)),
                Term::Ite(condition, yes, no) => self.choice(terms, condition, yes, no),
                _ => None,
            };
            self.memo.insert(t, sum);
        }
        self.memo[&number].clone()
    }

    fn choice(
        &self,
        terms: &mut Terms,
        condition: TermId,
        yes: TermId,
        no: TermId,
    ) -> Option<Polynomial> {
        let width = terms.width(yes);
        let (yes, no) = (self.memo[&yes].as_ref()?, self.memo[&no].as_ref()?);
        let factor = minus(width, yes, no)?.as_constant()?;
        let (one, zero) = (terms.bv(width, 1), terms.bv(width, 0));
        let choice = terms.ite(condition, one, zero);
        plus(width, no, factor, &Polynomial::var(choice))
    }
}
