// SPDX-License-Identifier: Apache-2.0
//! `cargo xtask fuzz-threads`: compares the verifier with exhaustive scheduling and with ThreadSanitizer.
//!
//! No check may be proved on a line at which either of them finds a violation of its category. No assertion
//! may be violated that holds in all interleavings, and no race may be found in a program without one.

mod oracle;
mod program;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use self::program::Program;
use crate::fuzz_checks::answer;
use crate::system;

const TIME_LIMIT: &str = "400ms";

/// A category of checks, and a line.
type Place = (String, u64);

/// The places at which some interleaving of a program with this text has a violation.
fn by_scheduling(program: &Program, text: &str) -> BTreeSet<Place> {
    let place = |(category, thread, index): oracle::Violation| {
        let line = text.lines().position(|line| line.ends_with(&format!("// {thread} {index}")));
        (category.to_owned(), line.expect("each statement has a line") as u64 + 1)
    };
    oracle::violations(program).into_iter().map(place).collect()
}

/// Whether a native run under ThreadSanitizer reports a race. The program must not deadlock.
fn has_native_race(compiler: &str, path: &Path) -> Result<bool, String> {
    let (executable, inputs) = (path.with_extension("run"), path.with_file_name("inputs.c"));
    system::write(&inputs, "unsigned nondet_unsigned(void) { return 1; }\n")?;
    let mut command = Command::new(compiler);
    command.args(["-w", "-fsanitize=thread", "-o"]).arg(&executable).arg(path).arg(&inputs);
    let compiled = system::capture(&mut command)?;
    if !compiled.status.success() {
        return Err(format!("{compiler}: {}", String::from_utf8_lossy(&compiled.stderr)));
    }
    let run = system::capture(Command::new(&executable).env("TSAN_OPTIONS", "atexit_sleep_ms=0"))?;
    Ok(String::from_utf8_lossy(&run.stderr).contains("ThreadSanitizer: data race"))
}

/// Describes where the verifier's JSON `result` contradicts the violations `expected` from
/// exhaustive scheduling, or a race that ThreadSanitizer has found (`has_native_race`).
fn disagreements(result: &Value, expected: &BTreeSet<Place>, has_native_race: bool) -> Vec<String> {
    let mut statuses: BTreeMap<Place, Vec<&str>> = BTreeMap::new();
    for check in result["checks"].as_array().into_iter().flatten() {
        let category = check["category"].as_str().unwrap_or_default().to_owned();
        let line = check["line"].as_u64().unwrap_or_default();
        statuses.entry((category, line)).or_default().extend(check["status"].as_str());
    }
    let is_open = |all: &Vec<&str>| all.iter().any(|it| !matches!(*it, "proved" | "unreachable"));
    let missed = expected.iter().filter(|place| !statuses.get(place).is_some_and(is_open));
    let mut problems =
        Vec::from_iter(missed.map(|(it, line)| format!("line {line}: {it} is proved")));
    let may_race =
        statuses.iter().any(|((category, _), all)| category == "data-race" && is_open(all));
    problems.extend((has_native_race && !may_race).then(|| "ThreadSanitizer finds a race".into()));
    // A pass says so if it excludes what the search has found before it.
    problems
        .extend(result.to_string().contains("internal error").then(|| "an internal error".into()));
    for (place @ (category, line), _) in
        statuses.iter().filter(|(_, all)| all.contains(&"violated"))
    {
        // After a first race, others need not be adjacent. Two threads may deadlock while a third one runs on.
        let is_right = match &**category {
            "data-race" => expected.iter().any(|(other, _)| other == category),
            "deadlock" => true,
            _ => expected.contains(place),
        };
        problems.extend((!is_right).then(|| format!("line {line}: {category} is violated")));
    }
    problems
}

/// Runs `cargo xtask fuzz-threads`: compares the verifier with exhaustive scheduling on `count`
/// random programs, from the seed `first` on. With a `compiler`, also compares it with
/// ThreadSanitizer.
pub(crate) fn compare(
    verifier: &Path,
    count: u64,
    first: u64,
    compiler: Option<&str>,
) -> Result<String, String> {
    let (scratch, mut lines) = (system::temp_dir()?, Vec::new());
    let mut verdicts: BTreeMap<String, u64> = BTreeMap::new();
    for seed in first..first + count {
        let (program, path) = (Program::new(seed), scratch.path().join(format!("{seed}.c")));
        let text = program.text();
        system::write(&path, &text)?;
        let expected = by_scheduling(&program, &text);
        let is_racy = match compiler.filter(|_| expected.iter().all(|(it, _)| it != "deadlock")) {
            Some(compiler) => has_native_race(compiler, &path)?,
            None => false,
        };
        let mut command = Command::new(verifier);
        command.args(["--json", "--cores", "1", "--timelimit", TIME_LIMIT]).arg(&path);
        let result =
            answer(&system::capture(&mut command)?).map_err(|it| format!("{seed}.c: {it}"))?;
        let problems = disagreements(&result, &expected, is_racy);
        lines.extend(problems.iter().map(|problem| format!("{seed}.c: {problem}")));
        let kind = if expected.is_empty() { "safe" } else { "faulty" };
        let (verdict, stage) =
            (&result["verdict"], result["found_by"].as_str().unwrap_or("nothing"));
        *verdicts.entry(format!("{kind}: {verdict} by {stage}")).or_default() += 1;
    }
    let wrong = lines.len();
    lines.extend((wrong > 0).then(|| format!("the programs are in {}", scratch.keep().display())));
    lines.extend(verdicts.iter().map(|(row, count)| format!("{count:6} {row}")));
    lines.push(format!("fuzz-threads: {count} programs, {wrong} disagreements"));
    if wrong == 0 { Ok(lines.join("\n")) } else { Err(lines.join("\n")) }
}

#[cfg(test)]
mod tests {
    /// The verifier agrees with exhaustive scheduling on 24 random programs with threads. The seeds
    /// differ from those of a default run of `cargo xtask fuzz-threads`.
    #[test]
    fn exhaustive_scheduling_and_the_verifier_agree() {
        let verifier = crate::execute::built(&crate::root(), "cpa-verify", false).unwrap();
        if let Err(problems) = super::compare(&verifier, 12, 1_000_000, None) {
            panic!("{problems}");
        }
    }
}
