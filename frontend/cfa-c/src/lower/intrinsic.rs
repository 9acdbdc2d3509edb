// SPDX-License-Identifier: Apache-2.0
//! The intrinsics of the library models that need the state of the lowering. All are listed in
//! `frontend/c-libc/src/intrinsics.rs`.

use c_libc::literal_format;
use c_libc::names::nondet_type;
use cfa::ir::{AllocKind, HavocOrigin, Op};
use cfa::{Scope, VarId};

use crate::ast::{ExprRef, Range};
use crate::types::Type;

use super::call::Call;
use super::globals::STREAM_SIZE;
use super::lvalue::Place;
use super::{Init, Lower, Rank, Val};

impl<'a> Lower<'a> {
    /// Lowers a call of an intrinsic; `None` for other functions and outside the library.
    pub(super) fn intrinsic(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        if self.file < self.library {
            return None;
        }
        let (mut out, description) = self.library_call(call);
        if let Some(value) = c_libc::intrinsic(&mut out, &description) {
            return Some(value);
        }
        if let Some(suffix) = name.strip_prefix("__unmodelled_") {
            let caller = self.cx.name.clone();
            return Some(match c_libc::called_name(&caller) {
                "qsort" | "bsearch" if suffix == "bool" => self.choice_of_sorting(range),
                "__accepts_binary_prefix" => self.unmodelled("strtol", &Type::Bool, range),
                function => self.unmodelled(function, &nondet_type(suffix, self.machine)?, range),
            });
        }
        let text =
            args.first().and_then(|arg| String::from_utf8(literal_format(self.ast(), *arg)?).ok());
        match name {
            "__set_global" | "__clobber_global" => {
                let value = args.get(1).map(|value| self.value(*value));
                self.write_global(&text?, value, range);
            }
            // The values of the modes are those of x86.
            "__rounding_mode" | "__set_rounding_mode"
                if self.machine.architecture != cfa::Architecture::X86 =>
            {
                return Some(self.unsupported_value("rounding mode on this processor", range));
            }
            "__rounding_mode" => {
                let var = self.rounding_variable(range);
                return Some(self.read(var, &Type::Int(cfa::IntTy::INT)));
            }
            "__set_rounding_mode" => {
                let (var, mode) = (self.rounding_variable(range), self.value(args[0]));
                let value = self.convert_int(mode, &Type::Int(cfa::IntTy::INT), range);
                self.emit(Op::Assign { var, value }, range);
            }
            "__has_label" => {
                let (function, wanted) = (text?, literal_format(self.ast(), args[1])?);
                let labels =
                    (0..self.library).filter_map(|file| self.symbols.label(file, &function));
                let is_selected = labels.map(str::as_bytes).any(|label| label == wanted);
                return Some(self.constant(is_selected.into(), Type::int(self.machine)));
            }
            "__locale_effect" => return Some(self.locale_effect(args[0], range)),
            "__has_checks" => {
                return Some(self.constant(self.checks.has_any().into(), Type::int(self.machine)));
            }
            "__new_stream" => {
                let pointer = Type::Pointer(Type::Void.into());
                let var = self.typed_temporary(&pointer);
                let size = self.exprs.constant(self.machine.size_type(), STREAM_SIZE.into());
                self.alloc(var, size, AllocKind::Heap, range);
                self.memory.stream_allocator = Some(self.cx.func);
                if self.checks.has_leaks() {
                    self.register_stream(var, range);
                }
                return Some(self.read(var, &pointer));
            }
            _ => return None,
        }
        Some(Val::Void)
    }

    /// 0, or any `int` where `cond` holds and the locale may be another than "C". In a program that
    /// stays in "C", `cond` is not evaluated.
    fn locale_effect(&mut self, cond: ExprRef, range: Range) -> Val {
        let mut effect = self.exprs.constant(self.machine.int(), 0);
        if self.libc.changes_locale {
            let cond = self.value(cond);
            let cond = self.condition(cond, range);
            let origin = HavocOrigin::Unmodelled { what: "a locale other than \"C\"".into() };
            effect = c_expand::Emitter::havoc_if(&mut self.emitter(range), cond, effect, origin);
        }
        self.int_value(effect)
    }

    /// Links a new stream into a global list, as glibc does, so that it never leaks.
    fn register_stream(&mut self, stream: VarId, range: Range) {
        let ty = self.machine.size_type();
        let var = self.new_var("(streams)", ty, Scope::Global, false);
        self.vars[var.index()].role = cfa::Role::LeakRoot;
        let ops = vec![Op::Assign { var, value: self.exprs.constant(ty, 0) }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        let [previous, value] = [var, stream].map(|var| self.exprs.var(var, ty));
        self.store_at(&Place::Memory(value), previous, range);
        self.emit(Op::Assign { var, value }, range);
    }

    /// The result of a function that is over-approximated by any value of a scalar type.
    pub(super) fn unmodelled(&mut self, name: &str, ty: &Type, range: Range) -> Val {
        self.havoc(
            HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() },
            ty,
            range,
        )
    }

    /// Any value of a scalar type.
    pub(super) fn havoc(&mut self, origin: HavocOrigin, ty: &Type, range: Range) -> Val {
        let var = self.typed_temporary(ty);
        self.emit(Op::Havoc { var, origin }, range);
        if *ty == Type::Bool { self.truth_of(var, Type::Bool) } else { self.read(var, ty) }
    }
}
