// SPDX-License-Identifier: Apache-2.0
//! The checks at calls of the library, whose requirements [`c_libc`] states.

use c_bounds::{Derivation, derivation, named_member};
use c_libc::names;
use cfa::{BinOp, Check, CmpOp, ExprId, Fault, Operands, plain_name};

use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::lower::call::Call;
use crate::lower::{Lower, Val};
use crate::types::Type;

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

    /// The number of bytes from `pointer` to the end of the member array that `arg` names, if any.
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
        // The library is also held to a member that is named directly and bounds no variable, such as one of a union.
        let is_array = |&member: &ExprRef| matches!(self.unit().type_of(member), Type::Array(..));
        let named = named_member(self.ast(), arg).or_else(|| self.member_taken_as_text(call, arg));
        let named = named.filter(is_array);
        let member = match (named, derivation(self.unit(), arg)) {
            (Some(member), _) | (None, Some(Derivation::Member(member, _))) => member,
            (None, _) => return self.room_of_held_pointer(arg, pointer, range),
        };
        let ty @ Type::Array(_, Some(length)) = self.unit().type_of(member) else { return None };
        // A short array before other members often only marks where they start.
        let is_marker = length < 2 && !self.unit().is_last_member(member);
        if is_marker || self.unit().is_flexible(member, length) {
            return None;
        }
        let size = self.size_of(&ty)?;
        if member == arg {
            return Some(size);
        }
        let size_type = self.machine.size_type();
        let offset = self.offset_in_member(member, pointer)?;
        let offset = self.exprs.cast(offset, size_type);
        let is_inside = self.exprs.cmp(CmpOp::Le, offset, size);
        let (rest, none) =
            (self.exprs.binary(BinOp::Sub, size, offset), self.exprs.constant(size_type, 0));
        let room = self.exprs.ite(is_inside, rest, none);
        Some(self.saved(room, range))
    }

    /// The member `s.m`, if `arg` is `&s.m`, possibly with a cast, and `call` takes it as text. Where a function takes
    /// plain memory, as `memset` does, that address customarily stands for the rest of the structure.
    fn member_taken_as_text(&self, call: &Call<'_, 'a>, arg: ExprRef) -> Option<ExprRef> {
        let mut address = arg;
        while let Expr::Cast(_, operand) = *self.ast().expr(address) {
            address = operand;
        }
        let Expr::Unary(Unary::AddrOf, member) = *self.ast().expr(address) else { return None };
        let (declared, position) =
            (self.declared_type(call)?, call.args.iter().position(|&it| it == arg)?);
        let is_text = match declared.params.get(position) {
            Some(Type::Pointer(character)) => matches!(**character, Type::Int(_)),
            Some(_) => false,
            None => declared.variadic,
        };
        (is_text && matches!(self.ast().expr(member), Expr::Member { .. })).then_some(member)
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
