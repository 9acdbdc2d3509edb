// SPDX-License-Identifier: Apache-2.0
//! Which checks of two versions are the same, and which differences are evidence that the change broke something.
//!
//! Two checks are the same if they are of the same kind, and the [diff](crate::diff) keeps all tokens of the operation.

use std::collections::{BTreeSet, HashMap};

use itertools::Itertools;
use serde::{Deserialize, Serialize};
use test_case::OldBehaviour;

use crate::diff::{Diff, Position};
use crate::line::is_name;
use crate::{Baseline, Effort, Finding, Line, Severity, Site};

const DATA_RACE: &str = "data-race";
/// The rules under which one use of the stack is open, and violated.
const STACK_RULES: [&str; 2] = ["unbounded-stack", "stack-overflow"];
const FURTHER_CHECK: &str = "its operation has a further open check";
const INHERITED_ALARM: &str = "it was proved only behind an open check with the same cause";
const QUESTIONED_REGRESSION: &str =
    "it fails on calls that pass in the old version, unless the library forbids them";
const UNTRACKED_POINTER: &str = "it was proved, and the analysis now loses track of a pointer";
const LATE_PROOF: &str =
    "only the most precise analyses had proved it, and no run that reaches it fails";
const UNTRIED_VIOLATION: &str =
    "it is now violated, by an input that cannot be tried on the old version";

/// What fails a comparison.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strictness {
    /// A new violation or assumption, a lost proof, or a new check that fails whenever it is reached; and any new finding if the old version [is clean](Baseline::is_clean).
    Evidence,
    /// Any finding that is new or worse.
    Strict,
}

/// What the old version says about a check of the new one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Precedent {
    /// The operation is new, edited, or was not executed.
    New,
    /// The check was proved with this effort, or was not needed.
    Proved(Effort),
    /// The check was not proved.
    Unproved(Severity),
}

/// How one finding compares with a baseline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Standing {
    /// The finding is no worse than in the baseline, or has a review that is newer than the baseline.
    Accepted,
    /// In new code: an open check, an assumption, or a violation that seems to be an old one in a rewritten line.
    New,
    /// The check was not proved, and is now worse. The text tells the user how.
    Worse(String),
    /// The check was proved with this effort, which the new run has not made.
    Unrepeated(Effort),
    /// The check was proved, and after an equal effort it has an alarm.
    LostProof {
        /// The row of the check in the baseline.
        old_row: usize,
    },
    /// The check is violated, and the old version did not have this fault.
    Broken,
}

/// The answer to a comparison, in ascending order of urgency.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Judgement {
    /// There is no evidence that the change has broken anything.
    #[default]
    Passed,
    /// The new run has ended before it could be compared.
    Incomplete,
    /// A proof is lost, or a strict comparison has found an open check or an assumption.
    Open,
    /// There is a new violation.
    Violated,
}

/// How the findings of a run differ from a baseline.
#[derive(Clone, Default, Debug)]
pub struct Comparison {
    /// The standing of each finding of the run, in the order of the findings.
    pub standings: Vec<Standing>,
    /// What each finding means for the answer, in the same order.
    pub judgements: Vec<Judgement>,
    /// The indices of the open and violated findings of the baseline that are fixed, or whose code is gone.
    pub obsolete: Vec<usize>,
    /// The rows of the run that are new or edited.
    pub changed: BTreeSet<usize>,
    /// Those of them that are not only renamed or moved, and the rows beside deleted lines.
    pub edited: BTreeSet<usize>,
    /// The number of lines that are deleted, and have no replacement.
    pub deleted: usize,
}

/// The diff from a baseline to the lines of a later version.
pub struct Correspondence<'b> {
    old: &'b Baseline,
    new: &'b [Line],
    diff: Diff,
    /// The indices of the old findings by the first token of their operation.
    findings: HashMap<Position, Vec<usize>>,
}

impl<'b> Correspondence<'b> {
    /// Computes the diff. No line of `new` needs to have been analysed.
    pub fn between(old: &'b Baseline, new: &'b [Line]) -> Self {
        let start = |(index, finding): (usize, &Finding)| {
            let is_check = finding.severity > Severity::Proved;
            Some(((finding.row.filter(|_| is_check)?, finding.tokens[0]), index))
        };
        let findings = old.findings.iter().enumerate().filter_map(start).into_group_map();
        Self { old, new, diff: Diff::between(&old.lines, new), findings }
    }

