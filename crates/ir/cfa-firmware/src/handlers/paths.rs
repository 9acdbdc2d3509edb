// SPDX-License-Identifier: Apache-2.0
//! Which edges a handler may take, and after which of them it may return.
//!
//! The model of a signal calls its handler through a pointer. Such a call has a case for each function
//! of that type, and a last one for unknown code, which would conflict with every step of the program.
//! The points-to sets exclude most of these cases.

use std::collections::BTreeSet;

use cfa::{Adjacency, CmpOp, Construct, ExprId, ExprKind, FuncId, Module, NodeId, Op};
use cfa_analysis::memory::{Provenance, Survey};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Interrupts;
use super::pointers::Pointers;

/// The edges of the cases of calls through pointers that no execution takes without undefined
/// behaviour.
#[derive(Default)]
pub(super) struct ExcludedCases(BTreeSet<usize>);

impl ExcludedCases {
    /// Ends the executions at the cases in library models, so that no analysis has to exclude them again.
    pub(super) fn cut_off(&self, module: &mut Module) {
        for &at in &self.0 {
            let func = module.func_of(at);
            if module.is_model(func) {
                module.graph.edges[at].dst = module.graph.node(func, false);
            }
        }
    }

    pub(super) fn new(survey: &Survey, pointers: &Pointers<'_>, interrupts: &Interrupts) -> Self {
        let (mut found, module, edges) = (Self::default(), &survey.module, &survey.edges_of_copy);
        // The points-to sets lack what such code writes, and the addresses of routines in a ROM.
        let runs_other_code = |&at: &usize| match &module.graph.edges[at].op {
            Op::Unsupported { construct: Construct::InvalidCallee } => false,
            Op::Unsupported { construct } => construct.is_foreign() || construct.may_interfere(),
            _ => false,
        };
        if !interrupts.handlers.is_empty()
            || !module.device_memory.is_empty()
            || edges.iter().any(runs_other_code)
        {
            return found;
        }
        let called = interrupts.called_pointers.values();
        let callees =
            FxHashMap::from_iter(called.filter_map(|&id| Some((id, pointers.callees(id)?))));
        for &at in edges {
            let edge = &module.graph.edges[at];
            let is_excluded = if let Some((pointer, function)) = selection(module, &edge.op) {
                module.is_model(module.func_of(at))
                    && callees.get(&pointer).is_some_and(|targets| !targets.contains(function))
            } else {
                let pointer = interrupts.called_pointers.get(&edge.src);
                edge.op == Op::Unsupported { construct: Construct::InvalidCallee }
                    && pointer.is_some_and(|it| callees.contains_key(it))
            };
            found.0.extend(is_excluded.then_some(at));
        }
        found
    }
}

/// The pointer and the abstract object whose address `op` assumes it to be.
fn selection(module: &Module, op: &Op) -> Option<(ExprId, usize)> {
    let &Op::Assume { cond, truth } = op else { return None };
    let ExprKind::Cmp(op, pointer, address) = module.exprs.get(cond).kind else { return None };
    let (object, _) = module.exprs.as_address(address)?;
    matches!((op, truth), (CmpOp::Eq, true) | (CmpOp::Ne, false))
        .then(|| (pointer, Provenance::declared(object)))
}

/// The control flow of a module without its excluded cases.
pub(super) struct Paths<'m> {
    module: &'m Module,
    leaving: Adjacency,
    excluded: FxHashSet<usize>,
    /// For each node, whether a path leads to the exit of its function. A `longjmp` leads there too.
    returns: Vec<bool>,
}

impl<'m> Paths<'m> {
    pub(super) fn new(module: &'m Module, cases: &ExcludedCases) -> Self {
        let mut paths = Self {
            module,
            leaving: module.graph.leaving(),
            excluded: cases.0.iter().copied().collect(),
            returns: vec![false; module.graph.len()],
        };
        let with_successors = |at| paths.successors(at).map(move |node| (node.index(), at));
        let pairs = (0..module.graph.edges.len()).flat_map(with_successors);
        let dependants = Adjacency::with_items(module.graph.len(), pairs);
        let mut open = Vec::from_iter(module.funcs.iter().filter_map(|it| Some(it.body?.exit)));
        while let Some(node) = open.pop() {
            if !std::mem::replace(&mut paths.returns[node.index()], true) {
                let edges = dependants.of(node.index()).iter().map(|&at| at as usize);
                let returning = edges.filter(|&at| paths.may_return(at));
                open.extend(returning.map(|at| module.graph.edges[at].src));
            }
        }
        paths
    }

    fn entry(&self, func: FuncId) -> Option<NodeId> {
        Some(self.module.funcs[func.index()].body?.entry)
    }

    /// The end of the edge `at`, and the entry of the function that it calls.
    fn successors(&self, at: usize) -> impl Iterator<Item = NodeId> + Clone {
        let edge = &self.module.graph.edges[at];
        let entry = match edge.op {
            Op::Call { callee, .. } => self.entry(callee),
            _ => None,
        };
        entry.into_iter().chain([edge.dst])
    }

    fn may_return(&self, at: usize) -> bool {
        !self.excluded.contains(&at) && self.successors(at).all(|node| self.returns[node.index()])
    }

    /// The edges that a call of `func` may take, in ascending order.
    pub(super) fn edges(&self, func: FuncId) -> Vec<usize> {
        self.reached_by(func, |at| !self.excluded.contains(&at))
    }

    /// The edges that a call of `func` may take if it returns.
    pub(super) fn returning_edges(&self, func: FuncId) -> FxHashSet<usize> {
        self.reached_by(func, |at| self.may_return(at)).into_iter().collect()
    }

    fn reached_by(&self, func: FuncId, is_taken: impl Fn(usize) -> bool) -> Vec<usize> {
        let mut nodes = FixedBitSet::with_capacity(self.module.graph.len());
        let mut edges = FixedBitSet::with_capacity(self.module.graph.edges.len());
        let mut open = Vec::from_iter(self.entry(func));
        while let Some(node) = open.pop() {
            if nodes.put(node.index()) {
                continue;
            }
            let leaving = self.leaving.of(node.index()).iter().map(|&at| at as usize);
            for at in leaving.filter(|&at| is_taken(at)) {
                edges.insert(at);
                open.extend(self.successors(at));
            }
        }
        edges.ones().collect()
    }
}
