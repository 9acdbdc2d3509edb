// SPDX-License-Identifier: Apache-2.0
//! The result of a run as JSON.

use std::borrow::Cow;
use std::rc::Rc;

use baseline::Standing;
use cfa::Location;
use plain_text::readable;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};

use crate::byte_columns::{self, ByteColumns};
use crate::change::Difference;
use crate::checks::{Call, CheckResult, Doubt};
use crate::coverage::{Goal, GoalStatus};
use crate::escaping::readable_json;
use crate::functions::PublicFunction;
use crate::needs::Condition;
use crate::review::{CauseGroup, Origin, Review};
use crate::source::Excerpt;
use crate::summary::Summary;
use crate::text::Style;
use crate::verdict::VerdictLine;
use crate::violation::Violation;

/// The limit on the steps of one trace in JSON and SARIF.
pub(crate) const MAX_STEPS: usize = 10_000;

/// An array whose elements are made while it is written, since all at once may not fit in memory.
pub(crate) struct Lazy<F>(pub(crate) F);

impl<I: Iterator<Item: Serialize>, F: Fn() -> I> Serialize for Lazy<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0())
    }
}

#[derive(Serialize)]
struct Document<'a, C> {
    #[serde(flatten)]
    head: Value,
    causes: Vec<CauseEntry<'a>>,
    checks: C,
}

/// A cause with its open lines.
#[derive(Serialize)]
pub(crate) struct CauseEntry<'a> {
    cause: &'a str,
    title: &'a str,
    next_step: &'a str,
    lines: Vec<LineEntry<'a>>,
}

#[derive(Serialize)]
struct LineEntry<'a> {
    file: Cow<'a, str>,
    line: u32,
    checks: Vec<String>,
}

impl<'a> CauseEntry<'a> {
    pub(crate) fn new(CauseGroup { cause, lines }: &CauseGroup<'a>) -> Self {
        let line = |checks: &Vec<&'a CheckResult>| LineEntry {
            file: readable(&checks[0].source.location.file),
            line: checks[0].source.location.line,
            checks: checks.iter().map(|check| check.id.to_string()).collect(),
        };
        let lines = lines.iter().map(line).collect();
        Self { cause: cause.name, title: cause.title, next_step: cause.next_step, lines }
    }
}

/// The JSON form of one check, an element of the array `checks` in the output of `--json`.
#[derive(Serialize)]
struct CheckEntry<'a> {
    id: String,
    kind: &'a str,
    category: &'a str,
    cwe: Option<u32>,
    status: &'a str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    dead: bool,
    file: Cow<'a, str>,
    line: u32,
    column: u32,
    function: Option<Cow<'a, str>>,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    reviewed: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    new_or_worse: Option<bool>,
    #[serde(flatten)]
    doubt: Option<DoubtEntry<'a>>,
    #[serde(flatten)]
    violation: Option<Value>,
}

/// The members that only open checks have.
#[derive(Serialize)]
struct DoubtEntry<'a> {
    reason: Cow<'a, str>,
    cause: &'a str,
    known: Option<Cow<'a, str>>,
    origin: Option<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    calls: Vec<Value>,
}

impl<'a> DoubtEntry<'a> {
    fn of(check: &'a CheckResult, columns: &ByteColumns) -> Option<Self> {
        let Doubt { cause, reason, known, origin, calls, .. } = check.doubt()?;
        let origin = origin.as_ref().map(|origin| readable_json(start(origin)));
        let entry = |call: &Call| {
            let mut entry = place(&call.location, columns);
            entry["status"] = if call.is_proved { "proved" } else { "unknown" }.into();
            readable_json(entry)
        };
        let calls = calls.iter().map(entry).collect();
        let (reason, known) = (readable(reason), known.as_deref().map(readable));
        Some(Self { reason, cause: cause.name, known, origin, calls })
    }
}

