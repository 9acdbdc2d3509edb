// SPDX-License-Identifier: Apache-2.0
//! Guards of pointer arithmetic and comparisons, and answers to queries about pointers.

use cfa::{
    BinOp, CmpOp, ExprId, Fault, HavocOrigin, IntTy, MARGIN, ObjectOp, Op, Operands, Query, VarId,
};
use cfa_analysis::memory::Tag;

use super::Instrumenter;
use super::state::{Field, TAG};

/// No 64-bit system maps addresses below this one, or above `HIGHEST_ADDRESS`.
const LOWEST_ADDRESS: i128 = 1 << 16;
const HIGHEST_ADDRESS: i128 = 1 << 62;

impl Instrumenter {
    /// Builds the run-time condition that `pointer` points into an object, and so is not invalid,
    /// null or unknown.
    pub(super) fn has_object(&mut self, pointer: ExprId) -> ExprId {
        let value = self.pointer(pointer);
        if ![Tag::Invalid, Tag::Null, Tag::Unknown].into_iter().any(|tag| value.may_be(tag)) {
            return self.module.exprs.truth_const(true);
        }
        let tag = self.metadata(pointer, Field::Tag);
        self.module.exprs.outside(tag, 0, Tag::Unknown as i128)
    }

    /// Builds the run-time condition that `pointer` has the given `tag`, which must be `Invalid`,
    /// `Null` or `Unknown`.
    fn lacks_object(&mut self, pointer: ExprId, tag: Tag) -> ExprId {
        if !self.pointer(pointer).may_be(tag) {
            return self.module.exprs.truth_const(false);
        }
        let actual = self.metadata(pointer, Field::Tag);
        self.module.exprs.equals(actual, tag as i128)
    }

    /// Inserts a guard for `fault` before the edge `at`, unless the fault's condition `cond` is
    /// constantly false.
    pub(super) fn guard_if_possible(
        &mut self,
        at: usize,
        fault: Fault,
        cond: ExprId,
        operands: Operands,
    ) {
        if self.module.exprs.as_const(cond) != Some(0) {
            self.guard(at, self.span(at), fault, cond, operands);
        }
    }

    /// The operands with which a failed guard describes where a pointer points: `address` and the
    /// base of its object, as an access of zero bytes.
    fn position(&mut self, address: ExprId) -> Operands {
        let (base, bytes) = (self.metadata(address, Field::Base), self.module.word(0));
        Operands::Access { address, base, bytes }
    }

    pub(super) fn guard_relation(&mut self, at: usize, pointers: [ExprId; 2]) {
        // An order is the sign of a difference.
        let operands = Operands::Binary("-", pointers[0], pointers[1]);
        if self.partition.same_object.contains(&at) {
            // They can still differ in that one is null.
            let [left, right] = pointers.map(|pointer| self.has_object(pointer));
            let cond = self.module.exprs.cmp(CmpOp::Ne, left, right);
            return self.guard_if_possible(at, Fault::UnrelatedPointers, cond, operands);
        }
        let [left, right] = pointers.map(|pointer| self.lacks_object(pointer, Tag::Unknown));
        let unknown = self.module.exprs.or(left, right);
        self.guard_if_possible(at, Fault::UnknownPointer, unknown, Operands::None);
        let (known, unrelated) = (self.module.exprs.not(unknown), self.are_unrelated(pointers));
        let cond = self.module.exprs.and(known, unrelated);
        self.guard_if_possible(at, Fault::UnrelatedPointers, cond, operands);
    }

    /// Guards against a `pointer` so far from its object that its address may wrap around. An
    /// object may lie within [`MARGIN`] of either end of a 32-bit address space.
    pub(super) fn guard_wraparound(&mut self, at: usize, pointer: ExprId) {
        if self.pointer(pointer).objects().next().is_none() {
            return;
        }
        let (bits, wide) = (self.module.machine.pointer_bits, IntTy { bits: 64, signed: true });
        let offset = self.offset(pointer);
        let offset = self.module.exprs.cast(offset, IntTy { bits, signed: true });
        let is_far = if bits == 64 {
            self.module.exprs.outside(offset, -LOWEST_ADDRESS, HIGHEST_ADDRESS)
        } else {
            let (size, exprs) = (self.metadata(pointer, Field::Size), &mut self.module.exprs);
            let [offset, size] = [offset, size].map(|value| exprs.cast(value, wide));
            let margin = exprs.constant(wide, MARGIN - 1);
            let limit = exprs.binary(BinOp::Add, size, margin);
            let beyond = exprs.cmp(CmpOp::Lt, limit, offset);
            let before = exprs.outside(offset, -MARGIN, i128::MAX);
            exprs.or(before, beyond)
        };
        if self.module.exprs.as_const(is_far) != Some(0) {
            let (has_object, operands) = (self.has_object(pointer), self.position(pointer));
            let cond = self.module.exprs.and(has_object, is_far);
            self.guard_if_possible(at, Fault::PointerWraparound, cond, operands);
        }
    }

