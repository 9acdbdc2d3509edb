// SPDX-License-Identifier: Apache-2.0
//! The outcomes of the checks so far, from which a result can be printed at any time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::Program;
use cpa_core::{Check, CheckId, Counterexample, Outcome, Reason, Stop, Verdict};
use report::checks::{CheckResult, Status};
use report::source::SourceMap;
use report::summary::Summary;
use report::violation::Violation;

use crate::input::Input;

#[derive(Clone)]
pub(crate) struct Ledger {
    pub(crate) program: Arc<Program>,
    pub(crate) checks: Vec<Check>,
    pub(crate) outcomes: BTreeMap<CheckId, Outcome>,
    pub(crate) unreachable: BTreeSet<CheckId>,
    /// Whether the run has ended. Later outcomes are those of witness validation.
    pub(crate) is_closed: bool,
}

impl Ledger {
    pub(crate) fn new(program: &Arc<Program>, checks: &[Check]) -> Self {
        Self {
            program: program.clone(),
            checks: checks.to_vec(),
            outcomes: BTreeMap::new(),
            unreachable: BTreeSet::new(),
            is_closed: false,
        }
    }

    fn verdict(&self, id: CheckId) -> Option<&Verdict> {
        self.outcomes.get(&id).map(Outcome::verdict)
    }

    pub(crate) fn counterexample(&self, id: CheckId) -> Option<&Counterexample> {
        match self.verdict(id)? {
            Verdict::False(run) => Some(run),
            _ => None,
        }
    }

    /// The counts for the status line.
    pub(crate) fn progress(&self) -> String {
        let checks = self.checks.iter().filter(|check| check.kind.limitation().is_none());
        let verdicts = checks.clone().filter_map(|check| self.verdict(check.id));
        let decided = verdicts.clone().filter(|verdict| !matches!(verdict, Verdict::Unknown(_)));
        let violated = verdicts.filter(|verdict| matches!(verdict, Verdict::False(_))).count();
        format!("{}/{} checks decided, {violated} violated", decided.count(), checks.count())
    }

    /// The status of each check; violations have details only if `explain` is set. The verdict is
    /// FALSE if there is one, and otherwise UNKNOWN.
    pub(crate) fn summary(&self, input: &Input, explain: bool) -> Summary {
        let (program, mut summary) = (&*self.program, input.summary());
        let sources = SourceMap::new(program);
        let results = self.checks.iter().map(|check| CheckResult {
            id: check.id,
            kind: check.kind.clone(),
            source: sources.excerpt(check.span),
            function: program.function_at(check.span).map(|func| program.function_key(func)),
            status: match self.verdict(check.id) {
                Some(Verdict::True) if self.unreachable.contains(&check.id) => Status::Unreachable,
                Some(Verdict::True) => Status::Proved,
                Some(Verdict::False(run)) if explain => {
                    Status::Violated(Violation::new(&sources, check, run).into())
                }
                Some(Verdict::False(_)) => Status::Violated(Box::default()),
                Some(Verdict::Unknown(reason @ Reason::Bounded(_))) => {
                    Status::Bounded(reason.to_string())
                }
                Some(Verdict::Unknown(reason)) => Status::Unknown(reason.to_string()),
                None => Status::Unknown(Stop::Cancelled.to_string()),
            },
        });
        summary.set_checks(results.collect());
        let assumptions =
            BTreeSet::from_iter(self.outcomes.values().flat_map(Outcome::assumptions));
        summary.assumptions = assumptions.into_iter().cloned().collect();
        if let Some(run) = self.checks.iter().find_map(|check| self.counterexample(check.id)) {
            summary.verdict = input.violated(program, run.end(program));
        }
        summary
    }
}