impl Summary {
    /// The whole result in the form that `--json` prints.
    pub fn json(&self) -> impl Serialize {
        let (review, columns) = (Review::new(&self.checks), ByteColumns::default());
        let verdict = match &self.verdict {
            VerdictLine::True => "true",
            VerdictLine::False { .. } => "false",
            VerdictLine::Unknown => "unknown",
        };
        let statistics =
            self.statistics.iter().map(|(label, value)| json!({"label": label, "value": value}));
        let invariants = self
            .invariants
            .iter()
            .map(|(at, text)| json!({"location": place(at, &columns), "value": text}));
        let rankings = self
            .rankings
            .iter()
            .map(|(at, text)| json!({"location": place(at, &columns), "value": text}));
        let shared_objects = (self.shared_objects.iter())
            .map(|(name, protections)| json!({"name": name, "protections": protections}));
        let times = (self.times.iter())
            .map(|(name, time)| json!({"name": name, "cpu_seconds": time.as_secs_f64()}));
        let head = json!({
            "tool": "cpa-verify",
            "format_version": 1,
            "version": self.version,
            "verdict": verdict,
            "property": self.property,
            "checked": self.checked,
            "target": self.data_model.map(|model| model.properties()),
            "compiler": self.dialect.map(|dialect| dialect.to_string()),
            "data_model": self.data_model.map(|model| model.to_string()),
            "signed_overflow_wraps": self.wraps,
            "vacuous": self.is_vacuous,
            "warnings": self.warnings,
            "questions": Vec::from_iter(self.questions.iter().map(|it| it.json())),
            "reason": self.reason,
            "lacks_checks": self.lacks_checks,
            "advice": self.advice,
            "found_by": self.found_by,
            "notes": self.notes,
            "assumptions": self.assumptions,
            "assumed_contracts": self.assumed_contracts(),
            "counterexample": self.violation().map(|it| counterexample(it, &columns)),
            "goals": Value::from_iter(self.goals.iter().map(goal)),
            "rankings": Vec::from_iter(rankings),
            "shared_objects": Vec::from_iter(shared_objects),
            "invariants": Value::from_iter(invariants),
            "statistics": Value::from_iter(statistics),
            "times": Value::from_iter(times),
            "drafts": self.drafts,
            "missing_facts": review.missing_facts(),
            "minor_lines": review.minor_lines(),
            "change": self.change_as_json(),
            "lines": review.total(),
            "indexed_lines": review.indexed,
            "runs": self.runs.as_ref().map(|runs| runs.json(&self.checks)),
            "public_functions": Value::from_iter(self.functions.iter().map(public_function)),
            "files": review.files,
            "origins": Vec::from_iter(review.origins.iter().map(origin)),
        });
        let causes = review.groups.iter().map(CauseEntry::new).collect();
        let columns = Rc::new(columns);
        let checks = Lazy(move || {
            let columns = Rc::clone(&columns);
            self.checks.iter().map(move |it| check(it, self.is_worse(it), &columns))
        });
        Document { head: readable_json(head), causes, checks }
    }

    /// The answer about the change, if the run is compared with an old version.
    pub(crate) fn change_as_json(&self) -> Option<Value> {
        let change = self.change.as_ref()?;
        let entry = |check: &CheckResult| {
            let Difference { standing, judgement, before } = change.checks.get(&check.id)?;
            let kind = match standing {
                Standing::Accepted | Standing::New => "new",
                Standing::Worse(_) => "worse",
                Standing::Unrepeated(_) => "not-compared",
                Standing::LostProof { .. } => "lost-proof",
                Standing::Broken => "new-violation",
            };
            Some(
                json!({"check": check.id.to_string(), "kind": kind, "result": judgement, "before": before}),
            )
        };
        Some(json!({
            "since": change.revision,
            "result": change.judgement,
            "reason": change.reason,
            "lacks_time": change.lacks_time,
            "files": change.files,
            "lines": change.lines,
            "unlifted": change.unlifted,
            "untested": change.untested,
            "differences": Value::from_iter(self.checks.iter().filter_map(entry)),
            "text": self.answer(change, Style { list_open: change.lists_all, ..Style::default() }),
        }))
    }
}

fn place(at: &Location, columns: &ByteColumns) -> Value {
    with_column(at, columns.of(at))
}

fn start(at: &Excerpt) -> Value {
    with_column(&at.location, byte_columns::of_excerpt(at))
}