    pub(super) fn guard_arithmetic(&mut self, at: usize, pointer: ExprId) {
        let [unknown, null] = [Tag::Unknown, Tag::Null].map(|tag| self.lacks_object(pointer, tag));
        self.guard_if_possible(at, Fault::UnknownPointer, unknown, Operands::None);
        let (offset, size) = (self.offset(pointer), self.metadata(pointer, Field::Size));
        let (has_object, operands) = (self.has_object(pointer), self.position(pointer));
        let exprs = &mut self.module.exprs;
        let beyond = exprs.cmp(CmpOp::Lt, size, offset);
        let (leaves, moves_null) = (exprs.and(has_object, beyond), exprs.and(null, pointer));
        let cond = exprs.or(leaves, moves_null);
        self.guard(at, self.span(at), Fault::PointerLeavesObject, cond, operands);
    }

    pub(super) fn answer(&mut self, at: usize, var: VarId, query: Query, pointer: ExprId) {
        let (has_object, zero) = (self.has_object(pointer), self.module.word(0));
        let is_unknown = self.lacks_object(pointer, Tag::Unknown);
        let value = match query {
            Query::Offset => {
                let offset = self.offset(pointer);
                self.module.exprs.ite(has_object, offset, pointer)
            }
            Query::Size | Query::Object => {
                let field = if query == Query::Size { Field::Size } else { Field::Base };
                let value = self.metadata(pointer, field);
                self.module.exprs.ite(has_object, value, zero)
            }
            Query::DynamicSize => {
                let [tag, size] = [Field::Tag, Field::Size].map(|it| self.metadata(pointer, it));
                let is_other =
                    self.module.exprs.outside(tag, Tag::Stack as i128, Tag::Heap as i128);
                self.module.exprs.ite(is_other, zero, size)
            }
            Query::IsUnknown => is_unknown,
            Query::SameObject { other } => {
                let [own, others] = [pointer, other].map(|it| self.metadata(it, Field::Base));
                let (other_has_object, exprs) = (self.has_object(other), &mut self.module.exprs);
                let (have_objects, is_same) = (
                    exprs.and(has_object, other_has_object),
                    exprs.cmp(cfa::CmpOp::Eq, own, others),
                );
                exprs.and(have_objects, is_same)
            }
            Query::IsDevice { bytes } => {
                let is_inside = self.module.is_device_range(pointer, bytes);
                let is_number = self.module.exprs.not(has_object);
                self.module.exprs.and(is_number, is_inside)
            }
            Query::Accessible { bytes, write } => self.is_accessible(at, pointer, bytes, write),
        };
        let value = self.module.exprs.cast(value, self.module.machine.size_type());
        self.before(at, Op::Assign { var, value });
        if !matches!(query, Query::DynamicSize | Query::IsUnknown | Query::IsDevice { .. }) {
            let origin = HavocOrigin::Unmodelled { what: "bounds of an unknown object".into() };
            self.before(at, ObjectOp::When(is_unknown, Op::Havoc { var, origin }).into());
        }
    }

    fn is_accessible(&mut self, at: usize, pointer: ExprId, bytes: ExprId, write: bool) -> ExprId {
        let ([tag, size], offset) = (
            [Field::Tag, Field::Size].map(|field| self.metadata(pointer, field)),
            self.offset(pointer),
        );
        let targets = self.pointer(pointer);
        let mut valid = self.module.exprs.outside(
            tag,
            0,
            if write { Tag::Constant } else { Tag::Unknown } as i128,
        );
        let is_read_only = |object: usize| self.provenance.objects[object].tag == Tag::ReadOnly;
        if write && targets.objects().any(is_read_only) {
            let is_writable =
                self.module.exprs.outside(tag, Tag::ReadOnly as i128, Tag::ReadOnly as i128);
            valid = self.module.exprs.and(valid, is_writable);
        }
        if let Some(object) = targets.objects().find(|&object| self.may_die.contains(object)) {
            let (table, base) =
                (self.table(object, Field::Tag), self.metadata(pointer, Field::Base));
            let (load, state) = self.load(at, table, base, TAG);
            self.before(at, load);
            let is_live = self.module.exprs.outside(state, Tag::OutOfScope as i128, TAG.max());
            valid = self.module.exprs.and(valid, is_live);
        }
        let exprs = &mut self.module.exprs;
        let room = exprs.binary(BinOp::Sub, size, offset);
        let starts_inside = if exprs.as_const(offset) == Some(0) {
            exprs.truth_const(true)
        } else {
            exprs.cmp(CmpOp::Le, offset, size)
        };
        [starts_inside, exprs.cmp(CmpOp::Le, bytes, room)]
            .into_iter()
            .fold(valid, |all, one| exprs.and(all, one))
    }

    /// The condition that at least one of two values points into an object, and the other value
    /// does not point into the same object.
    pub(super) fn are_unrelated(&mut self, pointers: [ExprId; 2]) -> ExprId {
        let [left, right] = pointers.map(|pointer| self.has_object(pointer));
        let [one, other] = pointers.map(|pointer| self.metadata(pointer, Field::Base));
        let exprs = &mut self.module.exprs;
        let (both, any) = (exprs.and(left, right), exprs.or(left, right));
        let same = exprs.cmp(CmpOp::Eq, one, other);
        let related = exprs.and(both, same);
        let unrelated = exprs.not(related);
        exprs.and(unrelated, any)
    }
}
