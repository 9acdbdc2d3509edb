// SPDX-License-Identifier: Apache-2.0
//! The values of expressions, and what a condition says about its variables.

use cfa::{CmpOp, ExprId, ExprKind, IntTy, PointerExpr, VarId};
use numeric::{Congruence, Interval};

use crate::Creation;
use crate::transfer::Transfer;
use crate::value::{Anchor, ObjectName, Offsets, Root, ThreadName, Value, Widening};

impl Transfer<'_, '_> {
    pub(crate) fn variable(&self, var: VarId) -> Value {
        let ty = self.module.vars[var.index()].ty;
        let Some(mut value) = self.state.variables.get(&var).cloned() else {
            return Value::any(ty, true);
        };
        value.numbers = value.numbers.and_then(|it| it.meet(Interval::of_type(ty)).non_empty());
        if !value.targets.is_empty() {
            let anchor = Anchor { root: Root::Variable(var), index: None };
            value.anchors.push((anchor, Interval::constant(0)));
        }
        value
    }

    /// The numbers that an expression may be.
    pub(crate) fn range(&mut self, id: ExprId) -> Interval {
        self.eval(id).range(self.module.exprs.ty(id))
    }

    pub(crate) fn eval(&mut self, id: ExprId) -> Value {
        let (exprs, expr) = (&self.module.exprs, self.module.exprs.get(id));
        match expr.kind {
            ExprKind::Const(number) => Value::constant(number),
            ExprKind::Var(var) => self.variable(var),
            ExprKind::Pointer(pointer) => self.eval_pointer(pointer, expr.ty),
            ExprKind::Cast(operand) => {
                let (value, from) = (self.eval(operand), exprs.ty(operand));
                if from.bits == expr.ty.bits {
                    return Value { numbers: value.numbers.map(|it| it.wrap(expr.ty)), ..value };
                }
                let number = Value::number(value.range(from).wrap(expr.ty));
                Value { is_opaque: value.may_be_address(), ..number }
            }
            ExprKind::Unary(op, operand) => {
                let value = self.eval(operand);
                let number = Value::number(value.range(expr.ty).unary(op, expr.ty));
                Value { is_opaque: value.may_be_address(), ..number }
            }
            ExprKind::Binary(op, left, right) => {
                let (ty, one, other) = (exprs.ty(left), self.eval(left), self.eval(right));
                let result = one.range(ty).binary(op, ty, other.range(exprs.ty(right)));
                let number = Value::number(result.unwrap_or(Interval::of_type(expr.ty)));
                Value { is_opaque: one.may_be_address() || other.may_be_address(), ..number }
            }
            ExprKind::Cmp(op, left, right) => Value::of_truth(self.compare(op, left, right)),
            ExprKind::Not(operand) => Value::of_truth(self.eval(operand).truth().map(|it| !it)),
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let decisive = matches!(expr.kind, ExprKind::Or(..));
                let truths = [self.eval(left).truth(), self.eval(right).truth()];
                let is_decided = truths.contains(&Some(decisive));
                Value::of_truth(if is_decided { Some(decisive) } else { truths[0].and(truths[1]) })
            }
            ExprKind::Ite(cond, yes, no) => match self.eval(cond).truth() {
                Some(truth) => self.eval(if truth { yes } else { no }),
                None => self.eval(yes).combine(&self.eval(no), Widening::NONE),
            },
            ExprKind::FloatCmp(..) => Value::of_truth(None),
            _ => {
                let is_opaque = exprs.operands(id).any(|it| self.eval(it).may_be_address());
                Value::any(expr.ty, is_opaque)
            }
        }
    }

    fn eval_pointer(&mut self, pointer: PointerExpr, ty: IntTy) -> Value {
        match pointer {
            PointerExpr::Address(object, offset) => {
                let name = self.domain.declared(self.state.thread, object);
                let anchor = Anchor { root: Root::Object(object), index: None };
                let anchors = vec![(anchor, Interval::constant(offset.into()))];
                Value { anchors, ..Value::pointer(name, offset.into()) }
            }
            PointerExpr::Offset { base, index, scale } => self.displaced(base, index, scale, ty),
            PointerExpr::Expose(pointer) => self.eval(pointer),
            PointerExpr::Distance(left, right) => match self.offsets_in_one_object(left, right) {
                Some([left, right]) => Value::number((left - right).wrap(ty)),
                None => Value::any(ty, true),
            },
        }
    }

    fn displaced(&mut self, base: ExprId, index: ExprId, scale: i64, ty: IntTy) -> Value {
        let signed = IntTy { signed: true, ..self.module.exprs.ty(index) };
        let (mut value, elements) = (self.eval(base), self.range(index).wrap(signed));
        let bytes = elements * Interval::constant(scale.into());
        let class = Offsets::within(elements).class * Congruence::constant(scale.into());
        for offsets in value.targets.values_mut() {
            *offsets = offsets.moved(Offsets { range: bytes, class, window: None });
        }
        let mut subscripted = Vec::new();
        for (anchor, distance) in &mut value.anchors {
            if anchor.index.is_none() && !self.module.exprs.is_constant(index) {
                subscripted.push((Anchor { index: Some((index, scale)), ..*anchor }, *distance));
            }
            *distance = *distance + bytes;
        }
        value.anchors.extend(subscripted);
        value.numbers = value.numbers.map(|numbers| (numbers + bytes).wrap(ty));
        Value { thread: None, ..value }
    }

    /// The offsets of two pointers, if they point into the same object for certain.
    pub(crate) fn offsets_in_one_object(
        &mut self,
        left: ExprId,
        right: ExprId,
    ) -> Option<[Interval; 2]> {
        let (one, other) = (self.eval(left).only_target()?, self.eval(right).only_target()?);
        (one.0 == other.0 && !self.is_summary(one.0)).then_some([one.1.range, other.1.range])
    }

    fn compare(&mut self, op: CmpOp, left: ExprId, right: ExprId) -> Option<bool> {
        let (ty, one, other) = (self.module.exprs.ty(left), self.eval(left), self.eval(right));
        if matches!(op, CmpOp::Eq | CmpOp::Ne) && (one.is_zero() || other.is_zero()) {
            let differs = if one.is_zero() { other.truth() } else { one.truth() };
            return differs.map(|differs| differs == (op == CmpOp::Ne));
        }
        // The identifiers of other threads may be used again.
        if let (CmpOp::Eq | CmpOp::Ne, Some(first), Some(second)) = (op, one.thread, other.thread)
            && (first == ThreadName::MAIN) != (second == ThreadName::MAIN)
        {
            return Some(op == CmpOp::Ne);
        }
        one.range(ty).compare(op, other.range(ty))
    }

    fn is_function(&self, object: ObjectName) -> bool {
        matches!(self.domain.objects[object.index()], (None, Creation::Declared(id)) if self.module.objects[id.index()].size == 0)
    }

    /// Keeps the executions in which a variable is a function, or is not. Returns whether the operands of the
    /// comparison are such; a call through a pointer is a chain of these.
    fn assume_function(&mut self, left: ExprId, right: ExprId, is_equal: bool) -> Option<bool> {
        let function =
            self.eval(right).only_target().filter(|(object, _)| self.is_function(*object));
        let (Some((function, at)), ExprKind::Var(var)) =
            (function, &self.module.exprs.get(left).kind)
        else {
            return Some(false);
        };
        let mut value = self.variable(*var);
        let is_start = |offsets: &Offsets| *offsets == Offsets::exactly(0);
        if value.is_opaque || !is_start(&at) || !value.targets.values().all(is_start) {
            return Some(false);
        }
        value.targets.retain(|&object, _| (object == function) == is_equal);
        value.numbers =
            value.numbers.filter(|numbers| !is_equal || *numbers != Interval::constant(0));
        (!value.is_empty()).then(|| self.refine(*var, value))?;
        Some(true)
    }

    /// Keeps the executions in which a condition has a truth value; `None` if there is none.
    pub(crate) fn assume(&mut self, cond: ExprId, truth: bool) -> Option<()> {
        if self.eval(cond).truth() == Some(!truth) {
            return None;
        }
        match self.module.exprs.get(cond).kind {
            ExprKind::Not(operand) => self.assume(operand, !truth),
            ExprKind::And(left, right) if truth => {
                self.assume(left, true).and(self.assume(right, true))
            }
            ExprKind::Or(left, right) if !truth => {
                self.assume(left, false).and(self.assume(right, false))
            }
            ExprKind::Cast(operand)
                if self.module.exprs.ty(operand).bits <= self.module.exprs.ty(cond).bits =>
            {
                self.assume(operand, truth)
            }
            ExprKind::Cmp(op, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                for (one, other) in [(left, right), (right, left)] {
                    if matches!(op, CmpOp::Eq | CmpOp::Ne) && self.eval(other).is_zero() {
                        return self.assume(one, op == CmpOp::Ne);
                    }
                }
                if matches!(op, CmpOp::Eq | CmpOp::Ne)
                    && (self.assume_function(left, right, op == CmpOp::Eq)?
                        || self.assume_function(right, left, op == CmpOp::Eq)?)
                {
                    return Some(());
                }
                let (one, other) = self.range(left).assume(op, self.range(right))?;
                self.restrict(left, one);
                self.restrict(right, other);
                Some(())
            }
            ExprKind::Var(var) => {
                let mut value = self.variable(var);
                let zero = Interval::constant(0);
                if truth {
                    value.numbers =
                        value.numbers.and_then(|it| Some(it.assume(CmpOp::Ne, zero)?.0));
                } else {
                    value = Value::number(zero);
                }
                self.refine(var, value);
                Some(())
            }
            _ => Some(()),
        }
    }

    /// Notes that an expression lies in a range, if it is a number in a variable.
    fn restrict(&mut self, id: ExprId, range: Interval) {
        match self.module.exprs.get(id).kind {
            ExprKind::Cast(operand) if self.range(operand).fits(self.module.exprs.ty(id)) => {
                self.restrict(operand, range);
            }
            ExprKind::Var(var) => {
                let value = self.variable(var);
                if let Some(numbers) = value.numbers.and_then(|it| it.meet(range).non_empty()) {
                    self.refine(var, Value { numbers: Some(numbers), ..value });
                }
            }
            _ => {}
        }
    }

    /// Replaces the value of a variable by a subset, also in the cell that it has been loaded from.
    fn refine(&mut self, var: VarId, mut value: Value) {
        value.anchors.retain(|(anchor, _)| anchor.root != Root::Variable(var));
        let source = self.state.sources.get(&var).copied();
        if let Some(cell) = source.and_then(|location| self.state.cell_mut(location)) {
            cell.value = value.without_anchors();
        }
        self.state.variables.insert(var, value);
    }
}
