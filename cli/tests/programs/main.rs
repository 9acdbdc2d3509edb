// SPDX-License-Identifier: Apache-2.0
//! File tests: each `FOLDER/NAME.c` beside this file is verified and compared with its header.
//!
//! The header consists of the leading `//` lines of the file:
//!
//! | Directive | Meaning |
//! |---|---|
//! | `// expect: V` | the verdict: `TRUE`, `FALSE`, `UNKNOWN`, or `ERROR` for rejected input |
//! | `// run: ARGS` | one run with these arguments; repeatable; by default one run without any. The step limit is 60G unless they set one, and `--list-open` is added unless they choose an output |
//! | `// output: TEXT` | standard output or standard error contains `TEXT`; repeatable |
//! | `// no-output: TEXT` | neither contains `TEXT`; repeatable |
//! | `// compilers: NAMES` | in `c23`: `tests/it/compilers.rs` compiles and runs it with these |
//!
//! `NAME.part.c` is a second translation unit of `NAME.c`. `UNKNOWN` and `ERROR` require an
//! `output` directive with the reason, so that a timeout cannot pass a test.
//! The portfolio gives `UNKNOWN` only when all its engines have ended. If that is slow, a test of a model names one engine:
//! `--preset bmc-sat` would prove or refute a bounded program if the model were wrong. A test of the soundness of an engine must run that engine.
//! The test `library/FOLDER/NAME` expects the same verdict of each run from the library. By default only a few programs have
//! that test; in the [long run](random_tests), all have.
//! A program whose compiler is not installed is skipped, except on a build server.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::{RwLock, RwLockReadGuard};

use libtest_mimic::{Arguments, Failed, Trial};
use session::{Failure, VerdictLine};
use verifier::Error;

/// One in so many programs is also verified through the library in the short run.
const LIBRARY_SHARE: usize = 40;

