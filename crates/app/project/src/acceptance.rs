// SPDX-License-Identifier: Apache-2.0
//! Which findings of the proofs a baseline accepts.

use std::collections::BTreeMap;

use baseline::{Baseline, BaselineFile, Judgement, Standing, Strictness};

use crate::file::Proof;
use crate::outcome::{Outcome, Problem, Verdict};

/// The problems of a project's results that are not accepted.
pub(crate) struct Acceptance {
    /// The problems that fail, by proof name, the most urgent first.
    new: BTreeMap<String, Vec<Problem>>,
    /// The number of the open and violated checks of the baseline that are fixed or gone.
    pub(crate) obsolete: usize,
}

/// The file that accepts all problems in `outcomes` except errors. Those of `all` proofs that have no result keep
/// their baselines from `old`.
pub(crate) fn updated(
    mut old: BaselineFile,
    outcomes: &[Outcome<'_>],
    all: &[Proof],
) -> BaselineFile {
    old.0.retain(|name, _| all.iter().any(|proof| proof.name == *name));
    for outcome in outcomes {
        if let Ok(output) = &outcome.output
            && !output.is_cut_short
        {
            old.0.insert(outcome.proof.name.clone(), output.baseline.clone());
        }
    }
    old
}

impl Acceptance {
    /// Compares `outcomes` with the baselines in `file`. Without a file, every problem that no `cpa-reviewed`
    /// comment accepts fails, and an assumption is not a problem.
    pub(crate) fn new(
        file: Option<&BaselineFile>,
        strictness: Strictness,
        outcomes: &[Outcome<'_>],
    ) -> Self {
        let (mut acceptance, none) =
            (Self { new: BTreeMap::new(), obsolete: 0 }, Baseline::default());
        for outcome in outcomes {
            let mut problems = outcome.problems();
            match (&outcome.output, file) {
                (Ok(output), Some(file)) => {
                    let old = file.0.get(&outcome.proof.name).unwrap_or(&none);
                    let comparison = old.compare(&output.baseline, strictness, &|_| true);
                    acceptance.obsolete += comparison.obsolete.len();
                    problems.retain_mut(|problem| {
                        let Some(index) = problem.finding else { return true };
                        problem.verdict = comparison.judgements[index].into();
                        problem.message += &remark(&comparison.standings[index]);
                        comparison.judgements[index] != Judgement::Passed
                    });
                    problems.sort_by_key(|problem| std::cmp::Reverse(problem.verdict));
                }
                (Ok(output), None) => {
                    let findings = &output.baseline.findings;
                    problems.retain(|it| {
                        it.finding.is_none_or(|index| findings[index].is_unresolved())
                    });
                }
                (Err(_), _) => {}
            }
            acceptance.new.insert(outcome.proof.name.clone(), problems);
        }
        acceptance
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

/// What is added to the message of a problem with this `standing`.
fn remark(standing: &Standing) -> String {
    match standing {
        Standing::Worse(how) => format!(" (worse than when it was accepted: {how})"),
        Standing::LostProof { .. } => " (it is proved in the baseline)".into(),
        Standing::Unrepeated(_) => " (the time did not suffice to repeat its proof)".into(),
        Standing::Accepted | Standing::New | Standing::Broken => String::new(),
    }
}
