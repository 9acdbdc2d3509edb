// SPDX-License-Identifier: Apache-2.0
//! A run that looks for what a change has broken, and ends as soon as it can tell.
//!
//! 1. The campaign runs the test cases that were kept for the old version.
//! 2. The passes repeat the proofs of the old version, and the campaign aims at the change.
//! 3. A resumed fixpoint still includes what the old version did. So if a proof is missing, the passes start again
//!    from nothing, as those of the old version have.
//! 4. The campaign goes on. If the proof is still missing, the campaign aims at it, and gets more steps.
//!
//! A test case that fails now and passes in the old version ends the run. In a *strict* comparison each new check
//! has to be decided, so only the campaign is limited.

use std::sync::Arc;

use cpa_core::{Check, Cx};
use steps::Steps;

use crate::features::Feature;
use crate::incremental::{Precedent, Purpose};
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::{Error, Verifier, depth};

/// The steps for the passes after the precise one, which do not resume from the cache, unless the comparison is strict.
const LATER_PASS_STEPS: Steps = Steps::mega(400);
/// The campaign gets one in this many of its steps before missing proofs are pursued.
const FIRST_PART: u32 = 3;
/// The campaign gets so many times its steps if a proof is lost, or an open check of the change is not reached.
const SUSPICION_FACTOR: u32 = 4;

/// The state of a comparison within a run.
#[derive(Default)]
pub(crate) struct Comparison {
    /// The steps of the passes up to the end of the precise one.
    steps_of_resumed_passes: Steps,
    /// All steps of the campaign, once it is known whether a proof is lost.
    campaign_steps: Option<Steps>,
}

impl<'a> Run<'a> {
    fn purpose(&self) -> Option<Purpose> {
        self.expectations().map(|it| it.purpose)
    }

    /// Whether the run compares the program with an old version.
    pub(crate) fn is_comparing(&self) -> bool {
        matches!(self.purpose(), Some(Purpose::Compare | Purpose::CompareStrictly))
    }

    /// A `stage` of the schedule, with the limit that a comparison sets.
    pub(crate) fn limited(&self, stage: &Stage) -> Stage {
        let mut stage = stage.clone();
        if self.purpose() == Some(Purpose::Compare)
            && matches!(stage.kind, Kind::Search | Kind::Induction)
        {
            let steps = self.verifier.config.change_steps;
            stage.max_steps = Some(stage.max_steps.map_or(steps, |own| own.min(steps)));
        }
        stage
    }

    /// Whether kept test cases are still to be run, which precedes all other work.
    pub(crate) fn awaits_kept_test_cases(&self) -> bool {
        let has_kept =
            self.verifier.testing.as_ref().is_some_and(|it| !it.plan.earlier_corpus.is_empty());
        self.is_comparing()
            && has_kept
            && self.campaign.results.report.as_ref().is_none_or(|report| report.untried > 0)
            && self.queue.waiting().contains(&Kind::Campaign)
            && !self.has_regression()
    }

    /// Whether an input alone fails a check, and passes in the old version.
    fn has_regression(&self) -> bool {
        let mut findings = self.campaign.results.findings.values();
        findings.any(|it| it.is_regression() && !it.case.is_disturbed())
    }

    /// Whether a comparison needs no more of a `stage`, even though checks are open.
    pub(crate) fn has_compared(&self, stage: Kind) -> bool {
        let Some(old) = self.expectations().filter(|_| self.is_comparing()) else { return false };
        let (is_strict, steps) =
            (old.purpose == Purpose::CompareStrictly, self.queue[stage].account.steps);
        let depth = self.outlook.depth;
        match stage {
            // The first fixpoint tells which of the changed lines are proved.
            Kind::Passes if self.has_regression() => depth >= old.depth.min(depth::COARSE),
            _ if self.has_regression() => true,
            Kind::Campaign => {
                let first_part = self.verifier.config.change_steps / FIRST_PART;
                steps >= self.comparison.campaign_steps.unwrap_or(first_part)
            }
            _ if is_strict => false,
            Kind::Passes => {
                let later_steps = steps.saturating_sub(self.comparison.steps_of_resumed_passes);
                let is_for_passes = |check: &Check| !old.searched.contains(&check.id);
                depth >= old.depth.max(depth::MODULAR)
                    || depth >= depth::PRECISE && later_steps >= LATER_PASS_STEPS
                    || depth > 0 && !self.pending().any(is_for_passes)
            }
            // The campaign gets further in a short time.
            Kind::Search => self.is_large_with_input(),
            Kind::Induction | Kind::Suggestions => false,
        }
    }

