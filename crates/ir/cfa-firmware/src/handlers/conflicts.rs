// SPDX-License-Identifier: Apache-2.0
//! The steps that do not commute with the handlers that may interrupt them. A load consults what the
//! handlers write, and a store also what they read.

use std::ops::RangeInclusive;

use cfa::{
    AllocKind, Check, Construct, CopyShape, ExprId, Fault, FuncId, ObjectOp, Op, Options, Scope,
    VarId,
};
use cfa_analysis::memory::{ObjectSet, Survey, Tag};
use cfa_analysis::{Effects, OpEffect, TrackedVariables};
use rustc_hash::{FxHashMap, FxHashSet};

use super::Preemption;
use super::footprints::{Footprint, Interference, Reach};
use super::masks::Masks;
use super::paths::Paths;
use super::pointers::Pointers;
use crate::Software;
use crate::devices::accesses::Redirected;

/// Finds the footprints of the steps of a survey.
pub(super) struct Steps<'s> {
    survey: &'s Survey,
    pointers: &'s Pointers<'s>,
    redirected: &'s Redirected,
    /// The global variables. Handlers share no others with the code that they interrupt.
    globals: TrackedVariables,
    /// The footprints of the stubs, each of which is one step.
    stubs: FxHashMap<FuncId, Footprint>,
    /// The functions whose return ends the lifetime of an object.
    has_objects: FxHashSet<FuncId>,
    /// The loads and stores of local objects whose addresses no other context can get.
    private: FxHashSet<usize>,
    /// The edges of each hardware step that consists of several edges, keyed by its last edge.
    device_steps: FxHashMap<usize, RangeInclusive<usize>>,
    /// The edges in `device_steps`, except for the last edge of each step.
    within_steps: FxHashSet<usize>,
}

impl<'s> Steps<'s> {
    pub(super) fn new(
        survey: &'s Survey,
        pointers: &'s Pointers<'s>,
        software: &Software,
        redirected: &'s Redirected,
    ) -> Self {
        let module = &survey.module;
        let is_global = |var: VarId| module.vars[var.index()].scope == Scope::Global;
        let mut steps = Self {
            survey,
            pointers,
            redirected,
            globals: TrackedVariables::new(module, is_global),
            stubs: software.stubs.iter().map(|&stub| (stub, Footprint::default())).collect(),
            has_objects: software.functions_with_objects.clone(),
            private: survey.private_accesses(),
            device_steps: redirected.steps.iter().map(|it| (*it.end(), it.clone())).collect(),
            within_steps: redirected.steps.iter().flat_map(|it| *it.start()..*it.end()).collect(),
        };
        for &at in &survey.edges_of_copy {
            let func = module.func_of(at);
            if steps.stubs.contains_key(&func) {
                let footprint = steps.of_edge(at);
                steps.stubs.entry(func).or_default().add(&footprint);
            }
            if matches!(*steps.op(at), Op::Alloc { kind, .. } if kind != AllocKind::Heap) {
                steps.has_objects.insert(func);
            }
        }
        steps
    }

    fn op(&self, at: usize) -> &Op {
        &self.survey.module.graph.edges[at].op
    }

