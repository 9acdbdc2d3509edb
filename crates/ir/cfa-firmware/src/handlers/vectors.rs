// SPDX-License-Identifier: Apache-2.0
//! The handlers in vector tables, and the code that the hardware may run in other ways.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Firmware, Handler, Irq, Origin};
use cfa::{Architecture, Edge, FuncId, HavocOrigin, Module, NodeId, Op, Role, Scope, Sites, Span};
use cfa_analysis::{CallGraph, OpEffect};
use itertools::Itertools;

use super::Interrupts;
use crate::{Software, refuse};

/// The most interrupts of one function that are told apart.
const MAX_VECTORS_OF_FUNCTION: usize = 4;

/// Removes duplicates from `handlers`, so that one entry remains for each interrupt of a function.
/// Adds an unsupported edge for handlers that cannot be run, such as those with parameters or those
/// that exist only in machine code.
pub(crate) fn validate(
    module: &mut Module,
    handlers: &mut Vec<(FuncId, Handler)>,
    firmware: &Firmware,
) {
    let is_missing = |it: &&Handler| {
        it.origin == Origin::Linked && handlers.iter().all(|(_, own)| own.name != it.name)
    };
    let span = module.funcs[module.main.index()].span;
    if let Some(file) = &firmware.unread_assembly {
        refuse(module, &format!("the handlers in {file}, which cannot be assembled"), span);
    }
    if let Some(Handler { name, .. }) = firmware.vectors.iter().find(is_missing) {
        refuse(
            module,
            &format!("the handler '{name}' in the vector table, which no C file defines"),
            span,
        );
    }
    let all = std::mem::take(handlers).into_iter().sorted_by_key(|(func, _)| *func);
    for (func, handler) in all.unique_by(|(func, it)| {
        (*func, it.irq, it.enable.map(|it| (it.address, it.number)), it.is_unmaskable)
    }) {
        let cfa::Function { name, span, params, .. } = module.funcs[func.index()].clone();
        if params.is_empty() {
            handlers.push((func, handler));
        } else {
            refuse(module, &format!("the interrupt handler '{name}', which has parameters"), span);
        }
    }
}

/// Handles a vector table that begins with a symbol of the linker, as in `{&_estack, reset}`. If
/// the symbol's address is not known, the first word gets an unmodelled value, and the initialiser
/// is no longer an unsupported construct that may change everything.
pub(crate) fn leave_stack_pointer_open(
    module: &mut Module,
    interrupts: &Interrupts,
    software: &Software,
) {
    let tables = BTreeSet::from_iter(software.objects_in_sections.iter().chain(&interrupts.tables));
    for at in module.startup_edges() {
        let Edge { op: Op::Unsupported { construct }, dst, .. } = &module.graph.edges[at] else {
            continue;
        };
        let next = module.graph.edges.get(at + 1).filter(|next| next.src == *dst);
        if let Some(&Op::Store { addr, value, .. }) = next.map(|next| &next.op)
            && let Some((table, 0)) = module.exprs.as_address(addr)
            && let Some(var) = module.exprs.converted_var(value)
            && tables.contains(&table)
            && !construct.may_interfere()
        {
            let what = format!("address of {construct}").into();
            module.graph.edges[at].op = Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } };
        }
    }
}

