// SPDX-License-Identifier: Apache-2.0
//! Extracts and solves recurrences for variables and arrays (Henzinger, Hottelier, Kovács and
//! Rybalchenko, *Aligators for Arrays*, 2010). The solutions are guesses that `induction` checks.

use std::collections::BTreeSet;

use cfa::IntTy;
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::error::{Result, try_all};
use crate::executor::Executor;
use crate::loops::summary::{ArrayForm, Ends, Guess, Loop, Overflow, Summary, Unsolved};
use crate::state::{Cells, Origin, State};
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, AtomKind, CondId, TermStore};
use crate::term::substitution::Substitution;

/// An array at the start of an iteration and before the loop, with its writes.
struct WrittenArray {
    now: ArrayId,
    old: ArrayId,
    writes: Vec<Write>,
}

/// The dependence distance from `other` to `one`, times the stride, if it is constant.
fn delay(one: &Write, other: &Write) -> Result<Option<i128>> {
    let later = other.start.minus(&one.start)?.as_constant();
    if one.stride != other.stride {
        return Ok(None);
    }
    Ok(later.map(|later| later * one.stride.signum()))
}

/// Sorts writes so that a later one in the list overwrites an earlier one.
fn sort(writes: Vec<Write>) -> Result<Vec<Write>> {
    let mut sorted: Vec<Write> = Vec::new();
    for write in writes {
        let mut offset = sorted.len();
        for (at, other) in sorted.iter().enumerate() {
            if delay(&write, other)?.is_some_and(|delay| delay < 0) {
                offset = at;
                break;
            }
        }
        sorted.insert(offset, write);
    }
    Ok(sorted)
}

