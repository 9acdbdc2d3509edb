// SPDX-License-Identifier: Apache-2.0
//! The last screen of the output: what is violated, proved and open, and what to do next.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::Style;
use super::assumptions::is_standing;
use super::review::wrap;
use crate::checks::{Cause, CheckResult};
use crate::count;
use crate::review::{LineCounts, Review};
use crate::root_cause::Finding;
use crate::runs::Priority;
use crate::source::Excerpt;
use crate::summary::Summary;

/// The number of lines to which the list of violations may fill the screen.
const SCREEN_LINES: usize = 30;
/// The number of violations that are listed however full the screen is.
const MIN_VIOLATIONS: usize = 5;
/// Up to so many open lines are listed one by one, in place of their causes.
const FEW_OPEN_LINES: usize = 6;
/// The number of places with open lines, and of missing facts, that are named.
const MAX_PLACES: usize = 3;
/// The most characters of source text in one line.
const MAX_QUOTED: usize = 40;

/// A function with open lines, or an operation that blocks some lines.
struct Place {
    /// The location, followed by what is there.
    label: String,
    open_lines: usize,
    /// The most frequent cause of those lines.
    cause: &'static Cause,
}

impl Summary {
    /// The lines of the last screen, which ends with the verdict.
    pub(super) fn conclusion(&self, review: &Review<'_>, style: Style) -> Vec<String> {
        let mut lines =
            Vec::from_iter(self.unfinished.iter().map(|it| format!("Incomplete: {it}")));
        let (total, places) = (review.total(), places(review));

        let mut rest =
            Vec::from_iter(totals("Lines with checks", total).filter(|_| !self.lacks_checks));
        if total.open > FEW_OPEN_LINES {
            rest.extend(totals("Of these, with indexed accesses or copies", review.indexed));
        }
        if !style.lists_open() {
            rest.extend(open_lines(review, &places));
        }
        if total.open > FEW_OPEN_LINES {
            rest.extend(missing_facts(review, style));
        }
        rest.extend(super::functions::lines(&self.functions, style));
        rest.extend(self.runs.iter().flat_map(|it| it.text(&self.checks, style.lists_open())));
        rest.extend(self.scope());
        rest.extend(self.notes.iter().map(|note| format!("Note: {note}")));
        rest.extend(self.assumed(style));
        if style.lists_open() || !self.statistics.is_empty() {
            rest.extend(self.found_by.iter().map(|stage| format!("Found by: {stage}")));
        }
        rest.extend(self.warnings_and_reason());
        if let Some(step) = self.next_step(review, &places) {
            rest.extend(wrap("", &format!("Next: {step}")));
        }
        rest.push(self.verdict.to_string());

        let room = SCREEN_LINES.saturating_sub(lines.len() + rest.len());
        lines.extend(self.violations(if style.lists_open() { usize::MAX } else { room }));
        lines.extend(rest);
        lines
    }

    /// A heading and one entry for each finding, the most important first, in about `room` lines.
    pub(super) fn violations(&self, room: usize) -> Vec<String> {
        let describe = |check: &CheckResult| {
            let reproducer = check.violation().and_then(|it| it.reproducer.as_ref());
            let needs_failure = reproducer.is_some_and(|it| it.failing_call.is_some());
            let needs_signal = reproducer.is_some_and(|it| it.priority == Priority::AfterSignal);
            let condition = if needs_failure {
                ", after a failed call"
            } else if needs_signal {
                ", after a signal"
            } else {
                ""
            };
            let (place, text) = (&check.source.location, quote(&check.source));
            format!("  {place}: {} in {text}{condition}", check.description())
        };
        let mut findings = self.findings_by_cause();
        findings.dedup_by(|next, one| {
            next.others.is_empty() && describe(next.first) == describe(one.first)
        });
        let mut lines = Vec::from_iter(heading(&findings));
        let mut omitted = 0;
        for (position, finding) in findings.iter().enumerate() {
            // The count of the omitted entries takes a line too.
            let fits = lines.len() + 1 < room || omitted == 0 && position + 1 == findings.len();
            // No diagnostic has shown the other lines of a finding.
            if position < MIN_VIOLATIONS || fits || !finding.others.is_empty() {
                lines.push(describe(finding.first));
                lines.extend(other_lines(finding));
            } else {
                omitted += 1;
            }
        }
        if omitted > 0 {
            lines.push(format!("  ... and {omitted} more, which are explained above"));
        }
        lines
    }

