// SPDX-License-Identifier: Apache-2.0
//! Verification tasks: `.set` files and task definitions in YAML (format 2.0 of BenchExec, without
//! the parts that concern witnesses). Keys that are not known are ignored, as BenchExec does.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use file_io::shown;
use itertools::Itertools;
use serde::Deserialize;

use crate::files;
use crate::files::{cannot, parent, stem};
use crate::pattern::{expand, locate};

/// A program together with one property.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Task {
    /// `CATEGORY/NAME`: the last folder and the name of the definition file, the same on every
    /// machine.
    pub name: String,
    /// The name of the definition's directory.
    pub category: String,
    /// The definition file, absolute.
    pub definition: PathBuf,
    /// The absolute paths of the program's source files.
    pub inputs: Vec<PathBuf>,
    /// The stem of the property file.
    pub property: String,
    /// The property file, absolute.
    pub property_file: PathBuf,
    pub expected: Option<Expected>,
    pub data_model: Option<DataModel>,
}

impl Task {
    /// Whether the task has this expected verdict. `None` accepts every task.
    pub(crate) fn is_expected(&self, holds: Option<bool>) -> bool {
        holds.is_none() || holds == self.expected.as_ref().map(|expected| expected.holds)
    }
}

/// The text of the property file `unreach-call.prp`.
pub(crate) const UNREACH_CALL: &str = "CHECK( init(main()), LTL(G ! call(reach_error())) )\n";

/// The expected verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Expected {
    /// The property holds.
    pub holds: bool,
    /// The part of the property that is violated, such as `valid-deref` for memory safety.
    pub subproperty: Option<String>,
}

impl Expected {
    /// `true`, `false` or `false(valid-deref)`.
    pub(crate) fn text(&self) -> String {
        match &self.subproperty {
            Some(name) => format!("{}({name})", self.holds),
            None => self.holds.to_string(),
        }
    }
}

/// The sizes of C types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(crate) enum DataModel {
    /// `int`, `long` and pointers have 32 bits.
    #[serde(rename = "ILP32")]
    Ilp32,
    /// `int` has 32 bits, `long` and pointers have 64.
    #[serde(rename = "LP64")]
    Lp64,
}

/// Tasks in the order of the arguments, and how many definitions had no such property.
#[derive(Debug, Default)]
pub(crate) struct Tasks {
    /// The tasks, each once.
    pub tasks: Vec<Task>,
    /// Definitions without the property asked for.
    pub without_property: usize,
}

/// Expands `.set` files into task definitions; other definitions are passed through.
pub(crate) fn definitions(files: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut definitions = Vec::new();
    for file in files {
        match file.extension().and_then(|e| e.to_str()) {
            Some("set") => definitions.extend(read_set(file)?),
            Some("yml" | "yaml") => definitions.push(file.clone()),
            _ => {
                let message = "expected a task definition (.yml) or a list of them (.set)";
                bail!("{}: {message}", shown(file));
            }
        }
    }
    Ok(definitions)
}

/// The supported properties, in order of preference.
pub(crate) const PROPERTIES: [&str; 6] = [
    "unreach-call",
    "valid-memsafety",
    "no-overflow",
    "valid-memcleanup",
    "no-data-race",
    "termination",
];

/// The supported property that most of the tasks have.
pub(crate) fn default_property(files: &[PathBuf]) -> Result<String> {
    let mut names = Vec::new();
    for file in definitions(files)? {
        let path = file.canonicalize().map_err(cannot("read", &file))?;
        let definition: Definition =
            files::parse_lossless(&path, |text| Ok(yaml_serde::from_str(text)?))?;
        names.extend(definition.properties.iter().map(PropertyEntry::name));
    }
    let counts = names.into_iter().counts();
    let best = PROPERTIES.into_iter().min_by_key(|&name| Reverse(counts.get(name)));
    Ok(best.unwrap_or_default().to_owned())
}

