// SPDX-License-Identifier: Apache-2.0
//! The `run` subcommand.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use clap::Args;
use cluster::Shard;

use crate::budget::Budget;
use crate::cgroup::Cgroups;
use crate::configuration::{Configuration, Job, LimitTexts, Overrides, Workload};
use crate::console::{note, print};
use crate::experiment::Experiment;
use crate::files::parent;
use crate::grid::Format;
use crate::logs::Logs;
use crate::matrix::{Matrix, Metric};
use crate::provenance::SetupFile;
use crate::result::{Existing, Record, ResultFile, Status, Writer};
use crate::runner::RunSettings;
use crate::table::{Rows, Style};
use crate::{arguments, benchexec, experiment, files, runner, summary, sys, table, task};

/// Run tools on tasks, append one JSON line per run to a result file, and print a summary.
#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// Task definitions (.yml), lists of them (.set), or one experiment (.toml) or benchmark
    /// definition of BenchExec (.xml)
    tasks: Vec<PathBuf>,
    /// A list of tasks; may be given several times
    #[arg(long, value_name = "FILE")]
    set: Vec<PathBuf>,

    /// Which property of the tasks to check. By default the one that most tasks have among
    /// unreach-call, valid-memsafety, no-overflow, valid-memcleanup, no-data-race and termination; the
    /// first in case of a tie
    #[arg(long, value_name = "NAME", value_parser = arguments::name())]
    property: Option<String>,
    #[command(flatten)]
    pub(crate) common: RunOptions,
    /// A file that describes the tool of a benchmark definition: [tools.NAME] as in an experiment
    #[arg(long, value_name = "FILE")]
    describe: Option<PathBuf>,
    /// Only the first N runs
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    /// Options for the tool
    #[arg(last = true, value_name = "TOOL OPTION", value_parser = arguments::lossless())]
    options: Vec<String>,
}

/// Options shared by `run` and `reproduce`.
#[derive(Debug, Args)]
pub(crate) struct RunOptions {
    #[command(flatten)]
    pub overrides: Overrides,
    /// Number of parallel runs
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) jobs: u16,
    /// Pin each run to N dedicated processor cores
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) cores: Option<u16>,
    /// Validate each verdict: check its witness in a second run and execute its counterexample
    #[arg(long)]
    pub(crate) validate: bool,
    /// Measure by polling even if cgroups are available
    #[arg(long)]
    polling: bool,
    /// The result file [default: results.jsonl, or EXPERIMENT.jsonl]
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Skip runs that are already in the result file, unless their task or tool has changed
    #[arg(long, conflicts_with = "overwrite")]
    pub(crate) resume: bool,
    /// With --resume: continue a result file that another process still holds, as on a lost node.
    /// That process can then no longer write to it
    #[arg(long, requires = "resume", conflicts_with = "overwrite")]
    pub(crate) take_over: bool,
    /// Replace an existing result file
    #[arg(long)]
    pub(crate) overwrite: bool,
    /// Keep the output of each run as FOLDER/CATEGORY/NAME.PROPERTY.log
    #[arg(long, value_name = "FOLDER")]
    pub(crate) log_dir: Option<PathBuf>,

    /// Run only the K-th of N shards
    #[arg(long, value_name = "K/N")]
    pub(crate) shard: Option<Shard>,
}

/// The exit code if some runs were not executed.
pub(super) const INCOMPLETE: u8 = 130;

/// 2 if any verdict is wrong, otherwise 0.
pub(super) fn exit_code(records: &[Record]) -> u8 {
    if records.iter().any(|record| record.status == Status::Wrong) { 2 } else { 0 }
}

/// Executes `cpa-bench run` and returns the exit code.
pub(crate) fn run(args: RunArgs) -> Result<u8> {
    let (work, experiment) = args.workload()?;
    work.note_unavailable();
    let name = experiment.unwrap_or(Path::new("results"));
    let (records, left) = args.common.run(work, name, &Budget::new(Duration::MAX))?;
    if left > 0 {
        note(&format!("interrupted: {left} tasks are left; continue with --resume"));
    }
    let code = if left > 0 { INCOMPLETE } else { exit_code(&records) };
    if experiment.is_none() {
        print(&summary::report(&records))?;
        return Ok(code);
    }
    let source = ResultFile { records, ..ResultFile::default() };
    let grid = table::table(&Matrix::new(vec![source]), Style::Thesis, Rows::All, &Metric::Cpu);
    print(&grid.render(Format::Text))?;
    Ok(code)
}

impl RunArgs {
    /// The runs, and the file of the experiment if there is one.
    pub(crate) fn workload(&self) -> Result<(Workload, Option<&Path>)> {
        let [path] = &self.tasks[..] else { return Ok((self.work()?, None)) };
        let Some(suffix @ ("toml" | "xml")) = path.extension().and_then(|suffix| suffix.to_str())
        else {
            return Ok((self.work()?, None));
        };
        if !self.options.is_empty() || !self.set.is_empty() {
            bail!("an experiment defines its own tasks and tool options");
        }
        let overrides = &self.common.overrides;
        let mut work = if suffix == "toml" {
            Experiment::read(path)?.work(overrides)?
        } else {
            let described = self
                .describe
                .as_deref()
                .map(experiment::read_tools)
                .transpose()?
                .unwrap_or_default();
            files::parse(path, |text| benchexec::workload(text, path, &described, overrides))?
        };
        work.jobs.truncate(self.limit.unwrap_or(usize::MAX));
        work.definitions.extend([path].into_iter().chain(&self.describe).cloned());
        Ok((work, Some(path)))
    }

