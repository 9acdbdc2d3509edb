// SPDX-License-Identifier: Apache-2.0
//! Experiment files: tasks, limits, tools, configurations and parameter sweeps in TOML.

mod tasks;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Error, Result, ensure};
use file_io::Format;
use itertools::Itertools;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::claims::{Claim, Headline};
use crate::configuration::{Configuration, LimitTexts, Overrides, Workload};
use crate::files::parent;
use crate::matrix::{Metric, VerdictFilter};
use crate::published::TableSpec;
use crate::result::Parameter;
use crate::task::{Task, is_selected};
use crate::tool::{DEFAULT_TOOL, Description, Tool, ToolFile};
use crate::{files, pattern, result, task};
use tasks::{Family, Group, sample_evenly};

/// Placeholder for the task directory.
const TASKS: &str = "{tasks}";

const FORMAT: Format = Format { name: "experiment", version: 1 };
const TOOL_FORMAT: Format = Format { name: "description of tools", version: 1 };

/// An experiment file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Experiment {
    /// The version of the format.
    #[serde(rename = "version")]
    _version: Option<u32>,
    /// A one-line description.
    pub title: String,
    /// The short name of the publication. Experiments with the same one share a page; the default
    /// is the title.
    pub document: String,
    /// Where the experiment was published.
    pub source: String,
    /// How tasks and limits are chosen, and deviations from the publication.
    notes: String,
    /// `.set` files, task definitions and patterns; relative to the file, or to the folder of tasks
    /// if they begin with `{tasks}/`.
    tasks: Vec<String>,
    /// Programs generated from templates, in addition to `tasks`.
    generate: Vec<Family>,
    /// Samples of SV-Benchmarks. They replace the other tasks if a folder of tasks is given.
    collection: Vec<Group>,
    /// Substrings of CATEGORY/NAME that select tasks; empty selects all.
    select: Vec<String>,
    /// The property to check; by default the one that most tasks have.
    property: Option<String>,
    /// Labels of the numbers to keep, which the tool prints as `LABEL: NUMBER`.
    pub statistics: Vec<String>,
    limits: Option<LimitTexts>,
    long: Scaled,
    full: Scaled,
    /// Options that precede those of every run of `cpa-verify`.
    options: Vec<String>,
    /// Descriptions of how to run tools and parse their output, by tool name. Reading the
    /// experiment adds the built-in descriptions.
    tools: BTreeMap<String, Description>,
    /// The `[[run]]` tables, each of which defines a configuration or a parameter sweep.
    run: Vec<Run>,
    /// The tables to include in the report of the experiment.
    #[serde(rename = "table")]
    pub tables: Vec<TableSpec>,
    /// The plots to include in the report of the experiment.
    #[serde(rename = "plot")]
    pub plots: Vec<PlotSpec>,
    /// The results with which the report of all experiments opens.
    #[serde(rename = "headline")]
    pub headlines: Vec<Headline>,
    /// The claims to check.
    #[serde(rename = "claim")]
    pub claims: Vec<Claim>,
    /// The folder of the file.
    #[serde(skip)]
    pub folder: PathBuf,
}

/// A plot of an experiment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlotSpec {
    /// The title, from which the file name is derived.
    pub title: String,
    /// The type of plot.
    pub kind: PlotKind,
    /// The configurations to include (all if empty), or the sweep to plot.
    #[serde(default)]
    pub columns: Vec<String>,
    /// The quantity to plot.
    #[serde(default)]
    pub metric: Metric,
    /// Which correct results count.
    #[serde(default)]
    pub only: VerdictFilter,
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    pub select: Vec<String>,
    /// Lower bounds on statistics; a task must meet each in some configuration.
    #[serde(default)]
    pub at_least: BTreeMap<String, f64>,
    /// Upper bounds on statistics; a task must meet them in all configurations.
    #[serde(default)]
    pub at_most: BTreeMap<String, f64>,
}

/// Kinds of plots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PlotKind {
    /// Quantile functions.
    Quantile,
    /// Two configurations against each other.
    Scatter,
    /// A parameter sweep.
    Parameter,
}

/// The size at which an experiment runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    /// The ordinary samples and limits.
    Short,
    /// With `--long`: larger samples and limits.
    Long,
    /// With `--full`: all tasks, and the published limits.
    Full,
}

impl Scale {
    /// The settings that replace the ordinary ones at this scale.
    fn choose<T: Clone + Default>(self, long: &T, full: &T) -> T {
        match self {
            Scale::Short => T::default(),
            Scale::Long => long.clone(),
            Scale::Full => full.clone(),
        }
    }
}

/// The settings that replace those of an experiment at a larger [`Scale`].
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Scaled {
    notes: Option<String>,
    time: Option<String>,
    wall: Option<String>,
    memory: Option<String>,
    collection: Option<Vec<Group>>,
}

/// The settings that replace those of a `[[run]]` table at a larger [`Scale`].
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct ScaledRun {
    options: Option<Vec<String>>,
    /// The values of the parameter.
    sweep: Option<Vec<f64>>,
    select: Option<Vec<String>>,
}