impl Executor<'_> {
    /// Guesses closed forms for the variables and arrays that `summary` still lacks, from the
    /// states `back` at the back edges. Returns whether any was added.
    pub(crate) fn guess_more(
        &mut self,
        lp: &Loop,
        back: &[State],
        guess: &Guess,
        summary: &mut Summary,
    ) -> Result<bool> {
        let Guess { unsolved, failed, mode, base } = *guess;
        let conds = back.iter().map(|state| self.terms.and(state.facts[base..].to_vec())).collect();
        let common = |fact: &CondId| back.iter().all(|state| state.facts.contains(fact));
        let facts = back[0].facts.iter().copied().filter(common).collect();
        let ends = Ends { states: back, conds, facts };
        let mut more = false;
        for var in lp.vars {
            if summary.vars.contains_key(var) || failed.vars.contains(var) {
                continue;
            }
            let values: Option<Vec<Poly>> =
                back.iter().map(|state| state.vars.get(var).cloned()).collect();
            let Some(new) = values.and_then(|values| self.merged(&ends, values)) else { continue };
            let new = self.simplify(&ends.facts, &new)?;
            let now = self.value_at(lp, *var);
            let old = lp.before.vars.get(var).cloned();
            if let Some(form) = self.closed_form(lp, &now, old, &new, unsolved)? {
                let form = self.apply_overflow(mode, form, self.program.var(*var).ty);
                summary.vars.insert(*var, form);
                more = true;
            }
        }
        for cells in &lp.cells {
            if failed.cells.contains(cells) {
                continue;
            }
            more |= match summary.cells.get(cells).cloned() {
                None => self.guess_cells(lp, &ends, *cells, guess, summary)?,
                Some(ArrayForm::Layers(_)) => false,
                Some(ArrayForm::Elements(elements)) => {
                    self.guess_elements(lp, &ends, (*cells, elements), guess, summary)?
                }
            };
        }
        Ok(more)
    }

    /// Whether the order of the list agrees with execution order wherever two writes collide.
    pub(crate) fn in_order(
        &mut self,
        time: Atom,
        facts: &[CondId],
        writes: &[Write],
    ) -> Result<bool> {
        try_all(writes.iter().array_combinations(), |[a, b]| match delay(b, a)? {
            Some(delay) => Ok(delay > 0),
            None => Ok(self.disjoint(time, facts, a, b)? && self.disjoint(time, facts, b, a)?),
        })
    }

    /// Whether `now` in this iteration avoids all indices of `earlier` up to this iteration.
    fn disjoint(
        &mut self,
        time: Atom,
        facts: &[CondId],
        now: &Write,
        earlier: &Write,
    ) -> Result<bool> {
        let (this, other) = (Poly::atom(time), Poly::atom(self.terms.hole()));
        let mut facts = facts.to_vec();
        facts.push(self.terms.at_most(&Poly::constant(0), &other)?);
        facts.push(self.terms.at_most(&other, &this)?);
        let now = now.start.plus(&this.scale(now.stride)?)?;
        let earlier = earlier.start.plus(&other.scale(earlier.stride)?)?;
        let same = self.terms.equal(&now, &earlier)?;
        self.excluded(&facts, same)
    }

    /// Wraps the closed form `form` around to the range of `ty` if `mode` is `Wrapped` and the form
    /// is not an address.
    fn apply_overflow(&mut self, mode: Overflow, form: Poly, ty: IntTy) -> Poly {
        if mode == Overflow::Wrapped && !self.terms.has_address(&form) {
            self.terms.wrap(&form, ty)
        } else {
            form
        }
    }

    /// Merges `values`, one for each back edge, into a conditional on the path conditions. `None`
    /// if there is no value, or if differing values contain addresses.
    fn merged(&mut self, ends: &Ends, values: Vec<Poly>) -> Option<Poly> {
        let mut values = values.into_iter().zip(&ends.conds).rev();
        let (mut merged, _) = values.next()?;
        for (value, cond) in values {
            if value != merged
                && (self.terms.has_address(&value) || self.terms.has_address(&merged))
            {
                return None;
            }
            merged = self.terms.ite(*cond, value, merged);
        }
        Some(merged)
    }

    /// `value - now`, distributed over conditionals.
    fn increment(&mut self, value: &Poly, now: &Poly) -> Result<Poly> {
        if let Some((cond, yes, no)) = self.terms.as_ite(value) {
            let (yes, no) = (self.increment(&yes, now)?, self.increment(&no, now)?);
            return Ok(self.terms.ite(cond, yes, no));
        }
        value.minus(now)
    }

    /// A closed form in the iteration counter for a value that starts as `old` and changes from
    /// `now` to `new` in each iteration. `None` if `old` is unknown or the recurrence is not
    /// solved.
    fn closed_form(
        &mut self,
        lp: &Loop,
        now: &Poly,
        old: Option<Poly>,
        new: &Poly,
        unsolved: &Unsolved,
    ) -> Result<Option<Poly>> {
        let time = lp.time;
        let Some(old) = old else { return Ok(None) };
        let increment = self.increment(new, now)?;
        if unsolved.is_closed(&self.terms, &increment) {
            let sum = self.terms.sum(&increment, time, &Poly::atom(time))?;
            return Ok(Some(old.plus(&sum)?));
        }
        if let Some((cond, yes, no)) = self.terms.as_ite(new) {
            let set = if no == *now {
                Some((cond, yes))
            } else if yes == *now {
                Some((self.terms.not(cond)?, no))
            } else {
                None
            };
            if let Some((cond, value)) = set
                && !self.terms.depends(&value, time)
                && !unsolved.in_poly(&self.terms, &value)
                && !unsolved.in_cond(&self.terms, cond)
            {
                let happened = self.terms.exists(cond, time, &Poly::atom(time))?;
                return Ok(Some(self.terms.ite(happened, value, old)));
            }
        }
        if unsolved.is_closed(&self.terms, new) && !self.terms.has_address(&old) {
            let last = Poly::atom(time).offset(-1)?;
            let before = self.terms.subst(new, time, &last)?;
            if self.terms.subst(&before, time, &Poly::constant(0))? == old {
                return Ok(Some(before));
            }
            let first = self.terms.at_most(&Poly::atom(time), &Poly::constant(0))?;
            return Ok(Some(self.terms.ite(first, old, before)));
        }
        Ok(None)
    }

    /// Guesses a closed form for the array `cells` from the stores of one iteration, and adds it to
    /// `summary`. Returns whether there is a guess.
    fn guess_cells(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        cells: Cells,
        guess: &Guess,
        summary: &mut Summary,
    ) -> Result<bool> {
        let (unsolved, mode) = (guess.unsolved, guess.mode);
        let (now, ty) = (self.contents_at(lp, cells), self.cell_type(cells));
        let mut stores = Vec::new();
        for state in ends.states {
            let Some(mut found) = self.stores(state.memory[&cells], now) else {
                return self.guess_flattened(lp, ends, (cells, now), unsolved, summary);
            };
            found.reverse();
            stores.push(found);
        }
        self.same_positions(lp, ends, &mut stores)?;
        let positions = stores.iter().flatten().map(|store| store.0.clone()).unique().collect_vec();
        if !positions.iter().all(|index| unsolved.is_closed(&self.terms, index)) {
            return Ok(false);
        }
        let time = lp.time;

        if positions.is_empty() {
            summary.cells.insert(cells, ArrayForm::Layers(Vec::new()));
            return Ok(true);
        }
        if positions.iter().all(|index| !self.terms.depends(index, time)) {
            for [index, other] in positions.iter().array_combinations() {
                let same = self.terms.equal(index, other)?;
                if !self.excluded(&lp.before.facts, same)? {
                    return Ok(false);
                }
            }
            let elements = positions.into_iter().map(|index| (index, None)).collect();
            summary.cells.insert(cells, ArrayForm::Elements(elements));
            return Ok(true);
        }
        let mut writes: Vec<Write> = Vec::new();
        for index in &positions {
            let Some((stride, start)) = self.terms.affine_in(index, time) else { return Ok(false) };
            let Some((value, guard)) = self.written(ends, &stores, index) else { return Ok(false) };
            writes.push(Write { start, stride, value, guard, matrix: None });
        }
        writes = sort(writes)?;
        if !self.in_order(time, &ends.facts, &writes)? {
            return Ok(false);
        }
        let old = self.contents(lp.before, cells);
        let mut arrays = vec![WrittenArray { now, old, writes: writes.clone() }];
        let is_open = |other: &&Cells| **other != cells && !summary.cells.contains_key(other);
        for other in lp.cells.iter().filter(is_open) {
            arrays.extend(self.written_array(lp, ends, *other, unsolved)?);
        }
        for write in &mut writes {
            if !self.resolve_reads(lp, ends, write, &arrays)?
                || unsolved.in_poly(&self.terms, &write.value)
                || unsolved.in_cond(&self.terms, write.guard)
                || self.terms.has_address(&write.value) && !self.is_pointer(&write.value)
            {
                return Ok(false);
            }
            write.value = self.apply_overflow(mode, write.value.clone(), ty);
        }
        summary.cells.insert(cells, ArrayForm::Layers(writes));
        Ok(true)
    }

    /// Collects the writes of one iteration to the array `cells`. `None` unless all are plain
    /// stores whose indices are affine in the iteration counter and depend on nothing unsolved.
    fn written_array(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        cells: Cells,
        unsolved: &Unsolved,
    ) -> Result<Option<WrittenArray>> {
        let now = self.contents_at(lp, cells);
        let mut writes: Vec<Write> = Vec::new();
        for state in ends.states {
            let Some(found) = self.stores(state.memory[&cells], now) else { return Ok(None) };
            for (index, value) in found {
                let affine = self.terms.affine_in(&index, lp.time);
                let Some((stride, start)) = affine else { return Ok(None) };
                if !unsolved.is_closed(&self.terms, &index) {
                    return Ok(None);
                }
                writes.push(Write::new(start, stride, value));
            }
        }
        let old = self.contents(lp.before, cells);
        Ok(Some(WrittenArray { now, old, writes }))
    }

    /// Replaces an invariant index by a moving one that equals it on the path, such as `a[n]` by
    /// `a[i]` under `i == n`.
    fn same_positions(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        stores: &mut [Vec<(Poly, Poly)>],
    ) -> Result<()> {
        let time = lp.time;

        let mut moving = BTreeSet::from_iter(stores.iter().flatten().map(|store| store.0.clone()));
        moving.retain(|index| self.terms.depends(index, time));
        for (stores, state) in stores.iter_mut().zip(ends.states) {
            for (index, _) in stores.iter_mut().filter(|(index, _)| !moving.contains(index)) {
                for other in &moving {
                    let same = self.terms.equal(index, other)?;
                    if self.holds(state, same)? {
                        *index = other.clone();
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    /// The value that one iteration writes at `index`, and the condition under which it does.
    /// `stores` lists the indices and values for each back edge. `None` if no path writes there.
    fn written(
        &mut self,
        ends: &Ends,
        stores: &[Vec<(Poly, Poly)>],
        index: &Poly,
    ) -> Option<(Poly, CondId)> {
        let mut found: Vec<(CondId, Poly)> = Vec::new();
        for (of_end, cond) in stores.iter().zip(&ends.conds) {
            if let Some((_, value)) = of_end.iter().rev().find(|(at, _)| at == index) {
                found.push((*cond, value.clone()));
            }
        }
        let guard = if found.len() == ends.states.len() {
            CondId::TRUE
        } else {
            self.terms.or(found.iter().map(|(cond, _)| *cond).collect())
        };
        let (_, mut value) = found.pop()?;
        for (cond, other) in found.into_iter().rev() {
            value = self.terms.ite(cond, other, value);
        }
        Some((value, guard))
    }

    /// Rewrites the reads in `write` of arrays that the loop itself writes: to the initial
    /// contents, or to a sum for a dependence of distance one, as in `a[i] = a[i - 1] + x`.
    /// `arrays[0]` is the target of `write`. Returns false if a read cannot be eliminated.
    fn resolve_reads(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        write: &mut Write,
        arrays: &[WrittenArray],
    ) -> Result<bool> {
        let mut read: BTreeSet<(usize, Poly)> = BTreeSet::new();
        let terms = &self.terms;
        for atom in terms.subterms(&write.value, write.guard) {
            if let AtomKind::Element(array, index) = terms.kind(atom)
                && let Some(at) =
                    arrays.iter().position(|written_array| written_array.now == *array)
            {
                read.insert((at, index.clone()));
            }
        }
        let time = Poly::atom(lp.time);
        let mut map: FxHashMap<Atom, Poly> = FxHashMap::default();
        let mut carried = None;
        for (at, index) in read {
            let WrittenArray { now, old, writes } = &arrays[at];
            let element = self.terms.atom(AtomKind::Element(*now, index.clone()));
            let mut untouched = true;
            for other in writes {
                let distance = index.minus(&other.start)?.scale(other.stride.signum())?;
                let stride = other.stride.abs();
                if self.terms.modulo(&distance, stride)?.as_constant().is_some_and(|rest| rest != 0)
                {
                    continue;
                }
                let iteration = self.terms.div(&distance, stride)?;
                if at == 0 && iteration.minus(&time)?.as_constant() == Some(-1) && writes.len() == 1
                {
                    carried = Some(element);
                    untouched = false;
                    continue;
                }
                let earlier = self.terms.in_range(&iteration, &time)?;
                if !self.excluded(&ends.facts, earlier)? {
                    return Ok(false);
                }
            }
            if untouched {
                let value = self.terms.select(*old, &index)?;
                let value = self.simplify(&ends.facts, &value)?;
                map.insert(element, value);
            }
        }
        let mut subst = Substitution::new(map);
        let value = subst.poly(&mut self.terms, &write.value)?;
        write.value = self.simplify(&ends.facts, &value)?;
        write.guard = subst.cond(&mut self.terms, write.guard)?;
        if let Some(element) = carried {
            let before = Poly::atom(element);
            let carries = |terms: &TermStore, poly: &Poly| terms.depends(poly, element);
            let mut increment = self.increment(&write.value, &before)?;
            let first = write.start.offset(-write.stride)?;
            let first = self.element(lp.before, arrays[0].old, &first)?;
            let next = time.offset(1)?;
            write.value = if carries(&self.terms, &increment) {
                // The first iteration may reset the accumulator.
                let mut facts = ends.facts.clone();
                facts.push(self.terms.at_most(&Poly::constant(1), &time)?);
                let later = self.simplify(&facts, &write.value)?;
                increment = self.increment(&later, &before)?;
                if carries(&self.terms, &increment) {
                    return Ok(false);
                }
                let begin = [(element, first), (lp.time, Poly::constant(0))];
                let begin = Substitution::new(begin).poly(&mut self.terms, &write.value)?;
                let increment = self.terms.subst(&increment, lp.time, &next)?;
                begin.plus(&self.terms.sum(&increment, lp.time, &time)?)?
            } else {
                first.plus(&self.terms.sum(&increment, lp.time, &next)?)?
            };
        }
        Ok(true)
    }

    /// Guesses closed forms for the array `elements` at loop-invariant indices, as for variables,
    /// and stores them in `summary`. Returns whether any form is new.
    fn guess_elements(
        &mut self,
        lp: &Loop,
        ends: &Ends,
        (cells, mut elements): (Cells, Vec<(Poly, Option<Poly>)>),
        guess: &Guess,
        summary: &mut Summary,
    ) -> Result<bool> {
        let Guess { unsolved, failed, mode, .. } = *guess;
        let mut more = false;
        for (at, (index, form)) in elements.iter_mut().enumerate() {
            if form.is_some() || failed.elements.contains(&(cells, at)) {
                continue;
            }
            let mut values = Vec::new();
            for state in ends.states {
                values.push(self.element(state, state.memory[&cells], index)?);
            }
            let Some(new) = self.merged(ends, values) else { continue };
            let new = self.simplify(&ends.facts, &new)?;
            let origin = Origin::ElementAt(lp.scope.head, cells, at);
            let now = self.unknown(origin, lp.before, self.cell_type(cells));
            let array = self.contents(lp.before, cells);
            let old = self.element(lp.before, array, index)?;
            *form = self.closed_form(lp, &now, Some(old), &new, unsolved)?;
            *form = form.take().map(|form| self.apply_overflow(mode, form, self.cell_type(cells)));
            more |= form.is_some();
        }
        summary.cells.insert(cells, ArrayForm::Elements(elements));
        Ok(more)
    }
}
