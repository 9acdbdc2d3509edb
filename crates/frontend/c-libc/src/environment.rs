// SPDX-License-Identifier: Apache-2.0
//! `getenv` with a literal name.
//!
//! The model in `models/environment.c` searches a list of the variables that have been used. If the
//! program names each variable by a literal and changes none, each gets a function of its own. That
//! reads the same inputs, and a proof need not reason about the list.

use std::collections::BTreeSet;

use c_expand::Val;
use c_spec::Fact;
use c_syntax::ast::{Ast, Expr, ExprRef, Item};

use crate::format::literal_format;
use crate::{Call, Caller};

/// The prefix of the generated function that reads one environment variable. The variable's name
/// follows.
pub(crate) const PREFIX: &str = "__getenv_";

/// Whether `function` reads or changes an environment variable.
pub(crate) fn uses_environment(function: &str) -> bool {
    Fact::ReadsVariable.holds_for(function) || Fact::ChangesVariable.holds_for(function)
}

/// Whether a translation unit uses `environ` or the third parameter of `main`, of which the models
/// know nothing.
pub(crate) fn exposes_environment(ast: &Ast<'_>) -> bool {
    let mut vectors = vec!["environ", "__environ"];
    for item in &ast.items {
        if let Item::Function { declarator, .. } = item
            && let Some(("main", _)) = declarator.name()
            && let Some([_, _, third]) = declarator.params()
        {
            vectors.extend(third.declarator.name().map(|(name, _)| name));
        }
    }
    ast.exprs.iter().any(|(expr, _)| matches!(expr, Expr::Ident(name) if vectors.contains(name)))
}

/// For a call such as `getenv("HOME")`, the name `__getenv_HOME` of the generated function; `None`
/// unless the argument is a literal of letters, digits and underscores.
fn reader(ast: &Ast<'_>, function: &str, args: &[ExprRef]) -> Option<String> {
    let &[name] = args else { return None };
    let name = String::from_utf8(
        literal_format(ast, name).filter(|_| Fact::ReadsVariable.holds_for(function))?,
    );
    let is_identifier = |name: &String| {
        !name.is_empty() && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_')
    };
    Some(format!("{PREFIX}{}", name.ok().filter(is_identifier)?))
}

/// Generates C code with one function for each environment variable that the program reads by a
/// literal name, and a `getenv` that selects among them for a test harness. The result is empty if
/// the program also reads or changes the environment by other calls, and so needs the general
/// model.
pub(crate) fn readers(asts: &[Ast<'_>]) -> Vec<String> {
    let mut names = BTreeSet::new();
    for ast in asts {
        let mentions = ast
            .exprs
            .iter()
            .filter(|(expr, _)| matches!(expr, Expr::Ident(name) if uses_environment(name)));
        let calls = ast.calls_by_name().filter_map(|(name, args)| reader(ast, name, args));
        let calls = Vec::from_iter(calls);
        if mentions.count() > calls.len() {
            return Vec::new();
        }
        names.extend(calls);
    }
    if names.is_empty() {
        return Vec::new();
    }
    let case = |name: &String| {
        format!("  if (!strcmp(name, \"{}\")) return {name}();\n", &name[PREFIX.len()..])
    };
    let cases: String = names.iter().map(case).collect();
    let selection = format!("char *getenv(const char *name) {{\n{cases}  return 0;\n}}");
    let definition = |name: String| {
        let note = match &name[PREFIX.len()..] {
            "POSIXLY_CORRECT" => "  if (value) __note_posixly_correct(1);\n",
            _ => "",
        };
        format!(
            "char *{name}(void) {{\n  static _Bool is_known;\n  static char *value;\n  \
             if (!is_known) value = __initial_value();\n  is_known = 1;\n{note}  return value;\n}}"
        )
    };
    names.into_iter().map(definition).chain([selection]).collect()
}

/// Expands a call of `getenv` to that of the function for its variable, if there is one.
pub(crate) fn variable(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    out.call_model(&reader(call.ast, call.name, call.args)?, Vec::new())
}
