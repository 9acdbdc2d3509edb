// SPDX-License-Identifier: Apache-2.0
//! The product of two domains that may ask each other (Cortesi, Le Charlier and Van Hentenryck,
//! *Combinations of Abstract Domains for Logic Programming*, 1994: the open product).

use std::sync::Arc;

use cfa::{CheckedModule, ExprId, Exprs, Fault, FuncId, Program, Span, Step, VarId};

use super::{
    CallKey, Candidates, Cfg, Domain, Env, Level, Modular, Passes, Question, Round, Setting,
    Summaries,
};
use crate::PartitionKey;

/// Two domains for the same code. A state is a pair, and stands for what both components allow. In a
/// transfer, [`Env::ask`] reaches the other component. Products can be nested.
#[derive(Debug)]
pub struct Product<A, B>(pub A, pub B);

/// Computes the successors of `state` along `step` in one component of a product. The component's
/// queries are answered by `other` from its state `known`, and by the enclosing products.
fn post_asking<D: Domain, O: Domain>(
    env: &mut Env<'_>,
    (domain, state): (&mut D, D::State),
    (other, known): (&O, &O::State),
    step: Step,
) -> Vec<D::State> {
    let Env { calls, ref mut globals, ref mut alarms, others: outer } = *env;
    let others = &|question: &mut Question<'_>| {
        other.ask(known, question);
        outer(question);
    };
    let mut next = Vec::new();
    domain.post(&mut Env { calls, globals, alarms: &mut **alarms, others }, state, step, &mut next);
    next
}

/// Appends each pair of a state of one component and one of the other.
fn add_pairs<A: Clone, B: Clone>(first: &[A], second: &[B], pairs: &mut Vec<(A, B)>) {
    for a in first {
        pairs.extend(second.iter().map(|b| (a.clone(), b.clone())));
    }
}

impl<A: Domain, B: Domain> Domain for Product<A, B> {
    const NAME: &str = "product";
    type State = (A::State, B::State);

    fn cfg(&self) -> &Cfg {
        self.0.cfg()
    }

    fn top(&mut self) -> Self::State {
        (self.0.top(), self.1.top())
    }

    fn initial(&mut self) -> Self::State {
        (self.0.initial(), self.1.initial())
    }

    fn post(
        &mut self,
        env: &mut Env<'_>,
        (a, b): Self::State,
        step: Step,
        next: &mut Vec<Self::State>,
    ) {
        let first = post_asking(env, (&mut self.0, a.clone()), (&self.1, &b), step);
        let second = post_asking(env, (&mut self.1, b), (&self.0, &a), step);
        add_pairs(&first, &second, next);
    }

    fn leq(&mut self, lesser: &Self::State, greater: &Self::State) -> bool {
        self.0.leq(&lesser.0, &greater.0) && self.1.leq(&lesser.1, &greater.1)
    }

    fn join(&mut self, one: Self::State, other: Self::State) -> Self::State {
        (self.0.join(one.0, other.0), self.1.join(one.1, other.1))
    }

    fn widen(&mut self, old: Self::State, new: Self::State, earlier: u32) -> Self::State {
        (self.0.widen(old.0, new.0, earlier), self.1.widen(old.1, new.1, earlier))
    }

    fn key(&self, (a, b): &Self::State, level: Level) -> PartitionKey {
        PartitionKey::of((self.0.key(a, level), self.1.key(b, level)))
    }

    fn ask(&self, (a, b): &Self::State, question: &mut Question<'_>) {
        self.0.ask(a, question);
        self.1.ask(b, question);
    }

    fn forget_dead(&self, (a, b): &mut Self::State, func: FuncId, live: &[VarId]) {
        self.0.forget_dead(a, func, live);
        self.1.forget_dead(b, func, live);
    }
}

