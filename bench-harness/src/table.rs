// SPDX-License-Identifier: Apache-2.0
//! Result tables, per-configuration summaries and SV-COMP scores.

use std::collections::{BTreeMap, HashMap};
use std::iter::once;

use clap::ValueEnum;
use itertools::Itertools;

use crate::aggregate::{Aggregate, mean, sum};
use crate::answer::{Cause, Verdict};
use crate::grid::{Grid, row};
use crate::matrix::{Matrix, Metric, Row, VerdictFilter};
use crate::reasons::Reasons;
use crate::result::{Record, Status};
use crate::summary::{Counts, count};
use crate::units::{show_number, significant, thesis_seconds};

/// The cell style.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Style {
    /// The value for solved tasks; `>LIMIT` for a timeout, `MO` for out of memory, `?` for unknown,
    /// with the number of a note that gives the reason.
    #[default]
    Thesis,
    /// The verdict or status, followed by the value.
    Verdict,
}

/// Which tasks have a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Rows {
    /// All.
    #[default]
    All,
    /// Tasks on which the configurations differ.
    Different,
    /// None: only the summary.
    None,
}

/// The table of tasks and configurations, with the summary and the reasons for missing verdicts.
pub fn table(matrix: &Matrix, style: Style, rows: Rows, metric: &Metric) -> Grid {
    let mut grid = Grid::new(row("task", matrix.labels()));
    let one_property = matrix.rows.iter().map(|row| &row.property).all_equal();
    let shown = |row: &&Row| rows == Rows::All || rows == Rows::Different && row.differs();
    let mut reasons = Reasons::default();
    let mut text = |cell: &Option<Record>| match cell {
        Some(record) => reasons.annotate(show(record, style, metric), record),
        None => "-".into(),
    };
    for Row { task, property, cells, .. } in matrix.rows.iter().filter(shown) {
        let name = if one_property { task } else { &format!("{task} ({property})") };
        grid.rows.push(row(name, cells.iter().map(&mut text)));
    }
    (grid.footer, grid.notes) = (summary(matrix), reasons.notes());
    grid
}

/// Formats one cell.
pub(crate) fn show(record: &Record, style: Style, metric: &Metric) -> String {
    let value = match (metric.of(record), metric) {
        (Some(value), Metric::Cpu | Metric::Wall) => thesis_seconds(value),
        (Some(value), Metric::Memory) => format!("{} MB", significant(value / 1e6, 3)),
        (Some(value), Metric::Statistic(_)) => show_number(value),
        (None, _) => "-".into(),
    };
    match style {
        Style::Thesis => match record.status {
            Status::Correct | Status::Unjudged => value,
            Status::Wrong => "WRONG".into(),
            Status::Timeout => format!(">{}", record.timelimit_s),
            Status::Memory => "MO".into(),
            Status::Unknown => "?".into(),
            Status::Error => "ERR".into(),
            Status::Crash => "CRASH".into(),
        },
        Style::Verdict => {
            let verdict = record.verdict.map_or("", Verdict::name);
            match record.status {
                Status::Correct | Status::Unjudged => format!("{verdict} {value}"),
                Status::Wrong => format!("WRONG {verdict} {value}"),
                status => format!("{} {value}", status.name()),
            }
        }
    }
}

/// The summary rows, with times rounded to two significant digits.
fn summary(matrix: &Matrix) -> Vec<Vec<String>> {
    let columns = || 0..matrix.columns.len();
    let counts = columns().map(|column| matrix.counts(column)).collect_vec();
    let number = |name, get: fn(&Counts) -> usize| row(name, counts.iter().map(get));
    let average = |column, only, metric: &Metric, unit: f64| {
        let value = Aggregate::Reduce(mean, Some(only), metric.clone()).of(matrix, column);
        value.map_or("-".into(), |value| significant(value / unit, 2))
    };
    let time = |name, only, metric: Metric| {
        let total = Aggregate::Reduce(sum, Some(only), metric.clone());
        let cell = |column| match total.of(matrix, column) {
            Some(total) => format!("{} ({})", hours(total), average(column, only, &metric, 1.0)),
            None => "-".into(),
        };
        row(name, columns().map(cell))
    };
    let megabytes =
        columns().map(|column| average(column, VerdictFilter::All, &Metric::Memory, 1e6));
    let mut rows = vec![
        number("tasks", |c| c.tasks),
        number("correct results", Counts::solved),
        number("correct proofs", |c| c.proofs),
        number("correct alarms", |c| c.alarms),
        number("wrong proofs", |c| c.wrong_proofs),
        number("wrong alarms", |c| c.wrong_alarms),
        number("timeouts", |c| c.of(Status::Timeout)),
        number("out of memory", |c| c.of(Status::Memory)),
        number("other inconclusive", Counts::other),
        time("CPU time of correct (avg s)", VerdictFilter::All, Metric::Cpu),
        time("wall time of correct (avg s)", VerdictFilter::All, Metric::Wall),
        time("CPU time of proofs (avg s)", VerdictFilter::Proofs, Metric::Cpu),
        time("CPU time of alarms (avg s)", VerdictFilter::Alarms, Metric::Cpu),
        row("average memory of correct (MB)", megabytes),
        row("score", counts.iter().map(|c| c.score)),
    ];
    if matrix.columns.len() > 1 {
        rows.push(row("solved by only this one", columns().map(|c| matrix.uniquely_solved(c))));
    }
    let statistics = columns().map(|column| statistics_of_solved(matrix, column)).collect_vec();
    for label in matrix.statistics() {
        let cell =
            |values: Option<&Vec<f64>>| values.map_or("-".into(), |it| significant(mean(it), 2));
        rows.push(row(
            &format!("average {label}"),
            statistics.iter().map(|it| cell(it.get(label))),
        ));
    }
    rows
}

