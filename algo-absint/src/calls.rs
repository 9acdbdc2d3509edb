// SPDX-License-Identifier: Apache-2.0
//! Calls. A small function is analysed in the state of its caller. Any other is summarised for a
//! general state that includes those of several calls (Cousot and Cousot, *Modular Static Program
//! Analysis*, 2002), or, in a modular pass, not followed.

use std::rc::Rc;

use cfa::{FuncId, NodeId, Op, Span, VarId};
use cpa_core::Stop;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::candidate::{Candidate, MAX_COMPARISONS};
use crate::contents::Places;
use crate::context::{Comparisons, Footprint};
use crate::findings::Log;
use crate::iterator::{Key, Level, Pass};
use crate::join::Substitution;
use crate::self_check::is_included;
use crate::state::{Effects, Map, State};
use crate::summary::Summary;
use crate::value::{Base, Flags, Targets, Value};

/// Deeper calls are not followed.
const MAX_DEPTH: usize = 80;
/// The factor by which a loop is taken to multiply the cost of its body, and the cost of using a
/// summary, in edges.
const LOOP_FACTOR: u64 = 5;
const SUMMARY_COST: u64 = 40;
/// The most summaries that are kept for one context.
const MAX_SUMMARIES: usize = 4;

/// The calls of a function that share a general state.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct CallContext {
    /// The call from the user's code, for a library model.
    user_call: Option<Span>,
    /// The objects of the arguments, with their offsets where these select a member.
    pointers: Vec<(Targets, Option<i128>)>,
    constants: Key,
}

struct Entry<'c> {
    candidate: Candidate<'c>,
    /// The latest one comes last.
    summaries: Vec<Rc<Summary<'c>>>,
}

#[derive(Default)]
struct OfFunction<'c> {
    entries: IndexMap<CallContext, Entry<'c>, FxBuildHasher>,
    /// The union of the footprints of its summaries.
    footprint: Footprint,
}

/// A function whose summary is being computed.
pub(crate) struct Active<'c> {
    func: FuncId,
    user_call: Option<Span>,
    /// What is assumed for recursive calls, and whether there has been one.
    assumed: Rc<Summary<'c>>,
    is_reentered: bool,
    /// The states of recursive calls that the assumed summary does not cover.
    uncovered: Vec<State<'c>>,
}

#[derive(Default)]
pub(crate) struct Summaries<'c> {
    of_functions: FxHashMap<FuncId, OfFunction<'c>>,
    pub(crate) active: Vec<Active<'c>>,
    /// The first active function whose assumed summary the current analysis has used.
    first_assumed: Option<usize>,
    /// The estimated number of steps of each function.
    costs: FxHashMap<FuncId, u64>,
    pub(crate) count: usize,
}

/// A state after a call, with the result.
pub(crate) struct Return<'c> {
    pub(crate) state: State<'c>,
    pub(crate) value: Option<Value>,
}

impl<'c> Pass<'c> {
    fn cost(&mut self, func: FuncId) -> u64 {
        if let Some(&known) = self.summaries.costs.get(&func) {
            return known;
        }
        let (module, mut cost) = (self.context.module, 0u64);
        let body = self.functions.body(module, func);
        for block in &body.blocks {
            let depth =
                std::iter::successors(block.parent, |&head| body.blocks[head].parent).count();
            let mut own =
                1 + block.edges.iter().filter(|&&at| module.graph.edges[at].op != Op::Skip).count()
                    as u64;
            if let Some(&Op::Call { callee, .. }) =
                block.edges.last().map(|&at| &module.graph.edges[at].op)
            {
                own += if self.is_inlined(callee) { self.cost(callee) } else { SUMMARY_COST };
            }
            cost =
                cost.saturating_add(own.saturating_mul(LOOP_FACTOR.saturating_pow(depth as u32)));
        }
        self.summaries.costs.insert(func, cost.min(1 << 50));
        cost.min(1 << 50)
    }

    fn is_inlined(&mut self, func: FuncId) -> bool {
        let limit = self.precision.inlined.saturating_mul(if self.context.module.is_model(func) {
            8
        } else {
            1
        });
        !self.functions.calls.is_recursive(func) && self.cost(func) <= limit
    }

