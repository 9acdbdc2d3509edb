// SPDX-License-Identifier: Apache-2.0
//! What it means that a run of the compiled program does not show a violation.
//!
//! Mostly it means nothing: compilers drop unused operations and fold constants, and sanitizers miss
//! accesses within a structure, into another object, or by the library.

use std::process::ExitStatus;

use cfa::Fault;
use report::sanitizers;

/// A run that has not shown its violation, or that has not taken place.
#[derive(Clone, Debug)]
pub struct Miss {
    /// What has happened instead, as a clause.
    pub why: String,
    /// Whether the run had all inputs of the violation, and would have shown it.
    pub refutes: bool,
}

impl From<String> for Miss {
    fn from(why: String) -> Self {
        Self { why, refutes: false }
    }
}

/// Whether a run with this `status` and the standard error `messages` cannot have had the `fault`, or
/// for `None` a failing assertion, unless it reports that. No build hides these kinds.
pub(crate) fn excludes(fault: Option<Fault>, status: Option<ExitStatus>, messages: &str) -> bool {
    matches!(fault, None | Some(Fault::DoubleFree | Fault::InvalidFree))
        && has_ended(status, messages)
}

/// Whether the program has run to an exit of its own. The loader and the shell exit with 126 or 127
/// if it has not started.
fn has_ended(status: Option<ExitStatus>, messages: &str) -> bool {
    status.and_then(|status| status.code()).is_some_and(|code| code < 126)
        && sanitizers::reports(messages).next().is_none()
}
