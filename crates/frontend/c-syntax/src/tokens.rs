// SPDX-License-Identifier: Apache-2.0
//! A tokenizer for tools that edit C, before or after preprocessing.

use crate::ast::Range;

/// A token, or a whole preprocessing directive.
#[derive(Clone, Copy, Debug)]
pub struct Token<'t> {
    /// The spelling of the token.
    pub text: &'t str,
    /// The offset of the token in bytes.
    pub start: usize,
}

/// The text of `tokens` on one line, without directives. `replacement` may give other text for the token at
/// a position.
pub fn on_one_line<'r>(
    tokens: &[Token<'_>],
    replacement: impl Fn(usize) -> Option<&'r str>,
) -> String {
    let (mut text, mut last) = (String::new(), None::<&Token<'_>>);
    for (at, token) in tokens.iter().enumerate().filter(|(_, it)| it.directive().is_none()) {
        if let Some(before) = last.replace(token)
            && before.start + before.text.len() < token.start
            && !matches!(before.text, "(" | "[")
            && !matches!(token.text, ")" | "]")
        {
            text.push(' ');
        }
        text += replacement(at).map_or(token.text, |it| it);
    }
    text
}

impl<'t> Token<'t> {
    /// The words of a directive after the `#`, also those in strings, but not those in comments.
    #[inline]
    pub fn directive(self) -> Option<Vec<&'t str>> {
        self.text.strip_prefix('#').map(words_outside_comments)
    }

    /// Whether the token is a pragma that must precede a loop and affects only the loop's
    /// optimisation.
    pub fn is_loop_hint(self) -> bool {
        matches!(
            self.directive().as_deref(),
            Some(
                ["pragma", "GCC", "unroll" | "ivdep" | "novector", ..]
                    | ["pragma", "clang", "loop", ..]
                    | ["pragma", "unroll" | "nounroll", ..]
            )
        )
    }

    fn is_line_marker(self) -> bool {
        let Some(rest) = self.text.strip_prefix('#') else { return false };
        let name = rest.trim_start().split(|c| !is_word(c)).next().unwrap_or_default();
        name == "line" || name.parse::<u64>().is_ok()
    }
}

fn words_outside_comments(text: &str) -> Vec<&str> {
    let words = tokenize(text).into_iter().flat_map(|token| token.text.split(|c| !is_word(c)));
    words.filter(|word| !word.is_empty()).collect()
}

pub(crate) fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || c == '$' || !c.is_ascii()
}

/// The tokens of a text, without comments and line markers.
pub fn tokenize(text: &str) -> Vec<Token<'_>> {
    tokenize_without(text, &[])
}

/// The tokens outside some ranges, which are ascending and consist of whole tokens.
pub fn tokenize_without<'t>(text: &'t str, skipped: &[Range]) -> Vec<Token<'t>> {
    let (mut tokens, mut skipped) = (Vec::new(), skipped.iter().peekable());
    let mut start = 0;
    while let Some(first) = text.as_bytes().get(start).copied().map(char::from) {
        if let Some(range) = skipped.next_if(|range| range.0 as usize <= start) {
            start = range.1 as usize;
            continue;
        }
        if matches!(first, ' ' | '\n') {
            start += 1;
            continue;
        }
        let rest = &text[start..];
        let (length, significant) = match first {
            '/' if rest.starts_with("//") => (unescaped(rest, b'\n'), false),
            '/' if rest.starts_with("/*") => {
                (rest[2..].find("*/").map_or(rest.len(), |end| end + 4), false)
            }
            '#' => (unescaped(rest, b'\n'), true),
            '"' | '\'' => (rest.len().min(unescaped(rest, first as u8) + 1), true),
            _ if is_word(first) => {
                // A number may have digit separators.
                let goes_on =
                    |&byte: &u8| is_word(byte.into()) || byte == b'\'' && first.is_ascii_digit();
                (rest.bytes().take_while(goes_on).count(), true)
            }
            '(' | ')' | '[' | ']' | '{' | '}' | ',' | ';' => (1, true),
            _ if first.is_whitespace() || first == '\\' => (1, false),
            _ => (punctuator_length(rest.as_bytes()), true),
        };
        let token = Token { text: &rest[..length], start };
        if significant && !token.is_line_marker() {
            tokens.push(token);
        }
        start += length;
    }
    tokens
}

/// The length in bytes of the punctuator with which `text` starts (C17 6.4.6). Digraphs count as two.
fn punctuator_length(text: &[u8]) -> usize {
    match text {
        [b'<', b'<', b'=', ..] | [b'>', b'>', b'=', ..] | [b'.', b'.', b'.', ..] => 3,
        [b'-', b'>', ..] => 2,
        [first @ (b'+' | b'-' | b'<' | b'>' | b'&' | b'|'), second, ..] if first == second => 2,
        [first, b'=', ..] if b"<>=!+-*/%&|^".contains(first) => 2,
        _ => 1,
    }
}

/// The offset of the first unescaped `delimiter` or line end after the first byte.
fn unescaped(text: &str, delimiter: u8) -> usize {
    let mut at = 1;
    loop {
        at += match text.as_bytes()[at..] {
            [b'\\', b'\r', b'\n', ..] => 3,
            [b'\\', b'\n', ..] => 2,
            [b'\\', _, ..] if delimiter != b'\n' => 2,
            [byte, ..] if byte != delimiter && byte != b'\n' => 1,
            _ => return at,
        };
    }
}
