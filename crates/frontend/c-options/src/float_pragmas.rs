// SPDX-License-Identifier: Apache-2.0
//! The pragmas that change floating-point arithmetic: those of C (C23 6.10.8), and clang's.

use std::collections::BTreeSet;

use c_syntax::Token;
use c_syntax::error::ParseError;

/// Notes for the user on the floating-point pragmas in `tokens` that are not fully implemented.
///
/// # Errors
///
/// The first pragma that changes results in a way that is not modelled.
pub(super) fn notes(tokens: &[Token<'_>]) -> Result<BTreeSet<&'static str>, ParseError> {
    let mut notes = BTreeSet::new();
    for token in tokens {
        let Some(words) = token.directive() else { continue };
        let ["pragma", words @ ..] = &words[..] else { continue };
        match words {
            // These ask for the arithmetic that is modelled.
            ["STDC", _, "OFF" | "DEFAULT"]
            | ["STDC", "FENV_ROUND", "FE_DYNAMIC"]
            | ["clang", "fp", "contract" | "reassociate" | "reciprocal", "off"]
            | ["clang", "fp", "exceptions", _]
            | ["float_control", "push" | "pop"]
            | ["float_control", "precise", "on", ..]
            | ["float_control", "except", ..] => {}
            ["STDC", "FENV_ACCESS", "ON"] => {
                notes.insert("'#pragma STDC FENV_ACCESS' applies only with clang; gcc ignores it");
            }
            ["STDC", "FP_CONTRACT", "ON"] | ["clang", "fp", "contract", _] => {
                notes.insert(
                    "a pragma permits fused floating-point operations; each is rounded anyway",
                );
            }
            ["STDC" | "float_control", ..] | ["clang", "fp", ..] => {
                let construct = format!("'#pragma {}'", words.join(" "));
                let advice = "remove it, or hide it by #ifndef __CPA_VERIFY__";
                return Err(ParseError::new(token.start as u32, construct, advice));
            }
            _ => {}
        }
    }
    Ok(notes)
}
