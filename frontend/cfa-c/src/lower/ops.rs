// SPDX-License-Identifier: Apache-2.0
//! Binary operators, logical operators as values, and the conditional operator.

use cfa::ids::{ExprId, NodeId};
use cfa::ir::{BinOp, HavocOrigin, IntTy, Op};

use crate::ast::{Binary, Expr, ExprRef, Range};
use crate::types::{Type, common, common_arithmetic};

use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// A chain of left-nested binary operators, without recursion into the left operands.
    pub(super) fn binary_chain(&mut self, at: ExprRef) -> Val {
        let mut spine = Vec::new();
        let mut next = at;
        while let Expr::Binary(op, left, right) = self.ast().expr(next) {
            spine.push((*op, *right, self.expr_range(next)));
            next = *left;
        }
        let begin = self.begin();
        let mut value = self.value(next);
        let length = self.array_length(next).filter(|_| matches!(spine[..], [(Binary::Add, ..)]));
        for (op, right, range) in spine.into_iter().rev() {
            value = if matches!(op, Binary::And | Binary::Or) {
                self.logical(op == Binary::And, value, right, range)
            } else {
                let mut pending = [value];
                let right = self.sequence(begin, &mut pending, right, range);
                let [left] = pending;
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

    /// An arithmetic, bit, shift or comparison operator.
    pub(super) fn arithmetic(&mut self, op: Binary, left: Val, right: Val, range: Range) -> Val {
        if let Some(equal) = self.compare_structures(op, &left, &right, range) {
            return equal;
        }
        let comparison = op.is_comparison();
        let (left, right) = if comparison && (left.is_pointer_like() || right.is_pointer_like()) {
            // An integer is converted to the type of the pointer, as gcc does.
            let left = self.integer(left, range).0;
            let right = self.integer(right, range).0;
            if let Some(what) = self.unspecified_relation(left, right) {
                let what = what.into();
                let truth = self.havoc(HavocOrigin::Unmodelled { what }, &Type::Bool, range);
                return self.convert(truth, &Type::int(self.machine), range);
            }
            let ty = self.machine.size_type();
            (self.exprs.cast(left, ty), self.exprs.cast(right, ty))
        } else {
            let (left, right) = match self.pointer_arithmetic(op, left, right, range) {
                Ok(value) => return value,
                Err(operands) => operands,
            };
            if let Some(value) = opaque_result(op, &left, &right) {
                return value;
            }
            if let Some(format) = c_arith::common_format(&left, &right) {
                return match c_arith::float_arithmetic(
                    &mut self.emitter(range),
                    op,
                    format,
                    left,
                    right,
                ) {
                    Some(Val::Int(value, ty)) => Val::Int(self.bounded(value, range), ty),
                    Some(value) => value,
                    None => {
                        self.unsupported_value("floating-point value in place of an integer", range)
                    }
                };
            }
            let left = self.promoted(left, range);
            (left, self.promoted(right, range))
        };
        let result = c_arith::integer_operator(&mut self.exprs, op, left, right);
        let result = self.bounded(result, range);
        if comparison {
            self.int_value(result)
        } else {
            Val::Int(result, Type::Int(self.exprs.ty(result)))
        }
    }

    /// Pointer addition and subtraction. Returns the operands as `Err` for any other operation.
    fn pointer_arithmetic(
        &mut self,
        op: Binary,
        left: Val,
        right: Val,
        range: Range,
    ) -> Result<Val, (Val, Val)> {
        match (op, left, right) {
            (Binary::Sub, Val::Int(a, Type::Pointer(of)), Val::Int(b, Type::Pointer(_))) => {
                let signed = IntTy { bits: self.machine.pointer_bits, signed: true };
                let bytes = self.exprs.distance(a, b);
                let Some(size) =
                    self.size_of(&of).filter(|size| self.exprs.as_const(*size) != Some(0))
                else {
                    return Ok(self.unsupported_value(
                        format!("difference of pointers to a {}", of.describe()),
                        range,
                    ));
                };
                let size = self.exprs.cast(size, signed);
                let expr = self.exprs.binary(BinOp::Div, bytes, size);
                Ok(Val::Int(self.bounded(expr, range), Type::Int(signed)))
            }
            (
                Binary::Add | Binary::Sub,
                Val::Int(base, Type::Pointer(of)),
                index @ Val::Int(..),
            ) => {
                let addr = self.element(base, index, &of, op == Binary::Sub, range);
                Ok(Val::Int(addr, Type::Pointer(of)))
            }
            (Binary::Add, index @ Val::Int(..), Val::Int(base, Type::Pointer(of))) => {
                let addr = self.element(base, index, &of, false, range);
                Ok(Val::Int(addr, Type::Pointer(of)))
            }
            (_, left, right) => Err((left, right)),
        }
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

    /// A value of type `int`, such as a truth value, whose expression may have another width.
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
        if self.mentions(cond, "enum") {
            // Enumerators that the condition declares are in scope in the branches.
            self.type_of(cond);
        }
        let before = self.cur;
        // Lower the arms first, unconnected: their side effects determine how the condition is
        // lowered.
        let yes_start = self.fresh();
        self.cur = yes_start;
        let yes_value = self.value(yes);
        let yes_end = self.cur;
        let no_start = self.fresh();
        self.cur = no_start;
        let no_value = self.second_arm([yes, no], range, Self::value);
        let no_end = self.cur;
        self.cur = before;
        let pure = yes_start == yes_end
            && !self.is_checked(cfa::Fault::LossyConversion)
            && no_start == no_end
            && matches!((&yes_value, &no_value), (Val::Int(..), Val::Int(..)));
        let result = self.common_type(&yes_value, &no_value);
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
            return Val::Int(expr, ty);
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
            (Val::Int(..), Val::Int(..)) => unreachable!("two integers have a common type"),
        }
    }

    fn elvis(&mut self, cond: ExprRef, no: ExprRef, range: Range) -> Val {
        if self.is_implication(cond, no) {
            return self.implication(cond, no, range);
        }
        let value = self.value(cond);
        let kept = if value.is_multiword() {
            value
        } else {
            let (cond, cond_ty) = self.integer(value, range);
            Val::Int(self.saved_as(cond, &cond_ty, range), cond_ty)
        };
        let (yes, other) = (self.fresh(), self.fresh());
        let truth = self.condition(kept.clone(), range);
        self.assume(truth, yes, other, range);
        self.cur = other;
        let value = self.value(no);
        if kept.is_multiword() || value.is_multiword() {
            return self.join_multiword([(yes, kept), (self.cur, value)], range);
        }
        let ty = self.common_type(&kept, &value).unwrap_or(Type::int(self.machine));
        let b = self.convert_int(value, &ty, range);
        let no_end = std::mem::replace(&mut self.cur, yes);
        let a = self.convert_int(kept, &ty, range);
        let expr = self.join((self.cur, a), (no_end, b), &ty, range);
        Val::Int(expr, ty)
    }

    /// The result type of a conditional expression, unless it is opaque.
    fn common_type(&self, yes: &Val, no: &Val) -> Option<Type> {
        let ty = |value: &Val| match value {
            Val::Int(_, ty) | Val::Opaque(ty, _) => Some(ty.decayed()),
            Val::Aggregate(..) | Val::Void => None,
        };
        let (a, b) = (ty(yes)?, ty(no)?);
        let null = |value: &Val| {
            value.pointee() == Some(&Type::Void)
                && matches!(value, Val::Int(expr, _) if self.exprs.as_const(*expr) == Some(0))
        };
        match (&a, &b) {
            (Type::Pointer(_), Type::Pointer(_)) if null(yes) => Some(b),
            (Type::Pointer(_), Type::Pointer(_)) if null(no) => Some(a),
            (Type::Pointer(_), Type::Pointer(inner)) => {
                Some(if **inner == Type::Void { b } else { a })
            }
            (Type::Pointer(_), Type::Int(_) | Type::BitInt(_) | Type::Bool) => Some(a),
            (Type::Int(_) | Type::BitInt(_) | Type::Bool, Type::Pointer(_)) => Some(b),
            (Type::Float(..), _) | (_, Type::Float(..)) => {
                c_arith::common_format(yes, no).map(|format| Type::of_format(format, self.machine))
            }
            (Type::BitInt(_), Type::BitInt(_) | Type::Int(_) | Type::Bool)
            | (Type::Int(_) | Type::Bool, Type::BitInt(_)) => {
                common_arithmetic(&a, &b, self.machine)
            }
            _ => match (a.storage(self.machine), b.storage(self.machine)) {
                (Some(a), Some(b)) => Some(Type::Int(common(a, b, self.machine))),
                _ => None,
            },
        }
    }
}

/// The result of an operator on an opaque operand, if that result is also opaque.
fn opaque_result(op: Binary, left: &Val, right: &Val) -> Option<Val> {
    let (l, r) = (left.ty(), right.ty());
    match op {
        Binary::Sub if l.is_pointer_like() && r.is_pointer_like() => None,
        Binary::Add | Binary::Sub if l.is_pointer_like() => Some(pointer(l, left)),
        Binary::Add if r.is_pointer_like() => Some(pointer(r, right)),
        _ => None,
    }
}

/// The result of pointer arithmetic; arrays become pointers.
fn pointer(ty: Type, value: &Val) -> Val {
    let why = match value {
        Val::Opaque(_, why) => why.clone(),
        Val::Int(..) | Val::Aggregate(..) | Val::Void => "pointer".into(),
    };
    match ty {
        Type::Array(element, _) | Type::Vla(element, _) => Val::Opaque(Type::Pointer(element), why),
        other => Val::Opaque(other, why),
    }
}
