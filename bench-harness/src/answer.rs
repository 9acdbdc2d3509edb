// SPDX-License-Identifier: Apache-2.0
//! Parses a tool's output into a verdict, a reason and statistics.

use std::collections::BTreeMap;
use std::io;
use std::io::BufRead;

use anyhow::Result;
use plain_text::{decode, readable};
use regex::Regex;
use report::VerdictLine;
use serde::{Deserialize, Serialize};

/// A verdict as the tool prints it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The property holds.
    True,
    /// The property is violated.
    False,
    /// The tool gave up.
    Unknown,
}

impl Verdict {
    /// The spelling in result files and reports.
    pub fn name(self) -> &'static str {
        match self {
            Verdict::True => "true",
            Verdict::False => "false",
            Verdict::Unknown => "unknown",
        }
    }
}

/// Why a run ended with UNKNOWN. `cpa-verify --stats` prints the cause; for another tool, the
/// verdict patterns may specify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The analysis ended without a result, as after a spurious counterexample that it cannot
    /// exclude.
    Imprecise,
    /// A counterexample was not reproduced.
    Unconfirmed,
    /// A loop or recursion may exceed its bound.
    Unwinding,
    /// A called function has no definition.
    UndefinedFunction,
    /// An operation cannot be checked.
    Unsupported,
    /// The tool rejects the program.
    InvalidInput,
    /// The tool noticed its time limit.
    TimeLimit,
    /// The tool noticed its memory limit.
    MemoryLimit,
    /// The tool reports a bug in itself.
    InternalError,
    /// The abstraction step wrote no program.
    NoAbstraction,
    /// The abstracted program has a violation, which may be spurious.
    AbstractViolation,
}

impl Cause {
    /// The spelling in result files.
    pub(crate) fn name(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// The cause with this spelling in result files, such as `time-limit`.
    pub(crate) fn from_name(name: &str) -> Option<Cause> {
        serde_json::from_value(name.into()).ok()
    }
}

/// A rule for parsing a tool's output: a line that matches the pattern reports the verdict.
#[derive(Clone, Debug)]
pub struct VerdictRule {
    /// The regular expression that a line of output must match.
    pub pattern: Regex,
    /// The verdict that a matching line reports.
    pub verdict: Verdict,
    /// For FALSE, the violated property.
    pub violated: Option<String>,
    /// For UNKNOWN, its cause.
    pub cause: Option<Cause>,
}

/// Patterns for parsing a tool's output.
#[derive(Clone, Debug, Default)]
pub struct Patterns {
    /// The rules that recognise verdict lines. If there are none, the output format of `cpa-verify`
    /// is expected.
    pub verdicts: Vec<VerdictRule>,
    /// Statistics by label; the first capture group is the value.
    pub statistics: Vec<(String, Regex)>,
    /// Labels of numbers that are printed as `LABEL: NUMBER`.
    pub labels: Vec<String>,
}

/// The parsed output of one run.
#[derive(Debug, Default, PartialEq)]
pub struct Answer {
    /// The verdict of the last `Verification result:` line.
    pub verdict: Option<Verdict>,
    /// For FALSE, the violated property if the tool names it.
    pub violated: Option<String>,
    /// Two verdict lines that contradict each other were printed.
    pub contradictory: bool,
    /// The text of the last `Reason:` line.
    pub reason: Option<String>,
    /// The cause of UNKNOWN, if the tool names a known one.
    pub cause: Option<Cause>,
    /// Whether executing the counterexample reproduced the violation, and if not, why. `None` if
    /// the tool did not execute it.
    pub executed: Option<Result<(), String>>,
    /// Whether a validated correctness witness proves the property by itself.
    pub inductive: bool,
    /// The message of a Rust panic or an internal error.
    pub panic: Option<String>,
    /// The last line starting with `Error:` or `error:`.
    pub error: Option<String>,
    /// The first non-empty unrecognised line.
    pub first_line: Option<String>,
    /// The last non-empty line of output that is not recognised.
    pub last_line: Option<String>,
    /// The last value printed for each requested statistic.
    pub statistics: BTreeMap<String, f64>,
}

/// The reason that goes with [`Cause::AbstractViolation`].
pub(crate) const ABSTRACT_VIOLATION: &str = "violation in the abstracted program";

/// Reasons are truncated to this many characters.
const MAX_LINE: usize = 300;
const LOG_LEVELS: [&str; 3] = [", INFO)", ", WARNING)", ", SEVERE)"];

impl Answer {
    /// Extracts the verdict, diagnostics and statistics from a tool's `output`. Bytes that are not
    /// UTF-8 are read as Latin-1.
    ///
    /// # Errors
    ///
    /// Propagates read errors.
    pub fn read(mut output: impl BufRead, patterns: &Patterns) -> io::Result<Answer> {
        let mut answer = Answer::default();
        let mut bytes = Vec::new();
        while output.read_until(b'\n', &mut bytes)? > 0 {
            let line = readable(&decode(&bytes)).into_owned();
            answer.statistic(line.trim(), patterns);
            answer.line(line.trim(), patterns);
            bytes.clear();
        }
        Ok(answer)
    }