/// The reset handler of a Cortex-M, if it is in a vector table. Adds the other functions in such tables to the handlers.
pub(crate) fn read_tables(
    module: &Module,
    interrupts: &mut Interrupts,
    software: &Software,
) -> Option<FuncId> {
    if module.machine.architecture != Architecture::Arm || interrupts.tables.is_empty() {
        return None;
    }
    let mut tables = BTreeMap::<_, BTreeMap<i16, FuncId>>::new();
    for at in module.startup_edges() {
        if let Op::Store { addr, value, .. } = module.graph.edges[at].op
            && let Some((table, offset)) = module.exprs.as_address(addr)
            && interrupts.tables.contains(&table)
            && let Some(&func) = object_in(module, value).and_then(|it| software.functions.get(&it))
        {
            tables.entry(table).or_default().insert((offset / 4) as i16, func);
        }
    }
    let graph = CallGraph::of_module(module);
    let starts = |func: &&FuncId| graph.reachable([**func]).contains(&module.main);
    let (mut reset, mut numbers) = (None, BTreeMap::<FuncId, Vec<Option<Irq>>>::new());
    for table in tables.values() {
        // A whole table begins with the stack pointer and the reset handler.
        let own = table.get(&1).filter(starts).filter(|_| !table.contains_key(&0)).copied();
        reset = reset.or(own);
        let first = own.or_else(|| table.values().find(starts).copied());
        for (&index, &func) in table.iter().filter(|(_, func)| Some(**func) != first) {
            numbers.entry(func).or_default().push(own.map(|_| Irq::of_vector(index)));
        }
    }
    for (func, numbers) in numbers {
        let function = &module.funcs[func.index()];
        if func == module.main || function.body.is_none() || !function.params.is_empty() {
            continue;
        }
        let name = String::from(&*function.name);
        let handlers = numbers.iter().filter_map(|irq| match irq {
            Some(irq) => Handler::of_vector(name.clone(), *irq, Origin::Found),
            None => {
                Some(Handler { name: name.clone(), origin: Origin::Found, ..Handler::default() })
            }
        });
        let handlers = Vec::from_iter(handlers);
        interrupts.vectors.retain(|&it| it != func);
        interrupts.installable.retain(|&it| it != func);
        match interrupts.handlers.iter_mut().find(|(known, _)| *known == func) {
            Some((_, known)) if handlers.len() == 1 && !known.is_unmaskable => {
                known.irq = known.irq.or(handlers[0].irq)
            }
            Some((_, known)) if matches!(known.origin, Origin::Declared | Origin::Linked) => {}
            _ => {
                interrupts.handlers.retain(|(known, _)| *known != func);
                interrupts.handlers.extend(handlers.into_iter().map(|it| (func, it)));
            }
        }
    }
    reset
}

/// Removes from the handlers each function that was taken for one only because assembly refers to
/// it, and that reaches the entry function. Such a function is a reset handler, and is moved to
/// `vectors`.
pub(crate) fn separate_reset(module: &Module, interrupts: &mut Interrupts) {
    let is_guess = |it: &Handler| it.origin == Origin::Named;
    if !interrupts.handlers.iter().any(|(_, handler)| is_guess(handler)) {
        return;
    }
    let graph = CallGraph::of_module(module);
    let starts = |(func, handler): &mut (FuncId, Handler)| {
        is_guess(handler) && graph.reachable([*func]).contains(&module.main)
    };
    interrupts.vectors.extend(interrupts.handlers.extract_if(.., starts).map(|(func, _)| func));
}

/// Forgets the interrupt numbers of the handlers that the program may put into other vectors: all
/// handlers if it writes to a vector table, and otherwise the handlers whose addresses it stores or
/// passes on.
pub(crate) fn forget_movable_numbers(
    module: &Module,
    interrupts: &mut Interrupts,
    software: &Software,
) {
    if interrupts.handlers.iter().all(|(_, it)| it.irq.is_none() || it.origin == Origin::Declared) {
        return;
    }
    let (startup, mut values, mut writes_table) = (module.startup_edges(), Vec::new(), false);
    let is_in_table = |address| {
        let object = module.exprs.as_address(crate::devices::root(module, address));
        object.is_some_and(|(object, _)| interrupts.tables.contains(&object))
    };
    for (at, edge) in module.graph.edges.iter().enumerate() {
        match edge.op {
            Op::Store { addr, .. } if is_in_table(addr) => {
                writes_table |= startup.binary_search(&at).is_err()
            }
            Op::Store { value, .. } | Op::Assign { value, .. } => values.push(value),
            Op::Call { ref args, .. } => values.extend(args),
            _ => {}
        }
    }
    let objects = values.into_iter().filter_map(|value| object_in(module, value));
    let moved = BTreeSet::from_iter(objects.filter_map(|it| software.functions.get(&it)));
    for (func, handler) in &mut interrupts.handlers {
        if handler.origin != Origin::Declared && (writes_table || moved.contains(func)) {
            handler.irq = None;
        }
    }
}

