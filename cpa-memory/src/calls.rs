// SPDX-License-Identifier: Apache-2.0
//! Calls. Each active one has a frame of variables; at the exit, that holds only the result.

use cfa::{ExprId, FuncId, VarId};
use cfa_analysis::Damage;
use cpa_core::domain::{CallKey, Domain, Env, Modular, Parallel, Resumable, Summaries};

use crate::MemoryDomain;
use crate::candidate::{Candidate, MAX_COMPARISONS};
use crate::checks::ClosesStandardStream;
use crate::context::{Comparisons, Footprint};
use crate::form::Symbol;
use crate::induction::is_included;
use crate::join::Substitution;
use crate::state::{Effects, Map, State};
use crate::summary::Summary;
use crate::value::{Base, Flags, Hull, Targets, Value};

/// After so many analyses of a function, an argument that still grows becomes arbitrary.
const MAX_ANALYSES: u32 = 2;

/// The values of each parameter of a function; `None` for any.
#[derive(Clone, Debug)]
pub struct Arguments(Vec<Option<Hull>>);

impl MemoryDomain {
    /// Evaluates `args` in `state`, pushes a frame with the parameters of `func`, and appends the
    /// resulting entry states to `next`.
    pub(crate) fn enter(&self, state: State, func: FuncId, args: &[ExprId], next: &mut Vec<State>) {
        let (context, mut cases) = (&self.context, vec![(state, Vec::new())]);
        for &arg in args {
            for (mut state, values) in std::mem::take(&mut cases) {
                let mut own = Vec::new();
                if next.len() + cases.len() < context.setting.partitions {
                    state.cases(context, arg, &mut own);
                } else {
                    let value = state.evaluate(context, arg);
                    own.push((state, value));
                }
                cases.extend(
                    own.into_iter().map(|(state, value)| (state, [&values[..], &[value]].concat())),
                );
            }
        }
        for (mut state, values) in cases {
            let mut frame = Map::default();
            for (&param, value) in self.cfg().func(func).params.iter().zip(values) {
                frame.insert(param, Value { ty: self.cfg().var(param).ty, ..value });
            }
            state.scopes.push(frame);
            next.push(state);
        }
    }

    /// Turns a state at the exit of `func` into the caller's state after the call.
    pub(crate) fn leave(&self, mut state: State, func: FuncId, result: Option<VarId>) -> State {
        self.forget_locals(func, &mut state);
        let frame = state.scopes.pop().unwrap_or_default();
        if let Some(result) = result {
            let value = self.cfg().func(func).ret.and_then(|ret| frame.get(ret).copied());
            let value = value.unwrap_or_else(|| state.absent_value(&self.context, result));
            state.assign(&self.context, result, value);
        }
        state
    }

    /// Forgets the declared objects and the variables of a function, except for its result.
    fn forget_locals(&self, func: FuncId, state: &mut State) {
        let (tables, result) = (&self.context.tables, self.cfg().func(func).ret);
        state.frame_mut().retain(|var, _| Some(var) == result);
        for &object in &tables.locals[func.index()] {
            state.memory.remove(object);
        }
    }

    /// The value of each parameter in an entry state.
    fn parameters(&self, func: FuncId, entry: &State) -> Vec<Option<Value>> {
        self.cfg()
            .func(func)
            .params
            .iter()
            .map(|&param| entry.frame().get(param).copied())
            .collect()
    }

    /// Forgets all that a function and its callees may write.
    fn havoc(&self, env: &mut Env<'_>, func: FuncId, state: &mut State) {
        let writes = self.context.tables.writes[func.index()];
        if writes.memory || writes.globals {
            let (globals, views) = (state.scopes[0].clone(), state.views.clone());
            let memory = (!writes.memory && state.is_open).then(|| state.memory.clone());
            state.clobber(&self.context, Damage::All);
            state.memory = memory.unwrap_or_default();
            if !writes.memory {
                state.views = views;
            }
            if !writes.globals {
                state.scopes[0] = globals;
            }
        }
        if writes.starts {
            state.concurrent = state.concurrent.max(Damage::Call);
        }
        if writes.frees {
            state.end_lifetimes(&self.context, &Targets::ALL, Flags::FREED);
            env.globals.extend(ClosesStandardStream, &self.context.tables.closes_streams);
        }
    }
}

impl Summaries for MemoryDomain {
    type Summary = Summary;

