// SPDX-License-Identifier: Apache-2.0
//! Lowering of conditions: `&&`, `||` and `!` become branches with canonical assume edges.

use cfa::{ExprId, NodeId};

use crate::ast::{Binary, Expr, ExprRef, Range, Unary};
use crate::types::Type;

use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// Lowers the C condition `cond` with short-circuit evaluation, to continue at `yes` if it is
    /// true and at `no` otherwise. The caller must then set the current node.
    pub(super) fn branch(&mut self, cond: ExprRef, yes: NodeId, no: NodeId) {
        match self.ast().expr(cond) {
            Expr::Unary(Unary::Not, arg) => self.branch(*arg, no, yes),
            Expr::Binary(op @ (Binary::And | Binary::Or), ..) => {
                let mut operands = Vec::new();
                let mut at = cond;
                while let Expr::Binary(inner, left, right) = self.ast().expr(at)
                    && inner == op
                {
                    operands.push(*right);
                    at = *left;
                }
                self.branch_chain(*op == Binary::And, at, operands, yes, no);
            }
            Expr::Comma(parts) => {
                let (last, before) = parts.split_last().expect("comma lists have parts");
                for part in before {
                    self.discard(*part);
                }
                self.branch(*last, yes, no);
            }
            Expr::Call(callee, args)
                if args.len() == 2 && self.is_expect(*callee) && self.is_logical(args[0]) =>
            {
                let begin = self.begin();
                self.sequence(begin, &mut [], args[1], self.expr_range(args[1]));
                self.branch(args[0], yes, no);
            }
            _ => {
                let range = self.expr_range(cond);
                let value = self.value(cond);
                let expr = self.condition(value, range);
                if self.file >= self.library {
                    self.check_initialised(expr, range);
                }
                self.assume(expr, yes, no, range);
            }
        }
    }

    /// Whether an expression is a logical operation, whose truth survives a conversion to `long`.
    fn is_logical(&self, at: ExprRef) -> bool {
        matches!(
            self.ast().expr(at),
            Expr::Unary(Unary::Not, _) | Expr::Binary(Binary::And | Binary::Or, ..)
        )
    }

    fn is_expect(&self, callee: ExprRef) -> bool {
        matches!(self.ast().expr(callee), Expr::Ident("__builtin_expect"))
            && self.unit().resolve(callee).is_none()
    }

    fn branch_chain(
        &mut self,
        is_and: bool,
        first: ExprRef,
        mut rest: Vec<ExprRef>,
        yes: NodeId,
        no: NodeId,
    ) {
        let mut operand = first;
        while let Some(next) = rest.pop() {
            let more = self.fresh();
            if is_and {
                self.branch(operand, more, no)
            } else {
                self.branch(operand, yes, more)
            }
            self.cur = more;
            operand = next;
        }
        self.branch(operand, yes, no);
    }

    /// An integer that is 0 exactly if the value compares equal to 0 (C11 6.3.1.2).
    pub(super) fn condition(&mut self, mut value: Val, range: Range) -> ExprId {
        if value.is_multiword() {
            let zero = self.constant(0, Type::int(self.machine));
            value = c_expand::arith::arithmetic(&mut self.emitter(range), Binary::Ne, value, zero);
        }
        let (expr, ty) = self.integer(value, range);
        match ty.format() {
            Some(format) => c_expand::arith::float_truth(&mut self.emitter(range), expr, format),
            None => expr,
        }
    }

    /// Emits an assumption: executions in which `cond` is false end here without an error.
    pub(super) fn only_if(&mut self, cond: ExprId, range: Range) {
        let (yes, no) = (self.fresh(), self.fresh());
        self.assume(cond, yes, no, range);
        self.cur = yes;
    }

    /// Emits both assume edges, or one edge if `cond` is constant. Invalidates the current node.
    pub(super) fn assume(&mut self, cond: ExprId, yes: NodeId, no: NodeId, range: Range) {
        let span = self.span(range);
        self.graph.branch(&self.exprs, self.cur, cond, [yes, no], span);
    }
}
