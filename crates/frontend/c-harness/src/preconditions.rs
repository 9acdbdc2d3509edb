// SPDX-License-Identifier: Apache-2.0
//! The assertions on parameters with which a function starts.
//!
//! The text is preprocessed, so an assertion is recognised by its shape: a condition that guards
//! the call of a failure handler. The harness evaluates the condition a second time, so it must
//! have no side effects, and nothing with side effects may precede it.

use c_sema::DeclarationKind;
use c_syntax::ast::{Binary, Expr, ExprRef, Range, Stmt, StmtRef, Unary};
use cfa::assertions::AssertionFunction;

use crate::purity;
use crate::unit::{Renaming, Unit};

/// A condition that a function asserts at its start and that the harness assumes: an expression
/// with the truth value that it must have.
#[derive(Clone, Copy)]
pub(crate) struct Precondition {
    expr: ExprRef,
    truth: bool,
}

impl Precondition {
    pub(crate) fn text(self, unit: &Unit<'_>, renaming: &Renaming<'_>) -> String {
        let text = unit.text(self.expr, renaming);
        if self.truth { text } else { format!("!({text})") }
    }

    /// The condition as an expression of type `int`.
    pub(crate) fn code(self, unit: &Unit<'_>, renaming: &Renaming<'_>) -> String {
        let is_boolean = match unit.ast.expr(self.expr) {
            Expr::Binary(Binary::And | Binary::Or, ..) | Expr::Unary(Unary::Not, _) => true,
            Expr::Binary(operator, ..) => operator.is_comparison(),
            _ => false,
        };
        let text = self.text(unit, renaming);
        if is_boolean || !self.truth { text } else { format!("!!({text})") }
    }
}

/// Finds the assertions about `params` at the start of the function `body`, before any other side
/// effect, which the harness assumes as preconditions. There are none unless the code after them
/// uses a parameter: in a function that only asserts, the assertions are what is to be proved.
///
/// The local variables in `aliases` count as parameters; the caller replaces them by their values.
pub(crate) fn find<'a>(
    unit: &Unit<'a>,
    body: StmtRef,
    params: &[&'a str],
    aliases: &[&'a str],
) -> Vec<Precondition> {
    let params = &[params, aliases].concat();
    let Stmt::Block(stmts) = unit.ast.stmt(body) else { return Vec::new() };
    let mut scan = Scan { unit, params, aliases, found: Vec::new() };
    let mut rest = unit.ast.stmt_range(body);
    for stmt in stmts {
        let known = scan.found.len();
        if !scan.stmt(*stmt) {
            scan.found.truncate(known);
            break;
        }
        if scan.found.len() > known {
            rest.0 = unit.ast.stmt_range(*stmt).1;
        }
    }
    if unit.identifiers(rest).any(|name| params.contains(&name)) { scan.found } else { Vec::new() }
}

/// The source ranges of the conditions of all assertions among some statements and expressions.
pub(crate) fn asserted(unit: &Unit<'_>, stmts: &[StmtRef], exprs: &[ExprRef]) -> Vec<Range> {
    let scan = Scan { unit, params: &[], aliases: &[], found: Vec::new() };
    let in_stmts = stmts.iter().filter_map(|&at| match unit.ast.stmt(at) {
        Stmt::If(arms, otherwise) if let [(cond, then)] = arms[..] => {
            scan.stmt_fails(otherwise.unwrap_or(then)).then_some(cond)
        }
        _ => None,
    });
    let in_exprs = exprs.iter().filter_map(|&at| match *unit.ast.expr(at) {
        Expr::Cond(cond, _, failure) | Expr::Binary(Binary::Or | Binary::And, cond, failure) => {
            scan.fails(failure).then_some(cond)
        }
        _ => None,
    });
    in_stmts.chain(in_exprs).map(|cond| unit.ast.expr_range(cond)).collect()
}

struct Scan<'s, 'a> {
    unit: &'s Unit<'a>,
    params: &'s [&'a str],
    aliases: &'s [&'a str],
    found: Vec<Precondition>,
}

impl Scan<'_, '_> {
    /// Collects the assertions of a statement. Returns whether it has no other effect.
    fn stmt(&mut self, at: StmtRef) -> bool {
        let ast = self.unit.ast;
        match ast.stmt(at) {
            Stmt::Empty => true,
            Stmt::Expr(expr) => self.expr(*expr),
            Stmt::Decl(decl) => {
                decl.items.iter().filter_map(|item| item.1).all(|value| self.is_pure(value))
            }
            Stmt::Block(stmts) => stmts.iter().all(|stmt| self.stmt(*stmt)),
            Stmt::DoWhile(body, cond) => {
                matches!(ast.expr(*cond), Expr::Number("0") | Expr::Ident("false"))
                    && self.stmt(*body)
            }
            Stmt::If(arms, otherwise) => match (&arms[..], otherwise) {
                (&[(cond, then)], None) if self.stmt_fails(then) => self.require(cond, false),
                (&[(cond, then)], Some(otherwise)) if self.stmt_fails(*otherwise) => {
                    self.require(cond, true) && self.stmt(then)
                }
                _ => false,
            },
            _ => false,
        }
    }

