// SPDX-License-Identifier: Apache-2.0
//! Guards that need C types: array subscripts, the scaling of indices, and array lengths.

use c_bounds::Reach;
use cfa::{Check, CmpOp, ExprId, Fault, HavocOrigin, IntTy, Op, Operands, Scope};

use crate::ast::{Expr, ExprRef, Range};
use crate::lower::lvalue::{Lvalue, Place};
use crate::lower::{Lower, Val};
use crate::types::Type;

/// The unmodelled value on which the check of an address such as `&s.m[length].x` depends.
const MISSING_ELEMENT: &str =
    "whether the program accesses a member of the element after the last one";

/// The unmodelled value on which the check of an access depends, if the program may mean to leave the array.
const INTENTION: &str =
    "whether the program means to go beyond an array within its structure or table";

/// The number of elements of an array that is subscripted, and what it means to exceed it.
#[derive(Clone, Copy)]
pub(in crate::lower) struct Length {
    count: ExprId,
    reach: Reach,
}

/// Whether an lvalue is read, is written or only has its address taken, which determines the fault
/// of an invalid subscript.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::lower) enum Use {
    Read,
    Write,
    /// Only its address is computed.
    Address,
    /// It may be the element after the last one, and only the address of one of its members or elements is computed.
    AddressOfMember,
}

impl Use {
    pub(super) fn fault(self) -> Fault {
        match self {
            Use::Read => Fault::OutOfBoundsRead,
            Use::Write => Fault::OutOfBoundsWrite,
            Use::Address | Use::AddressOfMember => Fault::OutOfBoundsPointer,
        }
    }
}

