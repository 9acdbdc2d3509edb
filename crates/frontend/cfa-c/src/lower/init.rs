// SPDX-License-Identifier: Apache-2.0
//! Initialisers (C11 6.7.9): the stores of their values, and implicit zero-initialisation.

use c_expand::places::{insert_bits, shift_in};
use c_sema::initialisers::{self, Step, Subobject, flexible_room};
use c_sema::padding;
use cfa::ir::{IntTy, Op};
use cfa::{ExprId, RegionId};

use crate::ast::{Expr, ExprRef, Range};
use crate::layout::{leaves, non_atomic, size_align};
use crate::types::{Type, int};

use super::lvalue::{Lvalue, PARTS, Place};
use super::unsequenced::{OperandBoundary, OperandStart};
use super::{Lower, Val};

/// What an object holds where no value of its initialiser is stored.
#[derive(Clone, Copy, PartialEq)]
enum Background {
    /// Zeros, which need not be written again.
    Zeroed,
    /// Not yet zeroed: the caller afterwards zeroes the parts that the initialiser has not written.
    Pending,
    /// Whatever the object held before.
    Indeterminate,
}

/// The parts of an object that are already initialised.
struct Filled {
    /// The written byte ranges, each with whether it was written completely.
    ranges: Vec<(u64, u64, bool)>,
    /// An upper bound on the written offsets.
    end: u64,
    background: Background,
    /// Where the evaluation of the first value began.
    begin: OperandStart,
}

/// A subobject being initialised.
struct Target {
    lvalue: Lvalue,
    /// The byte offset within the complete object.
    offset: u64,
}

/// Objects in memory with more leaves are zeroed in a single operation.
const MAX_ZEROED_LEAVES: usize = 16;

impl<'a> Lower<'a> {
    /// Initialises an object and zeroes the subobjects without an initialiser. A static object in
    /// memory is zeroed completely first.
    pub(super) fn initialise(
        &mut self,
        place: &Place,
        ty: &Type,
        init: ExprRef,
        is_static: bool,
        range: Range,
    ) {
        self.initialise_members(place, ty, init, is_static, range);
        if !is_static && !padding::is_zeroed(self.unit(), ty, init) {
            c_expand::copies::havoc_padding(&mut self.emitter(range), place, ty);
        }
    }

    fn initialise_members(
        &mut self,
        place: &Place,
        ty: &Type,
        init: ExprRef,
        is_static: bool,
        range: Range,
    ) {
        if self.leaves_union(ty, init) {
            self.fill(place, ty, init, Background::Indeterminate);
            return;
        }
        let limit = if matches!(place, Place::Vars(..)) { PARTS } else { MAX_ZEROED_LEAVES };
        let parts = leaves(ty, self.records, self.machine, limit);
        if let Place::Memory(addr) = place
            && (parts.is_none()
                || ((is_static || padding::is_zeroed(self.unit(), ty, init))
                    && ty.storage(self.machine).is_none()))
        {
            match flexible_room(self.unit(), ty, Some(init)).filter(|_| is_static) {
                Some(more @ 1..) => {
                    let size =
                        size_align(ty, self.records, self.machine).map(|(own, _)| own + more);
                    self.zero(*addr, &Type::Array(int(8, false).into(), size), range);
                }
                _ => self.zero(*addr, ty, range),
            }
            self.fill(place, ty, init, Background::Zeroed);
            return;
        }
        // The zeros come first, but which ones are needed is known only afterwards.
        let before = self.cur;
        let start = self.fresh();
        self.cur = start;
        let mark = self.graph.edges.len();
        let filled = self.fill(place, ty, init, Background::Pending);
        let values = self.graph.edges.len() - mark;
        let end = std::mem::replace(&mut self.cur, before);
        for part in parts.unwrap_or_default() {
            let (from, to) = (part.offset, part.offset + u64::from(part.ty.bits / 8));
            if !filled
                .ranges
                .iter()
                .any(|(start, end, whole)| *whole && *start <= from && to <= *end)
            {
                let zero = self.exprs.constant(part.ty, 0);
                let place = self.offset_place(place, part.offset);
                self.store_at(&place, zero, range);
            }
        }
        if end == start {
            return;
        }
        self.flow_to(start, range);
        self.cur = end;
        if self.before_start {
            // Captured initialisers run in edge order.
            self.graph.edges[mark..].rotate_left(values);
        }
    }

