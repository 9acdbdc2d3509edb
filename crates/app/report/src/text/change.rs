// SPDX-License-Identifier: Apache-2.0
//! The answer about a change as text, in about ten lines.

use baseline::{Judgement, Standing};
use itertools::Itertools;
use plain_text::one_line;

use super::{Style, some_of};
use crate::change::{Change, ChangedLines, Difference, Unlifted};
use crate::checks::CheckResult;
use crate::count;
use crate::escaping::escape_lines;
use crate::questions::OpenQuestion;
use crate::reviewed::KEYWORD;
use crate::summary::Summary;

/// The entries of each list that a short answer shows.
const MAX_ENTRIES: usize = 3;

/// The checks that are new or worse, in groups. Each group has the first check of each line.
#[derive(Default)]
struct Groups<'s> {
    violations: Vec<(&'s CheckResult, &'s Difference)>,
    lost_proofs: Vec<(&'s CheckResult, &'s Difference)>,
    /// The open checks that fail a strict comparison.
    failing: Vec<(&'s CheckResult, &'s Difference)>,
    notes: Vec<(&'s CheckResult, &'s Difference)>,
    unrepeated: Vec<(&'s CheckResult, &'s Difference)>,
}

impl Summary {
    /// The checks that have lost their proofs, one for each line, in the order in which they are shown.
    pub fn lost_proofs(&self) -> Vec<&CheckResult> {
        let groups = self.change.as_ref().map(|change| self.groups(change)).unwrap_or_default();
        groups.lost_proofs.into_iter().map(|(check, _)| check).collect()
    }

    fn groups<'s>(&'s self, change: &'s Change) -> Groups<'s> {
        let differences =
            self.checks.iter().filter_map(|it| Some((it, change.checks.get(&it.id)?)));
        // Evidence of a bug comes first, and a check that another one keeps open last.
        let rank = |(check, difference): &(&CheckResult, &Difference)| {
            let doubt = check.doubt().map(|it| (!it.cause.is_evidence, !it.is_own));
            (
                std::cmp::Reverse(difference.judgement),
                check.violation().map(|it| it.priority()),
                doubt,
            )
        };
        let line = |(check, _): &(&'s CheckResult, _)| {
            (&check.source.location.file, check.source.location.line)
        };
        let mut groups = Groups::default();
        for entry in differences.sorted_by_key(rank).unique_by(line) {
            let group = match (&entry.1.standing, entry.1.judgement) {
                (_, Judgement::Violated) => &mut groups.violations,
                (Standing::LostProof { .. }, _) => &mut groups.lost_proofs,
                (Standing::Unrepeated(_), _) => &mut groups.unrepeated,
                (_, Judgement::Open) => &mut groups.failing,
                (_, Judgement::Passed | Judgement::Incomplete) => &mut groups.notes,
            };
            group.push(entry);
        }
        groups
    }

    /// What the change broke, what is new, and how well its lines are checked. The last line is the answer.
    pub(crate) fn answer(&self, change: &Change, style: Style) -> Vec<String> {
        let groups = self.groups(change);
        let last = last_line(change, &groups);
        if style.quiet {
            return vec![one_line(&last).into_owned()];
        }
        let most = if style.lists_open() { usize::MAX } else { MAX_ENTRIES };
        let explained = if style.lists_open() { usize::MAX } else { 1 };
        let mut lines = Vec::new();
        for (check, difference) in groups.violations.iter().take(explained) {
            lines.extend(check.diagnostic(style));
            if let Standing::Worse(how) = &difference.standing {
                lines.push(format!("It is worse than before: {}", one_line(how)));
            }
        }
        let escaped = lines.len();
        lines.extend(list("Further new violation", groups.violations.get(explained..), most));
        // A violation is the better evidence, and is often the reason for the rest.
        if groups.violations.is_empty() || style.lists_open() {
            lines.extend(change.unlifted.iter().take(most).flat_map(unlifted));
            lines.extend(omitted(change.unlifted.len(), most));
            for (check, difference) in groups.lost_proofs.iter().take(explained) {
                lines.extend(lost_proof(check, difference));
            }
            lines.extend(list("Further lost proof", groups.lost_proofs.get(explained..), most));
            lines.extend(list("New open check", Some(&groups.failing), most));
            lines.extend(list("Note: new open check", Some(&groups.notes), most));
            lines.extend(self.questions_about(&groups).take(most).flat_map(OpenQuestion::lines));
            lines.extend(unrepeated(change, &groups, style));
        }
        for place in &change.assumptions {
            lines.push(format!(
                "New assumption: {place}; assert its condition instead, or accept it with a new \
                 comment `{KEYWORD}: why it holds`"
            ));
        }
        lines.extend(change.demands.iter().take(most).map(|it| format!("New assumption: {it}")));
        lines.extend(omitted(change.demands.len(), most));
        lines.extend(change.remarks.iter().take(most).cloned());
        lines.extend(omitted(change.remarks.len(), most));
        lines.extend(self.old_violations(change, style));
        lines.extend(untested(change, most));
        lines.extend(change.lines.as_ref().map(|it| changed_lines(it, most)));
        lines.extend(next_step(change).map(|step| format!("Next: {step}")));
        lines.push(last);
        escape_lines(&mut lines[escaped..]);
        lines
    }

