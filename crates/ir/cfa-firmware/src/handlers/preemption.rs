// SPDX-License-Identifier: Apache-2.0
//! The points at which handlers run: after each step that conflicts with one of them.
//!
//! An access that is wider than the processor's word is a sequence of such steps.

use std::collections::BTreeSet;

use cfa::firmware::External;
use cfa::{
    Architecture, BinOp, Builder, CmpOp, ExprId, FuncId, IntTy, Module, Op, Options, RegionId,
    UnOp, VarId,
};
use cfa_analysis::CallGraph;
use cfa_analysis::memory::NeedsExternalsInMemory;
use rustc_hash::FxHashSet;

use super::conflicts::{Conflicts, Steps};
use super::contexts::Dispatcher;
use super::jumps::Survivors;
use super::masks::Masks;
use super::nesting::{self, INNER};
use super::paths::{ExcludedCases, Paths};
use super::pointers::Pointers;
use super::{Interrupts, Preemption};
use crate::devices::accesses::Redirected;
use crate::host::select;
use crate::{Annotations, Host};

/// The width of the widest access that takes one instruction.
pub(crate) fn atomic_bits(module: &Module) -> u32 {
    match module.machine.architecture {
        Architecture::Avr => 8,
        _ => module.machine.pointer_bits,
    }
}

/// Inserts the calls of the dispatchers. Returns whether a `longjmp` may leave a signal handler.
pub(crate) fn insert(
    module: &mut Module,
    annotations: &Annotations,
    host: &mut dyn Host,
    preemption @ Preemption { masks, contexts, nesting, is_left_by_jump }: &Preemption,
    redirected: &Redirected,
    options: &Options,
) -> Result<bool, NeedsExternalsInMemory> {
    let survey = host.survey(module)?;
    let software = host.software();
    let pointers = Pointers::new(&survey, &software);
    let excluded = ExcludedCases::new(&survey, &pointers, &annotations.interrupts);
    excluded.cut_off(module);
    let paths = Paths::new(&survey.module, &excluded);
    let steps = Steps::new(&survey, &pointers, &software, redirected);
    let conflicts = Conflicts::new(steps, &paths, preemption, options);
    let jumps = software.jumps.as_ref();
    let jumps =
        jumps.filter(|it| *is_left_by_jump && conflicts.is_written_by_handlers(it.in_progress));
    let edges = paths.edges(module.main);
    let mut points =
        FxHashSet::from_iter(edges.iter().copied().filter(|&at| conflicts.has_conflict(at)));
    if let Some(nesting) = nesting {
        nesting.remove_anchor(module);
        if annotations.interrupts.handlers.is_empty()
            && jumps.is_none()
            && nesting::is_serialisable(&survey, contexts, |at| points.contains(&at))
        {
            points.retain(|&at| contexts[0].functions.contains(&survey.module.func_of(at)));
        }
    }
    // What was checked at the call of a function may no longer hold after a conflict.
    for &at in &points {
        host.prechecked().remove(&survey.module.func_of(at));
    }
    if let Some(jumps) = jumps {
        let survivors = Survivors::new(&survey, jumps);
        points.extend(edges.into_iter().filter(|&at| {
            conflicts.context_after(at).is_some_and(|context| context <= INNER)
                && survivors.include(at, &conflicts.steps.footprint(at).effects)
        }));
        points.retain(|at| !jumps.numbering.contains(at));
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
    let raising = raising_functions(module, &annotations.interrupts, masks);
    for (at, surveyed) in select(&survey, module, host, |at| points.contains(&at), is_unmasked) {
        let func = module.func_of(at);
        let own = conflicts.steps.footprint(surveyed);
        let is_for_all =
            annotations.interrupts.signals.is_some() || conflicts.concerns_all(surveyed, &own);
        let mut dispatcher = dispatcher_in(func)
            .for_handlers(module, |it| is_for_all || conflicts.concerns(it, &own));
        let mut tested = masks.global.clone();
        if has_only_signals {
            tested.retain(|&mask| {
                if Some(mask) == masks.jump {
                    may_unwind(module, at)
                } else {
                    module.is_model(func)
                }
            });
        }
        if raising.contains(&func) && conflicts.context_of[&func] == 0 {
            tested.extend(masks.of_signals);
        }
        if tested != masks.global {
            dispatcher = dispatcher.testing(module, &tested);
        }
        Builder::after(module, at, |code| dispatcher.emit(code));
        if !module.is_model(func) {
            let width = access_bits(module, at, &annotations.interrupts);
            split(module, at, &dispatcher, width, conflicts.is_sole_writer(surveyed, &own));
        }
    }
    if let Some(mask) = masks.set_in_handlers(module).filter(|_| nesting.is_none()) {
        let is_in_handler = |func| contexts[1..].iter().any(|it| it.functions.contains(&func));
        refuse_nesting(module, mask, is_in_handler);
    }
    Ok(jumps.is_some())
}

/// The functions that may run while the mask of signals is set, as they do when `raise` runs a handler.
/// None if that mask may be out of date after a jump, or belong to another thread.
fn raising_functions(module: &Module, interrupts: &Interrupts, masks: &Masks) -> BTreeSet<FuncId> {
    if masks.jump.is_some() || !interrupts.handlers.is_empty() || module.has_threads() {
        return BTreeSet::new();
    }
    let sets_mask = |edge: &&cfa::Edge| {
        matches!(edge.op, Op::Assign { var, value }
            if Some(var) == masks.of_signals && module.exprs.as_truth(value) == Some(true))
    };
    let setters = module.graph.edges.iter().filter(sets_mask).map(|it| module.graph.func(it.src));
    CallGraph::of_module(module).reachable(setters)
}

/// Whether a `longjmp` may be in progress after the edge `at`.
fn may_unwind(module: &Module, at: usize) -> bool {
    match module.graph.edges[at].op {
        Op::Load { .. } | Op::Store { .. } => false,
        Op::Assign { var, .. } => module.vars[var.index()].temporary,
        _ => true,
    }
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
