// SPDX-License-Identifier: Apache-2.0
//! Constructors of array terms.
//!
//! Stores are grouped into layers: all writes at one base index plus constant offsets. A layer is a
//! map, so the order of its writes is irrelevant and a read at a constant offset is a lookup. Reads
//! skip layers that cannot alias them, and a few possibly aliasing writes become an if-then-else
//! (read over write). At control-flow joins, layers are merged cell by cell.

use test_assertions::test_assert;

use super::array_value::ArrayValue;
use super::ids::{Sort, TermId};
use super::node::{BvBin, Term};
use super::semantics::mask;
use super::store::Terms;
use super::writes::{Attributes, Writes};

/// Maximum number of possibly aliasing writes that a read is expanded over.
const MAX_ALIASES: usize = 8;

/// The maximum number of store nodes that two arrays together may have above their common ancestor,
/// for an if-then-else of them to be merged into stores.
const MAX_LAYERS: usize = 16;
const MAX_ONE_SIDED: usize = 64;

/// The result of comparing the index of an array read with the writes of one store node (a
/// *layer*).
enum Lookup {
    /// The read must alias this write.
    Hit(TermId),
    /// The read aliases no write.
    Miss,
    /// The read may alias these writes (offset, element).
    MayAlias(Vec<(u128, TermId)>),
    /// The read may alias too many writes.
    Unknown,
}

impl Terms {
    /// An array with the same element everywhere.
    pub fn const_array(&mut self, index: u32, element: TermId) -> TermId {
        test_assert!((1..=128).contains(&index), "indices have 1 to 128 bits");
        self.intern(Term::ConstArray { index, element })
    }

    /// The array of a value.
    pub(super) fn array_constant(&mut self, value: &ArrayValue) -> TermId {
        let default = self.bv(value.element_width(), value.default_element());
        let array = self.const_array(value.index_width(), default);
        let zero = self.bv(value.index_width(), 0);
        let writes: Vec<(u128, TermId)> =
            value.entries().map(|(i, v)| (i, self.bv(value.element_width(), v))).collect();
        self.store_all(array, zero, &writes)
    }

    /// The element of an array at an index.
    pub fn select(&mut self, array: TermId, index: TermId) -> TermId {
        test_assert!(
            matches!(self.sort(array), Sort::Array { index: width, .. } if self.sort(index) == Sort::Bv(width)),
            "an array and an index of its width"
        );
        let mut overlapping: Vec<(TermId, TermId)> = Vec::new();
        let mut array = array;
        let mut result = loop {
            match *self.get(array) {
                Term::ConstArray { element, .. } => break element,
                Term::Store { array: below, base, ref writes } => {
                    let writes = writes.clone();
                    match self.lookup(index, base, &writes, MAX_ALIASES - overlapping.len()) {
                        Lookup::Hit(element) => break element,
                        Lookup::Miss => {}
                        Lookup::Unknown => break self.intern(Term::Select(array, index)),
                        Lookup::MayAlias(writes) => {
                            for (offset, element) in writes {
                                let address = self.plus_constant(base, offset);
                                overlapping.push((self.eq(index, address), element));
                            }
                        }
                    }
                    array = below;
                }
                Term::Ite(c, x, y) => {
                    if let Some(&known) = self.selections.get(&(array, index)) {
                        break known;
                    }
                    let chosen = self.nested(|terms| {
                        let (x, y) = (terms.select(x, index), terms.select(y, index));
                        terms.ite(c, x, y)
                    });
                    break match chosen {
                        Some(chosen) => {
                            self.selections.insert((array, index), chosen);
                            chosen
                        }
                        None => self.intern(Term::Select(array, index)),
                    };
                }
                _ => break self.intern(Term::Select(array, index)),
            }
        };
        // The outermost write comes first.
        for (here, element) in overlapping.into_iter().rev() {
            result = self.ite(here, element, result);
        }
        result
    }

    fn attributes(&self, t: TermId) -> Attributes {
        Attributes {
            has_bounded: self.has_bounded(t),
            has_float: self.has_float(t),
            has_ite: !self.is_flat(t),
        }
    }

    fn plus_constant(&mut self, base: TermId, offset: u128) -> TermId {
        let offset = self.bv(self.width(base), offset);
        self.bv_bin(BvBin::Add, base, offset)
    }

    fn lookup(&self, index: TermId, base: TermId, writes: &Writes, room: usize) -> Lookup {
        let width = self.width(index);
        let (monomials, distance) = self.distance(index, base);
        let Some(twos) = monomials else {
            return writes.get(distance).map_or(Lookup::Miss, Lookup::Hit);
        };
        // The distance is constant modulo `2^twos`.
        if twos == 0 && writes.len() > room {
            return Lookup::Unknown;
        }
        let low = mask(twos.min(width));
        let mut candidates = Vec::new();
        for (offset, element) in writes.to_vec() {
            if twos > 0 && (offset ^ distance) & low != 0 {
                continue;
            }
            if candidates.len() == room {
                return Lookup::Unknown;
            }
            candidates.push((offset, element));
        }
        if candidates.is_empty() { Lookup::Miss } else { Lookup::MayAlias(candidates) }
    }

    /// Splits `a - b` into the largest `k` such that `2^k` divides all coefficients (`None` if
    /// there are no variables) and the constant term.
    fn distance(&self, a: TermId, b: TermId) -> (Option<u32>, u128) {
        let width = self.width(a);
        if let (Some(x), Some(y)) = (self.as_bv(a), self.as_bv(b)) {
            return (None, x.wrapping_sub(y) & mask(width));
        }
        let difference = self.difference(a, b);
        let twos = difference.terms.iter().map(|(_, c)| c.trailing_zeros()).min();
        (twos, difference.constant)
    }

