// SPDX-License-Identifier: Apache-2.0
//! The macros of GNU's `<obstack.h>`.
//!
//! They are lowered as they are. If the program [only allocates](c_libc::Obstacks) with them, it gets a new object in place
//! of each position in a chunk, and `obstack_free` gets a position back. Both stay open, since an object would outlive
//! a chunk that the program releases in another way.

use c_libc::{OBSTACK_OBJECT, OBSTACK_RELEASE, ObstackAllocation, is_obstack};
use cfa::{BinOp, Check, Fault, Operands};

use crate::ast::{Expr, ExprRef, Range, StmtRef};
use crate::types::Type;

use super::{Lower, Val};

impl Lower<'_> {
    /// Whether `at` is a member of `struct obstack` that is cast to `void *`. The macro `obstack_free` tests in this way
    /// whether a pointer lies in the current chunk. That compares addresses, and is meant for pointers into other chunks too.
    pub(super) fn is_bound_of_chunk(&self, at: ExprRef) -> bool {
        let unit = self.unit();
        if let Expr::Cast(_, member) = *self.ast().expr(at)
            && let Expr::Member { object, arrow: true, .. } = *self.ast().expr(member)
        {
            return is_obstack(unit, &unit.type_of(object))
                && matches!(unit.type_of(at), Type::Pointer(to) if *to == Type::Void);
        }
        false
    }

    /// Whether the objects of obstacks are told apart. The checks of leaks and of initialisation need the chunks themselves.
    fn separates_objects(&self) -> bool {
        self.execution.is_none()
            && self.is_evaluated()
            && !self.options.has_frames
            && self.checks.has(Fault::UncheckedCall)
            && !self.checks.has(Fault::UninitializedRead)
            && !self.checks.has_leaks()
    }

    /// Whether `check` at `range` concerns the bits of the address that an allocation aligns. No execution would show
    /// whether it can fail, and the allocation stays open anyway.
    pub(super) fn aligns_obstack(&self, check: Check, range: Range) -> bool {
        let is_within = |(&(file, _), it): (&(usize, ExprRef), &ObstackAllocation)| {
            file == self.file && (it.end.0..it.end.1).contains(&range.0)
        };
        matches!(check, Check::SameObject(_) | Check::Guard { fault: Fault::SignedOverflow, .. })
            && self.libc.obstacks.allocations.iter().any(is_within)
            && self.separates_objects()
    }

    /// The result of the statement expression `at`, which has yielded `value`.
    pub(super) fn object_of_obstack(&mut self, at: ExprRef, value: Val) -> Val {
        let allocation = self.libc.obstacks.allocations.get(&(self.file, at)).copied();
        let Some(allocation) = allocation.filter(|_| self.separates_objects()) else {
            return value;
        };
        let (range, word) = (self.expr_range(at), self.machine.size_type());
        let length = self.value(allocation.length);
        let length = self.convert_int(length, &Type::Int(word), range);
        let terminator = self.exprs.constant(word, allocation.is_terminated.into());
        let size = Val::Int(self.exprs.binary(BinOp::Add, length, terminator), Type::Int(word));
        let is_copy = self.constant(allocation.is_copy.into(), Type::int(self.machine));
        self.call_unchecked(OBSTACK_OBJECT, vec![value, size, is_copy], range)
    }

    /// If `stmt` declares the object of an `obstack_free`, replaces that by its position.
    pub(super) fn release_from_obstack(&mut self, stmt: StmtRef) {
        let object = self.libc.obstacks.releases.get(&(self.file, stmt)).copied();
        let Some((object, range)) = object.filter(|_| self.separates_objects()) else { return };
        let value = self.value(object);
        let position = self.call_unchecked(OBSTACK_RELEASE, vec![value], range);
        let (target, (position, _)) = (self.lvalue(object), self.integer(position, range));
        self.write(&target, position, range);
    }

    fn call_unchecked(&mut self, helper: &str, values: Vec<Val>, range: Range) -> Val {
        let always = self.exprs.truth_const(true);
        self.guard(Fault::UncheckedCall, always, Operands::None, range);
        self.call_if_linked(helper, values, range).expect("the helpers of obstacks are linked")
    }
}
