// SPDX-License-Identifier: Apache-2.0
//! Records the machine, tool versions, limits and a task checksum in `NAME.setup.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::Hasher;
use std::path::Path;
use std::time::SystemTime;

use anyhow::Result;
use serde_json::{Value, json};

use crate::configuration::Job;
use crate::files::cannot;
use crate::runner::RunSettings;
use crate::task::Task;

/// Records the setup of the benchmark in a `.setup.json` file next to the result file `results`.
/// Does nothing if `results` is not a regular file.
pub(crate) fn write(results: &Path, jobs: &[Job], plan: &RunSettings) -> Result<()> {
    if !results.is_file() {
        return Ok(());
    }
    let path = results.with_extension("setup.json");
    let text = serde_json::to_string_pretty(&setup(jobs, plan)).unwrap_or_default() + "\n";
    fs::write(&path, text).map_err(cannot("write", &path))
}

fn setup(jobs: &[Job], plan: &RunSettings) -> Value {
    let mut configurations = BTreeMap::new();
    let mut tasks = BTreeMap::new();
    for Job { configuration, task } in jobs {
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
        "cpa_bench": env!("CARGO_PKG_VERSION"),
        "started_unix_s": SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |d| d.as_secs()),
        "machine": machine(),
        "runs_at_once": plan.workers,
        "cores_per_run": plan.cores,
        "bound_to_cores": plan.pin,
        "measured_by": plan.cgroups.name(),
        "why_not_by_cgroup": plan.cgroups.reason(),
        "configurations": configurations,
        "tasks": tasks.len(),
        "tasks_fnv1a": checksum(tasks.into_values()),
    })
}

/// The FNV-1a hash of tasks: their definitions, their files, and the headers that these include by a
/// relative path in quotes.
pub(crate) fn checksum<'t>(tasks: impl IntoIterator<Item = &'t Task>) -> String {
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
                let bytes = fs::read(&file).unwrap_or_default();
                add(&bytes);
                let text = String::from_utf8_lossy(&bytes);
                open.extend(
                    text.lines().filter_map(included).map(|name| file.with_file_name(name)),
                );
            }
        }
    }
    format!("{:016x}", hash.finish())
}

/// The name in a line `#include "NAME"`.
fn included(line: &str) -> Option<&str> {
    let operand = line.trim_start().strip_prefix('#')?.trim_start().strip_prefix("include")?;
    operand.split('"').nth(1)
}

/// The name, kernel, processor, cores and memory of this machine.
pub(crate) fn machine() -> Value {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
    let first = |text: String, label: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix(label).map(str::to_string));
        line.map(|rest| rest.trim_start_matches([' ', '\t', ':']).to_string())
    };
    json!({
        "name": read("/proc/sys/kernel/hostname").trim(),
        "kernel": read("/proc/sys/kernel/osrelease").trim(),
        "processor": first(read("/proc/cpuinfo"), "model name"),
        "cores": std::thread::available_parallelism().map_or(0, usize::from),
        "memory": first(read("/proc/meminfo"), "MemTotal"),
    })
}
