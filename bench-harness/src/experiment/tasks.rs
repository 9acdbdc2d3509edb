// SPDX-License-Identifier: Apache-2.0
//! The tasks of an experiment: samples of SV-Benchmarks, and programs generated from templates.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use file_io::shown;
use itertools::Itertools;
use plain_text::encode;
use serde::Deserialize;
use serde_json::json;

use crate::console::note;
use crate::files::{self, stem};
use crate::pattern::{expand, locate};
use crate::task::{self, Task, is_selected};

/// A `[[collection]]` table: a sample of tasks from a checkout of SV-Benchmarks.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Group {
    /// Patterns for CATEGORY/NAME.
    patterns: Vec<String>,
    /// A file of further patterns, one a line, relative to the experiment.
    list: Option<String>,
    /// Only tasks with this expected verdict.
    expected: Option<bool>,
    /// Only tasks whose CATEGORY/NAME contains one of the texts. `--full` ignores this and the
    /// following restrictions.
    select: Vec<String>,
    /// Only programs of at most this many kilobytes.
    max_kb: Option<u64>,
    /// Only every n-th pattern, starting with the first.
    every: Option<usize>,
    /// The maximum number of tasks, chosen by [`sample_nested`].
    sample: Option<usize>,
}

impl Group {
    /// The group with `percent` % of its sample, rounded up.
    pub(super) fn resized(&self, percent: usize) -> Self {
        let sample = self.sample.map(|tasks| tasks.saturating_mul(percent).div_ceil(100));
        Self { sample, ..self.clone() }
    }

    /// The matching tasks that have an expected verdict for `property`, in the order of the
    /// patterns; all of them if `full`. Other files, tasks without their program and unmatched patterns
    /// are skipped, because revisions of the collection differ. Fails if no task remains.
    pub(super) fn load(
        &self,
        folder: &Path,
        collection: &Path,
        property: &str,
        full: bool,
    ) -> Result<Vec<Task>> {
        let mut patterns = self.patterns.clone();
        if let Some(list) = &self.list {
            let text = files::parse(&locate(folder, list), |text| Ok(text.to_owned()))?;
            let lines = text
                .lines()
                .map(str::trim)
                .filter(|line| !line.is_empty() && !line.starts_with('#'));
            patterns.extend(lines.map(String::from));
        }
        let step = self.every.filter(|_| !full).unwrap_or(1).max(1);
        let (found, missing): (Vec<_>, Vec<_>) = (patterns.iter().step_by(step))
            .map(|pattern| expand(collection, &format!("{pattern}.yml")).map_err(|_| pattern))
            .partition_result();
        let loaded = found.into_iter().flatten().map(|file| task::load(&[file], property));
        let mut tasks = loaded.flatten().flat_map(|loaded| loaded.tasks).collect_vec();
        tasks.retain(|task| task.expected.is_some() && task.is_expected(self.expected));
        if !full {
            tasks.retain(|task| {
                let bytes = task.inputs.iter().flat_map(fs::metadata).map(|file| file.len());
                is_selected(&task.name, &self.select)
                    && self.max_kb.is_none_or(|max| bytes.sum::<u64>() <= max * 1000)
            });
        }
        let first = patterns.first().map_or("", String::as_str);
        ensure!(!tasks.is_empty(), "{} has no tasks such as {first}.yml", shown(collection));
        if let [first, ..] = missing[..] {
            note(&format!("{} patterns match no task, such as {first}", missing.len()));
        }
        Ok(sample_nested(tasks, self.sample.filter(|_| !full)))
    }
}

/// A `[[generate]]` table: a family of programs that scales with a parameter.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Family {
    /// A C file, relative to the experiment; see [`instantiate`].
    template: String,
    sizes: Vec<usize>,
    /// Whether `reach_error` is unreachable; the template sees it as `{safe}`, 1 or 0.
    #[serde(default = "yes")]
    safe: bool,
}

fn yes() -> bool {
    true
}

