// SPDX-License-Identifier: Apache-2.0
//! The result of a run as an answer about a change: what it broke, and how well its lines are checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use baseline::{Baseline, Comparison, Finding, Judgement, Severity, Standing, Strictness, gist};
use cfa::Location;
use cpa_core::CheckId;
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::checks::CheckResult;
use crate::functions::FunctionStatus;
use crate::listing::Listing;
use crate::summary::Summary;
use crate::text::some_of;
use crate::verdict::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED, VerdictLine};

/// The most functions or lines that a message names.
const MAX_NAMED: usize = 4;

/// What a finding is about.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Subject {
    /// A check.
    Check(CheckId),
    /// The [stated assumption](Summary::stated_assumptions) with this index.
    Assumption(usize),
    /// A review comment that accepts nothing.
    IdleReview,
    /// The run as a whole.
    Run,
}

/// How a finding differs from the old version.
#[derive(Clone, Debug)]
pub struct Difference {
    /// The kind of the difference; never [`Standing::Accepted`].
    pub standing: Standing,
    /// What the difference means for the answer.
    pub judgement: Judgement,
    /// For a lost proof, what held at the check in the old version, as a condition in C.
    pub before: Option<String>,
}

/// A line of a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Place {
    /// The path of the file, relative to the working directory.
    pub file: String,
    /// The number of the line.
    pub line: u32,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

/// The changed lines by how well they are checked.
#[derive(Clone, Default, Debug, Serialize)]
pub struct ChangedLines {
    /// The lines that may be executed, and whose checks all hold.
    pub proved: usize,
    /// The lines with an open check that a run has executed.
    pub tested: usize,
    /// The lines with an open check that no run has executed, and those that are dead, each as `FILE:LINE`.
    pub never_reached: Vec<String>,
    /// The lines with a violation.
    pub violated: usize,
    /// The other lines, such as declarations and functions that the program does not call.
    pub without_analysed_code: usize,
    /// The edited lines in the functions that are analysed.
    pub analysed: Vec<Place>,
    /// The edited lines in the other functions that the compiler sees.
    pub not_analysed: Vec<Place>,
    /// The lines that are deleted without a replacement.
    pub deleted: usize,
    /// Whether the search has varied a call of a unit test, or one in a real state, in each changed function.
    pub is_varied: bool,
}

/// A failure in some state of a changed function, which the old version survives. No input is known to lead there.
#[derive(Clone, Debug, Serialize)]
pub struct Unlifted {
    /// The place of the operation, as `FILE:LINE:COLUMN`.
    pub place: String,
    /// The kind of its check.
    pub rule: String,
    /// Its text.
    pub operation: String,
    /// What goes wrong. It may be empty.
    pub detail: String,
    /// The state, as a phrase such as "in parse, called alone".
    pub state: String,
}

/// A changed function that no run has entered, and that is not proved.
#[derive(Clone, Debug, Serialize)]
pub struct Untested {
    /// Its name.
    pub function: String,
    /// Whether it has been compared with its old version on generated arguments.
    pub is_checked_alone: bool,
}

/// The difference between a run and its baseline.
#[derive(Clone, Default, Debug)]
pub struct Change {
    /// The git revision of the old version; `None` for the file of a baseline.
    pub revision: Option<String>,
    /// Whether the text of the answer in JSON and SARIF has all differences, and the old violations.
    pub lists_all: bool,
    /// The answer.
    pub judgement: Judgement,
    /// The checks that are new or worse.
    pub checks: BTreeMap<CheckId, Difference>,
    /// The stated assumptions that are new or edited.
    pub assumptions: Vec<Location>,
    /// Why the comparison is incomplete, or why the run as a whole is worse.
    pub reason: Option<String>,
    /// What the user can do about an incomplete comparison.
    pub remedy: Option<String>,
    /// Whether a limit is all that keeps the comparison from passing.
    pub lacks_time: bool,
    /// What only the new version assumes about its callers and callees, each with what the user can do.
    pub demands: Vec<String>,
    /// The failures for which no input of the program is known.
    pub unlifted: Vec<Unlifted>,
    /// The changed functions that no run has entered.
    pub untested: Vec<Untested>,
    /// The files of the program, without the system's headers.
    pub files: Vec<String>,
    /// The rows that are [edited](Comparison::edited).
    pub edited: BTreeSet<usize>,
    /// The changed lines; `None` if the code is the same, so that nothing has been analysed.
    pub lines: Option<ChangedLines>,
    /// The assumptions, notes and warnings that the old version did not have, each with such a label.
    pub remarks: Vec<String>,
    /// The number of the violations of the old version whose checks are proved or gone.
    pub fixed_violations: usize,
}

