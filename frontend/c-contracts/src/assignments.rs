// SPDX-License-Identifier: Apache-2.0
//! The assignments in the statement expressions of a clause, which is only a list of tokens.

use crate::clauses::ASSIGNMENTS;
use crate::tokens::{self, Tokens};

/// The keywords that may precede a name without declaring it.
const BEFORE_EXPRESSION: [&str; 7] =
    ["else", "do", "return", "sizeof", "goto", "case", "__extension__"];

/// Whether a clause may assign anything but its own automatic variables, by name.
pub(crate) fn may_write_outside(clause: &Tokens<'_>) -> bool {
    let has_static = clause.iter().any(|token| ["static", "extern"].contains(&token.text));
    let mut operators = (1..clause.len()).filter(|&at| ASSIGNMENTS.contains(&clause[at].text));
    operators.any(|at| has_static || !assigns_own_variable(clause, at))
}

/// Whether the operator at an index initialises or assigns a variable of the clause.
fn assigns_own_variable(clause: &Tokens<'_>, at: usize) -> bool {
    if ["++", "--"].contains(&clause[at].text) && starts_expression(clause, at) {
        let is_whole = clause.get(at + 2).is_some_and(|next| [";", ",", ")"].contains(&next.text));
        return is_whole && is_own(clause, at + 1);
    }
    is_declared_at(clause, at - 1) || (starts_expression(clause, at - 1) && is_own(clause, at - 1))
}

/// Whether no operator precedes the token at an index.
fn starts_expression(clause: &Tokens<'_>, at: usize) -> bool {
    match clause[..at].last().map(|token| token.text) {
        Some(";" | "{" | "}" | "(" | "," | "else") => true,
        Some(")") => (1..at).any(|open| {
            ["if", "while", "for"].contains(&clause[open - 1].text)
                && tokens::closing(clause, open) == Some(at - 1)
        }),
        _ => false,
    }
}

/// Whether the token at an index is a name between a type and an initialiser or a semicolon.
fn is_declared_at(clause: &Tokens<'_>, at: usize) -> bool {
    let last_of_type = match clause.get(at + 1).map(|token| token.text) {
        Some("=") => clause[..at].iter().rfind(|token| token.text != "*"),
        Some(";") => clause[..at].last(),
        _ => None,
    };
    tokens::is_identifier(&clause[at])
        && last_of_type.is_some_and(|token| {
            tokens::is_identifier(token) && !BEFORE_EXPRESSION.contains(&token.text)
        })
}

/// Whether the name at an index is declared before it, within brackets that are still open.
fn is_own(clause: &Tokens<'_>, at: usize) -> bool {
    let (mut depth, mut outermost) = (0, 0);
    for earlier in (0..at).rev() {
        depth -= tokens::nesting(&clause[earlier]);
        outermost = depth.min(outermost);
        if depth == outermost
            && clause[earlier].text == clause[at].text
            && is_declared_at(clause, earlier)
        {
            return true;
        }
    }
    false
}
