// SPDX-License-Identifier: Apache-2.0
//! Definite assignment analysis, which removes the checks of initialisation that cannot fail.
//!
//! ```c
//! int sum = 0, last;
//! for (int i = 0; i < n; i++) sum += last = table[i];   // only `table[i]` keeps its check
//! return sum + last;                                    // `last` keeps its check
//! ```
//!
//! Each value that may be uninitialised is followed along the control flow, until its variable is
//! assigned or checked. Memory is not analysed, so any load may give such a value. Global variables
//! are treated flow-insensitively, and calls context-insensitively.

use cfa::{
    Adjacency, Check, ExprId, ExprKind, FuncId, HavocOrigin, Module, NodeId, ObjectOp, Op, Scope,
    VarId,
};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// The fact that a variable may be uninitialised.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Fact {
    Local(VarId, NodeId),
    Global(VarId),
}

struct Analysis<'m> {
    module: &'m Module,
    leaving: Adjacency,
    /// The edges that copy or check the value of each variable.
    uses: FxHashMap<VarId, FxHashSet<usize>>,
    /// The edges that call each function.
    calls: FxHashMap<FuncId, Vec<usize>>,
    known: FxHashSet<Fact>,
    waiting: Vec<Fact>,
    /// The edges of the checks that may fail.
    needed: FixedBitSet,
}

/// Replaces each check of a value that is certainly initialised by a skip. Only `edges` can be executed.
pub(crate) fn remove_needless_checks(module: &mut Module, edges: Vec<usize>) {
    let needed = Analysis::new(module, edges).run();
    for (at, edge) in module.graph.edges.iter_mut().enumerate() {
        if checked_value(&edge.op).is_some() && !needed.contains(at) {
            edge.op = Op::Skip;
        }
    }
}

fn checked_value(op: &Op) -> Option<ExprId> {
    match op.as_object() {
        Some(&ObjectOp::Check(Check::Initialised(value))) => Some(value),
        _ => None,
    }
}

/// The operation that `op` executes under a condition, if it has one.
fn conditional_part(op: &Op) -> Option<&Op> {
    match op.as_object()? {
        ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner) => Some(inner),
        _ => None,
    }
}

impl<'m> Analysis<'m> {
    fn new(module: &'m Module, edges: Vec<usize>) -> Self {
        let mut analysis = Self {
            module,
            leaving: module.graph.leaving(),
            uses: FxHashMap::default(),
            calls: FxHashMap::default(),
            known: FxHashSet::default(),
            waiting: Vec::new(),
            needed: FixedBitSet::with_capacity(module.graph.edges.len()),
        };
        let startup = FixedBitSet::from_iter(module.startup_edges());
        for at in edges {
            let op = analysis.op(at);
            match *op {
                Op::Load { .. } => analysis.note_uninitialised_result(at),
                Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. }
                    if !startup.contains(at) =>
                {
                    analysis.note_uninitialised_result(at);
                }
                Op::Call { callee, .. } => analysis.calls.entry(callee).or_default().push(at),
                _ => {}
            }
            if matches!(op, Op::Assign { .. } | Op::Call { .. }) || checked_value(op).is_some() {
                for var in op.operands().into_iter().flat_map(|it| module.exprs.vars(it)) {
                    analysis.uses.entry(var).or_default().insert(at);
                }
            }
        }
        analysis
    }

    /// The operation of the edge `at`, without any condition.
    fn op(&self, at: usize) -> &'m Op {
        let op = &self.module.graph.edges[at].op;
        conditional_part(op).unwrap_or(op)
    }

    fn run(mut self) -> FixedBitSet {
        while let Some(fact) = self.waiting.pop() {
            match fact {
                Fact::Local(var, node) => self.follow(var, node),
                Fact::Global(var) => {
                    for at in self.uses.remove(&var).unwrap_or_default() {
                        self.note_use(var, at);
                    }
                }
            }
        }
        self.needed
    }

    fn note_uninitialised(&mut self, var: VarId, node: NodeId) {
        let fact = match self.module.vars[var.index()].scope {
            Scope::Global => Fact::Global(var),
            Scope::Local(_) => Fact::Local(var, node),
        };
        if self.known.insert(fact) {
            self.waiting.push(fact);
        }
    }

    fn note_uninitialised_result(&mut self, at: usize) {
        if let Some(var) = self.op(at).written() {
            self.note_uninitialised(var, self.module.graph.edges[at].dst);
        }
    }

    /// Propagates that the local `var` may be uninitialised at `node`.
    fn follow(&mut self, var: VarId, node: NodeId) {
        let func = self.module.graph.func(node);
        let function = &self.module.funcs[func.index()];
        if function.ret != Some(var) && !self.uses.contains_key(&var) {
            return;
        }
        if function.ret == Some(var) && function.body.is_some_and(|body| body.exit == node) {
            for call in self.calls.remove(&func).unwrap_or_default() {
                self.note_uninitialised_result(call);
            }
        }
        for at in Vec::from_iter(self.leaving.of(node.index()).iter().map(|&at| at as usize)) {
            if self.uses.get(&var).is_some_and(|uses| uses.contains(&at)) {
                self.note_use(var, at);
            }
            let edge = &self.module.graph.edges[at];
            let is_assigned =
                edge.op.written() == Some(var) && conditional_part(&edge.op).is_none();
            let is_checked = checked_value(&edge.op)
                .is_some_and(|value| self.module.exprs.get(value).kind == ExprKind::Var(var));
            if !is_assigned && !is_checked {
                self.note_uninitialised(var, edge.dst);
            }
        }
    }

    /// Propagates that `var` may be uninitialised when the edge `at` uses it.
    fn note_use(&mut self, var: VarId, at: usize) {
        match self.op(at) {
            Op::Assign { .. } => self.note_uninitialised_result(at),
            Op::Call { callee, args, .. } => {
                let function = &self.module.funcs[callee.index()];
                let Some(body) = function.body else { return };
                for (&param, &argument) in function.params.iter().zip(args.iter()) {
                    if self.module.exprs.vars(argument).contains(&var) {
                        self.note_uninitialised(param, body.entry);
                    }
                }
            }
            _ => self.needed.insert(at),
        }
    }
}