    /// Whether an initialiser leaves a part of a union in an automatic object uninitialised.
    pub(super) fn leaves_union(&mut self, ty: &Type, init: ExprRef) -> bool {
        let dialect = self.options.dialect;
        let clears = dialect.zeroed_padding() != cfa::ZeroedPadding::Standard;
        let is_automatic = !self.before_start && !self.at_file_scope() && self.file < self.library;
        let is_partial = is_automatic
            && (dialect.is_assumed || !clears)
            && padding::is_left_in_union(self.unit(), ty, init);
        if is_partial && clears {
            self.rely_on_dialect("an initialiser clears a whole union", self.expr_range(init));
        }
        is_partial && !clears
    }

    /// Zeroes an object in memory.
    pub(super) fn zero(&mut self, addr: ExprId, ty: &Type, range: Range) {
        match self.size_of(ty) {
            Some(size) => self.emit(Op::Zero { addr, size, region: RegionId::SHARED }, range),
            None => self.unsupported(format!("size of a {}", ty.describe()), range),
        }
    }

    /// Stores the values of an initialiser in an object.
    fn fill(&mut self, place: &Place, ty: &Type, init: ExprRef, background: Background) -> Filled {
        let mut filled = Filled { ranges: Vec::new(), end: 0, background, begin: self.begin() };
        initialisers::walk(self.unit(), ty, init, &mut |part, step, init| {
            let (target, range) = (self.target_of(place, part), self.expr_range(init));
            match step {
                Step::Clear => match (&target.lvalue.place, self.ast().expr(init), background) {
                    (&Place::Memory(addr), Expr::Str(_), Background::Indeterminate) => {
                        self.zero(addr, &part.ty, range)
                    }
                    _ => self.clear(&target, &filled, range),
                },
                Step::Constant(value) => {
                    if let Some(storage) = part.ty.storage(self.machine) {
                        let value = self.exprs.constant(storage, storage.wrap(value));
                        self.fill_scalar(&target, value, &mut filled, range);
                    }
                }
                Step::Value => self.fill_value(&target, init, &mut filled, range),
                Step::Repeat if self.has_effects_within(init) => {
                    self.unsupported("value with effects for several elements", range)
                }
                Step::Repeat => {}
                Step::Unsupported(construct) => self.unsupported(construct, range),
                Step::BeyondEnd => {
                    let construct = "a designator beyond the end of its array";
                    self.reject(range.0, construct, "correct the index or the length");
                }
            }
        });
        filled
    }

    fn target_of(&mut self, object: &Place, part: &Subobject) -> Target {
        let place = self.offset_place(object, part.offset);
        let (bit, width) = part.bits.unzip();
        let bit = bit.unwrap_or(0);
        let lvalue = self.part(&place, bit, part.ty.clone(), width, part.is_placed, &[]);
        Target { lvalue, offset: part.offset + bit / 8 }
    }

    fn fill_value(&mut self, target: &Target, init: ExprRef, filled: &mut Filled, range: Range) {
        let (ty, middle, node) = (&target.lvalue.ty, self.graph.edges.len(), self.cur);
        self.note_copy(init, ty);
        self.mark_end_pointer(init);
        let mut value = self.value(init);
        if let Type::Record(_) = ty {
            return match value {
                Val::Aggregate(from, from_ty) if from_ty == *non_atomic(ty, self.records) => {
                    self.copy(&target.lvalue.place, &from, &from_ty, range);
                    self.note(target, filled);
                }
                Val::Opaque(_, why) => {
                    self.unsupported(format!("initialisation by an unknown {why}"), range)
                }
                _ => self.unsupported("initialiser of another type", range),
            };
        }
        self.read_early(filled.begin, middle, &mut value, range);
        let between = OperandBoundary { node, right: middle..self.graph.edges.len(), saves: 0..0 };
        self.unsequenced(filled.begin, (&[], std::slice::from_ref(&value)), between, range);
        if ty.is_multiword() {
            self.write_multiword(&target.lvalue, value, range);
            self.note(target, filled);
        } else if ty.storage(self.machine).is_some() {
            let value = self.convert_implicitly(value, ty, range);
            self.fill_scalar(target, value, filled, range);
        }
    }

