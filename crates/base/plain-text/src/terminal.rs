// SPDX-License-Identifier: Apache-2.0
//! Text for a terminal or the log of a build server, which would obey control sequences and
//! workflow commands in it.

use std::borrow::Cow;

use crate::readable;

/// Whether a character controls the terminal, ends a line, or reorders the text around it.
fn is_active(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Replaces the active characters that are not `kept` by their escape sequences in C.
fn escape<'t>(text: &'t str, kept: &[char]) -> Cow<'t, str> {
    let (text, is_escaped) = (readable(text), |c: char| is_active(c) && !kept.contains(&c));
    if !text.contains(is_escaped) {
        return text;
    }
    let mut result = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            _ if !is_escaped(c) => result.push(c),
            '\n' | '\r' | '\t' => result.extend(c.escape_default()),
            ..='\u{ff}' => result += &format!("\\x{:02x}", u32::from(c)),
            _ => result += &format!("\\u{:04x}", u32::from(c)),
        }
    }
    result.into()
}

/// A name or other `text` as a part of one line. Line breaks and control characters become escape
/// sequences such as `\n` and `\x1b`.
pub fn one_line(text: &str) -> Cow<'_, str> {
    escape(text, &[])
}

/// Lines of `text` in which nothing controls the terminal, or is a workflow command of GitHub
/// Actions. Applying it again changes nothing.
pub fn for_terminal(text: &str) -> Cow<'_, str> {
    // A diagnostic names a further file after `::: `, and no command has the name `:`.
    let starts_command =
        |line: &str| line.trim_start().strip_prefix("::").is_some_and(|it| !it.starts_with(": "));
    let is_command = |line: &str| starts_command(line) || line.contains("##[");
    let text = escape(text, &['\n', '\t']);
    if !text.lines().any(is_command) {
        return text;
    }
    let defuse = |line: &str| match starts_command(line) {
        true => line.replacen("::", ":\\x3a", 1).replace("##[", "##\\x5b"),
        false => line.replace("##[", "##\\x5b"),
    };
    text.split_inclusive('\n').map(defuse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_in_its_line() {
        assert_eq!(one_line("a\n\x1b[31m\u{202e}\u{9b}ü.c"), "a\\n\\x1b[31m\\u202e\\x9bü.c");
        assert_eq!(one_line(&crate::decode(b"\x9b\xfc")), "\\x9bü");
    }

    #[test]
    fn lines_hold_no_command() {
        let text = for_terminal("a::b\tc\r\n  ::error::x\nd ##[error]y\n");
        assert_eq!(text, "a::b\tc\\r\n  :\\x3aerror::x\nd ##\\x5berror]y\n");
        assert_eq!(for_terminal(&text), text);
        assert_eq!(for_terminal("  ::: b.c:1:2"), "  ::: b.c:1:2");
    }
}
