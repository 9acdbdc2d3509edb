// SPDX-License-Identifier: Apache-2.0
//! An invariant of `getopt`: an option that requires an argument has one.
//!
//! It relates the result to `optarg` by a disjunction, which abstract interpretation loses when the
//! call returns. So it is stated again wherever the program reads `optarg`, and knows the option. It
//! speaks of copies that only the model writes, and excludes no execution.

use c_syntax::ast::{Ast, Expr};

use crate::format::literal_format;

/// The helper that assumes the invariant of `getopt`: an option that requires an argument has one.
pub const OPTION_INVARIANT: &str = "__option_invariant";

/// The definition of the helper [`OPTION_INVARIANT`]; `None` unless all calls of `getopt` have the
/// same literal option string.
pub(crate) fn invariant(asts: &[Ast<'_>]) -> Option<String> {
    let mut strings = Vec::new();
    for ast in asts {
        let mentions = ast.exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Ident("getopt")));
        let calls = Vec::from_iter(ast.calls_by_name().filter(|(name, _)| *name == "getopt"));
        if mentions.count() > calls.len() {
            return None;
        }
        for (_, args) in calls {
            strings.push(literal_format(ast, *args.get(2)?)?);
        }
    }
    strings.dedup();
    let [letters] = &strings[..] else { return None };
    let mut cases = String::new();
    for (at, &letter) in letters.iter().enumerate() {
        let rest = &letters[at + 1..];
        let is_required = rest.starts_with(b":") && !rest.starts_with(b"::");
        if letter.is_ascii_alphanumeric() && is_required && !letters[..at].contains(&letter) {
            cases += &format!(
                "  if (__last_option == {letter}) __VERIFIER_assume(__last_argument != 0);\n"
            );
        }
    }
    Some(format!(
        "void {OPTION_INVARIANT}(void) {{\n  extern int __last_option;\n  \
         extern char *__last_argument;\n{cases}}}"
    ))
}
