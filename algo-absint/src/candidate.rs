// SPDX-License-Identifier: Apache-2.0
//! Candidate invariants of loop heads, and of the entries and exits of functions.
//!
//! The *own* symbols of a candidate take new values in each iteration or call. Older ones never change.

use std::rc::Rc;

use numeric::Interval;

use crate::constraints::INFINITY;
use crate::context::Comparisons;
use crate::form::{Form, Symbol};
use crate::join::Substitution;
use crate::state::State;
use crate::templates::Widening;
use crate::value::Targets;

/// The rounds of widening after which thresholds, equalities, relations and all else are given up.
const LAST_THRESHOLDS: u32 = 10;
const LAST_EQUALITIES: u32 = 20;
const LAST_RELATIONS: u32 = 28;
const LAST_ROUND: u32 = 60;
/// How often a candidate grows without widening.
const MAX_JOINS: u32 = 30;
/// How often a candidate is strengthened by guesses.
const MAX_GUESSES: u32 = 2;
/// The most comparisons that a candidate considers.
pub(crate) const MAX_COMPARISONS: usize = 96;

pub(crate) struct Candidate<'c> {
    pub(crate) state: State<'c>,
    pub(crate) first_own: Symbol,
    /// The first state that it was to include.
    seed: State<'c>,
    /// What the analysis from the candidate has compared, over its symbols.
    comparisons: Vec<Form>,
    /// The rounds so far, and those that only join.
    pub(crate) rounds: u32,
    delay: u32,
    joins: u32,
    guesses: u32,
}

impl<'c> Candidate<'c> {
    pub(crate) fn new(mut seed: State<'c>, first_own: Symbol, delay: u32) -> Self {
        // These facts are not generalised, so they must not mention own symbols.
        Rc::make_mut(&mut seed.views).retain(|view| first_own > 0 && view.is_older(first_own));
        Rc::make_mut(&mut seed.operations).retain(|operation| operation.is_older(first_own));
        Self {
            state: seed.clone(),
            first_own,
            seed,
            comparisons: Vec::new(),
            rounds: 0,
            delay,
            joins: 0,
            guesses: 0,
        }
    }

    pub(crate) fn includes(&self, state: &mut State<'c>) -> Option<Substitution> {
        self.state.includes(state, self.first_own, None)
    }

    /// Whether it has been given up, and includes all states.
    pub(crate) fn is_top(&self) -> bool {
        self.rounds > LAST_ROUND
    }

    /// Makes the candidate include a state, and returns the values with which it does.
    pub(crate) fn widen(&mut self, state: &mut State<'c>) -> Substitution {
        let values = self.extend(state, self.rounds >= self.delay);
        self.rounds += 1;
        values
    }

    /// Makes the candidate include a state that does not depend on it.
    pub(crate) fn join(&mut self, state: &mut State<'c>) {
        self.joins += 1;
        if self.joins > MAX_JOINS {
            self.widen(state);
        } else {
            self.extend(state, false);
        }
    }

    pub(crate) fn is_widened(&self) -> bool {
        self.rounds > self.delay
    }

    fn extend(&mut self, state: &mut State<'c>, widens_bounds: bool) -> Substitution {
        if self.rounds >= LAST_ROUND {
            self.state = State::top(state.context, state.scopes.len());
            self.state.effects.aged = Targets::ALL;
            return Substitution::default();
        }
        // A coarse pass skips most of the rounds in which a candidate is refined.
        let rounds = if state.context.is_coarse { 4 * self.rounds } else { self.rounds };
        let widening = Widening {
            comparisons: &self.comparisons,
            widens_bounds,
            widens_hulls: widens_bounds && self.rounds > self.delay,
            follows_constants: rounds < LAST_THRESHOLDS,
            uses_thresholds: rounds < LAST_THRESHOLDS,
            keeps_equalities: rounds < LAST_EQUALITIES,
            keeps_relations: rounds < LAST_RELATIONS,
        };
        let joined = self.state.generalise(state, self.first_own, Some(&widening));
        (self.state, self.comparisons) = (joined.state, joined.comparisons);
        self.comparisons.truncate(MAX_COMPARISONS);
        joined.instance
    }

    /// Records what an analysis from the candidate has compared.
    pub(crate) fn learn(&mut self, comparisons: &Comparisons) {
        let is_own = |form: &&Form| {
            !form.is_older(self.first_own)
                && form.symbols().all(|it| self.state.constraints.has(it))
        };
        self.comparisons =
            comparisons.iter().filter(is_own).take(MAX_COMPARISONS).copied().collect();
    }

    /// The comparisons as the first state makes them, for an enclosing candidate.
    pub(crate) fn first_comparisons(&mut self) -> Vec<Form> {
        let values = if self.comparisons.is_empty() {
            None
        } else {
            self.state.includes(&mut self.seed, self.first_own, None)
        };
        values
            .iter()
            .flat_map(|values| self.comparisons.iter().filter_map(|form| values.apply(form)))
            .collect()
    }

    /// Guesses that the compared forms keep the sign that they have in the first state. Returns
    /// whether that has strengthened the candidate, which may then exclude states that it had.
    pub(crate) fn guess(&mut self) -> bool {
        if self.state.context.is_coarse
            || self.guesses == MAX_GUESSES
            || self.rounds > self.delay + 3
        {
            return false;
        }
        let is_open = |form: &Form| form.terms().len() > 1 && !self.state.constraints.entails(form);
        let open = Vec::from_iter(self.comparisons.iter().copied().filter(is_open));
        if open.is_empty() {
            return false;
        }
        let Some(values) = self.state.includes(&mut self.seed, self.first_own, None) else {
            return false;
        };
        let mut has_guessed = false;
        for form in open {
            if values.apply(&form).is_some_and(|first| self.seed.constraints.entails(&first)) {
                self.state.constraints.insert(&form.normalised());
                has_guessed = true;
            }
        }
        self.guesses += u32::from(has_guessed);
        has_guessed
    }

    /// One descending step: tightens the bounds to those of all the states that reach an inductive
    /// candidate. Returns whether one has become tighter.
    pub(crate) fn narrow(&mut self, instances: &[(State<'c>, Substitution)]) -> bool {
        if instances.is_empty() {
            return false;
        }
        let upper = |form: &Form, limit: i128| {
            let mut most = -INFINITY;
            for (state, values) in instances {
                most = most.max(
                    values.apply(form).map_or(INFINITY, |it| state.constraints.upper(&it, most)),
                );
                if most >= limit {
                    break;
                }
            }
            most
        };
        let (old, mut has_changed) = (self.state.constraints.clone(), false);
        let own = old.ranges.iter().filter(|range| range.symbol >= self.first_own);
        let compared =
            self.comparisons.iter().filter(|form| form.terms().len() > 1).map(Form::linear);
        for form in own
            .map(|range| Form::symbol(range.symbol))
            .flat_map(|it| [it, it.negated()])
            .chain(compared)
        {
            let plain = old.plain_upper(&form);
            let bound = upper(&form, plain);
            let is_near = Interval::new(-1 << 16, 1 << 16).contains(bound);
            if bound >= plain || bound.abs() > 1 << 80 || form.terms().len() > 1 && !is_near {
                continue;
            }
            let tighter = form.shifted(-bound);
            // Moving a distant bound by a little is not worth another iteration.
            let known = old.upper(&form, bound);
            has_changed |= known > bound && (is_near || known / 2 > bound);
            let mut constraints = self.state.constraints.clone();
            if constraints.assume(&tighter).is_ok() {
                self.state.constraints = constraints;
            }
        }
        has_changed
    }
}
