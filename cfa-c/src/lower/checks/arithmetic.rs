// SPDX-License-Identifier: Apache-2.0
//! Guards of arithmetic and conversions (C17 6.3.1, 6.5p5, 6.5.5, 6.5.7).
//!
//! The conditions are linear wherever the operation is, so that numeric domains can decide them.

use cfa::exprs::contains;
use cfa::{BinOp, CmpOp, ExprId, Fault, FloatTy, IntTy, Operands};
use num_integer::{div_ceil, div_floor};

use crate::ast::{Binary, Range};
use crate::lower::{Lower, Val};
use crate::types::{Type, common};

impl Lower<'_> {
    /// [`Lower::arithmetic`] for an operator of the source, with its guards.
    pub(in crate::lower) fn checked_arithmetic(
        &mut self,
        op: Binary,
        left: Val,
        right: Val,
        range: Range,
    ) -> Val {
        if left.is_multiword() || right.is_multiword() {
            return c_multiword::arithmetic(&mut self.emitter(range), op, left, right);
        }
        if !self.checks.faults.is_empty() && self.file < self.library {
            match (&left, &right) {
                (
                    Val::Int(_, Type::Int(_) | Type::Bool),
                    Val::Int(_, Type::Int(_) | Type::Bool),
                ) => {
                    let [a, b] = [&left, &right].map(|value| self.promoted(value.clone(), range));
                    self.check_operator(op, a, b, range);
                }
                (&Val::Int(left, Type::Pointer(_)), &Val::Int(right, Type::Pointer(_))) => {
                    self.check_relation(op, [left, right], range)
                }
                (Val::Int(_, Type::Pointer(of)), index)
                | (index, Val::Int(_, Type::Pointer(of)))
                    if matches!(op, Binary::Add | Binary::Sub) =>
                {
                    self.check_scaling(index, of, range);
                    let result = self.arithmetic(op, left, right, range);
                    self.check_in_bounds(&result, range);
                    return result;
                }
                _ => {}
            }
        }
        self.arithmetic(op, left, right, range)
    }

    /// Emits a guard unless its condition is constantly false.
    pub(in crate::lower) fn guard_if_possible(
        &mut self,
        fault: Fault,
        cond: ExprId,
        operands: Operands,
        range: Range,
    ) {
        if self.exprs.as_const(cond) != Some(0) {
            self.guard(fault, cond, operands, range);
        }
    }

    fn check_operator(&mut self, op: Binary, left: ExprId, right: ExprId, range: Range) {
        if matches!(op, Binary::Shl | Binary::Shr) {
            return self.check_shift(op == Binary::Shl, left, right, range);
        }
        let ty = common(self.exprs.ty(left), self.exprs.ty(right));
        let [a, b] = [left, right].map(|operand| {
            self.check_narrowing(operand, ty, range);
            self.exprs.cast(operand, ty)
        });
        let (op, symbol) = match op {
            Binary::Add => (BinOp::Add, "+"),
            Binary::Sub => (BinOp::Sub, "-"),
            Binary::Mul => (BinOp::Mul, "*"),
            Binary::Div => return self.check_division("/", a, b, range),
            Binary::Rem => return self.check_division("%", a, b, range),
            _ => return,
        };
        self.check_overflow(op, a, b, Operands::Binary(symbol, a, b), range);
    }

    /// Guards `-value`.
    pub(in crate::lower) fn check_negation(&mut self, value: ExprId, range: Range) {
        let zero = self.exprs.constant(self.exprs.ty(value), 0);
        self.check_overflow(BinOp::Sub, zero, value, Operands::Value(value), range);
    }

    fn check_overflow(
        &mut self,
        op: BinOp,
        a: ExprId,
        b: ExprId,
        operands: Operands,
        range: Range,
    ) {
        let fault =
            if self.exprs.ty(a).signed { Fault::SignedOverflow } else { Fault::UnsignedOverflow };
        if self.is_checked(fault) {
            let cond = self.overflows(op, a, b);
            self.guard_if_possible(fault, cond, operands, range);
        }
    }

    /// Whether the mathematical result of `+`, `-` or `*` is outside of the operands' type.
    pub(in crate::lower) fn overflows(&mut self, op: BinOp, a: ExprId, b: ExprId) -> ExprId {
        let ty = self.exprs.ty(a);
        let (min, max) = (ty.min(), ty.max());
        match (op, self.exprs.as_const(a), self.exprs.as_const(b)) {
            (BinOp::Add, _, Some(k)) => self.exprs.outside(a, min - k, max - k),
            (BinOp::Sub, _, Some(k)) => self.exprs.outside(a, min + k, max + k),
            (BinOp::Sub, Some(k), _) => self.exprs.outside(b, k - max, k - min),
            (_, _, Some(0)) => self.exprs.truth_const(false),
            (_, _, Some(k @ 1..)) => self.exprs.outside(a, div_ceil(min, k), div_floor(max, k)),
            (_, _, Some(k)) => self.exprs.outside(a, div_ceil(max, k), div_floor(min, k)),
            (_, Some(_), _) => self.overflows(op, b, a),
            (BinOp::Mul, ..) => self.exprs.binary(BinOp::MulOverflows, a, b),
            (BinOp::Sub, ..) if !ty.signed => self.exprs.cmp(CmpOp::Lt, a, b),
            _ if ty.bits <= 32 => {
                let [a, b] = [a, b].map(|x| self.exprs.cast(x, IntTy { bits: 64, signed: true }));
                let exact = self.exprs.binary(op, a, b);
                self.exprs.outside(exact, min, max)
            }
            _ => {
                let (positive, negative) =
                    (self.exprs.outside(b, min, 0), self.exprs.outside(b, 0, max));
                let (inverse, up, down) = match op {
                    BinOp::Add => (BinOp::Sub, positive, negative),
                    _ => (BinOp::Add, negative, positive),
                };
                let [low, high] = [min, max].map(|limit| {
                    let limit = self.exprs.constant(ty, limit);
                    self.exprs.binary(inverse, limit, b)
                });
                let (above, below) =
                    (self.exprs.cmp(CmpOp::Lt, high, a), self.exprs.cmp(CmpOp::Lt, a, low));
                let (above, below) = (self.exprs.and(up, above), self.exprs.and(down, below));
                self.exprs.or(above, below)
            }
        }
    }

    fn check_division(&mut self, symbol: &'static str, a: ExprId, b: ExprId, range: Range) {
        let (ty, operands) = (self.exprs.ty(a), Operands::Binary(symbol, a, b));
        let is_zero = self.exprs.equals(b, 0);
        self.guard_if_possible(Fault::DivisionByZero, is_zero, operands, range);
        if ty.signed {
            let (negates, is_least) = (self.exprs.equals(b, -1), self.exprs.equals(a, ty.min()));
            let cond = self.exprs.and(negates, is_least);
            self.guard_if_possible(Fault::DivisionOverflow, cond, operands, range);
        }
    }

    fn check_shift(&mut self, is_left: bool, value: ExprId, count: ExprId, range: Range) {
        let ty = self.exprs.ty(value);
        let operands = Operands::Binary(if is_left { "<<" } else { ">>" }, value, count);
        let invalid = self.exprs.outside(count, 0, i128::from(ty.bits) - 1);
        self.guard_if_possible(Fault::ShiftCount, invalid, operands, range);
        if !(is_left && ty.signed) {
            return;
        }
        let negative = self.exprs.outside(value, 0, ty.max());
        self.guard_if_possible(Fault::ShiftNegative, negative, operands, range);
        let count = self.exprs.cast(count, ty);
        let [low, high] = [ty.min(), ty.max()].map(|limit| {
            let limit = self.exprs.constant(ty, limit);
            self.exprs.binary(BinOp::Shr, limit, count)
        });
        let (below, above) =
            (self.exprs.cmp(CmpOp::Lt, value, low), self.exprs.cmp(CmpOp::Lt, high, value));
        let (valid, exceeds) = (self.exprs.not(invalid), self.exprs.or(below, above));
        let cond = self.exprs.and(valid, exceeds);
        self.guard_if_possible(Fault::ShiftOverflow, cond, operands, range);
    }

    /// Guards a conversion of a floating-point number, which must lie in `(min - 1, max + 1)`.
    pub(in crate::lower) fn check_truncation(
        &mut self,
        value: ExprId,
        format: FloatTy,
        to: IntTy,
        range: Range,
    ) {
        if !self.is_checked(Fault::FloatToInteger) {
            return;
        }
        let [below, least, above] = [to.min() - 1, to.min(), to.max() + 1]
            .map(|bound| self.exprs.constant(format.bits(), format.encode(bound as f64)));
        // `min` and `max + 1` are exact, whereas `min - 1` may round to `min`.
        let op = if below == least { CmpOp::Le } else { CmpOp::Lt };
        let low = self.exprs.float_cmp(op, format, below, value);
        let high = self.exprs.float_cmp(CmpOp::Lt, format, value, above);
        let fits = self.exprs.and(low, high);
        let (cond, format) = (self.exprs.not(fits), Some(format));
        self.guard_if_possible(
            Fault::FloatToInteger,
            cond,
            Operands::Conversion { value, format, to },
            range,
        );
    }

    /// Guards an implicit conversion.
    pub(in crate::lower) fn check_conversion(&mut self, value: &Val, to: &Type, range: Range) {
        c_multiword::check_int128_conversion(&mut self.emitter(range), value, to);
        if let (Val::Int(value, Type::Int(_)), Type::Int(to)) = (value, to) {
            self.check_narrowing(*value, *to, range);
        }
    }

    /// Converts as if by assignment, with its guard.
    pub(in crate::lower) fn convert_implicitly(
        &mut self,
        value: Val,
        to: &Type,
        range: Range,
    ) -> ExprId {
        self.check_conversion(&value, to, range);
        self.convert_int(value, to, range)
    }

    /// Guards the implicit conversion of an integer, also to the width of a bit-field.
    pub(in crate::lower) fn check_narrowing(&mut self, value: ExprId, to: IntTy, range: Range) {
        if self.is_checked(Fault::LossyConversion) && !contains(to, self.exprs.ty(value)) {
            let cond = self.exprs.outside(value, to.min(), to.max());
            let operands = Operands::Conversion { value, format: None, to };
            self.guard_if_possible(Fault::LossyConversion, cond, operands, range);
        }
    }
}
