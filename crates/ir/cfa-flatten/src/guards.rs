// SPDX-License-Identifier: Apache-2.0
//! Expansion of guards and conditional operations into branches.
//!
//! A guard in a library model counts once for each call from the user's code. A ghost parameter
//! identifies that call, and a failing guard dispatches on it.

use std::collections::BTreeSet;

use cfa::ir::ShortList;
use cfa::{
    Check, Edge, ExprId, Fault, FuncId, Guard, HavocOrigin, IntTy, Module, NodeId, ObjectOp, Op,
    Scope,
};
use rustc_hash::FxHashMap;

use cfa::Builder;

/// The guards and conditional unsupported constructs that flattening has turned into explicit
/// branches, in the order of their edges.
pub(crate) struct Expansion {
    /// The guards, each with its edge.
    pub(crate) guards: Vec<(Guard, usize)>,
    /// The node before each unsupported construct that had a condition; `None` if that is false.
    pub(crate) unsupported: Vec<Option<NodeId>>,
}

/// Whether a guard keeps a branch to the code after it even if the guard always fails. This holds
/// for fatal guards, and for faults that only mark operations which other proofs assume to be
/// harmless.
pub(crate) fn needs_branch(fault: Fault, is_fatal: bool) -> bool {
    is_fatal || fault.is_reservation()
}

/// Eliminates the operations that only a module may have (`Op::Object`), turning guards and
/// conditional operations into ordinary branches. Returns the nodes created for guards and
/// unsupported constructs.
pub(crate) fn expand(module: &mut Module) -> Expansion {
    let (mut reachable, edges) = (vec![false; module.graph.edges.len()], module.reachable_edges());
    edges.iter().for_each(|&at| reachable[at] = true);
    let mut models = Models::new(module, &edges);
    let (mut guards, mut unsupported) = (Vec::new(), Vec::new());
    for (at, is_reachable) in reachable.into_iter().enumerate() {
        let edge = &mut module.graph.edges[at];
        let op = match &edge.op {
            Op::Object(op) => (**op).clone(),
            Op::Havoc { var, origin: HavocOrigin::Uninitialised }
                if module.vars[var.index()].ghost =>
            {
                edge.op = Op::Skip;
                continue;
            }
            _ => continue,
        };
        edge.op = Op::Skip;
        match op {
            _ if !is_reachable => {}
            ObjectOp::When(cond, op) => {
                let (is_unsupported, mut start) = (matches!(op, Op::Unsupported { .. }), None);
                Builder::after(module, at, |code| {
                    code.when(cond, |code| {
                        start = Some(code.current);
                        code.emit(op);
                    });
                });
                if is_unsupported {
                    unsupported.push(start);
                }
            }
            ObjectOp::Check(Check::Guard { fault, span, cond, operands, is_fatal }) => {
                let Edge { src, dst, span: place, .. } = *edge;
                let [test, failed] = [(); 2].map(|()| module.graph.node(module.func_of(at), false));
                module.graph.edges[at].dst = test;
                if needs_branch(fault, is_fatal) && module.exprs.as_truth(cond) == Some(true) {
                    // A branch on a variable keeps what follows in the graph, so that its checks
                    // are listed. It also leaves a way past a target that a domain proves harmless.
                    let scope = Scope::Local(module.func_of(at));
                    let var = module.ghost("fails", module.exprs.ty(cond), scope);
                    let test =
                        module.graph.chain(test, vec![Op::Assign { var, value: cond }], place);
                    let cond = module.read(var);
                    module.graph.branch(&module.exprs, test, cond, [failed, dst], place);
                } else {
                    module.graph.branch(&module.exprs, test, cond, [failed, dst], place);
                }
                let guard =
                    Guard { fault, span, operands, node: Some(src), target: None, is_fatal };
                let dispatched = models.dispatch(module, guard, failed, dst);
                guards.extend(dispatched.into_iter().map(|guard| (guard, at)));
            }
            _ => {}
        }
    }
    pad_dead_calls(module);
    Expansion { guards, unsupported }
}

/// Tracks which calls in the user's code lead into each library model, so that a guard that fails
/// in a model is reported at the user's call.
pub(crate) struct Models {
    /// The call edges of each function.
    calls: FxHashMap<FuncId, Vec<usize>>,
    /// The parameter of each model that holds the index of the user's call edge.
    parameters: FxHashMap<FuncId, ExprId>,
}

