// SPDX-License-Identifier: Apache-2.0
//! `errno` and the global variables of the C library.
//!
//! They are modelled only in programs that mention them. `errno` is a variable unless its address
//! escapes, so that a counterexample may pass a call that clobbers it as long as it is not read.

use c_libc::names::{GLOBALS, Initial};
use c_libc::{errno_escapes, is_errno};
use cfa::ir::{HavocOrigin, Op, Scope as VarScope};

use crate::ast::{ExprRef, Range};
use crate::layout::leaves;
use crate::types::Type;

use super::lvalue::{Lvalue, PARTS, Place, Slot};
use super::{Binding, Init, Lower, Rank, Val};

/// The size of glibc's `FILE` in bytes; an upper bound for both data models.
pub(super) const STREAM_SIZE: u64 = 216;

fn lvalue_of(binding: &Binding) -> Option<Lvalue> {
    match binding {
        Binding::Var(var, ty) => {
            Some(Lvalue::new(Place::Vars([Slot { offset: 0, var: *var }].into(), 0), ty.clone()))
        }
        Binding::Place(place, ty) => Some(Lvalue::new(place.clone(), ty.clone())),
        _ => None,
    }
}

impl Lower<'_> {
    /// Gives a member of glibc's `FILE` an unmodelled value before it is accessed. The real library changes
    /// members such as `_flags` in each call, and gnulib reads them, but no model keeps them up to date.
    pub(super) fn forget_member_of_stream(
        &mut self,
        record: &Lvalue,
        name: &str,
        member: &Lvalue,
        range: Range,
    ) {
        let is_stream = name.starts_with('_')
            && self.machine.has_glibc()
            && self.model.names_record("_IO_FILE", &record.ty);
        // A constant address is that of `offsetof`.
        let is_in_object = matches!(record.place, Place::Memory(address) if self.exprs.as_const(address).is_none());
        if !is_stream || !is_in_object || self.execution.is_some() || self.at_file_scope() {
            return;
        }
        let origin = cfa::HavocOrigin::Unmodelled { what: format!("'{name}' of a stream").into() };
        if member.ty.storage(self.machine).is_some()
            && let Val::Int(value, _) = self.havoc(origin, &member.ty, range)
        {
            self.store_at(&member.place, value, range);
        }
    }

    /// Defines `errno` if the program uses it.
    pub(super) fn define_errno(&mut self) {
        let Some(func) = self.library_function("__errno_any") else { return };
        let escapes = self.asts.iter().any(errno_escapes);
        let binding = self.static_binding(
            "(errno)",
            "errno",
            Type::int(self.machine),
            escapes,
            Some(0),
            None,
        );
        self.set_role(&binding, cfa::Role::Errno);
        let Some(errno) = lvalue_of(&binding) else { return };
        let ops = self.captured(|lower| lower.static_zero(&errno.place, &errno.ty, (0, 0)));
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.funcs[func.index()].span });
        self.libc.errno = Some(errno.place);
    }

    /// `errno`, if the expression denotes it.
    pub(super) fn as_errno(&self, at: ExprRef) -> Option<Lvalue> {
        let place =
            self.libc.errno.as_ref().filter(|_| is_errno(self.ast(), self.ast().expr(at)))?;
        Some(Lvalue::new(place.clone(), Type::int(self.machine)))
    }

    /// Gives `errno` an unmodelled value.
    pub(super) fn clobber_errno(&mut self, range: Range) {
        self.call_if_linked("__errno_any", Vec::new(), range);
    }

    /// A global variable that the program uses without defining it, and the index of its
    /// initialiser.
    fn imported_global(&mut self, name: &str) -> Option<(Lvalue, usize)> {
        let lvalue = lvalue_of(
            self.externals.get(name).filter(|_| self.preanalysis.is_function_taken(name))?,
        )?;
        let key = self.init_key(&lvalue.place)?;
        let at = *self.init_of.get(&key)?;
        (self.inits[at].rank == Rank::Declared).then_some((lvalue, at))
    }

    /// Reads a global variable of the library, if the program uses it. See
    /// [`c_libc::Caller::read_global`].
    pub(super) fn read_global(&mut self, name: &str, range: Range) -> Option<Val> {
        let (lvalue, _) = self.imported_global(name)?;
        Some(self.rvalue(lvalue, range))
    }

    /// Writes a value, or else an unmodelled one, to a global variable of the library or to
    /// `errno`.
    pub(super) fn write_global(&mut self, name: &str, value: Option<Val>, range: Range) {
        if name == "errno"
            && let Some(place) = self.libc.errno.clone()
        {
            let errno = Lvalue::new(place, Type::int(self.machine));
            self.write_variable(name, errno, value.clone(), range);
        }
        if let Some((lvalue, _)) = self.imported_global(name) {
            self.write_variable(name, lvalue, value, range);
        }
    }

    fn write_variable(&mut self, name: &str, lvalue: Lvalue, value: Option<Val>, range: Range) {
        if let Some(value) = value.filter(|_| lvalue.ty.storage(self.machine).is_some()) {
            let value = self.convert_int(value, &lvalue.ty, range);
            self.store_at(&lvalue.place, value, range);
            return;
        }
        let origin = HavocOrigin::Unmodelled {
            what: format!("value that the C library gives '{name}'").into(),
        };
        if let Place::Vars(slots, _) = &lvalue.place {
            slots.iter().for_each(|slot| {
                self.emit(Op::Havoc { var: slot.var, origin: origin.clone() }, range)
            });
            return;
        }
        let Some(parts) = leaves(&lvalue.ty, self.records, self.machine, PARTS) else {
            return self.unsupported(format!("'{name}' of the C library with this type"), range);
        };
        for part in parts {
            let var = self.temporary(part.ty);
            self.emit(Op::Havoc { var, origin: origin.clone() }, range);
            let (place, value) =
                (self.offset_place(&lvalue.place, part.offset), self.exprs.var(var, part.ty));
            self.store_at(&place, value, range);
        }
    }

    /// Replaces the arbitrary initial values of the library's variables by the real ones.
    pub(super) fn initialise_library_globals(&mut self) {
        for (name, initial) in GLOBALS.into_iter().chain([("errno", Initial::Value(0))]) {
            let Some((lvalue, at)) = self.imported_global(name) else { continue };
            let value = match initial {
                Initial::Value(value) => Some(self.constant(value, Type::int(self.machine))),
                Initial::Stream => self
                    .object(format!("(*{name})").into(), (STREAM_SIZE, 8), VarScope::Global, false)
                    .inspect(|&addr| {
                        let object = self.exprs.as_address(addr).map(|(object, _)| object);
                        self.memory.standard_streams.extend(object);
                    })
                    .map(|addr| Val::Int(addr, Type::Pointer(Type::Void.into()))),
                Initial::Unmodelled => None,
            };
            self.inits[at].ops = self.captured(|lower| match initial {
                Initial::Value(0) => lower.static_zero(&lvalue.place, &lvalue.ty, (0, 0)),
                _ => lower.write_global(name, value, (0, 0)),
            });
        }
    }
}
