// SPDX-License-Identifier: Apache-2.0
//! Index ranges of quantified candidates, bounded by the terms that the program uses as indices.

use cfa::VarId;
use cfa::ir::Op;
use indexmap::IndexSet;
use itertools::{Itertools, iproduct, izip};
use smt::{BvBin, BvCmp, TermId};

use crate::memory::address::Index;
use crate::memory::layout::Array;
use crate::observable::Observable;
use crate::sampling::loops::Sample;
use crate::syntax::{branch_vars, constants_of, is_fixed};
use crate::templates::Templates;
use crate::terms::{INDEX, INDEX_TY, any_index, apply, at_least};

/// The maximum number of variables that bound ranges.
const BOUNDS: usize = 6;

/// The maximum number of ranges per array.
const RANGES: usize = 120;

/// The maximum number of traversing pointers per array.
const CURSORS: usize = 3;

/// A sampled element: sample, index and value.
pub(super) type Row = (usize, i128, i128);

/// A half-open range of indices.
pub(super) type IndexRange = (Observable, Observable);

/// Whether the first range is included in the second in all samples, and strictly in some.
pub(super) fn is_subrange((low, high): &IndexRange, (from, to): &IndexRange) -> bool {
    let mut smaller = false;
    for bounds in izip!(&low.values, &high.values, &from.values, &to.values) {
        let (Some(low), Some(high), Some(from), Some(to)) = bounds else { continue };
        if low < high && !(from <= low && high <= to) {
            return false;
        }
        smaller |= high.max(low) - low < to - from;
    }
    smaller
}

