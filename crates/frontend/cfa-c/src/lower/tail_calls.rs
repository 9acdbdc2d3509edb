// SPDX-License-Identifier: Apache-2.0
//! The attribute `musttail`, with which the lifetimes of a function's objects end before its callee
//! starts.
//!
//! Lifetimes end where control leaves the text of a block. So such a call first passes the closing
//! brace of its function, and the blocks of all objects end before that brace.

use cfa::{Op, Span};

use crate::ast::{Expr, ExprRef, Range};

use super::Lower;

impl Lower<'_> {
    /// If the operand `value` of a `return` is a `musttail` call and memory is checked, records
    /// that the function's locals end before the call. With large structures or `alloca`, the call
    /// is unsupported.
    pub(super) fn note_tail_call(&mut self, value: ExprRef) {
        let Expr::Call(_, args) = self.ast().expr(value) else { return };
        if !self.ast().tail_calls.contains(&value) || !self.checks.has_memory() {
            return;
        }
        let range = self.expr_range(value);
        // Large structures are passed and returned in objects of the caller.
        let has_large_argument = args.iter().any(|&arg| self.is_large(&self.unit().type_of(arg)));
        if has_large_argument || self.is_large(&self.cx.ret) {
            self.unsupported("a forced tail call with a large structure", range);
        } else if self.calls_alloca() {
            self.unsupported("a forced tail call in a function that calls 'alloca'", range);
        } else {
            self.cx.tail_call = Some(range);
        }
    }

    /// Whether the current function mentions `alloca`, whose objects belong to no block.
    fn calls_alloca(&self) -> bool {
        let function = self.funcs[self.cx.func.index()].span;
        self.ast().exprs.iter().any(|(expr, (start, _))| (function.start..function.end).contains(start)
 && matches!(expr, Expr::Ident(name) if matches!(cfa::plain_name(name), "alloca" | "alloca_with_align")))
    }

    /// If the call at `range` is a `musttail` call, emits a step at the function's closing brace,
    /// so that the locals' lifetimes end before the call. The arguments must already be evaluated.
    pub(super) fn leave_before_call(&mut self, range: Range) {
        if self.cx.tail_call == Some(range) {
            let end = self.funcs[self.cx.func.index()].span.end;
            self.emit(Op::Skip, range);
            self.emit(Op::Skip, (end - 1, end));
        }
    }

    /// If the current function has a forced tail call, lets its objects end before its closing brace.
    pub(super) fn shorten_lifetimes(&mut self) {
        if self.cx.tail_call.is_none() {
            return;
        }
        let function = self.funcs[self.cx.func.index()].span;
        for local in self.annotations.scopes.locals.values_mut() {
            if local.func == self.cx.func {
                let block = local.block.unwrap_or(function);
                local.block = Some(Span { end: block.end.min(function.end - 1), ..block });
                // Like the value of a statement expression, an argument may outlive the object.
                local.in_expression = true;
            }
        }
    }
}
