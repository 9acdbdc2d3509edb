// SPDX-License-Identifier: Apache-2.0
//! The harness language of CBMC: implication, bounded quantifiers and uninterpreted functions.

use cfa::{BinOp, CmpOp, ExprId, HavocOrigin, IntTy, Op, Scope as VarScope, VarId};

use super::call::Call;
use super::{Init, Lower, Rank, Scope, Val};
use crate::ast::{Binary, Expr, ExprRef, Range, Stmt};
use crate::types::Type;

/// The most scalar members of structures that are compared.
const MAX_MEMBERS: usize = 64;
/// The number of applications of an uninterpreted function that are remembered.
const APPLICATIONS: usize = 24;

/// The latest applications of an uninterpreted function: whether there was one, its result and its
/// arguments.
pub(super) type Applications = Vec<Vec<VarId>>;

impl<'a> Lower<'a> {
    /// Lowers a call of one of CBMC's built-in functions; `None` for other functions.
    pub(super) fn cprover(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        match (call.name.strip_prefix("__CPROVER_")?, call.args) {
            (name @ ("forall" | "exists"), &[block]) => {
                let depth = self.scopes.len();
                self.scopes.push(Scope::of(call.range));
                let value = self.quantifier(name == "forall", block, call.range);
                self.scopes.truncate(depth);
                Some(value.unwrap_or_else(|| {
                    self.unsupported_value(
                        "quantifier that does not start with bounds for its variable",
                        call.range,
                    )
                }))
            }
            (name, _) if name.starts_with("uninterpreted_") => self.uninterpreted(call),
            (name, _) => self.cprover_predicate(name, call),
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
        Some(Val::Int(if op == Binary::Eq { all } else { self.exprs.not(all) }, Type::INT))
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
        let is_vacuous = Val::Int(self.exprs.not(premise), Type::INT);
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
        let (name, alive) = (decl.items.first()?.0.name()?.0, self.cx.alive);
        self.unevaluated(|lower| lower.local_declaration(decl));
        self.cx.alive = alive;
        let &super::Binding::Var(var, Type::Int(ty)) = self.lookup(name)? else { return None };
        let mut open = vec![match *self.ast().expr(body) {
            _ if !is_universal => body,
            Expr::Cond(premise, None, conclusion) if self.is_implication(premise, conclusion) => {
                premise
            }
            _ => return None,
        }];
        let (mut start, mut limit) = ((!ty.signed).then(|| self.exprs.constant(ty, 0)), None);
        while let Some(conjunct) = open.pop() {
            let (less, greater) = match *self.ast().expr(conjunct) {
                Expr::Binary(Binary::And, left, right) => {
                    open.extend([right, left]);
                    continue;
                }
                Expr::Binary(Binary::Lt | Binary::Le, less, greater)
                | Expr::Binary(Binary::Gt | Binary::Ge, greater, less) => (less, greater),
                _ => break,
            };
            let is_bound = |variable, other| {
                matches!(self.ast().expr(variable), Expr::Ident(own) if *own == name)
                    && !self.mentions(other, name)
            };
            if is_bound(less, greater) {
                limit.get_or_insert(conjunct);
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
        self.emit(Op::Assign { var, value: start? }, range);
        self.flow_to(head, range);
        // A negative value may fail the comparison with an unsigned limit that a later one passes.
        let (current, compare) = (self.exprs.var(var, ty), self.fresh());
        let is_negative = self.exprs.outside(current, 0, ty.max());
        self.assume(is_negative, test, compare, range);
        self.cur = compare;
        self.branch(limit, test, exhausted);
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
        Some(Val::Int(self.join((exhausted, all), (found, some), &Type::INT, range), Type::INT))
    }

    /// Ackermann's reduction over the latest applications. Once older ones are forgotten, new results
    /// are unmodelled.
    fn uninterpreted(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let (signature, range) = (self.signatures[call.func?.index()].clone(), call.range);
        let types: Option<Vec<IntTy>> = [&Type::Bool, &signature.ret]
            .into_iter()
            .chain(&signature.params)
            .map(|ty| ty.storage(self.machine))
            .collect();
        let log = self.applications(
            call.name,
            &types.filter(|types| types.len() == call.args.len() + 2)?,
            range,
        );
        let mut row = vec![self.exprs.constant(self.vars[log[0][0].index()].ty, 1)];
        for (value, ty) in self.values(call, &signature.params).into_iter().zip(&signature.params) {
            let value = self.convert_int(value, ty, range);
            row.push(self.saved_as(value, ty, range));
        }
        let read = |var: &VarId| self.exprs.var(*var, self.vars[var.index()].ty);
        let values: Vec<ExprId> = log.iter().flatten().map(read).collect();
        let rows = Vec::from_iter(values.chunks(row.len() + 1));
        let what = format!("more than {APPLICATIONS} applications of '{}'", call.name).into();
        let branches = [self.fresh(), self.fresh()];
        self.assume(rows[APPLICATIONS - 1][0], branches[0], branches[1], range);
        let origins =
            [HavocOrigin::Unmodelled { what }, HavocOrigin::Nondet { function: call.name.into() }];
        let [forgotten, new] = [0, 1].map(|case| {
            self.cur = branches[case];
            let value = self.havoc(origins[case].clone(), &signature.ret, range);
            (self.cur, self.integer(value, range).0)
        });
        let mut result = self.join(forgotten, new, &signature.ret, range);
        for earlier in &rows {
            let same = earlier[2..].iter().zip(&row[1..]).fold(earlier[0], |all, (&old, &new)| {
                let equal = self.exprs.cmp(CmpOp::Eq, old, new);
                self.exprs.and(all, equal)
            });
            result = self.exprs.ite(same, earlier[1], result);
        }
        row.insert(1, self.saved_as(result, &signature.ret, range));
        let shifted = Vec::from_iter(log.iter().flatten().zip(row.iter().chain(&values)));
        shifted
            .into_iter()
            .rev()
            .for_each(|(&var, &value)| self.emit(Op::Assign { var, value }, range));
        Some(Val::Int(row[1], signature.ret))
    }

    fn applications(&mut self, name: &str, types: &[IntTy], range: Range) -> Applications {
        let key = (name.to_owned(), types.to_vec());
        if !self.applications.contains_key(&key) {
            let row =
                |_| Vec::from_iter(types.iter().map(|&ty| self.ghost(name, ty, VarScope::Global)));
            let log: Applications = (0..APPLICATIONS).map(row).collect();
            let zero = |&var: &VarId| Op::Assign {
                var,
                value: self.exprs.constant(self.vars[var.index()].ty, 0),
            };
            let ops = log.iter().flatten().map(zero).collect();
            self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
            self.applications.insert(key.clone(), log);
        }
        self.applications[&key].clone()
    }
}
