// SPDX-License-Identifier: Apache-2.0
//! Address arithmetic and the sizes of types.

use cfa::{BinOp, ExprId};

use super::lvalue::Place;
use super::{Lower, Val};
use crate::ast::Range;
use crate::layout::size_align;
use crate::types::Type;

impl Lower<'_> {
    /// Adds a byte offset to a storage location.
    pub(super) fn offset_place(&mut self, place: &Place, bytes: u64) -> Place {
        match place {
            Place::Vars(slots, offset) => Place::Vars(slots.clone(), offset + bytes),
            Place::Memory(addr) => Place::Memory(self.offset_address(*addr, i128::from(bytes))),
            Place::Unmodelled(why) => Place::Unmodelled(why.clone()),
        }
    }

    /// Adds a byte offset to an address.
    pub(super) fn offset_address(&mut self, addr: ExprId, bytes: i128) -> ExprId {
        let ty = self.machine.size_type();
        let (base, bytes) = match self.exprs.get(addr).kind {
            cfa::ir::ExprKind::Binary(BinOp::Add, base, by) => match self.exprs.as_const(by) {
                Some(by) => (base, by + bytes),
                None => (addr, bytes),
            },
            _ => (addr, bytes),
        };
        let leaves = self.exprs.as_const(base).is_some_and(|base| {
            self.object_at(base)
                .is_some_and(|(start, end)| !(start..=end).contains(&ty.wrap(base + bytes)))
        });
        let bytes = self.exprs.constant(ty, bytes);
        if leaves && self.checks.has_memory() {
            // Folding would lose the provenance.
            let address = self.exprs.unfolded_sum(base, bytes);
            self.checks.displacements.insert(address);
            return address;
        }
        self.displace(BinOp::Add, base, bytes)
    }

    /// The size of a type in bytes as an expression; `None` if it has no known size.
    pub(super) fn size_of(&mut self, ty: &Type) -> Option<ExprId> {
        let size_ty = self.machine.size_type();
        if let Some((size, _)) = size_align(ty, &self.records, self.machine) {
            return Some(self.exprs.constant(size_ty, i128::from(size)));
        }
        match ty {
            Type::Vla(element, length) => {
                let size = self.size_of(element)?;
                Some(self.exprs.binary(BinOp::Mul, *length, size))
            }
            Type::Array(element, Some(length)) => {
                let size = self.size_of(element)?;
                let length = self.exprs.constant(size_ty, i128::from(*length));
                Some(self.exprs.binary(BinOp::Mul, length, size))
            }
            _ => None,
        }
    }

    /// The address `base + index`, or `base - index` with `back`, scaled by the element size.
    pub(super) fn element(
        &mut self,
        base: ExprId,
        index: Val,
        of: &Type,
        back: bool,
        range: Range,
    ) -> ExprId {
        let ty = self.machine.size_type();
        let index = self.promoted(index, range);
        let index = self.exprs.cast(index, ty);
        let Some(size) = self.size_of(of) else {
            self.unsupported(
                format!("arithmetic with a pointer to a {} of unknown size", of.describe()),
                range,
            );
            return base;
        };
        if let (Some(index), Some(size)) = (self.exprs.as_const(index), self.exprs.as_const(size)) {
            let bytes = if back { -(index * size) } else { index * size };
            let leaves = self.exprs.as_const(base).is_some_and(|base| {
                self.object_at(base)
                    .is_some_and(|(start, end)| !(start..=end).contains(&(base + bytes)))
            });
            let base = if leaves { self.saved(base, range) } else { base };
            return self.offset_address(base, bytes);
        }
        let bytes = self.exprs.binary(BinOp::Mul, index, size);
        let op = if back { BinOp::Sub } else { BinOp::Add };
        let addr = match (self.exprs.get(base).kind.clone(), back) {
            // Move the constant outwards, where it can be folded.
            (cfa::ir::ExprKind::Binary(BinOp::Add, left, by), _)
                if self.exprs.as_const(by).is_some() =>
            {
                let sum = self.displace(op, left, bytes);
                self.displace(BinOp::Add, sum, by)
            }
            _ => self.displace(op, base, bytes),
        };
        self.bounded(addr, range)
    }

    /// Adds bytes to an address or subtracts them. The result has the provenance of `base`.
    pub(super) fn displace(&mut self, op: BinOp, base: ExprId, bytes: ExprId) -> ExprId {
        let address = self.exprs.binary(op, base, bytes);
        if self.exprs.get(address).kind == cfa::ExprKind::Binary(op, base, bytes) {
            self.checks.displacements.insert(address);
        }
        address
    }
}
