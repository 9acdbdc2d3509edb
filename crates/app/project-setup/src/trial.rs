// SPDX-License-Identifier: Apache-2.0
//! Loads a program, and tries its recorded runs, in a process of its own.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use file_io::console::say;
use file_io::shown;
use plain_text::{from_os, to_os, to_path};
use report::EXIT_VIOLATED;
use session::{WITHHELD, read_recorded, recorded_text};

use crate::programs::{Program, Purpose};
use crate::suite::{Suite, needs_no_input};
use crate::{Context, RECORDINGS};

/// The limit of a trial, which only has to load a program and to run its tests.
const TRIAL_LIMIT: &str = "--steplimit=3G";
/// The same for a unit test, of which many are tried.
const TEST_LIMIT: &str = "--steplimit=1500M";
/// The limit of a trial that only loads a program.
const LOAD_LIMIT: &str = "--steplimit=1M";
/// The most bytes of the runs that are tried.
const MAX_TRIED_BYTES: usize = 64 << 20;

const VARIED: &str = "; what it passes into the library is varied";
const NO_INPUT: &str = "; its tests give it no input";

/// What has come of loading a program, and of trying its runs.
#[derive(Default)]
pub(crate) struct Trial {
    /// The file of its runs, if there are any.
    pub(crate) recording: Option<PathBuf>,
    /// Whether it is a unit test that has been run.
    pub(crate) is_unit_test: bool,
    /// The contents of that file, unless it was there before.
    contents: Option<Vec<u8>>,
    /// The lines that the runs have reached.
    pub(crate) reached: BTreeSet<(PathBuf, u32)>,
    /// What the user is told about the runs, as the end of a sentence.
    pub(crate) remark: String,
    /// The notes on the private files that the runs have not got.
    pub(crate) withheld: Vec<String>,
}

impl Trial {
    /// Tries a `program`.
    ///
    /// # Errors
    /// Why it cannot be verified.
    pub(crate) fn of(
        context: &Context<'_>,
        program: &Program,
        suite: &Suite,
    ) -> Result<Self, String> {
        if let Some(problem) = &program.problem {
            return Err(problem.clone());
        }
        say(&format!("==> trying {}", program.name));
        let mut trial = Self::default();
        if !program.has_command_line || !trial.try_runs(context, program, suite)? {
            verify(context, program, &[LOAD_LIMIT.into(), "--quiet".into()])?;
        }
        Ok(trial)
    }

    /// Keeps the runs that reach new code. Returns whether the program has been loaded for that.
    fn try_runs(
        &mut self,
        context: &Context<'_>,
        program: &Program,
        suite: &Suite,
    ) -> Result<bool, String> {
        let scratch =
            tempfile::tempdir().map_err(|error| format!("cannot create a directory: {error}"))?;
        let [all, useful, lines] = ["all", "useful", "lines"].map(|it| scratch.path().join(it));
        let option = |name: &str, path: &Path| format!("--{name}={}", from_os(path));
        self.is_unit_test = program.purpose == Purpose::Test;
        let limits: &[&str] =
            if self.is_unit_test { &[TEST_LIMIT, "--unit-test"] } else { &[TRIAL_LIMIT] };
        let mut options =
            Vec::from_iter(limits.iter().map(|&it| it.into()).chain([option("lcov", &lines)]));
        let (file, runs) = (file_for(&program.name), suite.runs_of(program));
        if file.exists() {
            options.push(option("recorded", &file));
            let is_loaded = self.run(context, program, &options, &lines).is_ok();
            self.remark = format!("; kept its runs in {}", shown(&file));
            if !runs.cases.is_empty() {
                self.remark += ", so the new ones are not written";
            }
            self.recording = Some(file);
            return Ok(is_loaded);
        }
        let has_files =
            runs.cases.iter().any(|it| it.files.values().any(|it| !it.contents.is_empty()));
        if self.is_unit_test && (needs_no_input(&runs) && !has_files || runs.cases.is_empty()) {
            self.remark = VARIED.into();
            return Ok(self.run(context, program, &options, &lines).is_ok());
        }
        let mut bytes = 0;
        let fitting = runs.cases.iter().take_while(|case| {
            bytes += case.size();
            bytes <= MAX_TRIED_BYTES
        });
        let tried = &runs.cases[..fitting.count()];
        let too_large = match runs.omitted + runs.cases.len() - tried.len() {
            0 => String::new(),
            count => format!("; runs that read too much to be kept: {count}"),
        };
        let advice = "so add a command to its `samples`";
        let Some(command) = suite.command.as_ref().filter(|_| !tried.is_empty()) else {
            self.remark = format!("; no run of it was recorded, {advice}{too_large}");
            return Ok(false);
        };
        std::fs::write(&all, recorded_text(tried))
            .map_err(|error| format!("cannot write {}: {error}", shown(&all)))?;
        options.extend([option("recorded", &all), option("write-recorded", &useful)]);
        let result = self.run(context, program, &options, &lines);
        let kept = result.as_ref().map_or(0, |()| read_recorded(&useful).map_or(0, |it| it.len()));
        let runs_without_input = needs_no_input(&runs);
        let (runs, count) = (format!("its runs under `{command}`"), tried.len());
        self.remark = match &result {
            Err(error) => format!("; {runs} cannot be used: {error}"),
            // Every verification makes such a run.
            Ok(()) if kept == 0 && runs_without_input => NO_INPUT.into(),
            Ok(()) if kept == 0 => {
                format!(
                    "; none of {runs} reaches new code in the verifier ({count} tried), {advice}"
                )
            }
            Ok(()) => {
                format!("; {runs} that reach new code are in {}: {kept} of {count}", shown(&file))
            }
        } + &too_large;
        if kept > 0 {
            self.contents = Some(file_io::read_bytes(&useful, file_io::MAX_TEXT_BYTES)?);
            self.recording = Some(file);
        }
        Ok(result.is_ok())
    }