/// Merges the entries of each function that serves more than `MAX_VECTORS_OF_FUNCTION` interrupts
/// into one entry without an interrupt number or enable bit; maskable and unmaskable entries stay
/// apart. Returns whether there is such a function.
pub(crate) fn merge_shared(handlers: &mut Vec<(FuncId, Handler)>) -> bool {
    let counts = handlers.iter().counts_by(|(func, _)| *func);
    let is_shared = |func: &FuncId| counts[func] > MAX_VECTORS_OF_FUNCTION;
    let all = std::mem::take(handlers).into_iter().enumerate();
    let kept = all
        .unique_by(|(at, (func, it))| (*func, it.is_unmaskable, (!is_shared(func)).then_some(*at)));
    for (_, (func, mut handler)) in kept {
        if is_shared(&func) {
            (handler.irq, handler.enable) = (None, None);
        }
        handlers.push((func, handler));
    }
    counts.keys().any(is_shared)
}

/// An object whose address occurs anywhere in the expression `value`, for example under a cast to
/// an integer. Of several, the one with the lowest ID.
pub(crate) fn object_in(module: &Module, value: cfa::ExprId) -> Option<cfa::ObjectId> {
    let parts = cfa::reachable([value], |id| module.exprs.operands(id));
    parts.into_iter().filter_map(|id| Some(module.exprs.as_address(id)?.0)).min()
}

/// Code that the hardware may run and that is not analysed.
pub(crate) struct UnknownCode {
    /// A noun phrase for the first function that is not analysed, with advice for the user.
    pub(crate) description: String,
    /// The location of the first function that is not analysed.
    pub(crate) span: Span,
    /// The functions that may be handlers.
    pub(crate) handlers: Vec<FuncId>,
}

/// Finds code that the hardware may run and that is not analysed, in vector tables and among the
/// functions whose address is taken.
pub(crate) fn unknown_code(
    module: &Module,
    interrupts: &Interrupts,
    sites: &Sites,
) -> Option<UnknownCode> {
    if interrupts.vectors.is_empty() && interrupts.installable.is_empty() {
        return None;
    }
    let graph = CallGraph::of_module(module);
    let handlers = Vec::from_iter(interrupts.handlers.iter().map(|(handler, _)| *handler));
    let called = graph.reachable(handlers.iter().copied().chain([module.main]));
    let uncalled = interrupts.installable.iter().filter(|func| !called.contains(func));
    let mut candidates =
        Vec::from_iter(interrupts.vectors.iter().chain(uncalled).copied().unique());
    candidates.retain(|func| !handlers.contains(func) && *func != module.main);

    let mut problem = None;
    // The first function that leads to the entry function is the reset handler.
    let starts = |func: &FuncId| graph.reachable([*func]).contains(&module.main);
    let is_entry = interrupts.vectors.contains(&module.main);
    if let Some(position) = candidates.iter().position(starts).filter(|_| !is_entry) {
        let reset = candidates.remove(position);
        let cfa::Function { name, span, .. } = &module.funcs[reset.index()];
        let before = graph.reachable_through([reset], |func| func != module.main);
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

/// The name of a global that one of the functions assigns to.
fn written_global<'m>(module: &'m Module, functions: &BTreeSet<FuncId>) -> Option<&'m str> {
    let mut edges = module.graph.edges.iter();
    edges.find_map(|edge| {
        if !functions.contains(&module.graph.func(edge.src)) {
            return None;
        }
        let effect = OpEffect::of(&edge.op);
        if let Some(store) = effect.store {
            let (object, _) =
                module.exprs.as_address(crate::devices::root(module, store.address))?;
            let object = &module.objects[object.index()];
            return (object.scope == Scope::Global).then_some(&*object.name);
        }
        let var = &module.vars[effect.assigned?.index()];
        let is_named = !var.temporary && matches!(var.role, Role::Ordinary | Role::Library);
        (var.scope == Scope::Global && is_named).then_some(&*var.name)
    })
}

/// Whether some function calls `func`.
pub(crate) fn is_called(module: &Module, func: FuncId) -> bool {
    module
        .graph
        .edges
        .iter()
        .any(|edge| matches!(edge.op, Op::Call { callee, .. } if callee == func))
}

/// Whether a function may have an effect or a check.
pub(crate) fn acts(module: &Module, sites: &Sites, func: FuncId) -> bool {
    let is_own = |node: NodeId| module.graph.func(node) == func;
    let has_effect =
        |edge: &Edge| is_own(edge.src) && !matches!(edge.op, Op::Skip | Op::Assume { .. });
    module.graph.edges.iter().any(has_effect)
        || sites.calls.iter().any(|&(_, node, _)| is_own(node))
}
