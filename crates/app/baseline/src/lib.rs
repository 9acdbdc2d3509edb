// SPDX-License-Identifier: Apache-2.0
//! Compares the results of two versions of a program through their diff.
//!
//! A [`Baseline`] is the result of one version: its lines of code, which of them are proved, and its *findings*. A
//! finding is a check that is not proved, or an assumption that the program states. The diff of the lines tells which
//! checks of two versions are the same, and the comparison tells whether there is evidence that the change broke one.
//!
//! ```
//! use baseline::{Baseline, Effort, Finding, Line, Severity, Standing, Strictness};
//!
//! let version = |limit: &str, findings| {
//!     let texts = [&format!("if ( i < {limit} )"), "table [ i ] = 1 ;"];
//!     let line = |text: &str| Line { proof: Some(Effort::Depth(2)), ..Line::new("a.c".into(), 1, text.split(' ')) };
//!     Baseline { lines: texts.map(line).into(), findings, depth: 2, ..Baseline::default() }
//! };
//! let alarm = Finding { row: Some(1), tokens: [0, 4], has_alarm: true, ..Finding::of_run(Severity::Open) };
//! let (old, new) = (version("8", vec![]), version("9", vec![alarm]));
//! let standings = |is_influenced| old.compare(&new, Strictness::Evidence, &|_| is_influenced).standings;
//! assert_eq!(standings(true), [Standing::LostProof { old_row: 1 }]);
//! assert_eq!(standings(false), [Standing::Accepted]);
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `line`, `finding`, `ranges` | the parts of a baseline; when a finding or its values are worse |
//! | `diff` | where each token of a version comes from, also after renaming and moving |
//! | `comparison` | which checks are the same, and which differences are evidence |
//! | `file` | the format of `--write-baseline` |
//! | [`repository`] | what git says about the repository |
//! | `role` | what a file is for, by its name |
//! | `revision`, `checkout` | the files that differ from a revision; its files in a tree of their own |

mod checkout;
mod comparison;
mod diff;
mod file;
mod finding;
mod line;
mod ranges;
pub mod repository;
mod revision;
mod role;

use std::collections::BTreeSet;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

pub use crate::checkout::{BuildFiles, Checkout, Database, names_file};
pub use crate::comparison::{
    Comparison, Correspondence, Judgement, Precedent, Standing, Strictness,
};
pub use crate::file::BaselineFile;
pub use crate::finding::{Basis, Finding, Severity, Site};
pub use crate::line::{Effort, Line};
pub use crate::ranges::{Quantity, Ranges};
pub use crate::revision::{ChangedFile, Revision, Status};
pub use crate::role::{Role, has_word, is_auxiliary, is_document};

/// The result of a run on one version of a program, as later versions are compared with it.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Baseline {
    /// The lines with code, file by file. The index of a line in this list is its *row*.
    pub lines: Vec<Line>,
    /// The findings in the order of their rows.
    pub findings: Vec<Finding>,
    /// The [depth](Effort::Depth) of abstract interpretation that the run has reached.
    pub depth: usize,
    /// The steps of the run's search.
    pub search_steps: u64,
    /// Whether a limit has ended the run before it had the depth of the version with which it is compared.
    #[serde(skip)]
    pub is_behind: bool,
    /// The assumptions, notes and warnings of the run, each as its [`gist`].
    pub remarks: BTreeSet<String>,
}

impl Baseline {
    /// Whether all checks are proved or accepted by reviews.
    pub fn is_clean(&self) -> bool {
        !self.lines.is_empty() && !self.findings.iter().any(Finding::is_unresolved)
    }

    /// Whether the run has made at least this effort.
    fn has_made(&self, effort: Effort) -> bool {
        match effort {
            Effort::Depth(depth) => self.depth >= depth,
            Effort::Search(steps) => self.search_steps >= steps,
        }
    }

    /// A copy without the lines that have no analysed code. The findings keep their order.
    #[must_use]
    pub fn trimmed(&self) -> Self {
        let mut kept = BTreeSet::from_iter(self.findings.iter().filter_map(|it| it.row));
        kept.extend(self.lines.iter().positions(|line| line.is_in_function));
        let kept = Vec::from_iter(kept);
        let moved = |finding: &Finding| Finding {
            row: finding.row.map(|row| kept.partition_point(|&other| other < row)),
            ..finding.clone()
        };
        Self {
            lines: kept.iter().map(|&row| self.lines[row].clone()).collect(),
            findings: self.findings.iter().map(moved).collect(),
            remarks: self.remarks.clone(),
            ..*self
        }
    }
}

/// The words of a message that do not depend on positions, counts or directories.
pub fn gist(message: &str) -> String {
    let is_stable = |word: &&str| !word.contains(|c: char| c.is_ascii_digit() || c == '/');
    message.split_whitespace().filter(is_stable).join(" ")
}
