// SPDX-License-Identifier: Apache-2.0
//! The result of a run in the Static Analysis Results Interchange Format, version 2.1.0.

use std::collections::{HashMap, HashSet};

use baseline::{Judgement, Severity};
use cfa::{Category, Fault, Location};
use cpa_core::CheckId;
use itertools::Itertools;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::change::Subject;
use crate::checks::{CheckResult, Doubt, Status};
use crate::escaping::readable_json;
use crate::json::{CauseEntry, Lazy, MAX_STEPS, add_confirmation, add_needs, add_reproducer};
use crate::review::Review;
use crate::source::{Excerpt, tokens};
use crate::summary::{StatedAssumption, Summary};

/// The characters that are percent-encoded in a file URI: all except `/` and the unreserved
/// characters of RFC 3986.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The value of `$schema` in a log.
pub const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";

/// What to do about a result of any rule.
const HELP: &str = "If the result has a code flow, that execution leads to the fault, and the output of \
    cpa-verify says how to reproduce it. Otherwise the check is open: the analysis could neither prove nor violate \
    it. Fix the code, or accept an open line that is safe with a comment `// cpa-reviewed: why it is safe`.";

#[derive(Serialize)]
struct Log<R> {
    #[serde(rename = "$schema")]
    schema: &'static str,
    version: &'static str,
    runs: [Run<R>; 1],
}

#[derive(Serialize)]
struct Run<R> {
    #[serde(flatten)]
    head: Value,
    results: R,
}

impl Summary {
    /// The open and violated checks; in a comparison, only those that are new or worse.
    fn reported(&self) -> impl Iterator<Item = &CheckResult> {
        let findings =
            self.checks.iter().filter(|it| it.doubt().is_some() || it.violation().is_some());
        findings.filter(|check| self.is_worse(check) != Some(false))
    }

    /// The results in source order. The other violations of a finding are related locations of its first
    /// one, and are given in full in its property `sameCause`.
    fn results(&self) -> impl Iterator<Item = Value> {
        let findings = self.findings_by_cause().into_iter().map(|it| (it.first.id, it));
        let findings = std::collections::BTreeMap::from_iter(findings);
        let fingerprints = self.fingerprints();
        let indices = self.finding_indices();
        self.reported().filter_map(move |check| {
            let result_of = |check: &CheckResult| {
                let mut result = result(self, check);
                result["partialFingerprints"] = json!({"check/v3": fingerprints[&check.id]});
                result["properties"]["finding"] = json!(indices.get(&Subject::Check(check.id)));
                result
            };
            let mut result = result_of(check);
            if check.violation().is_some()
                && let finding = findings.get(&check.id)?
                && !finding.others.is_empty()
            {
                let related = result["relatedLocations"].as_array_mut()?;
                for other in &finding.others {
                    let text = format!("{}: {}", finding.role(), other.message());
                    related.push(related_location(related.len(), &other.source, &text));
                }
                result["properties"]["sameCause"] =
                    finding.others.iter().copied().map(result_of).collect();
            }
            Some(readable_json(result))
        })
    }

    /// For each open or violated check of the files with results, a digest of what identifies it apart from its file and its status.
    fn fingerprints(&self) -> HashMap<CheckId, String> {
        let mut occurrences = HashMap::new();
        let fingerprint = |check: &CheckResult| {
            let Excerpt { line, location, .. } = &check.source;
            let code = tokens(line, 0..line.len()).into_iter().map(|token| &line[token]).join(" ");
            let identity = json!((check.function_name(), code, check.source.text(), check.rule()));
            let earlier =
                occurrences.entry((location.file.clone(), identity.to_string())).or_insert(0);
            *earlier += 1;
            (
                check.id,
                crate::witness::file_hash(
                    format!("{}{earlier}", readable_json(identity)).as_bytes(),
                ),
            )
        };
        let findings =
            self.checks.iter().filter(|it| it.doubt().is_some() || it.violation().is_some());
        let violated = self.checks.iter().filter(|it| it.violation().is_some());
        let files = HashSet::<&str>::from_iter(
            self.reported().chain(violated).map(|it| &*it.source.location.file),
        );
        findings.filter(|it| files.contains(&*it.source.location.file)).map(fingerprint).collect()
    }

