// SPDX-License-Identifier: Apache-2.0
//! The end of the output: what is violated, proved and open, and what to do next.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools;

use super::Style;
use super::assumptions::{is_general, permits_inputs};
use crate::checks::{Cause, CheckResult};
use crate::count;
use crate::review::{LineCounts, Review};
use crate::summary::Summary;
use crate::verdict::VerdictLine;

/// The number of lines to which the list of findings may fill a short answer.
const SCREEN_LINES: usize = 40;
/// Up to so many open lines are listed one by one, in place of their causes.
const FEW_OPEN_LINES: usize = 6;
/// The number of places with open lines that are named.
const MAX_PLACES: usize = 3;

/// A function with open lines, or an operation that blocks some lines.
struct Place {
    /// The function and its file, or the location.
    label: String,
    open_lines: usize,
    /// The most frequent cause of those lines.
    cause: &'static Cause,
}

impl Summary {
    /// The last lines, which end with the verdict. The output before them has `used` so many lines.
    pub(super) fn conclusion(&self, review: &Review<'_>, style: Style, used: usize) -> Vec<String> {
        let (total, places, is_full) = (review.total(), places(review), style.lists_open());
        let (has_many_open, is_violated) =
            (total.open > FEW_OPEN_LINES, self.violation().is_some());
        // Nobody relies on the proofs while a bug is to be fixed, or while many lines are open.
        let qualifies_proofs = is_full || !has_many_open && !is_violated;
        let mut lines =
            Vec::from_iter(self.unfinished.iter().map(|it| format!("Incomplete: {it}")));
        lines.extend(totals("Lines with checks", total).filter(|_| !self.lacks_checks));
        if has_many_open {
            lines.extend(totals("Lines with indexed accesses or copies", review.indexed));
        }
        if is_full {
            lines.extend(missing_facts(review).into_iter().filter(|_| has_many_open));
        } else if qualifies_proofs {
            lines.extend(review.groups.iter().flat_map(|it| it.entries(FEW_OPEN_LINES, style)));
        } else if !is_violated && self.unfinished.is_none() {
            lines.push(most_open(&places));
        }
        lines.extend(super::functions::lines(&self.functions, style));
        let runs = self.runs.iter().filter(|it| qualifies_proofs || !it.samples.is_empty());
        lines.extend(runs.flat_map(|it| it.text(&self.checks, is_full)));
        if qualifies_proofs {
            lines.extend(self.scope());
        } else if !has_many_open {
            lines.extend(self.target());
        }
        lines.extend(self.labelled("Note", &self.notes, is_full));
        lines.extend(self.assumed(style, has_many_open));
        if is_full || !self.statistics.is_empty() {
            lines.extend(self.found_by.iter().map(|stage| format!("Found by: {stage}")));
        }
        lines.extend(self.warnings_and_reason(qualifies_proofs));
        lines.extend(self.next_step(review, &places).map(|step| style.next(&step)));
        lines.push(self.verdict.to_string());
        let room = SCREEN_LINES.saturating_sub(used + lines.len());
        [self.list_of_findings(style, room), lines].concat()
    }

    /// The assumptions. A short answer has those that are particular to the program, and for a proof one line for the others.
    /// If it `has_many_open` lines, it has only those that permit the inputs of its worst finding.
    fn assumed(&self, style: Style, has_many_open: bool) -> Vec<String> {
        let execution = self.worst().and_then(CheckResult::execution);
        let has_inputs =
            execution.is_some_and(|it| it.reproducer.is_none() || !it.inputs.is_empty());
        let listed = self.assumptions.iter().filter(|text| match has_many_open {
            _ if style.lists_open() => true,
            true => has_inputs && permits_inputs(text),
            false => !is_general(text),
        });
        let mut lines = Vec::from_iter(listed.map(|text| format!("Assumed: {text}")));
        if lines.len() < self.assumptions.len() && self.verdict == VerdictLine::True {
            lines.push("Assumed: the compiler, the C library and the system behave as usual; --list-open says how".into());
        }
        lines
    }

