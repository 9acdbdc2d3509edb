// SPDX-License-Identifier: Apache-2.0
//! Copies of aggregates, by parts or as one operation.

use c_sema::layout::{Leaf, Record, leaves, size_align, split};
use c_sema::padding;
use c_sema::types::Type;
use cfa::{
    BinOp, CmpOp, CopyShape, ExprId, HavocOrigin, IntTy, MachineModel, ObjectOp, Op, RegionId,
};

use crate::places::{BYTE, PARTS, insert_bits, load, shift_in, store_at};
use crate::{Emitter, Place};

/// The limit on the padding ranges of one object that are havocked by straight-line code. An object
/// that reaches the limit is handled with loops.
pub const MAX_GAPS: usize = 1024;

/// Whether a part of an object includes some of the given bytes.
fn overlaps(part: &Leaf, bytes: &std::ops::Range<u64>) -> bool {
    part.offset < bytes.end && bytes.start < part.offset + u64::from(part.ty.bits / 8)
}

/// The chunk size in bytes for copying an object of type `ty`: the alignment, but at most 8.
pub fn unit_of(ty: &Type, records: &[Record], machine: MachineModel) -> u32 {
    let extent = size_align(ty.innermost_element(), records, machine);
    extent.map_or(1, |(_, alignment)| alignment.clamp(1, 8) as u32)
}

/// Copies the value of an object, which leaves the padding of the copy unspecified.
pub fn copy(out: &mut impl Emitter, to: &Place, from: &Place, ty: &Type) {
    copy_parts(out, to, from, ty);
    havoc_padding(out, to, ty);
}

/// Stores arbitrary bytes in the padding (C17 6.2.6.1p6) of an object in memory that a function has
/// just written. A pass removes the stores that no load can observe.
pub fn havoc_padding(out: &mut impl Emitter, place: &Place, ty: &Type) {
    let machine = out.machine();
    let Place::Memory(address) = *place else { return };
    if !out.is_in_function() {
        return;
    }
    let gaps = padding::gaps(ty, out.records(), machine, MAX_GAPS);
    if gaps.len() == MAX_GAPS {
        return havoc_padding_in_loops(out, address, ty);
    }
    for gap in gaps {
        havoc_gap(out, address, gap);
    }
}

/// [`havoc_padding`] with a loop for each array.
fn havoc_padding_in_loops(out: &mut impl Emitter, address: ExprId, ty: &Type) {
    let machine = out.machine();
    if let Type::Array(element, Some(length)) = ty
        && !padding::gaps(ty, out.records(), machine, 1).is_empty()
        && let Some((size, _)) = size_align(element, out.records(), machine)
    {
        let word = machine.size_type();
        let [zero, one, length] =
            [0, 1, *length].map(|value| out.exprs().constant(word, value.into()));
        let var = out.integer_temporary(word);
        let index = out.exprs().var(var, word);
        let (head, body, after) = (out.fresh(), out.fresh(), out.fresh());
        out.emit_unchecked(Op::Assign { var, value: zero });
        out.flow_to(head);
        let has_more = out.exprs().cmp(CmpOp::Lt, index, length);
        out.branch(has_more, body, after);
        out.resume(body);
        let start = out.exprs().offset(address, index, size as i64);
        havoc_padding_in_loops(out, start, element);
        let value = out.exprs().binary(BinOp::Add, index, one);
        out.emit_unchecked(Op::Assign { var, value });
        out.flow_to(head);
        out.resume(after);
    }
    for part in padding::parts(ty, out.records(), machine) {
        match part {
            padding::Part::Gap(gap) => havoc_gap(out, address, gap),
            padding::Part::Member { offset, ty } => {
                let start = out.exprs().displace(address, offset.into());
                havoc_padding_in_loops(out, start, &ty);
            }
        }
    }
}

/// Stores arbitrary padding bytes at the offsets `gap` from `address`.
fn havoc_gap(out: &mut impl Emitter, address: ExprId, mut gap: std::ops::Range<u64>) {
    while !gap.is_empty() {
        let fits = |bytes: &u64| gap.start.is_multiple_of(*bytes) && gap.start + bytes <= gap.end;
        let bytes = [8, 4, 2].into_iter().find(fits).unwrap_or(1);
        let ty = IntTy { bits: 8 * bytes as u32, signed: false };
        let var = out.named_temporary("(padding)", ty);
        let (addr, value) =
            (out.exprs().displace(address, gap.start.into()), out.exprs().var(var, ty));
        out.emit_unchecked(Op::Havoc { var, origin: HavocOrigin::Padding });
        out.emit_unchecked(Op::Store { addr, value, region: RegionId::SHARED });
        gap.start += bytes;
    }
}

