// SPDX-License-Identifier: Apache-2.0
//! Candidate invariants of loop heads, and of the entries and exits of functions.
//!
//! The *own* symbols of a candidate take new values in each iteration or call. Older ones never change.

use std::sync::Arc;

use cpa_core::domain::{Candidates, Round};
use numeric::Interval;

use crate::MemoryDomain;
use crate::constraints::INFINITY;
use crate::context::{Comparisons, Context};
use crate::form::{Form, Symbol};
use crate::induction::is_included;
use crate::join::Substitution;
use crate::state::State;
use crate::templates::Widening;
use crate::value::Targets;

/// The number of widening rounds after which thresholds are no longer used.
const LAST_THRESHOLDS: u32 = 10;
const LAST_EQUALITIES: u32 = 20;
const LAST_RELATIONS: u32 = 28;
const LAST_ROUND: u32 = 60;
/// The maximum number of times that a candidate is strengthened by guessed inequalities.
const MAX_GUESSES: u32 = 2;
/// The most comparisons that a candidate considers.
pub(crate) const MAX_COMPARISONS: usize = 96;

/// A state that grows until it is an invariant.
#[derive(Debug)]
pub struct Candidate {
    pub(crate) state: State,
    pub(crate) first_own: Symbol,
    /// The state from which the candidate started.
    seed: State,
    /// The linear forms, over the candidate's symbols, that were compared with zero in the analysis
    /// starting from the candidate.
    comparisons: Vec<Form>,
    /// Whether the candidate has been given up, and so includes all states.
    is_top: bool,
    guesses: u32,
}

impl Candidate {
    pub(crate) fn new(mut seed: State, first_own: Symbol) -> Self {
        // These facts are not generalised, so they must not mention own symbols.
        Arc::make_mut(&mut seed.views)
            .retain(|view| first_own > Symbol::ORIGIN && view.is_older(first_own));
        Arc::make_mut(&mut seed.operations).retain(|operation| operation.is_older(first_own));
        Self {
            state: seed.clone(),
            first_own,
            seed,
            comparisons: Vec::new(),
            is_top: false,
            guesses: 0,
        }
    }

    pub(crate) fn includes(&self, context: &Context, state: &mut State) -> Option<Substitution> {
        self.state.includes(context, state, self.first_own, None)
    }

    /// Makes the candidate include `state`. Returns the substitution of the candidate's symbols
    /// under which `state` is an instance of the candidate.
    pub(crate) fn extend(
        &mut self,
        context: &Context,
        state: &mut State,
        round: Round,
        widens_bounds: bool,
    ) -> Substitution {
        if round.count >= LAST_ROUND {
            self.state = State::top(context, state.scopes.len());
            self.state.effects.aged = Targets::ALL;
            self.is_top = true;
            return Substitution::default();
        }
        // A coarse pass skips most of the rounds in which a candidate is refined.
        let rounds = if context.is_coarse() { 4 * round.count } else { round.count };
        let widening = Widening {
            comparisons: &self.comparisons,
            widens_bounds,
            widens_hulls: widens_bounds && round.count > round.delay,
            follows_constants: rounds < LAST_THRESHOLDS,
            uses_thresholds: rounds < LAST_THRESHOLDS,
            keeps_equalities: rounds < LAST_EQUALITIES,
            keeps_relations: rounds < LAST_RELATIONS,
        };
        let joined = self.state.generalise(context, state, self.first_own, Some(&widening));
        (self.state, self.comparisons) = (joined.state, joined.comparisons);
        self.comparisons.truncate(MAX_COMPARISONS);
        joined.instance
    }

    /// Keeps those `comparisons` of the last analysis that concern the candidate's own symbols, as
    /// hints for widening and guessing.
    pub(crate) fn learn(&mut self, comparisons: &Comparisons) {
        let is_own = |form: &&Form| {
            !form.is_older(self.first_own)
                && form.symbols().all(|it| self.state.constraints.has(it))
        };
        self.comparisons =
            comparisons.iter().filter(is_own).take(MAX_COMPARISONS).copied().collect();
    }

    /// The recorded comparisons, restated in terms of the candidate's first state, for use by an
    /// enclosing candidate.
    pub(crate) fn first_comparisons(&mut self, context: &Context) -> Vec<Form> {
        let values = if self.comparisons.is_empty() {
            None
        } else {
            self.state.includes(context, &mut self.seed, self.first_own, None)
        };
        values
            .iter()
            .flat_map(|values| self.comparisons.iter().filter_map(|form| values.apply(form)))
            .collect()
    }

