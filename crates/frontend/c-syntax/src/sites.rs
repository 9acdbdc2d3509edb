// SPDX-License-Identifier: Apache-2.0
//! The statements, branches and calls of a source, for tools that instrument it.

use std::ops::Range;

use rustc_hash::FxHashSet;

use crate::ast::{self, Ast, Expr, ExprRef, Stmt, StmtRef};
use crate::text::identifier_at;
use crate::tokens::tokenize;

/// A statement, branch or call to which an SV-COMP witness can refer, with the byte offset that
/// identifies it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Site {
    /// The start of a statement, the keyword or `?` of a branch, or the `)` of a call.
    pub anchor: usize,
    /// The text of the statement, the condition or the call. It is empty in `for (;;)`, and is the
    /// first condition if the statement is a branch.
    pub range: Range<usize>,
    /// Whether the site is a statement, branch, `switch` or call, with the details for that kind.
    pub kind: SiteKind,
}

/// The kinds of [`Site`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SiteKind {
    /// A statement or declaration.
    Statement {
        /// Where code is inserted to run just before the statement: after labels and an opening
        /// brace.
        before: usize,
        /// Whether only one statement may stand in this position, as in the body of `if`.
        is_alone: bool,
    },
    /// The condition of `if`, a loop or `?:`.
    Branch,
    /// The operand of `switch`, with the source ranges of the lower and upper bound of each case
    /// label. The two are equal except in `case a ... b`.
    Switch(Vec<[Range<usize>; 2]>),
    /// A call.
    Call {
        /// The function, if it is called by name.
        callee: Option<String>,
        /// The source range of each argument.
        arguments: Vec<Range<usize>>,
    },
}

/// The sites of a preprocessed source, in no particular order; `None` if it does not parse.
pub fn sites(text: &str) -> Option<Vec<Site>> {
    let (ast, _) = crate::parse_with_recovery(text, Default::default()).ok()?;
    let mut finder = Finder { text, ast: &ast, found: Vec::new() };
    let (mut listed, mut initialisers) = (FxHashSet::default(), FxHashSet::default());
    for (at, (expr, _)) in (0..).zip(&ast.exprs) {
        finder.expression(ExprRef(at));
        if let Expr::Block(list) = expr {
            listed.extend(list.iter().map(|stmt| stmt.0));
        }
    }
    for (stmt, _) in &ast.stmts {
        match stmt {
            Stmt::Block(list) | Stmt::Case(_, list) => listed.extend(list.iter().map(|it| it.0)),
            Stmt::For { init, .. } => initialisers.extend(init.map(|init| init.0)),
            _ => {}
        }
    }
    for at in (0..ast.stmts.len() as u32).filter(|at| !initialisers.contains(at)) {
        finder.statement(StmtRef(at), listed.contains(&at));
    }
    Some(finder.found)
}

struct Finder<'a> {
    text: &'a str,
    ast: &'a Ast<'a>,
    found: Vec<Site>,
}

fn bytes((start, end): ast::Range) -> Range<usize> {
    start as usize..end as usize
}

