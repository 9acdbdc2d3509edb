// SPDX-License-Identifier: Apache-2.0
//! Compiles what only programs with threads have: switch points and thread-local objects.

use cfa::threads::{AccessKind, Primitive, SharedAccess};
use cfa::{Check, Edge, FuncId, ObjectId, ObjectOp, Op, Operands, Span};
use cfa_passes::Executable;

use super::Compiler;
use crate::instruction::{Arguments, Instruction, Register};

impl Compiler<'_> {
    /// The primitive that the machine performs in place of a call of `function`.
    pub(super) fn primitive(&self, function: FuncId) -> Option<Primitive> {
        // Without threads, the primitives of the modelled world keep their bodies.
        let is_performed = self.code.has_threads() || !self.code.is_modelled();
        self.module.primitive(function).filter(|&it| is_performed && it != Primitive::ThreadBody)
    }

    /// Whether threads may change in the current function. A model relies on running from one
    /// primitive to the next.
    fn has_switch_points(&self) -> bool {
        self.code.has_threads() && !self.current.is_model
    }

    /// Emits the switch point that precedes `edge`, unless the edge has its own. Each loop passes one.
    /// In the modelled world, threads change before a call of the library or an indivisible
    /// operation and not after it, as in the replay.
    pub(super) fn switch_point_at(&mut self, edge: &Edge) {
        match (&edge.op, edge.op.as_object()) {
            (_, Some(ObjectOp::Check(Check::Guard { operands: Operands::Shared(_), .. }))) => {}
            (&Op::Call { callee, .. }, _)
                if self.code.is_modelled() && self.module.is_model(callee) =>
            {
                match self.primitive(callee) {
                    Some(Primitive::BeginAtomic | Primitive::BeginSection) => {
                        self.emit(Instruction::Primitive {
                            primitive: Primitive::Yield,
                            arguments: Arguments { first: 0, count: 0 },
                            result: Register::ZERO,
                        });
                    }
                    Some(_) => {}
                    None => self.switch_point(),
                }
            }
            _ if self.in_degrees[edge.src.index()] > 1 => self.switch_point(),
            _ => {}
        }
    }

    /// Emits a switch point that precedes no access.
    fn switch_point(&mut self) {
        if self.has_switch_points() {
            let (pointer, size) = (Register::ZERO, Register::ZERO);
            self.emit(Instruction::SwitchPoint { pointer, size, is_write: false });
        }
    }

    /// Emits the switch point before an `access`. In a model it only shows the access to the observers.
    pub(super) fn switch_point_before(&mut self, access: SharedAccess, span: Span) {
        if self.code.has_threads() {
            let (pointer, size) = (self.value(access.address), self.value(access.bytes));
            let is_write = access.kind != AccessKind::Read;
            self.span = span;
            self.emit(Instruction::SwitchPoint { pointer, size, is_write });
        }
    }

    /// Emits the switch point after a call, if the `callee` belongs to the library.
    pub(super) fn switch_point_after(&mut self, callee: FuncId) {
        let cfa::Function { name, body, .. } = &self.module.funcs[callee.index()];
        let is_librarys =
            self.module.is_model(callee) || body.is_none() && !Executable::keeps_bounds(name);
        if is_librarys && !self.code.is_modelled() {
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
