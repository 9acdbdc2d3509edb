// SPDX-License-Identifier: Apache-2.0
//! Runs one proof, or finds its result in the cache.
//!
//! The cache has two levels. The first is keyed by the arguments, and holds while no file has changed;
//! it needs no process. The second is keyed by the digest of the code that the proof reaches, which the
//! verifier prints before it starts the analysis. The limits are a part of the keys only for a result with an
//! open check.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{ChildStdout, Command, Stdio};
use std::time::{Duration, Instant, SystemTime};

use baseline::{Baseline, BaselineFile};
use file_io::console::warn;
use plain_text::{to_os, to_path};
use report::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use subprocess::Child;
use tempfile::TempDir;

use crate::budget::Allowance;
use crate::cache::{Cache, digest};
use crate::description::{Description, Layout};
use crate::file::Proof;
use crate::interruption::{Interruption, was_interrupted, was_killed};
use crate::outcome::{Outcome, Output};
use crate::relocation::Relocation;
use crate::snapshot::{Digests, change_time};

/// The error of a proof whose turn comes after a signal.
pub(crate) const NOT_RUN: &str = "not run, because of a signal";

pub(crate) struct Runner<'a> {
    pub(crate) verifier: &'a Path,
    pub(crate) cache: Option<&'a Cache>,
    pub(crate) writes_reports: bool,
    /// The options with which each proof is compared with a revision; empty without `--since`. The verifier then
    /// keeps its own results.
    pub(crate) comparison: Vec<String>,
    /// The proofs of that revision, if its project file is another.
    pub(crate) old_proofs: Vec<Proof>,
    pub(crate) interruption: &'a Interruption,
    /// The digests of the files. The files no longer change once the sources are generated.
    pub(crate) digests: Digests,
}

/// A cached result that is keyed by the digest of the code that its proof reaches.
#[derive(Serialize, Deserialize)]
struct Entry {
    layout: Layout,
    /// The digest of the whole preprocessed text when the proof ran ([`Description::text`]). If the
    /// current digest differs, the cached HTML report shows outdated sources.
    text: String,
    output: Output,
}