    /// The rows at which the new version may behave differently: those that are changed, those next to a deletion,
    /// and those that use a name whose declaration is changed. A row that `is_in_body` declares no name for others.
    pub fn affected_rows(&self, is_in_body: impl Fn(usize) -> bool) -> BTreeSet<usize> {
        let names = BTreeSet::from_iter(self.declared_names(is_in_body).map(|(_, name)| name));
        let is_use = |line: &Line| !names.is_empty() && line.tokens().any(|it| names.contains(it));
        let uses = self.new.iter().positions(is_use);
        uses.chain(self.changed_rows()).collect()
    }

    /// The names that the changed declarations seem to introduce, each with its row.
    pub fn declared_names(
        &self,
        is_in_body: impl Fn(usize) -> bool,
    ) -> impl Iterator<Item = (usize, &str)> {
        let rows = self.diff.changed.iter().copied();
        let declarations =
            rows.filter(move |&row| !is_in_body(row) && !self.new[row].is_in_function);
        declarations
            .flat_map(|row| declared_names(&self.new[row]).into_iter().map(move |name| (row, name)))
    }

    /// The rows that are changed, or next to a deletion.
    pub fn changed_rows(&self) -> impl Iterator<Item = usize> {
        self.diff.changed.union(&self.diff.beside_deletions).copied()
    }

    /// Whether the head of a function, or an old line outside the analysed ones, is edited or deleted.
    pub fn removes_declaration(&self) -> bool {
        self.old.lines.iter().enumerate().any(|(row, line)| {
            (line.starts_function || !line.is_in_function) && !self.diff.keeps(row)
        })
    }

    /// The old row from which the line with this `row` descends, if it has kept any token.
    pub fn old_row(&self, row: usize) -> Option<usize> {
        let mut indices = 0..self.new[row].tokens().count();
        indices.find_map(|index| self.diff.origin((row, index))).map(|(row, _)| row)
    }

    /// Whether the line from which that of a new `finding` descends has a violation.
    fn was_line_violated(&self, finding: &Finding) -> bool {
        let old_row = finding.row.and_then(|row| self.old_row(row));
        old_row.is_some()
            && self
                .old
                .findings
                .iter()
                .any(|it| it.row == old_row && it.severity == Severity::Violated)
    }

    /// What the baseline says about the check at `site`.
    pub fn precedent(&self, site: Site<'_>) -> Precedent {
        let Some((row, earlier)) = self.earlier(site) else { return Precedent::New };
        let severities = earlier.iter().map(|&index| self.old.findings[index].severity);
        match (severities.max(), self.old.lines[row].proof) {
            (Some(Severity::Dead), _) | (None, None) => Precedent::New,
            (Some(severity), _) => Precedent::Unproved(severity),
            (None, Some(effort)) => Precedent::Proved(effort),
        }
    }

    /// The old row of the operation at `site`, with the indices of its findings of the same kind. `None` if a token
    /// of the operation is new.
    fn earlier(&self, site: Site<'_>) -> Option<(usize, Vec<usize>)> {
        let Site { row, tokens: [start, end], rule } = site;
        let origins = (start..end.max(start + 1)).map(|index| self.diff.origin((row, index)));
        let origins: Vec<Position> = origins.collect::<Option<_>>()?;
        let is_next = |(one, other): (&Position, &Position)| {
            *other == (one.0, one.1 + 1) || *other == (one.0 + 1, 0)
        };
        if !origins.iter().tuple_windows().all(is_next) {
            return None;
        }
        let (old_row, first) = origins[0];
        // Only the first line of an operation is recorded, and the lines may have been broken elsewhere.
        let is_same = |finding: &Finding| {
            let old_end = finding.tokens[1];
            let is_cut = || {
                old_end == self.old.lines[old_row].tokens().count()
                    || end == self.new[row].tokens().count()
            };
            let is_about_stack = [&*finding.rule, rule].iter().all(|it| STACK_RULES.contains(it));
            (finding.rule == rule || is_about_stack) && (old_end - first == end - start || is_cut())
        };
        let candidates = self.findings.get(&origins[0]).into_iter().flatten().copied();
        Some((old_row, candidates.filter(|&index| is_same(&self.old.findings[index])).collect()))
    }
}

