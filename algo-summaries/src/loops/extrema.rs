// SPDX-License-Identifier: Apache-2.0
//! Quantified invariants for conditionally updated variables: minima and maxima (`if (a[i] < m) m =
//! a[i];`), their indices (`if (a[i] < a[m]) m = i;`) and last occurrences.
//!
//! These have no closed form, but the update condition is false for all earlier iterations. That is
//! guessed from one iteration and proved by induction.

use std::collections::BTreeSet;
use std::iter::once;

use cfa::ids::VarId;

use crate::error::{Result, try_all};
use crate::executor::Executor;
use crate::loops::summary::{Extremum, Failed, Guess, Loop, Quantifier, Summary, Unsolved};
use crate::state::{PITCH, State};
use crate::term::polynomial::Poly;
use crate::term::store::{AtomKind, CondId, CondKind};
use crate::term::substitution::Substitution;

/// The maximum number of subformulas searched for bounds, and of bounds tried.
const PARTS: usize = 200;
const BOUNDS: usize = 6;

/// A variable with its value at the start of an iteration.
type Tracked<'a> = (VarId, &'a Poly);

impl Executor<'_> {
    /// Guesses invariants for the variables without a closed form.
    pub(crate) fn guess_extrema(
        &mut self,
        lp: &Loop,
        back: &[State],
        guess: &Guess,
        summary: &mut Summary,
    ) -> Result<()> {
        let Guess { unsolved, failed, base, .. } = *guess;
        for var in lp.vars.iter().filter(|var| !summary.vars.contains_key(var)) {
            let now = self.value_at(lp, *var);
            for state in back {
                let Some(seen) = state.vars.get(var).filter(|value| **value != now).cloned() else {
                    continue;
                };
                let seen = self.simplify(&state.facts, &seen)?;
                if unsolved.in_poly(&self.terms, &seen) || self.terms.has_address(&seen) {
                    continue;
                }
                let mut guesses = self.min_or_max(lp, state, (*var, &now), &seen)?;
                if guesses.is_empty() {
                    guesses =
                        self.arg_extremum(lp, (state, base), (*var, &now), &seen, unsolved)?;
                }
                add_extrema(&mut summary.extrema, guesses, failed);
            }
        }
        Ok(())
    }

    /// The integer value of a variable before the loop.
    fn initial_value(&self, lp: &Loop, var: VarId) -> Option<Poly> {
        lp.before.vars.get(&var).filter(|old| !self.terms.has_address(old)).cloned()
    }

    /// `value < other` for a minimum, `value > other` for a maximum.
    fn exceeds(&mut self, least: bool, value: &Poly, other: &Poly) -> Result<CondId> {
        if least { self.terms.less(value, other) } else { self.terms.less(other, value) }
    }

    /// The guesses for a variable whose update is monotone.
    fn min_or_max(
        &mut self,
        lp: &Loop,
        state: &State,
        (var, now): Tracked,
        seen: &Poly,
    ) -> Result<Vec<Extremum>> {
        for least in [true, false] {
            let other = self.exceeds(least, now, seen)?;
            if self.excluded(&state.facts, other)? {
                let excluded = self.exceeds(least, seen, now)?;
                let mut guesses = vec![Extremum { var, cond: excluded, of: Quantifier::None(1) }];
                guesses.extend(self.bounded_by_initial(lp, least, (var, now))?);
                guesses.extend(self.bounded_by_constants(state, least, (var, now))?);
                // The existential invariant is too expensive in inner loops.
                if self.iterations.len() == 1 {
                    let cond = self.terms.equal(now, seen)?;
                    guesses.push(Extremum { var, cond, of: Quantifier::One });
                }
                return Ok(guesses);
            }
        }
        Ok(Vec::new())
    }

    /// The guess that the initial value bounds the variable.
    fn bounded_by_initial(
        &mut self,
        lp: &Loop,
        least: bool,
        (var, now): Tracked,
    ) -> Result<Option<Extremum>> {
        let Some(old) = self.initial_value(lp, var) else { return Ok(None) };
        let excluded = self.exceeds(least, &old, now)?;
        Ok(Some(Extremum { var, cond: excluded, of: Quantifier::Number }))
    }

    /// The guesses that constant bounds on the elements also bound the variable.
    fn bounded_by_constants(
        &mut self,
        state: &State,
        least: bool,
        (var, now): Tracked,
    ) -> Result<Vec<Extremum>> {
        let mut bounds = BTreeSet::new();
        let mut open: Vec<CondId> = state.facts.clone();
        for _ in 0..PARTS {
            let Some(fact) = open.pop() else { break };
            match self.terms.cond(fact).clone() {
                CondKind::Not(part) | CondKind::Exists(_, part, _) => open.push(part),
                CondKind::And(parts) | CondKind::Or(parts) => open.extend(parts),
                CondKind::AtMostZero(difference) => {
                    let constant = difference.constant_part();
                    let rest = difference.offset(-constant)?;
                    let negated = rest.scale(-1)?;
                    // The comparison occurs negated, so adjust the bound.
                    if rest.as_atom().is_some() {
                        bounds.insert(if least { 1 - constant } else { -constant });
                    } else if negated.as_atom().is_some() {
                        bounds.insert(if least { constant } else { constant - 1 });
                    }
                }
                CondKind::True | CondKind::False | CondKind::Zero(_) => {}
            }
        }
        let mut guesses = Vec::new();
        for bound in bounds.into_iter().take(BOUNDS) {
            let excluded = self.exceeds(least, now, &Poly::constant(bound))?;
            guesses.push(Extremum { var, cond: excluded, of: Quantifier::Number });
        }
        Ok(guesses)
    }

    /// The guesses for a variable that records an affine function of the iteration: no earlier
    /// iteration would improve it, and it lies between its initial and its latest possible value.
    fn arg_extremum(
        &mut self,
        lp: &Loop,
        (state, base): (&State, usize),
        (var, now): Tracked,
        seen: &Poly,
        unsolved: &Unsolved,
    ) -> Result<Vec<Extremum>> {
        let Some((step, start)) = self.terms.affine_in(seen, lp.time) else {
            return Ok(Vec::new());
        };
        let Some(current) = now.as_atom() else { return Ok(Vec::new()) };

        let (mut about_var, mut others) = (Vec::new(), Vec::new());
        for fact in &state.facts[base..] {
            if !unsolved.in_cond_but(&self.terms, *fact, current) {
                let about = self.terms.cond_depends(*fact, current);
                if about { about_var.push(*fact) } else { others.push(*fact) }
            }
        }
        let least = step < 0;
        let mut guesses: Vec<Extremum> =
            self.bounded_by_initial(lp, least, (var, now))?.into_iter().collect();
        let last = Poly::atom(lp.time).offset(-1)?;
        let last = self.terms.subst(seen, lp.time, &last)?;
        let excluded = self.exceeds(least, now, &last)?;
        guesses.push(Extremum { var, cond: excluded, of: Quantifier::Number });
        if about_var.is_empty() {
            others.push(self.exceeds(least, seen, now)?);
            let excluded = self.terms.and(others);
            guesses.push(Extremum { var, cond: excluded, of: Quantifier::None(1) });
            return Ok(guesses);
        }
        let excluded = self.terms.and(about_var);
        guesses.push(Extremum { var, cond: excluded, of: Quantifier::None(1) });
        // Treat the initial value as the result of a virtual iteration.
        if let Some(old) = self.initial_value(lp, var)
            && step.abs() == 1
        {
            let iteration = old.minus(&start)?.scale(step)?;
            let excluded = self.instantiate(lp, (excluded, now), &iteration, now)?;
            guesses.push(Extremum { var, cond: excluded, of: Quantifier::Number });
        }
        Ok(guesses)
    }

    /// Instantiates a condition at an iteration and a value of the variable.
    fn instantiate(
        &mut self,
        lp: &Loop,
        (cond, now): (CondId, &Poly),
        iteration: &Poly,
        value: &Poly,
    ) -> Result<CondId> {
        let value = now.as_atom().map(|now| (now, value.clone()));
        Substitution::new(once((lp.time, iteration.clone())).chain(value))
            .cond(&mut self.terms, cond)
    }

    /// Lifts the extrema of inner loops. They are only inferred in exact mode, so the body is
    /// executed again.
    pub(crate) fn guess_extrema_within(
        &mut self,
        lp: &Loop,
        failed: &Failed,
        summary: &mut Summary,
    ) -> Result<()> {
        let was_guessing = self.guess;
        self.set_guess(false);
        let (state, unsolved) = self.state_at(lp, summary)?;
        let explored = self.iteration(lp.scope, state)?;
        if let [state] = &explored.back[..] {
            for var in lp.vars {
                add_extrema(
                    &mut summary.extrema,
                    self.extrema_within(lp, *var, state, &unsolved)?,
                    failed,
                );
            }
        }
        self.set_guess(was_guessing);
        Ok(())
    }

    /// Flattens an inner loop's extremum over all outer iterations.
    fn extrema_within(
        &mut self,
        lp: &Loop,
        var: VarId,
        state: &State,
        unsolved: &Unsolved,
    ) -> Result<Vec<Extremum>> {
        let Some(after) = state.vars.get(&var).and_then(Poly::as_atom) else {
            return Ok(Vec::new());
        };
        for fact in &state.facts {
            let CondKind::Not(some) = *self.terms.cond(*fact) else { continue };
            let CondKind::Exists(number, body, upper) = self.terms.cond(some).clone() else {
                continue;
            };
            let CondKind::AtMostZero(value) = self.terms.cond(body).clone() else { continue };
            // A symbolic trip count is flattened like a variable-length row.
            let constant = upper.as_constant();
            let width = constant.unwrap_or(PITCH);
            let Some((sign @ (1 | -1), rest)) = value.linear_in(after) else { continue };
            // `seen < var` is `seen - var + 1 <= 0`, `var < seen` is `var - seen + 1 <= 0`.
            let least = sign == -1;
            let seen = if least { rest.offset(-1)? } else { Poly::constant(1).minus(&rest)? };
            let bound = self.terms.atom(AtomKind::Bound(number));
            let all = Poly::atom(lp.time);
            let (iteration, offset) =
                (self.terms.div(&all, width)?, self.terms.modulo(&all, width)?);
            let map = [(lp.time, iteration), (bound, offset.clone())];
            let mut subst = Substitution::new(map);
            let seen = subst.poly(&mut self.terms, &seen)?;
            let upper = subst.poly(&mut self.terms, &upper)?;
            // An inner loop's counter is not an extremum of data.
            let reads =
                |atom| matches!(self.terms.kind(atom), AtomKind::Element(..) | AtomKind::Input(..));
            if width > 1
                && self.terms.mentions(&seen, &reads)
                && !self.terms.mentions(&seen, &|atom| atom == after || atom == bound)
                && [&seen, &upper].iter().all(|value| unsolved.is_closed(&self.terms, value))
            {
                let now = self.value_at(lp, var);
                let mut excluded = self.exceeds(least, &seen, &now)?;
                if constant.is_none() {
                    let within = self.terms.less(&offset, &upper)?;
                    excluded = self.terms.and(vec![within, excluded]);
                }
                let mut guesses =
                    vec![Extremum { var, cond: excluded, of: Quantifier::None(width) }];
                guesses.extend(self.bounded_by_initial(lp, least, (var, &now))?);
                return Ok(guesses);
            }
        }
        Ok(Vec::new())
    }

    /// The invariant after `count` iterations, for a given value of the variable.
    fn extremum_fact(
        &mut self,
        lp: &Loop,
        extremum: &Extremum,
        value: &Poly,
        count: &Poly,
    ) -> Result<CondId> {
        let now = self.value_at(lp, extremum.var);
        let cond = (extremum.cond, &now);
        let mut some = |width: i128| {
            let iteration = self.terms.hole();
            let cond = self.instantiate(lp, cond, &Poly::atom(iteration), value)?;
            self.terms.exists(cond, iteration, &count.scale(width)?)
        };
        match extremum.of {
            Quantifier::Number => {
                let cond = self.instantiate(lp, cond, count, value)?;
                self.terms.not(cond)
            }
            Quantifier::None(width) => {
                let some = some(width)?;
                self.terms.not(some)
            }
            Quantifier::One => {
                let some = some(1)?;
                let unchanged = match self.initial_value(lp, extremum.var) {
                    Some(old) => self.terms.equal(value, &old)?,
                    None => CondId::TRUE,
                };
                Ok(self.terms.or(vec![unchanged, some]))
            }
        }
    }

    /// Assumes the invariants at the start of an iteration.
    pub(crate) fn assume_extrema(
        &mut self,
        lp: &Loop,
        summary: &Summary,
        state: &mut State,
    ) -> Result<()> {
        for extremum in &summary.extrema {
            let value = match summary.vars.get(&extremum.var).cloned() {
                Some(value) => value,
                None => self.value_at(lp, extremum.var),
            };
            let fact = self.extremum_fact(lp, extremum, &value, &Poly::atom(lp.time))?;
            state.assume(&self.terms, fact);
        }
        Ok(())
    }

    /// Checks initiation and consecution.
    pub(crate) fn extremum_holds(
        &mut self,
        lp: &Loop,
        back: &[State],
        extremum: &Extremum,
    ) -> Result<bool> {
        // The quantified forms hold trivially at iteration 0.
        if extremum.of == Quantifier::Number {
            let Some(old) = self.initial_value(lp, extremum.var) else { return Ok(false) };
            let fact = self.extremum_fact(lp, extremum, &old, &Poly::constant(0))?;
            if !self.follows(&lp.before.facts, fact)? {
                return Ok(false);
            }
        }
        let next = Poly::atom(lp.time).offset(1)?;
        try_all(back, |state| {
            let value =
                state.vars.get(&extremum.var).filter(|value| !self.terms.has_address(value));
            let Some(value) = value else { return Ok(false) };
            let fact = self.extremum_fact(lp, extremum, value, &next)?;
            self.holds(state, fact)
        })
    }
}

/// Adds the guesses that are new and have not failed before.
fn add_extrema(known: &mut Vec<Extremum>, guesses: Vec<Extremum>, failed: &Failed) {
    for guess in guesses {
        if !failed.extrema.contains(&guess) && !known.contains(&guess) {
            known.push(guess);
        }
    }
}
