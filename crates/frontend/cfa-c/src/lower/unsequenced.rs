// SPDX-License-Identifier: Apache-2.0
//! Records the operands whose evaluation order is unspecified (C11 6.5). They are lowered from left to
//! right; a pass considers the other orders once the effects of calls are known.

use std::ops::Range as Edges;

use c_expand::Code;
use cfa::{NodeId, Op, Span};
use cfa_passes::{Operand, UNSPECIFIED_ORDER, Unsequenced, is_shared};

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
        OperandStart { node: self.cur, edge: self.graph.edges.len(), group: self.groups }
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

    /// Records that only one evaluation order of the expression at `span` is analysed. If the
    /// options require all orders or loop sites, returns an unsupported operation for the caller to
    /// emit.
    pub(super) fn assume_one_order(&mut self, span: Span) -> Option<Op> {
        self.evaluation_order.get_or_insert(span);
        (self.options.require_all_orders || self.options.loop_sites)
            .then(|| Op::Unsupported { construct: UNSPECIFIED_ORDER.into() })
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
        if (self.inlined.conflict(code, (&left_edges, left), (&between.right, right))
            || self.inlined.conflict(code, (&between.saves, &[]), (&between.right, &[])))
            && let Some(op) = self.assume_one_order(self.span(range))
        {
            self.emit(op, range);
        }
        if self.before_start || self.at_file_scope() {
            return;
        }
        self.annotations.sequencing.note_edges(left_edges.clone(), between.right.clone());
        if !self.graph.has_call(begin.edge..between.right.end) {
            return;
        }
        let left = Operand { saves: between.saves, ..self.operand(left_edges, between.node, left) };
        let right = self.operand(between.right, self.cur, right);
        let (node, group, span) = (begin.node, begin.group, self.span(range));
        self.annotations.sequencing.pairs.push(Unsequenced { node, group, left, right, span });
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
