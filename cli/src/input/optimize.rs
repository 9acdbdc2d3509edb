// SPDX-License-Identifier: Apache-2.0
//! The compiler options in `#pragma GCC optimize` and in the attribute `optimize`.

use c_syntax::error::ParseError;
use c_syntax::tokens::{Token, tokenize};

/// The options that change the meaning of a program in a way that is not modelled, without `-f`.
const REFUSED: [&str; 14] = [
    "Ofast",
    "fast-math",
    "unsafe-math-optimizations",
    "finite-math-only",
    "associative-math",
    "reciprocal-math",
    "no-signed-zeros",
    "no-math-errno",
    "cx-limited-range",
    "cx-fortran-rules",
    "single-precision-constant",
    "excess-precision=fast",
    "merge-all-constants",
    "trapv",
];

/// Fails at the first option in a preprocessed text that would change the result. `wraps` tells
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
                _ if REFUSED.contains(&name) => "remove it, or hide it by #ifndef __CPA_VERIFY__",
                _ => continue,
            };
            let construct = format!("the compiler option '{option}'");
            return Err(ParseError::new(token.start as u32, construct, advice));
        }
    }
    Ok(())
}

/// Whether a token is the name `optimize` in an attribute, rather than that of a function.
fn is_attribute(tokens: &[Token<'_>], at: usize) -> bool {
    let mut before =
        tokens[..at].iter().rev().take_while(|token| ![";", "{", "}"].contains(&token.text));
    ["optimize", "__optimize__"].contains(&tokens[at].text)
        && before
            .any(|token| ["__attribute__", "__attribute", "gnu", "__gnu__"].contains(&token.text))
}

/// The contents of the strings and the commas up to the first closing parenthesis.
fn options_in(tokens: &[Token<'_>]) -> String {
    let operands = tokens.iter().map(|token| token.text).take_while(|&text| text != ")");
    operands
        .filter(|text| text.starts_with(['"', ',']))
        .map(|text| text.trim_matches('"'))
        .collect()
}
