// SPDX-License-Identifier: Apache-2.0
//! The `reproduce` subcommand: reruns published experiments and checks their claims.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use file_io::{Outputs, shown};
use include_dir::{Dir, include_dir};
use itertools::Itertools;

use super::run::{INCOMPLETE, RunOptions, exit_code};
use crate::budget::Budget;
use crate::configuration::{Job, Workload};
use crate::console::{note, print};
use crate::experiment::{Experiment, Scale};
use crate::files::{cannot, stem};
use crate::matrix::Matrix;
use crate::provenance::SetupFile;
use crate::reproduction::Section;
use crate::result::{ResultFile, Writer};
use crate::runner::total_cpu;
use crate::units::{parse_duration, show_rough};
use crate::{arguments, html, outputs, reproduction, sys};

/// The experiments of the publications, with their programs and published tables.
static EXPERIMENTS: Dir = include_dir!("$CARGO_MANIFEST_DIR/experiments");

/// The most CPU time of a long run. The `[long]` tables of the experiments are planned for three
/// hours, which leaves room for more timeouts than expected.
const LONG_BUDGET: Duration = Duration::from_secs(4 * 60 * 60);

/// Rerun published experiments and compare with the published results.
///
/// Writes an overview (README.md) and a page for each publication to the output directory, and results and
/// logs below it. Existing results are reused. Without --tasks, bundled programs are verified.
#[derive(Debug, Args)]
pub(crate) struct ReproduceArgs {
    /// Names of experiments, such as abe-locks [default: all]
    #[arg(value_parser = arguments::name())]
    names: Vec<String>,
    /// A directory of experiments to use instead of the built-in ones
    #[arg(long, value_name = "FOLDER")]
    experiments: Option<PathBuf>,
    /// The output directory
    #[arg(long, value_name = "FOLDER", default_value = "reproduction")]
    folder: PathBuf,
    /// CPU time for all runs together, including those that are done already [default: 4h with
    /// --long, otherwise unlimited]
    #[arg(long, value_name = "TIME")]
    budget: Option<String>,
    /// List the experiments and exit
    #[arg(long)]
    list: bool,
    #[command(flatten)]
    common: RunOptions,
}

/// Executes `cpa-bench reproduce` and returns the exit code, which has the same meaning as for
/// `run`.
pub(crate) fn reproduce(mut args: ReproduceArgs) -> Result<u8> {
    let unpacked = tempfile::tempdir()?;
    if args.experiments.is_none() {
        EXPERIMENTS.extract(&unpacked).context("cannot unpack the experiments")?;
    }
    let folder = args.experiments.clone().unwrap_or(unpacked.path().into());
    let all = experiments(&folder)?;
    ensure!(!all.is_empty(), "no experiments (.toml) in {}", shown(&folder));
    if let Some(unknown) = args.names.iter().find(|name| !all.contains_key(*name)) {
        bail!("no experiment '{unknown}'; there are {}", all.keys().join(", "));
    }
    let mut planned = Vec::new();
    let names =
        if args.names.is_empty() { all.keys().cloned().collect() } else { args.names.clone() };
    for name in names.into_iter().unique() {
        let experiment = Experiment::read(&all[&name])?;
        if args.list {
            print(&format!("{name}: {}\n", experiment.title))?;
        } else {
            let overrides = &args.common.overrides;
            let lacks_tasks =
                overrides.scale() == Scale::Long && experiment.lacks_collection(overrides);
            ensure!(!lacks_tasks, "with --long, {name} needs --tasks or CPA_TASKS");
            planned.push((name, experiment.work(overrides)?, experiment));
        }
    }
    if args.list {
        return Ok(0);
    }
    let outputs = args.plan(&planned)?;
    let jobs = || planned.iter().flat_map(|(_, work, _)| &work.jobs);
    let worst_case: Duration = jobs().map(Job::cpu_limit).sum();
    let (runs, time) = (jobs().count(), show_rough(worst_case));
    note(&format!("{runs} runs, whose CPU time limits add up to {time}"));
    args.common.resume = !args.common.overwrite;
    let mut budget = args.remaining_budget(planned.iter().map(|(name, ..)| name))?;
    let (mut code, mut sections) = (0, Vec::new());
    for (name, work, experiment) in planned {
        note(&format!("{name}: {} runs", work.jobs.len()));
        work.note_unavailable();
        let (section, worst) = args.run(name, experiment, work, &budget, &outputs)?;
        if section.left > 0 {
            // The other experiments only report the results that they have.
            budget = Budget::new(Duration::ZERO);
        }
        sections.push(section);
        code = code.max(worst);
    }
    let left: usize = sections.iter().map(|section| section.left).sum();
    if left > 0 {
        note(&format!(
            "{left} runs are left; repeat the command, or raise --budget if it is spent"
        ));
    }
    let overview = reproduction::write(&outputs, &args.folder, &args.command(), &sections)?;
    // Results are reused, also those of other experiments and scales.
    outputs
        .remove_stale(&[Scale::Short, Scale::Long, Scale::Full].map(|it| args.results_at(it)))?;
    let page = shown(args.folder.join("README.md"));
    print(&format!("{overview}Overview, tables and plots: {page}\n"))?;
    Ok(code)
}

