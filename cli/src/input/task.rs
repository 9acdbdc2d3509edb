// SPDX-License-Identifier: Apache-2.0
//! Task definitions of SV-COMP and BenchExec. Their expected verdicts are not read.

use std::path::{Path, PathBuf};

use cfa::Property;
use glob::Pattern;
use itertools::Itertools;
use plain_text::{from_os, one_line, to_path};
use serde::Deserialize;

use super::read;
use crate::args::InputArgs;

#[derive(Deserialize)]
struct Definition {
    input_files: Patterns,
    #[serde(default)]
    properties: Vec<PropertyEntry>,
    #[serde(default)]
    options: Options,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Patterns {
    One(String),
    Several(Vec<String>),
}

#[derive(Deserialize)]
struct PropertyEntry {
    property_file: String,
}

#[derive(Default, Deserialize)]
struct Options {
    language: Option<String>,
    data_model: Option<String>,
    witness_input_file: Option<String>,
}

/// If `paths` names an SV-COMP task definition (`.yml`), replaces it by the task's C files. The
/// task's data model and first supported property are stored in `args` unless the user chose
/// others. Returns the path of the witness if the task is a validation task.
pub(crate) fn expand(
    paths: &mut Vec<PathBuf>,
    args: &mut InputArgs,
) -> Result<Option<PathBuf>, String> {
    let is_task = |path: &&PathBuf| path.extension().is_some_and(|it| it == "yml" || it == "yaml");
    let Some(path) = paths.iter().find(is_task) else { return Ok(None) };
    let files = match paths.len() {
        1 => apply(&read(path)?, &path.with_file_name(""), args),
        _ => Err("a task definition must be the only input; cpa-bench runs several".into()),
    };
    let witness;
    (*paths, witness) = files.map_err(|error| format!("{}: {error}", file_io::shown(path)))?;
    Ok(witness)
}

fn apply(
    text: &str,
    directory: &Path,
    args: &mut InputArgs,
) -> Result<(Vec<PathBuf>, Option<PathBuf>), String> {
    let Definition { input_files, properties, options } =
        yaml_serde::from_str(text).map_err(|error| format!("not a task definition: {error}"))?;
    if let Some(language) = options.language.filter(|language| language != "C") {
        return Err(format!("the language is {language}; only C is supported"));
    }
    match options
        .data_model
        .as_deref()
        .filter(|_| !args.ilp32 && !args.lp64 && args.target.is_none())
    {
        Some("ILP32") => args.ilp32 = true,
        Some("LP64") => args.lp64 = true,
        Some(other) => return Err(format!("unknown data model {other}; use ILP32 or LP64")),
        None => {}
    }
    if args.spec.is_none() && args.checks.is_empty() && !properties.is_empty() {
        let files = properties.iter().map(|entry| directory.join(to_path(&entry.property_file)));
        let parsed =
            files.filter_map(|file| Some((Property::parse(&read(&file).ok()?).ok()?, file)));
        let safety_first =
            parsed.min_by_key(|(it, _)| it.faults.contains(&cfa::Fault::NonTermination));
        let found = safety_first.map(|(_, file)| file);
        args.spec =
            Some(found.ok_or("no property is readable and supported; pass --spec or --checks")?);
    }
    let patterns = match input_files {
        Patterns::One(pattern) => vec![pattern],
        Patterns::Several(patterns) => patterns,
    };
    let witness = options.witness_input_file.map(|file| directory.join(to_path(file)));
    let mut files = Vec::new();
    for pattern in patterns {
        let known = files.len();
        let start = if pattern.starts_with('/') { Path::new("/") } else { directory };
        add_matches(
            start,
            &Vec::from_iter(pattern.split('/').filter(|it| !it.is_empty())),
            &mut files,
        );
        if files.len() == known {
            return Err(format!("no file matches '{}'; correct input_files", one_line(&pattern)));
        }
    }
    files.retain(|file| Some(file) != witness.as_ref());
    Ok((files, witness))
}

/// Adds the paths below `start` that match the `parts` of a pattern, in alphabetical order. Unlike
/// `glob::glob`, it accepts paths that are not UTF-8.
fn add_matches(start: &Path, parts: &[&str], found: &mut Vec<PathBuf>) {
    let [part, rest @ ..] = parts else {
        return found.extend(start.exists().then(|| start.to_owned()));
    };
    if !part.contains(['*', '?', '[']) {
        let is_leading_dot = *part == "." && start.as_os_str().is_empty();
        return add_matches(
            &start.join(to_path(if is_leading_dot { "" } else { part })),
            rest,
            found,
        );
    }
    let entries = Path::new(".").join(start).read_dir().into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name()).sorted();
    if *part == "**" {
        add_matches(start, rest, found);
        let folders =
            names.map(|name| start.join(name)).filter(|it| it.is_dir() && !it.is_symlink());
        folders.for_each(|folder| add_matches(&folder, parts, found));
    } else if let Ok(pattern) = Pattern::new(part) {
        let matching = names.filter(|name| pattern.matches(&from_os(name)));
        matching.for_each(|name| add_matches(&start.join(name), rest, found));
    }
}
