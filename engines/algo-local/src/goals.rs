// SPDX-License-Identifier: Apache-2.0
//! Open targets of a program as claims about its object-level IR, and the structure of that IR.

use std::collections::{BTreeMap, BTreeSet};

use algo_absint::Feasible;
use cfa::builder::Adjacency;
use cfa::objects::{Check, Uninstrumented};
use cfa::{Fault, FuncId, Guard, Module, NodeId, ObjectOp, Op, Program, Scope, Span};
use cfa_analysis::CallGraph;
use rustc_hash::FxHashSet;

/// What is to be shown about an edge.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Claim {
    /// The condition of its guard is false.
    Condition,
    /// The pointer of its access has an object.
    HasObject,
    /// Its access lies within the object.
    InBounds,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Goal {
    Unreachable(NodeId),
    /// For an edge of a library model, `call` is the user's call in which the claim is to hold.
    Holds {
        edge: usize,
        claim: Claim,
        call: Option<Span>,
    },
}

/// A goal within the executions of a function.
pub(crate) type Obligation = (FuncId, Goal);

/// What a function and its callees may change.
#[derive(Clone, Copy, Default)]
pub(crate) struct Effects {
    pub(crate) globals: bool,
    pub(crate) memory: bool,
}

/// The feasible part of a module.
pub(crate) struct Code<'m> {
    pub(crate) module: &'m Module,
    pub(crate) leaving: Adjacency,
    pub(crate) is_feasible: Vec<bool>,
    pub(crate) is_pointer: Vec<bool>,
    pub(crate) calls: CallGraph,
    /// The callers of each function; `None` if it may run without a call from the body of a function.
    pub(crate) callers: Vec<Option<BTreeSet<FuncId>>>,
    pub(crate) effects: Vec<Effects>,
    /// The number of edges of each function.
    pub(crate) sizes: Vec<usize>,
    /// Whether an invalid access ends an execution.
    pub(crate) checks_accesses: bool,
    /// The edges in the bodies of functions, and those that execute before the entry function.
    edges: FxHashSet<usize>,
    startup: Vec<usize>,
}

impl<'m> Code<'m> {
    pub(crate) fn new(program: &Program, ir: &'m Uninstrumented, feasible: &Feasible) -> Self {
        let module = &ir.module;
        let is_feasible = |node: usize| {
            let image = ir.nodes.get(node).copied().flatten();
            image.is_none_or(|image| feasible.reaches(program, image))
        };
        let is_feasible = Vec::from_iter((0..module.graph.len()).map(is_feasible));
        let (mut edges, startup) = (module.reachable_edges(), module.startup_edges());
        edges.retain(|&at| is_feasible[module.graph.edges[at].src.index()]);
        let operations = edges.iter().map(|&at| (module.func_of(at), &module.graph.edges[at].op));
        let count = module.funcs.len();
        let mut code = Self {
            module,
            leaving: module.graph.leaving(),
            is_feasible,
            is_pointer: module.pointer_variables(),
            calls: CallGraph::from_operations(count, operations),
            callers: vec![Some(BTreeSet::new()); count],
            effects: vec![Effects::default(); count],
            sizes: vec![0; count],
            checks_accesses: program.options.faults.contains(&Fault::OutOfBoundsRead),
            edges: edges.iter().copied().filter(|at| startup.binary_search(at).is_err()).collect(),
            startup,
        };
        code.callers[module.main.index()] = None;
        edges.into_iter().for_each(|edge| code.add(edge));
        code.add_effects_of_callees();
        code
    }

    fn add(&mut self, edge: usize) {
        let (func, op) = (self.module.func_of(edge), &self.module.graph.edges[edge].op);
        self.sizes[func.index()] += usize::from(*op != Op::Skip);
        if let Op::Call { callee, .. } = *op {
            match &mut self.callers[callee.index()] {
                Some(callers) if self.edges.contains(&edge) => _ = callers.insert(func),
                callers => *callers = None,
            }
        }
        let is_global = |var: cfa::VarId| self.module.vars[var.index()].scope == Scope::Global;
        let effects = &mut self.effects[func.index()];
        effects.globals |=
            op.written().is_some_and(is_global) || matches!(op, Op::Unsupported { .. });
        effects.memory |= changes_memory(op);
    }

