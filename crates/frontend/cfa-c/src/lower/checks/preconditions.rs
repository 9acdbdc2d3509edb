// SPDX-License-Identifier: Apache-2.0
//! The checks at calls of the library, whose requirements [`c_libc`] states.

use c_bounds::{Derivation, Reach, without_casts};
use c_libc::names;
use cfa::{BinOp, Check, CmpOp, ExprId, Fault, Operands, plain_name};

use crate::ast::{ExprRef, Range};
use crate::lower::call::Call;
use crate::lower::{Lower, Val};

impl<'a> Lower<'a> {
    /// Whether the requirements of a model imply that all its accesses are valid.
    pub(in crate::lower) fn covers_accesses(&self, model: &str) -> bool {
        c_libc::covers_accesses(model, self.checks.has(Fault::OverlappingCopy))
    }

    /// Whether the preconditions of a function need the address of a string literal argument.
    pub(in crate::lower) fn needs_literal(&self, name: &str, position: usize) -> bool {
        (self.checks.has_memory() || self.checks.has(Fault::UninitializedRead))
            && c_libc::reads_argument(name, position)
    }

    /// Whether a call of the library has its preconditions checked here.
    pub(in crate::lower) fn checks_call(&self, name: &str) -> bool {
        self.is_evaluated() && (self.file < self.library || self.covers_accesses(plain_name(name)))
    }

    /// Checks a call of the library. A [`Val::Void`] stands for a string literal.
    pub(in crate::lower) fn check_preconditions(&mut self, call: &Call<'_, 'a>, values: &[Val]) {
        let (mut out, call) = self.library_call(call);
        c_libc::check_preconditions(&mut out, &call, values);
    }

    pub(in crate::lower) fn check_for_library(&mut self, check: Check, range: Range) {
        match check {
            Check::Access { pointer, bytes, write } => {
                self.check_range(pointer, bytes, write, range)
            }
            Check::Disjoint { .. } if !self.checks.has(Fault::OverlappingCopy) => {}
            Check::Freeable(_) if !self.checks.has(Fault::InvalidFree) => {}
            Check::Initialised(value) => self.check_initialised(value, range),
            _ => self.check(check, range),
        }
    }

    /// The number of bytes from `pointer` to the end of the member array or row that `arg` names, if any.
    /// See [`c_libc::Caller::room_in_member`].
    pub(in crate::lower) fn room_in_member(
        &mut self,
        call: &Call<'_, 'a>,
        arg: ExprRef,
        pointer: ExprId,
    ) -> Option<ExprId> {
        let range = call.range;
        if !self.is_checked(Fault::OutOfBoundsPointer) {
            return None;
        }
        self.note_argument(arg, pointer, range);
        // The library is also held to an array that is cast to a pointer to a structure.
        let Some(Derivation::Member(array, size)) =
            self.derivations().of(without_casts(self.ast(), arg))
        else {
            return self.room_of_held_pointer(arg, pointer, range);
        };
        let is_doubtful = self.derivations().reach_of_pointers(array) == Reach::Doubtful;
        if is_doubtful && self.execution.is_some() {
            return None;
        }
        let size_type = self.machine.size_type();
        let mut room = self.exprs.constant(size_type, size.into());
        if array != arg {
            let offset = self.offset_in_member(array, pointer)?;
            let offset = self.exprs.cast(offset, size_type);
            let is_inside = self.exprs.cmp(CmpOp::Le, offset, room);
            let (rest, none) =
                (self.exprs.binary(BinOp::Sub, room, offset), self.exprs.constant(size_type, 0));
            room = self.exprs.ite(is_inside, rest, none);
        }
        let is_plain = self.exprs.as_const(room).is_some() && !is_doubtful;
        Some(if is_plain { room } else { self.saved_room(room, is_doubtful, range) })
    }

    /// Emits a guard that the argument of a `<ctype.h>` macro lies in -128..=255, the range of
    /// glibc's tables.
    pub(in crate::lower) fn check_character(&mut self, value: ExprId, range: Range) {
        if self.is_checked(Fault::Precondition) {
            let cond =
                self.exprs.outside(value, *names::CHARACTERS.start(), *names::CHARACTERS.end());
            self.guard_if_possible(Fault::Precondition, cond, Operands::Value(value), range);
        }
    }
}