/// The names that a declaration seems to introduce.
fn declared_names(line: &Line) -> Vec<&str> {
    if line.text.starts_with("# define ") {
        return line.tokens().skip(2).take(1).collect();
    }
    let pairs = line.tokens().take_while(|&token| token != "(").tuple_windows();
    let declarators =
        pairs.filter(|&(name, next)| is_name(name) && ["[", "=", ";", ":"].contains(&next));
    declarators.map(|(name, _)| name).collect()
}

impl Baseline {
    /// Compares the result of a `new` version with this one. Each old finding matches at most one new finding.
    /// A proof is lost only in a row that `is_influenced` by the change.
    pub fn compare(
        &self,
        new: &Self,
        strictness: Strictness,
        is_influenced: &dyn Fn(usize) -> bool,
    ) -> Comparison {
        let correspondence = Correspondence::between(self, &new.lines);
        let (counterparts, mut unmatched) = self.match_findings(new, &correspondence);
        let is_strict = strictness == Strictness::Strict || self.is_clean();
        let edited = correspondence.diff.edited();
        let edits_only_functions = edited.iter().all(|&row| new.lines[row].is_in_function);
        let (mut standings, mut judgements) = (Vec::new(), Vec::new());
        let successors = counterparts.iter().zip(&new.findings);
        let mut successors =
            HashMap::from_iter(successors.filter_map(|(&old, new)| Some((old?, new))));
        for (finding, &counterpart) in new.findings.iter().zip(&counterparts) {
            let counterpart = counterpart.map(|index| &self.findings[index]);
            let mut standing = standing(new, finding, counterpart, &correspondence);
            if let Standing::LostProof { old_row } = standing
                && let Some(index) = self.inherited_alarm(new, finding, old_row, &successors)
            {
                if finding.origin.is_none() {
                    // Nothing else ties the two alarms together, so the old one explains no further.
                    successors.entry(index).or_insert(finding);
                }
                unmatched.remove(&index);
                standing = Standing::Worse(INHERITED_ALARM.into());
            }
            if matches!(standing, Standing::LostProof { .. })
                && !finding.row.is_some_and(is_influenced)
            {
                standing = Standing::Accepted;
            }
            // That says what the analysis cannot follow, and nothing about the values of the program.
            if matches!(standing, Standing::LostProof { .. }) && finding.is_untracked && !is_strict
            {
                standing = Standing::Worse(UNTRACKED_POINTER.into());
            }
            let is_beside_edit = || {
                finding
                    .row
                    .is_some_and(|row| edited.range(new.rows_of_function(row)).next().is_some())
            };
            let is_fragile = matches!(standing, Standing::LostProof { old_row }
                    if self.lines[old_row].proof.is_some_and(Effort::is_late_pass))
                && finding.severity == Severity::Open
                && finding.is_reached
                && !is_strict
                && !is_beside_edit()
                && edits_only_functions;
            if is_fragile {
                standing = Standing::Worse(LATE_PROOF.into());
            }
            // Both an open check and a violation may stand for an old one whose line is rewritten.
            let is_rewritten = || {
                let mut gone = unmatched.iter().map(|&index| &self.findings[index]);
                gone.any(|old| {
                    old.severity
                        >= if finding.fails_if_reached { Severity::Suspect } else { Severity::Open }
                        && old.kind() == finding.kind()
                        && old.row.is_some_and(|row| !correspondence.diff.keeps(row))
                })
            };
            let is_new_fault = standing == Standing::New
                && (finding.fails_if_reached || finding.severity == Severity::Violated)
                && !is_rewritten();
            if is_new_fault && finding.severity == Severity::Violated {
                standing = Standing::Broken;
            }
            let is_strict = is_strict
                || is_new_fault
                || finding.is_questioned_regression()
                || finding.severity == Severity::Assumed;
            // What is known at an open check also depends on the effort, so only a change at hand is worth a note.
            let is_at_hand =
                finding.row.is_none_or(|row| correspondence.diff.changed.contains(&row));
            if standing == Standing::Worse(FURTHER_CHECK.into())
                && !is_strict
                && !is_at_hand
                && finding.review.is_none()
            {
                standing = Standing::Accepted;
            }
            if let (Standing::Worse(_), Some(old)) = (&standing, counterpart)
                && !(is_strict
                    || is_at_hand
                    || old.review.is_some()
                    || old.severity == Severity::Assumed
                    || old.severity < Severity::Violated && finding.severity == Severity::Violated)
            {
                standing = Standing::Accepted;
            }
            if matches!(standing, Standing::Worse(_))
                && new.is_behind
                && !is_at_hand
                && (Severity::Blocked..Severity::Violated).contains(&finding.severity)
                && !finding.is_questioned_regression()
            {
                standing = Standing::Unrepeated(Effort::Depth(self.depth));
            }
            if finding.review.is_some() && standing != Standing::Accepted {
                // A review applies to the code as it was when the review was written.
                let old_row = finding.row.and_then(|row| correspondence.old_row(row));
                let is_old = self.findings.iter().enumerate().any(|(index, old)| {
                    old.review == finding.review
                        && (unmatched.contains(&index) && old.severity > Severity::Proved
                            || old_row.is_some() && old.row == old_row)
                });
                standing = match standing {
                    _ if !is_old => Standing::Accepted,
                    Standing::New => {
                        Standing::Worse("the open check is newer than its review".into())
                    }
                    other => other,
                };
            }
            judgements.push(match standing {
                Standing::Worse(ref how)
                    if how == UNTRIED_VIOLATION && !is_strict && is_beside_edit() =>
                {
                    Judgement::Incomplete
                }
                // The old run has not completed the pass that gave this proof, so no run can be asked to.
                Standing::Unrepeated(Effort::Depth(depth)) if depth > self.depth => {
                    Judgement::Passed
                }
                _ => standing.judgement(finding.severity, is_strict),
            });
            standings.push(standing);
        }
        unmatched.retain(|&index| self.findings[index].severity >= Severity::Open);
        let obsolete = unmatched.into_iter().collect();
        let Diff { changed, deleted, .. } = correspondence.diff;
        Comparison { standings, judgements, obsolete, changed, edited, deleted }
    }

