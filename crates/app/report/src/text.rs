// SPDX-License-Identifier: Apache-2.0
//! The result of a run as text. By default it is a *short answer*, which fits one screen; a [`Style`] may ask for more.

mod assumptions;
mod change;
mod conclusion;
mod findings;
mod functions;
mod review;

use std::collections::BTreeMap;
use std::time::Duration;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use cfa::{Fault, Span};
use cpa_core::CheckId;
use itertools::Itertools;
use plain_text::{for_terminal, one_line};

use crate::checks::{CheckResult, Status};
use crate::escaping::{code_line, escape_lines};
use crate::review::Review;
use crate::root_cause::RootCause;
use crate::runs::Priority;
use crate::schedule::ScheduledStep;
use crate::source::Excerpt;
use crate::summary::Summary;
use crate::violation::Violation;

/// The limit on inputs, steps, open lines and files in a short list.
const MAX_LINES: usize = 12;
/// The limit on the inputs, and on the steps, in the diagnostic of a short answer.
const MAX_TRACE_LINES: usize = 7;
/// The limit on the characters of each.
const MAX_TRACE_WIDTH: usize = 240;

/// How a result is printed.
#[derive(Clone, Copy, Default, Debug)]
pub struct Style {
    /// Only the verdict, warnings and confirmations.
    pub quiet: bool,
    /// All checks, inputs and steps.
    pub verbose: bool,
    /// All findings in full, and all open checks, notes, assumptions, files and functions.
    pub list_open: bool,
    /// With ANSI colours.
    pub colour: bool,
}

/// What tells a violation from the others.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Identity {
    Check(CheckId),
    /// The failure of a test case. It gets another check once a large program is loaded for proofs.
    Failure(Span, Option<Fault>),
}

fn identity(check: &CheckResult) -> Identity {
    let failure = check.violation().and_then(|violation| violation.failure);
    failure.map_or(Identity::Check(check.id), |(span, fault)| Identity::Failure(span, fault))
}

/// The violations whose diagnostics have been printed.
#[derive(Clone, Default, Debug)]
pub struct Printed {
    /// A check is printed again if it gets a better counterexample, which has another priority.
    checks: Vec<(Identity, Priority)>,
    /// A race or a deadlock violates several checks, and the diagnostic of one shows them all.
    schedules: Vec<Vec<ScheduledStep>>,
    /// A cause gets a further diagnostic only for a more important violation.
    causes: Vec<(RootCause, Priority, Identity)>,
}

impl Printed {
    /// The diagnostic of a violated check, which counts as printed from now on. Returns no lines if an
    /// earlier diagnostic has shown the violation.
    pub fn add(&mut self, check: &CheckResult, style: Style) -> Vec<String> {
        let Some(violation) = check.violation() else { return Vec::new() };
        if self.contains(check) || !style.verbose && self.schedules.contains(&violation.schedule) {
            return Vec::new();
        }
        self.checks.push((identity(check), violation.priority()));
        if let Some(cause) = violation.root_cause.as_ref().filter(|_| !style.verbose) {
            if self.causes.iter().any(|it| it.0 == *cause && it.1 <= violation.priority()) {
                return check.follow_up();
            }
            self.causes.push((cause.clone(), violation.priority(), identity(check)));
        }
        if !violation.schedule.is_empty() {
            self.schedules.push(violation.schedule.clone());
        }
        check.diagnostic(style)
    }

    /// Whether the diagnostic of `check` was printed for all violations with its cause.
    pub(crate) fn stands_for_cause(&self, check: &CheckResult) -> bool {
        self.causes.iter().any(|(.., known)| *known == identity(check))
    }

    fn contains(&self, check: &CheckResult) -> bool {
        check.violation().is_some_and(|it| self.checks.contains(&(identity(check), it.priority())))
    }
}

/// The first `most` of the `names`, and the number of the others.
pub fn some_of(names: &[&str], most: usize) -> String {
    match names.len().saturating_sub(most) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names[..most].join(", ")),
    }
}

/// The line that ends a list of so many entries, if not all of them are shown.
fn omitted(entries: usize, style: Style) -> Option<String> {
    let more = entries.saturating_sub(style.limit());
    (more > 0).then(|| format!("... and {more} more (all with --verbose)"))
}

impl Style {
    fn limit(self) -> usize {
        if self.verbose { usize::MAX } else { MAX_LINES }
    }

    /// Whether more than the short answer is printed.
    pub fn lists_open(self) -> bool {
        self.verbose || self.list_open
    }

