// SPDX-License-Identifier: Apache-2.0
//! Finds the programs that rely on more of the hardware than is modelled, so that they get no wrong
//! verdict: handlers in a vector table, priorities that the program sets, and interrupts without handlers.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use cfa::firmware::{Firmware, Handler};
use cfa::{
    Architecture, Construct, Edge, ExprId, FuncId, HavocOrigin, IntTy, Module, NodeId, Op, Role,
    Scope, Span, VarId,
};
use cfa_analysis::CallGraph;
use cfa_devices::register_stores;
use itertools::Itertools;

use super::{Interrupts, contexts, devices};
use crate::Sites;
use crate::builder::Builder;

/// The priority registers of a Cortex-M: those of the NVIC, and those of the system handlers.
const PRIORITIES: [RangeInclusive<i128>; 2] =
    [0xe000_e400..=0xe000_e5ef, 0xe000_ed18..=0xe000_ed23];
/// The registers of the NVIC that enable interrupts.
const SET_ENABLE: RangeInclusive<i128> = 0xe000_e100..=0xe000_e13f;
/// SysTick's control register.
const SYST_CSR: i128 = 0xe000_e010;
/// Its bit that enables the interrupt.
const TICKINT: i128 = 2;

/// Code that the hardware may run and that is not analysed.
pub(super) struct UnknownCode {
    /// A noun phrase for the first such function, with what to do.
    pub(super) description: String,
    /// The place of that function.
    pub(super) span: Span,
    /// The functions that may be handlers.
    pub(super) handlers: Vec<FuncId>,
}

/// Finds such code in vector tables, and among the functions whose address is taken.
pub(super) fn unknown_code(
    module: &Module,
    interrupts: &Interrupts,
    sites: &Sites,
) -> Option<UnknownCode> {
    if interrupts.vectors.is_empty() && interrupts.installable.is_empty() {
        return None;
    }
    let graph = contexts::call_graph(module);
    let handlers = Vec::from_iter(interrupts.handlers.iter().map(|(handler, _)| *handler));
    let called = graph.reachable(handlers.iter().copied().chain([module.main]));
    let uncalled = interrupts.installable.iter().filter(|func| !called.contains(func));
    let mut candidates =
        Vec::from_iter(interrupts.vectors.iter().chain(uncalled).copied().unique());
    candidates.retain(|func| !handlers.contains(func) && *func != module.main);

    let mut problem = None;
    // The first function that leads to the entry function is the reset handler.
    let starts = |func: &FuncId| graph.reachable([*func]).contains(&module.main);
    if let Some(position) = candidates.iter().position(starts) {
        let reset = candidates.remove(position);
        let cfa::Function { name, span, .. } = &module.funcs[reset.index()];
        let before = callees_before_entry(module, &graph, reset);
        if let Some(global) = written_global(module, &before) {
            let what = format!(
                "'{name}', which may set '{global}' before the entry function; use --function {name}"
            );
            problem = Some((what, *span));
        }
        candidates.retain(|func| interrupts.vectors.contains(func) || !before.contains(func));
    }
    candidates.retain(|&func| acts(module, sites, func));
    if let Some(handler) = candidates.first() {
        let cfa::Function { name, span, .. } = &module.funcs[handler.index()];
        let what = format!("'{name}', which may be installed as a handler; add --interrupt {name}");
        problem = Some((what, *span));
    }
    let (description, span) = problem?;
    Some(UnknownCode { description, span, handlers: candidates })
}

/// A function and all that it may call other than through the entry function.
fn callees_before_entry(module: &Module, graph: &CallGraph, func: FuncId) -> BTreeSet<FuncId> {
    let (mut found, mut todo) = (BTreeSet::new(), vec![func]);
    while let Some(func) = todo.pop() {
        if func != module.main && found.insert(func) {
            todo.extend(graph.callees(func));
        }
    }
    found
}

