// SPDX-License-Identifier: Apache-2.0
//! Programs that leave the locale "C", for which the models are written.

use c_syntax::ast::{Ast, Expr, ExprRef};

use crate::format::literal_format;

/// The functions whose models hold only in the locale "C".
const DEPENDENT: &str = "isalnum isalpha isblank iscntrl isgraph islower isprint ispunct isspace \
    isupper tolower toupper iswalnum iswalpha iswblank iswcntrl iswgraph iswlower iswprint iswpunct \
    iswspace iswupper towlower towupper strcasecmp strncasecmp strcasestr wcscasecmp wcsncasecmp \
    strcoll strxfrm wcscoll wcsxfrm strtod strtof atof strerror mblen mbtowc wctomb mbstowcs \
    wcstombs mbrlen mbrtowc wcrtomb mbsrtowcs wcsrtombs btowc wctob getwchar getwc fgetwc fgetws";

/// Whether the model of a function holds only in the locale "C".
pub fn depends_on_locale(function: &str) -> bool {
    DEPENDENT.split_whitespace().any(|name| name == function)
}

/// Whether a translation unit may select a locale other than "C".
pub fn changes_locale(ast: &Ast<'_>) -> bool {
    let mentions =
        ast.exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Ident("setlocale" | "uselocale")));
    let harmless =
        ast.calls_by_name().filter(|(name, args)| *name == "setlocale" && selects_c(ast, args));
    mentions.count() > harmless.count()
}

/// Whether the arguments of `setlocale` name the locale "C".
fn selects_c(ast: &Ast<'_>, args: &[ExprRef]) -> bool {
    let &[_, locale] = args else { return false };
    literal_format(ast, locale).is_some_and(|name| name == b"C" || name == b"POSIX")
}
