// SPDX-License-Identifier: Apache-2.0
//! Classifies the results of witness validation and counterexample execution.

use serde::{Deserialize, Serialize};

use crate::answer::{Answer, Verdict};
use crate::limits::{Outcome, Termination};

/// The validator's answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ValidationStatus {
    /// The validator accepts the witness.
    Confirmed,
    /// The validator refutes the witness.
    Rejected,
    /// The validator neither accepts nor refutes the witness.
    Unknown,
}

impl ValidationStatus {
    /// The spelling in result files and reports.
    pub(crate) fn name(self) -> &'static str {
        match self {
            ValidationStatus::Confirmed => "confirmed",
            ValidationStatus::Rejected => "rejected",
            ValidationStatus::Unknown => "unknown",
        }
    }
}

/// The validation result of one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ValidationResult {
    /// The validator's answer.
    pub outcome: ValidationStatus,
    /// Why the verdict is not confirmed.
    pub reason: Option<String>,
    /// Whether a correctness witness proves the property by itself.
    #[serde(default)]
    pub inductive: bool,
    /// CPU time of the check in seconds.
    pub cpu_s: f64,
}

/// Decides whether the witness validation run (`second`, with its `outcome` and `cpu_s`) confirms
/// the verdict of the original run (`first`). If the original run executed its counterexample, that
/// execution must also have reached the error.
pub(crate) fn judge(
    first: &Answer,
    second: &Answer,
    outcome: &Outcome,
    cpu_s: f64,
) -> ValidationResult {
    let why = second.explanation().unwrap_or("no reason given");
    let known = |verdict: Option<Verdict>| matches!(verdict, Some(Verdict::True | Verdict::False));
    let (judgement, reason) = if outcome.end.is_cancellation() {
        (ValidationStatus::Unknown, Some("witness: the check was killed".into()))
    } else if second.verdict == first.verdict {
        match &first.executed {
            Some(Err(why)) => (ValidationStatus::Unknown, Some(format!("execution: {why}"))),
            Some(Ok(())) | None => (ValidationStatus::Confirmed, None),
        }
    } else if known(second.verdict) || why.starts_with("the witness is rejected: ") {
        (ValidationStatus::Rejected, Some(format!("witness: {why}")))
    } else {
        let why = match outcome.end {
            Termination::Time => "the check ran out of time",
            Termination::Memory => "the check ran out of memory",
            _ => why,
        };
        (ValidationStatus::Unknown, Some(format!("witness: {why}")))
    };
    ValidationResult { outcome: judgement, reason, inductive: second.inductive, cpu_s }
}
