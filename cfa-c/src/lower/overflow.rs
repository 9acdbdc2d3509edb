// SPDX-License-Identifier: Apache-2.0
//! The `__builtin_*_overflow` family, which stores a wrapped result and returns whether it
//! overflowed. The `_p` forms store nothing and take the type from their third argument.

use cfa::MachineModel;
use cfa::ids::ExprId;
use cfa::ir::{BinOp, CmpOp, IntTy};

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};

const LONG: IntTy = IntTy { bits: 64, signed: true };

/// The operator of a builtin, and its parameter type unless it is type-generic.
fn known(name: &str, machine: MachineModel) -> Option<(BinOp, Option<IntTy>)> {
    let stem = name.strip_prefix("__builtin_")?.strip_suffix("_overflow")?;
    let operator = |name: &str| match name {
        "add" => Some(BinOp::Add),
        "sub" => Some(BinOp::Sub),
        "mul" => Some(BinOp::Mul),
        _ => None,
    };
    if let Some(op) = operator(stem) {
        return Some((op, None));
    }
    let bits = match stem.get(4..)? {
        "" => 32,
        "l" => machine.long_bits(),
        "ll" => 64,
        _ => return None,
    };
    let signed = match stem.as_bytes()[0] {
        b's' => true,
        b'u' => false,
        _ => return None,
    };
    Some((operator(stem.get(1..4)?)?, Some(IntTy { bits, signed })))
}

impl<'a> Lower<'a> {
    /// Lowers a call of an overflow builtin; `None` for other functions.
    pub(super) fn overflow(
        &mut self,
        name: &str,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        let predicate = name.strip_suffix("_p");
        let (op, of) = known(predicate.unwrap_or(name), self.machine)?;
        let params: Vec<Type> = of.map(|ty| vec![Type::Int(ty), Type::Int(ty)]).unwrap_or_default();
        let values = self.arguments(args, &params, range);
        self.call_site(name, range);
        let overflows = <[Val; 3]>::try_from(values).ok().and_then(|[left, right, third]| {
            if predicate.is_some() {
                let ty = self.precision(args[2], &third)?;
                return Some(self.overflowing(op, [left, right], ty, range)?.1);
            }
            let Val::Int(address, Type::Pointer(ty)) = third else { return None };
            let (value, overflows) = self.overflowing(
                op,
                [left, right],
                ty.integer().filter(|_| *ty != Type::Bool)?,
                range,
            )?;
            let (overflows, value) =
                (self.saved(overflows, range), self.convert(value, &ty, range));
            let target = Lvalue::new(Place::Memory(address), (*ty).clone());
            match value {
                Val::Int(value, _) => self.write(&target, value, range),
                value => self.write_multiword(&target, value, range),
            };
            Some(overflows)
        });
        Some(match overflows {
            Some(overflows) => self.convert(Val::Int(overflows, Type::INT), &Type::Bool, range),
            None => self
                .unsupported_value(format!("call of '{name}' with operands of these types"), range),
        })
    }

    /// The unpromoted type of an integer expression; a bit-field counts with its width.
    fn precision(&mut self, at: ExprRef, value: &Val) -> Option<IntTy> {
        if !matches!(self.ast().expr(at), Expr::Member { .. }) {
            return value.ty().integer();
        }
        let member = self.unevaluated(|lower| lower.lvalue(at));
        let ty = member.ty.integer()?;
        Some(IntTy { bits: member.bits.map_or(ty.bits, |bits| bits.width), ..ty })
    }

    /// A value that converts to the wrapped result, and whether the exact one is outside of `ty`.
    fn overflowing(
        &mut self,
        op: BinOp,
        operands: [Val; 2],
        ty: IntTy,
        range: Range,
    ) -> Option<(Val, ExprId)> {
        let widest = operands[0].ty().integer()?.bits.max(operands[1].ty().integer()?.bits);
        if let ([Val::Int(left, _), Val::Int(right, _)], 8 | 16 | 32 | 64) = (&operands, ty.bits) {
            let fits = |operand| match self.exprs.as_const(operand) {
                Some(value) => ty.wrap(value) == value,
                None => cfa::exprs::contains(ty, self.exprs.ty(operand)),
            };
            if ty.bits >= 32 && fits(*left) && fits(*right) {
                let [a, b] = [*left, *right].map(|operand| self.exprs.cast(operand, ty));
                // Unsigned arithmetic wraps without undefined behaviour.
                let unsigned = IntTy { signed: false, ..ty };
                let [x, y] = [a, b].map(|operand| self.exprs.cast(operand, unsigned));
                let value = Val::Int(self.exprs.binary(op, x, y), Type::Int(unsigned));
                let overflows = self.overflows(op, a, b);
                return Some((value, self.exprs.truth(overflows)));
            }
            if widest <= 32 {
                let (value, overflows) = self.by_wider_type(op, *left, *right, ty);
                return Some((Val::Int(value, Type::Int(ty)), overflows));
            }
        }
        Some(self.exact_arithmetic(op, operands, ty, range))
    }

    /// Operands of at most 32 bits: 64 bits hold the exact result.
    fn by_wider_type(
        &mut self,
        op: BinOp,
        left: ExprId,
        right: ExprId,
        ty: IntTy,
    ) -> (ExprId, ExprId) {
        let signed = op != BinOp::Mul || self.exprs.ty(left).signed || self.exprs.ty(right).signed;
        let wide = IntTy { signed, ..LONG };
        let (left, right) = (self.exprs.cast(left, wide), self.exprs.cast(right, wide));
        let exact = self.exprs.binary(op, left, right);
        let value = self.exprs.cast(exact, ty);
        let back = self.exprs.cast(value, wide);
        let changed = self.exprs.cmp(CmpOp::Ne, back, exact);
        // Equal bits may denote different values if the signedness differs.
        let (before, after) = (self.is_negative(exact), self.is_negative(value));
        let sign = self.exprs.cmp(CmpOp::Ne, before, after);
        (value, self.exprs.or(changed, sign))
    }

    fn is_negative(&mut self, value: ExprId) -> ExprId {
        let zero = self.exprs.constant(self.exprs.ty(value), 0);
        self.exprs.cmp(CmpOp::Lt, value, zero)
    }
}
