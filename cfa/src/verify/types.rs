// SPDX-License-Identifier: Apache-2.0
//! The types and scopes of operations and expressions.

use crate::objects::Check;
use crate::{
    CmpOp, ExprId, ExprKind, Exprs, Filling, FuncId, Function, IntTy, Module, Object, ObjectOp, Op,
    PointerExpr, Program, Region, RegionId, Scope, Var, VarId,
};

type Problem = &'static str;

const FOREIGN_VARIABLE: Problem = "a variable of another function";

/// The type checker of a program or of a module.
pub(super) struct Types<'a> {
    exprs: &'a Exprs,
    vars: &'a [Var],
    funcs: &'a [Function],
    /// The declared objects of a module; `None` for a program, which must have nothing of the
    /// object-level IR.
    objects: Option<&'a [Object]>,
    /// The memory regions; `None` for a module whose regions are not assigned yet.
    regions: Option<&'a [Region]>,
    pointer: IntTy,
    /// For each expression, the scope in which it may be used, or why it may be used in none.
    scopes: Vec<Result<Scope, Problem>>,
}

impl<'a> Types<'a> {
    pub(super) fn of_program(program: &'a Program) -> Self {
        let Program { exprs, vars, funcs, regions, .. } = program;
        let (pointer, regions) = (program.machine.size_type(), Some(&regions[..]));
        Self { exprs, vars, funcs, objects: None, regions, pointer, scopes: Vec::new() }
            .with_scopes()
    }

    pub(super) fn of_module(module: &'a Module, regions: Option<&'a [Region]>) -> Self {
        let Module { exprs, vars, funcs, objects, .. } = module;
        let (pointer, objects) = (module.machine.size_type(), Some(&objects[..]));
        Self { exprs, vars, funcs, objects, regions, pointer, scopes: Vec::new() }.with_scopes()
    }

    fn with_scopes(mut self) -> Self {
        for id in self.exprs.ids() {
            self.scopes.push(self.check_expr(id));
        }
        self
    }

    /// The type of `var`, or an error if the variable does not exist or is local to a function
    /// other than `func`.
    fn variable(&self, var: VarId, func: FuncId) -> Result<IntTy, Problem> {
        let var = self.vars.get(var.index()).ok_or("a variable that does not exist")?;
        check_scope(var.scope, func)?;
        Ok(var.ty)
    }

    /// The type of `expr`, or an error if the expression does not exist, is ill-typed, or reads a
    /// local of a function other than `func`.
    fn operand(&self, expr: ExprId, func: FuncId) -> Result<IntTy, Problem> {
        let scope = *self.scopes.get(expr.index()).ok_or("an expression that does not exist")?;
        check_scope(scope?, func)?;
        Ok(self.exprs.ty(expr))
    }

    /// Type-checks an operation in `func`: its variables and operands must be in scope and have the
    /// types that the operation requires, and a memory access must fit its region.
    pub(super) fn check(&self, op: &Op, func: FuncId) -> Result<(), Problem> {
        let pointer = self.pointer;
        let of_var = |var| self.variable(var, func);
        let operand = |expr| self.operand(expr, func);
        let exists = |region: RegionId| self.regions.is_none_or(|all| region.index() < all.len());
        let width = |region: RegionId| self.regions?[region.index()].width;
        let fits =
            |region, ty: IntTy| exists(region) && width(region).is_none_or(|bits| bits == ty.bits);
        match op {
            Op::Skip | Op::Unsupported { .. } => {}
            Op::Object(op) => return self.check_object_op(op, func),
            Op::Assume { cond, .. } => {
                operand(*cond)?;
            }
            Op::Assign { var, value } => {
                if of_var(*var)? != operand(*value)? {
                    return Err("an assignment between different types");
                }
            }
            Op::Havoc { var, .. } => {
                of_var(*var)?;
            }
            Op::Load { var, addr, region } => {
                let ty = of_var(*var)?;
                if operand(*addr)? != pointer || !fits(*region, ty) {
                    return Err("a load with wrong types");
                }
            }
            Op::Store { addr, value, region } => {
                let ty = operand(*value)?;
                if operand(*addr)? != pointer || !fits(*region, ty) {
                    return Err("a store with wrong types");
                }
            }
            Op::Alloc { var, size, region, .. } => {
                if of_var(*var)? != pointer || operand(*size)? != pointer || !exists(*region) {
                    return Err("an allocation with wrong types");
                }
            }
            Op::Free { addr } => {
                if operand(*addr)? != pointer {
                    return Err("an address of a wrong type");
                }
            }
            Op::Zero { addr, size, region } => {
                if operand(*addr)? != pointer || operand(*size)? != pointer || !exists(*region) {
                    return Err("a zeroing with wrong types");
                }
            }
            Op::Call { callee, args, result } => {
                let function = self
                    .funcs
                    .get(callee.index())
                    .ok_or("a call of a function that does not exist")?;
                if function.body.is_none() {
                    return Err("a call of a function without a body");
                }
                if args.len() != function.params.len() {
                    return Err("a call with a wrong number of arguments");
                }
                for (arg, param) in args.iter().zip(&function.params) {
                    if operand(*arg)? != self.variable(*param, *callee)? {
                        return Err("an argument of a wrong type");
                    }
                }
                if let Some(result) = result {
                    match function.ret {
                        Some(ret) if self.variable(ret, *callee)? == of_var(*result)? => {}
                        _ => return Err("a call with a result of a wrong type"),
                    }
                }
            }
        }
        Ok(())
    }

