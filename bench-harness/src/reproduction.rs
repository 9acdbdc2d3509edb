// SPDX-License-Identifier: Apache-2.0
//! The page of a reproduction: an overview of the claims, then the observations, tables and plots
//! of each experiment, in Markdown with SVG files beside it.

use std::fmt::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use itertools::Itertools;

use crate::claims::{Claim, Finding, Outcome};
use crate::experiment::{Experiment, PlotKind, PlotSpec, Scale};
use crate::grid::Format;
use crate::matrix::{Matrix, Metric};
use crate::plot::PlotOptions;
use crate::result::{Record, Status};
use crate::runner::ABSTRACTION_TIME;
use crate::task::is_selected;
use crate::units::{parse_bytes, show_bytes, show_rough};
use crate::{files, provenance};

/// The results of one experiment.
#[derive(Debug)]
pub(crate) struct Section {
    pub name: String,
    pub experiment: Experiment,
    pub matrix: Matrix,
    /// Configurations that could not run, and why.
    pub unavailable: Vec<(String, String)>,
    /// Whether other programs stood in for the tasks of SV-Benchmarks.
    pub lacks_collection: bool,
    pub scale: Scale,
    /// The number of planned runs without a result.
    pub left: usize,
}

/// A claim as checked by one experiment.
struct Checked<'a> {
    claim: &'a Claim,
    section: &'a Section,
    outcome: Outcome,
    findings: Vec<Finding>,
}

/// Below this many CPU seconds, the start of the tool is a large part of a run.
const START_UP_S: f64 = 0.1;

const LEGEND: &str = "\
A claim holds if all its checks agree with it, in every experiment on this page that has a part of
it, and is refuted if one disagrees. Either is a statement about these tools, tasks and limits.
Otherwise it is unsettled, and so it is if the runs were fewer or shorter than it needs.
A comparison is undecided unless the tasks for it and those against it differ by more than twice the
standard error, and the totals agree with them; measurements within 5 % are tied. The rule is stated
in full in `experiments/README.md`.

Table cells show `ours | published`. Times are CPU seconds and memory is in bytes; `>N` is a
timeout, `MO` out of memory, `?` UNKNOWN and `n/a` not measured. `tau` is Kendall's rank
correlation; a trend needs 0.3.";

/// Writes `README.md` and the plots to `folder`, and returns an overview for the terminal.
/// `command` is the invocation to quote. Fails on I/O errors and malformed published tables.
pub(crate) fn write(folder: &Path, command: &str, sections: &[Section]) -> Result<String> {
    let mut checked = sections.iter().flat_map(Section::check).collect_vec();
    checked.sort_by_key(|entry| {
        let number = entry.claim.id.trim_start_matches(|c: char| !c.is_ascii_digit());
        (number.parse::<u32>().ok(), &entry.claim.id)
    });
    let totals = totals(&checked);
    let mut page = format!("# Reproduction of the publications\n\n{totals}\n\n");
    writeln!(page, "{}\n{LEGEND}\n", setup(command, sections))?;
    page += "| claim | statement | result | lacking | experiment |\n";
    page += "| :-- | :-- | :-- | :-- | :-- |\n";
    let mut overview = String::new();
    for Checked { claim: Claim { id, says, .. }, section, outcome, .. } in &checked {
        let stand_ins = if section.lacks_collection { " (on stand-in programs)" } else { "" };
        let (result, lacking) = (emphasised(outcome), outcome.lacking().join("; "));
        let link = format!("[{0}](#{0}){stand_ins}", section.name);
        writeln!(page, "| {id} | {says} | {result} | {lacking} | {link} |")?;
        writeln!(overview, "{id:<4} {:<9}  {says}{stand_ins}", outcome.name())?;
    }
    for section in sections {
        page += &section.render(folder, &checked)?;
    }
    files::write(&folder.join("README.md"), page)?;
    Ok(format!("{overview}\n{totals}\n"))
}

