// SPDX-License-Identifier: Apache-2.0
//! How much work a run spends, given what is known of an earlier version of the program.
//!
//! A run that resumes from the cache ends once it has caught up with the cached run, and a [comparison] once
//! it can tell what a change has broken. The stages do not know which of them a run is. This module
//! overrides the [`demand`] of any stage, and answers the few other questions that depend on it.

mod comparison;

use std::collections::BTreeSet;

use algo_fuzz::Finding;
use cfa::Span;
use cpa_core::{Check, CheckId, Cx};
use steps::Steps;

use self::comparison::{Comparison, is_large_with_input};
use crate::incremental::{Expectations, Purpose, Restart};
use crate::queue::Profile;
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::scheduler::Demand;
use crate::stages::passes;
use crate::{Error, Verifier, depth};

/// The steps within which a run that resumes may repeat the passes of the earlier one.
const REPETITION_STEPS: Steps = Steps::giga(60);
/// The least steps of the campaign in a run that resumes from the cache. It starts with the cached corpus.
const RESUMED_STEPS: Steps = Steps::mega(500);
/// The kept test cases of a comparison come first, and then the passes that are repeated.
const KEPT_TEST_CASES: Demand = Demand::Precedence(1);
const REPEATED_PASSES: Demand = Demand::Precedence(0);

/// What a run expects after an earlier one.
pub(crate) struct Effort<'a> {
    /// `None` if the run has all its time for all checks.
    expected: Option<&'a Expectations>,
    comparison: Option<Comparison<'a>>,
    /// The checks that get only a short search at the end, since the earlier run has left them open.
    pub(crate) set_aside: BTreeSet<CheckId>,
}

impl<'a> Effort<'a> {
    pub(crate) fn of(verifier: &'a Verifier) -> Self {
        let expected = verifier.incremental.as_ref().and_then(|it| it.expectations.as_ref());
        Self {
            expected,
            comparison: expected.and_then(Comparison::with),
            set_aside: BTreeSet::new(),
        }
    }

    /// Whether nothing is known of an earlier version.
    pub(crate) fn is_fresh(&self) -> bool {
        self.expected.is_none()
    }

    /// Whether the run exports the invariants of a proof, and reports warnings. A comparison cannot tell
    /// whether a warning is new.
    pub(crate) fn wants_by_products(&self) -> bool {
        self.comparison.is_none()
    }

    /// Whether the run looks only for regressions, and `finding` is none.
    pub(crate) fn disregards(&self, finding: &Finding) -> bool {
        self.comparison.is_some() && !finding.is_regression()
    }

    /// Whether the coarse pass may precede the modular one, in passes that do or do not `decide_checks`.
    pub(crate) fn allows_head_start(&self, decide_checks: bool) -> bool {
        (decide_checks || self.comparison.is_some())
            && self.expected.is_none_or(|cached_run| cached_run.depth >= depth::COARSE)
    }

    /// Why checks are open although the run has reached no limit, if it has spared its effort.
    pub(crate) fn why_spared(&self, has_search: bool) -> Option<&'static str> {
        if self.comparison.is_some() {
            return Some("a comparison with an old version makes only a short search");
        }
        (has_search && !self.set_aside.is_empty())
            .then_some("a run that resumes from the cache makes only a short search")
    }
}

/// A `stage` of the schedule, with the limit that a comparison sets.
pub(crate) fn limited(run: &Run<'_>, stage: &Stage, profile: Profile) -> Stage {
    let mut stage = stage.clone();
    if profile.is_search && run.effort.comparison.is_some_and(|it| it.limits_searches()) {
        let steps = run.verifier.config.change_steps;
        stage.max_steps = Some(stage.max_steps.map_or(steps, |own| own.min(steps)));
    }
    stage
}

/// Prepares a run that has all its stages, and is about to decide checks.
pub(crate) fn begin(run: &mut Run<'_>) {
    let has_passes = run.queue.get(Kind::Passes).is_some();
    let Some(expected) = run.effort.expected.filter(|_| has_passes) else { return };
    if run.schedule.has(Kind::Search) {
        run.effort.set_aside = expected.open.clone();
    }
    let differs_from_first_run = expected.has_fixpoints || !expected.ignored.is_empty();
    run.outlook.fresh_depth =
        (differs_from_first_run && run.effort.comparison.is_some()).then_some(0);
}

