// SPDX-License-Identifier: Apache-2.0
//! Pointer arithmetic, and the checks of subscripts, array lengths and alignments.

use crate::{Emitter, Val};
use c_sema::layout::size_align;
use c_sema::types::Type;
use c_syntax::ast::Binary;
use cfa::{Allocation, BinOp, CmpOp, ExprId, Fault, IntTy, Operands};

/// The address `base + index`, or `base - index` with `back`, scaled by the element size.
pub fn element(out: &mut impl Emitter, base: ExprId, index: Val, of: &Type, back: bool) -> ExprId {
    let machine = out.machine();
    let ty = machine.size_type();
    let index = out.promoted(index);
    let index = out.exprs().cast(index, ty);
    let Some(size) = out.size_of(of) else {
        out.refuse(format!("arithmetic with a pointer to a {} of unknown size", of.describe()));
        return base;
    };
    let sign = if back { -1 } else { 1 };
    let addr = match out.exprs().as_const(size).and_then(|size| i64::try_from(size).ok()) {
        Some(size) => out.exprs().offset(base, index, sign * size),
        None => {
            let bytes = out.exprs().binary(BinOp::Mul, index, size);
            out.exprs().offset(base, bytes, sign)
        }
    };
    out.confine_to_symbol(addr);
    out.bounded(addr)
}

/// Whether `value` is the constant `(char *)0`. Old code, such as <obstack.h>, subtracts it to convert a pointer to an
/// integer, and adds an integer to it to convert that back.
pub fn is_origin(out: &mut impl Emitter, value: &Val) -> bool {
    matches!(*value, Val::Int(pointer, Type::Pointer(ref of))
        if matches!(**of, Type::Int(IntTy { bits: 8, .. })) && out.exprs().as_const(pointer) == Some(0))
}

/// Pointer addition and subtraction. Returns the operands as `Err` for any other operation.
pub(crate) fn pointer_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    left: Val,
    right: Val,
) -> Result<Val, (Val, Val)> {
    let machine = out.machine();
    let [from_origin, to_origin] = [&left, &right].map(|value| is_origin(out, value));
    match (op, left, right) {
        (Binary::Sub, pointer @ Val::Int(_, Type::Pointer(_)), _) if to_origin => {
            Ok(out.convert(pointer, &Type::Int(IntTy { bits: machine.pointer_bits, signed: true })))
        }
        (Binary::Add, Val::Int(_, ty), address @ Val::Int(_, Type::Int(int)))
            if from_origin && int.bits >= machine.pointer_bits =>
        {
            Ok(out.convert(address, &ty))
        }
        (Binary::Sub, Val::Int(a, Type::Pointer(of)), Val::Int(b, Type::Pointer(_))) => {
            let signed = IntTy { bits: machine.pointer_bits, signed: true };
            let bytes = out.exprs().distance(a, b);
            let Some(size) = out.size_of(&of).filter(|size| out.exprs().as_const(*size) != Some(0))
            else {
                return Ok(
                    out.unsupported(format!("difference of pointers to a {}", of.describe()))
                );
            };
            let size = out.exprs().cast(size, signed);
            let expr = out.exprs().binary(BinOp::Div, bytes, size);
            Ok(Val::Int(out.bounded(expr), Type::Int(signed)))
        }
        (Binary::Add | Binary::Sub, Val::Int(base, Type::Pointer(of)), index @ Val::Int(..)) => {
            let addr = element(out, base, index, &of, op == Binary::Sub);
            Ok(Val::Int(addr, Type::Pointer(of)))
        }
        (Binary::Add, index @ Val::Int(..), Val::Int(base, Type::Pointer(of))) => {
            let addr = element(out, base, index, &of, false);
            Ok(Val::Int(addr, Type::Pointer(of)))
        }
        (_, left, right) => Err((left, right)),
    }
}

/// Emits a guard that fails unless `0 <= index < length`. If `fault` is `OutOfBoundsPointer`, as
/// for `&a[i]`, the index may also equal `length`.
pub fn check_index(out: &mut impl Emitter, index: ExprId, length: ExprId, fault: Fault) {
    let machine = out.machine();
    let one_past = fault == Fault::OutOfBoundsPointer;
    let cond = match out.exprs().as_const(length) {
        Some(length @ 1..) => out.exprs().outside(index, 0, length - i128::from(!one_past)),
        _ => {
            let negative = out.exprs().outside(index, 0, i128::MAX);
            let wide =
                IntTy { bits: out.exprs().ty(index).bits.max(machine.pointer_bits), signed: false };
            let [length, index] = [length, index].map(|value| out.exprs().cast(value, wide));
            let beyond =
                out.exprs().cmp(if one_past { CmpOp::Lt } else { CmpOp::Le }, length, index);
            out.exprs().or(negative, beyond)
        }
    };
    out.list_guard(fault, cond, Operands::Index { index, length });
}

