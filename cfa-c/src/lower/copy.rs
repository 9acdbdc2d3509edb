// SPDX-License-Identifier: Apache-2.0
//! Copies of aggregates, by parts or as one operation.

use cfa::ObjectOp;
use cfa::objects::CopyShape;

use crate::ast::Range;
use crate::layout::{leaves, size_align};
use crate::types::Type;

use super::Lower;

use super::lvalue::{PARTS, Place};

impl Lower<'_> {
    /// The number of bytes in which an object of a type is copied at a time.
    pub(super) fn unit_of(&self, ty: &Type) -> u32 {
        let extent = size_align(ty.innermost_element(), &self.records, self.machine);
        extent.map_or(1, |(_, alignment)| alignment.clamp(1, 8) as u32)
    }

    /// Copies an object: all parts are read before the first one is written.
    pub(super) fn copy(&mut self, to: &Place, from: &Place, ty: &Type, range: Range) {
        if let Some(parts) = leaves(ty, &self.records, self.machine, PARTS) {
            let end = parts.iter().map(|part| part.offset + u64::from(part.ty.bits / 8)).max();
            // Trailing padding is not copied, but must be accessible.
            for (place, write) in [(from, false), (to, true)] {
                if let (&Place::Memory(address), Some(size)) = (place, self.size_of(ty))
                    && self.exprs.as_const(size) != end.map(i128::from)
                {
                    self.check_range(address, size, write, range);
                }
            }
            let mut values = Vec::new();
            for part in &parts {
                let place = self.offset_place(from, part.offset);
                values.push(self.load(&place, part.ty, part.float, range));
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
