// SPDX-License-Identifier: Apache-2.0
//! Comparison with published tables: CSV files with one column per configuration and one row per
//! task or aggregate.

use std::path::Path;

use anyhow::{Context, Result};
use itertools::Itertools;
use serde::Deserialize;

use crate::aggregate::Aggregate;
use crate::grid::{Grid, row};
use crate::matrix::{Matrix, Metric, Row};
use crate::table::Style;
use crate::units::show_number;
use crate::{files, table};

/// A table of a publication.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Published {
    /// Its title in the publication.
    pub title: String,
    /// The CSV file, relative to the experiment. Its first column is `task` or `number`; a column
    /// `program` is the name of the task in the publication.
    pub file: String,
    /// The quantity in the cells of a per-task table.
    #[serde(default)]
    pub metric: Metric,
    /// Remarks, for instance on units.
    #[serde(default)]
    pub notes: String,
}

impl Published {
    /// A table with cells `ours | published`, with a dash for missing results. Tasks that the
    /// publication lacks are appended. Fails if the CSV file is unreadable or malformed.
    pub(crate) fn compare(&self, folder: &Path, matrix: &Matrix) -> Result<Grid> {
        files::parse(&folder.join(&self.file), |text| {
            let mut csv = csv::Reader::from_reader(text.as_bytes());
            let mut table = Grid::new(csv.headers()?.deserialize(None)?);
            table.rows = csv.deserialize().try_collect()?;
            match table.header.first().context("is empty")?.as_str() {
                "number" => aggregates(table, matrix),
                _ => Ok(self.tasks(&table, matrix)),
            }
        })
    }

    fn tasks(&self, published: &Grid, matrix: &Matrix) -> Grid {
        let first = 1 + usize::from(published.header.get(1).is_some_and(|name| name == "program"));
        let labels = &published.header[first..];
        let mut grid = Grid::new(row("task", labels));
        let ours = |task: &str, label: &str| {
            let record =
                matrix.column(label).and_then(|c| matrix.records(c).find(|r| r.task == task));
            record.map_or("-".into(), |record| table::show(record, Style::Thesis, &self.metric))
        };
        for cells in &published.rows {
            let name = if cells[0].is_empty() { &cells[1] } else { &cells[0] };
            let cell =
                |(label, theirs): (&String, _)| format!("{} | {theirs}", ours(&cells[0], label));
            grid.rows.push(row(name, labels.iter().zip(&cells[first..]).map(cell)));
        }
        for Row { task, .. } in &matrix.rows {
            if published.rows.iter().all(|cells| cells[0] != *task) {
                grid.rows.push(row(task, labels.iter().map(|label| ours(task, label) + " |")));
            }
        }
        let solved = labels.iter().zip(first..).map(|(label, index)| {
            let ours = matrix.column(label).map(|c| matrix.counts(c)).filter(|c| c.tasks > 0);
            let ours = ours.map_or("-".into(), |c| format!("{}/{}", c.solved(), c.tasks));
            let theirs = published.rows.iter().map(|cells| &cells[index]);
            let theirs = theirs.filter(|cell| !cell.starts_with('>') && *cell != "MO").count();
            format!("{ours} | {theirs}/{}", published.rows.len())
        });
        grid.footer.push(row("solved", solved));
        grid
    }
}

fn aggregates(mut table: Grid, matrix: &Matrix) -> Result<Grid> {
    table.header[0].clear();
    for cells in &mut table.rows {
        let aggregate = Aggregate::parse(&cells[0])?;
        for (label, cell) in table.header.iter().zip(cells).skip(1) {
            let ours = matrix.column(label).and_then(|column| aggregate.of(matrix, column));
            *cell = format!("{} | {cell}", ours.map_or("-".into(), show_number));
        }
    }
    Ok(table)
}
