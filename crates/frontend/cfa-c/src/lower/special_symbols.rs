// SPDX-License-Identifier: Apache-2.0
//! References to symbols that need more than a binding: assembler labels, which are
//! unsupported, undefined weak symbols and `noreturn`.

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

use super::assumptions::Assumption;
use super::lvalue::Place;
use super::{Binding, Lower};

impl Lower<'_> {
    /// The location of a symbol that has no storage of its own: an alias, or an undefined weak
    /// symbol, whose address is null unless a library defines it.
    pub(super) fn unallocated(&mut self, name: &str) -> Option<Place> {
        if let Some(why) = self.links.alias(self.file, name) {
            return Some(Place::Unmodelled(why.into()));
        }
        if !self.links.is_undefined_weak(self.file, name) {
            return None;
        }
        Some(match self.links.is_null(name) {
            true => Place::Memory(self.exprs.constant(self.machine.size_type(), 0)),
            false => Place::Unmodelled(
                format!("address of the weak '{name}', which a library may define").into(),
            ),
        })
    }

    /// Whether `operand` names a weak object that no file defines. `pointer` is the type of its address. That address
    /// is null or lies outside the program, so the program may keep it, as a table for the linker does.
    pub(super) fn is_undefined_weak_object(&self, operand: ExprRef, pointer: &Type) -> bool {
        matches!(*self.ast().expr(operand), Expr::Ident(name) if self.links.is_undefined_weak(self.file, name))
            && !matches!(pointer, Type::Pointer(target) if matches!(**target, Type::Function(..)))
    }

    /// For a use of the identifier `name`, checks its declared type against its definition, and
    /// reports the assumptions about undefined weak symbols and inline definitions.
    pub(super) fn note_reference(&mut self, at: ExprRef, name: &str, range: Range) {
        if !matches!(self.binding(at), Some(Binding::Func(_) | Binding::Place(..))) {
            return;
        }
        self.check_declared_type(at, range);
        if self.links.is_undefined_weak(self.file, name) {
            self.rely_on(Assumption::UndefinedWeak(name.into()), range);
        }
        if self.symbols.has_divergent_inline(self.file, name) {
            self.rely_on(Assumption::ExternalDefinition(name.into()), range);
        }
    }
}
