// SPDX-License-Identifier: Apache-2.0
//! Static properties of a module, which all passes share.

use std::sync::Arc;

use cfa::{
    BinOp, CmpOp, EdgeId, ExprId, ExprKind, FuncId, Module, ObjectId, ObjectOp, Op, PointerExpr,
    Scope, Span, VarId, sends_bytes,
};
use cfa_analysis::stack_slots::{StackSlots, may_accumulate};
use cfa_analysis::{CallGraph, Interference};
use cpa_core::domain::operands;
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::contents::Contents;
use crate::value::Object;

/// The number of constants with which a variable must be compared for equality to count as the
/// subject of a `switch`.
const MIN_CASES: usize = 3;

/// How the constant values of a variable partition states.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum Role {
    #[default]
    Data,
    /// The variable is only assigned constants and results of calls.
    Flag,
    /// The variable is tested for zero.
    Condition,
    /// The variable is the subject of a `switch`.
    Subject,
    /// The variable is a stride, or holds the state of a state machine: it is the subject of a
    /// `switch` and is assigned constants.
    Selector,
}

/// The kinds of side effects that a function and its callees may have, such as writing memory or
/// global variables.
#[derive(Clone, Copy, PartialEq, Default, Debug)]
pub(crate) struct Writes {
    pub(crate) globals: bool,
    pub(crate) memory: bool,
    pub(crate) frees: bool,
    /// Whether the function or its callees may start code that can run at any later time.
    pub(crate) starts: bool,
}

pub(crate) struct Tables {
    /// Whether each variable occurs with pointer type.
    pub(crate) is_pointer: Vec<bool>,
    /// Whether each variable is read anywhere.
    pub(crate) is_read: Vec<bool>,
    /// The variables that occur in the value of a store.
    pub(crate) stored: FxHashSet<cfa::VarId>,
    pub(crate) roles: Vec<Role>,
    /// The number of operators in each expression, counted with repetitions.
    pub(crate) tree_sizes: Vec<u32>,
    /// Whether each expression is free of operations on pointers.
    pub(crate) is_arithmetic: Vec<bool>,
    /// The edges that execute before the entry function.
    startup: FixedBitSet,
    /// For each edge that multiplies by a stride, the variable that holds the stride.
    pub(crate) strides: FxHashMap<EdgeId, VarId>,
    pub(crate) writes: Vec<Writes>,
    /// The contents of the objects that have a [`cfa::Table`].
    pub(crate) constant_tables: FxHashMap<Object, Arc<Contents>>,
    /// The declared local objects of each function.
    pub(crate) locals: Vec<Vec<Object>>,
    pub(crate) slots: StackSlots,
    /// The slots of recursive functions that have at most one live object for each activation. The
    /// other objects of their sites belong to the callers.
    pub(crate) reentrant_slots: FxHashSet<VarId>,
    /// Whether interrupt or signal handlers run. An index then lives across their calls, in loops
    /// that have no condition on it, so widening needs other thresholds.
    pub(crate) has_handlers: bool,
    /// Whether a stream is closed anywhere.
    pub(crate) closes_streams: bool,
    /// The source spans of the calls that write bytes to where they may be read again, such as
    /// `fwrite`.
    outputs: Vec<Span>,
    pub(crate) interference: Interference,
}

