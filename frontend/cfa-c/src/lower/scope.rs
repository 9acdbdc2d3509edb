// SPDX-License-Identifier: Apache-2.0
//! Lexical scopes, and the name table that the program keeps for later lookups.

use c_sema::environment::Environment;
use c_sema::undeclared::may_be_declared;
use cfa::names::Declaration;

use crate::ast::{Param, Range};
use crate::types::Type;

use super::lvalue::{Place, Slot};
use super::{Binding, Lower};

/// A lexical scope.
pub(super) type Scope<'a> = c_sema::environment::Scope<'a, Binding>;

impl<'a> Lower<'a> {
    /// Binds a name in the innermost scope, visible from offset `from` or else throughout.
    pub(super) fn bind(&mut self, name: &'a str, binding: Binding, from: Option<u32>) {
        let (start, end) = self.scopes.last().expect("there is a scope").range;
        self.declare(name, &binding, (from.unwrap_or(start), end));
        self.note_volatile(name, &binding);
        self.scopes.last_mut().expect("there is a scope").names.insert(name, binding);
    }

    /// Records a binding and its visibility in the name table.
    pub(super) fn declare(&mut self, name: &str, binding: &Binding, visible: Range) {
        let part = |slot: &Slot| Some((slot.var, self.vars[slot.var.index()].member.clone()?));
        let (parts, pointer) = match binding {
            Binding::Var(var, ty) => (vec![(*var, "".into())], matches!(ty, Type::Pointer(_))),
            // A union or a structure of bit-fields is one variable without a name for its bits.
            Binding::Place(Place::Vars(slots, 0), _) => {
                (slots.iter().filter_map(part).collect(), false)
            }
            _ => (Vec::new(), false),
        };
        let visible = self.span(visible);
        if self.file < self.library
            && let Some(object) = self.object_of(binding)
        {
            object.visible.get_or_insert(visible);
        }
        self.declarations.push(Declaration { name: name.into(), visible, parts, pointer });
    }

    /// Leaves the scope of a parameter list, keeping its tags and enumeration constants for a body.
    pub(super) fn leave_prototype(&mut self, params: &'a [Param<'a>]) {
        let mut scope = self.scopes.pop().expect("the parameters have a scope");
        scope.names.retain(|_, binding| !matches!(binding, Binding::Place(..)));
        if let [first, ..] = params
            && (!scope.names.is_empty() || !scope.tags.is_empty())
        {
            self.prototypes.insert((self.file, first.at), scope);
        }
    }

    /// Enters the scope of a function definition, which continues that of its parameter list.
    pub(super) fn enter_function(&mut self, params: &'a [Param<'a>], range: Range) {
        let scope = params.first().and_then(|first| self.prototypes.remove(&(self.file, first.at)));
        let scope = scope.unwrap_or_default();
        self.scopes.push(Scope { range, ..scope });
    }

    /// Rejects the use of an identifier that no scope binds. If it may be valid, it is unsupported.
    pub(super) fn undeclared(&mut self, name: &str, range: Range) {
        let construct = format!("the undeclared identifier '{name}'");
        let may_be_predefined = matches!(name, "NULL" | "true" | "false" | "nullptr")
            || c_libc::names::belongs_to_implementation(name);
        if self.tables.invalid.is_none()
            && self.file < self.library
            && !may_be_predefined
            && !may_be_declared(self.ast(), &self.sources[self.file].text, name, range.0)
        {
            self.reject(range.0, &construct, "declare it, or include the header that does");
        }
        self.unsupported(construct, range);
    }

    pub(super) fn lookup(&self, name: &str) -> Option<&Binding> {
        self.scopes.iter().rev().find_map(|scope| scope.names.get(name))
    }
}