fn with_column(at: &Location, column: u32) -> Value {
    json!({"file": at.file, "line": at.line, "column": column})
}

fn origin(Origin { source, checks }: &Origin<'_>) -> Value {
    let mut entry = start(source);
    entry["open_lines"] = checks.len().into();
    entry
}

fn public_function(PublicFunction { name, status, reason, checks }: &PublicFunction) -> Value {
    let checks = Vec::from_iter(checks.iter().map(ToString::to_string));
    json!({"name": name, "status": status.name(), "reason": reason, "checks": checks})
}

fn goal(goal: &Goal) -> Value {
    let mut entry = start(&goal.source);
    entry["status"] = goal.status.name().into();
    match &goal.status {
        GoalStatus::Satisfied(inputs) => entry["inputs"] = json!(inputs),
        GoalStatus::Open(reason) => entry["reason"] = json!(reason),
        GoalStatus::Unsatisfiable => {}
    }
    entry
}

fn check<'a>(
    check: &'a CheckResult,
    new_or_worse: Option<bool>,
    columns: &ByteColumns,
) -> CheckEntry<'a> {
    let at = &check.source.location;
    let violation = check.execution().map(|violation| {
        let related = (violation.related.iter())
            .map(|(at, role)| json!({"location": start(at), "message": role}));
        let name =
            if check.violation().is_some() { "counterexample" } else { "possible_violation" };
        let mut members =
            json!({"related": Value::from_iter(related), name: counterexample(violation, columns)});
        add_needs(&mut members, violation, |at| columns.of(at));
        add_confirmation(&mut members, violation);
        readable_json(members)
    });
    CheckEntry {
        id: check.id.to_string(),
        kind: check.rule(),
        category: check.category(),
        cwe: check.cwe(),
        status: check.status.name(),
        dead: check.status.is_dead(),
        file: readable(&at.file),
        line: at.line,
        column: byte_columns::of_excerpt(&check.source),
        function: check.function_name().map(readable),
        message: readable(&check.message()).into_owned(),
        reviewed: check.accepted_because.as_deref().map(readable),
        new_or_worse,
        doubt: DoubtEntry::of(check, columns),
        violation,
    }
}

/// Adds to an object what an execution needs of unmodelled values, if anything. `column`
/// counts as the format does.
pub(crate) fn add_needs(
    object: &mut Value,
    violation: &Violation,
    column: impl Fn(&Location) -> u32,
) {
    if !violation.needs.is_empty() {
        let need = |Condition { place, text, .. }: &Condition| json!({"location": with_column(place, column(place)), "message": text});
        object["needs"] = violation.needs.iter().map(need).collect();
    }
}

/// Adds to an object the test case or the program of calls that shows a violation, if there is one.
pub(crate) fn add_reproducer(object: &mut Value, violation: &Violation) {
    if let Some(reproducer) = &violation.reproducer {
        object["reproducer"] = json!(reproducer);
    }
    if !violation.calls.is_empty() {
        object["calls"] = json!(violation.calls.join("\n"));
    }
}

/// Adds the result of native execution to an object.
pub(crate) fn add_confirmation(object: &mut Value, violation: &Violation) {
    if let Some(result @ (Ok(text) | Err(text))) = &violation.confirmation {
        object["confirmed"] = result.is_ok().into();
        object["confirmation"] = text.as_str().into();
    }
}

fn counterexample(violation: &Violation, columns: &ByteColumns) -> Value {
    let place = |at: &Location| place(at, columns);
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
    let schedule = violation.schedule.iter().take(MAX_STEPS).map(|step| {
        json!({
            "thread": step.thread.0,
            "location": place(&step.place),
            "text": step.text,
            "is_cause": step.is_cause,
        })
    });
    let mut object = json!({
        "error": violation.steps.last().and_then(|step| step.place.as_ref()).map(place),
        "inputs": violation.inputs,
        "steps": Value::from_iter(steps),
        "number_of_steps": violation.steps.len() as u64 + violation.further,
        "confirmation": confirmation,
    });
    add_reproducer(&mut object, violation);
    if !violation.schedule.is_empty() {
        object["schedule"] = Value::from_iter(schedule);
    }
    object
}
