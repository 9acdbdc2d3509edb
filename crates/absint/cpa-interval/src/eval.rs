// SPDX-License-Identifier: Apache-2.0
//! Expression evaluation in the reduced product of intervals and affine forms.

use std::sync::Arc;

use cfa::{BinOp, ExprId, ExprKind, FloatFn, FloatOp, FloatTy, IntTy, Program, VarId};
use cpa_core::evaluator::{Evaluator, SignOp};
use numeric::{FloatInterval, Undefined, ValueInterval};
use rustc_hash::FxHashMap;

use crate::affine::{AffineForm, Sort, Symbols};
use crate::state::{IntervalState, Taint, Value};

impl IntervalState {
    /// The abstract value of the expression `id`. Fails if the evaluation may be undefined.
    pub(crate) fn eval(&self, program: &Program, id: ExprId) -> Result<Value, Undefined> {
        Evaluation::new(program, self).run(id)
    }

    /// Like [`IntervalState::eval`], but records the affine form under a fresh value number.
    pub(crate) fn define(&mut self, program: &Program, id: ExprId) -> Result<Value, Undefined> {
        let size = self.zonotope.as_ref().map_or(0, |all| all.forms.len() + all.symbols.len());
        if size > 4 * (self.vars.len() + self.memory.len()) + 1024 {
            self.collect_forms();
        }
        let mut evaluation = Evaluation::new(program, self);
        let mut value = evaluation.run(id)?;
        let sort = match value.interval {
            _ if value.number != 0 || value.interval.as_constant().is_some() => return Ok(value),
            ValueInterval::Float(values) => Sort::Float(values.ty),
            ValueInterval::Int(_) => Sort::Int,
        };
        let form = evaluation.form(id, sort);
        if let Some((form, zonotope)) = form.zip(self.zonotope.as_mut()) {
            // A named error term can cancel in values derived from this one.
            let zonotope = Arc::make_mut(zonotope);
            let form = zonotope.name_error(Arc::unwrap_or_clone(form), self.numbers + 1);
            self.numbers += 2;
            value.number = self.numbers;
            zonotope.forms.insert(value.number, (sort, Arc::new(form)));
        }
        Ok(value)
    }
}

struct Evaluation<'a> {
    program: &'a Program,
    state: &'a IntervalState,
    forms: FxHashMap<(ExprId, Sort), Option<Arc<AffineForm>>>,
    taint: Taint,
    defined: Result<(), Undefined>,
}

impl Evaluator for Evaluation<'_> {
    type Value = ValueInterval;

    fn variable(&mut self, var: VarId, _ty: IntTy) -> ValueInterval {
        let Value { interval, taint, number } = self.state.get(var);
        if interval.as_constant().is_none() {
            self.taint |= taint;
        }
        let form = |this: &mut Self, sort| this.state.zonotope.as_ref()?.get(number, sort);
        self.tighten(interval, form).unwrap_or(interval)
    }

    fn embed(&self, interval: ValueInterval) -> ValueInterval {
        interval
    }

    fn bounds(&self, value: &ValueInterval, _ty: IntTy) -> ValueInterval {
        *value
    }

    fn reduce(&mut self, id: ExprId, value: ValueInterval) -> ValueInterval {
        match self.program.exprs.get(id).kind {
            ExprKind::FloatCmp(op, ty, left, right) if value.truth().is_none() => {
                let zero = FloatInterval::new(FloatTy::F64, 0.0, 0.0);
                let difference = self.difference(Sort::Float(ty), left, right);
                ValueInterval::from_truth(difference.and_then(|values| values.compare(op, zero)))
            }
            _ => self.tighten(value, |this, sort| this.form(id, sort)).unwrap_or(value),
        }
    }

    fn undefined(&mut self, why: Undefined) {
        self.defined = Err(why);
    }
}

impl<'a> Evaluation<'a> {
    fn new(program: &'a Program, state: &'a IntervalState) -> Self {
        Self { program, state, forms: FxHashMap::default(), taint: 0, defined: Ok(()) }
    }

    fn run(&mut self, id: ExprId) -> Result<Value, Undefined> {
        let interval = self.evaluate(&self.program.exprs, id);
        let number = match self.program.exprs.get(id).kind {
            ExprKind::Var(var) => self.state.get(var).number,
            _ => 0,
        };
        self.defined.map(|()| Value { interval, taint: self.taint, number })
    }

    /// Intersects the floating-point interval `value` with the bounds of the affine form that
    /// `form` computes. `None` if `value` is an integer or may be NaN, if there is no form, or if
    /// the intersection is empty.
    fn tighten(
        &mut self,
        value: ValueInterval,
        form: impl FnOnce(&mut Self, Sort) -> Option<Arc<AffineForm>>,
    ) -> Option<ValueInterval> {
        let ValueInterval::Float(old @ FloatInterval { ty, nan: false, .. }) = value else {
            return None;
        };
        let (low, high) =
            form(self, Sort::Float(ty))?.bounds(&self.state.zonotope.as_ref()?.symbols);
        // Rounding a bound to the format moves it past no value of the format.
        let new = FloatInterval::new(ty, old.low.max(low), old.high.min(high));
        new.has_numbers().then_some(ValueInterval::Float(new))
    }

