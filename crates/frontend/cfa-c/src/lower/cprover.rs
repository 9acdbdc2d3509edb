// SPDX-License-Identifier: Apache-2.0
//! The harness language of CBMC: implication, bounded quantifiers and equality of structures.

use c_sema::quantifiers::{self, Bounds};
use cfa::{BinOp, IntTy, Op, Scope as VarScope, VarId};

use super::call::Call;
use super::{Init, Lower, Rank, Val};
use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

const UNBOUNDED: &str = "quantifier that does not start with bounds for its variable";

impl<'a> Lower<'a> {
    /// Lowers a call of one of CBMC's built-in functions; `None` for other functions.
    pub(super) fn cprover(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let name = match call.name {
            "__VERIFIER_nondet_memory" => "havoc_slice",
            name => name.strip_prefix("__CPROVER_")?,
        };
        match (name, call.args) {
            (name @ ("forall" | "exists"), &[block]) => {
                self.cx.blocks.push(super::Block::of(call.range));
                let value = self.quantifier(name == "forall", block, call.range);
                self.cx.blocks.pop();
                Some(value.unwrap_or_else(|| self.unsupported_value(UNBOUNDED, call.range)))
            }
            _ => {
                let (mut out, call) = self.library_call(call);
                c_libc::cprover::built_in(&mut out, name, &call)
            }
        }
    }

    pub(super) fn implication(&mut self, left: ExprRef, right: ExprRef, range: Range) -> Val {
        if matches!(self.ast().expr(right), Expr::Cond(_, Some(_), _))
            && self.expr_range(right).1 == range.1
        {
            return self.unsupported_value("'==>' before '?' without parentheses", range);
        }
        let premise = self.value(left);
        let premise = self.condition(premise, range);
        let is_vacuous = self.exprs.not(premise);
        let is_vacuous = self.int_value(is_vacuous);
        self.logical(false, is_vacuous, right, range)
    }

    /// Lowers `forall { T x; low <= x && x < high && .. ==> e }`, or its dual, to a loop.
    fn quantifier(&mut self, is_universal: bool, block: ExprRef, range: Range) -> Option<Val> {
        let unit = self.unit();
        let (decl, body) = quantifiers::parts(self.ast(), block)?;
        let (variable, alive) = (unit.declared_by(&decl.items.first()?.0)?, self.cx.alive);
        self.unevaluated(|lower| lower.declaration(decl));
        self.cx.alive = alive;
        let &super::Binding::Var(var, Type::Int(ty)) = self.binding_of(variable)? else {
            return None;
        };
        if let Expr::Cond(premise, None, conclusion) = *self.ast().expr(body)
            && !is_universal
            && self.unit().is_implication(premise, conclusion)
        {
            // The implication holds for a value that fails its premise.
            self.require_failure(var, ty.max(), (premise, true), range);
            return Some(self.constant(1, Type::int(self.machine)));
        }
        let Bounds { starts, limit } = quantifiers::bounds(unit, variable, body, is_universal);
        let mut start = (!ty.signed).then(|| self.exprs.constant(ty, 0));
        for least in starts {
            let value = self.value(least);
            start = Some(self.convert_int(value, &Type::Int(ty), range));
        }
        let (limit, [head, test, next, step, exhausted, found]) =
            (limit?, [(); 6].map(|()| self.fresh()));
        // If the least value fails the limit, as with an unsigned one, so do all negative values.
        let start = start.unwrap_or_else(|| {
            self.require_failure(var, ty.min(), limit, range);
            self.exprs.constant(ty, 0)
        });
        self.emit(Op::Assign { var, value: start }, range);
        self.flow_to(head, range);
        // A negative value may fail the comparison with an unsigned limit that a later one passes.
        let (current, compare) = (self.exprs.var(var, ty), self.fresh());
        let is_negative = self.exprs.outside(current, 0, ty.max());
        self.assume(is_negative, test, compare, range);
        self.cur = compare;
        match limit {
            (limit, true) => self.branch(limit, test, exhausted),
            (limit, false) => self.branch(limit, exhausted, test),
        }
        self.cur = test;
        if is_universal {
            self.branch(body, next, found)
        } else {
            self.branch(body, found, next)
        }
        self.cur = next;
        let (is_last, one) =
            (self.exprs.outside(current, ty.min(), ty.max() - 1), self.exprs.constant(ty, 1));
        self.assume(is_last, exhausted, step, range);
        let value = self.exprs.binary(BinOp::Add, current, one);
        self.edge(step, head, Op::Assign { var, value }, range);
        let [all, some] = [is_universal, !is_universal].map(|truth| self.exprs.truth_const(truth));
        let holds = self.join((exhausted, all), (found, some), &Type::int(self.machine), range);
        Some(self.int_value(holds))
    }

    /// Tests that a quantifier's bound excludes `value`: assigns it to `var`, and reaches an
    /// unsupported edge if the condition in `bound` then has the truth value in `bound`.
    fn require_failure(&mut self, var: VarId, value: i128, bound: (ExprRef, bool), range: Range) {
        let value = self.exprs.constant(self.vars[var.index()].ty, value);
        self.emit(Op::Assign { var, value }, range);
        let (passes, fails) = (self.fresh(), self.fresh());
        match bound {
            (cond, true) => self.branch(cond, passes, fails),
            (cond, false) => self.branch(cond, fails, passes),
        }
        self.cur = passes;
        self.unsupported(UNBOUNDED, range);
        self.flow_to(fails, range);
    }

    /// Zero-initialised global ghost variables, shared by all requests with the same `name` and
    /// `types`. See [`c_libc::Caller::state`].
    pub(super) fn state_of(&mut self, name: &str, types: Vec<IntTy>, range: Range) -> Vec<VarId> {
        let key = (name.to_owned(), types);
        if !self.applications.contains_key(&key) {
            let vars =
                Vec::from_iter(key.1.iter().map(|&ty| self.ghost(name, ty, VarScope::Global)));
            let zero = |(&var, &ty)| Op::Assign { var, value: self.exprs.constant(ty, 0) };
            let ops = vars.iter().zip(&key.1).map(zero).collect();
            self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
            self.applications.insert(key.clone(), vars);
        }
        self.applications[&key].clone()
    }
}
