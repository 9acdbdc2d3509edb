// SPDX-License-Identifier: Apache-2.0
//! Automates the chores of the repository.
//!
//! Repository tasks: architecture lints, generated documentation, the release archive, benchmark
//! reports and differential testing. See [`USAGE`].

mod bench_report;
mod competition;
mod dist;
mod docs;
mod execute;
mod exports;
mod fuzz;
mod fuzz_checks;
mod fuzz_invariants;
mod fuzz_loops;
mod fuzz_threads;
mod generate;
mod graph;
mod library_names;
mod licences;
mod linking;
mod manifests;
mod name_comparisons;
mod random_tests;
mod readers;
mod sources;
mod system;
mod test_targets;

use std::{
    env, fmt,
    path::{Path, PathBuf},
    process::ExitCode,
};

use fuzz_checks::pointers::Grammar;

const USAGE: &str = "usage: cargo xtask tidy           check the rules of docs/ARCHITECTURE.md
       cargo xtask dist           build the release archive and the wheel in target/dist
       cargo xtask stage DIR      put the files of the archive and the wheel into DIR
       cargo xtask sv-comp [--bin-dir DIR]
                                  build the archive for SV-COMP in target/dist and run its
                                  smoke test; DIR has a cpa-verify that is already built
       cargo xtask docs           write the page of options
       cargo xtask docs --check   say whether it is up to date
       cargo xtask bench-report [--quick] [CRATE...]
                                  run the benchmarks, of all crates if none is named,
                                  and collect the results on one page
       cargo xtask random-tests [FACTOR]
                                  run the random tests at full length, or FACTOR times as long
       cargo xtask readers [--bin-dir DIR] [abstractions|contracts|coverage]...
                                  install CBMC, ESBMC, Frama-C and lcov, and give them
                                  the files that our tools write
       cargo xtask fuzz-link VERIFIER N [FIRST]
                                  compare symbol resolution with gcc and ld on N random
                                  programs of several files; VERIFIER is a cpa-verify binary
       cargo xtask fuzz-loops N [--first SEED] [--per-program K] [--loops all|memory] [--bin-dir DIR]
                                [--cbmc FILE]
                                  check that loop abstraction proves none of N random
                                  unsafe programs, each with K strategies (default 1);
                                  CBMC gets the abstractions of 100; with `memory`, all
                                  programs use the heap and get strategy m
       cargo xtask fuzz-checks N [--first SEED] [--bin-dir DIR] [--timelimit TIME] [--keep DIR]
                                  compare the checks for undefined behaviour with ASan and
                                  UBSan on N random programs, half of them with a defect;
                                  --keep saves the failed, unknown and unconfirmed ones
       cargo xtask fuzz-invariants N [--first SEED] [--bin-dir DIR] [--timelimit TIME]
                                  run --self-check on N random programs, up to the first
                                  on which abstract interpretation is wrong
       cargo xtask fuzz-pointers VERIFIER N [FIRST]
                                  compare verdicts with ASan and UBSan on N random programs
                                  with pointer idioms, in ILP32 and LP64
       cargo xtask fuzz-members VERIFIER N [FIRST]
                                  verify N random programs in which a pointer into a member
                                  array takes detours, and half of which then leave the array
       cargo xtask fuzz-threads VERIFIER N [FIRST [COMPILER]]
                                  compare each check with exhaustive scheduling on N random
                                  programs with threads, and with COMPILER's ThreadSanitizer
       cargo xtask execute SET    compare the interpreter with gcc on the tasks of a set
       cargo xtask fuzz N [FIRST [PRESET..]]
                                  the same on N random programs; the verifier proves
                                  and refutes their checksums with each preset";

/// A lint violation.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    /// A file, `file:line` or crate.
    location: String,
    message: String,
}