    /// Guesses that the compared forms keep the sign that they have in the candidate's first state.
    /// Returns whether the guess has strengthened the candidate, which may then exclude states that
    /// it included before.
    pub(crate) fn guess(&mut self, context: &Context, round: Round) -> bool {
        if context.is_coarse() || self.guesses == MAX_GUESSES || round.count > round.delay + 3 {
            return false;
        }
        let is_open = |form: &Form| form.terms().len() > 1 && !self.state.constraints.entails(form);
        let open = Vec::from_iter(self.comparisons.iter().copied().filter(is_open));
        if open.is_empty() {
            return false;
        }
        let Some(values) = self.state.includes(context, &mut self.seed, self.first_own, None)
        else {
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
    pub(crate) fn narrow(&mut self, instances: &[(State, Substitution)]) -> bool {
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

impl MemoryDomain {
    /// Saves the pinned symbols and the recorded comparisons, and starts an empty record, until
    /// [`MemoryDomain::pop_scope`].
    pub(crate) fn push_scope(&mut self) {
        self.scopes.push((self.context.pinned.get(), self.context.comparisons.take()));
    }

    /// Restores the pinned symbols and the comparisons of the enclosing loop or function. Returns
    /// the comparisons recorded since the matching `push_scope`.
    pub(crate) fn pop_scope(&mut self) -> Comparisons {
        let (pinned, outer) = self.scopes.pop().expect("the iterator ends only what it has begun");
        self.context.pinned.set(pinned);
        self.context.comparisons.replace(outer)
    }
}

impl Candidates for MemoryDomain {
    type Candidate = Candidate;
    type Epoch = Symbol;
    type Instance = Substitution;

    fn epoch(&self) -> Symbol {
        self.context.next_symbol.get()
    }

    fn candidate(&mut self, seed: State, first_own: Symbol) -> Candidate {
        Candidate::new(seed, first_own)
    }

    fn state(&self, candidate: &Candidate) -> State {
        candidate.state.clone()
    }

    fn includes(&mut self, candidate: &Candidate, state: &mut State) -> bool {
        candidate.includes(&self.context, state).is_some()
    }

    fn extend(
        &mut self,
        candidate: &mut Candidate,
        state: &mut State,
        round: Round,
        widens: bool,
    ) -> Substitution {
        candidate.extend(&self.context, state, round, widens)
    }

    fn keeps_instances(&self, candidate: &Candidate) -> bool {
        candidate.is_top
    }

    fn narrow(&mut self, candidate: &mut Candidate, arrivals: Vec<State>) -> bool {
        let instance = |mut state| {
            let values = candidate.includes(&self.context, &mut state)?;
            Some((state, values))
        };
        let instances: Option<Vec<_>> = arrivals.into_iter().map(instance).collect();
        instances.is_some_and(|instances| candidate.narrow(&instances))
    }

    fn guess(&mut self, candidate: &mut Candidate, round: Round) -> bool {
        candidate.guess(&self.context, round)
    }

    fn begin_iteration(&mut self) {
        self.push_scope();
        self.context.pinned.set(self.epoch());
    }

    fn end_iteration(&mut self, candidate: &mut Candidate) {
        let comparisons = self.pop_scope();
        comparisons.iter().for_each(|form| self.context.note_comparison(form));
        candidate.learn(&comparisons);
    }

    /// Ends a trial iteration, and splits `entry` by the first undecided test of a single symbol in
    /// that iteration, such as whether a capacity is 0.
    fn cases(&mut self, entry: State) -> Vec<State> {
        let comparisons = self.pop_scope();
        let cases = |form: &Form| [*form, form.negated().shifted(1)];
        let is_open = |form: &&Form| {
            form.terms().len() == 1
                && !cases(form).iter().any(|case| entry.constraints.entails(case))
        };
        let Some(form) = comparisons.iter().find(is_open) else { return vec![entry] };
        let case = |form: Form| {
            let mut state = entry.clone();
            state.constraints.assume(&form).ok().map(|()| state)
        };
        cases(form).into_iter().filter_map(case).collect()
    }

    fn end_loop(&mut self, mut candidate: Candidate) {
        if !self.scopes.is_empty() {
            for form in candidate.first_comparisons(&self.context) {
                self.context.note_comparison(&form);
            }
        }
    }

    fn collect(&mut self, state: &mut State) {
        state.collect(&self.context);
    }

    fn collect_if_grown(&mut self, state: &mut State) {
        state.collect_if_grown(&self.context);
    }

    fn may_include(&mut self, general: &State, specific: &State, first_own: Symbol) -> bool {
        is_included(&self.context, specific, general, first_own, None)
    }
}
