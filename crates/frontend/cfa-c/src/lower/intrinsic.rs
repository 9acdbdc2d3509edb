// SPDX-License-Identifier: Apache-2.0
//! The intrinsics of the library models that need the state of the lowering. All are listed in
//! `crates/frontend/c-libc/src/intrinsics.rs`.

use cfa::ir::{AllocKind, HavocOrigin, Op};

use crate::ast::Range;
use crate::types::Type;

use super::call::Call;
use super::globals::STREAM_SIZE;
use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// Lowers a call of an intrinsic, a primitive that only the C models of the library may use.
    /// Returns `None` for other functions and in user code.
    pub(super) fn intrinsic(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        if self.file < self.library {
            return None;
        }
        let (mut out, description) = self.library_call(call);
        if let Some(value) = c_libc::intrinsic(&mut out, &description) {
            return Some(value);
        }
        match name {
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
            "__has_checks" => {
                return Some(self.constant(self.checks.has_any().into(), Type::int(self.machine)));
            }
            "__new_stream" => {
                let pointer = Type::Pointer(Type::Void.into());
                let var = self.typed_temporary(&pointer);
                let size = self.exprs.constant(self.machine.size_type(), STREAM_SIZE.into());
                self.alloc(var, size, AllocKind::Heap, range);
                self.memory.stream_allocator = Some(self.cx.func);
                return Some(self.read(var, &pointer));
            }
            _ => return None,
        }
        Some(Val::Void)
    }

    /// An unmodelled value of the scalar type `ty` that stands for the result of the function
    /// `name`.
    pub(super) fn unmodelled(&mut self, name: &str, ty: &Type, range: Range) -> Val {
        self.havoc(
            HavocOrigin::Unmodelled { what: format!("result of '{name}'").into() },
            ty,
            range,
        )
    }

    /// Emits a havoc with the given `origin`, and returns the arbitrary value of the scalar type
    /// `ty`.
    pub(super) fn havoc(&mut self, origin: HavocOrigin, ty: &Type, range: Range) -> Val {
        let var = self.typed_temporary(ty);
        self.emit(Op::Havoc { var, origin }, range);
        if *ty == Type::Bool { self.truth_of(var, Type::Bool) } else { self.read(var, ty) }
    }
}
