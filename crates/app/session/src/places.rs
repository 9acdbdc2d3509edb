// SPDX-License-Identifier: Apache-2.0
//! Where the output files go, and what they may replace.

use std::path::{Path, PathBuf};

use baseline::BaselineFile;
use c_load::{Input, read_files};
use file_io::{Kind, Outputs};
use itertools::Itertools;
use plain_text::{from_os, to_path};
use project::SARIF_LOG;
use report::Summary;

use crate::Failure;
use crate::request::{Request, WitnessFormat};
use crate::testing::recorded::RECORDED_RUNS;

/// lcov itself names the test, or counts how often a line has run.
pub(crate) const TRACEFILE: Kind = Kind::Document(|text| {
    let mut counts = text.lines().filter(|line| line.starts_with("DA:"));
    text.starts_with("TN:\nSF:") && counts.all(|line| line.ends_with(",0") || line.ends_with(",1"))
});

/// The files of `--output-path` that have no option of their own.
pub(crate) const ARTEFACTS: [&str; 9] = [
    "cfa.dot",
    "ARG.dot",
    "predmap.txt",
    "invariants.txt",
    "Counterexample.1.txt",
    "Statistics.txt",
    "usedConfiguration.toml",
    "CPALog.txt",
    "result.json",
];

/// The kind of the file of `--witness`.
pub(crate) fn witness_kind(request: &Request) -> Kind {
    if request.witness_format == WitnessFormat::GraphMl { Kind::MARKUP } else { Kind::SCRIPT }
}

/// Fills in the paths of witness, harness and report from `--output-path`.
pub(crate) fn with_default_paths(request: &Request) -> Request {
    let mut request = request.clone();
    let Some(folder) = request.output_path.clone() else { return request };
    let witness = if request.witness_format == WitnessFormat::GraphMl {
        "witness.graphml"
    } else {
        "witness.yml"
    };
    request.witness.get_or_insert_with(|| folder.join(witness));
    request.harness.get_or_insert_with(|| folder.join("Counterexample.1.harness.c"));
    request.report.get_or_insert_with(|| folder.join("Report.html"));
    request
}

/// The harness of the violation with a `number`, counted from 1.
pub(crate) fn harness(request: &Request, number: usize) -> Option<PathBuf> {
    let first = request.harness.as_ref()?;
    Some(if number == 1 { first.clone() } else { first.with_extension(format!("{number}.c")) })
}

/// The input of a fuzz target for the violation with a `number`, counted from 1.
pub(crate) fn crash_file(request: &Request, number: usize) -> Option<PathBuf> {
    let in_directory = || Some(request.output_path.as_ref()?.join("Counterexample.input"));
    let first = request.crash_file.clone().or_else(in_directory)?;
    Some(if number == 1 { first } else { first.with_added_extension(number.to_string()) })
}

/// The folder of the reproducers.
pub(crate) fn reproducers(request: &Request) -> Option<PathBuf> {
    let in_directory = || Some(request.output_path.as_ref()?.join("reproducers"));
    request.tests.reproducers.clone().or_else(in_directory)
}

/// The first path of a `series`, and the following ones as far as they exist.
fn existing(request: &Request, series: fn(&Request, usize) -> Option<PathBuf>) -> Vec<PathBuf> {
    let later = (2..).map_while(|number| series(request, number).filter(|path| path.exists()));
    series(request, 1).into_iter().chain(later).collect()
}

/// The [existing] inputs of a fuzz target, with those of their earlier calls.
fn existing_crash_files(request: &Request) -> Vec<PathBuf> {
    let mut paths = existing(request, crash_file);
    for last in paths.clone() {
        let earlier = (1..).map(|number| test_case::earlier_input_file(&last, number));
        paths.extend(earlier.take_while(|path| path.exists()));
    }
    paths
}

/// The files that a run reads, as far as one could be taken for an earlier output or is empty.
fn inputs(request: &Request, input: Option<&Input>) -> Vec<PathBuf> {
    let Request { programs, tests, input: options, .. } = request;
    let lists =
        [programs, &tests.dictionary, &tests.recorded, &options.stub, &options.specifications];
    let single =
        [&request.analysis.file, &request.baseline, &request.validate_witness, &options.spec];
    let mut files =
        Vec::from_iter(lists.into_iter().flatten().chain(single.into_iter().flatten()).cloned());
    let sources = input.iter().flat_map(|input| &input.sources);
    files.extend(sources.flat_map(|source| read_files(&source.text)).unique().map(to_path));
    for folder in &tests.corpus {
        let entries = file_io::matching_paths(folder, "**/*").unwrap_or_default();
        files.extend(entries.iter().map(|entry| folder.join(entry)));
    }
    let words = tests.samples.iter().flat_map(|command| shlex::split(command)).flatten();
    files.extend(words.map(|word| to_path(word.trim_start_matches('<'))));
    files
}