    /// Bounds the exact value of `left - right` by subtracting their affine forms. `None` if either
    /// has no form.
    fn difference(&mut self, sort: Sort, left: ExprId, right: ExprId) -> Option<FloatInterval> {
        let (left, right) = (self.form(left, sort)?, self.form(right, sort)?);
        let symbols = &self.state.zonotope.as_ref()?.symbols;
        let (low, high) = left.plus(&right, -1.0, symbols)?.bounds(symbols);
        (low <= high).then(|| FloatInterval::new(FloatTy::F64, low, high))
    }

    /// The affine form of the expression `id`, if it has one of this `sort`. An expression with a
    /// form is neither infinite nor NaN.
    fn form(&mut self, id: ExprId, sort: Sort) -> Option<Arc<AffineForm>> {
        self.state.zonotope.as_ref()?;
        if let Some(form) = self.forms.get(&(id, sort)) {
            return form.clone();
        }
        let form = self.new_form(id, sort);
        self.forms.insert((id, sort), form.clone());
        form
    }

    fn new_form(&mut self, id: ExprId, sort: Sort) -> Option<Arc<AffineForm>> {
        let state = self.state;
        let zonotope = state.zonotope.as_deref()?;
        let symbols: &Symbols = &zonotope.symbols;
        let expr = self.program.exprs.get(id);
        let single = match expr.kind {
            ExprKind::Const(value) => Some(value),
            ExprKind::Var(var) => state.get(var).interval.as_constant(),
            _ => None,
        };
        if let Some(value) = single {
            let value = match sort {
                Sort::Int if value.unsigned_abs() <= 1 << 53 => value as f64,
                Sort::Int | Sort::Error => return None,
                Sort::Float(ty) => ty.decode(value),
            };
            return value.is_finite().then(|| Arc::new(AffineForm::constant(value, value)));
        }
        if let ExprKind::Var(var) = expr.kind {
            return zonotope.get(state.get(var).number, sort);
        }
        let form = match (sort, expr.kind.clone()) {
            (Sort::Float(ty), ExprKind::Float(op, own, left, right)) if own == ty => {
                let (l, r) = (self.form(left, sort)?, self.form(right, sort)?);
                let exact = match op {
                    FloatOp::Add => l.plus(&r, 1.0, symbols)?,
                    FloatOp::Sub => l.plus(&r, -1.0, symbols)?,
                    FloatOp::Mul => l.times(&r, left == right, symbols)?,
                    FloatOp::Div => l.times(&r.reciprocal(symbols)?, false, symbols)?,
                };
                exact.rounded(ty, symbols)?
            }
            (Sort::Float(ty), ExprKind::FloatFn(function, own, arg)) if own == ty => {
                let arg = self.form(arg, sort)?;
                match function {
                    FloatFn::Sqrt => arg.root(symbols)?.rounded(ty, symbols)?,
                    FloatFn::Floor => arg.offset(-1.0, 0.0)?,
                    FloatFn::Ceil => arg.offset(0.0, 1.0)?,
                    FloatFn::Trunc => truncated(&arg, symbols)?,
                    FloatFn::Round | FloatFn::RoundEven => arg.offset(-0.5, 0.5)?,
                }
            }
            (Sort::Float(ty), ExprKind::FloatToFloat(from, arg)) if from.other() == ty => {
                let arg = self.form(arg, Sort::Float(from))?;
                if ty == FloatTy::F64 { AffineForm::clone(&arg) } else { arg.rounded(ty, symbols)? }
            }
            (Sort::Float(ty), ExprKind::FloatFromInt(own, arg)) if own == ty => {
                let arg = self.form(arg, Sort::Int)?;
                let (low, high) = arg.bounds(symbols);
                // Integers up to this magnitude convert exactly.
                let exact = if ty == FloatTy::F32 { 1u64 << 24 } else { 1 << 53 } as f64;
                if -exact <= low && high <= exact {
                    AffineForm::clone(&arg)
                } else {
                    arg.rounded(ty, symbols)?
                }
            }
            (Sort::Float(ty), ExprKind::Binary(_, arg, _)) => {
                let sign = SignOp::of(&self.program.exprs, expr, ty)?;
                let arg = self.form(arg, sort)?;
                let (low, high) = arg.bounds(symbols);
                match sign {
                    SignOp::Abs if low >= 0.0 => AffineForm::clone(&arg),
                    SignOp::Abs if high > 0.0 => return None,
                    _ => arg.negated(),
                }
            }
            (Sort::Int, ExprKind::FloatToInt(from, arg)) => {
                // The intervals detect an undefined conversion.
                truncated(&*self.form(arg, Sort::Float(from))?, symbols)?
            }
            (Sort::Int, ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), left, right)) => {
                let (l, r) = (self.form(left, sort)?, self.form(right, sort)?);
                let [a, b] =
                    [left, right].map(|id| self.evaluate(&self.program.exprs, id).integers());
                a.binary_unwrapped(op, expr.ty, b).ok().filter(|exact| exact.fits(expr.ty))?;
                l.plus(&r, if op == BinOp::Add { 1.0 } else { -1.0 }, symbols)?
            }
            _ => return None,
        };
        Some(Arc::new(form))
    }
}

/// An affine form that includes the value of `form` after rounding towards zero. `None` if the
/// result is not finite.
fn truncated(form: &AffineForm, symbols: &Symbols) -> Option<AffineForm> {
    match form.bounds(symbols) {
        (low, _) if low >= 0.0 => form.offset(-1.0, 0.0),
        (_, high) if high <= 0.0 => form.offset(0.0, 1.0),
        _ => form.offset(-1.0, 1.0),
    }
}