impl Entry {
    /// The cached output with its source positions updated to the current `description`, which must
    /// have the same digest. `None` if a position cannot be mapped.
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
        let output = self.output(proof, &mut is_cached).map_err(|error| placed(proof, error));
        Outcome { proof, output, time: (!is_cached).then(|| start.elapsed()) }
    }

    fn output(&self, proof: &Proof, is_cached: &mut bool) -> Result<Output, String> {
        if !self.comparison.is_empty() || proof.problem.is_some() {
            return self.start(proof, Allowance::default())?.verify();
        }
        let (directory, (limits, arguments)) =
            (&proof.directory, proof.limits_and_other_arguments());
        let first_level =
            self.cache.map(|cache| (cache, cache.key_in_environment(&format!("{arguments:?}"))));
        let known = first_level.as_ref().and_then(|(cache, key)| {
            let get = |key: String| cache.get_current(&key, directory, &self.digests);
            keys(key, &limits).into_iter().find_map(get)
        });
        if let Some(output) = known {
            *is_cached = true;
            return Ok(output);
        }
        let (start, mut process) = (SystemTime::now(), self.start(proof, Allowance::default())?);
        let Some(description) = process.question::<Description>() else { return process.verify() };
        let mut output = match self.cache {
            None => process.verify()?,
            Some(cache) => {
                let keys = keys(&cache.key([&description.digest]), &limits);
                let get = |key: &String| cache.get::<Entry>(key)?.relocated(&description);
                if let Some(output) = keys.iter().find_map(get) {
                    *is_cached = true;
                    output
                } else {
                    let (layout, text) = (description.layout.clone(), description.text.clone());
                    let entry = Entry { layout, text, output: process.verify()? };
                    // Messages quote the files, which are read again for that.
                    let is_edited = |file| {
                        change_time(&directory.join(to_path(file)))
                            .is_some_and(|(time, _)| time > start)
                    };
                    if !entry.layout.files.iter().any(is_edited) && !entry.output.is_cut_short {
                        cache.put(key_for(&keys, &entry.output), &entry).unwrap_or_else(warn);
                    }
                    entry.output
                }
            }
        };
        output.coverage.retain(|line| !description.system_headers.contains(&line.file));
        output.unreached = description.unreached;
        if let Some((cache, key)) = first_level.filter(|_| !output.is_cut_short)
            && let Some(dependencies) =
                description.dependencies.and_then(|it| it.with_headers(directory))
        {
            let keys = keys(&key, &limits);
            cache
                .put_current(key_for(&keys, &output), directory, dependencies, start, &output)
                .unwrap_or_else(warn);
        }
        Ok(output)
    }

    pub(crate) fn start(&self, proof: &Proof, allowance: Allowance) -> Result<Process<'_>, String> {
        if let Some(problem) = &proof.problem {
            return Err(problem.clone());
        }
        if self.interruption.exit_code().is_some() {
            return Err(NOT_RUN.into());
        }
        self.spawn(proof, allowance).map_err(|error| format!("cannot start the verifier: {error}"))
    }

    /// The arguments that the revision has for a `proof`, with the current limits; none if they are the same.
    fn old_arguments<'p>(&'p self, proof: &'p Proof) -> Vec<&'p str> {
        let Some(old) = self.old_proofs.iter().find(|old| old.name == proof.name) else {
            return Vec::new();
        };
        let mut arguments = old.limits_and_other_arguments().1;
        if arguments == proof.limits_and_other_arguments().1 {
            return Vec::new();
        }
        for option in ["--timelimit", "--memlimit"] {
            arguments.extend(proof.option(option).into_iter().flat_map(|limit| [option, limit]));
        }
        arguments.extend(default_cores(old));
        arguments
    }

    fn spawn(&self, proof: &Proof, allowance: Allowance) -> io::Result<Process<'_>> {
        let scratch = tempfile::tempdir()?;
        let mut command = Command::new(self.verifier);
        command
            .args(proof.arguments.iter().map(to_os))
            .arg("--sarif")
            .current_dir(&proof.directory);
        if self.comparison.is_empty() {
            command.arg("--write-baseline").arg(scratch.path().join(BASELINE));
            // A later run may want the report of a result in the cache.
            if self.writes_reports || self.cache.is_some() {
                command.arg("--report").arg(scratch.path().join(REPORT)).arg("--describe");
            }
        }
        command.args(self.comparison.iter().map(to_os)).args(allowance.arguments());
        command
            .args(self.old_arguments(proof).iter().map(|it| to_os(format!("--old-argument={it}"))));
        if let Some(cache) = self.cache {
            command.arg("--cache").arg(cache.directory());
        }
        command.args(default_cores(proof));
        let errors = File::create(scratch.path().join(ERRORS))?;
        let mut child =
            subprocess::spawn(command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(errors))?;
        let stdout = BufReader::new(child.stdout.take().expect("it is piped"));
        Ok(Process {
            child,
            stdout,
            printed: String::new(),
            scratch,
            interruption: self.interruption,
        })
    }
}

/// The argument that gives a `proof` one core, unless it names a number.
fn default_cores(proof: &Proof) -> Option<&'static str> {
    proof.option("--cores").is_none().then_some("--cores=1")
}

/// The `error` of a `proof`, with the place of that.
pub(crate) fn placed(proof: &Proof, error: String) -> String {
    let has_place = proof.problem.is_some() || error == NOT_RUN;
    if has_place { error } else { format!("{}: {error}", proof.place) }
}

/// Two cache keys: one for a result that holds under any limits, and one for a result under
/// `limits`.
fn keys(key: &str, limits: &str) -> [String; 2] {
    [key.into(), digest([key, limits])]
}