    /// For each finding of `new`, the index of the old finding for the same check; and the old findings that are left.
    fn match_findings(
        &self,
        new: &Self,
        correspondence: &Correspondence<'_>,
    ) -> (Vec<Option<usize>>, BTreeSet<usize>) {
        let mut unmatched = BTreeSet::from_iter(0..self.findings.len());
        let mut counterparts = Vec::new();
        for finding in &new.findings {
            let mut candidates = match finding.site() {
                Some(site) => correspondence.earlier(site).map(|it| it.1).unwrap_or_default(),
                None => self.findings.iter().positions(|old| old.row.is_none()).collect(),
            };
            candidates.retain(|index| unmatched.contains(index));
            // A macro may have several checks of one kind.
            let is_worse = |&index: &usize| self.findings[index].regression(finding).is_some();
            let best = candidates.into_iter().min_by_key(is_worse);
            best.inspect(|index| _ = unmatched.remove(index));
            counterparts.push(best);
        }
        // An open operation may have been extracted into a function whose parameters have other names.
        let left = unmatched.iter().copied();
        let mut by_shape = left.into_group_map_by(|&index| self.open_shape(&self.findings[index]));
        by_shape.remove(&None);
        for (finding, counterpart) in new.findings.iter().zip(&mut counterparts) {
            if counterpart.is_none()
                && finding.site().is_some_and(|site| correspondence.earlier(site).is_none())
                && let Some(index) = by_shape.get_mut(&new.open_shape(finding)).and_then(Vec::pop)
            {
                unmatched.remove(&index);
                *counterpart = Some(index);
            }
        }
        (counterparts, unmatched)
    }

    /// The old alarm that explains why the check of `finding`, which was proved at `old_row`, is now open.
    ///
    /// In `if (p->kind) ...; p->size = 0;` only the first access is open, since the second is proved for the executions
    /// that pass the first. If the `if` is deleted, skipped or left behind in a caller, the second access is open and no
    /// worse. Such an alarm lies before it in the same function, is at least as severe, and has the same kind and origin. If it is
    /// still in that function, by its `successors` in the `new` run, it must also have all operands of `finding`.
    fn inherited_alarm(
        &self,
        new: &Self,
        finding: &Finding,
        old_row: usize,
        successors: &HashMap<usize, &Finding>,
    ) -> Option<usize> {
        let (old_function, new_function) =
            (self.rows_of_function(old_row), new.rows_of_function(finding.row?));
        let operands = new.operands(finding);
        self.findings.iter().enumerate().position(|(index, old)| {
            let remains = successors
                .get(&index)
                .filter(|it| it.row.is_some_and(|row| new_function.contains(&row)));
            old.row.is_some_and(|row| (old_function.start..=old_row).contains(&row))
                && old.is_unresolved()
                && old.severity >= finding.severity
                && old.kind() == finding.kind()
                && (old.origin == finding.origin || old.is_unexplained_violation())
                && remains.is_none_or(|it| {
                    finding.origin.is_some() && new.operands(it).is_superset(&operands)
                })
        })
    }