    /// Collects the assertions of an expression whose value is discarded. Returns whether the
    /// expression has no other effect.
    fn expr(&mut self, at: ExprRef) -> bool {
        let ast = self.unit.ast;
        match *ast.expr(at) {
            Expr::Comma(ref parts) => parts.iter().all(|part| self.expr(*part)),
            Expr::Block(ref stmts) => stmts.iter().all(|stmt| self.stmt(*stmt)),
            Expr::Cast(_, operand) => self.expr(operand),
            Expr::Cond(cond, Some(yes), no) if self.fails(no) => {
                self.require(cond, true) && self.expr(yes)
            }
            Expr::Cond(cond, Some(yes), no) if self.fails(yes) => {
                self.require(cond, false) && self.expr(no)
            }
            Expr::Binary(Binary::Or, cond, failure) if self.fails(failure) => {
                self.require(cond, true)
            }
            Expr::Binary(Binary::And, cond, failure) if self.fails(failure) => {
                self.require(cond, false)
            }
            // The other assertion functions of verifiers state goals.
            Expr::Call(callee, ref args)
                if matches!(ast.expr(callee), Expr::Ident("assert" | "__CPROVER_precondition")) =>
            {
                args.first().is_some_and(|cond| self.require(*cond, true))
            }
            _ => self.is_pure(at),
        }
    }

    /// Records as a precondition that `expr` has the value `truth`, if `expr` is free of side
    /// effects and names a parameter but no other local. Returns whether `expr` is free of side
    /// effects.
    fn require(&mut self, expr: ExprRef, truth: bool) -> bool {
        if let Expr::Unary(Unary::Not, operand) = self.unit.ast.expr(expr) {
            return self.require(*operand, !truth);
        }
        let (model, (start, end)) = (self.unit.model, self.unit.ast.expr_range(expr));
        let names = || self.unit.identifiers((start, end));
        let mut locals = model.locals_at(start).into_iter().map(|id| model.declaration(id));
        let names_local = locals.any(|local| {
            local.kind != DeclarationKind::Parameter
                && !self.aliases.contains(&local.name)
                && names().any(|name| name == local.name)
        });
        let is_pure = self.is_pure(expr);
        if is_pure && names().any(|name| self.params.contains(&name)) && !names_local {
            self.found.push(Precondition { expr, truth });
        }
        is_pure
    }

    fn stmt_fails(&self, at: StmtRef) -> bool {
        match self.unit.ast.stmt(at) {
            Stmt::Expr(expr) => self.fails(*expr),
            Stmt::Block(stmts) => self.block_fails(stmts),
            _ => false,
        }
    }

    /// Whether the statements report a failed assertion or abort, perhaps after other expression
    /// statements such as the printing of a message.
    fn block_fails(&self, stmts: &[StmtRef]) -> bool {
        let is_expr = |stmt: &&StmtRef| matches!(self.unit.ast.stmt(**stmt), Stmt::Expr(_));
        stmts.iter().take_while(is_expr).any(|stmt| self.stmt_fails(*stmt))
    }

    /// Whether an expression reports a failed assertion.
    fn fails(&self, at: ExprRef) -> bool {
        let ast = self.unit.ast;
        match ast.expr(at) {
            Expr::Comma(parts) => parts.iter().any(|part| self.fails(*part)),
            Expr::Cast(_, operand) => self.fails(*operand),
            Expr::Block(stmts) => self.block_fails(stmts),
            Expr::Call(callee, args) => {
                let Expr::Ident(name) = *ast.expr(*callee) else { return false };
                // A project's own handler does not return, and is told the file and the line.
                let has_location = args.iter().any(|arg| matches!(ast.expr(*arg), Expr::Str(_)))
                    && args.iter().any(|arg| matches!(ast.expr(*arg), Expr::Number(_)));
                AssertionFunction::called(name, args.len())
                    == Some(AssertionFunction::FailureHandler)
                    || matches!(name, "abort" | "__builtin_trap" | "__builtin_unreachable")
                    || (self.unit.is_noreturn(name) && has_location)
            }
            _ => false,
        }
    }

    /// Whether an expression has no side effects.
    fn is_pure(&self, at: ExprRef) -> bool {
        let mut worklist = vec![at];
        while let Some(at) = worklist.pop() {
            match *self.unit.ast.expr(at) {
                Expr::Number(_) | Expr::Char(_) | Expr::Str(_) | Expr::Ident(_) => {}
                Expr::SizeofValue(_) | Expr::SizeofType(_) | Expr::Offsetof(..) => {}
                Expr::AlignofValue(_) | Expr::AlignofType(_) => {}
                Expr::Unary(_, operand) | Expr::Cast(_, operand) => worklist.push(operand),
                Expr::Member { object, .. } => worklist.push(object),
                Expr::Binary(_, left, right) | Expr::Index(left, right) => {
                    worklist.extend([left, right])
                }
                Expr::Cond(cond, yes, no) => worklist.extend([cond, no].into_iter().chain(yes)),
                Expr::Comma(ref parts) => worklist.extend(parts),
                Expr::Init(ref items) => worklist.extend(items.iter().map(|item| item.value)),
                Expr::Call(callee, ref args) if self.is_query(callee) => worklist.extend(args),
                _ => return false,
            }
        }
        true
    }

    /// Whether a function only inspects objects, by its declaration and by its body.
    fn is_query(&self, callee: ExprRef) -> bool {
        let Expr::Ident(name) = *self.unit.ast.expr(callee) else { return false };
        name == "__builtin_expect"
            || (!self.params.contains(&name)
                && purity::is_declared_as_query(self.unit, name)
                && purity::is_pure(self.unit, name))
    }
}
