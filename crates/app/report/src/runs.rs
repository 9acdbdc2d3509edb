// SPDX-License-Identifier: Apache-2.0
//! What runs of test cases have shown: the commands that reproduce violations, and the lines that were reached.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use serde::Serialize;
use serde_json::{Value, json};

use crate::checks::CheckResult;
use crate::count;
use crate::lcov::FileCoverage;

/// The most lines of a reproducing program that are shown.
const MAX_PROGRAM_LINES: usize = 60;

/// The rank of a violation in the output. Earlier variants are listed first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Priority {
    /// A test case alone leads to a fault that ends the run, such as a memory error.
    FromInput,
    /// A fault that ends the run follows a failed library call.
    AfterFailedCall,
    /// A fault that ends the run follows a signal from outside.
    AfterSignal,
    /// The violation has a counterexample path, but no test case.
    #[default]
    WithoutTestCase,
    /// Execution continues after the undefined behaviour, as after a signed overflow.
    Survived,
}

/// A test case that shows a violation.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Reproducer {
    /// The shell commands that create the files of the test case and run the program. A line that
    /// starts with `#` stands for contents that are too long to be shown.
    pub commands: Vec<String>,
    /// The C program that the commands run, if the violation is in a varied unit test.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// The call that has to fail, as a phrase such as "call number 3 of `malloc`".
    pub failing_call: Option<String>,
    /// What that call does if it reports no ordinary error, as a phrase such as "transfer only one byte".
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mishap: Option<String>,
    /// A sentence that says whether the violation needs a signal or a particular schedule of threads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timing: Option<String>,
    /// The place of the first use of an uninitialised value on the way to the violation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uninitialized: Option<String>,
    /// Whether the commands name a path outside the folder in which they are run.
    pub names_outside_path: bool,
    /// The rank of the violation in the output.
    pub priority: Priority,
    /// The folder to which the test case has been written.
    pub folder: Option<String>,
}

impl Reproducer {
    /// The lines that show the test case in a diagnostic.
    pub fn lines(&self) -> Vec<String> {
        let failure = self
            .failing_call
            .as_ref()
            .map(|call| format!("let {call} {}, and ", self.mishap.as_deref().unwrap_or("fail")));
        let run = match self.program {
            Some(_) => "run this program, built like your tests:",
            None => "run your build in an empty folder:",
        };
        let mut lines = vec![format!("To reproduce it, {}{run}", failure.unwrap_or_default())];
        let program = Vec::from_iter(self.program.iter().flat_map(|it| it.lines()));
        let is_cut = program.len() > MAX_PROGRAM_LINES;
        lines.extend(
            program
                .iter()
                .take(MAX_PROGRAM_LINES)
                .map(|line| format!("  {line}").trim_end().to_owned()),
        );
        lines.extend(is_cut.then(|| "  ...".into()));
        // A program that needs neither files nor variables needs no command.
        if self.program.is_none()
            || self.commands.len() > 1
            || self.commands.iter().any(|it| it.contains('='))
        {
            lines.extend(self.program.iter().map(|_| "Run it in an empty folder:".into()));
            lines.extend(self.commands.iter().map(|command| format!("  {command}")));
        }
        lines.extend(self.timing.clone());
        lines.extend(self.uninitialized.iter().map(|place| {
            format!("The run uses an uninitialized value at {place}, so your build may need -ftrivial-auto-var-init=pattern.")
        }));
        if self.names_outside_path {
            lines.push("Take care: the program may act on the path outside that folder. --confirm prevents that.".into());
        }
        match self.folder_line() {
            Some(line) => lines.push(line),
            None if is_cut || self.commands.iter().any(|command| command.starts_with('#')) => {
                lines.push("--reproducers DIR writes the whole test case.".into());
            }
            None => {}
        }
        lines
    }

    /// The line that names the folder of the test case, if it has been written.
    pub(crate) fn folder_line(&self) -> Option<String> {
        self.folder.as_ref().map(|folder| format!("The test case is in {folder}"))
    }
}

/// The run of one of the user's sample commands.
#[derive(Clone, Debug, Serialize)]
pub struct SampleResult {
    /// The command line as it was given to `--sample`.
    pub command: String,
    /// The status with which the program has ended, if it has exited.
    pub exit_code: Option<u8>,
    /// How the run ended if the program did not exit, as a phrase such as "fails the check at
    /// a.c:3:5".
    pub ending: Option<String>,
    /// The standard output of the run. Invalid UTF-8 is replaced.
    pub output: String,
}

/// The totals of all concrete runs on test cases: their number, the results of the samples, and the
/// line coverage.
#[derive(Clone, Debug, Default)]
pub struct Runs {
    /// The number of runs.
    pub count: u64,
    /// The runs of the samples, in their order.
    pub samples: Vec<SampleResult>,
    /// The coverage of each file. What a run has reached has the count 1.
    pub files: BTreeMap<String, FileCoverage>,
    /// Whether the program is a unit test, whose proofs hold only for its own values.
    pub is_unit_test: bool,
    /// Whether the search has varied a call of a unit test, or one in a real state, in each changed function.
    pub varies_change: bool,
}

impl Runs {
    /// The coverage as a tracefile of lcov.
    pub fn lcov(&self) -> String {
        self.files.iter().map(|(name, file)| file.record(&plain_text::to_path(name))).collect()
    }

    /// The numbers of the lines that were reached, and of all lines.
    pub fn reached_and_all(&self) -> (usize, usize) {
        let reached = self.files.values().map(FileCoverage::reached_lines).sum();
        (reached, self.files.values().map(|file| file.lines.len()).sum())
    }

    /// The lines with an open check that no run has reached.
    fn unreached<'c>(&self, checks: &'c [CheckResult]) -> BTreeSet<(&'c str, u32)> {
        let open = checks.iter().filter(|check| check.needs_review());
        let places = open.map(|check| (&*check.source.location.file, check.source.location.line));
        places
            .filter(|&(file, line)| {
                self.files.get(file).and_then(|it| it.lines.get(&line)) == Some(&0)
            })
            .collect()
    }

    /// The lines of the printed result. With `lists_open`, they name the open lines that no run has reached.
    pub(crate) fn text(&self, checks: &[CheckResult], lists_open: bool) -> Vec<String> {
        let ((reached, all), unreached) = (self.reached_and_all(), self.unreached(checks));
        let runs = count(self.count, "run");
        let mut lines = vec![format!("Tested: {runs} reached {reached} of {all} lines with code")];
        if unreached.is_empty() {
            return lines;
        }
        let open_lines = count(unreached.len(), "open line");
        if !lists_open {
            lines[0] += &format!(", and missed {open_lines}");
            return lines;
        }
        lines.push(format!("Reached by no run: {open_lines}"));
        for (file, places) in &unreached.iter().chunk_by(|(file, _)| *file) {
            lines.push(format!("  {file}: {}", places.map(|(_, line)| line).join(", ")));
        }
        lines
    }

    pub(crate) fn json(&self, checks: &[CheckResult]) -> Value {
        let (reached, all) = self.reached_and_all();
        let unreached = self
            .unreached(checks)
            .into_iter()
            .map(|(file, line)| json!({"file": file, "line": line}));
        json!({
            "count": self.count,
            "samples": self.samples,
            "lines_with_code": all,
            "reached_lines": reached,
            "unreached_open_lines": Value::from_iter(unreached),
        })
    }
}
