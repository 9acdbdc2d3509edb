// SPDX-License-Identifier: Apache-2.0
//! Finds the programs of a project that are worth a check of each change.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use baseline::repository::tracked_files;
use c_harness::FUZZ_TARGET;
use c_load::defines;
use itertools::Itertools;

use super::build::Build;

/// The most programs of one kind.
const MAX_PROGRAMS: usize = 8;
/// The words in the path of a test or an example.
const AUXILIARY: [&str; 10] = [
    "bench",
    "benchmark",
    "benchmarks",
    "contrib",
    "demo",
    "example",
    "examples",
    "test",
    "tests",
    "unittest",
];

/// The words in the name of a directory with the inputs of a fuzz target.
const CORPUS: [&str; 5] = ["corpus", "corpora", "inputs", "seed", "seeds"];

/// A program, a fuzz target or a library, as a table of the project file names it.
pub(super) struct Program {
    pub(super) name: String,
    pub(super) sources: Vec<PathBuf>,
    /// Whether it starts at `main`, so that a test may run it.
    pub(super) has_command_line: bool,
    /// The directories of inputs beside a fuzz target.
    pub(super) corpus: Vec<PathBuf>,
    /// The dictionaries beside a fuzz target.
    pub(super) dictionaries: Vec<PathBuf>,
}

/// The candidates in groups. A later group is for a project in which no candidate of the earlier ones can be verified:
/// first the programs and fuzz targets, then the library, and last the tests and examples.
pub(super) fn candidates(build: &Build, named: &[PathBuf]) -> Result<Vec<Vec<Program>>, String> {
    let (tracked_sources, headers) = (tracked_files("*.c")?, tracked_files("*.h")?);
    let compiled = match &build.database {
        Some(database) => compiled_files(database)?,
        None => tracked_sources.clone(),
    };
    let with_main = Vec::from_iter(compiled.iter().filter(|file| defines(file, "main")));
    let fuzz_targets =
        Vec::from_iter(tracked_sources.iter().filter(|file| defines(file, FUZZ_TARGET)));
    // Without a database, each program has all files that are no programs themselves.
    let is_shared = |file: &&PathBuf| {
        build.database.is_none()
            && !with_main.contains(file)
            && !fuzz_targets.contains(file)
            && !is_auxiliary(file)
    };
    let shared = Vec::from_iter(compiled.iter().filter(is_shared).cloned());
    let mut names = BTreeSet::new();
    let mut group = |files: Vec<&PathBuf>| {
        let program = |file: &PathBuf| Program {
            name: unique_name(file, &mut names),
            sources: [file.clone()].into_iter().chain(shared.iter().cloned()).unique().collect(),
            has_command_line: defines(file, "main"),
            corpus: beside_fuzz_target(file, |it| it.is_dir() && has_word(it.file_name(), &CORPUS)),
            dictionaries: beside_fuzz_target(file, |it| it.extension() == Some("dict".as_ref())),
        };
        Vec::from_iter(files.into_iter().take(MAX_PROGRAMS).map(program))
    };
    if !named.is_empty() {
        return Ok(vec![group(named.iter().collect())]);
    }
    let (auxiliary, mut programs): (Vec<_>, Vec<_>) =
        with_main.iter().partition(|file| is_auxiliary(file));
    programs.extend(fuzz_targets.iter().filter(|file| !with_main.contains(file)));
    Ok(vec![
        group(programs),
        group(public_header(&headers).into_iter().collect()),
        group(auxiliary),
    ])
}

/// The C files of a compilation `database` that lie in the working directory, by their relative paths.
fn compiled_files(database: &Path) -> Result<Vec<PathBuf>, String> {
    let here = Path::new(".").canonicalize().map_err(|error| error.to_string())?;
    let files =
        c_build::compiled_files(database)?.into_iter().filter_map(|file| file.canonicalize().ok());
    Ok(files
        .filter_map(|file| Some(file.strip_prefix(&here).ok()?.to_owned()))
        .sorted()
        .dedup()
        .collect())
}

fn is_auxiliary(file: &Path) -> bool {
    has_word(Some(file.as_os_str()), &AUXILIARY)
}

fn has_word(name: Option<&OsStr>, words: &[&str]) -> bool {
    let name = name.unwrap_or_default().to_string_lossy().to_lowercase();
    name.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

/// The wanted entries of the directory of `file`; none unless the file is a fuzz target.
fn beside_fuzz_target(file: &Path, is_wanted: impl Fn(&Path) -> bool) -> Vec<PathBuf> {
    let Some(directory) = file.parent().filter(|_| defines(file, FUZZ_TARGET)) else {
        return Vec::new();
    };
    let entries = Path::new(".").join(directory).read_dir().into_iter().flatten().flatten();
    let paths = entries.map(|entry| directory.join(entry.file_name()));
    paths.filter(|path| is_wanted(path)).sorted().collect()
}

/// The header that has the name of the project, or else the only header.
fn public_header(headers: &[PathBuf]) -> Option<&PathBuf> {
    let plain =
        |name: &OsStr| name.to_string_lossy().to_lowercase().trim_start_matches("lib").to_owned();
    let project = plain(std::env::current_dir().ok()?.file_name()?);
    let mut own = headers.iter().filter(|file| !is_auxiliary(file));
    let named =
        own.clone().find(|file| file.file_stem().is_some_and(|stem| plain(stem) == project));
    named.or_else(|| own.by_ref().exactly_one().ok())
}

/// A name for the program in `file` that is not among the `taken` ones, to which it is added.
fn unique_name(file: &Path, taken: &mut BTreeSet<String>) -> String {
    let mut stem = file.file_stem().unwrap_or_default().to_owned();
    if stem == "main" {
        let path = file.canonicalize().unwrap_or_default();
        let folders = path.ancestors().skip(1).filter_map(Path::file_name);
        stem = folders.into_iter().find(|&name| name != "src").map_or(stem, Into::into);
    }
    let stem =
        stem.to_string_lossy().replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    let mut names =
        [stem.clone()].into_iter().chain((2..).map(|number| format!("{stem}-{number}")));
    names.find(|name| taken.insert(name.clone())).expect("there is no end of names")
}
