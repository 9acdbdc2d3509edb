// SPDX-License-Identifier: Apache-2.0
//! `--vary`: turns a unit test into a harness for one of the functions that it calls.
//!
//! Before each call such as `parse(&query, "a%20b")`, an execution may instead make the call with some
//! bytes of the text changed, and then end. So the function runs in the state that the test has set up,
//! and the test's assertions about the original text are not applied to another one. The text keeps its
//! length, which another argument may state.

use c_syntax::{Token, tokenize};
use itertools::Itertools;

/// A copy of `LITERAL` in which each non-zero input replaces a byte. A run starts with zeros, and thus
/// with the text of the test.
const VARIED_TEXT: &str = "__extension__ ({ char __VERIFIER_nondet_char(void); \
    static char text[] = LITERAL; for (unsigned i = 0; i + 1 < sizeof text; i++) \
    { char change = __VERIFIER_nondet_char(); if (change) text[i] = change; } text; })";
/// What precedes a call. `CALL` is its varied copy. An `exit` after it would report its result as a leak.
const VARIED_CALL: &str = "(__extension__ ({ _Bool __VERIFIER_nondet_bool(void); \
    void __VERIFIER_assume(int); if (__VERIFIER_nondet_bool()) { CALL; __VERIFIER_assume(0); } }), ";

/// The preprocessed `text` with each call of `function` varied; `None` if no call passes a literal.
pub(super) fn vary_calls(text: &str, function: &str) -> Option<String> {
    let mut tokens = tokenize(text);
    tokens.retain(|token| token.directive().is_none());
    let mut insertions = Vec::new();
    for (position, [before, name, open]) in tokens.array_windows().enumerate() {
        if (name.text, open.text) == (function, "(")
            && !matches!(before.text, "." | "->")
            && let Some((arguments, end)) = varied_arguments(&tokens[position + 3..])
        {
            let varied = VARIED_CALL.replace("CALL", &format!("{function}({arguments})"));
            insertions.extend([(name.start, varied), (end, ")".into())]);
        }
    }
    let mut result = text.to_owned();
    for (offset, insertion) in insertions.iter().sorted().rev() {
        result.insert_str(*offset, insertion);
    }
    (!insertions.is_empty()).then_some(result)
}

/// An argument with its text varied, if it is a literal within casts and parentheses.
fn varied_argument(tokens: &[Token<'_>]) -> Option<String> {
    let is_string = |token: &Token<'_>| token.text.trim_start_matches("u8").starts_with('"');
    let end = tokens.iter().rposition(|token| token.text != ")")? + 1;
    let start = end - tokens[..end].iter().rev().take_while(|it| is_string(it)).count();
    let mut before = tokens[..start].iter().rev().map(|token| token.text);
    if start == end || before.find(|&text| text != "(").is_some_and(|text| text != ")") {
        return None;
    }
    let varied = VARIED_TEXT.replace("LITERAL", &spell(&tokens[start..end]));
    Some([spell(&tokens[..start]), varied, spell(&tokens[end..])].concat())
}

fn spell(tokens: &[Token<'_>]) -> String {
    tokens.iter().map(|token| token.text).join(" ")
}

/// The arguments with which `tokens` start, with their literals varied, and the offset after the closing
/// parenthesis. `None` if no argument is a literal, or a cast of one.
fn varied_arguments(tokens: &[Token<'_>]) -> Option<(String, usize)> {
    let (mut arguments, mut start, mut depth, mut has_literal) = (Vec::new(), 0, 0, false);
    for (position, token) in tokens.iter().enumerate() {
        match token.text {
            "," | ")" if depth == 0 => {
                let argument = &tokens[start..position];
                let varied = varied_argument(argument);
                has_literal |= varied.is_some();
                arguments.push(varied.unwrap_or_else(|| spell(argument)));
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