    /// The assumptions that are particular to the program, and one line for the standing ones.
    fn assumed(&self, style: Style) -> Vec<String> {
        let is_listed = |text: &&String| style.lists_open() || !is_standing(text);
        let listed = self.assumptions.iter().filter(is_listed);
        let mut lines = Vec::from_iter(listed.map(|text| format!("Assumed: {text}")));
        let standing = self.assumptions.len() - lines.len();
        if standing > 0 {
            let count = count(standing, "standing assumption");
            lines.push(format!("Assumed: {count} about C and the system (see --verbose)"));
        }
        lines
    }

    /// The one step that is likely to gain most; `None` if nothing is left to do.
    fn next_step(&self, review: &Review<'_>, places: &[Place]) -> Option<String> {
        if let Some(Finding { first, .. }) = self.findings_by_cause().first() {
            let mut step = format!("fix the violation at {}", first.source.location);
            if first.violation()?.confirmation.is_none() {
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
        if !review.missing_facts().is_empty() {
            return Some("decide whether the first missing fact holds; --list-open shows where it was lost. State \
                 a range with cpa_global_invariant or cpa_type_invariant, which check each store.".into());
        }
        Some(format!("at the first place above, {}", places.first()?.cause.next_step))
    }
}

/// Counts the findings: all of them, and each kind if there are several kinds.
fn heading(findings: &[Finding<'_>]) -> Option<String> {
    let violations = findings.iter().map(|finding| 1 + finding.others.len()).sum();
    let mut text = count(violations, "violation");
    if findings.len() < violations {
        text += &format!(" with {}", count(findings.len(), "cause"));
    }
    let priorities = findings.iter().filter_map(|it| Some(it.first.violation()?.priority()));
    let mut kinds = BTreeMap::from_iter(priorities.counts());
    if kinds.len() > 1 {
        kinds.entry(Priority::FromInput).or_default();
        let describe = |(priority, number): (Priority, usize)| match priority {
            Priority::FromInput if number == 1 => "1 crash from input".into(),
            Priority::FromInput => format!("{number} crashes from input"),
            Priority::AfterFailedCall => format!("{number} after a failed call"),
            Priority::AfterSignal => format!("{number} after a signal"),
            Priority::WithoutTestCase => format!("{number} with an error path"),
            Priority::Survived => format!("{number} that the run survives"),
        };
        text += &format!(" ({})", kinds.into_iter().map(describe).join(", "));
    }
    (violations > 0).then(|| text + ":")
}

/// The places of the violations beneath the first one of a finding.
fn other_lines(finding: &Finding<'_>) -> Vec<String> {
    let mut files = BTreeMap::<_, BTreeSet<_>>::new();
    for at in finding.others.iter().map(|check| &check.source.location) {
        files.entry(&at.file).or_default().insert(at.line);
    }
    let mut places =
        files.iter().map(|(file, lines)| format!("{file}:{}", lines.iter().join(", ")));
    if files.is_empty() {
        return Vec::new();
    }
    wrap("    ", &format!("{}: {}", finding.role(), places.join("; ")))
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

/// The open lines if they are few, and otherwise the places that have most of them.
fn open_lines(review: &Review<'_>, places: &[Place]) -> Vec<String> {
    if review.total().open <= FEW_OPEN_LINES {
        let groups = review.groups.iter();
        return groups.flat_map(|group| group.entries(FEW_OPEN_LINES, Style::default())).collect();
    }
    let mut lines = vec!["Most open lines (all with --list-open):".to_owned()];
    for Place { label, open_lines, cause } in places.iter().take(MAX_PLACES) {
        lines.push(format!("  {label}: {} where {}", count(*open_lines, "line"), cause.title));
    }
    lines
}

/// The facts that would close most lines, and the numbers of lines of minor interest.
fn missing_facts(review: &Review<'_>, style: Style) -> Vec<String> {
    let (facts, minor) = (review.missing_facts(), review.minor_lines());
    let mut lines = Vec::new();
    if !facts.is_empty() {
        lines.push(
            "Missing facts, each with the lines that were proved when it was assumed:".to_owned(),
        );
    }
    for it in facts.iter().take(if style.lists_open() { usize::MAX } else { MAX_PLACES }) {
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
                format!("{}, function `{function}`", location.file)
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
    places.sorted_by_key(|place| Reverse(place.open_lines)).collect()
}

/// The start of an excerpt, in backquotes.
fn quote(source: &Excerpt) -> String {
    let text = source.text();
    match text.char_indices().nth(MAX_QUOTED) {
        Some((end, _)) => format!("`{}...`", &text[..end]),
        None => format!("`{text}`"),
    }
}
