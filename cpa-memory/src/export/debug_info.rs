// SPDX-License-Identifier: Apache-2.0
//! The names and C types of a program's variables, which a module lacks.

use std::collections::BTreeMap;
use std::ops::Range;

use cfa::names::Declaration;
use cfa::{IntTy, ObjectId, Span};

/// What is needed to describe a state in terms of the source.
#[derive(Debug, Default)]
pub struct DebugInfo {
    /// The declared names. Those that denote no variable have the type [`Type::Other`], and may
    /// still hide a variable.
    pub variables: Vec<Variable>,
    /// The members of each structure and union, without bit-fields.
    pub records: Vec<Vec<Member>>,
    /// The bytes of each object whose stores were removed as dead. States may have stale values
    /// for them.
    pub optimised_out: BTreeMap<ObjectId, Vec<Range<i64>>>,
}

/// A name with its type and storage.
#[derive(Debug)]
pub struct Variable {
    /// The name, its scope, and the variables of the module that hold its value.
    pub declaration: Declaration,
    /// The declared type.
    pub ty: Type,
    /// The object that holds the value, if that lies in memory.
    pub object: Option<ObjectId>,
}

/// A member of a structure or union.
#[derive(Debug)]
pub struct Member {
    /// The name; `None` for an anonymous structure or union.
    pub name: Option<String>,
    /// The distance in bytes from the start of the record.
    pub offset: u64,
    /// The declared type.
    pub ty: Type,
}

/// A type of C.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Type {
    /// An integer type, an enumeration or `_Bool`.
    Integer(IntTy),
    /// A pointer, with the type of its target.
    Pointer(Box<Type>),
    /// An array, with the type and the number of its elements.
    Array(Box<Type>, u64),
    /// A structure or union, by its index in [`DebugInfo::records`].
    Record(usize),
    /// A type whose values are not described.
    Other,
}

impl Type {
    /// The type that a pointer or array leads to.
    pub(super) fn target(&self) -> Option<&Type> {
        match self {
            Self::Pointer(target) | Self::Array(target, _) => Some(target),
            Self::Integer(_) | Self::Record(_) | Self::Other => None,
        }
    }
}

impl DebugInfo {
    /// The variables in scope at `place`, the latest declaration first.
    pub(super) fn variables_at(&self, place: Span) -> Vec<&Variable> {
        let mut found = Vec::from_iter(self.variables.iter().filter(|variable| {
            let Span { file, start, end } = variable.declaration.visible;
            file == place.file && (start..end).contains(&place.start)
        }));
        found.sort_by_key(|variable| variable.declaration.visible.start);
        found.reverse();
        let mut names = rustc_hash::FxHashSet::default();
        found.retain(|variable| names.insert(&*variable.declaration.name));
        found
    }
}
