// SPDX-License-Identifier: Apache-2.0
//! Constructors of pointer expressions. They fold offsets, but never turn an address into a number.

use super::Exprs;
use crate::eval::cmp_value;
use crate::ids::{ExprId, ObjectId};
use crate::ir::{BinOp, CmpOp, ExprKind, IntTy};
use crate::machine_model::MARGIN;
use crate::objects::PointerExpr;

impl Exprs {
    /// The pointer of type `ty` to an object at a byte offset, which is taken modulo 2^bits.
    pub fn address(&mut self, object: ObjectId, offset: i128, ty: IntTy) -> ExprId {
        let offset = signed(ty).wrap(offset) as i64;
        self.intern(ExprKind::Pointer(PointerExpr::Address(object, offset)), ty)
    }

    /// The object and the offset of a constant pointer.
    pub fn as_address(&self, id: ExprId) -> Option<(ObjectId, i64)> {
        match self.get(id).kind {
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => Some((object, offset)),
            _ => None,
        }
    }

    /// Whether an expression is a constant number or a constant pointer.
    pub fn is_constant(&self, id: ExprId) -> bool {
        self.as_const(id).is_some() || self.as_address(id).is_some()
    }

    /// Whether an expression is non-zero, if that is the same in every execution and placement.
    pub fn as_truth(&self, id: ExprId) -> Option<bool> {
        match self.as_address(id) {
            Some((_, offset)) if i128::from(offset).abs() < MARGIN => Some(true),
            _ => self.as_const(id).map(|value| value != 0),
        }
    }

    /// `base` moved by `index * scale` bytes. Both operands have the type of pointers.
    pub fn offset(&mut self, base: ExprId, index: ExprId, scale: i64) -> ExprId {
        let ty = self.ty(base);
        if let Some(index) = self.as_const(index) {
            return self.displace(base, index.wrapping_mul(scale.into()));
        }
        // An integer that is added to a null pointer may itself be an address.
        if self.as_const(base).is_some() {
            return self.integer_offset(base, index, scale);
        }
        // Move a constant outwards, where it can be folded.
        if let Some((inner, bytes)) = self.as_displaced(base) {
            let sum = self.offset(inner, index, scale);
            return self.displace(sum, bytes);
        }
        self.intern(ExprKind::Pointer(PointerExpr::Offset { base, index, scale }), ty)
    }

    /// `base + index * scale` in integer arithmetic.
    pub fn integer_offset(&mut self, base: ExprId, index: ExprId, scale: i64) -> ExprId {
        let size = self.constant(self.ty(base), i128::from(scale).abs());
        let bytes = self.binary(BinOp::Mul, index, size);
        self.binary(if scale < 0 { BinOp::Sub } else { BinOp::Add }, base, bytes)
    }

    /// `base` moved by a constant number of bytes.
    pub fn displace(&mut self, base: ExprId, bytes: i128) -> ExprId {
        let ty = self.ty(base);
        let bytes = ty.wrap(bytes);
        if bytes == 0 {
            return base;
        }
        if let Some(value) = self.as_const(base) {
            return self.constant(ty, value + bytes);
        }
        if let Some((object, offset)) = self.as_address(base) {
            return self.address(object, i128::from(offset) + bytes, ty);
        }
        if let Some((inner, more)) = self.as_displaced(base) {
            return self.displace(inner, more + bytes);
        }
        let index = self.constant(ty, bytes);
        self.intern(ExprKind::Pointer(PointerExpr::Offset { base, index, scale: 1 }), ty)
    }

    /// The base pointer and the number of bytes, if `id` is a pointer plus a constant number of
    /// bytes.
    fn as_displaced(&self, id: ExprId) -> Option<(ExprId, i128)> {
        match self.get(id).kind {
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale: 1 }) => {
                Some((base, self.as_const(index)?))
            }
            _ => None,
        }
    }

    /// The signed difference of two pointers in bytes.
    pub fn distance(&mut self, left: ExprId, right: ExprId) -> ExprId {
        let ty = signed(self.ty(left));
        if let (Some((one, to)), Some((other, from))) =
            (self.as_address(left), self.as_address(right))
            && one == other
        {
            return self.constant(ty, i128::from(to) - i128::from(from));
        }
        // The distance from a null pointer is an old way to convert a pointer to an integer.
        if self.as_const(left).is_some() || self.as_const(right).is_some() {
            let [left, right] = [left, right].map(|pointer| {
                let address = self.expose(pointer);
                self.cast(address, ty)
            });
            return self.binary(BinOp::Sub, left, right);
        }
        self.intern(ExprKind::Pointer(PointerExpr::Distance(left, right)), ty)
    }

    /// The signed [distance](Self::distance) of `pointer` from `start` as a sum of subscripts, if `pointer` is
    /// written as `start` plus some offsets.
    pub fn evident_distance(&mut self, pointer: ExprId, start: ExprId) -> Option<ExprId> {
        let ty = signed(self.ty(pointer));
        let (start, displacement) = self.as_displaced(start).unwrap_or((start, 0));
        let (mut rest, mut sum) = (pointer, self.constant(ty, -displacement));
        while rest != start {
            let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) = self.get(rest).kind
            else {
                return None;
            };
            let index = self.cast(index, ty);
            (rest, sum) = (base, self.integer_offset(sum, index, scale));
        }
        Some(sum)
    }

    /// Builds the conversion of a pointer to an unsigned integer of the same width, as in
    /// `(uintptr_t)p`, which exposes the pointer's object.
    pub fn expose(&mut self, pointer: ExprId) -> ExprId {
        match self.get(pointer).kind {
            ExprKind::Const(_) | ExprKind::Pointer(PointerExpr::Expose(_)) => pointer,
            _ => self.intern(ExprKind::Pointer(PointerExpr::Expose(pointer)), self.ty(pointer)),
        }
    }

    /// The result of a comparison of constant pointers, if it is the same in every placement.
    pub(super) fn compare_addresses(&self, op: CmpOp, left: ExprId, right: ExprId) -> Option<bool> {
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        let differ = match (self.as_address(left), self.as_address(right)) {
            (Some((one, a)), Some((other, b))) if one == other => {
                return Some(cmp_value(op, a.into(), b.into()));
            }
            (Some((_, a)), Some((_, b))) => a == 0 && b == 0,
            (Some(_), None) => self.as_const(right) == Some(0) && self.as_truth(left).is_some(),
            (None, Some(_)) => self.as_const(left) == Some(0) && self.as_truth(right).is_some(),
            (None, None) => false,
        };
        (is_equality && differ).then_some(op == CmpOp::Ne)
    }
}

fn signed(ty: IntTy) -> IntTy {
    IntTy { signed: true, ..ty }
}
