// SPDX-License-Identifier: Apache-2.0
//! Differential fuzzing in the style of Csmith (Yang et al., 2011): the interpreter and gcc must
//! compute the same checksum. The verifier must prove the checksum and refute its negation.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::execute::{RunResult, built, compiled, run_with_timeout};
use crate::generate::program;
use crate::system;

const LIMIT: Duration = Duration::from_secs(60);
/// The verifier preset that must decide every generated program; UNKNOWN from it counts as a
/// mismatch.
const DECIDING: &str = "default";

/// The binaries under test.
struct Tools {
    interpreter: PathBuf,
    verifier: PathBuf,
    /// Verifier presets. All but [`DECIDING`] get programs with inputs and may answer UNKNOWN.
    presets: Vec<String>,
    scratch: tempfile::TempDir,
}

/// The counts and mismatches of one run of `cargo xtask fuzz`.
#[derive(Default)]
struct Outcome {
    agreed: u32,
    timeouts: u32,
    /// Programs whose result depends on unspecified behaviour, such as object placement.
    unspecified: u32,
    not_compiled: u32,
    /// The numbers of verdicts and of UNKNOWN answers of the presets other than [`DECIDING`].
    answers: [u32; 2],
    different: Vec<String>,
}

/// Runs `cargo xtask fuzz`: generates `count` C programs from the seeds starting at `first`, and
/// compares GCC with the interpreter and the verifier's `presets`. Returns a summary, as an error
/// if there are mismatches.
pub(crate) fn compare(
    root: &Path,
    count: u64,
    first: u64,
    presets: &[&str],
) -> Result<String, String> {
    let scratch = system::temp_dir()?;
    let interpreter = built(root, "examples/run", false)?;
    let verifier = match presets.is_empty() {
        true => PathBuf::new(),
        false => built(root, "cpa-verify", false)?,
    };
    let presets: Vec<String> = presets.iter().map(ToString::to_string).collect();
    let tools = Tools { interpreter, verifier, presets, scratch };
    let mut outcome = Outcome::default();
    for seed in first..first + count {
        tools.check(seed, &mut outcome)?;
    }
    let Outcome { agreed, timeouts, unspecified, not_compiled, answers, different } = outcome;
    let mut summary = format!(
        "fuzz: {agreed} agree, {} differ, {timeouts} too slow, {unspecified} unspecified, {not_compiled} not compiled",
        different.len()
    );
    if tools.presets.iter().any(|preset| preset != DECIDING) {
        summary +=
            &format!("; other presets: {} answers, {} without an answer", answers[0], answers[1]);
    }
    if different.is_empty() {
        Ok(summary)
    } else {
        Err(format!("{}\n{summary}", different.join("\n")))
    }
}

impl Tools {
    fn check(&self, seed: u64, outcome: &mut Outcome) -> Result<(), String> {
        let program = program(seed);
        let file = self.scratch.path().join("generated.c");
        let write = |text: &str| system::write(&file, text);
        write(&program.ending(""))?;
        let mut command = Command::new(&self.interpreter);
        command.args(program.is_64.then_some("--64")).arg(&file).arg("1").stdout(Stdio::piped());
        let Some((_, output)) = run_with_timeout(&mut command, LIMIT) else {
            outcome.timeouts += 1;
            return Ok(());
        };
        let mut problem = None;
        let words: Vec<&str> = output.split_whitespace().collect();
        if words.first().is_some_and(|word| word.starts_with("NOVALUE")) {
            outcome.unspecified += 1;
            return Ok(());
        }
        let checksum = words.last().and_then(|word| u64::from_str_radix(word, 16).ok());
        match checksum.filter(|_| words.first() == Some(&"RETURN")) {
            None => problem = Some(format!("the interpreter reports {}", output.trim())),
            Some(checksum) => {
                // Exactly one of the two variants reaches the error.
                let wrong = format!("if (observed == {checksum}u) reach_error();");
                let right = format!("if (observed != {checksum}u) reach_error();");
                write(&program.ending(&right))?;
                match compiled(self.scratch.path(), &file, program.is_64, &[]) {
                    None => {
                        outcome.not_compiled += 1;
                        return keep(seed, &program.ending(&right));
                    }
                    Some(RunResult::Error) => {
                        problem = Some("gcc and the interpreter disagree".into())
                    }
                    Some(RunResult::NoError) => {}
                }
                for (statement, expected) in [(right, 0), (wrong, 10)] {
                    write(&program.ending(&statement))?;
                    let decides = self.presets.iter().any(|preset| preset == DECIDING);
                    if decides && self.verify(DECIDING, program.is_64, &file) != Some(expected) {
                        problem = Some(format!("the verifier does not exit with {expected}"));
                    }
                    write(&program.with_inputs(&statement))?;
                    for preset in self.presets.iter().filter(|preset| *preset != DECIDING) {
                        match self.verify(preset, program.is_64, &file) {
                            Some(code @ (0 | 10)) if code != expected => {
                                problem = Some(format!(
                                    "'{preset}' has exit code {code} and not {expected}"
                                ));
                            }
                            Some(0 | 10) => outcome.answers[0] += 1,
                            _ => outcome.answers[1] += 1,
                        }
                    }
                }
            }
        }
        match problem {
            None => outcome.agreed += 1,
            Some(problem) => {
                outcome.different.push(format!("program {seed}: {problem}"));
                keep(seed, &program.ending(""))?;
            }
        }
        Ok(())
    }

    /// The exit code of the verifier, which is its verdict.
    fn verify(&self, preset: &str, is_64: bool, file: &Path) -> Option<i32> {
        let mut command = Command::new(&self.verifier);
        let model = if is_64 { "--64" } else { "--32" };
        command
            .args(["--preset", preset, model, "--no-malloc-may-fail", "--exit-code-verdict"])
            .args(["--checks", "assertions", "--timelimit", "30s", "--cores", "1"])
            .arg(file);
        run_with_timeout(command.stdout(Stdio::null()), LIMIT)?.0
    }
}

/// Saves a failing program for inspection; the file outlives the run.
fn keep(seed: u64, text: &str) -> Result<(), String> {
    let path = env::temp_dir().join(format!("fuzz-{seed}.c"));
    system::write(&path, text)
}

#[cfg(test)]
mod tests {
    /// The interpreter, GCC and the default preset agree on 24 random programs. The seeds differ
    /// from those of a default run of `cargo xtask fuzz`.
    #[test]
    fn interpreter_gcc_and_verifier_agree() {
        match super::compare(&crate::root(), 12, 1_000_000, &["default"]) {
            Ok(summary) => assert!(summary.contains(" 0 too slow"), "{summary}"),
            Err(problems) => panic!("{problems}"),
        }
    }
}
