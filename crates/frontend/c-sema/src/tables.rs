// SPDX-License-Identifier: Apache-2.0
//! Evaluates the initialisers of large tables of numbers to their bytes.

use std::sync::Arc;

use c_syntax::ast::{Expr, ExprRef, Unary};
use cfa::{Fault, IntTy, MARGIN, Table};

use crate::constants::Constant;
use crate::initialisers::{Step, Subobject, walk};
use crate::layout::size_align;
use crate::model::UnitModel;
use crate::types::Type;

/// A static object with at most this many non-zero scalars is initialised by stores rather than by
/// a constant table.
const MAX_STORES: u64 = 4096;
/// An object with more bytes than this for each non-zero scalar is sparse, and is initialised by
/// stores.
const MAX_BYTES_PER_SCALAR: u64 = 64;

/// The contents of a static object of `size` bytes, if it is large and its initialiser consists of
/// literals and enumeration constants whose conversions pass all checks. `None` on big-endian
/// targets, where the order of the bytes in a module depends on how they are accessed.
pub fn evaluate(cx: UnitModel<'_>, ty: &Type, init: ExprRef, size: u64) -> Option<Arc<Table>> {
    let (start, end) = cx.ast().expr_range(init);
    let is_dense = |scalars: u64| scalars > MAX_STORES && size <= scalars * MAX_BYTES_PER_SCALAR;
    if size <= MAX_STORES || !is_dense((end - start).into()) || cx.machine().big_endian {
        return None;
    }
    // Another declaration, or a flexible array member, may make the object larger than its type.
    if size_align(ty, cx.records(), cx.machine())?.0 != size {
        return None;
    }
    let (stride, _) = size_align(ty.innermost_element(), cx.records(), cx.machine())?;
    let layout = vec![Some(IntTy { bits: 8, signed: false }); stride as usize];
    let mut table = Table { bytes: vec![0; size as usize], layout };
    let mut scalars = Some(0);
    walk(cx, ty, init, &mut |part, step, value| {
        scalars = scalars.and_then(|count| Some(count + apply(cx, &mut table, part, step, value)?));
    });
    is_dense(scalars?).then(|| table.into())
}

/// Writes one `step` of an initialiser for the subobject `part` into `table`. Returns the number of
/// non-zero scalars written, or `None` if a table cannot represent the step.
fn apply(
    cx: UnitModel<'_>,
    table: &mut Table,
    part: &Subobject,
    step: Step,
    init: ExprRef,
) -> Option<u64> {
    let start = usize::try_from(part.offset).ok()?;
    let value = match step {
        _ if !part.is_placed => return None,
        Step::Unsupported(_) | Step::BeyondEnd => return None,
        Step::Repeat => return Some(0),
        Step::Clear => {
            let (size, _) = size_align(&part.ty, cx.records(), cx.machine())?;
            table.bytes.get_mut(start..)?.get_mut(..size as usize)?.fill(0);
            return Some(0);
        }
        Step::Constant(value) => value,
        Step::Value => number(cx, init, &part.ty)?,
    };
    // The search for accesses to devices starts from the constants in the code.
    let devices = &cx.options().firmware.device_memory;
    let is_device = devices.iter().any(|range| range.contains(&(value as u64)));
    if !devices.is_empty() && (is_device || !(0..MARGIN).contains(&value)) {
        return None;
    }
    let ty = part.ty.storage(cx.machine())?;
    let bytes = table.bytes.get_mut(start..)?;
    if let Some((first, bits)) = part.bits {
        if (IntTy { bits, ..ty }).wrap(value) != value {
            return None;
        }
        for (bit, at) in (0..bits).zip(first as usize..) {
            let byte = bytes.get_mut(at / 8)?;
            *byte = *byte & !(1 << (at % 8)) | ((value >> bit & 1) as u8) << (at % 8);
        }
    } else {
        let size = ty.bits as usize / 8;
        bytes.get_mut(..size)?.copy_from_slice(&value.to_le_bytes()[..size]);
        if part.unions.is_empty() {
            let at = start.checked_rem(table.layout.len())?;
            table.layout.get_mut(at..at + size)?.fill(None);
            table.layout[at] = Some(ty);
        }
    }
    Some((value != 0).into())
}

/// The bits of `init` after conversion to `ty`. `None` unless `init` is a possibly negated literal
/// or an enumeration constant whose conversion passes the selected checks.
fn number(cx: UnitModel<'_>, init: ExprRef, ty: &Type) -> Option<i128> {
    let is_literal = |at| matches!(cx.ast().expr(at), Expr::Number(_) | Expr::Char(_));
    let is_plain = match *cx.ast().expr(init) {
        Expr::Unary(Unary::Neg, operand) => is_literal(operand),
        Expr::Ident(_) => matches!(cx.type_of(init), Type::Int(_) | Type::Bool),
        _ => is_literal(init),
    };
    if !is_plain || !matches!(ty, Type::Int(_) | Type::Bool | Type::Float(..)) {
        return None;
    }
    let value = cx.evaluate(init)?;
    let converted = cx.convert(value, &cx.value_type(init), ty)?;
    let mut faults = cx.options().faults.iter().copied().chain(cx.ast().check_pragmas.enabled());
    let passes_checks = match converted {
        Constant::Float(number) => number.is_finite(),
        _ => converted == value || !faults.any(|fault| fault == Fault::LossyConversion),
    };
    if passes_checks { converted.bits(ty) } else { None }
}
