// SPDX-License-Identifier: Apache-2.0
//! Refuses the compiler options, pragmas and attributes whose meaning is not modelled.
//!
//! ```
//! let mut options = cfa::Options::default();
//! let review = |text, options: &mut _| c_options::review(text, &c_syntax::tokenize(text), false, options);
//! assert!(review("#pragma GCC optimize(\"fast-math\")\n", &mut options).is_err());
//! assert!(review("#pragma GCC optimize(\"O2\")\n", &mut options).is_ok());
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `flags` | the options of a command line |
//! | `optimize`, `target_options` | the options in pragmas and attributes |
//! | `float_pragmas` | the pragmas that change floating-point arithmetic |
//! | `ignored` | the pragmas and attributes that are not known |

mod flags;
mod float_pragmas;
mod ignored;
mod optimize;
mod target_options;

use std::collections::BTreeSet;

use c_syntax::Token;
use c_syntax::error::ParseError;
use cfa::{Fault, Options};

pub use flags::{is_fast_math, is_neutral, is_predefining, is_refused, matches_any};

/// What the user is told about a text that is accepted.
#[derive(Default)]
pub struct Review {
    /// What a proof relies on.
    pub assumptions: BTreeSet<String>,
    /// What is ignored.
    pub notes: BTreeSet<String>,
}

/// Adapts the machine of `options` to the pragmas and attributes in the `tokens` of a `text`.
/// `wraps` tells whether all files have `-fwrapv`.
///
/// # Errors
/// The first pragma or attribute that changes the program in a way that is not modelled.
pub fn review(
    text: &str,
    tokens: &[Token<'_>],
    wraps: bool,
    options: &mut Options,
) -> Result<Review, ParseError> {
    let Review { mut assumptions, mut notes } = Review::default();
    optimize::validate(tokens, wraps, options.faults.contains(&Fault::SignedOverflow))?;
    target_options::check_macros(text, tokens, options.dialect)?;
    target_options::apply(tokens, &mut options.machine, &mut notes)?;
    notes.extend(float_pragmas::notes(tokens)?.into_iter().map(String::from));
    notes.extend(ignored::notes(tokens)?);
    if options.dialect.standard < 199_901 {
        assumptions.insert("'inline' and integer constants mean the same in C90 as in C11".into());
    }
    if uses_program_memory(tokens) {
        assumptions
            .insert("objects in program memory are read only by the functions for that".into());
    }
    Ok(Review { assumptions, notes })
}

/// Whether some tokens have AVR's attribute `progmem`.
fn uses_program_memory(tokens: &[Token<'_>]) -> bool {
    let is_attribute = |pair: &[Token<'_>]| {
        matches!(pair[0].text, "(" | "," | ":") && matches!(pair[1].text, "progmem" | "__progmem__")
    };
    tokens.windows(2).any(is_attribute)
}
