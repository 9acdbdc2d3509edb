// SPDX-License-Identifier: Apache-2.0
//! Which findings of the proofs a baseline accepts.

use std::collections::BTreeMap;

use baseline::{Baseline, Finding, Severity, Standing};

use crate::file::Proof;
use crate::outcome::{Outcome, Problem, Verdict};

/// The comparison of a project's results with a baseline: the problems that are not accepted, and
/// the findings of the baseline that are gone.
pub(crate) struct Acceptance {
    /// The new or worse problems by proof name, the most urgent first.
    new: BTreeMap<String, Vec<Problem>>,
    pub(crate) obsolete: Vec<Finding>,
}

/// Whether this run replaces the baseline's `finding`: its proof has a result in `outcomes`, or is
/// no longer among `all` proofs of the project.
fn is_superseded(finding: &Finding, outcomes: &[Outcome<'_>], all: &[Proof]) -> bool {
    outcomes.iter().any(|outcome| outcome.proof.name == finding.proof && outcome.output.is_ok())
        || all.iter().all(|proof| proof.name != finding.proof)
}

/// The baseline that accepts all problems in `outcomes` except errors. Proofs without a result keep
/// their findings from `old`.
pub(crate) fn updated(old: &Baseline, outcomes: &[Outcome<'_>], all: &[Proof]) -> Baseline {
    let kept = old.findings().iter().filter(|it| !is_superseded(it, outcomes, all)).cloned();
    let problems = outcomes.iter().flat_map(Outcome::problems);
    Baseline::new(kept.chain(problems.filter_map(|problem| problem.finding)))
}

impl Acceptance {
    /// Compares `outcomes`, which cover some of `all` proofs, with `baseline`. Without a baseline,
    /// every problem that no `cpa-reviewed` comment accepts is new, and an assumption is not a
    /// problem.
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

    /// The verdict of a proof, counting only its new or worse problems.
    pub(crate) fn judge(&self, outcome: &Outcome<'_>) -> Verdict {
        self.new_problems(outcome).first().map_or(Verdict::Proved, |problem| problem.verdict)
    }
}
