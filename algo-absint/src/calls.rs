// SPDX-License-Identifier: Apache-2.0
//! Calls. A small function is analysed in the state of its caller. Any other is summarised for a
//! general state that includes those of several calls (Cousot and Cousot, *Modular Static Program
//! Analysis*, 2002), or, in a modular pass, not followed.

use std::sync::Arc;

use cfa::{EdgeId, FuncId, Op, Span, Step};
use cpa_core::domain::{CallKey, Cfg, Detail, Level};
use cpa_core::{PartitionKey, Stop};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::erased::{Candidate, Instance, State, Summary};
use crate::findings::Log;
use crate::iterator::Pass;

/// The maximum depth of the call stack at which a call is still followed into its callee.
const MAX_DEPTH: usize = 80;
/// The estimated cost of a loop, as a multiple of the cost of its body.
const LOOP_FACTOR: u64 = 5;
const SUMMARY_COST: u64 = 40;
/// The most summaries that are kept for one context.
const MAX_SUMMARIES: usize = 4;

/// The number of additional calling contexts that a function may get to distinguish the states of
/// state machines.
const MODE_CONTEXTS: usize = 64;

/// Identifies a class of calls of a function that share one generalised entry state.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct CallContext {
    /// The call from the user's code, for a library model.
    user_call: Option<Span>,
    objects: PartitionKey,
    constants: PartitionKey,
}

/// A function summary together with the log of the analysis that computed the summary.
struct Analysed {
    summary: Summary,
    log: Arc<Log>,
    number: usize,
    /// The stack position of the outermost unfinished function whose assumed summary was used to
    /// compute this summary. `None` if no such assumption was used.
    assumes: Option<usize>,
}

struct Entry {
    candidate: Candidate,
    /// The summaries computed for this calling context, the latest one last.
    summaries: Vec<Arc<Analysed>>,
}

/// A function summary that covers a call, with the values of the summary's symbols for that call.
type Covering = (Arc<Analysed>, Instance);

/// A function whose summary is being computed.
pub(crate) struct Active {
    func: FuncId,
    user_call: Option<Span>,
    /// The summary that is assumed for recursive calls.
    assumed: Summary,
    is_reentered: bool,
    /// The states of recursive calls that the assumed summary does not cover.
    uncovered: Vec<State>,
}

#[derive(Default)]
pub(crate) struct Summaries {
    entries: FxHashMap<FuncId, IndexMap<CallContext, Entry, FxBuildHasher>>,
    pub(crate) active: Vec<Active>,
    /// The stack position of the outermost unfinished function whose assumed summary the current
    /// analysis has used.
    first_assumed: Option<usize>,
    /// The estimated number of steps of each function.
    pub(crate) costs: Arc<FxHashMap<FuncId, u64>>,
    count: usize,
}

impl Summaries {
    /// Records that the current analysis uses the assumed summary of the unfinished function at
    /// stack position `active`. Does nothing for `None`.
    fn rely_on(&mut self, active: Option<usize>) {
        self.first_assumed = self.first_assumed.into_iter().chain(active).min();
    }
}

/// If the innermost of the active `calls` enters a library model, the span of the call at which the
/// user's code entered the models. Otherwise `None`.
pub(crate) fn user_call(cfg: &Cfg, calls: &[EdgeId]) -> Option<Span> {
    let edges = calls.iter().rev().map(|&call| cfg.edge(call));
    let models =
        edges.take_while(|edge| matches!(edge.op, Op::Call { callee, .. } if cfg.is_model(callee)));
    models.last().map(|edge| edge.span)
}