impl Change {
    /// The exit code of the run.
    pub fn exit_code(&self) -> u8 {
        exit_code(self.judgement)
    }

    /// Makes the comparison incomplete for a `reason`, unless it has evidence already.
    pub fn leave_incomplete(&mut self, reason: String, remedy: &str) {
        if self.judgement <= Judgement::Incomplete {
            (self.judgement, self.reason) = (Judgement::Incomplete, Some(reason));
            (self.remedy, self.lacks_time) = (Some(remedy.into()), false);
        }
    }

    /// The same for a run that has ended early.
    pub fn cut_short(&mut self, reason: String) {
        self.leave_incomplete(reason, "run again with a longer --timelimit.");
        self.lacks_time = self.judgement == Judgement::Incomplete;
    }

    /// Fails the comparison for each of the `demands`.
    pub fn add_demands(&mut self, demands: Vec<String>) {
        self.fail_if(!demands.is_empty());
        self.demands.extend(demands);
    }

    /// Fails the comparison for each of the `unlifted` failures.
    pub fn add_unlifted(&mut self, unlifted: Vec<Unlifted>) {
        self.fail_if(!unlifted.is_empty());
        self.unlifted.extend(unlifted);
    }

    fn fail_if(&mut self, has_evidence: bool) {
        if has_evidence {
            (self.judgement, self.lacks_time) = (self.judgement.max(Judgement::Open), false);
        }
    }
}

/// The reason why a comparison with some unanalysed `lines` is incomplete.
pub fn unanalysed(lines: &[String]) -> String {
    let names = Vec::from_iter(lines.iter().map(String::as_str));
    format!("no analysis has seen the change of {}", some_of(&names, MAX_NAMED))
}

/// The exit code for the answer of a comparison.
pub fn exit_code(judgement: Judgement) -> u8 {
    match judgement {
        Judgement::Passed => 0,
        Judgement::Incomplete => EXIT_INCOMPLETE,
        Judgement::Open => EXIT_OPEN,
        Judgement::Violated => EXIT_VIOLATED,
    }
}

/// What a baseline needs of a run besides its findings.
#[derive(Clone, Default)]
pub struct Version {
    /// The lines, with their proofs.
    pub listing: Listing,
    /// As [`Baseline::depth`].
    pub depth: usize,
    /// As [`Baseline::search_steps`].
    pub search_steps: u64,
    /// The notes on how the input was read.
    pub notes: Vec<String>,
}

impl fmt::Debug for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} lines", self.listing.lines.len())
    }
}

impl Summary {
    /// The findings, also the reviewed ones, in the order of their rows.
    pub fn findings(&self) -> Vec<(Subject, Finding)> {
        let of_checks = self.checks.iter().filter_map(|check| {
            let finding = check.finding.clone()?;
            Some((
                Subject::Check(check.id),
                Finding { is_reached: self.is_reached(check), ..finding },
            ))
        });
        let mut findings = Vec::from_iter(of_checks);
        findings.extend(self.idle_reviews.iter().map(|it| (Subject::IdleReview, it.clone())));
        for (index, assumption) in self.stated_assumptions.iter().enumerate() {
            findings.push((Subject::Assumption(index), assumption.finding.clone()));
        }
        // A program without checks has to stay proved like any other.
        let is_plain = self.verdict == VerdictLine::True && self.checks.is_empty();
        findings.extend(self.finding_of_run().filter(|_| !is_plain).map(|it| (Subject::Run, it)));
        findings.sort_by_key(|(_, finding)| finding.row);
        findings
    }

    /// The greatest severity of the [findings](Self::findings) without a review.
    pub fn unreviewed_severity(&self) -> Option<Severity> {
        let of_run = self.finding_of_run();
        let findings = (self.checks.iter().flat_map(|check| &check.finding))
            .chain(self.stated_assumptions.iter().map(|it| &it.finding))
            .chain(&of_run);
        findings.filter(|it| it.review.is_none()).map(|it| it.severity).max()
    }

