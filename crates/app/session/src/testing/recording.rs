// SPDX-License-Identifier: Apache-2.0
//! `--samples-from`: the runs of the program under the project's own tests.

use std::process::{Command, Stdio};

use algo_fuzz::Report;
use cfa::Source;
use itertools::Itertools;
use report::Summary;
use test_case::TestCase;
use test_recorder::{Recording, Strings};

use super::Samples;
use super::privacy::Privacy;
use super::recorded::line_of;
use crate::Failure;

/// A shorter string occurs in too many executables to tell them apart.
const MIN_LITERAL: usize = 3;

/// The most bytes of the test cases in the file of `--write-recorded`, which is meant to be committed.
pub(super) const MAX_WRITTEN_BYTES: usize = 1 << 20;

/// How the notes on private files and variables begin.
pub const WITHHELD: &str = "the runs do not get your private";

impl Samples {
    /// The text for `--write-recorded`: the recorded runs that have reached new code, as far as they fit. The files
    /// of the machine, outside the working directory, are left out.
    pub(super) fn useful_recordings(&self, report: &Report) -> String {
        let (all, mut room, mut text) = (self.recorded_cases(), MAX_WRITTEN_BYTES, String::new());
        for case in report.recorded.kept.iter().map(|&index| &all[index]) {
            if let Some(rest) = room.checked_sub(case.size()) {
                text += &line_of(TestCase { system_files: Default::default(), ..case.clone() });
                room = rest;
            }
        }
        text
    }

    /// Runs a shell `command`, and adds its runs of the program that has these `sources`. Each of
    /// its two output streams goes to an `output`.
    pub(crate) fn record(
        &mut self,
        command: &str,
        sources: &[Source],
        output: impl Fn() -> Stdio,
    ) -> Result<(), Failure> {
        let failed =
            |why: String| Failure::Usage(format!("cannot use --samples-from {command:?}: {why}"));
        let shell = shell(command, output);
        self.privacy.begin_tests();
        let literals = sources.iter().map(literals).collect_vec();
        let mut recording =
            test_recorder::record(shell, &literals, &*self.privacy).map_err(|error| {
                failed(format!("{error}; permit ptrace, or give each run with --sample"))
            })?;
        if recording.executables.is_empty() {
            return Err(failed(format!(
                "it has ended ({}) without running a build of these sources; name a command that \
                 runs the program in its build folder",
                recording.status
            )));
        }
        let all = recording.cases.len();
        recording.cases.retain(|case| !self.privacy.has_private_input(case));
        self.private_runs += all - recording.cases.len();
        self.recordings.push((command.to_owned(), recording));
        Ok(())
    }

    /// Says what was recorded, how much of it was of use, and what was left out as private.
    pub(super) fn describe_recordings(&self, report: &Report, summary: &mut Summary) {
        let (directory, mut all) = (std::env::current_dir().unwrap_or_default(), 0);
        for (command, Recording { status, executables, cases, omitted }) in &self.recordings {
            let files = executables.iter().map(|it| it.strip_prefix(&directory).unwrap_or(it));
            let (files, count) = (files.map(|file| file.display()).join(", "), cases.len());
            summary.notes.push(format!("distinct runs of {files} under {command:?}: {count}"));
            all += count;
            if !status.success() {
                summary.warnings.push(format!("{command:?} has failed ({status})"));
            }
            if *omitted > 0 {
                let text =
                    format!("{omitted} of the runs under {command:?} read too much to be kept");
                summary.warnings.push(text);
            }
        }
        summary.warnings.extend(self.missing_files.iter().map(|file| {
            format!("the recorded runs need {file}, which is missing, or has changed and is private; build the project, or pass --allow-file")
        }));
        summary.notes.extend(withheld_notes(&self.privacy, self.private_runs));
        let (tried, kept) = (report.recorded.tried, report.recorded.kept.len());
        if all > 0 {
            summary
                .notes
                .push(format!("recorded runs that reach new code, and are samples: {kept}"));
        }
        if tried < all {
            summary.warnings.push(format!("{} of the recorded runs were not tried", all - tried));
        }
    }
}

/// The shell that runs a test `command`. Each of its two output streams goes to an `output`.
pub(super) fn shell(command: &str, output: impl Fn() -> Stdio) -> Command {
    let mut shell = Command::new("sh");
    shell
        .arg("-c")
        .arg(plain_text::to_os(command))
        .stdin(Stdio::null())
        .stdout(output())
        .stderr(output());
    // LeakSanitizer fails in a process that is traced.
    shell.env("LSAN_OPTIONS", "detect_leaks=0");
    shell
}

/// The notes on what the runs have not got. `private_runs` were left out for their input.
pub(super) fn withheld_notes(privacy: &Privacy, private_runs: usize) -> Vec<String> {
    let mut notes = Vec::new();
    let dropped = match private_runs {
        0 => String::new(),
        count => format!("; runs that are left out for that: {count}"),
    };
    for (kind, names, remedy) in [
        ("variables", privacy.withheld_variables(), format!("{dropped}; --allow-variable NAME")),
        ("files", privacy.withheld_files(), "; --allow-file PATH".into()),
    ] {
        if !names.is_empty() {
            let names = report::text::some_of(&Vec::from_iter(names.iter().map(String::as_str)), 3);
            notes.push(format!("{WITHHELD} {kind}: {names}{remedy} permits one"));
        }
    }
    notes
}

/// The strings by which a build of `source` can be recognised: the plain literals in its functions and
/// tables, and its name, which a symbol table has.
pub fn literals(source: &Source) -> Strings {
    let mut literals = Strings::from_iter(source.name.rsplit('/').next().map(Vec::from));
    let mut depth = 0;
    for token in c_syntax::tokenize(&source.text) {
        depth += i32::from(token.text == "{") - i32::from(token.text == "}");
        if depth > 0
            && let Some(text) = token.text.strip_prefix('"').and_then(|it| it.strip_suffix('"'))
        {
            literals.insert(text.replace("\\n", "\n").replace("\\t", "\t").trim().into());
        }
    }
    literals.retain(|literal| literal.len() >= MIN_LITERAL && !literal.contains(&b'\\'));
    literals
}
