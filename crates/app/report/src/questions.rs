// SPDX-License-Identifier: Apache-2.0
//! The questions about how a library may be called, each with its two answers.

use serde_json::{Value, json};

use crate::text::some_of;

/// The most places that are printed for one question.
const MAX_PLACES: usize = 3;

/// A guess of a generated driver on which some checks depend.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OpenQuestion {
    /// The question, such as "must `dest` of `pack` have 16 bytes?".
    pub text: String,
    /// The lines that fail a check if the answer is no, each as `file:line`.
    pub places: Vec<String>,
    /// The file of answers.
    pub file: String,
    /// The C code that says yes.
    pub yes: String,
    /// The C code that says no; empty if only a driver of the user's own can.
    pub no: String,
}

impl OpenQuestion {
    /// The question for a terminal.
    pub(crate) fn lines(&self) -> Vec<String> {
        let Self { text, places, file, yes, no } = self;
        let mut lines = vec![format!("Question: {text}"), format!("  If so, add to {file}:")];
        lines.extend(yes.lines().map(|line| format!("    {line}")));
        if no.is_empty() {
            lines.push(
                "  If not, add the calls to the driver that --write-harness FILE.c writes.".into(),
            );
            return lines;
        }
        let places = Vec::from_iter(places.iter().map(String::as_str));
        let place = if places.is_empty() {
            String::new()
        } else {
            format!(" at {}", some_of(&places, MAX_PLACES))
        };
        lines.push(format!("  If not, there is a bug{place}. To see it, add:"));
        lines.extend(no.lines().map(|line| format!("    {line}")));
        lines
    }

    pub(crate) fn json(&self) -> Value {
        let Self { text, places, file, yes, no } = self;
        json!({ "question": text, "places": places, "file": file, "yes": yes, "no": no })
    }
}
