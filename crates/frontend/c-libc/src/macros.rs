// SPDX-License-Identifier: Apache-2.0
//! The expansions of glibc's macros `errno` and `isalpha` and its relatives.

use c_syntax::ast::{Ast, Expr, ExprRef, Unary};

use crate::names::ERRNO_LOCATION;
use crate::selection::tables;

/// The function in an expression `*f()`.
fn accessor<'a>(ast: &Ast<'a>, expr: &Expr<'a>) -> Option<&'a str> {
    let Expr::Unary(Unary::Deref, call) = expr else { return None };
    let Expr::Call(callee, args) = ast.expr(*call) else { return None };
    let Expr::Ident(name) = ast.expr(*callee) else { return None };
    args.is_empty().then_some(name)
}

/// For a table of `<ctype.h>` such as `*__ctype_b_loc()`, the function that is called and the model
/// that computes an element.
pub fn character_table(ast: &Ast<'_>, table: ExprRef) -> Option<(&'static str, &'static str)> {
    let name = accessor(ast, ast.expr(table))?;
    tables().find(|(known, _)| *known == name)
}

/// Whether an expression is `*__errno_location()`.
pub fn is_errno(ast: &Ast<'_>, expr: &Expr<'_>) -> bool {
    accessor(ast, expr) == Some(ERRNO_LOCATION)
}

/// Whether a translation unit may keep the address of `errno`.
pub fn errno_escapes(ast: &Ast<'_>) -> bool {
    let exprs = || ast.exprs.iter().map(|(expr, _)| expr);
    let mentions = exprs().filter(|expr| matches!(expr, Expr::Ident(ERRNO_LOCATION))).count();
    mentions > exprs().filter(|expr| is_errno(ast, expr)).count()
        || exprs().any(|expr| matches!(expr, Expr::Unary(Unary::AddrOf, inner) if is_errno(ast, ast.expr(*inner))))
}
