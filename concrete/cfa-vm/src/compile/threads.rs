// SPDX-License-Identifier: Apache-2.0
//! Compiles what only programs with threads have: switch points and thread-local objects.

use cfa::threads::{AccessKind, Primitive, SharedAccess};
use cfa::{FuncId, ObjectId, Span};
use cfa_passes::{Executable, World};

use super::Compiler;
use crate::instruction::{Instruction, Register};

impl Compiler<'_> {
    /// The primitive that the machine performs in place of a call of `function`.
    pub(super) fn primitive(&self, function: FuncId) -> Option<Primitive> {
        let is_concrete = self.executable.world == World::Concrete;
        self.module.primitive(function).filter(|&it| is_concrete && it != Primitive::ThreadBody)
    }

    /// Whether threads may change in the current function. A model relies on running from one
    /// primitive to the next.
    fn has_switch_points(&self) -> bool {
        self.code.has_threads() && !self.current.is_model
    }

    /// Emits a switch point that precedes no access.
    pub(super) fn switch_point(&mut self) {
        if self.has_switch_points() {
            let (pointer, size) = (Register::ZERO, Register::ZERO);
            self.emit(Instruction::SwitchPoint { pointer, size, is_write: false });
        }
    }

    /// Emits the switch point before an `access`.
    pub(super) fn switch_point_before(&mut self, access: SharedAccess, span: Span) {
        if self.has_switch_points() {
            let (pointer, size) = (self.value(access.address), self.value(access.bytes));
            let is_write = access.kind != AccessKind::Read;
            self.span = span;
            self.emit(Instruction::SwitchPoint { pointer, size, is_write });
        }
    }

    /// Emits the switch point after a call, if the `callee` belongs to the library.
    pub(super) fn switch_point_after(&mut self, callee: FuncId) {
        let cfa::Function { name, body, .. } = &self.module.funcs[callee.index()];
        if self.module.is_model(callee) || body.is_none() && &**name != Executable::MEMBER_BOUNDS {
            self.switch_point();
        }
    }

    /// Emits code for the address of `object` in the current thread, if it is thread-local.
    pub(super) fn thread_local_address(&mut self, object: ObjectId) -> Option<Register> {
        let position = self.code.thread_locals.iter().position(|&own| own == object)? as u32;
        let result = self.temporary();
        self.emit(Instruction::ThreadLocal { result, position });
        Some(result)
    }
}