    /// The questions on which a new or worse open check depends.
    fn questions_about(&self, groups: &Groups<'_>) -> impl Iterator<Item = &OpenQuestion> {
        let locations =
            groups.failing.iter().chain(&groups.notes).map(|(check, _)| &check.source.location);
        let places = Vec::from_iter(locations.map(|it| format!("{}:{}", it.file, it.line)));
        self.questions.iter().filter(move |it| it.places.iter().any(|place| places.contains(place)))
    }

    /// The number of the violations that the change has fixed, and on request those that remain.
    fn old_violations(&self, change: &Change, style: Style) -> Vec<String> {
        let old = self
            .checks
            .iter()
            .filter(|it| it.violation().is_some() && self.difference(it).is_none());
        let listed = old.filter(|_| style.lists_open());
        let mut lines = Vec::from_iter(listed.map(|it| format!("Old violation: {}", headline(it))));
        if change.fixed_violations > 0 {
            lines.push(format!("Fixed or gone: {}", count(change.fixed_violations, "violation")));
        }
        lines
    }
}

/// The place, the kind and the operation of a check.
fn headline(check: &CheckResult) -> String {
    format!("{}: [{}] `{}`", check.source.location, check.rule(), check.source.text())
}

/// What is known at an open check, or else why it is open.
fn known(check: &CheckResult) -> Option<&str> {
    let doubt = check.doubt()?;
    Some(doubt.known.as_deref().unwrap_or(doubt.cause.title))
}

fn unlifted(Unlifted { place, rule, operation, detail, state }: &Unlifted) -> [String; 3] {
    let detail = if detail.is_empty() { String::new() } else { format!(": {detail}") };
    [
        format!("New failure: {place}: [{rule}] `{operation}`{detail}"),
        format!("  {state}"),
        "  The old version survives that. It was not lifted to an input of the program.".into(),
    ]
}

/// The lines that name the changed functions which no run has entered.
fn untested(change: &Change, most: usize) -> impl Iterator<Item = String> {
    [(true, "Untested, and checked alone"), (false, "Untested")].into_iter().filter_map(
        move |(is_checked, label)| {
            let own = change.untested.iter().filter(|it| it.is_checked_alone == is_checked);
            let names = Vec::from_iter(own.map(|it| it.function.as_str()));
            (!names.is_empty()).then(|| format!("{label}: {}", some_of(&names, most)))
        },
    )
}

fn lost_proof(check: &CheckResult, difference: &Difference) -> Vec<String> {
    let before =
        difference.before.clone().unwrap_or(format!("no {} was possible", check.description()));
    let mut lines = vec![format!("Lost proof: {}", headline(check)), format!("  before: {before}")];
    lines.extend(known(check).map(|known| format!("  now:    {known}")));
    if let Some(origin) = check.doubt().and_then(|doubt| doubt.origin.as_ref()) {
        lines.push(format!("  since:  {}: `{}`", origin.location, origin.text()));
    }
    lines
}