    /// The line for a next `step`. The full output does not recommend the option that has asked for it.
    fn next(self, step: &str) -> String {
        let line = format!("Next: {step}");
        if self.lists_open() { line.replace("--list-open", "this output") } else { line }
    }
}

impl Summary {
    /// The lines that are printed; the last one is the verdict, or the answer about a change. Their
    /// only control sequences are our colours.
    pub fn lines(&self, style: Style) -> Vec<String> {
        let mut lines = Vec::from_iter(self.dump.iter().map(|it| for_terminal(it).into_owned()));
        lines.extend(self.statistics.iter().map(|(label, value)| format!("{label}: {value}")));
        escape_lines(&mut lines[self.dump.len()..]);
        if let Some(change) = &self.change {
            lines.extend(self.answer(change, style));
            return lines;
        }
        let mut diagnostics = self.diagnostics(style);
        let mut rest = self.after_diagnostics(style, diagnostics.len());
        lines.append(&mut diagnostics);
        escape_lines(&mut rest);
        lines.append(&mut rest);
        lines
    }

    /// What follows the diagnostics, which have `used` so many lines.
    fn after_diagnostics(&self, style: Style, used: usize) -> Vec<String> {
        if style.quiet {
            return [self.warnings_and_reason(true), vec![self.verdict.to_string()]].concat();
        }
        let review = Review::new(&self.checks);
        let mut lines = self.decided(style);
        lines.extend(self.reasons_to_end(style));
        lines.extend(self.protections(style));
        if style.lists_open() {
            lines.extend(review.open_lines(style));
            lines.extend(review.losses());
            lines.extend(review::drafts(&self.drafts));
            lines.extend(review.table());
            lines.extend(self.table());
        }
        lines.extend(self.goals.iter().flat_map(|goal| goal.lines(style.limit())));
        lines.extend(self.conclusion(&review, style, used + lines.len()));
        lines
    }

    /// The warnings, the reason for UNKNOWN, and the text of `--explain-unknown`.
    fn warnings_and_reason(&self, with_background: bool) -> Vec<String> {
        let mut lines = self.labelled("Warning", &self.warnings, with_background);
        lines.extend(self.questions.iter().flat_map(crate::questions::OpenQuestion::lines));
        lines.extend(self.reason.iter().map(|reason| format!("Reason: {reason}")));
        lines.extend(self.advice.iter().map(|advice| format!("  {advice}")));
        lines.extend(self.time_table());
        lines
    }

    /// A line for each of the notes or warnings `texts`.
    fn labelled(&self, label: &str, texts: &[String], with_background: bool) -> Vec<String> {
        let shown = texts.iter().filter(|it| with_background || !self.background.contains(it));
        shown.map(|text| format!("{label}: {text}")).collect()
    }

    /// The violated checks, the most important first.
    fn violated(&self) -> Vec<&CheckResult> {
        let violated = self.checks.iter().filter(|check| check.violation().is_some());
        violated.sorted_by_key(|check| check.violation().map(Violation::priority)).collect()
    }

    /// The violations that have not been printed, and then the possible violations with the fewest needs. A short
    /// answer has only the first of these.
    pub(crate) fn diagnostics(&self, style: Style) -> Vec<String> {
        if !style.lists_open() && !style.quiet {
            return self.worst().map(|check| check.diagnostic(style)).unwrap_or_default();
        }
        let (mut lines, mut printed) = (Vec::new(), self.printed.clone());
        for check in self.violated() {
            if printed.contains(check) {
                lines.extend(check.follow_up());
            } else {
                lines.extend(printed.add(check, style));
            }
        }
        for (check, _) in self.possible() {
            lines.extend(check.diagnostic(style));
        }
        lines
    }

    /// What was checked, and for which target.
    pub(crate) fn scope(&self) -> Vec<String> {
        let checked = format!("Checked: {}", self.checked.join(", "));
        self.target().map(|target| vec![checked, target]).unwrap_or_default()
    }

    fn target(&self) -> Option<String> {
        let wraps = if self.wraps { "; signed overflow wraps around" } else { "" };
        let dialect = self.dialect.map(|dialect| format!(" ({dialect})")).unwrap_or_default();
        Some(format!("Target: {}{dialect}{wraps}", self.data_model?.properties().join(", ")))
    }

    /// The decided and the reviewed checks, if the output is verbose.
    fn decided(&self, style: Style) -> Vec<String> {
        let listed = self.checks.iter().filter(|check| style.verbose && !check.needs_review());
        let mut lines = Vec::from_iter(listed.map(|check| check.entry(None)));
        lines.extend((!lines.is_empty()).then(String::new));
        lines
    }

