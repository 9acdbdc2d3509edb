// SPDX-License-Identifier: Apache-2.0
//! Linearisation of expressions (Stieglmaier, 2014, section 4.1; Miné, 2006).
//!
//! A linear form equals its expression over the mathematical integers. Subexpressions that are
//! nonlinear or may wrap around are replaced by their intervals.

use cfa::{BinOp, Expr, ExprId, ExprKind, FloatTy, IntTy, Program, UnOp, VarId};
use cpa_core::evaluator::{Evaluator, SignOp};
use numeric::{Interval, ValueInterval};

use crate::floats::FloatValue;
use crate::linear::{Linear, MAX_COEFFICIENT};
use crate::state::OctagonState;

/// The abstract value of an expression: a linear form for an integer, or a floating-point value.
#[derive(Clone, PartialEq)]
pub(crate) enum Value {
    Int(Linear),
    Float(FloatValue),
}

impl Value {
    pub(crate) fn linear(self) -> Linear {
        match self {
            Value::Int(form) => form,
            Value::Float(value) => ValueInterval::Float(value.interval).integers().into(),
        }
    }
}

/// Evaluates expressions in one state to linear forms over the state's dimensions.
#[derive(Clone, Copy)]
pub(crate) struct Lineariser<'a> {
    pub(crate) program: &'a Program,
    pub(crate) state: &'a OctagonState,
}

impl Lineariser<'_> {
    pub(crate) fn eval(mut self, id: ExprId, format: Option<FloatTy>) -> Value {
        self.evaluate_as(&self.program.exprs, id, format)
    }

    pub(crate) fn interval(self, form: &Linear) -> Interval {
        self.state.interval(self.program, form)
    }

    /// Reads a value in a floating-point format.
    pub(crate) fn float(self, value: &Value, ty: FloatTy) -> FloatValue {
        match value {
            Value::Float(value) if value.interval.ty == ty => *value,
            _ => self.bounds(value, ty.bits()).floats(ty).into(),
        }
    }

    /// The result of an operator before wrap-around, if it is linear.
    fn binary(self, op: BinOp, ty: IntTy, a: &Linear, b: &Linear) -> Option<Linear> {
        let factor = |form: &Linear| form.as_constant().filter(|c| c.abs() <= MAX_COEFFICIENT);
        Some(match (op, factor(a), factor(b)) {
            (BinOp::Add, ..) => a.plus(1, b),
            (BinOp::Sub, ..) => a.plus(-1, b),
            (BinOp::Mul, Some(factor), _) => b.times(factor),
            (BinOp::Mul, _, Some(factor)) => a.times(factor),
            (BinOp::Shl, _, Some(by @ 0..32)) if by < ty.bits.into() => a.times(1 << by),
            (BinOp::Rem, ..) if self.interval(a).abs().high < self.interval(b).low => a.clone(),
            _ => return None,
        })
    }

    /// Applies the operator of `expr` to `value` if the result is exactly `value` or its negation:
    /// a promotion to `double`, a negation, or an absolute value of known sign. `None` otherwise.
    fn exact_float(self, expr: &Expr, value: FloatValue) -> Option<FloatValue> {
        if let ExprKind::FloatToFloat(FloatTy::F32, _) = expr.kind {
            return Some(FloatValue { interval: value.interval.convert(), ..value });
        }
        match SignOp::of(&self.program.exprs, expr, value.interval.ty)? {
            SignOp::Abs if value.interval.low >= 0.0 => Some(value),
            SignOp::Abs if value.interval.high > 0.0 => None,
            _ => Some(FloatValue { interval: -value.interval, exact: value.exact.map(|dim| -dim) }),
        }
    }
}

impl Evaluator for Lineariser<'_> {
    type Value = Value;

    fn variable(&mut self, var: VarId, ty: IntTy) -> Value {
        match (self.program.var(var).float, self.state.dim(var)) {
            (Some(format), _) => Value::Float(self.state.floats.value(var, format)),
            (None, Some(dim)) => Value::Int(Linear::new(vec![(dim, 1)])),
            (None, None) => Value::Int(
                self.state.constant(var).map_or(Interval::of_type(ty), Interval::constant).into(),
            ),
        }
    }

    fn embed(&self, interval: ValueInterval) -> Value {
        match interval {
            ValueInterval::Int(values) => Value::Int(values.into()),
            ValueInterval::Float(values) => Value::Float(values.into()),
        }
    }

    fn bounds(&self, value: &Value, _ty: IntTy) -> ValueInterval {
        match value {
            Value::Int(form) => ValueInterval::Int(self.interval(form)),
            Value::Float(value) => ValueInterval::Float(value.interval),
        }
    }

    fn apply(&mut self, expr: &Expr, operands: &[Value]) -> Option<Value> {
        let truth = |truth| Some(self.embed(ValueInterval::from_truth(truth)));
        let form = match (expr.kind.clone(), operands) {
            (ExprKind::FloatCmp(op, ty, ..), [a, b]) => {
                return truth(self.state.floats.compare(op, self.float(a, ty), self.float(b, ty)));
            }
            (_, [Value::Float(value), ..]) => {
                return self.exact_float(expr, *value).map(Value::Float);
            }
            (ExprKind::Cmp(op, ..), [Value::Int(a), Value::Int(b)]) => {
                return truth(self.interval(&a.plus(-1, b)).compare(op, Interval::constant(0)));
            }
            (ExprKind::Binary(op, ..), [Value::Int(a), Value::Int(b)]) => {
                self.binary(op, expr.ty, a, b)?
            }
            (ExprKind::Unary(UnOp::Neg, _), [Value::Int(a)]) => a.times(-1),
            (ExprKind::Unary(UnOp::BitNot, _), [Value::Int(a)]) => {
                a.times(-1).shifted(Interval::constant(expr.ty.wrap(-1)))
            }
            (ExprKind::Cast(_), [Value::Int(a)]) => a.clone(),
            _ => return None,
        };
        let values = self.interval(&form);
        let small = form.terms().iter().all(|term| term.1.abs() <= MAX_COEFFICIENT);
        Some(Value::Int(if small && values.fits(expr.ty) {
            form
        } else {
            values.wrap(expr.ty).into()
        }))
    }

    fn join(&self, yes: &Value, no: &Value, _ty: IntTy) -> Option<Value> {
        (yes == no).then(|| yes.clone())
    }
}
