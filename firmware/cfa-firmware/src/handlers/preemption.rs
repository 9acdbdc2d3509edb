// SPDX-License-Identifier: Apache-2.0
//! The points at which handlers run: after each step that conflicts with one of them.
//!
//! An access that is wider than the processor's word is a sequence of such steps.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use cfa::cursor::Builder;
use cfa::firmware::External;
use cfa::objects::{Check, CopyShape};
use cfa::{
    AllocKind, Architecture, BinOp, CmpOp, Construct, ExprId, Fault, FuncId, IntTy, Module,
    ObjectId, ObjectOp, Op, Options, RegionId, Scope, UnOp, VarId,
};
use cfa_analysis::memory::{NeedsExternalsInMemory, Survey};
use cfa_analysis::{CallGraph, Effects};
use rustc_hash::{FxHashMap, FxHashSet};

use super::contexts::{Context, Dispatcher};
use super::jumps::Survivors;
use super::masks::Masks;
use super::nesting::{self, INNER};
use super::{Interrupts, Preemption};
use crate::devices::accesses::Redirected;
use crate::host::select;
use crate::{Annotations, Host, Software};

/// The width of the widest access that takes one instruction.
pub(crate) fn atomic_bits(module: &Module) -> u32 {
    match module.machine.architecture {
        Architecture::Avr => 8,
        _ => module.machine.pointer_bits,
    }
}

pub(crate) fn insert(
    module: &mut Module,
    annotations: &Annotations,
    host: &mut dyn Host,
    Preemption { masks, contexts, nesting, is_left_by_jump }: &Preemption,
    redirected: &Redirected,
    options: &Options,
) -> Result<(), NeedsExternalsInMemory> {
    let survey = host.survey(module)?;
    let software = host.software();
    let jumps = software.jumps.as_ref().filter(|_| *is_left_by_jump);
    let mut conflicts = Conflicts::new(&survey, &software, redirected, masks, contexts, options);
    if let Some(nesting) = nesting {
        nesting.remove_anchor(module);
        if annotations.interrupts.handlers.is_empty()
            && jumps.is_none()
            && nesting::is_serialisable(&survey.module, contexts, |at| conflicts.has_conflict(at))
        {
            conflicts.context_of.retain(|_, context| *context == 0);
        }
    }
    let survivors = jumps.map(|jumps| Survivors::new(&survey, jumps));
    let is_point = |at| {
        let is_numbering = jumps.is_some_and(|jumps| jumps.numbering.contains(&at));
        let survives = |survivors| conflicts.outlasts_jump(survivors, at);
        !is_numbering && (conflicts.has_conflict(at) || survivors.as_ref().is_some_and(survives))
    };
    // What was checked at the call of a function may no longer hold after a conflict.
    for at in survey.module.reachable_edges() {
        let func = survey.module.func_of(at);
        if host.prechecked().contains(&func) && conflicts.has_conflict(at) {
            host.prechecked().remove(&func);
        }
    }
    let dispatcher_in = |func: FuncId| {
        let dispatcher = contexts[conflicts.context_of[&func]].dispatcher.as_ref();
        dispatcher.expect("only code that can be interrupted has conflicts")
    };
    let is_unmasked = |code: &mut Builder<'_>, _: &[ExprId]| {
        dispatcher_in(code.module.graph.func(code.current)).is_active
    };
    // Then only the models of the library have atomic operations, and no code of the user runs within one.
    let has_only_signals = annotations.interrupts.handlers.is_empty()
        && annotations.interrupts.atomic.is_empty()
        && masks.global == masks.operations;
    for (at, surveyed) in select(&survey, module, host, is_point, is_unmasked) {
        let func = module.func_of(at);
        let own = conflicts.step(surveyed);
        let is_for_all =
            annotations.interrupts.signals.is_some() || conflicts.concerns_all(surveyed, &own);
        let mut dispatcher = dispatcher_in(func)
            .for_handlers(module, |it| is_for_all || conflicts.concerns(it, surveyed, &own));
        if has_only_signals && !module.is_model(func) {
            dispatcher = dispatcher.testing(module, masks.jump.as_slice());
        }
        Builder::after(module, at, |code| dispatcher.emit(code));
        if !module.is_model(func) {
            let width = access_bits(module, at, &annotations.interrupts);
            split(module, at, &dispatcher, width, conflicts.is_sole_writer(surveyed));
        }
    }
    if let Some(mask) = masks.set_in_handlers(module).filter(|_| nesting.is_none()) {
        let is_in_handler = |func| conflicts.context_of.get(&func).is_some_and(|&index| index > 0);
        refuse_nesting(module, mask, is_in_handler);
    }
    Ok(())
}

