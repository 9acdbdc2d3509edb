// SPDX-License-Identifier: Apache-2.0
//! Configurations (a tool with options and limits), jobs, and command-line overrides.

use std::iter::once;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs};

use anyhow::{Context, Result, bail};
use clap::Args;
use itertools::Itertools;
use plain_text::{from_os, to_path};
use serde::Deserialize;
use tempfile::TempDir;

use crate::answer::Answer;
use crate::console::note;
use crate::experiment::Scale;
use crate::limits::{Limits, Termination};
use crate::result::{Key, Parameter};
use crate::task::{Task, UNREACH_CALL, is_selected};
use crate::tool::{DEFAULT_TOOL, Description, Tool};
use crate::units::{parse_bytes, parse_duration};
use crate::{arguments, files, provenance, result};

/// Command-line settings that take precedence over an experiment file.
#[derive(Debug, Default, Args)]
pub(crate) struct Overrides {
    /// The verifier, or NAME=PROGRAM for a known tool or one of an experiment. Known are cpa-verify,
    /// cpa-loopabs, cbmc, esbmc and cpachecker [default: cpa-verify next to this program or in PATH]
    #[arg(long, value_name = "PROGRAM", value_parser = arguments::lossless())]
    tool: Vec<String>,
    /// CPU time per run, over all processes [default: 20s, or the experiment's limit]
    #[arg(long, value_name = "TIME")]
    timelimit: Option<String>,
    /// Wall time per run [default: three times the CPU time]
    #[arg(long, value_name = "TIME")]
    walllimit: Option<String>,
    /// Resident memory per run, over all processes [default: 4GB, or the experiment's limit]
    #[arg(long, value_name = "SIZE")]
    memlimit: Option<String>,
    /// Only tasks whose CATEGORY/NAME contains this text
    #[arg(long, value_name = "TEXT", value_parser = arguments::name())]
    filter: Option<String>,
    /// Experiments: a checkout of SV-Benchmarks, or another directory of tasks [default:
    /// $CPA_TASKS]
    #[arg(long = "tasks", value_name = "FOLDER")]
    task_folder: Option<PathBuf>,
    /// Experiments: use all tasks and parameter values, and the published limits
    #[arg(long)]
    full: bool,
    /// Experiments: use the larger samples and limits that are planned for three CPU hours in all
    #[arg(long, conflicts_with = "full")]
    long: bool,
    /// Experiments: scale the samples of SV-Benchmarks; a larger sample contains a smaller one, so
    /// its results are reused [default: 100]
    #[arg(long, value_name = "PERCENT", conflicts_with = "full")]
    pub sample_percent: Option<usize>,
    /// Experiments: run at most N evenly spaced tasks
    #[arg(long, value_name = "N")]
    pub sample: Option<usize>,
    /// Experiments: run only these configurations
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = arguments::name())]
    only: Vec<String>,
}

impl Overrides {
    pub(crate) fn scale(&self) -> Scale {
        match (self.full, self.long) {
            (true, _) => Scale::Full,
            (false, true) => Scale::Long,
            (false, false) => Scale::Short,
        }
    }

    /// The options that change tasks, configurations or limits, without paths of this machine.
    pub(crate) fn quoted(&self) -> impl Iterator<Item = String> {
        let values = [
            ("tasks", self.collection().map(|_| "SV-BENCHMARKS".to_owned())),
            ("timelimit", self.timelimit.clone()),
            ("walllimit", self.walllimit.clone()),
            ("memlimit", self.memlimit.clone()),
            ("filter", self.filter.clone()),
            ("sample-percent", self.sample_percent.map(|percent| percent.to_string())),
            ("sample", self.sample.map(|count| count.to_string())),
            ("only", (!self.only.is_empty()).then(|| self.only.join(","))),
        ];
        let flags = [self.long.then_some("--long"), self.full.then_some("--full")];
        let values =
            values.into_iter().filter_map(|(name, value)| Some(format!("--{name} {}", value?)));
        flags.into_iter().flatten().map(String::from).chain(values)
    }

