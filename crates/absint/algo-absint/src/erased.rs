// SPDX-License-Identifier: Apache-2.0
//! Type erasure: any domain as a trait object, so that the iterator is compiled only once.
//!
//! Only the forwarding methods in this module are compiled for each domain. The price is a virtual
//! call for each operation and a box for each state, which is small beside a transfer or a join.

mod values;

use std::any::Any;
use std::sync::Arc;

use cfa::{EdgeId, ExprId, Exprs, Fault, FuncId, NodeId, Span, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{
    Alarms, Call, Calls, Detail, Domain, Env, Estimates, Interpretable, Level, Passes, Spills,
    Unit, Unknowns,
};

pub(crate) use self::values::{Context, State, Summary};

/// An [`Interpretable`] domain without its associated types. Each method has the contract of the method
/// to which it forwards.
pub(crate) trait AnyDomain: Any {
    // From `Domain`.
    fn name(&self) -> &'static str;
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
    fn leq(&mut self, lesser: &State, greater: &State) -> bool;
    fn widen(&mut self, old: State, new: State, earlier: u32) -> State;

    // From `Passes`.
    fn start_from(&mut self, estimates: Arc<Estimates>);
    fn estimates(&mut self) -> Estimates;
    fn spills(&self) -> Spills;
    fn begin_pass(&mut self, is_modular: bool);
    fn set_detail(&mut self, detail: Detail);
    fn unknowns(&mut self) -> Option<&mut dyn Unknowns>;
    fn apply_loop(
        &mut self,
        head: NodeId,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>>;
    fn arrive(&mut self, state: &mut State, block: NodeId);
    fn collect_garbage(&mut self, state: &mut State, is_forced: bool);
    fn may_subsume(&mut self, general: &State, specific: &State) -> bool;
    fn begin_segment(&mut self, states: Vec<&mut State>);
    fn leave_segment(&self, state: &mut State);
    fn are_equal(&self, one: &State, other: &State) -> bool;
    fn work(&self) -> u64;
    fn is_valid(&self) -> bool;
    fn benefits_from(&self, detail: Detail) -> bool;
    fn decides(&self, fault: Fault) -> bool;
    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId>;
    fn describe(&mut self, states: &[&State], place: Span) -> Vec<String>;

    // From `Calls`.
    fn default_context(&self) -> Context;
    fn context(&mut self, func: FuncId, caller: &State) -> Context;
    fn finer_context(&mut self, func: FuncId, caller: &State) -> Option<(Context, usize)>;
    fn reduce(&mut self, call: Call, caller: &mut State, summary: Option<&Summary>) -> State;
    fn join_entry(
        &mut self,
        entry: Option<&State>,
        new: State,
        widenings: Option<u32>,
    ) -> Option<State>;
    fn any_entry(&mut self, func: FuncId) -> State;
    fn begin_unit(&mut self, unit: Unit, entry: Option<&State>) -> State;
    fn leave_body(&mut self, func: FuncId, exit: &mut State);
    fn summarise(
        &mut self,
        unit: Unit,
        func: FuncId,
        exits: Vec<State>,
        earlier: Option<&Summary>,
    ) -> Option<Summary>;
    fn expand(&mut self, call: Call, caller: State, entry: &State, summary: &Summary)
    -> Vec<State>;
    fn skip(&mut self, func: FuncId, caller: &mut State);
    fn apply_model(
        &mut self,
        func: FuncId,
        caller: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>>;
    fn is_allocator(&self, func: FuncId) -> bool;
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

    fn leq(&mut self, lesser: &State, greater: &State) -> bool {
        Domain::leq(self, lesser.get::<D>(), greater.get::<D>())
    }

    fn widen(&mut self, old: State, new: State, earlier: u32) -> State {
        State::new::<D>(Domain::widen(self, old.take::<D>(), new.take::<D>(), earlier))
    }

    fn start_from(&mut self, estimates: Arc<Estimates>) {
        Passes::start_from(self, estimates);
    }

    fn estimates(&mut self) -> Estimates {
        Passes::estimates(self)
    }

    fn spills(&self) -> Spills {
        Passes::spills(self)
    }

    fn begin_pass(&mut self, is_modular: bool) {
        Passes::begin_pass(self, is_modular);
    }

    fn set_detail(&mut self, detail: Detail) {
        Passes::set_detail(self, detail);
    }

    fn unknowns(&mut self) -> Option<&mut dyn Unknowns> {
        Passes::unknowns(self)
    }

    fn apply_loop(
        &mut self,
        head: NodeId,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        Passes::apply_loop(self, head, entry.get::<D>(), alarms).map(State::new_all::<D>)
    }

    fn arrive(&mut self, state: &mut State, block: NodeId) {
        Passes::arrive(self, state.get_mut::<D>(), block);
    }

    fn collect_garbage(&mut self, state: &mut State, is_forced: bool) {
        Passes::collect_garbage(self, state.get_mut::<D>(), is_forced);
    }

    fn may_subsume(&mut self, general: &State, specific: &State) -> bool {
        Passes::may_subsume(self, general.get::<D>(), specific.get::<D>())
    }

    fn begin_segment(&mut self, states: Vec<&mut State>) {
        Passes::begin_segment(self, states.into_iter().map(State::get_mut::<D>).collect());
    }

    fn leave_segment(&self, state: &mut State) {
        Passes::leave_segment(self, state.get_mut::<D>());
    }

    fn are_equal(&self, one: &State, other: &State) -> bool {
        Passes::are_equal(self, one.get::<D>(), other.get::<D>())
    }

    fn work(&self) -> u64 {
        Passes::work(self)
    }

    fn benefits_from(&self, detail: Detail) -> bool {
        Passes::benefits_from(self, detail)
    }

    fn is_valid(&self) -> bool {
        Passes::is_valid(self)
    }

    fn decides(&self, fault: Fault) -> bool {
        Passes::decides(self, fault)
    }

    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        Passes::conditions(self, state.get::<D>(), func, exprs)
    }

    fn describe(&mut self, states: &[&State], place: Span) -> Vec<String> {
        Passes::describe(self, &Vec::from_iter(states.iter().map(|state| state.get::<D>())), place)
    }

    fn default_context(&self) -> Context {
        Context::new::<D>(D::Context::default())
    }

    fn context(&mut self, func: FuncId, caller: &State) -> Context {
        Context::new::<D>(Calls::context(self, func, caller.get::<D>()))
    }

    fn finer_context(&mut self, func: FuncId, caller: &State) -> Option<(Context, usize)> {
        let (context, most) = Calls::finer_context(self, func, caller.get::<D>())?;
        Some((Context::new::<D>(context), most))
    }

    fn reduce(&mut self, call: Call, caller: &mut State, summary: Option<&Summary>) -> State {
        State::new::<D>(Calls::reduce(
            self,
            call,
            caller.get_mut::<D>(),
            summary.map(Summary::get::<D>),
        ))
    }

    fn join_entry(
        &mut self,
        entry: Option<&State>,
        new: State,
        widenings: Option<u32>,
    ) -> Option<State> {
        Calls::join_entry(self, entry.map(State::get::<D>), new.take::<D>(), widenings)
            .map(State::new::<D>)
    }

    fn any_entry(&mut self, func: FuncId) -> State {
        State::new::<D>(Calls::any_entry(self, func))
    }

    fn begin_unit(&mut self, unit: Unit, entry: Option<&State>) -> State {
        State::new::<D>(Calls::begin_unit(self, unit, entry.map(State::get::<D>)))
    }

    fn leave_body(&mut self, func: FuncId, exit: &mut State) {
        Calls::leave_body(self, func, exit.get_mut::<D>());
    }

    fn summarise(
        &mut self,
        unit: Unit,
        func: FuncId,
        exits: Vec<State>,
        earlier: Option<&Summary>,
    ) -> Option<Summary> {
        Calls::summarise(
            self,
            unit,
            func,
            State::take_all::<D>(exits),
            earlier.map(Summary::get::<D>),
        )
        .map(Summary::new::<D>)
    }

    fn expand(
        &mut self,
        call: Call,
        caller: State,
        entry: &State,
        summary: &Summary,
    ) -> Vec<State> {
        State::new_all::<D>(Calls::expand(
            self,
            call,
            caller.take::<D>(),
            entry.get::<D>(),
            summary.get::<D>(),
        ))
    }

    fn skip(&mut self, func: FuncId, caller: &mut State) {
        Calls::skip(self, func, caller.get_mut::<D>());
    }

    fn apply_model(
        &mut self,
        func: FuncId,
        caller: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        Calls::apply_model(self, func, caller.get::<D>(), alarms).map(State::new_all::<D>)
    }

    fn is_allocator(&self, func: FuncId) -> bool {
        Calls::is_allocator(self, func)
    }

    fn entered_from_outside(&self) -> Vec<FuncId> {
        Calls::entered_from_outside(self)
    }
}
