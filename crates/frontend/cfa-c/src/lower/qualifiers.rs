// SPDX-License-Identifier: Apache-2.0
//! The protection of constant objects, and accesses to volatile ones.

use c_sema::{Declaration, tables};

use crate::ast::{Expr, ExprRef};

use super::assumptions::Assumption;
use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Makes a static object read-only if it is defined as `const` and writes to constants are
    /// checked. The initialiser of a large such object is evaluated to a table.
    pub(super) fn protect_constant(&mut self, declaration: &Declaration<'a>, binding: &Binding) {
        let unit = self.unit();
        if self.checks.has(cfa::Fault::WriteToConstant)
            && declaration.spelling.qualifiers().constant
            && let Some(object) = self.object_of(binding)
        {
            object.constant = true;
            if let Some(init) = declaration.initialiser {
                object.table = tables::evaluate(unit, &declaration.ty, init, object.size);
            }
        }
    }

    /// If the expression just lowered accesses a volatile object other than as an input, reports
    /// the assumption that only the program changes the object. Casting the qualifier away and
    /// passing the address to a library function count as accesses.
    pub(super) fn note_access(&mut self, at: ExprRef, value: &Val) {
        if !self.has_qualifiers[self.file] {
            return;
        }
        let (unit, firmware) = (self.unit(), &self.options.firmware);
        let is_input = firmware.volatile_inputs && !matches!(value, Val::Aggregate(..));
        let accesses = match *self.ast().expr(at) {
            _ if matches!(value, Val::Aggregate(_, ty) if unit.has_volatile_member(ty)) => true,
            Expr::Cast(..) => value.pointee().is_some() && unit.accesses_volatile(at),
            Expr::Call(callee, _) => unit.accesses_volatile(at) && !self.is_user_function(callee),
            _ => unit.accesses_volatile(at) && !is_input,
        };
        if accesses && self.unevaluated_at.is_none() {
            let assumption = if firmware.volatile_inputs {
                Assumption::VolatileScalars
            } else if firmware.device_memory.is_empty() {
                Assumption::Volatile
            } else {
                Assumption::VolatileOutsideDevices
            };
            self.rely_on(assumption, self.expr_range(at));
            // A loop that polls the object waits for a change, so it is not reported as a hang.
            if self.checks.has(cfa::Fault::NonTermination) {
                let origin = cfa::HavocOrigin::Unmodelled { what: cfa::termination::POLL.into() };
                self.any_integer(origin, cfa::IntTy::INT, self.expr_range(at));
            }
        }
    }

    fn is_user_function(&self, callee: ExprRef) -> bool {
        matches!(self.ast().expr(callee), Expr::Ident(name)
            if matches!(self.binding(callee), Some(Binding::Func(_))) && self.symbols.definition(self.file, name).is_some())
    }
}
