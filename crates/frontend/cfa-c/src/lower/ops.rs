// SPDX-License-Identifier: Apache-2.0
//! Binary operators, logical operators as values, and the conditional operator.

use c_sema::common_of_arms;
use cfa::ir::{HavocOrigin, Op};
use cfa::{ExprId, NodeId};

use crate::ast::{Binary, Expr, ExprRef, Range};
use crate::types::Type;

use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// A chain of left-nested binary operators, without recursion into the left operands.
    pub(super) fn binary_chain(&mut self, at: ExprRef) -> Val {
        if let Some(position) = self.aligned_in_obstack(at) {
            return position;
        }
        let mut spine = Vec::new();
        let mut next = at;
        while let Expr::Binary(op, left, right) = self.ast().expr(next) {
            if op.is_comparison() || *op == Binary::Sub {
                self.mark_end_pointer(*left);
                self.mark_end_pointer(*right);
            }
            spine.push((*op, [*left, *right], self.expr_range(next)));
            next = *left;
        }
        let begin = self.begin();
        let mut value = self.value(next);
        let length = self.array_length(next).filter(|_| matches!(spine[..], [(Binary::Add, ..)]));
        for (op, operands @ [_, right], range) in spine.into_iter().rev() {
            value = if matches!(op, Binary::And | Binary::Or) {
                self.logical(op == Binary::And, value, right, range)
            } else {
                let is_range_test =
                    op.is_comparison() && operands.iter().any(|&it| self.is_bound_of_chunk(it));
                let mut pending = [value];
                let mut right = self.sequence(begin, &mut pending, right, range);
                let [mut left] = pending;
                if is_range_test {
                    let address = Type::Int(self.machine.size_type());
                    [left, right] = [left, right].map(|it| self.convert(it, &address, range));
                }
                if let Some(length) = length {
                    self.check_array_sum(
                        &left,
                        length,
                        &right.clone().standard(self.machine),
                        range,
                    );
                }
                self.checked_arithmetic(op, left, right, range)
            };
        }
        value
    }

    /// An arithmetic, bit, shift or comparison operator, without its checks.
    pub(super) fn arithmetic(&mut self, op: Binary, left: Val, right: Val, range: Range) -> Val {
        if let Some(equal) =
            c_libc::cprover::compare_structures(&mut self.emitter(range), op, &left, &right)
        {
            return equal;
        }
        if op.is_comparison()
            && (left.is_pointer_like() || right.is_pointer_like())
            && let (&Val::Int(one, _), &Val::Int(other, _)) = (&left, &right)
            && let Some(what) = self.unspecified_relation(one, other)
        {
            let origin = HavocOrigin::Unmodelled { what: what.into() };
            let truth = self.havoc(origin, &Type::Bool, range);
            return self.convert(truth, &Type::int(self.machine), range);
        }
        c_expand::arith::scalar_operator(&mut self.emitter(range), op, left, right)
    }

    /// Why constant pointers to different objects may compare equal: one is past the end of its object
    /// and the other at the start of its own (C17 6.5.9p6), or they point into literals that overlap.
    fn unspecified_relation(&self, left: ExprId, right: ExprId) -> Option<&'static str> {
        let ((one, a), (other, b)) = (self.exprs.as_address(left)?, self.exprs.as_address(right)?);
        if one == other {
            return None;
        }
        let literals = &self.annotations.literals;
        if let (Some(one), Some(other)) = (literals.get(&one), literals.get(&other))
            && one.may_overlap(other, i128::from(a) - i128::from(b))
        {
            return Some(cfa_passes::OVERLAP_OF_LITERALS);
        }
        let is_end = |object: cfa::ObjectId, offset: i64| {
            offset != 0 && offset.cast_unsigned() == self.memory.objects[object.index()].size
        };
        let may_be_adjacent = is_end(one, a) && b == 0 || is_end(other, b) && a == 0;
        may_be_adjacent.then_some("order of addresses of different objects")
    }

    /// `left && right` or `left || right` as a value.
    pub(super) fn logical(&mut self, is_and: bool, left: Val, right: ExprRef, range: Range) -> Val {
        let left = self.condition(left, range);
        let before = self.cur;
        let start = self.fresh();
        self.cur = start;
        let value = self.value(right);
        let right = self.condition(value, range);
        if self.cur == start {
            self.cur = before;
            let expr =
                if is_and { self.exprs.and(left, right) } else { self.exprs.or(left, right) };
            let expr = self.bounded(expr, range);
            return self.int_value(expr);
        }
        let end = std::mem::replace(&mut self.cur, before);
        match self.exprs.as_const(left).map(|value| (value != 0) == is_and) {
            // The right operand decides.
            Some(true) => {
                self.flow_to(start, range);
                self.cur = end;
                let truth = self.exprs.truth(right);
                self.int_value(truth)
            }
            Some(false) => self.constant(i128::from(!is_and), Type::int(self.machine)),
            None => {
                let (yes, no) = (self.fresh(), self.fresh());
                let (on_true, on_false) = if is_and { (start, no) } else { (yes, start) };
                self.assume(left, on_true, on_false, range);
                self.cur = end;
                self.assume(right, yes, no, range);
                let one = self.exprs.truth_const(true);
                let zero = self.exprs.truth_const(false);
                let expr = self.join((yes, one), (no, zero), &Type::int(self.machine), range);
                self.int_value(expr)
            }
        }
    }

    /// Casts `value`, such as a truth value of another width, to the target's `int`.
    pub(super) fn int_value(&mut self, value: ExprId) -> Val {
        Val::Int(self.exprs.cast(value, self.machine.int()), Type::int(self.machine))
    }

    /// Joins two branches, merging their values in a temporary.
    pub(super) fn join(
        &mut self,
        (one, a): (NodeId, ExprId),
        (other, b): (NodeId, ExprId),
        of: &Type,
        range: Range,
    ) -> ExprId {
        let ty = self.exprs.ty(a);
        let var = self.temporary(ty);
        self.describe(var, of);
        let after = self.fresh();
        self.edge(one, after, Op::Assign { var, value: a }, range);
        self.edge(other, after, Op::Assign { var, value: b }, range);
        self.cur = after;
        self.exprs.var(var, ty)
    }

    /// `cond ? yes : no`, and GNU's `cond ?: no`.
    pub(super) fn conditional(
        &mut self,
        cond: ExprRef,
        yes: Option<ExprRef>,
        no: ExprRef,
        range: Range,
    ) -> Val {
        let Some(yes) = yes else { return self.elvis(cond, no, range) };
        let before = self.cur;
        self.start_choice(cond, [yes, no]);
        // Lower the arms first, unconnected: their side effects determine how the condition is
        // lowered.
        let yes_start = self.fresh();
        self.cur = yes_start;
        let yes_value = self.value(yes);
        self.note_arm(cond, yes, &yes_value);
        let yes_end = self.cur;
        let no_start = self.fresh();
        self.cur = no_start;
        let no_value = self.second_arm([yes, no], range, Self::value);
        self.note_arm(cond, no, &no_value);
        let no_end = self.cur;
        self.cur = before;
        let pure = yes_start == yes_end
            && !self.is_checked(cfa::Fault::LossyConversion)
            && no_start == no_end
            && matches!((&yes_value, &no_value), (Val::Int(..), Val::Int(..)));
        let result = self.common_type([yes, no], &yes_value, &no_value);
        if pure && let Some(ty) = result {
            let value = self.value(cond);
            let cond = self.condition(value, range);
            let a = self.convert_int(yes_value, &ty, range);
            let b = self.convert_int(no_value, &ty, range);
            let expr = self.exprs.ite(cond, a, b);
            return Val::Int(self.bounded(expr, range), ty);
        }
        let place = match &yes_value {
            Val::Aggregate(_, ty) => Some(self.value_place(ty, range)),
            _ => None,
        };
        self.branch(cond, yes_start, no_start);
        if yes_value.is_multiword() || no_value.is_multiword() {
            return self.join_multiword([(yes_end, yes_value), (no_end, no_value)], range);
        }
        if let Some(ty) = result {
            self.cur = yes_end;
            let a = self.convert_implicitly(yes_value, &ty, range);
            let yes_end = self.cur;
            self.cur = no_end;
            let b = self.convert_implicitly(no_value, &ty, range);
            let no_end = self.cur;
            let expr = self.join((yes_end, a), (no_end, b), &ty, range);
            // A null pointer stays a constant, which <obstack.h> relies on when it subtracts one.
            let chosen = self.unit().constant_value(cond).map(|it| if it != 0 { a } else { b });
            let null = chosen
                .filter(|&it| matches!(ty, Type::Pointer(_)) && self.exprs.as_const(it) == Some(0));
            return Val::Int(null.unwrap_or(expr), ty);
        }
        if let (Val::Aggregate(a, ty), Val::Aggregate(b, other)) = (&yes_value, &no_value)
            && ty == other
            && let Some(place) = place
        {
            self.cur = yes_end;
            self.copy(&place, a, ty, range);
            let yes_end = std::mem::replace(&mut self.cur, no_end);
            self.copy(&place, b, ty, range);
            self.edge(yes_end, self.cur, Op::Skip, range);
            return Val::Aggregate(place, ty.clone());
        }
        let after = self.fresh();
        self.edge(yes_end, after, Op::Skip, range);
        self.edge(no_end, after, Op::Skip, range);
        self.cur = after;
        match (yes_value, no_value) {
            (Val::Aggregate(..), _) | (_, Val::Aggregate(..)) => {
                self.unsupported_value("conditional expression of different structures", range)
            }
            (Val::Void, _) | (_, Val::Void) => Val::Void,
            (Val::Opaque(a, _), Val::Opaque(b, other)) if b.is_float() && !a.is_float() => {
                Val::Opaque(b, other)
            }
            (Val::Opaque(a, why), _) | (_, Val::Opaque(a, why)) => Val::Opaque(a, why),
            (Val::Int(..), Val::Int(..)) => {
                self.unsupported_value("conditional expression of these types", range)
            }
        }
    }

    fn elvis(&mut self, cond: ExprRef, no: ExprRef, range: Range) -> Val {
        if self.unit().is_implication(cond, no) {
            return self.implication(cond, no, range);
        }
        self.start_choice(cond, [cond, no]);
        let value = self.value(cond);
        let kept = if value.is_multiword() {
            value
        } else {
            let (cond, cond_ty) = self.integer(value, range);
            Val::Int(self.saved_as(cond, &cond_ty, range), cond_ty)
        };
        let (start, other) = (self.fresh(), self.fresh());
        let truth = self.condition(kept.clone(), range);
        self.assume(truth, start, other, range);
        self.cur = start;
        self.note_arm(cond, cond, &kept);
        let yes = std::mem::replace(&mut self.cur, other);
        let value = self.value(no);
        self.note_arm(cond, no, &value);
        if kept.is_multiword() || value.is_multiword() {
            return self.join_multiword([(yes, kept), (self.cur, value)], range);
        }
        let ty = self.common_type([cond, no], &kept, &value).unwrap_or(Type::int(self.machine));
        let b = self.convert_int(value, &ty, range);
        let no_end = std::mem::replace(&mut self.cur, yes);
        let a = self.convert_int(kept, &ty, range);
        let expr = self.join((self.cur, a), (no_end, b), &ty, range);
        Val::Int(expr, ty)
    }

    /// The result type of a conditional expression, if it is a scalar type.
    fn common_type(&self, arms: [ExprRef; 2], yes: &Val, no: &Val) -> Option<Type> {
        let is_null = |at: usize| self.unit().is_null_pointer(arms[at]) == Some(true);
        let ty = common_of_arms([yes, no].map(|arm| arm.ty().decayed()), is_null, self.machine)?;
        ty.storage(self.machine).and(Some(ty))
    }
}