    pub(crate) fn is_large_with_input(&self) -> bool {
        self.features.contains(&Feature::LargeProgram)
            && self.features.contains(&Feature::TestInput)
    }

    /// Takes note that a pass has ended.
    pub(crate) fn note_pass_for_comparison(&mut self) {
        if self.outlook.depth <= depth::PRECISE {
            self.comparison.steps_of_resumed_passes = self.queue[Kind::Passes].account.steps;
        }
    }

    /// The checks that the old version has proved within this `depth`, and that are open now.
    fn missing_proofs(&self, depth: usize) -> Vec<&'a Check> {
        let Some(old) = self.expectations() else { return Vec::new() };
        let was_proved = |check: &&Check| matches!(old.precedents.get(&check.id), Some(&Precedent::Proved { depth: needed }) if needed <= depth);
        self.decisions.open().filter(was_proved).collect()
    }

    /// Does the last two steps of a comparison, after its stages have run out of work.
    pub(crate) fn pursue_lost_proofs(&mut self, cx: &Cx) -> Result<(), Error> {
        if !self.is_comparing() || self.has_regression() {
            return Ok(());
        }
        if self.outlook.fresh_depth.is_some() {
            self.repeat_passes_from_nothing(cx)?;
        }
        let lost = self.missing_proofs(self.outlook.fresh_depth.unwrap_or(self.outlook.depth));
        let factor =
            if lost.is_empty() && !self.is_change_unreached() { 1 } else { SUSPICION_FACTOR };
        self.comparison.campaign_steps = Some(self.verifier.config.change_steps * factor);
        self.campaign.suspect(lost.iter().map(|check| check.span).collect());
        self.follow_schedule(cx)
    }

    /// Runs the passes without the cached fixpoints, for as long as a proof of the old version is missing.
    fn repeat_passes_from_nothing(&mut self, cx: &Cx) -> Result<(), Error> {
        let (verifier, meter) = (self.verifier, Arc::clone(&self.meter));
        let Some(incremental) = &verifier.incremental else { return Ok(()) };
        let mut last = self.outlook.depth;
        if self.features.contains(&Feature::LargeProgram)
            && self.purpose() == Some(Purpose::Compare)
        {
            last = last.min(depth::PRECISE);
        }
        let incremental = incremental.without_fixpoints(self.loaded.checked());
        let fresh = Verifier { incremental: Some(incremental.into()), ..verifier.silent() };
        let mut run = Run::new(&fresh, &meter, self.loaded, &[], &Default::default())?;
        for pass in 1..=last {
            if self.missing_proofs(last).is_empty() || self.outlook.fresh_depth >= Some(last) {
                break;
            }
            run.await_passes(cx, 1..=pass)?;
            let Some(result) = run.facts.results().last() else { break };
            // The passes may come in another order, and so reach a greater depth than was asked for.
            self.adopt_proofs(&result, &Vec::from_iter(self.decisions.open()));
            self.outlook.fresh_depth = Some(depth::of(&run.facts));
            self.update_outlook();
        }
        run.shut_down(cx)
    }

    /// Whether an operation of the change has an open check, and no run has reached it.
    fn is_change_unreached(&self) -> bool {
        let change = self.verifier.testing.as_ref().and_then(|it| it.plan.change.as_ref());
        let (Some(change), Some(report)) = (change, &self.campaign.results.report) else {
            return false;
        };
        let operations = report.coverage.iter().flat_map(|function| &function.operations);
        let mut unreached =
            operations.filter(|(span, is_reached)| !is_reached && change.operations.contains(span));
        let is_near = |span: cfa::Span, check: &Check| {
            span.file == check.span.file
                && span.start < check.span.end
                && check.span.start < span.end
        };
        unreached.any(|&(span, _)| self.decisions.open().any(|check| is_near(span, check)))
    }
}
