// SPDX-License-Identifier: Apache-2.0
//! The result matrix: one column per configuration, one row per task and property.

use std::collections::BTreeSet;
use std::iter::once;
use std::path::PathBuf;

use anyhow::{Result, bail};
use indexmap::IndexMap;
use itertools::Itertools;
use serde::Deserialize;

use crate::result::{Record, ResultFile};
use crate::summary;
use crate::summary::Counts;

/// A column of the result matrix: one tool configuration from one result file.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    /// The heading, unique in the matrix.
    pub label: String,
    /// The configuration name without its parameter.
    pub config: String,
    /// Index of the result file.
    pub source: usize,
    /// The folder of that file, to which the paths in the records are relative.
    pub folder: PathBuf,
    /// The first record, which supplies the tool, options, parameter and limits.
    pub first: Record,
}

/// A row of the result matrix: the results of all configurations for one task and property.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// `CATEGORY/NAME`.
    pub task: String,
    /// The folder of the task.
    pub category: String,
    /// The name of the property.
    pub property: String,
    /// The expected verdict.
    pub expected: Option<String>,
    /// The result of each column for this task; `None` if the configuration has not run the task.
    pub cells: Vec<Option<Record>>,
}

impl Row {
    /// The values of the named metric in all columns that have it.
    pub(crate) fn values(&self, metric: &str) -> impl Iterator<Item = f64> {
        let metric = Metric::from(metric);
        self.cells.iter().flatten().filter_map(move |record| metric.of(record))
    }

    /// Whether the configurations differ in status or verdict.
    pub(crate) fn differs(&self) -> bool {
        !self.cells.iter().map(|cell| cell.as_ref().map(|r| (r.status, r.verdict))).all_equal()
    }
}

/// A measured quantity.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "String")]
pub enum Metric {
    /// CPU seconds.
    #[default]
    Cpu,
    /// Wall seconds.
    Wall,
    /// Peak memory in bytes.
    Memory,
    /// A number the tool printed.
    Statistic(String),
}

impl<T: AsRef<str>> From<T> for Metric {
    /// Parses `cpu`, `wall`, `memory`, or the label of a statistic.
    fn from(text: T) -> Metric {
        match text.as_ref() {
            "cpu" => Metric::Cpu,
            "wall" => Metric::Wall,
            "memory" => Metric::Memory,
            label => Metric::Statistic(label.into()),
        }
    }
}

impl Metric {
    /// The value of the metric in `record`; `None` for a statistic that the record lacks.
    pub(crate) fn of(&self, record: &Record) -> Option<f64> {
        match self {
            Metric::Cpu => Some(record.cpu_s),
            Metric::Wall => Some(record.wall_s),
            Metric::Memory => Some(record.memory_bytes as f64),
            Metric::Statistic(label) => record.statistics.get(label).copied(),
        }
    }

    /// The axis label.
    pub(crate) fn title(&self) -> String {
        match self {
            Metric::Cpu => "CPU time (s)".into(),
            Metric::Wall => "wall time (s)".into(),
            Metric::Memory => "memory (bytes)".into(),
            Metric::Statistic(label) => label.clone(),
        }
    }
}

/// A filter on correct results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum VerdictFilter {
    /// All.
    #[default]
    All,
    /// Verdict TRUE.
    Proofs,
    /// Verdict FALSE.
    Alarms,
}

impl VerdictFilter {
    /// Whether a record is correct and passes the filter.
    pub(crate) fn counts(self, record: &Record) -> bool {
        record.is_solved()
            && (self == VerdictFilter::All || record.is_proof() == (self == VerdictFilter::Proofs))
    }
}

/// Joined results, from which tables, plots and claims are computed.
#[derive(Clone, Debug, Default)]
pub struct Matrix {
    /// Configurations in the order of the files.
    pub columns: Vec<Column>,
    /// Tasks in the order in which they first appear.
    pub rows: Vec<Row>,
}

