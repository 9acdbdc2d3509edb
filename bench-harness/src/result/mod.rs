// SPDX-License-Identifier: Apache-2.0
//! The record of a run, and its classification.

mod file;

use std::collections::BTreeMap;
use std::path::Path;

use itertools::Itertools;
use plain_text::{from_os, to_path};
use serde::{Deserialize, Serialize};

use crate::answer::{Answer, Cause, Verdict};
use crate::files::relative;
use crate::limits::{Limits, Outcome, Termination};
use crate::task::Expected;
use crate::validation::ValidationResult;
pub use file::ResultFile;
pub(crate) use file::{Existing, Writer, combine};

/// The classification of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// TRUE or FALSE, as expected.
    Correct,
    /// TRUE or FALSE, and the opposite was expected (or another subproperty).
    Wrong,
    /// TRUE or FALSE, with no expected verdict.
    Unjudged,
    /// The tool gave up.
    Unknown,
    /// Out of CPU or wall time, whether the tool noticed or was killed.
    Timeout,
    /// Out of memory, whether the tool noticed or was killed.
    Memory,
    /// No verdict, for instance because of invalid input.
    Error,
    /// A panic, an internal error, or a fatal signal.
    Crash,
}

impl Status {
    /// All statuses, in report order.
    pub(crate) const ALL: [Status; 8] = [
        Status::Correct,
        Status::Wrong,
        Status::Unjudged,
        Status::Unknown,
        Status::Timeout,
        Status::Memory,
        Status::Error,
        Status::Crash,
    ];

    /// The spelling in result files and reports.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Status::Correct => "correct",
            Status::Wrong => "wrong",
            Status::Unjudged => "unjudged",
            Status::Unknown => "unknown",
            Status::Timeout => "timeout",
            Status::Memory => "memory",
            Status::Error => "error",
            Status::Crash => "crash",
        }
    }
}

/// The result of one run of a tool on a task, stored as one JSON line of a result file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// `CATEGORY/NAME`.
    pub task: String,
    /// The folder of the task definition.
    pub category: String,
    /// The name of the property.
    pub property: String,
    /// The expected verdict: `true`, `false` or `false(subproperty)`.
    pub expected: Option<String>,
    /// The verdict that the tool printed.
    pub verdict: Option<Verdict>,
    /// The violated subproperty that the tool named, such as `valid-deref`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subproperty: Option<String>,
    /// How the run counts, such as correct, wrong or timeout.
    pub status: Status,
    /// Why there is no verdict, or what is wrong with it.
    pub reason: Option<String>,
    /// The cause of the status `unknown`, if the tool names it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// CPU time in seconds of all processes of the tool.
    pub cpu_s: f64,
    /// Wall time in seconds.
    pub wall_s: f64,
    /// Peak of resident memory in bytes.
    pub memory_bytes: u64,
    /// The exit code, unless a signal ended the tool.
    pub exit_code: Option<i32>,
    /// Tool name and version.
    pub tool: String,
    /// The options of the configuration.
    pub options: Vec<String>,
    /// The limit of CPU time in seconds.
    pub timelimit_s: f64,
    /// The limit of memory in bytes.
    pub memlimit_bytes: u64,
    /// The name of the configuration, if the file holds several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config: Option<String>,
    /// The parameter that is varied, and its value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parameter: Option<Parameter>,
    /// How usage was measured and limited: `cgroup` or `polling`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measured_by: Option<String>,
    /// Numbers that the tool printed, by their labels.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub statistics: BTreeMap<String, f64>,
    /// The validation result, with `--validate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub validation: Option<ValidationResult>,
    /// The checksum of the task when the run started. A run that was killed from outside or
    /// suspended has none, so `--resume` repeats it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checksum: Option<String>,
    /// The number of runs in all shards of the experiment to which this run belongs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned: Option<usize>,
    /// The position of the run in its experiment, by which merging restores their order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<usize>,
    /// The output of the run, relative to the folder of the result file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<String>,
    /// The files of the task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<TaskFiles>,
    /// When the run started, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started_unix_s: Option<u64>,
}

/// The paths of the files of a task, relative to the folder of the result file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskFiles {
    /// The task definition.
    pub definition: String,
    /// The source files.
    pub inputs: Vec<String>,
    /// The property file.
    pub property: String,
}

/// A parameter of a configuration with the value it had in a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Parameter {
    /// The name of the parameter.
    pub name: String,
    /// The value of the parameter in this run.
    pub value: f64,
}

/// The label of a configuration, such as `lbe k=10`.
pub(crate) fn column(config: Option<&str>, parameter: Option<&Parameter>) -> Option<String> {
    match (config, parameter) {
        (config, None) => config.map(String::from),
        (config, Some(Parameter { name, value })) => {
            Some(format!("{} {name}={value}", config.unwrap_or_default()).trim_start().to_string())
        }
    }
}

/// Identifies a run: configuration, task and property.
pub type Key = (String, String, String);

impl Record {
    /// Whether the run gave the expected verdict within its limits.
    pub(crate) fn is_solved(&self) -> bool {
        self.status == Status::Correct
    }

    /// Whether the run was killed from outside or suspended, so that it measures nothing.
    pub(crate) fn is_cut_short(&self) -> bool {
        // Records from before checksums have neither field.
        self.planned.is_some() && self.checksum.is_none()
    }

    /// The SV-COMP score of the run: 2 for a correct TRUE, 1 for a correct FALSE, -32 for a wrong
    /// TRUE, -16 for a wrong FALSE, and otherwise 0.
    pub(crate) fn score(&self) -> i64 {
        let points = if self.is_proof() { 2 } else { 1 };
        match self.status {
            Status::Correct => points,
            Status::Wrong => -16 * points,
            _ => 0,
        }
    }

