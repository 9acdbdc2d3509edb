// SPDX-License-Identifier: Apache-2.0
//! Array reads and writes. A loop's writes form a lambda term over the index, which
//! [`TermStore::read`] beta-reduces, so no quantifier arises.

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, CondId, TermStore, Writes};

/// An oracle for the truth value of a condition.
pub(crate) type Decide<'d> = &'d mut dyn FnMut(&mut TermStore, CondId) -> Result<Option<bool>>;

/// Consults the oracle unless the condition is constant.
fn known(terms: &mut TermStore, cond: CondId, decide: Decide) -> Result<Option<bool>> {
    match TermStore::as_truth(cond) {
        Some(truth) => Ok(Some(truth)),
        None => decide(terms, cond),
    }
}

impl TermStore {
    /// The element at an index, without contextual simplification.
    pub(crate) fn select(&mut self, array: ArrayId, index: &Poly) -> Result<Poly> {
        self.read(array, index, &mut |_, _| Ok(None))
    }

    /// The element at an index, by read-over-write.
    pub(crate) fn read(&mut self, array: ArrayId, index: &Poly, decide: Decide) -> Result<Poly> {
        match self.array(array).clone() {
            ArrayKind::Unknown(..) => Ok(self.term(AtomKind::Element(array, index.clone()))),
            ArrayKind::Zero => Ok(Poly::constant(0)),
            ArrayKind::Store(base, at, value) => {
                let same = self.equal(index, &at)?;
                match known(self, same, decide)? {
                    Some(true) => Ok(value),
                    Some(false) => self.read(base, index, decide),
                    None => {
                        let other = self.read(base, index, decide)?;
                        Ok(self.ite(same, value, other))
                    }
                }
            }
            ArrayKind::Layer(base, upper, writes) => {
                let (iteration, hits) = self.iteration(&writes, index)?;
                let begun = self.at_most(&Poly::constant(0), &iteration)?;
                let ended = self.less(&iteration, &upper)?;
                let mut parts = Vec::new();
                for part in [hits, begun, ended] {
                    match known(self, part, decide)? {
                        Some(true) => {}
                        Some(false) => return self.read(base, index, decide),
                        None => parts.push(part),
                    }
                }
                let bound = self.atom(AtomKind::Bound(writes.depth));
                let guard = self.subst_cond(writes.guard, bound, &iteration)?;
                match known(self, guard, decide)? {
                    Some(true) => {}
                    Some(false) => return self.read(base, index, decide),
                    None => parts.push(guard),
                }
                let value = self.subst(&writes.value, bound, &iteration)?;
                let written = self.and(parts);
                if written == CondId::TRUE {
                    return Ok(value);
                }
                let other = self.read(base, index, decide)?;
                Ok(self.ite(written, value, other))
            }
        }
    }

    /// The number of the only iteration of `writes` that can write to `index`, and the condition
    /// that the distance of `index` from the start is a multiple of the stride.
    pub(crate) fn iteration(&mut self, writes: &Writes, index: &Poly) -> Result<(Poly, CondId)> {
        let sign = writes.stride.signum();
        let distance = index.minus(&writes.start)?.scale(sign)?;
        let stride = writes.stride.abs();
        let rest = self.modulo(&distance, stride)?;
        let hits = self.equal(&rest, &Poly::constant(0))?;
        Ok((self.div(&distance, stride)?, hits))
    }

    /// Stores one element, dropping an earlier store that it provably overwrites.
    pub(crate) fn write(
        &mut self,
        array: ArrayId,
        index: &Poly,
        value: &Poly,
        decide: Decide,
    ) -> Result<ArrayId> {
        let base = self.without(array, index, decide)?;
        Ok(self.intern_array(ArrayKind::Store(base, index.clone(), value.clone())))
    }

    fn without(&mut self, array: ArrayId, index: &Poly, decide: Decide) -> Result<ArrayId> {
        let ArrayKind::Store(base, at, value) = self.array(array).clone() else { return Ok(array) };
        if at == *index {
            return Ok(base);
        }
        let same = self.equal(index, &at)?;
        match known(self, same, decide)? {
            Some(true) => Ok(base),
            Some(false) => {
                let below = self.without(base, index, decide)?;
                Ok(self.intern_array(ArrayKind::Store(below, at, value)))
            }
            None => Ok(array),
        }
    }

    /// The array `base` after `write` has been performed for each value of the iteration counter
    /// `variable` in `0..upper`.
    pub(crate) fn layer(
        &mut self,
        base: ArrayId,
        upper: &Poly,
        write: &Write,
        variable: Atom,
    ) -> Result<ArrayId> {
        if upper.as_constant() == Some(0) || write.guard == CondId::FALSE {
            return Ok(base);
        }
        let (depth, value, guard) = self.close(&write.value, write.guard, variable)?;
        let writes =
            Writes { depth, start: write.start.clone(), stride: write.stride, value, guard };
        Ok(self.intern_array(ArrayKind::Layer(base, upper.clone(), writes)))
    }
}

/// The write of one iteration, with a free iteration counter; compare [`Writes`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Write {
    pub(crate) start: Poly,
    pub(crate) stride: i128,
    pub(crate) value: Poly,
    pub(crate) guard: CondId,
    /// If an inner loop performs the writes, how the writes of the whole loop nest are numbered as
    /// one sequence.
    pub(crate) matrix: Option<Flattening>,
}

/// The numbering of the writes of a loop nest.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Flattening {
    /// Row-major: iteration `t` performs the writes from `t * length` on.
    Rows {
        /// The maximum number of writes per iteration.
        length: i128,
    },
    /// Column-major: iteration `t < distance` performs the writes `t + distance * offset`.
    Columns {
        /// The length of a row.
        distance: i128,
        /// The number of writes per iteration.
        height: Poly,
    },
}

impl Write {
    /// An unconditional write.
    pub(crate) fn new(start: Poly, stride: i128, value: Poly) -> Self {
        Self { start, stride, value, guard: CondId::TRUE, matrix: None }
    }
}