impl Models {
    /// Finds the calls among the reachable `edges`.
    pub(crate) fn new(module: &Module, edges: &[usize]) -> Self {
        let mut calls: FxHashMap<FuncId, Vec<usize>> = FxHashMap::default();
        for &at in edges {
            if let Op::Call { callee, .. } = module.graph.edges[at].op {
                calls.entry(callee).or_default().push(at);
            }
        }
        Self { calls, parameters: FxHashMap::default() }
    }

    /// The calling contexts for which a guard in `func` is listed. For a library model these are
    /// the call edges in the user's code, the last edge first. For a function of the user, the only
    /// context is `None`.
    pub(crate) fn contexts(&self, module: &Module, func: FuncId) -> ShortList<Option<usize>> {
        if module.is_model(func) {
            self.calls_by_user(module, func).into_iter().rev().map(Some).collect()
        } else {
            ShortList::from([None])
        }
    }

    /// Connects the node `failed`, at which `guard` has failed, to one new target for each calling
    /// context, and those targets to `next` unless the guard is fatal. Returns a copy of the guard
    /// for each target, located at the user's call if the guard is in a library model.
    fn dispatch(
        &mut self,
        module: &mut Module,
        guard: Guard,
        mut failed: NodeId,
        next: NodeId,
    ) -> Vec<Guard> {
        let func = module.graph.func(failed);
        let mut calls = self.contexts(module, func).into_iter().peekable();
        let mut guards = Vec::new();
        while let Some(call) = calls.next() {
            let (target, otherwise) =
                (module.graph.node(func, true), module.graph.node(func, false));
            let cond = match call {
                Some(call) if calls.peek().is_some() => {
                    let caller = self.parameter(module, func);
                    module.exprs.equals(caller, call as i128)
                }
                _ => module.exprs.truth_const(true),
            };
            module.graph.branch(&module.exprs, failed, cond, [target, otherwise], guard.span);
            failed = otherwise;
            if !guard.is_fatal {
                module.graph.edge(target, next, Op::Skip, guard.span);
            }
            let call = call.map(|at| &module.graph.edges[at]);
            let (node, span) =
                call.map_or((guard.node, guard.span), |call| (Some(call.src), call.span));
            guards.push(Guard { node, span, target: Some(target), ..guard });
        }
        guards
    }

    /// The calls in the user's code that lead to a model, directly or through other models.
    fn calls_by_user(&self, module: &Module, model: FuncId) -> BTreeSet<usize> {
        let (mut calls, mut seen, mut open) =
            (BTreeSet::new(), BTreeSet::from([model]), vec![model]);
        while let Some(func) = open.pop() {
            for &at in self.calls.get(&func).into_iter().flatten() {
                let caller = module.func_of(at);
                if !module.is_model(caller) {
                    calls.insert(at);
                } else if seen.insert(caller) {
                    open.push(caller);
                }
            }
        }
        calls
    }

    fn parameter(&mut self, module: &mut Module, model: FuncId) -> ExprId {
        if let Some(&known) = self.parameters.get(&model) {
            return known;
        }
        let var = module.ghost("caller", IntTy::INT, Scope::Local(model));
        module.funcs[model.index()].params.push(var);
        self.parameters.insert(model, module.read(var));
        for at in self.calls[&model].clone() {
            let outer = module.func_of(at);
            let value = if module.is_model(outer) {
                self.parameter(module, outer)
            } else {
                module.exprs.constant(IntTy::INT, at as i128)
            };
            if let Op::Call { args, .. } = &mut module.graph.edges[at].op {
                args.push(value);
            }
        }
        self.parameters[&model]
    }
}

/// Passes zeros for the ghost parameters in unreachable calls.
fn pad_dead_calls(Module { graph, funcs, exprs, vars, .. }: &mut Module) {
    for edge in &mut graph.edges {
        if let Op::Call { callee, args, .. } = &mut edge.op {
            let missing = funcs[callee.index()].params.iter().skip(args.len());
            args.extend(missing.map(|param| exprs.constant(vars[param.index()].ty, 0)));
        }
    }
}