/// One line with a `label` for each of the first `most` entries.
fn list(label: &str, entries: Option<&[(&CheckResult, &Difference)]>, most: usize) -> Vec<String> {
    let entries = entries.unwrap_or_default();
    let line = |&(check, difference): &(&CheckResult, &Difference)| {
        let (label, detail) = match &difference.standing {
            Standing::Worse(how) => {
                (label.replace("new open", "worse").replace("New open", "Worse"), Some(&**how))
            }
            Standing::New if check.violation().is_some() => (
                label.replace("new open check", "violation in new code"),
                Some("its input fails elsewhere in the old version"),
            ),
            _ => (label.to_owned(), known(check)),
        };
        format!(
            "{label}: {}{}",
            headline(check),
            detail.map(|it| format!(": {it}")).unwrap_or_default()
        )
    };
    entries.iter().take(most).map(line).chain(omitted(entries.len(), most)).collect()
}

fn omitted(entries: usize, most: usize) -> Option<String> {
    (entries > most).then(|| format!("  ... and {} more (all with --list-open)", entries - most))
}

/// The proofs that the run has had no time to repeat.
fn unrepeated(change: &Change, groups: &Groups<'_>, style: Style) -> Vec<String> {
    if style.lists_open() {
        return list("Not proved again", Some(&groups.unrepeated), usize::MAX);
    }
    if groups.unrepeated.is_empty() || change.judgement == Judgement::Incomplete {
        return Vec::new();
    }
    let lines = count(groups.unrepeated.len(), "line");
    vec![format!("Not compared: {lines} whose proofs took a longer analysis")]
}

fn changed_lines(lines: &ChangedLines, most: usize) -> String {
    let ChangedLines {
        proved,
        tested,
        never_reached,
        violated,
        without_analysed_code,
        deleted,
        ..
    } = lines;
    let mut text = format!(
        "Changed lines: {proved} proved, {tested} only tested, {} never reached",
        never_reached.len()
    );
    if !never_reached.is_empty() {
        text += &format!(
            " ({})",
            some_of(&never_reached.iter().map(String::as_str).collect_vec(), most)
        );
    }
    for (number, status) in [
        (violated, "violated"),
        (without_analysed_code, "without analysed code"),
        (deleted, "deleted"),
    ] {
        if *number > 0 {
            text += &format!(", {number} {status}");
        }
    }
    text
}

fn next_step(change: &Change) -> Option<String> {
    match change.judgement {
        Judgement::Incomplete => change.remedy.clone(),
        Judgement::Open
            if !change.unlifted.is_empty()
                || change.checks.values().any(|it| it.judgement == Judgement::Open) =>
        {
            Some(format!(
                "fix the line, or accept it with a comment `// {KEYWORD}: why it is safe`."
            ))
        }
        Judgement::Passed | Judgement::Open | Judgement::Violated => None,
    }
}

fn last_line(change: &Change, groups: &Groups<'_>) -> String {
    let against = match &change.revision {
        Some(revision) => format!("since {revision}"),
        None => "since the baseline".into(),
    };
    let counts = [
        (groups.violations.len(), "new violation"),
        (change.unlifted.len(), "unlifted failure"),
        (groups.lost_proofs.len(), "lost proof"),
        (groups.failing.len(), "new open line"),
        (change.assumptions.len() + change.demands.len(), "new assumption"),
    ];
    let shown = if groups.violations.is_empty() { &counts[1..] } else { &counts[..1] };
    let evidence =
        shown.iter().filter(|it| it.0 > 0).map(|&(number, noun)| count(number, noun)).join(", ");
    let reason = change.reason.as_deref().unwrap_or("the run has ended early");
    let answer = match change.judgement {
        Judgement::Passed if change.lines.is_none() => {
            "PASSED. The code of the program is the same".into()
        }
        Judgement::Passed => "PASSED. No new violation, and no lost proof".into(),
        Judgement::Incomplete => format!("INCOMPLETE, since {reason}"),
        Judgement::Open | Judgement::Violated if evidence.is_empty() => {
            format!("FAILED, since {reason}")
        }
        Judgement::Open | Judgement::Violated => format!("FAILED with {evidence}"),
    };
    format!("Change {against}: {answer}.")
}
