// SPDX-License-Identifier: Apache-2.0
//! The operators and conversions of the source with their guards, which [`c_expand::arith`] states.

use cfa::{ExprId, Fault, Operands};

use crate::ast::{Binary, Range};
use crate::lower::{Lower, Val};
use crate::types::Type;

impl Lower<'_> {
    /// [`Lower::arithmetic`] for an operator of the source, with its guards.
    pub(in crate::lower) fn checked_arithmetic(
        &mut self,
        op: Binary,
        left: Val,
        right: Val,
        range: Range,
    ) -> Val {
        let operands = [left.clone(), right.clone()];
        if let Some(any) =
            c_expand::arith::typeless_operator(&mut self.emitter(range), op, &operands)
        {
            return any;
        }
        let result = self.guarded_operator(op, left, right, range);
        c_expand::arith::check_float_result(&mut self.emitter(range), &operands, &result);
        result
    }

    /// An operator, with the guards on its operands.
    fn guarded_operator(&mut self, op: Binary, left: Val, right: Val, range: Range) -> Val {
        if left.is_bit_precise() || right.is_bit_precise() {
            return c_expand::arith::bit_precise_arithmetic(
                &mut self.emitter(range),
                op,
                left,
                right,
            );
        }
        if left.is_multiword() || right.is_multiword() {
            return c_expand::arith::arithmetic(&mut self.emitter(range), op, left, right);
        }
        if let (&Val::Int(left, Type::Pointer(_)), &Val::Int(right, Type::Pointer(_))) =
            (&left, &right)
        {
            self.relate_symbols([left, right], range);
        }
        if !self.checks.faults.is_empty() && self.file < self.library {
            match (&left, &right) {
                (
                    Val::Int(_, Type::Int(_) | Type::Bool),
                    Val::Int(_, Type::Int(_) | Type::Bool),
                ) => {
                    let [a, b] = [&left, &right].map(|value| self.promoted(value.clone(), range));
                    c_expand::arith::check_operator(&mut self.emitter(range), op, a, b);
                }
                _ if op == Binary::Sub
                    && c_expand::arith::is_origin(&mut self.emitter(range), &right) => {}
                (&Val::Int(left, Type::Pointer(_)), &Val::Int(right, Type::Pointer(_))) => {
                    self.check_relation(op, [left, right], range)
                }
                (Val::Int(_, Type::Pointer(of)), index)
                | (index, Val::Int(_, Type::Pointer(of)))
                    if matches!(op, Binary::Add | Binary::Sub) =>
                {
                    self.check_scaling(index, of, range);
                    let result = self.arithmetic(op, left, right, range);
                    self.check_in_bounds(&result, range);
                    return result;
                }
                _ => {}
            }
        }
        self.arithmetic(op, left, right, range)
    }

    /// Emits a guard unless its condition is constantly false.
    pub(in crate::lower) fn guard_if_possible(
        &mut self,
        fault: Fault,
        cond: ExprId,
        operands: Operands,
        range: Range,
    ) {
        if self.exprs.as_const(cond) != Some(0) {
            self.guard(fault, cond, operands, range);
        }
    }

    /// Converts as if by assignment, with its guard.
    pub(in crate::lower) fn convert_implicitly(
        &mut self,
        value: Val,
        to: &Type,
        range: Range,
    ) -> ExprId {
        c_expand::arith::check_conversion(&mut self.emitter(range), &value, to);
        let result = self.convert_int(value, to, range);
        self.fixed_code.note(result, to, &self.exprs, self.options);
        result
    }
}
