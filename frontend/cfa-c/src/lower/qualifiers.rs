// SPDX-License-Identifier: Apache-2.0
//! The qualifiers of declarations and expressions, and accesses to volatile objects.

use crate::ast::{Declarator, Expr, ExprRef, TypeName, TypeSpec};
use crate::layout::alignment;
use crate::qualifiers::Qualification;
use crate::types::Type;
use c_sema::declarations::Declarations;
use c_sema::qualification::Qualifications;

use super::assumptions::Assumption;
use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Records the qualifiers of a name that is declared in the current scope.
    pub(super) fn qualify(
        &mut self,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
        init: Option<ExprRef>,
    ) {
        let Some((name, (at, _))) = declarator.name() else { return };
        self.request_alignment(name, at);
        self.note_read_only(name, declarator);
        let mut found = self.spec_qualification(spec).derive(declarator);
        if let Some(init) = init.filter(|_| self.is_inferred(spec)) {
            found = self.qualification(init).rvalue().with(found.top());
        }
        self.scopes.last_mut().expect("there is a scope").qualifications.insert(name, found);
    }

    /// Records the variables of a name that is volatile or has a volatile member.
    pub(super) fn note_volatile(&mut self, name: &str, binding: &Binding) {
        let (vars, ty) = match binding {
            _ if !self.has_qualifiers[self.file] => return,
            Binding::Var(var, ty) => (vec![*var], ty),
            Binding::Place(super::Place::Vars(slots, _), ty) => {
                (slots.iter().map(|slot| slot.var).collect(), ty)
            }
            _ => return,
        };
        let scope = self.scopes.last().expect("there is a scope");
        if scope.qualifications.get(name).is_some_and(|it| it.top().volatile)
            || self.has_volatile_member(ty)
        {
            self.annotations.long_jumps.volatile.extend(vars);
        }
    }

    /// Makes a static object read-only if it is defined as `const` and writes are checked.
    pub(super) fn protect_constant(&mut self, name: &str, binding: &Binding) {
        if self.checks.has(cfa::Fault::WriteToConstant)
            && self.name_qualification(name).top().constant
            && let Binding::Place(super::Place::Memory(address), _) = *binding
            && let Some((object, _)) = self.exprs.as_address(address)
        {
            self.memory.objects[object.index()].constant = true;
        }
    }

    /// Records whether the expression that has just been lowered accesses a volatile object.
    /// Casting the qualifier away and passing the address to a library function count as accesses.
    pub(super) fn note_access(&mut self, at: ExprRef, value: &Val) {
        if !self.has_qualifiers[self.file] {
            return;
        }
        let own = self.qualification(at);
        let points_to_volatile =
            |pointer: &ExprRef| self.qualification(*pointer).target().top().volatile;
        let firmware = &self.options.firmware;
        let is_input = firmware.volatile_inputs && !matches!(value, Val::Aggregate(..));
        let accesses = match self.ast().expr(at) {
            _ if matches!(value, Val::Aggregate(_, ty) if self.has_volatile_member(ty)) => true,
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => {
                self.qualification(*target).top().volatile && !is_input
            }
            Expr::Cast(_, arg) => {
                value.pointee().is_some() && points_to_volatile(arg) && !own.target().top().volatile
            }
            Expr::Call(callee, args) => {
                args.iter().any(points_to_volatile) && !self.is_user_function(*callee)
            }
            _ => own.top().volatile && !is_input && !matches!(own, Qualification::Array(_)),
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
        }
        // The value of a statement expression outlives the scope of its names.
        if matches!(own, Qualification::Pointer(..) | Qualification::Array(_)) {
            self.remember_qualification(at, own);
        }
    }

    fn is_user_function(&self, callee: ExprRef) -> bool {
        matches!(self.ast().expr(callee), Expr::Ident(name)
            if matches!(self.lookup(name), Some(Binding::Func(_))) && self.symbols.definition(self.file, name).is_some())
    }

    /// `_Alignof(T)`, or GNU's `__alignof__(T)`, which gives the preferred alignment.
    pub(super) fn align_of(&mut self, at: ExprRef, name: &'a TypeName<'a>) -> Val {
        let range = self.expr_range(at);
        let ty = self.unevaluated(|lower| lower.sized_type(name));
        let Some(found) =
            alignment(&ty, self.type_qualification(name).top().atomic, &self.records, self.machine)
        else {
            return self.unsupported_value(format!("alignment of a {}", ty.describe()), range);
        };
        let gnu = self.sources[self.file].text[range.0 as usize..].starts_with("__alignof");
        let bytes = if gnu { found.preferred } else { found.required };
        self.constant(i128::from(bytes), Type::Int(self.machine.size_type()))
    }
}