impl Templates<'_> {
    /// Whether the program accesses both arrays at a common index.
    pub(super) fn are_parallel(&self, one: usize, other: usize) -> bool {
        let (one, other) = (&self.layout.arrays[one], &self.layout.arrays[other]);
        one.uses.iter().any(|index| other.uses.contains(index))
    }

    /// Whether `var` is a live integer variable other than an array base.
    pub(super) fn is_number(&self, var: VarId) -> bool {
        self.is_usable(var) && self.is_live(var) && !self.is_array_base(var)
    }

    /// The index expression plus `shift`, if its variables are live.
    pub(super) fn index(&mut self, index: &Index, shift: i128) -> Option<Observable> {
        let (program, live) = (self.program, |var| self.is_live(var));
        let usable = |var| live(var) && (!program.var(var).temporary || is_fixed(program, var));
        if !index.parts.iter().flat_map(|part| part.variables(program)).all(usable)
            || index
                .cursor
                .is_some_and(|cursor| !live(cursor.pointer) || !cursor.base.is_in_scope(&live))
        {
            return None;
        }
        let index = Index { constant: index.constant + shift, ..index.clone() };
        let value = |sample: &Sample| Some(INDEX_TY.wrap(index.value(program, &sample.vars)?));
        Some(Observable::new(index.term(self.manager)?, INDEX_TY, self.samples.iter().map(value)))
    }

    /// The index variables of an array, and the variables within two comparisons of them.
    pub(super) fn bounding(&self, array: &Array) -> Vec<VarId> {
        let program = self.program;
        let mut found: IndexSet<VarId> = array.indices.iter().copied().collect();
        // In `a[i++]`, the index is a temporary copy of `i`.
        for (var, value) in program.assigned() {
            if program.var(var).temporary && array.indices.contains(&var) {
                found.extend(program.exprs.vars(value));
            }
        }
        for _ in 0..2 {
            let compared = program.edges.iter().map(|edge| branch_vars(program, &edge.op));
            found.extend(compared.filter(|vars| vars.iter().any(|x| found.contains(x))).concat());
        }
        found.into_iter().filter(|&var| self.is_number(var)).take(BOUNDS).collect()
    }

    /// The [`bounding`](Self::bounding) variables with their samples.
    pub(crate) fn bounds(&mut self, array: &Array) -> Vec<Observable> {
        self.bounding(array).into_iter().map(|var| self.variable(var)).collect()
    }

    pub(super) fn ranges(&mut self, array: &Array) -> Vec<IndexRange> {
        let (vars, mut inner) = (self.bounding(array), self.bounds(array));
        let compares = |op: &Op| branch_vars(self.program, op).iter().any(|var| vars.contains(var));
        let mut constants = constants_of(self.program, compares).split_off(&2);
        constants.extend(&array.lengths);
        for index in &array.uses {
            inner.extend((0..2).filter_map(|shift| self.index(index, shift)));
            inner.extend(index.rows().filter_map(|row| self.index(&row, 0)));
        }
        inner.extend(array.sizes.iter().filter_map(|size| self.index(size, 0)));
        let inner = inner.into_iter().unique_by(|bound| bound.values.clone()).collect_vec();
        let outer = constants.into_iter().take(4).map(|value| self.constant(value)).collect_vec();
        let zero = self.constant(0);
        let prefixes = inner.iter().chain(&outer).map(|high| (&zero, high));
        let others =
            iproduct!(&inner, outer.iter().chain(&inner)).filter(|(a, b)| a.term != b.term);
        let ranges = prefixes.chain(others).unique_by(|(low, high)| (low.term, high.term));
        ranges.take(RANGES).map(|(low, high)| (low.clone(), high.clone())).collect()
    }

    /// Bounds on the offsets of pointers that traverse the array.
    pub(super) fn cursor_bounds(&mut self, array: &Array) -> Vec<TermId> {
        let (mut counts, zero, mut facts) = (self.bounds(array), self.constant(0), Vec::new());
        counts.extend(array.sizes.iter().filter_map(|size| self.index(size, 0)));
        counts.extend(array.lengths.iter().map(|&length| self.constant(length)));
        for index in array.uses.iter().filter(|index| index.cursor.is_some()).take(CURSORS) {
            let Some(offset) = self.index(index, 0) else { continue };
            for (x, y) in counts.iter().map(|count| (&offset, count)).chain([(&zero, &offset)]) {
                let pairs = x.pairs(y);
                if pairs.len() >= 3 && pairs.iter().all(|(x, y)| x <= y) {
                    let [x, y] = [x, y].map(|side| side.resized(&mut self.manager.terms, INDEX));
                    facts.push(self.manager.terms.bv_cmp(BvCmp::Sle, x, y));
                }
            }
        }
        facts
    }

    /// The sampled elements of an array in a range.
    pub(super) fn rows(&self, at: usize, (low, high): &IndexRange) -> Vec<Row> {
        let mut rows = Vec::new();
        for (id, sample) in self.samples.iter().enumerate() {
            let (Some(low), Some(high)) = (low.values[id], high.values[id]) else { continue };
            let inside = sample.arrays[at].iter().filter(|x| (low.max(0)..high).contains(&x.0));
            rows.extend(inside.map(|&(index, value)| (id, index, value)));
        }
        rows
    }

    /// States `fact` for all `k` such that `k..=k + reach` lies in the range.
    pub(super) fn for_all(&mut self, range: &IndexRange, reach: i128, fact: TermId) -> TermId {
        let terms = &mut self.manager.terms;
        let k = any_index(terms, INDEX);
        let (low, high) = (range.0.resized(terms, INDEX), range.1.resized(terms, INDEX));
        let end = apply(terms, BvBin::Sub, high, reach);
        let mut guard = vec![terms.bv_cmp(BvCmp::Sle, low, k), terms.bv_cmp(BvCmp::Slt, k, end)];
        // A negative bound usually encodes "not found".
        guard.extend(range.0.known().any(|low| low < 0).then(|| at_least(terms, k, 0)));
        let guard = terms.and_all(&guard);
        terms.implies(guard, fact)
    }

    /// The element `factor * k + shift` of an array.
    pub(super) fn element_at(&mut self, at: usize, factor: i128, shift: i128) -> TermId {
        let k = any_index(&mut self.manager.terms, INDEX);
        self.layout.arrays[at].element(self.manager, k, (factor, shift))
    }
}
