// SPDX-License-Identifier: Apache-2.0
//! Tells the new findings of a run from the known ones.
//!
//! A *finding* is an open or violated check. It is identified by the text of its line and not by a number,
//! so edits around it do not matter, and no other check can take its place.
//!
//! ```
//! use baseline::{Baseline, Finding, Severity};
//!
//! let at = |text: &str| {
//!     let mut finding = Finding::of_run(Severity::Open);
//!     finding.line.text = text.into();
//!     finding
//! };
//! let baseline = Baseline::new([at("table [ 8 ] = 1 ;"), at("x = y / z ;")]);
//! let comparison = baseline.compare(&[at("other [ 8 ] = 1 ;"), at("x = y / z ;")]);
//! assert_eq!(comparison.is_worse, [true, false]);
//! assert_eq!(comparison.obsolete, [at("table [ 8 ] = 1 ;")]);
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `finding` | findings, and when two are the same |
//! | [`revision`] | the files of an earlier revision, from which a baseline can be made |

mod finding;
pub mod revision;

use std::fmt;
use std::path::Path;

use itertools::Itertools;

pub use crate::finding::{Finding, Line, Repetition, Severity};

/// Accepted findings. It displays as its file: sorted lines, each with one finding in JSON.
#[derive(Clone, Default, Debug)]
pub struct Baseline(Vec<Finding>);

/// How the findings of a run differ from a baseline.
#[derive(Clone, Default, Debug)]
pub struct Comparison {
    /// For each finding, whether it is new or more severe than it was.
    pub is_worse: Vec<bool>,
    /// The findings of the baseline that are mended, or whose code is gone.
    pub obsolete: Vec<Finding>,
}

impl Baseline {
    /// The baseline that accepts some findings.
    pub fn new(findings: impl IntoIterator<Item = Finding>) -> Self {
        Self(findings.into_iter().sorted().collect())
    }

    /// Reads a baseline from its file.
    ///
    /// # Errors
    /// A message with the place and a remedy, if the file cannot be read or is no baseline.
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

    /// Compares the findings of a run with the accepted ones, each of which stands for at most one.
    pub fn compare(&self, findings: &[Finding]) -> Comparison {
        let mut unmatched = self.0.iter().into_group_map_by(|&finding| finding.scope());
        let mut is_worse = vec![true; findings.len()];
        let mut is_matched = vec![false; findings.len()];
        // What has not changed at all goes first, so that no similar finding takes its entry.
        for is_exact in [true, false] {
            for (at, finding) in findings.iter().enumerate() {
                let Some(candidates) = unmatched.get_mut(&finding.scope()) else { continue };
                let fits = |old: &&Finding| {
                    if is_exact { *old == finding } else { old.is_same_check(finding) }
                };
                if !is_matched[at]
                    && let Some(position) = candidates.iter().position(fits)
                {
                    is_matched[at] = true;
                    is_worse[at] = finding.severity > candidates.remove(position).severity;
                }
            }
        }
        let obsolete = unmatched.into_values().flatten().cloned().sorted().collect();
        Comparison { is_worse, obsolete }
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

/// A heading, and a row for each of the first `limit` lines that have obsolete findings. Nothing if there
/// are none.
pub fn describe_obsolete(obsolete: &[Finding], limit: usize) -> Vec<String> {
    let places = Vec::from_iter(obsolete.iter().map(Finding::place).unique());
    let heading = match places.len() {
        0 => return Vec::new(),
        1 => "1 line of the baseline has checks that are mended, reviewed or gone:".to_owned(),
        count => {
            format!("{count} lines of the baseline have checks that are mended, reviewed or gone:")
        }
    };
    let mut rows = vec![heading];
    rows.extend(places.iter().take(limit).map(|place| format!("  {place}")));
    if places.len() > limit {
        rows.push(format!("  ... and {} more", places.len() - limit));
    }
    rows
}
