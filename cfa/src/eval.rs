// SPDX-License-Identifier: Apache-2.0
//! Exact concrete evaluation of expressions. Arithmetic wraps around; a division by zero, the
//! division of the least value by -1 and a shift by a negative or too large amount are reported as
//! undefined.

pub use numeric::{Undefined, binary_value, cmp_value, unary_value};
use rustc_hash::FxHashMap;

use crate::exprs::Exprs;
use crate::floats;
use crate::ids::{ExprId, VarId};
use crate::ir::{Expr, ExprKind};
use crate::objects::PointerExpr;

/// The value of `id` when `value` gives the values of the variables (each in the range of its
/// type). Operands that C does not evaluate (the right one of `&&`, `||`, the branch of `?:` that
/// is not chosen) are not evaluated either.
pub fn eval(
    exprs: &Exprs,
    id: ExprId,
    value: &mut dyn FnMut(VarId) -> i128,
) -> Result<i128, Undefined> {
    let mut evaluation = Evaluation { exprs, value, memo: FxHashMap::default() };
    evaluation.eval(id)
}

struct Evaluation<'e, 'v> {
    exprs: &'e Exprs,
    value: &'v mut dyn FnMut(VarId) -> i128,
    memo: FxHashMap<ExprId, i128>,
}

impl Evaluation<'_, '_> {
    // Recursion is fine: the lowering bounds the depth of expressions.
    fn eval(&mut self, id: ExprId) -> Result<i128, Undefined> {
        let exprs = self.exprs;
        let expr = exprs.get(id);
        match expr.kind {
            ExprKind::Const(value) => return Ok(value),
            ExprKind::Var(var) => return Ok((self.value)(var)),
            _ => {}
        }
        if let Some(value) = self.memo.get(&id) {
            return Ok(*value);
        }
        let value = match expr.kind {
            ExprKind::And(left, right) => {
                i128::from(self.eval(left)? != 0 && self.eval(right)? != 0)
            }
            ExprKind::Or(left, right) => {
                i128::from(self.eval(left)? != 0 || self.eval(right)? != 0)
            }
            ExprKind::Ite(cond, yes, no) => {
                let chosen = if self.eval(cond)? != 0 { yes } else { no };
                self.eval(chosen)?
            }
            _ => {
                let mut values = [0; 2];
                for (value, operand) in values.iter_mut().zip(exprs.operands(id)) {
                    *value = self.eval(operand)?;
                }
                apply(expr, values)?
            }
        };
        self.memo.insert(id, value);
        Ok(value)
    }
}

/// Applies an operator that evaluates all its operands to their values. A unary one ignores the
/// second value.
///
/// # Errors
///
/// If the operation is undefined for these values.
///
/// # Panics
///
/// If `expr` is a variable, an address or a conditional expression.
pub fn apply(expr: &Expr, [left, right]: [i128; 2]) -> Result<i128, Undefined> {
    Ok(match expr.kind {
        ExprKind::Const(value) => value,
        ExprKind::Unary(op, _) => unary_value(op, expr.ty, left),
        ExprKind::Binary(op, ..) => binary_value(op, expr.ty, left, right)?,
        ExprKind::Cmp(op, ..) => cmp_value(op, left, right).into(),
        ExprKind::Not(_) => (left == 0).into(),
        ExprKind::And(..) => (left != 0 && right != 0).into(),
        ExprKind::Or(..) => (left != 0 || right != 0).into(),
        ExprKind::Cast(_) | ExprKind::Pointer(PointerExpr::Expose(_)) => expr.ty.wrap(left),
        ExprKind::Float(op, ty, ..) => floats::binary(op, ty, left, right),
        ExprKind::FloatFn(function, ty, _) => floats::function(function, ty, left),
        ExprKind::FloatCmp(op, ty, ..) => floats::compare(op, ty, left, right).into(),
        ExprKind::FloatFromInt(to, _) => floats::from_int(to, left),
        ExprKind::FloatToInt(from, _) => floats::to_int(from, left, expr.ty)?,
        ExprKind::FloatToFloat(from, _) => floats::convert(from, left),
        ExprKind::Pointer(PointerExpr::Offset { scale, .. }) => {
            expr.ty.wrap(left.wrapping_add(right.wrapping_mul(scale.into())))
        }
        ExprKind::Pointer(PointerExpr::Distance(..)) => expr.ty.wrap(left - right),
        ExprKind::Var(_) | ExprKind::Ite(..) | ExprKind::Pointer(PointerExpr::Address(..)) => {
            unreachable!("the caller evaluates these")
        }
    })
}
