// SPDX-License-Identifier: Apache-2.0
//! Finds the programs that rely on more of the hardware than is modelled, so that they get no wrong
//! verdict: handlers in a vector table, priorities that the program sets, and SysTick's enable bit.

use std::ops::RangeInclusive;

use cfa::{Architecture, Construct, ExprId, FuncId, HavocOrigin, IntTy, Module, Op, Scope};
use itertools::Itertools;

use super::{Interrupts, contexts};
use crate::builder::Builder;

/// The priority registers of a Cortex-M: those of the NVIC, and those of the system handlers.
const PRIORITIES: [RangeInclusive<i128>; 2] =
    [0xe000_e400..=0xe000_e5ef, 0xe000_ed18..=0xe000_ed23];
/// SysTick's control register.
const SYST_CSR: i128 = 0xe000_e010;

/// A function in a vector table that is no known handler, and that may have an effect or a check.
/// One that calls the entry function is the reset handler.
pub(super) fn unknown_handler(module: &Module, interrupts: &Interrupts) -> Option<FuncId> {
    if interrupts.vectors.is_empty() {
        return None;
    }
    let graph = contexts::call_graph(module);
    let acts = |func: FuncId| {
        let mut edges = module.graph.edges.iter();
        edges.any(|edge| {
            module.graph.func(edge.src) == func && !matches!(edge.op, Op::Skip | Op::Assume { .. })
        })
    };
    interrupts.vectors.iter().copied().find(|&func| {
        interrupts.handlers.iter().all(|(handler, _)| *handler != func)
            && !graph.reachable([func]).contains(&module.main)
            && acts(func)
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
        let is_outside = code.module.exprs.outside(address, *registers.start(), *registers.end());
        let is_inside = code.module.exprs.not(is_outside);
        let is_inside = code.hidden(is_inside);
        code.when(is_inside, |code| {
            refuse(
                code,
                "a change of interrupt priorities; state them by --interrupt NAME,priority=N",
            );
        });
    }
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
    let mut stores = module.reachable_edges();
    stores.retain(|&at| {
        matches!(module.graph.edges[at].op, Op::Store { addr, .. } if module.exprs.as_const(addr) == Some(SYST_CSR))
    });
    let mut handlers = interrupts.handlers.clone();
    handlers.retain(|(_, handler)| handler.irq.is_none() && !handler.is_unmaskable);
    if stores.is_empty() || handlers.is_empty() {
        return;
    }
    let var = module.ghost("(SysTick is off)", IntTy::INT, Scope::Global);
    let [off, on] =
        [1, 0].map(|value| Op::Assign { var, value: module.exprs.constant(IntTy::INT, value) });
    Builder::at_startup(module, vec![off]);
    for at in stores {
        Builder::before(module, at, |code| code.emit(on.clone()));
    }
    let leaving = module.graph.leaving();
    for (func, _) in handlers {
        let cfa::Function { body: Some(body), span, .. } = module.funcs[func.index()] else {
            continue;
        };
        Builder::at_node(module, body.entry, leaving.of(body.entry.index()), span, |code| {
            let is_off = code.module.read(var);
            code.when(is_off, |code| {
                let what = "whether a handler runs before SysTick is started".into();
                let runs = code.havoc(HavocOrigin::Unmodelled { what }, IntTy::INT);
                let stop = code.fresh();
                code.branch(runs, stop);
            });
        });
    }
}