impl Finder<'_> {
    fn range(&self, expr: ExprRef) -> Range<usize> {
        bytes(self.ast.expr_range(expr))
    }

    /// The offset of the last token with this spelling in a range.
    fn last_token(&self, within: Range<usize>, spelling: &str) -> Option<usize> {
        let tokens = tokenize(self.text.get(within.clone())?);
        Some(within.start + tokens.iter().rfind(|token| token.text == spelling)?.start)
    }

    fn add(&mut self, anchor: Option<usize>, range: Range<usize>, kind: SiteKind) {
        self.found.extend(anchor.map(|anchor| Site { anchor, range, kind }));
    }

    fn expression(&mut self, expr: ExprRef) {
        let range = self.range(expr);
        match *self.ast.expr(expr) {
            // `a ?: b` has the value of its condition, which instrumentation would not preserve.
            Expr::Cond(condition, Some(yes), _) => {
                let anchor = self.last_token(self.range(condition).end..self.range(yes).start, "?");
                self.add(anchor, self.range(condition), SiteKind::Branch);
            }
            Expr::Call(callee, ref arguments) if self.text[..range.end].ends_with(')') => {
                let callee = match *self.ast.expr(callee) {
                    Expr::Ident(name) => Some(name.to_owned()),
                    _ => None,
                };
                let arguments = arguments.iter().map(|&argument| self.range(argument)).collect();
                self.add(Some(range.end - 1), range, SiteKind::Call { callee, arguments });
            }
            _ => {}
        }
    }

    fn statement(&mut self, stmt: StmtRef, is_listed: bool) {
        let whole = bytes(self.ast.stmt_range(stmt));
        let (start, first) = (Some(whole.start), self.found.len());
        let end_of = |stmt| self.ast.stmt_range(stmt).1 as usize;
        match *self.ast.stmt(stmt) {
            Stmt::If(ref arms, _) => {
                let mut from = whole.start;
                for &(condition, body) in arms {
                    let range = self.range(condition);
                    let keyword = self.last_token(from..range.start, "if");
                    self.add(keyword, range.clone(), SiteKind::Branch);
                    if let Some(before) = keyword.filter(|_| keyword != start) {
                        self.add(keyword, range, SiteKind::Statement { before, is_alone: true });
                    }
                    from = end_of(body);
                }
            }
            Stmt::While(condition, _) | Stmt::For { cond: Some(condition), .. } => {
                self.add(start, self.range(condition), SiteKind::Branch);
            }
            Stmt::For { cond: None, step, body, .. } => {
                let end = step.map_or(self.ast.stmt_range(body).0, |it| self.ast.expr_range(it).0);
                if let Some(at) = self.last_token(whole.start..end as usize, ";") {
                    self.add(start, at..at, SiteKind::Branch);
                }
            }
            Stmt::DoWhile(body, condition) => {
                let range = self.range(condition);
                for anchor in [start, self.last_token(end_of(body)..range.start, "while")] {
                    self.add(anchor, range.clone(), SiteKind::Branch);
                }
            }
            Stmt::Switch(operand, body) => {
                self.add(start, self.range(operand), SiteKind::Switch(self.cases(body)));
            }
            _ => {}
        }
        let range = self.found.get(first).map_or(whole, |branch| branch.range.clone());
        let (mut inner, mut is_alone) = (stmt, !is_listed);
        while let Some(next) = self.after_label(inner) {
            inner = next;
        }
        let mut before = self.ast.stmt_range(inner).0 as usize;
        // The block around an `if` or a `switch` with a declaration has no braces.
        if let Stmt::Block(_) = self.ast.stmt(inner)
            && !matches!(identifier_at(self.text, before as u32), "if" | "switch")
        {
            (before, is_alone) = (before + 1, false);
        }
        self.add(start, range, SiteKind::Statement { before, is_alone });
    }

    fn after_label(&self, stmt: StmtRef) -> Option<StmtRef> {
        match self.ast.stmt(stmt) {
            Stmt::Labeled(_, inner) => Some(*inner),
            Stmt::Case(_, list) => list.first().copied(),
            _ => None,
        }
    }

    /// The case labels in the body of a switch, without those of nested ones.
    fn cases(&self, body: StmtRef) -> Vec<[Range<usize>; 2]> {
        let (mut open, mut cases) = (vec![body], Vec::new());
        while let Some(stmt) = open.pop() {
            match self.ast.stmt(stmt) {
                Stmt::Case(label, list) => {
                    let bounds = label.map(|(low, high)| [low, high.unwrap_or(low)]);
                    cases.extend(bounds.map(|bounds| bounds.map(|bound| self.range(bound))));
                    open.extend(list);
                }
                Stmt::Block(list) => open.extend(list),
                Stmt::If(arms, otherwise) => {
                    open.extend(arms.iter().map(|arm| arm.1).chain(*otherwise));
                }
                Stmt::While(_, body)
                | Stmt::DoWhile(body, _)
                | Stmt::For { body, .. }
                | Stmt::Labeled(_, body) => open.push(*body),
                _ => {}
            }
        }
        cases
    }
}
