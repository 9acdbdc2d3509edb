// SPDX-License-Identifier: Apache-2.0
//! Differential fuzzing of the checks for undefined behaviour, with sanitizers as the oracle.
//!
//! Nothing that a sanitizer reports may be proved safe, and a program without a seeded defect may
//! have no violation. The summary says how many violations of each kind `--confirm` reproduces.

pub(crate) mod generator;
mod oracle;
pub(crate) mod pointers;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

use crate::execute::built;
use crate::{number, system};
use generator::Program;
use oracle::Report;

const PRESETS: [&str; 10] = [
    "bmc-incremental",
    "kinduction",
    "predicate",
    "value",
    "octagon-widening",
    "shape",
    "summaries",
    "interval",
    "predicate-bam",
    "bmc-la",
];

/// One in this many generated programs is also verified with one of [`PRESETS`].
const PRESET_PERIOD: u64 = 5;

/// Runs `cargo xtask fuzz-checks`, which compares the verifier's checks with sanitizer runs on
/// `count` random programs.
pub(crate) fn run(root: &Path, count: &str, options: &[&str]) -> Result<String, String> {
    let (count, mut first, mut verifier) = (number(count)?, 0, None);
    let (mut time_limit, mut kept) = ("200ms", None);
    for option in options.chunks(2) {
        match *option {
            ["--first", seed] => first = number(seed)?,
            ["--bin-dir", folder] => verifier = Some(Path::new(folder).join("cpa-verify")),
            ["--timelimit", time] => time_limit = time,
            ["--keep", folder] => kept = Some(PathBuf::from(folder)),
            _ => return Err(crate::USAGE.to_owned()),
        }
    }
    let scratch = system::temp_dir()?;
    let kept = kept.unwrap_or_else(|| scratch.path().to_owned());
    fs::create_dir_all(&kept).map_err(|e| format!("cannot create {}: {e}", kept.display()))?;
    oracle::prepare(scratch.path())?;
    let mut fuzzer = Fuzzer {
        verifier: verifier.map_or_else(|| built(root, "cpa-verify", true), Ok)?,
        time_limit: time_limit.to_owned(),
        scratch: scratch.path().to_owned(),
        kept,
        ..Fuzzer::default()
    };
    for seed in first..first + count {
        fuzzer.seed = seed;
        fuzzer.check().map_err(|error| format!("program {seed}: {error}"))?;
    }
    let summary = fuzzer.summary(count);
    if fuzzer.failures.is_empty() {
        return Ok(summary);
    }
    if fuzzer.kept == scratch.path() {
        fuzzer.kept = scratch.keep();
    }
    Err(format!("{summary}; the programs are in {}", fuzzer.kept.display()))
}

/// The violations of one kind.
#[derive(Default)]
struct Violations {
    total: usize,
    confirmed: usize,
    /// The seeds of the programs whose violations were not confirmed, by reason.
    unconfirmed: BTreeMap<String, Vec<u64>>,
}

#[derive(Default)]
struct Fuzzer {
    verifier: PathBuf,
    time_limit: String,
    scratch: PathBuf,
    /// Where programs are saved that fail, stay unknown or have an unconfirmed violation.
    kept: PathBuf,
    seed: u64,
    /// How often each verdict was given, by preset and class of program.
    verdicts: BTreeMap<String, BTreeMap<String, usize>>,
    violations: BTreeMap<String, Violations>,
    failures: Vec<String>,
}

impl Fuzzer {
    fn check(&mut self) -> Result<(), String> {
        let program = generator::program(self.seed);
        let report = oracle::execute(&self.scratch, &program)?;
        if let Some(report) = report.as_ref().filter(|_| !program.has_defect) {
            return self.fail("generator", &format!("unintended defect: {}", report.message));
        }
        self.verify("default", &program, report.as_ref())?;
        if self.seed.is_multiple_of(PRESET_PERIOD) {
            let preset = PRESETS[(self.seed / PRESET_PERIOD) as usize % PRESETS.len()];
            self.verify(preset, &program, report.as_ref())?;
        }
        Ok(())
    }

    fn verify(
        &mut self,
        preset: &str,
        program: &Program,
        report: Option<&Report>,
    ) -> Result<(), String> {
        let mut command = Command::new(&self.verifier);
        command.args(["--64", "--json", "--confirm", "--cores", "1", "--preset", preset]);
        command.args(["--timelimit", &self.time_limit]).arg(self.scratch.join("program.c"));
        if program.checks_leaks {
            command.args(["--checks", "assertions,memory,overflow,division,shift,leaks"]);
        }
        let result = match answer(&system::capture(&mut command)?) {
            Ok(result) => result,
            Err(crash) => return self.fail(preset, &crash),
        };
        let verdict = result["verdict"].as_str().unwrap_or_default();
        let class = match (report, program.has_defect) {
            (Some(_), _) => "faulty",
            (None, true) => "not triggered",
            (None, false) => "safe",
        };
        let row = self.verdicts.entry(format!("{preset}, {class}")).or_default();
        *row.entry(verdict.to_owned()).or_default() += 1;
        if verdict == "unknown" && preset == "default" {
            self.keep("unknown")?;
        }
        for check in checks(&result).filter(|check| check["status"] == "violated") {
            self.count_violation(check)?;
        }
        match report {
            Some(report) if is_missed(report, &result) => {
                self.fail(preset, &format!("proved safe: {}", report.message))
            }
            None if !program.has_defect && verdict == "false" => {
                self.fail(preset, "violation in a program without a defect")
            }
            _ => Ok(()),
        }
    }