    /// The output lines that say why each loop or recursion terminates, by its ranking function.
    fn reasons_to_end(&self, style: Style) -> Vec<String> {
        let shown = self.rankings.iter().take(style.limit());
        let mut lines = Vec::from_iter(shown.map(|(at, why)| format!("{at}: ends, as {why}")));
        lines.extend(omitted(self.rankings.len(), style));
        lines.extend((!lines.is_empty()).then(String::new));
        lines
    }

    /// The table of what protects each shared object.
    fn protections(&self, style: Style) -> Vec<String> {
        const HEADING: &str = "Shared object";
        let shown = self.shared_objects.iter().take(style.limit());
        let Some(width) = shown.clone().map(|(name, _)| name.len().max(HEADING.len())).max() else {
            return Vec::new();
        };
        let mut lines = vec![format!("{HEADING:width$}  Protected by")];
        lines.extend(shown.map(|(name, all)| format!("{name:width$}  {}", all.join("; "))));
        lines.extend(omitted(self.shared_objects.len(), style));
        lines.push(String::new());
        lines
    }

    /// Where the time went, if that was requested.
    pub(crate) fn time_table(&self) -> Vec<String> {
        let Some(width) = self.times.iter().map(|(name, _)| name.len()).max() else {
            return Vec::new();
        };
        let total: Duration = self.times.iter().map(|(_, time)| *time).sum();
        let rows = self.times.iter().map(|(name, time)| {
            let (seconds, percent) = (time.as_secs_f64(), 100.0 * time.div_duration_f64(total));
            format!("  {name:width$}  {seconds:7.2} s  {percent:3.0} %")
        });
        [format!("CPU time: {:.2} s", total.as_secs_f64())].into_iter().chain(rows).collect()
    }

    /// The number of checks by category and status.
    pub(crate) fn table(&self) -> Vec<String> {
        let mut rows: BTreeMap<_, Vec<&CheckResult>> = BTreeMap::new();
        for check in &self.checks {
            rows.entry((check.kind.category(), check.category())).or_default().push(check);
        }
        let Some(width) = rows.keys().map(|(_, name)| name.len().max(6)).max() else {
            return Vec::new();
        };
        let occurs = |name| self.checks.iter().any(|check| check.status.label() == name);
        let mut columns = Status::NAMES.to_vec();
        columns.insert(1, Status::Dead.label());
        columns.retain(|&name| !matches!(name, "dead" | "bounded" | "blocked") || occurs(name));
        let row = |name: &str, checks: &[&CheckResult]| {
            let mut cells = columns.iter().map(|&status| {
                let number = checks.iter().filter(|check| check.status.label() == status).count();
                format!("{number:0$}", status.len())
            });
            format!("{name:width$}  {}", cells.join("  "))
        };
        let mut lines = vec![format!("{:width$}  {}", "Checks", columns.join("  "))];
        lines.extend(rows.iter().map(|((_, name), checks)| row(name, checks)));
        lines.extend((rows.len() > 1).then(|| row("total", &Vec::from_iter(&self.checks))));
        lines.push(String::new());
        lines
    }
}

impl CheckResult {
    /// The lines that explain the violation or possible violation of the check, if there is one.
    fn diagnostic(&self, style: Style) -> Vec<String> {
        let Some(violation) = self.execution() else { return Vec::new() };
        let confirmation = confirmation(violation).into_iter();
        if style.quiet {
            return confirmation.map(|line| one_line(&line).into_owned()).collect();
        }
        let mut lines = Vec::from_iter(self.snippet(violation, style).lines().map(String::from));
        let rendered = lines.len();
        let needs = Vec::from_iter(violation.needs.iter().map(|need| need.text.clone()));
        let title = match self.status {
            Status::Violated(_) => "This trace assumes the following; the real values may differ:",
            _ => "It happens if the following holds, which is not modelled:",
        };
        lines.extend(tail(title, &needs, style));
        lines.extend(violation.how_to_reproduce());
        lines.extend(tail("Inputs, in the order of execution:", &violation.inputs, style));
        if !violation.schedule.is_empty() {
            lines.push("Schedule:".into());
            let table = crate::schedule::lines(&violation.schedule, style.verbose);
            lines.extend(table.iter().map(|row| format!("  {row}")));
        }
        let mut steps = crate::path::lines(&violation.steps, style.verbose);
        if !style.verbose {
            // One call of the library may enter several models.
            steps.dedup();
        }
        if violation.further > 0 {
            steps.insert(
                steps.len().saturating_sub(1),
                format!("... ({} further operations)", violation.further),
            );
        }
        if steps.len() > 1 {
            lines.extend(tail(
                if style.verbose { "Path:" } else { "Path, as far as it matters:" },
                &steps,
                style,
            ));
        }
        lines.extend(confirmation.chain([String::new()]));
        escape_lines(&mut lines[rendered..]);
        lines
    }

