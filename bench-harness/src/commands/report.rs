// SPDX-License-Identifier: Apache-2.0
//! The `table`, `plot`, `score` and `export` subcommands.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use file_io::{Kind, shown};
use itertools::Itertools;

use crate::console::{print, print_document};
use crate::grid::Format;
use crate::matrix::{Matrix, Metric};
use crate::plot::PlotOptions;
use crate::result::ResultFile;
use crate::table::{self, Rows, Style};
use crate::task::is_selected;
use crate::{arguments, benchexec, html, outputs};

/// Input selection and output file, shared by all reports.
#[derive(Debug, Args)]
struct Selection {
    /// Result files, each with one or more configurations
    #[arg(required = true)]
    results: Vec<PathBuf>,
    /// Only these configurations, in this order; the name of a sweep selects all its values
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = arguments::name())]
    columns: Vec<String>,
    /// Only tasks whose CATEGORY/NAME contains the text
    #[arg(long, value_name = "TEXT", value_parser = arguments::name())]
    filter: Option<String>,
    /// Only tasks where some configuration has a statistic in this interval, such as 'Number of
    /// CEGAR refinements=2..'
    #[arg(long, value_name = "LABEL=FROM..TO")]
    with: Option<String>,
    /// The file to write [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// Print a table of tasks and configurations with a summary.
#[derive(Debug, Args)]
pub(crate) struct TableArgs {
    #[command(flatten)]
    selection: Selection,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    /// Cell style
    #[arg(long, value_enum, default_value_t)]
    style: Style,
    /// Which tasks to list
    #[arg(long, value_enum, default_value_t)]
    rows: Rows,
    /// The quantity to show: cpu, wall, memory, or the label of a statistic
    #[arg(long, value_name = "METRIC", default_value = "cpu")]
    metric: Metric,
    /// List all fields of every run (for --format csv)
    #[arg(long)]
    raw: bool,
    /// The title of the HTML page
    #[arg(long, value_name = "TEXT", default_value = "cpa-bench results", value_parser = arguments::name())]
    title: String,
}

/// Draw a plot as SVG, or as PNG if the output file ends in .png.
#[derive(Debug, Args)]
pub(crate) struct PlotArgs {
    #[command(subcommand)]
    kind: PlotKind,
}

#[derive(Debug, Subcommand)]
enum PlotKind {
    /// Quantile functions of the correct results
    Quantile {
        #[command(flatten)]
        common: PlotCommon,
        /// The x axis is the accumulated score
        #[arg(long)]
        by_score: bool,
    },
    /// Two configurations against each other
    Scatter {
        #[command(flatten)]
        common: PlotCommon,
    },
    /// Time over a parameter, a line for each task
    Parameter {
        #[command(flatten)]
        common: PlotCommon,
        /// The sweep to plot [default: the first]
        #[arg(long, value_name = "NAME", value_parser = arguments::name())]
        series: Option<String>,
    },
}

#[derive(Debug, Args)]
struct PlotCommon {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    options: PlotOptions,
}

/// Print SV-COMP scores by category.
#[derive(Debug, Args)]
pub(crate) struct ScoreArgs {
    #[command(flatten)]
    selection: Selection,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

/// Write the results for BenchExec's table-generator: a result XML file for each configuration.
#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Result files
    #[arg(required = true)]
    results: Vec<PathBuf>,
    /// The output directory
    #[arg(long, short, value_name = "FOLDER", default_value = ".")]
    output: PathBuf,
    /// The name of the benchmark [default: the first file's]
    #[arg(long, value_parser = arguments::name())]
    name: Option<String>,
}

/// Writes files for BenchExec and prints their names.
pub(crate) fn export(args: &ExportArgs) -> Result<()> {
    let paths = benchexec::export(&args.results, args.name.as_deref(), &args.output)?;
    print(&String::from_iter(paths.iter().map(|path| shown(path) + "\n")))
}