impl Family {
    /// Writes one task `generated/TEMPLATE_SIZE` (`generated/TEMPLATE_bug_SIZE` if unsafe) for each
    /// size below the temporary folder `output` and returns the task definitions. Fails on I/O errors.
    pub(super) fn generate(&self, folder: &Path, output: &Path) -> Result<Vec<PathBuf>> {
        let template =
            files::parse_lossless(&locate(folder, &self.template), |text| Ok(text.to_owned()))?;
        let template = template.replace("{safe}", if self.safe { "1" } else { "0" });
        let family = stem(stem(&self.template)) + if self.safe { "" } else { "_bug" };
        let output = output.join("generated");
        fs::create_dir_all(&output)?;
        fs::write(output.join("unreach-call.prp"), task::UNREACH_CALL)?;
        let write = |&size: &usize| {
            let name = format!("{family}_{size}");
            let source = format!("{name}.c");
            fs::write(output.join(&source), encode(&instantiate(&template, size)))?;
            let definition = format!(
                "format_version: '2.0'\ninput_files: {}\noptions: {{ data_model: ILP32 }}\n\
                 properties: [{{ property_file: unreach-call.prp, expected_verdict: {} }}]\n",
                json!(source),
                self.safe
            );
            let path = output.join(format!("{name}.yml"));
            Ok(fs::write(&path, definition).map(|()| path)?)
        };
        self.sizes.iter().map(write).collect()
    }
}

/// Repeats each line that contains `{i}` for i = 1 to `size`, and replaces `{n}` by `size`.
fn instantiate(template: &str, size: usize) -> String {
    let text = template.replace("{n}", &size.to_string());
    let copies = |line| {
        let count = if str::contains(line, "{i}") { size } else { 1 };
        (1..=count).map(move |i| line.replace("{i}", &i.to_string()) + "\n")
    };
    text.lines().flat_map(copies).collect()
}

/// An evenly spaced sample of at most `max` values, from the first to the last.
pub(super) fn sample_evenly<T: Clone>(values: Vec<T>, max: Option<usize>) -> Vec<T> {
    let count = max.unwrap_or(usize::MAX).max(1).min(values.len());
    (0..count).map(|n| values[n * (values.len() - 1) / (count - 1).max(1)].clone()).collect()
}

/// A sample of at most `max` values that contains every smaller sample, so that a run can be
/// extended. The positions are the multiples of the golden ratio modulo 1, which spread evenly at
/// every size and follow no period of the names.
fn sample_nested<T: Clone>(values: Vec<T>, max: Option<usize>) -> Vec<T> {
    let Some(count) = max.filter(|max| *max < values.len()) else { return values };
    let ratio = (5.0_f64.sqrt() - 1.0) / 2.0;
    let position = |n: u32| ((f64::from(n) * ratio).fract() * values.len() as f64) as usize;
    let positions: BTreeSet<usize> = (0..u32::MAX).map(position).unique().take(count).collect();
    positions.into_iter().map(|position| values[position].clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_are_spread() {
        let sample = |max| sample_evenly((0..10).collect(), max);
        assert_eq!(sample(None).len(), 10);
        assert_eq!(sample(Some(4)), [0, 3, 6, 9]);
        assert_eq!(sample(Some(1)), [0]);
        assert_eq!(sample(Some(20)).len(), 10);
        assert!(sample_evenly(Vec::<u8>::new(), Some(3)).is_empty());
    }

    #[test]
    fn a_larger_sample_contains_a_smaller_one() {
        let sample = |max| sample_nested((0..100).collect(), Some(max));
        assert_eq!(sample(5), [0, 23, 47, 61, 85]);
        for size in 1..100 {
            let (smaller, larger) = (sample(size), sample(size + 1));
            assert!(smaller.len() == size && smaller.iter().all(|value| larger.contains(value)));
        }
    }

    #[test]
    fn lines_are_repeated() {
        assert_eq!(instantiate("a{n}\nb{i}/{n}\nc", 2), "a2\nb1/2\nb2/2\nc\n");
    }
}
