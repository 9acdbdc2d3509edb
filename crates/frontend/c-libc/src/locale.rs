// SPDX-License-Identifier: Apache-2.0
//! Programs that may leave the locale "C". Only in those do the models over-approximate what
//! depends on the locale, through the intrinsic `__locale_effect`.

use c_syntax::ast::{Ast, Expr, ExprRef};

use crate::format::literal_format;

/// Whether a translation unit may select a locale other than "C".
pub(crate) fn changes_locale(ast: &Ast<'_>) -> bool {
    let mentions =
        ast.exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Ident("setlocale" | "uselocale")));
    let harmless = ast.calls_by_name().filter(|(name, args)| stays_in_c(ast, name, args));
    mentions.count() > harmless.count()
}

/// Whether a call only asks for the current locale, or selects "C".
fn stays_in_c(ast: &Ast<'_>, function: &str, args: &[ExprRef]) -> bool {
    match (function, args) {
        ("setlocale", &[_, locale]) => {
            is_null(ast, locale)
                || literal_format(ast, locale).is_some_and(|name| name == b"C" || name == b"POSIX")
        }
        ("uselocale", &[locale]) => is_null(ast, locale),
        _ => false,
    }
}

/// Whether an expression is the constant 0, with any casts.
pub(crate) fn is_null(ast: &Ast<'_>, expr: ExprRef) -> bool {
    match ast.expr(expr) {
        Expr::Cast(_, inner) => is_null(ast, *inner),
        Expr::Number(digits) => *digits == "0",
        _ => false,
    }
}
