// SPDX-License-Identifier: Apache-2.0
//! Evaluation in modular arithmetic. A form is reduced into its type only where an operator needs
//! the exact value (Simon and King, *Taming the Wrapping of Integer Arithmetic*, 2007).

use std::ops::RangeInclusive;

use cfa::{BinOp, CmpOp, Expr, ExprId, ExprKind, IntTy, UnOp, VarId};
use cpa_core::evaluator::Evaluator;
use numeric::{Interval, ValueInterval};

use crate::linear::{Linear, MAX_COEFFICIENT};
use crate::state::{Operation, State};

/// The most symbols in a value.
const MAX_TERMS: usize = 6;

#[derive(Clone, Debug)]
pub(crate) enum Value {
    Linear(Linear),
    Interval(ValueInterval),
}

impl Evaluator for State<'_> {
    type Value = Value;

    fn variable(&mut self, var: VarId, _ty: IntTy) -> Value {
        if !self.vars.contains_key(&var) {
            self.havoc(var);
        }
        Value::Linear(self.vars[&var].clone())
    }

    fn embed(&self, interval: ValueInterval) -> Value {
        Value::Interval(interval)
    }

    fn bounds(&self, value: &Value, ty: IntTy) -> ValueInterval {
        match value {
            Value::Linear(form) => ValueInterval::Int(self.constraints.interval(form).wrap(ty)),
            Value::Interval(interval) => *interval,
        }
    }

    fn is_nonzero(&self, value: &Value, ty: IntTy) -> Option<bool> {
        self.bounds(value, ty).truth().or_else(|| match value {
            Value::Linear(form) if self.constraints.entails(form, Interval::of_type(ty)) => {
                self.compare(CmpOp::Ne, form)
            }
            _ => None,
        })
    }

    fn apply(&mut self, expr: &Expr, operands: &[Value]) -> Option<Value> {
        if expr.kind.is_float() || operands.iter().all(|value| matches!(value, Value::Interval(_)))
        {
            return None;
        }
        let (exprs, a) = (&self.context.program.exprs, self.linear(operands[0].clone()));
        let result = match expr.kind {
            ExprKind::Unary(UnOp::Neg, _) => a.negated(),
            ExprKind::Unary(UnOp::BitNot, _) => a.negated().shifted(-1),
            ExprKind::Cast(from) if exprs.ty(from).bits < expr.ty.bits => {
                self.exact(a, exprs.ty(from))
            }
            ExprKind::Cast(_) => a,
            ExprKind::Binary(op, ..) => {
                let b = self.linear(operands[1].clone());
                self.binary(op, expr.ty, a, b)?
            }
            ExprKind::Cmp(op, left, _) => {
                let b = self.linear(operands[1].clone());
                let [a, b] = [a, b].map(|side| self.exact(side, exprs.ty(left)));
                return Some(Value::Interval(ValueInterval::from_truth(
                    self.compare(op, &a.minus(&b)),
                )));
            }
            _ => return None,
        };
        Some(Value::Linear(self.simplified(result, expr.ty)))
    }
}

/// The multiples of `2^bits` by which the values of a range lie off a type.
pub(crate) fn quadrants(range: Interval, ty: IntTy) -> Option<RangeInclusive<i128>> {
    let quadrant = |value: i128| (value.abs() < 1 << 100).then(|| (value - ty.min()) >> ty.bits);
    Some(quadrant(range.low)?..=quadrant(range.high)?)
}

/// The form shifted into the type, if all of its `range` lies in one quadrant.
fn shifted_into(form: &Linear, range: Interval, ty: IntTy) -> Option<Linear> {
    let (first, last) = quadrants(range, ty)?.into_inner();
    (first == last).then(|| form.shifted(-(first << ty.bits)))
}