    /// A finding if the verdict is vacuous or not TRUE, and no check says why.
    pub(crate) fn finding_of_run(&self) -> Option<Finding> {
        let mut checks = self.checks.iter();
        let (severity, is_explained) = match self.verdict {
            VerdictLine::True => (Severity::Open, !self.is_vacuous),
            VerdictLine::False { .. } => (Severity::Violated, self.violation().is_some()),
            VerdictLine::Unknown => (Severity::Open, checks.any(|it| it.doubt().is_some())),
        };
        (!is_explained).then(|| Finding::of_run(severity))
    }

    /// The assumptions, the notes on the input, and the warnings, each with its label.
    fn remarks(&self) -> impl Iterator<Item = String> {
        let is_stated =
            |text: &&String| self.stated_assumptions.iter().any(|it| it.clause == **text);
        let assumptions = self.assumptions.iter().filter(move |text| !is_stated(text));
        let notes = self.version_of_code.iter().flat_map(|version| &version.notes);
        (self.warnings.iter().map(|text| format!("Warning: {text}")))
            .chain(assumptions.map(|text| format!("Assumed: {text}")))
            .chain(notes.map(|text| format!("Note: {text}")))
    }

    /// The result as a baseline for later versions, with the [findings](Self::findings) in their order.
    pub fn baseline(&self) -> Baseline {
        let version = self.version_of_code.as_ref();
        Baseline {
            lines: version.map(|it| it.listing.lines.clone()).unwrap_or_default(),
            findings: self.findings().into_iter().map(|(_, finding)| finding).collect(),
            depth: version.map_or(0, |it| it.depth),
            search_steps: version.map_or(0, |it| it.search_steps),
            is_behind: false,
            remarks: self.remarks().map(|text| gist(&text)).collect(),
        }
    }

    /// Compares this result with that of an `old` version, so that the output is about the change. `new` is
    /// the [baseline](Self::baseline) of this result, trimmed if `old` is. See [`Baseline::compare`] for the rest.
    pub fn compare_with(
        &mut self,
        old: &Baseline,
        new: &Baseline,
        strictness: Strictness,
        is_influenced: &dyn Fn(usize) -> bool,
    ) -> &mut Change {
        let Comparison { standings, judgements, obsolete, mut changed, edited, deleted } =
            old.compare(new, strictness, is_influenced);
        // A generated harness follows the code, and is no part of the user's change.
        changed.retain(|&row| !new.lines[row].file.starts_with('<'));
        let is_violation = |&&index: &&usize| old.findings[index].severity == Severity::Violated;
        let mut change = Change {
            judgement: judgements.iter().copied().max().unwrap_or_default(),
            lines: Some(ChangedLines { deleted, ..self.changed_lines(new, &changed) }),
            remarks: self.remarks().filter(|text| !old.remarks.contains(&gist(text))).collect(),
            fixed_violations: obsolete
                .iter()
                .filter(is_violation)
                .filter(|_| !self.lacks_checks)
                .count(),
            edited,
            ..Change::default()
        };
        let subjects = self.findings().into_iter().map(|(subject, _)| subject);
        for (subject, standing, judgement) in itertools::izip!(subjects, standings, judgements) {
            match subject {
                _ if standing == Standing::Accepted => {}
                Subject::Check(id) => {
                    change.checks.insert(id, Difference { standing, judgement, before: None });
                }
                Subject::Assumption(index) => {
                    change.assumptions.push(self.stated_assumptions[index].location.clone());
                }
                Subject::Run => change.reason.clone_from(&self.reason),
                Subject::IdleReview => {}
            }
        }
        let mut expired = BTreeMap::<_, BTreeSet<&str>>::new();
        for check in &mut self.checks {
            let how = match change.checks.get(&check.id).map(|difference| &difference.standing) {
                None | Some(Standing::Unrepeated(_)) => continue,
                Some(Standing::Worse(how)) => how,
                Some(_) => "an open check is newer than its review",
            };
            if check.accepted_because.take().is_some() {
                let Location { file, line, .. } = &check.source.location;
                expired.entry((file, line)).or_default().insert(how);
            }
        }
        let warnings = expired.into_iter().map(|((file, line), ways)| {
            format!(
                "Warning: {file}:{line}: the line is worse than when it was reviewed ({}); if it is still safe, \
                 edit its review",
                ways.iter().join("; ")
            )
        });
        change.remarks.extend(warnings);
        if change.lines.as_ref().is_some_and(|lines| lines.without_analysed_code > 0) {
            change.remarks.extend(self.uncalled_functions());
        }
        self.change.insert(change)
    }

