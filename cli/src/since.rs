// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: a run on that revision writes the baseline for the run on the working tree.
//!
//! The revision is verified last, and starts from the test cases that fail in the working tree.
//! Otherwise an old bug would count as new whenever only one of the two searches happens to find it.
//! A project and the language server need their baseline from the start, so they get it first.
//!
//! If the change adds the harness, the revision's run verifies the old code with the new harness. If the
//! revision cannot be verified at all, the baseline is empty, so that every finding counts as new.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::{fs, io};

use baseline::revision::Checkout;
use baseline::{Baseline, Finding};
use project::Interruption;
use report::verdict::{EXIT_OPEN, EXIT_VIOLATED};
use test_case::TestCase;

const OPTION: &str = "--since";

/// The options that name an output. The run on the revision must not overwrite the user's files.
const OUTPUTS: [&str; 9] = [
    "--crash-file",
    "--harness",
    "--lcov",
    "--output-path",
    "--report",
    "--reproducers",
    "--witness",
    "--write-dictionary",
    "--write-sarif",
];

/// Fails unless the revision can be checked out, so that the user need not wait for this error.
pub(crate) fn require_revision(revision: &str) -> Result<(), String> {
    Checkout::new(revision)
        .map(drop)
        .map_err(|why| format!("cannot compare with {revision}: {why}"))
}

/// Verifies `revision` with `arguments`, starting from the `failing` test cases, and returns its findings.
pub(crate) fn baseline(
    revision: &str,
    arguments: &[String],
    failing: &[TestCase],
    interruption: &Interruption,
) -> Result<Baseline, String> {
    let verify = || {
        let test_cases = tempfile::NamedTempFile::new()?;
        fs::write(&test_cases, serde_json::to_vec(failing)?)?;
        let mut arguments = arguments.to_vec();
        take_revision(&mut arguments);
        EarlierRun {
            verifier: &std::env::current_exe()?,
            interruption,
            revision,
            arguments: &arguments,
            test_cases: Some(test_cases.path()),
        }
        .baseline()
    };
    let (baseline, note) =
        verify().map_err(|error| format!("cannot compare with {revision}: {error}"))?;
    if let Some(note) = note {
        eprintln!("Note: {note}");
    }
    Ok(baseline)
}

/// Removes `--since` from a command line, and returns the revision.
pub(crate) fn take_revision(arguments: &mut Vec<String>) -> Option<String> {
    take_value(OPTION, arguments)
}

/// Removes an option with its value from a command line, and returns the value.
fn take_value(option: &str, arguments: &mut Vec<String>) -> Option<String> {
    let joined = format!("{option}=");
    let at = arguments.iter().position(|it| it == option || it.starts_with(&joined))?;
    if let Some(revision) = arguments[at].strip_prefix(&joined).map(String::from) {
        arguments.remove(at);
        return Some(revision);
    }
    arguments.get(at + 1)?;
    arguments.drain(at..=at + 1).next_back()
}

/// Runs the verifier with `arguments` twice: on `revision` to write a baseline, and on the working
/// tree to compare with that baseline. Returns the exit code of the second run.
pub(crate) fn run(revision: &str, arguments: &[String]) -> Result<u8, String> {
    let failed = |error: io::Error| format!("cannot compare with {revision}: {error}");
    let verifier = std::env::current_exe().map_err(failed)?;
    let interruption = Interruption::watch()?;
    let earlier = EarlierRun {
        verifier: &verifier,
        interruption: &interruption,
        revision,
        arguments,
        test_cases: None,
    };
    let (baseline, note) = earlier.baseline().map_err(failed)?;
    if let Some(code) = interruption.exit_code() {
        return Ok(code);
    }
    let file = tempfile::NamedTempFile::new().map_err(failed)?;
    fs::write(&file, baseline.to_string()).map_err(failed)?;

    let mut current = Command::new(&verifier);
    current.args(arguments).arg("--baseline").arg(file.path());
    let status = wait_for(current, &interruption).map_err(failed)?;
    let code = status.code().ok_or(format!("the verifier has ended with {status}"))? as u8;
    // If the second run has failed too, its error is the only message.
    if let Some(note) = note.filter(|_| [0, EXIT_VIOLATED, EXIT_OPEN].contains(&code)) {
        eprintln!("Note: {note}");
    }
    Ok(code)
}

/// The verification of the earlier revision.
struct EarlierRun<'a> {
    verifier: &'a Path,
    interruption: &'a Interruption,
    revision: &'a str,
    arguments: &'a [String],
    /// A file for `--first-test-cases`.
    test_cases: Option<&'a Path>,
}

