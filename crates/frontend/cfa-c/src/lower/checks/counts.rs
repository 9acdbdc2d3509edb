// SPDX-License-Identifier: Apache-2.0
//! Members whose length another member holds: `counted_by` and `sized_by`.
//!
//! As with `-fsanitize=bounds`, a subscript is compared with the value that the count has once the
//! subscript is evaluated. A negative count stands for 0.

use c_syntax::Promise;
use cfa::{BinOp, Fault};

use super::Use;
use crate::ast::{ExprRef, Range};
use crate::lower::lvalue::{Lvalue, Place};
use crate::lower::{Lower, Val};
use crate::types::Type;

/// The member that a `counted_by` attribute names as the length of an array or pointer member.
pub(in crate::lower) struct Counter {
    /// The expression that selects the counted member.
    member: ExprRef,
    lvalue: Lvalue,
    is_in_bytes: bool,
}

impl Lower<'_> {
    /// If the expression `member` selects a member of `record` with a `counted_by` attribute,
    /// remembers the counter for the check of a following subscript.
    pub(in crate::lower) fn note_counter(&mut self, member: ExprRef, record: &Lvalue) {
        self.checks.counter = None;
        let Some(declaration) = self.unit().member_declaration(member) else { return };
        for promise in self.ast().promises(declaration) {
            match promise {
                Promise::Count(count) => {
                    // Only subscripts are checked, but the compiler may bound any access by the count.
                    self.trust(["counted_by"], self.expr_range(member));
                    let (lvalue, is_in_bytes) =
                        (self.member_of(record, &count.member), count.is_in_bytes);
                    self.checks.counter =
                        lvalue.map(|lvalue| Counter { member, lvalue, is_in_bytes });
                }
                &Promise::Other(name) => self.trust([name], self.expr_range(member)),
                _ => {}
            }
        }
    }

    /// The counter against which subscripts of the expression just evaluated are checked, if any.
    pub(in crate::lower) fn counter_of(&mut self, array: ExprRef) -> Option<Counter> {
        let mut counter = self.checks.counter.take().filter(|counter| counter.member == array)?;
        let range = self.expr_range(array);
        // A read of the count, which the program does not make, could be taken for a data race.
        if !self.is_checked(Fault::OutOfBoundsPointer) || self.has_threads() {
            return None;
        }
        // The subscript may change the pointer to the structure.
        if let Place::Memory(address) = &mut counter.lvalue.place
            && !self.exprs.is_constant(*address)
        {
            *address = self.saved_as(*address, &Type::Pointer(Type::Void.into()), range);
        }
        Some(counter)
    }

    /// Emits a guard that fails unless `index` is within the current value of a `counted_by`
    /// counter. `element` is the array's element type.
    pub(in crate::lower) fn check_count(
        &mut self,
        counter: Counter,
        index: &Val,
        element: &Type,
        range: Range,
    ) {
        let (count, size) = (self.rvalue(counter.lvalue, range), self.size_of(element));
        let size = size.filter(|&size| self.exprs.as_truth(size) == Some(true));
        let (Val::Int(count, _), &Val::Int(index, _), Some(size)) = (count, index, size) else {
            return;
        };
        let (word, is_negative) =
            (self.machine.size_type(), self.exprs.outside(count, 0, i128::MAX));
        let (zero, count) = (self.exprs.constant(word, 0), self.exprs.cast(count, word));
        let mut length = self.exprs.ite(is_negative, zero, count);
        if counter.is_in_bytes {
            length = self.exprs.binary(BinOp::Div, length, size);
        }
        let fault = self.checks.uses.get(&self.span(range)).unwrap_or(&Use::Read).fault();
        c_expand::arith::check_index(&mut self.emitter(range), index, length, fault);
    }

    /// `__builtin_counted_by_ref(member)`: the address of the counter, or null if there is none.
    pub(in crate::lower) fn counter_address(&mut self, member: ExprRef, range: Range) -> Val {
        if self.unit().count_of(member).is_none() {
            return self.constant(0, Type::Pointer(Type::Void.into()));
        }
        self.lvalue(member);
        match self.checks.counter.take().map(|counter| counter.lvalue) {
            Some(Lvalue { place: Place::Memory(address), ty, bits: None, .. }) => {
                Val::Int(address, Type::Pointer(ty.into()))
            }
            _ => self.unsupported_value("the address of this count", range),
        }
    }
}
