// SPDX-License-Identifier: Apache-2.0
//! Runs `make`, and keeps the answers of Makefiles that depend only on their text and the environment.

use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use crate::cache::{Cache, digest};
use crate::description::Dependencies;

/// The output of `make` in a directory, or the last line of its errors.
fn make(directory: &Path, arguments: &[&str]) -> Result<String, String> {
    let mut command = Command::new("make");
    command.args(["-s", "--no-print-directory"]).args(arguments).current_dir(directory);
    let output = command.env("LANGUAGE", "C").output();
    let output = output.map_err(|error| format!("cannot run make: {error}"))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(errors.lines().last().unwrap_or("make has failed").into());
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Like [`make`], for a goal that prints variables after its prerequisites are made. The output may have further lines.
pub(crate) fn query(
    directory: &Path,
    arguments: &[&str],
    cache: Option<&Cache>,
) -> Result<String, String> {
    let (Some(cache), Ok(absolute)) = (cache, directory.canonicalize()) else {
        return make(directory, arguments);
    };
    let key = cache.key(["make", &format!("{absolute:?} {arguments:?}")]);
    let environment = std::collections::BTreeMap::from_iter(std::env::vars_os());
    let environment = digest([format!("{environment:?}")]);
    if let Some((known, output)) = cache.get_current::<(String, String)>(&key, directory)
        && known == environment
    {
        return Ok(output);
    }
    let start = SystemTime::now();
    let output = make(directory, &[&["--debug=v"], arguments].concat())?;
    if let Some(dependencies) = dependencies(directory, &output) {
        cache.put_current(&key, directory, dependencies, start, &(environment, &output));
    }
    Ok(output)
}

/// The files that a trace of `make` names; `None` if a Makefile may depend on anything else.
fn dependencies(directory: &Path, trace: &str) -> Option<Dependencies> {
    let trace = trace.replace("(don't care)", "");
    let named = |prefix| {
        let rests = trace.lines().filter_map(move |line| line.trim_start().strip_prefix(prefix));
        rests.filter_map(|rest| Some(rest.rsplit_once('\'')?.0))
    };
    let mut found = Dependencies::default();
    for name in named("Reading makefile '") {
        match std::fs::read(directory.join(name)) {
            Ok(text) if is_pure(&String::from_utf8_lossy(&text)) => found.files.insert(name.into()),
            Ok(_) => return None,
            Err(_) => found.candidates.insert(name.into()),
        };
    }
    // The prerequisites of generated Makefiles, and the names that take precedence.
    let others = named("Considering target file '").chain(["GNUmakefile", "makefile"]);
    found.candidates.extend(others.map(String::from));
    (!found.files.is_empty()).then_some(found)
}

/// Whether a Makefile consults neither the file system nor a command that does.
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
        let is_assigned_by_shell = !line.starts_with('\t') && line.contains("!=");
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