    fn begin_call(&mut self, env: &mut Env<'_>, func: FuncId, entry: &State) {
        let mut values = self.parameters(func, entry).into_iter().flatten();
        let owner =
            values.find(|value| value.base != Base::None).and_then(|pointer| {
                match *entry.referent(&self.context, &pointer).pointee.targets.objects() {
                    [object] => Some((object, pointer.form.as_constant()?)),
                    _ => None,
                }
            });
        self.owners.truncate(env.calls.len().saturating_sub(1));
        self.owners.push(owner);
    }

    /// Whether the domain computes the effect of `func` without its body, which it does only for
    /// `memmove`. Analysing the loops of `memmove` would hide that the function copies pointers.
    fn has_model(&self, func: FuncId) -> bool {
        let cfa::Function { name, meets_devices, .. } = self.cfg().func(func);
        self.cfg().is_model(func) && cfa::plain_name(name) == "memmove" && !meets_devices
    }

    fn skip(&mut self, env: &mut Env<'_>, func: FuncId, state: &mut State) {
        let (context, values) = (&self.context, self.parameters(func, state));
        let (ret, mut frame) = (self.cfg().func(func).ret, Map::default());
        state.scopes.pop();
        let result = match values[..] {
            [Some(to), Some(from), Some(count)] if self.has_model(func) => {
                let count = state.as_number(context, count);
                let count = state.exact(context, count, context.word);
                state.copy(context, to, from, count);
                Some(to)
            }
            _ => {
                self.havoc(env, func, state);
                ret.map(|ret| state.foreign_value(context, ret))
            }
        };
        if let Some((ret, value)) = ret.zip(result) {
            frame.insert(ret, value);
        }
        state.scopes.push(frame);
    }

    fn end_body(&mut self, func: FuncId, exits: &mut Vec<State>) {
        exits.iter_mut().for_each(|exit| self.forget_locals(func, exit));
        // No caller can see these objects: a function that declares any is not recursive.
        for object in &self.context.tables.locals[func.index()] {
            self.context.footprint.get_mut().objects.swap_remove(object);
        }
    }

    fn without_callers(&self, _: FuncId, entry: &State) -> State {
        let scopes = vec![entry.scopes[0].clone(), entry.frame().clone()];
        State { scopes, effects: Effects::default(), ..entry.clone() }
    }

    fn call_key(&self, func: FuncId, entry: &State) -> CallKey {
        self.key_of_call(func, entry)
    }

    fn begin_summary(&mut self) {
        self.push_scope();
        self.outer_footprints.push(self.context.footprint.take());
    }

    fn begin_body(&mut self, entry: &Candidate, first_local: Symbol) -> State {
        self.context.pinned.set(first_local);
        self.context.comparisons.take();
        State { effects: Effects::default(), ..entry.state.clone() }
    }

    fn summary(&mut self, entry: State, first_local: Symbol, exits: Vec<State>) -> Summary {
        let footprint = self.context.footprint.get_mut().clone();
        Summary::new(&self.context, entry, first_local, exits, footprint)
    }

    fn has_same_footprint(&self, assumed: &Summary) -> bool {
        *self.context.footprint.borrow() == assumed.footprint
    }

    fn reopen(&mut self, entry: &mut Candidate) {
        entry.learn(&self.pop_scope());
        self.push_scope();
    }

    fn restrict(&self, summary: &Summary, state: &mut State) {
        summary.restrict(state);
    }

    fn end_summary(&mut self, func: FuncId, entry: &mut Candidate, summary: Option<&mut Summary>) {
        let comparisons = self.pop_scope();
        let outer = self.outer_footprints.pop().expect("the iterator ends only what it has begun");
        self.context.footprint.replace(outer);
        let Some(summary) = summary else { return };
        entry.learn(&comparisons);
        summary.comparisons = comparisons.into_iter().take(MAX_COMPARISONS).collect();
        summary.reduce(&self.context);
        self.footprints.entry(func).or_default().add(&summary.footprint);
    }

    fn covers(&mut self, summary: &Summary, entry: &mut State) -> Option<Substitution> {
        let footprint = summary.is_reduced.then_some(&summary.footprint);
        summary.entry.includes(&self.context, entry, Symbol::ORIGIN, footprint)
    }