/// The name of a global that one of the functions assigns to.
fn written_global<'m>(module: &'m Module, functions: &BTreeSet<FuncId>) -> Option<&'m str> {
    let mut edges = module.graph.edges.iter();
    edges.find_map(|edge| {
        if !functions.contains(&module.graph.func(edge.src)) {
            return None;
        }
        if let Op::Store { addr, .. } = edge.op {
            let (object, _) = module.exprs.as_address(devices::root(module, addr))?;
            let object = &module.objects[object.index()];
            return (object.scope == Scope::Global).then_some(&*object.name);
        }
        let var = &module.vars[edge.op.written()?.index()];
        let is_named = !var.temporary && matches!(var.role, Role::Ordinary | Role::Library);
        (var.scope == Scope::Global && is_named).then_some(&*var.name)
    })
}

/// Whether a function may have an effect or a check.
fn acts(module: &Module, sites: &Sites, func: FuncId) -> bool {
    let is_own = |node: NodeId| module.graph.func(node) == func;
    let has_effect =
        |edge: &Edge| is_own(edge.src) && !matches!(edge.op, Op::Skip | Op::Assume { .. });
    module.graph.edges.iter().any(has_effect)
        || sites.calls.iter().any(|&(_, node, _)| is_own(node))
}

/// A function that an option says masks all of several handlers, and that writes BASEPRI or a device.
pub(super) fn partial_mask(
    module: &Module,
    interrupts: &Interrupts,
    firmware: &Firmware,
) -> Option<FuncId> {
    if interrupts.handlers.len() < 2 {
        return None;
    }
    let graph = contexts::call_graph(module);
    let is_selective = |edge: &&Edge| match edge.op {
        Op::Store { addr, .. } => module.exprs.as_const(addr).is_some(),
        _ => edge.op.written().is_some_and(|var| Some(var) == interrupts.base_priority),
    };
    let edges = module.graph.edges.iter().filter(is_selective);
    let writers = BTreeSet::from_iter(edges.map(|edge| module.graph.func(edge.src)));
    let pairs = firmware.critical_sections.iter().chain(&firmware.mask_functions);
    let names = Vec::from_iter(pairs.map(|pair| &*pair.mask));
    graph.reachable([module.main]).into_iter().find(|&func| {
        names.contains(&&*module.funcs[func.index()].name)
            && !graph.reachable([func]).is_disjoint(&writers)
    })
}

/// Whether two maskable handlers of a Cortex-M are taken not to interrupt each other.
pub(super) fn has_equal_priorities(module: &Module, interrupts: &Interrupts) -> bool {
    let handlers = interrupts.handlers.iter().map(|(_, handler)| handler);
    let maskable = handlers.filter(|handler| !handler.is_unmaskable);
    module.machine.architecture == Architecture::Arm
        && !maskable.map(|handler| handler.priority).all_unique()
}

/// Makes a store to a device unsupported if it sets a priority.
pub(super) fn refuse_priority(code: &mut Builder<'_>, address: ExprId) {
    for registers in PRIORITIES {
        let what = "a change of interrupt priorities; state them by --interrupt NAME,priority=N";
        refuse_registers(code, address, registers, what);
    }
}

fn refuse_registers(
    code: &mut Builder<'_>,
    address: ExprId,
    registers: RangeInclusive<i128>,
    what: &str,
) {
    let is_outside = code.module.exprs.outside(address, *registers.start(), *registers.end());
    let is_inside = code.module.exprs.not(is_outside);
    if code.module.exprs.as_const(is_inside) != Some(0) {
        let is_inside = code.hidden(is_inside);
        code.when(is_inside, |code| refuse(code, what));
    }
}

/// Makes a store to a device unsupported if it enables an interrupt of a Cortex-M.
pub(super) fn refuse_interrupts(code: &mut Builder<'_>, address: ExprId, value: ExprId) {
    if code.module.machine.architecture != Architecture::Arm {
        return;
    }
    let what = "an interrupt that is enabled without a handler; name it with --interrupt";
    refuse_registers(code, address, SET_ENABLE, what);
    let exprs = &mut code.module.exprs;
    if exprs.as_const(address) != Some(SYST_CSR) {
        return;
    }
    let bit = exprs.constant(exprs.ty(value), TICKINT);
    let is_enabled = exprs.binary(cfa::BinOp::BitAnd, value, bit);
    let is_enabled = code.hidden(is_enabled);
    code.when(is_enabled, |code| {
        refuse(code, "SysTick's interrupt without a handler; name it with --interrupt");
    });
}