/// The byte ranges of padding among bit-fields that a copy from memory to temporaries must not
/// read, so that the value depends on no unspecified byte. The padding becomes unspecified again
/// when the value is copied to memory. A structure of at most 8 bytes is read as a whole, since its
/// variable may be that of a union.
fn unread_padding(
    out: &mut impl Emitter,
    to: &Place,
    from: &Place,
    ty: &Type,
) -> Vec<std::ops::Range<u64>> {
    let machine = out.machine();
    let size = size_align(ty, out.records(), machine).map_or(0, |(size, _)| size);
    let is_to_temporaries = matches!((to, from), (Place::Vars(..), Place::Memory(_)))
        && split(ty, out.records(), machine).is_none();
    if !is_to_temporaries || size <= 8 {
        return Vec::new();
    }
    let parts = leaves(ty, out.records(), machine, PARTS).unwrap_or_default();
    let mut gaps = padding::gaps(ty, out.records(), machine, MAX_GAPS);
    gaps.retain(|gap| parts.iter().any(|part| overlaps(part, gap)));
    gaps
}

/// Loads a part of an object, with 0 for the bytes in `gaps`.
fn load_part(
    out: &mut impl Emitter,
    whole: &Place,
    part: &Leaf,
    gaps: &[std::ops::Range<u64>],
) -> ExprId {
    if !gaps.iter().any(|gap| overlaps(part, gap)) {
        let place = whole.offset(out.exprs(), part.offset);
        return load(out, &place, part.ty, part.float);
    }
    let mut value = out.exprs().constant(part.ty, 0);
    for at in 0..part.ty.bits / 8 {
        let offset = part.offset + u64::from(at);
        if !gaps.iter().any(|gap| gap.contains(&offset)) {
            let place = whole.offset(out.exprs(), offset);
            let byte = load(out, &place, BYTE, None);
            let shift = shift_in(out.machine(), part.ty.bits, 8 * at, 8);
            value = insert_bits(out.exprs(), value, byte, shift, 8);
        }
    }
    value
}

/// Emits a copy of an object of type `ty` without havocking the padding. All leaves are read before
/// the first is written.
fn copy_parts(out: &mut impl Emitter, to: &Place, from: &Place, ty: &Type) {
    let machine = out.machine();
    if let Some(parts) = leaves(ty, out.records(), machine, PARTS) {
        let end = parts.iter().map(|part| part.offset + u64::from(part.ty.bits / 8)).max();
        let gaps = unread_padding(out, to, from, ty);
        // Trailing padding is not copied, but must be accessible.
        for (place, write) in [(from, false), (to, true)] {
            if let (&Place::Memory(address), Some(size)) = (place, out.size_of(ty))
                && (out.exprs().as_const(size) != end.map(i128::from) || !gaps.is_empty())
            {
                out.check_access(address, size, write);
            }
        }
        let mut values = Vec::new();
        for part in &parts {
            values.push(load_part(out, from, part, &gaps));
        }
        for (part, value) in parts.iter().zip(values) {
            let place = to.offset(out.exprs(), part.offset);
            store_at(out, &place, value);
        }
        return;
    }
    let size = size_align(ty, out.records(), machine);
    match (to, from, size) {
        (&Place::Memory(to), &Place::Memory(from), Some((size, _))) => {
            let size = out.exprs().constant(machine.size_type(), i128::from(size));
            out.check_access(from, size, false);
            out.check_access(to, size, true);
            // The objects are the same or do not overlap (C11 6.5.16.1).
            let shape = CopyShape::Units(unit_of(ty, out.records(), machine));
            out.emit(ObjectOp::Copy { to, from, size, shape }.into());
        }
        (Place::Unmodelled(why), ..) | (_, Place::Unmodelled(why), _) => out.refuse(&**why),
        _ => out.refuse("assignment of a large structure"),
    }
}