    /// The states after the call on an edge.
    pub(crate) fn call(
        &mut self,
        edge: usize,
        states: Vec<State<'c>>,
    ) -> Result<Vec<State<'c>>, Stop> {
        let module = self.context.module;
        let Op::Call { callee, ref args, result } = module.graph.edges[edge].op else {
            unreachable!("it is a call")
        };
        let mut cases = Vec::from_iter(states.into_iter().map(|state| (state, Vec::new())));
        for &arg in args {
            for (state, values) in std::mem::take(&mut cases) {
                let mut own = Vec::new();
                if cases.len() < self.precision.partitions {
                    state.cases(arg, &mut own);
                } else {
                    let mut state = state;
                    let value = state.evaluate(arg);
                    own.push((state, value));
                }
                cases.extend(
                    own.into_iter().map(|(state, value)| (state, [&values[..], &[value]].concat())),
                );
            }
        }
        let mut after = Vec::new();
        for (state, values) in cases {
            let pointer = values.iter().find(|value| value.base != Base::None);
            let owner = |pointer: &Value| match *state.referent(pointer).pointee.targets.objects() {
                [object] => Some((object, pointer.form.as_constant()?)),
                _ => None,
            };
            self.owners.push(pointer.and_then(owner));
            self.calls.push(edge);
            let returns = self.enter(callee, state, &values);
            self.calls.pop();
            self.owners.pop();
            for Return { mut state, value } in returns? {
                if let Some(result) = result {
                    let value = value.unwrap_or_else(|| state.absent_value(result));
                    state.assign(result, value);
                }
                after.push(state);
            }
        }
        Ok(after)
    }

    fn enter(
        &mut self,
        func: FuncId,
        mut state: State<'c>,
        values: &[Value],
    ) -> Result<Vec<Return<'c>>, Stop> {
        let (module, function) = (self.context.module, &self.context.module.funcs[func.index()]);
        // Its loops would hide that it copies pointers.
        if module.is_model(func)
            && cfa::plain_name(&function.name) == "memmove"
            && let &[to, from, count] = values
        {
            self.log.skipped.insert(func);
            let count = state.as_number(count);
            let count = state.exact(count, self.context.word);
            state.copy(to, from, count);
            return Ok(vec![Return { state, value: Some(to) }]);
        }
        let is_inlined = self.is_inlined(func);
        // The alarms in a model belong to one call of it.
        let is_foreign =
            |active: &Active<'c>| active.func == func && active.user_call != self.user_call();
        if self.calls.len() > MAX_DEPTH
            || self.summaries.active.iter().any(is_foreign)
            || self.precision.is_modular && !is_inlined && !module.is_model(func)
        {
            self.log.add_call(func, values.iter().map(|value| Some(state.hull(value))).collect());
            return Ok(vec![self.skip(func, state)]);
        }
        let (body, mut frame) = (self.functions.body(module, func), Map::<VarId, Value>::default());
        for (&param, &value) in function.params.iter().zip(values) {
            if body.blocks[0].live.binary_search(&param).is_ok() {
                frame.insert(param, Value { ty: module.vars[param.index()].ty, ..value });
            }
        }
        if is_inlined {
            state.scopes.push(frame);
            let exits = self.run(func, body, 0, vec![state])?;
            let leave = |mut state: State<'c>| {
                let frame = state.scopes.pop().unwrap_or_default();
                Return { state, value: function.ret.and_then(|ret| frame.get(ret).copied()) }
            };
            return Ok(self.merge(exits).into_iter().map(leave).collect());
        }
        let (callers, effects) = (state.scopes.split_off(1), std::mem::take(&mut state.effects));
        state.scopes.push(frame);
        let Some((summary, values)) = self.summary(func, &mut state)? else {
            return Ok(Vec::new());
        };
        state.scopes.splice(1.., callers);
        state.effects = effects;
        if let Some(log) = &summary.log {
            self.log.summaries.insert(summary.number, Rc::clone(log));
        }
        Ok(summary.apply(&state, &values))
    }

    fn entry_of(&self, func: FuncId) -> NodeId {
        self.functions.body(self.context.module, func).blocks[0].node
    }

    /// The effect of a call that is not followed.
    fn skip(&mut self, func: FuncId, mut state: State<'c>) -> Return<'c> {
        self.log.skipped.insert(func);
        let writes = self.functions.writes[func.index()];
        if writes.memory || writes.globals {
            let (globals, views) = (state.scopes[0].clone(), Rc::clone(&state.views));
            let memory = (!writes.memory && state.is_open).then(|| state.memory.clone());
            state.clobber();
            state.memory = memory.unwrap_or_default();
            if !writes.memory {
                state.views = views;
            }
            if !writes.globals {
                state.scopes[0] = globals;
            }
        }
        if writes.frees {
            state.end_lifetimes(&Targets::ALL, Flags::FREED);
            self.context.hints.borrow_mut().closes_standard_stream |= self.functions.closes_streams;
        }
        let value = self.context.module.funcs[func.index()].ret.map(|ret| state.foreign_value(ret));
        Return { state, value }
    }

    /// The context of a call, which is the finest one for which there is room.
    fn call_context(&self, func: FuncId, state: &State<'c>) -> CallContext {
        let mut context = CallContext { user_call: self.user_call(), ..CallContext::default() };
        let known = self.summaries.of_functions.get(&func);
        let has_room = |context: &CallContext, most| {
            known.is_none_or(|it| it.entries.len() < most || it.entries.contains_key(context))
        };
        for &(var, value) in state.frame().iter() {
            let value = state.resolved(value);
            if value.base != Base::None {
                let is_member = state
                    .only_object(&value)
                    .and_then(|it| state.memory.get(it))
                    .is_some_and(|it| !it.cells.is_empty());
                context.pointers.push((
                    state.referent(&value).pointee.targets,
                    value.form.as_constant().filter(|_| is_member),
                ));
            }
            context.constants.extend(value.as_constant().map(|constant| (var.index(), constant)));
        }
        let is_used = |object, places: Places| {
            known
                .and_then(|it| it.footprint.objects.get(&object))
                .is_some_and(|it| it.accessed.overlaps(places.extent()))
        };
        let modes = self.modes(state, is_used);
        let room = self.precision.contexts + if modes.is_empty() { 0 } else { 64 };
        context.constants.extend(modes);
        if !has_room(&context, room) {
            context.constants.clear();
        }
        if !has_room(&context, room + 4 * self.precision.contexts) {
            context.pointers.clear();
        }
        context
    }

    /// A summary that covers a state at the entry of a function; `None` if the call is recursive and
    /// must wait for the next iteration.
    fn summary(
        &mut self,
        func: FuncId,
        state: &mut State<'c>,
    ) -> Result<Option<(Rc<Summary<'c>>, Substitution)>, Stop> {
        if let Some(at) = self.summaries.active.iter().rposition(|active| active.func == func) {
            self.summaries.first_assumed =
                Some(self.summaries.first_assumed.map_or(at, |first| first.min(at)));
            let active = &mut self.summaries.active[at];
            active.is_reentered = true;
            let values = active.assumed.entry.includes(state, 0, None);
            active.uncovered.extend(values.is_none().then(|| state.clone()));
            return Ok(values.map(|values| (Rc::clone(&active.assumed), values)));
        }
        let (context, delay) = (
            self.call_context(func, state),
            self.precision.delay + u32::from(!self.precision.is_coarse),
        );
        loop {
            let entries = &mut self.summaries.of_functions.entry(func).or_default().entries;
            let entry = entries.entry(context.clone()).or_insert_with(|| Entry {
                candidate: Candidate::new(state.clone(), 0, delay),
                summaries: Vec::new(),
            });
            for summary in &entry.summaries {
                if let Some(values) = summary.entry.includes(state, 0, Some(&summary.footprint)) {
                    if let Some(at) = summary.assumes {
                        self.summaries.first_assumed =
                            Some(self.summaries.first_assumed.map_or(at, |first| first.min(at)));
                    }
                    return Ok(Some((Rc::clone(summary), values)));
                }
            }
            let mut entry = entries.swap_remove(&context).expect("it was just found");
            entry.candidate.guess();
            let values = entry.candidate.widen(state);
            let rounds = entry.candidate.rounds;
            let summary = Rc::new(self.summarise(func, &mut entry.candidate)?);
            let is_covered = entry.candidate.rounds == rounds || entry.candidate.is_top();
            if entry.summaries.len() == MAX_SUMMARIES {
                entry.summaries.remove(0);
            }
            entry.summaries.push(Rc::clone(&summary));
            let of_function = self.summaries.of_functions.entry(func).or_default();
            of_function.footprint.add(&summary.footprint);
            of_function.entries.insert(context.clone(), entry);
            if is_covered {
                if self.watched.induction {
                    let holds = is_included(state, &summary.entry, 0, Some(&summary.footprint));
                    self.log.induction.require(
                        holds,
                        self.entry_of(func),
                        "the function's summary does not cover a call",
                    );
                }
                return Ok(Some((summary, values)));
            }
        }
    }

    /// Analyses a function from a candidate, which grows until it includes all recursive calls.
    fn summarise(
        &mut self,
        func: FuncId,
        candidate: &mut Candidate<'c>,
    ) -> Result<Summary<'c>, Stop> {
        let context = self.context;
        let (log, footprint) = (std::mem::take(&mut self.log), context.footprint.take());
        let (pinned, comparisons) = (context.pinned.get(), context.comparisons.take());
        let (outer_assumed, depth) =
            (self.summaries.first_assumed.take(), self.summaries.active.len());
        let result = self.recursion(func, candidate, pinned);
        self.summaries.active.truncate(depth);
        let (mut own_log, own_comparisons): (Log<'c>, Comparisons) =
            (std::mem::replace(&mut self.log, log), context.comparisons.replace(comparisons));
        context.footprint.replace(footprint);
        context.pinned.set(pinned);
        let assumes = self.summaries.first_assumed.filter(|&first| first < depth);
        self.summaries.first_assumed = outer_assumed.into_iter().chain(assumes).min();
        let mut summary = result?;
        own_log.states.iter_mut().for_each(|(_, state)| summary.restrict(state));
        candidate.learn(&own_comparisons);
        self.summaries.count += 1;
        (summary.number, summary.log, summary.assumes) =
            (self.summaries.count, Some(own_log.into()), assumes);
        summary.comparisons = own_comparisons.into_iter().take(MAX_COMPARISONS).collect();
        summary.reduce();
        Ok(summary)
    }

    fn recursion(
        &mut self,
        func: FuncId,
        candidate: &mut Candidate<'c>,
        outer_pinned: u32,
    ) -> Result<Summary<'c>, Stop> {
        let (context, body) = (self.context, self.functions.body(self.context.module, func));
        let (mut first_local, mut footprint) = (context.next_symbol.get(), Footprint::default());
        let mut assumed: IndexMap<Key, Candidate<'c>, FxBuildHasher> = IndexMap::default();
        loop {
            let mut entry = candidate.state.clone();
            entry.effects = Effects::default();
            let exits = assumed.values().map(|exit| exit.state.clone()).collect();
            let summary = Summary::new(entry.clone(), first_local, exits, footprint.clone());
            let user_call = self.user_call();
            self.summaries.active.push(Active {
                func,
                user_call,
                assumed: summary.into(),
                is_reentered: false,
                uncovered: Vec::new(),
            });
            context.pinned.set(first_local);
            (self.log, *context.comparisons.borrow_mut()) = Default::default();
            let exits = self.run(func, body, 0, vec![entry.clone()])?;
            let exits = self.merge(exits);
            let Active { is_reentered, uncovered, .. } =
                self.summaries.active.pop().expect("it was pushed");
            let before = footprint.clone();
            footprint.add(&context.footprint.take());
            if self.watched.induction {
                let holds = exits.iter().all(|exit| exit.respects_frame(&entry, &footprint));
                self.log.induction.require(
                    holds,
                    self.entry_of(func),
                    "the function's summary omits a write",
                );
                self.log.induction.tested += 1;
            }
            if !is_reentered {
                return Ok(Summary::new(entry, first_local, exits, footprint));
            }
            // What has relied on the assumption is not used again.
            let entries =
                self.summaries.of_functions.values_mut().flat_map(|it| it.entries.values_mut());
            entries.for_each(|entry| entry.summaries.retain(|summary| summary.assumes.is_none()));
            if !uncovered.is_empty() {
                candidate.learn(&context.comparisons.borrow());
                context.pinned.set(outer_pinned);
                candidate.guess();
                uncovered.into_iter().for_each(|mut state| _ = candidate.widen(&mut state));
                (first_local, assumed) = (context.next_symbol.get(), IndexMap::default());
                continue;
            }
            let mut is_stable = footprint == before;
            for mut exit in exits.iter().cloned() {
                let mut key = self.key(&exit, Level::Results);
                if assumed.len() > self.precision.partitions && !assumed.contains_key(&key) {
                    key.clear();
                }
                if let Some(known) = assumed.get_mut(&key) {
                    if known.includes(&mut exit).is_none() {
                        known.widen(&mut exit);
                        is_stable = false;
                    }
                } else {
                    exit.collect();
                    assumed.insert(key, Candidate::new(exit, first_local, self.precision.delay));
                    is_stable = false;
                }
            }
            if is_stable {
                return Ok(Summary::new(entry, first_local, exits, footprint));
            }
        }
    }
}
