// SPDX-License-Identifier: Apache-2.0
//! The open lines by cause, and the table of files and functions, as text.

use itertools::Itertools;

use super::{MAX_LINES, Style};
use crate::checks::{CheckResult, Status};
use crate::count;
use crate::review::{CauseGroup, LineCounts, Origin, Review};
use crate::summary::Draft;

/// The least number of lines that are shown of each cause.
const MIN_LINES: usize = 3;
/// The width to which advice is wrapped.
const WIDTH: usize = 100;

impl Review<'_> {
    /// The output that lists the open source lines, with one paragraph for each cause.
    pub(super) fn open_lines(&self, style: Style) -> Vec<String> {
        let share = (MAX_LINES / self.groups.len().max(1)).max(MIN_LINES);
        let mut lines = Vec::new();
        for group in &self.groups {
            lines.extend(group.entries(share, style));
            lines.extend(wrap("  ", &style.next(group.cause.next_step)));
            lines.push(String::new());
        }
        lines
    }

    /// The places from which several open lines follow.
    pub(super) fn losses(&self) -> Vec<String> {
        let origins = Vec::from_iter(self.origins.iter().filter(|origin| origin.checks.len() > 1));
        if origins.is_empty() {
            return Vec::new();
        }
        let mut lines = vec!["Where knowledge was lost:".to_owned()];
        for Origin { source, checks } in origins {
            let title = checks[0].doubt().map_or("", |doubt| doubt.cause.title);
            lines.push(format!("  {}: `{}`, after which {title}", source.location, source.text()));
        }
        lines.extend(wrap(
            "  ",
            "Next: review these first. If a stored value has a range that the analysis \
            has not found, assert it before the store; that may leave only the assertion open.",
        ));
        lines.push(String::new());
        lines
    }

    /// The number of lines by file and function.
    pub(super) fn table(&self) -> Vec<String> {
        let total = self.total();
        if total.checked == 0 {
            return Vec::new();
        }
        let directory = common_directory(self.files.iter().map(|file| file.file));
        let mut rows = Vec::new();
        for file in &self.files {
            rows.push((file.file.strip_prefix(directory).unwrap_or(file.file).into(), file.lines));
            let name = |function: Option<&str>| format!("  {}", function.unwrap_or("(file scope)"));
            rows.extend(file.functions.iter().map(|it| (name(it.function), it.lines)));
        }
        rows.extend((self.files.len() > 1).then(|| ("total".into(), total)));
        let title = match directory {
            "" => "Lines".into(),
            _ => format!("Lines in {directory}"),
        };
        let width = rows.iter().map(|(name, _)| name.len()).fold(title.len(), usize::max);
        let last = |text: String| if total.reviewed > 0 { text } else { String::new() };
        let heading = last("  reviewed".into());
        let mut lines =
            vec![format!("{title:width$}  checked  proved    dead  violated    open{heading}")];
        for (name, LineCounts { checked, proved, dead, violated, open, reviewed }) in rows {
            let reviewed = last(format!("  {reviewed:8}"));
            lines.push(format!(
                "{name:width$}  {checked:7}  {proved:6}  {dead:6}  {violated:8}  {open:6}{reviewed}"
            ));
        }
        lines.push(String::new());
        lines
    }
}

impl CauseGroup<'_> {
    /// The cause and its lines. A short list has one check of each of the first `share` lines.
    pub(super) fn entries(&self, share: usize, style: Style) -> Vec<String> {
        let mut lines =
            vec![format!("{}: {}", count(self.lines.len(), "open line"), self.cause.title)];
        let common = self.common_reason();
        let entry = |check: &CheckResult| format!("  {}", check.entry(common));
        if style.lists_open() {
            lines.extend(self.lines.iter().flatten().map(|check| entry(check)));
        } else {
            lines.extend(self.lines.iter().take(share).map(|checks| match checks.len() - 1 {
                0 => entry(checks[0]),
                more => format!("{} (and {})", entry(checks[0]), count(more, "more check")),
            }));
            if let more @ 1.. = self.lines.len().saturating_sub(share) {
                lines
                    .push(format!("  ... and {} (all with --list-open)", count(more, "more line")));
            }
        }
        let reason = common.filter(|&reason| reason != self.cause.title);
        lines.extend(reason.map(|reason| format!("  Undecided: {reason}")));
        lines
    }

    /// The reason that is stated once for the group: the most frequent one, if lines share it.
    fn common_reason(&self) -> Option<&str> {
        let reasons = self.lines.iter().filter_map(|checks| checks[0].doubt());
        let reasons = reasons.filter(|doubt| doubt.possible.is_none());
        let counts = reasons.map(|doubt| &*doubt.reason).counts();
        let (reason, lines) = counts.into_iter().max_by_key(|&(reason, lines)| (lines, reason))?;
        (lines > 1 || reason == self.cause.title).then_some(reason)
    }
}

impl CheckResult {
    /// The entry of the check in a list. The reason is left out if it equals the `common` reason of
    /// that list.
    pub(super) fn entry(&self, common: Option<&str>) -> String {
        let place = format!("{}: ", self.source.location);
        let details = self.doubt().into_iter().flat_map(|doubt| {
            let reason = Some(&*doubt.reason).filter(|&reason| Some(reason) != common);
            doubt.known.as_deref().into_iter().chain(reason.map(|it| it.trim_start_matches(&place)))
        });
        let details = match self.doubt().and_then(|doubt| doubt.possible.as_ref()) {
            Some(possible) => format!("fails {}", possible.condition()),
            None => details.format("; ").to_string(),
        };
        let details =
            self.accepted_because.as_ref().map_or(details, |why| format!("reviewed: {why}"));
        let details = if let Status::Dead = self.status { "dead code".into() } else { details };
        let separator = if details.is_empty() { "" } else { ": " };
        let (status, rule, text) = (self.status.name(), self.rule(), self.source.text());
        format!("{place}{status} [{rule}] `{text}`{separator}{details}")
    }
}

/// A paragraph that can be copied into a file of specifications.
pub(super) fn drafts(drafts: &[Draft]) -> Vec<String> {
    if drafts.is_empty() {
        return Vec::new();
    }
    let title =
        "# Draft for --specifications FILE, guessed from prototypes. Review each entry first.";
    let mut lines = vec![title.to_owned()];
    for Draft { function, open_lines, specification } in drafts {
        lines.push(format!("# {} may follow '{function}'", count(*open_lines, "open line")));
        lines.extend(specification.lines().map(String::from));
    }
    lines.push(String::new());
    lines
}

/// A paragraph whose lines start with `indent`, and all but the first with two more blanks.
pub(super) fn wrap(indent: &str, text: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            None => lines.push(format!("{indent}{word}")),
            Some(line) if line.len() + word.len() < WIDTH => *line += &format!(" {word}"),
            Some(_) => lines.push(format!("{indent}  {word}")),
        }
    }
    lines
}

/// The longest directory that contains all files, with its final slash; empty if that is the root.
fn common_directory<'a>(files: impl Iterator<Item = &'a str>) -> &'a str {
    let parent = |path: &'a str| &path[..path.rfind('/').map_or(0, |at| at + 1)];
    let common = files.map(parent).reduce(|mut common, other| {
        while !other.starts_with(common) {
            common = parent(&common[..common.len() - 1]);
        }
        common
    });
    common.filter(|&directory| directory != "/").unwrap_or("")
}
