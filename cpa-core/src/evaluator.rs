// SPDX-License-Identifier: Apache-2.0
//! Abstract evaluation of expressions, generic over the abstract domain.
//!
//! This module owns the traversal, short-circuit logic, constant folding and memoisation. Any
//! operator that a domain does not interpret itself is evaluated in interval arithmetic, so a
//! domain needs only variable lookup and conversions from and to intervals.

use cfa::{BinOp, CmpOp, Expr, ExprId, ExprKind, Exprs, FloatTy, IntTy, VarId};
use numeric::{FloatInterval, Undefined, ValueInterval, floats};
use rustc_hash::FxHashMap;
use steps::Cost;

/// The abstract evaluation of a node of an expression.
const EXPRESSION_COST: Cost = Cost::new(310);

/// The number of operators after which results are memoised. Small expressions need no
/// allocation, and those with heavy sharing take linear time.
const MEMO_THRESHOLD: u32 = 128;

/// Evaluates expressions to abstract values in one abstract state. A domain supplies the values of
/// variables and may interpret operators; the rest is computed on intervals. Every method must
/// over-approximate.
pub trait Evaluator: Sized {
    /// An abstract value.
    type Value: Clone;

    /// The value of a variable of type `ty`.
    fn variable(&mut self, var: VarId, ty: IntTy) -> Self::Value;

    /// The value of a constant. Its `id` tells a domain with objects whether it is an address.
    fn constant(&mut self, _id: ExprId, value: i128) -> Self::Value {
        self.embed(ValueInterval::constant(value))
    }

    /// An abstract value that contains an interval.
    fn embed(&self, interval: ValueInterval) -> Self::Value;

    /// An interval within `ty` that contains an abstract value of that type.
    fn bounds(&self, value: &Self::Value, ty: IntTy) -> ValueInterval;

    /// Interprets an arithmetic operator, comparison or conversion; `None` defers to intervals.
    fn apply(&mut self, _expr: &Expr, _operands: &[Self::Value]) -> Option<Self::Value> {
        None
    }

    /// Joins the branches of an undecided conditional; `None` defers to intervals.
    fn join(&self, _yes: &Self::Value, _no: &Self::Value, _ty: IntTy) -> Option<Self::Value> {
        None
    }

    /// Whether a value is certainly non-zero (`true`) or certainly zero (`false`).
    fn is_nonzero(&self, value: &Self::Value, ty: IntTy) -> Option<bool> {
        self.bounds(value, ty).truth()
    }

    /// Tightens the result of an operator, as in a reduced product.
    fn reduce(&mut self, _id: ExprId, value: Self::Value) -> Self::Value {
        value
    }

    /// Called when an operator may be undefined. Evaluation continues with an arbitrary result.
    fn undefined(&mut self, _why: Undefined) {}

    /// The abstract value of an expression.
    fn evaluate(&mut self, exprs: &Exprs, id: ExprId) -> Self::Value {
        self.evaluate_as(exprs, id, None)
    }

    /// Like [`Evaluator::evaluate`]. `format` is given if the resulting bits will be read as a
    /// floating-point number of that format.
    fn evaluate_as(&mut self, exprs: &Exprs, id: ExprId, format: Option<FloatTy>) -> Self::Value {
        Traversal { domain: self, exprs, visited: 0, memo: FxHashMap::default() }.value(id, format)
    }
}

/// Plain interval evaluation, given a function that bounds the variables.
#[derive(Debug)]
pub struct Intervals<F>(pub F);

impl<F: FnMut(VarId, IntTy) -> ValueInterval> Evaluator for Intervals<F> {
    type Value = ValueInterval;

    fn variable(&mut self, var: VarId, ty: IntTy) -> ValueInterval {
        (self.0)(var, ty)
    }

    fn embed(&self, interval: ValueInterval) -> ValueInterval {
        interval
    }

    fn bounds(&self, value: &ValueInterval, _ty: IntTy) -> ValueInterval {
        *value
    }
}

/// A floating-point sign operation; the IR expresses these as bit masks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SignOp {
    /// Flips the sign bit.
    Negate,
    /// Clears the sign bit.
    Abs,
}

impl SignOp {
    /// The sign operation that `expr` applies to its left operand, read in format `ty`.
    pub fn of(exprs: &Exprs, expr: &Expr, ty: FloatTy) -> Option<Self> {
        let ExprKind::Binary(op, _, mask) = expr.kind else { return None };
        match (op, ty.sign_bit() - exprs.as_const(mask)?) {
            (BinOp::BitXor, 0) => Some(SignOp::Negate),
            (BinOp::BitAnd, 1) => Some(SignOp::Abs),
            _ => None,
        }
    }
}

/// The state of the abstract evaluation of one expression, with memoised results of subexpressions.
/// Recursion is safe, since the front end bounds the depth of expressions.
struct Traversal<'a, D: Evaluator> {
    domain: &'a mut D,
    exprs: &'a Exprs,
    visited: u32,
    memo: FxHashMap<ExprId, D::Value>,
}

