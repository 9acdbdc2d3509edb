// SPDX-License-Identifier: Apache-2.0
//! Tells the new findings of a run from the known ones.
//!
//! A *finding* is an open or violated check, or an assumption that the program states. A finding is
//! identified by the text of its line and not by the line number, so edits around it do not matter,
//! and no other check can take its place.
//!
//! ```
//! use baseline::{Baseline, Finding, Severity, Standing};
//!
//! let at = |text: &str| {
//!     let mut finding = Finding::of_run(Severity::Open);
//!     finding.line.text = text.into();
//!     finding
//! };
//! let baseline = Baseline::new([at("table [ 8 ] = 1 ;"), at("x = y / z ;")]);
//! let comparison = baseline.compare(&[at("other [ 8 ] = 1 ;"), at("x = y / z ;")]);
//! assert_eq!(comparison.standings, [Standing::New, Standing::Accepted]);
//! assert_eq!(comparison.obsolete, [at("table [ 8 ] = 1 ;")]);
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `finding` | findings, and how they are matched between runs |
//! | `ranges` | the values at a check, and when they are worse |
//! | [`revision`] | the files of an earlier revision, from which a baseline can be made |

mod finding;
mod ranges;
pub mod revision;

use std::fmt;
use std::path::Path;

use itertools::Itertools;

pub use crate::finding::{Basis, Finding, Line, Repetition, Severity};
pub use crate::ranges::{Quantity, Ranges};

/// A set of accepted findings. `Display` gives the file format: one JSON object per line, sorted.
#[derive(Clone, Default, Debug)]
pub struct Baseline(Vec<Finding>);

/// How one finding compares with a baseline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Standing {
    /// The finding is no worse than in the baseline, or has a review that is newer than the
    /// baseline.
    Accepted,
    /// The baseline does not contain the finding.
    New,
    /// The finding is worse than the accepted one. The text tells the user how.
    Worse(String),
}

/// How the findings of a run differ from a baseline.
#[derive(Clone, Default, Debug)]
pub struct Comparison {
    /// The standing of each finding of the run, in the order of the findings.
    pub standings: Vec<Standing>,
    /// The findings of the baseline that are fixed, or whose code is gone.
    pub obsolete: Vec<Finding>,
}

impl Baseline {
    /// Creates a baseline that accepts the given findings.
    pub fn new(findings: impl IntoIterator<Item = Finding>) -> Self {
        Self(findings.into_iter().sorted().collect())
    }

    /// Reads a baseline from its file.
    ///
    /// # Errors
    /// A message with the place and a remedy, if the file cannot be read or is malformed.
    pub fn read(path: &Path) -> Result<Self, String> {
        let name = path.display();
        let text = std::fs::read_to_string(path)
            .map_err(|error| format!("{name}: {error}; --write-baseline writes a baseline"))?;
        let mut findings = Vec::new();
        for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()) {
            findings.push(serde_json::from_str(line).map_err(|error| {
                let column = error.column().max(1);
                format!(
                    "{name}:{number}:{column}: this is no finding; write the file again with \
                     --write-baseline"
                )
            })?);
        }
        Ok(Self::new(findings))
    }

    /// The accepted findings.
    pub fn findings(&self) -> &[Finding] {
        &self.0
    }

    /// Compares the findings of a run with the accepted ones. Each accepted finding matches at most
    /// one finding of the run.
    pub fn compare(&self, findings: &[Finding]) -> Comparison {
        let mut unmatched = self.0.iter().into_group_map_by(|&finding| finding.scope());
        let mut standings = vec![Standing::New; findings.len()];
        // Exact matches come first, so that a similar finding cannot take their entries.
        for is_exact in [true, false] {
            for (at, finding) in findings.iter().enumerate() {
                let Some(candidates) = unmatched.get_mut(&finding.scope()) else { continue };
                let fits = |old: &&Finding| {
                    if is_exact { *old == finding } else { old.is_same_check(finding) }
                };
                if standings[at] == Standing::New
                    && let Some(position) = candidates.iter().position(fits)
                {
                    let regression = candidates.remove(position).regression(finding);
                    standings[at] = regression.map_or(Standing::Accepted, Standing::Worse);
                }
            }
        }
        let mut obsolete = Vec::from_iter(unmatched.into_values().flatten().cloned().sorted());
        // A review applies to the code as it was when the review was written. A review is old if
        // the baseline has it on the same line, or on a line that is now gone or edited.
        for (finding, standing) in findings.iter().zip(&mut standings) {
            if finding.review.is_none() {
                continue;
            }
            let has_review =
                |old: &Finding| old.review == finding.review && old.proof == finding.proof;
            let is_old = obsolete.iter().any(has_review)
                || self.0.iter().any(|old| has_review(old) && old.line.is_same(&finding.line));
            if !is_old || finding.severity == Severity::Proved {
                *standing = Standing::Accepted;
            } else if *standing == Standing::New {
                *standing = Standing::Worse("the open check is newer than its review".into());
            }
        }
        obsolete.retain(|finding| finding.severity != Severity::Proved);
        Comparison { standings, obsolete }
    }
}

impl fmt::Display for Baseline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.0 {
            writeln!(f, "{}", serde_json::to_string(finding).map_err(|_| fmt::Error)?)?;
        }
        Ok(())
    }
}

/// A heading, and a row for each of the first `limit` lines that have obsolete findings. Empty if
/// there are none.
pub fn describe_obsolete(obsolete: &[Finding], limit: usize) -> Vec<String> {
    let places = Vec::from_iter(obsolete.iter().map(Finding::place).unique());
    let heading = match places.len() {
        0 => return Vec::new(),
        1 => "1 line of the baseline has checks that are fixed or gone:".to_owned(),
        count => {
            format!("{count} lines of the baseline have checks that are fixed or gone:")
        }
    };
    let mut rows = vec![heading];
    rows.extend(places.iter().take(limit).map(|place| format!("  {place}")));
    if places.len() > limit {
        rows.push(format!("  ... and {} more", places.len() - limit));
    }
    rows
}
