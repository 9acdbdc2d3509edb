// SPDX-License-Identifier: Apache-2.0
//! Invariants and summaries for a domain whose states speak only of the program's variables.

use cfa::{FuncId, Scope, VarId};

use super::{Candidates, Domain, Env, Modular, Round, Summaries};

/// A domain whose states have no symbols of their own, such as signs, intervals or octagons. Its
/// candidates are states, and its summaries are pairs of an entry state and exit states.
///
/// By default a summary is about the callers' variables too, and so serves few calls. To change
/// that, override both `reduce` and `expand`.
pub trait Simple: Domain {
    /// Whether there are finitely many states, so that the CPA algorithm need not widen.
    const IS_FINITE: bool = false;

    /// Over-approximates the state at the entry of a function or loop by one about the variables that
    /// are `shared` with that code.
    fn reduce(&self, entry: &Self::State, _shared: impl Fn(VarId) -> bool) -> Self::State {
        entry.clone()
    }

    /// Combines `exit`, a state at the end of a function or loop, with what `entry` says about the
    /// variables that are not `shared` with that function or loop.
    fn expand(
        &self,
        _entry: &Self::State,
        exit: &Self::State,
        _shared: impl Fn(VarId) -> bool,
    ) -> Self::State {
        exit.clone()
    }

    /// Ends the lifetimes of the local objects of a function in a state at its exit.
    fn leave_body(&mut self, _func: FuncId, _state: &mut Self::State) {}

    /// For the self-check: `false` only if `general` lacks a state of `specific`. A domain whose
    /// [`leq`](Domain::leq) may fail on the operands of a join needs another test.
    fn may_subsume(&mut self, general: &Self::State, specific: &Self::State) -> bool {
        self.leq(specific, general)
    }

    /// Drops the parts of a state that can no longer be used. Unless `is_forced` is set, this must
    /// be cheap on average.
    fn collect_garbage(&mut self, _state: &mut Self::State, _is_forced: bool) {}
}

/// Whether `var` is global or local to `func`. The locals of the function's callees are set anew in
/// each call.
fn is_shared(domain: &impl Domain, func: FuncId, var: VarId) -> bool {
    [Scope::Global, Scope::Local(func)].contains(&domain.cfg().var(var).scope)
}

impl<D: Simple> Candidates for D {
    type Candidate = D::State;
    type Epoch = ();
    type Instance = ();

    fn epoch(&self) {}

    fn candidate(&mut self, seed: D::State, (): ()) -> D::State {
        seed
    }

    fn state(&self, candidate: &D::State) -> D::State {
        candidate.clone()
    }

    fn includes(&mut self, candidate: &D::State, state: &mut D::State) -> bool {
        self.leq(state, candidate)
    }

    fn extend(
        &mut self,
        candidate: &mut D::State,
        state: &mut D::State,
        round: Round,
        widens: bool,
    ) {
        let (old, new) = (candidate.clone(), state.clone());
        *candidate = if widens {
            self.widen(old, new, round.count.saturating_sub(round.delay))
        } else {
            self.join(old, new)
        };
    }

    fn keeps_instances(&self, _: &D::State) -> bool {
        true
    }

    fn narrow(&mut self, candidate: &mut D::State, arrivals: Vec<D::State>) -> bool {
        let Some(joined) = arrivals.into_iter().reduce(|one, other| self.join(one, other)) else {
            return false;
        };
        let is_tighter = self.leq(&joined, candidate) && !self.leq(candidate, &joined);
        if is_tighter {
            *candidate = joined;
        }
        is_tighter
    }

    fn may_include(&mut self, general: &D::State, specific: &D::State, _: Self::Epoch) -> bool {
        self.may_subsume(general, specific)
    }

    fn collect(&mut self, state: &mut D::State) {
        self.collect_garbage(state, true);
    }

    fn collect_if_grown(&mut self, state: &mut D::State) {
        self.collect_garbage(state, false);
    }
}

impl<D: Simple> Summaries for D {
    type Summary = (D::State, Vec<D::State>);

    fn skip(&mut self, env: &mut Env<'_>, _: FuncId, state: &mut D::State) {
        env.globals.forget();
        *state = self.top();
    }

    fn end_body(&mut self, func: FuncId, exits: &mut Vec<D::State>) {
        exits.iter_mut().for_each(|exit| self.leave_body(func, exit));
    }

    fn without_callers(&self, func: FuncId, entry: &D::State) -> D::State {
        self.reduce(entry, |var| is_shared(self, func, var))
    }

    fn summary(&mut self, entry: D::State, (): (), exits: Vec<D::State>) -> Self::Summary {
        (entry, exits)
    }

    fn covers(&mut self, (general, _): &Self::Summary, entry: &mut D::State) -> Option<()> {
        self.leq(entry, general).then_some(())
    }

    fn apply(
        &mut self,
        func: FuncId,
        (_, exits): &Self::Summary,
        entry: &D::State,
        _: D::State,
        (): &(),
    ) -> Vec<Option<D::State>> {
        let expand = |exit| Some(self.expand(entry, exit, |var| is_shared(self, func, var)));
        exits.iter().map(expand).collect()
    }
}

impl<D: Simple> Modular for D {
    type Arguments = ();

    fn arguments(&self, _: FuncId, _: &D::State) {}

    fn any_arguments(&self, _: FuncId) {}

    fn add_arguments((): &mut (), (): &(), _: u32) -> bool {
        false
    }

    fn root(&mut self, _: FuncId, (): &()) -> D::State {
        self.top()
    }
}
