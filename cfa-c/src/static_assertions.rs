// SPDX-License-Identifier: Apache-2.0
//! Checks static assertions about the data model, such as the guard that `cpa-loopabs` emits.
//!
//! The pre-pass removes static assertions from the text. Those that mention only basic types and
//! numbers need no context, and are evaluated here by constant folding. The others are ignored.

use cfa::{Options, Source};

use crate::ast::Range;
use crate::error::{LoadError, ParseError};

const KEYWORDS: [&str; 10] =
    ["sizeof", "void", "char", "short", "int", "long", "signed", "unsigned", "float", "double"];

/// Fails if the static assertion at a range of a source is false in the chosen data model.
pub(crate) fn check(
    source: &Source,
    (start, end): Range,
    options: &Options,
) -> Result<(), LoadError> {
    let text = &source.text[start as usize..end as usize];
    let Some((cond, _)) = text
        .split_once('(')
        .and_then(|(_, arguments)| arguments.split_once(',').or(arguments.rsplit_once(')')))
    else {
        return Ok(());
    };
    let mut words = cond.split(|c: char| !c.is_alphanumeric() && c != '_');
    if !words.all(|word| {
        KEYWORDS.contains(&word) || word.chars().next().is_none_or(|c| c.is_ascii_digit())
    }) {
        return Ok(());
    }
    let probe = Source {
        name: String::new(),
        text: format!("int main(void) {{ if ({cond}) {{ holds: ; }} }}"),
    };
    let probe = crate::load(
        &[probe],
        &Options {
            machine: options.machine,
            unsigned_char: options.unsigned_char,
            ..Options::default()
        },
    );
    // Only reachable labels are kept.
    if !probe.is_ok_and(|probe| probe.labels.is_empty()) {
        return Ok(());
    }
    let construct = format!("the static assertion '{cond}' fails for {}", options.machine);
    let advice = match cond.contains("(char)") {
        true => "choose the program's data model with --32 or --64, and -f[un]signed-char",
        false => "choose the program's data model with --32 or --64",
    };
    Err(ParseError::new(start, construct, advice).locate(source, options.line_markers))
}
