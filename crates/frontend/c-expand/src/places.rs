// SPDX-License-Identifier: Apache-2.0
//! Accesses to integers and bit-fields, in memory or in the variables that hold an object.

use c_sema::layout::leaves;
use c_sema::types::Type;
use cfa::{BinOp, ExprId, Exprs, FloatTy, IntTy, MachineModel, Op, RegionId, VarId};

use crate::{Emitter, Place, Slot};

/// The maximum number of leaves in an unrolled copy.
pub const PARTS: usize = 256;

pub(crate) const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// The position and width of a bit-field within the storage unit through which it is accessed.
#[derive(Clone, Copy, Debug)]
pub struct Bits {
    /// The unsigned storage unit that contains the field.
    pub unit: IntTy,
    /// If the unit is accessed byte by byte, as for a packed field, the number of bytes to access;
    /// `None` if the unit is accessed as a whole.
    pub bytes: Option<u32>,
    /// The position of the field's least significant bit in the unit.
    pub shift: u32,
    /// The number of bits that precede the field in its first byte.
    pub preceding: u32,
    /// The width in bits.
    pub width: u32,
    /// The memory location that the field shares with adjacent bit-fields, as (offset from the
    /// storage unit, size), in bytes.
    pub location: (i64, u64),
}

impl Bits {
    /// Chooses the storage unit for a bit-field that starts at `bit` of its record. Returns the
    /// unit's byte offset and the field's position in the unit; `None` if no unit holds the field.
    /// A field is accessed byte by byte if it is packed, or if its unit would touch the padding
    /// ranges `gaps`.
    pub fn locate(
        machine: MachineModel,
        bit: u64,
        width: u32,
        is_packed: bool,
        gaps: &[std::ops::Range<u64>],
    ) -> Option<(u64, Self)> {
        let end = bit + u64::from(width) - 1;
        let (bytes, preceding) = ((end / 8 - bit / 8 + 1) as u32, (bit % 8) as u32);
        // On i386 a unit of 64 bits may begin at a multiple of 32.
        let units = [(8u64, 8u64), (16, 16), (32, 32), (64, 64), (64, 32)];
        let smallest = units.into_iter().find(|(unit, step)| end < bit / step * step + unit);
        let has_padding = smallest.is_some_and(|(unit, step)| {
            let start = bit / step * step / 8;
            gaps.iter().any(|gap| start < gap.end && gap.start < start + unit / 8)
        });
        if (is_packed || has_padding) && bytes <= 8 {
            let unit = IntTy { bits: 8 * bytes.next_power_of_two(), signed: false };
            let shift = shift_in(machine, 8 * bytes, preceding, width);
            return Some((
                bit / 8,
                Self {
                    unit,
                    bytes: Some(bytes),
                    shift,
                    preceding,
                    width,
                    location: (0, bytes.into()),
                },
            ));
        }
        let (unit, step) = smallest?;
        let unit = IntTy { bits: unit as u32, signed: false };
        let shift = shift_in(machine, unit.bits, (bit % step) as u32, width);
        let location = (0, (unit.bits / 8).into());
        Some((bit / step * step / 8, Self { unit, bytes: None, shift, preceding, width, location }))
    }

    /// Sets the memory location, given the first `bit` of the field and the `bytes` of the location in
    /// their record.
    pub fn share_location(&mut self, machine: MachineModel, bit: u64, bytes: std::ops::Range<u64>) {
        let whole = self.bytes.map_or(self.unit.bits, |bytes| 8 * bytes);
        let unit = (bit - u64::from(shift_in(machine, whole, self.shift, self.width))) / 8;
        self.location = (bytes.start as i64 - unit as i64, bytes.end - bytes.start);
    }
}

/// The shift count that selects `width` bits of an integer of `whole` bits, if they start at bit
/// `position` in address order. The result depends on the target's byte order.
pub fn shift_in(machine: MachineModel, whole: u32, position: u32, width: u32) -> u32 {
    if machine.big_endian { whole - position - width } else { position }
}

/// Loads the storage unit of a bit-field.
pub fn load_unit(out: &mut impl Emitter, place: &Place, bits: Bits) -> ExprId {
    let Some(bytes) = bits.bytes else { return load(out, place, bits.unit, None) };
    let zero = out.exprs().constant(bits.unit, 0);
    (0..bytes).fold(zero, |unit, at| {
        let place = place.offset(out.exprs(), at.into());
        let byte = load(out, &place, BYTE, None);
        let shift = shift_in(out.machine(), 8 * bytes, 8 * at, 8);
        insert_bits(out.exprs(), unit, byte, shift, 8)
    })
}

