// SPDX-License-Identifier: Apache-2.0
//! The pages of a reproduction, in Markdown with SVG files beside them: an overview with the main
//! results and the status of each claim, and for each publication the observations, tables and plots
//! of its experiments.

use std::fmt::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use itertools::Itertools;

use crate::claims::{Assessment, Claim, ClaimStatus, Finding, Outcome, Role};
use crate::experiment::{Experiment, PlotKind, PlotSpec, Scale};
use crate::grid::{Format, Grid, row};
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
    assessment: Assessment,
}

/// Below this many CPU seconds, the start of the tool is a large part of a run.
const START_UP_S: f64 = 0.1;

const STATUS_LEGEND: &str = "\
A claim *holds* if all its checks agree with it. It has the *same trend* if those of its direction
agree, but not all of its magnitude. Otherwise it *differs* if a check disagrees, and is *undecided*
if none does, or if the runs were fewer or shorter than it needs. Each status is a statement about
these tools, tasks and limits. The rule is stated in full in `experiments/README.md`.";

const DETAILS_LEGEND: &str = "\
A comparison is undecided unless the tasks for it and those against it differ by more than twice the
standard error, and the totals agree with them; measurements within 5 % are tied.
Table cells show `ours | published`. Times are CPU seconds and memory is in bytes; `>N` is a
timeout, `MO` out of memory, `?` UNKNOWN and `n/a` not measured. `tau` is Kendall's rank
correlation; a trend needs 0.3.";

/// Writes `README.md`, a page for each publication and the plots to `folder`, and returns an overview
/// for the terminal. `command` is the invocation to quote. Fails on I/O errors and malformed
/// published tables.
pub(crate) fn write(folder: &Path, command: &str, sections: &[Section]) -> Result<String> {
    let mut checked = sections.iter().flat_map(Section::check).collect_vec();
    checked.sort_by_key(|entry| {
        let number = entry.claim.id.trim_start_matches(|c: char| !c.is_ascii_digit());
        (number.parse::<u32>().ok(), &entry.claim.id)
    });
    // In the order of their claims; those without claims come last.
    let with_claims = checked.iter().map(|entry| entry.section);
    let documents = with_claims.chain(sections).map(Section::document).unique().collect_vec();
    for &document in &documents {
        let mut page = format!("# {document}\n\n");
        writeln!(page, "The details of the [reproduction](README.md).\n\n{DETAILS_LEGEND}")?;
        for section in sections.iter().filter(|section| section.document() == document) {
            page += &section.render(folder, &checked)?;
        }
        files::write(&folder.join(page_of(document)), page)?;
    }
    let totals = totals(&checked);
    let page = format!(
        "# Reproduction of the publications\n\n{totals}\n\n{}\n{}\n{STATUS_LEGEND}\n\n\
         ## The run\n\n{}\n## The claims\n\n{}",
        headlines(&documents, sections),
        counts(&documents, &checked),
        setup(command, sections),
        claims(&checked),
    );
    files::write(&folder.join("README.md"), page)?;
    let lines = checked.iter().map(|Checked { claim, section, assessment }| {
        let status = assessment.status.name();
        format!("{:<4} {status:<10}  {}{}\n", claim.id, claim.says, section.stand_ins())
    });
    Ok(format!("{}\n{totals}\n", lines.format("")))
}

/// The text in lower case, with hyphens between its words.
fn slug(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).join("-").to_lowercase()
}

/// The name of the file with the details of a publication.
fn page_of(document: &str) -> String {
    format!("{}.md", slug(document))
}

/// The table of the main results of each publication beside ours.
fn headlines(documents: &[&str], sections: &[Section]) -> String {
    let mut grid = Grid::new(row("publication", ["main result", "published", "ours"]));
    for &document in documents {
        for section in sections.iter().filter(|section| section.document() == document) {
            for headline in &section.experiment.headlines {
                let ours = if section.left > 0 {
                    "incomplete".to_owned()
                } else {
                    headline.ours(&section.matrix).unwrap_or_else(|why| why.to_string())
                };
                let (says, published) = (headline.says.clone(), headline.published.clone());
                grid.rows.push(row(document, [says, published, ours + section.stand_ins()]));
            }
        }
    }
    grid.render_texts()
}

/// How many claims have each of [`ClaimStatus::ALL`]. A claim that several experiments check counts
/// once, with the greatest status of its parts.
fn count_statuses<'a>(checked: impl Iterator<Item = &'a Checked<'a>>) -> [usize; 4] {
    let parts = checked.map(|entry| (&entry.claim.id, entry.assessment.status));
    let claims = parts.into_grouping_map().max();
    ClaimStatus::ALL.map(|status| claims.values().filter(|other| **other == status).count())
}

