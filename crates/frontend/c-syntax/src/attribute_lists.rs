// SPDX-License-Identifier: Apache-2.0
//! The attributes in a preprocessed text, in the syntax of GNU C and of C23.

use crate::tokens::Token;

/// One attribute of a list.
pub struct Attribute<'a, 't> {
    /// The `v` of `[[v::name]]`, without the underscores around it.
    pub vendor: Option<&'t str>,
    /// The name without the underscores around it.
    pub name: &'t str,
    /// The offset of the name.
    pub start: usize,
    /// The tokens after the name, with their parentheses.
    pub operands: &'a [Token<'t>],
}

impl<'a, 't> Attribute<'a, 't> {
    fn parse(tokens: &'a [Token<'t>]) -> Option<Self> {
        let (vendor, rest) = match tokens {
            [vendor, colon, _, rest @ ..] if colon.text == ":" => {
                (Some(vendor.text.trim_matches('_')), rest)
            }
            _ => (None, tokens),
        };
        let (name, operands) = rest.split_first()?;
        Some(Self { vendor, name: name.text.trim_matches('_'), start: name.start, operands })
    }
}

/// All attributes among some tokens, except those in directives.
pub fn find<'a, 't>(tokens: &'a [Token<'t>]) -> Vec<Attribute<'a, 't>> {
    let mut found = Vec::new();
    for (at, window) in tokens.windows(3).enumerate() {
        let list = match (window[0].text, window[1].text, window[2].text) {
            ("__attribute__" | "__attribute", "(", "(") => &tokens[at + 3..],
            ("[", "[", _) => &tokens[at + 2..],
            _ => continue,
        };
        let (mut start, mut depth) = (0, 0);
        for (end, token) in list.iter().enumerate() {
            match token.text {
                "(" | "[" => depth += 1,
                ")" | "]" if depth > 0 => depth -= 1,
                "," if depth == 0 => {
                    found.extend(Attribute::parse(&list[start..end]));
                    start = end + 1;
                }
                ")" | "]" => {
                    found.extend(Attribute::parse(&list[start..end]));
                    break;
                }
                _ => {}
            }
        }
    }
    found
}

/// The comma-separated options in the string operands of an attribute or pragma, up to the first
/// closing parenthesis: `("a", "b")` gives `a,b`.
pub fn options_in(tokens: &[Token<'_>]) -> String {
    let operands = tokens.iter().map(|token| token.text).take_while(|&text| text != ")");
    operands
        .filter(|text| text.starts_with(['"', ',']))
        .map(|text| text.trim_matches('"'))
        .collect()
}
