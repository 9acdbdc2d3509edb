// SPDX-License-Identifier: Apache-2.0
//! Handlers that interrupt each other to any depth: those of signals, and those of AVR and RISC-V that unmask interrupts.
//!
//! They have two contexts. The *outer* one interrupts the program, and is not recursive. The *inner*
//! one interrupts the outer one and itself. So an analysis meets recursion only if it cannot exclude
//! that a signal arrives in a handler.

use std::collections::BTreeSet;

use cfa::{Builder, FuncId, Module, NodeId, ObjectId, Op, Scope, VarId};
use cfa_analysis::CallGraph;
use cfa_analysis::memory::Survey;

use super::contexts::Context;
use super::preemption::atomic_bits;

/// The index of the outer context, which interrupts the program, if handlers may interrupt
/// themselves.
pub(crate) const OUTER: usize = 1;
pub(crate) const INNER: usize = 2;

/// The bookkeeping for the inner context, which has the copies of handlers that interrupt other
/// handlers, until the real calls of its dispatcher are inserted.
pub(crate) struct Nesting {
    /// The edge of a provisional call of the inner context's dispatcher, by which the points-to
    /// analysis finds the dispatcher.
    anchor: usize,
}

impl Nesting {
    pub(crate) fn new(module: &mut Module, contexts: &[Context]) -> Self {
        let dispatcher = contexts[INNER].dispatcher.as_ref().expect("it is reentrant");
        preserve(module, dispatcher.func, &contexts[INNER].returned_parts);
        let entry = module.funcs[module.main.index()].body.expect("it is the entry function").entry;
        let anchor = module.graph.edges.len();
        Builder::at_nodes(module, [(entry, vec![dispatcher.call()])].into());
        Self { anchor }
    }

    pub(crate) fn remove_anchor(&self, module: &mut Module) {
        module.graph.edges[self.anchor].op = Op::Skip;
    }
}

/// Makes `func` save the values of `globals` on entry and restore them when it returns.
fn preserve(module: &mut Module, func: FuncId, globals: &[VarId]) {
    if globals.is_empty() {
        return;
    }
    let (mut resets, mut saves, mut restores) = (Vec::new(), Vec::new(), Vec::new());
    for &global in globals {
        let cfa::Var { ty, float, .. } = module.vars[global.index()];
        let local = module.temporary("saved", ty, Scope::Local(func));
        module.vars[local.index()].float = float;
        let (current, saved) = (module.read(global), module.read(local));
        if module.pointers.contains(&current) {
            module.pointers.insert(saved);
        }
        resets.push(Op::Assign { var: global, value: module.exprs.constant(ty, 0) });
        saves.push(Op::Assign { var: local, value: current });
        restores.push(Op::Assign { var: global, value: saved });
    }
    Builder::at_startup(module, resets);
    let body = module.funcs[func.index()].body.expect("it is a dispatcher");
    Builder::at_nodes(module, [(body.entry, saves)].into());
    let end = module.graph.node(func, false);
    for edge in module.graph.edges.iter_mut().filter(|edge| edge.dst == body.exit) {
        edge.dst = end;
    }
    let span = module.funcs[func.index()].span;
    let mut code = Builder::new(module, end, span);
    restores.into_iter().for_each(|restore| code.emit(restore));
    code.flow_to(body.exit);
}

/// Whether a handler that interrupts another could as well run before or after the other. This
/// holds if the only steps with a conflict are atomic stores with which a handler ends, as in
/// `void stop(int number) { is_stopped = 1; }`.
pub(crate) fn is_serialisable(
    survey: &Survey,
    contexts: &[Context],
    has_conflict: impl Fn(usize) -> bool,
) -> bool {
    let module = &survey.module;
    let (graph, functions) = (CallGraph::of_module(module), &contexts[OUTER].functions);
    let users = BTreeSet::from_iter(functions.iter().filter(|&&func| !module.is_model(func)));
    let called = graph.reachable(users.iter().flat_map(|&&func| graph.callees(func)).copied());
    let leaving = module.graph.leaving();
    let is_final_store = |at: usize| {
        let (edge, func) = (&module.graph.edges[at], module.func_of(at));
        let Op::Store { value, .. } = edge.op else { return false };
        let skip = |node: &NodeId| match *leaving.of(node.index()) {
            [next] if module.graph.edges[next as usize].op == Op::Skip => {
                Some(module.graph.edges[next as usize].dst)
            }
            _ => None,
        };
        // The bound ends the search in an empty loop.
        let mut following = std::iter::successors(Some(edge.dst), skip).take(module.graph.len());
        let exit = module.funcs[func.index()].body.expect("it has edges").exit;
        !called.contains(&func)
            && module.exprs.ty(value).bits <= atomic_bits(module)
            && following.any(|node| node == exit)
    };
    survey.edges_of_copy.iter().all(|&at| {
        let func = module.func_of(at);
        let is_in_handler = users.contains(&func) || called.contains(&func);
        !is_in_handler || !has_conflict(at) || is_final_store(at)
    })
}

/// The local objects of those functions of the `inner` context that are reachable from the entry
/// function. Such a function may interrupt itself.
pub(crate) fn reentered_objects(module: &Module, inner: &Context) -> Vec<ObjectId> {
    let running = CallGraph::of_module(module).reachable([module.main]);
    let is_reentered = |object: &ObjectId| match module.objects[object.index()].scope {
        Scope::Local(func) => inner.functions.contains(&func) && running.contains(&func),
        Scope::Global => false,
    };
    (0..module.objects.len()).map(ObjectId::new).filter(is_reentered).collect()
}