    /// The one step that is likely to gain most; `None` if nothing is left to do.
    fn next_step(&self, review: &Review<'_>, places: &[Place]) -> Option<String> {
        if let Some(worst) = self.worst()
            && let Some(violation) = worst.violation()
        {
            let mut step = format!("fix the violation at {}", worst.source.location);
            if violation.confirmation.is_none() && self.data_model.is_some_and(|it| it.has_glibc())
            {
                step += "; --confirm repeats it on a build with sanitizers";
            }
            return Some(step + ".");
        }
        let Some(first) = review.groups.first() else {
            // Reviewed lines need no further step.
            return self.suggestion.clone().filter(|_| review.total().reviewed == 0);
        };
        if review.total().open <= FEW_OPEN_LINES {
            return Some(first.cause.next_step.into());
        }
        if let Some(doubt) = self.worst().and_then(CheckResult::doubt) {
            return Some(doubt.cause.next_step.into());
        }
        if let Some(draft) = self.drafts.first() {
            return Some(format!(
                "add the file that defines '{}', or describe the function with --specifications \
                 FILE; --list-open prints a draft.",
                draft.function
            ));
        }
        if let Some(step) = &self.suggestion {
            return Some(step.clone());
        }
        if first.cause.is_evidence {
            let (place, Cause { title, next_step, .. }) =
                (&first.lines[0][0].source.location, first.cause);
            let lacks_samples = self.runs.as_ref().is_some_and(|it| it.samples.is_empty());
            let search = if lacks_samples {
                " An ordinary command, given as --sample, may lead to a reproducer."
            } else {
                ""
            };
            return Some(format!("at {place}, {title}: {next_step}{search}"));
        }
        if let Some(it) =
            review.missing_facts().first().filter(|it| it.lines.len() > FEW_OPEN_LINES)
        {
            return Some(format!(
                "decide whether {}. {} lines rest on it, such as {}; --list-open shows where it is lost.",
                it.fact,
                it.lines.len(),
                it.lines[0]
            ));
        }
        let Place { label, cause, .. } = places.first()?;
        Some(format!("at {label}, {}: {}", cause.title, cause.next_step))
    }
}

/// The line with the numbers of proved, dead, violated and open lines; `None` if no line has a check.
fn totals(title: &str, counts: LineCounts) -> Option<String> {
    let LineCounts { checked, proved, dead, violated, open, reviewed } = counts;
    let percent = (100 * proved).checked_div(checked)?;
    let mut text = format!("{title}: {proved} of {checked} proved ({percent} %)");
    for (number, status) in
        [(dead, "dead"), (violated, "violated"), (open, "open"), (reviewed, "reviewed")]
    {
        if number > 0 {
            text += &format!(", {number} {status}");
        }
    }
    let counted_twice = proved + dead + violated + open + reviewed - checked;
    if counted_twice > 0 {
        text += &format!(" ({counted_twice} of them also violated)");
    }
    Some(text)
}

/// The line that names the places with the most open lines.
fn most_open(places: &[Place]) -> String {
    let describe = |place: &Place| format!("{} ({})", place.label, place.open_lines);
    let named = places.iter().take(MAX_PLACES).map(describe).join(", ");
    format!("Most open lines: {named}; all with --list-open")
}

/// The facts that would close most lines, and the numbers of lines of minor interest.
fn missing_facts(review: &Review<'_>) -> Vec<String> {
    let (facts, minor) = (review.missing_facts(), review.minor_lines());
    let mut lines = Vec::new();
    if !facts.is_empty() {
        lines.push(
            "Missing facts, each with the lines that were proved when it was assumed:".to_owned(),
        );
    }
    for it in facts {
        lines.push(format!(
            "  {}: {}, such as {}",
            it.fact,
            count(it.lines.len(), "line"),
            it.lines[0]
        ));
    }
    let kinds = [
        (minor.counter_overflow, "the overflow of a counter"),
        (minor.failed_allocation, "a failed allocation"),
    ];
    let counts = kinds
        .iter()
        .filter(|it| it.0 > 0)
        .map(|&(lines, kind)| format!("for {kind}: {}", count(lines, "line")))
        .join("; ");
    lines.extend((!counts.is_empty()).then(|| format!("Open only {counts}")));
    lines
}

/// The places with open lines, those with the most lines first. A line counts for the operation that blocks it, or else
/// for its function.
fn places(review: &Review<'_>) -> Vec<Place> {
    let mut causes = BTreeMap::<String, Vec<&'static Cause>>::new();
    for group in &review.groups {
        for checks in &group.lines {
            let (check, location) = (checks[0], &checks[0].source.location);

            let label = if let Some(blocker) = check.doubt().and_then(|it| it.blocker.as_ref()) {
                blocker.clone()
            } else if let Some(function) = check.function_name() {
                format!("`{function}` in {}", location.file)
            } else {
                location.to_string()
            };
            causes.entry(label).or_default().push(group.cause);
        }
    }
    let place = |(label, causes): (String, Vec<&'static Cause>)| {
        let (_, &cause) = causes.iter().dedup_with_count().max()?;
        Some(Place { label, open_lines: causes.len(), cause })
    };
    let places = causes.into_iter().filter_map(place);
    // The user cannot edit a generated harness in place.
    places.sorted_by_key(|place| (place.label.ends_with('>'), Reverse(place.open_lines))).collect()
}