    /// The names and executables of the tools that `--tool` gives, the last first. An executable
    /// alone is the known tool of its file name, or else has the interface of `cpa-verify`.
    fn tools(&self) -> impl Iterator<Item = (&str, PathBuf)> {
        self.tool.iter().rev().map(|text| {
            let named = text.split_once('=').filter(|(tool, _)| !tool.contains('/'));
            let known = text.rsplit('/').next().filter(|it| Description::known().contains_key(*it));
            let (tool, program) = named.unwrap_or((known.unwrap_or(DEFAULT_TOOL), text));
            (tool, to_path(program))
        })
    }

    /// The executable that `--tool` gives for the tool `name`, if any. The last such option wins.
    pub(crate) fn program(&self, name: &str) -> Option<PathBuf> {
        self.tools().find_map(|(tool, program)| (tool == name).then_some(program))
    }

    /// The tool for runs without an experiment: that of the last `--tool`, or `cpa-verify`.
    pub(crate) fn single_tool(&self) -> Result<Arc<Tool>> {
        let (name, program) = self.tools().next().unzip();
        let (name, known) = (name.unwrap_or(DEFAULT_TOOL), Description::known());
        let description = known.get(name).with_context(|| {
            let known = known.keys().join(", ");
            format!("--tool: '{name}' is none of {known}; describe it in an experiment")
        })?;
        Tool::find(description.clone(), program.as_deref(), &[])
    }

    /// The directory that contains the categories of tasks, from `--tasks` or `CPA_TASKS`; `None`
    /// if neither is set. For the root of SV-Benchmarks, returns the subdirectory `c`.
    pub(crate) fn collection(&self) -> Option<PathBuf> {
        let given = self.task_folder.clone().or(env::var_os("CPA_TASKS").map(Into::into))?;
        Some(if given.join("c/properties").is_dir() { given.join("c") } else { given })
    }

    pub(crate) fn selects_task(&self, task: &Task) -> bool {
        is_selected(&task.name, self.filter.as_slice())
    }

    pub(crate) fn selects_configuration(&self, name: &String) -> bool {
        self.only.is_empty() || self.only.contains(name)
    }

    /// The effective limits: those given on the command line, and `defaults` for the rest.
    pub(crate) fn limits(&self, defaults: LimitTexts) -> LimitTexts {
        LimitTexts {
            time: self.timelimit.clone().unwrap_or(defaults.time),
            wall: self.walllimit.clone().or(defaults.wall),
            memory: self.memlimit.clone().unwrap_or(defaults.memory),
            cores: defaults.cores,
        }
    }
}

/// Limits as the user wrote them; tools receive them in this form.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct LimitTexts {
    pub time: String,
    /// The wall-time limit; by default three times the CPU time limit.
    pub wall: Option<String>,
    pub memory: String,
    pub cores: Option<usize>,
}

impl LimitTexts {
    pub(crate) fn new(time: &str, memory: &str) -> Self {
        Self { time: time.into(), memory: memory.into(), wall: None, cores: None }
    }

    fn parse(&self) -> Result<Limits> {
        let cpu = parse_duration(&self.time).context("time limit")?;
        let wall = self.wall.as_deref().map(parse_duration).transpose().context("wall limit")?;
        let memory = parse_bytes(&self.memory).context("memory limit")?;
        Ok(Limits { cpu, wall: wall.unwrap_or(cpu.saturating_mul(3)), memory })
    }
}

/// The file in a run's working directory to which the abstraction step writes its program. The
/// placeholder `{output}` expands to this name.
pub(crate) const ABSTRACTED: &str = "abstracted.c";

/// A tool with its options and limits.
#[derive(Debug)]
pub(crate) struct Configuration {
    /// The name of the configuration in its experiment; `None` outside experiments.
    pub name: Option<String>,
    pub parameter: Option<Parameter>,
    pub tool: Arc<Tool>,
    pub options: Vec<String>,
    pub limits: Limits,
    /// A preceding run that writes an over-approximation of the program to [`ABSTRACTED`].
    pub abstraction: Option<Box<Configuration>>,
    texts: LimitTexts,
}

