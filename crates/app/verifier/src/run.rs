// SPDX-License-Identifier: Apache-2.0
//! The state of a run, its course, and how its results are collected.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{PassResult, Reachable, Wanted, spot_check};
use cfa::{NodeId, Program};
use cfa_passes::Loaded;
use cpa_core::{Check, CheckId, Cx, Facts, Outcome, Reason, Stop, Verdict};

use crate::campaign::Tests;
use crate::comparison::Comparison;
use crate::decisions::{Decisions, under_assumptions};
use crate::features::{Feature, run_features};
use crate::incremental::Expectations;
use crate::induction::Induction;
use crate::passes::Passes;
use crate::queue::Queue;
use crate::resources::Meter;
use crate::schedule::{Kind, Schedule};
use crate::search::Search;
use crate::{
    DeadCode, Error, Outlook, PossibleViolation, SearchReport, StageReport, Until, Verification,
    Verifier, threads,
};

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
    /// The results that the passes are to publish in `facts`.
    pub(crate) wanted: Wanted,
    pub(crate) passes: Passes<'a>,
    pub(crate) campaign: Tests,
    pub(crate) induction: Induction<'a>,
    pub(crate) search: Search<'a>,
    pub(crate) comparison: Comparison,
    /// The events of the run, each with the wall time since its start.
    log: Vec<(Duration, String)>,
    /// The proved checks that no execution gets to.
    pub(crate) dead: BTreeMap<CheckId, DeadCode>,
    /// The checks that cannot fail before an unsupported construct, once one is known to be reachable.
    pub(crate) obstructed: Option<BTreeSet<CheckId>>,
    /// The first possible violation of each check that has one.
    pub(crate) possible: BTreeMap<CheckId, Arc<PossibleViolation>>,
    pub(crate) outlook: Outlook,
    /// The checks that get only a short search at the end, since the run from which this one resumes has left them open.
    pub(crate) set_aside: BTreeSet<CheckId>,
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
            wanted: Wanted {
                all_passes: true,
                invariants: verifier.invariants,
                ..Wanted::default()
            },
            passes: Passes::default(),
            campaign: Tests::new(
                features.contains(&Feature::TestInput),
                features.contains(&Feature::TestChoices),
                queue.cores,
            ),
            induction: Induction::default(),
            search: Search::default(),
            comparison: Comparison::default(),
            features,
            queue,
            log: Vec::new(),
            dead: BTreeMap::new(),
            obstructed: None,
            possible: BTreeMap::new(),
            outlook: Outlook::default(),
            set_aside: BTreeSet::new(),
        })
    }

    /// What is known about the checks, if the run resumes from an earlier one.
    pub(crate) fn expectations(&self) -> Option<&'a Expectations> {
        self.verifier.incremental.as_ref()?.expectations.as_ref()
    }

    /// The open checks that the run still works on.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &'a Check> {
        self.decisions.open().filter(|check| !self.set_aside.contains(&check.id))
    }

    /// Whether a pass or a search has had a result, no check is pending, and no pass is expected to
    /// prove one that is set aside.
    pub(crate) fn is_finished(&self) -> bool {
        !self.searches.is_empty() && self.pending().next().is_none() && !self.may_pass_mend_checks()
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
        self.passes.latest.as_ref().map(|result| &result.reachable)
    }

    /// Whether the run is to stop at the first violation, and has one.
    pub(crate) fn is_refuted(&self) -> bool {
        let is_violated = |outcome: &Outcome| matches!(outcome.verdict(), Verdict::False(_));
        self.verifier.until == Until::FirstViolation
            && self.decisions.outcomes.values().any(is_violated)
    }

    /// Follows the schedule of the configuration.
    pub(crate) fn verify(mut self, cx: &Cx) -> Result<Verification, Error> {
        for stage in self.schedule.stages.iter().filter(|stage| stage.applies(&self.features)) {
            self.queue.add_stage(self.limited(stage));
        }
        if self.queue.get(Kind::Passes).is_some() {
            if let Some(expectations) =
                self.expectations().filter(|_| self.schedule.has(Kind::Search))
            {
                self.set_aside = expectations.open.clone();
            }
            self.expect_passes();
        }
        let followed = self.follow_schedule(cx).and_then(|()| self.pursue_lost_proofs(cx));
        if followed.is_ok() && !self.is_comparing() {
            self.complete_invariants(cx);
        }
        followed.and(self.shut_down(cx))?;
        self.end_induction();
        self.explain_open_checks(cx);
        self.conclude(cx)
    }

    /// Finishes the run: ends the campaign, determines the blocked and dead checks, tests a TRUE
    /// verdict by concrete runs, and assembles the result.
    fn conclude(mut self, cx: &Cx) -> Result<Verification, Error> {
        let campaign = self.end_campaign()?;
        self.block_at_the_end(cx)?;
        self.search_dead_code(cx)?;
        let outcome = self.outcome();
        if *outcome.verdict() == Verdict::True {
            self.test_interpreted_proofs()?;
        }
        let Run { decisions, searches, dead, facts, passes, possible, outlook, log, .. } = self;
        let is_proved = *outcome.verdict() == Verdict::True && decisions.blocked.is_empty();
        let reachable = passes.latest.filter(|_| is_proved).map(|result| result.reachable.clone());
        Ok(Verification {
            checks: decisions.outcomes,
            dead,
            reachable,
            alarms: passes.alarms,
            possible,
            campaign,
            outlook,
            outcome,
            searches,
            facts,
            log,
            steps: cx.steps(),
            cpu_time: cx.elapsed(),
        })
    }

    /// Tests by a few concrete runs the checks that abstract interpretation has proved.
    fn test_interpreted_proofs(&self) -> Result<(), Error> {
        let (checked, checks) = (self.decisions.checked, self.decisions.checks);
        let passes = Vec::from_iter(self.facts.results::<PassResult>());
        let targets = checks.iter().flat_map(|check| &check.targets).copied();
        // Under CPA++ and BAM, the memory domain is the only analysis, and publishes no passes.
        let proves_all = self.verifier.config.explores_module();
        let proved = targets.filter(|&target| {
            proves_all || passes.iter().any(|pass| !pass.reachable.reaches(target))
        });
        let Some(reached) = spot_check(checked, &proved.collect()) else { return Ok(()) };
        let check = checks.iter().find(|check| check.targets.contains(&reached));
        let span = check.expect("the target is that of a check").span;
        Err(Error::Contradiction(checked.location(span).to_string()))
    }

    /// Gives a reason to the open checks that no search has dealt with, or that were waiting for
    /// their next search. A run without any result gets an unknown one, even if it has no check.
    fn explain_open_checks(&mut self, cx: &Cx) {
        if self.is_refuted() {
            return;
        }
        // The passes might have proved a check on which all engines have given up.
        let were_passes_cut_off = cx.check().is_err() && !self.are_passes_over();
        let is_waiting = |check: &&Check| match self.decisions.outcomes[&check.id].verdict() {
            Verdict::Unknown(Reason::Skipped | Reason::Stopped(Stop::ShareUsed)) => true,
            Verdict::Unknown(Reason::Stopped(Stop::GaveUp(_))) => were_passes_cut_off,
            Verdict::Unknown(_) | Verdict::True | Verdict::False(_) => false,
        };
        let waiting = Vec::from_iter(self.decisions.open().filter(is_waiting));
        if waiting.is_empty() && !self.searches.is_empty() {
            return;
        }
        let passes = self.queue.jobs(Kind::Passes).next().map(|job| self.queue[job].report.clone());
        let has_search = self.queue.get(Kind::Search).is_some();
        let gave_up = |why: &str| Reason::Stopped(Stop::GaveUp(why.into()));
        let reason = if let Err(limit) = cx.check() {
            Reason::Stopped(limit)
        } else if self.is_comparing() {
            gave_up("a comparison with an old version makes only a short search")
        } else if has_search && !self.set_aside.is_empty() {
            gave_up("a run that resumes from the cache makes only a short search")
        } else if has_search {
            if !self.queue[Kind::Search].account.is_spent() {
                // The search has skipped the limitations that follow the first one.
                return;
            }
            Reason::Stopped(Stop::ShareUsed)
        } else if self.completed_passes() == algo_absint::PRECISIONS.len() {
            gave_up("the invariants do not exclude a failure")
        } else {
            let reason = passes.as_ref().and_then(|report| report.reason());
            reason.unwrap_or(gave_up("no stage of the schedule can prove a check"))
        };
        let outcome = under_assumptions(self.decisions.checked, Outcome::unknown(reason));
        self.decisions.report(&waiting, &outcome);
        if !has_search || self.searches.is_empty() {
            let stages = Vec::from_iter(
                passes.map(|report| StageReport { outcome: Some(outcome.clone()), ..report }),
            );
            self.searches
                .push(SearchReport { stages, ..SearchReport::new(BTreeSet::new(), outcome) });
        }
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
