// SPDX-License-Identifier: Apache-2.0
//! What the result of one proof says.

use std::time::Duration;

use baseline::{Baseline, Judgement, Severity};
use report::change::Place;
use report::{CoveredLine, UsedContract, VerdictLine};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::description::Body;
use crate::file::Proof;
use crate::relocation::Relocation;
use crate::sarif;

/// What a run of the verifier has written.
#[derive(Serialize, Deserialize)]
pub(crate) struct Output {
    properties: Properties,
    /// The `run` object of the verifier's SARIF log.
    pub(crate) run: Value,
    pub(crate) report: Option<String>,
    /// The lines and findings of the run; empty with `--since`, where the verifier compares them itself.
    pub(crate) baseline: Baseline,
    /// Whether the report shows an earlier version of the files, which differs in unreached code.
    pub(crate) is_report_older: bool,
    pub(crate) coverage: Vec<CoveredLine>,
    pub(crate) unreached: Vec<Body>,
    /// Whether a signal has ended the run, or a limit before it had listed its checks.
    pub(crate) is_cut_short: bool,
}

/// The members of the `properties` object in the verifier's SARIF run that a project reads, such as
/// the verdict and the contracts.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Properties {
    verdict: String,
    contracts: Vec<UsedContract>,
    lines: Lines,
    change: Option<Answer>,
}

/// What the verifier says about the change with `--since`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Answer {
    pub(crate) result: Judgement,
    /// The lines that a single run would print.
    pub(crate) text: Vec<String>,
    /// Whether a limit is all that keeps the comparison from passing.
    pub(crate) lacks_time: bool,
    /// The files of the program.
    pub(crate) files: Vec<String>,
    /// `None` if the code is the same.
    pub(crate) lines: Option<EditedLines>,
}

/// The edited lines in the functions of a program.
#[derive(Serialize, Deserialize)]
pub(crate) struct EditedLines {
    pub(crate) analysed: Vec<Place>,
    pub(crate) not_analysed: Vec<Place>,
    /// Whether varied calls have executed the change in each of their functions.
    pub(crate) is_varied: bool,
}

impl Output {
    pub(crate) fn new(
        sarif: &str,
        report: Option<String>,
        baseline: Baseline,
    ) -> serde_json::Result<Self> {
        let mut log: Value = serde_json::from_str(sarif)?;
        let mut run = log.pointer_mut("/runs/0").map(Value::take).unwrap_or_default();
        let properties = Properties::deserialize(&run["properties"])?;
        let coverage = run["properties"].as_object_mut().and_then(|it| it.remove("coverage"));
        let coverage = coverage.map(serde_json::from_value).transpose()?.unwrap_or_default();
        Ok(Self {
            properties,
            run,
            report,
            baseline,
            is_report_older: false,
            coverage,
            unreached: Vec::new(),
            is_cut_short: false,
        })
    }

    /// The answer about the change, with `--since`.
    pub(crate) fn answer(&self) -> Option<&Answer> {
        self.properties.change.as_ref()
    }

    /// Whether a run with other limits would tell no more, since no check is open.
    pub(crate) fn is_finished(&self) -> bool {
        let is_decided = VerdictLine::parse(&self.properties.verdict) != Some(VerdictLine::Unknown);
        let is_violation = |result: &Value| result["kind"] == "fail";
        is_decided && sarif::items(&self.run["results"]).all(is_violation)
    }

    /// Updates all source positions except those in the HTML report. Returns `None` if a new
    /// position is unknown.
    pub(crate) fn relocate(&mut self, relocation: &Relocation<'_>) -> Option<()> {
        let mut coverage = serde_json::to_value(&self.coverage).ok()?;
        relocation.apply(&mut coverage)?;
        self.coverage = serde_json::from_value(coverage).ok()?;
        relocation.apply(&mut self.run)
    }

    /// The warnings, and last the reason for UNKNOWN.
    pub(crate) fn notifications(&self) -> impl Iterator<Item = &str> {
        let all = sarif::items(&self.run["invocations"][0]["toolExecutionNotifications"]);
        all.filter_map(|it| it["message"]["text"].as_str())
    }
}

#[derive(Serialize, Deserialize, Clone, Copy, Default)]
pub(crate) struct Lines {
    pub(crate) proved: u64,
    pub(crate) dead: u64,
    pub(crate) violated: u64,
    pub(crate) open: u64,
    pub(crate) reviewed: u64,
}

/// The result of a proof, in ascending order of urgency.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verdict {
    Proved,
    /// The comparison with an old version has ended before it could tell.
    Incomplete,
    Open,
    Violated,
    Error,
}

impl Verdict {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Proved => "TRUE",
            Self::Incomplete => "INCOMPLETE",
            Self::Open => "UNKNOWN",
            Self::Violated => "FALSE",
            Self::Error => "ERROR",
        }
    }
}