/// Checks the places of all outputs that `request` request, and of the `queries`. There is no `input`
/// if a limit was reached before it had been read.
pub(crate) fn plan(
    request: &Request,
    input: Option<&Input>,
    queries: Option<&Path>,
) -> Result<Outputs, Failure> {
    let Request { tests, output_path, .. } = request;
    let mut files =
        Vec::from_iter(existing(request, harness).into_iter().map(|path| (path, Kind::C)));
    let in_directory =
        output_path.iter().flat_map(|folder| ARTEFACTS.map(|name| folder.join(name)));
    let listed = existing_crash_files(request).into_iter().chain(in_directory);
    files.extend(listed.map(|path| (path, Kind::Listed)));
    let given = |(path, kind): (&Option<PathBuf>, Kind)| Some((path.clone()?, kind));
    let results = [
        (&request.witness, witness_kind(request)),
        (&request.report, Kind::MARKUP),
        (&request.write_sarif, SARIF_LOG),
        (&tests.lcov, TRACEFILE),
    ];
    files.extend(results.into_iter().filter_map(given));
    let read_later = [
        (&request.write_baseline, BaselineFile::OF_RUN),
        (&tests.write_dictionary, Kind::SCRIPT),
        (&tests.write_recorded, RECORDED_RUNS),
    ];
    let stored = Vec::from_iter(read_later.into_iter().filter_map(given));
    let folders = [&tests.reproducers, &tests.write_fuzz_targets];
    let shared = folders.into_iter().filter_map(|it| it.as_deref()).chain(queries);
    let shared = Vec::from_iter(shared.filter(|&it| Some(it) != output_path.as_deref()).dedup());
    if files.is_empty() && stored.is_empty() && shared.is_empty() && request.write_harness.is_none()
    {
        return Ok(Outputs::default());
    }
    let mut outputs = Outputs::new(inputs(request, input)).about(subject(request));
    output_path.iter().try_for_each(|folder| outputs.plan_folder(folder))?;
    shared.into_iter().try_for_each(|folder| outputs.plan_shared_folder(folder))?;
    files.into_iter().try_for_each(|(path, kind)| outputs.plan(&path, kind))?;
    stored.into_iter().try_for_each(|(path, kind)| outputs.plan_stored(&path, kind))?;
    Ok(outputs)
}

/// A digest of what is verified. A run under other flags or checks says nothing about a failing input.
fn subject(request: &Request) -> String {
    let real = |path: &PathBuf| from_os(path.canonicalize().unwrap_or(path.clone()));

    let settings = format!(
        "{:?}",
        (
            &request.input,
            &request.analysis.config.entry_function,
            request.max_len,
            request.max_depth
        )
    );
    project::digest(request.programs.iter().map(real).sorted().chain([settings]))
}

/// Writes the files that need only the `summary`, and removes the stale ones. The open checks of a
/// run that is not complete are no findings for a baseline to accept.
pub(crate) fn finish(
    outputs: &Outputs,
    request: &Request,
    summary: &Summary,
    is_complete: bool,
) -> Result<(), Failure> {
    if let Some(path) = &request.write_sarif {
        outputs
            .write_with(path, SARIF_LOG, &mut |out| file_io::write_json(out, &summary.sarif()))?;
    }
    if let Some(path) =
        request.write_baseline.as_ref().filter(|_| is_complete && !summary.lacks_checks)
    {
        let text = BaselineFile::of_run(&summary.baseline()).to_string();
        outputs.write(path, BaselineFile::OF_RUN, &plain_text::encode(&text))?;
    }
    remove_stale(outputs, request, summary)
}

/// Removes the outputs of an earlier run that this one has not replaced.
///
/// The failing inputs outside `--output-path` stay while a check is open: they may be the only
/// evidence of a bug.
fn remove_stale(outputs: &Outputs, request: &Request, summary: &Summary) -> Result<(), Failure> {
    let mut kept = Vec::new();
    if summary.lacks_checks
        || summary.reason.is_some()
        || summary.checks.iter().any(|check| check.doubt().is_some())
    {
        kept.extend(request.tests.reproducers.clone());
        kept.extend(request.crash_file.iter().flat_map(|_| existing_crash_files(request)));
    }
    Ok(outputs.remove_stale(&kept)?)
}
