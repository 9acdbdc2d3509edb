// SPDX-License-Identifier: Apache-2.0
//! Outcomes of checks, and explanations that are computed from the results.

use itertools::Itertools;

use super::Role;
use crate::matrix::Matrix;
use crate::result::{Record, Status};

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The observations agree with the claim.
    Agrees,
    /// The observations contradict the claim.
    Disagrees,
    /// The observations do not tell. Each text names evidence that is lacking.
    Undecided(Vec<String>),
}

impl Outcome {
    /// The outcome of a check that is decided exactly and needs no statistical margin.
    pub(super) fn exactly(holds: bool) -> Self {
        if holds { Outcome::Agrees } else { Outcome::Disagrees }
    }

    /// Undecided for lack of `evidence`.
    pub(crate) fn lacks(evidence: impl Into<String>) -> Self {
        Outcome::Undecided(vec![evidence.into()])
    }

    /// The outcome of a conjunction. It disagrees if one part does, and never agrees vacuously.
    pub(crate) fn all<'a>(parts: impl Iterator<Item = &'a Outcome>) -> Self {
        let parts = parts.collect_vec();
        let lacking = parts.iter().flat_map(|part| part.lacking()).unique().cloned().collect_vec();
        if parts.is_empty() {
            Outcome::lacks("something to check")
        } else if parts.contains(&&Outcome::Disagrees) {
            Outcome::Disagrees
        } else if lacking.is_empty() {
            Outcome::Agrees
        } else {
            Outcome::Undecided(lacking)
        }
    }

    /// The evidence that is lacking; none if the outcome is decided.
    pub(crate) fn lacking(&self) -> &[String] {
        match self {
            Outcome::Agrees | Outcome::Disagrees => &[],
            Outcome::Undecided(lacking) => lacking,
        }
    }

    /// The wording on a page.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Outcome::Agrees => "agrees",
            Outcome::Disagrees => "disagrees",
            Outcome::Undecided(_) => "undecided",
        }
    }
}

/// The result of evaluating one check of a published claim on the benchmark results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// What the check tests of its claim.
    pub role: Role,
    /// Whether the check agrees with its claim.
    pub outcome: Outcome,
    /// What was observed, or why nothing could be.
    pub observed: String,
    /// How the runs of each configuration of the check ended; empty if the check agrees.
    pub explanation: Vec<String>,
}

/// Counts how the runs of a column ended, as in `sep: 3 correct, 2 timeout`; `None` without runs.
pub(super) fn endings(matrix: &Matrix, column: usize) -> Option<String> {
    let ending = |record: &Record| match (record.status, record.cause) {
        (Status::Unknown, Some(cause)) => format!("unknown ({})", cause.name()),
        (status, _) => status.name().to_owned(),
    };
    let counts = matrix.records(column).map(ending).sorted().dedup_with_count();
    let text = counts.map(|(count, ending)| format!("{count} {ending}")).join(", ");
    (!text.is_empty()).then(|| format!("{}: {text}", matrix.columns[column].label))
}
