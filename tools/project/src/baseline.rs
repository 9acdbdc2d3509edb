// SPDX-License-Identifier: Apache-2.0
//! The findings that a project has accepted, as sorted lines `PROOF VERDICT FINGERPRINT`.

use std::collections::BTreeSet;
use std::fmt;

use crate::outcome::{Finding, Outcome, Verdict};

#[derive(Default)]
pub(crate) struct Baseline(BTreeSet<String>);

fn line(outcome: &Outcome<'_>, verdict: Verdict, finding: &Finding) -> String {
    format!("{} {} {}", outcome.proof.name, verdict.name(), finding.fingerprint)
}

impl Baseline {
    pub(crate) fn parse(text: &str) -> Self {
        Self(text.lines().map(|line| line.trim().to_owned()).collect())
    }

    /// All findings but errors.
    pub(crate) fn of(outcomes: &[Outcome<'_>]) -> Self {
        let mut lines = BTreeSet::new();
        for outcome in outcomes.iter().filter(|it| it.verdict() != Verdict::Error) {
            lines.extend(outcome.findings().iter().map(|it| line(outcome, it.verdict, it)));
        }
        Self(lines)
    }

    /// The findings that are not listed. A check that was violated may now be open, but not vice versa.
    pub(crate) fn new_findings(&self, outcome: &Outcome<'_>) -> Vec<Finding> {
        let is_listed = |finding: &Finding| {
            let mut verdicts = [Verdict::Open, Verdict::Violated].into_iter();
            verdicts.any(|it| finding.verdict <= it && self.0.contains(&line(outcome, it, finding)))
        };
        outcome.findings().into_iter().filter(|finding| !is_listed(finding)).collect()
    }

    /// The verdict by the new findings alone.
    pub(crate) fn judge(&self, outcome: &Outcome<'_>) -> Verdict {
        self.new_findings(outcome).first().map_or(Verdict::Proved, |finding| finding.verdict)
    }
}

impl fmt::Display for Baseline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|line| writeln!(f, "{line}"))
    }
}
