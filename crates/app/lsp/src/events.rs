// SPDX-License-Identifier: Apache-2.0
//! What a process of the verifier prints for the server with `--events`: one JSON value on each
//! line. Both ends are the same executable, so the format is not a stable interface.
//! Paths and source code are [lossless text](plain_text).

use serde::{Deserialize, Serialize};

/// One line of output.
#[derive(Debug, Serialize, Deserialize)]
pub enum Event {
    /// How far the run has come, such as "12/40 checks decided, 1 violated".
    Progress(String),
    /// The results of all checks, which replace any earlier results.
    Checks {
        /// The checks in source order.
        checks: Vec<Check>,
        /// Whether the analysis has ended. The server ignores intermediate results that come later.
        is_final: bool,
    },
    /// The abstract states at the lines of the requested files, which replace any earlier states.
    States(Vec<LineStates>),
    /// Why the run ends without further results.
    Failed(String),
}

impl Event {
    /// The JSON text of the event, without a line break.
    pub fn to_line(&self) -> String {
        serde_json::to_string(self).expect("an event contains no map")
    }
}

/// The result of one check.
#[derive(Debug, Serialize, Deserialize)]
pub struct Check {
    /// The place of the checked operation.
    pub place: Place,
    /// The source text of the operation.
    pub operation: String,
    /// The kind of the check, such as `double-free`.
    pub rule: String,
    /// The name of the status, such as `proved`.
    pub status: String,
    /// Whether no execution violates the check.
    pub holds: bool,
    /// The severity of the diagnostic; `None` if only hovers show the check.
    pub severity: Option<Severity>,
    /// The result in one line, with the known ranges of the operands.
    pub message: String,
    /// For an open check, the operation at which the analysis has lost the precision for a proof.
    pub origin: Option<Note>,
    /// The steps of a counterexample, and places such as where the object was freed.
    pub related: Vec<Note>,
    /// Instructions for reproducing a violation with a test case, as lines.
    pub reproducer: Vec<String>,
}

/// How urgently a check needs attention, in increasing order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Severity {
    /// The check is not proved.
    Open,
    /// The check is not proved, and there is evidence of a bug.
    Suspect,
    /// An execution violates the check.
    Violated,
}

/// A part of a source line.
#[derive(Debug, Serialize, Deserialize)]
pub struct Place {
    /// The path, absolute or relative to the root of the workspace.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// The first character in the line, from 1.
    pub column: u32,
    /// The number of characters.
    pub length: usize,
}

/// A remark about a place.
#[derive(Debug, Serialize, Deserialize)]
pub struct Note {
    /// The place that the remark concerns.
    pub place: Place,
    /// The remark.
    pub text: String,
}

/// An abstract state as a list of facts, such as "i is in 0..9".
pub type State = Vec<String>;

/// What abstract interpretation knows at the start of a line.
#[derive(Debug, Serialize, Deserialize)]
pub struct LineStates {
    /// The path, absolute or relative to the root of the workspace.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// Each execution that reaches the line is in one of these states.
    pub states: Vec<State>,
}
