// SPDX-License-Identifier: Apache-2.0
//! The statements after C23, which the pre-pass has rewritten to older ones: named loops (N3355),
//! declarations in `if` and `switch` (N3356), and `_Defer` (TS 25755).

use crate::ast::{Expr, Jump, Stmt, StmtRef, Storage};
use crate::error::ParseError;
use crate::tree::Node;

use super::Builder;

/// A loop or a `switch` around the current statement.
pub(super) struct JumpTarget<'a> {
    /// The labels that name the loop or `switch`.
    names: Vec<&'a str>,
    is_loop: bool,
}

impl<'a> Builder<'a, '_> {
    /// Builds the body of the loop or `switch` `node`, with that statement registered as a target
    /// for named `break` and `continue`.
    pub(super) fn body(&mut self, node: Node<'_>) -> Result<StmtRef, ParseError> {
        let start = self.range(node).0;
        let own = self.statement_names.iter().filter(|(_, at)| *at == start);
        let names = own.map(|(name, _)| *name).collect();
        let is_loop = node.kind() != "switch_statement";
        self.jump_targets.push(JumpTarget { names, is_loop });
        let body =
            if is_loop { self.loop_body(node) } else { self.stmt(self.required(node, "body")?) };
        self.jump_targets.pop();
        body
    }

    /// Builds the statement `node` that follows the label `name`, so that a `break name;` or
    /// `continue name;` within it can refer to it (C2y).
    pub(super) fn named_statement(
        &mut self,
        name: &'a str,
        node: Node<'_>,
    ) -> Result<StmtRef, ParseError> {
        let mut named = node;
        while (named.kind() == "labeled_statement" || self.is_selection_with_declaration(named))
            && let Some(inner) = named.named_children().last()
        {
            named = inner;
        }
        self.statement_names.push((name, self.range(named).0));
        let statement = self.stmt(node);
        self.statement_names.pop();
        statement
    }

    /// Builds C2y's `break name;` or `continue name;`, which the parser sees as `goto name;`.
    pub(super) fn named_jump(&self, node: Node<'_>) -> Result<Stmt<'a>, ParseError> {
        let jump = if self.name(node) == "break" { Jump::Break } else { Jump::Continue };
        let name = self.name(self.required(node, "label")?);
        let mut targets =
            self.jump_targets.iter().rev().filter(|target| target.is_loop || jump == Jump::Break);
        match targets.position(|target| target.names.contains(&name)) {
            Some(skipped) => Ok(Stmt::Jump { jump, skipped, is_named: true }),
            None => Err(ParseError::new(
                self.range(node).0,
                format!("'{name}' names no enclosing loop"),
                "put the label directly before the loop",
            )),
        }
    }

    /// Whether a node is the `for` that holds the declaration of an `if` or a `switch`.
    pub(super) fn is_selection_with_declaration(&self, node: Node<'_>) -> bool {
        node.kind() == "for_statement" && matches!(self.name(node), "if" | "switch")
    }

    /// Turns the `for` node that holds the declaration of an `if` or a `switch` into a block of the
    /// declaration and the selection statement.
    pub(super) fn selection_with_declaration(
        &mut self,
        node: Node<'_>,
    ) -> Result<Stmt<'a>, ParseError> {
        let declaration = self.stmt(self.required(node, "initializer")?)?;
        let selection = self.stmt(self.required(node, "body")?)?;
        let condition = match self.ast.stmt(selection) {
            Stmt::If(arms, _) => arms[0].0,
            Stmt::Switch(value, _) => *value,
            _ => return self.reject(node, "this header of a selection statement"),
        };
        let Stmt::Decl(decl) = self.ast.stmt(declaration) else {
            return self.reject(node, "this header of a selection statement");
        };
        let (start, end) = self.ast.expr_range(condition);
        if start == end {
            let names = Vec::from_iter(decl.items.iter().filter_map(|item| item.0.name()));
            let [(name, range)] = names[..] else {
                return self.reject(node, "several declarations in place of a condition");
            };
            self.ast.exprs[condition.0 as usize] = (Expr::Ident(name), range);
        }
        self.ast.stmts[selection.0 as usize].1 = self.range(node);
        Ok(Stmt::Block(vec![declaration, selection]))
    }

    /// Whether a node is `_Defer statement`, which is parsed as `while (0) statement`.
    pub(super) fn is_deferred(&self, node: Node<'_>) -> bool {
        node.kind() == "while_statement" && self.name(node) == "_Defer"
    }

    /// Builds a `_Defer` statement. The deferred statement is lowered once for each exit of the
    /// block, so it must define nothing that exists only once.
    pub(super) fn deferred(&mut self, node: Node<'_>) -> Result<StmtRef, ParseError> {
        let first = self.ast.stmts.len();
        let literals = self.ast.static_literals.len();
        let body = self.stmt(self.required(node, "body")?)?;
        let is_unique = |stmt: &Stmt<'_>| match stmt {
            Stmt::Decl(decl) => decl.storage == Storage::Static,
            other => matches!(other, Stmt::Labeled(..)),
        };
        if self.ast.stmts[first..].iter().any(|(stmt, _)| is_unique(stmt))
            || self.ast.static_literals.len() > literals
        {
            let construct = "a label or a static object in a deferred statement";
            return Err(ParseError::unsupported(self.range(node).0, construct, "use a function"));
        }
        Ok(self.push_stmt(Stmt::Defer(body), self.range(node)))
    }
}
