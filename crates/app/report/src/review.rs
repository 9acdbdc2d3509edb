// SPDX-License-Identifier: Apache-2.0
//! The result by source line, which is what a user reviews: counts for each file and function, and
//! the open lines grouped by cause.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::Sum;

use cfa::Location;
use itertools::Itertools;
use serde::Serialize;

use crate::checks::{Cause, CheckResult};
use crate::source::Excerpt;
use crate::summary::Summary;

/// Numbers of source lines. A line may be both violated and open.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize)]
pub struct LineCounts {
    /// The lines with a check.
    pub checked: usize,
    /// The lines whose checks all hold, and that are not dead.
    pub proved: usize,
    /// The lines whose checks hold only because no execution gets to them.
    pub dead: usize,
    /// The lines with a violated check.
    pub violated: usize,
    /// The lines with an unknown, bounded or blocked check that no `cpa-reviewed` comment accepts.
    pub open: usize,
    /// The lines with unknown, bounded or blocked checks that are all accepted by `cpa-reviewed`
    /// comments.
    pub reviewed: usize,
}

impl LineCounts {
    /// Counts the source lines of `checks` by status. The checks must belong to one file and be
    /// sorted by line.
    fn of(checks: &[&CheckResult]) -> Self {
        let count = |line: &[&CheckResult]| {
            let violated = line.iter().any(|check| check.violation().is_some());
            let open = line.iter().any(|check| check.needs_review());
            let reviewed = !open && line.iter().any(|check| check.accepted_because.is_some());
            let dead = line.iter().all(|check| check.status.is_dead());
            let proved = !dead && !violated && !open && !reviewed;
            let [proved, dead, violated, open, reviewed] =
                [proved, dead, violated, open, reviewed].map(usize::from);
            Self { checked: 1, proved, dead, violated, open, reviewed }
        };
        checks.chunk_by(|a, b| is_same_line(a, b)).map(count).sum()
    }

    /// A sort key that puts the most violated lines first, and breaks ties by the most open lines.
    fn urgency(self) -> Reverse<(usize, usize)> {
        Reverse((self.violated, self.open))
    }
}

impl Sum for LineCounts {
    fn sum<I: Iterator<Item = Self>>(counts: I) -> Self {
        counts.fold(Self::default(), |a, b| Self {
            checked: a.checked + b.checked,
            proved: a.proved + b.proved,
            dead: a.dead + b.dead,
            violated: a.violated + b.violated,
            open: a.open + b.open,
            reviewed: a.reviewed + b.reviewed,
        })
    }
}

/// The numbers of proved, violated and open lines in a file and in each of its functions.
#[derive(Debug, Serialize)]
pub(crate) struct FileSummary<'a> {
    pub(crate) file: &'a str,
    pub(crate) lines: LineCounts,
    /// The functions of the file, the most urgent first.
    pub(crate) functions: Vec<FunctionSummary<'a>>,
}

/// The numbers of proved, violated and open lines in a function.
#[derive(Debug, Serialize)]
pub(crate) struct FunctionSummary<'a> {
    /// The name of the function; `None` for the checks outside of functions.
    pub(crate) function: Option<&'a str>,
    /// The line of the first check in the function.
    pub(crate) line: u32,
    pub(crate) lines: LineCounts,
}

/// The open lines that have one cause.
#[derive(Debug)]
pub(crate) struct CauseGroup<'a> {
    pub(crate) cause: &'static Cause,
    /// The open checks of each line. Checks whose cause lies in the check itself come first, and
    /// the first check has `cause`.
    pub(crate) lines: Vec<Vec<&'a CheckResult>>,
}

/// A place at which abstract interpretation has lost knowledge, and the open lines that follow from it.
#[derive(Debug)]
pub(crate) struct Origin<'a> {
    pub(crate) source: &'a Excerpt,
    /// The first check of each line that has this origin.
    pub(crate) checks: Vec<&'a CheckResult>,
}

/// The overview of a run by source line: counts for each file and function, and the open lines
/// grouped by cause and by origin.
#[derive(Debug)]
pub(crate) struct Review<'a> {
    /// The counts of each file, the most urgent file first.
    pub(crate) files: Vec<FileSummary<'a>>,
    /// The open lines grouped by cause, ordered by the rank of the cause. Each open line is in one
    /// group.
    pub(crate) groups: Vec<CauseGroup<'a>>,
    /// The origins of the open lines, sorted by descending number of lines. A line may have several
    /// origins.
    pub(crate) origins: Vec<Origin<'a>>,
    /// The counts of the lines with an [indexed access or a copy](CheckResult::is_indexed_or_copy).
    pub(crate) indexed: LineCounts,
}

