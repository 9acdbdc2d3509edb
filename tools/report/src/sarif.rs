// SPDX-License-Identifier: Apache-2.0
//! The result of a run in the Static Analysis Results Interchange Format, version 2.1.0.

use cfa::Location;
use itertools::Itertools;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::Serialize;
use serde_json::{Value, json};

use crate::checks::{CheckResult, Doubt, Status};
use crate::json::{CauseEntry, Lazy, MAX_STEPS, add_confirmation, add_needs, add_reproducer};
use crate::review::Review;
use crate::source::Excerpt;
use crate::summary::Summary;

/// The characters that are percent-encoded in a file URI: all except `/` and the unreserved
/// characters of RFC 3986.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');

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
    fn reported(&self) -> impl Iterator<Item = &CheckResult> {
        self.checks.iter().filter(|check| check.doubt().is_some() || check.violation().is_some())
    }

    /// The results in source order. The other violations of a finding are related locations of its first
    /// one, and are given in full in its property `sameCause`.
    fn results(&self) -> impl Iterator<Item = Value> {
        let findings = self.findings_by_cause().into_iter().map(|it| (it.first.id, it));
        let findings = std::collections::BTreeMap::from_iter(findings);
        let result_of = |check| result(check, self.is_worse(check));
        self.reported().filter_map(move |check| {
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
            Some(result)
        })
    }

    /// A SARIF log with one result for each open check, and for each cause of violations.
    pub fn sarif(&self) -> impl Serialize {
        let review = Review::new(&self.checks);
        let rules = self.reported().unique_by(|check| check.rule()).map(rule);
        let notifications = self.warnings.iter().chain(&self.reason);
        let notifications =
            notifications.map(|text| json!({"level": "warning", "message": {"text": text}}));
        let results = Lazy(|| self.results());
        let mut head = json!({
            "tool": {"driver": {
                "name": "cpa-verify",
                "version": self.version,
                "rules": Value::from_iter(rules),
            }},
            "invocations": [{
                "executionSuccessful": self.reason.is_none() || !self.checks.is_empty(),
                "toolExecutionNotifications": Value::from_iter(notifications),
            }],
            "properties": {
                "verdict": self.verdict.to_string(),
                "checked": self.checked,
                "dataModel": self.data_model.map(|model| model.to_string()),
                "assumptions": self.assumptions,
                "contracts": self.contracts,
                "notes": self.notes,
                "idle_reviews": self.idle_reviews,
                "stated_assumptions": self.stated_assumptions,
                "finding": self.finding_of_run(),
                "lines": review.total(),
                "files": review.files,
                "causes": Vec::from_iter(review.groups.iter().map(CauseEntry::new)),
            },
        });
        if !self.coverage.is_empty() {
            head["properties"]["coverage"] = json!(self.coverage);
        }
        Log {
            schema: "https://json.schemastore.org/sarif-2.1.0.json",
            version: "2.1.0",
            runs: [Run { head, results }],
        }
    }
}

fn rule(check: &CheckResult) -> Value {
    let cwe = check.cwe().map(|number| format!("external/cwe/cwe-{number}"));
    let mut rule = json!({
        "id": check.rule(),
        "shortDescription": {"text": check.description()},
        "properties": {"tags": Vec::from_iter(cwe.into_iter().chain([check.category().into()]))},
    });
    if let Some(number) = check.cwe() {
        rule["helpUri"] = format!("https://cwe.mitre.org/data/definitions/{number}.html").into();
    }
    rule
}

/// A digest of what identifies a finding, apart from its file and its status.
fn fingerprint(finding: &baseline::Finding) -> String {
    let baseline::Finding { line, repetition, tokens, rule, .. } = finding;
    // A new local variable changes the numbers of others.
    let names = line.text.split(' ').map(baseline::Line::source_token).join(" ");
    let identity = (&line.function, names, repetition.others[0], tokens, rule);
    crate::witness::file_hash(json!(identity).to_string().as_bytes())
}

fn result(check: &CheckResult, is_worse: Option<bool>) -> Value {
    let (kind, level) = match check.status {
        Status::Violated(_) => ("fail", "error"),
        Status::Unknown(Doubt { possible: Some(_), .. }) => ("review", "none"),
        _ => ("open", "none"),
    };
    let mut result = json!({
        "ruleId": check.rule(),
        "kind": kind,
        "level": level,
        "message": {"text": check.message()},
        "locations": [{"physicalLocation": range(&check.source)}],
        "properties": {"id": check.id.to_string(), "cwe": check.cwe(), "status": check.status.name()},
    });
    result["properties"]["findings"] = json!(check.findings);
    if let Some(finding) = check.findings.first() {
        result["partialFingerprints"] = json!({"check/v2": fingerprint(finding)});
    }
    if let Some(is_worse) = is_worse {
        result["baselineState"] = if is_worse { "new" } else { "unchanged" }.into();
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
        add_needs(&mut result["properties"], violation);
        add_reproducer(&mut result["properties"], violation);
        add_confirmation(&mut result["properties"], violation);
    }
    result
}

fn related_location(id: usize, at: &Excerpt, role: &str) -> Value {
    json!({"id": id, "physicalLocation": range(at), "message": {"text": role}})
}

/// The URI by which a log refers to a file.
pub fn uri(file: &str) -> String {
    let scheme = if file.starts_with('/') { "file://" } else { "" };
    format!("{scheme}{}", utf8_percent_encode(file, ESCAPED))
}

/// The inverse of [`uri`].
pub fn path_of(uri: &str) -> String {
    percent_decode_str(uri.strip_prefix("file://").unwrap_or(uri)).decode_utf8_lossy().into_owned()
}

fn point(at: &Location) -> Value {
    json!({
        "artifactLocation": {"uri": uri(&at.file)},
        "region": {"startLine": at.line, "startColumn": at.column},
    })
}

fn range(at: &Excerpt) -> Value {
    let mut location = point(&at.location);
    location["region"]["endColumn"] = (at.location.column as usize + at.range.len()).into();
    location
}
