// SPDX-License-Identifier: Apache-2.0
//! Which findings of the proofs a baseline accepts.

use std::collections::BTreeMap;

use baseline::{Baseline, Finding, Severity, Standing};

use crate::file::Proof;
use crate::outcome::{Outcome, Problem, Verdict};

/// The problems that remain, and the findings of the baseline that do not.
pub(crate) struct Acceptance {
    /// By the names of the proofs, each with its most urgent problem first.
    new: BTreeMap<String, Vec<Problem>>,
    pub(crate) obsolete: Vec<Finding>,
}

/// Whether a run has a result for the proof of a finding, or the project no longer has that proof.
fn is_superseded(finding: &Finding, outcomes: &[Outcome<'_>], all: &[Proof]) -> bool {
    outcomes.iter().any(|outcome| outcome.proof.name == finding.proof && outcome.output.is_ok())
        || all.iter().all(|proof| proof.name != finding.proof)
}

/// The baseline that accepts all problems but errors. For the other proofs it stays as it was.
pub(crate) fn updated(old: &Baseline, outcomes: &[Outcome<'_>], all: &[Proof]) -> Baseline {
    let kept = old.findings().iter().filter(|it| !is_superseded(it, outcomes, all)).cloned();
    let problems = outcomes.iter().flat_map(Outcome::problems);
    Baseline::new(kept.chain(problems.filter_map(|problem| problem.finding)))
}

impl Acceptance {
    /// Compares the outcomes of some of `all` proofs with a baseline. Without one, all problems are new
    /// that no review accepts, and an assumption is no problem.
    pub(crate) fn new(
        baseline: Option<&Baseline>,
        outcomes: &[Outcome<'_>],
        all: &[Proof],
    ) -> Self {
        let mut problems = Vec::from_iter(outcomes.iter().map(Outcome::problems));
        if baseline.is_none() {
            let is_assumption = |it: &Finding| it.severity == Severity::Assumed;
            for of_proof in &mut problems {
                of_proof.retain(|problem| !problem.finding.as_ref().is_some_and(is_assumption));
            }
        }
        let findings = problems.iter().flatten().filter_map(|problem| problem.finding.clone());
        let comparison =
            baseline.unwrap_or(&Baseline::default()).compare(&Vec::from_iter(findings));
        let mut standings = comparison.standings.into_iter();
        let mut new = BTreeMap::new();
        for (outcome, mut problems) in outcomes.iter().zip(problems) {
            problems.retain_mut(|problem| {
                let standing = problem.finding.as_ref().and_then(|_| standings.next());
                if let Some(Standing::Worse(how)) = &standing {
                    problem.message += &format!(" (worse than when it was accepted: {how})");
                }
                standing != Some(Standing::Accepted)
            });
            // A check may have a finding for each call.
            problems.dedup_by(|one, other| one.message == other.message);
            new.insert(outcome.proof.name.clone(), problems);
        }
        let mut obsolete = comparison.obsolete;
        obsolete.retain(|finding| is_superseded(finding, outcomes, all));
        Self { new, obsolete }
    }

    /// The problems of a proof that are new or worse.
    pub(crate) fn new_problems(&self, outcome: &Outcome<'_>) -> &[Problem] {
        &self.new[&outcome.proof.name]
    }

    /// The verdict by those alone.
    pub(crate) fn judge(&self, outcome: &Outcome<'_>) -> Verdict {
        self.new_problems(outcome).first().map_or(Verdict::Proved, |problem| problem.verdict)
    }
}
