// SPDX-License-Identifier: Apache-2.0
//! The result for each public function of a library.

use cpa_core::CheckId;
use itertools::Itertools;

/// What is known about the driver's calls of a function. The most urgent status is the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum FunctionStatus {
    /// An execution fails a check in such a call, or right after it.
    Violated,
    /// A check that such a call may fail is not proved.
    Open,
    /// The driver has no such call, or no execution gets to one.
    NotCalled,
    /// No such call is the first to fail a check.
    Proved,
}

impl FunctionStatus {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Violated => "violated",
            Self::Open => "open",
            Self::NotCalled => "not called",
            Self::Proved => "proved",
        }
    }
}

/// The row of a public function.
#[derive(Clone, Debug)]
pub struct PublicFunction {
    /// The name of the function.
    pub name: String,
    /// What is known about its calls.
    pub status: FunctionStatus,
    /// Why it has that status, or what limits its proof.
    pub reason: Option<String>,
    /// The violated and open checks that concern it.
    pub checks: Vec<CheckId>,
}

/// The number of `functions` with each status, and the condition of their proofs.
pub(crate) fn heading(functions: &[PublicFunction]) -> String {
    let statuses = functions.iter().map(|function| function.status);
    let may_fail = functions.iter().any(|function| !function.checks.is_empty());
    let mut counts = statuses.sorted().dedup_with_count().map(|(count, status)| {
        let is_conditional = may_fail && status == FunctionStatus::Proved;
        let condition = if is_conditional { " if no earlier call fails" } else { "" };
        format!("{count} {}{condition}", status.name())
    });
    format!("Public functions: {}", counts.join(", "))
}
