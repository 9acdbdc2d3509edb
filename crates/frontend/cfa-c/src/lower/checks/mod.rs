// SPDX-License-Identifier: Apache-2.0
//! Emission of run-time checks. Those that need only values become conditions here; a pass expands
//! those that concern objects.

mod arithmetic;
mod byte_copies;
mod counts;
mod lifetimes;
mod member_bounds;
mod member_pointers;
mod pointers;
mod preconditions;
mod queries;
mod sequence_points;
mod stack;
mod stored_bounds;
mod subscripts;

use c_expand::Assumption;
use cfa::{Check, ExprId, Fault, Faults, IntTy, Operands, Roots, Scope, Span, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

pub(super) use self::subscripts::Use;
use super::{Binding, Lower, Val};
use crate::ast::{Ast, Expr, ExprRef, Range, Unary};
use crate::types::Type;

/// What the lowering records for checks.
#[derive(Default)]
pub(super) struct Checks {
    /// The faults that are checked anywhere. `selected` has the faults that are checked without a
    /// pragma.
    faults: Faults,
    selected: Faults,
    /// Whether each lvalue, identified by its span, is read, is written or only has its address
    /// taken. A missing subscript counts as read.
    uses: FxHashMap<Span, Use>,
    /// The source range and the length of the array expression that most recently decayed to a
    /// pointer.
    decayed: Option<(Range, ExprId)>,
    /// The counter of the member that was last selected.
    counter: Option<counts::Counter>,
    members: member_bounds::MemberBounds,
    sequence_points: sequence_points::SequencePoints,
    /// The statement that was last begun.
    pub(super) statement: Range,
    /// The source offset of the last label or call of `setjmp`.
    pub(super) last_label: u32,
    /// The expressions whose values are discarded or only copied.
    unread: FxHashSet<Span>,
    /// The variables to which an uninitialised byte may have been copied without a check.
    byte_copies: FxHashSet<VarId>,
    /// By file, the identifiers that are assigned to a character. Filled on demand.
    assigned_to_bytes: FxHashMap<usize, Vec<ExprRef>>,
}

impl Checks {
    pub(super) fn new(selected: &Faults, asts: &[Ast<'_>]) -> Self {
        let enabled = asts.iter().flat_map(|ast| ast.check_pragmas.enabled());
        let faults = enabled.chain(selected.iter().copied()).collect();
        Self { faults, selected: selected.clone(), ..Self::default() }
    }

    pub(super) fn has(&self, fault: Fault) -> bool {
        self.faults.contains(&fault)
    }

    pub(super) fn has_any(&self) -> bool {
        !self.faults.is_empty()
    }

    /// Whether accesses are checked.
    pub(super) fn has_memory(&self) -> bool {
        self.has(Fault::OutOfBoundsRead)
    }

    pub(super) fn has_leaks(&self) -> bool {
        self.has(Fault::MemoryLeak) || self.has(Fault::UnfreedMemory)
    }
}

impl Lower<'_> {
    /// Whether the current code is executed at run time.
    pub(super) fn is_evaluated(&self) -> bool {
        self.unevaluated_at.is_none() && !self.before_start && !self.at_file_scope()
    }

    /// Whether the current operation is the user's and is checked for a fault.
    pub(super) fn is_checked(&self, fault: Fault) -> bool {
        self.checks.has(fault) && self.file < self.library && self.is_evaluated()
    }

    pub(super) fn ghost(&mut self, name: &str, ty: IntTy, scope: Scope) -> VarId {
        let var = self.new_var(name, ty, scope, true);
        self.vars[var.index()].ghost = true;
        var
    }

    pub(super) fn check(&mut self, check: Check, range: Range) {
        let is_on = match check {
            Check::Guard { fault, .. } => self.is_on(fault, range),
            Check::InBounds(_) => self.is_on(Fault::PointerLeavesObject, range),
            _ => true,
        };
        if is_on && self.is_evaluated() {
            self.emit(check.into(), range);
        }
    }

    /// Whether `fault` is checked at `range`: a pragma there overrides the options. If a pragma
    /// disables a selected check, that is recorded as an assumption.
    fn is_on(&mut self, fault: Fault, range: Range) -> bool {
        let is_selected = self.checks.selected.contains(&fault);
        let setting = self.ast().check_pragmas.setting(fault, range.0);
        if is_selected && setting == Some(false) {
            self.rely_on(Assumption::DisabledCheck(fault), range);
        }
        setting.unwrap_or(is_selected)
    }

    /// Emits a guard after whose failure the execution goes on, unless `cond` is constantly false.
    pub(super) fn survivable_guard(&mut self, fault: Fault, cond: ExprId, range: Range) {
        if self.checks.has(fault) && self.exprs.as_const(cond) != Some(0) {
            let (span, operands) = (self.span(range), Operands::None);
            self.check(Check::Guard { fault, span, cond, operands, is_fatal: false }, range);
        }
    }

    /// Emits a guard for a fault that occurs if `cond` is non-zero.
    pub(super) fn guard(&mut self, fault: Fault, cond: ExprId, operands: Operands, range: Range) {
        if self.checks.has(fault) {
            let cond = match operands {
                Operands::Room { room, .. } => self.excess_of_room(cond, room, range),
                _ => cond,
            };
            let (span, is_fatal) = (self.span(range), fault.is_fatal());
            self.check(Check::Guard { fault, span, cond, operands, is_fatal }, range);
        }
    }

    /// Checks that `bytes` bytes at `address` may be read or written, without accessing them.
    pub(super) fn check_range(
        &mut self,
        address: ExprId,
        bytes: ExprId,
        write: bool,
        range: Range,
    ) {
        if self.checks.has_memory() {
            self.check(Check::Access { pointer: address, bytes, write }, range);
        }
    }

    /// Marks the end of the process, where leaks are checked.
    pub(super) fn check_exit(&mut self, roots: Roots, range: Range) {
        if self.checks.has_leaks() {
            self.check(Check::NoLeaks(roots), range);
        }
    }

    /// Exempts the expression `at` from the check for uninitialised reads, because its value is
    /// discarded or only copied.
    pub(super) fn mark_unread(&mut self, at: ExprRef) {
        if self.checks.has(Fault::UninitializedRead) {
            self.checks.unread.insert(self.span(self.expr_range(at)));
        }
    }

    /// Emits the checks that a value just read is initialised and, for `_Bool`, is 0 or 1.
    /// Initialisation is checked for lvalues and call results in user code, and for the characters
    /// that string models inspect.
    pub(super) fn check_read(&mut self, at: ExprRef, value: &Val) {
        use Expr::{Call, Ident, Index, Member};
        let inspects_string = self.file >= self.library
            && c_spec::Fact::ModelInspectsString.holds_for(&self.cx.name)
            && matches!(self.ast().expr(at), Index(..) | Expr::Unary(..));
        if (self.is_checked(Fault::UninitializedRead) || inspects_string)
            && matches!(
                value,
                Val::Int(..) | Val::Aggregate(_, Type::Int128 { .. } | Type::Float(..))
            )
            && let Ident(_) | Index(..) | Member { .. } | Call(..) | Expr::Unary(Unary::Deref, _) =
                self.ast().expr(at)
            && !self.is_unread(self.expr_range(at))
        {
            let range = self.expr_range(at);
            for word in self.words(value.clone(), range) {
                self.check_initialised(word, range);
            }
        }
        self.check_boolean(at, value);
    }

    /// Checks that the value of an lvalue of type `_Bool` is 0 or 1 (C17 6.2.6.1p5).
    fn check_boolean(&mut self, at: ExprRef, value: &Val) {
        let (&Val::Int(byte, Type::Bool), true) = (value, self.is_checked(Fault::InvalidBool))
        else {
            return;
        };
        let has_bytes = match self.ast().expr(at) {
            // A variable without an address gets its values only by assignment.
            Expr::Ident(_) => matches!(self.binding(at), Some(Binding::Place(..))),
            other => matches!(
                other,
                Expr::Index(..) | Expr::Member { .. } | Expr::Unary(Unary::Deref, _)
            ),
        };
        if has_bytes {
            let is_invalid = self.exprs.outside(byte, 0, 1);
            self.guard_if_possible(
                Fault::InvalidBool,
                is_invalid,
                Operands::Value(byte),
                self.expr_range(at),
            );
        }
    }

    /// Checks the condition of `__builtin_assume` or of the attribute `assume`. The program does not
    /// evaluate it, but has undefined behaviour if it is false.
    pub(super) fn check_assumption(&mut self, condition: ExprRef, range: Range) {
        if !self.is_checked(Fault::UnreachableReached) {
            return;
        }
        if self.has_effects(|lower| drop(lower.value(condition))) {
            return self
                .unsupported("an assumption for the compiler with a call or a side effect", range);
        }
        let value = self.value(condition);
        let holds = self.condition(value, range);
        let fails = self.exprs.not(holds);
        self.guard(Fault::UnreachableReached, fails, Operands::None, range);
    }

    /// Checks that all bits of a value are initialised.
    pub(super) fn check_initialised(&mut self, value: ExprId, range: Range) {
        if self.checks.has(Fault::UninitializedRead) && !self.exprs.is_constant(value) {
            self.check(Check::Initialised(value), range);
        }
    }
}