/// Stores the storage unit of a bit-field.
pub fn store_unit(out: &mut impl Emitter, place: &Place, bits: Bits, unit: ExprId) {
    let Some(bytes) = bits.bytes else { return store_at(out, place, unit) };
    let unit = out.saved(unit);
    for at in 0..bytes {
        let place = place.offset(out.exprs(), at.into());
        let shift = shift_in(out.machine(), 8 * bytes, 8 * at, 8);
        let byte = extract_bits(out.exprs(), unit, shift, 8, BYTE);
        store_at(out, &place, byte);
    }
}

/// Extracts a bit-field from its storage unit.
pub fn extract_bits(
    exprs: &mut Exprs,
    unit: ExprId,
    shift: u32,
    width: u32,
    storage: IntTy,
) -> ExprId {
    let ty = exprs.ty(unit);
    if !storage.signed {
        let by = exprs.constant(ty, i128::from(shift));
        let low = exprs.binary(BinOp::Shr, unit, by);
        let mask = exprs.constant(ty, (1i128 << width) - 1);
        let low = exprs.binary(BinOp::BitAnd, low, mask);
        return exprs.cast(low, storage);
    }
    let signed = IntTy { bits: ty.bits, signed: true };
    let unit = exprs.cast(unit, signed);
    let up = exprs.constant(signed, i128::from(ty.bits - shift - width));
    let high = exprs.binary(BinOp::Shl, unit, up);
    let down = exprs.constant(signed, i128::from(ty.bits - width));
    let value = exprs.binary(BinOp::Shr, high, down);
    exprs.cast(value, storage)
}

/// The variable among `slots` that holds all `bits` bits at the byte `offset`, with their shift
/// count in that variable; `None` if no single variable does.
pub fn slot(
    out: &mut impl Emitter,
    slots: &[Slot],
    offset: u64,
    bits: u32,
) -> Option<(VarId, u32)> {
    slots.iter().find_map(|slot| {
        let width = u64::from(out.variable(slot.var).ty.bits);
        let shift = offset.checked_sub(slot.offset)? * 8;
        (shift + u64::from(bits) <= width)
            .then(|| (slot.var, shift_in(out.machine(), width as u32, shift as u32, bits)))
    })
}

/// Emits a read of a scalar with the storage type `ty` from `place`. `float` is the format if the
/// scalar is a floating-point number.
pub fn load(out: &mut impl Emitter, place: &Place, ty: IntTy, float: Option<FloatTy>) -> ExprId {
    let machine = out.machine();
    match place {
        Place::Vars(slots, offset) => {
            let Some((var, shift)) = slot(out, slots, *offset, ty.bits) else {
                return load_pieces(out, slots, *offset, ty);
            };
            let of_var = out.variable(var).ty;
            let value = out.exprs().var(var, of_var);
            if of_var.bits == ty.bits {
                return out.exprs().cast(value, ty);
            }
            let unsigned = IntTy { bits: of_var.bits, signed: false };
            let value = out.exprs().cast(value, unsigned);
            let shift = out.exprs().constant(unsigned, i128::from(shift));
            let value = out.exprs().binary(BinOp::Shr, value, shift);
            out.exprs().cast(value, ty)
        }
        Place::Memory(addr) => {
            let var = out.integer_temporary(ty);
            out.variable(var).float = float;
            out.emit(Op::Load { var, addr: *addr, region: RegionId::SHARED });
            let value = out.exprs().var(var, ty);
            if machine.big_endian && ty.bits > 8 {
                // The pass `byte_order` reverses the bytes here if their order can be observed.
                out.emit(Op::Assign { var, value });
            }
            value
        }
        Place::Unmodelled(why) => {
            out.refuse(&**why);
            let var = out.integer_temporary(ty);
            out.exprs().var(var, ty)
        }
    }
}

/// Stores an integer; its type determines the access size.
pub fn store_at(out: &mut impl Emitter, place: &Place, value: ExprId) {
    let ty = out.exprs().ty(value);
    match place {
        Place::Vars(slots, offset) => {
            let Some((var, shift)) = slot(out, slots, *offset, ty.bits) else {
                return store_pieces(out, slots, *offset, value);
            };
            let of_var = out.variable(var).ty;
            if of_var.bits == ty.bits {
                let value = out.exprs().cast(value, of_var);
                return out.set(var, value);
            }
            let old = out.exprs().var(var, of_var);
            let unsigned = IntTy { bits: of_var.bits, signed: false };
            let old = out.exprs().cast(old, unsigned);
            let new = insert_bits(out.exprs(), old, value, shift, ty.bits);
            let value = out.exprs().cast(new, of_var);
            let value = out.bounded(value);
            out.emit(Op::Assign { var, value });
        }
        Place::Memory(addr) => out.emit(Op::Store { addr: *addr, value, region: RegionId::SHARED }),
        Place::Unmodelled(why) => out.refuse(&**why),
    }
}