/// Decides which steps do not commute with the handlers that may interrupt them.
struct Conflicts<'s> {
    survey: &'s Survey,
    masks: &'s Masks,
    context_of: FxHashMap<FuncId, usize>,
    /// For each context, what the contexts that may interrupt it access.
    handlers: Vec<Effects>,
    /// What each handler accesses, with the functions that it calls.
    of_handler: FxHashMap<FuncId, Effects>,
    /// For each handler that accesses memory only by the names of objects, the objects that it
    /// accesses. This is more precise than the handler's regions.
    named_by_handler: FxHashMap<FuncId, BTreeSet<ObjectId>>,
    /// For each context, whether the handlers that may interrupt it may access an object that is
    /// neither static nor their own.
    see_lifetimes: Vec<bool>,
    /// For each context, whether the handlers that may interrupt it may end the process, and all
    /// memory must be freed by then.
    see_allocations: Vec<bool>,
    /// The effects of the stubs, each of which is one step.
    stubs: FxHashMap<FuncId, Effects>,
    /// The functions whose return ends the lifetime of an object.
    has_objects: FxHashSet<FuncId>,
    /// The loads and stores of local objects whose addresses no handler can get.
    private: FxHashSet<usize>,
    /// The edges of each hardware step that consists of several edges, keyed by its last edge.
    device_steps: FxHashMap<usize, RangeInclusive<usize>>,
    /// The edges in `device_steps`, except for the last edge of each step.
    within_steps: FxHashSet<usize>,
    /// The ghost flags that record which objects' addresses have been given to a device; see
    /// [`Redirected::given_flags`].
    given_flags: BTreeSet<VarId>,
    /// The indirect calls that cannot go to unknown code without undefined behaviour; see
    /// [`Redirected::calls_within_program`].
    calls_within_program: FxHashSet<cfa::Span>,
}

impl<'s> Conflicts<'s> {
    fn new(
        survey: &'s Survey,
        software: &Software,
        redirected: &Redirected,
        masks: &'s Masks,
        contexts: &[Context],
        options: &Options,
    ) -> Self {
        let (module, mut context_of) = (&survey.module, FxHashMap::default());
        for (index, context) in contexts.iter().enumerate() {
            context_of.extend(context.functions.iter().map(|&func| (func, index)));
        }
        let mut this = Self {
            survey,
            masks,
            context_of,
            handlers: vec![Effects::default(); contexts.len()],
            of_handler: FxHashMap::default(),
            named_by_handler: FxHashMap::default(),
            see_lifetimes: Vec::new(),
            see_allocations: vec![false; contexts.len()],
            stubs: software.stubs.iter().map(|&stub| (stub, Effects::default())).collect(),
            has_objects: software.functions_with_objects.clone(),
            private: survey.private_accesses(),
            given_flags: redirected.given_flags.clone(),
            calls_within_program: redirected.calls_within_program.clone(),
            device_steps: redirected.steps.iter().map(|it| (*it.end(), it.clone())).collect(),
            within_steps: redirected.steps.iter().flat_map(|it| *it.start()..*it.end()).collect(),
        };
        let mut of_function = vec![Effects::default(); module.funcs.len()];
        let mut named = vec![BTreeSet::new(); module.funcs.len()];
        for at in module.reachable_edges() {
            let (func, effects) = (module.func_of(at), this.effects(at));
            if !effects.regions().is_empty() || effects.unsupported {
                named[func.index()].insert(named_object(module, at));
            }
            of_function[func.index()].add(&effects);
            let context = this.context_of.get(&func).copied().unwrap_or(0);
            let interrupted =
                (0..contexts.len()).filter(|&it| contexts[it].interrupters.contains(&context));
            interrupted.clone().for_each(|it| this.handlers[it].add(&effects));
            this.stubs.entry(func).and_modify(|stub| stub.add(&effects));
            let op = &module.graph.edges[at].op;
            if matches!(*op, Op::Alloc { kind, .. } if kind != AllocKind::Heap) {
                this.has_objects.insert(func);
            }
            if matches!(op.as_object(), Some(ObjectOp::Check(Check::NoLeaks(_))))
                && options.faults.contains(&Fault::UnfreedMemory)
            {
                interrupted.for_each(|it| this.see_allocations[it] = true);
            }
        }
        let calls = CallGraph::of_module(module);
        for &(handler, _) in
            contexts.iter().flat_map(|it| &it.dispatcher).flat_map(|it| &it.handlers)
        {
            if this.of_handler.contains_key(&handler) {
                continue;
            }
            let (functions, mut all) = (calls.reachable([handler]), Effects::default());
            functions.iter().for_each(|func| all.add(&of_function[func.index()]));
            this.of_handler.insert(handler, all);
            let objects = functions.iter().flat_map(|func| &named[func.index()]).copied();
            if let Some(objects) = objects.collect() {
                this.named_by_handler.insert(handler, objects);
            }
        }
        for (handlers, context) in this.handlers.iter_mut().zip(contexts) {
            if context.dispatcher.is_some() {
                handlers.reads.extend(masks.all());
                handlers.writes.extend(masks.monitor);
            }
        }
        this.see_lifetimes = (0..contexts.len()).map(|at| this.sees_lifetimes(at)).collect();
        this
    }

