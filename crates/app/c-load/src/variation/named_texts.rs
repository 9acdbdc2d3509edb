// SPDX-License-Identifier: Apache-2.0
//! Recognises the variables that a string literal initialises, by their tokens.
//!
//! A text that cannot be written is varied in a copy. A pointer into the original that the test has kept,
//! such as one to its end, would not fit that copy. So such a text is left alone if there may be one.

use c_syntax::Token;

use super::{Positions, arguments, is_mention, is_string, is_word};

/// A variable that holds a text.
pub(super) struct NamedText {
    /// Its initialiser.
    pub(super) literal: Positions,
    pub(super) storage: Storage,
}

/// Where a named text is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Storage {
    WritableArray,
    /// An array that is constant, or whose type has a name that may say so.
    ConstantArray,
    /// In the literal, to which the variable always points.
    Literal,
}

/// The text of the variable at the token `mention`, if the calls of `function` can vary it.
pub(super) fn find(tokens: &[Token<'_>], mention: usize, function: &str) -> Option<NamedText> {
    let text = |at: usize| tokens.get(at).map_or("", |token| token.text);
    let declared = declaration(tokens, mention)?;
    let is_array = text(declared + 1) == "[";
    let equals = if is_array { partner(tokens, declared + 1)? } else { declared } + 1;
    let end = (equals + 1..).find(|&at| !is_string(text(at)))?;
    if text(equals) != "=" || end == equals + 1 || !matches!(text(end), ";" | ",") {
        return None;
    }
    let before = (0..declared).rev().map(text);
    let specifiers = Vec::from_iter(before.take_while(|&it| is_word(it) || it == "*"));
    let storage = match (is_array, specifiers.contains(&"*")) {
        (true, false) if specifiers.contains(&"char") && !specifiers.contains(&"const") => {
            return Some(NamedText { literal: equals + 1..end, storage: Storage::WritableArray });
        }
        (true, false) => Storage::ConstantArray,
        (false, true) => Storage::Literal,
        _ => return None,
    };
    let block = enclosing(tokens, declared);
    // The scope of a variable in the head of a `for` does not end with its bracket. Another file may assign,
    // or point into, one that has external linkage.
    if !block.map_or(specifiers.contains(&"static"), |open| text(open) == "{") {
        return None;
    }
    let block_end = block.and_then(|open| partner(tokens, open));
    let mut uses = (end..block_end.unwrap_or(tokens.len()))
        .filter(|&at| is_mention(tokens, at, text(declared)))
        .filter(|&at| {
            !declares(tokens, at) && declaration(tokens, at).is_none_or(|it| it == declared)
        });
    uses.all(|at| only_reads(tokens, at, function))
        .then_some(NamedText { literal: equals + 1..end, storage })
}

/// The position of the declarator to which the identifier at `mention` seems to refer.
fn declaration(tokens: &[Token<'_>], mention: usize) -> Option<usize> {
    let mut at = mention;
    loop {
        at = at.checked_sub(1)?;
        match (tokens[at].text, tokens[at + 1].text) {
            // What a closed block, its head or a prototype declares is out of scope.
            ("}", _) => {
                at = partner(tokens, at)?;
                if tokens[at.saturating_sub(1)].text == ")" {
                    at = partner(tokens, at - 1)?;
                }
            }
            (")", ";") => at = partner(tokens, at)?,
            _ if is_mention(tokens, at, tokens[mention].text) && declares(tokens, at) => {
                return Some(at);
            }
            _ => {}
        }
    }
}

/// Whether the identifier `at` follows a type, or a comma outside of parentheses.
fn declares(tokens: &[Token<'_>], at: usize) -> bool {
    let Some(before) = tokens[..at].iter().rposition(|token| token.text != "*") else {
        return false;
    };
    match tokens[before].text {
        "return" | "sizeof" | "else" | "do" | "case" => false,
        "," => enclosing(tokens, at).is_none_or(|open| {
            tokens[open].text == "{"
                && !matches!(tokens[open.saturating_sub(1)].text, "=" | "," | "{")
        }),
        word => is_word(word),
    }
}

/// Whether the use `at` of a text neither changes its variable nor keeps its address: it is an operand of
/// `sizeof`, an element, a part of a call of `function`, or an argument of the C library, such as of `strlen`.
fn only_reads(tokens: &[Token<'_>], at: usize, function: &str) -> bool {
    let text = |at: usize| tokens.get(at).map_or("", |token| token.text);
    let before = (0..at).rev().map(text).find(|&it| it != "(").unwrap_or_default();
    if matches!(before, "&" | "++" | "--")
        || matches!(text(at + 1), "=" | "+=" | "-=" | "++" | "--")
    {
        return false;
    }
    let groups = std::iter::successors(enclosing(tokens, at), |&open| enclosing(tokens, open));
    let mut calls =
        groups.take_while(|&open| text(open) == "(").filter(|&it| is_word(text(it - 1)));
    let keeps_no_pointer = |open: usize| {
        let callee = text(open - 1);
        let prototype = tokens.iter().position(|token| token.text == callee).unwrap_or_default();
        c_libc::names::is_function(callee)
            && prototype > 0
            && text(prototype - 1) != "*"
            && arguments(tokens, open)
                .is_some_and(|(all, _)| all.iter().all(|it| text(it.start) != "&"))
    };
    before == "sizeof"
        || text(at + 1) == "["
        || calls.clone().any(|open| text(open - 1) == function)
        || calls.next().is_some_and(keeps_no_pointer)
}

/// By how much a token changes the depth of brackets.
fn nesting(token: &Token<'_>) -> i32 {
    i32::from(matches!(token.text, "(" | "[" | "{"))
        - i32::from(matches!(token.text, ")" | "]" | "}"))
}

/// The position of the innermost bracket that is open before `at`.
fn enclosing(tokens: &[Token<'_>], at: usize) -> Option<usize> {
    let mut depth = 0;
    tokens[..at].iter().rposition(|token| {
        depth += nesting(token);
        depth > 0
    })
}

/// The position of the bracket that matches the one `at`.
fn partner(tokens: &[Token<'_>], at: usize) -> Option<usize> {
    if nesting(&tokens[at]) < 0 {
        return enclosing(tokens, at);
    }
    let mut depth = 0;
    (at..tokens.len()).find(|&next| {
        depth += nesting(&tokens[next]);
        depth == 0
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How the last `t` of a program is varied.
    fn storage(program: &str) -> Option<Storage> {
        let program =
            format!("long strlen(const char *t); char *strchr(); int f(char *t); {program}");
        let tokens = c_syntax::tokenize(&program);
        let mention = tokens.iter().rposition(|token| token.text == "t").unwrap();
        find(&tokens, mention, "f").map(|text| text.storage)
    }

    #[test]
    fn texts_are_found_in_their_scopes() {
        let array =
            "char t[9] = \"a\" \"b\"; void g(int t) { t++; } void h(void) { e = t + 1; f(t); }";
        assert_eq!(storage(array), Some(Storage::WritableArray));
        let constant = "static const char t[] = \"a\"; void h(void) { n = strlen(t) + sizeof(t); f(t + 1, t); }";
        assert_eq!(storage(constant), Some(Storage::ConstantArray));
        let pointer = "int t; void h(void) { const char *t = \"a\"; { int t; } f(t); }";
        assert_eq!(storage(pointer), Some(Storage::Literal));
    }

    #[test]
    fn other_variables_are_left_alone() {
        for program in [
            "char t[] = \"a\"; void h(char *t) { f(t); }",
            "char t[] = \"a\"; void h(void) { char *u, *t; f(t); }",
            "void g(void) { char t[] = \"a\"; } void h(void) { f(t); }",
            "char *t[] = {\"a\"}; void h(void) { f(t); }",
            "const char *t = \"a\"; void h(void) { f(t); }",
            "void h(void) { const char *t = \"a\"; t = \"bc\"; f(t); }",
            "void h(void) { const char *t = \"a\", *end = t + 1; f(end, t); }",
            "static const char t[] = \"a\"; void h(void) { end = strchr(t, 0); f(end, t); }",
            "static const char t[] = \"a\"; void h(void) { struct s x = {1, t}; f(&x, t); }",
            "const char t[] = \"a\"; void h(void) { f(t); }",
            "void h(void) { for (const char *t = \"a\"; *t;) { t++; f(t); } }",
        ] {
            assert_eq!(storage(program), None, "{program}");
        }
    }
}