impl Configuration {
    /// An unnamed configuration. Fails if a limit is malformed.
    pub(crate) fn new(tool: &Arc<Tool>, options: Vec<String>, texts: LimitTexts) -> Result<Self> {
        let limits = texts.parse()?;
        let tool = Arc::clone(tool);
        Ok(Self { name: None, parameter: None, tool, options, limits, abstraction: None, texts })
    }

    /// The label in result tables, such as `lbe k=10`.
    pub(crate) fn column(&self) -> String {
        result::column(self.name.as_deref(), self.parameter.as_ref()).unwrap_or_default()
    }

    /// The options that the tool needs for a verdict, and that this configuration lacks.
    pub(crate) fn verdict_options(&self) -> Vec<String> {
        let needed = &self.tool.description.verdict_options;
        if needed.iter().all(|it| self.options.contains(it)) { Vec::new() } else { needed.clone() }
    }

    /// Expands the placeholders of a command-line template; `extra` is appended to `{options}`.
    pub(crate) fn arguments(
        &self,
        template: &[String],
        extra: &[String],
        task: &Task,
        cores: usize,
    ) -> Vec<String> {
        let Description { data_model, property_options, .. } = &self.tool.description;
        let list = |options: Option<&Vec<String>>| options.cloned().unwrap_or_default();
        let expand = |argument: &String| match argument.as_str() {
            "{options}" => [&self.options, extra].concat(),
            "{data_model}" => list(task.data_model.and_then(|model| data_model.get(&model))),
            "{property_options}" => list(property_options.get(&task.property)),
            "{inputs}" => task.inputs.iter().map(from_os).collect(),
            text => vec![
                text.replace("{timelimit}", &self.texts.time)
                    .replace("{timelimit_s}", &self.limits.cpu.as_secs_f64().ceil().to_string())
                    .replace("{memlimit}", &self.texts.memory)
                    .replace("{memlimit_bytes}", &self.limits.memory.to_string())
                    .replace("{output}", ABSTRACTED)
                    .replace("{cores}", &cores.to_string())
                    // These come last, since a name may look like a placeholder.
                    .replace("{property}", &task.property)
                    .replace("{property_file}", &from_os(&task.property_file)),
            ],
        };
        template.iter().flat_map(expand).collect()
    }

    /// Runs the tools on an empty program. Fails with the message of one that rejects its options.
    pub(crate) fn smoke_test(&self) -> Result<()> {
        // Drop the advice that follows a semicolon.
        let brief = |text: &str| text.split(';').next().unwrap_or(text).to_owned();
        // A step may fail for finding nothing to abstract, so only an error message counts.
        if let Some(step) = &self.abstraction
            && let (Answer { error: Some(error), .. }, Termination::Exited(1..)) = step.probe(&[])?
        {
            bail!("{}: {}", files::name(&step.tool.program), brief(&error));
        }
        let (answer, end) = self.probe(&self.verdict_options())?;
        if let (None, Termination::Exited(code @ 1..)) = (answer.verdict, end) {
            bail!(answer.explanation().map_or(format!("exit code {code}"), brief));
        }
        Ok(())
    }

    fn probe(&self, extra: &[String]) -> Result<(Answer, Termination)> {
        let scratch = tempfile::tempdir()?;
        let task = Task {
            inputs: vec![scratch.path().join("nothing.c")],
            property: "unreach-call".into(),
            property_file: scratch.path().join("unreach-call.prp"),
            ..Task::default()
        };
        fs::write(&task.inputs[0], "int main(void) { return 0; }\n")?;
        fs::write(&task.property_file, UNREACH_CALL)?;
        let probe = Self::new(&self.tool, self.options.clone(), LimitTexts::new("10s", "4GB"))?;
        self.tool.probe(&probe.arguments(&self.tool.description.command[1..], extra, &task, 1))
    }
}

/// One run of a configuration on a task.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    pub configuration: Arc<Configuration>,
    pub task: Task,
    /// The position among all runs, including those that this machine cannot execute. It decides
    /// the shard, on which all machines must agree.
    pub position: usize,
}

