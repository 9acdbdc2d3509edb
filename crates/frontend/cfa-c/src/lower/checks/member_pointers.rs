// SPDX-License-Identifier: Apache-2.0
//! Records in [`cfa::MemberPointers`] where the [bounds of member arrays](super::member_bounds) go, and where they are
//! checked.

use c_bounds::{Derivation, Reach, without_casts};
use cfa::{BoundsSource, ExprId, Fault, MemberPointer, Receiver, Span};
use rustc_hash::FxHashMap;

use crate::ast::{ExprRef, Range};
use crate::lower::Lower;

/// What the lowering remembers for the table.
#[derive(Default)]
pub(super) struct Notes {
    /// The elements that a guard keeps within a member array for a write, by the starts of their expressions. Each has its
    /// address, and what that is derived from.
    pub(super) guarded_writes: FxHashMap<(usize, u32), (ExprId, Derivation)>,
    /// The argument with each value in each call of the library; `None` if there are several.
    arguments: FxHashMap<(Span, ExprId), Option<ExprRef>>,
}

impl Lower<'_> {
    /// Notes that the operation at `range` gives `pointer`, which has this `derivation`, to a `receiver`.
    pub(super) fn note_member_pointer(
        &mut self,
        receiver: Receiver,
        (pointer, derivation): (ExprId, Option<Derivation>),
        range: Range,
    ) {
        let members = &self.checks.members;
        let source = match derivation {
            _ if self.execution.is_some() || !self.is_evaluated() => return,
            Some(Derivation::Held(at)) if members.flows.class_of(self.file, at).is_none() => {
                BoundsSource::Variable
            }
            Some(Derivation::Member(member, size))
                if self.derivations().reach_of_pointers(member) != Reach::Doubtful
                    && let Some(&[start, copy]) = members.starts.get(&(self.file, member)) =>
            {
                // As in the guard, a pointer from a call such as `strchr` is measured against the saved start.
                let is_evident = self.exprs.evident_distance(pointer, start).is_some();
                BoundsSource::Array { start: if is_evident { start } else { copy }, size }
            }
            _ => return,
        };
        let span = self.span(range);
        self.memory.member_pointers.add(span, MemberPointer { pointer, source, receiver });
    }

    /// Notes that the increment at `range` moves the pointer at `lvalue` to `new`.
    pub(in crate::lower) fn note_moved_pointer(
        &mut self,
        lvalue: ExprRef,
        new: ExprId,
        range: Range,
    ) {
        let is_bounded = |id| self.checks.members.flows.is_bounded(self.file, id);
        if self.unit().resolve(lvalue).is_some_and(is_bounded)
            && let Some((var, _)) = self.target(lvalue)
        {
            self.note_member_pointer(
                Receiver::Variable(var),
                (new, Some(Derivation::Held(lvalue))),
                range,
            );
        }
    }

    /// Notes that the assignment at `range` writes to `address`, if its lvalue `left` has just got a guard for its member array.
    pub(in crate::lower) fn note_guarded_write(
        &mut self,
        left: ExprRef,
        address: ExprId,
        range: Range,
    ) {
        let start = (self.file, self.expr_range(left).0);
        let guarded = self.checks.members.notes.guarded_writes.remove(&start);
        let guarded = guarded.filter(|it| self.exprs.evident_distance(address, it.0).is_some());
        self.note_member_pointer(Receiver::Write, (address, guarded.map(|it| it.1)), range);
    }

    /// Notes that `pointer` is the value of `arg` in the call of the library at `range`. If it is that of another argument
    /// too, the table cannot tell their writes apart.
    pub(super) fn note_argument(&mut self, arg: ExprRef, pointer: ExprId, range: Range) {
        let span = self.span(range);
        let known = self.checks.members.notes.arguments.entry((span, pointer)).or_insert(Some(arg));
        if *known != Some(arg) {
            *known = None;
            self.memory.member_pointers.remove(span, pointer);
        }
    }

    /// See [`c_libc::Caller::note_checked_destination`].
    pub(in crate::lower) fn note_checked_destination(
        &mut self,
        arg: ExprRef,
        pointer: ExprId,
        range: Range,
    ) {
        let known = self.checks.members.notes.arguments.get(&(self.span(range), pointer));
        if known != Some(&Some(arg)) || !self.is_checked(Fault::OutOfBoundsWrite) {
            return;
        }
        let derivation = match self.derivations().of(without_casts(self.ast(), arg)) {
            member @ Some(Derivation::Member(..)) => member,
            _ => self.certain_derivation(arg),
        };
        self.note_member_pointer(Receiver::Write, (pointer, derivation), range);
    }
}
