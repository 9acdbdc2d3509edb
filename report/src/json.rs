// SPDX-License-Identifier: Apache-2.0
//! The result of a run as JSON.

use cfa::Location;
use serde_json::{Map, Value, json};

use crate::checks::CheckResult;
use crate::summary::Summary;
use crate::verdict::VerdictLine;
use crate::violation::Violation;

/// The limit on the steps of one trace in JSON and SARIF.
pub(crate) const MAX_STEPS: usize = 10_000;

impl Summary {
    /// One JSON object.
    pub fn json(&self) -> Value {
        let verdict = match &self.verdict {
            VerdictLine::True => "true",
            VerdictLine::False { .. } => "false",
            VerdictLine::Unknown => "unknown",
        };
        let statistics =
            self.statistics.iter().map(|(label, value)| json!({"label": label, "value": value}));
        let invariants =
            self.invariants.iter().map(|(at, text)| json!({"location": place(at), "value": text}));
        json!({
            "tool": "cpa-verify",
            "version": self.version,
            "verdict": verdict,
            "property": self.property,
            "checked": self.checked,
            "data_model": self.data_model.map(|model| model.to_string()),
            "signed_overflow_wraps": self.wraps,
            "warnings": self.warnings,
            "reason": self.reason,
            "advice": self.advice,
            "found_by": self.found_by,
            "notes": self.notes,
            "assumptions": self.assumptions,
            "checks": Value::from_iter(self.checks.iter().map(check)),
            "counterexample": self.violation().map(counterexample),
            "invariants": Value::from_iter(invariants),
            "statistics": Value::from_iter(statistics),
        })
    }
}

fn place(at: &Location) -> Value {
    json!({"file": at.file, "line": at.line, "column": at.column})
}

fn check(check: &CheckResult) -> Value {
    let at = &check.source.location;
    let mut result = json!({
        "id": check.id.to_string(),
        "kind": check.rule(),
        "category": check.category(),
        "cwe": check.cwe(),
        "status": check.status.name(),
        "file": at.file,
        "line": at.line,
        "column": at.column,
        "message": check.message(),
    });
    if let Some(reason) = check.reason() {
        result["reason"] = reason.into();
    }
    if let Some(violation) = check.violation() {
        let related = violation.related.iter();
        result["related"] = related
            .map(|(at, role)| json!({"location": place(&at.location), "message": role}))
            .collect();
        result["counterexample"] = counterexample(violation);
        add_confirmation(&mut result, violation);
    }
    result
}

/// Adds the result of native execution to an object.
pub(crate) fn add_confirmation(object: &mut Value, violation: &Violation) {
    if let Some(result @ (Ok(text) | Err(text))) = &violation.confirmation {
        object["confirmed"] = result.is_ok().into();
        object["confirmation"] = text.as_str().into();
    }
}

fn counterexample(violation: &Violation) -> Value {
    let steps = violation.steps.iter().take(MAX_STEPS).map(|step| {
        let values = step.values.iter().map(|(name, value)| (name.clone(), json!(value)));
        json!({
            "location": step.place.as_ref().map(place),
            "function": step.function,
            "kind": step.kind.name(),
            "text": step.text,
            "values": Map::from_iter(values),
            "matters": step.matters,
        })
    });
    let confirmation = violation.confirmation.as_ref().map(|confirmed| match confirmed {
        Ok(how) => json!({"confirmed": true, "how": how}),
        Err(why) => json!({"confirmed": false, "why": why}),
    });
    json!({
        "error": violation.steps.last().and_then(|step| step.place.as_ref()).map(place),
        "inputs": violation.inputs,
        "steps": Value::from_iter(steps),
        "number_of_steps": violation.steps.len() as u64 + violation.further,
        "confirmation": confirmation,
    })
}