    /// The names in the operation of `finding`, other than those of members.
    fn operands(&self, finding: &Finding) -> BTreeSet<&str> {
        let Some(Site { row, tokens: [start, end], .. }) = finding.site() else {
            return BTreeSet::new();
        };
        let tokens = std::iter::once("").chain(self.lines[row].tokens().take(end).skip(start));
        let is_operand =
            |&(before, token): &(&str, &str)| is_name(token) && !["->", "."].contains(&before);
        tokens.tuple_windows().filter(is_operand).map(|(_, token)| token).collect()
    }

    /// The rows from the start of the function around `row` to the start of the next one.
    fn rows_of_function(&self, row: usize) -> std::ops::Range<usize> {
        let is_start = |&row: &usize| self.lines[row].starts_function;
        let end = (row + 1..self.lines.len()).find(is_start).unwrap_or(self.lines.len());
        (0..=row).rfind(is_start).unwrap_or(0)..end
    }

    /// The kind of an open check and its operation without names; `None` for any other finding.
    fn open_shape<'f>(&self, finding: &'f Finding) -> Option<(&'f str, String)> {
        let Site { row, tokens: [start, end], rule } = finding.site()?;
        let operation = self.lines[row].tokens().take(end).skip(start);
        let shape = operation.map(|token| if is_name(token) { "_" } else { token }).join(" ");
        (finding.severity == Severity::Open && finding.review.is_none()).then_some((rule, shape))
    }
}

/// The standing of a `finding` of the `new` run, without regard to its review.
fn standing(
    new: &Baseline,
    finding: &Finding,
    counterpart: Option<&Finding>,
    correspondence: &Correspondence<'_>,
) -> Standing {
    let precedent = finding.site().map_or(Precedent::New, |site| correspondence.precedent(site));
    let against =
        |old: &Finding| old.regression(finding).map_or(Standing::Accepted, Standing::Worse);
    match (finding.severity, counterpart) {
        (Severity::Proved | Severity::Dead, _) => Standing::Accepted,
        _ if finding.is_questioned_regression() => Standing::Worse(QUESTIONED_REGRESSION.into()),
        (Severity::Violated, _) => match (finding.old_behaviour, counterpart) {
            // An old race is no new one because a new input, such as a new option, leads to it.
            (_, Some(old)) if old.severity == Severity::Violated && old.rule == DATA_RACE => {
                against(old)
            }
            (Some(OldBehaviour::Passes), _) => Standing::Broken,
            (_, Some(old)) if old.severity == Severity::Violated => against(old),
            // Two runs may charge one failure to different checks of its line.
            (Some(OldBehaviour::FailsAlike), _) => Standing::Accepted,
            (Some(_), _) if correspondence.was_line_violated(finding) => Standing::Accepted,
            _ if matches!(precedent, Precedent::Proved(_)) => Standing::Broken,
            (Some(OldBehaviour::FailsElsewhere), _) if precedent == Precedent::New => Standing::New,
            (Some(OldBehaviour::FailsElsewhere), _) => Standing::Accepted,
            (Some(OldBehaviour::Unknown), Some(old)) if old.severity > Severity::Dead => {
                Standing::Worse(UNTRIED_VIOLATION.into())
            }
            (Some(OldBehaviour::Unknown) | None, _) => Standing::Broken,
        },
        (_, Some(old)) if old.severity > Severity::Dead => against(old),
        (Severity::Assumed, _) => Standing::New,
        (Severity::Blocked, _) if precedent != Precedent::New => {
            Standing::Worse("it is now blocked by another check".into())
        }
        (Severity::Blocked | Severity::Open | Severity::Suspect, _) => match precedent {
            Precedent::Proved(effort) if !new.has_made(effort) => Standing::Unrepeated(effort),
            // The depth 0 does not tell whether the cheapest pass has ended.
            Precedent::Proved(effort @ Effort::Depth(0))
                if new.depth == 0 && !finding.has_alarm =>
            {
                Standing::Unrepeated(effort)
            }
            Precedent::Proved(_) if finding.has_alarm => {
                let earlier = finding.site().and_then(|site| correspondence.earlier(site));
                Standing::LostProof { old_row: earlier.expect("the check has a precedent").0 }
            }
            Precedent::Proved(_) => {
                Standing::Worse("it was proved, and is now not analysed".into())
            }
            Precedent::Unproved(_) => Standing::Worse(FURTHER_CHECK.into()),
            Precedent::New => Standing::New,
        },
    }
}

