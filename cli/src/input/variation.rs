// SPDX-License-Identifier: Apache-2.0
//! `--vary`: turns a unit test into a harness for one of the functions that it calls.
//!
//! Before each call such as `parse(&query, "a%20b")`, an execution may instead make the call with some
//! bytes of the text changed, and then end. So the function runs in the state that the test has set up,
//! and the test's assertions about the original text are not applied to another one. The text keeps its
//! length, which another argument may state.

use c_syntax::tokens::{Token, tokenize};
use itertools::Itertools;

/// A copy of `LITERAL` in which each non-zero input replaces a byte. A run starts with zeros, and thus
/// with the text of the test.
const VARIED_TEXT: &str = "__extension__ ({ char __VERIFIER_nondet_char(void); \
    static char text[] = LITERAL; for (unsigned i = 0; i + 1 < sizeof text; i++) \
    { char change = __VERIFIER_nondet_char(); if (change) text[i] = change; } text; })";
/// What precedes a call. `CALL` is its varied copy.
const VARIED_CALL: &str = "(__extension__ ({ _Bool __VERIFIER_nondet_bool(void); \
    void _Exit(int); if (__VERIFIER_nondet_bool()) { CALL; _Exit(0); } }), ";

/// The preprocessed `text` with each call of `function` varied; `None` if no call passes a literal.
pub(super) fn vary_calls(text: &str, function: &str) -> Option<String> {
    let mut tokens = tokenize(text);
    tokens.retain(|token| token.directive().is_none());
    let (mut result, mut copied) = (String::new(), 0);
    for (position, [before, name, open]) in tokens.array_windows().enumerate() {
        if (name.text, open.text) == (function, "(")
            && !matches!(before.text, "." | "->")
            && name.start >= copied
            && let Some((arguments, end)) = varied_arguments(&tokens[position + 3..])
        {
            let varied = VARIED_CALL.replace("CALL", &format!("{function}({arguments})"));
            result.extend([&text[copied..name.start], &varied, &text[name.start..end], ")"]);
            copied = end;
        }
    }
    (copied > 0).then(|| result + &text[copied..])
}

/// The arguments with which `tokens` start, with their literals varied, and the offset after the closing
/// parenthesis. `None` if no argument is a literal, or a cast of one.
fn varied_arguments(tokens: &[Token<'_>]) -> Option<(String, usize)> {
    let (mut arguments, mut start, mut depth, mut has_literal) = (Vec::new(), 0, 0, false);
    let spell = |tokens: &[Token<'_>]| tokens.iter().map(|token| token.text).join(" ");
    for (position, token) in tokens.iter().enumerate() {
        match token.text {
            "," | ")" if depth == 0 => {
                let argument = &tokens[start..position];
                let strings = argument.iter().rev().take_while(|it| it.text.starts_with('"'));
                let (cast, literal) = argument.split_at(argument.len() - strings.count());
                if !literal.is_empty() && cast.last().is_none_or(|last| last.text == ")") {
                    has_literal = true;
                    arguments.push(spell(cast) + &VARIED_TEXT.replace("LITERAL", &spell(literal)));
                } else {
                    arguments.push(spell(argument));
                }
                if token.text == ")" {
                    return has_literal.then(|| (arguments.join(", "), token.start + 1));
                }
                start = position + 1;
            }
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
    }
    None
}
