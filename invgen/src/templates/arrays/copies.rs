// SPDX-License-Identifier: Apache-2.0
//! Strided copies between arrays: `a[k] == b[c * k + d]`.

use std::collections::BTreeSet;

use itertools::{Itertools, iproduct};
use smt::{BvBin, BvCmp, TermId};

use crate::observable::Observable;
use crate::templates::Templates;
use crate::templates::arrays::ranges::IndexRange;
use crate::terms::{INDEX, any_index, apply, in_range};

impl Templates<'_> {
    /// The strided equalities with other arrays that hold on a prefix.
    pub(super) fn strided_copies(
        &mut self,
        at: usize,
        arrays: &[usize],
        ranges: &[IndexRange],
    ) -> Vec<TermId> {
        let (mut found, layout) = (Vec::new(), &self.layout.arrays);
        let others = arrays.iter().filter(|&&x| x != at && layout[x].ty.bits == layout[at].ty.bits);
        let ends = ranges.iter().map(|(_, high)| high).unique_by(|high| high.term);
        let maps = iproduct!(1..=5, -2..=2).filter(|&map| map != (1, 0));
        // With `own`, the bound applies to `k` only; otherwise also to the mapped index.
        for (high, &other, map, own) in iproduct!(ends, others, maps, [true, false]) {
            if self.is_copy(at, other, map, high, own) {
                let (x, y) = (self.element_at(at, 1, 0), self.element_at(other, map.0, map.1));
                let terms = &mut self.manager.terms;
                let (k, high) = (any_index(terms, INDEX), high.resized(terms, INDEX));
                let scaled = apply(terms, BvBin::Mul, k, map.0);
                let mapped = if own { k } else { apply(terms, BvBin::Add, scaled, map.1) };
                let guard = [in_range(terms, k, high), terms.bv_cmp(BvCmp::Slt, mapped, high)];
                let (guard, same) = (terms.and_all(&guard), terms.eq(x, y));
                found.push(terms.implies(guard, same));
            }
        }
        found
    }

    fn is_copy(
        &self,
        at: usize,
        other: usize,
        (factor, offset): (i128, i128),
        high: &Observable,
        own: bool,
    ) -> bool {
        let mut same = BTreeSet::new();
        for (number, sample) in self.samples.iter().enumerate() {
            let Some(high) = high.values[number] else { continue };
            for &(index, value) in &sample.arrays[at] {
                let theirs = factor * index + offset;
                if index < 0 || theirs < 0 || (if own { index } else { theirs }) >= high {
                    continue;
                }
                if let Some(found) = sample.element(other, theirs) {
                    if found != value {
                        return false;
                    }
                    same.insert(value);
                }
            }
        }
        // Arrays with few distinct values agree by accident.
        same.len() >= 4
    }
}
