// SPDX-License-Identifier: Apache-2.0
//! The main result of a publication, computed from our results.

use anyhow::{Result, ensure};
use itertools::Itertools;
use serde::Deserialize;

use super::margin::Quantity;
use super::{View, quantity};
use crate::aggregate::Aggregate;
use crate::matrix::Matrix;
use crate::units::significant;

/// A `[[headline]]` of an experiment: one aggregate in several configurations.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Headline {
    /// What the numbers are, in the order of the columns.
    pub says: String,
    /// The numbers of the publication, in the form of ours.
    pub published: String,
    /// The aggregate.
    what: String,
    /// The configurations.
    pub columns: Vec<String>,
    /// A configuration for each column. If given, only the tasks that it leaves unsolved count.
    #[serde(default)]
    pub baselines: Vec<String>,
}

impl Headline {
    /// Fails if the aggregate is unknown, or the baselines do not match the columns.
    pub(crate) fn validate(&self) -> Result<()> {
        let matches = self.baselines.is_empty() || self.baselines.len() == self.columns.len();
        ensure!(matches, "the headline '{}' needs a baseline for each column", self.says);
        Aggregate::parse(&self.what).map(drop)
    }

    /// Our numbers. Counts are percentages of the tasks that all columns ran, and measurements are
    /// over the tasks that all columns solve. Fails without results.
    pub(crate) fn ours(&self, matrix: &Matrix) -> Result<String> {
        let quantity = quantity(&self.what)?;
        let mut matrix = matrix.clone();
        for name in &self.columns {
            let column = View { matrix: &matrix, unavailable: &[] }.column(name)?;
            matrix.rows.retain(|row| {
                let record = row.cells[column].as_ref();
                record.is_some_and(|record| quantity == Quantity::Count || record.is_solved())
            });
        }
        let values: Vec<f64> =
            (0..self.columns.len()).map(|position| self.value(&matrix, position)).try_collect()?;
        let tasks = matrix.rows.len();
        Ok(match quantity {
            Quantity::Count => {
                let percent = |count: &f64| significant(100.0 * count / tasks as f64, 2);
                format!("{} % of {tasks} tasks", values.iter().map(percent).join(", "))
            }
            Quantity::Measurement => {
                let shown = values.iter().map(|value| significant(*value, 3)).join(", ");
                format!("{shown} on {tasks} solved tasks")
            }
        })
    }

    /// The aggregate in the column at `position`.
    fn value(&self, matrix: &Matrix, position: usize) -> Result<f64> {
        let mut matrix = matrix.clone();
        if let Some(baseline) = self.baselines.get(position) {
            let column = View { matrix: &matrix, unavailable: &[] }.column(baseline)?;
            matrix.rows.retain(|row| row.cells[column].as_ref().is_some_and(|r| !r.is_solved()));
            if matrix.rows.is_empty() {
                return Ok(0.0);
            }
        }
        View { matrix: &matrix, unavailable: &[] }.value(&self.what, &self.columns[position])
    }
}
