// SPDX-License-Identifier: Apache-2.0
//! What the stages of a portfolio search, and the confirmation of what they find.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Program};
use cpa_core::{Check, Counterexample, Cx, Facts};

use crate::Until;
use crate::concretise::Concretisation;
use crate::run::targets;
use crate::search::is_limitation;

/// Default timeout for reproducing a slice's counterexample on the original program.
const CONCRETISATION_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Problem {
    /// The program before slicing.
    pub(super) original: Arc<Program>,
    /// The program to analyse: the original, or a slice with the same locations and edges.
    pub(super) program: Arc<Program>,
    pub(super) checks: Vec<Check>,
    pub(super) facts: Facts,
    until: Until,
    concretisation_time: Duration,
}

impl Problem {
    pub(crate) fn new(
        cx: &Cx,
        original: &Arc<Program>,
        program: &Arc<Program>,
        checks: &[&Check],
        until: Until,
    ) -> Self {
        Self {
            original: Arc::clone(original),
            program: Arc::clone(program),
            checks: checks.iter().copied().cloned().collect(),
            facts: Facts::new(targets(checks)),
            until,
            concretisation_time: cx.remaining().map_or(CONCRETISATION_TIMEOUT, |left| left / 4),
        }
    }

    /// The execution of the original program for a counterexample that an engine has replayed on
    /// `analysed`; `None` if none is found in time. Every violation passes through here.
    pub(super) fn confirm(
        &self,
        cx: &Cx,
        analysed: &Arc<Program>,
        run: &Counterexample,
    ) -> Option<Counterexample> {
        if Arc::ptr_eq(analysed, &self.original) {
            return Some(run.clone());
        }
        let mut targets = self.facts.open();
        targets.insert(run.end(analysed));
        let time = self.concretisation_time.min(cx.remaining().unwrap_or(Duration::MAX) / 4);
        let found = Concretisation { from: analysed, run, to: &self.original, targets: &targets };
        found.of_slice(&cx.share(time)).ok().flatten()
    }

    /// The open targets that are still of interest once `target` is reached, and the others.
    pub(super) fn split_at(&self, target: NodeId) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
        let (reached, mut rest): (Vec<_>, Vec<_>) =
            self.checks.iter().partition(|check| check.targets.contains(&target));
        if self.until == Until::FirstViolation {
            let is_violation = !reached.into_iter().all(is_limitation);
            rest.retain(|check| !is_violation && !is_limitation(check));
        }
        let wanted = targets(&rest);
        self.facts.open().into_iter().partition(|target| wanted.contains(target))
    }
}