impl Lower<'_> {
    /// Records how the lvalue `at`, which is about to be lowered, is used. The use also applies to
    /// the objects that contain it, such as `a[i]` for `a[i].m`.
    pub(in crate::lower) fn mark_use(&mut self, mut at: ExprRef, mut usage: Use) {
        while self.checks.has_memory() {
            self.checks.uses.entry(self.span(self.expr_range(at))).or_insert(usage);
            let Some(enclosing) = self.unit().enclosing(at) else { return };
            if usage == Use::Address
                && matches!(self.ast().expr(at), Expr::Member { .. })
                && self.derivations().may_be_element_of_member(enclosing)
            {
                usage = Use::AddressOfMember;
            }
            at = enclosing;
        }
    }

    /// Notes that the value of `at` is only compared, subtracted or stored. Programs write `rows[COUNT]` or
    /// `table[COUNT].name` in such a place for the end of an iteration, and the subscript is then no access.
    pub(in crate::lower) fn mark_end_pointer(&mut self, at: ExprRef) {
        let at = c_bounds::without_casts(self.ast(), at);
        let (unit, mut element) = (self.unit(), at);
        while let Expr::Member { object, arrow: false, .. } = *self.ast().expr(element) {
            element = object;
        }
        if let Expr::Index(array, index) = *self.ast().expr(element)
            && let Type::Array(_, Some(length)) = unit.type_of(array)
            && matches!(unit.type_of(at), Type::Array(..))
            && unit.constant_value(index) == Some(length.into())
        {
            self.checks.uses.insert(self.span(self.expr_range(element)), Use::AddressOfMember);
        }
    }

    /// Records the source span of an lvalue in memory, so that failing accesses to its address are
    /// reported there.
    pub(in crate::lower) fn note_lvalue(&mut self, at: ExprRef, lvalue: &Lvalue) {
        if let Place::Memory(address) = lvalue.place
            && (self.checks.has_memory() || self.checks.has(Fault::NonTermination))
        {
            let span = self.span(self.expr_range(at));
            self.annotations
                .lvalues
                .entry(address)
                .or_default()
                .insert((span.file, span.start), span.end);
        }
    }

    /// Records the length of an array that is converted to a pointer.
    pub(in crate::lower) fn note_decay(&mut self, ty: &Type, range: Range) {
        self.checks.decayed = match *ty {
            _ if !self.checks.has(Fault::OutOfBoundsPointer) => None,
            Type::Array(_, Some(length)) => {
                Some((range, self.exprs.constant(self.machine.size_type(), length.into())))
            }
            Type::Vla(_, length) => self.cx.lengths.get(&length).map(|&value| (range, value)),
            _ => None,
        };
    }

    /// The length of the expression just evaluated, if it is an array. A flexible array member has none.
    pub(in crate::lower) fn array_length(&mut self, at: ExprRef) -> Option<Length> {
        let (range, length) = self.checks.decayed.take()?;
        let is_flexible = self
            .exprs
            .as_const(length)
            .is_some_and(|count| self.unit().is_flexible(at, count as u64));
        (range == self.expr_range(at) && !is_flexible)
            .then(|| Length { count: length, reach: self.derivations().reach_of_subscript(at) })
    }

    /// Emits the bounds guard of a subscript if the array's `length` is known. Otherwise guards
    /// only against an overflow of `index * sizeof(of)`.
    pub(in crate::lower) fn check_subscript(
        &mut self,
        index: &Val,
        length: Option<Length>,
        of: &Type,
        range: Range,
    ) {
        if self.before_start
            && let (Some(length), &Val::Int(index, _)) = (length, index)
        {
            return self.doubt_static_subscript(index, length.count, range);
        }
        if !self.is_checked(Fault::OutOfBoundsRead) {
            return;
        }
        let usage = *self.checks.uses.entry(self.span(range)).or_insert(Use::Read);
        let (
            Some(Length { count: length, reach }),
            value @ &Val::Int(index, Type::Int(_) | Type::Bool),
        ) = (length, index)
        else {
            return self.check_scaling(index, of, range);
        };
        if reach != Reach::Array {
            self.check_extensible_subscript(index, Length { count: length, reach }, usage, range);
            return self.check_scaling(value, of, range);
        }
        c_expand::arith::check_index(&mut self.emitter(range), index, length, usage.fault());
        if usage == Use::AddressOfMember {
            let position = self.exprs.cast(index, self.exprs.ty(length));
            let is_end = self.exprs.cmp(CmpOp::Eq, position, length);
            self.doubt_element(is_end, Operands::Index { index, length }, range);
        }
    }

    /// Guards a subscript of an array that may be longer than it is declared, but does not start earlier.
    fn check_extensible_subscript(
        &mut self,
        index: ExprId,
        length: Length,
        usage: Use,
        range: Range,
    ) {
        let operands = Operands::Index { index, length: length.count };
        let position =
            self.exprs.cast(index, IntTy { signed: true, ..self.exprs.ty(length.count) });
        let is_negative = self.exprs.outside(position, 0, i128::MAX);
        self.guard_if_possible(usage.fault(), is_negative, operands, range);
        if length.reach == Reach::Doubtful && self.execution.is_none() {
            let position = self.exprs.cast(index, self.exprs.ty(length.count));
            let is_beyond = self.exprs.cmp(
                if usage == Use::Address { CmpOp::Lt } else { CmpOp::Le },
                length.count,
                position,
            );
            let cond = self.unless_meant(is_beyond, range);
            self.guard_if_possible(usage.fault(), cond, operands, range);
        }
    }

    /// The condition of a guard that stays open, but never fails in an execution, if an access `leaves` its array.
    pub(super) fn unless_meant(&mut self, leaves: ExprId, range: Range) -> ExprId {
        self.in_doubt(leaves, INTENTION, range)
    }

    /// The conjunction of `cond` and the unmodelled truth value `what`.
    fn in_doubt(&mut self, cond: ExprId, what: &str, range: Range) -> ExprId {
        if self.exprs.as_truth(cond) == Some(false) {
            return cond;
        }
        let var = self.ghost_temporary(&Type::Int(IntTy::INT));
        self.emit_unchecked(
            Op::Havoc { var, origin: HavocOrigin::Unmodelled { what: what.into() } },
            range,
        );
        let holds = self.read_variable(var);
        self.exprs.and(cond, holds)
    }

    /// Leaves the lvalue at `range` open if the element of whose member it takes the address `is_missing`.
    ///
    /// C defines no such address, and it no longer has the bounds of the array. But programs customarily compute
    /// `&s.m[count].x` as an end, or as a link that they overwrite, so no execution fails here.
    pub(super) fn doubt_element(&mut self, is_missing: ExprId, operands: Operands, range: Range) {
        if self.execution.is_none() {
            let cond = self.in_doubt(is_missing, MISSING_ELEMENT, range);
            self.guard_if_possible(Fault::OutOfBoundsPointer, cond, operands, range);
        }
    }

    /// Like [`Self::doubt_element`], for a subscript in a static initialiser, which has no other checks.
    fn doubt_static_subscript(&mut self, index: ExprId, length: ExprId, range: Range) {
        let (fault, span) = (Fault::OutOfBoundsPointer, self.span(range));
        let (Some(position), Some(count)) =
            (self.exprs.as_const(index), self.exprs.as_const(length))
        else {
            return;
        };
        let is_missing =
            !(0..count).contains(&position) && self.checks.uses.get(&span) != Some(&Use::Address);
        let is_checked = self.is_on(fault, range) && self.file < self.library;
        if is_missing && is_checked && self.execution.is_none() && self.unevaluated_at.is_none() {
            let var = self.ghost("(is accessed)", IntTy::INT, Scope::Global);
            let origin = HavocOrigin::Unmodelled { what: MISSING_ELEMENT.into() };
            self.emit_unchecked(Op::Havoc { var, origin }, range);
            let (cond, operands) = (self.read_variable(var), Operands::Index { index, length });
            let guard = Check::Guard { fault, span, cond, operands, is_fatal: fault.is_fatal() };
            self.emit_unchecked(guard.into(), range);
        }
    }

    /// Guards a store to `array[index]` against a negative index, if `array` is the last member of a structure.
    /// Such an array may be longer than it is declared, but it does not start earlier.
    pub(in crate::lower) fn check_start_of_trailing_array(
        &mut self,
        array: ExprRef,
        index: &Val,
        range: Range,
    ) {
        if let &Val::Int(index, Type::Int(_)) = index
            && !self.exprs.is_constant(index)
            && self.is_checked(Fault::OutOfBoundsPointer)
            && self.checks.uses.get(&self.span(range)) == Some(&Use::Write)
            && matches!(self.unit().type_of(array), Type::Array(..))
            && self.unit().is_last_member(array)
        {
            let index = self.exprs.cast(index, IntTy { signed: true, ..self.machine.size_type() });
            let is_negative = self.exprs.outside(index, 0, i128::MAX);
            self.guard_if_possible(
                Fault::OutOfBoundsWrite,
                is_negative,
                Operands::Value(index),
                range,
            );
        }
    }

    /// Guards `array + index` like a subscript, if the sum is dereferenced.
    pub(in crate::lower) fn check_array_sum(
        &mut self,
        array: &Val,
        length: Length,
        index: &Val,
        range: Range,
    ) {
        if let Some(of) = array.pointee()
            && self.checks.uses.contains_key(&self.span(range))
        {
            self.check_subscript(index, Some(length), of, range);
        }
    }

    /// Emits a guard that fails if `index * sizeof(of)` overflows, since a byte offset that wraps
    /// around may seem to be in bounds.
    pub(super) fn check_scaling(&mut self, index: &Val, of: &Type, range: Range) {
        let fault = self.checks.uses.get(&self.span(range)).unwrap_or(&Use::Address).fault();
        c_expand::arith::check_scaling(&mut self.emitter(range), index, of, fault);
    }
}