impl<D: Evaluator> Traversal<'_, D> {
    fn value(&mut self, id: ExprId, format: Option<FloatTy>) -> D::Value {
        steps::charge(EXPRESSION_COST, 1);
        let expr = self.exprs.get(id);
        if let Some(known) = self.memo.get(&id) {
            return known.clone();
        }
        let value = match expr.kind {
            ExprKind::Const(value) => return self.domain.constant(id, value),
            ExprKind::Var(var) => return self.domain.variable(var, expr.ty),
            ExprKind::Not(arg) => {
                let truth = self.truth(arg).map(|truth| !truth);
                self.domain.embed(ValueInterval::from_truth(truth))
            }
            ExprKind::And(left, right) => self.connective(left, right, false),
            ExprKind::Or(left, right) => self.connective(left, right, true),
            ExprKind::Ite(cond, yes, no) => match self.truth(cond) {
                Some(truth) => self.value(if truth { yes } else { no }, format),
                None => {
                    let [yes, no] = [yes, no].map(|branch| self.value(branch, format));
                    self.domain.join(&yes, &no, expr.ty).unwrap_or_else(|| {
                        let [yes, no] = [yes, no].map(|value| self.domain.bounds(&value, expr.ty));
                        self.domain.embed(yes.join(no, format))
                    })
                }
            },
            ExprKind::Unary(_, arg) | ExprKind::Cast(arg) | ExprKind::FloatFromInt(_, arg) => {
                self.strict(expr, [arg], None)
            }
            ExprKind::Binary(_, a, b) | ExprKind::Cmp(_, a, b) => self.strict(expr, [a, b], None),
            ExprKind::FloatFn(_, ty, arg)
            | ExprKind::FloatToInt(ty, arg)
            | ExprKind::FloatToFloat(ty, arg) => self.strict(expr, [arg], Some(ty)),
            ExprKind::Float(_, ty, a, b) | ExprKind::FloatCmp(_, ty, a, b) => {
                self.strict(expr, [a, b], Some(ty))
            }
            ExprKind::Pointer(_) => cfa::removed_by_passes(),
        };
        let value = self.domain.reduce(id, value);
        self.visited += 1;
        if self.visited > MEMO_THRESHOLD {
            self.memo.insert(id, value.clone());
        }
        value
    }

    fn truth(&mut self, id: ExprId) -> Option<bool> {
        let value = self.value(id, None);
        self.domain.is_nonzero(&value, self.exprs.ty(id))
    }

    /// Evaluates `left || right` if `absorbing` is true, and otherwise `left && right`, in Kleene's
    /// three-valued logic. The right operand is skipped if the left decides the result.
    fn connective(&mut self, left: ExprId, right: ExprId, absorbing: bool) -> D::Value {
        let truth = match self.truth(left) {
            Some(left) if left == absorbing => Some(left),
            left => self.truth(right).filter(|&right| right == absorbing || left.is_some()),
        };
        self.domain.embed(ValueInterval::from_truth(truth))
    }

    /// Evaluates all operands `ids`, which have one type, and applies the operator of `expr`: in
    /// the domain if it interprets the operator, and otherwise on intervals.
    fn strict<const N: usize>(
        &mut self,
        expr: &Expr,
        ids: [ExprId; N],
        format: Option<FloatTy>,
    ) -> D::Value {
        let operands = ids.map(|id| self.value(id, format));
        self.domain.apply(expr, &operands).unwrap_or_else(|| {
            let bounds = operands.map(|value| self.domain.bounds(&value, self.exprs.ty(ids[0])));
            let result = on_intervals(self.exprs, expr, bounds[0], bounds[N - 1]);
            let result = result.inspect_err(|&why| self.domain.undefined(why));
            self.domain.embed(result.unwrap_or_else(|_| ValueInterval::top(expr.ty)))
        })
    }
}

