// SPDX-License-Identifier: Apache-2.0
//! Runs one proof, or finds its result in the cache.
//!
//! The cache has two levels. The first is keyed by the arguments, and holds while no file has changed;
//! it needs no process. The second is keyed by the digest of the code that the proof reaches, which the
//! verifier prints before it starts the analysis.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Instant, SystemTime};

use report::verdict::EXIT_VIOLATED;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use crate::cache::Cache;
use crate::description::{Description, Layout};
use crate::file::Proof;
use crate::outcome::{Outcome, Output};
use crate::relocation::Relocation;
use crate::snapshot::change_time;

/// The compiler may heed the environment variables whose names have one of these parts.
const COMPILER_VARIABLES: [&str; 6] = ["PATH", "FLAGS", "CC", "CLANG", "SDK", "SYSROOT"];

pub(crate) struct Runner<'a> {
    pub(crate) verifier: &'a Path,
    pub(crate) cache: Option<&'a Cache>,
    pub(crate) writes_reports: bool,
}

/// An entry of the second level.
#[derive(Serialize, Deserialize)]
struct Entry {
    layout: Layout,
    /// [`Description::text`].
    text: String,
    output: Output,
}

impl Entry {
    /// The output with the places of a description that has the same digest.
    fn relocated(mut self, description: &Description) -> Option<Output> {
        if self.layout != description.layout {
            self.output.relocate(&Relocation::new(&self.layout, &description.layout))?;
        }
        self.output.is_report_older = self.text != description.text;
        Some(self.output)
    }
}

impl Runner<'_> {
    pub(crate) fn run<'p>(&self, proof: &'p Proof) -> Outcome<'p> {
        let (start, mut is_cached) = (Instant::now(), false);
        let output = match &proof.problem {
            Some(problem) => Err(problem.clone()),
            None => {
                self.output(proof, &mut is_cached).map_err(|it| format!("{}: {it}", proof.place))
            }
        };
        Outcome { proof, output, time: (!is_cached).then(|| start.elapsed()) }
    }

    fn output(&self, proof: &Proof, is_cached: &mut bool) -> Result<Output, String> {
        let directory = &proof.directory;
        let first_level = self.cache.map(|cache| (cache, self.key_of_arguments(cache, proof)));
        if let Some(output) =
            first_level.as_ref().and_then(|(cache, key)| cache.get_current(key, directory))
        {
            *is_cached = true;
            return Ok(output);
        }
        let start = SystemTime::now();
        let mut process =
            self.start(proof).map_err(|error| format!("cannot start the verifier: {error}"))?;
        let Some(description) = process.description() else { return process.verify() };
        let mut output = match self.cache {
            None => process.verify()?,
            Some(cache) => {
                let key = cache.key([&description.digest]);
                if let Some(output) =
                    cache.get(&key).and_then(|it: Entry| it.relocated(&description))
                {
                    *is_cached = true;
                    output
                } else {
                    let (layout, text) = (description.layout.clone(), description.text.clone());
                    let entry = Entry { layout, text, output: process.verify()? };
                    // Messages quote the files, which are read again for that.
                    let is_edited = |file| {
                        change_time(&directory.join(file)).is_some_and(|(time, _)| time > start)
                    };
                    if !entry.layout.files.iter().any(is_edited) {
                        cache.put(&key, &entry);
                    }
                    entry.output
                }
            }
        };
        if self.writes_reports {
            output.coverage.retain(|line| !description.system_headers.contains(&line.file));
            output.unreached = description.unreached;
        }
        if let Some((cache, key)) = first_level
            && let Some(dependencies) =
                description.dependencies.and_then(|it| it.with_headers(directory))
        {
            cache.put_current(&key, directory, dependencies, start, &output);
        }
        Ok(output)
    }

    fn key_of_arguments(&self, cache: &Cache, proof: &Proof) -> String {
        let variables = BTreeMap::from_iter(std::env::vars_os().filter(|(name, _)| {
            COMPILER_VARIABLES.iter().any(|part| name.to_string_lossy().contains(part))
        }));
        cache.key([&format!("{:?} {variables:?} {}", proof.arguments, self.writes_reports)])
    }

    fn start(&self, proof: &Proof) -> io::Result<Process> {
        let scratch = tempfile::tempdir()?;
        let mut command = Command::new(self.verifier);
        command.args(&proof.arguments).arg("--sarif").current_dir(&proof.directory);
        if self.writes_reports {
            command.arg("--report").arg(scratch.path().join(REPORT));
        }
        if self.writes_reports || self.cache.is_some() {
            command.arg("--describe");
        }
        if !proof.arguments.iter().any(|it| it.starts_with("--cores")) {
            command.arg("--cores=1");
        }
        let errors = File::create(scratch.path().join(ERRORS))?;
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(errors).spawn()?;
        let stdout = BufReader::new(child.stdout.take().expect("it is piped"));
        Ok(Process { child, stdout, printed: String::new(), scratch })
    }
}

/// The files that the verifier writes to its scratch directory.
const REPORT: &str = "report.html";
const ERRORS: &str = "errors";

/// A running verifier.
struct Process {
    child: Child,
    stdout: BufReader<ChildStdout>,
    /// The part of the result that has been read.
    printed: String,
    scratch: TempDir,
}

impl Process {
    /// There is none if it was not requested, or if an error or a limit came first.
    fn description(&mut self) -> Option<Description> {
        self.stdout.read_line(&mut self.printed).ok()?;
        let description = serde_json::from_str(&self.printed).ok()?;
        self.printed.clear();
        Some(description)
    }

    /// Lets the verifier go on, and returns its result or its first error.
    fn verify(mut self) -> Result<Output, String> {
        let unreadable = |error: io::Error| format!("the result cannot be read: {error}");
        // If it has ended already, its status tells why.
        let _ = writeln!(self.child.stdin.as_ref().expect("it is piped"));
        self.stdout.read_to_string(&mut self.printed).map_err(unreadable)?;
        let status = self.child.wait().map_err(unreadable)?;
        let read = |name| crate::read(&self.scratch.path().join(name)).ok();
        if !status.success() && status.code() != Some(EXIT_VIOLATED.into()) {
            return Err(first_error(&read(ERRORS).unwrap_or_default(), status));
        }
        Output::new(&self.printed, read(REPORT)).map_err(|error| unreadable(error.into()))
    }
}

impl Drop for Process {
    /// Waiting closes the standard input, at which a verifier that has not gone on ends.
    fn drop(&mut self) {
        let _ = self.child.wait();
    }
}

/// The message of a verifier that has failed.
pub(crate) fn first_error(errors: &str, status: std::process::ExitStatus) -> String {
    match ["Error: ", "error: "].iter().find_map(|prefix| errors.split_once(prefix)) {
        Some((_, rest)) => rest.split("\n\n").next().unwrap_or(rest).trim().into(),
        None => format!("the verifier ended with {status}"),
    }
}