    /// The record for a result file in the folder `to`, given one from the folder `from`.
    pub(crate) fn moved(mut self, from: &Path, to: &Path) -> Self {
        let files = self.files.iter_mut().flat_map(|TaskFiles { definition, inputs, property }| {
            inputs.iter_mut().chain([definition, property])
        });
        for path in files.chain(&mut self.log) {
            *path = from_os(relative(&from.join(to_path(&*path)), to));
        }
        self
    }

    /// The identity of this run.
    pub(crate) fn key(&self) -> Key {
        (self.column().unwrap_or_default(), self.task.clone(), self.property.clone())
    }

    /// The configuration with its parameter, such as `lbe k=10`; none if the file holds only one.
    pub(crate) fn column(&self) -> Option<String> {
        column(self.config.as_deref(), self.parameter.as_ref())
    }

    /// Whether the verdict is TRUE, correct or not.
    pub(crate) fn is_proof(&self) -> bool {
        self.verdict == Some(Verdict::True)
    }
}

/// Returns the status of a run, and the reason for it if there is one. A wrong verdict always
/// counts; a correct one only if the tool exited normally within its limits.
pub(crate) fn judge(
    expected: Option<&Expected>,
    answer: &Answer,
    outcome: &Outcome,
    limits: &Limits,
) -> (Status, Option<String>) {
    let explanation = || answer.explanation().map(str::to_string);
    let holds = match answer.verdict {
        Some(Verdict::True) => Some(true),
        Some(Verdict::False) => Some(false),
        Some(Verdict::Unknown) | None => None,
    };
    if let (Some(expected), Some(holds)) = (expected, holds) {
        let wrong = |got| (Status::Wrong, Some(format!("expected {}, got {got}", expected.text())));
        match (&expected.subproperty, &answer.violated) {
            _ if expected.holds != holds => return wrong(holds.to_string()),
            (Some(known), Some(found)) if known != found => {
                return wrong(format!("false({found})"));
            }
            _ => {}
        }
    }
    if let Some(panic) = &answer.panic {
        return (Status::Crash, Some(panic.clone()));
    }
    match outcome.end {
        Termination::Signal(signal) => {
            return (Status::Crash, Some(format!("killed by {}", signal_name(signal))));
        }
        Termination::Time => return (Status::Timeout, None),
        Termination::Suspended => {
            return (Status::Timeout, Some("suspended beyond the limit of wall time".into()));
        }
        Termination::Memory => return (Status::Memory, None),
        Termination::Output => return (Status::Error, Some("output limit exceeded".into())),
        // A wrapper reports by its exit code that the tool was killed.
        Termination::Exited(code) if outcome.end.is_cancellation() => {
            return (Status::Crash, Some(format!("killed by {}", signal_name(code - 128))));
        }
        Termination::Exited(_) | Termination::Interrupted => {}
    }
    if outcome.cpu > limits.cpu || outcome.wall > limits.wall {
        return (Status::Timeout, None);
    }
    if outcome.memory > limits.memory {
        return (Status::Memory, None);
    }
    if answer.contradictory {
        return (Status::Error, Some("contradictory verdicts".into()));
    }
    match answer.verdict {
        Some(Verdict::True | Verdict::False) if expected.is_none() => (Status::Unjudged, None),
        Some(Verdict::False)
            if answer.violated.is_none() && expected.is_some_and(|e| e.subproperty.is_some()) =>
        {
            (Status::Unknown, Some("the violated subproperty is not named".into()))
        }
        Some(Verdict::True | Verdict::False) => (Status::Correct, None),
        Some(Verdict::Unknown) => {
            let reason = explanation();
            let says = |words: &[&str]| {
                let reason = reason.as_deref().unwrap_or_default().to_lowercase();
                words.iter().any(|word| reason.contains(word))
            };
            let status = match answer.cause {
                Some(Cause::InternalError) => Status::Crash,
                Some(Cause::TimeLimit) => Status::Timeout,
                Some(Cause::MemoryLimit) => Status::Memory,
                Some(_) => Status::Unknown,
                // The message is all that there is.
                None if says(&["internal error"]) => Status::Crash,
                None if says(&["time limit", "timeout", "timed out"]) => Status::Timeout,
                None if says(&["memory limit", "out of memory"]) => Status::Memory,
                None => Status::Unknown,
            };
            (status, reason)
        }
        None => {
            let code = match outcome.end {
                Termination::Exited(code) if code != 0 => format!("exit code {code}"),
                _ => "no verdict".into(),
            };
            (Status::Error, Some([code].into_iter().chain(explanation()).join(": ")))
        }
    }
}

fn signal_name(signal: i32) -> String {
    match signal_hook::low_level::signal_name(signal) {
        Some("SIGKILL") => "SIGKILL (is the machine out of memory?)".into(),
        Some(name) => name.into(),
        None => format!("signal {signal}"),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn late_verdicts_count_only_if_wrong() {
        let second = Duration::from_secs(1);
        let limits = Limits { cpu: second, wall: 3 * second, memory: 1 };
        let late =
            Outcome { end: Termination::Exited(0), cpu: 2 * second, wall: second, memory: 1 };
        let answer = Answer { verdict: Some(Verdict::True), ..Answer::default() };
        let status =
            |holds| judge(Some(&Expected { holds, subproperty: None }), &answer, &late, &limits).0;
        assert_eq!([true, false].map(status), [Status::Timeout, Status::Wrong]);
    }
}