/// Emits an unsupported edge on which all later checks and those of the handlers depend.
pub(super) fn refuse(code: &mut Builder<'_>, what: &str) {
    code.emit(Op::Unsupported { construct: Construct::Interfering(Box::new(what.into())) });
}

/// In a program that configures SysTick, any maskable handler without a number may be that of
/// SysTick. Rejects the counterexamples in which one runs before that configuration.
pub(super) fn wait_for_systick(module: &mut Module, interrupts: &Interrupts) {
    if module.machine.architecture != Architecture::Arm {
        return;
    }
    let mut stores = register_stores(module);
    stores.retain(|store| store.address == SYST_CSR);
    let mut handlers = interrupts.handlers.clone();
    handlers.retain(|(_, handler)| handler.irq.is_none() && !handler.is_unmaskable);
    if stores.is_empty() || handlers.is_empty() {
        return;
    }
    let var = module.ghost("(SysTick is off)", IntTy::INT, Scope::Global);
    let [off, on] =
        [1, 0].map(|value| Op::Assign { var, value: module.exprs.constant(IntTy::INT, value) });
    Builder::at_startup(module, vec![off]);
    for store in stores {
        Builder::before(module, store.edge, |code| code.emit(on.clone()));
    }
    doubt_runs(module, &handlers, var, "whether a handler runs before SysTick is started");
}

/// On AVR, any bit of a register may be the one that enables a handler. Rejects the counterexamples in
/// which one runs while the last store to some register has cleared bits.
pub(super) fn follow_enable_bits(module: &mut Module, interrupts: &Interrupts) {
    if module.machine.architecture != Architecture::Avr {
        return;
    }
    let stores = register_stores(module);
    let clearing = stores.iter().filter(|store| store.clears_bits);
    for address in clearing.map(|store| store.address).unique() {
        let var =
            module.ghost(&format!("(bits cleared at {address:#x})"), IntTy::INT, Scope::Global);
        let value = module.exprs.constant(IntTy::INT, 0);
        Builder::at_startup(module, vec![Op::Assign { var, value }]);
        for store in stores.iter().filter(|store| store.address == address) {
            let value = module.exprs.constant(IntTy::INT, store.clears_bits.into());
            Builder::before(module, store.edge, |code| code.emit(Op::Assign { var, value }));
        }
        doubt_runs(
            module,
            &interrupts.handlers,
            var,
            "whether a bit of a device disables a handler",
        );
    }
}

/// The priorities of the hardware are not known, so BASEPRI may mask any handler but an NMI. Rejects the
/// counterexamples in which one runs while that is set.
pub(super) fn follow_base_priority(module: &mut Module, interrupts: &Interrupts) {
    let Some(var) = interrupts.base_priority else { return };
    let value = module.exprs.constant(module.vars[var.index()].ty, 0);
    Builder::at_startup(module, vec![Op::Assign { var, value }]);
    let mut handlers = interrupts.handlers.clone();
    handlers.retain(|(_, handler)| !handler.is_unmaskable);
    doubt_runs(module, &handlers, var, "whether BASEPRI masks a handler");
}

/// Lets it depend on an unmodelled value whether some handlers run while a variable is not 0.
fn doubt_runs(module: &mut Module, handlers: &[(FuncId, Handler)], var: VarId, what: &str) {
    let leaving = module.graph.leaving();
    for (func, _) in handlers {
        let cfa::Function { body: Some(body), span, .. } = module.funcs[func.index()] else {
            continue;
        };
        Builder::at_node(module, body.entry, leaving.of(body.entry.index()), span, |code| {
            let is_doubtful = code.module.read(var);
            code.when(is_doubtful, |code| {
                let runs = code.havoc(HavocOrigin::Unmodelled { what: what.into() }, IntTy::INT);
                let stop = code.fresh();
                code.branch(runs, stop);
            });
        });
    }
}