impl Job {
    /// The CPU time limit of the run, plus that of its abstraction step.
    pub(crate) fn cpu_limit(&self) -> Duration {
        let step = self.configuration.abstraction.as_ref();
        self.configuration.limits.cpu + step.map_or(Duration::ZERO, |step| step.limits.cpu)
    }

    /// The most wall time of the run, with its abstraction step and its validation.
    pub(crate) fn wall_limit(&self, is_validated: bool) -> Duration {
        let steps = u32::from(self.configuration.abstraction.is_some()) + u32::from(is_validated);
        self.configuration.limits.wall.saturating_mul(1 + steps)
    }

    /// The checksum of what a record does not state: the task, and the abstraction step.
    pub(crate) fn checksum(&self) -> String {
        let step = self.configuration.abstraction.iter();
        let settings = step.flat_map(|step| once(&step.tool.name).chain(&step.options));
        provenance::checksum([&self.task], settings)
    }

    /// The key that identifies the record of this job in a result file.
    pub(crate) fn key(&self) -> Key {
        (self.configuration.column(), self.task.name.clone(), self.task.property.clone())
    }
}

/// The jobs of an experiment.
#[derive(Debug, Default)]
pub(crate) struct Workload {
    pub jobs: Vec<Job>,
    /// Labels of all configurations, including unavailable ones.
    pub columns: Vec<String>,
    /// Configurations that cannot run on this machine, with the reason.
    pub unavailable: Vec<(String, String)>,
    /// The number of runs of those configurations.
    pub skipped: usize,
    /// Processor cores per run.
    pub cores: Option<usize>,
    /// The directory of generated programs, which must outlive the jobs.
    pub generated: Option<Arc<TempDir>>,
    /// The files from which the jobs were read, other than those of their tasks.
    pub definitions: Vec<PathBuf>,
}

impl Workload {
    /// The files that no output may replace.
    pub(crate) fn inputs(&self) -> Vec<PathBuf> {
        let files = self.jobs.iter().flat_map(|Job { configuration, task, .. }| {
            let others = [&task.definition, &task.property_file, &configuration.tool.program];
            task.inputs.iter().chain(others)
        });
        files.chain(&self.definitions).unique().cloned().collect()
    }

    /// Adds one job per task.
    pub(crate) fn add(&mut self, configuration: Configuration, tasks: impl Iterator<Item = Task>) {
        self.cores = configuration.texts.cores;
        let configuration = Arc::new(configuration);
        let job =
            |(task, position)| Job { configuration: Arc::clone(&configuration), task, position };
        self.jobs.extend(tasks.zip(self.jobs.len() + self.skipped..).map(job));
    }

    /// Records that a configuration with this number of runs is unavailable.
    pub(crate) fn skip(&mut self, column: String, reason: String, runs: usize) {
        self.unavailable.push((column, reason));
        self.skipped += runs;
    }

    /// Tells the user about the unavailable configurations.
    pub(crate) fn note_unavailable(&self) {
        for (column, reason) in &self.unavailable {
            note(&format!("not run: {column}: {reason}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::task::DataModel;

    #[test]
    fn placeholders_are_expanded_once() {
        let description = r#"
            command = ["true", "--limit={timelimit_s}", "{data_model}", "{property_options}",
                "{options}", "{inputs}", "--end"]
            data_model = { ILP32 = ["--32"] }
            property_options = { unreach-call = ["--error", "reach_error"] }
        "#;
        let tool = Tool::find(toml::from_str(description).unwrap(), None, &[]).unwrap();
        let task = Task {
            inputs: vec!["b.c".into(), "c.c".into()],
            property: "unreach-call".into(),
            data_model: Some(DataModel::Lp64),
            ..Task::default()
        };
        let configuration =
            Configuration::new(&tool, vec!["{inputs}".into()], LimitTexts::new("1min", "1GB"))
                .unwrap();
        let arguments = configuration.arguments(&tool.description.command[1..], &[], &task, 1);
        assert_eq!(arguments.join(" "), "--limit=60 --error reach_error {inputs} b.c c.c --end");
    }
}
