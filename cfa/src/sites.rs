// SPDX-License-Identifier: Apache-2.0
//! Source-level information about loop statements, for program transformations.
//!
//! A [`LoopSite`] ties a statement to its subgraph of the CFA and to the names in scope. A loop
//! that is made of `goto` has one if it has a single entry. [`LoopSites`] also records the effects of the source that the CFA
//! omits because no analysis of the CFA can observe them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use crate::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use crate::ir::{IntTy, Op, Span};
use crate::types::Type;

/// Which statement a loop is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SiteKind {
    /// `while (C) B`
    While,
    /// `do B while (C);`
    DoWhile,
    /// `for (I; C; S) B`
    For,
    /// `L: B`, or `goto L; S; L: B`, where `B` and `S` are runs of statements with jumps back to `L`
    /// or to `S`. No other jump leads into the loop. The loop has no condition.
    Goto {
        /// The offset of `B`.
        after_label: u32,
    },
}

/// The loop statements of a program and the names around them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LoopSites {
    /// The types of the expressions in the user's files that are pointers or arrays, and of the
    /// assigned lvalues other than bit-fields.
    pub types: Arc<BTreeMap<Span, Type>>,
    /// Whether the storage unit of a bit-field may extend beyond its object.
    pub has_packed_fields: bool,
    /// The loop statements outside library models; a loop precedes the loops nested in it.
    pub sites: Vec<LoopSite>,
    /// The variables declared at file scope.
    pub variables: Vec<FileVariable>,
    /// The functions declared at file scope.
    pub functions: Vec<FileFunction>,
    /// The operations that dead-store elimination replaced by [`Op::Skip`]. They have no region.
    pub dead_stores: BTreeMap<EdgeId, Op>,
    /// Accesses to variables whose type has no representation in the CFA, with the variable's name.
    pub opaque_accesses: BTreeMap<NodeId, String>,
    /// The constructs whose lowering relies on an assumption, such as volatile accesses.
    pub assumptions: Vec<(Span, String)>,
    /// The weak symbols, which another translation unit may override.
    pub weak: BTreeSet<String>,
    /// The global temporaries that pass returned structures.
    pub return_slots: BTreeSet<VarId>,
    /// The address in the module, and the size in bytes, of each array that is converted to a pointer.
    pub arrays: Vec<(ExprId, u64)>,
}

/// A loop statement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoopSite {
    /// The kind of loop statement.
    pub kind: SiteKind,
    /// The whole statement.
    pub span: Span,
    /// The enclosing function.
    pub func: FuncId,
    /// The enclosing loop statement, as an index into [`LoopSites::sites`].
    pub parent: Option<usize>,
    /// The loop's subgraph; `None` if its condition or its body is unreachable.
    pub graph: Option<LoopGraph>,
    /// What the loop's text contains.
    pub syntax: LoopSyntax,
    /// The variables declared in the loop's condition, step or body, as indices into
    /// `Program::vars`.
    pub inner_vars: Range<usize>,
    /// The objects declared in the loop's condition, step or body, as indices into
    /// `Program::objects`.
    pub inner_objects: Range<usize>,
    /// The block-scope variables visible at the loop head.
    pub locals: Vec<Visible>,
    /// The block-scope names other than `locals` that are visible at the loop head. These names
    /// hide names of file scope.
    pub hidden: BTreeSet<String>,
}

/// The subgraph of a loop statement, without the first clause of a `for`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoopGraph {
    /// Where each iteration begins: `body` for a `do`, otherwise `test`.
    pub head: NodeId,
    /// Where the evaluation of the condition begins. It ends at `body` or at `exit`.
    pub test: NodeId,
    /// Where the body begins. Together with the step of a `for` it ends at `test`.
    pub body: NodeId,
    /// The location after the statement, if it is reachable.
    pub exit: Option<NodeId>,
    /// The locations of the statement; incomplete if a jump leads to its [`LoopSyntax::labels`] from outside.
    pub nodes: BTreeSet<NodeId>,
}

/// The syntactic features of a loop that its CFA does not show: labels, and statement expressions
/// in its header.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct LoopSyntax {
    /// Whether the loop contains labels, or cases of an enclosing `switch`.
    pub labels: bool,
    /// Whether the condition or another clause of the loop contains a GNU statement expression,
    /// `({ ... })`.
    pub header_statements: bool,
}

/// A C variable that is in scope at a loop or in a file, with its name and its representation in
/// the CFA.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Visible {
    /// The variable's name.
    pub name: String,
    /// The declared type.
    pub ty: Type,
    /// How the CFA represents the variable.
    pub storage: VisibleStorage,
    /// Scalar lvalues that together cover the variable; `None` if there are none such, or too many.
    pub parts: Option<Vec<Part>>,
}

/// How the CFA represents a named variable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum VisibleStorage {
    /// The C variable is held in the given CFA variables, each with its offset in bytes.
    Vars(Vec<(u64, VarId)>),
    /// The variable is an object at a fixed address.
    Object(crate::ObjectId),
    /// The variable is a dynamically allocated object, at the given address in the module.
    Allocated(ExprId),
    /// The CFA does not represent the variable.
    Elsewhere,
}

/// A scalar lvalue within a variable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Part {
    /// The lvalue's C syntax: `x`, `s.next`, `a[2]`.
    pub text: String,
    /// The lvalue's type.
    pub ty: ScalarType,
    /// The bits of the variable that the lvalue occupies.
    pub bits: Range<u64>,
}

/// The type of a scalar.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ScalarType {
    /// `_Bool`
    Bool,
    /// An integer or enumeration.
    Int(IntTy),
    /// `float`
    Float,
    /// `double`
    Double,
    /// A pointer.
    Pointer,
}

/// A function as a file declares it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileFunction {
    /// The index of the source file that declares the function.
    pub file: u32,
    /// The byte offset of the function's first declaration.
    pub declared: u32,
    /// The function's name.
    pub name: String,
    /// What the function returns, if that is a scalar; `Some(None)` for `void`.
    pub returns: Option<Option<ScalarType>>,
    /// Whether the function may be called without arguments.
    pub plain: bool,
}

/// A variable of a file: visible after its first declaration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileVariable {
    /// The index of the source file that declares the variable.
    pub file: u32,
    /// The byte offset of the variable's first declaration.
    pub declared: u32,
    /// The variable.
    pub variable: Visible,
}
