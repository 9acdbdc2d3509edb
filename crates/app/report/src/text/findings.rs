// SPDX-License-Identifier: Apache-2.0
//! The list of the findings, with a line for each.

use std::collections::{BTreeMap, BTreeSet};

use cfa::Fault;
use itertools::Itertools;

use super::review::wrap;
use super::{Style, abridged};
use crate::checks::CheckResult;
use crate::count;
use crate::root_cause::Finding;
use crate::runs::Priority;
use crate::source::Excerpt;
use crate::summary::Summary;

/// The number of findings that are listed however full the screen is.
const MIN_FINDINGS: usize = 3;
/// The most characters of source text in one line.
const MAX_QUOTED: usize = 40;

impl Summary {
    /// The violations by their causes. Among those of one priority, the ones that corrupt memory come first.
    fn ranked_findings(&self) -> Vec<Finding<'_>> {
        let mut findings = self.findings_by_cause();
        findings.sort_by_key(|Finding { first, .. }| {
            let corrupts = matches!(
                first.fault(),
                Some(
                    Fault::OutOfBoundsWrite
                        | Fault::UseAfterFree
                        | Fault::DoubleFree
                        | Fault::InvalidFree
                )
            );
            (first.violation().map(|it| it.priority()), !corrupts)
        });
        findings
    }

    /// The check with the most important violation, or else with the first possible one.
    pub(super) fn worst(&self) -> Option<&CheckResult> {
        let violated = self.ranked_findings().first().map(|finding| finding.first);
        violated.or_else(|| Some(self.possible().first()?.0))
    }

    /// A heading and the violations by their causes, the most important first, and then the possible violations. A short
    /// answer has about `room` lines for them, and no list if its diagnostic has said it all.
    pub(super) fn list_of_findings(&self, style: Style, room: usize) -> Vec<String> {
        let (mut findings, possible) = (self.ranked_findings(), self.possible());
        findings
            .dedup_by(|next, one| next.others.is_empty() && entry(next.first) == entry(one.first));
        let mut entries = Vec::new();
        for (position, finding) in findings.iter().enumerate() {
            let first = entry(finding.first);
            entries.push(match finding.others.len() {
                0 => vec![first],
                _ if position == 0 || style.lists_open() => {
                    [vec![first], other_lines(finding)].concat()
                }
                more => vec![format!("{first}, and {more} more with this cause")],
            });
        }
        entries.extend(possible.iter().map(|(check, _)| vec![entry(check)]));
        let lines: usize = entries.iter().map(Vec::len).sum();
        if lines == 0 || lines == 1 && !style.lists_open() {
            return Vec::new();
        }
        let is_explained = style.lists_open() || entries.len() == 1;
        let hint = if is_explained { "" } else { "; --list-open explains each" };
        let heading = format!("{}{hint}:", heading(&findings, possible.len()));
        let mut omitted = None;
        if !style.lists_open() && lines >= room {
            // The heading and the count of the omitted entries take a line each.
            let fitting = room.saturating_sub(2 + lines - entries.len()).max(MIN_FINDINGS);
            if let more @ 2.. = entries.len().saturating_sub(fitting) {
                entries.truncate(fitting);
                omitted = Some(format!("  ... and {more} more"));
            }
        }
        [heading].into_iter().chain(entries.into_iter().flatten()).chain(omitted).collect()
    }
}

/// The line for a check with a violation or a possible one.
fn entry(check: &CheckResult) -> String {
    let execution = check.execution();
    let condition = match execution.and_then(|it| it.reproducer.as_ref()) {
        Some(it) if it.failing_call.is_some() => ", after a failed call",
        Some(it) if it.priority == Priority::AfterSignal => ", after a signal",
        _ => "",
    };
    let confirmation = match execution.and_then(|it| it.confirmation.as_ref()) {
        Some(Ok(_)) => ", confirmed",
        Some(Err(_)) => ", not confirmed",
        None => "",
    };
    let certainty = if check.violation().is_some() { "" } else { "possible " };
    let (place, kind, text) = (&check.source.location, check.description(), quote(&check.source));
    format!("  {place}: {certainty}{kind} in {text}{condition}{confirmation}")
}

/// Counts the findings: all of them, and each kind if there are several kinds.
fn heading(findings: &[Finding<'_>], possible: usize) -> String {
    let violations = findings.iter().map(|finding| 1 + finding.others.len()).sum();
    let mut text = count(violations, "violation");
    if findings.len() < violations {
        text += &format!(" with {}", count(findings.len(), "cause"));
    }
    let priorities = findings.iter().filter_map(|it| Some(it.first.violation()?.priority()));
    let mut kinds = BTreeMap::from_iter(priorities.counts());
    if kinds.len() > 1 {
        kinds.entry(Priority::FromInput).or_default();
        let crashes =
            |number| format!("{number} {}", if number == 1 { "crash" } else { "crashes" });
        let describe = |(priority, number): (Priority, usize)| match priority {
            Priority::FromInput => format!("{} from input", crashes(number)),
            Priority::AfterFailedCall => format!("{} after a failed call", crashes(number)),
            Priority::AfterSignal => format!("{} after a signal", crashes(number)),
            Priority::WithoutTestCase => format!("{number} with an error path"),
            Priority::Survived => format!("{number} without a crash"),
        };
        text += &format!(" ({})", kinds.into_iter().map(describe).join(", "));
    }
    match (violations, possible) {
        (_, 0) => text,
        (0, _) => count(possible, "possible violation"),
        _ => format!("{text} and {}", count(possible, "possible one")),
    }
}

/// The places of the violations beneath the first one of a finding.
fn other_lines(finding: &Finding<'_>) -> Vec<String> {
    let mut files = BTreeMap::<_, BTreeSet<_>>::new();
    for at in finding.others.iter().map(|check| &check.source.location) {
        files.entry(&at.file).or_default().insert(at.line);
    }
    let mut places =
        files.iter().map(|(file, lines)| format!("{file}:{}", lines.iter().join(", ")));
    wrap("    ", &format!("{}: {}", finding.role(), places.join("; ")))
}

/// The start of an excerpt, in backquotes.
fn quote(source: &Excerpt) -> String {
    format!("`{}`", abridged(&source.text(), MAX_QUOTED))
}
