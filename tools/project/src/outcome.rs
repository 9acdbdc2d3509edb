// SPDX-License-Identifier: Apache-2.0
//! What the result of one proof says.

use std::time::Duration;

use baseline::{Finding, Severity};
use report::summary::{CoveredLine, UsedContract};
use report::verdict::VerdictLine;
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
    /// Whether the report shows an earlier version of the files, which differs in unreached code.
    pub(crate) is_report_older: bool,
    pub(crate) coverage: Vec<CoveredLine>,
    pub(crate) unreached: Vec<Body>,
    /// Whether a signal has ended the run.
    pub(crate) is_interrupted: bool,
}

/// The members of the `properties` object in the verifier's SARIF run that a project reads, such as
/// the verdict and the contracts.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Properties {
    verdict: String,
    contracts: Vec<UsedContract>,
    lines: Lines,
}

impl Output {
    pub(crate) fn new(sarif: &str, report: Option<String>) -> serde_json::Result<Self> {
        let mut log: Value = serde_json::from_str(sarif)?;
        let mut run = log.pointer_mut("/runs/0").map(Value::take).unwrap_or_default();
        let properties = Properties::deserialize(&run["properties"])?;
        let coverage = run["properties"].as_object_mut().and_then(|it| it.remove("coverage"));
        let coverage = coverage.map(serde_json::from_value).transpose()?.unwrap_or_default();
        Ok(Self {
            properties,
            run,
            report,
            is_report_older: false,
            coverage,
            unreached: Vec::new(),
            is_interrupted: false,
        })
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
    Open,
    Violated,
    Error,
}

impl Verdict {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Proved => "TRUE",
            Self::Open => "UNKNOWN",
            Self::Violated => "FALSE",
            Self::Error => "ERROR",
        }
    }
}

/// A check that is open or violated, or another reason why a proof has failed.
pub(crate) struct Problem {
    pub(crate) verdict: Verdict,
    /// What a baseline may accept; `None` for an error.
    pub(crate) finding: Option<Finding>,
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
            Some(VerdictLine::True) => Verdict::Proved,
            Some(VerdictLine::False { .. }) => Verdict::Violated,
            Some(VerdictLine::Unknown) | None => Verdict::Open,
        }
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
        let idle = Vec::deserialize(&output.run["properties"]["idle_reviews"]).unwrap_or_default();
        let mut problems =
            Vec::from_iter(idle.into_iter().map(|it| self.problem(it, String::new())));
        for assumption in sarif::items(&output.run["properties"]["stated_assumptions"]) {
            let message =
                format!("it assumes that {}", assumption["clause"].as_str().unwrap_or_default());
            let finding = Finding::deserialize(&assumption["finding"]);
            problems.extend(finding.map(|it| self.problem(it, message)));
        }
        // A callback that is assumed not to run has open checks, on which TRUE does not depend.
        if self.verdict() == Verdict::Proved {
            return problems;
        }
        let reason = output.notifications().last().unwrap_or("it is not proved");
        let of_run = Finding::deserialize(&output.run["properties"]["finding"]);
        problems.extend(of_run.map(|it| self.problem(it, reason.into())));
        for result in sarif::items(&output.run["results"]).flat_map(sarif::with_same_cause) {
            let findings = Vec::deserialize(&result["properties"]["findings"]);
            let findings = findings.expect("the verifier gives each result its findings");
            problems.extend(findings.into_iter().map(|it| self.problem(it, message(result))));
        }
        // An unsupported construct tends to be the cause of the other open checks.
        let is_cause =
            |it: &Problem| it.finding.as_ref().is_some_and(|it| it.rule == "unsupported");
        problems.sort_by_key(|problem| std::cmp::Reverse((problem.verdict, is_cause(problem))));
        problems
    }

    fn problem(&self, finding: Finding, message: String) -> Problem {
        let is_violation = finding.severity == Severity::Violated;
        let verdict = if is_violation { Verdict::Violated } else { Verdict::Open };
        let mut finding = Finding { proof: self.proof.name.clone(), ..finding };
        // A Makefile names its sources by absolute paths, which another checkout does not have.
        for line in [&mut finding.line].into_iter().chain(&mut finding.call) {
            line.file = self.proof.relative_path(&line.file);
        }
        Problem { verdict, finding: Some(finding), message }
    }
}

/// The place and the text of a result in SARIF.
fn message(result: &Value) -> String {
    let location = &result["locations"][0]["physicalLocation"];
    let uri = location["artifactLocation"]["uri"].as_str().unwrap_or_default();
    let text = result["message"]["text"].as_str().unwrap_or_default();
    format!("{}:{}: {text}", report::sarif::path_of(uri), location["region"]["startLine"])
}
