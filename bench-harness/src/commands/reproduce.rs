// SPDX-License-Identifier: Apache-2.0
//! The `reproduce` subcommand: reruns published experiments and checks their claims.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use itertools::Itertools;

use super::run::RunOptions;
use crate::claims::{Claim, Outcome};
use crate::configuration::Workload;
use crate::console::{note, print};
use crate::experiment::{Experiment, PlotKind, PlotSpec};
use crate::files::{cannot, stem, write};
use crate::grid::{Format, Grid};
use crate::matrix::{Matrix, Metric};
use crate::plot::PlotOptions;
use crate::result::ResultFile;
use crate::runner::remaining;
use crate::table::{Rows, Style};
use crate::task::is_selected;
use crate::time_budget::TimeBudget;
use crate::units::{parse_duration, show_rough};
use crate::{html, table};

/// Rerun published experiments and compare with the published results.
///
/// Writes results (.jsonl), reports (.md, .html), figures (.svg) and logs to the output directory.
/// Existing results are reused.
#[derive(Debug, Args)]
pub(crate) struct ReproduceArgs {
    /// Names of experiments, such as abe-5.2 [default: all]
    names: Vec<String>,
    /// The experiment directory [default: the nearest `experiments` above the working directory or
    /// this program]
    #[arg(long, value_name = "FOLDER")]
    experiments: Option<PathBuf>,
    /// The output directory
    #[arg(long, value_name = "FOLDER", default_value = "reproduction")]
    folder: PathBuf,
    /// List the experiments and exit
    #[arg(long)]
    list: bool,
    /// Report on existing results without running anything
    #[arg(long)]
    no_run: bool,
    /// Total time budget; tasks are sampled to fit [default: 43min with --quick, else unlimited]
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    within: Option<Duration>,
    #[command(flatten)]
    common: RunOptions,
}

/// The default time budget with `--quick`.
const QUICK: Duration = Duration::from_mins(43);

/// An experiment with its jobs.
struct Planned {
    name: String,
    experiment: Experiment,
    work: Workload,
    /// Whether to execute the jobs.
    run: bool,
    /// Worst-case sequential time of the outstanding jobs.
    worst_case: Duration,
}

/// A claim with its outcome.
struct CheckedClaim {
    claim: Claim,
    experiment: String,
    outcome: Outcome,
}

/// Returns the exit code, as for `run`.
pub(crate) fn reproduce(mut args: ReproduceArgs) -> Result<u8> {
    let folder = args.experiments.clone().map_or_else(find_folder, Ok)?;
    let all = names(&folder)?;
    ensure!(!all.is_empty(), "no experiments (.toml) in {}", folder.display());
    if args.list {
        let titles = all.iter().map(|name| {
            let experiment = Experiment::read(&folder.join(format!("{name}.toml")))?;
            Ok(format!("{name}: {}\n", experiment.title))
        });
        return print(&titles.collect::<Result<String>>()?).map(|()| 0);
    }
    if let Some(unknown) = args.names.iter().find(|name| !all.contains(name)) {
        bail!("no experiment '{unknown}'; there are {}", all.join(", "));
    }
    let chosen = if args.names.is_empty() { all } else { args.names.clone() };
    args.common.resume = !args.common.overwrite;
    let within = args.within.or(args.common.overrides.quick.then_some(QUICK));
    let started = Instant::now();
    let mut budget = TimeBudget::new(within, args.common.jobs.into());
    let mut planned = Vec::new();
    // Experiments may share results.
    let mut bases = BTreeSet::new();
    for name in chosen {
        let experiment = Experiment::read(&folder.join(format!("{name}.toml")))?;
        let first = bases.insert(experiment.results_name.clone());
        planned.push(plan(experiment, name, &args, first)?);
    }
    let mut left: Duration = planned.iter().map(|one| one.worst_case).sum();
    if !args.no_run {
        let runs: usize = planned
            .iter()
            .filter(|one| !one.worst_case.is_zero())
            .map(|one| one.work.jobs.len())
            .sum();
        let worst_case = show_rough(budget.wall_time(left));
        note(&format!("{} experiments with {runs} runs, at most {worst_case}", planned.len()));
    }
    let mut code = 0;
    let mut checked = Vec::new();
    for mut one in planned {
        // A completed experiment needs no sampling.
        let omitted = if one.worst_case.is_zero() {
            None
        } else {
            budget.fit(started.elapsed(), &mut one.work, left)
        };
        let worst_case = one.worst_case;
        left = left.saturating_sub(worst_case);
        let (report, worst) = run_one(one, omitted, &mut args, &mut checked)?;
        budget.done(worst_case);
        print(&report)?;
        code = code.max(worst);
        if code == 130 {
            break;
        }
    }
    print(&overview(&mut checked))?;
    Ok(code)
}