    fn apply(
        &mut self,
        _: FuncId,
        summary: &Summary,
        entry: &State,
        mut caller: State,
        values: &Substitution,
    ) -> Vec<Option<State>> {
        caller.scopes.splice(1.., entry.scopes[1..entry.scopes.len() - 1].iter().cloned());
        caller.effects = entry.effects.clone();
        summary.apply(&self.context, &caller, values)
    }

    fn may_cover(&mut self, summary: &Summary, entry: &State) -> bool {
        is_included(&self.context, entry, &summary.entry, Symbol::ORIGIN, Some(&summary.footprint))
    }

    fn respects_frame(&self, entry: &State, exit: &State) -> bool {
        exit.respects_frame(entry, &self.context.footprint.borrow())
    }
}

/// The first unpinned symbol and the recorded comparisons of one function or loop iteration, saved
/// while the domain works on another.
#[derive(Default, Debug)]
pub struct Scope {
    pinned: Symbol,
    comparisons: Comparisons,
}

/// The scope and the footprint recorded for one function, saved while the domain works on another.
#[derive(Default, Debug)]
pub struct Recording {
    scope: Scope,
    footprint: Footprint,
}

impl Resumable for MemoryDomain {
    type Recording = Recording;
    type Iteration = Scope;

    fn swap_recording(&mut self, other: &mut Recording) {
        self.swap_iteration(&mut other.scope);
        std::mem::swap(self.context.footprint.get_mut(), &mut other.footprint);
    }

    fn iteration(&self) -> Scope {
        Scope { pinned: self.context.next_symbol.get(), comparisons: Comparisons::default() }
    }

    fn swap_iteration(&mut self, other: &mut Scope) {
        std::mem::swap(self.context.pinned.get_mut(), &mut other.pinned);
        std::mem::swap(self.context.comparisons.get_mut(), &mut other.comparisons);
    }

    fn learn(&self, candidate: &mut Candidate, iteration: &Scope) {
        candidate.learn(&iteration.comparisons);
    }
}

impl Modular for MemoryDomain {
    type Arguments = Arguments;

    fn arguments(&self, func: FuncId, entry: &State) -> Arguments {
        let hull = |value: Option<Value>| Some(entry.hull(&self.context, &value?));
        Arguments(self.parameters(func, entry).into_iter().map(hull).collect())
    }

    fn any_arguments(&self, func: FuncId) -> Arguments {
        Arguments(vec![None; self.cfg().func(func).params.len()])
    }

    fn add_arguments(known: &mut Arguments, new: &Arguments, analyses: u32) -> bool {
        let mut has_grown = false;
        for (ours, theirs) in known.0.iter_mut().zip(&new.0) {
            *ours = match (&*ours, theirs) {
                (None, _) => continue,
                (Some(old), Some(new)) if new.leq(old) => continue,
                (Some(old), Some(new)) if analyses == 0 => Some(old.join(new)),
                (Some(old), Some(new)) if analyses < MAX_ANALYSES => Some(old.widen(new)),
                (Some(_), _) => None,
            };
            has_grown = true;
        }
        has_grown
    }

    fn root(&mut self, func: FuncId, arguments: &Arguments) -> State {
        let (mut state, context) = (self.top(), &self.context);
        for (&param, hull) in self.cfg().func(func).params.iter().zip(&arguments.0) {
            let value = match hull {
                Some(hull) => state.instance(context, hull, self.cfg().var(param).ty),
                None => state.foreign_value(context, param),
            };
            state.assign(context, param, value);
        }
        state.concurrent = context.tables.interference.at_entry(func);
        state
    }

    fn entered_from_outside(&self) -> Vec<FuncId> {
        let functions = self.context.tables.interference.concurrent();
        functions.filter(|&func| !self.cfg().is_model(func)).collect()
    }
}

impl Parallel for MemoryDomain {
    fn fork(&self) -> Self {
        let hints = self.context.hints.borrow().clone();
        let mut context = self.context.renewed(self.context.setting, hints);
        context.constants = self.context.constants.clone();
        Self::with_context(self.cfg().clone(), context)
    }

    fn adopt(&mut self, fork: &Self, arguments: &mut Arguments) {
        for pointer in arguments.0.iter_mut().flatten().filter_map(|hull| hull.pointer.as_mut()) {
            let targets = &mut pointer.pointee.targets;
            if !targets.is_all {
                let adopted = |&object| self.context.adopted(&fork.context, object);
                *targets = targets.objects().iter().map(adopted).collect();
            }
        }
    }
}
