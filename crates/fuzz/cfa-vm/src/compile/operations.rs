// SPDX-License-Identifier: Apache-2.0
//! Compiles the operations of edges other than branches.

use cfa::{
    Check, Edge, ExprId, ExprKind, Fault, Filling, FuncId, HavocOrigin, ObjectOp, Op, Operands,
    VarId, lvalue_span,
};
use cfa_passes::World;

use super::Compiler;
use crate::code::{Guard, LibraryFunction};
use crate::failure::FailureKind;
use crate::instruction::{Arguments, Instruction, Interval, Register, Width};
use crate::memory::STACK_PATTERN;
use crate::observer::Occasion;

impl Compiler<'_> {
    /// Emits the operation of an edge. Returns whether an execution may go on after it.
    pub(super) fn operation(&mut self, edge: &Edge) -> bool {
        if self.delegate(edge) {
            return true;
        }
        self.track_variant(edge);
        match self.try_operation(edge) {
            Ok(()) => true,
            Err(construct) => {
                self.unsupported(&construct);
                self.code.obstacles.push(edge.src);
                false
            }
        }
    }

    /// Emits the operation of `edge`. The error names a construct that cannot be executed.
    pub(super) fn try_operation(&mut self, edge: &Edge) -> Result<(), String> {
        match edge.op {
            Op::Skip | Op::Assume { .. } => {}
            Op::Assign { var, value } if self.is_global(var) => {
                let value = self.value(value);
                let global = self.global(var);
                self.emit(Instruction::StoreGlobal { global, value });
                self.forget_uses_of(var);
            }
            Op::Assign { var, value } => {
                self.write(var, |this, result| this.value_into(value, result))
            }
            Op::Havoc { ref origin, .. } if origin.unmodelled() == Some(cfa::termination::POLL) => {
                self.emit(Instruction::Inspect(Occasion::Poll));
            }
            Op::Havoc { var, ref origin } => {
                let width = Width::of(self.module.vars[var.index()].ty);
                let value = width.wrap(arbitrary_value(origin)?);
                self.write(var, |this, result| {
                    let is_padding = *origin == HavocOrigin::Padding;
                    this.emit(Instruction::Indeterminate { result, value, width, is_padding })
                });
            }
            Op::Load { var, addr, .. } => {
                self.write(var, |this, result| this.load(var, addr, result))
            }
            Op::Store { addr, value, .. } => self.store(addr, value),
            Op::Zero { addr, size, .. } => {
                let (to, size) = (self.value(addr), self.value(size));
                self.emit(Instruction::Fill { to, byte: Register::ZERO, size });
            }
            Op::Alloc { var, size, .. } => {
                let size = self.value(size);
                let edge_index = self.leaving.of(edge.src.index())[0] as usize;
                let align =
                    self.module.alignments.get(&edge_index).map_or(1, |&bytes| bytes as u32);
                self.write(var, |this, slot| {
                    this.emit(Instruction::Allocate { slot, size, align })
                });
            }
            Op::Call { callee, ref args, result } => self.call(callee, args, result),
            Op::Object(ref op) => self.object_operation(op)?,
            Op::Unsupported { ref construct } => return Err(construct.to_string()),
            Op::Free { .. } => return Err("a deallocation by a builtin".into()),
        }
        Ok(())
    }

    /// Emits an assignment to the local or global variable `var`. `compute` must emit code that
    /// puts the new value into the given register.
    pub(super) fn write(&mut self, var: VarId, compute: impl FnOnce(&mut Self, Register)) {
        if self.is_global(var) {
            let value = self.temporary();
            compute(self, value);
            let global = self.global(var);
            self.emit(Instruction::StoreGlobal { global, value });
        } else {
            let result = self.variable(var);
            compute(self, result);
        }
        self.forget_uses_of(var);
    }

    /// Emits an `instruction` that accesses `address`. The instruction gets the source span of the
    /// lvalue, like the checks of the access.
    pub(super) fn emit_access(&mut self, address: ExprId, instruction: Instruction) {
        let outer = self.span;
        self.span = lvalue_span(&self.executable.lvalues, outer, address);
        self.emit(instruction);
        self.span = outer;
    }

    fn load(&mut self, var: VarId, address: ExprId, result: Register) {
        let (ty, place) = (self.module.vars[var.index()].ty, self.place_of(address));
        let is_signed = ty.signed;
        let instruction = match ty.bits {
            8 => Instruction::Load8 { result, place, is_signed },
            16 => Instruction::Load16 { result, place, is_signed },
            32 => Instruction::Load32 { result, place, is_signed },
            _ => Instruction::Load64 { result, place },
        };
        self.emit_access(address, instruction);
    }

    fn store(&mut self, address: ExprId, mut stored: ExprId) {
        let exprs = &self.module.exprs;
        let bits = exprs.ty(stored).bits;
        // The store truncates.
        if let ExprKind::Cast(operand) = exprs.get(stored).kind {
            stored = operand;
        }
        let (place, value) = (self.place_of(address), self.value(stored));
        let instruction = match bits {
            8 => Instruction::Store8 { place, value },
            16 => Instruction::Store16 { place, value },
            32 => Instruction::Store32 { place, value },
            _ => Instruction::Store64 { place, value },
        };
        self.emit_access(address, instruction);
    }

    fn call(&mut self, function: FuncId, args: &[ExprId], result: Option<VarId>) {
        let registers = Vec::from_iter(args.iter().map(|&arg| self.value(arg)));
        let arguments =
            Arguments { first: self.code.arguments.len() as u32, count: args.len() as u32 };
        self.code.arguments.extend(registers);
        let width = result.map_or(Width::FULL, |var| Width::of(self.module.vars[var.index()].ty));
        let emit = |this: &mut Self, result| {
            if let Some(primitive) = this.primitive(function) {
                return this.emit(Instruction::Primitive { primitive, arguments, result });
            }
            let counter = this.new_counters(1);
            let instruction = if this.module.funcs[function.index()].body.is_some() {
                Instruction::Call { function, arguments, result, counter }
            } else {
                let function = this.import(&this.module.funcs[function.index()].name);
                Instruction::CallLibrary { function, arguments, result, width, counter }
            };
            this.emit(instruction);
        };
        match result {
            Some(var) => self.write(var, emit),
            None => {
                let discarded = self.temporary();
                emit(self, discarded);
            }
        }
        self.switch_point_after(function);
        // The callee may change global variables, and a long jump may come back to here.
        self.forget_values();
    }

    pub(super) fn import(&mut self, name: &str) -> LibraryFunction {
        let names = &mut self.code.imports;
        *self.imports.entry(name.into()).or_insert_with(|| {
            names.push(name.into());
            LibraryFunction::new(names.len() - 1)
        })
    }

    fn object_operation(&mut self, op: &ObjectOp) -> Result<(), String> {
        match *op {
            ObjectOp::Check(check) => self.check(check),
            ObjectOp::Copy { to, from, size, .. } => {
                let [to, from, size] = [to, from, size].map(|operand| self.value(operand));
                self.emit(Instruction::Copy { to, from, size });
            }
            ObjectOp::Fill { to, value: Filling::Byte(byte), size } => {
                let [to, byte, size] = [to, byte, size].map(|operand| self.value(operand));
                self.emit(Instruction::Fill { to, byte, size });
            }
            // An object is created at its first use.
            ObjectOp::StorageLive(object) => {
                self.code.declarations.insert(object, self.span);
            }
            ObjectOp::StorageDead(address) => {
                let instruction = match self.module.exprs.as_address(address) {
                    Some((object, _)) => {
                        Instruction::EndLocal { slot: self.slot(object), is_declared: true }
                    }
                    None => Instruction::EndLocal { slot: self.value(address), is_declared: false },
                };
                self.emit(instruction);
                self.forget_values();
            }
            ObjectOp::Fill { value: Filling::Unmodelled { ref what, .. }, .. } => {
                return Err(what.to_string());
            }
            ObjectOp::Query { .. }
            | ObjectOp::Close(_)
            | ObjectOp::When(..)
            | ObjectOp::UnlessSameObject(..) => {
                return Err("a builtin that inspects an object".into());
            }
        }
        Ok(())
    }

    fn check(&mut self, check: Check) {
        let is_wanted = |fault| !(self.is_skipped)(self.span, fault);
        match check {
            Check::Guard { span, operands: Operands::Shared(access), .. } => {
                self.switch_point_before(access, span)
            }
            // The guard stands for the later uses of the pointer, which `track_variant` checks.
            Check::Guard { operands: Operands::Variant { .. }, .. } => {}
            Check::Guard { fault, span, cond, operands, is_fatal } => {
                if !(self.is_skipped)(span, fault) && self.constant(cond) != Some(0) {
                    self.span = span;
                    let is_fatal = match self.executable.world {
                        World::Concrete => !FailureKind::Fault(fault).is_survivable(),
                        World::Modelled { .. } => is_fatal,
                    };
                    self.guard(cond, Guard { fault, operands, is_fatal });
                }
            }
            Check::Access { pointer: address, bytes, write: is_write } => {
                let (pointer, size) = (self.value(address), self.value(bytes));
                self.emit_access(address, Instruction::RequireAccess { pointer, size, is_write });
            }
            Check::SameObject([left, right]) if is_wanted(Fault::UnrelatedPointers) => {
                let (left, right) = (self.value(left), self.value(right));
                self.require(
                    Fault::UnrelatedPointers,
                    Instruction::RequireSameObject { left, right },
                );
            }
            Check::InBounds(pointer) if is_wanted(Fault::PointerLeavesObject) => {
                let pointer = self.value(pointer);
                self.require(Fault::PointerLeavesObject, Instruction::RequireInBounds { pointer });
            }
            Check::SameObject(_) | Check::InBounds(_) => {}
            // A pointer that is far enough away to wrap around has lost its object here.
            Check::NoWrap(_) => {}
            // A run ends at a call of code that is missing.
            Check::Passable(_) => {}
            // The library tests its arguments itself.
            Check::Disjoint { .. } | Check::Freeable(_) | Check::Stream(_) => {}
            // This is never skipped, since only the first use of a value is reported.
            Check::Initialised(value) => {
                let value = self.value(value);
                self.emit(Instruction::RequireInitialised { value });
            }
            Check::NoLeaks(roots) => {
                let edge = &self.module.graph.edges[self.leaving.of(self.node.index())[0] as usize];
                let is_end =
                    roots == cfa::Roots::Static || self.leaving.of(edge.dst.index()).is_empty();
                self.emit(Instruction::Inspect(Occasion::LeakCheck { roots, is_end }));
            }
        }
    }

    fn require(&mut self, fault: Fault, instruction: Instruction) {
        let is_fatal = !FailureKind::Fault(fault).is_survivable();
        self.code
            .guards
            .insert(self.next_pc(), Guard { fault, operands: Operands::None, is_fatal });
        self.emit(instruction);
    }

    /// Emits the test for a fault that occurs if `condition` holds.
    fn guard(&mut self, condition: ExprId, guard: Guard) {
        let instruction = match (self.as_interval(condition), guard.fault, guard.operands) {
            (Some((value, failing)), ..) => {
                Instruction::Require { value: self.value(value), interval: failing.complement() }
            }
            (
                None,
                Fault::SignedOverflow,
                Operands::Binary(operator @ ("+" | "-"), left, right),
            ) if self.module.exprs.ty(left).bits == 64 => {
                let (left, right) = (self.value(left), self.value(right));
                Instruction::RequireSum { left, right, is_difference: operator == "-" }
            }
            _ => Instruction::Require { value: self.value(condition), interval: Interval::ZERO },
        };
        self.code.guards.insert(self.next_pc(), guard);
        self.emit(instruction);
    }
}

/// The bits that an execution takes for a value which C leaves open. The error names a value that only the
/// real machine knows.
fn arbitrary_value(origin: &HavocOrigin) -> Result<u64, String> {
    match origin {
        HavocOrigin::Uninitialised => Ok(u64::from_ne_bytes([STACK_PATTERN; 8])),
        HavocOrigin::Padding => Ok(0),
        HavocOrigin::Nondet { function } | HavocOrigin::Output { function } => {
            Err(format!("the result of '{function}'"))
        }
        _ => Err(origin.unmodelled().unwrap_or("an input from a device").to_owned()),
    }
}