impl Pass<'_> {
    fn cost(&mut self, func: FuncId) -> u64 {
        if let Some(&known) = self.summaries.costs.get(&func) {
            return known;
        }
        let cost = self
            .cost_of_body(func, |pass, callee| pass.is_inlined(callee).then(|| pass.cost(callee)));
        Arc::make_mut(&mut self.summaries.costs).insert(func, cost);
        cost
    }

    /// The estimated numbers of steps of all functions that may be called.
    pub(crate) fn all_costs(&mut self) -> Arc<FxHashMap<FuncId, u64>> {
        let main = self.cfg.main();
        if !self.summaries.costs.contains_key(&main) {
            self.functions.calls.reachable([main]).into_iter().for_each(|func| _ = self.cost(func));
        }
        Arc::clone(&self.summaries.costs)
    }

    /// Estimates the steps of analysing `func`, weighting each block by its loop depth.
    /// `cost_if_inlined` gives the cost of a callee, or `None` if the callee is not inlined.
    pub(crate) fn cost_of_body(
        &mut self,
        func: FuncId,
        cost_if_inlined: fn(&mut Self, FuncId) -> Option<u64>,
    ) -> u64 {
        let (cfg, mut cost) = (self.cfg, 0u64);
        let body = self.functions.body(func);
        for block in &body.blocks {
            let depth =
                std::iter::successors(block.parent, |&head| body.blocks[head].parent).count();
            let mut own =
                1 + block.edges.iter().filter(|&&at| cfg.edge(at).op != Op::Skip).count() as u64;
            if let Some(&Op::Call { callee, .. }) = block.edges.last().map(|&at| &cfg.edge(at).op) {
                own += cost_if_inlined(self, callee).unwrap_or(SUMMARY_COST);
            }
            cost =
                cost.saturating_add(own.saturating_mul(LOOP_FACTOR.saturating_pow(depth as u32)));
        }
        cost.min(1 << 50)
    }

    fn is_inlined(&mut self, func: FuncId) -> bool {
        let limit =
            self.precision.inlined.saturating_mul(if self.cfg.is_model(func) { 8 } else { 1 });
        !self.functions.calls.is_recursive(func) && self.cost(func) <= limit
    }

    /// The states after the call on an edge.
    pub(crate) fn call(
        &mut self,
        edge: EdgeId,
        callee: FuncId,
        states: Vec<State>,
    ) -> Result<Vec<State>, Stop> {
        let (mut entries, mut after) = (Vec::new(), Vec::new());
        self.post(Step::Enter(edge), states, &mut entries);
        for entry in entries {
            self.calls.push(edge);
            let exits = self.exits(edge, callee, entry);
            self.calls.pop();
            self.post(Step::Leave(edge), exits?, &mut after);
        }
        Ok(after)
    }

    /// The states at the exit of a function, from one at its entry.
    fn exits(&mut self, call: EdgeId, func: FuncId, mut entry: State) -> Result<Vec<State>, Stop> {
        if self.domain.units().is_some() {
            return self.exits_of_unit(call, func, entry);
        }
        self.at(call, |domain, env| domain.begin_call(env, func, &entry));
        let (is_model, is_inlined) = (self.cfg.is_model(func), self.is_inlined(func));
        // The alarms in a model belong to one call of it.
        let user_call = user_call(self.cfg, &self.calls);
        let is_foreign = |active: &Active| active.func == func && active.user_call != user_call;
        let is_followed = self.calls.len() <= MAX_DEPTH
            && !self.summaries.active.iter().any(is_foreign)
            && (!self.precision.is_modular || is_inlined || is_model);
        let is_replaced = is_model && self.domain.has_model(func);
        if is_replaced || !is_followed {
            if !is_replaced {
                self.log.add_call(func, &self.domain.arguments(func, &entry));
            }
            self.log.skipped.insert(func);
            self.at(call, |domain, env| domain.skip(env, func, &mut entry));
            return Ok(vec![entry]);
        }
        let body = self.functions.body(func);
        if is_inlined {
            let exits = self.run(body, 0, vec![entry])?;
            return Ok(self.merge(exits));
        }
        self.domain.forget_dead(&mut entry, func, &body.blocks[0].live);
        let mut own = self.domain.without_callers(func, &entry);
        let exits = if let Some(at) =
            self.summaries.active.iter().rposition(|active| active.func == func)
        {
            self.summaries.rely_on(Some(at));
            let active = &mut self.summaries.active[at];
            active.is_reentered = true;
            let Some(instance) = self.domain.covers(&active.assumed, &mut own) else {
                // The call waits for the next iteration.
                active.uncovered.push(own);
                return Ok(Vec::new());
            };
            self.domain.apply(func, &active.assumed, &entry, own, &instance)
        } else {
            let (analysed, instance) = self.summary(func, &mut own)?;
            self.log.summaries.insert(analysed.number, Arc::clone(&analysed.log));
            self.domain.apply(func, &analysed.summary, &entry, own, &instance)
        };
        Ok(exits)
    }

    /// The most precise calling context for a call of `func` in `state` that the limit on the
    /// number of contexts permits.
    fn call_context(&self, func: FuncId, state: &State) -> CallContext {
        let CallKey { objects, constants, has_modes } = self.domain.call_key(func, state);
        let user_call = user_call(self.cfg, &self.calls);
        let mut context = CallContext { user_call, objects, constants };
        let known = self.summaries.entries.get(&func);
        let has_room = |context: &CallContext, most| {
            known.is_none_or(|entries| entries.len() < most || entries.contains_key(context))
        };
        let room = self.precision.contexts + if has_modes { MODE_CONTEXTS } else { 0 };
        if !has_room(&context, room) {
            context.constants = PartitionKey::NONE;
        }
        if !has_room(&context, room + 4 * self.precision.contexts) {
            context.objects = PartitionKey::NONE;
        }
        context
    }

    /// Finds or computes a summary of `func` that covers the entry `state`. No summary of `func`
    /// may be in progress.
    fn summary(&mut self, func: FuncId, state: &mut State) -> Result<Covering, Stop> {
        let context = self.call_context(func, state);
        let delay = self.precision.delay + u32::from(self.precision.detail > Detail::Coarse);
        loop {
            let entries = self.summaries.entries.entry(func).or_default();
            let known = entries.get(&context).into_iter().flat_map(|entry| &entry.summaries);
            for analysed in known {
                if let Some(instance) = self.domain.covers(&analysed.summary, state) {
                    let analysed = Arc::clone(analysed);
                    self.summaries.rely_on(analysed.assumes);
                    return Ok((analysed, instance));
                }
            }
            let mut entry = entries.swap_remove(&context).unwrap_or_else(|| Entry {
                candidate: self.domain.candidate(
                    state.clone(),
                    &self.domain.default_epoch(),
                    delay,
                ),
                summaries: Vec::new(),
            });
            self.domain.guess(&mut entry.candidate);
            let instance = self.domain.widen_candidate(&mut entry.candidate, state);
            let rounds = self.domain.rounds(&entry.candidate);
            let analysed = Arc::new(self.summarise(func, &mut entry.candidate)?);
            let is_covered = self.domain.rounds(&entry.candidate) == rounds
                || self.domain.keeps_instances(&entry.candidate);
            if entry.summaries.len() == MAX_SUMMARIES {
                entry.summaries.remove(0);
            }
            entry.summaries.push(Arc::clone(&analysed));
            self.summaries.entries.entry(func).or_default().insert(context, entry);
            if is_covered {
                if self.watched.induction {
                    self.log.induction.require(
                        self.domain.may_cover(&analysed.summary, state),
                        self.functions.entry(func),
                        "the function's summary does not cover a call",
                    );
                }
                return Ok((analysed, instance));
            }
        }
    }

    /// Computes a summary of `func` for the entry state `candidate`, which is enlarged until it
    /// includes the entry states of all recursive calls.
    fn summarise(&mut self, func: FuncId, candidate: &mut Candidate) -> Result<Analysed, Stop> {
        let outer_log = std::mem::take(&mut self.log);
        let (outer_assumed, depth) =
            (self.summaries.first_assumed.take(), self.summaries.active.len());
        self.domain.begin_summary();
        let mut result = self.recursion(func, candidate);
        self.summaries.active.truncate(depth);
        let mut log = std::mem::replace(&mut self.log, outer_log);
        let assumes = self.summaries.first_assumed.filter(|&first| first < depth);
        self.summaries.first_assumed = outer_assumed;
        self.summaries.rely_on(assumes);
        if let Ok(summary) = &result {
            log.states.iter_mut().for_each(|visit| self.domain.restrict(summary, &mut visit.state));
        }
        self.domain.end_summary(func, candidate, result.as_mut().ok());
        self.summaries.count += 1;
        Ok(Analysed { summary: result?, log: log.into(), number: self.summaries.count, assumes })
    }

    fn recursion(&mut self, func: FuncId, candidate: &mut Candidate) -> Result<Summary, Stop> {
        let (body, mut epoch) = (self.functions.body(func), self.domain.epoch());
        let mut known: IndexMap<PartitionKey, Candidate, FxBuildHasher> = IndexMap::default();
        loop {
            let entry = self.domain.begin_body(candidate, &epoch);
            let exits = known.values().map(|exit| self.domain.state(exit)).collect();
            self.summaries.active.push(Active {
                func,
                user_call: user_call(self.cfg, &self.calls),
                assumed: self.domain.summary(entry.clone(), &epoch, exits),
                is_reentered: false,
                uncovered: Vec::new(),
            });
            self.log = Log::default();
            let exits = self.run(body, 0, vec![entry.clone()])?;
            let exits = self.merge(exits);
            let Active { assumed, is_reentered, uncovered, .. } =
                self.summaries.active.pop().expect("it was pushed");
            if self.watched.induction {
                self.log.induction.require(
                    exits.iter().all(|exit| self.domain.respects_frame(&entry, exit)),
                    self.functions.entry(func),
                    "the function's summary omits a write",
                );
                self.log.induction.tested += 1;
            }
            if !is_reentered {
                return Ok(self.domain.summary(entry, &epoch, exits));
            }
            // What has relied on the assumption is not used again.
            for entry in self.summaries.entries.values_mut().flat_map(IndexMap::values_mut) {
                entry.summaries.retain(|analysed| analysed.assumes.is_none());
            }
            if !uncovered.is_empty() {
                self.domain.reopen(candidate);
                self.domain.guess(candidate);
                for mut state in uncovered {
                    self.domain.widen_candidate(candidate, &mut state);
                }
                (epoch, known) = (self.domain.epoch(), IndexMap::default());
                continue;
            }
            let mut is_stable = self.domain.has_same_footprint(&assumed);
            for mut exit in exits.iter().cloned() {
                let mut key = self.domain.key(&exit, Level::Results);
                if known.len() > self.precision.partitions && !known.contains_key(&key) {
                    key = PartitionKey::NONE;
                }
                if let Some(known) = known.get_mut(&key) {
                    if !self.domain.includes(known, &mut exit) {
                        self.domain.widen_candidate(known, &mut exit);
                        is_stable = false;
                    }
                } else {
                    self.domain.collect(&mut exit);
                    known.insert(key, self.domain.candidate(exit, &epoch, self.precision.delay));
                    is_stable = false;
                }
            }
            if is_stable {
                return Ok(self.domain.summary(entry, &epoch, exits));
            }
        }
    }
}
