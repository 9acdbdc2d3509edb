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
            Place::Memory(addr) => Place::Memory(self.exprs.displace(*addr, i128::from(bytes))),
            Place::Unmodelled(why) => Place::Unmodelled(why.clone()),
        }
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
        let sign = if back { -1 } else { 1 };
        let addr = match self.exprs.as_const(size).and_then(|size| i64::try_from(size).ok()) {
            Some(size) => self.exprs.offset(base, index, sign * size),
            None => {
                let bytes = self.exprs.binary(BinOp::Mul, index, size);
                self.exprs.offset(base, bytes, sign)
            }
        };
        self.confine_to_symbol(addr, range);
        self.bounded(addr, range)
    }
}
