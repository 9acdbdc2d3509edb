// SPDX-License-Identifier: Apache-2.0
//! The tables of an experiment, optionally beside published ones: CSV files with one column per
//! configuration and one row per task or aggregate.

use std::path::Path;

use anyhow::{Result, ensure};
use indexmap::IndexMap;
use itertools::Itertools;
use serde::Deserialize;

use crate::aggregate::Aggregate;
use crate::grid::{Grid, row};
use crate::matrix::{Matrix, Metric};
use crate::reasons::Reasons;
use crate::table::Style;
use crate::task::is_selected;
use crate::units::show_number;
use crate::{files, markdown, pattern, table};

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

/// Stands for a result of ours that was not measured.
const NOT_RUN: &str = "n/a";

/// The columns and rows that a table must have, with the published cells if there are any.
struct Layout {
    /// Whether the rows are tasks rather than aggregates.
    by_task: bool,
    labels: Vec<String>,
    rows: IndexMap<String, Vec<String>>,
}

impl TableSpec {
    /// The caption in Markdown, which says so if there is nothing to compare with.
    pub(crate) fn caption(&self) -> String {
        let alone = if self.published.is_some() { "" } else { " Our figures only." };
        format!("**{}.**{alone} {}", markdown::escape(&self.title), self.notes.trim())
            .trim_end()
            .to_owned()
    }

    /// The table, with cells `ours | published` where there is a published value. Published rows
    /// and columns are shown even if they were not run. `None` if there is nothing to show. Fails
    /// if the CSV file is unreadable or malformed, or an aggregate is unknown.
    pub(crate) fn render(&self, folder: &Path, matrix: &Matrix) -> Result<Option<Grid>> {
        let layout = match &self.published {
            Some(file) => files::parse(&pattern::locate(folder, file), read)?,
            None => self.own_layout(matrix),
        };
        let mut matrix = matrix.clone();
        let ran = layout.labels.iter().filter(|label| matrix.labels().contains(label));
        matrix.select_columns(&ran.cloned().collect_vec())?;
        matrix.rows.retain(|row| {
            let is_complete = !row.cells.is_empty() && row.cells.iter().all(Option::is_some);
            is_selected(&row.task, &self.select)
                && (is_complete || layout.rows.contains_key(&row.task))
        });
        if self.published.is_none() && matrix.rows.is_empty() {
            return Ok(None);
        }
        Ok(Some(if layout.by_task {
            self.tasks(&layout, &matrix)
        } else {
            aggregates(&layout, &matrix)?
        }))
    }

    fn own_layout(&self, matrix: &Matrix) -> Layout {
        let labels = if self.columns.is_empty() {
            matrix.labels().cloned().collect()
        } else {
            let columns = self.columns.iter().flat_map(|name| matrix.named(name));
            columns.map(|column| matrix.columns[column].label.clone()).collect()
        };
        let rows = self.rows.iter().map(|name| (name.clone(), Vec::new())).collect();
        Layout { by_task: self.rows.is_empty(), labels, rows }
    }

    fn tasks(&self, layout: &Layout, matrix: &Matrix) -> Grid {
        let mut grid = Grid::new(row("task", &layout.labels));
        let published = layout.rows.keys().filter(|task| is_selected(task, &self.select));
        let mut reasons = Reasons::default();
        for task in published.clone().chain(matrix.rows.iter().map(|row| &row.task)).unique() {
            let theirs = layout.rows.get(task).map_or(&[][..], Vec::as_slice);
            let cells = layout.cells(matrix, theirs, |column| {
                let record = matrix.records(column).find(|record| record.task == *task)?;
                Some(reasons.annotate(table::show(record, Style::Thesis, &self.metric), record))
            });
            grid.rows.push(row(task.rsplit('/').next().unwrap_or_default(), cells));
        }
        let theirs = (0..layout.labels.len())
            .map(|column| solved(published.clone().map(|task| &layout.rows[task][column])));
        let totals = layout.cells(matrix, &theirs.collect_vec(), |column| {
            let counts = matrix.counts(column);
            Some(format!("{} of {}", counts.solved(), counts.tasks))
        });
        grid.footer.push(row("solved", totals));
        grid.notes = reasons.notes();
        grid
    }
}

impl Layout {
    /// The cells of one row: what `ours` gives for each column of `matrix`, beside `theirs`.
    fn cells(
        &self,
        matrix: &Matrix,
        theirs: &[String],
        mut ours: impl FnMut(usize) -> Option<String>,
    ) -> Vec<String> {
        let cell = |(index, label): (usize, &String)| {
            let ours = matrix.column(label).and_then(&mut ours).unwrap_or(NOT_RUN.into());
            match theirs.get(index).filter(|published| !published.is_empty()) {
                Some(published) => format!("{ours} | {published}"),
                None => ours,
            }
        };
        self.labels.iter().enumerate().map(cell).collect()
    }
}

/// `N of M` for the cells of a published column; empty if it has none.
fn solved<'a>(cells: impl Iterator<Item = &'a String>) -> String {
    let cells = cells.map(String::as_str).filter(|cell| !cell.is_empty()).collect_vec();
    let solved = cells.iter().filter(|cell| !cell.starts_with('>') && !["MO", "-"].contains(cell));
    if cells.is_empty() { String::new() } else { format!("{} of {}", solved.count(), cells.len()) }
}

/// Parses a published table. A program that is not among our tasks keeps its published name.
fn read(text: &str) -> Result<Layout> {
    let mut csv = csv::ReaderBuilder::new().trim(csv::Trim::All).from_reader(text.as_bytes());
    let header: Vec<String> = csv.headers()?.deserialize(None)?;
    ensure!(header.len() > 1, "has no columns that are separated by commas");
    let by_task = header[0] != "number";
    let names = if header.get(1).is_some_and(|label| label == "program") { 2 } else { 1 };
    let rows = csv.deserialize().map_ok(|cells: Vec<String>| {
        let name = cells[..names].iter().find(|name| !name.is_empty());
        (name.cloned().unwrap_or_default(), cells[names..].to_vec())
    });
    Ok(Layout { by_task, labels: header[names..].to_vec(), rows: rows.try_collect()? })
}

fn aggregates(layout: &Layout, matrix: &Matrix) -> Result<Grid> {
    let mut grid = Grid::new(row(&format!("our {} tasks", matrix.rows.len()), &layout.labels));
    for (name, theirs) in &layout.rows {
        let aggregate = Aggregate::parse(name)?;
        let ours = |column| aggregate.of(matrix, column).map(show_number);
        grid.rows.push(row(name, layout.cells(matrix, theirs, ours)));
    }
    // A long header is harder to read than a long first column.
    Ok(if grid.header.len() > 2 * grid.rows.len() + 2 { transposed(&grid) } else { grid })
}

fn transposed(grid: &Grid) -> Grid {
    let column = |index: usize| row(&grid.header[index], grid.rows.iter().map(|r| &r[index]));
    Grid { rows: (1..grid.header.len()).map(column).collect(), ..Grid::new(column(0)) }
}
