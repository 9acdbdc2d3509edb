// SPDX-License-Identifier: Apache-2.0
//! Records in [`cfa::MemberPointers`] where the [bounds of member arrays](super::member_bounds) go, and where they are
//! checked.

use c_bounds::{ClassId, Derivation, Reach, without_casts};
use c_expand::Place;
use cfa::{BoundsSource, ExprId, Fault, Holder, MemberPointer, Receiver, Span};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::{ExprRef, Range};
use crate::lower::Lower;

/// What the lowering remembers for the table.
#[derive(Default)]
pub(super) struct Notes {
    /// The elements that a guard keeps within a member array for a write, by the starts of their expressions. Each has its
    /// address, and what that is derived from.
    pub(super) guarded_writes: FxHashMap<(usize, u32), (ExprId, Derivation)>,
    /// The targets of plain assignments to classes. The value of such an assignment has the bounds of its right side still.
    targets: FxHashSet<(usize, ExprRef)>,
    /// The argument with each value in each call of the library; `None` if there are several.
    arguments: FxHashMap<(Span, ExprId), Option<ExprRef>>,
}

fn holder_of(class: Option<ClassId>) -> Holder {
    class.map_or(Holder::Variable, |class| Holder::Class(class.0 as u32))
}

impl Lower<'_> {
    /// Notes that the operation at `range` gives `pointer`, which has this `derivation`, to a `receiver`, which may belong to a `class`.
    pub(super) fn note_member_pointer(
        &mut self,
        (receiver, class): (Receiver, Option<ClassId>),
        (pointer, derivation): (ExprId, Option<Derivation>),
        range: Range,
    ) {
        let members = &self.checks.members;
        let source = match derivation {
            _ if self.execution.is_some() || !self.is_evaluated() => return,
            Some(Derivation::Held(at)) if !members.notes.targets.contains(&(self.file, at)) => {
                BoundsSource::Held(holder_of(members.flows.class_of(self.file, at)))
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
        let (span, holder) = (self.span(range), holder_of(class));
        self.memory.member_pointers.add(span, MemberPointer { pointer, source, receiver, holder });
    }

    /// Notes the assignment at `range` of `pointer`, the value of `source`, if a run records the bounds of its `receiver`.
    pub(in crate::lower) fn note_pointer_for_class(
        &mut self,
        receiver: Receiver,
        (pointer, source): (ExprId, ExprRef),
        range: Range,
    ) {
        let flows = &self.checks.members.flows;
        if let Some(store) =
            flows.store_of(self.file, source).filter(|it| flows.is_closed(it.class))
        {
            let derivation = self.derivations().converted(source, &store.ty);
            self.note_member_pointer((receiver, Some(store.class)), (pointer, derivation), range);
        }
    }

    /// Notes that the increment at `range` moves the pointer at `lvalue` to `new`.
    pub(in crate::lower) fn note_moved_pointer(
        &mut self,
        lvalue: ExprRef,
        new: ExprId,
        range: Range,
    ) {
        let flows = &self.checks.members.flows;
        let class = flows.class_of(self.file, lvalue);
        let keeps_bounds = match class {
            Some(class) => flows.is_closed(class) && flows.keeps_bounds(self.file, lvalue),
            None => self.unit().resolve(lvalue).is_some_and(|id| flows.is_bounded(self.file, id)),
        };
        if keeps_bounds {
            let receiver = self
                .target(lvalue)
                .map_or(Receiver::Memory(range.0), |(var, _)| Receiver::Variable(var));
            self.note_member_pointer(
                (receiver, class),
                (new, Some(Derivation::Held(lvalue))),
                range,
            );
        }
    }

    /// Notes the assignment at `range` to `place`, the lvalue `left`, which may just have got a guard for its member
    /// array. `copied` is the value of `right`, unless the assignment is a compound one.
    pub(in crate::lower) fn note_assigned_bounds(
        &mut self,
        place: &Place,
        [left, right]: [ExprRef; 2],
        copied: Option<ExprId>,
        range: Range,
    ) {
        let receiver = match place {
            &Place::Memory(address) => {
                let start = (self.file, self.expr_range(left).0);
                let guarded = self.checks.members.notes.guarded_writes.remove(&start);
                let guarded =
                    guarded.filter(|it| self.exprs.evident_distance(address, it.0).is_some());
                self.note_member_pointer(
                    (Receiver::Write, None),
                    (address, guarded.map(|it| it.1)),
                    range,
                );
                Some(Receiver::Memory(range.0))
            }
            Place::Vars(slots, offset) => slots
                .iter()
                .find(|slot| slot.offset == *offset)
                .map(|slot| Receiver::Variable(slot.var)),
            Place::Unmodelled(_) => None,
        };
        if let (Some(receiver), Some(pointer)) = (receiver, copied) {
            self.note_pointer_for_class(receiver, (pointer, right), range);
            if let Some(Derivation::Held(at)) = self.derivations().of(left) {
                self.checks.members.notes.targets.insert((self.file, at));
            }
        }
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
        self.note_member_pointer((Receiver::Write, None), (pointer, derivation), range);
    }
}
