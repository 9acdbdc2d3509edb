// SPDX-License-Identifier: Apache-2.0
//! Source-level names, scopes and loop statements, for witnesses and reports.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::checked::CheckedModule;
use crate::ids::{NodeId, VarId};
use crate::ir::Span;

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
    /// Whether the declared object is a pointer.
    pub pointer: bool,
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
    /// The variables in scope at a byte offset, with their names.
    pub fn names_at(&self, file: u32, at: u32) -> BTreeMap<VarId, Name> {
        // Later declarations shadow earlier ones.
        let mut meant: BTreeMap<&str, &Declaration> = BTreeMap::new();
        for declaration in &self.declarations {
            let visible = declaration.visible;
            if visible.file == file && visible.start <= at && at < visible.end {
                let known = meant.entry(&declaration.name).or_insert(declaration);
                if known.visible.start <= visible.start {
                    *known = declaration;
                }
            }
        }
        let named = |declaration: &&Declaration| {
            let Declaration { name, pointer, .. } = *declaration;
            let (name, pointer) = (name.clone(), *pointer);
            declaration.parts.clone().into_iter().map(move |(var, path)| {
                let text = format!("{name}{path}");
                (var, Name { text, pointer: pointer && path.is_empty() })
            })
        };
        meant.values().flat_map(named).collect()
    }
}
