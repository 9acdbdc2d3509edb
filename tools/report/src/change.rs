// SPDX-License-Identifier: Apache-2.0
//! The result of a run as a change against a baseline.

use std::collections::{BTreeMap, BTreeSet};

use baseline::{Baseline, Finding, Severity, Standing};
use cpa_core::CheckId;

use crate::checks::{CheckResult, Status};
use crate::reviewed::KEYWORD;
use crate::summary::Summary;
use crate::verdict::VerdictLine;

/// The difference between a run and its baseline: the findings that are new or worse, and those
/// that are gone.
#[derive(Clone, Default, Debug)]
pub struct Change {
    /// The checks that are new or worse.
    pub worse: BTreeSet<CheckId>,
    /// The number of further checks that are now blocked, if a new or worse check can be the cause.
    pub blocked: usize,
    /// The number of stated assumptions that are new or edited.
    pub assumptions: usize,
    /// The greatest severity of a new or worse finding, including a finding about the whole run.
    pub severity: Option<Severity>,
    /// The findings of the baseline that the run does not have.
    pub obsolete: Vec<Finding>,
}

impl Change {
    /// Lists the violations that the baseline accepts and then the others, at most `limit` of each.
    pub(crate) fn old_and_new_violations(
        &self,
        checks: &[CheckResult],
        limit: usize,
    ) -> Vec<String> {
        let violated = checks.iter().filter(|check| check.violation().is_some());
        let (new, old): (Vec<_>, Vec<_>) =
            violated.partition(|check| self.worse.contains(&check.id));
        let mut lines = Vec::new();
        for (heading, checks) in
            [("Old violations, which the baseline accepts", old), ("New or worse violations", new)]
        {
            if checks.is_empty() {
                continue;
            }
            lines.push(format!("{heading}: {}", checks.len()));
            for check in checks.iter().take(limit) {
                let source = &check.source;
                lines.push(format!(
                    "  {}: [{}] `{}`",
                    source.location,
                    check.rule(),
                    source.text()
                ));
            }
            if checks.len() > limit {
                lines.push(format!("  ... and {} more (all with --verbose)", checks.len() - limit));
            }
        }
        lines
    }
}

impl Summary {
    /// The findings, also the reviewed ones, each with its check if it has one.
    pub fn findings(&self) -> Vec<(Option<CheckId>, Finding)> {
        let with_id = |check: &CheckResult| {
            Vec::from_iter(check.findings.iter().map(|finding| (Some(check.id), finding.clone())))
        };
        let mut findings = Vec::from_iter(self.checks.iter().flat_map(with_id));
        findings.extend(self.idle_reviews.iter().map(|finding| (None, finding.clone())));
        findings.extend(self.stated_assumptions.iter().map(|it| (None, it.finding.clone())));
        findings.extend(self.finding_of_run().map(|finding| (None, finding)));
        findings
    }

    /// The greatest severity of the [findings](Self::findings) without a review.
    pub fn unreviewed_severity(&self) -> Option<Severity> {
        let of_run = self.finding_of_run();
        let findings = (self.checks.iter().flat_map(|check| &check.findings))
            .chain(&self.idle_reviews)
            .chain(self.stated_assumptions.iter().map(|it| &it.finding))
            .chain(&of_run);
        findings.filter(|it| it.review.is_none()).map(|it| it.severity).max()
    }

    /// A finding if the verdict is not TRUE, and no check says why.
    pub(crate) fn finding_of_run(&self) -> Option<Finding> {
        let mut checks = self.checks.iter();
        let (severity, is_explained) = match self.verdict {
            VerdictLine::True => return None,
            VerdictLine::False { .. } => (Severity::Violated, self.violation().is_some()),
            VerdictLine::Unknown => (Severity::Open, checks.any(|it| it.doubt().is_some())),
        };
        (!is_explained).then(|| Finding::of_run(severity))
    }

    /// Compares the findings with `baseline` and stores the difference in `change`, so that the
    /// output shows only what is new, worse or gone.
    pub fn compare_with(&mut self, baseline: &Baseline) {
        let (checks, findings): (Vec<_>, Vec<_>) = self.findings().into_iter().unzip();
        let comparison = baseline.compare(&findings);
        let worse =
            (0..findings.len()).filter(|&at| comparison.standings[at] != Standing::Accepted);
        let all = BTreeSet::from_iter(worse.clone().filter_map(|at| checks[at]));
        let is_blocked = |check: &CheckResult| matches!(check.status, Status::Blocked(_));
        let causes =
            self.checks.iter().filter(|check| all.contains(&check.id) && !is_blocked(check));
        let causes = BTreeSet::from_iter(causes.map(|check| check.id));
        // One certain fault blocks all that follows it, and would be lost among that.
        let (shown, total) = (if causes.is_empty() { all.clone() } else { causes }, all.len());
        let mut regressions = BTreeMap::new();
        for (check, standing) in checks.iter().zip(&comparison.standings) {
            if let (Some(check), Standing::Worse(how)) = (check, standing) {
                regressions.insert(*check, how);
            }
        }
        for check in self.checks.iter_mut().filter(|check| shown.contains(&check.id)) {
            let Some(how) = regressions.get(&check.id) else { continue };
            let mut warning =
                format!("{}: worse than when it was accepted: {how}", check.source.location);
            if check.accepted_because.take().is_some() {
                warning += "; if the line is still safe, edit its review";
            }
            self.warnings.push(warning);
        }
        let of_assumptions =
            (0..findings.len()).filter(|&at| findings[at].severity == Severity::Assumed);
        let mut assumptions = 0;
        for (assumption, at) in self.stated_assumptions.iter().zip(of_assumptions) {
            if comparison.standings[at] != Standing::Accepted {
                assumptions += 1;
                self.warnings.push(format!(
                    "{}: this assumption is new or edited; assert its condition instead, or accept it \
                     with a new comment `{KEYWORD}: why it holds`",
                    assumption.location
                ));
            }
        }
        self.warnings.dedup();
        self.change = Some(Change {
            blocked: total - shown.len(),
            worse: shown,
            assumptions,
            severity: worse.map(|at| findings[at].severity).max(),
            obsolete: comparison.obsolete,
        });
    }

    /// For an open or violated check, whether it is new or worse. `None` without a baseline.
    pub fn is_worse(&self, check: &CheckResult) -> Option<bool> {
        let change = self.change.as_ref().filter(|_| !check.findings.is_empty())?;
        Some(change.worse.contains(&check.id))
    }
}