    /// Verifies the `program` with `options` that write a `tracefile`.
    fn run(
        &mut self,
        context: &Context<'_>,
        program: &Program,
        options: &[String],
        tracefile: &Path,
    ) -> Result<(), String> {
        let output = verify(context, program, options)?;
        self.withheld = output.lines().filter(|it| it.contains(WITHHELD)).map(Into::into).collect();
        let mut file = PathBuf::new();
        for line in file_io::read_text(tracefile).unwrap_or_default().lines() {
            if let Some(name) = line.strip_prefix("SF:") {
                file = c_build::resolve(&to_path(name));
            } else if let Some((number, count)) =
                line.strip_prefix("DA:").and_then(|it| it.split_once(','))
                && count != "0"
            {
                self.reached.extend(number.parse().map(|number| (file.clone(), number)));
            }
        }
        Ok(())
    }

    /// The file of its runs with the contents, if that is yet to be written.
    pub(crate) fn into_new_file(self) -> Option<(PathBuf, Vec<u8>)> {
        self.recording.zip(self.contents)
    }
}

/// The file for the runs of the program with this `name`: one that has runs, or a new one.
fn file_for(name: &str) -> PathBuf {
    let names = (1..).map(|number| match number {
        1 => format!("{name}.jsonl"),
        _ => format!("{name}.{number}.jsonl"),
    });
    let has_runs = |file: &Path| read_recorded(file).is_ok_and(|runs| !runs.is_empty());
    let mut files = names.map(|name| Path::new(RECORDINGS).join(name));
    files
        .find(|it| it.symlink_metadata().is_err() || has_runs(it))
        .expect("there is no end of names")
}

/// Runs the verifier on a `program` with further `options`, and returns its output.
fn verify(context: &Context<'_>, program: &Program, options: &[String]) -> Result<String, String> {
    if context.interruption.signal() != 0 {
        return Err("interrupted".into());
    }
    let (request, settings) = (context.request, context.settings.iter());
    let mut arguments =
        Vec::from_iter(settings.filter(|it| !it.is_limit()).map(|it| it.argument()));
    arguments.extend(context.build.database.iter().map(|it| format!("-p{}", from_os(it))));
    arguments.extend(request.built_since.map(|it| format!("--built-since={it}")));
    arguments
        .extend(request.tests.allow_file.iter().map(|it| format!("--allow-file={}", from_os(it))));
    let cores = request.analysis.config.cores;
    arguments.extend((cores > 0).then(|| format!("--cores={cores}")));
    let mut command = Command::new(context.verifier);
    command.args(&program.sources).args(arguments.iter().chain(options).map(to_os));
    let output = subprocess::output(command.stdin(Stdio::null()));
    let output = output.map_err(|error| format!("cannot start the verifier: {error}"))?;
    if output.status.success() || output.status.code() == Some(EXIT_VIOLATED.into()) {
        return Ok(plain_text::decode(&output.stdout));
    }
    Err(project::first_error(&String::from_utf8_lossy(&output.stderr), output.status))
}
