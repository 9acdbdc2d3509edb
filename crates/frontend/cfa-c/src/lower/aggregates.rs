// SPDX-License-Identifier: Apache-2.0
//! Structures and unions as values. Small ones are passed in variables. A large argument is passed
//! by address and copied by the callee, and a large result is written through a hidden parameter.

use c_expand::copies;

use crate::ast::{ExprRef, Range};
use crate::layout::leaves;
use crate::types::Type;

use super::lvalue::{PARTS, Place};
use super::{Binding, Lower, Val};

impl Lower<'_> {
    /// Whether `ty` is a structure or union with too many leaves to be split into variables, so
    /// that its values are passed in memory.
    pub(super) fn is_large(&self, ty: &Type) -> bool {
        matches!(ty, Type::Record(index) if self.records[*index].layout.is_some())
            && leaves(ty, self.records, self.machine, PARTS).is_none()
    }

    /// Copies an object of type `ty`, leaving the padding of the copy unspecified. See
    /// [`copies::copy`].
    pub(super) fn copy(&mut self, to: &Place, from: &Place, ty: &Type, range: Range) {
        copies::copy(&mut self.emitter(range), to, from, ty);
    }

    /// The chunk size in bytes for copying an object of type `ty`. See [`copies::unit_of`].
    pub(super) fn unit_of(&self, ty: &Type) -> u32 {
        copies::unit_of(ty, self.records, self.machine)
    }

    /// Temporary storage for a structure of any size.
    pub(super) fn value_place(&mut self, ty: &Type, range: Range) -> Place {
        if self.is_large(ty) {
            self.temporary_object("(value)", ty, range)
        } else {
            self.temporary_place(ty)
        }
    }

    /// An unnamed object in memory, which the caller must initialise.
    pub(super) fn temporary_object(&mut self, name: &str, ty: &Type, range: Range) -> Place {
        let (binding, lifetime) = self.local_binding(name, ty.clone(), true, true, range.0, None);
        self.start_lifetime(&lifetime, true, range);
        match binding {
            Binding::Place(place, _) => place,
            _ => Place::Unmodelled("structure whose layout is not known".into()),
        }
    }

    /// `return value;` in a function whose result is a structure or has a multiword type.
    pub(super) fn return_record(&mut self, value: ExprRef, range: Range) {
        let signature = &self.signatures[self.cx.func.index()];
        let result = match self.cx.ret_address {
            Some(var) => Some(Place::Memory(self.exprs.var(var, self.machine.size_type()))),
            None => signature.ret_parts.clone().map(|parts| Place::Vars(parts, 0)),
        };
        let (mut value, ty) = (self.value(value), self.cx.ret.clone());
        if ty.is_multiword() {
            c_expand::arith::check_conversion(&mut self.emitter(range), &value, &ty);
            value = self.convert(value, &ty, range);
        }
        match (self.clean_up_function(value, range), result) {
            (Val::Aggregate(from, ty), Some(to)) if self.interchangeable(&ty, &self.cx.ret) => {
                self.copy(&to, &from, &ty, range);
            }
            (Val::Opaque(_, why), _) => self.unsupported(&*why, range),
            _ => self.unsupported("return of a structure of this type", range),
        }
        self.check_may_return(range);
        self.jump(self.cx.exit, range);
    }

    /// An explicit conversion. In GNU C, a cast to a union initialises the member of the operand's
    /// type.
    pub(super) fn cast(&mut self, value: Val, to: &Type, range: Range) -> Val {
        let (Type::Record(index), Val::Int(_, from) | Val::Aggregate(_, from)) = (to, &value)
        else {
            return self.convert(value, to, range);
        };
        let record = &self.records[*index];
        let mut members = record.members.iter().flatten();
        if self.before_start
            || self.at_file_scope()
            || !record.union
            || !members.any(|member| member.ty == *from && member.width.is_none())
        {
            return self.convert(value, to, range);
        }
        let (binding, lifetime) =
            self.local_binding("(value)", to.clone(), false, false, range.0, None);
        let Binding::Place(place, _) = binding else { return self.convert(value, to, range) };
        self.start_lifetime(&lifetime, false, range);
        if let Val::Aggregate(from, ty) = &value {
            self.copy(&place, from, ty, range);
        } else {
            let (expr, _) = self.integer(value, range);
            self.store_at(&place, expr, range);
        }
        Val::Aggregate(place, to.clone())
    }
}
