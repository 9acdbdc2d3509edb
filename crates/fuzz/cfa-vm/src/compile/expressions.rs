// SPDX-License-Identifier: Apache-2.0
//! Compiles expressions. They have no side effects and never trap, so all operands are evaluated.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, ObjectId, PointerExpr, Scope, UnOp, VarId};
use cfa_passes::Storage;

use super::Compiler;
use crate::instruction::{Binary, Instruction, Interval, Place, Register, Relation, Width};

impl Compiler<'_> {
    /// Returns a register that holds the value of `expr`, and emits the code to compute the value
    /// unless it is already available.
    pub(super) fn value(&mut self, expr: ExprId) -> Register {
        if let Some(register) = self.available(expr) {
            return register;
        }
        let result = self.temporary();
        self.compute(expr, result);
        self.current.known.insert(expr, result);
        result
    }

    /// Emits code that computes `expr` into `result`. Only the last instruction writes `result`, so
    /// `expr` may read that register.
    pub(super) fn value_into(&mut self, expr: ExprId, result: Register) {
        match self.available(expr) {
            Some(source) => self.add_constant(result, source, 0, Width::FULL),
            None => self.compute(expr, result),
        }
    }

    /// The register of an expression that needs no instruction of its own.
    fn available(&mut self, expr: ExprId) -> Option<Register> {
        let exprs = &self.module.exprs;
        let cfa::Expr { ref kind, ty } = *exprs.get(expr);
        match *kind {
            ExprKind::Const(0) => Some(Register::ZERO),
            ExprKind::Var(var) if !self.is_global(var) => Some(self.variable(var)),
            ExprKind::Cast(operand)
                if ty.bits == 64 || cfa::exprs::contains(ty, exprs.ty(operand)) =>
            {
                Some(self.value(operand))
            }
            ExprKind::Pointer(PointerExpr::Expose(operand)) => Some(self.value(operand)),
            ExprKind::Pointer(PointerExpr::Address(object, 0)) if self.is_local(object) => {
                Some(self.local_address(object))
            }
            _ => self.current.known.get(&expr).copied(),
        }
    }

    pub(super) fn is_global(&self, var: VarId) -> bool {
        self.module.vars[var.index()].scope == Scope::Global
    }

    /// Whether each activation or each thread has its own instance of `object`.
    pub(super) fn is_local(&self, object: ObjectId) -> bool {
        self.module.objects[object.index()].scope != Scope::Global
            || self.code.thread_locals.contains(&object)
    }

    /// The bits of an expression whose value is the same in all executions.
    pub(super) fn constant(&self, expr: ExprId) -> Option<u64> {
        match self.module.exprs.get(expr).kind {
            ExprKind::Const(value) => Some(value as u64),
            ExprKind::Pointer(PointerExpr::Address(object, offset)) if !self.is_local(object) => {
                Some(self.code.addresses[object.index()].wrapping_add_signed(offset))
            }
            _ => None,
        }
    }

    /// The register for the address of a declared local object.
    pub(super) fn slot(&mut self, object: ObjectId) -> Register {
        if let Some(&slot) = self.current.slots.get(&object) {
            return slot;
        }
        let slot = self.new_register();
        self.current.slots.insert(object, slot);
        slot
    }

    /// The register with the address of the declared local `object`. The object is created at its
    /// first use.
    pub(super) fn local_address(&mut self, object: ObjectId) -> Register {
        if let Some(address) = self.thread_local_address(object) {
            return address;
        }
        let slot = self.slot(object);
        if !self.current.existing.contains(&object) {
            self.current.existing.push(object);
            self.emit(Instruction::Local { slot, object });
        }
        slot
    }

    pub(super) fn add_constant(
        &mut self,
        result: Register,
        left: Register,
        constant: u64,
        width: Width,
    ) {
        self.emit(Instruction::Add(Binary {
            result,
            left,
            right: Register::ZERO,
            constant,
            width,
        }));
    }

    fn compute(&mut self, expr: ExprId, result: Register) {
        self.require_real_distance(expr);
        if let Some(constant) = self.constant(expr) {
            return self.add_constant(result, Register::ZERO, constant, Width::FULL);
        }
        let cfa::Expr { ref kind, ty } = *self.module.exprs.get(expr);
        let width = Width::of(ty);
        let instruction = match *kind {
            ExprKind::Var(var) => return self.load_global(var, result),
            ExprKind::Cast(operand) => {
                let operand = self.value(operand);
                return self.add_constant(result, operand, 0, width);
            }
            ExprKind::Unary(UnOp::Neg, operand) => {
                let (left, right) = (Register::ZERO, self.value(operand));
                Instruction::Subtract(Binary { result, left, right, constant: 0, width })
            }
            ExprKind::Unary(UnOp::BitNot, operand) => {
                let (left, right) = (self.value(operand), Register::ZERO);
                Instruction::Xor(Binary {
                    result,
                    left,
                    right,
                    constant: width.wrap(u64::MAX),
                    width,
                })
            }
            ExprKind::Binary(op, left, right) if let Some(instruction) = instruction_of(op) => {
                instruction(self.operands(result, left, right, width))
            }
            ExprKind::Pointer(PointerExpr::Distance(left, right)) => {
                Instruction::Subtract(self.operands(result, left, right, width))
            }
            ExprKind::Pointer(PointerExpr::Address(..) | PointerExpr::Offset { .. }) => {
                let place = self.decompose(expr);
                self.emit(Instruction::Offset { result, place });
                if ty.bits < 64 {
                    self.add_constant(result, result, 0, width);
                }
                return;
            }
            ExprKind::Cmp(..) | ExprKind::Not(_)
                if let Some((value, interval)) = self.as_interval(expr) =>
            {
                Instruction::IsIn { result, value: self.value(value), interval }
            }
            ExprKind::Cmp(op, left, right) => {
                let relation = Relation::new(op, self.module.exprs.ty(left).signed);
                Instruction::Compare {
                    result,
                    left: self.value(left),
                    right: self.value(right),
                    relation,
                }
            }
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let (left, right) = (self.truth(left), self.truth(right));
                let operands = Binary { result, left, right, constant: 0, width };
                match kind {
                    ExprKind::And(..) => Instruction::And(operands),
                    _ => Instruction::Or(operands),
                }
            }
            ExprKind::Ite(condition, yes, no) => {
                let [condition, yes, no] = [condition, yes, no].map(|operand| self.value(operand));
                Instruction::Select { result, condition, yes, no }
            }
            _ => {
                let mut registers = [Register::ZERO; 2];
                for (register, operand) in
                    registers.iter_mut().zip(self.module.exprs.operands(expr))
                {
                    *register = self.value(operand);
                }
                Instruction::Apply { result, left: registers[0], right: registers[1], expr }
            }
        };
        self.emit(instruction);
    }

    fn load_global(&mut self, var: VarId, result: Register) {
        let (symbols, storage) = (&self.executable.symbols, Storage::Variable(var));
        if symbols.undefined.contains(&storage)
            && !symbols.library_variables.values().any(|&own| own == storage)
        {
            let name = &self.module.vars[var.index()].name;
            return self.unsupported(&format!("the value of '{name}', which no file defines"));
        }
        let global = self.global(var);
        self.emit(Instruction::LoadGlobal { result, global });
    }

    fn operands(&mut self, result: Register, left: ExprId, right: ExprId, width: Width) -> Binary {
        let left = self.value(left);
        match self.constant(right) {
            Some(constant) => Binary { result, left, right: Register::ZERO, constant, width },
            None => Binary { result, left, right: self.value(right), constant: 0, width },
        }
    }

    /// Emits code for `expr != 0` if necessary, and returns the register that holds the resulting 0
    /// or 1.
    fn truth(&mut self, expr: ExprId) -> Register {
        let value = self.value(expr);
        if self.module.exprs.is_truth(expr) {
            return value;
        }
        let result = self.temporary();
        self.emit(Instruction::IsIn { result, value, interval: Interval::ZERO.complement() });
        result
    }

    /// Compiles the expression `address` to the memory operand
    /// `base + displacement + index * scale` of a load or store.
    pub(super) fn place_of(&mut self, address: ExprId) -> Place {
        match self.current.known.get(&address) {
            Some(&base) => Place { base, displacement: 0, index: Register::ZERO, scale: 0 },
            None => self.decompose(address),
        }
    }

    fn decompose(&mut self, address: ExprId) -> Place {
        let mut place =
            Place { base: Register::ZERO, displacement: 0, index: Register::ZERO, scale: 0 };
        if let Some(displacement) = self.constant(address) {
            return Place { displacement, ..place };
        }
        match self.module.exprs.get(address).kind {
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                place.base = self.local_address(object);
                place.displacement = offset as u64;
            }
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) => {
                if let Some(index) = self.constant(index) {
                    let index = self.index_width().wrap(index);
                    place = self.place_of(base);
                    place.displacement =
                        place.displacement.wrapping_add(index.wrapping_mul(scale as u64));
                    return place;
                }
                place = self.place_of(base);
                if place.scale != 0 {
                    let result = self.temporary();
                    self.emit(Instruction::Offset { result, place });
                    (place.base, place.displacement) = (result, 0);
                }
                (place.index, place.scale) = self.scaled(index, scale);
            }
            _ => place.base = self.value(address),
        }
        place
    }

    /// The index of a pointer has the width of the pointer, and is signed whatever its type says.
    fn index_width(&self) -> Width {
        Width::of(IntTy { bits: self.module.machine.pointer_bits, signed: true })
    }

    /// Compiles `index * scale` to the index register and the scale of a [`Place`]. A scale that
    /// exceeds 32 bits is applied by a separate multiplication.
    fn scaled(&mut self, index: ExprId, scale: i64) -> (Register, i32) {
        let mut left = self.value(index);
        if self.module.machine.pointer_bits < 64 {
            let extended = self.temporary();
            self.add_constant(extended, left, 0, self.index_width());
            left = extended;
        }
        if let Ok(scale) = i32::try_from(scale) {
            return (left, scale);
        }
        let (result, right, width) = (self.temporary(), Register::ZERO, Width::FULL);
        self.emit(Instruction::Multiply(Binary {
            result,
            left,
            right,
            constant: scale as u64,
            width,
        }));
        (result, 1)
    }

    /// If a condition compares one value with constants, that value and the interval in which the
    /// condition holds.
    pub(super) fn as_interval(&self, condition: ExprId) -> Option<(ExprId, Interval)> {
        match self.module.exprs.get(condition).kind {
            ExprKind::Not(operand) => Some(match self.as_interval(operand) {
                Some((value, interval)) => (value, interval.complement()),
                None => (operand, Interval::ZERO),
            }),
            ExprKind::Cmp(op @ (CmpOp::Eq | CmpOp::Ne), left, right) => {
                let (value, low) = match self.constant(right) {
                    Some(constant) => (left, constant),
                    None => (right, self.constant(left)?),
                };
                let equal = Interval { low, length: 0 };
                Some((value, if op == CmpOp::Eq { equal } else { equal.complement() }))
            }
            _ => {
                let (value, low, high) = self.bounds_if_false(condition)?;
                let length = u64::try_from(high - low).ok().filter(|&length| length < u64::MAX)?;
                Some((value, Interval { low: low as u64, length }.complement()))
            }
        }
    }

    /// The expression that `condition` compares with constants, and its inclusive bounds if the
    /// condition is false. For `x < 0 || 7 < x`, returns `x`, 0 and 7.
    fn bounds_if_false(&self, condition: ExprId) -> Option<(ExprId, i128, i128)> {
        let exprs = &self.module.exprs;
        match exprs.get(condition).kind {
            ExprKind::Cmp(op @ (CmpOp::Lt | CmpOp::Le), left, right) => {
                let ty: IntTy = exprs.ty(left);
                let margin = i128::from(op == CmpOp::Le);
                match (exprs.as_const(left), exprs.as_const(right)) {
                    (_, Some(bound)) => Some((left, bound + margin, ty.max())),
                    (Some(bound), None) => Some((right, ty.min(), bound - margin)),
                    (None, None) => None,
                }
            }
            ExprKind::Or(left, right) => {
                let (value, low, high) = self.bounds_if_false(left)?;
                let (other, other_low, other_high) = self.bounds_if_false(right)?;
                (value == other).then_some((value, low.max(other_low), high.min(other_high)))
            }
            _ => None,
        }
    }
}

fn instruction_of(op: BinOp) -> Option<fn(Binary) -> Instruction> {
    Some(match op {
        BinOp::Add => Instruction::Add,
        BinOp::Sub => Instruction::Subtract,
        BinOp::Mul => Instruction::Multiply,
        BinOp::Div => Instruction::Divide,
        BinOp::Rem => Instruction::Remainder,
        BinOp::Shl => Instruction::ShiftLeft,
        BinOp::Shr => Instruction::ShiftRight,
        BinOp::BitAnd => Instruction::And,
        BinOp::BitOr => Instruction::Or,
        BinOp::BitXor => Instruction::Xor,
        BinOp::MulOverflows => return None,
    })
}