/// A sentence that says how many claims have each status.
fn totals(checked: &[Checked]) -> String {
    let counts = count_statuses(checked.iter());
    let parts = ClaimStatus::ALL.iter().zip(counts);
    let parts = parts.map(|(status, count)| format!("{} {count}", status.name()));
    format!("{} claims: {}.", counts.iter().sum::<usize>(), parts.format(", "))
}

/// The table of how many claims of each publication have each status, with links to the details.
fn counts(documents: &[&str], checked: &[Checked]) -> String {
    let mut grid = Grid::new(row("claims of", ClaimStatus::ALL.map(ClaimStatus::name)));
    for &document in documents {
        let own = checked.iter().filter(|entry| entry.section.document() == document);
        grid.rows.push(row(&format!("[{document}]({})", page_of(document)), count_statuses(own)));
    }
    grid.render(Format::Markdown)
}

/// The table of all claims with their statuses and causes.
fn claims(checked: &[Checked]) -> String {
    let rows = checked.iter().map(|entry| {
        let Checked { claim, section, assessment } = entry;
        let link = format!("[{0}]({1}#{0})", section.name, page_of(section.document()));
        let cause = assessment.cause().into_iter().chain(entry.known_cause()).join(" ");
        let status = emphasised(assessment.status);
        row(&claim.id, [claim.says.clone(), status, cause, link + section.stand_ins()])
    });
    let header = row("claim", ["statement", "status", "cause", "experiment"]);
    Grid { rows: rows.collect(), ..Grid::new(header) }.render_texts()
}

fn emphasised(status: ClaimStatus) -> String {
    if status == ClaimStatus::Holds {
        status.name().into()
    } else {
        format!("**{}**", status.name())
    }
}

impl Checked<'_> {
    /// The cause that the experiment file states, if the claim was checked and does not hold.
    fn known_cause(&self) -> Option<String> {
        let Assessment { status, findings, .. } = &self.assessment;
        let cause = &self.claim.known_cause;
        let applies = *status != ClaimStatus::Holds && !findings.is_empty() && !cause.is_empty();
        applies.then(|| format!("Known before the run: {cause}."))
    }

    /// An item of a list, with the observations of each check.
    fn render(&self) -> Result<String> {
        let Claim { id, says, published, .. } = self.claim;
        let Assessment { status, findings, lacking } = &self.assessment;
        let mut text = format!("- {id} {}: {says}.\n", emphasised(*status));
        if !published.is_empty() {
            writeln!(text, "  - Published: {published}.")?;
        }
        for Finding { role, outcome, observed, explanation } in findings {
            let emphasis = if *outcome == Outcome::Agrees { "" } else { "**" };
            let role = match role {
                Role::Direction => "",
                Role::Magnitude => " in magnitude",
            };
            writeln!(text, "  - Ours ({emphasis}{}{emphasis}{role}): {observed}.", outcome.name())?;
            if !explanation.is_empty() {
                writeln!(text, "    *Runs:* {}.", explanation.join("; "))?;
            }
        }
        if !lacking.is_empty() {
            writeln!(text, "  - Lacking: {}.", lacking.join("; "))?;
        }
        if let Some(cause) = self.known_cause() {
            writeln!(text, "  - {cause}")?;
        }
        Ok(text)
    }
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
    fn document(&self) -> &str {
        &self.experiment.document
    }

    /// A remark for results that are not from the tasks of the publication; otherwise empty.
    fn stand_ins(&self) -> &'static str {
        if self.lacks_collection { " (on stand-in programs)" } else { "" }
    }

    fn records(&self) -> impl Iterator<Item = &Record> {
        self.matrix.rows.iter().flat_map(|row| row.cells.iter().flatten())
    }

    fn check(&self) -> impl Iterator<Item = Checked<'_>> {
        self.experiment.claims.iter().map(|claim| {
            let assessment = if self.left > 0 {
                // Otherwise the moment of stopping would choose the status.
                Assessment::new(
                    Vec::new(),
                    vec![format!("{} more runs of {}", self.left, self.name)],
                )
            } else {
                claim.check(&self.matrix, &self.unavailable)
            };
            Checked { claim, section: self, assessment }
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
            text += &entry.render()?;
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
            let file = format!("{name}-{}.svg", slug(&spec.title));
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
