// SPDX-License-Identifier: Apache-2.0
//! Reading and writing contents of arrays.
//!
//! What loops wrote is a function of the position (Bradley, Manna, Sipma, *What's Decidable About Arrays?*, have such
//! functions as quantified formulas); as every position is read through [`Pool::read`], no quantifier is left.

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, CondId, TermStore, Writes};

/// Says whether a condition is known to hold, or known not to hold.
pub(crate) type Decide<'d> = &'d mut dyn FnMut(&mut TermStore, CondId) -> Result<Option<bool>>;

/// Decides what is constant, and asks for the rest.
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

    /// The element at a position.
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

    /// The iteration that writes to a position, if the condition holds; no other one does.
    pub(crate) fn iteration(&mut self, writes: &Writes, index: &Poly) -> Result<(Poly, CondId)> {
        let sign = writes.stride.signum();
        let distance = index.minus(&writes.start)?.scale(sign)?;
        let stride = writes.stride.abs();
        let rest = self.modulo(&distance, stride)?;
        let hits = self.equal(&rest, &Poly::constant(0))?;
        Ok((self.div(&distance, stride)?, hits))
    }

    /// The contents with one element replaced. Elements that are replaced again are forgotten where that is certain.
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

    /// The contents after the writes of the first iterations of a loop, in whose value and guard `variable` is the number of the
    /// iteration.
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

/// What each iteration of a loop writes, see [`Writes`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Write {
    pub(crate) start: Poly,
    pub(crate) stride: i128,
    pub(crate) value: Poly,
    pub(crate) guard: CondId,
    /// Which of these writes an iteration stands for if a loop within it makes them; if not, the one with its number.
    pub(crate) table: Option<Flattening>,
}

/// How the writes of a loop within a loop are numbered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Flattening {
    /// Iteration `t` makes the ones from `t * length`, one behind the other.
    Rows {
        /// How many an iteration makes at the most.
        length: i128,
    },
    /// Iteration `t`, which is less than the distance, makes the ones with the numbers `t + distance * place`.
    Columns {
        /// How far they are apart.
        distance: i128,
        /// How many there are in an iteration.
        height: Poly,
    },
}

impl Write {
    /// An unconditional write.
    pub(crate) fn new(start: Poly, stride: i128, value: Poly) -> Self {
        Self { start, stride, value, guard: CondId::TRUE, table: None }
    }
}