impl<A: Passes, B: Passes> Passes for Product<A, B> {
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        Some(Self(A::new(program, cfg)?, B::new(program, cfg)?))
    }

    fn begin_pass(&mut self, setting: Setting) {
        self.0.begin_pass(setting);
        self.1.begin_pass(setting);
    }

    fn initialised(&mut self, (a, b): &mut Self::State) {
        self.0.initialised(a);
        self.1.initialised(b);
    }

    fn work(&self) -> u64 {
        self.0.work() + self.1.work()
    }

    fn is_exhausted(&self) -> bool {
        self.0.is_exhausted() || self.1.is_exhausted()
    }

    fn is_valid(&self) -> bool {
        self.0.is_valid() && self.1.is_valid()
    }

    fn decides(&self, fault: Fault) -> bool {
        self.0.decides(fault) || self.1.decides(fault)
    }

    fn conditions(&self, (a, b): &Self::State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        [self.0.conditions(a, func, exprs), self.1.conditions(b, func, exprs)].concat()
    }

    fn describe(&self, (a, b): &Self::State, checked: &CheckedModule, place: Span) -> Vec<String> {
        [self.0.describe(a, checked, place), self.1.describe(b, checked, place)].concat()
    }
}

impl<A: Candidates, B: Candidates> Candidates for Product<A, B> {
    type Candidate = (A::Candidate, B::Candidate);
    type Epoch = (A::Epoch, B::Epoch);
    type Instance = (A::Instance, B::Instance);

    fn epoch(&self) -> Self::Epoch {
        (self.0.epoch(), self.1.epoch())
    }

    fn candidate(&mut self, seed: Self::State, epoch: Self::Epoch) -> Self::Candidate {
        (self.0.candidate(seed.0, epoch.0), self.1.candidate(seed.1, epoch.1))
    }

    fn state(&self, (a, b): &Self::Candidate) -> Self::State {
        (self.0.state(a), self.1.state(b))
    }

    fn includes(&mut self, (a, b): &Self::Candidate, state: &mut Self::State) -> bool {
        self.0.includes(a, &mut state.0) && self.1.includes(b, &mut state.1)
    }

    fn extend(
        &mut self,
        (a, b): &mut Self::Candidate,
        state: &mut Self::State,
        round: Round,
        widens: bool,
    ) -> Self::Instance {
        let first = self.0.extend(a, &mut state.0, round, widens);
        (first, self.1.extend(b, &mut state.1, round, widens))
    }

    fn keeps_instances(&self, (a, b): &Self::Candidate) -> bool {
        self.0.keeps_instances(a) && self.1.keeps_instances(b)
    }

    fn narrow(&mut self, (a, b): &mut Self::Candidate, arrivals: Vec<Self::State>) -> bool {
        let (first, second) = arrivals.into_iter().unzip();
        self.0.narrow(a, first) | self.1.narrow(b, second)
    }

    fn guess(&mut self, (a, b): &mut Self::Candidate, round: Round) -> bool {
        self.0.guess(a, round) | self.1.guess(b, round)
    }

    fn begin_iteration(&mut self) {
        self.0.begin_iteration();
        self.1.begin_iteration();
    }

    fn end_iteration(&mut self, (a, b): &mut Self::Candidate) {
        self.0.end_iteration(a);
        self.1.end_iteration(b);
    }

    fn cases(&mut self, (a, b): Self::State) -> Vec<Self::State> {
        let mut cases = Vec::new();
        add_pairs(&self.0.cases(a), &self.1.cases(b), &mut cases);
        cases
    }

    fn end_loop(&mut self, (a, b): Self::Candidate) {
        self.0.end_loop(a);
        self.1.end_loop(b);
    }

    fn collect(&mut self, (a, b): &mut Self::State) {
        self.0.collect(a);
        self.1.collect(b);
    }

    fn collect_if_grown(&mut self, (a, b): &mut Self::State) {
        self.0.collect_if_grown(a);
        self.1.collect_if_grown(b);
    }

    fn may_include(
        &mut self,
        general: &Self::State,
        (a, b): &Self::State,
        epoch: Self::Epoch,
    ) -> bool {
        self.0.may_include(&general.0, a, epoch.0) && self.1.may_include(&general.1, b, epoch.1)
    }
}

impl<A: Summaries, B: Summaries> Summaries for Product<A, B> {
    type Summary = (A::Summary, B::Summary);

    fn begin_call(&mut self, env: &mut Env<'_>, func: FuncId, (a, b): &Self::State) {
        self.0.begin_call(env, func, a);
        self.1.begin_call(env, func, b);
    }

    fn has_model(&self, func: FuncId) -> bool {
        self.0.has_model(func) || self.1.has_model(func)
    }

    fn skip(&mut self, env: &mut Env<'_>, func: FuncId, (a, b): &mut Self::State) {
        self.0.skip(env, func, a);
        self.1.skip(env, func, b);
    }

