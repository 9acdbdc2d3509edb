// SPDX-License-Identifier: Apache-2.0
//! The statements at which candidate invariants are tried.

use c_syntax::ast::{Ast, Item, Range, Stmt, StmtRef};
use c_syntax::edit::Wrapper;
use cfa::Span;

/// The side of a statement on which code is inserted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Side {
    Before,
    After,
}

/// A place between two statements.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Site {
    pub(super) statement: Span,
    pub(super) side: Side,
    /// Braces around a declaration would end its scope.
    pub(super) is_declaration: bool,
}

impl Site {
    /// The edit that executes the statements `code` at this site.
    pub(super) fn inserting(self, code: &str) -> Wrapper {
        let [left, right] = if self.is_declaration { ["", ""] } else { ["{", "}"] };
        let (open, close) = match self.side {
            Side::Before => (format!("{left}{code}"), right.to_owned()),
            Side::After => (left.to_owned(), format!("{code}{right}")),
        };
        Wrapper { range: self.statement.start as usize..self.statement.end as usize, open, close }
    }
}

/// The statements around an operation.
pub(super) struct Nest {
    /// The body of the function.
    pub(super) body: Range,
    /// The innermost statement.
    pub(super) statement: StmtRef,
    /// The outermost loop, if there is one.
    pub(super) outer_loop: Option<StmtRef>,
}

impl Nest {
    /// The statements around `offset`; `None` if it lies in no statement that evaluates anything.
    pub(super) fn at(ast: &Ast<'_>, offset: u32) -> Option<Self> {
        let has_offset = |&statement: &StmtRef| {
            let (start, end) = ast.stmt_range(statement);
            (start..end).contains(&offset)
        };
        let body = ast.items.iter().find_map(|item| match item {
            Item::Function { body, .. } => Some(*body).filter(has_offset),
            Item::Decl(_) => None,
        })?;
        let inner = |&outer: &StmtRef| children(ast.stmt(outer)).into_iter().find(has_offset);
        let path = Vec::from_iter(std::iter::successors(Some(body), inner));
        let statement = *path.last()?;
        if matches!(ast.stmt(statement), Stmt::Block(_) | Stmt::Case(..) | Stmt::Labeled(..)) {
            return None;
        }
        let is_loop = |&it: &StmtRef| {
            matches!(ast.stmt(it), Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. })
        };
        Some(Self {
            body: ast.stmt_range(body),
            statement,
            outer_loop: path.into_iter().find(is_loop),
        })
    }
}

/// The statements directly within a statement, except the first clause of a `for`.
pub(super) fn children(statement: &Stmt<'_>) -> Vec<StmtRef> {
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
