// SPDX-License-Identifier: Apache-2.0
//! Quantile plots, scatter plots and parameter sweeps.

mod chart;

use anyhow::{Result, bail};
use clap::Args;
use itertools::Itertools;

use crate::arguments;
use crate::matrix::{Matrix, Metric, VerdictFilter};
use crate::result::Record;
use chart::{Axis, Chart};

/// The clock resolution in seconds; shorter times are rounded up to it.
const MIN_SECONDS: f64 = 0.001;

/// Options common to all plots.
#[derive(Debug, Default, Args)]
pub(crate) struct PlotOptions {
    /// The quantity to plot: cpu, wall, memory, or the label of a statistic
    #[arg(long, value_name = "METRIC", default_value = "cpu")]
    pub metric: Metric,
    /// Which correct results to include
    #[arg(long, value_enum, default_value_t)]
    pub only: VerdictFilter,
    /// Use linear instead of logarithmic axes
    #[arg(long)]
    pub linear: bool,
    /// The title of the plot
    #[arg(long, value_name = "TEXT", value_parser = arguments::name())]
    pub title: Option<String>,
}

impl PlotOptions {
    /// The value to plot, or `None` if the record is excluded.
    fn value(&self, record: &Record) -> Option<f64> {
        let value = self.metric.of(record).filter(|_| self.only.counts(record))?;
        let is_time = matches!(self.metric, Metric::Cpu | Metric::Wall);
        Some(if is_time { value.max(MIN_SECONDS) } else { value })
    }

    fn lines(&self, title: &str, x: Axis, series: Vec<(String, Vec<chart::Point>)>) -> Chart {
        let values = series.iter().flat_map(|(_, points)| points).map(|point| point.1);
        let y = Axis::around(&self.metric.title(), !self.linear, values);
        Chart { title: self.title.clone().unwrap_or(title.into()), x, y, series, scatter: false }
    }

    /// Quantile functions: (x, y) means that x results cost at most y each. With `by_score`, x is
    /// the accumulated score, starting from the penalty for wrong results.
    pub(crate) fn quantile(&self, matrix: &Matrix, by_score: bool) -> Chart {
        let mut series = Vec::new();
        for (column, label) in matrix.labels().enumerate() {
            let weight = |record: &Record| if by_score { record.score() } else { 1 };
            let mut x: i64 = matrix.records(column).map(|record| weight(record).min(0)).sum();
            let values = matrix.records(column).filter_map(|r| Some((self.value(r)?, r)));
            let points = values.sorted_by(|a, b| a.0.total_cmp(&b.0)).map(|(y, record)| {
                x += weight(record);
                (x as f64, y, format!("{}: {y}", record.task))
            });
            series.push((label.clone(), points.collect_vec()));
        }
        let label = match self.only {
            _ if by_score => "accumulated score",
            VerdictFilter::All => "n-th fastest correct result",
            VerdictFilter::Proofs => "n-th fastest correct proof",
            VerdictFilter::Alarms => "n-th fastest correct alarm",
        };
        let values = series.iter().flat_map(|(_, points)| points).map(|point| point.0);
        self.lines("quantile functions", Axis::around(label, false, values), series)
    }

    /// Compares two columns on the tasks that either solves. Unsolved runs are drawn at the limit.
    pub(crate) fn scatter(&self, matrix: &Matrix, columns: [usize; 2]) -> Chart {
        let max = matrix.pairs(columns).flatten().filter_map(|r| self.value(r)).fold(0.0, f64::max);
        let limit = if self.metric == Metric::Cpu {
            columns.iter().map(|&c| matrix.columns[c].first.timelimit_s).fold(max, f64::max)
        } else {
            max * if self.linear { 1.05 } else { 2.0 }
        };
        let mut series = vec![("solved by both".into(), vec![]), ("solved by one".into(), vec![])];
        for pair in matrix.pairs(columns) {
            let [x, y] = pair.map(|record| self.value(record));
            let [a, b] =
                pair.map(|r| self.value(r).map_or(r.status.name().into(), |v| v.to_string()));
            let point =
                (x.unwrap_or(limit), y.unwrap_or(limit), format!("{}: {a}, {b}", pair[0].task));
            if x.or(y).is_some() {
                series[usize::from(x.and(y).is_none())].1.push(point);
            }
        }
        let values = || series.iter().flat_map(|(_, points)| points).flat_map(|p| [p.0, p.1]);
        let [x, y] = columns.map(|column| {
            let label = format!("{}: {}", matrix.columns[column].label, self.metric.title());
            Axis::around(&label, !self.linear && values().all(|value| value > 0.0), values())
        });
        let title = self.title.clone().unwrap_or("two configurations".into());
        Chart { title, x, y, series, scatter: true }
    }

    /// Plots the metric against the swept parameter of `config`, with one line for each task. Fails
    /// if `config` is not a parameter sweep.
    pub(crate) fn parameter(&self, matrix: &Matrix, config: &str) -> Result<Chart> {
        let columns = matrix.series(config);
        let parameter = columns.first().and_then(|c| matrix.columns[c.1].first.parameter.as_ref());
        let Some(parameter) = parameter else { bail!("'{config}' is not a parameter sweep") };
        let series = matrix.rows.iter().filter_map(|row| {
            let points = columns.iter().filter_map(|&(x, column)| {
                let y = self.value(row.cells[column].as_ref()?)?;
                Some((x, y, format!("{}, {x}: {y}", row.task)))
            });
            let (name, points) = (row.task.rsplit('/').next()?, points.collect_vec());
            (!points.is_empty()).then(|| (name.to_string(), points))
        });
        let x = Axis::around(&parameter.name, false, columns.iter().map(|(x, _)| *x));
        Ok(self.lines(config, x, series.collect()))
    }
}

/// The plots of the HTML report: quantiles, the first column against the others, and all sweeps.
pub(crate) fn for_page(matrix: &Matrix) -> Vec<Chart> {
    let options = |only, title| PlotOptions { only, title: Some(title), ..PlotOptions::default() };
    let mut charts = Vec::new();
    for (only, name) in [
        (VerdictFilter::All, "results"),
        (VerdictFilter::Proofs, "proofs"),
        (VerdictFilter::Alarms, "alarms"),
    ] {
        charts.push(options(only, format!("correct {name}")).quantile(matrix, false));
    }
    charts.retain(|chart| chart.series.iter().any(|(_, points)| !points.is_empty()));
    let solved = |column| matrix.records(column).any(Record::is_solved);
    for column in (1..matrix.columns.len()).filter(|&column| solved(0) && solved(column)).take(8) {
        let title = format!("{} against {}", matrix.columns[0].label, matrix.columns[column].label);
        charts.push(options(VerdictFilter::All, title).scatter(matrix, [0, column]));
    }
    for config in matrix.columns.iter().map(|column| &column.config).unique() {
        charts.extend(
            options(VerdictFilter::All, format!("{config} by parameter")).parameter(matrix, config),
        );
    }
    charts
}
