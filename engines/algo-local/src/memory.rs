// SPDX-License-Identifier: Apache-2.0
//! Memory as a direct-mapped cache: a load yields any value unless the last access of its kind had the
//! same address, and nothing may have changed those bytes since.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, Module, Op, PointerExpr, RegionId, VarId};

use crate::abstraction::Builder;
use crate::values::{Pointer, Value};

/// The most lines of the cache.
pub(crate) const MAX_LINES: usize = 24;

/// The accesses that share a line: usually those of one member of a structure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Kind {
    region: RegionId,
    bits: u32,
    /// The constant that is added last to the address.
    displacement: i128,
}

impl Kind {
    /// `None` unless the operation is a load or a store.
    pub(crate) fn of(module: &Module, op: &Op) -> Option<Self> {
        let (address, region, ty) = match *op {
            Op::Load { var, addr, region } => (addr, region, module.vars[var.index()].ty),
            Op::Store { addr, value, region } => (addr, region, module.exprs.ty(value)),
            _ => return None,
        };
        let displacement = match module.exprs.get(address).kind {
            ExprKind::Pointer(PointerExpr::Address(_, offset)) => offset.into(),
            ExprKind::Pointer(PointerExpr::Offset { index, scale, .. }) => {
                module.exprs.as_const(index).map_or(0, |index| index.wrapping_mul(scale.into()))
            }
            _ => 0,
        };
        Some(Self { region, bits: ty.bits, displacement })
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Line {
    kind: Kind,
    /// The start of the object, or 0 if the line is empty.
    start: VarId,
    offset: VarId,
    value: Value<VarId>,
}

impl Line {
    pub(crate) fn variables(self) -> impl Iterator<Item = VarId> {
        [self.start, self.offset].into_iter().chain(self.value.parts())
    }
}

impl Builder<'_> {
    pub(crate) fn add_line(&mut self, kind: Kind, holds_pointers: bool) {
        let (start, offset) = (self.variable(self.word), self.variable(self.word));
        let value = self.variables(IntTy { bits: kind.bits, signed: false }, holds_pointers);
        self.lines.push(Line { kind, start, offset, value });
    }

    pub(crate) fn forget_memory(&mut self) {
        let zero = self.exprs.constant(self.word, 0);
        for line in self.lines.clone() {
            self.assign(line.start, zero);
        }
    }

    fn line(&self, kind: Kind) -> Option<Line> {
        self.lines.iter().copied().find(|line| line.kind == kind)
    }

    fn fill(&mut self, line: Line, address: Pointer, value: Value) {
        self.write(line.value, value);
        self.assign(line.start, address.start);
        self.assign(line.offset, address.offset);
    }

    pub(crate) fn load(&mut self, kind: Kind, address: Pointer, place: Value<VarId>) {
        let Some(line) = self.line(kind) else { return self.havoc(place) };
        let [start, offset] = [line.start, line.offset].map(|var| self.exprs.var(var, self.word));
        let is_same_object = self.exprs.cmp(CmpOp::Eq, start, address.start);
        let is_same_offset = self.exprs.cmp(CmpOp::Eq, offset, address.offset);
        let is_same = self.exprs.and(is_same_object, is_same_offset);
        let is_hit = self.exprs.and(start, is_same);
        let is_hit = self.saved(is_hit);
        self.assign(line.start, address.start);
        self.assign(line.offset, address.offset);
        for var in line.value.parts() {
            let ty = self.vars[var.index()].ty;
            let (old, any) = (self.exprs.var(var, ty), self.arbitrary(ty));
            let new = self.exprs.ite(is_hit, old, any);
            self.assign(var, new);
        }
        let value = self.read(line.value);
        self.write(place, value);
    }

    pub(crate) fn store(&mut self, kind: Kind, address: Pointer, value: Value) {
        for line in self.lines.clone() {
            if line.kind == kind {
                self.fill(line, address, value);
            } else if line.kind.region == kind.region {
                let is_kept = self.is_disjoint(line, address, kind);
                let (start, zero) =
                    (self.exprs.var(line.start, self.word), self.exprs.constant(self.word, 0));
                let start = self.exprs.ite(is_kept, start, zero);
                self.assign(line.start, start);
            }
        }
    }

    /// Whether an access certainly does not touch the bytes of a line.
    fn is_disjoint(&mut self, line: Line, address: Pointer, access: Kind) -> ExprId {
        let [start, offset] = [line.start, line.offset].map(|var| self.exprs.var(var, self.word));
        let distance = self.exprs.binary(BinOp::Sub, address.offset, offset);
        let distance = self.exprs.cast(distance, IntTy { signed: true, ..self.word });
        let [ours, theirs] = [access, line.kind].map(|kind| i128::from(kind.bits / 8));
        let is_apart = self.exprs.outside(distance, 1 - ours, theirs - 1);
        let is_same_object = self.exprs.cmp(CmpOp::Eq, start, address.start);
        // Only a checked access stays within its object.
        let is_elsewhere = if self.code.checks_accesses {
            self.has_object(address)
        } else {
            self.exprs.truth_const(false)
        };
        self.exprs.ite(is_same_object, is_apart, is_elsewhere)
    }
}
