// SPDX-License-Identifier: Apache-2.0
//! Runs the tests of the project once, and records the runs of all its executables.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::process::Stdio;

use file_io::console::say;
use file_io::shown;
use itertools::Itertools;
use session::SuiteRecorder;
use test_recorder::{Recordings, Runs, Stop};

use crate::programs::Program;
use crate::{Context, listed};

/// The number of lines that are shown of the output of failed tests.
const LAST_LINES: usize = 10;
/// The most bytes that are read for them.
const LAST_BYTES: u64 = 4096;

/// What has come of the tests.
#[derive(Default)]
pub(crate) struct Suite {
    /// The commands as one text; `None` if there is none.
    pub(crate) command: Option<String>,
    /// The runs of each executable, by its canonical path.
    pub(crate) runs: BTreeMap<PathBuf, Runs>,
    /// What the user is told.
    pub(crate) lines: Vec<String>,
}

impl Suite {
    /// Runs the commands of `--samples-from`, or else that of the build.
    pub(crate) fn run(context: &Context<'_>) -> Result<Self, String> {
        let mut recorder = SuiteRecorder::new(context.request)?;
        let commands = match &context.request.tests.samples_from[..] {
            [] => Vec::from_iter(context.build.test_command()),
            commands => commands.to_vec(),
        };
        let mut suite = Self::default();
        if commands.is_empty() {
            let text = "The build has no known target for tests; --samples-from COMMAND names one";
            suite.lines.push(text.into());
            return Ok(suite);
        }
        for command in commands.iter().filter(|_| context.interruption.signal() == 0) {
            say(&format!("==> {command}"));
            if let Err(error) = suite.record(command, &mut recorder, context) {
                suite.lines.push(format!("`{command}` cannot be recorded: {error}; permit ptrace"));
            }
        }
        suite.lines.extend(recorder.notes().iter().map(|note| format!("Note: {note}")));
        Ok(Self { command: Some(commands.join("; ")), ..suite })
    }

    fn record(
        &mut self,
        command: &str,
        recorder: &mut SuiteRecorder,
        context: &Context<'_>,
    ) -> io::Result<()> {
        let (log, stop) = (tempfile::tempfile()?, Stop::default());
        let output = || log.try_clone().map_or_else(|_| Stdio::null(), Stdio::from);
        let record = || recorder.record(command, output, &stop);
        let Recordings { status, executables } =
            context.interruption.stopping(|| stop.kill(), record)?;
        if status.success() && executables.is_empty() {
            let remedy = "if the tests need an option of the build, configure it and start again";
            self.lines.push(format!("`{command}` has run no program of the build; {remedy}"));
        }
        for (path, runs) in executables {
            self.runs.entry(path).or_default().merge(runs);
        }
        if !status.success() {
            let end = last_lines(&log)?;
            let heading = if end.is_empty() { "" } else { ". Its last lines:" };
            self.lines.push(format!("`{command}` has failed ({status}){heading}{end}"));
        }
        Ok(())
    }

    /// The runs of the executables of a `program`.
    pub(crate) fn runs_of(&self, program: &Program) -> Runs {
        let mut all = Runs::default();
        for runs in program.executables.iter().filter_map(|path| self.runs.get(path)) {
            all.merge(Runs { cases: runs.cases.clone(), omitted: runs.omitted });
        }
        all
    }

    /// The message about the executables that have run, and are none of the `programs`.
    pub(crate) fn describe_other_runs(&self, programs: &[Program]) -> Option<String> {
        let is_other = |path: &&PathBuf| !programs.iter().any(|it| it.executables.contains(path));
        let others = self.runs.keys().filter(is_other).map(|it| shown(c_build::resolve(it)));
        let others = Some(listed(others)).filter(|it| !it.is_empty())?;
        Some(format!("Dropped the runs of executables whose sources are not known: {others}"))
    }
}

/// Whether there are `runs`, and none has an argument or an input, as with a unit test.
pub(crate) fn needs_no_input(runs: &Runs) -> bool {
    !runs.cases.is_empty()
        && runs.omitted == 0
        && runs.cases.iter().all(|it| it.arguments.len() <= 1 && it.input.is_empty())
}

/// The end of a `log`. Each line is indented, and follows a line feed.
fn last_lines(mut log: &File) -> io::Result<String> {
    log.seek(SeekFrom::Start(log.metadata()?.len().saturating_sub(LAST_BYTES)))?;
    let mut bytes = Vec::new();
    log.take(LAST_BYTES).read_to_end(&mut bytes)?;
    let text = plain_text::decode(&bytes);
    let lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()));
    let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
    Ok(last.iter().map(|line| format!("\n  {line}")).join(""))
}
