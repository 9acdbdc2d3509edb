// SPDX-License-Identifier: Apache-2.0
//! Assumptions of the program and coverage goals, with their [`Mark`]s.

use c_expand::{Assumption, Emitter};
use cfa::{ExprId, Mark, NodeId};

use super::call::Call;
use super::{Lower, Val};
use crate::ast::{Binary, Expr, ExprRef, Range};

impl<'a> Lower<'a> {
    /// Lowers a call of an assumption function such as `__VERIFIER_assume`, or of the coverage goal
    /// `__CPROVER_cover`; `None` for other functions.
    pub(super) fn restriction_or_goal(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let &Call { name, args: &[cond], range, .. } = call else { return None };
        let mark = match name {
            "__VERIFIER_assume" | "__CPROVER_assume" | "__ESBMC_assume" => Some(Mark::Assumption),
            "__cpa_require" if self.options.has_contracts => Some(Mark::Precondition),
            "__cpa_assume" if self.options.has_contracts => None,
            "__CPROVER_cover" => return Some(self.cover(call, cond)),
            _ => return None,
        };
        if !matches!(name, "__VERIFIER_assume" | "__ESBMC_assume") {
            self.rely_on(Assumption::NoGuessedPointers, range);
        }
        // `assume(0)` is meant to end a branch.
        let is_literal = matches!(self.ast().expr(cond), Expr::Number(_) | Expr::Ident("false"));
        let mark = mark.filter(|&mark| {
            self.options.marks_restrictions
                && self.file < self.library
                && !(is_literal && mark == Mark::Assumption)
        });
        if mark == Some(Mark::Assumption) && self.unit().has_alternatives(cond) {
            self.call_site("__VERIFIER_assume", range);
            self.assume_parts(cond, Mark::Assumption);
            return Some(Val::Void);
        }
        let cond = self.truth_argument(call, cond);
        // What a contract assumes is no assumption that the program states.
        self.call_site(if name == "__cpa_assume" { name } else { "__VERIFIER_assume" }, range);
        match mark {
            Some(mark) => self.marked_assumption(cond, mark, range),
            None => self.only_if(cond, range),
        }
        Some(Val::Void)
    }

    /// The truth value of an argument after conversion to its possibly narrower parameter type.
    fn truth_argument(&mut self, call: &Call<'_, 'a>, arg: ExprRef) -> ExprId {
        let mut value = self.value(arg);
        let param = call.func.and_then(|it| self.signatures[it.index()].params.first().cloned());
        if let Some(ty) = param.filter(|ty| ty.storage(self.machine).is_some()) {
            value = self.convert(value, &ty, call.range);
        }
        self.condition(value, call.range)
    }

    /// Emits the assumption `cond` with `mark`. A condition with alternatives is split: `a || b` is
    /// assumed as `if (!a) assume(b)`, so that `b` gets marks of its own.
    fn assume_parts(&mut self, cond: ExprRef, mark: Mark) {
        let range = self.expr_range(cond);
        match *self.ast().expr(cond) {
            Expr::Binary(Binary::And, left, right) if self.unit().has_alternatives(cond) => {
                self.assume_parts(left, mark);
                self.assume_parts(right, mark);
            }
            Expr::Binary(Binary::Or, first, last) | Expr::Cond(first, None, last)
                if self.unit().has_alternatives(cond) =>
            {
                let (needed, after) = (self.fresh(), self.fresh());
                if matches!(self.ast().expr(cond), Expr::Cond(..)) {
                    self.branch(first, needed, after);
                } else {
                    self.branch(first, after, needed);
                }
                self.cur = needed;
                self.assume_parts(last, Mark::Alternative);
                self.flow_to(after, range);
            }
            _ => {
                let value = self.value(cond);
                let holds = self.condition(value, range);
                self.marked_assumption(holds, mark, range);
            }
        }
    }

    fn marked_assumption(&mut self, cond: ExprId, mark: Mark, range: Range) {
        let [yes, no] = [Mark::Satisfied, mark].map(|mark| self.marked_node(mark, range));
        self.assume(cond, yes, no, range);
        self.cur = yes;
    }

    /// Passes through a new node with a mark.
    pub(super) fn mark(&mut self, mark: Mark, range: Range) {
        let node = self.marked_node(mark, range);
        self.flow_to(node, range);
    }

    fn marked_node(&mut self, mark: Mark, range: Range) -> NodeId {
        let node = self.graph.node(self.cx.func, true);
        self.marks.push((mark, node, self.span(range)));
        node
    }

    fn cover(&mut self, call: &Call<'_, 'a>, cond: ExprRef) -> Val {
        let (cond, range) = (self.truth_argument(call, cond), call.range);
        // At the entry, so that a goal in dead code is listed too.
        let entry = self.funcs[self.cx.func.index()].body.map(|body| body.entry);
        if let Some(entry) = entry.filter(|_| self.is_evaluated()) {
            self.marks.push((Mark::Cover, entry, self.span(range)));
        }
        let after = self.emitter(range).enter_if(cond);
        self.mark(Mark::Satisfied, range);
        self.flow_to(after, range);
        Val::Void
    }
}
