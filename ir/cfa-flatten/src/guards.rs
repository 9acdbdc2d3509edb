// SPDX-License-Identifier: Apache-2.0
//! Expansion of guards and conditional operations into branches.
//!
//! A guard in a library model counts once for each call from the user's code. A ghost parameter
//! identifies that call, and a failing guard dispatches on it.

use std::collections::BTreeSet;

use cfa::objects::Check;
use cfa::{Edge, ExprId, FuncId, Guard, HavocOrigin, IntTy, Module, NodeId, ObjectOp, Op, Scope};
use rustc_hash::FxHashMap;

use cfa::cursor::Builder;

/// Removes all operations of the object-level IR. Returns the reachable guards, each with its edge.
pub fn expand(module: &mut Module) -> Vec<(Guard, usize)> {
    let (mut reachable, mut models) = (vec![false; module.graph.edges.len()], Models::default());
    for at in module.reachable_edges() {
        reachable[at] = true;
        if let Op::Call { callee, .. } = module.graph.edges[at].op {
            models.calls.entry(callee).or_default().push(at);
        }
    }
    let mut guards = Vec::new();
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
                Builder::after(module, at, |code| code.when(cond, |code| code.emit(op)));
            }
            ObjectOp::Check(Check::Guard { fault, span, cond, operands, is_fatal }) => {
                let Edge { src, dst, span: place, .. } = *edge;
                let [test, failed] = [(); 2].map(|()| module.graph.node(module.func_of(at), false));
                module.graph.edges[at].dst = test;
                let needs_branch = is_fatal || fault.is_reservation();
                if needs_branch && module.exprs.as_truth(cond) == Some(true) {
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
    guards
}

/// The calls that lead into library models.
#[derive(Default)]
struct Models {
    /// The call edges of each function.
    calls: FxHashMap<FuncId, Vec<usize>>,
    /// The parameter of each model that holds the index of the user's call edge.
    parameters: FxHashMap<FuncId, ExprId>,
}

impl Models {
    /// Connects `failed` to the targets of a guard, and those to `next` unless it is fatal.
    fn dispatch(
        &mut self,
        module: &mut Module,
        guard: Guard,
        mut failed: NodeId,
        next: NodeId,
    ) -> Vec<Guard> {
        let func = module.graph.func(failed);
        let mut calls = vec![None];
        if module.is_model(func) {
            calls = self.calls_by_user(module, func).into_iter().map(Some).collect();
        }
        let mut guards = Vec::new();
        while let Some(call) = calls.pop() {
            let (target, otherwise) =
                (module.graph.node(func, true), module.graph.node(func, false));
            let cond = match call {
                Some(call) if !calls.is_empty() => {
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