impl State<'_> {
    /// A form that is congruent to an expression.
    pub(crate) fn value(&mut self, id: ExprId) -> Linear {
        let value = self.evaluate(&self.context.program.exprs, id);
        self.linear(value)
    }

    /// The value of an address, with a canonical constant.
    pub(crate) fn address(&mut self, id: ExprId) -> Linear {
        let (form, word) = (self.value(id), self.context.program.machine.size_type());
        form.as_constant().map_or(form, |address| Linear::constant(word.wrap(address)))
    }

    fn linear(&mut self, value: Value) -> Linear {
        match value {
            Value::Linear(form) => form,
            Value::Interval(interval) => self.unknown(interval.integers()),
        }
    }

    /// Decides `difference op 0`.
    pub(crate) fn compare(&self, op: CmpOp, difference: &Linear) -> Option<bool> {
        let entails = |range| self.constraints.entails(difference, range);
        let most = if op == CmpOp::Lt { -1 } else { 0 };
        match op {
            CmpOp::Lt | CmpOp::Le if entails(Interval::at_least(most + 1)) => Some(false),
            CmpOp::Lt | CmpOp::Le => entails(Interval::at_most(most)).then_some(true),
            _ if entails(Interval::constant(0)) => Some(op == CmpOp::Eq),
            _ => self.constraints.excludes_zero(difference).then_some(op == CmpOp::Ne),
        }
    }

    /// A small form that is congruent to the given one.
    pub(crate) fn simplified(&mut self, form: Linear, ty: IntTy) -> Linear {
        let range = self.constraints.interval(&form);
        if form.terms().len() > MAX_TERMS
            || form.offset().abs() > 1 << 70
            || form.terms().iter().any(|term| term.1.abs() > MAX_COEFFICIENT)
        {
            return self.reduced(form, range, ty);
        }
        if range.fits(ty) { form } else { shifted_into(&form, range, ty).unwrap_or(form) }
    }

    /// The form that equals the value in the type.
    pub(crate) fn exact(&mut self, form: Linear, ty: IntTy) -> Linear {
        let range = self.constraints.bounds_within(&form, Interval::of_type(ty));
        let shifted = shifted_into(&form, range, ty)
            .or_else(|| shifted_into(&form, self.constraints.bounds(&form), ty));
        shifted.unwrap_or_else(|| self.reduced(form, range, ty))
    }

    /// A symbol for the value of a form in a type, which the variables with that form adopt.
    fn reduced(&mut self, form: Linear, range: Interval, ty: IntTy) -> Linear {
        let operation = Operation { op: None, ty, operands: [form.clone(), Linear::constant(0)] };
        let result = self.named(operation, range.wrap(ty));
        let equal = self
            .vars
            .iter_mut()
            .filter(|(var, value)| **value == form && self.context.program.var(**var).ty == ty);
        equal.for_each(|(_, value)| *value = result.clone());
        result
    }

    /// The symbol for the result of an operation, which lies in `range`.
    fn named(&mut self, operation: Operation, range: Interval) -> Linear {
        let result =
            self.operations.get(&operation).cloned().unwrap_or_else(|| self.unknown(range));
        self.learn(&result, range);
        if result.as_constant().is_none() {
            self.operations.insert(operation, result.clone());
        }
        result
    }

    /// Adds a fact that always holds. Ignoring a contradiction only loses precision.
    pub(crate) fn learn(&mut self, form: &Linear, range: Interval) {
        let _ = self.constraints.restrict(form, range);
    }

    fn binary(&mut self, op: BinOp, ty: IntTy, a: Linear, b: Linear) -> Option<Linear> {
        let signed = IntTy { signed: true, ..ty };
        let small = |form: &Linear| {
            form.as_constant().map_or(form.clone(), |value| Linear::constant(signed.wrap(value)))
        };
        let [x, y] = [&a, &b].map(|form| {
            self.constraints.interval(form).as_constant().map(|value| signed.wrap(value))
        });
        match (op, x, y) {
            (BinOp::Add, ..) => small(&a).plus(1, &small(&b)),
            (BinOp::Sub, ..) => small(&a).plus(-1, &small(&b)),
            (BinOp::Mul, _, Some(factor)) => a.times(factor),
            (BinOp::Mul, Some(factor), _) => b.times(factor),
            (BinOp::Shl, _, Some(count)) if (0..ty.bits.into()).contains(&count) => {
                a.times(1 << count)
            }
            _ => {
                let mut operands = [a, b].map(|form| self.exact(form, ty));
                if op == BinOp::Mul {
                    operands.sort();
                }
                self.nonlinear(op, ty, operands)
            }
        }
    }

    /// Names the result of an operator on exact operands, and relates it to them.
    fn nonlinear(&mut self, op: BinOp, ty: IntTy, [a, b]: [Linear; 2]) -> Option<Linear> {
        let limits = Interval::of_type(ty);
        let [x, y] = [&a, &b]
            .map(|form| self.constraints.bounds(form).meet(limits).non_empty().unwrap_or(limits));
        let divisor = match (op, y.as_constant()) {
            (BinOp::Div | BinOp::Rem, Some(divisor @ 1..)) => Some(divisor),
            (BinOp::Shr, Some(count)) if (0..ty.bits.into()).contains(&count) => Some(1 << count),
            _ => None,
        };
        if let Some(quotient) = divisor.and_then(|divisor| a.divided(divisor)) {
            return Some(if op == BinOp::Rem { Linear::constant(0) } else { quotient });
        }
        let range = x.binary(op, ty, y).ok()?;
        let result =
            self.named(Operation { op: Some(op), ty, operands: [a.clone(), b.clone()] }, range);
        let mut at_most = |bound: &Linear, slack: i128| {
            self.learn(&bound.minus(&result), Interval::at_least(slack))
        };
        match op {
            BinOp::Rem if x.low >= 0 && y.low > 0 => {
                [(&a, 0), (&b, 1)].into_iter().for_each(|(bound, slack)| at_most(bound, slack))
            }
            BinOp::Div | BinOp::Shr if x.low >= 0 && y.low >= 0 && divisor.is_none() => {
                at_most(&a, 0)
            }
            BinOp::Mul if (x * y).fits(ty) => self.relate_product([&a, &b], &result),
            BinOp::BitAnd => [(&a, x), (&b, y)]
                .into_iter()
                .filter(|side| side.1.low >= 0)
                .for_each(|side| at_most(side.0, 0)),
            _ => {}
        }
        if op != BinOp::Rem
            && let Some(divisor) = divisor
            && let Some(rest) = a.plus(-divisor, &result)
        {
            let rounds_down = op == BinOp::Shr || x.low >= 0;
            self.learn(
                &rest,
                Interval::new(if rounds_down { 0 } else { 1 - divisor }, divisor - 1),
            );
        }
        Some(result)
    }
}