/// Loads the tasks that have `property` from `.set` files and task definitions.
pub(crate) fn load(files: &[PathBuf], property: &str) -> Result<Tasks> {
    let definitions = definitions(files)?;
    let mut loaded = Tasks::default();
    let mut seen = BTreeSet::new();
    let mut names: BTreeMap<String, PathBuf> = BTreeMap::new();
    for definition in definitions {
        let path = definition.canonicalize().map_err(cannot("read", &definition))?;
        if !seen.insert(path.clone()) {
            continue;
        }
        let Some(task) = files::parse_lossless(&path, |text| parse_task(text, &path, property))?
        else {
            loaded.without_property += 1;
            continue;
        };
        // Results are keyed by name, so names must be unique.
        if let Some(other) = names.insert(task.name.clone(), path.clone()) {
            bail!("{} and {} have the same task name", shown(path), shown(other));
        }
        loaded.tasks.push(task);
    }
    Ok(loaded)
}

/// Reads a `.set` file: one path or pattern per line, relative to that file. `#` begins a comment.
fn read_set(path: &Path) -> Result<Vec<PathBuf>> {
    let text = files::parse(path, |text| Ok(text.to_owned()))?;
    let folder = parent(path);
    let mut files = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.split('#').next().unwrap_or_default().trim();
        let position = || format!("{}:{}", shown(path), index + 1);
        if !line.is_empty() {
            files.extend(expand(folder, line).with_context(position)?);
        }
    }
    Ok(files)
}

#[derive(Deserialize)]
struct Definition {
    format_version: String,
    input_files: OneOrMore,
    #[serde(default)]
    properties: Vec<PropertyEntry>,
    #[serde(default)]
    options: Options,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum OneOrMore {
    One(String),
    More(Vec<String>),
}

#[derive(Deserialize)]
struct PropertyEntry {
    property_file: String,
    expected_verdict: Option<bool>,
    subproperty: Option<String>,
}

impl PropertyEntry {
    fn name(&self) -> String {
        stem(plain_text::to_path(&self.property_file))
    }
}

#[derive(Default, Deserialize)]
struct Options {
    language: Option<String>,
    data_model: Option<DataModel>,
}

/// Parses the task definition `text`; `None` if the definition does not have `property`.
fn parse_task(text: &str, path: &Path, property: &str) -> Result<Option<Task>> {
    let Definition { format_version, input_files, properties, options } =
        yaml_serde::from_str(text)?;
    let supported = ["1.0", "2.0", "2.1"].contains(&format_version.as_str());
    ensure!(supported, "format_version '{format_version}' is not known");
    ensure!(options.language.is_none_or(|language| language == "C"), "the language is not C");
    let entry = properties.into_iter().find(|entry| entry.name() == property);
    let Some(entry) = entry else { return Ok(None) };
    let folder = path.parent().unwrap_or(Path::new("/"));
    let patterns = match input_files {
        OneOrMore::One(pattern) => vec![pattern],
        OneOrMore::More(patterns) => patterns,
    };
    let inputs = patterns.iter().map(|text| expand(folder, text)).flatten_ok().try_collect()?;
    let property_file = locate(folder, &entry.property_file);
    let property_file = property_file.canonicalize().map_err(cannot("read", &property_file))?;
    let category = files::name(folder);
    let expected =
        entry.expected_verdict.map(|holds| Expected { holds, subproperty: entry.subproperty });
    Ok(Some(Task {
        name: format!("{category}/{}", stem(path)),
        category,
        definition: path.into(),
        inputs,
        property: property.into(),
        property_file,
        expected,
        data_model: options.data_model,
    }))
}

/// Whether `name` contains one of the substrings. An empty list selects everything.
pub(crate) fn is_selected(name: &str, substrings: &[String]) -> bool {
    substrings.is_empty() || substrings.iter().any(|text| name.contains(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expected_text() {
        let text =
            |holds, sub: Option<&str>| Expected { holds, subproperty: sub.map(Into::into) }.text();
        assert_eq!(text(true, None), "true");
        assert_eq!(text(false, Some("valid-free")), "false(valid-free)");
    }
}
