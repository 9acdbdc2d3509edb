// SPDX-License-Identifier: Apache-2.0
//! Lexical scopes, and the name table that the program keeps for later lookups.

use std::sync::Arc;

use cfa::names::Declaration;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::{Param, Range};
use crate::qualifiers::Qualification;
use crate::types::Type;

use super::lvalue::{Place, Slot};
use super::{Binding, Lower, Tag};

/// A lexical scope.
#[derive(Default)]
pub(super) struct Scope<'a> {
    pub(super) names: FxHashMap<&'a str, Binding>,
    pub(super) tags: FxHashMap<&'a str, Tag>,
    pub(super) qualifications: FxHashMap<&'a str, Qualification>,
    /// The alignments that declarations request, in bytes; `None` if one is not a constant.
    pub(super) alignments: FxHashMap<&'a str, Option<u64>>,
    /// Enumeration constants of type `int` that have the type of their enumeration in C23.
    pub(super) retyped_in_c23: FxHashSet<&'a str>,
    /// The names that denote objects with linkage.
    pub(super) linked: FxHashSet<&'a str>,
    /// The source range of the scope.
    pub(super) range: Range,
    /// Whether it is the block of a statement expression.
    pub(super) has_value: bool,
}

impl Scope<'_> {
    pub(super) fn of(range: Range) -> Self {
        Scope { range, ..Scope::default() }
    }
}

impl<'a> Lower<'a> {
    /// Binds a name in the innermost scope, visible from offset `from` or else throughout.
    pub(super) fn bind(&mut self, name: &'a str, binding: Binding, from: Option<u32>) {
        let (start, end) = self.scopes.last().expect("there is a scope").range;
        self.declare(name, &binding, (from.unwrap_or(start), end));
        self.scopes.last_mut().expect("there is a scope").names.insert(name, binding);
    }

    /// Records a binding and its visibility in the name table.
    pub(super) fn declare(&mut self, name: &str, binding: &Binding, visible: Range) {
        let part = |slot: &Slot| {
            // `f::s.x#2` is the member `.x` of the second `s` of `f`.
            let full = &self.vars[slot.var.index()].name;
            let own = full.rsplit("::").next().unwrap_or(full).split('#').next().unwrap_or(full);
            let path = own.strip_prefix(name).filter(|path| !path.contains('@'))?;
            Some((slot.var, Arc::<str>::from(path)))
        };
        let (parts, pointer) = match binding {
            Binding::Var(var, ty) => (vec![(*var, "".into())], matches!(ty, Type::Pointer(_))),
            // A union or a structure of bit-fields is one variable without a name for its bits.
            Binding::Place(Place::Vars(slots, 0), _) => (
                slots.iter().filter_map(part).filter(|(_, path)| !path.is_empty()).collect(),
                false,
            ),
            _ => (Vec::new(), false),
        };
        let visible = self.span(visible);
        self.declarations.push(Declaration { name: name.into(), visible, parts, pointer });
    }

    /// Leaves the scope of a parameter list, keeping its tags and enumeration constants for a body.
    pub(super) fn leave_prototype(&mut self, params: &'a [Param<'a>]) {
        let mut scope = self.scopes.pop().expect("the parameters have a scope");
        scope.names.retain(|_, binding| !matches!(binding, Binding::Place(..)));
        if !scope.names.is_empty() || !scope.tags.is_empty() {
            self.prototypes.insert(params.as_ptr(), scope);
        }
    }

    /// Enters the scope of a function definition, which continues that of its parameter list.
    pub(super) fn enter_function(&mut self, params: &'a [Param<'a>], range: Range) {
        let scope = self.prototypes.remove(&params.as_ptr()).unwrap_or_default();
        self.scopes.push(Scope { range, ..scope });
    }

    pub(super) fn lookup(&self, name: &str) -> Option<&Binding> {
        self.scopes.iter().rev().find_map(|scope| scope.names.get(name))
    }
}
