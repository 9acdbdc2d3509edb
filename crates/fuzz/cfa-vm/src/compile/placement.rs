// SPDX-License-Identifier: Apache-2.0
//! Ends the runs that observe the layout of the stack, which this machine does not imitate.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, Exprs, Module, Op, PointerExpr, VarId};
use rustc_hash::FxHashSet;

use super::Compiler;
use crate::instruction::Instruction;

/// The integer variables that may receive an address, other than through memory.
pub(super) struct AddressVariables(FxHashSet<VarId>);

impl AddressVariables {
    pub(super) fn new(module: &Module) -> Self {
        let mut found = Self(FxHashSet::default());
        loop {
            let count = found.0.len();
            module.graph.edges.iter().for_each(|edge| found.follow(module, &edge.op));
            if found.0.len() == count {
                return found;
            }
        }
    }

    /// Adds the variables to which `op` passes an address.
    fn follow(&mut self, module: &Module, op: &Op) {
        match *op {
            Op::Assign { var, value } if self.is_address(&module.exprs, value) => {
                self.0.insert(var);
            }
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                for (&param, &argument) in callee.params.iter().zip(args) {
                    if self.is_address(&module.exprs, argument) {
                        self.0.insert(param);
                    }
                }
                if callee.ret.is_some_and(|ret| self.0.contains(&ret)) {
                    self.0.extend(result);
                }
            }
            _ => {}
        }
    }

    /// Whether `expr` may be a pointer that was converted to an integer, and perhaps moved.
    fn is_address(&self, exprs: &Exprs, expr: ExprId) -> bool {
        match exprs.get(expr).kind {
            ExprKind::Cast(operand) | ExprKind::Binary(BinOp::Add | BinOp::Sub, operand, _) => {
                self.is_address(exprs, operand)
            }
            ExprKind::Var(var) => self.0.contains(&var),
            ExprKind::Pointer(PointerExpr::Expose(_)) => true,
            _ => false,
        }
    }
}

/// The operand of the outer casts of `expr`. A truncated address would not name its object.
fn without_casts(exprs: &Exprs, mut expr: ExprId) -> ExprId {
    while let ExprKind::Cast(operand) = exprs.get(expr).kind {
        expr = operand;
    }
    expr
}

impl Compiler<'_> {
    /// If `expr` subtracts or orders addresses as integers, emits the test that they do not belong
    /// to different locals.
    pub(super) fn require_real_distance(&mut self, expr: ExprId) {
        let exprs = &self.module.exprs;
        if let ExprKind::Binary(BinOp::Sub, left, right)
        | ExprKind::Cmp(CmpOp::Lt | CmpOp::Le, left, right) = exprs.get(expr).kind
            && [left, right].iter().all(|&it| exprs.as_const(it).is_none())
            && [left, right].iter().any(|&it| self.address_variables.is_address(exprs, it))
        {
            let addresses = [left, right].map(|it| without_casts(exprs, it));
            let [left, right] = addresses.map(|it| self.value(it));
            self.emit(Instruction::RequireRealDistance { left, right });
        }
    }
}
