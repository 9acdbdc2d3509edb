// SPDX-License-Identifier: Apache-2.0
//! Comparisons of all elements in a range with a distinguished one, as in sorting and selection.

use std::cmp::Ordering;

use cfa::ir::CmpOp;
use itertools::{Itertools, iproduct};
use smt::TermId;

use crate::memory::layout::Array;
use crate::observable::Observable;
use crate::templates::Templates;
use crate::templates::arrays::ranges::Row;
use crate::terms::{INDEX, INDEX_TY, at_least, compare, in_range};

/// The maximum number of pivots at accessed indices, and of pivots at range boundaries.
const PIVOTS: usize = 8;
/// The number of upper bounds tried for a pivot at a boundary.
const ENDS: usize = 2;

/// An array element with which all elements of a range are compared, such as `a[m]` in the
/// candidate `a[k] <= a[m]` for all `k`.
pub(super) struct Pivot {
    index: Observable,
    /// An exclusive upper bound on the index, beyond which nothing is claimed.
    end: Option<Observable>,
}

impl Templates<'_> {
    /// The elements of `array` with which whole ranges are compared: the accessed elements and
    /// their predecessors, then the elements at range boundaries.
    pub(super) fn pivots(&mut self, array: &Array) -> Vec<Pivot> {
        let used = iproduct!(&array.uses, [0, -1]).filter_map(|(at, shift)| self.index(at, shift));
        let used = used.unique_by(|index| index.values.clone()).take(PIVOTS);
        let mut pivots = used.map(|index| Pivot { index, end: None }).collect_vec();
        let (limit, vars) = (pivots.len() + PIVOTS, self.bounds(array));
        let lengths = array.lengths.iter().map(|&length| self.constant(length)).collect_vec();
        for (var, shift) in iproduct!(&vars, [0, 1]) {
            let sum = candidates::Sum::constant(shift).plus(1, var.atom());
            let term = smt_candidates::bitvector(&mut self.manager.terms, &sum, INDEX_TY);
            let index =
                Observable::new(term, INDEX_TY, var.values.iter().map(|&x| Some(x? + shift)));
            let is_end = |end: &&Observable| {
                let pairs = index.pairs(end);
                pairs.iter().all(|(at, end)| at <= end) && pairs.iter().any(|(at, end)| at < end)
            };
            if pivots.iter().all(|pivot| pivot.index.values != index.values) {
                let ends = vars.iter().chain(&lengths).filter(is_end).take(ENDS).cloned();
                pivots.extend(ends.map(|end| Pivot { index: index.clone(), end: Some(end) }));
            }
        }
        pivots.truncate(limit);
        pivots
    }

    /// The comparisons of element `k` of array `at` with a pivot that hold for all sampled elements
    /// `rows`. With `pairs`, also disjunctions of two such comparisons.
    pub(super) fn pivot_facts(
        &mut self,
        at: usize,
        pivots: &[Pivot],
        pairs: bool,
        rows: &[Row],
    ) -> Vec<TermId> {
        let (mut facts, mut orders) = (Vec::new(), Vec::new());
        // In singleton ranges, an element would be compared with itself.
        if rows.windows(2).all(|pair| pair[0].0 != pair[1].0) {
            return facts;
        }
        for pivot in pivots {
            let order = |&(sample, _, value): &Row| {
                let index = pivot.index.values[sample]?;
                let end = pivot.end.as_ref().map_or(Some(i128::MAX), |end| end.values[sample])?;
                if !(0..end).contains(&index) {
                    return Some(None);
                }
                self.samples[sample].element(at, index).map(|element| Some(value.cmp(&element)))
            };
            let order: Option<Vec<_>> = rows.iter().map(order).collect();
            orders
                .extend(Some(pivot).zip(order.filter(|order| order.iter().flatten().count() >= 3)));
        }
        for never in [Ordering::Less, Ordering::Greater] {
            let (rest, simple): (Vec<_>, Vec<_>) =
                orders.iter().partition(|x| x.1.contains(&Some(never)));
            facts.extend(simple.iter().map(|(pivot, _)| self.against_pivot(at, pivot, never)));
            for [a, b] in rest.iter().filter(|x| pairs && x.0.end.is_none()).array_combinations() {
                if a.1.iter().zip(&b.1).all(|(a, b)| *a != Some(never) || *b != Some(never)) {
                    let either = [a.0, b.0].map(|pivot| self.against_pivot(at, pivot, never));
                    facts.push(self.manager.terms.or_all(&either));
                }
            }
        }
        facts
    }

    /// States that `a[k]` is never less, or never greater, than the pivot, if the pivot exists.
    fn against_pivot(&mut self, at: usize, pivot: &Pivot, never: Ordering) -> TermId {
        let (array, index) = (&self.layout.arrays[at], pivot.index.term);
        let (x, y) = (self.element_at(at, 1, 0), array.element(self.manager, index, (1, 0)));
        let (x, y) = if never == Ordering::Less { (y, x) } else { (x, y) };
        let fact = compare(self.manager, CmpOp::Le, array.ty, x, y);
        let terms = &mut self.manager.terms;
        let exists = match pivot.end.as_ref().map(|end| end.resized(terms, INDEX)) {
            Some(end) => in_range(terms, index, end),
            None => at_least(terms, index, 0),
        };
        terms.implies(exists, fact)
    }
}