    /// What an edge does to global variables and to memory.
    fn effects(&self, at: usize) -> Effects {
        let (module, mut effects) = (&self.survey.module, Effects::default());
        let op = &module.graph.edges[at].op;
        let is_ignored = match op {
            // What follows it is analysed for any interference anyway.
            Op::Unsupported { construct: Construct::Asynchronous(_) } => true,
            Op::Unsupported { construct: Construct::InvalidCallee } => {
                self.calls_within_program.contains(&module.graph.edges[at].span)
            }
            _ => false,
        };
        if !is_ignored {
            effects.add_operation(&module.exprs, op);
        }
        let is_global = |var: &VarId| module.vars[var.index()].scope == Scope::Global;
        effects.reads.retain(is_global);
        effects.writes.retain(is_global);
        let regions = self.survey.partition.of_edges.get(&at).into_iter().flatten();
        match op.as_object() {
            Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }) => {
                effects.loads.extend(regions.clone());
                effects.stores.extend(regions);
            }
            Some(ObjectOp::Close(_)) => effects.frees = true,
            _ if matches!(op, Op::Zero { .. }) => effects.stores.extend(regions),
            _ => {}
        }
        effects
    }

    fn sees_lifetimes(&self, context: usize) -> bool {
        let (module, handlers) = (&self.survey.module, &self.handlers[context]);
        let is_interrupted_local = |object: &ObjectId| match module.objects[object.index()].scope {
            Scope::Local(func) => self.context_of.get(&func) == Some(&context),
            Scope::Global => false,
        };
        handlers.frees
            || handlers.loads.iter().chain(&handlers.stores).any(|region| {
                let region = &self.survey.partition.regions[region.index()];
                region.others || region.objects.iter().any(is_interrupted_local)
            })
    }

    /// The effects of an edge, with those of the stub that it calls or of the step of the hardware that it ends.
    fn step(&self, at: usize) -> Effects {
        let mut effects = self.effects(at);
        if let Op::Call { callee, .. } = self.survey.module.graph.edges[at].op {
            self.stubs.get(&callee).into_iter().for_each(|stub| effects.add(stub));
        }
        for earlier in self.device_steps.get(&at).cloned().into_iter().flatten() {
            effects.add(&self.effects(earlier));
        }
        effects
    }

    /// Whether a signal handler may run after the edge `at`, and a `longjmp` out of the handler
    /// would not undo the edge's effect.
    fn outlasts_jump(&self, survivors: &Survivors<'_>, at: usize) -> bool {
        let module = &self.survey.module;
        self.context_of.get(&module.func_of(at)).is_some_and(|&context| context <= INNER)
            && !self.masks.is_set_by(module, &module.graph.edges[at].op)
            && survivors.include(at, &self.step(at))
    }

    /// Whether no handler that may interrupt the edge `at` writes what the edge writes. An
    /// unsupported construct does not count: whatever it writes during the edge, it may also write
    /// right after the edge.
    fn is_sole_writer(&self, at: usize) -> bool {
        let handlers = &self.handlers[self.context_of[&self.survey.module.func_of(at)]];
        self.step(at).stores.is_disjoint(&handlers.stores)
    }

    fn has_conflict(&self, at: usize) -> bool {
        let module = &self.survey.module;
        let Some(&context) = self.context_of.get(&module.func_of(at)) else { return false };
        let (op, handlers) = (&module.graph.edges[at].op, &self.handlers[context]);
        if self.masks.is_set_by(module, op)
            || self.private.contains(&at)
            || self.within_steps.contains(&at)
        {
            return false;
        }
        let mut own = self.step(at);
        // A handler that sets such a flag after a load may as well run before it: the load then yields any value.
        own.reads.retain(|var| !self.given_flags.contains(var));
        overwrites(&own, handlers) || overwrites(handlers, &own) || self.concerns_all(at, &own)
    }

    /// Whether the edge `at`, with the effects `own`, may fail to commute with `handler` or with a
    /// handler that `handler` unmasks.
    fn concerns(&self, handler: FuncId, at: usize, own: &Effects) -> bool {
        let effects = &self.of_handler[&handler];
        if self.masks.of_sources().any(|it| effects.writes.contains(&it)) {
            return true;
        }
        if let Some(object) = named_object(&self.survey.module, at)
            && let Some(named) = self.named_by_handler.get(&handler)
            && own.vars().next().is_none()
        {
            return named.contains(&object);
        }
        overwrites(own, effects) || overwrites(effects, own)
    }

    /// Whether the edge `at`, with the effects `own`, counts as conflicting with every handler that
    /// may interrupt it, for example because the edge changes a mask or ends a lifetime that
    /// handlers can observe.
    fn concerns_all(&self, at: usize, own: &Effects) -> bool {
        let module = &self.survey.module;
        let context = self.context_of[&module.func_of(at)];
        let (op, handlers) = (&module.graph.edges[at].op, &self.handlers[context]);
        let is_mask =
            |var: &VarId| handlers.reads.contains(var) && self.masks.all().any(|it| it == *var);
        let is_monitor =
            |var: &VarId| handlers.writes.contains(var) && self.masks.monitor == Some(*var);
        let ends_lifetime = match (op, op.as_object()) {
            (Op::Call { callee, .. }, _) => self.has_objects.contains(callee),
            (_, Some(ObjectOp::StorageDead(_))) => true,
            _ => own.frees,
        };
        let is_dynamic = |region: &RegionId| self.survey.partition.regions[region.index()].others;
        own.writes.iter().any(is_mask)
            || own.vars().any(|var| is_monitor(&var))
            || own.unsupported && !handlers.reads.is_empty()
            || ends_lifetime && self.see_lifetimes[context]
            || matches!(op, Op::Alloc { kind: AllocKind::Heap, .. })
                && self.see_allocations[context]
            || handlers.frees && own.loads.iter().chain(&own.stores).any(is_dynamic)
    }
}

