// SPDX-License-Identifier: Apache-2.0
//! Indentation and line breaks of emitted code. Neither changes its tokens.

/// The number of columns after which a generated line is broken.
const WIDTH: usize = 100;
/// What a continuation line is indented by.
const CONTINUATION: &str = "    ";

/// The white space with which the last line of a text begins.
pub(super) fn indentation(text: &str) -> &str {
    let line = text.rsplit('\n').next().unwrap_or_default();
    &line[..line.len() - line.trim_start().len()]
}

/// The comments with which a file begins, such as its licence, up to the last empty line among them.
pub(super) fn leading_notice(text: &str) -> &str {
    let (mut rest, mut notice) = (text, "");
    loop {
        let start = rest.trim_start();
        let end = match start.get(..2) {
            Some("/*") => start.find("*/").map(|at| at + 2),
            Some("//") => start.find('\n'),
            _ => None,
        };
        let Some(end) = end else { return notice };
        rest = &start[end..];
        if let Some(code) = rest.strip_prefix("\n\n").or(rest.strip_prefix("\r\n\r\n")) {
            notice = &text[..text.len() - code.len()];
        }
    }
}

/// Generated `code` with `margin` before its later lines. A margin of tabs is continued with tabs.
pub(super) fn indented(code: &str, margin: &str) -> String {
    let mut lines = code.split('\n');
    let mut result = lines.next().unwrap_or_default().to_owned();
    for line in lines {
        let own = indentation(line);
        let depth = if margin.ends_with('\t') { own.replace("  ", "\t") } else { own.to_owned() };
        result.extend(["\n", margin, &depth, &line[own.len()..]]);
    }
    result
}

/// The user's `code`, with the indentation `from` of its later lines replaced by `to`.
pub(super) fn reindented(code: &str, from: &str, to: &str) -> String {
    let mut result = String::new();
    for line in code.split_inclusive('\n') {
        let is_fixed = result.is_empty()
            || result.trim_end().ends_with('\\')
            || line.starts_with(['#', '\r', '\n']);
        match line.strip_prefix(from) {
            Some(rest) if !is_fixed => result.extend([to, rest]),
            _ => result += line,
        }
    }
    result
}

/// Generated `code` with its long lines broken. It must have no string literals.
pub(super) fn wrapped(code: &str) -> String {
    let mut lines = Vec::new();
    for line in code.split('\n') {
        let mut rest = line.to_owned();
        while let Some(at) = line_break(&rest) {
            lines.push(rest[..at].to_owned());
            rest = [indentation(line), CONTINUATION, &rest[at + 1..]].concat();
        }
        lines.push(rest);
    }
    lines.join("\n")
}

/// The space at which to break a line that is too long: the last one after the loosest operator.
fn line_break(line: &str) -> Option<usize> {
    if line.len() <= WIDTH {
        return None;
    }
    let spaces = line.match_indices(' ').map(|(at, _)| at);
    let earliest = indentation(line).len() + 2 * CONTINUATION.len();
    spaces.rev().filter(|at| (earliest..=WIDTH).contains(at)).min_by_key(|&at| {
        let before = &line[..at];
        let depth =
            before.matches('(').count().cast_signed() - before.matches(')').count().cast_signed();
        let operators =
            [",", " =", "?", ":", "||", "&&", "==", "<=", " <", "+", " -", " *", "%", " &"];
        let binding = operators.iter().position(|operator| before.ends_with(operator));
        let ends_condition = depth == 0
            && before.trim_start().starts_with("if (")
            && before.ends_with(')')
            && !before.contains(" = ");
        (binding.is_none() && !ends_condition, depth, binding)
    })
}
