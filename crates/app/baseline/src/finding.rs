// SPDX-License-Identifier: Apache-2.0
//! Findings, and when one is worse than its earlier version.

use serde::{Deserialize, Serialize};
use test_case::OldBehaviour;

use crate::Ranges;

/// How likely a check is to fail, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The line is proved, but has a review comment. The finding only records that the comment
    /// existed.
    Proved,
    /// The check holds only because no execution gets to it, so it has no proof to lose.
    Dead,
    /// An assumption that the program states. Reported only in a comparison with a baseline.
    Assumed,
    /// The check is unproved only because of another open or violated check.
    Blocked,
    /// The check is neither proved nor violated.
    Open,
    /// The check is open, and there is evidence of a bug.
    Suspect,
    /// An execution violates the check.
    Violated,
}

/// A digest of code outside the line of a finding, but relevant to it. If that code is edited, the
/// finding is worse.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Basis {
    /// The allocation of the accessed object, whose size has no upper bound.
    Allocation(String),
    /// The definition of a function that is not analysed, such as one that cannot be parsed.
    Function(String),
    /// The whole of an assumption, with its macros expanded.
    Assumption(String),
}

impl Basis {
    /// Describes the edit for the user; `None` if `later` has the same digest.
    fn edit(&self, later: &Self) -> Option<&'static str> {
        let what = match self {
            Self::Allocation(_) => {
                "the allocation of its object, whose size has no bound, is edited"
            }
            Self::Function(_) => "its function, which is not analysed, is edited",
            Self::Assumption(_) => "its condition is edited",
        };
        (self != later).then_some(what)
    }
}

/// Where a check is in the lines of a baseline, and what it checks.
#[derive(Clone, Copy, Debug)]
pub struct Site<'a> {
    /// The row of the line on which the operation starts.
    pub row: usize,
    /// The tokens of the operation, as a half-open range of indices into the line.
    pub tokens: [usize; 2],
    /// The kind of the check, such as `out-of-bounds-read`.
    pub rule: &'a str,
}

/// A check that is not proved, or an assumption.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The row of the line; `None` if the finding concerns the whole run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub row: Option<usize>,
    /// The tokens of the checked operation, as in a [`Site`].
    pub tokens: [usize; 2],
    /// The kind of the check; empty if the finding is no check.
    pub rule: String,
    /// The status of the check.
    pub severity: Severity,
    /// Whether abstract interpretation has analysed the check, and does not exclude its failure.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_alarm: bool,
    /// What the alarm is blamed on: the name of the accessed object, or a digest of the operation that has allocated
    /// the object, released it or made the pointer invalid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<String>,
    /// The number of calls for which the check is not proved, if its function was analysed separately
    /// for each call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_calls: Option<usize>,
    /// The ranges of the values that the check depends on.
    #[serde(default, skip_serializing_if = "Ranges::is_empty")]
    pub known: Ranges,
    /// A digest of related code, if an edit of that code would not change the ranges.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basis: Option<Basis>,
    /// If there is evidence of a bug, the number of later operations in the function that are
    /// proved and share a variable with the check. An execution ends at its first fault, so these
    /// operations may have the same bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub masked: Option<usize>,
    /// The text of the review comment that accepts the finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<String>,
    /// For a violation or a questioned check, what the old version does on its input; `None` if that version is not at hand.
    #[serde(skip)]
    pub old_behaviour: Option<OldBehaviour>,
    /// Whether the check fails on some calls, and stays open only since the library may forbid those calls.
    #[serde(skip)]
    pub is_questioned: bool,
    /// Whether the check is open, and fails whenever it is reached.
    #[serde(skip)]
    pub fails_if_reached: bool,
    /// Whether the check is open only since the analysis does not know the object of a pointer.
    #[serde(skip)]
    pub is_untracked: bool,
    /// Whether a run has executed the line.
    #[serde(skip)]
    pub is_reached: bool,
}

impl Finding {
    /// Creates the finding for a run whose verdict is not TRUE, although no single check is the
    /// cause.
    pub fn of_run(severity: Severity) -> Self {
        Self {
            row: None,
            tokens: [0, 0],
            rule: String::new(),
            severity,
            has_alarm: false,
            origin: None,
            open_calls: None,
            known: Ranges::default(),
            basis: None,
            masked: None,
            review: None,
            old_behaviour: None,
            is_questioned: false,
            fails_if_reached: false,
            is_untracked: false,
            is_reached: false,
        }
    }

    /// Whether the check is questioned, and its failing calls pass in the old version.
    pub(crate) fn is_questioned_regression(&self) -> bool {
        self.is_questioned && self.old_behaviour == Some(OldBehaviour::Passes)
    }

    pub(crate) fn site(&self) -> Option<Site<'_>> {
        Some(Site { row: self.row?, tokens: self.tokens, rule: &self.rule })
    }

    /// The kind of the check, without the direction of an access.
    pub(crate) fn kind(&self) -> &str {
        self.rule.trim_end_matches("-read").trim_end_matches("-write")
    }

    /// Whether the run has reported a violation before any pass has found the values at its check.
    pub(crate) fn is_unexplained_violation(&self) -> bool {
        self.severity == Severity::Violated && self.origin.is_none() && self.known.is_empty()
    }

    /// Whether the finding is an open or violated check that no review accepts.
    pub fn is_unresolved(&self) -> bool {
        self.severity > Severity::Assumed && self.review.is_none()
    }

    /// How a finding of a later run for the same check is worse; `None` if it is not.
    pub(crate) fn regression(&self, later: &Self) -> Option<String> {
        if later.severity > self.severity {
            let what = match (self.severity, later.severity) {
                (_, Severity::Violated) => "it is now violated",
                (_, Severity::Suspect) => "there is now evidence of a bug",
                (Severity::Blocked, _) => "it was only blocked by another check",
                _ => "it was in dead code",
            };
            return Some(what.into());
        }
        if self.review.is_some() && later.review.is_none() {
            return Some("no review accepts it any more".into());
        }
        if self.open_calls.is_some() && later.open_calls > self.open_calls {
            return Some("it is open for a further call of its function".into());
        }
        if self.masked.is_some() && later.masked > self.masked {
            return Some(
                "a new operation after it uses the same variable, and is proved only for the \
                 executions that pass this check"
                    .into(),
            );
        }
        if let (Some(old), Some(new)) = (&self.basis, &later.basis)
            && let Some(what) = old.edit(new)
        {
            return Some(what.into());
        }
        // A run that shows each violation at once may end before any pass has computed a range.
        let has_no_ranges = later.severity == Severity::Violated && later.known.is_empty();
        if later.severity == Severity::Blocked || has_no_ranges {
            return None;
        }
        self.known.regression(&later.known)
    }
}