    /// Whether the linear normal forms show that two indices always differ.
    pub fn never_equal(&self, a: TermId, b: TermId) -> bool {
        match self.distance(a, b) {
            (None, k) => k != 0,
            (Some(twos), k) => k & mask(twos) != 0,
        }
    }

    /// Splits an index into a base and a constant offset.
    fn split_index(&mut self, index: TermId) -> (TermId, u128) {
        let width = self.width(index);
        if let Some(k) = self.as_bv(index) {
            return (self.bv(width, 0), k);
        }
        let constant = self.sum_of(index).constant;
        (self.plus_constant(index, constant.wrapping_neg() & mask(width)), constant)
    }

    /// The array updated at one index.
    pub fn store(&mut self, array: TermId, index: TermId, element: TermId) -> TermId {
        test_assert!(
            self.sort(array)
                == Sort::Array { index: self.width(index), element: self.width(element) },
            "an array, an index and an element that fit"
        );
        if matches!(*self.get(element), Term::Select(a, i) if a == array && i == index) {
            return array;
        }
        let (base, offset) = self.split_index(index);
        self.write(array, base, &[(offset, element)])
    }

    /// The array updated at `base` plus each of the offsets, which must be distinct.
    pub(super) fn store_all(
        &mut self,
        array: TermId,
        base: TermId,
        writes: &[(u128, TermId)],
    ) -> TermId {
        let (base, offset) = self.split_index(base);
        let ones = mask(self.width(base));
        let moved: Vec<(u128, TermId)> =
            writes.iter().map(|&(k, v)| (k.wrapping_add(offset) & ones, v)).collect();
        self.write(array, base, &moved)
    }

    /// Like `store_all`, for a base without a constant term.
    fn write(&mut self, array: TermId, base: TermId, writes: &[(u128, TermId)]) -> TermId {
        let Some((&(first, element), rest)) = writes.split_first() else { return array };
        let (below, mut layer) = match *self.get(array) {
            Term::Store { array: below, base: other, ref writes } if other == base => {
                (below, writes.with(first, element, self.attributes(element)))
            }
            _ => (array, Writes::one(first, element, self.attributes(element))),
        };
        for &(offset, element) in rest {
            layer = layer.with(offset, element, self.attributes(element));
        }
        self.intern(Term::Store { array: below, base, writes: layer })
    }

    pub(super) fn array_eq(&mut self, a: TermId, b: TermId) -> TermId {
        match (self.get(a), self.get(b)) {
            (&Term::ConstArray { element: x, .. }, &Term::ConstArray { element: y, .. }) => {
                self.eq(x, y)
            }
            _ => self.intern(Term::Eq(a.min(b), a.max(b))),
        }
    }

    /// `ite(c, t, e)` as layers over a common ancestor; `None` if there is none or the arrays
    /// differ too much.
    pub(super) fn merge_arrays(&mut self, c: TermId, t: TermId, e: TermId) -> Option<TermId> {
        let mine = self.spine(t);
        let theirs = self.spine(e);
        let common = *mine.iter().find(|a| theirs.contains(a))?;
        let depth = |spine: &[TermId]| spine.iter().position(|&a| a == common).unwrap_or(0);
        if depth(&mine) + depth(&theirs) > MAX_LAYERS {
            return None;
        }
        self.nested_merge(c, t, e, common)
    }

    /// `array` and the arrays below its successive store nodes, outermost first, up to a fixed
    /// depth.
    fn spine(&self, array: TermId) -> Vec<TermId> {
        let below = |&array: &TermId| self.layer(array).map(|(below, ..)| below);
        std::iter::successors(Some(array), below).take(MAX_LAYERS + 1).collect()
    }

    fn layer(&self, array: TermId) -> Option<(TermId, TermId, Writes)> {
        match *self.get(array) {
            Term::Store { array, base, ref writes } => Some((array, base, writes.clone())),
            _ => None,
        }
    }

    fn nested_merge(&mut self, c: TermId, t: TermId, e: TermId, common: TermId) -> Option<TermId> {
        if t == e {
            return Some(t);
        }
        let mine = if t == common { None } else { self.layer(t) };
        let theirs = if e == common { None } else { self.layer(e) };
        match (mine, theirs) {
            (Some((below, base, writes)), Some((other, b, theirs))) if base == b => {
                let differences = writes.differences(&theirs);
                if below != other && differences.len() > MAX_ONE_SIDED {
                    return None;
                }
                let merged = self.nested_merge(c, below, other, common)?;
                let mut layer = writes;
                for (offset, x, y) in differences {
                    let address = self.plus_constant(base, offset);
                    let x = x.unwrap_or_else(|| self.select(below, address));
                    let y = y.unwrap_or_else(|| self.select(other, address));
                    let cell = self.ite(c, x, y);
                    layer = layer.with(offset, cell, self.attributes(cell));
                }
                Some(self.intern(Term::Store { array: merged, base, writes: layer }))
            }
            // A layer of one branch only: the other branch writes back its current contents.
            (mine, theirs) => {
                let in_then = mine.is_some();
                let (below, base, writes) =
                    mine.or(theirs).filter(|layer| layer.2.len() <= MAX_ONE_SIDED)?;
                let (t, e, other) = if in_then { (below, e, e) } else { (t, below, t) };
                let merged = self.nested_merge(c, t, e, common)?;
                let mut cells = writes.to_vec();
                for (offset, cell) in &mut cells {
                    let address = self.plus_constant(base, *offset);
                    let old = self.select(other, address);
                    *cell = if in_then { self.ite(c, *cell, old) } else { self.ite(c, old, *cell) };
                }
                Some(self.write(merged, base, &cells))
            }
        }
    }
}
