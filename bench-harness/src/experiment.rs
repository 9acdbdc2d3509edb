// SPDX-License-Identifier: Apache-2.0
//! Experiment files: tasks, limits, tools, configurations and parameter sweeps in TOML.

use std::collections::BTreeMap;
use std::env;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Error, Result, ensure};
use itertools::Itertools;
use serde::Deserialize;

use crate::claims::Claim;
use crate::configuration::{Configuration, LimitTexts, Overrides, Workload};
use crate::files::{parent, stem};
use crate::matrix::{Metric, VerdictFilter};
use crate::published::Published;
use crate::result::Parameter;
use crate::task::{Task, is_selected};
use crate::tool::{Description, Tool};
use crate::{files, result, task};

/// Placeholder for the task directory.
const TASKS: &str = "{tasks}";

/// An experiment file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Experiment {
    /// A one-line description.
    pub title: String,
    /// Where it was published.
    pub source: String,
    /// Deviations from the publication.
    pub notes: String,
    /// `.set` files, task definitions and patterns; relative to the file, or to the folder of tasks
    /// if they begin with `{tasks}/`.
    tasks: Vec<String>,
    /// Reuse the results of this experiment instead of defining runs.
    results: Option<String>,
    /// Substrings of CATEGORY/NAME that select tasks; empty selects all.
    select: Vec<String>,
    /// The property to check; by default the one that most tasks have.
    property: Option<String>,
    /// Labels of the numbers to keep, which the tool prints as `LABEL: NUMBER`.
    pub statistics: Vec<String>,
    limits: Option<LimitTexts>,
    quick: Quick,
    /// Tools other than `cpa-verify`.
    tools: BTreeMap<String, Description>,
    /// The configurations.
    run: Vec<Run>,
    /// Numbers to compare with.
    pub published: Vec<Published>,
    /// The figures.
    #[serde(rename = "plot")]
    pub plots: Vec<PlotSpec>,
    /// The claims to check.
    #[serde(rename = "claim")]
    pub claims: Vec<Claim>,
    /// The folder of the file.
    #[serde(skip)]
    pub folder: PathBuf,
    /// The file stem of the experiment that defines the runs.
    #[serde(skip)]
    pub results_name: String,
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

/// Overrides for `--quick`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Quick {
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    select: Vec<String>,
    /// The maximum number of tasks, evenly spaced.
    sample: Option<usize>,
    /// The maximum number of parameter values, evenly spaced.
    values: Option<usize>,
    time: Option<String>,
    memory: Option<String>,
}

/// A configuration, or one for each value of a parameter.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Run {
    name: String,
    #[serde(default = "cpa_verify")]
    tool: String,
    /// `{NAME}` expands to the value of the parameter.
    #[serde(default)]
    options: Vec<String>,
    /// The parameter and its values.
    #[serde(default)]
    sweep: BTreeMap<String, Vec<f64>>,
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    select: Vec<String>,
    time: Option<String>,
}

fn cpa_verify() -> String {
    "cpa-verify".into()
}

/// A file of `[tools.NAME]` alone.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ToolFile {
    tools: BTreeMap<String, Description>,
}

/// Reads a file that describes tools.
pub(crate) fn read_tools(path: &Path) -> Result<BTreeMap<String, Description>> {
    files::parse(path, |text| Ok(toml::from_str::<ToolFile>(text)?.tools))
}

impl Experiment {
    /// Reads an experiment and any experiment whose results it reuses.
    ///
    /// # Errors
    ///
    /// Fails if a file is unreadable, malformed or inconsistent.
    pub fn read(path: &Path) -> Result<Experiment> {
        files::parse(path, |text| {
            let mut this: Experiment = toml::from_str(text)?;
            (this.folder, this.results_name) = (parent(path).into(), stem(path));
            if let Some(name) = &this.results {
                ensure!(
                    this.run.is_empty() && this.tasks.is_empty(),
                    "`results` excludes runs and tasks"
                );
                let base = Experiment::read(&this.folder.join(format!("{name}.toml")))?;
                let Experiment { title, source, notes, published, plots, claims, folder, .. } =
                    this;
                this =
                    Experiment { title, source, notes, published, plots, claims, folder, ..base };
            }
            ensure!(!this.title.is_empty(), "has no title");
            ensure!(this.limits.is_some() && !this.run.is_empty(), "has no [limits] or no [[run]]");
            for Run { name, tool, sweep, .. } in &this.run {
                ensure!(sweep.len() <= 1, "the configuration '{name}' has more than one parameter");
                let described = tool == "cpa-verify" || this.tools.contains_key(tool);
                ensure!(described, "the tool '{tool}' is not described; add [tools.{tool}]");
            }
            this.claims.iter().try_for_each(Claim::validate)?;
            Ok(this)
        })
    }

    /// The names of all configurations, with the values of their parameters.
    pub fn columns(&self) -> Vec<String> {
        self.run.iter().flat_map(|run| self.labels(run, &Overrides::default())).collect()
    }

