// SPDX-License-Identifier: Apache-2.0
//! What the search computes once for a program.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{CmpOp, EdgeId, ExprId, ExprKind, Exprs, HavocOrigin, NodeId, Op, Program, Scope, VarId};
use numeric::Interval;

/// Whether a block ends when it arrives at a location.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Boundary {
    Never,
    /// Before an input, so that the cases of consecutive inputs do not multiply.
    AfterSplit,
    /// At a loop head or a target.
    Always,
}

/// A branch on whether a variable lies between two constants.
#[derive(Clone, Copy)]
pub(crate) struct Test {
    pub(crate) var: VarId,
    low: i64,
    high: i64,
    /// The successors for a value outside the bounds, and for one inside them.
    pub(crate) successors: [NodeId; 2],
    /// Whether the first leaving edge is that for a value inside the bounds.
    pub(crate) is_first_inside: bool,
    /// Whether a local dies on one of the edges.
    pub(crate) forgets: bool,
}

impl Test {
    #[inline]
    pub(crate) fn bounds(&self) -> Interval {
        Interval::new(self.low.into(), self.high.into())
    }
}

/// How a location is left.
#[derive(Clone, Copy)]
pub(crate) enum Exit {
    Test(Test),
    /// By an edge without any effect.
    Jump(NodeId),
    Other,
}

pub(crate) struct Tables {
    pub(crate) program: Arc<Program>,
    /// By location.
    pub(crate) boundaries: Vec<Boundary>,
    pub(crate) exits: Vec<Exit>,
    pub(crate) dying: DeadVars,
    pub(crate) globals: Vec<VarId>,
    /// By function.
    pub(crate) locals: Vec<Vec<VarId>>,
    /// For each variable, the ascending values at which the outcome of one of its tests changes. They
    /// divide its values into *cells*.
    thresholds: Vec<Vec<i128>>,
    /// By edge.
    reads: Vec<OnceCell<Box<[VarId]>>>,
}

impl Tables {
    pub(crate) fn new(program: Arc<Program>, targets: &BTreeSet<NodeId>) -> Self {
        let mut boundaries = vec![Boundary::Never; program.nodes.len()];
        for edge in &program.edges {
            use HavocOrigin::{External, Nondet, Output};
            if let Op::Havoc { origin: Nondet { .. } | Output { .. } | External(_), .. } = edge.op {
                boundaries[edge.src.index()] = Boundary::AfterSplit;
            }
        }
        for end in program.loops.heads.iter().chain(targets) {
            boundaries[end.index()] = Boundary::Always;
        }
        let dying = DeadVars::new(&program);
        let exits = Vec::from_iter(program.node_ids().map(|node| exit(&program, &dying, node)));
        let mut thresholds = vec![Vec::new(); program.vars.len()];
        for exit in &exits {
            if let Exit::Test(test) = exit {
                thresholds[test.var.index()].extend([test.bounds().low, test.bounds().high + 1]);
            }
        }
        for values in &mut thresholds {
            values.sort_unstable();
            values.dedup();
        }
        let vars = (0..program.vars.len()).map(VarId::new);
        Self {
            boundaries,
            exits,
            dying,
            globals: vars.filter(|&var| program.var(var).scope == Scope::Global).collect(),
            locals: program.locals(),
            thresholds,
            reads: vec![OnceCell::new(); program.edges.len()],
            program,
        }
    }

    /// The variables that an edge reads.
    pub(crate) fn reads(&self, edge: EdgeId) -> &[VarId] {
        let read = || self.program.read_by(&self.program.edge(edge).op).into();
        self.reads[edge.index()].get_or_init(read)
    }

    /// The globals, and the locals of the entry function and of the callees of `calls`.
    pub(crate) fn variables(&self, calls: &[EdgeId]) -> impl Iterator<Item = VarId> {
        let functions =
            [self.program.main].into_iter().chain(calls.iter().map(|&it| self.callee(it)));
        let locals = functions.flat_map(|function| &self.locals[function.index()]);
        self.globals.iter().chain(locals).copied()
    }