    fn statistic(&mut self, line: &str, patterns: &Patterns) {
        if let Some((label, value)) = line.split_once(':')
            && patterns.labels.iter().any(|wanted| wanted == label)
            && let Some(value) = number(value)
        {
            self.statistics.insert(label.into(), value);
        }
        for (label, pattern) in &patterns.statistics {
            let found = pattern.captures(line).and_then(|groups| number(groups.get(1)?.as_str()));
            self.statistics.extend(found.map(|value| (label.clone(), value)));
        }
    }

    fn line(&mut self, line: &str, patterns: &Patterns) {
        let own = || VerdictLine::parse(line).filter(|_| patterns.verdicts.is_empty());
        let matched =
            patterns.verdicts.iter().find_map(|rule| Some((rule.pattern.captures(line)?, rule)));
        if let Some((groups, VerdictRule { verdict, violated, cause, .. })) = matched {
            let group = groups.get(1).map(|group| group.as_str().to_string());
            if *verdict == Verdict::Unknown {
                // The line would suggest that the program itself has a violation.
                let is_abstract = *cause == Some(Cause::AbstractViolation);
                let text = if is_abstract { ABSTRACT_VIOLATION } else { line };
                self.reason = Some(shortened(group.as_deref().unwrap_or(text)));
                self.cause = *cause;
            }
            self.result(
                *verdict,
                violated.clone().or(group).filter(|_| *verdict == Verdict::False),
            );
        } else if let Some(verdict) = own() {
            match verdict {
                VerdictLine::True => self.result(Verdict::True, None),
                VerdictLine::False { property } => self.result(Verdict::False, property),
                VerdictLine::Unknown => self.result(Verdict::Unknown, None),
            }
        } else if let Some(reason) = line.strip_prefix("Reason:") {
            self.reason = Some(shortened(reason.trim()));
        } else if let Some(name) = line.strip_prefix("Cause of UNKNOWN: ") {
            self.cause = Cause::from_name(name);
        } else if line.starts_with("Note: the witness is accepted: its invariants are inductive") {
            self.inductive = true;
        } else if line.starts_with("Confirmed: ") {
            self.executed = Some(Ok(()));
        } else if let Some(why) = line.strip_prefix("Not confirmed by execution: ") {
            self.executed = Some(Err(shortened(why)));
        } else if let Some((_, position)) = line.split_once("panicked at ") {
            self.panic = Some(format!("panic at {}", shortened(position.trim_end_matches(':'))));
        } else if let Some(message) = line.strip_prefix("Error: internal error:") {
            self.panic = Some(format!("internal error: {}", shortened(message.trim())));
        } else if line.starts_with("Error:") || line.starts_with("error:") {
            self.error = Some(shortened(line[6..].trim()));
        } else if !line.is_empty() {
            let line = shortened(line);
            self.first_line.get_or_insert_with(|| line.clone());
            self.last_line = Some(line);
        }
    }

    fn result(&mut self, verdict: Verdict, violated: Option<String>) {
        self.contradictory |= self.verdict.is_some_and(|earlier| earlier != verdict);
        self.verdict = Some(verdict);
        self.violated = violated;
    }

