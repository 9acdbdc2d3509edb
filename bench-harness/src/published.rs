// SPDX-License-Identifier: Apache-2.0
//! The tables of an experiment, optionally beside published ones: CSV files with one column per
//! configuration and one row per task or aggregate.

use std::path::Path;

use anyhow::{Context, Result};
use itertools::Itertools;
use serde::Deserialize;

use crate::aggregate::Aggregate;
use crate::grid::{Grid, row};
use crate::matrix::{Matrix, Metric};
use crate::table::Style;
use crate::task::is_selected;
use crate::units::show_number;
use crate::{files, table};

/// A `[[table]]` of an experiment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TableSpec {
    /// The caption.
    pub title: String,
    /// The published table, a CSV file relative to the experiment. Its first column is `task` or
    /// `number`; a column `program` is the name of the task in the publication.
    pub published: Option<String>,
    /// Without a published table: the configurations and sweeps to show; all if empty.
    #[serde(default)]
    pub columns: Vec<String>,
    /// Without a published table: the aggregates to show; if empty, each task has a row.
    #[serde(default)]
    pub rows: Vec<String>,
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    pub select: Vec<String>,
    /// The quantity in the cells of a per-task table.
    #[serde(default)]
    pub metric: Metric,
    /// Remarks, for instance on units.
    #[serde(default)]
    pub notes: String,
}

/// The rows of a published table: each row's name, and its cells in the columns that were also run
/// here.
type Cells = Vec<(String, Vec<String>)>;

impl TableSpec {
    /// The table, with cells `ours | published` where there is a published value. It has the
    /// configurations that ran and the tasks that all of them ran; `None` if there are none. Fails
    /// if the CSV file is unreadable or malformed, or an aggregate is unknown.
    pub(crate) fn render(&self, folder: &Path, matrix: &Matrix) -> Result<Option<Grid>> {
        let mut matrix = matrix.clone();
        let (by_task, published) = match &self.published {
            Some(file) => files::parse(&folder.join(file), |text| read(text, &mut matrix))?,
            None => {
                let ran = |name: &&String| {
                    matrix.column(name).is_some() || !matrix.series(name).is_empty()
                };
                if !self.columns.is_empty() {
                    let names = self.columns.iter().filter(ran).cloned().collect_vec();
                    matrix.select_columns(&names)?;
                }
                (self.rows.is_empty(), self.rows.iter().map(|r| (r.clone(), Vec::new())).collect())
            }
        };
        matrix.rows.retain(|row| {
            is_selected(&row.task, &self.select) && row.cells.iter().all(Option::is_some)
        });
        if matrix.rows.is_empty() || matrix.columns.is_empty() {
            return Ok(None);
        }
        if by_task { Ok(self.tasks(&published, &matrix)) } else { aggregates(&published, &matrix) }
            .map(Some)
    }

    fn tasks(&self, published: &Cells, matrix: &Matrix) -> Grid {
        let mut grid = Grid::new(row("task", matrix.labels()));
        let theirs = |task: &str| published.iter().find(|(name, _)| name == task).map(|r| &r.1[..]);
        for task in &matrix.rows {
            let ours = task.cells.iter().flatten();
            let ours = ours.map(|record| table::show(record, Style::Thesis, &self.metric));
            let name = task.task.rsplit('/').next().unwrap_or_default();
            grid.rows.push(row(name, beside(ours, theirs(&task.task).unwrap_or_default())));
        }
        let columns = || 0..matrix.columns.len();
        let all: Option<Vec<_>> = matrix.rows.iter().map(|row| theirs(&row.task)).collect();
        let is_solved = |cell: &str| !cell.starts_with('>') && !["MO", "-"].contains(&cell);
        let solved = all.map_or(Vec::new(), |rows| {
            let count =
                |column: usize| rows.iter().filter(|cells| is_solved(&cells[column])).count();
            columns().map(|column| count(column).to_string()).collect()
        });
        let ours = columns().map(|column| matrix.counts(column).solved().to_string());
        grid.footer.push(row(&format!("solved of {}", matrix.rows.len()), beside(ours, &solved)));
        grid
    }
}

/// Parses a published table and restricts both it and `matrix` to their common columns. Also
/// returns whether its rows are tasks.
fn read(text: &str, matrix: &mut Matrix) -> Result<(bool, Cells)> {
    let mut csv = csv::Reader::from_reader(text.as_bytes());
    let header: Vec<String> = csv.headers()?.deserialize(None)?;
    let by_task = header.first().context("is empty")? != "number";
    let common = header.iter().positions(|label| matrix.labels().contains(label)).collect_vec();
    let keep = |cells: &[String]| common.iter().map(|&index| cells[index].clone()).collect_vec();
    matrix.select_columns(&keep(&header))?;
    let rows = csv.deserialize().map_ok(|cells: Vec<String>| (cells[0].clone(), keep(&cells)));
    Ok((by_task, rows.try_collect()?))
}

/// Appends the published value, if any, to each of our cells.
fn beside(ours: impl Iterator<Item = String>, theirs: &[String]) -> impl Iterator<Item = String> {
    ours.enumerate().map(|(index, cell)| match theirs.get(index) {
        Some(published) => format!("{cell} | {published}"),
        None => cell,
    })
}

fn aggregates(published: &Cells, matrix: &Matrix) -> Result<Grid> {
    let mut grid = Grid::new(row(&format!("our {} tasks", matrix.rows.len()), matrix.labels()));
    for (name, theirs) in published {
        let aggregate = Aggregate::parse(name)?;
        let ours = (0..matrix.columns.len())
            .map(|column| aggregate.of(matrix, column).map_or("-".into(), show_number));
        grid.rows.push(row(name, beside(ours, theirs)));
    }
    // A long header is harder to read than a long first column.
    Ok(if grid.header.len() > 2 * grid.rows.len() + 2 { transposed(&grid) } else { grid })
}

fn transposed(grid: &Grid) -> Grid {
    let column = |index: usize| row(&grid.header[index], grid.rows.iter().map(|r| &r[index]));
    Grid { rows: (1..grid.header.len()).map(column).collect(), ..Grid::new(column(0)) }
}