/// A tool that writes an over-approximation of the program to `{output}` before a run, under the
/// same limits.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Abstraction {
    tool: String,
    #[serde(default)]
    options: Vec<String>,
}

/// A `[[run]]` table of an experiment: one configuration of a tool, or a sweep with one
/// configuration for each value of a parameter.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Run {
    name: String,
    #[serde(default = "cpa_verify")]
    tool: String,
    /// The options for the tool. `{NAME}` expands to the value of the swept parameter `NAME`.
    #[serde(default)]
    options: Vec<String>,
    /// The parameter and its values.
    #[serde(default)]
    sweep: BTreeMap<String, Vec<f64>>,
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    select: Vec<String>,
    /// Only tasks with this expected verdict.
    expected: Option<bool>,
    time: Option<String>,
    abstraction: Option<Abstraction>,
    #[serde(default)]
    long: ScaledRun,
    #[serde(default)]
    full: ScaledRun,
}

impl Run {
    fn scaled(&self, scale: Scale) -> ScaledRun {
        scale.choose(&self.long, &self.full)
    }

    fn values(&self, scale: Scale) -> Vec<Option<Parameter>> {
        let Some((name, values)) = self.sweep.first_key_value() else { return vec![None] };
        let values = self.scaled(scale).sweep.unwrap_or_else(|| values.clone());
        values.iter().map(|&value| Some(Parameter { name: name.clone(), value })).collect()
    }

    fn labels(&self, scale: Scale) -> Vec<String> {
        let values = self.values(scale);
        values.iter().filter_map(|value| result::column(Some(&self.name), value.as_ref())).collect()
    }

    fn selects(&self, task: &Task, scale: Scale) -> bool {
        let select = self.scaled(scale).select.unwrap_or_else(|| self.select.clone());
        is_selected(&task.name, &select) && task.is_expected(self.expected)
    }
}

fn cpa_verify() -> String {
    DEFAULT_TOOL.into()
}

/// Parses the TOML `text` of a file, after accepting its version.
fn parse<T: DeserializeOwned>(format: Format, text: &str) -> Result<T> {
    let table: toml::Table = toml::from_str(text)?;
    let version = table.get("version").map(|value| value.as_integer().unwrap_or(0));
    format.accept(version).map_err(Error::msg)?;
    Ok(toml::from_str(text)?)
}

/// Reads a file that describes tools.
pub(crate) fn read_tools(path: &Path) -> Result<BTreeMap<String, Description>> {
    files::parse(path, |text| Ok(parse::<ToolFile>(TOOL_FORMAT, text)?.tools))
}

impl Experiment {
    /// Reads an experiment.
    ///
    /// # Errors
    ///
    /// Fails if the file is unreadable, malformed or inconsistent.
    pub fn read(path: &Path) -> Result<Experiment> {
        files::parse(path, |text| {
            let mut this: Experiment = parse(FORMAT, text)?;
            this.folder = parent(path).into();
            let mut tools = Description::known().clone();
            tools.append(&mut this.tools);
            this.tools = tools;
            ensure!(!this.title.is_empty(), "has no title");
            ensure!(this.limits.is_some() && !this.run.is_empty(), "has no [limits] or no [[run]]");
            for Run { name, tool, sweep, abstraction, .. } in &this.run {
                ensure!(sweep.len() <= 1, "the configuration '{name}' has more than one parameter");
                for tool in abstraction.iter().map(|step| &step.tool).chain([tool]) {
                    let described = this.tools.contains_key(tool);
                    ensure!(described, "the tool '{tool}' is not described; add [tools.{tool}]");
                }
            }
            if this.document.is_empty() {
                this.document.clone_from(&this.title);
            }
            this.headlines.iter().try_for_each(Headline::validate)?;
            this.claims.iter().try_for_each(Claim::validate)?;
            Ok(this)
        })
    }

    /// The names of all configurations, with the values of their parameters at `scale`.
    pub fn columns(&self, scale: Scale) -> Vec<String> {
        self.run.iter().flat_map(|run| run.labels(scale)).collect()
    }

    fn scaled(&self, scale: Scale) -> Scaled {
        scale.choose(&self.long, &self.full)
    }

    fn groups(&self, scale: Scale) -> Vec<Group> {
        self.scaled(scale).collection.unwrap_or_else(|| self.collection.clone())
    }

    /// How tasks and limits are chosen at `scale`.
    pub(crate) fn notes(&self, scale: Scale) -> String {
        self.scaled(scale).notes.unwrap_or_else(|| self.notes.clone())
    }

    /// Whether the experiment asks for tasks of SV-Benchmarks but no task directory was given, so
    /// that its other programs are used instead.
    pub(crate) fn lacks_collection(&self, overrides: &Overrides) -> bool {
        !self.groups(overrides.scale()).is_empty() && overrides.collection().is_none()
    }

