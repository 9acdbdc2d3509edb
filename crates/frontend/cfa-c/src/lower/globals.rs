// SPDX-License-Identifier: Apache-2.0
//! `errno` and the global variables of the C library and of installed libraries.
//!
//! They are modelled only in programs that mention them. `errno` is a variable unless its address
//! escapes, so that a counterexample may pass a call that clobbers it as long as it is not read.

use std::sync::Arc;

use c_libc::names::{GLOBALS, Initial};
use c_libc::{errno_escapes, is_errno};
use cfa::ir::{HavocOrigin, Op, Scope as VarScope};
use cfa::{Filling, ObjectOp};

use crate::ast::{ExprRef, Range};
use crate::layout::{leaves, size_align};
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
        self.set_by_library(name, &lvalue.place, &lvalue.ty, range);
    }

    /// The header that has the declaration at `range`, if it belongs to an installed library other
    /// than the C library.
    pub(super) fn installed_header_at(&self, range: Range) -> Option<&str> {
        let header = c_sema::symbols::system_header_at(&self.sources[self.file].text, range.0);
        let is_installed = c_libc::installed::is_installed(header, self.options);
        header.filter(|header| is_installed && !c_spec::library::has_header(header))
    }

    /// Gives the variable `name` of a library any contents, on which no counterexample may depend.
    pub(super) fn set_by_library(&mut self, name: &str, place: &Place, ty: &Type, range: Range) {
        let what = format!("value that its library gives '{name}'");
        self.set_unmodelled(name, what.into(), place, ty, range);
    }

    /// Gives the variable `name` unmodelled contents, which the noun phrase `what` describes.
    pub(super) fn set_unmodelled(
        &mut self,
        name: &str,
        what: Arc<str>,
        place: &Place,
        ty: &Type,
        range: Range,
    ) {
        let origin = HavocOrigin::Unmodelled { what: what.clone() };
        match (place, leaves(ty, self.records, self.machine, PARTS)) {
            (Place::Vars(slots, _), _) => {
                for slot in slots.iter() {
                    self.emit(Op::Havoc { var: slot.var, origin: origin.clone() }, range);
                }
            }
            (Place::Memory(_), Some(parts)) if !parts.is_empty() => {
                for part in parts {
                    let value = self.any_integer(origin.clone(), part.ty, range);
                    let place = self.offset_place(place, part.offset);
                    self.store_at(&place, value, range);
                }
            }
            (&Place::Memory(to), _) if let Some(object) = self.declared_object(to) => {
                let (bytes, word) = (object.size, self.machine.size_type());
                let layout = size_align(ty.innermost_element(), self.records, self.machine);
                let alignment = layout.map_or(1, |(_, alignment)| alignment);
                // The largest power of two that divides all three.
                let unit = 1 << (bytes | alignment | u64::from(word.bits / 8)).trailing_zeros();
                let has_pointers = c_libc::has_pointers(ty, self.records);
                let value = Filling::Unmodelled { what, unit, has_pointers, is_partial: false };
                let size = self.exprs.constant(word, bytes.into());
                self.emit(ObjectOp::Fill { to, value, size }.into(), range);
            }
            _ => self.unsupported(format!("'{name}' of a library with this type"), range),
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
            self.memory.library_variables.insert(self.inits[at].span);
            self.inits[at].ops = self.captured(|lower| match initial {
                Initial::Value(0) => lower.static_zero(&lvalue.place, &lvalue.ty, (0, 0)),
                _ => lower.write_global(name, value, (0, 0)),
            });
        }
    }
}