/// The declared object that the load or store on an edge names.
fn named_object(module: &Module, at: usize) -> Option<ObjectId> {
    let (Op::Load { addr, .. } | Op::Store { addr, .. }) = module.graph.edges[at].op else {
        return None;
    };
    Some(module.exprs.as_address(crate::devices::root(module, addr))?.0)
}

/// Whether `writer` writes something that `other` accesses. An unsupported construct may write all.
fn overwrites(writer: &Effects, other: &Effects) -> bool {
    let accesses = || other.vars().next().is_some() || !other.regions().is_empty();
    writer.unsupported && accesses()
        || !writer.writes.is_disjoint(&other.reads)
        || !writer.writes.is_disjoint(&other.writes)
        || !writer.stores.is_disjoint(&other.loads)
        || !writer.stores.is_disjoint(&other.stores)
}

/// The width in bits of the pieces that the load or store on the edge `at` accesses with one
/// instruction each. The width is below a word if the access may be misaligned and the target
/// divides such accesses.
fn access_bits(module: &Module, at: usize, interrupts: &Interrupts) -> u32 {
    let (widest, op) = (atomic_bits(module), &module.graph.edges[at].op);
    let (&Op::Load { addr, .. } | &Op::Store { addr, .. }) = op else { return widest };
    if !module.machine.divides_misaligned_accesses() {
        return widest;
    }
    let base = |&address: &ExprId| match module.exprs.get(address).kind {
        cfa::ExprKind::Pointer(cfa::PointerExpr::Offset { base, .. }) => Some(base),
        _ => None,
    };
    let packed =
        std::iter::successors(Some(addr), base).find_map(|it| interrupts.packed.get(&it).copied());
    // The compiler knows the alignment of a declared object.
    let alignment = match module.exprs.as_address(addr) {
        Some((object, offset)) => module.objects[object.index()].align | offset as u64,
        None => packed.unwrap_or(0) | crate::devices::displacement(module, addr) as u64,
    };
    8 << (alignment | u64::from(widest / 8)).trailing_zeros()
}

