// SPDX-License-Identifier: Apache-2.0
//! Compilation of operations on memory.

use cfa::{AllocKind, ExprId, Object, Op, PointerExpr, Program, Scope, VarId};

use super::Compiler;
use crate::code::{Instr, Reg, RegTy};
use crate::definite_assignment::stored_copy;
use crate::{Storage, TooLarge};

impl Compiler<'_> {
    /// Compiles an operation on shadow memory. The shadow of a poisoned value is irrelevant, so
    /// poison is not checked.
    pub(super) fn shadow_access(&mut self, op: &Op) -> Result<(), TooLarge> {
        let addr = self.value(op.operands()[0])?;
        self.uninit_reads.clear();
        let instr = match *op {
            Op::Load { var, region, .. } => {
                self.mark(var, true)?;
                let kind = RegTy::of(self.program.var(var).ty);
                Instr::ShadowLoad(kind, self.registers.var(var), addr, region)
            }
            Op::Store { value, region, .. } => {
                let kind = RegTy::of(self.program.exprs.ty(value));
                Instr::ShadowStore(kind, addr, self.value(value)?, region)
            }
            Op::Zero { size, region, .. } => Instr::ShadowZero(addr, self.value(size)?, region),
            _ => unreachable!("only accesses have shadow regions"),
        };
        self.emit(instr);
        Ok(())
    }

    /// Compiles an operation on the memory of the program.
    pub(super) fn access(&mut self, op: &Op) -> Result<(), TooLarge> {
        let kind = |var: VarId| RegTy::of(self.program.var(var).ty);
        match op {
            Op::Load { var, addr, .. } => {
                let (kind, target) = (kind(*var), self.registers.var(*var));
                let addr = self.address(*addr, kind)?;
                if self.assigned.carriers.contains(var) {
                    let flag = match self.registers.flag(*var) {
                        Some(flag) => flag,
                        None => self.temporary()?,
                    };
                    self.emit(Instr::LoadLazy(kind, target, addr, flag));
                    return Ok(());
                }
                self.emit(Instr::Load(kind, target, addr));
                self.mark(*var, true)
            }
            Op::Store { addr, value, .. } => {
                let kind = RegTy::of(self.program.exprs.ty(*value));
                let addr = self.address(*addr, kind)?;
                if let Some(var) = stored_copy(self.program, op)
                    && self.uninit_reads.contains(&var)
                {
                    let flag = self.registers.flag(var).expect("doubtful variables have flags");
                    let (good, end) = (self.label(), self.label());
                    self.jump_if(Instr::JumpNonzero(flag, 0), good);
                    self.emit(Instr::StorePoison(kind, addr));
                    self.jump(end);
                    self.bind(good);
                    self.emit(Instr::Store(kind, addr, self.registers.var(var)));
                    self.bind(end);
                    return Ok(());
                }
                let value = self.value(*value)?;
                self.emit(Instr::Store(kind, addr, value));
                Ok(())
            }
            Op::Alloc { var, .. }
                if self.setup.storage == Storage::Poison && self.may_lack_value(*var) =>
            {
                // An object of unknown size must not be used.
                if self.registers.flag(*var).is_none() {
                    return Ok(());
                }
                let flags: Vec<Reg> =
                    self.uninit_reads.iter().filter_map(|var| self.registers.flag(*var)).collect();
                let (unknown, end) = (self.label(), self.label());
                for flag in flags {
                    self.jump_if(Instr::JumpZero(flag, 0), unknown);
                }
                self.uninit_reads.clear();
                self.allocate(op)?;
                self.jump(end);
                self.bind(unknown);
                self.mark(*var, false)?;
                self.bind(end);
                Ok(())
            }
            Op::Alloc { .. } => self.allocate(op),
            Op::Free { addr } => {
                let addr = self.value(*addr)?;
                self.emit(Instr::Free(addr));
                Ok(())
            }
            Op::Zero { addr, size, .. } => {
                let (addr, size) = (self.value(*addr)?, self.value(*size)?);
                self.emit(Instr::Zero(addr, size));
                Ok(())
            }
            _ => unreachable!("the caller has an operation on memory"),
        }
    }

    /// Computes an address, with a bounds check if its base object is syntactically evident.
    fn address(&mut self, id: ExprId, kind: RegTy) -> Result<Reg, TooLarge> {
        let reg = self.value(id)?;
        if let Some(object) = base_object(self.program, id) {
            let size = kind.bytes() as u64;
            let range = (object.addr, (object.addr + object.size).saturating_sub(size));
            let position = self.ranges.insert_full(range).0;
            self.emit(Instr::Within(reg, position as u32));
        }
        Ok(reg)
    }

    fn allocate(&mut self, op: &Op) -> Result<(), TooLarge> {
        let Op::Alloc { var, size, kind, .. } = op else {
            unreachable!("only called for allocations")
        };
        let size = self.value(*size)?;
        self.emit(Instr::Alloc(self.registers.var(*var), size, *kind));
        if *kind == AllocKind::Arguments {
            let pointer = RegTy::of(self.program.var(*var).ty);
            self.emit(Instr::Arguments(pointer, self.registers.var(*var), size));
        }
        self.mark(*var, true)
    }

    /// Whether the current edge may assign poison to this local variable.
    fn may_lack_value(&self, var: VarId) -> bool {
        matches!(self.program.var(var).scope, Scope::Local(_)) && !self.uninit_reads.is_empty()
    }
}

/// The declared object that a non-constant address is derived from, such as `a` for `&a[i].x`.
fn base_object(program: &Program, address: ExprId) -> Option<&Object> {
    let PointerExpr::Offset { base, .. } = program.as_pointer(address)? else { return None };
    match program.as_address(base) {
        Some((object, _)) => Some(program.object(object)),
        None => base_object(program, base),
    }
}