/// Emits a guard that fails if `index * sizeof(of)` overflows, since a byte offset that wraps
/// around may seem to be in bounds.
pub fn check_scaling(out: &mut impl Emitter, index: &Val, of: &Type, fault: Fault) {
    let machine = out.machine();
    let (&Val::Int(index, Type::Int(ty)), true) = (index, out.is_checked(fault)) else {
        return;
    };
    let Some(size) = out.size_of(of) else { return };
    let Some(size @ 1..) = out.exprs().as_const(size) else {
        let offset = IntTy { signed: true, ..machine.size_type() };
        let [a, b] = [index, size].map(|factor| out.exprs().cast(factor, offset));
        let cond = crate::arith::overflows(out.exprs(), BinOp::Mul, a, b);
        return out.guard(fault, cond, Operands::Value(index));
    };
    let all = machine.size_type().max();
    // Only an allocator that never fails makes objects of more than `PTRDIFF_MAX` bytes.
    let most = if out.options().allocation == Allocation::NeverFails { all } else { all / 2 };
    // An index of the width of pointers is read as signed, as compilers do.
    let signed = ty.signed || ty.bits >= machine.pointer_bits;
    let value = out.exprs().cast(index, IntTy { signed, ..ty });
    let cond = out.exprs().outside(value, -(all / 2 + 1) / size, most / size);
    out.guard(fault, cond, Operands::Value(index));
}

/// Emits a guard that fails if the `length` of a variable-length array with elements of type `of`
/// is not positive (C17 6.7.6.2p5), or makes the array too large.
pub fn check_array_length(out: &mut impl Emitter, length: ExprId, of: &Type) {
    let machine = out.machine();
    if out.is_checked(Fault::ArrayLength) {
        let size = out.size_of(of).and_then(|size| out.exprs().as_const(size)).unwrap_or(1);
        let cond = out.exprs().outside(length, 1, machine.size_type().max() / 2 / size.max(1));
        let cond = match out.size_of(of).filter(|&size| out.exprs().as_const(size).is_none()) {
            Some(size) => {
                let length = out.exprs().cast(length, machine.size_type());
                let overflows = crate::arith::overflows(out.exprs(), BinOp::Mul, length, size);
                out.exprs().or(cond, overflows)
            }
            None => cond,
        };
        out.list_guard(Fault::ArrayLength, cond, Operands::Value(length));
    }
}

/// Emits a guard that fails if a dereferenced `pointer` is not aligned for `ty` (C17 6.3.2.3p7).
pub fn check_alignment(out: &mut impl Emitter, pointer: ExprId, ty: &Type) {
    let machine = out.machine();
    if out.is_checked(Fault::MisalignedAccess)
        && let Some((_, align @ 2..)) = size_align(ty, out.records(), machine)
    {
        let mask = out.exprs().constant(machine.size_type(), i128::from(align) - 1);
        let address = out.exprs().expose(pointer);
        let excess = out.exprs().binary(BinOp::BitAnd, address, mask);
        out.guard(Fault::MisalignedAccess, excess, Operands::None);
    }
}

/// The opaque pointer that results from `pointer ± integer` or `integer + pointer` with an opaque
/// operand; `None` for all other operations.
pub(crate) fn opaque_result(op: Binary, left: &Val, right: &Val) -> Option<Val> {
    let (l, r) = (left.ty(), right.ty());
    match op {
        Binary::Sub if l.is_pointer_like() && r.is_pointer_like() => None,
        Binary::Add | Binary::Sub if l.is_pointer_like() => Some(pointer(l, left)),
        Binary::Add if r.is_pointer_like() => Some(pointer(r, right)),
        _ => None,
    }
}

/// The opaque result of arithmetic on `value`, a pointer or array of type `ty`. An array type
/// decays to a pointer, and an opaque `value` passes on its diagnostic.
fn pointer(ty: Type, value: &Val) -> Val {
    let why = match value {
        Val::Opaque(_, why) => why.clone(),
        Val::Int(..) | Val::Aggregate(..) | Val::Void => "pointer".into(),
    };
    match ty {
        Type::Array(element, _) | Type::Vla(element, _) => Val::Opaque(Type::Pointer(element), why),
        other => Val::Opaque(other, why),
    }
}