/// Splits the load or store on the edge `at` into words of `width` bits, with calls of the
/// `dispatcher` between them. While the handlers are masked, the access stays one step.
///
/// Each step accesses the whole object and takes or changes one word of it, so the regions are
/// those of the program. If no handler writes the same memory (`is_sole_writer`), the last step of
/// a store leaves the whole value, so that a pointer keeps its object.
fn split(
    module: &mut Module,
    at: usize,
    dispatcher: &Dispatcher,
    width: u32,
    is_sole_writer: bool,
) {
    let cfa::Edge { op, dst, .. } = module.graph.edges[at].clone();
    let (addr, ty) = match op {
        Op::Load { var, addr, .. } => (addr, module.vars[var.index()].ty),
        Op::Store { addr, value, .. } => (addr, module.exprs.ty(value)),
        _ => return,
    };
    if ty.bits <= width {
        return;
    }
    Builder::before(module, at, |code| {
        let atomic = code.fresh();
        code.branch(dispatcher.is_active, atomic);
        // An execution without an interrupt here need not take a pointer apart.
        let is_divided = code.choice(External::IsDivided);
        let is_divided = code.hidden(is_divided);
        code.branch(is_divided, atomic);
        let (region, words) = (RegionId::SHARED, words(code, ty, width));
        match op {
            Op::Load { var, .. } => {
                let mut value = code.load(addr, ty, region);
                // The words that are not yet read.
                let mut rest = code.module.exprs.constant(ty, -1);
                for &word in &words[..words.len() - 1] {
                    dispatcher.emit(code);
                    rest = code.module.exprs.binary(BinOp::BitXor, rest, word);
                    let current = code.load(addr, ty, region);
                    value = merge(code, [value, current], rest, false);
                }
                code.emit(Op::Assign { var, value });
            }
            Op::Store { value, .. } => {
                for (index, &word) in words.iter().enumerate() {
                    if index > 0 {
                        dispatcher.emit(code);
                    }
                    let mut value = value;
                    if !is_sole_writer || index + 1 < words.len() {
                        let current = code.load(addr, ty, region);
                        value = merge(code, [current, value], word, is_sole_writer);
                    }
                    code.emit(Op::Store { addr, value, region });
                }
            }
            _ => unreachable!("only accesses are split"),
        }
        code.flow_to(dst);
        code.current = atomic;
    });
}

/// The bit masks that select the `width`-bit words of a value of type `ty`, in the order in which
/// the words are accessed. An input decides whether the low or the high word comes first.
fn words(code: &mut Builder<'_>, ty: IntTy, width: u32) -> Vec<ExprId> {
    let (descends, exprs) = (code.choice(External::HighPartFirst), &mut code.module.exprs);
    let shifts = (0..ty.bits).step_by(width as usize);
    let masks = Vec::from_iter(shifts.map(|shift| exprs.constant(ty, ((1 << width) - 1) << shift)));
    let pairs = masks.iter().zip(masks.iter().rev());
    pairs.map(|(&low, &high)| exprs.ite(descends, high, low)).collect()
}

/// `old` with the bits of `mask` taken from `new`. If the result equals `old` or `new`, that
/// operand itself is chosen, so that a pointer keeps its object. The comparison would make an
/// execution depend on addresses, so it is omitted for a value that `is_transient`.
fn merge(
    code: &mut Builder<'_>,
    [old, new]: [ExprId; 2],
    mask: ExprId,
    is_transient: bool,
) -> ExprId {
    let var = code.temporary(code.module.exprs.ty(old));
    let exprs = &mut code.module.exprs;
    let others = exprs.unary(UnOp::BitNot, mask);
    let [kept, taken] =
        [(old, others), (new, mask)].map(|(a, b)| exprs.binary(BinOp::BitAnd, a, b));
    let mixture = exprs.binary(BinOp::BitOr, kept, taken);
    let mut cases = vec![(exprs.cmp(CmpOp::Eq, old, new), new)];
    if !is_transient {
        cases.extend([new, old].map(|it| (exprs.cmp(CmpOp::Eq, mixture, it), it)));
    }
    let end = code.fresh();
    for (cond, value) in cases {
        let (cond, otherwise) = (code.hidden(cond), code.fresh());
        code.branch(cond, otherwise);
        code.emit(Op::Assign { var, value });
        code.flow_to(end);
        code.current = otherwise;
    }
    code.emit(Op::Assign { var, value: mixture });
    code.flow_to(end);
    code.module.read(var)
}

/// Makes it unsupported that a handler clears the mask which the processor has set for it.
fn refuse_nesting(module: &mut Module, mask: VarId, is_in_handler: impl Fn(FuncId) -> bool) {
    for at in 0..module.graph.edges.len() {
        if module.graph.edges[at].op.written() == Some(mask) && is_in_handler(module.func_of(at)) {
            Builder::after(module, at, |code| {
                let is_set = code.module.read(mask);
                let is_clear = code.module.exprs.not(is_set);
                let what = "interrupt handler that may unmask interrupts by restoring a register";
                code.when(is_clear, |code| code.refuse(what));
            });
        }
    }
}