    fn of_edge(&self, at: usize) -> Footprint {
        let (module, op, mut effects) = (&self.survey.module, self.op(at), Effects::default());
        let is_ignored = match op {
            // What follows it is analysed for any interference anyway.
            Op::Unsupported { construct: Construct::Asynchronous(_) } => true,
            Op::Unsupported { construct: Construct::InvalidCallee } => {
                self.redirected.calls_within_program.contains(&module.graph.edges[at].span)
            }
            _ => false,
        };
        if !is_ignored {
            effects.add_variables(&module.exprs, op, &self.globals);
            effects.add_except_variables(&module.exprs, op);
        }
        effects.frees |= effects.closes;
        let regions = self.survey.partition.of_edges.get(&at).into_iter().flatten();
        match op.as_object() {
            Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }) => {
                effects.loads.extend(regions.clone());
                effects.stores.extend(regions);
            }
            _ if matches!(op, Op::Zero { .. }) => effects.stores.extend(regions),
            _ => {}
        }
        let mut objects = ObjectSet::default();
        for pointer in used_pointers(op) {
            objects.union_with(&self.pointers.value(pointer).targets);
        }
        let is_in_stub = self.stubs.contains_key(&module.func_of(at));
        Footprint::new(effects, Reach::new(objects, is_in_stub, self.pointers))
    }

    /// The footprint of an edge, with that of the stub that it calls or of the step of the hardware
    /// that it ends.
    pub(super) fn footprint(&self, at: usize) -> Footprint {
        let mut footprint = self.of_edge(at);
        if let Op::Call { callee, .. } = self.op(at) {
            self.stubs.get(callee).into_iter().for_each(|stub| footprint.add(stub));
        }
        for earlier in self.device_steps.get(&at).cloned().into_iter().flatten() {
            footprint.add(&self.of_edge(earlier));
        }
        footprint
    }

    /// The part of the [footprint](Self::footprint) of an edge that other contexts can notice.
    fn shared_footprint(&self, at: usize) -> Footprint {
        let footprint = self.footprint(at);
        if !self.private.contains(&at) {
            return footprint;
        }
        let Effects { reads, writes, .. } = footprint.effects;
        Footprint::new(Effects { reads, writes, ..Effects::default() }, Reach::default())
    }

    /// What `handler` does, with the functions that it calls.
    fn interference(&self, paths: &Paths<'_>, handler: FuncId) -> Interference {
        let (mut found, returning) = (Interference::default(), paths.returning_edges(handler));
        for at in paths.edges(handler) {
            let footprint = self.shared_footprint(at);
            found.all.add(&footprint);
            if returning.contains(&at) {
                found.lasting.add(&footprint);
            }
            found.checks_leaks |=
                matches!(self.op(at).as_object(), Some(ObjectOp::Check(Check::NoLeaks(_))));
        }
        found
    }

    /// Whether `footprint` depends on an object that can be freed or closed.
    fn uses_releasable(&self, footprint: &Footprint) -> bool {
        [Tag::Unknown, Tag::Library, Tag::ReadOnly, Tag::Heap, Tag::Stream]
            .into_iter()
            .any(|tag| !footprint.objects.is_disjoint(self.pointers.provenance.tagged(tag)))
    }

    /// Whether `footprint` may depend on a local object of a function that satisfies `is_owner`.
    fn uses_local(&self, footprint: &Footprint, is_owner: impl Fn(FuncId) -> bool) -> bool {
        footprint.objects.iter().any(|index| {
            let object = self.pointers.provenance.objects[index];
            match object.declared.map(|it| self.survey.module.objects[it.index()].scope) {
                Some(Scope::Local(func)) => is_owner(func),
                Some(Scope::Global) => false,
                None => matches!(object.tag, Tag::Unknown | Tag::Stack),
            }
        })
    }
}

/// The pointers whose objects `op` accesses, or tests for being live.
fn used_pointers(op: &Op) -> impl Iterator<Item = ExprId> {
    let checked = match op.as_object() {
        Some(&ObjectOp::Check(
            Check::Access { pointer, .. }
            | Check::Freeable(pointer)
            | Check::Stream(pointer)
            | Check::Passable(pointer),
        )) => Some(pointer),
        _ => None,
    };
    let effect = OpEffect::of(op);
    effect.used_pointers().chain(effect.store.map(|store| store.address)).chain(checked)
}

/// All handlers that may interrupt one context.
struct Interrupters {
    interference: Interference,
    /// Whether they can tell that the scope of a local object of that context has ended.
    see_scopes: bool,
    /// Whether they can tell that an object has been freed or closed.
    see_releases: bool,
    /// Whether they may end the process, and all memory must be freed by then.
    see_allocations: bool,
}

/// Decides which steps do not commute with the handlers that may interrupt them.
pub(super) struct Conflicts<'s> {
    pub(super) steps: Steps<'s>,
    masks: &'s Masks,
    /// The context of each function that may be interrupted.
    pub(super) context_of: FxHashMap<FuncId, usize>,
    of_context: Vec<Interrupters>,
    of_handler: FxHashMap<FuncId, Interference>,
}

