// SPDX-License-Identifier: Apache-2.0
//! Tests our outputs with the tools that read them: CBMC, ESBMC, Frama-C and lcov.
//!
//! `scripts/setup --readers` installs these at fixed versions. The programs are in `xtask/readers`.

mod abstractions;
mod contracts;
mod coverage;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fmt, fs};

use crate::system;

/// The wall-time limit of each command, for `timeout`.
const TIME_LIMIT: &str = "60s";

/// A group of tests. It returns an error only if it cannot go on.
type Part = fn(&mut Bench) -> Result<(), String>;

const PARTS: [(&str, Part); 3] = [
    ("abstractions", abstractions::check),
    ("contracts", contracts::check),
    ("coverage", coverage::check),
];

/// Runs the `wanted` parts of `cargo xtask readers`, or all, on the tools in the folder `binaries`.
pub(crate) fn run(root: &Path, binaries: &Path, wanted: &[&str]) -> Result<String, String> {
    if !wanted.iter().all(|part| PARTS.iter().any(|(name, _)| name == part)) {
        return Err(crate::USAGE.to_owned());
    }
    let setup = Command::new(root.join("scripts/setup")).arg("--readers").status();
    if !setup.is_ok_and(|status| status.success()) {
        return Err("the readers cannot be installed".to_owned());
    }
    let scratch = system::temp_dir()?;
    let mut bench = Bench::new(root, binaries, scratch.path())?;
    for (name, check) in PARTS {
        if wanted.is_empty() || wanted.contains(&name) {
            if let Err(problem) = check(&mut bench) {
                bench.failures.push(format!("{name}: {problem}"));
            }
            eprintln!("readers: {name} done");
        }
    }
    let mut lines = bench.failures.clone();
    for (row, counts) in &bench.counts {
        let counts = Vec::from_iter(counts.iter().map(|(what, count)| format!("{count} {what}")));
        lines.push(format!("{row:44}{}", counts.join(", ")));
    }
    lines.push(format!("readers: {} failures", bench.failures.len()));
    if bench.failures.is_empty() {
        return Ok(lines.join("\n"));
    }
    Err(format!("{}; the files are in {}", lines.join("\n"), scratch.keep().display()))
}

/// What a verifier says about a file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Answer {
    Proved,
    Refuted,
    /// The file does not compile, by the declaration that `cpa-loopabs` adds for this purpose.
    Refused,
    /// A proof has open goals.
    Open,
    /// Any other error, or the time limit.
    Missing,
}

impl Answer {
    /// Reads the output of CBMC or ESBMC.
    fn of_model_checker(output: &str) -> Self {
        if output.contains("VERIFICATION SUCCESSFUL") {
            Self::Proved
        } else if output.contains("VERIFICATION FAILED") {
            Self::Refuted
        } else if output.contains("PARSING ERROR") && output.contains("la_needs_cbmc") {
            Self::Refused
        } else {
            Self::Missing
        }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Proved => "proved",
            Self::Refuted => "refuted",
            Self::Refused => "refused to compile",
            Self::Open => "left open",
            Self::Missing => "without an answer",
        })
    }
}

/// A folder in which our tools and their readers run, and the results so far.
struct Bench {
    root: PathBuf,
    scratch: PathBuf,
    search_path: OsString,
    /// For each row of the report, how often it has had each result.
    counts: BTreeMap<String, BTreeMap<String, usize>>,
    failures: Vec<String>,
}

impl Bench {
    fn new(root: &Path, binaries: &Path, scratch: &Path) -> Result<Self, String> {
        let binaries = fs::canonicalize(binaries)
            .map_err(|error| format!("cannot find {}: {error}", binaries.display()))?;
        let mut folders = vec![binaries, root.join("third_party/readers/bin")];
        folders.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
        Ok(Self {
            root: root.to_owned(),
            scratch: scratch.to_owned(),
            search_path: env::join_paths(folders).map_err(|error| error.to_string())?,
            counts: BTreeMap::new(),
            failures: Vec::new(),
        })
    }

    /// Copies the programs of a folder of `xtask/readers` here, and returns their names without `.c`.
    fn programs(&self, folder: &str) -> Result<Vec<String>, String> {
        let mut names = Vec::new();
        for path in system::list(&self.root.join("xtask/readers").join(folder))? {
            let name = format!("{folder}-{}", path.file_stem().unwrap_or_default().display());
            self.write(&format!("{name}.c"), &system::read(&path)?)?;
            names.push(name);
        }
        names.sort();
        Ok(names)
    }

    fn read(&self, name: &str) -> Result<String, String> {
        system::read(&self.scratch.join(name))
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        system::write(&self.scratch.join(name), text)
    }

    /// Runs a command line of the shell. Returns whether it has succeeded, and all its output.
    fn attempt(&self, line: &str) -> Result<(bool, String), String> {
        let mut command = Command::new("timeout");
        command.args([TIME_LIMIT, "sh", "-c", line]).current_dir(&self.scratch);
        command.env("PATH", &self.search_path);
        command.env("WHY3CONFIG", self.root.join("third_party/readers/why3.conf"));
        let output = system::capture(&mut command)?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        Ok((output.status.success(), text))
    }

    /// The output of a command line that must succeed.
    fn execute(&self, line: &str) -> Result<String, String> {
        let (has_succeeded, output) = self.attempt(line)?;
        if has_succeeded { Ok(output) } else { Err(format!("`{line}` has failed:\n{output}")) }
    }

    /// Runs a command line that ends with CBMC or ESBMC.
    fn model_check(&self, line: &str) -> Result<Answer, String> {
        let (_, output) = self.attempt(line)?;
        Ok(Answer::of_model_checker(&output))
    }

    /// Runs `cpa-loopabs` on the program `name`. Returns whether it has changed a loop.
    fn emit(&self, name: &str, options: &str, output: &str) -> Result<bool, String> {
        let printed =
            self.execute(&format!("cpa-loopabs {name}.c {options} --emit-program {output}"))?;
        Ok(!printed.contains("no loop is replaced"))
    }

    fn count(&mut self, row: &str, result: impl fmt::Display) {
        *self.counts.entry(row.to_owned()).or_default().entry(result.to_string()).or_default() += 1;
    }

    /// Counts the `answer` about `file`, which is a failure unless it is among the `allowed` ones.
    fn expect(&mut self, row: &str, file: &str, answer: Answer, allowed: &[Answer]) {
        self.count(row, answer);
        if !allowed.contains(&answer) {
            self.failures.push(format!("{row}: {file}: {answer}"));
        }
    }
}