/// Plans an experiment. Of those sharing results, only the `first` gets jobs.
fn plan(
    experiment: Experiment,
    name: String,
    args: &ReproduceArgs,
    first: bool,
) -> Result<Planned> {
    let mut work = experiment.work(&args.common.overrides)?;
    let run = first && !args.no_run;
    if !run {
        work.jobs.clear();
    }
    let results = args.results(&experiment);
    let earlier = match args.common.resume && results.exists() {
        true => ResultFile::read(&results)?.records,
        false => Vec::new(),
    };
    let worst_case =
        TimeBudget::worst_case(remaining(work.jobs.clone(), &earlier, &results)?.iter());
    Ok(Planned { name, experiment, work, run, worst_case })
}

impl ReproduceArgs {
    /// The suffix of output file stems.
    fn suffix(&self) -> &'static str {
        if self.common.overrides.quick { ".quick" } else { "" }
    }

    /// The result file of an experiment.
    fn results(&self, experiment: &Experiment) -> PathBuf {
        self.folder.join(format!("{}{}.jsonl", experiment.results_name, self.suffix()))
    }
}

/// The nearest non-empty `experiments` directory.
fn find_folder() -> Result<PathBuf> {
    let here = std::env::current_dir().unwrap_or_default();
    let program = std::env::current_exe().unwrap_or_default();
    let mut candidates =
        here.ancestors().chain(program.ancestors().skip(1)).map(|up| up.join("experiments"));
    let found = candidates.find(|folder| names(folder).is_ok_and(|names| !names.is_empty()));
    found.context("no `experiments` directory found; name it with --experiments")
}

/// The names of the experiments in the folder.
fn names(folder: &Path) -> Result<Vec<String>> {
    let entries = fs::read_dir(folder).map_err(cannot("read", folder))?;
    let files = entries.flatten().map(|entry| entry.path());
    let experiments = files.filter(|path| path.extension().is_some_and(|suffix| suffix == "toml"));
    Ok(experiments.map(stem).sorted().collect())
}

