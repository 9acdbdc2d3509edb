// SPDX-License-Identifier: Apache-2.0
//! The macros of GNU's `<obstack.h>`.
//!
//! They are lowered as they are. If the program [only allocates](c_libc::Obstacks) with them, it gets a new object in place
//! of each position in a chunk, and `obstack_free` gets a position back. Both stay open, since the objects do not show
//! the effects of a negative length, of a copy of the obstack, or of an allocator that uses its chunks.

use c_libc::{OBSTACK_OBJECT, OBSTACK_RELEASE, is_obstack, is_obstack_chunk};
use cfa::{BinOp, Fault, HavocOrigin, Operands};

use crate::ast::{Binary, Expr, ExprRef, Range, StmtRef, Unary};
use crate::types::Type;

use super::{Lower, Val};

const PADDING: &str = "the padding in an obstack";

impl Lower<'_> {
    /// Whether `at` is the start or the end of a chunk, cast to `void *`. `obstack_free` tests in this way whether a
    /// pointer lies in a chunk. That compares addresses, and is meant for pointers into other chunks too.
    pub(super) fn is_bound_of_chunk(&self, at: ExprRef) -> bool {
        let Expr::Cast(_, bound) = *self.ast().expr(at) else { return false };
        let unit = self.unit();
        let holder = match *self.ast().expr(bound) {
            Expr::Member { object, arrow: true, .. } => unit.type_of(object),
            _ => unit.type_of(bound),
        };
        (is_obstack(unit, &holder) || is_obstack_chunk(unit, &holder))
            && matches!(unit.type_of(at), Type::Pointer(to) if *to == Type::Void)
    }

    /// Lowers `base + ((pointer - base + mask) & ~mask)` for the mask of an obstack; `None` for other expressions. A proof
    /// adds any padding up to the mask. The bits of the address would be unmodelled, and the result might have no object.
    pub(super) fn aligned_in_obstack(&mut self, at: ExprRef) -> Option<Val> {
        let (ast, unit) = (self.ast(), self.unit());
        let operands = |at, op| match *ast.expr(at) {
            Expr::Binary(own, left, right) if own == op => Some((left, right)),
            _ => None,
        };
        let (sum, complement) = operands(operands(at, Binary::Add)?.1, Binary::BitAnd)?;
        let (distance, mask) = operands(sum, Binary::Add)?;
        let (pointer, _) = operands(distance, Binary::Sub)?;
        let is_mask = |at| {
            matches!(*ast.expr(at), Expr::Member { object, field: "alignment_mask", .. }
                if is_obstack(unit, &unit.type_of(object)))
        };
        let is_aligned = is_mask(mask)
            && matches!(*ast.expr(complement), Expr::Unary(Unary::BitNot, it) if is_mask(it));
        if !is_aligned || self.execution.is_some() || self.checks.has(Fault::MisalignedAccess) {
            return None;
        }
        let (range, word) = (self.expr_range(at), Type::Int(self.machine.size_type()));
        let (pointer, mask) = (self.value(pointer), self.value(mask));
        let any = self.havoc(HavocOrigin::Unmodelled { what: PADDING.into() }, &word, range);
        let padding = self.arithmetic(Binary::BitAnd, any, mask, range);
        Some(self.arithmetic(Binary::Add, pointer, padding, range))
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
