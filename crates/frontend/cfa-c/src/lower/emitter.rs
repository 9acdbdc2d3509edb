// SPDX-License-Identifier: Apache-2.0
//! The lowering as an [`Emitter`], for the crates that expand operators and library calls.

use c_expand::{Assumption, Emitter, Place, Val};
use c_sema::layout::Record;
use c_sema::types::Type;
use c_syntax::Annotation;
use c_syntax::ast::{Binary, Range};
use cfa::{
    ExprId, Exprs, Fault, HavocOrigin, IntTy, NodeId, Op, Operands, Options, Scope, Var, VarId,
};
use rustc_hash::FxHashMap;

use super::Lower;

/// The lowering state paired with the source range of one construct. Implements the traits through
/// which the helper crates emit code.
pub(super) struct Construct<'l, 'a, Syntax = ()> {
    pub(super) lower: &'l mut Lower<'a>,
    pub(super) range: Range,
    /// The construct itself, if an interface needs it.
    pub(super) syntax: Syntax,
}

impl<'a> Lower<'a> {
    pub(super) fn emitter(&mut self, range: Range) -> Construct<'_, 'a> {
        Construct { lower: self, range, syntax: () }
    }
}

/// Generates trait methods that forward to methods of [`Lower`], with the construct's source range
/// as an extra argument.
macro_rules! forward {
    ($(fn $name:ident($($arg:ident: $ty:ty),*) $(-> $ret:ty)? = $target:ident;)*) => {$(
        fn $name(&mut self, $($arg: $ty),*) $(-> $ret)? {
            self.lower.$target($($arg,)* self.range)
        }
    )*};
}
pub(super) use forward;

impl<Syntax> Emitter for Construct<'_, '_, Syntax> {
    forward! {
        fn emit(op: Op) = emit;
        fn branch(cond: ExprId, yes: NodeId, no: NodeId) = assume;
        fn flow_to(node: NodeId) = flow_to;
        fn unsupported(construct: String) -> Val = unsupported_value;
        fn guard(fault: Fault, cond: ExprId, operands: Operands) = guard_if_possible;
        fn rely_on(assumption: Assumption) = rely_on;
        fn arithmetic(op: Binary, left: Val, right: Val) -> Val = checked_arithmetic;
        fn convert(value: Val, to: &Type) -> Val = convert;
        fn condition(value: Val) -> ExprId = condition;
        fn promoted(value: Val) -> ExprId = promoted;
        fn words(value: Val) -> Vec<ExprId> = words;
        fn assigned_words(value: Val, to: &Type) -> Vec<ExprId> = assigned_words;
        fn emit_unchecked(op: Op) = emit_unchecked;
        fn set(var: VarId, value: ExprId) = store;
        fn bounded(value: ExprId) -> ExprId = bounded;
        fn join(one: (NodeId, ExprId), other: (NodeId, ExprId), of: &Type) -> ExprId = join;
        fn temporary_object(name: &str, ty: &Type) -> Place = temporary_object;
        fn list_guard(fault: Fault, cond: ExprId, operands: Operands) = guard;
        fn check_access(address: ExprId, bytes: ExprId, write: bool) = check_range;
        fn confine_to_symbol(pointer: ExprId) = confine_to_symbol;
        fn exposed(pointer: ExprId) -> ExprId = exposed;
        fn integer(value: Val) -> (ExprId, Type) = integer;
    }

    fn exprs(&mut self) -> &mut Exprs {
        &mut self.lower.exprs
    }

    fn variable(&mut self, var: VarId) -> &mut Var {
        &mut self.lower.vars[var.index()]
    }

    fn options(&self) -> &Options {
        self.lower.options
    }

    fn records(&self) -> &[Record] {
        self.lower.records
    }

    fn size_of(&mut self, ty: &Type) -> Option<ExprId> {
        self.lower.size_of(ty)
    }

    fn is_in_function(&self) -> bool {
        !self.lower.before_start && !self.lower.at_file_scope()
    }

    fn note_type(&mut self, value: &Val) {
        self.lower.memory.note_type(value);
    }

    fn constant_words(&mut self) -> &mut FxHashMap<ExprId, ExprId> {
        &mut self.lower.multiword.constants
    }

    fn named_temporary(&mut self, name: &str, ty: IntTy) -> VarId {
        let name = format!("{}::{name}", self.lower.cx.name);
        self.lower.new_var(&name, ty, Scope::Local(self.lower.cx.func), true)
    }

    fn arbitrary(&mut self, ty: &Type) -> Val {
        self.lower.arbitrary(ty)
    }

    fn value_of_words(&mut self, words: &[ExprId], ty: &Type) -> Val {
        c_expand::words::value_of_words(self, words, ty)
    }

    fn reinterpret(&mut self, value: Val, to: &Type) -> Option<Val> {
        c_expand::words::reinterpret(self, value, to)
    }

    fn current(&self) -> NodeId {
        self.lower.cur
    }

    fn is_static(&self) -> bool {
        self.lower.before_start
    }

    fn is_concrete(&self) -> bool {
        self.lower.execution.is_some()
    }

    fn folds_constants(&self) -> bool {
        // gcc ignores the pragma. Outside of its scope, only the default mode is defined.
        self.lower.options.dialect.compiler == cfa::Compiler::Gcc
            || !self.lower.ast().links.iter().any(|(_, link)| *link == Annotation::FenvAccess)
    }

    fn rounding_mode(&mut self) -> Option<ExprId> {
        let lower = &mut *self.lower;
        // The arithmetic of library models is exact.
        if lower.file >= lower.library || lower.before_start {
            return None;
        }
        lower.library_function("fesetround")?;
        let var = lower.rounding_variable(self.range);
        Some(lower.exprs.var(var, IntTy::INT))
    }

    fn temporary(&mut self, ty: &Type) -> VarId {
        self.lower.typed_temporary(ty)
    }

    fn fresh(&mut self) -> NodeId {
        self.lower.fresh()
    }

    fn resume(&mut self, node: NodeId) {
        self.lower.cur = node;
    }

    fn unmodelled(&mut self, what: &str, ty: &Type) -> Val {
        if ty.is_multiword() {
            return c_expand::words::unmodelled(self, what, ty);
        }
        self.lower.havoc(HavocOrigin::Unmodelled { what: what.into() }, ty, self.range)
    }

    fn is_checked(&self, fault: Fault) -> bool {
        self.lower.is_checked(fault)
    }
}