/// Executes `cpa-bench table`: renders the selected results as a table, to a file or standard
/// output.
pub(crate) fn table(args: &TableArgs) -> Result<()> {
    let matrix = args.selection.load()?;
    let text = match args.format {
        Format::Html => {
            let page = html::page(&matrix, &args.title)?;
            return args.selection.write_document(outputs::HTML, &page);
        }
        format if args.raw => table::raw(&matrix).render(format),
        format => table::table(&matrix, args.style, args.rows, &args.metric).render(format),
    };
    args.selection.write_table(&text)
}

/// Executes `cpa-bench plot`: draws the selected results as SVG or PNG.
pub(crate) fn plot(args: &PlotArgs) -> Result<()> {
    let (PlotKind::Quantile { common, .. }
    | PlotKind::Scatter { common }
    | PlotKind::Parameter { common, .. }) = &args.kind;
    let matrix = common.selection.load()?;
    let chart = match &args.kind {
        PlotKind::Quantile { by_score, .. } => common.options.quantile(&matrix, *by_score),
        PlotKind::Scatter { .. } if matrix.columns.len() == 2 => {
            common.options.scatter(&matrix, [0, 1])
        }
        PlotKind::Scatter { .. } => {
            let labels = matrix.labels().join(", ");
            bail!("a scatter plot needs two configurations; choose with --columns from {labels}")
        }
        PlotKind::Parameter { series, .. } => {
            let first = matrix.columns.iter().find(|column| column.first.parameter.is_some());
            let name = series.as_ref().or(first.map(|column| &column.config));
            common.options.parameter(&matrix, name.context("no configuration has a parameter")?)?
        }
    };
    let is_png = |path: &Path| path.extension().is_some_and(|e| e.eq_ignore_ascii_case("png"));
    match &common.selection.output {
        Some(path) if is_png(path) => {
            outputs::write(path, Kind::Listed, &chart.png()?, &common.selection.results)
        }
        _ => common.selection.write_document(outputs::SVG, &chart.svg()?),
    }
}

/// Executes `cpa-bench score`: writes a table of SV-COMP scores by category.
pub(crate) fn score(args: &ScoreArgs) -> Result<()> {
    let matrix = args.selection.load()?;
    args.selection.write_table(&table::scores(&matrix).render(args.format))
}

impl Selection {
    fn load(&self) -> Result<Matrix> {
        let mut matrix = Matrix::new(ResultFile::read_all(&self.results)?);
        if !self.columns.is_empty() {
            matrix.select_columns(&self.columns)?;
        }
        matrix.rows.retain(|row| is_selected(&row.task, self.filter.as_slice()));
        if let Some(text) = &self.with {
            let (label, from, to) = range(text).context("--with expects LABEL=FROM..TO")?;
            matrix.rows.retain(|row| row.values(label).any(|value| (from..=to).contains(&value)));
        }
        Ok(matrix)
    }

    fn write_table(&self, text: &str) -> Result<()> {
        match &self.output {
            None => print(text),
            Some(path) => outputs::write(path, Kind::Listed, text.as_bytes(), &self.results),
        }
    }

    fn write_document(&self, kind: Kind, text: &str) -> Result<()> {
        match &self.output {
            None => print_document(text),
            Some(path) => outputs::write(path, kind, text.as_bytes(), &self.results),
        }
    }
}

fn range(text: &str) -> Option<(&str, f64, f64)> {
    let (label, range) = text.rsplit_once('=')?;
    let (from, to) = range.split_once("..")?;
    let end = |text: &str, open: f64| if text.is_empty() { Some(open) } else { text.parse().ok() };
    Some((label, end(from, f64::NEG_INFINITY)?, end(to, f64::INFINITY)?))
}

#[cfg(test)]
mod tests {
    use super::range;

    #[test]
    fn ranges() {
        assert_eq!(range("a=b=2..4"), Some(("a=b", 2.0, 4.0)));
        assert_eq!(range("n=..1"), Some(("n", f64::NEG_INFINITY, 1.0)));
        assert_eq!([range("n"), range("n=3"), range("n=a..")], [None, None, None]);
    }
}