    fn count_violation(&mut self, check: &Value) -> Result<(), String> {
        let text = |key: &str| check[key].as_str().unwrap_or("not given").to_owned();
        let row = self.violations.entry(text("kind")).or_default();
        row.total += 1;
        if check["confirmed"] == true {
            row.confirmed += 1;
            return Ok(());
        }
        row.unconfirmed.entry(text("confirmation")).or_default().push(self.seed);
        self.keep("unconfirmed")
    }

    fn fail(&mut self, who: &str, problem: &str) -> Result<(), String> {
        self.failures.push(format!("failed-{}.c: {who}: {}", self.seed, problem.trim_end()));
        self.keep("failed")
    }

    fn keep(&self, label: &str) -> Result<(), String> {
        let text = system::read(&self.scratch.join("program.c"))?;
        system::write(&self.kept.join(format!("{label}-{}.c", self.seed)), &text)
    }

    fn summary(&self, count: u64) -> String {
        let mut lines = Vec::new();
        for (row, counts) in &self.verdicts {
            let counts: Vec<_> = counts.iter().map(|(what, n)| format!("{n} {what}")).collect();
            lines.push(format!("{row:34}{}", counts.join(", ")));
        }
        let (mut confirmed, mut total) = (0, 0);
        for (kind, row) in &self.violations {
            lines.push(format!("{kind:34}{} of {} confirmed", row.confirmed, row.total));
            for (reason, seeds) in &row.unconfirmed {
                lines.push(format!("  {} like program {}: {reason}", seeds.len(), seeds[0]));
            }
            confirmed += row.confirmed;
            total += row.total;
        }
        lines.extend_from_slice(&self.failures);
        lines.push(format!(
            "fuzz-checks: {count} programs, {confirmed} of {total} violations confirmed, {} failures",
            self.failures.len()
        ));
        lines.join("\n")
    }
}

/// The result that the verifier has printed, or the log of its crash.
pub(crate) fn answer(output: &Output) -> Result<Value, String> {
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let log = format!("{} {}", result["reason"], String::from_utf8_lossy(&output.stderr));
    let crashed = !crate::system::has_verdict(output.status)
        || log.contains("internal error")
        || log.contains("panicked");
    if crashed || !result["verdict"].is_string() {
        return Err(format!("{}: {log}", output.status));
    }
    Ok(result)
}

fn checks(result: &Value) -> impl Iterator<Item = &Value> {
    result["checks"].as_array().into_iter().flatten()
}

/// Whether the verifier claims that the reported error cannot happen.
///
/// Checks are decided for executions without earlier undefined behaviour, so a violation that
/// sanitizers overlook may hide the one they report.
fn is_missed(report: &Report, result: &Value) -> bool {
    let explains = |check: &Value| {
        let is_violated = check["status"] == "violated";
        let is_overlooked = check["kind"] == "out-of-bounds-pointer"
            || is_violated && check["category"] != "leaks" && check["confirmed"] != true;
        (is_violated || check["status"] == "unknown")
            && (is_overlooked || report.line.is_none_or(|line| check["line"] == line))
    };
    result["verdict"] == "true" || checks(result).next().is_some() && !checks(result).any(explains)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_reported_line_must_not_be_proved() {
        let result = json!({ "verdict": "false", "checks": [
            { "line": 1, "status": "proved" },
            { "line": 2, "status": "unreachable" },
            { "line": 3, "status": "unknown" },
            { "line": 4, "status": "violated", "confirmed": true },
        ]});
        let at = |line| Report { message: String::new(), line: Some(line) };
        let missed = [1, 2, 3, 4, 5].map(|line| is_missed(&at(line), &result));
        assert_eq!(missed, [true, true, false, false, true]);
        assert!(is_missed(&at(1), &json!({ "verdict": "true" })));
    }

    /// Compares the verifier with the sanitizers on random programs. UNKNOWN is not a failure, so a
    /// slow machine passes too.
    #[test]
    fn sanitizers_and_verifier_agree() {
        let root = crate::root();
        let binaries = built(&root, "", false).unwrap();
        if let Err(problems) = run(&root, "8", &["--bin-dir", binaries.to_str().unwrap()]) {
            panic!("{problems}");
        }
    }
}
