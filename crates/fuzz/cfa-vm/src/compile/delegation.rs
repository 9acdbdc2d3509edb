// SPDX-License-Identifier: Apache-2.0
//! Compiles the operations that the machine [leaves to its world](Code::DELEGATED), such as the choice
//! of a nondeterministic value.

use cfa::{AllocKind, Check, Edge, HavocOrigin, ObjectOp, Op, VarId};
use cfa_passes::World;

use super::Compiler;
use crate::code::Code;
use crate::instruction::{Arguments, Instruction, Register, Width};

impl Compiler<'_> {
    /// Emits the operation of an edge if the world has a part in it. Returns whether it has.
    pub(super) fn delegate(&mut self, edge: &Edge) -> bool {
        let world = self.executable.world;
        let chooses_contents = world == World::Modelled { chooses_uninitialised: true };
        match (&edge.op, edge.op.as_object()) {
            (&Op::Havoc { var, origin: HavocOrigin::Nondet { .. } }, _) => {
                self.call_world(edge, &[], Some(var));
            }
            _ if world == World::Concrete => return false,
            (Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. }, _) => {
                return false;
            }
            (&Op::Alloc { var, kind: AllocKind::Stack | AllocKind::VariableLength, .. }, _) => {
                if !chooses_contents || self.is_global(var) {
                    return false;
                }
                self.try_operation(edge).expect("the machine allocates on the stack");
                let address = self.variable(var);
                self.call_world(edge, &[address], None);
            }
            (_, Some(&ObjectOp::StorageLive(object))) if !self.is_local(object) => {
                let address = self.constant_register(self.code.addresses[object.index()]);
                self.call_world(edge, &[address], None);
            }
            (_, Some(&ObjectOp::StorageLive(object))) if chooses_contents => {
                let address = self.local_address(object);
                self.call_world(edge, &[address], None);
            }
            (Op::Havoc { .. } | Op::Alloc { .. } | Op::Free { .. }, _)
            | (_, Some(ObjectOp::Query { .. } | ObjectOp::Close(_)))
            | (_, Some(ObjectOp::Check(Check::Disjoint { .. }))) => {
                let operands = edge.op.operands().into_iter().map(|operand| self.value(operand));
                let operands = Vec::from_iter(operands);
                self.call_world(edge, &operands, edge.op.written());
            }
            _ => return false,
        }
        true
    }

    fn constant_register(&mut self, value: u64) -> Register {
        let register = self.temporary();
        self.add_constant(register, Register::ZERO, value, Width::FULL);
        register
    }

    fn call_world(&mut self, edge: &Edge, operands: &[Register], written: Option<VarId>) {
        let index = self.constant_register(self.leaving.of(edge.src.index())[0].into());
        let (first, count) = (self.code.arguments.len() as u32, 1 + operands.len() as u32);
        self.code.arguments.push(index);
        self.code.arguments.extend(operands);
        let (function, counter) = (self.import(Code::DELEGATED), self.new_counters(1));
        let width = written.map_or(Width::FULL, |var| Width::of(self.module.vars[var.index()].ty));
        let emit = |this: &mut Self, result| {
            let arguments = Arguments { first, count };
            this.emit(Instruction::CallLibrary { function, arguments, result, width, counter });
        };
        match written {
            Some(var) => self.write(var, emit),
            None => emit(self, index),
        }
    }
}
