// SPDX-License-Identifier: Apache-2.0
//! Large constant tables, whose contents are data of their objects instead of stores at startup.
//!
//! No edge initialises such an object. An analysis that ignores its [`Table`] therefore takes the
//! contents for arbitrary, which is sound.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::ids::RegionId;
use crate::ir::{IntTy, Object, Op};
use crate::program::Program;

/// The contents of a read-only object. They include no addresses.
#[derive(PartialEq, Eq, Debug, Hash)]
pub struct Table {
    /// All bytes of the object. Numbers are little-endian.
    pub bytes: Vec<u8>,
    /// For each byte of an element, the type of the scalar that starts there, if one does. The
    /// scalars cover the element without overlap: padding, unions and bit-fields count as bytes.
    pub layout: Vec<Option<IntTy>>,
}

impl Table {
    /// The value that a load at a byte offset yields; `None` if it is out of bounds.
    pub fn read(&self, offset: u64, ty: IntTy) -> Option<i128> {
        let bytes = self.bytes.get(usize::try_from(offset).ok()?..)?.get(..ty.bits as usize / 8)?;
        Some(ty.wrap(bytes.iter().rfold(0, |value, &byte| value << 8 | i128::from(byte))))
    }

    /// The offsets, types and values of the scalars that lie within a range of bytes.
    pub fn scalars(&self, range: Range<u64>) -> impl Iterator<Item = (u64, IntTy, i128)> {
        let end = range.end.min(self.bytes.len() as u64);
        (range.start..end).filter_map(move |offset| {
            let ty = self.layout[offset as usize % self.layout.len()]?;
            let value = self.read(offset, ty)?;
            (offset + u64::from(ty.bits / 8) <= end).then_some((offset, ty, value))
        })
    }
}

impl Program {
    /// The value that a load yields, if its address lies in a [`Table`].
    pub fn read_table(&self, region: RegionId, address: u64, ty: IntTy) -> Option<i128> {
        if self.region(region).shadow {
            return None;
        }
        let object =
            self.objects[..self.objects.partition_point(|it| it.addr <= address)].last()?;
        object.table.as_ref()?.read(address - object.addr, ty)
    }

    /// The cells of the tables in the regions that some edge loads, each with its region, its
    /// object, its byte offset and its unsigned value. A slice thus omits the tables it does not need.
    pub fn table_cells(&self) -> Vec<(RegionId, &Object, u64, u64)> {
        let mut cells = Vec::new();
        for (index, object) in self.objects.iter().enumerate() {
            let Some(table) = &object.table else { continue };
            let loads = self.edges.iter().filter(|edge| matches!(edge.op, Op::Load { .. }));
            for id in BTreeSet::from_iter(loads.filter_map(|edge| edge.op.accessed())) {
                let region = self.region(id);
                if region.shadow || !region.objects.contains(&crate::ObjectId::new(index)) {
                    continue;
                }
                let ty = IntTy { bits: region.width.unwrap_or(8), signed: false };
                let offsets = (0..object.size).step_by(ty.bits as usize / 8);
                for offset in offsets.filter(|&offset| region.offsets.contains(offset)) {
                    cells.extend(
                        table.read(offset, ty).map(|bits| (id, object, offset, bits as u64)),
                    );
                }
            }
        }
        cells
    }
}
