// SPDX-License-Identifier: Apache-2.0
//! The semantics of single instructions on register contents.

use cfa::{CmpOp, FloatTy, Undefined, floats};

use crate::AccessError;
use crate::code::RegTy;
use crate::memory::{Loaded, Memory};

#[inline]
pub(super) fn is_signed(kind: RegTy) -> bool {
    matches!(kind, RegTy::I8 | RegTy::I16 | RegTy::I32 | RegTy::I64)
}

pub(super) fn compare(op: CmpOp, ty: FloatTy, a: u64, b: u64) -> u64 {
    u64::from(floats::compare(op, ty, i128::from(a), i128::from(b)))
}

/// Quotient and remainder.
#[inline]
pub(crate) fn divide(kind: RegTy, a: u64, b: u64) -> Result<(u64, u64), Undefined> {
    if b == 0 {
        return Err(Undefined::DivisionByZero);
    }
    if !is_signed(kind) {
        return Ok((a / b, a % b));
    }
    let (a, b) = (a as i64, b as i64);
    if b == -1 && a == i64::MIN >> (64 - kind.ty().bits) {
        return Err(Undefined::DivisionOverflow);
    }
    Ok(((a / b) as u64, (a % b) as u64))
}

#[inline]
pub(crate) fn shift_amount(kind: RegTy, amount: u64) -> Result<u64, Undefined> {
    // A negative amount is a large number here.
    if amount < u64::from(kind.ty().bits) { Ok(amount) } else { Err(Undefined::ShiftOutOfRange) }
}

#[inline(always)]
pub(super) fn load(memory: &Memory, kind: RegTy, addr: u64) -> Result<Loaded, AccessError> {
    match kind {
        RegTy::I8 | RegTy::U8 => memory.load::<1>(addr),
        RegTy::I16 | RegTy::U16 => memory.load::<2>(addr),
        RegTy::I32 | RegTy::U32 => memory.load::<4>(addr),
        RegTy::I64 | RegTy::U64 => memory.load::<8>(addr),
    }
}

#[inline(always)]
pub(super) fn store(
    memory: &mut Memory,
    kind: RegTy,
    addr: u64,
    value: u64,
) -> Result<(), AccessError> {
    match kind {
        RegTy::I8 | RegTy::U8 => memory.store::<1>(addr, value),
        RegTy::I16 | RegTy::U16 => memory.store::<2>(addr, value),
        RegTy::I32 | RegTy::U32 => memory.store::<4>(addr, value),
        RegTy::I64 | RegTy::U64 => memory.store::<8>(addr, value),
    }
}