    fn add_effects_of_callees(&mut self) {
        let mut has_changed = true;
        while std::mem::take(&mut has_changed) {
            for func in 0..self.effects.len() {
                for callee in self.calls.callees(FuncId::new(func)) {
                    let (theirs, ours) = (self.effects[callee.index()], &mut self.effects[func]);
                    has_changed |= theirs.globals && !ours.globals || theirs.memory && !ours.memory;
                    ours.globals |= theirs.globals;
                    ours.memory |= theirs.memory;
                }
            }
        }
    }

    /// For each target that may have a local proof, the obligations that make it unreachable.
    pub(crate) fn obligations(
        &self,
        program: &Program,
        ir: &Uninstrumented,
        targets: &BTreeSet<NodeId>,
    ) -> BTreeMap<NodeId, Vec<Obligation>> {
        let mut all = BTreeMap::<NodeId, Vec<Option<Obligation>>>::new();
        for (guard, edge) in &ir.guards {
            if let Some(target) = guard.target.filter(|target| targets.contains(target)) {
                all.entry(target).or_default().push(self.of_guard(program, guard, *edge));
            }
        }
        let guarded = BTreeSet::from_iter(all.keys().copied());
        let at_startup = FxHashSet::from_iter(
            self.startup.iter().flat_map(|&at| [self.module.graph.edges[at].src]),
        );
        for (node, image) in ir.nodes.iter().enumerate() {
            let Some(target) = image.filter(|it| targets.contains(it) && !guarded.contains(it))
            else {
                continue;
            };
            let node = NodeId::new(node);
            let obligation = (self.module.graph.func(node), Goal::Unreachable(node));
            all.entry(target)
                .or_default()
                .push((!at_startup.contains(&node)).then_some(obligation));
        }
        let complete = |(target, list): (NodeId, Vec<_>)| {
            Some((target, list.into_iter().collect::<Option<_>>()?))
        };
        all.into_iter().filter_map(complete).collect()
    }

    fn of_guard(&self, program: &Program, guard: &Guard, edge: usize) -> Option<Obligation> {
        if !self.edges.contains(&edge) {
            return None;
        }
        let mut op = &self.module.graph.edges[edge].op;
        while let Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) =
            op.as_object()
        {
            op = inner;
        }
        let is_access = matches!(op, Op::Load { .. } | Op::Store { .. })
            || matches!(op.as_object(), Some(ObjectOp::Check(Check::Access { .. })));
        let claim = match (op.as_object(), guard.fault) {
            (Some(&ObjectOp::Check(Check::Guard { fault, .. })), _) if fault == guard.fault => {
                Claim::Condition
            }
            (_, Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite) if is_access => Claim::InBounds,
            (_, Fault::NullDereference | Fault::InvalidPointer | Fault::UnknownPointer)
                if is_access =>
            {
                Claim::HasObject
            }
            _ => return None,
        };
        let func = self.module.func_of(edge);
        if !self.module.is_model(func) {
            return Some((func, Goal::Holds { edge, claim, call: None }));
        }
        let user = program.node(guard.node?).func;
        let is_at_startup =
            self.startup.iter().any(|&at| self.module.graph.edges[at].span == guard.span);
        let goal = Goal::Holds { edge, claim, call: Some(guard.span) };
        (!is_at_startup && !self.module.is_model(user)).then_some((user, goal))
    }
}

/// Whether an operation itself may change the contents or the lifetime of an object.
pub(crate) fn changes_memory(op: &Op) -> bool {
    match op {
        Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. } => false,
        Op::Load { .. } | Op::Call { .. } => false,
        Op::Object(op) => match &**op {
            ObjectOp::Check(_) | ObjectOp::Query { .. } => false,
            ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner) => {
                changes_memory(inner)
            }
            _ => true,
        },
        _ => true,
    }
}