/// The values of each statistic in the correct results of a column. One pass over the records serves all labels.
fn statistics_of_solved(matrix: &Matrix, column: usize) -> HashMap<&str, Vec<f64>> {
    let solved = matrix.records(column).filter(|record| record.is_solved());
    solved.flat_map(|it| &it.statistics).map(|(label, &value)| (&**label, value)).into_group_map()
}

/// Formats a duration in a suitable unit: `31 s`, `2.5 min`, `34 h`.
fn hours(seconds: f64) -> String {
    match seconds {
        s if s < 100.0 => format!("{} s", significant(s, 2)),
        s if s < 6000.0 => format!("{} min", significant(s / 60.0, 2)),
        s => format!("{} h", significant(s / 3600.0, 2)),
    }
}

/// A table with the status, verdict, resource usage and statistics of every run. Causes and reasons
/// come last, since they are long.
pub(crate) fn raw(matrix: &Matrix) -> Grid {
    let labels = matrix.statistics();
    let mut grid = Grid::new(row("task", ["property", "expected"]));
    for label in matrix.labels() {
        let fields = ["status", "verdict", "cpu_s", "wall_s", "memory_bytes"].iter().chain(&labels);
        grid.header.extend(fields.map(|field| format!("{label}: {field}")));
    }
    let explanations = |label| ["cause", "reason"].map(|field| format!("{label}: {field}"));
    grid.header.extend(matrix.labels().flat_map(explanations));
    for Row { task, property, expected, cells, .. } in &matrix.rows {
        let mut line = row(task, [property, expected.as_deref().unwrap_or_default()]);
        for cell in cells {
            let Some(record) = cell else {
                line.extend(std::iter::repeat_n(String::new(), 5 + labels.len()));
                continue;
            };
            let verdict = record.verdict.map_or("", Verdict::name).to_string();
            line.extend([record.status.name().to_string(), verdict, record.cpu_s.to_string()]);
            line.extend([record.wall_s.to_string(), record.memory_bytes.to_string()]);
            let values = labels.iter().map(|&label| record.statistics.get(label));
            line.extend(values.map(|value| value.map_or(String::new(), f64::to_string)));
        }
        for record in cells.iter().map(Option::as_ref) {
            line.push(record.and_then(|it| it.cause).map(Cause::name).unwrap_or_default());
            line.push(record.and_then(|it| it.reason.clone()).unwrap_or_default());
        }
        grid.rows.push(line);
    }
    grid
}

/// Scores per category and in total. The weighted total normalises categories to equal weight, as
/// in SV-COMP.
pub(crate) fn scores(matrix: &Matrix) -> Grid {
    let mut grid = Grid::new(row("category", row("tasks", matrix.labels())));
    let categories = matrix.rows.iter().into_group_map_by(|row| &row.category);
    let categories: BTreeMap<_, _> = categories.into_iter().collect();
    let line = |name: &str, tasks: usize, score: &dyn Fn(usize) -> i64| {
        row(name, once(tasks as i64).chain((0..matrix.columns.len()).map(score)))
    };
    let score = |rows: &[&Row], at: usize| count(rows.iter().flat_map(|row| &row.cells[at])).score;
    for (name, rows) in &categories {
        grid.rows.push(line(name, rows.len(), &|column| score(rows, column)));
    }
    let tasks = matrix.rows.len();
    grid.footer.push(line("total", tasks, &|column| matrix.counts(column).score));
    if categories.len() > 1 {
        grid.footer.push(line("weighted", tasks, &|column| {
            let per_task = categories.values().map(|r| score(r, column) as f64 / r.len() as f64);
            (mean(&per_task.collect_vec()) * tasks as f64).round_ties_even() as i64
        }));
    }
    let safe = matrix.rows.iter().filter(|row| row.expected.as_deref() == Some("true")).count();
    grid.footer.push(line("greatest possible", tasks, &|_| (tasks + safe) as i64));
    grid
}