impl Finding {
    fn new(location: impl fmt::Display, message: impl Into<String>) -> Finding {
        Finding { location: location.to_string(), message: message.into() }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}: {}", self.location, self.message)
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let result = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["bench-report", ref crates @ ..] => bench_report::write(&root(), crates),
        ["fuzz-link", verifier, count] => fuzz_link(verifier, count, "0"),
        ["fuzz-link", verifier, count, first] => fuzz_link(verifier, count, first),
        ["fuzz-loops", count, ref options @ ..] => fuzz_loops::run(&root(), count, options),
        ["fuzz-checks", count, ref options @ ..] => fuzz_checks::run(&root(), count, options),
        ["fuzz-invariants", count, ref options @ ..] => {
            fuzz_invariants::run(&root(), count, options)
        }
        ["fuzz-pointers", verifier, count, ref first @ ..] if first.len() < 2 => {
            fuzz_pointers(Grammar::Pointers, verifier, count, first.first())
        }
        ["fuzz-members", verifier, count, ref first @ ..] if first.len() < 2 => {
            fuzz_pointers(Grammar::Members, verifier, count, first.first())
        }
        ["fuzz-threads", verifier, count, ref rest @ ..] if rest.len() <= 2 => {
            fuzz_threads(verifier, count, rest)
        }
        ["random-tests"] => random_tests::run(&root(), 1),
        ["random-tests", factor] => {
            number(factor).and_then(|factor| random_tests::run(&root(), factor))
        }
        ["readers", "--bin-dir", dir, ref parts @ ..] => {
            readers::run(&root(), Path::new(dir), parts)
        }
        ["readers", ref parts @ ..] => {
            execute::built(&root(), "", false).and_then(|dir| readers::run(&root(), &dir, parts))
        }
        ["tidy"] => tidy(&root()),
        ["stage", dir] => dist::stage(&root(), Path::new(dir)),
        ["dist"] => dist::build(&root()),
        ["sv-comp"] => dist::compile(&root()).and_then(|dir| competition::build(&root(), &dir)),
        ["sv-comp", "--bin-dir", dir] => competition::build(&root(), Path::new(dir)),
        ["docs"] => docs::write(&root()),
        ["docs", "--check"] => docs::check(&root()),
        ["fuzz", count] => fuzz(count, "0", &[]),
        ["fuzz", count, first, ref presets @ ..] => fuzz(count, first, presets),
        ["execute", set] => execute::compare(&root(), Path::new(set)),
        _ => Err(USAGE.into()),
    };
    match result {
        Ok(message) => {
            println!("{message}");
            ExitCode::SUCCESS
        }
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}

fn number(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("'{text}' is not a number\n{USAGE}"))
}

fn fuzz_link(verifier: &str, count: &str, first: &str) -> Result<String, String> {
    linking::compare(Path::new(verifier), number(count)?, number(first)?)
}

fn fuzz_pointers(
    grammar: Grammar,
    verifier: &str,
    count: &str,
    first: Option<&&str>,
) -> Result<String, String> {
    let first = first.map_or(Ok(0), |first| number(first))?;
    fuzz_checks::pointers::compare(grammar, Path::new(verifier), number(count)?, first)
}

fn fuzz_threads(verifier: &str, count: &str, rest: &[&str]) -> Result<String, String> {
    let first = number(rest.first().unwrap_or(&"0"))?;
    fuzz_threads::compare(Path::new(verifier), number(count)?, first, rest.get(1).copied())
}

fn fuzz(count: &str, first: &str, presets: &[&str]) -> Result<String, String> {
    fuzz::compare(&root(), number(count)?, number(first)?, presets)
}

/// The workspace root.
fn root() -> PathBuf {
    let own = env::var_os("CARGO_MANIFEST_DIR")
        .map_or_else(|| PathBuf::from(env!("CARGO_MANIFEST_DIR")), PathBuf::from);
    own.parent().map_or(own.clone(), Path::to_path_buf)
}

fn tidy(root: &Path) -> Result<String, String> {
    let workspace = manifests::load(root)?;
    let files = sources::load(root)?;
    let mut findings = graph::check(&workspace);
    findings.extend(manifests::check(root, &workspace)?);
    findings.extend(sources::check(&files));
    findings.extend(test_targets::check(root, &files)?);
    findings.extend(exports::check(&files));
    findings.extend(library_names::check(root, &files)?);
    findings.extend(name_comparisons::check(&files));
    findings.extend(licences::check(&licences::packages(root)?));
    if findings.is_empty() {
        return Ok(format!(
            "tidy: {} crates and {} files follow the rules",
            workspace.crates.len(),
            files.len()
        ));
    }
    let lines: Vec<String> = findings.iter().map(Finding::to_string).collect();
    Err(format!(
        "{}\ntidy: {} findings; the rules are explained in docs/ARCHITECTURE.md",
        lines.join("\n"),
        lines.len()
    ))
}