impl From<Judgement> for Verdict {
    fn from(judgement: Judgement) -> Self {
        match judgement {
            Judgement::Passed => Self::Proved,
            Judgement::Incomplete => Self::Incomplete,
            Judgement::Open => Self::Open,
            Judgement::Violated => Self::Violated,
        }
    }
}

/// A check that is open or violated, or another reason why a proof has failed.
pub(crate) struct Problem {
    pub(crate) verdict: Verdict,
    /// The index of the finding in the baseline of the run; `None` for an error.
    pub(crate) finding: Option<usize>,
    pub(crate) message: String,
}

pub(crate) struct Outcome<'p> {
    pub(crate) proof: &'p Proof,
    /// What the verifier has written, or an error message that includes its location.
    pub(crate) output: Result<Output, String>,
    /// The wall time, unless the result is from the cache.
    pub(crate) time: Option<Duration>,
}

impl Outcome<'_> {
    pub(crate) fn verdict(&self) -> Verdict {
        let Ok(output) = &self.output else { return Verdict::Error };
        match VerdictLine::parse(&output.properties.verdict) {
            Some(VerdictLine::True) if output.run["properties"]["vacuous"] == true => Verdict::Open,
            Some(VerdictLine::True) => Verdict::Proved,
            Some(VerdictLine::False { .. }) => Verdict::Violated,
            Some(VerdictLine::Unknown) | None => Verdict::Open,
        }
    }

    /// The answer about the change, with `--since`.
    pub(crate) fn answer(&self) -> Option<&Answer> {
        self.output.as_ref().ok()?.answer()
    }

    /// Whether a limit has cut its comparison short.
    pub(crate) fn lacks_time(&self) -> bool {
        self.answer().is_some_and(|it| it.lacks_time)
    }

    pub(crate) fn lines(&self) -> Lines {
        self.output.as_ref().map(|output| output.properties.lines).unwrap_or_default()
    }

    /// The assumptions of the proof's result, without the places at which they are first needed.
    pub(crate) fn assumptions(&self) -> impl Iterator<Item = &str> {
        let all =
            self.output.iter().flat_map(|it| sarif::items(&it.run["properties"]["assumptions"]));
        all.filter_map(|assumption| assumption.as_str()?.split(" (first at ").next())
    }

    /// The contracts that the proof enforces, or that replace calls in the proof.
    pub(crate) fn contracts(&self) -> impl Iterator<Item = &UsedContract> {
        self.output.iter().flat_map(|output| &output.properties.contracts)
    }

    /// The problems of the proof, including the reviewed ones, the most urgent first.
    pub(crate) fn problems(&self) -> Vec<Problem> {
        let output = match &self.output {
            Ok(output) => output,
            Err(error) => {
                let message = error.clone();
                return vec![Problem { verdict: Verdict::Error, finding: None, message }];
            }
        };
        if let Some(Answer { result, text, .. }) = self.answer() {
            let problem =
                Problem { verdict: (*result).into(), finding: None, message: text.join("\n") };
            return Vec::from_iter((*result != Judgement::Passed).then_some(problem));
        }
        let findings = &output.baseline.findings;
        let problem = |holder: &Value, message: String| {
            let index = usize::deserialize(&holder["finding"]).ok()?;
            let is_violation = findings.get(index)?.severity == Severity::Violated;
            let verdict = if is_violation { Verdict::Violated } else { Verdict::Open };
            Some(Problem { verdict, finding: Some(index), message })
        };
        let mut problems = Vec::new();
        for assumption in sarif::items(&output.run["properties"]["stated_assumptions"]) {
            let clause = assumption["clause"].as_str().unwrap_or_default();
            problems.extend(problem(assumption, format!("it assumes that {clause}")));
        }
        // A callback that is assumed not to run has open checks, on which TRUE does not depend.
        if self.verdict() == Verdict::Proved {
            return problems;
        }
        let reason = output.notifications().last().unwrap_or("it is not proved");
        problems.extend(problem(&output.run["properties"], reason.into()));
        for result in sarif::items(&output.run["results"]).flat_map(sarif::with_same_cause) {
            problems.extend(problem(&result["properties"], message(result)));
        }
        // Such a run has written no findings, and has not passed for that.
        if output.is_cut_short {
            let verdict = self.verdict().max(Verdict::Open);
            problems.push(Problem { verdict, finding: None, message: reason.into() });
        }
        // An unsupported construct tends to be the cause of the other open checks.
        let is_cause =
            |it: &Problem| it.finding.is_some_and(|it| findings[it].rule == "unsupported");
        problems.sort_by_key(|problem| std::cmp::Reverse((problem.verdict, is_cause(problem))));
        problems
    }
}

/// The place and the text of a result in SARIF.
fn message(result: &Value) -> String {
    let location = &result["locations"][0]["physicalLocation"];
    let uri = location["artifactLocation"]["uri"].as_str().unwrap_or_default();
    let text = result["message"]["text"].as_str().unwrap_or_default();
    format!(
        "{}:{}: {text}",
        plain_text::one_line(&report::sarif::path_of(uri)),
        location["region"]["startLine"]
    )
}