    /// The index of each finding in the [baseline](Self::baseline) of the run, by which a project finds its message.
    fn finding_indices(&self) -> HashMap<Subject, usize> {
        self.findings().into_iter().map(|(subject, _)| subject).zip(0..).collect()
    }

    /// A SARIF log with one result for each open check, and for each cause of violations.
    pub fn sarif(&self) -> impl Serialize {
        let review = Review::new(&self.checks);
        let rules = self.reported().unique_by(|check| check.rule()).map(rule);
        let notifications = match &self.change {
            Some(change) => change.remarks.iter().chain(&change.reason),
            None => self.warnings.iter().chain(&self.reason),
        };
        let partial = self.lacks_checks.then_some("the run ended before all checks were listed");
        let notifications = notifications
            .map(String::as_str)
            .chain(partial)
            .map(|text| json!({"level": "warning", "message": {"text": text}}));
        let (results, indices) = (Lazy(|| self.results()), self.finding_indices());
        let stated = |(index, assumption): (usize, &StatedAssumption)| json!({"clause": assumption.clause, "finding": indices[&Subject::Assumption(index)]});
        let mut head = json!({
            "tool": {"driver": {
                "name": "cpa-verify",
                "version": self.version,
                "rules": Value::from_iter(rules),
            }},
            "columnKind": "unicodeCodePoints",
            "invocations": [{
                "executionSuccessful": self.reason.is_none() || !self.checks.is_empty() || self.change.is_some(),
                "toolExecutionNotifications": Value::from_iter(notifications),
            }],
            "properties": {
                "verdict": self.verdict.to_string(),
                "checked": self.checked,
                "dataModel": self.data_model.map(|model| model.to_string()),
                "assumptions": self.assumptions,
                "contracts": self.contracts,
                "notes": self.notes,
                "stated_assumptions": Value::from_iter(self.stated_assumptions.iter().enumerate().map(stated)),
                "finding": indices.get(&Subject::Run),
                "change": self.change_as_json(),
                "lines": review.total(),
                "files": review.files,
                "causes": Vec::from_iter(review.groups.iter().map(CauseEntry::new)),
            },
        });
        if self.is_vacuous {
            head["properties"]["vacuous"] = true.into();
        }
        if !self.coverage.is_empty() {
            head["properties"]["coverage"] = json!(self.coverage);
        }
        Log { schema: SCHEMA, version: "2.1.0", runs: [Run { head: readable_json(head), results }] }
    }
}

fn rule(check: &CheckResult) -> Value {
    let cwe = check.cwe().map(|number| format!("external/cwe/cwe-{number}"));
    let weakness = check.cwe().map(|number| format!(" (CWE-{number})")).unwrap_or_default();
    let description = format!(
        "The program has this fault, or is not proved to be free of it: {}{weakness}.",
        check.description()
    );
    let mut rule = json!({
        "id": check.rule(),
        "shortDescription": {"text": check.description()},
        "fullDescription": {"text": description},
        "help": {"text": HELP},
        "properties": {"tags": Vec::from_iter(cwe.into_iter().chain([check.category().into()]))},
    });
    if let Some(number) = check.cwe() {
        rule["helpUri"] = format!("https://cwe.mitre.org/data/definitions/{number}.html").into();
    }
    rule
}