impl Standing {
    /// What a finding with this standing and `severity` means for the answer.
    fn judgement(&self, severity: Severity, is_strict: bool) -> Judgement {
        match self {
            Self::Accepted => Judgement::Passed,
            Self::Broken => Judgement::Violated,
            Self::LostProof { .. } => Judgement::Open,
            Self::Unrepeated(effort) if is_strict || *effort <= Effort::FIRST_FIXPOINT => {
                Judgement::Incomplete
            }
            Self::New | Self::Worse(_) if is_strict && severity == Severity::Violated => {
                Judgement::Violated
            }
            Self::New | Self::Worse(_) if is_strict => Judgement::Open,
            Self::New | Self::Worse(_) | Self::Unrepeated(_) => Judgement::Passed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_earlier_alarm_explains_a_lost_proof() {
        let version = |row| {
            let line = |number, text: &str| Line {
                proof: Some(Effort::Depth(1)),
                ..Line::new("a.c".into(), number, text.split(' '))
            };
            let finding = Finding {
                row: Some(row),
                tokens: [0, 2],
                rule: "out-of-bounds-read".into(),
                has_alarm: true,
                ..Finding::of_run(Severity::Open)
            };
            let lines = vec![line(1, "* first ;"), line(2, "* second ;")];
            Baseline { lines, findings: vec![finding], depth: 1, ..Baseline::default() }
        };
        let standings = |old, new| {
            version(old).compare(&version(new), Strictness::Evidence, &|_| true).standings
        };
        assert_eq!(standings(0, 1), [Standing::Worse(INHERITED_ALARM.into())]);
        assert_eq!(standings(1, 0), [Standing::LostProof { old_row: 0 }]);
    }

    #[test]
    fn the_proof_of_a_late_pass_is_evidence_unless_runs_pass_in_an_unedited_function() {
        let version = |depth, first: &str, findings| {
            let line = |number, text: &str| Line {
                proof: Some(Effort::Depth(depth)),
                is_in_function: !text.starts_with("static"),
                starts_function: number == 1,
                ..Line::new("a.c".into(), number, text.split(' '))
            };
            let lines = vec![line(1, first), line(2, "* second ;")];
            // The finding of the run keeps the comparison from being strict.
            let findings = [vec![Finding::of_run(Severity::Open)], findings].concat();
            Baseline { lines, findings, depth, ..Baseline::default() }
        };
        let judgement = |depth, first, is_reached| {
            let finding = Finding {
                row: Some(1),
                tokens: [0, 2],
                rule: "out-of-bounds-read".into(),
                has_alarm: true,
                is_reached,
                ..Finding::of_run(Severity::Open)
            };
            let (old, new) =
                (version(depth, "one ;", vec![]), version(depth, first, vec![finding]));
            old.compare(&new, Strictness::Evidence, &|_| true).judgements[1]
        };
        assert_eq!(judgement(5, "one ;", true), Judgement::Passed);
        assert_eq!(judgement(4, "one ;", true), Judgement::Open);
        assert_eq!(judgement(5, "one ;", false), Judgement::Open);
        assert_eq!(judgement(5, "one + 1 ;", true), Judgement::Open);
        assert_eq!(judgement(5, "static int table [ 1 ] ;", true), Judgement::Open);
    }

    #[test]
    fn an_overflow_of_the_stack_descends_from_its_open_check() {
        let version = |rule: &str, severity| {
            let line = Line {
                proof: Some(Effort::Depth(1)),
                ..Line::new("a.c".into(), 1, "descend ( ) ;".split(' '))
            };
            let finding = Finding {
                row: Some(0),
                tokens: [0, 3],
                rule: rule.into(),
                old_behaviour: Some(OldBehaviour::Unknown),
                ..Finding::of_run(severity)
            };
            Baseline { lines: vec![line], findings: vec![finding], ..Baseline::default() }
        };
        let new = version("stack-overflow", Severity::Violated);
        let standings = |rule| {
            version(rule, Severity::Open).compare(&new, Strictness::Evidence, &|_| true).standings
        };
        assert_eq!(standings("unbounded-stack"), [Standing::Worse(UNTRIED_VIOLATION.into())]);
        assert_eq!(standings("unchecked-call"), [Standing::Broken]);
    }
}