impl<'a> Review<'a> {
    pub(crate) fn new(checks: &'a [CheckResult]) -> Self {
        let mut sorted = Vec::from_iter(checks);
        sorted.sort_by_key(|check| &check.source.location);
        let by_file = sorted.chunk_by(|a, b| a.source.location.file == b.source.location.file);
        let files =
            by_file.map(FileSummary::of).sorted_by_key(|file| file.lines.urgency()).collect();

        let lines = sorted.chunk_by(|a, b| is_same_line(a, b));
        let indexed = lines.filter(|line| is_indexed(line)).map(LineCounts::of).sum();

        let cause = |check: &CheckResult| check.doubt().map(|doubt| doubt.cause);
        let mut groups: BTreeMap<&Cause, Vec<_>> = BTreeMap::new();
        sorted.retain(|check| check.needs_review());
        let origins = origins(&sorted);
        for line in sorted.chunk_by_mut(|a, b| is_same_line(a, b)) {
            line.sort_by_key(|check| check.doubt().map(|doubt| (!doubt.is_own, doubt.cause)));
            let first = cause(line[0]).expect("only open checks are left");
            groups.entry(first).or_default().push(line.to_vec());
        }
        let group = |(cause, lines)| CauseGroup { cause, lines: ranked(lines) };
        Self { files, groups: groups.into_iter().map(group).collect(), origins, indexed }
    }

    /// The counts of the whole program.
    pub(crate) fn total(&self) -> LineCounts {
        self.files.iter().map(|file| file.lines).sum()
    }
}

impl Summary {
    /// The numbers of lines of each function with a check. Functions with the same name count as one.
    pub fn lines_by_function(&self) -> BTreeMap<&str, LineCounts> {
        let functions = Review::new(&self.checks).files.into_iter().flat_map(|file| file.functions);
        let by_name = functions.filter_map(|it| Some((it.function?, it.lines))).into_group_map();
        by_name.into_iter().map(|(name, counts)| (name, counts.into_iter().sum())).collect()
    }
}

impl<'a> FileSummary<'a> {
    /// Summarises the checks of one file, which are sorted by line; there is at least one.
    fn of(checks: &[&'a CheckResult]) -> Self {
        let by_function = checks.iter().copied().into_group_map_by(|&check| check.function_name());
        let functions = by_function.into_iter().map(|(function, checks)| FunctionSummary {
            function,
            line: checks[0].source.location.line,
            lines: LineCounts::of(&checks),
        });
        Self {
            file: &checks[0].source.location.file,
            lines: LineCounts::of(checks),
            functions: functions
                .sorted_by_key(|it| (it.lines.urgency(), it.line, it.function))
                .collect(),
        }
    }
}

fn origin(check: &CheckResult) -> Option<&Excerpt> {
    check.doubt()?.origin.as_ref()
}

/// The origins of some open checks, which are sorted by line.
fn origins<'a>(open: &[&'a CheckResult]) -> Vec<Origin<'a>> {
    let mut by_place = BTreeMap::<&Location, Origin<'a>>::new();
    for (&check, source) in open.iter().filter_map(|check| Some((check, origin(check)?))) {
        let Origin { checks, .. } =
            by_place.entry(&source.location).or_insert(Origin { source, checks: Vec::new() });
        if !checks.last().is_some_and(|last| is_same_line(last, check)) {
            checks.push(check);
        }
    }
    by_place.into_values().sorted_by_key(|origin| Reverse(origin.checks.len())).collect()
}

fn is_indexed(line: &[&CheckResult]) -> bool {
    line.iter().any(|check| check.is_indexed_or_copy())
}

/// Puts the indexed accesses and copies first. Then moves the lines to the end that repeat the origin of an earlier
/// one, so the first lines show different problems.
fn ranked(mut lines: Vec<Vec<&CheckResult>>) -> Vec<Vec<&CheckResult>> {
    lines.sort_by_key(|line| !is_indexed(line));
    let mut seen = BTreeSet::new();
    let is_new = |line: &Vec<&CheckResult>| {
        origin(line[0]).is_none_or(|origin| seen.insert(origin.location.clone()))
    };
    let (mut first, repeated): (Vec<_>, Vec<_>) = lines.into_iter().partition(is_new);
    first.extend(repeated);
    first
}

fn is_same_line(one: &CheckResult, other: &CheckResult) -> bool {
    let (one, other) = (&one.source.location, &other.source.location);
    one.line == other.line && one.file == other.file
}