    /// The runs for the tasks on the command line, when no experiment file is given.
    fn work(&self) -> Result<Workload> {
        let overrides = &self.common.overrides;
        let files = [&self.set[..], &self.tasks].concat();
        ensure!(
            !files.is_empty(),
            "no tasks; name task definitions (.yml) or lists of them (.set)"
        );
        let property = self.property.clone().map_or_else(|| task::default_property(&files), Ok)?;
        if self.property.is_none() && property != task::PROPERTIES[0] {
            note(&format!("checking {property}; --property selects another property"));
        }
        let task::Tasks { mut tasks, without_property } = task::load(&files, &property)?;
        if without_property > 0 {
            note(&format!("skipping {without_property} tasks without the property {property}"));
        }
        tasks.retain(|task| overrides.selects_task(task));
        tasks.truncate(self.limit.unwrap_or(usize::MAX));
        ensure!(!tasks.is_empty(), "no task is left to run");
        let tool = overrides.single_tool()?;
        let limits = overrides.limits(LimitTexts::new("20s", "4GB"));
        let mut work = Workload { definitions: files, ..Workload::default() };
        work.add(Configuration::new(&tool, self.options.clone(), limits)?, tasks.into_iter());
        Ok(work)
    }
}

impl RunOptions {
    /// Runs the outstanding jobs and returns all records with the number of jobs that are left.
    /// The default result file is named after `name`.
    pub(crate) fn run(
        &self,
        work: Workload,
        name: &Path,
        budget: &Budget,
    ) -> Result<(Vec<Record>, usize)> {
        let output = Path::new(name.file_stem().unwrap_or_default()).with_extension("jsonl");
        let (output, inputs) = (self.output.clone().unwrap_or(output), work.inputs());
        let Workload { mut jobs, cores, generated: _generated, .. } = work;
        let planned = jobs.len();
        jobs.retain(|job| self.shard.unwrap_or(Shard::ALL).contains(job.position));
        // Task by task, so that a change in the load of the machine affects all configurations alike.
        let tasks =
            indexmap::IndexSet::<_>::from_iter(jobs.iter().map(|job| job.task.name.clone()));
        jobs.sort_by_cached_key(|job| tasks.get_index_of(&job.task.name));
        for tool in jobs.iter().map(|job| &job.configuration.tool).filter(|_| self.validate) {
            ensure!(tool.description.validation.is_some(), "{} has no validator", tool.name);
        }
        let existing = match (self.resume, self.overwrite) {
            (true, _) if self.take_over => Existing::TakeOver,
            (true, _) => Existing::Resume,
            (false, true) => Existing::Overwrite,
            (false, false) => Existing::Keep,
        };
        let (mut writer, mut earlier) = Writer::open(&output, existing, &inputs)?;
        let setup = SetupFile::plan(&output, &inputs)?;
        let (all, jobs) = (jobs.clone(), runner::remaining(jobs, &mut earlier, &output)?);
        let logs = self.log_dir.as_ref().map(|folder| Logs::plan(folder, &output, &jobs, &inputs));
        let logs = logs.transpose()?;
        // Nothing is replaced until all places are checked.
        let plan = self.plan(cores, &output, planned);
        writer.repeat(jobs.iter().map(Job::key));
        writer.start(&[])?;
        setup.write(&all, &plan)?;
        logs.iter().try_for_each(|logs| logs.remove_stale(&jobs, !earlier.is_empty()))?;
        if jobs.len() < all.len() {
            note(&format!("{} of {} tasks are done already", all.len() - jobs.len(), all.len()));
        }
        let ran = runner::run(&plan, &jobs, budget, &mut writer, logs.as_ref());
        writer.sync()?;
        let records = ran?;
        let left = jobs.len() - records.len();
        Ok(([earlier, records].concat(), left))
    }

    fn plan(&self, cores: Option<usize>, output: &Path, planned: usize) -> RunSettings {
        let workers = usize::from(self.jobs);
        let wanted = self.cores.map(usize::from).or(cores);
        let cores = wanted.unwrap_or(1);
        let pin = wanted.is_some() && workers * cores <= sys::cores(workers * cores).len();
        if wanted.is_some() && !pin {
            note(&format!(
                "fewer than {} cores are available; runs are not pinned",
                workers * cores
            ));
        }
        let cgroups = if self.polling { Cgroups::none() } else { Cgroups::find() };
        let results = parent(output).to_path_buf();
        RunSettings { workers, cores, pin, results, cgroups, validate: self.validate, planned }
    }
}
