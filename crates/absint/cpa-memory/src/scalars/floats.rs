// SPDX-License-Identifier: Apache-2.0
//! Floating-point numbers. A state has the range of their bits, and computes in interval arithmetic.

use cfa::{Expr, ExprId, ExprKind, Exprs, FloatTy, IntTy, VarId};
use cpa_core::evaluator::{Evaluator, SignOp};
use mem_invariants::Heap;
use mem_numbers::{Form, Infeasible, Range};
use numeric::{Interval, ValueInterval};
use rustc_hash::FxHashMap;
use steps::Cost;

use crate::state::State;

/// An evaluation on intervals of floating-point numbers.
const FLOAT_EVALUATION_COST: Cost = Cost::new(180);

/// The maximum number of ranges that are tested in the search for one bound of a compared variable.
const MAX_BISECTIONS: usize = 200;
/// The most variables of a comparison that bounds them.
const MAX_COMPARED: usize = 2;

/// The format that has as many bits as `ty`.
fn format_of(ty: IntTy) -> Option<FloatTy> {
    [FloatTy::F32, FloatTy::F64].into_iter().find(|format| format.bits() == ty)
}

/// Whether the expression `id` is a floating-point number, and has no operator on pointers.
pub(super) fn is_float(heap: &Heap, id: ExprId) -> bool {
    let exprs = &heap.module().exprs;
    let expr = exprs.get(id);
    let Some(format) = format_of(expr.ty) else { return false };
    match expr.kind {
        ExprKind::Var(var) => heap.module().vars[var.index()].float.is_some(),
        ExprKind::Binary(_, operand, _) => {
            SignOp::of(exprs, expr, format).is_some() && is_float(heap, operand)
        }
        ExprKind::FloatToInt(..) => false,
        _ => expr.kind.is_float() && heap.tables.is_arithmetic[id.index()],
    }
}

/// Whether `cond` compares floating-point numbers, or the bits of one with a constant as `isnan` does.
pub(super) fn compares_floats(heap: &Heap, cond: ExprId) -> bool {
    let exprs = &heap.module().exprs;
    match exprs.get(cond).kind {
        ExprKind::FloatCmp(..) => heap.tables.is_arithmetic[cond.index()],
        ExprKind::Cmp(_, left, right) => [(left, right), (right, left)]
            .into_iter()
            .any(|(bits, limit)| exprs.as_const(limit).is_some() && is_float(heap, bits)),
        _ => false,
    }
}

/// Interval arithmetic over the ranges of some variables.
struct Ranges<'a> {
    exprs: &'a Exprs,
    variables: &'a FxHashMap<VarId, Range>,
}

impl Evaluator for Ranges<'_> {
    type Value = ValueInterval;

    fn variable(&mut self, var: VarId, ty: IntTy) -> ValueInterval {
        let range = self.variables[&var].wrapped(ty);
        match format_of(ty) {
            Some(format) if range.gap().is_some() => ValueInterval::Float(range.floats(format)),
            _ => ValueInterval::Int(range.interval),
        }
    }

    fn embed(&self, interval: ValueInterval) -> ValueInterval {
        interval
    }

    fn bounds(&self, value: &ValueInterval, _: IntTy) -> ValueInterval {
        *value
    }

    /// A change of the sign only moves an interval of patterns that all have the same sign.
    fn apply(&mut self, expr: &Expr, operands: &[ValueInterval]) -> Option<ValueInterval> {
        let format = format_of(expr.ty)?;
        let (op, sign) = (SignOp::of(self.exprs, expr, format)?, format.sign_bit());
        let ValueInterval::Int(Interval { low, high }) = operands[0] else { return None };
        let changed = |bits| if op == SignOp::Negate { bits ^ sign } else { bits & !sign };
        (low & sign == high & sign)
            .then(|| ValueInterval::Int(Interval::new(changed(low), changed(high))))
    }
}

/// Evaluates the expression `id` for the given ranges of its `variables`.
fn evaluate(heap: &Heap, variables: &FxHashMap<VarId, Range>, id: ExprId) -> ValueInterval {
    let exprs = &heap.module().exprs;
    Ranges { exprs, variables }.evaluate(exprs, id)
}

/// Divides a `range` of values of `ty` into intervals. If these may be floating-point patterns, no
/// interval has both signs, or both numbers and NaNs.
fn uniform_parts(range: &Range, ty: IntTy) -> Vec<Interval> {
    let Some(format) = format_of(ty) else { return vec![range.interval] };
    let (sign, first_nan) = (format.sign_bit(), format.encode(f64::INFINITY) + 1);
    let starts = [0, first_nan, sign, sign + first_nan, 2 * sign];
    let classes = starts.windows(2).map(|pair| Interval::new(pair[0], pair[1] - 1));
    let parts = itertools::iproduct!(range.parts(), classes);
    parts.filter_map(|(part, class)| part.meet(class).non_empty()).collect()
}