fn main() -> ExitCode {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/programs");
    let folders = entries(&root).into_iter().filter(|path| path.is_dir());
    let (mut trials, mut of_library) = (Vec::new(), Vec::new());
    for path in folders.flat_map(|folder| entries(&folder)) {
        let name = path.strip_prefix(&root).unwrap().to_string_lossy().into_owned();
        let Some(name) = name.strip_suffix(".c").filter(|it| !it.ends_with(".part")) else {
            continue;
        };
        let is_skipped = std::env::var_os("CI").is_none() && lacks_compiler(&path);
        let same = path.clone();
        let trial = Trial::test(format!("library/{name}"), move || check_library(&same));
        of_library.push(trial.with_ignored_flag(is_skipped));
        trials.push(Trial::test(name, move || check(&path)).with_ignored_flag(is_skipped));
    }
    let step = if random_tests::is_long_run() { 1 } else { LIBRARY_SHARE };
    trials.extend(of_library.into_iter().step_by(step));
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// Whether a program is verified with `--cc NAME` or for a bare-metal `--target`, and the compiler is not
/// installed.
fn lacks_compiler(path: &Path) -> bool {
    let compiler = |run: &str| {
        let value = |option| run.split_once(option)?.1.split(' ').next();
        let target = value("--target ").filter(|target| ["arm-none-eabi", "avr"].contains(target));
        value("--cc ").map(String::from).or(target.map(|target| format!("{target}-gcc")))
    };
    directives(path, "run")
        .iter()
        .filter_map(|run| compiler(run))
        .any(|name| Command::new(name).arg("--version").output().is_err())
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// The values of the directives with a `name` in the header of a program.
fn directives(path: &Path, name: &str) -> Vec<String> {
    let text = String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned();
    let header = text.lines().map_while(|line| line.strip_prefix("//"));
    header
        .filter_map(|line| Some(line.trim().strip_prefix(name)?.strip_prefix(':')?.trim().into()))
        .collect()
}

/// The arguments of each run in the header of a program.
fn runs(path: &Path) -> Vec<String> {
    let runs = directives(path, "run");
    if runs.is_empty() { vec![String::new()] } else { runs }
}

/// All arguments of `cpa-verify` for a run with these `arguments`, in the folder of the program.
fn command_line(path: &Path, arguments: &str) -> Vec<String> {
    let outputs = ["--json", "--sarif", "--quiet", "-q", "--list-open"];
    let chooses_output = arguments.split_whitespace().any(|word| outputs.contains(&word));
    let units = [path.to_owned(), path.with_extension("part.c")];
    let units = units.iter().filter(|file| file.exists());
    let mut all = vec!["--cores", "1"];
    all.extend((!arguments.contains("--steplimit")).then_some("--steplimit=60G"));
    all.extend((!chooses_output).then_some("--list-open"));
    all.extend(arguments.split_whitespace());
    all.extend(units.filter_map(|file| file.file_name()?.to_str()));
    all.into_iter().map(String::from).collect()
}

/// Keeps `folder` the working directory until the guard is dropped. The tests of one folder run in parallel.
fn enter(folder: &Path) -> RwLockReadGuard<'static, Option<PathBuf>> {
    static CURRENT: RwLock<Option<PathBuf>> = RwLock::new(None);
    loop {
        let current = CURRENT.read().unwrap();
        if current.as_deref() == Some(folder) {
            return current;
        }
        drop(current);
        let mut current = CURRENT.write().unwrap();
        std::env::set_current_dir(folder).unwrap();
        *current = Some(folder.into());
    }
}

fn check_library(path: &Path) -> Result<(), Failed> {
    let _folder = enter(path.parent().expect("a program is in a folder"));
    for arguments in runs(path) {
        let request = cli::driver::request(&command_line(path, &arguments));
        let verdict = match request.and_then(session::verify).map(|summary| summary.verdict) {
            Ok(VerdictLine::True) => "TRUE",
            Ok(VerdictLine::False { .. }) => "FALSE",
            Ok(VerdictLine::Unknown) => "UNKNOWN",
            Err(Failure::Verifier(
                bug @ (Error::Panic | Error::Contradiction(_) | Error::SelfCheck(_)),
            )) => return Err(bug.into()),
            Err(_) => "ERROR",
        };
        assert_eq!([verdict], directives(path, "expect")[..], "run `{arguments}`");
    }
    Ok(())
}

fn check(path: &Path) -> Result<(), Failed> {
    let directives = |name: &str| directives(path, name);
    let [expected] = &directives("expect")[..] else {
        return Err("the header needs exactly one `expect` directive".into());
    };
    if matches!(expected.as_str(), "UNKNOWN" | "ERROR") && directives("output").is_empty() {
        return Err(format!("{expected} needs an `output` directive with the reason").into());
    }
    for arguments in &runs(path) {
        let (verdict, output) = verify(path, arguments)?;
        let fail = |problem: String| Err(format!("run `{arguments}`: {problem}\n{output}").into());
        if verdict != *expected {
            return fail(format!("expected {expected}, got {verdict}"));
        }
        if let Some(missing) = directives("output").iter().find(|part| !output.contains(*part)) {
            return fail(format!("the output lacks `{missing}`"));
        }
        if let Some(present) = directives("no-output").iter().find(|part| output.contains(*part)) {
            return fail(format!("the output contains `{present}`"));
        }
    }
    Ok(())
}

/// Runs `cpa-verify` in the folder of the program; returns the verdict and all output.
fn verify(path: &Path, arguments: &str) -> Result<(String, String), Failed> {
    let run = Command::new(env!("CARGO_BIN_EXE_cpa-verify"))
        .current_dir(path.parent().expect("a program is in a folder"))
        .args(command_line(path, arguments))
        .output()?;
    let output = String::from_utf8_lossy(&[run.stdout, run.stderr].concat()).into_owned();
    let verdict = match output.split_once("Verification result: ") {
        Some((_, rest)) => rest.chars().take_while(char::is_ascii_uppercase).collect(),
        None if run.status.code() == Some(1) => "ERROR".to_owned(),
        None => run.status.to_string(),
    };
    Ok((verdict, output))
}
