// SPDX-License-Identifier: Apache-2.0
//! Prints the pointers and the integers of guesses as side-effect-free C at the loop head.
//!
//! In a term of the CFA a pointer is a number. It is printed as its offset for CBMC, and otherwise as
//! its address. Memory is read unless its pointer is null: `s->n` is `(s ? *(int *)((char *)s + 8) : 0)`.

use std::collections::BTreeMap;

use cfa::names::Name;
use cfa::{ObjectId, ScalarType, VarId};
use cfa_passes::iteration::Base;

use super::{Builtins, Code, SIZE};
use crate::builder::Term;
use crate::emit::subtraction::c_expression;
use crate::strategy::memory::iteration::{Cell, object_of};

/// The C expression `(char *)pointer + bytes`.
pub(super) fn displaced(pointer: &str, bytes: i64) -> String {
    match bytes {
        0 => format!("(char *){pointer}"),
        _ => format!("(char *){pointer} + {bytes}"),
    }
}

/// C code that yields `value`, or 0 if `pointer` is null. A pointer that is written as an address
/// is never null.
pub(super) fn unless_null(pointer: &str, value: &str) -> String {
    if pointer.starts_with('&') { value.to_owned() } else { format!("{pointer} ? {value} : 0") }
}

fn load(pointer: &str, bytes: i64, ty: &str) -> String {
    format!("({})", unless_null(pointer, &format!("*({ty} *)({})", displaced(pointer, bytes))))
}

impl<'a> Code<'a> {
    /// A C expression for `base`, the pointer from which a guessed range of the frame is measured;
    /// `None` if it cannot be written at the loop.
    pub(super) fn base(&self, base: &Base) -> Option<String> {
        match base {
            Base::Object(object) => self.address(*object),
            Base::Value(value) => {
                self.pointer(self.site.program.checked.module.exprs.converted_var(*value)?)
            }
            Base::Loaded(cell, offset) => Some(load(&self.base(cell)?, *offset, "char *")),
        }
    }

    fn address(&self, object: ObjectId) -> Option<String> {
        Some(format!("&{}", self.site.owner_of_object(object)?.name))
    }

    /// A C expression for the pointer that `var` stands for: the address of an object, the contents
    /// of a cell, or a pointer variable. Returns `None` if `var` is no pointer or cannot be written
    /// at the loop.
    pub(super) fn pointer(&self, var: VarId) -> Option<String> {
        if let Some(object) = object_of(var) {
            return self.address(object);
        }
        if let Some(cell) = self.cell(var) {
            return if self.iteration.is_pointer(var) {
                self.contents(cell, "char *")
            } else {
                None
            };
        }
        match self.site.owner_at(var) {
            Some(owner) => Some(format!("&{}", owner.name)),
            None => self.site.name(var).filter(|name| name.pointer).map(|name| name.text),
        }
    }

    pub(super) fn cell(&self, var: VarId) -> Option<&'a Cell<'a>> {
        self.iteration.cells.iter().find(|cell| cell.var == var)
    }

    /// A C expression that reads `cell` as the type `ty`. Returns `None` unless the address is a
    /// loop-invariant pointer plus a constant, since an index may be invalid before the loop.
    fn contents(&self, cell: &Cell<'a>, ty: &str) -> Option<String> {
        let (pointer, offset) = self.split(cell.addr)?;
        let bytes = offset.as_const()?.try_into().ok()?;
        (self.invariant.slope(cell.addr)? == 0).then(|| load(&pointer, bytes, ty))
    }

    /// Splits an address into the C text of its base pointer and a signed offset in bytes; `None`
    /// unless it has exactly one pointer that can be written in C.
    fn split(&self, address: Term<'a>) -> Option<(String, Term<'a>)> {
        let (base, offset) = self.iteration.split(address)?;
        Some((self.pointer(base)?, offset))
    }

    /// Prints an address as a C expression of type `char *`, which is null if the base pointer is.
    /// Returns `None` if C cannot express it at the loop.
    pub(super) fn place(&mut self, address: Term<'a>) -> Option<String> {
        let (pointer, offset) = self.split(address)?;
        Some(unless_null(&pointer, &format!("(char *){pointer} + ({})", self.integer(offset)?)))
    }

    /// Prints a term as an integer expression of C, if possible. If the term refers to values at
    /// the entry of the loop, also emits the declarations that save them.
    pub(super) fn integer(&mut self, term: Term<'a>) -> Option<String> {
        let mut names = BTreeMap::new();
        for var in term.vars() {
            names.insert(var, Name { text: self.number(var)?, pointer: false });
        }
        c_expression(self.site.program, &self.builder.exprs(), term.id, &names)
    }

    fn number(&mut self, var: VarId) -> Option<String> {
        if let Some(name) = self.auxiliaries.get(&var) {
            return Some(name.clone());
        }
        let mut carried = self.invariant.carried.iter();
        if let Some((&original, carried)) = carried.find(|(_, carried)| carried.saved == var) {
            let value = self.number(original)?;
            let name = self.save(carried.first.ty().c_name(), "first", &value);
            self.auxiliaries.insert(var, name.clone());
            return Some(name);
        }
        match (self.pointer(var), self.builtins, self.cell(var)) {
            (Some(pointer), Builtins::Cbmc, _) => Some(self.builtin("POINTER_OFFSET", &pointer)),
            (Some(pointer), Builtins::Competition, _) => Some(format!("(({SIZE}){pointer})")),
            (None, _, Some(cell)) => self.contents(cell, cell.ty.c_name()),
            (None, _, None) => {
                let part = self.site.lvalue(var)?;
                matches!(part.ty, ScalarType::Int(_) | ScalarType::Bool).then(|| part.text.clone())
            }
        }
    }
}