/// The bits, in the format of `ty`, of the magnitude of a non-zero constant with which `cond` compares.
fn landmark(exprs: &Exprs, cond: ExprId, ty: IntTy) -> Option<i128> {
    let ExprKind::FloatCmp(_, format, left, right) = exprs.get(cond).kind else { return None };
    let constant = format.decode(exprs.as_const(left).or(exprs.as_const(right))?);
    Some(format_of(ty)?.encode(constant.abs())).filter(|&bits| bits != 0)
}

impl State {
    /// The ranges of the variables in the expression `id`.
    fn ranges_of_variables(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<FxHashMap<VarId, Range>, Infeasible> {
        let mut ranges = FxHashMap::default();
        for var in heap.module().exprs.vars(id) {
            let value = self.read(heap, var)?;
            let form = self.as_number(heap, value);
            ranges.insert(var, self.numbers.range(&form).wrapped(value.ty));
        }
        Ok(ranges)
    }

    /// A form for the bits of the floating-point expression `id`, which has no operator on pointers.
    pub(super) fn floating_point(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<Form, Infeasible> {
        let variables = self.ranges_of_variables(heap, id)?;
        let range = match evaluate(heap, &variables, id) {
            ValueInterval::Int(values) => Range::new(values),
            ValueInterval::Float(values) => Range::of_floats(values),
        };
        Ok(self.numbers.any(range))
    }

    /// If `cond` compares one local floating-point variable: restricts this state to
    /// where its sign bit is clear, and returns the other case. `fabs(x) > 0.1` holds in one range of each.
    pub(crate) fn split_by_sign(&mut self, heap: &Heap, cond: ExprId) -> Option<Self> {
        let exprs = &heap.module().exprs;
        if !matches!(exprs.get(cond).kind, ExprKind::FloatCmp(..)) {
            return None;
        }
        let &[var] = &exprs.vars(cond)[..] else { return None };
        let value = self.local(var).filter(|value| value.object.is_none())?;
        let excess = value.form.shifted(-(1 << (value.ty.bits - 1)));
        let (mut positive, mut negative) = (self.clone(), self.clone());
        positive.numbers.assume(&excess.shifted(1)).ok()?;
        negative.numbers.assume(&excess.negated()).ok()?;
        *self = positive;
        Some(negative)
    }

    /// Restricts the state to where the floating-point comparison `cond` has the value `truth`. If the
    /// comparison has few variables, bisection finds the bounds of the bits of each.
    pub(super) fn assume_float_comparison(
        &mut self,
        heap: &mut Heap,
        cond: ExprId,
        truth: bool,
    ) -> Result<(), Infeasible> {
        let mut variables = self.ranges_of_variables(heap, cond)?;
        if evaluate(heap, &variables, cond).truth() == Some(!truth) {
            return Err(Infeasible);
        }
        if variables.len() > MAX_COMPARED {
            return Ok(());
        }
        for var in heap.module().exprs.vars(cond) {
            let value = self.read(heap, var)?;
            let parts = uniform_parts(&variables[&var], value.ty);
            let mut holds = |bits| {
                steps::charge(FLOAT_EVALUATION_COST, 1);
                variables.insert(var, Range::new(bits));
                evaluate(heap, &variables, cond).truth().map(|own| own == truth)
            };
            let solutions = parts.into_iter().filter_map(|part| {
                let low = least_solution(part, &mut holds)?;
                let high = -least_solution(-part, &mut |bits| holds(-bits))?;
                Interval::new(low, high).non_empty().map(Range::new)
            });
            let range = solutions.reduce(|one, other| one.join(&other)).ok_or(Infeasible)?;
            variables.insert(var, range);
            let form = self.as_number(heap, value);
            let form = self.exact(form, value.ty);
            if heap.module().vars[var.index()].float.is_some() || range.gap().is_some() {
                let landmark = landmark(&heap.module().exprs, cond, value.ty);
                self.numbers.assume_floats(&form, &range, landmark)?;
            } else {
                self.numbers.learn(Some(form), range.interval);
            }
        }
        Ok(())
    }
}

/// A lower bound of the numbers in `all` that satisfy a condition; `None` if there are none. `holds`
/// gives the truth of the condition on a range, if that is the same throughout.
fn least_solution(all: Interval, holds: &mut dyn FnMut(Interval) -> Option<bool>) -> Option<i128> {
    if holds(Interval::constant(all.low)) != Some(false) {
        return Some(all.low);
    }
    let mut open = vec![all];
    for _ in 0..MAX_BISECTIONS {
        let range = open.pop()?;
        match holds(range) {
            Some(false) => {}
            None if range.low < range.high => {
                let middle = range.low + (range.high - range.low) / 2;
                open.extend([
                    Interval::new(middle + 1, range.high),
                    Interval::new(range.low, middle),
                ]);
            }
            _ => return Some(range.low),
        }
    }
    open.pop().map(|range| range.low)
}