    fn end_body(&mut self, func: FuncId, exits: &mut Vec<Self::State>) {
        let (mut first, mut second) = exits.drain(..).unzip();
        self.0.end_body(func, &mut first);
        self.1.end_body(func, &mut second);
        exits.extend(first.into_iter().zip(second));
    }

    fn without_callers(&self, func: FuncId, (a, b): &Self::State) -> Self::State {
        (self.0.without_callers(func, a), self.1.without_callers(func, b))
    }

    fn call_key(&self, func: FuncId, (a, b): &Self::State) -> CallKey {
        let (a, b) = (self.0.call_key(func, a), self.1.call_key(func, b));
        CallKey {
            objects: PartitionKey::of((a.objects, b.objects)),
            constants: PartitionKey::of((a.constants, b.constants)),
            has_modes: a.has_modes || b.has_modes,
        }
    }

    fn begin_summary(&mut self) {
        self.0.begin_summary();
        self.1.begin_summary();
    }

    fn begin_body(&mut self, (a, b): &Self::Candidate, epoch: Self::Epoch) -> Self::State {
        (self.0.begin_body(a, epoch.0), self.1.begin_body(b, epoch.1))
    }

    fn summary(
        &mut self,
        (a, b): Self::State,
        epoch: Self::Epoch,
        exits: Vec<Self::State>,
    ) -> Self::Summary {
        let (first, second) = exits.into_iter().unzip();
        (self.0.summary(a, epoch.0, first), self.1.summary(b, epoch.1, second))
    }

    fn has_same_footprint(&self, (a, b): &Self::Summary) -> bool {
        self.0.has_same_footprint(a) && self.1.has_same_footprint(b)
    }

    fn reopen(&mut self, (a, b): &mut Self::Candidate) {
        self.0.reopen(a);
        self.1.reopen(b);
    }

    fn restrict(&self, summary: &Self::Summary, (a, b): &mut Self::State) {
        self.0.restrict(&summary.0, a);
        self.1.restrict(&summary.1, b);
    }

    fn end_summary(
        &mut self,
        func: FuncId,
        (a, b): &mut Self::Candidate,
        summary: Option<&mut Self::Summary>,
    ) {
        let (first, second) = summary.map(|(first, second)| (first, second)).unzip();
        self.0.end_summary(func, a, first);
        self.1.end_summary(func, b, second);
    }

    fn covers(
        &mut self,
        summary: &Self::Summary,
        (a, b): &mut Self::State,
    ) -> Option<Self::Instance> {
        Some((self.0.covers(&summary.0, a)?, self.1.covers(&summary.1, b)?))
    }

    fn apply(
        &mut self,
        func: FuncId,
        summary: &Self::Summary,
        entry: &Self::State,
        covered: Self::State,
        instance: &Self::Instance,
    ) -> Vec<Option<Self::State>> {
        let first = self.0.apply(func, &summary.0, &entry.0, covered.0, &instance.0);
        let second = self.1.apply(func, &summary.1, &entry.1, covered.1, &instance.1);
        first.into_iter().zip(second).map(|(a, b)| a.zip(b)).collect()
    }

    fn may_cover(&mut self, summary: &Self::Summary, (a, b): &Self::State) -> bool {
        self.0.may_cover(&summary.0, a) && self.1.may_cover(&summary.1, b)
    }

    fn respects_frame(&self, entry: &Self::State, exit: &Self::State) -> bool {
        self.0.respects_frame(&entry.0, &exit.0) && self.1.respects_frame(&entry.1, &exit.1)
    }
}

impl<A: Modular, B: Modular> Modular for Product<A, B> {
    type Arguments = (A::Arguments, B::Arguments);

    fn arguments(&self, func: FuncId, (a, b): &Self::State) -> Self::Arguments {
        (self.0.arguments(func, a), self.1.arguments(func, b))
    }

    fn any_arguments(&self, func: FuncId) -> Self::Arguments {
        (self.0.any_arguments(func), self.1.any_arguments(func))
    }

    fn add_arguments((a, b): &mut Self::Arguments, new: &Self::Arguments, analyses: u32) -> bool {
        A::add_arguments(a, &new.0, analyses) | B::add_arguments(b, &new.1, analyses)
    }

    fn root(&mut self, func: FuncId, (a, b): &Self::Arguments) -> Self::State {
        (self.0.root(func, a), self.1.root(func, b))
    }
}
