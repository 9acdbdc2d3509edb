// SPDX-License-Identifier: Apache-2.0
//! Copies of aggregates, by parts or as one operation.

use c_sema::padding;
use cfa::objects::CopyShape;
use cfa::{BinOp, CmpOp, ExprId, HavocOrigin, IntTy, ObjectOp, Op, RegionId, Scope};

use crate::ast::Range;
use crate::layout::{Leaf, leaves, size_align, split};
use crate::types::Type;

use super::Lower;

use super::lvalue::{Lvalue, PARTS, Place};

/// The most ranges of padding in one object that are listed. Loops cover those of a larger one.
const MAX_GAPS: usize = 1024;

/// Whether a part of an object includes some of the given bytes.
fn overlaps(part: &Leaf, bytes: &std::ops::Range<u64>) -> bool {
    part.offset < bytes.end && bytes.start < part.offset + u64::from(part.ty.bits / 8)
}

impl Lower<'_> {
    /// The number of bytes in which an object of a type is copied at a time.
    pub(super) fn unit_of(&self, ty: &Type) -> u32 {
        let extent = size_align(ty.innermost_element(), &self.records, self.machine);
        extent.map_or(1, |(_, alignment)| alignment.clamp(1, 8) as u32)
    }

    /// Copies the value of an object, which leaves the padding of the copy unspecified.
    pub(super) fn copy(&mut self, to: &Place, from: &Place, ty: &Type, range: Range) {
        self.copy_parts(to, from, ty, range);
        self.havoc_padding(to, ty, range);
    }

    /// Stores any bytes in the padding of an object (C17 6.2.6.1p6) that has just been written. A pass
    /// removes the stores that no load can observe.
    pub(super) fn havoc_padding(&mut self, place: &Place, ty: &Type, range: Range) {
        let Place::Memory(address) = *place else { return };
        if self.before_start || self.at_file_scope() {
            return;
        }
        let gaps = padding::gaps(ty, &self.records, self.machine, MAX_GAPS);
        if gaps.len() == MAX_GAPS {
            return self.havoc_padding_in_loops(address, ty, range);
        }
        for gap in gaps {
            self.havoc_gap(address, gap, range);
        }
    }

    /// [`Lower::havoc_padding`] with a loop for each array.
    fn havoc_padding_in_loops(&mut self, address: ExprId, ty: &Type, range: Range) {
        if let Type::Array(element, Some(length)) = ty
            && !padding::gaps(ty, &self.records, self.machine, 1).is_empty()
            && let Some((size, _)) = size_align(element, &self.records, self.machine)
        {
            let word = self.machine.size_type();
            let [zero, one, length] =
                [0, 1, *length].map(|value| self.exprs.constant(word, value.into()));
            let var = self.temporary(word);
            let index = self.exprs.var(var, word);
            let (head, body, after) = (self.fresh(), self.fresh(), self.fresh());
            self.emit_unchecked(Op::Assign { var, value: zero }, range);
            self.flow_to(head, range);
            let has_more = self.exprs.cmp(CmpOp::Lt, index, length);
            self.assume(has_more, body, after, range);
            self.cur = body;
            let start = self.exprs.offset(address, index, size as i64);
            self.havoc_padding_in_loops(start, element, range);
            let value = self.exprs.binary(BinOp::Add, index, one);
            self.emit_unchecked(Op::Assign { var, value }, range);
            self.flow_to(head, range);
            self.cur = after;
        }
        for part in padding::parts(ty, &self.records, self.machine) {
            match part {
                padding::Part::Gap(gap) => self.havoc_gap(address, gap, range),
                padding::Part::Member { offset, ty } => {
                    let start = self.exprs.displace(address, offset.into());
                    self.havoc_padding_in_loops(start, &ty, range);
                }
            }
        }
    }

    /// Stores any bytes in a range of the object at an address.
    fn havoc_gap(&mut self, address: ExprId, mut gap: std::ops::Range<u64>, range: Range) {
        while !gap.is_empty() {
            let fits =
                |bytes: &u64| gap.start.is_multiple_of(*bytes) && gap.start + bytes <= gap.end;
            let bytes = [8, 4, 2].into_iter().find(fits).unwrap_or(1);
            let ty = IntTy { bits: 8 * bytes as u32, signed: false };
            let name = format!("{}::(padding)", self.cx.name);
            let var = self.new_var(&name, ty, Scope::Local(self.cx.func), true);
            let (addr, value) =
                (self.exprs.displace(address, gap.start.into()), self.exprs.var(var, ty));
            self.emit_unchecked(Op::Havoc { var, origin: HavocOrigin::Padding }, range);
            self.emit_unchecked(Op::Store { addr, value, region: RegionId::SHARED }, range);
            gap.start += bytes;
        }
    }

    /// The padding of a structure that the accesses to its bit-fields leave out, so that they depend on
    /// no unspecified byte. Where an interrupt may occur, the width of an access matters more.
    pub(super) fn padding_to_avoid(&self, record: &Lvalue) -> Vec<std::ops::Range<u64>> {
        if self.preemptible || !matches!(record.place, Place::Memory(_)) {
            return Vec::new();
        }
        padding::gaps(&record.ty, &self.records, self.machine, MAX_GAPS)
    }

    /// The padding among bit-fields that a copy from memory to temporaries does not read, so that the
    /// value depends on no unspecified byte. It becomes unspecified again when it is copied to memory.
    /// A smaller structure is read as a whole, since its variable may be that of a union.
    fn unread_padding(&self, to: &Place, from: &Place, ty: &Type) -> Vec<std::ops::Range<u64>> {
        let size = size_align(ty, &self.records, self.machine).map_or(0, |(size, _)| size);
        let is_to_temporaries = matches!((to, from), (Place::Vars(..), Place::Memory(_)))
            && split(ty, &self.records, self.machine).is_none();
        if !is_to_temporaries || size <= 8 {
            return Vec::new();
        }
        let parts = leaves(ty, &self.records, self.machine, PARTS).unwrap_or_default();
        let mut gaps = padding::gaps(ty, &self.records, self.machine, MAX_GAPS);
        gaps.retain(|gap| parts.iter().any(|part| overlaps(part, gap)));
        gaps
    }

    /// Loads a part of an object, with 0 for the bytes in `gaps`.
    fn load_part(
        &mut self,
        whole: &Place,
        part: &Leaf,
        gaps: &[std::ops::Range<u64>],
        range: Range,
    ) -> ExprId {
        if !gaps.iter().any(|gap| overlaps(part, gap)) {
            let place = self.offset_place(whole, part.offset);
            return self.load(&place, part.ty, part.float, range);
        }
        let mut value = self.exprs.constant(part.ty, 0);
        for at in 0..part.ty.bits / 8 {
            let offset = part.offset + u64::from(at);
            if !gaps.iter().any(|gap| gap.contains(&offset)) {
                let place = self.offset_place(whole, offset);
                let byte = self.load(&place, IntTy { bits: 8, signed: false }, None, range);
                value = self.insert_bits(value, byte, self.shift_in(part.ty.bits, 8 * at, 8), 8);
            }
        }
        value
    }

    /// Copies an object: all parts are read before the first one is written.
    fn copy_parts(&mut self, to: &Place, from: &Place, ty: &Type, range: Range) {
        if let Some(parts) = leaves(ty, &self.records, self.machine, PARTS) {
            let end = parts.iter().map(|part| part.offset + u64::from(part.ty.bits / 8)).max();
            let gaps = self.unread_padding(to, from, ty);
            // Trailing padding is not copied, but must be accessible.
            for (place, write) in [(from, false), (to, true)] {
                if let (&Place::Memory(address), Some(size)) = (place, self.size_of(ty))
                    && (self.exprs.as_const(size) != end.map(i128::from) || !gaps.is_empty())
                {
                    self.check_range(address, size, write, range);
                }
            }
            let mut values = Vec::new();
            for part in &parts {
                values.push(self.load_part(from, part, &gaps, range));
            }
            for (part, value) in parts.iter().zip(values) {
                let place = self.offset_place(to, part.offset);
                self.store_at(&place, value, range);
            }
            return;
        }
        let size = size_align(ty, &self.records, self.machine);
        match (to, from, size) {
            (&Place::Memory(to), &Place::Memory(from), Some((size, _))) => {
                let size = self.exprs.constant(self.machine.size_type(), i128::from(size));
                self.check_range(from, size, false, range);
                self.check_range(to, size, true, range);
                // The objects are the same or do not overlap (C11 6.5.16.1).
                let shape = CopyShape::Units(self.unit_of(ty));
                self.emit(ObjectOp::Copy { to, from, size, shape }.into(), range);
            }
            (Place::Unmodelled(why), ..) | (_, Place::Unmodelled(why), _) => {
                self.unsupported(&**why, range)
            }
            _ => self.unsupported("assignment of a large structure", range),
        }
    }
}
