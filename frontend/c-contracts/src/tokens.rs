// SPDX-License-Identifier: Apache-2.0
//! Lists of tokens with balanced brackets.

use c_syntax::tokens::Token;

pub(crate) type Tokens<'t> = [Token<'t>];

/// The tokens of a text without its directives, with `==>` as one.
pub(crate) fn tokenize(text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::<Token<'_>>::new();
    for token in c_syntax::tokens::tokenize(text) {
        match tokens.last_mut() {
            Some(last) if last.text == "==" && token.text == ">" && token.start == end(last) => {
                last.text = &text[last.start..=token.start];
            }
            _ if token.text.starts_with('#') => {}
            _ => tokens.push(token),
        }
    }
    tokens
}

/// The offset after a token.
pub(crate) fn end(token: &Token<'_>) -> usize {
    token.start + token.text.len()
}

/// By how much a token changes the depth of brackets.
pub(crate) fn nesting(token: &Token<'_>) -> i32 {
    match token.text {
        "(" | "[" | "{" => 1,
        ")" | "]" | "}" => -1,
        _ => 0,
    }
}

/// The index of the bracket that closes the one at `open`.
pub(crate) fn closing(tokens: &Tokens<'_>, open: usize) -> Option<usize> {
    let mut depth = 0;
    let length = tokens[open..].iter().position(|token| {
        depth += nesting(token);
        depth == 0
    });
    Some(open + length?)
}

/// The indices of the tokens outside of brackets.
pub(crate) fn outermost<'a>(tokens: &'a Tokens<'_>) -> impl Iterator<Item = usize> + 'a {
    let mut depth = 0;
    (0..tokens.len()).filter(move |&at| {
        depth += nesting(&tokens[at]);
        depth == 0 && nesting(&tokens[at]) == 0
    })
}

/// The index of the first such token with this text.
pub(crate) fn find(tokens: &Tokens<'_>, text: &str) -> Option<usize> {
    outermost(tokens).find(|&at| tokens[at].text == text)
}

/// The parts between separators outside of brackets; none if there are no tokens.
pub(crate) fn split<'a, 't>(mut tokens: &'a Tokens<'t>, separator: &str) -> Vec<&'a Tokens<'t>> {
    let mut parts = Vec::new();
    while let Some(at) = find(tokens, separator) {
        parts.push(&tokens[..at]);
        tokens = &tokens[at + 1..];
    }
    parts.extend((!tokens.is_empty() || !parts.is_empty()).then_some(tokens));
    parts
}

/// The tokens without parentheses around all of them.
pub(crate) fn bare<'a, 't>(tokens: &'a Tokens<'t>) -> &'a Tokens<'t> {
    match tokens {
        [open, inner @ .., _]
            if open.text == "("
                && closing(tokens, 0) == Some(tokens.len() - 1)
                && inner.first().is_some_and(|it| it.text != "{") =>
        {
            bare(inner)
        }
        _ => tokens,
    }
}

/// The name and the arguments, if the tokens are one call.
pub(crate) fn as_call<'a, 't>(tokens: &'a Tokens<'t>) -> Option<(&'t str, Vec<&'a Tokens<'t>>)> {
    let [name, open, arguments @ .., _] = tokens else { return None };
    let is_call =
        is_identifier(name) && open.text == "(" && closing(tokens, 1) == Some(tokens.len() - 1);
    is_call.then(|| (name.text, split(arguments, ",")))
}

pub(crate) fn is_identifier(token: &Token<'_>) -> bool {
    token.text.starts_with(|first: char| first.is_alphabetic() || first == '_' || first == '$')
}

/// The tokens on one line.
pub(crate) fn text(tokens: &Tokens<'_>) -> String {
    let mut text = String::new();
    for (at, token) in tokens.iter().enumerate() {
        if at > 0 && end(&tokens[at - 1]) != token.start {
            text.push(' ');
        }
        text += token.text;
    }
    text
}
