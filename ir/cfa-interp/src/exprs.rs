// SPDX-License-Identifier: Apache-2.0
//! Compilation of expressions. Short-circuit operators branch only if an operand may be undefined.

use cfa::ids::ExprId;
use cfa::ir::{BinOp, CmpOp, ExprKind, IntTy, UnOp};

use crate::TooLarge;
use crate::code::{Instr, Reg, RegTy};
use crate::compile::{Compiler, Label};

/// Conditions with more operators than this are computed as values, because a shared operand is
/// compiled each time that a condition jumps on it.
const MAX_CONDITIONS: u32 = 1000;

/// Whether a conversion leaves the content of a register as it is.
fn keeps_register(from: IntTy, to: IntTy) -> bool {
    to.bits == 64 || (from.min() >= to.min() && from.max() <= to.max())
}

impl Compiler<'_> {
    /// Whether the expression may be evaluated even where the program would skip it: it cannot
    /// fail, and reads no possibly uninitialised variable.
    fn is_speculatable(&self, id: ExprId) -> bool {
        let exprs = &self.program.exprs;
        exprs.is_total(id)
            && (self.uninit_reads.is_empty()
                || !self.variables.of(id).iter().any(|var| self.uninit_reads.contains(var)))
    }

    /// Whether the expression is a nested conditional, such as `a ? x : b ? y : z`, that should be
    /// compiled to jumps. Evaluating all alternatives would be slow.
    fn is_nested_choice(&self, id: ExprId) -> bool {
        let exprs = &self.program.exprs;
        let is_choice = |id| matches!(exprs.get(id).kind, ExprKind::Ite(..));
        is_choice(id)
            && exprs.operands(id).skip(1).any(is_choice)
            && self.conditions < MAX_CONDITIONS
    }

    /// Emits code that evaluates the expression `id`, unless its value is available already, and
    /// returns the register that holds the value.
    pub(crate) fn value(&mut self, id: ExprId) -> Result<Reg, TooLarge> {
        let expr = self.program.exprs.get(id);
        match expr.kind {
            ExprKind::Const(value) => return self.registers.constant(value as u64),
            ExprKind::Var(var) if !self.uninit_reads.contains(&var) => {
                return Ok(self.registers.var(var));
            }
            ExprKind::Cast(from) if keeps_register(self.program.exprs.ty(from), expr.ty) => {
                return self.value(from);
            }
            _ => {}
        }
        if let Some(&reg) = self.memo.get(&id) {
            return Ok(reg);
        }
        if let ExprKind::Var(var) = expr.kind {
            let flag = self.registers.flag(var).expect("doubtful variables have flags");
            self.emit(Instr::NeedValue(flag, var));
            self.remember(id, self.registers.var(var));
            return Ok(self.registers.var(var));
        }
        let target = self.temporary()?;
        self.compute(id, target)?;
        self.remember(id, target);
        Ok(target)
    }

    /// Makes a register hold the value of the expression. The register may belong to a variable of
    /// the expression.
    pub(crate) fn value_into(&mut self, id: ExprId, target: Reg) -> Result<(), TooLarge> {
        let needs_copy = match self.program.exprs.get(id).kind {
            ExprKind::Const(_) | ExprKind::Var(_) => true,
            ExprKind::And(..) | ExprKind::Or(..) | ExprKind::Ite(..) => {
                !self.is_speculatable(id) || self.is_nested_choice(id)
            }
            _ => false,
        };
        if needs_copy || self.memo.contains_key(&id) {
            let reg = self.value(id)?;
            self.emit(Instr::Copy(target, reg));
            return Ok(());
        }
        self.compute(id, target)
    }

    fn remember(&mut self, id: ExprId, reg: Reg) {
        self.memo.insert(id, reg);
        self.journal.push(id);
    }

    /// Compiles conditionally executed code, whose values must not be reused afterwards.
    fn conditionally<T>(
        &mut self,
        act: impl FnOnce(&mut Self) -> Result<T, TooLarge>,
    ) -> Result<T, TooLarge> {
        let before = self.journal.len();
        let result = act(self);
        for id in self.journal.split_off(before) {
            self.memo.remove(&id);
        }
        result
    }

    /// Emits code that evaluates the compound expression `id` into `target`. Only the last
    /// instruction writes `target`, except for `&&`, `||` and `?:` when they are compiled to jumps.
    fn compute(&mut self, id: ExprId, target: Reg) -> Result<(), TooLarge> {
        let expr = self.program.exprs.get(id);
        let kind = RegTy::of(expr.ty);
        let instr = match expr.kind {
            ExprKind::Const(_) | ExprKind::Var(_) => {
                unreachable!("these have registers of their own")
            }
            ExprKind::Unary(UnOp::Neg, a) => {
                let (zero, a) = (self.registers.constant(0)?, self.value(a)?);
                return self.arithmetic(BinOp::Sub, expr.ty, target, zero, a);
            }
            ExprKind::Unary(UnOp::BitNot, a) => Instr::Complement(kind, target, self.value(a)?),
            ExprKind::Binary(op, a, b) => {
                let (a, b) = (self.value(a)?, self.value(b)?);
                return self.arithmetic(op, expr.ty, target, a, b);
            }
            ExprKind::Cmp(op, a, b) => {
                let signed = self.program.exprs.ty(a).signed;
                let (a, b) = (self.value(a)?, self.value(b)?);
                match (op, signed) {
                    (CmpOp::Eq, _) => Instr::Eq(target, a, b),
                    (CmpOp::Ne, _) => Instr::Ne(target, a, b),
                    (CmpOp::Lt, true) => Instr::LtS(target, a, b),
                    (CmpOp::Le, true) => Instr::LeS(target, a, b),
                    (CmpOp::Lt, false) => Instr::LtU(target, a, b),
                    (CmpOp::Le, false) => Instr::LeU(target, a, b),
                }
            }
            ExprKind::Not(a) => Instr::Not(target, self.value(a)?),
            ExprKind::And(_, b) | ExprKind::Or(_, b) if !self.is_speculatable(b) => {
                return self.conditionally(|this| {
                    let (yes, end) = (this.label(), this.label());
                    this.condition(id, true, yes)?;
                    let (zero, one) = (this.registers.constant(0)?, this.registers.constant(1)?);
                    this.emit(Instr::Copy(target, zero));
                    this.jump(end);
                    this.bind(yes);
                    this.emit(Instr::Copy(target, one));
                    this.bind(end);
                    Ok(())
                });
            }
            ExprKind::And(a, b) => Instr::BothTrue(target, self.value(a)?, self.value(b)?),
            ExprKind::Or(a, b) => Instr::AnyTrue(target, self.value(a)?, self.value(b)?),
            ExprKind::Ite(cond, yes, no)
                if !self.is_speculatable(yes)
                    || !self.is_speculatable(no)
                    || self.is_nested_choice(id) =>
            {
                let end = self.label();
                self.choose([cond, yes, no], target, end)?;
                self.bind(end);
                return Ok(());
            }
            ExprKind::Ite(cond, yes, no) => {
                Instr::Select(target, self.value(cond)?, self.value(yes)?, self.value(no)?)
            }
            ExprKind::Cast(a) => {
                let from = self.program.exprs.ty(a);
                let a = self.value(a)?;
                if keeps_register(from, expr.ty) {
                    Instr::Copy(target, a)
                } else {
                    Instr::Wrap(kind, target, a)
                }
            }
            ExprKind::Float(op, ty, a, b) => {
                Instr::Float(op, ty, target, self.value(a)?, self.value(b)?)
            }
            ExprKind::FloatFn(function, ty, a) => {
                Instr::FloatFn(function, ty, target, self.value(a)?)
            }
            ExprKind::FloatCmp(op, ty, a, b) => {
                let (a, b) = (self.value(a)?, self.value(b)?);
                match op {
                    CmpOp::Eq | CmpOp::Ne => Instr::FloatEq(ty, target, a, b),
                    CmpOp::Lt => Instr::FloatLt(ty, target, a, b),
                    CmpOp::Le => Instr::FloatLe(ty, target, a, b),
                }
            }
            ExprKind::FloatFromInt(to, a) => {
                Instr::FloatFromInt(to, RegTy::of(self.program.exprs.ty(a)), target, self.value(a)?)
            }
            ExprKind::FloatToInt(from, a) => Instr::FloatToInt(from, kind, target, self.value(a)?),
            ExprKind::FloatToFloat(from, a) => Instr::FloatToFloat(from, target, self.value(a)?),
            ExprKind::Pointer(_) => cfa::removed_by_passes(),
        };
        self.emit(instr);
        Ok(())
    }

    /// Evaluates `cond ? yes : no` by branches, each of which ends with a jump to `end`.
    fn choose(
        &mut self,
        [cond, yes, no]: [ExprId; 3],
        target: Reg,
        end: Label,
    ) -> Result<(), TooLarge> {
        let otherwise = self.label();
        self.condition(cond, false, otherwise)?;
        let alternative = |this: &mut Self, id| match this.program.exprs.get(id).kind {
            ExprKind::Ite(cond, yes, no) if this.conditions < MAX_CONDITIONS => {
                this.choose([cond, yes, no], target, end)
            }
            _ => {
                let reg = this.value(id)?;
                this.emit(Instr::Copy(target, reg));
                this.jump(end);
                Ok(())
            }
        };
        self.conditionally(|this| alternative(this, yes))?;
        self.bind(otherwise);
        self.conditionally(|this| alternative(this, no))
    }

    fn arithmetic(
        &mut self,
        op: BinOp,
        ty: IntTy,
        target: Reg,
        a: Reg,
        b: Reg,
    ) -> Result<(), TooLarge> {
        let kind = RegTy::of(ty);
        let narrow = ty.bits < 32;
        let instr = match (op, kind) {
            (BinOp::Add, RegTy::I32) => Instr::AddI32(target, a, b),
            (BinOp::Add, RegTy::U32) => Instr::AddU32(target, a, b),
            (BinOp::Add, _) => Instr::Add64(target, a, b),
            (BinOp::Sub, RegTy::I32) => Instr::SubI32(target, a, b),
            (BinOp::Sub, RegTy::U32) => Instr::SubU32(target, a, b),
            (BinOp::Sub, _) => Instr::Sub64(target, a, b),
            (BinOp::Mul, RegTy::I32) => Instr::MulI32(target, a, b),
            (BinOp::Mul, RegTy::U32) => Instr::MulU32(target, a, b),
            (BinOp::Mul, _) => Instr::Mul64(target, a, b),
            (BinOp::MulOverflows, _) => Instr::MulOverflows(kind, target, a, b),
            (BinOp::Div, _) => Instr::Div(kind, target, a, b),
            (BinOp::Rem, _) => Instr::Rem(kind, target, a, b),
            (BinOp::Shl, _) => Instr::Shl(kind, target, a, b),
            (BinOp::Shr, _) => Instr::Shr(kind, target, a, b),
            (BinOp::BitAnd, _) => Instr::And(target, a, b),
            (BinOp::BitOr, _) => Instr::Or(target, a, b),
            (BinOp::BitXor, _) => Instr::Xor(target, a, b),
        };
        self.emit(instr);
        if narrow && matches!(op, BinOp::Add | BinOp::Sub | BinOp::Mul) {
            self.emit(Instr::Wrap(kind, target, target));
        }
        Ok(())
    }

    /// Emits code that jumps to `label` if the expression `id` has the truth value `truth`, and
    /// falls through otherwise.
    pub(crate) fn condition(
        &mut self,
        id: ExprId,
        truth: bool,
        label: Label,
    ) -> Result<(), TooLarge> {
        let exprs = &self.program.exprs;
        self.conditions += 1;
        let expandable = self.conditions < MAX_CONDITIONS && !self.memo.contains_key(&id);
        match exprs.get(id).kind {
            ExprKind::Const(value) => {
                if (value != 0) == truth {
                    self.jump(label);
                }
                Ok(())
            }
            ExprKind::Not(a) if expandable => self.condition(a, !truth, label),
            ExprKind::And(a, b) | ExprKind::Or(a, b) if expandable || !self.is_speculatable(b) => {
                let is_and = matches!(exprs.get(id).kind, ExprKind::And(..));
                if is_and != truth {
                    // Either operand alone decides for the jump.
                    self.condition(a, truth, label)?;
                    return self.conditionally(|this| this.condition(b, truth, label));
                }
                let behind = self.label();
                self.condition(a, !truth, behind)?;
                self.conditionally(|this| this.condition(b, truth, label))?;
                self.bind(behind);
                Ok(())
            }
            ExprKind::Cmp(op @ (CmpOp::Eq | CmpOp::Ne), a, b)
                if expandable && exprs.as_const(b) == Some(0) =>
            {
                let a = self.value(a)?;
                let zero = (op == CmpOp::Eq) == truth;
                self.jump_if(
                    if zero { Instr::JumpZero(a, 0) } else { Instr::JumpNonzero(a, 0) },
                    label,
                );
                Ok(())
            }
            ExprKind::Cmp(op, a, b) if expandable => {
                let signed = exprs.ty(a).signed;
                let (a, b) = (self.value(a)?, self.value(b)?);
                let instr = match (op, truth, signed) {
                    (CmpOp::Eq, true, _) | (CmpOp::Ne, false, _) => Instr::JumpEq(a, b, 0),
                    (CmpOp::Ne, true, _) | (CmpOp::Eq, false, _) => Instr::JumpNe(a, b, 0),
                    (CmpOp::Lt, true, true) => Instr::JumpLtS(a, b, 0),
                    (CmpOp::Lt, true, false) => Instr::JumpLtU(a, b, 0),
                    (CmpOp::Lt, false, true) => Instr::JumpLeS(b, a, 0),
                    (CmpOp::Lt, false, false) => Instr::JumpLeU(b, a, 0),
                    (CmpOp::Le, true, true) => Instr::JumpLeS(a, b, 0),
                    (CmpOp::Le, true, false) => Instr::JumpLeU(a, b, 0),
                    (CmpOp::Le, false, true) => Instr::JumpLtS(b, a, 0),
                    (CmpOp::Le, false, false) => Instr::JumpLtU(b, a, 0),
                };
                self.jump_if(instr, label);
                Ok(())
            }
            _ => {
                let value = self.value(id)?;
                self.jump_if(
                    if truth { Instr::JumpNonzero(value, 0) } else { Instr::JumpZero(value, 0) },
                    label,
                );
                Ok(())
            }
        }
    }
}
