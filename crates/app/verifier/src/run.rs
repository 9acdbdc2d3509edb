// SPDX-License-Identifier: Apache-2.0
//! The state of a run that its stages share: the checks, what is known about them, and the queue.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::Reachable;
use cfa::{NodeId, Program};
use cfa_passes::Loaded;
use cpa_core::{Check, CheckId, Facts, Outcome, Verdict};

use crate::decisions::Decisions;
use crate::effort::{self, Effort};
use crate::features::{Feature, run_features};
use crate::queue::Queue;
use crate::resources::Meter;
use crate::schedule::Schedule;
use crate::stages::passes::{self, PassResults};
use crate::{
    CampaignResults, DeadCode, Error, Outlook, PossibleViolation, SearchReport, Until, Verifier,
    threads,
};

/// A search of a large program is expected to prove no more checks than this.
const FEW_CHECKS: usize = 16;

/// The state of one call of [`Verifier::verify`].
pub(crate) struct Run<'a> {
    pub(crate) verifier: &'a Verifier,
    pub(crate) loaded: &'a Loaded,
    pub(crate) schedule: Schedule,
    pub(crate) features: BTreeSet<Feature>,
    pub(crate) queue: Queue<'a>,
    pub(crate) meter: Arc<Meter>,
    pub(crate) decisions: Decisions<'a>,
    pub(crate) searches: Vec<SearchReport>,
    /// What is known about the whole program: the results of passes.
    pub(crate) facts: Facts,
    pub(crate) interpreted: PassResults<'a>,
    pub(crate) tested: CampaignResults,
    pub(crate) effort: Effort<'a>,
    /// The events of the run, each with the wall time since its start.
    pub(crate) log: Vec<(Duration, String)>,
    /// The proved checks that no execution gets to.
    pub(crate) dead: BTreeMap<CheckId, DeadCode>,
    /// The first possible violation of each check that has one.
    pub(crate) possible: BTreeMap<CheckId, Arc<PossibleViolation>>,
    pub(crate) outlook: Outlook,
}

impl<'a> Run<'a> {
    /// A run that has decided nothing. It shares the results that are `known` about the program.
    pub(crate) fn new(
        verifier: &'a Verifier,
        meter: &Arc<Meter>,
        loaded: &'a Loaded,
        checks: &'a [Check],
        known: &Facts,
    ) -> Result<Self, Error> {
        let (schedule, queue) = (verifier.schedule()?, Queue::new(verifier, meter));
        let features = run_features(loaded.checked(), verifier);
        let covers_threads = threads::are_covered(loaded.checked(), &schedule);
        Ok(Self {
            verifier,
            loaded,
            schedule,
            meter: Arc::clone(meter),
            decisions: Decisions::new(
                loaded.checked(),
                checks,
                covers_threads,
                &*verifier.observer,
            ),
            searches: Vec::new(),
            facts: known.with_targets([]),
            interpreted: PassResults::default(),
            tested: CampaignResults {
                takes_input: features.contains(&Feature::TestInput),
                ..Default::default()
            },
            effort: Effort::of(verifier),
            features,
            queue,
            log: Vec::new(),
            dead: BTreeMap::new(),
            possible: BTreeMap::new(),
            outlook: Outlook::default(),
        })
    }

    /// The open checks that the run still works on.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &'a Check> {
        self.decisions.open().filter(|check| !self.effort.set_aside.contains(&check.id))
    }

    /// The pending checks that are given to a search. While the passes run, the reservations that they may
    /// prove are left out: their guards fail whenever they are reached, so a search would settle
    /// these checks before the passes can prove them.
    pub(crate) fn searchable(&self) -> Vec<&'a Check> {
        let are_passes_over = passes::are_over(self);
        self.pending().filter(|it| are_passes_over || !it.kind.is_for_memory_domain()).collect()
    }

    /// Whether a pass or a search has had a result, no check is pending, and no pass is expected to
    /// prove one that is set aside.
    pub(crate) fn is_finished(&self) -> bool {
        !self.searches.is_empty()
            && self.pending().next().is_none()
            && !effort::may_pass_mend_checks(self)
    }

    pub(crate) fn log(&mut self, event: impl Into<String>) {
        self.log.push((self.meter.start.elapsed(), event.into()));
    }

    /// The program, which is built now unless it has been needed before.
    pub(crate) fn program(&self) -> &'a Arc<Program> {
        self.verifier.program_of(self.loaded)
    }

    /// The points and edges of the module that may be reachable according to the latest pass;
    /// `None` before the first pass.
    pub(crate) fn reachable(&self) -> Option<&Reachable> {
        self.interpreted.latest.as_ref().map(|result| &result.reachable)
    }

    /// Whether the run is to stop at the first violation, and has one.
    pub(crate) fn is_refuted(&self) -> bool {
        let is_violated = |outcome: &Outcome| matches!(outcome.verdict(), Verdict::False(_));
        self.verifier.until == Until::FirstViolation
            && self.decisions.outcomes.values().any(is_violated)
    }

    /// Tells the observer what more time would do.
    pub(crate) fn update_outlook(&mut self) {
        let options = &self.decisions.checked.options;
        self.outlook.is_beyond_search = self.interpreted.is_large
            && self.interpreted.latest.is_some()
            && options.unwinding.default.is_none()
            && self.decisions.open().nth(FEW_CHECKS).is_some();
        self.verifier.observer.expects(&self.outlook);
    }

    /// The outcome of the whole run.
    pub(crate) fn outcome(&self) -> Outcome {
        let (outcomes, blocked) = (&self.decisions.outcomes, &self.decisions.blocked);
        match self.searches.last() {
            Some(search) if outcomes.is_empty() => search.outcome.clone(),
            // What blocks a proof is an open check, or else a skipped call, which is an assumption.
            _ => Outcome::conjunction(
                outcomes.iter().map(|(id, outcome)| blocked.get(id).unwrap_or(outcome)),
            ),
        }
    }
}

/// The locations of the targets of some checks.
pub(crate) fn targets(program: &Program, checks: &[&Check]) -> BTreeSet<NodeId> {
    checks.iter().flat_map(|check| check.locations(program)).collect()
}
