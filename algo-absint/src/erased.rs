// SPDX-License-Identifier: Apache-2.0
//! Type erasure: any domain as a trait object, so that the iterator is compiled only once.
//!
//! Only the forwarding methods in this module are compiled for each domain. The price is a virtual
//! call for each operation and a box for each state, which is small beside a transfer or a join.

mod units;
mod values;

use std::any::Any;

use cfa::{CheckedModule, EdgeId, ExprId, Exprs, Fault, FuncId, Span, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{
    CallKey, Candidates, Domain, Env, Interpretable, Level, Modular, Passes, Setting, Summaries,
};

pub(crate) use self::units::AnyUnits;
pub(crate) use self::values::{Arguments, Candidate, Epoch, Instance, State, Summary};
use crate::candidate;

/// An [`Interpretable`] domain without its associated types. Each method has the contract of the method
/// to which it forwards.
pub(crate) trait AnyDomain: Any {
    // From `Domain`.
    fn name(&self) -> &'static str;
    fn initial(&mut self) -> State;
    fn post(&mut self, env: &mut Env<'_>, state: State, step: Step, next: &mut Vec<State>);
    fn branch(
        &mut self,
        env: &mut Env<'_>,
        state: State,
        sides: [EdgeId; 2],
        next: &mut [Vec<State>; 2],
    );
    fn join(&mut self, one: State, other: State) -> State;
    fn key(&self, state: &State, level: Level) -> PartitionKey;
    fn forget_dead(&self, state: &mut State, func: FuncId, live: &[VarId]);

    // From `Passes`.
    fn begin_pass(&mut self, setting: Setting);
    fn initialised(&mut self, state: &mut State);
    fn work(&self) -> u64;
    fn is_exhausted(&self) -> bool;
    fn is_valid(&self) -> bool;
    fn decides(&self, fault: Fault) -> bool;
    fn units(&mut self) -> Option<&mut dyn AnyUnits>;
    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId>;
    fn describe(&self, state: &State, checked: &CheckedModule, place: Span) -> Vec<String>;

    // From `candidate::Candidate`.
    fn candidate(&mut self, seed: State, epoch: &Epoch, delay: u32) -> Candidate;
    fn rounds(&self, candidate: &Candidate) -> u32;
    fn is_widened(&self, candidate: &Candidate) -> bool;
    fn widen_candidate(&mut self, candidate: &mut Candidate, state: &mut State) -> Instance;
    fn join_candidate(&mut self, candidate: &mut Candidate, state: &mut State);
    fn guess(&mut self, candidate: &mut Candidate) -> bool;

    // From `Candidates`.
    fn default_epoch(&self) -> Epoch;
    fn epoch(&self) -> Epoch;
    fn state(&self, candidate: &Candidate) -> State;
    fn includes(&mut self, candidate: &Candidate, state: &mut State) -> bool;
    fn keeps_instances(&self, candidate: &Candidate) -> bool;
    fn narrow(&mut self, candidate: &mut Candidate, arrivals: Vec<State>) -> bool;
    fn begin_iteration(&mut self);
    fn end_iteration(&mut self, candidate: &mut Candidate);
    fn cases(&mut self, entry: State) -> Vec<State>;
    fn end_loop(&mut self, candidate: Candidate);
    fn collect(&mut self, state: &mut State);
    fn collect_if_grown(&mut self, state: &mut State);
    fn may_include(&mut self, general: &State, specific: &State, epoch: &Epoch) -> bool;

    // From `Summaries`.
    fn begin_call(&mut self, env: &mut Env<'_>, func: FuncId, entry: &State);
    fn has_model(&self, func: FuncId) -> bool;
    fn skip(&mut self, env: &mut Env<'_>, func: FuncId, state: &mut State);
    fn end_body(&mut self, func: FuncId, exits: Vec<State>) -> Vec<State>;
    fn without_callers(&self, func: FuncId, entry: &State) -> State;
    fn call_key(&self, func: FuncId, entry: &State) -> CallKey;
    fn begin_summary(&mut self);
    fn begin_body(&mut self, entry: &Candidate, epoch: &Epoch) -> State;
    fn summary(&mut self, entry: State, epoch: &Epoch, exits: Vec<State>) -> Summary;
    fn has_same_footprint(&self, assumed: &Summary) -> bool;
    fn reopen(&mut self, entry: &mut Candidate);
    fn restrict(&self, summary: &Summary, state: &mut State);
    fn end_summary(&mut self, func: FuncId, entry: &mut Candidate, summary: Option<&mut Summary>);
    fn covers(&mut self, summary: &Summary, entry: &mut State) -> Option<Instance>;
    fn apply(
        &mut self,
        func: FuncId,
        summary: &Summary,
        entry: &State,
        covered: State,
        instance: &Instance,
    ) -> Vec<State>;
    fn may_cover(&mut self, summary: &Summary, entry: &State) -> bool;
    fn respects_frame(&self, entry: &State, exit: &State) -> bool;

    // From `Modular`.
    fn arguments(&self, func: FuncId, entry: &State) -> Arguments;
    fn any_arguments(&self, func: FuncId) -> Arguments;
    fn root(&mut self, func: FuncId, arguments: &Arguments) -> State;
    fn entered_from_outside(&self) -> Vec<FuncId>;
}

impl dyn AnyDomain {
    /// Downcasts the domain to its type `D`, for operations that not all domains have. Panics if
    /// the domain is not a `D`.
    pub(crate) fn get<D: Interpretable>(&self) -> &D {
        <dyn Any>::downcast_ref(self).expect("an analyser asks only for the type of its own domain")
    }

    /// Like [`get`](Self::get), but mutable.
    pub(crate) fn get_mut<D: Interpretable>(&mut self) -> &mut D {
        <dyn Any>::downcast_mut(self).expect("an analyser asks only for the type of its own domain")
    }
}

impl<D: Interpretable> AnyDomain for D {
    fn name(&self) -> &'static str {
        D::NAME
    }

    fn initial(&mut self) -> State {
        State::new::<D>(Domain::initial(self))
    }

    fn post(&mut self, env: &mut Env<'_>, state: State, step: Step, next: &mut Vec<State>) {
        state.expand::<D>(next, |state| {
            let mut successors = Vec::with_capacity(1);
            Domain::post(self, env, state, step, &mut successors);
            successors
        });
    }

    fn branch(
        &mut self,
        env: &mut Env<'_>,
        state: State,
        sides: [EdgeId; 2],
        next: &mut [Vec<State>; 2],
    ) {
        let mut successors = [Vec::with_capacity(1), Vec::with_capacity(1)];
        Domain::branch(self, env, state.take::<D>(), sides, &mut successors);
        for (next, successors) in next.iter_mut().zip(successors) {
            next.extend(successors.into_iter().map(State::new::<D>));
        }
    }

    fn join(&mut self, one: State, other: State) -> State {
        State::new::<D>(Domain::join(self, one.take::<D>(), other.take::<D>()))
    }

    fn key(&self, state: &State, level: Level) -> PartitionKey {
        Domain::key(self, state.get::<D>(), level)
    }

    fn forget_dead(&self, state: &mut State, func: FuncId, live: &[VarId]) {
        Domain::forget_dead(self, state.get_mut::<D>(), func, live);
    }

    fn begin_pass(&mut self, setting: Setting) {
        Passes::begin_pass(self, setting);
    }

    fn initialised(&mut self, state: &mut State) {
        Passes::initialised(self, state.get_mut::<D>());
    }

    fn work(&self) -> u64 {
        Passes::work(self)
    }

    fn is_exhausted(&self) -> bool {
        Passes::is_exhausted(self)
    }

    fn is_valid(&self) -> bool {
        Passes::is_valid(self)
    }

    fn decides(&self, fault: Fault) -> bool {
        Passes::decides(self, fault)
    }

    fn units(&mut self) -> Option<&mut dyn AnyUnits> {
        if Passes::units(self).is_some() { Some(self) } else { None }
    }

    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        Passes::conditions(self, state.get::<D>(), func, exprs)
    }

    fn describe(&self, state: &State, checked: &CheckedModule, place: Span) -> Vec<String> {
        Passes::describe(self, state.get::<D>(), checked, place)
    }

    fn candidate(&mut self, seed: State, epoch: &Epoch, delay: u32) -> Candidate {
        Candidate(Box::new(candidate::Candidate::new(
            self,
            seed.take::<D>(),
            epoch.get::<D>(),
            delay,
        )))
    }

    fn rounds(&self, candidate: &Candidate) -> u32 {
        candidate.get::<D>().rounds()
    }

    fn is_widened(&self, candidate: &Candidate) -> bool {
        candidate.get::<D>().is_widened()
    }

    fn widen_candidate(&mut self, candidate: &mut Candidate, state: &mut State) -> Instance {
        Instance(Box::new(candidate.get_mut::<D>().widen(self, state.get_mut::<D>())))
    }

    fn join_candidate(&mut self, candidate: &mut Candidate, state: &mut State) {
        candidate.get_mut::<D>().join(self, state.get_mut::<D>());
    }

    fn guess(&mut self, candidate: &mut Candidate) -> bool {
        candidate.get_mut::<D>().guess(self)
    }

    fn default_epoch(&self) -> Epoch {
        Epoch(Box::new(D::Epoch::default()))
    }

    fn epoch(&self) -> Epoch {
        Epoch(Box::new(Candidates::epoch(self)))
    }

    fn state(&self, candidate: &Candidate) -> State {
        State::new::<D>(Candidates::state(self, &candidate.get::<D>().inner))
    }

    fn includes(&mut self, candidate: &Candidate, state: &mut State) -> bool {
        Candidates::includes(self, &candidate.get::<D>().inner, state.get_mut::<D>())
    }

    fn keeps_instances(&self, candidate: &Candidate) -> bool {
        Candidates::keeps_instances(self, &candidate.get::<D>().inner)
    }

    fn narrow(&mut self, candidate: &mut Candidate, arrivals: Vec<State>) -> bool {
        Candidates::narrow(
            self,
            &mut candidate.get_mut::<D>().inner,
            State::take_all::<D>(arrivals),
        )
    }

    fn begin_iteration(&mut self) {
        Candidates::begin_iteration(self);
    }

    fn end_iteration(&mut self, candidate: &mut Candidate) {
        Candidates::end_iteration(self, &mut candidate.get_mut::<D>().inner);
    }

    fn cases(&mut self, entry: State) -> Vec<State> {
        State::new_all::<D>(Candidates::cases(self, entry.take::<D>()))
    }

    fn end_loop(&mut self, candidate: Candidate) {
        Candidates::end_loop(self, candidate.take::<D>().inner);
    }

    fn collect(&mut self, state: &mut State) {
        Candidates::collect(self, state.get_mut::<D>());
    }

    fn collect_if_grown(&mut self, state: &mut State) {
        Candidates::collect_if_grown(self, state.get_mut::<D>());
    }

    fn may_include(&mut self, general: &State, specific: &State, epoch: &Epoch) -> bool {
        Candidates::may_include(self, general.get::<D>(), specific.get::<D>(), epoch.get::<D>())
    }

    fn begin_call(&mut self, env: &mut Env<'_>, func: FuncId, entry: &State) {
        Summaries::begin_call(self, env, func, entry.get::<D>());
    }

    fn has_model(&self, func: FuncId) -> bool {
        Summaries::has_model(self, func)
    }

    fn skip(&mut self, env: &mut Env<'_>, func: FuncId, state: &mut State) {
        Summaries::skip(self, env, func, state.get_mut::<D>());
    }

    fn end_body(&mut self, func: FuncId, exits: Vec<State>) -> Vec<State> {
        let mut exits = State::take_all::<D>(exits);
        Summaries::end_body(self, func, &mut exits);
        State::new_all::<D>(exits)
    }

    fn without_callers(&self, func: FuncId, entry: &State) -> State {
        State::new::<D>(Summaries::without_callers(self, func, entry.get::<D>()))
    }

    fn call_key(&self, func: FuncId, entry: &State) -> CallKey {
        Summaries::call_key(self, func, entry.get::<D>())
    }

    fn begin_summary(&mut self) {
        Summaries::begin_summary(self);
    }

    fn begin_body(&mut self, entry: &Candidate, epoch: &Epoch) -> State {
        State::new::<D>(Summaries::begin_body(self, &entry.get::<D>().inner, epoch.get::<D>()))
    }

    fn summary(&mut self, entry: State, epoch: &Epoch, exits: Vec<State>) -> Summary {
        let (entry, exits) = (entry.take::<D>(), State::take_all::<D>(exits));
        Summary(Box::new(Summaries::summary(self, entry, epoch.get::<D>(), exits)))
    }

    fn has_same_footprint(&self, assumed: &Summary) -> bool {
        Summaries::has_same_footprint(self, assumed.get::<D>())
    }

    fn reopen(&mut self, entry: &mut Candidate) {
        Summaries::reopen(self, &mut entry.get_mut::<D>().inner);
    }

    fn restrict(&self, summary: &Summary, state: &mut State) {
        Summaries::restrict(self, summary.get::<D>(), state.get_mut::<D>());
    }

    fn end_summary(&mut self, func: FuncId, entry: &mut Candidate, summary: Option<&mut Summary>) {
        let summary = summary.map(Summary::get_mut::<D>);
        Summaries::end_summary(self, func, &mut entry.get_mut::<D>().inner, summary);
    }

    fn covers(&mut self, summary: &Summary, entry: &mut State) -> Option<Instance> {
        let instance = Summaries::covers(self, summary.get::<D>(), entry.get_mut::<D>())?;
        Some(Instance(Box::new(instance)))
    }

    fn apply(
        &mut self,
        func: FuncId,
        summary: &Summary,
        entry: &State,
        covered: State,
        instance: &Instance,
    ) -> Vec<State> {
        let (summary, instance) = (summary.get::<D>(), instance.get::<D>());
        let exits =
            Summaries::apply(self, func, summary, entry.get::<D>(), covered.take::<D>(), instance);
        exits.into_iter().flatten().map(State::new::<D>).collect()
    }

    fn may_cover(&mut self, summary: &Summary, entry: &State) -> bool {
        Summaries::may_cover(self, summary.get::<D>(), entry.get::<D>())
    }

    fn respects_frame(&self, entry: &State, exit: &State) -> bool {
        Summaries::respects_frame(self, entry.get::<D>(), exit.get::<D>())
    }

    fn arguments(&self, func: FuncId, entry: &State) -> Arguments {
        Arguments::new::<D>(Modular::arguments(self, func, entry.get::<D>()))
    }

    fn any_arguments(&self, func: FuncId) -> Arguments {
        Arguments::new::<D>(Modular::any_arguments(self, func))
    }

    fn root(&mut self, func: FuncId, arguments: &Arguments) -> State {
        State::new::<D>(Modular::root(self, func, arguments.get::<D>()))
    }

    fn entered_from_outside(&self) -> Vec<FuncId> {
        Modular::entered_from_outside(self)
    }
}
