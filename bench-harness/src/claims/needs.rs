// SPDX-License-Identifier: Apache-2.0
//! The least evidence with which a claim is decided.

use itertools::Itertools;
use serde::Deserialize;

use super::{Finding, Outcome};
use crate::matrix::Matrix;

/// What the runs of the configurations that a claim names must have had.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Needs {
    /// The least CPU time limit, in seconds.
    time_s: f64,
    /// The least number of tasks that all the configurations ran.
    tasks: usize,
    /// The claim says that certain tasks exist, so it holds as soon as any run finds them.
    only_to_refute: bool,
}

impl Needs {
    /// The needs that the runs of the named configurations and sweeps do not meet, for a claim whose
    /// checks have these findings.
    pub(super) fn unmet<'a>(
        &self,
        findings: &[Finding],
        matrix: &Matrix,
        names: impl Iterator<Item = &'a String>,
    ) -> Vec<String> {
        if self.only_to_refute && findings.iter().all(|found| found.outcome == Outcome::Agrees) {
            return Vec::new();
        }
        let columns = names.flat_map(|name| matrix.named(name)).collect_vec();
        let mut unmet = Vec::new();
        let limits = columns.iter().map(|&column| matrix.columns[column].first.timelimit_s);
        if let Some(limit) = limits.reduce(f64::min).filter(|limit| *limit < self.time_s) {
            unmet.push(format!("a limit of {} s instead of {limit} s", self.time_s));
        }
        let rows = matrix.rows.iter();
        let tasks = rows.filter(|row| columns.iter().all(|&at| row.cells[at].is_some())).count();
        if tasks < self.tasks {
            unmet.push(format!("{} tasks instead of {tasks}", self.tasks));
        }
        unmet
    }
}
