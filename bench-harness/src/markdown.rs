// SPDX-License-Identifier: Apache-2.0
//! Text within Markdown, as GitHub renders it.

use plain_text::one_line;

/// `text` within a line, with nothing in it read as markup. Only what could begin markup is escaped,
/// so that the source stays legible.
pub(crate) fn escape(text: &str) -> String {
    let characters = Vec::from_iter(one_line(text).chars());
    let mut escaped = String::new();
    for (index, &character) in characters.iter().enumerate() {
        let before = characters[..index].last().copied().unwrap_or(' ');
        let after = characters.get(index + 1).copied().unwrap_or(' ');
        let is_markup = match character {
            '\\' | '`' | '*' | '[' | ']' | '~' | '$' => true,
            '_' => !before.is_alphanumeric() || !after.is_alphanumeric(),
            '<' | '&' => after != ' ' && after != '=',
            _ => false,
        };
        escaped.extend(is_markup.then_some('\\').into_iter().chain([character]));
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::escape;

    #[test]
    fn markup_is_escaped() {
        assert_eq!(escape("<b>[a](u) _x_ &lt;\n"), r"\<b>\[a\](u) \_x\_ \&lt;\\n");
        assert_eq!(escape("a_1 <= 2 & >20"), "a_1 <= 2 & >20");
    }
}