    /// The best explanation of a missing verdict.
    pub fn explanation(&self) -> Option<&str> {
        [&self.reason, &self.panic, &self.error, &self.last_line]
            .into_iter()
            .find_map(|text| text.as_deref())
    }
}

/// The number at the beginning of a text; a unit may follow.
fn number(text: &str) -> Option<f64> {
    let text = text.trim();
    let number = text.split(|c| !matches!(c, '0'..='9' | '.' | '-' | '+')).next()?;
    number.parse().ok().filter(|value: &f64| value.is_finite())
}

fn shortened(line: &str) -> String {
    // Strip the origin of a log line, such as `(Cegar.run, INFO)`.
    let line = match line.rsplit_once(" (") {
        Some((text, position)) if LOG_LEVELS.iter().any(|level| position.ends_with(level)) => text,
        _ => line,
    };
    match line.char_indices().nth(MAX_LINE) {
        Some((end, _)) => format!("{}...", &line[..end]),
        None => line.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(output: &str) -> Answer {
        Answer::read(output.as_bytes(), &Patterns::default()).unwrap()
    }

    #[test]
    fn verdict_lines() {
        assert_eq!(
            read(
                "Verification result: TRUE. No property violation found by chosen configuration.\n"
            )
            .verdict,
            Some(Verdict::True)
        );
        let answer = read(
            "x\nVerification result: FALSE. Property violation (unreach-call: a) found by chosen configuration.\ny",
        );
        assert_eq!(
            (answer.verdict, answer.violated.as_deref()),
            (Some(Verdict::False), Some("unreach-call"))
        );
        assert_eq!(
            read("Verification result: FALSE. Property violation found by chosen configuration.")
                .violated,
            None
        );
        assert_eq!(
            read("Verification result: UNKNOWN, incomplete analysis.").verdict,
            Some(Verdict::Unknown)
        );
        assert_eq!(
            read("The Verification result: TRUE.\nVerification result: MAYBE\nverification result: TRUE").verdict,
            None
        );
    }

    #[test]
    fn contradictions() {
        assert!(read("Verification result: TRUE.\nVerification result: FALSE.\n").contradictory);
        assert!(!read("Verification result: TRUE.\nVerification result: TRUE.\n").contradictory);
    }

    #[test]
    fn explanations() {
        let log = "Starting (Main.run, INFO)\nReason: recursion of f\nVerification result: UNKNOWN, incomplete analysis.\n";
        assert_eq!(read(log).explanation(), Some("recursion of f"));
        assert_eq!(
            read("a\nNo more interpolants (Cegar.run, WARNING)\n\n").explanation(),
            Some("No more interpolants")
        );
        assert_eq!(
            read("Error: no such file: a.c\nsee --help\n").explanation(),
            Some("no such file: a.c")
        );
        let panic = "thread 'main' panicked at cfa/src/lower.rs:12:5:\nindex out of bounds\nnote: run with\n";
        assert_eq!(read(panic).explanation(), Some("panic at cfa/src/lower.rs:12:5"));
        let internal = "Error: internal error: index out of bounds (cfa/src/lower.rs:12:5). Please report it.\n";
        assert!(read(internal).panic.unwrap().starts_with("internal error: index out of bounds"));
        assert_eq!(read("Cause of UNKNOWN: time-limit\n").cause, Some(Cause::TimeLimit));
        assert_eq!(read("").explanation(), None);
    }

    #[test]
    fn other_tools() {
        let verdict = |pattern: &str, verdict| VerdictRule {
            pattern: Regex::new(pattern).unwrap(),
            verdict,
            violated: None,
            cause: None,
        };
        let patterns = Patterns {
            verdicts: vec![
                verdict("^VERIFICATION SUCCESSFUL$", Verdict::True),
                verdict("^VERIFICATION FAILED \\((.*)\\)", Verdict::False),
                VerdictRule {
                    cause: Some(Cause::MemoryLimit),
                    ..verdict("^ERROR: (.*)", Verdict::Unknown)
                },
                VerdictRule {
                    violated: Some("valid-free".into()),
                    ..verdict("^double free", Verdict::False)
                },
            ],
            statistics: vec![(
                "steps".into(),
                Regex::new("^size of program expression: (.*) steps").unwrap(),
            )],
            labels: vec!["Runtime".into()],
        };
        let named = Answer::read(&b"double free"[..], &patterns).unwrap();
        assert_eq!(named.violated.as_deref(), Some("valid-free"));
        let read = |output: &str| Answer::read(output.as_bytes(), &patterns).unwrap();
        let answer =
            read("size of program expression: 54 steps\nRuntime: 0.25s\nVERIFICATION SUCCESSFUL\n");
        assert_eq!(answer.verdict, Some(Verdict::True));
        assert_eq!(
            answer.statistics,
            [("Runtime".to_string(), 0.25), ("steps".to_string(), 54.0)].into()
        );
        let answer = read("VERIFICATION FAILED (overflow)\n");
        assert_eq!(
            (answer.verdict, answer.violated.as_deref()),
            (Some(Verdict::False), Some("overflow"))
        );
        assert_eq!(read("ERROR: out of memory\n").explanation(), Some("out of memory"));
        assert_eq!(read("ERROR: out of memory\n").cause, Some(Cause::MemoryLimit));
        // Custom patterns replace those of cpa-verify.
        assert_eq!(read("Verification result: TRUE.\n").verdict, None);
    }

    #[test]
    fn garbage() {
        let mut bytes = vec![0xff; 10_000];
        bytes.extend(b"\nVerification result: TRUE.");
        let answer = Answer::read(&bytes[..], &Patterns::default()).unwrap();
        assert_eq!(answer.verdict, Some(Verdict::True));
        assert!(answer.last_line.unwrap().chars().count() <= MAX_LINE + 3);
    }
}
