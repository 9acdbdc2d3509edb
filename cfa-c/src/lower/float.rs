// SPDX-License-Identifier: Apache-2.0
//! Floating-point values: `float` and `double` as the bits of IEEE 754 numbers, evaluated in the
//! format of their type (`FLT_EVAL_METHOD` is 0). Directed rounding and `long double` are in
//! [`c_multiword`].

use cfa::ids::ExprId;
use cfa::ir::{BinOp, CmpOp, FloatTy, IntTy};

use crate::ast::{Binary, Range};
use crate::types::Type;

use super::{Lower, Val};

impl Lower<'_> {
    /// The C type of a floating-point format.
    pub(super) fn float_type(&self, format: FloatTy) -> Type {
        Type::of_format(format, self.machine)
    }

    /// The format of the usual arithmetic conversions (C11 6.3.1.8), if an operand is `float` or
    /// `double` and neither has extended precision.
    pub(super) fn common_format(&self, left: &Val, right: &Val) -> Option<FloatTy> {
        let format = |value: &Val| match value {
            Val::Int(_, ty) => ty.format(),
            _ => None,
        };
        match (format(left), format(right)) {
            (Some(a), Some(b)) => Some(a.max(b)),
            (Some(a), None) if matches!(right, Val::Int(..)) => Some(a),
            (None, Some(b)) if matches!(left, Val::Int(..)) => Some(b),
            _ => None,
        }
    }

    /// Converts an arithmetic value to a floating-point format.
    pub(super) fn in_format(&mut self, value: Val, to: FloatTy, range: Range) -> ExprId {
        let (expr, ty) = self.integer(value, range);
        match ty.format() {
            Some(from) if from == to => expr,
            None | Some(FloatTy::F64)
                if ty.is_real()
                    && c_multiword::rounds_dynamically(&mut self.emitter(range), &[expr]) =>
            {
                let to = self.float_type(to);
                let rounded =
                    c_multiword::convert_real(&mut self.emitter(range), Val::Int(expr, ty), &to);
                self.integer(rounded, range).0
            }
            Some(from) => self.exprs.float_to_float(from, expr),
            None => self.exprs.float_from_int(to, expr),
        }
    }

    /// A floating-point operation or comparison; `None` for integer-only operators.
    pub(super) fn float_arithmetic(
        &mut self,
        op: Binary,
        format: FloatTy,
        left: Val,
        right: Val,
        range: Range,
    ) -> Option<Val> {
        let left = self.in_format(left, format, range);
        let right = self.in_format(right, format, range);
        if !op.is_comparison()
            && c_multiword::rounds_dynamically(&mut self.emitter(range), &[left, right])
        {
            let ty = self.float_type(format);
            let operands = [left, right].map(|bits| Val::Int(bits, ty.clone()));
            return c_multiword::soft_arithmetic(&mut self.emitter(range), op, operands, &ty);
        }
        if let Some(op) = c_multiword::float_operator(op) {
            let expr = self.exprs.float(op, format, left, right);
            return Some(Val::Int(self.bounded(expr, range), self.float_type(format)));
        }
        let expr = match op {
            Binary::Lt => self.exprs.float_cmp(CmpOp::Lt, format, left, right),
            Binary::Le => self.exprs.float_cmp(CmpOp::Le, format, left, right),
            Binary::Gt => self.exprs.float_cmp(CmpOp::Lt, format, right, left),
            Binary::Ge => self.exprs.float_cmp(CmpOp::Le, format, right, left),
            Binary::Eq => self.exprs.float_cmp(CmpOp::Eq, format, left, right),
            Binary::Ne => {
                let equal = self.exprs.float_cmp(CmpOp::Eq, format, left, right);
                self.exprs.not(equal)
            }
            _ => return None,
        };
        Some(Val::Int(self.bounded(expr, range), Type::INT))
    }

    /// Flips the sign bit, even of a NaN.
    pub(super) fn negated(&mut self, expr: ExprId, format: FloatTy) -> ExprId {
        let sign = self.sign_bit(format);
        self.exprs.binary(BinOp::BitXor, expr, sign)
    }

    pub(super) fn sign_bit(&mut self, format: FloatTy) -> ExprId {
        let ty = format.bits();
        self.exprs.constant(ty, 1 << (ty.bits - 1))
    }

    /// An integer that is 0 exactly if the value compares equal to 0 (C11 6.3.1.2).
    pub(super) fn condition(&mut self, mut value: Val, range: Range) -> ExprId {
        if value.is_multiword() {
            let zero = self.constant(0, Type::INT);
            value = c_multiword::arithmetic(&mut self.emitter(range), Binary::Ne, value, zero);
        }
        let (expr, ty) = self.integer(value, range);
        match ty.format() {
            Some(format) => self.float_truth(expr, format),
            None => expr,
        }
    }

    /// 1 unless the value is positive or negative zero.
    fn float_truth(&mut self, expr: ExprId, format: FloatTy) -> ExprId {
        let zero = self.exprs.constant(format.bits(), 0);
        let equal = self.exprs.float_cmp(CmpOp::Eq, format, expr, zero);
        self.exprs.not(equal)
    }

    /// Converts a floating-point value to an integer type or `_Bool`.
    pub(super) fn float_as_integer(
        &mut self,
        expr: ExprId,
        from: FloatTy,
        to: &Type,
        storage: IntTy,
    ) -> ExprId {
        if *to == Type::Bool {
            let truth = self.float_truth(expr, from);
            return self.exprs.cast(truth, storage);
        }
        self.exprs.float_to_int(from, expr, storage)
    }
}
