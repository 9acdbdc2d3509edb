// SPDX-License-Identifier: Apache-2.0
//! Tells an undeclared identifier from one whose declaration the analysis has not bound.
//!
//! The latter is rare: the look ahead at an initialiser that names its own object, an enumerator in
//! a construct that is not modelled, or a function that a call has declared implicitly.

use c_syntax::ast::{Ast, Expr, Item, Range, Stmt};
use c_syntax::{Token, tokenize};

/// The operators that look like calls, and take names other than those of objects.
const NAME_OPERATORS: [&str; 3] = ["offsetof", "__builtin_offsetof", "__builtin_has_attribute"];

/// Whether the use of `name` at the offset `at` may be valid C although name resolution found no
/// declaration. Examples are an implicitly declared function and a member name in `offsetof`.
pub fn may_be_declared(ast: &Ast<'_>, text: &str, name: &str, at: u32) -> bool {
    let explains = |(expr, range): &(Expr<'_>, Range)| {
        let Expr::Call(callee, _) = *expr else { return false };
        let Expr::Ident(callee) = *ast.expr(callee) else { return false };
        callee == name && range.0 <= at || NAME_OPERATORS.contains(&callee) && contains(*range, at)
    };
    if ast.exprs.iter().any(explains) {
        return true;
    }
    // Whether a token may declare the name in a scope that includes the use.
    let declares = |start: u32, token: &Token<'_>| {
        let offset = start + token.start as u32;
        token.text == name && !is_use(ast, offset) && !is_out_of_scope(ast, offset, at)
    };
    let start = start_of_item(ast, at);
    let own = tokenize(&text[start as usize..at as usize]);
    let is_member = |index: usize| index > 0 && matches!(own[index - 1].text, "." | "->");
    if (0..own.len()).any(|index| declares(start, &own[index]) && !is_member(index)) {
        return true;
    }
    let is_enumerator = |tokens: &[Token<'_>]| {
        matches!(tokens[0].text, "{" | ",")
            && matches!(tokens[2].text, "," | "}" | "=" | "__attribute__")
            && declares(0, &tokens[1])
    };
    tokenize(&text[..at as usize]).windows(3).any(is_enumerator)
}

fn contains((start, end): Range, at: u32) -> bool {
    (start..end).contains(&at)
}

/// Whether the identifier at an offset is an expression.
fn is_use(ast: &Ast<'_>, at: u32) -> bool {
    ast.exprs.iter().any(|(expr, range)| matches!(expr, Expr::Ident(_)) && contains(*range, at))
}

/// Whether some block or `for` statement contains the offset `declaration` but not the offset
/// `used`, so that the declaration is not visible at the use.
fn is_out_of_scope(ast: &Ast<'_>, declaration: u32, used: u32) -> bool {
    ast.stmts.iter().any(|(stmt, range)| {
        matches!(stmt, Stmt::Block(_) | Stmt::For { .. })
            && contains(*range, declaration)
            && !contains(*range, used)
    })
}

/// The start of the function or the declarator at file scope that contains an offset.
fn start_of_item(ast: &Ast<'_>, at: u32) -> u32 {
    let mut ranges = Vec::new();
    for item in &ast.items {
        match item {
            Item::Function { range, .. } => ranges.push(*range),
            Item::Decl(decl) => ranges.extend(decl.items.iter().map(|(_, _, range)| *range)),
        }
    }
    ranges.into_iter().find(|range| contains(*range, at)).map_or(at, |range| range.0)
}
