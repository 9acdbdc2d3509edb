// SPDX-License-Identifier: Apache-2.0
//! Copies of aggregates, unrolled or as loops.

use cfa::ids::ExprId;
use cfa::ir::{BinOp, IntTy, Op};

use crate::ast::Range;
use crate::layout::{leaves, size_align};
use crate::types::Type;

use super::Lower;

use super::lvalue::{PARTS, Place};

impl Lower<'_> {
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
            (Place::Memory(to), Place::Memory(from), Some((size, align))) => {
                let size = self.exprs.constant(self.machine.size_type(), i128::from(size));
                self.copy_loop(*to, *from, size, align, range);
            }
            (Place::Unmodelled(why), ..) | (_, Place::Unmodelled(why), _) => {
                self.unsupported(&**why, range)
            }
            _ => self.unsupported("assignment of a large structure", range),
        }
    }

    /// Copies many bytes by a loop; the objects are the same or do not overlap (C11 6.5.16.1).
    pub(super) fn copy_loop(
        &mut self,
        to: ExprId,
        from: ExprId,
        size: ExprId,
        align: u64,
        range: Range,
    ) {
        let unit = IntTy { bits: (align.clamp(1, 8) * 8) as u32, signed: false };
        self.emit_counted_loop(size, u64::from(unit.bits / 8), range, |lower, at| {
            let source = lower.displace(BinOp::Add, from, at);
            let value = lower.load(&Place::Memory(source), unit, None, range);
            let target = lower.displace(BinOp::Add, to, at);
            lower.store_at(&Place::Memory(target), value, range);
        });
    }

    /// Emits a loop that runs `act` at every multiple of `step` below `size`.
    pub(super) fn emit_counted_loop(
        &mut self,
        size: ExprId,
        step: u64,
        range: Range,
        act: impl FnOnce(&mut Self, ExprId),
    ) {
        let ty = self.machine.size_type();
        let var = self.temporary(ty);
        let zero = self.exprs.constant(ty, 0);
        self.emit(Op::Assign { var, value: zero }, range);
        let (head, body, after) = (self.fresh(), self.fresh(), self.fresh());
        self.flow_to(head, range);
        let at = self.exprs.var(var, ty);
        let more = self.exprs.cmp(cfa::ir::CmpOp::Lt, at, size);
        self.assume(more, body, after, range);
        self.cur = body;
        act(self, at);
        let step = self.exprs.constant(ty, i128::from(step));
        let value = self.exprs.binary(BinOp::Add, at, step);
        self.emit(Op::Assign { var, value }, range);
        self.edge(self.cur, head, Op::Skip, range);
        self.cur = after;
    }
}