/// Runs one experiment and returns its report and exit code. `omitted` is (kept, total) if tasks
/// were dropped.
fn run_one(
    planned: Planned,
    omitted: Option<(usize, usize)>,
    args: &mut ReproduceArgs,
    checked: &mut Vec<CheckedClaim>,
) -> Result<(String, u8)> {
    let Planned { name, experiment, mut work, run, .. } = planned;
    let (quick, results) = (args.suffix(), args.results(&experiment));
    args.common.output = Some(results.clone());
    args.common.log_dir =
        Some(args.folder.join("logs").join(format!("{}{quick}", experiment.results_name)));
    let mut text = format!("# {name}: {}\n\n", experiment.title);
    for paragraph in [&experiment.source, &experiment.notes].iter().filter(|p| !p.is_empty()) {
        let _ = writeln!(text, "{}\n", paragraph.trim());
    }
    note(&format!("{name}: {}", experiment.title));
    if let Some((kept, all)) = omitted {
        let _ = writeln!(text, "There was time for {kept} of {all} tasks.\n");
        note(&format!("{name}: there is time for {kept} of {all} tasks"));
    }
    let unavailable = std::mem::take(&mut work.unavailable);
    for (column, reason) in &unavailable {
        let _ = writeln!(text, "not measured: {column}: {reason}");
    }
    let columns = work.columns.clone();
    let code = if run {
        note(&format!("{name}: {} runs", work.jobs.len()));
        args.common.run(work, &results)?.1
    } else {
        0
    };
    let sources = if results.exists() { vec![ResultFile::read(&results)?] } else { Vec::new() };
    let mut matrix = Matrix::new(&sources);
    let present: Vec<String> =
        columns.into_iter().filter(|column| matrix.column(column).is_some()).collect();
    matrix.select_columns(&present)?;
    for published in &experiment.published {
        let _ = writeln!(text, "\n## {}: ours | published\n", published.title);
        text.push_str(&fenced(&published.compare(&experiment.folder, &matrix)?));
        if !published.notes.is_empty() {
            let _ = writeln!(text, "\n{}", published.notes);
        }
    }
    let _ = writeln!(text, "\n## Our results\n");
    text.push_str(&fenced(&table::table(&matrix, Style::Thesis, Rows::None, &Metric::Cpu)));
    for spec in &experiment.plots {
        let slug = spec.title.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let file = format!("{name}{quick}-{slug}.svg");
        match draw(spec, &matrix) {
            Ok(svg) => {
                write(&args.folder.join(&file), &svg)?;
                let _ = writeln!(text, "\n![{}]({file})", spec.title);
            }
            Err(reason) => {
                let _ = writeln!(text, "\nnot drawn: {}: {reason}", spec.title);
            }
        }
    }
    if !experiment.claims.is_empty() {
        let _ = writeln!(text, "\n## Claims\n");
    }
    for claim in &experiment.claims {
        let outcome = claim.check(&matrix, &unavailable);
        let _ = writeln!(text, "- {}: {}\n  {}", claim.id, claim.says, outcome.show());
        checked.push(CheckedClaim { claim: claim.clone(), experiment: name.clone(), outcome });
    }
    text.push('\n');
    write(&args.folder.join(format!("{name}{quick}.md")), &text)?;
    let page = html::page(&matrix, &sources, &experiment.title)?;
    write(&args.folder.join(format!("{name}{quick}.html")), page)?;
    Ok((text, code))
}

/// Uses aligned text, since the report is also printed to the terminal.
fn fenced(grid: &Grid) -> String {
    format!("```text\n{}```\n", grid.render(Format::Text))
}

/// Renders a figure as SVG.
fn draw(spec: &PlotSpec, matrix: &Matrix) -> Result<String> {
    let mut matrix = matrix.clone();
    if !spec.columns.is_empty() {
        matrix.select_columns(&spec.columns)?;
    }
    matrix.rows.retain(|row| {
        is_selected(&row.task, &spec.select)
            && spec.at_least.iter().all(|(label, &min)| row.values(label).any(|v| v >= min))
            && spec.at_most.iter().all(|(label, &max)| row.values(label).all(|v| v <= max))
    });
    let (metric, title) = (spec.metric.clone(), Some(spec.title.clone()));
    let options = PlotOptions { metric, only: spec.only, linear: false, title };
    match spec.kind {
        PlotKind::Quantile if matrix.columns.is_empty() => bail!("no results"),
        PlotKind::Quantile => options.quantile(&matrix, false).svg(),
        PlotKind::Scatter if matrix.columns.len() != 2 => bail!("a configuration has no results"),
        PlotKind::Scatter => options.scatter(&matrix, [0, 1]).svg(),
        PlotKind::Parameter => options
            .parameter(&matrix, spec.columns.first().context("no configuration is named")?)?
            .svg(),
    }
}

/// Lists all claims with their outcomes.
fn overview(checked: &mut [CheckedClaim]) -> String {
    let number = |id: &str| {
        id.trim_start_matches(|c: char| !c.is_ascii_digit()).parse::<u32>().unwrap_or(u32::MAX)
    };
    checked.sort_by_key(|entry| (number(&entry.claim.id), entry.experiment.clone()));
    let mut text = String::from("# All claims\n\n");
    let mut counts = [0; 3];
    for claim in checked.iter() {
        counts[match claim.outcome {
            Outcome::Holds(_) => 0,
            Outcome::Fails(_) => 1,
            Outcome::NotMeasured(_) => 2,
        }] += 1;
        let CheckedClaim { claim: Claim { id, says, .. }, experiment, outcome } = claim;
        let _ = writeln!(text, "{id} ({experiment}): {says}\n    {}", outcome.show());
    }
    let [holds, fails, unmeasured] = counts;
    let _ = writeln!(text, "\n{holds} hold, {fails} do not hold, {unmeasured} were not measured");
    text
}
