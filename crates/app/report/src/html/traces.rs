// SPDX-License-Identifier: Apache-2.0
//! The executions that the report steps through: one for each violation and possible violation.

use cfa::Location;
use itertools::Itertools;
use serde::Serialize;

use super::MAX_STEPS;
use crate::checks::CheckResult;
use crate::summary::Summary;
use crate::violation::Violation;

/// The number of steps that all traces share equally, which bounds the size of the page.
const TOTAL_STEPS: usize = 50_000;
/// The least share of one trace.
const MIN_STEPS: usize = 200;

/// An execution that violates a check, as data for `trace.js`.
#[derive(Serialize)]
pub(super) struct Trace<'a> {
    file: &'a str,
    line: u32,
    status: &'a str,
    title: String,
    message: String,
    /// For a violation beneath the first one of its finding, what they have in common.
    cause: Option<String>,
    /// What the steps are: a path, a schedule or a call stack.
    heading: String,
    steps: Vec<Step<'a>>,
    /// The file, line and role of each related place.
    related: Vec<(&'a str, u32, &'a str)>,
    /// Paragraphs on how to reproduce the execution.
    notes: Vec<String>,
}

#[derive(Serialize)]
struct Step<'a> {
    file: Option<&'a str>,
    line: Option<u32>,
    function: &'a str,
    text: String,
    values: &'a [(String, String)],
    matters: bool,
}

impl<'a> Step<'a> {
    fn new(at: Option<&'a Location>, function: &'a str, text: String) -> Self {
        let (file, line) = at.map(|at| (at.file.as_str(), at.line)).unzip();
        Self { file, line, function, text, values: &[], matters: true }
    }
}

/// The traces of all violations by their causes, the most urgent first, followed by the possible violations.
pub(super) fn of(summary: &Summary) -> Vec<Trace<'_>> {
    let mut all = Vec::new();
    for finding in summary.findings_by_cause() {
        all.push((finding.first, None));
        all.extend(finding.others.iter().map(|&other| (other, Some(finding.role()))));
    }
    all.extend(summary.possible().into_iter().map(|(check, _)| (check, None)));
    let share = (TOTAL_STEPS / all.len().max(1)).clamp(MIN_STEPS, MAX_STEPS);
    let traces = all.into_iter().filter_map(|(check, cause)| {
        Some(Trace { cause, ..Trace::new(check, check.execution()?, share) })
    });
    traces.collect()
}

impl<'a> Trace<'a> {
    /// A trace with more than `max_steps` keeps only the last of the steps that matter.
    fn new(check: &'a CheckResult, violation: &'a Violation, max_steps: usize) -> Self {
        let mut steps = steps(violation);
        let total = steps.len() as u64 + violation.further;
        if steps.len() > max_steps {
            steps.retain(|step| step.matters);
            steps.drain(..steps.len().saturating_sub(max_steps));
        }
        let heading = if violation.reproducer.is_some() {
            "Call stack, innermost last".into()
        } else if total > steps.len() as u64 {
            format!("Steps ({} of {total})", steps.len())
        } else {
            "Steps".into()
        };
        let mut related = Vec::new();
        for (at, role) in &violation.related {
            if role != crate::violation::CALLER_ROLE || violation.call_stack.is_empty() {
                related.push((at.location.file.as_str(), at.location.line, role.as_str()));
            }
        }
        let qualifier = if check.violation().is_some() { "" } else { "possible " };
        Self {
            file: &check.source.location.file,
            line: check.source.location.line,
            status: check.status.label(),
            title: format!("{qualifier}{}", check.description()),
            message: check.message(),
            cause: None,
            heading,
            steps,
            related,
            notes: notes(violation),
        }
    }

    /// The names of the files that the trace refers to, with repetitions.
    pub(super) fn files(&self) -> impl Iterator<Item = &'a str> {
        let related = self.related.iter().map(|&(file, ..)| file);
        self.steps.iter().filter_map(|step| step.file).chain(related)
    }
}

/// The call stack of a test case, the schedule of threads, or the path. The last step is the error.
fn steps(violation: &Violation) -> Vec<Step<'_>> {
    let calls = (violation.call_stack.iter())
        .map(|(call, function)| Step::new(Some(&call.location), function, call.text()));
    let scheduled = violation
        .schedule
        .iter()
        .map(|step| Step::new(Some(&step.place), "", format!("{}: {}", step.title, step.text)));
    let path = violation.steps.iter().map(|step| Step {
        values: &step.values,
        matters: step.matters,
        ..Step::new(step.place.as_ref(), &step.function, step.text.clone())
    });
    calls.chain(scheduled).chain(path).collect()
}

fn notes(violation: &Violation) -> Vec<String> {
    let mut notes = vec![violation.how_to_reproduce().join("\n")];
    notes.retain(|note| !note.is_empty());
    if !violation.needs.is_empty() {
        let needs = violation.needs.iter().map(|need| &need.text).join("\n  ");
        notes.push(format!(
            "The execution assumes the following, which is not modelled:\n  {needs}"
        ));
    }
    notes
}
