// SPDX-License-Identifier: Apache-2.0
//! Expansion of markers into branches.
//!
//! A guard in a library model counts once for each call from the user's code. A ghost parameter
//! identifies that call, and a failing guard dispatches on it.

use std::collections::BTreeSet;

use cfa::{Edge, ExprId, FuncId, Guard, IntTy, NodeId, Op};
use rustc_hash::FxHashMap;

use super::Marker;
use crate::lower::Lower;

/// The call edges of each function.
type Callers = FxHashMap<FuncId, Vec<usize>>;

impl Lower<'_> {
    /// Replaces all markers, and returns the guards that are reachable from `start`.
    pub(in crate::lower) fn expand_markers(&mut self, start: NodeId, main: FuncId) -> Vec<Guard> {
        let (mut guards, mut parameters) = (Vec::new(), FxHashMap::default());
        if self.checks.markers.is_empty() && !self.vars.iter().any(|var| var.ghost) {
            return guards;
        }
        let live = self.live(start, main);
        let callers = self.callers(&Vec::from_iter((0..live.len()).filter(|&at| live[at])));
        for (at, is_live) in live.into_iter().enumerate() {
            let Edge { src, dst, span, op } = self.graph.edges[at].clone();
            if matches!(op, Op::Havoc { var, origin: cfa::HavocOrigin::Uninitialised } if self.vars[var.index()].ghost)
            {
                self.graph.edges[at].op = Op::Skip;
            }
            let Op::Assign { var, value: cond } = op else { continue };
            let Some(&marker) = self.checks.markers.get(&var) else { continue };
            self.graph.edges[at].op = Op::Skip;
            let (Marker::Guard { .. } | Marker::Unsupported(_) | Marker::Havoc(..), true) =
                (marker, is_live)
            else {
                continue;
            };
            (self.file, self.cx.func) = (span.file as usize, self.graph.func(src));
            let (failed, range) = (self.fresh(), (span.start, span.end));
            self.cur = self.fresh();
            self.graph.edges[at].dst = self.cur;
            self.assume(cond, failed, dst, range);
            self.cur = failed;
            match marker {
                Marker::Havoc(var, what) => {
                    let origin = what.map_or(cfa::HavocOrigin::Placement, |what| {
                        cfa::HavocOrigin::Unmodelled { what: what.into() }
                    });
                    self.edge(failed, dst, Op::Havoc { var, origin }, range);
                }
                Marker::Unsupported(construct) => {
                    self.unsupported(construct, range);
                    self.flow_to(dst, range);
                }
                Marker::Guard { fault, span, operands } => {
                    let guard = Guard { fault, span, operands, node: Some(src), target: None };
                    guards.extend(self.dispatch(guard, dst, &callers, &mut parameters));
                }
                _ => {}
            }
        }
        self.pad_dead_calls();
        guards
    }

    /// Connects the current node to the targets of a guard, and those to `next` unless it is fatal.
    fn dispatch(
        &mut self,
        guard: Guard,
        next: NodeId,
        callers: &Callers,
        parameters: &mut FxHashMap<FuncId, ExprId>,
    ) -> Vec<Guard> {
        let (func, range) = (self.cx.func, (guard.span.start, guard.span.end));
        let mut calls = vec![None];
        if self.is_model(func) {
            let all = self.transitive_calls(callers, func, |func| self.is_model(func)).into_iter();
            calls = all
                .filter(|&at| !self.is_model(self.graph.func(self.graph.edges[at].src)))
                .map(Some)
                .collect();
        }
        let mut guards = Vec::new();
        while let Some(call) = calls.pop() {
            let (target, otherwise) = (self.graph.node(func, true), self.fresh());
            let cond = match call {
                Some(call) if !calls.is_empty() => {
                    let caller = self.caller(func, callers, parameters);
                    self.equals(caller, call as i128)
                }
                _ => self.exprs.truth_const(true),
            };
            self.assume(cond, target, otherwise, range);
            self.cur = otherwise;
            if !guard.fault.is_fatal() {
                self.edge(target, next, Op::Skip, range);
            }
            let call = call.map(|at| &self.graph.edges[at]);
            let (node, span) =
                call.map_or((guard.node, guard.span), |call| (Some(call.src), call.span));
            guards.push(Guard { node, span, target: Some(target), ..guard });
        }
        guards
    }

    pub(super) fn is_model(&self, func: FuncId) -> bool {
        self.funcs[func.index()].span.file as usize >= self.library
    }

    /// The parameter of a model that holds the index of the user's call edge.
    fn caller(
        &mut self,
        func: FuncId,
        callers: &Callers,
        parameters: &mut FxHashMap<FuncId, ExprId>,
    ) -> ExprId {
        if let Some(&known) = parameters.get(&func) {
            return known;
        }
        let var = self.local_ghost("caller", IntTy::INT, func);
        self.funcs[func.index()].params.push(var);
        parameters.insert(func, self.exprs.var(var, IntTy::INT));
        for &at in &callers[&func] {
            let outer = self.graph.func(self.graph.edges[at].src);
            let value = if self.is_model(outer) {
                self.caller(outer, callers, parameters)
            } else {
                self.exprs.constant(IntTy::INT, at as i128)
            };
            if let Op::Call { args, .. } = &mut self.graph.edges[at].op {
                args.push(value);
            }
        }
        parameters[&func]
    }

    /// Passes zeros for the ghost parameters in unreachable calls.
    fn pad_dead_calls(&mut self) {
        for edge in &mut self.graph.edges {
            if let Op::Call { callee, args, .. } = &mut edge.op {
                let missing = self.funcs[callee.index()].params.iter().skip(args.len());
                args.extend(
                    missing.map(|param| self.exprs.constant(self.vars[param.index()].ty, 0)),
                );
            }
        }
    }

    pub(super) fn callers(&self, edges: &[usize]) -> Callers {
        let mut callers = Callers::default();
        for &at in edges {
            if let Op::Call { callee, .. } = self.graph.edges[at].op {
                callers.entry(callee).or_default().push(at);
            }
        }
        callers
    }

    /// The calls that lead to a function, directly or through functions that `through` accepts.
    pub(super) fn transitive_calls(
        &self,
        callers: &Callers,
        func: FuncId,
        through: impl Fn(FuncId) -> bool,
    ) -> BTreeSet<usize> {
        let (mut calls, mut seen, mut open) = (BTreeSet::new(), BTreeSet::from([func]), vec![func]);
        while let Some(func) = open.pop() {
            for &at in callers.get(&func).into_iter().flatten() {
                calls.insert(at);
                let caller = self.graph.func(self.graph.edges[at].src);
                open.extend((through(caller) && seen.insert(caller)).then_some(caller));
            }
        }
        calls
    }
}