fn result(summary: &Summary, check: &CheckResult) -> Value {
    let judgement = summary.difference(check).map(|difference| difference.judgement);
    let (kind, level) = match (judgement, &check.status) {
        (Some(Judgement::Violated | Judgement::Open), _) | (None, Status::Violated(_)) => {
            ("fail", "error")
        }
        // Only the kind "fail" may have a level.
        (Some(Judgement::Passed | Judgement::Incomplete), _) => ("fail", "note"),
        (None, Status::Unknown(Doubt { possible: Some(_), .. })) => ("review", "none"),
        (None, _) => ("open", "none"),
    };
    let mut result = json!({
        "ruleId": check.rule(),
        "kind": kind,
        "level": level,
        "message": {"text": summary.message(check)},
        "locations": [{"physicalLocation": range(&check.source)}],
        "properties": {"id": check.id.to_string(), "cwe": check.cwe(), "status": check.status.name()},
    });
    if let Some(finding) = &check.finding {
        result["properties"]["severity"] = json!(finding.severity);
    }
    if judgement.is_some() {
        result["baselineState"] = "new".into();
    }
    if let Some(reason) = &check.accepted_because {
        result["suppressions"] = json!([{"kind": "inSource", "justification": reason}]);
    }
    if let Some(function) = &check.function {
        let (name, key) = (&*function.name, function.to_string());
        result["locations"][0]["logicalLocations"] =
            json!([{"kind": "function", "name": name, "fullyQualifiedName": key}]);
    }
    if let Some(doubt) = check.doubt() {
        result["properties"]["cause"] = doubt.cause.name.into();
        result["properties"]["known"] = doubt.known.as_deref().into();
    }
    if let Some(violation) = check.execution() {
        let related = violation
            .related
            .iter()
            .enumerate()
            .map(|(id, (at, role))| related_location(id, at, role));
        result["relatedLocations"] = related.collect();
        let last = &violation.steps[violation.steps.len().saturating_sub(MAX_STEPS)..];
        let steps = last.iter().map(|step| {
            let mut location = json!({"message": {"text": step.with_values(" ")}});
            if let Some(at) = &step.place {
                location["physicalLocation"] = point(at);
            }
            let importance = if step.matters { "important" } else { "unimportant" };
            json!({"location": location, "importance": importance})
        });
        result["codeFlows"] = json!([{"threadFlows": [{"locations": Value::from_iter(steps)}]}]);
        add_needs(&mut result["properties"], violation, |at| at.column);
        add_reproducer(&mut result["properties"], violation);
        add_confirmation(&mut result["properties"], violation);
    }
    result
}

/// A key that is greater for the worse of two results. It compares whether they are accepted, their levels, the evidence
/// of a bug, and last the harm that their faults can do.
pub fn urgency(result: &Value) -> impl Ord + use<> {
    let level = ["note", "error"].iter().position(|it| result["level"] == *it);
    let severity = Severity::deserialize(&result["properties"]["severity"]).ok();
    let harm = Harm::of_rule(result["ruleId"].as_str().unwrap_or_default());
    (result["suppressions"].is_null(), level, severity, harm)
}

/// What a fault can do, in ascending order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    Other,
    Crash,
    InvalidAccess,
    Corruption,
}

impl Harm {
    fn of_rule(rule: &str) -> Self {
        let Some(&fault) = Fault::ALL.iter().find(|fault| fault.name() == rule) else {
            return if rule == "assertion" { Self::Crash } else { Self::Other };
        };
        match (fault, fault.category()) {
            (
                Fault::OutOfBoundsWrite
                | Fault::UseAfterFree
                | Fault::DoubleFree
                | Fault::InvalidFree,
                _,
            ) => Self::Corruption,
            (_, Category::Memory | Category::DataRace) => Self::InvalidAccess,
            (
                _,
                Category::Assertions | Category::Division | Category::Deadlock | Category::Stack,
            ) => Self::Crash,
            _ => Self::Other,
        }
    }
}

fn related_location(id: usize, at: &Excerpt, role: &str) -> Value {
    json!({"id": id, "physicalLocation": range(at), "message": {"text": role}})
}

/// The URI by which a log refers to a file, whose name is [lossless text](plain_text).
pub fn uri(file: &str) -> String {
    let scheme = if file.starts_with('/') { "file://" } else { "" };
    format!("{scheme}{}", percent_encode(&plain_text::encode(file), ESCAPED))
}

/// The inverse of [`uri`].
pub fn path_of(uri: &str) -> String {
    let bytes = percent_decode_str(uri.strip_prefix("file://").unwrap_or(uri));
    plain_text::decode(&Vec::from_iter(bytes))
}

fn point(at: &Location) -> Value {
    json!({
        "artifactLocation": {"uri": uri(&at.file)},
        "region": {"startLine": at.line, "startColumn": at.column, "endLine": at.line},
    })
}

fn range(at: &Excerpt) -> Value {
    let mut location = point(&at.location);
    location["region"]["endColumn"] = at.end_column().into();
    location
}
