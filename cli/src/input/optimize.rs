// SPDX-License-Identifier: Apache-2.0
//! The compiler options in `#pragma GCC optimize` and in the attribute `optimize`.

use c_syntax::annotations::changes_layout;
use c_syntax::error::ParseError;
use c_syntax::tokens::{Token, tokenize};

use super::flags;

/// Fails at the first option in a preprocessed text that may change the result. `wraps` tells
/// whether all files have `-fwrapv`, and `checks_overflow` whether signed overflow is an error.
pub(super) fn validate(text: &str, wraps: bool, checks_overflow: bool) -> Result<(), ParseError> {
    if !text.contains("optimize") {
        return Ok(());
    }
    let tokens = tokenize(text);
    for (at, token) in tokens.iter().enumerate() {
        let options = match token.directive().as_deref() {
            Some(["pragma", "GCC", "optimize", ..]) => options_in(&tokenize(&token.text[1..])),
            None if is_attribute(&tokens, at) => options_in(&tokens[at..]),
            _ => continue,
        };
        for option in options.split(',').map(str::trim) {
            let name = option.strip_prefix("-f").unwrap_or(option).trim_start_matches('-');
            let advice = match name {
                "wrapv" | "no-strict-overflow" if checks_overflow => {
                    "pass -fwrapv to apply it to all code"
                }
                "no-wrapv" | "strict-overflow" if wraps => "remove it, or pass -fno-wrapv",
                "" | "wrapv" | "no-wrapv" | "strict-overflow" | "no-strict-overflow" => continue,
                // The front end makes such a pragma an unsupported construct.
                _ if token.directive().is_some() && changes_layout(option) => continue,
                _ if flags::is_harmless(&as_flag(name)) => continue,
                _ => "remove it, or hide it by #ifndef __CPA_VERIFY__",
            };
            let construct = format!("the compiler option '{option}'");
            return Err(ParseError::new(token.start as u32, construct, advice));
        }
    }
    Ok(())
}

/// An option without its prefix, as it is spelt on a command line.
fn as_flag(name: &str) -> String {
    if name.starts_with('O') {
        format!("-{name}")
    } else if name == "s" || name.starts_with(|first: char| first.is_ascii_digit()) {
        format!("-O{name}")
    } else {
        format!("-f{name}")
    }
}

/// Whether a token is the name `optimize` in an attribute, rather than that of a function.
fn is_attribute(tokens: &[Token<'_>], at: usize) -> bool {
    if !["optimize", "__optimize__"].contains(&tokens[at].text) {
        return false;
    }
    let mut before = tokens[..at].iter().rev().map(|token| token.text);
    // The brackets of the attributes before it in the same list.
    let mut depth = 0;
    for text in before.by_ref() {
        match text {
            ")" | "]" => depth += 1,
            "(" | "[" if depth > 0 => depth -= 1,
            "(" | "[" => break,
            ";" | "{" | "}" => return false,
            _ => {}
        }
    }
    matches!(
        (before.next(), before.next()),
        (Some("("), Some("__attribute__" | "__attribute")) | (Some("["), _)
    )
}

/// The contents of the strings and the commas up to the first closing parenthesis.
fn options_in(tokens: &[Token<'_>]) -> String {
    let operands = tokens.iter().map(|token| token.text).take_while(|&text| text != ")");
    operands
        .filter(|text| text.starts_with(['"', ',']))
        .map(|text| text.trim_matches('"'))
        .collect()
}
