// SPDX-License-Identifier: Apache-2.0
//! Task definitions of SV-COMP and BenchExec. Their expected verdicts are not read.

use std::path::{Path, PathBuf};

use c_build::read;
use cfa::Property;
use plain_text::{one_line, to_path};
use serde::Deserialize;

use crate::options::InputOptions;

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
/// task's data model and first supported property are stored in `given` unless the user chose
/// others. Returns the path of the witness if the task is a validation task.
pub fn expand_task(
    paths: &mut Vec<PathBuf>,
    given: &mut InputOptions,
) -> Result<Option<PathBuf>, String> {
    let is_task = |path: &&PathBuf| path.extension().is_some_and(|it| it == "yml" || it == "yaml");
    let Some(path) = paths.iter().find(is_task) else { return Ok(None) };
    let files = match paths.len() {
        1 => apply(&read(path)?, &path.with_file_name(""), given),
        _ => Err("a task definition must be the only input; cpa-bench runs several".into()),
    };
    let witness;
    (*paths, witness) = files.map_err(|error| format!("{}: {error}", file_io::shown(path)))?;
    Ok(witness)
}

fn apply(
    text: &str,
    directory: &Path,
    given: &mut InputOptions,
) -> Result<(Vec<PathBuf>, Option<PathBuf>), String> {
    let Definition { input_files, properties, options } =
        yaml_serde::from_str(text).map_err(|error| format!("not a task definition: {error}"))?;
    if let Some(language) = options.language.filter(|language| language != "C") {
        return Err(format!("the language is {language}; only C is supported"));
    }
    match options
        .data_model
        .as_deref()
        .filter(|_| !given.ilp32 && !given.lp64 && given.target.is_none())
    {
        Some("ILP32") => given.ilp32 = true,
        Some("LP64") => given.lp64 = true,
        Some(other) => return Err(format!("unknown data model {other}; use ILP32 or LP64")),
        None => {}
    }
    if given.spec.is_none() && given.checks.is_empty() && !properties.is_empty() {
        let files = properties.iter().map(|entry| directory.join(to_path(&entry.property_file)));
        let parsed =
            files.filter_map(|file| Some((Property::parse(&read(&file).ok()?).ok()?, file)));
        let safety_first =
            parsed.min_by_key(|(it, _)| it.faults.contains(&cfa::Fault::NonTermination));
        let found = safety_first.map(|(_, file)| file);
        given.spec =
            Some(found.ok_or("no property is readable and supported; pass --spec or --checks")?);
    }
    let patterns = match input_files {
        Patterns::One(pattern) => vec![pattern],
        Patterns::Several(patterns) => patterns,
    };
    let witness = options.witness_input_file.map(|file| directory.join(to_path(file)));
    let mut files = Vec::new();
    for pattern in patterns {
        let found = file_io::matching_paths(directory, &pattern).unwrap_or_default();
        files.extend(
            found.iter().map(|path| directory.join(path.strip_prefix(".").unwrap_or(path))),
        );
        if found.is_empty() {
            return Err(format!("no file matches '{}'; correct input_files", one_line(&pattern)));
        }
    }
    files.retain(|file| Some(file) != witness.as_ref());
    Ok((files, witness))
}