/// Splits an access across variables: (variable, bit offset in it, bit offset in the value,
/// width). Returns `None` if some bytes are not covered.
fn pieces(
    out: &mut impl Emitter,
    slots: &[Slot],
    offset: u64,
    bits: u32,
) -> Option<Vec<(VarId, u32, u32, u32)>> {
    let mut found = Vec::new();
    let mut done = 0;
    while done < bits {
        let (var, shift) = slot(out, slots, offset + u64::from(done / 8), 8)?;
        let whole = out.variable(var).ty.bits;
        let position = shift_in(out.machine(), whole, shift, 8);
        let count = (whole - position).min(bits - done);
        found.push((
            var,
            shift_in(out.machine(), whole, position, count),
            shift_in(out.machine(), bits, done, count),
            count,
        ));
        done += count;
    }
    Some(found)
}

/// Loads an integer that spans variables, as in a structure that is passed in equal-sized
/// chunks.
fn load_pieces(out: &mut impl Emitter, slots: &[Slot], offset: u64, ty: IntTy) -> ExprId {
    let Some(pieces) = pieces(out, slots, offset, ty.bits) else {
        out.refuse("part of a structure");
        let var = out.integer_temporary(ty);
        return out.exprs().var(var, ty);
    };
    let unsigned = IntTy { bits: ty.bits, signed: false };
    let mut whole = out.exprs().constant(unsigned, 0);
    for (var, shift, above, count) in pieces {
        let of_var = out.variable(var).ty;
        let value = out.exprs().var(var, of_var);
        let value = extract_bits(
            out.exprs(),
            value,
            shift,
            count,
            IntTy { bits: of_var.bits, signed: false },
        );
        let value = out.exprs().cast(value, unsigned);
        whole = insert_bits(out.exprs(), whole, value, above, count);
    }
    out.exprs().cast(whole, ty)
}

fn store_pieces(out: &mut impl Emitter, slots: &[Slot], offset: u64, value: ExprId) {
    let ty = out.exprs().ty(value);
    let Some(pieces) = pieces(out, slots, offset, ty.bits) else {
        return out.refuse("part of a structure");
    };
    // The value may read the variables being overwritten.
    let value = out.saved(value);
    let unsigned = IntTy { bits: ty.bits, signed: false };
    let value = out.exprs().cast(value, unsigned);
    for (var, shift, above, count) in pieces {
        let of_var = out.variable(var).ty;
        let above = out.exprs().constant(unsigned, i128::from(above));
        let part = out.exprs().binary(BinOp::Shr, value, above);
        let old = out.exprs().var(var, of_var);
        let old = out.exprs().cast(old, IntTy { bits: of_var.bits, signed: false });
        let new = insert_bits(out.exprs(), old, part, shift, count);
        let value = out.exprs().cast(new, of_var);
        out.emit(Op::Assign { var, value });
    }
}

/// Inserts the low `width` bits of `value` into `old` at bit `shift`.
pub fn insert_bits(
    exprs: &mut Exprs,
    old: ExprId,
    value: ExprId,
    shift: u32,
    width: u32,
) -> ExprId {
    let ty = exprs.ty(old);
    let ones = (1i128 << width) - 1;
    let keep = exprs.constant(ty, !(ones << shift));
    let old = exprs.binary(BinOp::BitAnd, old, keep);
    let value = exprs.cast(value, ty);
    let mask = exprs.constant(ty, ones);
    let value = exprs.binary(BinOp::BitAnd, value, mask);
    let by = exprs.constant(ty, i128::from(shift));
    let value = exprs.binary(BinOp::Shl, value, by);
    exprs.binary(BinOp::BitOr, old, value)
}

/// Creates one temporary for each leaf of the aggregate type `ty`. The place is unmodelled if the
/// type has too many leaves.
pub fn temporary_place(out: &mut impl Emitter, ty: &Type) -> Place {
    let machine = out.machine();
    match leaves(ty, out.records(), machine, PARTS) {
        Some(parts) => {
            let slots: Vec<Slot> = parts
                .iter()
                .map(|part| {
                    let var = out.integer_temporary(part.ty);
                    out.variable(var).float = part.float;
                    Slot { offset: part.offset, var }
                })
                .collect();
            Place::Vars(slots.into(), 0)
        }
        None => Place::Unmodelled(format!("value of a large {}", ty.describe()).into()),
    }
}
