// SPDX-License-Identifier: Apache-2.0
//! Loop flattening for nests that write a multidimensional array by rows or by columns.

use crate::error::Result;
use crate::executor::Executor;
use crate::loops::summary::{ArrayForm, Ends, Loop, Summary, Unsolved};
use crate::state::{Cells, State};
use crate::term::arrays::{Flattening, Write};
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, CondId, TermStore, Writes};
use crate::term::substitution::Substitution;

/// Guarded writes to the offsets `first + variable` of a layer, for `variable` in `0..length`.
struct Patch {
    first: Poly,
    length: Poly,
    variable: Atom,
    value: Poly,
    guard: CondId,
}

impl Executor<'_> {
    /// The contents of `array` after the iterations `0..time` have each performed `write`.
    pub(crate) fn layer_at(
        &mut self,
        array: ArrayId,
        write: &Write,
        time: Atom,
    ) -> Result<ArrayId> {
        match &write.matrix {
            None => self.terms.layer(array, &Poly::atom(time), write, time),
            Some(Flattening::Rows { length }) => {
                self.terms.layer(array, &Poly::atom(time).scale(*length)?, write, time)
            }
            Some(Flattening::Columns { distance, height }) => {
                let number = self.terms.hole();
                let iteration = self.terms.modulo(&Poly::atom(number), *distance)?;
                let begun = self.terms.less(&iteration, &Poly::atom(time))?;
                let guard = self.terms.subst_cond(write.guard, time, &Poly::atom(number))?;
                let value = self.terms.subst(&write.value, time, &Poly::atom(number))?;
                let write =
                    Write { guard: self.terms.and(vec![begun, guard]), value, ..write.clone() };
                self.terms.layer(array, &height.scale(*distance)?, &write, number)
            }
        }
    }

    /// Guesses one strided write for a whole loop nest whose inner loop fills part of the array
    /// `cells`, and adds it to `summary`. `now` is the array at the start of the iteration. Returns
    /// whether there is a guess.
    pub(crate) fn guess_flattened(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        (cells, now): (Cells, ArrayId),
        unsolved: &Unsolved,
        summary: &mut Summary,
    ) -> Result<bool> {
        for state in ends.states {
            for (start, stride) in self.layer_starts(state.memory[&cells], now)? {
                // Orient the inner writes in the direction of the outer loop.
                let step = start.linear_in(lp.time).map_or(0, |(step, _)| step);
                if step.signum() == stride.signum()
                    && let Some(layer) =
                        self.one_layer(&state.facts, state.memory[&cells], now, (&start, stride))?
                    && self.guess_rows(lp, cells, layer, unsolved, summary)?
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Tries to treat the `upper` writes `inner` of an inner loop as one row or column per outer
    /// iteration, and adds the resulting write of the loop nest to `summary`. Returns whether that
    /// is possible.
    fn guess_rows(
        &mut self,
        lp: &Loop,
        cells: Cells,
        (upper, inner): (Poly, Writes),
        unsolved: &Unsolved,
        summary: &mut Summary,
    ) -> Result<bool> {
        let Some((step, start)) = inner.start.linear_in(lp.time) else { return Ok(false) };
        let moves = |terms: &TermStore, value: &Poly| terms.depends(value, lp.time);
        let multiple = |a: i128, b: i128| Some(a / b).filter(|&times| a % b == 0 && times >= 2);
        if step == 0 || moves(&self.terms, &start) || unsolved.in_poly(&self.terms, &start) {
            return Ok(false);
        }
        let (matrix, stride, divisor) = if let Some(length) = multiple(step, inner.stride) {
            (Flattening::Rows { length }, inner.stride, length)
        } else if let Some(distance) = multiple(inner.stride, step) {
            if moves(&self.terms, &upper) || unsolved.in_poly(&self.terms, &upper) {
                return Ok(false);
            }
            (Flattening::Columns { distance, height: upper.clone() }, step, distance)
        } else {
            return Ok(false);
        };
        // Recover the outer iteration and the inner offset from the flat index.
        let number = Poly::atom(lp.time);
        let (quotient, rest) =
            (self.terms.div(&number, divisor)?, self.terms.modulo(&number, divisor)?);
        let (iteration, offset) = match matrix {
            Flattening::Rows { .. } => (quotient, rest),
            Flattening::Columns { .. } => (rest, quotient),
        };
        let hole = self.terms.hole();
        let (value, guard) = self.terms.open_writes(&inner, hole)?;
        let within = self.terms.less(&Poly::atom(hole), &upper)?;
        let guard = self.terms.and(vec![within, guard]);
        let mut subst = Substitution::new([(lp.time, iteration), (hole, offset)]);
        let value = subst.poly(&mut self.terms, &value)?;
        let guard = subst.cond(&mut self.terms, guard)?;
        if self.terms.has_address(&value)
            || unsolved.in_poly(&self.terms, &value)
            || unsolved.in_cond(&self.terms, guard)
        {
            return Ok(false);
        }
        let write = Write { start, stride, value, guard, matrix: Some(matrix) };
        summary.cells.insert(cells, ArrayForm::Layers(vec![write]));
        Ok(true)
    }

    /// The inductive step for a loop nest: whether every path through the outer loop's body
    /// provably writes exactly the next row or column of `write`.
    pub(crate) fn flattened_holds(
        &mut self,
        lp: &Loop,
        (cells, base): (Cells, ArrayId),
        back: &[State],
        (write, matrix): (&Write, &Flattening),
    ) -> Result<bool> {
        if self.terms.depends(&write.start, lp.time) {
            return Ok(false);
        }
        let time = Poly::atom(lp.time);
        // The flat index of the iteration's first write, and the step to the next.
        let (first, distance) = match matrix {
            Flattening::Rows { length } => (time.scale(*length)?, 1),
            Flattening::Columns { distance, .. } => (time.clone(), *distance),
        };
        let start = write.start.plus(&first.scale(write.stride)?)?;
        let Some(stride) = write.stride.checked_mul(distance) else { return Ok(false) };
        for state in back {
            let layer =
                self.one_layer(&state.facts, state.memory[&cells], base, (&start, stride))?;
            let Some((upper, inner)) = layer else { return Ok(false) };
            // The maximum number of writes, and the condition that makes flattening injective.
            let (length, disjoint) = match matrix {
                Flattening::Rows { length } => {
                    let length = Poly::constant(*length);
                    let fits = self.terms.at_most(&upper, &length)?;
                    (length, fits)
                }
                Flattening::Columns { distance, height } => {
                    let fits = self.terms.equal(&upper, height)?;
                    let few = self.terms.less(&time, &Poly::constant(*distance))?;
                    (height.clone(), self.terms.and(vec![fits, few]))
                }
            };
            if !self.holds(state, disjoint)? {
                return Ok(false);
            }
            // The inner writes must coincide with the flattened ones.
            let hole = self.terms.hole();
            let offset = Poly::atom(hole);
            let number = first.plus(&offset.scale(distance)?)?;
            let mut facts = state.facts.clone();
            facts.push(self.terms.less(&offset, &length)?);
            let guard = self.terms.subst_cond(write.guard, lp.time, &number)?;
            let (value, inner_guard) = self.terms.open_writes(&inner, hole)?;
            let within = self.terms.less(&offset, &upper)?;
            let written = self.terms.and(vec![within, inner_guard]);
            facts.push(written);
            if !self.follows(&facts, guard)? {
                return Ok(false);
            }
            let wanted = self.terms.subst(&write.value, lp.time, &number)?;
            let (value, wanted) = (self.simplify(&facts, &value)?, self.simplify(&facts, &wanted)?);
            let same = self.terms.equal(&value, &wanted)?;
            if self.terms.has_address(&value) || !self.follows(&facts, same)? {
                return Ok(false);
            }
            facts.pop();
            facts.push(self.terms.not(written)?);
            if !self.excluded(&facts, guard)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Fuses the updates that lead from `base` to `array` into one *layer*, a sequence of writes
    /// with the given start and stride. Returns the length and the writes, or `None` unless the
    /// updates provably overlap or adjoin.
    fn one_layer(
        &mut self,
        facts: &[CondId],
        array: ArrayId,
        base: ArrayId,
        (start, stride): (&Poly, i128),
    ) -> Result<Option<(Poly, Writes)>> {
        if array == base {
            let nothing = Poly::constant(0);
            let guard = CondId::FALSE;
            let writes =
                Writes { depth: 1, start: start.clone(), stride, value: nothing.clone(), guard };
            return Ok(Some((nothing, writes)));
        }
        let variable = self.terms.hole();
        let (below, at, length, (value, guard)) = match self.terms.array(array).clone() {
            ArrayKind::Layer(below, upper, mut writes) if writes.stride.abs() == stride.abs() => {
                if writes.stride != stride {
                    writes = self.reversed(&upper, &writes)?;
                }
                (below, writes.start.clone(), upper, self.terms.open_writes(&writes, variable)?)
            }
            ArrayKind::Store(below, index, value) => {
                (below, index, Poly::constant(1), (value, CondId::TRUE))
            }
            _ => return Ok(None),
        };
        let Some(under) = self.one_layer(facts, below, base, (start, stride))? else {
            return Ok(None);
        };
        let (first, hits) = self.terms.iteration(&under.1, &at)?;
        if !self.follows(facts, hits)? {
            return Ok(None);
        }
        self.patched(facts, under, Patch { first, length, variable, value, guard })
    }

    /// Restates `writes`, which run for `upper` iterations, in reverse order.
    fn reversed(&mut self, upper: &Poly, writes: &Writes) -> Result<Writes> {
        let last = upper.offset(-1)?;
        let start = writes.position(&last)?;
        let (hole, other) = (self.terms.hole(), self.terms.hole());
        let (value, guard) = self.terms.open_writes(writes, hole)?;
        let from_the_end = last.minus(&Poly::atom(other))?;
        let value = self.terms.subst(&value, hole, &from_the_end)?;
        let guard = self.terms.subst_cond(guard, hole, &from_the_end)?;
        let (depth, value, guard) = self.terms.close(&value, guard, other)?;
        Ok(Writes { depth, start, stride: -writes.stride, value, guard })
    }

    /// The possible starts and strides of a fused layer: in execution order, then reversed. Empty
    /// if there is no layer.
    fn layer_starts(&self, array: ArrayId, base: ArrayId) -> Result<Vec<(Poly, i128)>> {
        let (mut starts, mut ends, mut stride) = (Vec::new(), Vec::new(), None);
        let mut at = array;
        while at != base {
            let (below, start) = match self.terms.array(at) {
                ArrayKind::Store(below, index, _) => (*below, index.clone()),
                ArrayKind::Layer(below, upper, writes) => {
                    stride = Some(writes.stride);
                    ends.push((writes.position(&upper.offset(-1)?)?, -writes.stride));
                    (*below, writes.start.clone())
                }
                ArrayKind::Unknown(..) | ArrayKind::Zero => return Ok(Vec::new()),
            };
            starts.push(start);
            at = below;
        }
        let Some(stride) = stride else { return Ok(Vec::new()) };
        let starts = starts.into_iter().rev().map(|start| (start, stride));
        Ok(starts.chain(ends.into_iter().rev()).collect())
    }

    /// Applies `patch` on top of the `upper` strided writes `under`, and returns the combined
    /// length and writes. `None` unless the patch provably starts within or right after those
    /// writes, and the facts decide which ends last.
    fn patched(
        &mut self,
        facts: &[CondId],
        (upper, under): (Poly, Writes),
        patch: Patch,
    ) -> Result<Option<(Poly, Writes)>> {
        let end = patch.first.plus(&patch.length)?;
        if !self.proves_le(facts, &Poly::constant(0), &patch.first)?
            || !self.proves_le(facts, &patch.first, &upper)?
        {
            return Ok(None);
        }
        let both = if self.proves_le(facts, &end, &upper)? {
            upper.clone()
        } else if self.proves_le(facts, &upper, &end)? {
            end.clone()
        } else {
            return Ok(None);
        };
        let hole = self.terms.hole();
        let offset = Poly::atom(hole);
        let within = offset.minus(&patch.first)?;
        let value = self.terms.subst(&patch.value, patch.variable, &within)?;
        let guard = self.terms.subst_cond(patch.guard, patch.variable, &within)?;
        let (begun, ended) =
            (self.terms.at_most(&patch.first, &offset)?, self.terms.less(&offset, &end)?);
        let over = self.terms.and(vec![begun, ended, guard]);
        let (old_value, old_guard) = self.terms.open_writes(&under, hole)?;
        let inside = self.terms.less(&offset, &upper)?;
        let old = self.terms.and(vec![inside, old_guard]);
        let first = old_guard == CondId::FALSE;
        let value = if first { value } else { self.terms.ite(over, value, old_value) };
        let guard = self.terms.or(vec![over, old]);
        let (depth, value, guard) = self.terms.close(&value, guard, hole)?;
        Ok(Some((both, Writes { depth, value, guard, ..under })))
    }
}
