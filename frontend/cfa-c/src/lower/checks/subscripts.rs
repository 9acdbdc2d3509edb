// SPDX-License-Identifier: Apache-2.0
//! Guards that need C types: array subscripts, the scaling of indices, and array lengths.

use cfa::{Allocation, CmpOp, ExprId, Fault, IntTy, Operands};

use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::lower::lvalue::{Lvalue, Place};
use crate::lower::{Lower, Val};
use crate::types::Type;

/// What happens to an lvalue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::lower) enum Use {
    Read,
    Write,
    /// Only its address is computed.
    Address,
}

impl Use {
    pub(super) fn fault(self) -> Fault {
        match self {
            Use::Read => Fault::OutOfBoundsRead,
            Use::Write => Fault::OutOfBoundsWrite,
            Use::Address => Fault::OutOfBoundsPointer,
        }
    }
}

impl Lower<'_> {
    /// Records the use of an lvalue that is about to be lowered, and of the subscripts it is part of.
    pub(in crate::lower) fn mark_use(&mut self, mut at: ExprRef, usage: Use) {
        while self.checks.has_memory() {
            self.checks.uses.entry(self.span(self.expr_range(at))).or_insert(usage);
            at = match *self.ast().expr(at) {
                Expr::Member { object, arrow: false, .. } => object,
                Expr::Member { object, arrow: true, .. } | Expr::Unary(Unary::Deref, object)
                    if matches!(self.ast().expr(object), Expr::Unary(Unary::AddrOf, _)) =>
                {
                    let Expr::Unary(_, inner) = *self.ast().expr(object) else { return };
                    inner
                }
                Expr::Index(array, _)
                    if !matches!(self.ast().expr(array), Expr::Ident(_))
                        && matches!(self.type_of(array), Type::Array(..) | Type::Vla(..)) =>
                {
                    array
                }
                Expr::Unary(Unary::Deref, sum)
                    if matches!(self.ast().expr(sum), Expr::Binary(..)) =>
                {
                    sum
                }
                _ => return,
            };
        }
    }

    /// Records the source of an lvalue, which its accesses are attributed to.
    pub(in crate::lower) fn note_lvalue(&mut self, at: ExprRef, lvalue: &Lvalue) {
        if let Place::Memory(address) = lvalue.place
            && self.checks.has_memory()
        {
            let span = self.span(self.expr_range(at));
            self.annotations
                .lvalues
                .entry(address)
                .or_default()
                .insert((span.file, span.start), span.end);
        }
    }

    /// Records the length of an array that is converted to a pointer.
    pub(in crate::lower) fn note_decay(&mut self, ty: &Type, range: Range) {
        self.checks.decayed = match *ty {
            _ if !self.checks.has(Fault::OutOfBoundsPointer) => None,
            Type::Array(_, Some(length)) => {
                Some((range, self.exprs.constant(self.machine.size_type(), length.into())))
            }
            Type::Vla(_, length) => Some((range, length)),
            _ => None,
        };
    }

    /// The length of the expression just evaluated, if it is an array. A last member of length 0 or 1 is
    /// taken to be a flexible array member.
    pub(in crate::lower) fn array_length(&mut self, at: ExprRef) -> Option<ExprId> {
        let (range, length) = self.checks.decayed.take()?;
        let is_flexible =
            matches!(self.exprs.as_const(length), Some(0 | 1)) && self.is_last_member(at);
        (range == self.expr_range(at) && !is_flexible).then_some(length)
    }

    /// Whether an expression is a member that no other member of its record follows.
    fn is_last_member(&mut self, at: ExprRef) -> bool {
        let Expr::Member { object, field, arrow } = *self.ast().expr(at) else { return false };
        if !arrow
            && matches!(self.ast().expr(object), Expr::Member { .. })
            && !self.is_last_member(object)
        {
            return false;
        }
        let record = match self.type_of(object).decayed() {
            Type::Pointer(record) => (*record).clone(),
            record => record,
        };
        let Type::Record(index) = record else { return true };
        let members = || self.records[index].members.iter().flatten();
        let member = members().find(|member| member.name.as_deref() == Some(field));
        member.is_none_or(|member| members().all(|other| other.bit <= member.bit))
    }

    /// Guards the subscript of an array of known `length`, or else of a pointer.
    pub(in crate::lower) fn check_subscript(
        &mut self,
        index: &Val,
        length: Option<ExprId>,
        of: &Type,
        range: Range,
    ) {
        if !self.is_checked(Fault::OutOfBoundsRead) {
            return;
        }
        let usage = *self.checks.uses.entry(self.span(range)).or_insert(Use::Read);
        let (Some(length), &Val::Int(index, Type::Int(_) | Type::Bool)) = (length, index) else {
            return self.check_scaling(index, of, range);
        };
        let one_past = usage == Use::Address;
        let cond = match self.exprs.as_const(length) {
            Some(length @ 1..) => self.exprs.outside(index, 0, length - i128::from(!one_past)),
            _ => {
                let negative = self.exprs.outside(index, 0, i128::MAX);
                let wide = IntTy {
                    bits: self.exprs.ty(index).bits.max(self.machine.pointer_bits),
                    signed: false,
                };
                let [length, index] = [length, index].map(|value| self.exprs.cast(value, wide));
                let beyond =
                    self.exprs.cmp(if one_past { CmpOp::Lt } else { CmpOp::Le }, length, index);
                self.exprs.or(negative, beyond)
            }
        };
        self.guard(usage.fault(), cond, Operands::Index { index, length }, range);
    }

    /// Guards `array + index` like a subscript, if the sum is dereferenced.
    pub(in crate::lower) fn check_array_sum(
        &mut self,
        array: &Val,
        length: ExprId,
        index: &Val,
        range: Range,
    ) {
        if let Some(of) = array.pointee()
            && self.checks.uses.contains_key(&self.span(range))
        {
            self.check_subscript(index, Some(length), of, range);
        }
    }

    /// Guards against a byte offset that wraps around, and so may seem to be in bounds.
    pub(super) fn check_scaling(&mut self, index: &Val, of: &Type, range: Range) {
        let fault = self.checks.uses.get(&self.span(range)).unwrap_or(&Use::Address).fault();
        let (&Val::Int(index, Type::Int(ty)), true) = (index, self.is_checked(fault)) else {
            return;
        };
        let Some(size) = self.size_of(of) else { return };
        let Some(size @ 1..) = self.exprs.as_const(size) else {
            let offset = IntTy { signed: true, ..self.machine.size_type() };
            let [a, b] = [index, size].map(|factor| self.exprs.cast(factor, offset));
            let cond = c_arith::overflows(&mut self.exprs, cfa::BinOp::Mul, a, b);
            return self.guard_if_possible(fault, cond, Operands::Value(index), range);
        };
        let all = self.machine.size_type().max();
        // Only an allocator that never fails makes objects of more than `PTRDIFF_MAX` bytes.
        let most = if self.libc.allocation == Allocation::NeverFails { all } else { all / 2 };
        // An index of the width of pointers is read as signed, as compilers do.
        let signed = ty.signed || ty.bits >= self.machine.pointer_bits;
        let value = self.exprs.cast(index, IntTy { signed, ..ty });
        let cond = self.exprs.outside(value, -(all / 2 + 1) / size, most / size);
        self.guard_if_possible(fault, cond, Operands::Value(index), range);
    }

    /// Guards the length of a variable-length array (C17 6.7.6.2p5).
    pub(in crate::lower) fn check_array_length(&mut self, length: ExprId, of: &Type, range: Range) {
        if self.is_checked(Fault::ArrayLength) {
            let size = self.size_of(of).and_then(|size| self.exprs.as_const(size)).unwrap_or(1);
            let cond =
                self.exprs.outside(length, 1, self.machine.size_type().max() / 2 / size.max(1));
            let cond = match self.size_of(of).filter(|&size| self.exprs.as_const(size).is_none()) {
                Some(size) => {
                    let length = self.exprs.cast(length, self.machine.size_type());
                    let overflows =
                        c_arith::overflows(&mut self.exprs, cfa::BinOp::Mul, length, size);
                    self.exprs.or(cond, overflows)
                }
                None => cond,
            };
            self.guard(Fault::ArrayLength, cond, Operands::Value(length), range);
        }
    }
}
