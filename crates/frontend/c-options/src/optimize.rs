// SPDX-License-Identifier: Apache-2.0
//! The compiler options in `#pragma GCC optimize` and in the attribute `optimize`.

use c_syntax::attribute_lists::{self, options_in};
use c_syntax::error::ParseError;
use c_syntax::{Token, changes_layout, tokenize};

use crate::flags;

/// The options of one pragma or attribute, separated by commas.
struct OptionList {
    start: usize,
    options: String,
    is_pragma: bool,
}

/// Rejects the first option of a `#pragma GCC optimize` or an `optimize` attribute that may change
/// the verification result. `wraps` tells whether all files have `-fwrapv`, and `checks_overflow`
/// whether signed overflow is an error.
pub(super) fn validate(
    tokens: &[Token<'_>],
    wraps: bool,
    checks_overflow: bool,
) -> Result<(), ParseError> {
    let mut lists = Vec::new();
    for token in tokens {
        if let Some(["pragma", "GCC", "optimize", ..]) = token.directive().as_deref() {
            let options = options_in(&tokenize(&token.text[1..]));
            lists.push(OptionList { start: token.start, options, is_pragma: true });
        }
    }
    for attribute in attribute_lists::find(tokens) {
        if attribute.name == "optimize" {
            let options = options_in(attribute.operands);
            lists.push(OptionList { start: attribute.start, options, is_pragma: false });
        }
    }
    lists.sort_by_key(|list| list.start);
    for OptionList { start, options, is_pragma } in lists {
        for option in options.split(',').map(str::trim) {
            let name = option.strip_prefix("-f").unwrap_or(option).trim_start_matches('-');
            let advice = match name {
                "wrapv" | "no-strict-overflow" if checks_overflow => {
                    "pass -fwrapv to apply it to all code"
                }
                "no-wrapv" | "strict-overflow" if wraps => "remove it, or pass -fno-wrapv",
                "" | "wrapv" | "no-wrapv" | "strict-overflow" | "no-strict-overflow" => continue,
                // The front end makes such a pragma an unsupported construct.
                _ if is_pragma && changes_layout(option) => continue,
                _ if flags::is_harmless(&as_flag(name)) => continue,
                _ => "remove it, or hide it by #ifndef __CPA_VERIFY__",
            };
            let construct = format!("the compiler option '{option}'");
            return Err(ParseError::new(start as u32, construct, advice));
        }
    }
    Ok(())
}

/// Converts an option of an `optimize` pragma or attribute to a command-line flag: `2` becomes
/// `-O2`, and `wrapv` becomes `-fwrapv`.
fn as_flag(name: &str) -> String {
    if name.starts_with('O') {
        format!("-{name}")
    } else if name == "s" || name.starts_with(|first: char| first.is_ascii_digit()) {
        format!("-O{name}")
    } else {
        format!("-f{name}")
    }
}