    fn labels(&self, run: &Run, overrides: &Overrides) -> Vec<String> {
        let values = self.values(run, overrides);
        values.iter().filter_map(|value| result::column(Some(&run.name), value.as_ref())).collect()
    }

    /// Builds the jobs. Configurations that fail a smoke test are recorded as unavailable.
    pub(crate) fn work(&self, overrides: &Overrides) -> Result<Workload> {
        let tasks = self.load_tasks(overrides)?;
        let mut work = Workload::default();
        let mut tools = BTreeMap::new();
        for run in self.run.iter().filter(|run| overrides.selects_configuration(&run.name)) {
            let labels = self.labels(run, overrides);
            work.columns.extend(labels.clone());
            let mut skip = |error: &Error| {
                work.unavailable.extend(labels.iter().map(|l| (l.clone(), format!("{error:#}"))));
            };
            let tool = tools.entry(&run.tool).or_insert_with(|| {
                let description =
                    self.tools.get(&run.tool).cloned().unwrap_or_else(Description::cpa_verify);
                Tool::find(description, overrides.program(&run.tool), &self.statistics)
            });
            let Ok(tool) = tool.as_ref().map_err(&mut skip) else { continue };
            let configure = |value| self.configuration(run, value, tool, overrides);
            let sweep: Vec<_> =
                self.values(run, overrides).into_iter().map(configure).try_collect()?;
            // The first value is representative of the sweep.
            if let Some(Err(error)) = sweep.first().map(Configuration::smoke_test) {
                skip(&error);
                continue;
            }
            for configuration in sweep {
                let chosen = tasks.iter().filter(|task| is_selected(&task.name, &run.select));
                work.add(configuration, chosen.cloned());
            }
        }
        Ok(work)
    }

    fn load_tasks(&self, overrides: &Overrides) -> Result<Vec<Task>> {
        let mut files = Vec::new();
        for pattern in &self.tasks {
            files.extend(match pattern.strip_prefix(TASKS) {
                None => task::expand(&self.folder, pattern)?,
                Some(rest) => {
                    let folder =
                        overrides.task_folder.clone().or(env::var_os("CPA_TASKS").map(Into::into));
                    let folder = folder.context("the experiment needs --tasks or CPA_TASKS")?;
                    task::expand(&folder, rest.trim_start_matches('/'))?
                }
            });
        }
        let property = self.property.clone().map_or_else(|| task::default_property(&files), Ok)?;
        let mut tasks = task::load(&files, &property)?.tasks;
        tasks.retain(|task| is_selected(&task.name, &self.select) && overrides.selects_task(task));
        if overrides.quick {
            tasks.retain(|task| is_selected(&task.name, &self.quick.select));
        }
        let sample = overrides.sample.or(self.quick.sample.filter(|_| overrides.quick));
        Ok(sample_evenly(tasks, sample))
    }

    fn values(&self, run: &Run, overrides: &Overrides) -> Vec<Option<Parameter>> {
        let Some((name, values)) = run.sweep.first_key_value() else { return vec![None] };
        let values = sample_evenly(values.clone(), self.quick.values.filter(|_| overrides.quick));
        values.into_iter().map(|value| Some(Parameter { name: name.clone(), value })).collect()
    }

    fn configuration(
        &self,
        run: &Run,
        parameter: Option<Parameter>,
        tool: &Arc<Tool>,
        overrides: &Overrides,
    ) -> Result<Configuration> {
        let fill = |option: &String| match &parameter {
            None => option.clone(),
            Some(Parameter { name, value }) => {
                option.replace(&format!("{{{name}}}"), &value.to_string())
            }
        };
        let options: Vec<String> = run.options.iter().map(fill).collect();
        let mut limits = self.limits.clone().unwrap_or_default();
        limits.time = run.time.clone().unwrap_or(limits.time);
        if overrides.quick {
            limits.time = self.quick.time.clone().unwrap_or(limits.time);
            limits.memory = self.quick.memory.clone().unwrap_or(limits.memory);
            limits.wall = None;
        }
        let mut configuration = Configuration::new(tool, options, overrides.limits(limits))?;
        (configuration.name, configuration.parameter) = (Some(run.name.clone()), parameter);
        Ok(configuration)
    }
}

/// An evenly spaced sample of at most `max` values, from the first to the last.
pub(crate) fn sample_evenly<T: Clone>(values: Vec<T>, max: Option<usize>) -> Vec<T> {
    let count = max.unwrap_or(usize::MAX).max(1).min(values.len());
    (0..count).map(|n| values[n * (values.len() - 1) / (count - 1).max(1)].clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::sample_evenly;

    #[test]
    fn samples_are_spread() {
        let sample = |worst_case| sample_evenly((0..10).collect(), worst_case);
        assert_eq!(sample(None).len(), 10);
        assert_eq!(sample(Some(4)), [0, 3, 6, 9]);
        assert_eq!(sample(Some(1)), [0]);
        assert_eq!(sample(Some(20)).len(), 10);
        assert!(sample_evenly(Vec::<u8>::new(), Some(3)).is_empty());
    }
}