impl ReproduceArgs {
    /// The `cpa-bench reproduce` command line to quote in the report, without machine-specific
    /// paths.
    fn command(&self) -> String {
        let words = self.names.iter().cloned().chain(self.common.overrides.quoted());
        ["cpa-bench reproduce".to_owned()].into_iter().chain(words).join(" ")
    }

    /// Checks the places of all that the `planned` experiments write, apart from single logs.
    fn plan(&self, planned: &[(String, Workload, Experiment)]) -> Result<Outputs> {
        let inputs = planned.iter().flat_map(|(_, work, _)| work.inputs()).unique().collect_vec();
        let (mut outputs, folder) =
            (Outputs::new(&inputs).about("reproduction".into()), self.results());
        outputs.plan_shared_folder(&self.folder)?;
        let experiments = planned.iter().map(|(name, _, it)| (name.as_str(), it)).collect_vec();
        reproduction::plan(&mut outputs, &self.folder, &experiments)?;
        outputs.plan_shared_folder(&folder)?;
        for (name, _) in experiments {
            outputs.plan_shared_folder(&folder.join(name))?;
            outputs.plan(&folder.join(format!("{name}.html")), outputs::HTML)?;
            let results = folder.join(format!("{name}.jsonl"));
            Writer::plan(&results, &inputs)?;
            SetupFile::plan(&results, &inputs)?;
        }
        Ok(outputs)
    }

    /// The folder of results and logs.
    fn results(&self) -> PathBuf {
        self.results_at(self.common.overrides.scale())
    }

    /// Each scale has its own folder.
    fn results_at(&self, scale: Scale) -> PathBuf {
        self.folder.join(match scale {
            Scale::Short => "results",
            Scale::Long => "results-long",
            Scale::Full => "results-full",
        })
    }

    /// The budget, less the time of the results that the named experiments already have.
    fn remaining_budget<'a>(&self, names: impl Iterator<Item = &'a String>) -> Result<Budget> {
        let total = match &self.budget {
            Some(text) => parse_duration(text).context("budget")?,
            None if self.common.overrides.scale() == Scale::Long => LONG_BUDGET,
            None => return Ok(Budget::new(Duration::MAX)),
        };
        let files = names.map(|name| self.results().join(format!("{name}.jsonl")));
        let kept = files.filter(|file| self.common.resume && file.exists()).collect_vec();
        let earlier = ResultFile::read_all(&kept)?;
        let spent = earlier.iter().flat_map(|file| &file.records).map(total_cpu).sum();
        note(&format!("{} of a budget of {} are spent", show_rough(spent), show_rough(total)));
        Ok(Budget::new(total.saturating_sub(spent)))
    }

    /// Executes the outstanding jobs of an experiment; returns its results and the exit code.
    fn run(
        &mut self,
        name: String,
        experiment: Experiment,
        work: Workload,
        budget: &Budget,
        outputs: &Outputs,
    ) -> Result<(Section, u8)> {
        let folder = self.results();
        let results = folder.join(format!("{name}.jsonl"));
        self.common.output = Some(results.clone());
        self.common.log_dir = Some(folder.join(&name));
        let keys: BTreeSet<_> = work.jobs.iter().map(Job::key).collect();
        let order = work.jobs.iter().map(|job| job.task.name.clone()).unique().collect_vec();
        let (columns, unavailable) = (work.columns.clone(), work.unavailable.clone());
        // Runs that need dedicated cores get them at the expense of parallelism.
        let jobs = self.common.jobs;
        if let Some(cores) = work.cores {
            let fitting = sys::cores(usize::from(jobs) * cores).len() / cores.max(1);
            self.common.jobs = u16::try_from(fitting).unwrap_or(jobs).clamp(1, jobs);
        }
        let (mut records, left) = self.common.run(work, &results, budget)?;
        let code = if left > 0 { INCOMPLETE } else { exit_code(&records) };
        self.common.jobs = jobs;
        // The file may also hold results for another selection of tasks.
        records.retain(|record| keys.contains(&record.key()));
        records.sort_by_cached_key(|record| order.iter().position(|task| *task == record.task));
        let sources = vec![ResultFile { name: name.clone(), folder: folder.clone(), records }];
        let mut matrix = Matrix::new(sources);
        let present = columns.into_iter().filter(|label| matrix.labels().contains(label));
        matrix.select_columns(&present.collect_vec())?;
        let page = html::page(&matrix, &experiment.title)?;
        outputs.write(&folder.join(format!("{name}.html")), outputs::HTML, page.as_bytes())?;
        let lacks_collection = experiment.lacks_collection(&self.common.overrides);
        let scale = self.common.overrides.scale();
        Ok((Section { name, experiment, matrix, unavailable, lacks_collection, scale, left }, code))
    }
}

/// The files of the experiments in the folder, by their names.
fn experiments(folder: &Path) -> Result<BTreeMap<String, PathBuf>> {
    let entries = fs::read_dir(folder).map_err(cannot("read", folder))?;
    let files = entries.flatten().map(|entry| entry.path());
    let experiments = files.filter(|path| path.extension().is_some_and(|suffix| suffix == "toml"));
    Ok(experiments.map(|path| (stem(&path), path)).collect())
}
