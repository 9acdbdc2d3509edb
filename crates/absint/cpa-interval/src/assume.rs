// SPDX-License-Identifier: Apache-2.0
//! Conditions on interval states. Disjunctions split the state instead of being joined.

use cfa::{CmpOp, ExprId, ExprKind, FloatTy, Program};
use numeric::{FloatInterval, Interval, Undefined, ValueInterval};

use crate::state::IntervalState;

impl IntervalState {
    /// States that together cover the part of this one in which `cond` has the value `truth`.
    pub(crate) fn cases(
        mut self,
        program: &Program,
        cond: ExprId,
        truth: bool,
    ) -> Result<Vec<Self>, Undefined> {
        let (exprs, value) = (&program.exprs, self.eval(program, cond)?);
        self.path_taint |= value.taint;
        if let Some(known) = value.interval.truth() {
            return Ok(Vec::from_iter((known == truth).then_some(self)));
        }
        let interval = |id| self.eval(program, id).map(|value| value.interval);
        let (op, sides, left, right) = match exprs.get(cond).kind {
            ExprKind::Not(arg) => return self.cases(program, arg, !truth),
            ExprKind::Cast(arg) if exprs.is_truth(arg) => return self.cases(program, arg, truth),
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let both = matches!(exprs.get(cond).kind, ExprKind::And(..)) == truth;
                let mut result =
                    if both { Vec::new() } else { self.clone().cases(program, left, truth)? };
                for state in self.cases(program, left, truth == both)? {
                    result.extend(state.cases(program, right, truth)?);
                }
                return Ok(result);
            }
            ExprKind::FloatCmp(op, ty, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                let (a, b) = (interval(left)?.floats(ty), interval(right)?.floats(ty));
                // With a NaN operand, a false comparison does not imply the opposite one.
                if op == CmpOp::Ne || !truth && (a.nan || b.nan) {
                    return Ok(vec![self]);
                }
                let Some((a, b)) = a.assume(op, b) else { return Ok(Vec::new()) };
                self.restrict_float(program, left, a);
                self.restrict_float(program, right, b);
                return Ok(self.split_zero(program, [left, right]));
            }
            ExprKind::Cmp(op, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                (op, [Some(left), Some(right)], interval(left)?, interval(right)?.integers())
            }
            _ => {
                let op = if truth { CmpOp::Ne } else { CmpOp::Eq };
                (op, [Some(cond), None], value.interval, Interval::constant(0))
            }
        };
        let Some((left, right)) = left.integers().assume(op, right) else { return Ok(Vec::new()) };
        for (side, values) in sides.into_iter().flatten().zip([left, right]) {
            if let ExprKind::Var(var) = exprs.get(side).kind
                && let ValueInterval::Int(_) = self.interval(var)
            {
                self.restrict(program, var, ValueInterval::Int(values));
            }
        }
        Ok(vec![self])
    }

    /// Restricts the expression `id` to `values` if it is a floating-point variable, possibly
    /// promoted to `double`. Does nothing for other expressions.
    fn restrict_float(&mut self, program: &Program, id: ExprId, values: FloatInterval) {
        match program.exprs.get(id).kind {
            ExprKind::Var(var) if self.interval(var).as_constant().is_none() => {
                self.restrict(program, var, ValueInterval::Float(values))
            }
            // Rounding is monotone and fixes the values of the operand.
            ExprKind::FloatToFloat(FloatTy::F32, arg) => {
                self.restrict_float(program, arg, values.convert())
            }
            _ => {}
        }
    }

    /// If one of `sides` is a floating-point variable that equals zero, splits the state into one
    /// for `-0.0` and one for `+0.0`, so that the variable's bits are constant.
    fn split_zero(mut self, program: &Program, sides: [ExprId; 2]) -> Vec<Self> {
        for side in sides {
            if let ExprKind::Var(var) = program.exprs.get(side).kind
                && let ValueInterval::Float(values) = self.interval(var)
                && values.is_zero()
            {
                let mut negative = self.clone();
                self.restrict(program, var, ValueInterval::constant(0));
                negative.restrict(program, var, ValueInterval::constant(values.ty.sign_bit()));
                return vec![negative, self];
            }
        }
        vec![self]
    }
}