    /// What has become known about a violation since its diagnostic was printed.
    fn follow_up(&self) -> Vec<String> {
        let Some(violation) = self.violation() else { return Vec::new() };
        let folder = violation.reproducer.as_ref().and_then(|it| it.folder_line());
        let mut lines = Vec::from_iter(folder.into_iter().chain(confirmation(violation)));
        if !lines.is_empty() {
            lines.insert(0, format!("The {} at {}:", self.description(), self.source.location));
            lines.push(String::new());
        }
        escape_lines(&mut lines);
        lines
    }

    fn snippet(&self, violation: &Violation, style: Style) -> String {
        let mut labels = vec![(AnnotationKind::Primary, &self.source, &violation.detail)];
        labels
            .extend(violation.related.iter().map(|(at, role)| (AnnotationKind::Context, at, role)));
        let cwe = self.cwe().map(|number| format!(" (CWE-{number})")).unwrap_or_default();
        let title = one_line(&format!("{}{cwe}", self.description())).into_owned();
        let title = match self.status {
            Status::Violated(_) => Level::ERROR.primary_title(title),
            _ => Level::WARNING.primary_title(format!("possible {title}")),
        };
        let mut group = Group::with_title(title.id(self.rule()));
        for file in labels.iter().map(|label| &label.1.location.file).unique() {
            let own = labels.iter().filter(|label| label.1.location.file == *file);
            let (first, text, starts) = sparse_text(own.clone().map(|label| label.1));
            let annotations = own.map(|&(kind, at, label)| {
                let start = starts[&at.location.line];
                let [from, to] = [at.range.start, at.range.end]
                    .map(|end| text.floor_char_boundary(start + code_line(&at.line[..end]).len()));
                kind.span(from..to).label(one_line(label))
            });
            let snippet =
                Snippet::source(text.clone()).path(one_line(file)).line_start(first as usize);
            group = group.element(snippet.annotations(annotations));
        }
        if style.colour { Renderer::styled() } else { Renderer::plain() }.render(&[group])
    }
}

/// The line that says what `--confirm` has made of a violation.
fn confirmation(violation: &Violation) -> Option<String> {
    Some(match violation.confirmation.as_ref()? {
        Ok(how) => format!("Confirmed: executed with these inputs, {how}"),
        Err(why) => format!("Not confirmed by execution: {why}"),
    })
}

/// A text in which excerpts of one file keep their distances: the number of its first line, the
/// text, and the offset of each line. The renderer folds the lines that are left empty.
fn sparse_text<'a>(
    excerpts: impl Iterator<Item = &'a Excerpt>,
) -> (u32, String, BTreeMap<u32, usize>) {
    let mut lines = BTreeMap::new();
    for excerpt in excerpts {
        lines.insert(excerpt.location.line, &excerpt.line);
        lines.entry(excerpt.location.line + 1).or_insert(&excerpt.next_line);
    }
    let first = lines.keys().next().copied().unwrap_or(1);
    let (mut text, mut starts, mut current) = (String::new(), BTreeMap::new(), first);
    for (number, line) in lines {
        text.extend((current..number).map(|_| '\n'));
        starts.insert(number, text.len());
        text += &code_line(line);
        current = number;
    }
    (first, text, starts)
}

/// A title and the last items of a list; nothing for an empty list.
fn tail(title: &str, items: &[String], style: Style) -> Vec<String> {
    let (most, width) = if style.lists_open() {
        (style.limit(), usize::MAX)
    } else {
        (MAX_TRACE_LINES, MAX_TRACE_WIDTH)
    };
    let omitted = items.len().saturating_sub(most);
    let title = (!items.is_empty()).then(|| title.to_owned());
    let gap = (omitted > 0).then(|| format!("  ... ({omitted} earlier; all with --verbose)"));
    title
        .into_iter()
        .chain(gap)
        .chain(items[omitted..].iter().map(|item| format!("  {}", abridged(item, width))))
        .collect()
}

/// The first `most` characters of a `text`, and dots for the rest.
fn abridged(text: &str, most: usize) -> String {
    text.char_indices()
        .nth(most)
        .map_or_else(|| text.into(), |(end, _)| format!("{}...", &text[..end]))
}