impl<'s> Conflicts<'s> {
    pub(super) fn new(
        steps: Steps<'s>,
        paths: &Paths<'_>,
        Preemption { masks, contexts, .. }: &'s Preemption,
        options: &Options,
    ) -> Self {
        let (mut context_of, mut of_handler) = (FxHashMap::default(), FxHashMap::default());
        for (index, context) in contexts.iter().enumerate() {
            let Some(dispatcher) = &context.dispatcher else { continue };
            context_of.extend(context.functions.iter().map(|&func| (func, index)));
            for &(handler, _) in &dispatcher.handlers {
                of_handler.entry(handler).or_insert_with(|| steps.interference(paths, handler));
            }
        }
        let mut of_context = Vec::new();
        for context in contexts {
            let mut interference = Interference::default();
            for (handler, own) in &of_handler {
                if context.interrupters.iter().any(|&it| contexts[it].functions.contains(handler)) {
                    interference.add(own);
                }
            }
            let (all, sees_all) = (&interference.all, interference.reads_everything());
            of_context.push(Interrupters {
                see_scopes: sees_all || steps.uses_local(all, |it| context.functions.contains(&it)),
                see_releases: sees_all || steps.uses_releasable(all),
                see_allocations: interference.checks_leaks
                    && options.faults.contains(&Fault::UnfreedMemory),
                interference,
            });
        }
        Self { steps, masks, context_of, of_context, of_handler }
    }

    /// Whether a handler may leave another value in the global variable `var` of the program.
    pub(super) fn is_written_by_handlers(&self, var: VarId) -> bool {
        self.of_context[0].interference.lasting.effects.writes.contains(&var)
    }

    /// The context of the edge `at`, if a handler can run right after it.
    pub(super) fn context_after(&self, at: usize) -> Option<usize> {
        let module = &self.steps.survey.module;
        let context = *self.context_of.get(&module.func_of(at))?;
        (!self.masks.is_set_by(module, self.steps.op(at))).then_some(context)
    }

    fn interrupters(&self, at: usize) -> &Interrupters {
        &self.of_context[self.context_of[&self.steps.survey.module.func_of(at)]]
    }

    /// Whether no handler that may interrupt the edge `at` writes what the edge writes. An
    /// unsupported construct does not count: whatever it writes during the edge, it may also write
    /// right after the edge.
    pub(super) fn is_sole_writer(&self, at: usize, own: &Footprint) -> bool {
        !own.stores.overlap(&self.interrupters(at).interference.lasting.stores)
    }

    pub(super) fn has_conflict(&self, at: usize) -> bool {
        let is_empty = *self.steps.op(at) == Op::Skip && !self.steps.device_steps.contains_key(&at);
        if is_empty || self.context_after(at).is_none() || self.steps.within_steps.contains(&at) {
            return false;
        }
        let mut own = self.steps.shared_footprint(at);
        // A handler that sets such a flag after a load may as well run before it: the load then yields any value.
        own.effects.reads.retain(|var| !self.steps.redirected.given_flags.contains(var));
        let handlers = &self.interrupters(at).interference;
        handlers.observes(&own) || handlers.disturbs(&own) || self.concerns_all(at, &own)
    }

    /// Whether a step with the footprint `own` may fail to commute with `handler` or with a handler
    /// that `handler` unmasks.
    pub(super) fn concerns(&self, handler: FuncId, own: &Footprint) -> bool {
        let handler = &self.of_handler[&handler];
        self.masks.of_sources().any(|it| handler.all.effects.writes.contains(&it))
            || handler.observes(own)
            || handler.disturbs(own)
    }

    /// Whether the edge `at`, with the footprint `own`, counts as conflicting with every handler that
    /// may interrupt it, for example because the edge changes a mask or ends a lifetime that
    /// handlers can observe.
    pub(super) fn concerns_all(&self, at: usize, own: &Footprint) -> bool {
        let (op, handlers, effects) = (self.steps.op(at), self.interrupters(at), &own.effects);
        let ends_scope = match op {
            Op::Call { callee, .. } => self.steps.has_objects.contains(callee),
            _ => matches!(op.as_object(), Some(ObjectOp::StorageDead(_))),
        };
        effects.writes.iter().any(|&var| self.masks.all().any(|mask| mask == var))
            || effects.vars().any(|var| self.masks.monitor == Some(var))
            || effects.unsupported
            || ends_scope && handlers.see_scopes
            || effects.frees && handlers.see_releases
            || matches!(op, Op::Alloc { kind: AllocKind::Heap, .. }) && handlers.see_allocations
            || handlers.interference.lasting.effects.frees && self.steps.uses_releasable(own)
    }
}