impl Tables {
    pub(crate) fn new(checked: &cfa::CheckedModule) -> Self {
        let module = &checked.module;
        let (exprs, edges) = (&module.exprs, module.reachable_edges());
        let mut is_arithmetic: Vec<bool> = Vec::with_capacity(exprs.len());
        for id in exprs.ids() {
            let is_own = !matches!(exprs.get(id).kind, ExprKind::Pointer(_));
            is_arithmetic.push(is_own && exprs.operands(id).all(|of| is_arithmetic[of.index()]));
        }
        let mut is_read = vec![false; module.vars.len()];
        let read: FxHashSet<_> =
            module.graph.edges.iter().flat_map(|edge| operands(&edge.op)).collect();
        let results = module.funcs.iter().filter_map(|func| func.ret);
        for var in read.into_iter().flat_map(|id| exprs.vars(id)).chain(results) {
            is_read[var.index()] = true;
        }
        let mut stored = FxHashSet::default();
        for edge in &module.graph.edges {
            if let cfa::Op::Store { value, .. } = edge.op {
                stored.extend(exprs.vars(value));
            }
        }
        let operations =
            || edges.iter().map(|&at| (module.func_of(at), &module.graph.edges[at].op));
        let calls = CallGraph::from_operations(module.funcs.len(), operations());
        let mut locals = vec![Vec::new(); module.funcs.len()];
        let mut constant_tables = FxHashMap::default();
        for (index, object) in module.objects.iter().enumerate() {
            if object.table.is_some() {
                let contents = Contents { table: object.table.clone(), ..Contents::default() };
                constant_tables.insert(Object::declared(ObjectId::new(index)), contents.into());
            }
            if let Scope::Local(func) = object.scope {
                locals[func.index()].push(Object::declared(ObjectId::new(index)));
            }
        }
        let slots = StackSlots::new(module);
        let reentrant_slots = reentrant_slots(module, &slots, &calls);
        let (strides, mut roles) = (strides(module, &edges), roles(module, &edges));
        strides.values().for_each(|var| roles[var.index()] = Role::Selector);
        let outputs = checked.calls.iter().filter(|(name, ..)| sends_bytes(name));
        Self {
            outputs: outputs.map(|&(_, _, span)| span).collect(),
            is_pointer: module.pointer_variables(),
            is_read,
            stored,
            roles,
            tree_sizes: exprs.tree_sizes(),
            is_arithmetic,
            startup: module.startup_edges().into_iter().collect(),
            strides,
            writes: writes(module, &edges, &calls),
            constant_tables,
            interference: Interference::new(checked),
            locals,
            slots,
            reentrant_slots,
            has_handlers: module
                .funcs
                .iter()
                .any(|func| func.role == cfa::FunctionRole::Dispatcher),
            closes_streams: operations().any(|(_, op)| match op {
                Op::Unsupported { construct } => construct.may_close_streams(),
                _ => matches!(op.as_object(), Some(ObjectOp::Close(_))),
            }),
        }
    }

    /// Whether an edge executes before the entry function.
    pub(crate) fn is_startup(&self, edge: EdgeId) -> bool {
        self.startup.contains(edge.index())
    }

    /// Whether the span `at` lies within a call that writes bytes to where they may be read again,
    /// such as `fwrite`.
    pub(crate) fn is_output(&self, at: Span) -> bool {
        let contains =
            |call: &Span| call.file == at.file && call.start <= at.start && at.end <= call.end;
        self.outputs.iter().any(contains)
    }
}

fn writes(module: &Module, edges: &[usize], calls: &CallGraph) -> Vec<Writes> {
    let mut all = vec![Writes::default(); module.funcs.len()];
    for &at in edges {
        let (own, op) = (&mut all[module.func_of(at).index()], &module.graph.edges[at].op);
        let is_local = |addr| {
            module.exprs.as_address(addr).is_some_and(|(it, _)| {
                module.objects[it.index()].scope == Scope::Local(module.func_of(at))
            })
        };
        own.globals |=
            op.written().is_some_and(|var| module.vars[var.index()].scope == Scope::Global);
        match (op, op.as_object()) {
            (&Op::Store { addr, .. } | &Op::Zero { addr, .. }, _) => own.memory |= !is_local(addr),
            (_, Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. })) => own.memory = true,
            (Op::Free { .. }, _) | (_, Some(ObjectOp::Close(_))) => own.frees = true,
            (Op::Unsupported { construct }, _) => {
                let starts = own.starts || Interference::is_start(construct);
                *own = Writes { globals: true, memory: true, frees: true, starts }
            }
            _ => {}
        }
    }
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for func in 0..all.len() {
            for callee in calls.callees(FuncId::new(func)) {
                let (a, b) = (all[func], all[callee.index()]);
                all[func] = Writes {
                    globals: a.globals || b.globals,
                    memory: a.memory || b.memory,
                    frees: a.frees || b.frees,
                    starts: a.starts || b.starts,
                };
                has_changed |= all[func] != a;
            }
        }
    }
    all
}

