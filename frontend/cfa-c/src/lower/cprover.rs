// SPDX-License-Identifier: Apache-2.0
//! The harness language of CBMC: implication, bounded quantifiers and equality of structures.

use cfa::{BinOp, CmpOp, IntTy, Op, Scope as VarScope, VarId};

use super::call::Call;
use super::{Init, Lower, Rank, Scope, Val};
use crate::ast::{Binary, Expr, ExprRef, Range, Stmt, Unary};
use crate::types::Type;

/// The most scalar members of structures that are compared.
const MAX_MEMBERS: usize = 64;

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
                let depth = self.scopes.len();
                self.scopes.push(Scope::of(call.range));
                let value = self.quantifier(name == "forall", block, call.range);
                self.scopes.truncate(depth);
                Some(value.unwrap_or_else(|| self.unsupported_value(UNBOUNDED, call.range)))
            }
            _ => {
                let (mut out, call) = self.library_call(call);
                c_libc::cprover(&mut out, name, &call)
            }
        }
    }

    /// Lowers `==` or `!=` of two structures, which compares their members.
    pub(super) fn compare_structures(
        &mut self,
        op: Binary,
        left: &Val,
        right: &Val,
        range: Range,
    ) -> Option<Val> {
        let (
            Binary::Eq | Binary::Ne,
            Val::Aggregate(a, ty @ Type::Record(_)),
            Val::Aggregate(b, same),
        ) = (op, left, right)
        else {
            return None;
        };
        let mut all = self.exprs.truth_const(true);
        for leaf in crate::layout::leaves(ty, &self.records, self.machine, MAX_MEMBERS)
            .filter(|_| ty == same)?
        {
            let [a, b] = [a, b].map(|place| {
                let place = self.offset_place(place, leaf.offset);
                self.load(&place, leaf.ty, None, range)
            });
            let equal = self.exprs.cmp(CmpOp::Eq, a, b);
            all = self.exprs.and(all, equal);
        }
        let holds = if op == Binary::Eq { all } else { self.exprs.not(all) };
        Some(self.int_value(holds))
    }

    /// Whether what was parsed as `left ?: right` is `left ==> right`.
    pub(super) fn is_implication(&self, left: ExprRef, right: ExprRef) -> bool {
        let between = self.expr_range(left).1 as usize..self.expr_range(right).0 as usize;
        self.sources[self.file]
            .text
            .as_bytes()
            .get(between)
            .is_some_and(|text| c_syntax::without_comments(text).contains("==>"))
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
        let Expr::Block(stmts) = self.ast().expr(block) else { return None };
        let (Stmt::Decl(decl), &Stmt::Expr(body)) =
            (self.ast().stmt(*stmts.first()?), self.ast().stmt(*stmts.get(1)?))
        else {
            return None;
        };
        let body = match self.ast().expr(body) {
            Expr::Block(only)
                if let [only] = only[..]
                    && let Stmt::Expr(inner) = *self.ast().stmt(only) =>
            {
                inner
            }
            _ => body,
        };
        let (name, alive) = (decl.items.first()?.0.name()?.0, self.cx.alive);
        self.unevaluated(|lower| lower.local_declaration(decl));
        self.cx.alive = alive;
        let &super::Binding::Var(var, Type::Int(ty)) = self.lookup(name)? else { return None };
        if let Expr::Cond(premise, None, conclusion) = *self.ast().expr(body)
            && !is_universal
            && self.is_implication(premise, conclusion)
        {
            // The implication holds for a value that fails its premise.
            self.require_failure(var, ty.max(), (premise, true), range);
            return Some(self.constant(1, Type::int(self.machine)));
        }
        // The parts of the body, each with the truth that it has for the values that matter.
        let mut open = vec![match *self.ast().expr(body) {
            Expr::Cond(premise, None, conclusion)
                if is_universal && self.is_implication(premise, conclusion) =>
            {
                (premise, true)
            }
            _ => (body, !is_universal),
        }];
        let (mut start, mut limit) = ((!ty.signed).then(|| self.exprs.constant(ty, 0)), None);
        while let Some((part, truth)) = open.pop() {
            let (less, greater) = match (self.ast().expr(part), truth) {
                (&Expr::Binary(Binary::And, left, right), true)
                | (&Expr::Binary(Binary::Or, left, right), false) => {
                    open.extend([(right, truth), (left, truth)]);
                    continue;
                }
                (&Expr::Unary(Unary::Not, inner), _) => {
                    open.push((inner, !truth));
                    continue;
                }
                (&Expr::Binary(Binary::Lt | Binary::Le, less, greater), true)
                | (&Expr::Binary(Binary::Gt | Binary::Ge, greater, less), true)
                | (&Expr::Binary(Binary::Lt | Binary::Le, greater, less), false)
                | (&Expr::Binary(Binary::Gt | Binary::Ge, less, greater), false) => (less, greater),
                _ => break,
            };
            let is_bound = |variable, other| {
                matches!(self.ast().expr(variable), Expr::Ident(own) if *own == name)
                    && !self.mentions(other, name)
            };
            if is_bound(less, greater) {
                limit.get_or_insert((part, truth));
            } else if is_bound(greater, less) && self.type_of(less) == Type::Int(ty)
                || matches!(self.ast().expr(less), Expr::Number("0"))
                    && matches!(self.ast().expr(greater), Expr::Ident(own) if *own == name)
            {
                let value = self.value(less);
                start = Some(self.convert_int(value, &Type::Int(ty), range));
            }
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

    /// A quantifier is unsupported if a bound has the given truth for this value of its variable.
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

    /// See [`c_libc::Caller::state`].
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
