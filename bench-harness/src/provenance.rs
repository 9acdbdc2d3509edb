// SPDX-License-Identifier: Apache-2.0
//! Records the machine, tool versions, limits and a task checksum in `NAME.setup.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Error, Result};
use file_io::{Format, Kind, MAX_TEXT_BYTES, Outputs, read_bytes, read_text, text_of};
use itertools::Itertools;
use plain_text::{readable, to_path};
use serde_json::{Value, json};

use crate::configuration::Job;
use crate::files;
use crate::outputs::is_special;
use crate::runner::RunSettings;
use crate::task::Task;
use crate::units::parse_bytes;

const FORMAT: Format = Format { name: "setup of a benchmark", version: 1 };

const KIND: Kind = Kind::Document(|text| {
    serde_json::from_str::<Value>(text).is_ok_and(|setup| setup["cpa_bench"].is_string())
});

/// What the setup of a result file says about its runs.
#[derive(Default)]
pub(crate) struct Setup {
    /// Each as [`machine`] gives it. Merged results may have several.
    pub machines: Vec<Value>,
    pub started_unix_s: Option<u64>,
}

impl Setup {
    /// Reads the setup beside the result file `results`. One that is missing or damaged says
    /// nothing, and one of a later version is an error.
    pub(crate) fn of(results: &Path) -> Result<Self> {
        let Some(path) = path_for(results).filter(|path| path.is_file()) else {
            return Ok(Self::default());
        };
        files::parse(&path, |text| {
            FORMAT.accept_json(text).map_err(Error::msg)?;
            let setup: Value = serde_json::from_str(text).unwrap_or_default();
            let merged = setup["machines"].as_array().into_iter().flatten();
            let machines = merged.chain(setup.get("machine")).cloned().collect();
            Ok(Self { machines, started_unix_s: setup["started_unix_s"].as_u64() })
        })
    }
}

/// `None` if `results` is no regular file.
fn path_for(results: &Path) -> Option<PathBuf> {
    (!is_special(results)).then(|| results.with_extension("setup.json"))
}

/// The checked place of the setup of a result file.
pub(crate) struct SetupFile {
    path: Option<PathBuf>,
    outputs: Outputs,
}

impl SetupFile {
    /// Fails if the setup beside `results` cannot be replaced.
    pub(crate) fn plan(results: &Path, inputs: &[PathBuf]) -> Result<Self> {
        let (path, mut outputs) = (path_for(results), Outputs::new(inputs));
        // Reading refuses a later version.
        Setup::of(results)?;
        path.iter().try_for_each(|path| outputs.plan(path, KIND))?;
        Ok(Self { path, outputs })
    }

    /// Records the setup of runs that start now.
    pub(crate) fn write(&self, jobs: &[Job], plan: &RunSettings) -> Result<()> {
        self.put(&setup(jobs, plan))
    }

    /// Records the setup of merged results, from those of their `parts`.
    pub(crate) fn write_merged(&self, parts: &[Setup]) -> Result<()> {
        self.put(&json!({
            "version": FORMAT.version,
            "cpa_bench": env!("CARGO_PKG_VERSION"),
            "started_unix_s": parts.iter().filter_map(|part| part.started_unix_s).min(),
            "machines": parts.iter().flat_map(|part| &part.machines).unique().collect_vec(),
        }))
    }

    fn put(&self, setup: &Value) -> Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        Ok(self.outputs.write(path, KIND, readable(&format!("{setup:#}\n")).as_bytes())?)
    }
}

/// The seconds from 1970 to a time.
pub(crate) fn unix_seconds(time: SystemTime) -> u64 {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs()
}

fn setup(jobs: &[Job], plan: &RunSettings) -> Value {
    let mut configurations = BTreeMap::new();
    let mut tasks = BTreeMap::new();
    for Job { configuration, task, .. } in jobs {
        configurations.entry(configuration.column()).or_insert_with(|| {
            json!({
                "tool": configuration.tool.name,
                "options": configuration.options,
                "timelimit_s": configuration.limits.cpu.as_secs_f64(),
                "walllimit_s": configuration.limits.wall.as_secs_f64(),
                "memlimit_bytes": configuration.limits.memory,
            })
        });
        tasks.entry((&task.name, &task.property)).or_insert(task);
    }
    json!({
        "version": FORMAT.version,
        "cpa_bench": env!("CARGO_PKG_VERSION"),
        "started_unix_s": unix_seconds(SystemTime::now()),
        "machine": machine(),
        "runs_at_once": plan.workers,
        "cores_per_run": plan.cores,
        "bound_to_cores": plan.pin,
        "measured_by": plan.cgroups.name(),
        "why_not_by_cgroup": plan.cgroups.reason(),
        "configurations": configurations,
        "tasks": tasks.len(),
        "tasks_fnv1a": checksum(tasks.into_values(), []),
    })
}

/// The FNV-1a hash of tasks: their definitions, their files, and the headers that these include by a
/// relative path in quotes. It also covers the `settings`.
pub(crate) fn checksum<'t>(
    tasks: impl IntoIterator<Item = &'t Task>,
    settings: impl IntoIterator<Item = &'t String>,
) -> String {
    let mut hash = fnv::FnvHasher::default();
    // The length delimits each field.
    let mut add = |bytes: &[u8]| hash.write(&[bytes, &(bytes.len() as u64).to_le_bytes()].concat());
    for task in tasks {
        let Task { name, property, expected, data_model, .. } = task;
        add(format!("{name} {property} {expected:?} {data_model:?}").as_bytes());
        let mut open = Vec::from_iter(task.inputs.iter().chain([&task.property_file]).cloned());
        let mut seen = BTreeSet::new();
        while let Some(file) = open.pop() {
            if seen.insert(file.canonicalize().unwrap_or_default()) {
                let bytes = read_bytes(&file, MAX_TEXT_BYTES).unwrap_or_default();
                add(&bytes);
                let text = text_of(&bytes);
                open.extend(
                    text.lines()
                        .filter_map(included)
                        .map(|name| file.with_file_name(to_path(name))),
                );
            }
        }
    }
    settings.into_iter().for_each(|text| add(text.as_bytes()));
    format!("{:016x}", hash.finish())
}

/// The name in a line `#include "NAME"`.
fn included(line: &str) -> Option<&str> {
    let operand = line.trim_start().strip_prefix('#')?.trim_start().strip_prefix("include")?;
    operand.split('"').nth(1)
}

/// The name, kernel, processor, cores and memory of this machine.
pub(crate) fn machine() -> Value {
    let read = |path: &str| read_text(Path::new(path)).unwrap_or_default();
    let first = |text: String, label: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix(label).map(str::to_string));
        line.map(|rest| rest.trim_start_matches([' ', '\t', ':']).to_string())
    };
    json!({
        "name": read("/proc/sys/kernel/hostname").trim(),
        "kernel": read("/proc/sys/kernel/osrelease").trim(),
        "processor": first(read("/proc/cpuinfo"), "model name"),
        "frequency_khz": read("/sys/devices/system/cpu/cpu0/cpufreq/cpuinfo_max_freq").trim().parse::<u64>().ok(),
        "cores": std::thread::available_parallelism().map_or(0, usize::from),
        "memory": first(read("/proc/meminfo"), "MemTotal"),
    })
}

/// The bytes of memory of a [`machine`].
pub(crate) fn memory_of(machine: &Value) -> Option<u64> {
    parse_bytes(&machine["memory"].as_str()?.replace("kB", "KiB")).ok()
}
