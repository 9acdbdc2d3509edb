// SPDX-License-Identifier: Apache-2.0
//! Source-level names, scopes and loop statements, for witnesses and reports.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::checked::CheckedModule;
use crate::ids::{NodeId, ObjectId, VarId};
use crate::ir::Span;
use crate::types::Type;

/// The name of a variable, object or function as the source has it, without the function and the
/// number that make it unique.
///
/// ```
/// assert_eq!(cfa::source_name("main::x#2"), "x");
/// assert_eq!(cfa::source_name("x"), "x");
/// ```
pub fn source_name(unique: &str) -> &str {
    let own = unique.rsplit_once("::").map_or(unique, |(_, own)| own);
    own.split_once('#').map_or(own, |(name, _)| name)
}

/// A declared name and its scope.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Declaration {
    /// The name.
    pub name: Arc<str>,
    /// The source range in which the name can be used, except where a declaration in an inner block
    /// hides it.
    pub visible: Span,
    /// The variables that hold the declared object, each with its member path: `.x`, or the empty
    /// string for a scalar. The list is empty if the object lies in memory, or if the name denotes
    /// no object.
    pub parts: Vec<(VarId, Arc<str>)>,
    /// The object that holds the value, if that lies in memory at a fixed address.
    pub object: Option<ObjectId>,
    /// The declared type; [`Kind::Other`](crate::types::Kind::Other) if the name denotes no object.
    pub ty: Type,
}

impl Declaration {
    /// Whether the name denotes a pointer that a variable of the module holds.
    pub fn is_pointer_variable(&self) -> bool {
        self.ty.is_pointer() && !self.parts.is_empty()
    }
}

/// How a loop is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoopKind {
    /// A pre-test loop: `while`, `for`.
    PreTest,
    /// A post-test loop: `do`.
    PostTest,
}

/// Relates a loop head of the CFA to its `while`, `for` or `do` statement in the source.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LoopStatement {
    /// The loop head: where the condition of a pre-test loop is evaluated next, or where the body
    /// of a post-test loop begins.
    pub head: NodeId,
    /// The statement; it begins with the keyword.
    pub span: Span,
    /// How the loop is written.
    pub kind: LoopKind,
    /// The first statement of the body; the body itself if it is no block.
    pub body: Span,
    /// Whether the body is a block with a first statement.
    pub block: bool,
}

/// The source name of a variable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Name {
    /// The C expression that denotes the variable, such as `x` or `s.x`.
    pub text: String,
    /// Whether the variable is a pointer.
    pub pointer: bool,
}

impl CheckedModule {
    /// The declarations in scope at a byte offset that no other one hides, the latest first.
    pub fn declarations_at(&self, file: u32, at: u32) -> Vec<&Declaration> {
        let is_visible = |it: &&Declaration| {
            it.visible.file == file && (it.visible.start..it.visible.end).contains(&at)
        };
        let mut found = Vec::from_iter(self.declarations.iter().filter(is_visible));
        found.sort_by_key(|declaration| declaration.visible.start);
        found.reverse();
        let mut names = rustc_hash::FxHashSet::default();
        found.retain(|declaration| names.insert(&*declaration.name));
        found
    }

    /// The variables in scope at a byte offset, with their names.
    pub fn names_at(&self, file: u32, at: u32) -> BTreeMap<VarId, Name> {
        let mut names = BTreeMap::new();
        for declaration in self.declarations_at(file, at) {
            for (var, path) in &declaration.parts {
                let text = format!("{}{path}", declaration.name);
                names.insert(*var, Name { text, pointer: declaration.is_pointer_variable() });
            }
        }
        names
    }
}