fn emphasised(outcome: &Outcome) -> String {
    if *outcome == Outcome::Holds {
        outcome.name().into()
    } else {
        format!("**{}**", outcome.name())
    }
}

/// A sentence that says how many claims have each outcome. A claim that several experiments check
/// counts once, with its worst outcome. `checked` must be sorted by claim identifier.
fn totals(checked: &[Checked]) -> String {
    let claims = checked.chunk_by(|a, b| a.claim.id == b.claim.id).collect_vec();
    let counts = claims
        .iter()
        .counts_by(|parts| Outcome::all(parts.iter().map(|part| &part.outcome)).name());
    let [holds, refuted, unsettled] =
        ["holds", "refuted", "unsettled"].map(|name| counts.get(name).copied().unwrap_or(0));
    format!("Of {} claims, {holds} hold. Refuted: {refuted}. Unsettled: {unsettled}.", claims.len())
}

/// The command, tools, machine and total time, as a list.
fn setup(command: &str, sections: &[Section]) -> String {
    let records = || sections.iter().flat_map(Section::records);
    let tools = records().map(|record| (record.config.as_deref(), &record.tool));
    let tools = tools.unique_by(|(_, tool)| *tool).map(|(config, tool)| {
        // Some tools print only a version number.
        let nameless = tool.starts_with(|c: char| c.is_ascii_digit());
        config.filter(|_| nameless).map_or(tool.clone(), |config| format!("{config} {tool}"))
    });
    let machine = provenance::machine();
    let text = |key: &str| machine[key].as_str().unwrap_or("unknown");
    let memory = parse_bytes(&text("memory").replace("kB", "KiB")).unwrap_or(0);
    let count = |status| records().filter(|record| record.status == status).count();
    let total = |seconds: fn(&Record) -> f64| {
        let step = |r: &Record| r.statistics.get(ABSTRACTION_TIME).copied().unwrap_or(0.0);
        show_rough(Duration::from_secs_f64(records().map(|r| seconds(r) + step(r)).sum()))
    };
    format!(
        "- Generated by `{command}`, version {}.\n- Tools: {}.\n- Machine: {}, {} cores, {}.\n\
         - {} runs with {} correct and {} wrong verdicts took {} of CPU time and {} of \
         wall time, added over the runs.\n",
        env!("CARGO_PKG_VERSION"),
        tools.format("; "),
        text("processor"),
        machine["cores"],
        show_bytes(memory),
        records().count(),
        count(Status::Correct),
        count(Status::Wrong),
        total(|record| record.cpu_s),
        total(|record| record.wall_s),
    )
}

impl Section {
    fn records(&self) -> impl Iterator<Item = &Record> {
        self.matrix.rows.iter().flat_map(|row| row.cells.iter().flatten())
    }