/// Chooses which of the two cache [`keys`] `output` is stored under.
fn key_for<'k>([general, limited]: &'k [String; 2], output: &Output) -> &'k str {
    if output.is_finished() { general } else { limited }
}

/// The name of the HTML report in the scratch directory of a proof.
const REPORT: &str = "report.html";
const ERRORS: &str = "errors";
const BASELINE: &str = "baseline";

/// A running verifier.
pub(crate) struct Process<'r> {
    child: Child,
    stdout: BufReader<ChildStdout>,
    /// The part of the result that has been read.
    printed: String,
    scratch: TempDir,
    interruption: &'r Interruption,
}

impl Process<'_> {
    /// Reads what the verifier prints with `--describe` or `--in-project` before it waits. `None` if it asks
    /// nothing, as after an error or a limit.
    pub(crate) fn question<T: DeserializeOwned>(&mut self) -> Option<T> {
        let read = || self.stdout.read_line(&mut self.printed);
        self.interruption.passed_on(self.child.id(), read).ok()?;
        let question = serde_json::from_str(&self.printed).ok()?;
        self.printed.clear();
        Some(question)
    }

    /// The CPU time that the verifier has used.
    pub(crate) fn cpu_time(&self) -> Duration {
        self.child.usage().cpu_time
    }

    /// Gives the verifier the `reply` for which it may be waiting, and reads its output. Returns the CPU time of that.
    pub(crate) fn proceed(&mut self, reply: &str) -> io::Result<Duration> {
        let before = self.cpu_time();
        // If it has ended already, its status tells why.
        let _ = self.child.stdin.take().map(|mut stdin| writeln!(stdin, "{reply}"));
        let read = || self.stdout.read_to_string(&mut self.printed);
        self.interruption.passed_on(self.child.id(), read)?;
        Ok(self.cpu_time().saturating_sub(before))
    }

    /// Lets the verifier run the proof, and waits for it. Returns its parsed result or its first error message.
    pub(crate) fn verify(mut self) -> Result<Output, String> {
        let unreadable = |error: io::Error| format!("the result cannot be read: {error}");
        self.proceed("").map_err(unreadable)?;
        let status = self.child.wait().map_err(unreadable)?;
        let read = |name| file_io::read_text(&self.scratch.path().join(name)).ok();
        let is_interrupted = was_interrupted(status);
        if was_killed(status) && self.interruption.exit_code().is_none() {
            return Err(format!("the verifier was killed ({status}); run the proof again"));
        }
        let codes = [0, EXIT_VIOLATED, EXIT_OPEN, EXIT_INCOMPLETE].map(|code| Some(code.into()));
        if !codes.contains(&status.code()) && !is_interrupted {
            return Err(first_error(&read(ERRORS).unwrap_or_default(), status));
        }
        let file = self.scratch.path().join(BASELINE);
        let baseline =
            if file.exists() { BaselineFile::read(&file)?.into_run() } else { Baseline::default() };
        let mut output = Output::new(&self.printed, read(REPORT), baseline)
            .map_err(|error| unreadable(error.into()))?;
        output.is_cut_short = is_interrupted || output.answer().is_none() && !file.exists();
        Ok(output)
    }
}

impl Drop for Process<'_> {
    /// Waits for the verifier. Waiting closes its standard input, which ends a verifier that has
    /// not been told to continue.
    fn drop(&mut self) {
        let _ = self.child.wait();
    }
}

/// The message of a verifier that has failed, given its standard error.
pub fn first_error(errors: &str, status: std::process::ExitStatus) -> String {
    match ["Error: ", "error: "].iter().find_map(|prefix| errors.split_once(prefix)) {
        Some((_, rest)) => rest.split("\n\n").next().unwrap_or(rest).trim().into(),
        None => format!("the verifier ended with {status}"),
    }
}