    /// Builds the jobs. Configurations that fail a smoke test are recorded as unavailable.
    pub(crate) fn work(&self, overrides: &Overrides) -> Result<Workload> {
        let generated = tempfile::tempdir()?;
        let tasks = self.load_tasks(overrides, generated.path())?;
        let mut work = Workload { generated: Some(Arc::new(generated)), ..Workload::default() };
        let mut tools = BTreeMap::new();
        let mut find = |name: &String| {
            let tool = tools.entry(name.clone()).or_insert_with(|| {
                let description = self.tools[name].clone();
                let tool =
                    Tool::find(description, overrides.program(name).as_deref(), &self.statistics);
                tool.map_err(|error| format!("{error:#}"))
            });
            tool.clone().map_err(Error::msg)
        };
        for run in self.run.iter().filter(|run| overrides.selects_configuration(&run.name)) {
            let labels = run.labels(overrides.scale());
            work.columns.extend(labels.clone());
            let chosen = || tasks.iter().filter(|task| run.selects(task, overrides.scale()));
            let mut skip = |error: &Error| {
                for label in &labels {
                    work.skip(label.clone(), format!("{error:#}"), chosen().count());
                }
            };
            let abstractor = run.abstraction.as_ref().map(|step| find(&step.tool)).transpose();
            let Ok(abstractor) = abstractor.inspect_err(&mut skip) else { continue };
            let Ok(tool) = find(&run.tool).inspect_err(&mut skip) else { continue };
            let configure =
                |value| self.configuration(run, value, &tool, abstractor.as_ref(), overrides);
            let sweep: Vec<_> =
                run.values(overrides.scale()).into_iter().map(configure).try_collect()?;
            // The first value is representative of the sweep.
            if let Some(Err(error)) = sweep.first().map(Configuration::smoke_test) {
                skip(&error);
                continue;
            }
            for configuration in sweep {
                work.add(configuration, chosen().cloned());
            }
        }
        Ok(work)
    }

    /// Loads the tasks; generated programs are written below `generated`.
    fn load_tasks(&self, overrides: &Overrides, generated: &Path) -> Result<Vec<Task>> {
        let scale = overrides.scale();
        let groups = self.groups(scale);
        let mut tasks = match overrides.collection().filter(|_| !groups.is_empty()) {
            Some(collection) => {
                let property = self.property.as_deref().unwrap_or(task::PROPERTIES[0]);
                let load = |group: &Group| {
                    let group = group.resized(overrides.sample_percent.unwrap_or(100));
                    group.load(&self.folder, &collection, property, scale == Scale::Full)
                };
                let all: Vec<_> = groups.iter().map(load).flatten_ok().try_collect()?;
                all.into_iter().unique_by(|task| task.name.clone()).collect()
            }
            None => self.listed_tasks(overrides, generated)?,
        };
        tasks.retain(|task| is_selected(&task.name, &self.select) && overrides.selects_task(task));
        Ok(sample_evenly(tasks, overrides.sample))
    }

    /// Loads the tasks that the experiment lists in `tasks`, and those that `generate` creates from
    /// templates in the directory `generated`.
    fn listed_tasks(&self, overrides: &Overrides, generated: &Path) -> Result<Vec<Task>> {
        let mut files = Vec::new();
        for pattern in &self.tasks {
            files.extend(match pattern.strip_prefix(TASKS) {
                None => pattern::expand(&self.folder, pattern)?,
                Some(rest) => {
                    let folder = overrides.collection();
                    let folder = folder.context("the experiment needs --tasks or CPA_TASKS")?;
                    pattern::expand(&folder, rest.trim_start_matches('/'))?
                }
            });
        }
        for family in &self.generate {
            files.extend(family.generate(&self.folder, generated)?);
        }
        let property = self.property.clone().map_or_else(|| task::default_property(&files), Ok)?;
        Ok(task::load(&files, &property)?.tasks)
    }

    fn configuration(
        &self,
        run: &Run,
        parameter: Option<Parameter>,
        tool: &Arc<Tool>,
        abstractor: Option<&Arc<Tool>>,
        overrides: &Overrides,
    ) -> Result<Configuration> {
        let fill = |option: &String| match &parameter {
            None => option.clone(),
            Some(Parameter { name, value }) => {
                option.replace(&format!("{{{name}}}"), &value.to_string())
            }
        };
        let common = self.options.iter().filter(|_| run.tool == cpa_verify());
        let own = run.scaled(overrides.scale()).options.unwrap_or_else(|| run.options.clone());
        let options = common.chain(&own).map(fill).collect();
        let mut limits = self.limits.clone().unwrap_or_default();
        limits.time = run.time.clone().unwrap_or(limits.time);
        let scaled = self.scaled(overrides.scale());
        limits.wall = scaled.wall.or(limits.wall.filter(|_| scaled.time.is_none()));
        limits.time = scaled.time.unwrap_or(limits.time);
        limits.memory = scaled.memory.unwrap_or(limits.memory);
        let limits = overrides.limits(limits);
        let mut configuration = Configuration::new(tool, options, limits.clone())?;
        if let Some((step, tool)) = run.abstraction.as_ref().zip(abstractor) {
            let step = Configuration::new(tool, step.options.clone(), limits)?;
            configuration.abstraction = Some(Box::new(step));
        }
        (configuration.name, configuration.parameter) = (Some(run.name.clone()), parameter);
        Ok(configuration)
    }
}