    pub(crate) fn callee(&self, call: EdgeId) -> cfa::FuncId {
        let Op::Call { callee, .. } = self.program.edge(call).op else {
            unreachable!("{call} is a call")
        };
        callee
    }

    /// The number of the cell of `var` that contains `value`.
    pub(crate) fn cell(&self, var: VarId, value: i128) -> usize {
        self.thresholds[var.index()].partition_point(|&threshold| threshold <= value)
    }

    /// The values of all cells of `var` that `range` touches.
    pub(crate) fn cells_around(&self, var: VarId, range: Interval) -> Interval {
        let (thresholds, ty) = (&self.thresholds[var.index()], self.program.var(var).ty);
        let low = thresholds[..self.cell(var, range.low)].last().map_or(ty.min(), |&low| low);
        let high = thresholds.get(self.cell(var, range.high)).map_or(ty.max(), |next| next - 1);
        Interval::new(low, high).meet(Interval::of_type(ty))
    }
}

fn exit(program: &Program, dying: &DeadVars, node: NodeId) -> Exit {
    let leaving = &program.node(node).leaving[..];
    let forgets = leaving.iter().any(|&edge| !dying.after(edge).is_empty());
    match *leaving {
        [only] if program.edge(only).op == Op::Skip && !forgets => {
            Exit::Jump(program.edge(only).dst)
        }
        [first, second] if let Op::Assume { cond, truth } = program.edge(first).op => {
            let [first, second] = [first, second].map(|edge| program.edge(edge).dst);
            if !forgets && let Some(value) = program.exprs.as_const(cond) {
                return Exit::Jump(if (value != 0) == truth { first } else { second });
            }
            let Some((var, bounds, holds_inside)) = as_test(&program.exprs, cond) else {
                return Exit::Other;
            };
            let (Ok(low), Ok(high)) = (bounds.low.try_into(), bounds.high.try_into()) else {
                return Exit::Other;
            };
            let is_first_inside = holds_inside == truth;
            let successors = if is_first_inside { [second, first] } else { [first, second] };
            Exit::Test(Test { var, low, high, successors, is_first_inside, forgets })
        }
        _ => Exit::Other,
    }
}

/// A variable, bounds, and the truth value that `condition` has exactly within those bounds.
fn as_test(exprs: &Exprs, condition: ExprId) -> Option<(VarId, Interval, bool)> {
    let ExprKind::Cmp(op, left, right) = exprs.get(condition).kind else {
        return Some((as_var(exprs, condition)?, Interval::constant(0), false));
    };
    let (var, constant, is_var_left) = match (exprs.as_const(left), exprs.as_const(right)) {
        (None, Some(constant)) => (as_var(exprs, left)?, constant, true),
        (Some(constant), None) => (as_var(exprs, right)?, constant, false),
        _ => return None,
    };
    let up_to = |high| Interval::new(exprs.ty(left).min(), high);
    Some(match (op, is_var_left) {
        (CmpOp::Eq | CmpOp::Ne, _) => (var, Interval::constant(constant), op == CmpOp::Eq),
        (CmpOp::Lt, true) | (CmpOp::Le, false) => (var, up_to(constant - 1), is_var_left),
        (CmpOp::Le, true) | (CmpOp::Lt, false) => (var, up_to(constant), is_var_left),
    })
}

/// The variable whose value an expression has, if any conversions preserve it.
fn as_var(exprs: &Exprs, id: ExprId) -> Option<VarId> {
    match exprs.get(id).kind {
        ExprKind::Var(var) => Some(var),
        ExprKind::Cast(inner) if cfa::exprs::contains(exprs.ty(id), exprs.ty(inner)) => {
            as_var(exprs, inner)
        }
        _ => None,
    }
}
