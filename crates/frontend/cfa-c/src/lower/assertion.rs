// SPDX-License-Identifier: Apache-2.0
//! Calls of bodyless assertion functions. Every failure passes a call site of [`FAILURE`].

use cfa::assertions::{AssertionFunction, FAILURE};
use cfa::{FuncId, NodeId};
use cfa_passes::Failure;

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

use super::{Lower, Val};

impl Lower<'_> {
    /// Applies `lower` to the arm `no` of a conditional expression. In `c ? (void)0 : abort()`, the
    /// `assert` of avr-libc, that arm is also recorded as an assertion failure.
    pub(super) fn second_arm<T>(
        &mut self,
        [yes, no]: [ExprRef; 2],
        range: Range,
        lower: impl FnOnce(&mut Self, ExprRef) -> T,
    ) -> T {
        let ast = self.ast();
        if let (Expr::Cast(_, zero), Expr::Call(callee, _)) = (ast.expr(yes), ast.expr(no))
            && let (Expr::Number("0"), Expr::Ident("abort")) = (ast.expr(*zero), ast.expr(*callee))
            && self.unit().type_of(yes) == Type::Void
        {
            let site = self.call_site(FAILURE, range);
            let value = lower(self, no);
            self.note_failure(site, self.cur, range);
            return value;
        }
        lower(self, no)
    }

    /// Records an assertion failure at `site`, where executions end. `next` is the node at which
    /// they would otherwise continue.
    fn note_failure(&mut self, site: NodeId, next: NodeId, range: Range) {
        let span = self.span(range);
        self.annotations.failures.push(Failure { site, next, span });
    }

    /// Lowers a call of an assertion function with the evaluated arguments `values`; `None` if
    /// `name` is no such function.
    pub(super) fn assertion(
        &mut self,
        name: &str,
        func: Option<FuncId>,
        values: &[Val],
        range: Range,
    ) -> Option<Val> {
        let kind = AssertionFunction::called(name, values.len())?;
        let signature = func.map(|func| self.signatures[func.index()].clone());
        let after = self.fresh();
        if name != FAILURE {
            self.call_site(name, range);
        }
        if kind == AssertionFunction::Conditional {
            let mut value = values[0].clone();
            // The declared parameter may be narrower than the argument.
            if let Some(ty) = signature.as_ref().and_then(|signature| signature.params.first()) {
                value = self.convert(value, ty, range);
            }
            let (cond, failed) = (self.condition(value, range), self.fresh());
            self.assume(cond, after, failed, range);
            self.cur = failed;
        }
        let site = self.call_site(FAILURE, range);
        // The assertions of verifiers do not abort, which matters under a property that ignores
        // them.
        if kind == AssertionFunction::Conditional && name != "assert" {
            self.flow_to(after, range);
        } else {
            self.check_exit(cfa::Roots::StaticAndStack, range);
            self.note_failure(site, after, range);
        }
        self.cur = after;
        let ret = signature.map_or(Type::int(self.machine), |signature| signature.ret);
        Some(if ret.storage(self.machine).is_some() { self.constant(0, ret) } else { Val::Void })
    }
}