/// Applies the operator of `expr`, which must not short-circuit, to the intervals `a` and `b`;
/// exact on constants. A unary operator has `a == b`. Returns an error if the operation may be
/// undefined.
#[inline]
fn on_intervals(
    exprs: &Exprs,
    expr: &Expr,
    a: ValueInterval,
    b: ValueInterval,
) -> Result<ValueInterval, Undefined> {
    use ValueInterval::{Float, Int};
    let (constant, truth) = (ValueInterval::constant, ValueInterval::from_truth);
    // A computed NaN is the canonical one.
    let computed = |result: FloatInterval| {
        if result.has_numbers() { Float(result) } else { constant(result.ty.encode(f64::NAN)) }
    };
    if let Float(a) = a
        && let Some(op) = SignOp::of(exprs, expr, a.ty)
    {
        return Ok(Float(if op == SignOp::Negate { -a } else { a.abs() }));
    }
    Ok(match (expr.kind.clone(), a.as_constant().zip(b.as_constant())) {
        (ExprKind::Unary(op, _), _) => Int(a.integers().unary(op, expr.ty)),
        (ExprKind::Binary(BinOp::Sub | BinOp::BitXor, l, r), _) if l == r && exprs.is_total(l) => {
            constant(0)
        }
        (ExprKind::Binary(op, ..), _) => Int(a.integers().binary(op, expr.ty, b.integers())?),
        (ExprKind::Cmp(op, ..), _) => truth(a.integers().compare(op, b.integers())),
        (ExprKind::Cast(_), _) => Int(a.integers().wrap(expr.ty)),
        (ExprKind::Float(op, ty, ..), Some((a, b))) => constant(floats::binary(op, ty, a, b)),
        (ExprKind::Float(op, ty, l, r), _) => {
            computed(a.floats(ty).binary(op, b.floats(ty), l == r))
        }
        (ExprKind::FloatFn(f, ty, _), Some((a, _))) => constant(floats::function(f, ty, a)),
        (ExprKind::FloatFn(f, ty, _), _) => computed(a.floats(ty).function(f)),
        (ExprKind::FloatCmp(op, ty, l, r), _) if l == r && !a.floats(ty).nan => {
            constant(matches!(op, CmpOp::Eq | CmpOp::Le).into())
        }
        (ExprKind::FloatCmp(op, ty, ..), _) => truth(a.floats(ty).compare(op, b.floats(ty))),
        (ExprKind::FloatFromInt(ty, _), _) => match FloatInterval::from_int(ty, a.integers()) {
            result if result.low == result.high => constant(ty.encode(result.low)),
            result => Float(result),
        },
        (ExprKind::FloatToInt(ty, _), _) => Int(a.floats(ty).to_int(expr.ty)?),
        (ExprKind::FloatToFloat(ty, _), Some((a, _))) => constant(floats::convert(ty, a)),
        (ExprKind::FloatToFloat(ty, _), _) => computed(a.floats(ty).convert()),
        _ => unreachable!("the traversal handles leaves and short-circuit operators"),
    })
}

#[cfg(test)]
mod tests {
    use cfa::{FloatFn, FloatOp, UnOp};
    use numeric::Interval;

    use super::*;

    #[test]
    fn evaluation_is_sound_and_exact_on_constants() {
        let (mut exprs, ty) = (Exprs::new(), FloatTy::F32);
        let [x, y] = [0, 1].map(|var| exprs.var(VarId::new(var), IntTy::INT));
        let (quotient, less) = (exprs.binary(BinOp::Div, x, y), exprs.cmp(CmpOp::Lt, x, y));
        let _ = (exprs.and(y, quotient), exprs.or(less, x), exprs.not(x), exprs.ite(less, x, y));
        let _ = (exprs.unary(UnOp::BitNot, x), exprs.cast(x, ty.bits()));
        let [f, g] = [x, y].map(|arg| exprs.float_from_int(ty, arg));
        let [sign, rest] = [0, 1].map(|less| exprs.constant(ty.bits(), ty.sign_bit() - less));
        let floats = [
            f,
            exprs.ite(less, f, g),
            exprs.float_fn(FloatFn::Sqrt, ty, f),
            exprs.binary(BinOp::BitXor, g, sign),
            exprs.binary(BinOp::BitAnd, g, rest),
        ];
        for (a, b) in floats.iter().flat_map(|&a| floats.map(|b| (a, b))) {
            let ratio = exprs.float(FloatOp::Div, ty, a, b);
            let _ = (exprs.float_to_int(ty, ratio, IntTy::INT), exprs.float_to_float(ty, ratio));
            exprs.float_cmp(CmpOp::Le, ty, a, b);
        }
        for (point, radius) in (0..75).map(|n| ([n % 5 - 2, n / 5 % 5 - 2], n / 25)) {
            let around = |at| ValueInterval::Int(Interval::new(at - radius, at + radius));
            for id in exprs.ids() {
                let Ok(exact) = cfa::eval(&exprs, id, &mut |var| point[var.index()]) else {
                    continue;
                };
                let result =
                    Intervals(|var: VarId, _| around(point[var.index()])).evaluate(&exprs, id);
                assert_eq!(result.join(ValueInterval::constant(exact), None), result, "{id}");
                assert!(radius > 0 || result.as_constant() == Some(exact), "{id}");
            }
        }
    }

    #[test]
    fn shared_subexpressions_take_linear_time() {
        let mut exprs = Exprs::new();
        let x = exprs.var(VarId::new(0), IntTy::INT);
        let power = (0..60).fold(x, |power, _| exprs.binary(BinOp::Mul, power, power));
        let result = Intervals(|_, _| ValueInterval::constant(-1)).evaluate(&exprs, power);
        assert_eq!(result.as_constant(), Some(1));
    }
}