    fn check(&self) -> impl Iterator<Item = Checked<'_>> {
        self.experiment.claims.iter().map(|claim| {
            if self.left > 0 {
                // Otherwise the moment of stopping would choose the outcome.
                let outcome = Outcome::lacks(format!("{} more runs of {}", self.left, self.name));
                return Checked { claim, section: self, outcome, findings: Vec::new() };
            }
            let (outcome, findings) = claim.check(&self.matrix, &self.unavailable);
            Checked { claim, section: self, outcome, findings }
        })
    }

    fn render(&self, folder: &Path, checked: &[Checked]) -> Result<String> {
        let Section { name, experiment, matrix, .. } = self;
        let mut text = format!("\n## {name}\n\n**{}.** {}\n", experiment.title, experiment.source);
        let notes = experiment.notes(self.scale);
        if !notes.is_empty() {
            writeln!(text, "\n{}", notes.trim())?;
        }
        if self.lacks_collection {
            text += "\nWithout `--tasks`, bundled programs stand in for those of SV-Benchmarks.\n";
        }
        let limits = self.records().map(|record| record.timelimit_s).sorted_by(f64::total_cmp);
        let (runs, tasks) = (self.records().count(), matrix.rows.len());
        let limits = limits.dedup().join(" or ");
        write!(text, "\nRuns: {runs}. Tasks: {tasks}.")?;
        if runs > 0 {
            write!(text, " CPU time limit: {limits} s.")?;
        }
        if self.left > 0 {
            write!(text, " **Incomplete:** {} runs are left.", self.left)?;
        }
        text += "\n\n";
        for (column, reason) in &self.unavailable {
            writeln!(text, "- Not run: {column}: {reason}")?;
        }
        for entry in checked.iter().filter(|entry| entry.section.name == *name) {
            let Claim { id, says, published, .. } = entry.claim;
            writeln!(text, "- {id} {}: {says}.", emphasised(&entry.outcome))?;
            if !published.is_empty() {
                writeln!(text, "  - Published: {published}.")?;
            }
            for Finding { outcome, observed, explanation } in &entry.findings {
                let relation = match outcome {
                    Outcome::Holds => "agrees",
                    Outcome::Refuted => "**disagrees**",
                    Outcome::Unsettled(_) => "**undecided**",
                };
                writeln!(text, "  - Ours ({relation}): {observed}.")?;
                if !explanation.is_empty() {
                    writeln!(text, "    *Runs:* {}.", explanation.join("; "))?;
                }
            }
            if let Outcome::Unsettled(lacking) = &entry.outcome {
                writeln!(text, "  - Lacking: {}.", lacking.join("; "))?;
            }
        }
        for table in &experiment.tables {
            let Some(grid) = table.render(&experiment.folder, matrix)? else { continue };
            write!(text, "\n{}\n\n{}", table.caption(), grid.render(Format::Markdown))?;
        }
        let solved = self.records().filter(|record| record.is_solved()).collect_vec();
        let brief = solved.iter().filter(|record| record.cpu_s < START_UP_S).count();
        if brief > 0 && experiment.plots.iter().any(|plot| plot.metric == Metric::Cpu) {
            let share = format!("{brief} of {} correct runs", solved.len());
            writeln!(text, "\n{share} took under {START_UP_S} s, where plots show start-up time.")?;
        }
        for spec in &experiment.plots {
            let words = spec.title.split(|c: char| !c.is_ascii_alphanumeric());
            let slug = words.filter(|word| !word.is_empty()).join("-").to_lowercase();
            let file = format!("{name}-{slug}.svg");
            match draw(spec, matrix) {
                Ok(svg) => {
                    files::write(&folder.join(&file), &svg)?;
                    writeln!(text, "\n![{}]({file})", spec.title)?;
                }
                Err(reason) => writeln!(text, "\nNot drawn: {}: {reason}.", spec.title)?,
            }
        }
        Ok(text)
    }
}

/// Renders a figure as SVG, from the tasks that all its configurations ran. Fails without results.
fn draw(spec: &PlotSpec, matrix: &Matrix) -> Result<String> {
    let mut matrix = matrix.clone();
    if !spec.columns.is_empty() {
        matrix.select_columns(&spec.columns)?;
    }
    matrix.rows.retain(|row| {
        is_selected(&row.task, &spec.select)
            && row.cells.iter().all(Option::is_some)
            && spec.at_least.iter().all(|(label, &min)| row.values(label).any(|v| v >= min))
            && spec.at_most.iter().all(|(label, &max)| row.values(label).all(|v| v <= max))
    });
    ensure!(!matrix.rows.is_empty(), "no results");
    let (metric, title) = (spec.metric.clone(), Some(spec.title.clone()));
    let options = PlotOptions { metric, only: spec.only, linear: false, title };
    match spec.kind {
        PlotKind::Quantile => options.quantile(&matrix, false).svg(),
        PlotKind::Scatter if matrix.columns.len() != 2 => bail!("it needs two configurations"),
        PlotKind::Scatter => options.scatter(&matrix, [0, 1]).svg(),
        PlotKind::Parameter => options
            .parameter(&matrix, spec.columns.first().context("no configuration is named")?)?
            .svg(),
    }
}