impl EarlierRun<'_> {
    /// The findings of the revision, with a note if the revision was not verified as it is.
    fn baseline(&self) -> io::Result<(Baseline, Option<String>)> {
        let revision = self.revision;
        let check_out = || Checkout::new(revision).map_err(io::Error::other);
        let first = check_out()?;
        let attempts = additions(&first, self.arguments);
        let (mut unused, mut reason) = (Some(first), None);
        for added in attempts {
            if self.interruption.exit_code().is_some() {
                break;
            }
            let checkout = unused.take().map_or_else(check_out, Ok)?;
            added.iter().try_for_each(|file| checkout.add(file))?;
            match self.verify(&checkout)? {
                Ok(baseline) if added.is_empty() => return Ok((baseline, None)),
                Ok(baseline) => {
                    let old = baseline.findings().iter().filter(|it| !lies_in(it, &added));
                    let note = format!(
                        "{revision} lacks files that this command needs, so the baseline is the \
                         old code together with the new files"
                    );
                    return Ok((Baseline::new(old.cloned()), Some(note)));
                }
                Err(error) => reason = reason.or(Some(error)),
            }
        }
        let note = reason.map(|reason| {
            format!("all findings count as new, because {revision} cannot be verified: {reason}")
        });
        Ok((Baseline::default(), note))
    }

    /// Runs the verifier in a checkout. Returns the findings, or the verifier's error message.
    fn verify(&self, checkout: &Checkout) -> io::Result<Result<Baseline, String>> {
        let scratch = tempfile::tempdir()?;
        let (baseline, errors) = (scratch.path().join("baseline"), scratch.path().join("errors"));
        let mut arguments = Vec::from_iter(self.arguments.iter().map(|it| checkout.redirected(it)));
        let mut command = Command::new(self.verifier);
        for option in OUTPUTS {
            if take_value(option, &mut arguments).is_some() {
                command.arg(option).arg(scratch.path().join(option));
            }
        }
        // The checkout has no build to test.
        while take_value("--samples-from", &mut arguments).is_some() {}
        // Nobody reads the suggestions for the revision.
        take_value("--suggest-for", &mut arguments);
        arguments.retain(|argument| argument != "--explain-unknown");
        if let Some(file) = self.test_cases {
            command.arg("--first-test-cases").arg(file);
        }
        command.args(arguments).arg("--write-baseline").arg(&baseline);
        command.current_dir(checkout.working_directory());
        command.stdout(Stdio::null()).stderr(fs::File::create(&errors)?);
        let status = wait_for(command, self.interruption)?;
        let Ok(findings) = fs::read_to_string(&baseline) else {
            let errors = checkout.restored(&fs::read_to_string(errors)?);
            return Ok(Err(match errors.split_once("rror: ") {
                Some((_, message)) => message.trim().into(),
                None => format!("the verifier has ended with {status}"),
            }));
        };
        fs::write(&baseline, checkout.restored(&findings))?;
        Ok(Baseline::read(&baseline))
    }
}

/// The sets of new files with which the revision is tried, in order, until a run succeeds.
///
/// New files are added only if needed, since a fault that they cause in old code then counts as
/// old.
fn additions(checkout: &Checkout, arguments: &[String]) -> Vec<Vec<PathBuf>> {
    // What looks like a new harness may be the old program, renamed and edited.
    if checkout.has_deleted_source() {
        return vec![Vec::new()];
    }
    let all = Vec::from_iter(checkout.new_files().iter().filter(|file| file.is_file()).cloned());
    let named = arguments.iter().filter_map(|argument| fs::canonicalize(argument).ok());
    let harnesses = Vec::from_iter(named.filter(|file| all.contains(file) && defines_entry(file)));
    let mut attempts = if harnesses.is_empty() {
        vec![Vec::new(), all]
    } else {
        // Without the harness, `-p` would choose another program of the build. The other new files
        // clash with the old ones if definitions have moved.
        vec![all, harnesses, Vec::new()]
    };
    attempts.dedup();
    attempts
}

/// Whether a file seems to define `main` or a fuzz target.
fn defines_entry(file: &Path) -> bool {
    let text = c_build::read(file).unwrap_or_default();
    c_build::defined_names(&text).iter().any(|name| ["main", c_harness::FUZZ_TARGET].contains(name))
}

/// Whether a finding may lie in one of the files, which are given by absolute paths.
fn lies_in(finding: &Finding, files: &[PathBuf]) -> bool {
    let path = Path::new(&finding.line.file);
    match path.canonicalize() {
        Ok(path) => files.iter().any(|file| file.canonicalize().is_ok_and(|file| file == path)),
        // The path may be relative to a project file.
        Err(_) => files.iter().any(|file| file.file_name() == path.file_name()),
    }
}

/// Runs `command` to its end. An interrupt or termination signal that this process receives
/// meanwhile is forwarded to the child.
fn wait_for(mut command: Command, interruption: &Interruption) -> io::Result<ExitStatus> {
    let mut child = command.spawn()?;
    interruption.passed_on(child.id(), || child.wait())
}
