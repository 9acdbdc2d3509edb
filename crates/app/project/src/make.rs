// SPDX-License-Identifier: Apache-2.0
//! Runs `make`, and keeps the answers of Makefiles that depend only on their text and the environment.

use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use file_io::console::warn;
use plain_text::{decode, to_os, to_path};

use crate::cache::{Cache, digest};
use crate::description::Dependencies;
use crate::snapshot::Digests;

/// The output of `make` in a directory, or what has gone wrong.
fn make(directory: &Path, arguments: &[&str]) -> Result<String, String> {
    let mut command = Command::new("make");
    command
        .args(["-s", "--no-print-directory"])
        .args(arguments.iter().map(to_os))
        .current_dir(directory);
    let output = subprocess::output(command.env("LANGUAGE", "C"));
    let output = output.map_err(|error| format!("cannot run make: {error}"))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        // The last line is that of `make`, and the one before it tends to have the cause.
        let lines = Vec::from_iter(errors.lines());
        let last = lines[lines.len().saturating_sub(2)..].join("; ");
        return Err(if last.is_empty() { "make has failed".into() } else { last });
    }
    Ok(decode(&output.stdout))
}

/// What a run of `make` has done.
pub(crate) struct Answer {
    /// The output of `make`, which may have more lines than the requested ones.
    pub(crate) output: String,
    /// The files whose recipes `make` has run, as the Makefile names them.
    pub(crate) generated: Vec<String>,
}

/// Runs [`make`] for a goal that prints variables after building its prerequisites, or takes the
/// output from `cache`. Targets for which `is_ignored` holds count neither as generated files nor
/// as dependencies.
pub(crate) fn query(
    directory: &Path,
    arguments: &[&str],
    is_ignored: fn(&str) -> bool,
    cache: Option<&Cache>,
) -> Result<Answer, String> {
    let absolute = directory.canonicalize().unwrap_or_else(|_| directory.into());
    let cache = cache.map(|it| (it, it.key(["make", &format!("{absolute:?} {arguments:?}")])));
    let environment = || {
        let variables = std::collections::BTreeMap::from_iter(std::env::vars_os());
        digest([format!("{variables:?}")])
    };
    // Another Makefile may generate a file at any time, so no digest is kept.
    if let Some((cache, key)) = &cache
        && let Some((known, output)) =
            cache.get_current::<(String, String)>(key, directory, &Digests::default())
        && known == environment()
    {
        return Ok(Answer { output, generated: Vec::new() });
    }
    let start = SystemTime::now();
    let output = make(directory, &[&["--debug=v"], arguments].concat())?;
    let remade = named(&output, "Must remake target '").filter(|name| !is_ignored(name));
    let generated = Vec::from_iter(remade.map(String::from));
    // A recipe may read files that its rule does not name.
    if let Some((cache, key)) = cache.filter(|_| generated.is_empty())
        && let Some(mut dependencies) = dependencies(directory, &output)
    {
        dependencies.candidates.retain(|name| !is_ignored(name));
        cache
            .put_current(&key, directory, dependencies, start, &(environment(), &output))
            .unwrap_or_else(warn);
    }
    Ok(Answer { output, generated })
}

/// The quoted names in the lines of a trace that start with a prefix.
fn named<'t>(trace: &'t str, prefix: &'t str) -> impl Iterator<Item = &'t str> {
    let rests = trace.lines().filter_map(move |line| line.trim_start().strip_prefix(prefix));
    rests.filter_map(|rest| Some(rest.rsplit_once('\'')?.0))
}

/// The files that a trace of `make` names; `None` if a Makefile may depend on anything else.
fn dependencies(directory: &Path, trace: &str) -> Option<Dependencies> {
    let trace = trace.replace("(don't care)", "");
    let mut found = Dependencies::default();
    for name in named(&trace, "Reading makefile '") {
        match file_io::read_text(&directory.join(to_path(name))) {
            Ok(text) if is_pure(&text) => found.files.insert(name.into()),
            Ok(_) => return None,
            Err(_) => found.candidates.insert(name.into()),
        };
    }
    // The prerequisites of generated Makefiles, and the names that take precedence.
    let others = named(&trace, "Considering target file '").chain(build_system::MAKEFILES);
    found.candidates.extend(others.map(String::from));
    (!found.files.is_empty()).then_some(found)
}

/// Whether the Makefile `text` can be evaluated without inspecting the file system, as
/// `$(wildcard ...)` and most `$(shell ...)` commands do. Only then can the output of `make` be
/// cached. The test is textual.
fn is_pure(text: &str) -> bool {
    let is_pure_command = |command: &str| {
        let name = command.split_whitespace().next().unwrap_or_default();
        let is_arithmetic = command.contains("$$((");
        ["dirname", "basename", "echo", "expr"].contains(&name)
            && !command.replace("$$((", "").contains("$$")
            && !command.contains(['`', ';', '|', '&'])
            && (is_arithmetic || !command.contains(['*', '?', '[', '<']))
    };
    let text = text.replace("\\\n", " ").replace("${", "$(").replace("$(call ", "$(");
    text.lines().filter(|line| !line.trim_start().starts_with('#')).all(|line| {
        let first = line.split_whitespace().next().unwrap_or_default();
        // Without a rule before it, a line that starts with a tab is no recipe.
        let is_test = |before: &str| line.starts_with('\t') && before.contains(['[', '"', '\'']);
        let is_assigned_by_shell = line.split_once("!=").is_some_and(|it| !is_test(it.0));
        let includes_pattern = first.ends_with("include") && line.contains(['*', '?', '[']);
        let looks_at_files =
            ["$(wildcard", "$(realpath", "$(file"].iter().any(|it| line.contains(it));
        !(is_assigned_by_shell || includes_pattern || looks_at_files)
            && line.split("$(shell").skip(1).all(is_pure_command)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_optional_makefile_is_a_dependency() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("Makefile"), "-include local.mk\nall: ; @:\n")
            .unwrap();
        let trace = make(directory.path(), &["--debug=v"]).unwrap();
        assert!(dependencies(directory.path(), &trace).unwrap().candidates.contains("local.mk"));
    }

    #[test]
    fn only_computations_on_text_are_pure() {
        assert!(is_pure(
            "A = $(shell dirname $(B))\nC = $(shell echo $$(($(D) * 2)))\n# $(shell ls)"
        ));
        for line in [
            "A = $(wildcard *.c)",
            "A != ls",
            "\tA != ls",
            "A = $(call shell,ls)",
            "A = ${shell ls}",
            "A = $(shell echo *.c)",
            "A = $(shell echo $$(cat n))",
            "-include *.mk",
        ] {
            assert!(!is_pure(line), "{line}");
        }
    }
}
