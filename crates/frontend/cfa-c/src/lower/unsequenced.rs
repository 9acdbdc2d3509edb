// SPDX-License-Identifier: Apache-2.0
//! Records the operands whose evaluation order is unspecified (C11 6.5). They are lowered from left to
//! right; a pass considers the other orders once the effects of calls are known.

use std::ops::Range as Edges;

use c_expand::{Code, Conflict};
use cfa::{Fault, NodeId, Op};
use cfa_passes::{Operand, UNSPECIFIED_ORDER, Unsequenced, is_shared};
use rustc_hash::FxHashSet;

use crate::ast::Range;

use super::lvalue::Place;
use super::{Lower, Val};

/// The node and first edge of an operand's evaluation.
#[derive(Clone, Copy, Debug)]
pub(super) struct OperandStart {
    node: NodeId,
    edge: usize,
    /// Identifies the operator, call or operator chain that the operand belongs to.
    group: usize,
    is_assignment: bool,
}

impl OperandStart {
    /// Marks the operands as the two sides of an assignment.
    pub(super) fn of_assignment(self) -> Self {
        OperandStart { is_assignment: true, ..self }
    }
}

/// The boundary between two operands.
pub(super) struct OperandBoundary {
    /// The node at which the first operand ends and the second starts.
    pub(super) node: NodeId,
    /// The edges of the second operand.
    pub(super) right: Edges<usize>,
    /// The edges that save the value of the first operand.
    pub(super) saves: Edges<usize>,
}

impl Lower<'_> {
    /// Starts a group of mutually unsequenced operands, such as the arguments of a call, at the
    /// current node.
    pub(super) fn begin(&mut self) -> OperandStart {
        self.groups += 1;
        OperandStart {
            node: self.cur,
            edge: self.graph.edges.len(),
            group: self.groups,
            is_assignment: false,
        }
    }

    /// Reads an operand's `value` into a temporary if a call in an earlier operand, before the edge
    /// `middle`, may change the value.
    pub(super) fn read_early(
        &mut self,
        begin: OperandStart,
        middle: usize,
        value: &mut Val,
        range: Range,
    ) {
        if !self.before_start
            && !self.at_file_scope()
            && self.graph.has_call(begin.edge..middle)
            && let Val::Int(expr, ty) = value
            && self.exprs.vars(*expr).into_iter().any(|var| is_shared(&self.vars[var.index()]))
        {
            *expr = self.saved_as(*expr, ty, range);
        }
    }

    /// Whether an expression of the user stays open unless its orders of evaluation are analysed.
    fn checks_orders(&self) -> bool {
        self.is_checked(Fault::UncheckedOrder) && cfa_passes::checks_orders(self.options)
    }

    /// Accounts for analysing only one evaluation order of the expression at `range`: by an open check, or else by an
    /// assumption. If the options require all orders or loop sites, the expression is unsupported.
    pub(super) fn keep_one_order(&mut self, range: Range) {
        if self.checks_orders() {
            if self.execution.is_none() {
                let always = self.exprs.truth_const(true);
                self.survivable_guard(Fault::UncheckedOrder, always, range);
            }
            return;
        }
        let span = self.span(range);
        self.evaluation_order.get_or_insert(span);
        if self.options.require_all_orders || self.options.loop_sites {
            self.emit(Op::Unsupported { construct: UNSPECIFIED_ORDER.into() }, range);
        }
    }

    /// Records that the operands since `begin`, with the values `left`, and those that have
    /// just been evaluated to `right` are unsequenced.
    pub(super) fn unsequenced(
        &mut self,
        begin: OperandStart,
        (left, right): (&[Val], &[Val]),
        between: OperandBoundary,
        range: Range,
    ) {
        let left_edges = begin.edge..between.right.start;
        let code = Code { edges: &self.graph.edges, exprs: &self.exprs, vars: &self.vars };
        let conflict = (self.inlined.conflict(code, (&left_edges, left), (&between.right, right)))
            .max(self.inlined.conflict(code, (&between.saves, &[]), (&between.right, &[])));
        // The pass knows which memory the operands share.
        let has_inlined_call = conflict == Some(Conflict::Memory) && self.checks_orders();
        if conflict.is_some() && !has_inlined_call {
            self.keep_one_order(range);
        }
        if self.before_start || self.at_file_scope() {
            return;
        }
        self.annotations.sequencing.note_edges(left_edges.clone(), between.right.clone());
        let departures = self.departures(begin, &between);
        if !has_inlined_call
            && departures.is_empty()
            && !self.graph.has_call(begin.edge..between.right.end)
        {
            return;
        }
        let left = Operand { saves: between.saves, ..self.operand(left_edges, between.node, left) };
        let right = self.operand(between.right, self.cur, right);
        let (node, group, span) = (begin.node, begin.group, self.span(range));
        self.annotations.sequencing.pairs.push(Unsequenced {
            node,
            group,
            left,
            right,
            span,
            is_assignment: begin.is_assignment,
            has_inlined_call,
            departures,
        });
    }

    /// The edges between `begin` and a `boundary` after which the evaluation does not go on, as at `exit` or `return`.
    fn departures(&mut self, begin: OperandStart, boundary: &OperandBoundary) -> Vec<usize> {
        if boundary.right.is_empty() || boundary.right.start == begin.edge || !self.checks_orders()
        {
            return Vec::new();
        }
        let (scanned, found) =
            self.departures.entry(begin.group).or_insert((begin.edge, Vec::new()));
        let new = std::mem::replace(scanned, boundary.right.start)..boundary.right.start;
        let edges = &self.graph.edges;
        let sources = new.clone().chain(boundary.saves.clone()).map(|at| edges[at].src);
        let inner = FxHashSet::from_iter(sources.chain([boundary.node]));
        found.extend(new.filter(|&at| !inner.contains(&edges[at].dst)));
        found.clone()
    }

    fn operand(&self, edges: Edges<usize>, end: NodeId, values: &[Val]) -> Operand {
        // Temporaries must not be kept: the newest may be removed, and its id used again.
        let mut globals =
            Vec::from_iter(values.iter().flat_map(|value| value.variables(&self.exprs)));
        globals.retain(|var| is_shared(&self.vars[var.index()]));
        let in_memory =
            values.iter().any(|value| matches!(value, Val::Aggregate(Place::Memory(_), _)));
        Operand { edges, end, saves: 0..0, globals, in_memory }
    }
}