/// The demand of a `stage` that has not ended, given what it would ask for on its `own`.
pub(crate) fn demand(run: &Run<'_>, stage: Kind, own: impl FnOnce() -> Demand) -> Demand {
    if stage == Kind::Passes && is_repeating_passes(run) {
        return REPEATED_PASSES;
    }
    let Some(comparison) = &run.effort.comparison else { return own() };
    if stage == Kind::Campaign && comparison.awaits_kept_test_cases(run) {
        return KEPT_TEST_CASES;
    }
    if comparison.has_enough_of(run, stage) {
        return Demand::Nothing;
    }
    let demand = own();
    if demand != Demand::Nothing && comparison.starts_with_campaign(run) {
        match (stage, comparison.awaits_floor(run)) {
            (Kind::Passes, true) => return REPEATED_PASSES,
            (Kind::Campaign, false) => return KEPT_TEST_CASES,
            _ => {}
        }
    }
    // No search runs on such a program, so the campaign gets all its steps.
    if demand == Demand::Background && is_large_with_input(run) { Demand::Share } else { demand }
}

/// Whether the run is a comparison that needs no more of a `stage`, even though checks are open.
pub(crate) fn has_compared(run: &Run<'_>, stage: Kind) -> bool {
    run.effort.comparison.is_some_and(|it| it.has_enough_of(run, stage))
}

/// Whether a comparison needs no more of the campaign, or a run that resumes has decided all that the cached
/// run has, and its campaign has then had time for the checks that were open.
pub(crate) fn has_fuzzed_enough(run: &Run<'_>) -> bool {
    if let Some(comparison) = &run.effort.comparison {
        return comparison.has_enough_of(run, Kind::Campaign);
    }
    !run.effort.set_aside.is_empty()
        && run.is_finished()
        && run.queue[Kind::Campaign].account.steps >= RESUMED_STEPS
}

/// Takes note that a pass has ended.
pub(crate) fn note_pass(run: &mut Run<'_>) {
    if let Some(comparison) = &mut run.effort.comparison {
        comparison.note_pass(run.outlook.depth, run.queue[Kind::Passes].account.steps);
    }
}

/// Takes note that the campaign has reported its state.
pub(crate) fn note_report(run: &mut Run<'_>) {
    if let Some(comparison) = &mut run.effort.comparison {
        comparison.steps_at_report = run.queue[Kind::Campaign].account.steps;
    }
}

/// Called when the stages have run out of work. If the run is a comparison that is to go on, returns the
/// operations whose proofs are lost.
pub(crate) fn find_lost_proofs(run: &mut Run<'_>, cx: &Cx) -> Result<Option<Vec<Span>>, Error> {
    let Some(mut comparison) = run.effort.comparison else { return Ok(None) };
    let lost = comparison.find_lost_proofs(run, cx);
    run.effort.comparison = Some(comparison);
    lost
}

/// Whether the passes go beyond those of a cached run that has left checks open.
pub(crate) fn is_beyond_cached_passes(run: &Run<'_>) -> bool {
    !run.effort.set_aside.is_empty() && !is_repeating_passes(run)
}

/// Whether the run resumes from the cache, and has not yet repeated the passes of the cached run.
/// Resumed passes are fast and leave little to search, so the other stages wait for them.
fn is_repeating_passes(run: &Run<'_>) -> bool {
    let Some(expected) = run.effort.expected else { return false };
    if run.effort.comparison.is_some() && !expected.has_fixpoints {
        // Passes from nothing may take all the time.
        return false;
    }
    let is_for_passes = |check: &Check| !expected.searched.contains(&check.id);
    lacks_passes_of(run, expected)
        && (run.pending().any(is_for_passes) || may_pass_mend_checks(run))
        && passes::has_work(run)
}

/// Whether a pass that has yet to be repeated may prove a check which the cached run has left open, or computes
/// the ranges that a comparison needs at such a check.
pub(crate) fn may_pass_mend_checks(run: &Run<'_>) -> bool {
    let Some(expected) = run.effort.expected else { return false };
    let is_wanted = match expected.purpose {
        Purpose::Resume => match expected.restart {
            Restart::NoPass => false,
            Restart::CoarsePass => run.outlook.depth < depth::COARSE,
            Restart::AllPasses => true,
        },
        Purpose::Compare => run.outlook.depth < depth::COARSE,
        Purpose::CompareStrictly => true,
    };
    is_wanted && lacks_passes_of(run, expected) && run.decisions.open().next().is_some()
}

/// Whether the cached run has completed a pass that this run is still to repeat.
fn lacks_passes_of(run: &Run<'_>, cached_run: &Expectations) -> bool {
    run.outlook.depth < cached_run.depth
        && !passes::are_over(run)
        && run.queue[Kind::Passes].account.steps < REPETITION_STEPS
}