    /// Zeroes a subobject that is initialised again, discarding its earlier initialiser.
    fn clear(&mut self, target: &Target, filled: &Filled, range: Range) {
        if self.is_filled(target, filled) {
            match target.lvalue.place {
                // Zeros of static objects come before all other values.
                Place::Memory(addr) if !self.before_start => {
                    self.zero(addr, &target.lvalue.ty, range)
                }
                _ => self
                    .unsupported("initialiser of an aggregate that overrides another one", range),
            }
        }
    }

    /// Whether a subobject overlaps an earlier write.
    fn is_filled(&self, target: &Target, filled: &Filled) -> bool {
        filled.end > target.offset
            && self.end_of(target).is_some_and(|end| {
                filled.ranges.iter().rev().any(|(from, to, _)| *from < end && target.offset < *to)
            })
    }

    /// The end offset of a subobject, rounded up to a byte for bit-fields.
    fn end_of(&self, target: &Target) -> Option<u64> {
        let size = match target.lvalue.bits {
            Some(bits) => u64::from((bits.preceding + bits.width).div_ceil(8)),
            None => size_align(&target.lvalue.ty, self.records, self.machine)?.0,
        };
        Some(target.offset + size)
    }

    fn fill_scalar(&mut self, target: &Target, value: ExprId, filled: &mut Filled, range: Range) {
        if filled.background == Background::Zeroed
            && self.exprs.as_const(value) == Some(0)
            && !self.is_filled(target, filled)
        {
            return;
        }
        if !self.fill_static_bits(target, value, filled, range) {
            self.write(&target.lvalue, value, range);
        }
        self.note(target, filled);
    }

    /// Initialises a bit-field of a static object without loading its storage unit, if the contents
    /// of that are known. Adjacent fields thus become one store of a constant. Returns whether it did.
    fn fill_static_bits(
        &mut self,
        target: &Target,
        value: ExprId,
        filled: &Filled,
        range: Range,
    ) -> bool {
        let (&Place::Memory(addr), Some(bits), Some(number)) =
            (&target.lvalue.place, target.lvalue.bits, self.exprs.as_const(value))
        else {
            return false;
        };
        let field = IntTy { bits: bits.width, ..self.exprs.ty(value) };
        let is_zeroed = self.before_start && filled.background == Background::Zeroed;
        if !is_zeroed || bits.bytes.is_some() || field.wrap(number) != number {
            return false;
        }
        if let Some(last) = self.graph.edges.last()
            && let Op::Store { addr: stored_at, value: old, region } = last.op
            && (last.dst, stored_at, self.exprs.ty(old)) == (self.cur, addr, bits.unit)
            && self.exprs.as_const(old).is_some()
        {
            let value = insert_bits(&mut self.exprs, old, value, bits.shift, bits.width);
            let last = self.graph.edges.len() - 1;
            self.graph.edges[last].op = Op::Store { addr, value, region };
            return true;
        }
        let bytes_before = shift_in(self.machine, bits.unit.bits, bits.shift, bits.width) / 8;
        if filled.end + u64::from(bytes_before) > target.offset {
            return false;
        }
        let zero = self.exprs.constant(bits.unit, 0);
        let unit = insert_bits(&mut self.exprs, zero, value, bits.shift, bits.width);
        self.store_at(&target.lvalue.place, unit, range);
        true
    }

    fn note(&self, target: &Target, filled: &mut Filled) {
        if let Some(end) = self.end_of(target) {
            filled.ranges.push((target.offset, end, target.lvalue.bits.is_none()));
            filled.end = filled.end.max(end);
        }
    }

    /// Whether an initialiser has side effects.
    fn has_effects_within(&mut self, init: ExprRef) -> bool {
        match self.ast().expr(init) {
            Expr::Init(items) => items.iter().any(|item| self.has_effects_within(item.value)),
            _ => self.has_effects(|lower| drop(lower.value(init))),
        }
    }
}