    fn check_object_op(&self, op: &ObjectOp, func: FuncId) -> Result<(), Problem> {
        let objects = self.objects.ok_or("an operation of the object-level IR")?;
        let mut has_only_words = true;
        for &mut expr in op.clone().operands_mut() {
            has_only_words &= self.operand(expr, func)? == self.pointer;
        }
        let is_word = |expr| self.exprs.ty(expr) == self.pointer;
        let is_right = match *op {
            ObjectOp::When(_, ref inner) | ObjectOp::UnlessSameObject(_, ref inner) => {
                return self.check(inner, func);
            }
            ObjectOp::StorageLive(object) => {
                objects.get(object.index()).is_some_and(|object| object.scope == Scope::Local(func))
            }
            ObjectOp::Check(Check::Guard { .. } | Check::Initialised(_)) => true,
            ObjectOp::Fill { to, value: Filling::Byte(byte), size } => {
                is_word(to) && is_word(size) && self.exprs.ty(byte).bits == 8
            }
            ObjectOp::Query { var, .. } => {
                has_only_words && self.variable(var, func)? == self.pointer
            }
            ObjectOp::Check(_)
            | ObjectOp::Copy { .. }
            | ObjectOp::Fill { .. }
            | ObjectOp::StorageDead(_)
            | ObjectOp::Close(_) => has_only_words,
        };
        if is_right { Ok(()) } else { Err("an operation on objects with wrong operands") }
    }

    /// Type-checks one expression, given the results for all smaller ids. Returns the scope in
    /// which it may be used: the function whose locals it reads, or else the global scope.
    fn check_expr(&self, id: ExprId) -> Result<Scope, Problem> {
        let exprs = self.exprs;
        let expr = exprs.get(id);
        let ty = |id: ExprId| exprs.ty(id);
        if exprs.operands(id).any(|operand| operand >= id) {
            return Err("an operand with a greater id");
        }
        if !matches!(expr.ty.bits, 8 | 16 | 32 | 64) {
            return Err("a type of unknown width");
        }
        let right = match expr.kind {
            ExprKind::Const(value) => expr.ty.wrap(value) == value,
            ExprKind::Var(var) => self.vars.get(var.index()).is_some_and(|info| info.ty == expr.ty),
            ExprKind::Unary(_, a) => ty(a) == expr.ty,
            ExprKind::Binary(_, a, b) => ty(a) == expr.ty && ty(b) == expr.ty,
            ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne | CmpOp::Lt | CmpOp::Le, a, b) => {
                ty(a) == ty(b) && expr.ty == IntTy::INT
            }
            ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => expr.ty == IntTy::INT,
            ExprKind::Ite(_, a, b) => ty(a) == expr.ty && ty(b) == expr.ty,
            ExprKind::Cast(_) => true,
            ExprKind::Float(_, float, a, b) => {
                ty(a) == float.bits() && ty(b) == float.bits() && expr.ty == float.bits()
            }
            ExprKind::FloatFn(_, float, a) => ty(a) == float.bits() && expr.ty == float.bits(),
            ExprKind::FloatCmp(op, float, a, b) => {
                op != CmpOp::Ne
                    && ty(a) == float.bits()
                    && ty(b) == float.bits()
                    && expr.ty == IntTy::INT
            }
            ExprKind::FloatFromInt(float, _) => expr.ty == float.bits(),
            ExprKind::FloatToInt(float, a) => ty(a) == float.bits(),
            ExprKind::Pointer(pointer) => self.is_pointer_well_typed(pointer, expr.ty),
            ExprKind::FloatToFloat(float, a) => {
                ty(a) == float.bits() && expr.ty == float.other().bits()
            }
        };
        if !right {
            return Err("an expression with wrong types");
        }
        let mut scope = match expr.kind {
            ExprKind::Var(var) => self.vars[var.index()].scope,
            _ => Scope::Global,
        };
        for operand in exprs.operands(id) {
            let own = self.scopes[operand.index()]?;
            if scope == Scope::Global {
                scope = own;
            } else if own != Scope::Global && own != scope {
                return Err(FOREIGN_VARIABLE);
            }
        }
        Ok(scope)
    }

    fn is_pointer_well_typed(&self, expr: PointerExpr, ty: IntTy) -> bool {
        let Some(objects) = self.objects else { return false };
        let is_wide = |operand| self.exprs.ty(operand).bits == self.pointer.bits;
        let has_right_operands = match expr {
            PointerExpr::Address(object, _) => object.index() < objects.len(),
            PointerExpr::Offset { base, index, .. } => is_wide(base) && is_wide(index),
            PointerExpr::Distance(left, right) => is_wide(left) && is_wide(right),
            PointerExpr::Expose(pointer) => is_wide(pointer),
        };
        has_right_operands && ty.bits == self.pointer.bits
    }
}

fn check_scope(scope: Scope, user: FuncId) -> Result<(), Problem> {
    if scope == Scope::Global || scope == Scope::Local(user) {
        Ok(())
    } else {
        Err(FOREIGN_VARIABLE)
    }
}
