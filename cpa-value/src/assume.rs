// SPDX-License-Identifier: Apache-2.0
//! Backward propagation of assumptions: `x + 3 == 8` yields `x = 5`.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, UnOp, VarId};
use numeric::Interval;

use crate::state::ValueState;
use crate::transfer::ValueTransfer;

/// The assumption contradicts the known values.
pub(crate) struct Contradiction;

/// Refines a state by assumptions.
pub(crate) struct Assume<'a> {
    pub(crate) transfer: &'a ValueTransfer,
    pub(crate) state: &'a mut ValueState,
    /// The variables that received values, whether or not they are tracked.
    pub(crate) learned: Vec<VarId>,
}

impl Assume<'_> {
    fn eval(&self, id: ExprId) -> Option<i128> {
        self.transfer.eval(self.state, id)
    }

    /// Assumes that the expression is non-zero (`truth`) or zero.
    pub(crate) fn holds(&mut self, id: ExprId, truth: bool) -> Result<(), Contradiction> {
        match self.eval(id) {
            Some(value) if (value != 0) == truth => return Ok(()),
            Some(_) => return Err(Contradiction),
            None => {}
        }
        let exprs = &self.transfer.program.exprs;
        match exprs.get(id).kind {
            ExprKind::Not(arg) => self.holds(arg, !truth),
            ExprKind::And(left, right) if truth => self.both(left, right, true),
            ExprKind::Or(left, right) if !truth => self.both(left, right, false),
            // If one operand is neutral, the other one decides.
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                match (self.eval(left), self.eval(right)) {
                    (Some(_), None) => self.holds(right, truth),
                    (None, Some(_)) => self.holds(left, truth),
                    (Some(_), Some(_)) | (None, None) => Ok(()),
                }
            }
            ExprKind::Cmp(op, left, right) => self.compare(op.holding(left, right, truth)),
            ExprKind::FloatCmp(CmpOp::Eq, ty, left, right) if truth => {
                match (self.eval(left), self.eval(right)) {
                    // Zero has two bit patterns, all other numbers have one.
                    (Some(value), None) if ty.decode(value) != 0.0 => self.equals(right, value),
                    (None, Some(value)) if ty.decode(value) != 0.0 => self.equals(left, value),
                    _ => Ok(()),
                }
            }
            ExprKind::FloatCmp(..) => Ok(()),
            ExprKind::Cast(arg)
                if exprs.ty(arg).bits <= exprs.ty(id).bits || exprs.is_truth(arg) =>
            {
                self.holds(arg, truth)
            }
            _ if !truth => self.equals(id, 0),
            _ if exprs.is_truth(id) => self.equals(id, 1),
            ExprKind::Var(var) if self.transfer.tracks_non_zero => {
                self.state.set_non_zero(var, exprs.ty(id));
                self.learned.push(var);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn both(&mut self, left: ExprId, right: ExprId, truth: bool) -> Result<(), Contradiction> {
        self.holds(left, truth)?;
        self.holds(right, truth)?;
        // Values learned on the right may determine more on the left.
        if self.eval(left).is_none() { self.holds(left, truth) } else { Ok(()) }
    }

    /// Assumes a comparison with a constant, which may leave one value for the other operand.
    fn compare(&mut self, (op, left, right): (CmpOp, ExprId, ExprId)) -> Result<(), Contradiction> {
        let exprs = &self.transfer.program.exprs;
        let top =
            |id| if exprs.is_truth(id) { Interval::BOOL } else { Interval::of_type(exprs.ty(id)) };
        let (unknown, known, assumed) = match (self.eval(left), self.eval(right)) {
            (None, Some(known)) => {
                (left, known, top(left).assume(op, Interval::constant(known)).map(|both| both.0))
            }
            (Some(known), None) => {
                (right, known, Interval::constant(known).assume(op, top(right)).map(|both| both.1))
            }
            _ => return Ok(()),
        };
        match assumed.ok_or(Contradiction)?.as_constant() {
            Some(value) => self.equals(unknown, value),
            None if op == CmpOp::Ne && known == 0 => self.holds(unknown, true),
            None => Ok(()),
        }
    }

    /// Assumes that an expression of unknown value equals `value`.
    fn equals(&mut self, id: ExprId, value: i128) -> Result<(), Contradiction> {
        let exprs = &self.transfer.program.exprs;
        let expr = exprs.get(id);
        let ty = expr.ty;
        if value < ty.min() || value > ty.max() {
            return Err(Contradiction);
        }
        match expr.kind {
            ExprKind::Const(_) => self.unless_known(id, value),
            ExprKind::Var(var) if value == 0 && self.state.is_non_zero(var, ty) => {
                Err(Contradiction)
            }
            ExprKind::Var(var) => {
                self.state.set_var(var, value, ty);
                self.learned.push(var);
                Ok(())
            }
            ExprKind::Unary(UnOp::Neg, arg) => self.equals(arg, ty.wrap(-value)),
            ExprKind::Unary(UnOp::BitNot, arg) => self.equals(arg, ty.wrap(!value)),
            ExprKind::Cast(arg) => {
                let inner = exprs.ty(arg);
                if inner.bits > ty.bits && !exprs.is_truth(arg) {
                    return Ok(());
                }
                // The conversion is injective, so there is at most one preimage.
                let argument = inner.wrap(value);
                if ty.wrap(argument) == value {
                    self.equals(arg, argument)
                } else {
                    Err(Contradiction)
                }
            }
            ExprKind::Binary(op, left, right) => {
                let (unknown, known) = match (self.eval(left), self.eval(right)) {
                    (None, Some(known)) => (left, known),
                    (Some(known), None) => (right, known),
                    _ => return Ok(()),
                };
                let operand = match op {
                    BinOp::Add => value - known,
                    BinOp::Sub if unknown == left => value + known,
                    BinOp::Sub => known - value,
                    BinOp::BitXor => value ^ known,
                    BinOp::Mul if known & 1 == 1 => value.wrapping_mul(odd_inverse(known)),
                    _ => return Ok(()),
                };
                self.equals(unknown, ty.wrap(operand))
            }
            ExprKind::Cmp(..)
            | ExprKind::FloatCmp(..)
            | ExprKind::Not(_)
            | ExprKind::And(..)
            | ExprKind::Or(..) => match value {
                0 => self.holds(id, false),
                1 => self.holds(id, true),
                _ => Err(Contradiction),
            },
            ExprKind::Ite(cond, yes, no) => {
                let differs = |known: Option<i128>| known.is_some_and(|known| known != value);
                let (yes_differs, no_differs) = (differs(self.eval(yes)), differs(self.eval(no)));
                match (yes_differs, no_differs) {
                    (true, true) => Err(Contradiction),
                    (false, false) => Ok(()),
                    _ => {
                        self.holds(cond, no_differs)?;
                        self.unless_known(if no_differs { yes } else { no }, value)
                    }
                }
            }
            ExprKind::Float(..)
            | ExprKind::FloatFn(..)
            | ExprKind::FloatFromInt(..)
            | ExprKind::FloatToInt(..)
            | ExprKind::FloatToFloat(..) => Ok(()),
            ExprKind::Pointer(_) => cfa::removed_by_passes(),
        }
    }

    fn unless_known(&mut self, id: ExprId, value: i128) -> Result<(), Contradiction> {
        match self.eval(id) {
            Some(known) if known == value => Ok(()),
            Some(_) => Err(Contradiction),
            None => self.equals(id, value),
        }
    }
}

/// The inverse of an odd number modulo 2^64. Each Newton step doubles the correct bits.
fn odd_inverse(value: i128) -> i128 {
    let mut inverse = value;
    for _ in 0..6 {
        inverse = inverse.wrapping_mul(2i128.wrapping_sub(value.wrapping_mul(inverse)));
    }
    i128::from(inverse as u64)
}