    /// The warning about the public functions of a library whose changes no comparison can judge.
    fn uncalled_functions(&self) -> Option<String> {
        let rows = self.functions.iter().filter(|row| row.status == FunctionStatus::NotCalled);
        let names = Vec::from_iter(rows.map(|row| row.name.as_str()));
        (!names.is_empty()).then(|| {
            format!(
                "Warning: the driver does not call {}, so no change there is checked",
                some_of(&names, MAX_NAMED)
            )
        })
    }

    /// Whether a run has executed a `line` of a `file`.
    fn is_run(&self, file: &str, line: u32) -> bool {
        let coverage = self.runs.as_ref().and_then(|runs| runs.files.get(file));
        coverage.and_then(|it| it.lines.get(&line)).is_some_and(|&count| count > 0)
    }

    fn is_reached(&self, check: &CheckResult) -> bool {
        self.is_run(&check.source.location.file, check.source.location.line)
    }

    /// Sorts the `changed` rows of the baseline of this result.
    fn changed_lines(&self, new: &Baseline, changed: &BTreeSet<usize>) -> ChangedLines {
        let listing = self.version_of_code.as_ref().map(|version| &version.listing);
        let line_of = |check: &CheckResult| {
            let line = &listing?.lines[listing?.row(&check.source.location)?];
            Some((&*line.file, line.number))
        };
        let by_line = self.checks.iter().into_group_map_by(|check| line_of(check));
        let is_reached = |check: &&CheckResult| self.is_reached(check);
        let is_unit_test = self.runs.as_ref().is_some_and(|it| it.is_unit_test);
        let is_varied = self.runs.as_ref().is_some_and(|it| it.varies_change);
        let mut counts = ChangedLines { is_varied, ..ChangedLines::default() };
        for line in changed.iter().map(|&row| &new.lines[row]) {
            let checks =
                by_line.get(&Some((&*line.file, line.number))).map_or(&[][..], Vec::as_slice);
            let is_open = checks.iter().any(|check| is_unit_test || check.doubt().is_some());
            if checks.iter().any(|check| check.violation().is_some()) {
                counts.violated += 1;
            } else if is_unit_test && self.is_run(&line.file, line.number) {
                counts.tested += 1;
            } else if !is_open && line.proof.is_some() {
                counts.proved += 1;
            } else if is_open && checks.iter().any(is_reached) {
                counts.tested += 1;
            } else if !checks.is_empty() {
                counts.never_reached.push(format!("{}:{}", line.file, line.number));
            } else {
                counts.without_analysed_code += 1;
            }
        }
        counts
    }

    /// How a check differs from the old version, if there is one and the check is new or worse.
    pub fn difference(&self, check: &CheckResult) -> Option<&Difference> {
        let difference = self.change.as_ref()?.checks.get(&check.id)?;
        Some(difference).filter(|it| !matches!(it.standing, Standing::Unrepeated(_)))
    }

    /// For an open or violated check, whether it is new or worse. `None` without a baseline.
    pub fn is_worse(&self, check: &CheckResult) -> Option<bool> {
        let is_finding = check.doubt().is_some() || check.violation().is_some();
        (self.change.is_some() && is_finding).then(|| self.difference(check).is_some())
    }

    /// The [message](CheckResult::message) of a check, with how it differs from the old version.
    pub fn message(&self, check: &CheckResult) -> String {
        let message = check.message();
        let Some(Difference { standing, before, .. }) = self.difference(check) else {
            return message;
        };
        match (standing, before) {
            (Standing::LostProof { .. }, Some(before)) => {
                format!("lost proof: {message}; before the change, {before} held")
            }
            (Standing::LostProof { .. }, None) => format!("lost proof: {message}"),
            (Standing::Worse(how), _) => format!("{message}; worse than before the change: {how}"),
            (
                Standing::Accepted | Standing::New | Standing::Unrepeated(_) | Standing::Broken,
                _,
            ) => message,
        }
    }
}