fn roles(module: &Module, edges: &[usize]) -> Vec<Role> {
    let exprs = &module.exprs;
    let (mut cases, mut constants) = (vec![0; module.vars.len()], vec![0; module.vars.len()]);
    let mut is_tested = vec![false; module.vars.len()];
    let (mut is_computed, mut copies) = (vec![false; module.vars.len()], Vec::new());
    module
        .funcs
        .iter()
        .flat_map(|func| &func.params)
        .for_each(|param| is_computed[param.index()] = true);
    for op in edges.iter().map(|&at| &module.graph.edges[at].op) {
        match *op {
            Op::Assume { cond, truth: true } => match exprs.get(cond).kind {
                ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right)
                    if exprs.as_const(right).is_some() =>
                {
                    exprs.converted_var(left).into_iter().for_each(|var| cases[var.index()] += 1);
                }
                _ => {
                    if let Some(var) = exprs.converted_var(cond) {
                        cases[var.index()] += 1;
                        is_tested[var.index()] = true;
                    }
                }
            },
            Op::Assign { var, value } => {
                constants[var.index()] += usize::from(exprs.as_const(value).is_some());
                match exprs.converted_var(value) {
                    Some(source) => copies.push((var, source)),
                    None => is_computed[var.index()] |= !is_choice_of_constants(module, value),
                }
            }
            Op::Load { var, .. } => is_computed[var.index()] = true,
            _ => {}
        }
    }
    for &(var, source) in &copies {
        is_computed[var.index()] |= is_computed[source.index()];
        if module.vars[var.index()].temporary {
            cases[source.index()] = cases[source.index()].max(cases[var.index()]);
        }
    }
    let role = |index: usize| match (cases[index] >= MIN_CASES, constants[index] >= 2) {
        (true, true) if is_computed[index] || constants[index] >= MIN_CASES => Role::Selector,
        _ if !is_computed[index] => Role::Flag,
        (true, _) => Role::Subject,
        (false, _) if is_tested[index] => Role::Condition,
        (false, _) => Role::Data,
    };
    (0..module.vars.len()).map(role).collect()
}

/// The assignments that multiply a variable by a *stride*. A stride is a variable that is added to
/// other variables but is never advanced itself, such as the bytes per pixel of an image.
fn strides(module: &Module, edges: &[usize]) -> FxHashMap<EdgeId, VarId> {
    let exprs = &module.exprs;
    let (mut added, mut advanced) = (FxHashSet::default(), FxHashSet::default());
    let mut factors = Vec::new();
    for &at in edges {
        let Op::Assign { var, mut value } = module.graph.edges[at].op else { continue };
        while let ExprKind::Cast(operand) = exprs.get(value).kind {
            value = operand;
        }
        match exprs.get(value).kind {
            ExprKind::Binary(BinOp::Mul, left, right) if exprs.as_const(right).is_none() => {
                factors.extend(
                    [left, right]
                        .iter()
                        .filter_map(|&it| Some((EdgeId::new(at), exprs.converted_var(it)?))),
                );
            }
            ExprKind::Binary(BinOp::Add | BinOp::Sub, left, right)
            | ExprKind::Pointer(PointerExpr::Offset { base: left, index: right, .. })
                if exprs.converted_var(left) == Some(var) =>
            {
                advanced.insert(var);
                added.extend(exprs.converted_var(right));
            }
            _ => {}
        }
    }
    factors.into_iter().filter(|(_, var)| added.contains(var) && !advanced.contains(var)).collect()
}

fn is_choice_of_constants(module: &Module, mut id: ExprId) -> bool {
    let is_constant = |id| module.exprs.as_const(id).is_some() || module.exprs.is_truth(id);
    loop {
        match module.exprs.get(id).kind {
            ExprKind::Ite(_, yes, no) if is_constant(yes) => id = no,
            ExprKind::Cast(operand) => id = operand,
            _ => return is_constant(id),
        }
    }
}

/// Finds the stack slots of recursive functions that hold at most one live object per activation.
/// See [`Tables::reentrant_slots`].
fn reentrant_slots(module: &Module, slots: &StackSlots, calls: &CallGraph) -> FxHashSet<VarId> {
    let leaving = std::cell::LazyCell::new(|| module.graph.leaving());
    let is_reentrant = |&edge: &EdgeId| {
        calls.is_recursive(module.func_of(edge.index())) && !may_accumulate(module, &leaving, edge)
    };
    slots.iter().filter(|(_, edges)| edges.iter().all(is_reentrant)).map(|(slot, _)| slot).collect()
}
