// SPDX-License-Identifier: Apache-2.0
//! The statements at which candidate invariants are tried.

use c_syntax::ast::{Ast, Item, Range, Stmt, StmtRef};
use c_syntax::edit::Wrapper;
use cfa::Span;

/// The side of a statement on which code is inserted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Side {
    /// Before the statement begins.
    Before,
    /// After the statement has ended.
    After,
}

/// A place between two statements.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Site {
    /// The statement next to the place.
    pub statement: Span,
    /// On which side of the statement the place is.
    pub side: Side,
    /// Braces around a declaration would end its scope.
    pub(crate) is_declaration: bool,
}

impl Site {
    /// The edit that executes the statements `code` at this site.
    pub fn inserting(self, code: &str) -> Wrapper {
        let [left, right] = if self.is_declaration { ["", ""] } else { ["{", "}"] };
        let (open, close) = match self.side {
            Side::Before => (format!("{left}{code}"), right.to_owned()),
            Side::After => (left.to_owned(), format!("{code}{right}")),
        };
        Wrapper { range: self.statement.start as usize..self.statement.end as usize, open, close }
    }
}

/// The statements around an operation.
pub(crate) struct Nest {
    /// The body of the function.
    pub(crate) body: Range,
    /// The innermost statement.
    pub(crate) statement: StmtRef,
    /// The outermost loop, if there is one.
    pub(crate) outer_loop: Option<StmtRef>,
}

impl Nest {
    /// The statements around `offset`; `None` if it lies in no statement that evaluates anything.
    pub(crate) fn at(ast: &Ast<'_>, offset: u32) -> Option<Self> {
        let (body, path) = statements_around(ast, offset)?;
        let statement = *path.last()?;
        if matches!(ast.stmt(statement), Stmt::Block(_) | Stmt::Case(..) | Stmt::Labeled(..)) {
            return None;
        }
        let is_loop = |&it: &StmtRef| {
            matches!(ast.stmt(it), Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. })
        };
        Some(Self { body, statement, outer_loop: path.into_iter().find(is_loop) })
    }
}

/// The text of the function body around `offset`, and the statements around `offset`, outermost first.
pub(crate) fn statements_around(ast: &Ast<'_>, offset: u32) -> Option<(Range, Vec<StmtRef>)> {
    let has_offset = |&statement: &StmtRef| {
        let (start, end) = ast.stmt_range(statement);
        (start..end).contains(&offset)
    };
    let body = ast.items.iter().find_map(|item| match item {
        Item::Function { body, .. } => Some(*body).filter(has_offset),
        Item::Decl(_) => None,
    })?;
    let inner = |&outer: &StmtRef| children(ast.stmt(outer)).into_iter().find(has_offset);
    Some((ast.stmt_range(body), std::iter::successors(Some(body), inner).collect()))
}

/// The statements directly within a statement, except the first clause of a `for`.
pub(crate) fn children(statement: &Stmt<'_>) -> Vec<StmtRef> {
    match statement {
        Stmt::Block(all) | Stmt::Case(_, all) => all.clone(),
        Stmt::If(arms, otherwise) => arms.iter().map(|&(_, arm)| arm).chain(*otherwise).collect(),
        Stmt::While(_, body)
        | Stmt::DoWhile(body, _)
        | Stmt::For { body, .. }
        | Stmt::Switch(_, body)
        | Stmt::Labeled(_, body)
        | Stmt::Defer(body) => vec![*body],
        Stmt::Empty
        | Stmt::Expr(_)
        | Stmt::Decl(_)
        | Stmt::Goto(_)
        | Stmt::GotoValue(_)
        | Stmt::Jump { .. }
        | Stmt::Return(_)
        | Stmt::Unparsed(_)
        | Stmt::Unsupported(_) => Vec::new(),
    }
}