impl Matrix {
    /// Joins result files by task. Ambiguous labels are prefixed with the file name.
    pub fn new(mut sources: Vec<ResultFile>) -> Matrix {
        let mut columns = IndexMap::new();
        for (source, ResultFile { name, folder, records }) in sources.iter().enumerate() {
            for record in records {
                columns.entry((source, record.column())).or_insert_with(|| Column {
                    label: record.column().unwrap_or_else(|| name.clone()),
                    config: record.config.clone().unwrap_or_else(|| name.clone()),
                    source,
                    folder: folder.clone(),
                    first: record.clone(),
                });
            }
        }
        let mut rows = IndexMap::new();
        for (source, ResultFile { records, .. }) in sources.iter_mut().enumerate() {
            for record in std::mem::take(records) {
                let row = rows
                    .entry((record.task.clone(), record.property.clone()))
                    .or_insert_with(|| Row {
                        task: record.task.clone(),
                        category: record.category.clone(),
                        property: record.property.clone(),
                        expected: record.expected.clone(),
                        cells: vec![None; columns.len()],
                    });
                let column = columns.get_index_of(&(source, record.column())).expect("added above");
                row.cells[column] = Some(record);
            }
        }
        let mut columns = columns.into_values().collect_vec();
        disambiguate(&mut columns, &sources);
        Matrix { columns, rows: rows.into_values().collect() }
    }

    /// The column labels.
    pub(crate) fn labels(&self) -> impl Iterator<Item = &String> {
        self.columns.iter().map(|column| &column.label)
    }

    /// The column with this label, or else the only column of this configuration.
    pub(crate) fn column(&self, name: &str) -> Option<usize> {
        let by_config = self.columns.iter().positions(|column| column.config == name);
        self.labels().position(|label| label == name).or_else(|| by_config.exactly_one().ok())
    }

    /// The (parameter value, column) pairs of a parameter sweep, in ascending order.
    pub(crate) fn series(&self, config: &str) -> Vec<(f64, usize)> {
        let columns = self.columns.iter().positions(|column| column.config == config);
        let point = |at: usize| Some((self.columns[at].first.parameter.as_ref()?.value, at));
        columns.filter_map(point).sorted_by(|a, b| a.0.total_cmp(&b.0)).collect()
    }

    /// The columns of the configuration or sweep with this name.
    pub(crate) fn named(&self, name: &str) -> Vec<usize> {
        let series = self.series(name).into_iter().map(|(_, column)| column);
        series.chain(self.column(name)).unique().collect()
    }

    /// The records of a column.
    pub(crate) fn records(&self, column: usize) -> impl Iterator<Item = &Record> {
        self.rows.iter().filter_map(move |row| row.cells[column].as_ref())
    }

    /// The records of two columns for each task that both ran.
    pub(crate) fn pairs(&self, [a, b]: [usize; 2]) -> impl Iterator<Item = [&Record; 2]> {
        self.rows.iter().filter_map(move |r| Some([r.cells[a].as_ref()?, r.cells[b].as_ref()?]))
    }

    /// The totals of a column.
    pub(crate) fn counts(&self, column: usize) -> Counts {
        summary::count(self.records(column))
    }

    /// The sorted labels of all statistics.
    pub(crate) fn statistics(&self) -> BTreeSet<&str> {
        let records = self.rows.iter().flat_map(|row| row.cells.iter().flatten());
        records.flat_map(|record| record.statistics.keys()).map(String::as_str).unique().collect()
    }

    /// Keeps the named columns or sweeps, in the given order. Fails on an unknown name.
    pub(crate) fn select_columns(&mut self, names: &[String]) -> Result<()> {
        let mut chosen = Vec::new();
        for name in names {
            let series = self.series(name);
            match self.column(name) {
                Some(column) => chosen.push(column),
                None if !series.is_empty() => chosen.extend(series.iter().map(|point| point.1)),
                None => bail!("no configuration '{name}'; there are {}", self.labels().join(", ")),
            }
        }
        self.columns = chosen.iter().map(|&column| self.columns[column].clone()).collect();
        for row in &mut self.rows {
            row.cells = chosen.iter().map(|&column| row.cells[column].clone()).collect();
        }
        Ok(())
    }

    /// The number of tasks that only this column solves.
    pub(crate) fn uniquely_solved(&self, column: usize) -> usize {
        let solved = |cell: &Option<Record>| cell.as_ref().is_some_and(Record::is_solved);
        self.rows.iter().filter(|row| row.cells.iter().positions(solved).eq([column])).count()
    }
}

fn disambiguate(columns: &mut [Column], sources: &[ResultFile]) {
    let counts = columns.iter().counts_by(|column| column.label.clone());
    let mut used = BTreeSet::new();
    for Column { label, source, .. } in columns {
        let name = &sources[*source].name;
        if counts[label] > 1 && name != label {
            *label = format!("{name}: {label}");
        }
        let mut candidates = once(label.clone()).chain((2..).map(|n| format!("{label} ({n})")));
        *label = candidates.find(|text| used.insert(text.clone())).expect("they are unbounded");
    }
}
