// SPDX-License-Identifier: Apache-2.0
//! A run that looks for what a change has broken, and ends as soon as it can tell.
//!
//! 1. The campaign runs the test cases that were kept for the old version.
//! 2. The passes repeat the proofs of the old version, and the campaign aims at the change.
//! 3. A resumed fixpoint still includes what the old version did, and the passes have ignored the checks that were
//!    open. So if a proof is missing, the passes start again as those of the old version have.
//! 4. The campaign goes on. If the proof is still missing, the campaign aims at it, and gets more steps.
//!
//! A test case that fails now and passes in the old version ends the run. In a *strict* comparison each new check
//! has to be decided, so only the campaign is limited.

use algo_fuzz::FunctionCoverage;
use cfa::Span;
use cpa_core::{Check, Cx};
use itertools::Itertools;
use steps::Steps;

use crate::features::Feature;
use crate::incremental::{Expectations, Precedent, Purpose};
use crate::run::Run;
use crate::schedule::Kind;
use crate::scheduler::Scheduler;
use crate::stages::passes;
use crate::{Error, Verifier, depth};

/// The steps for the passes after the precise one, which do not resume from the cache, unless the comparison is strict.
const LATER_PASS_STEPS: Steps = Steps::mega(400);
/// The campaign gets one in this many of its steps before missing proofs are pursued.
const FIRST_PART: u32 = 3;
/// The campaign gets so many times its steps if a proof is lost, or an open check of the change is new or not reached.
const SUSPICION_FACTOR: u32 = 4;

/// The state of a comparison within a run.
#[derive(Clone, Copy)]
pub(super) struct Comparison<'a> {
    old: &'a Expectations,
    is_strict: bool,
    /// Whether the floor has proved a check of the old version.
    has_floor: bool,
    /// The steps of the passes up to the end of the precise one.
    steps_of_resumed_passes: Steps,
    /// The steps of the campaign at its latest report.
    pub(super) steps_at_report: Steps,
    /// All steps of the campaign, once it is known whether a proof is lost.
    campaign_steps: Option<Steps>,
}

impl<'a> Comparison<'a> {
    /// The comparison with the `old` version, if that is the purpose of the run.
    pub(super) fn with(old: &'a Expectations) -> Option<Self> {
        let is_strict = match old.purpose {
            Purpose::Resume => return None,
            Purpose::Compare => false,
            Purpose::CompareStrictly => true,
        };
        let has_floor = old.precedents.values().contains(&Precedent::Proved { depth: 0 });
        Some(Self {
            old,
            is_strict,
            has_floor,
            steps_of_resumed_passes: Steps::ZERO,
            steps_at_report: Steps::ZERO,
            campaign_steps: None,
        })
    }

    /// Whether the searches and the induction end after the steps for a change.
    pub(super) fn limits_searches(&self) -> bool {
        !self.is_strict
    }

    /// Whether kept test cases are still to be run, which precedes all other work. A run that does not end must
    /// not keep the passes waiting.
    pub(super) fn awaits_kept_test_cases(&self, run: &Run<'_>) -> bool {
        let unreported =
            run.queue[Kind::Campaign].account.steps.saturating_sub(self.steps_at_report);
        run.verifier.testing.as_ref().is_some_and(|it| !it.plan.earlier_corpus.is_empty())
            && run.tested.report.as_ref().is_none_or(|report| report.untried > 0)
            && unreported < run.verifier.config.change_steps
            && !has_regression(run)
    }

    /// Whether the campaign gets all its steps first, since the old version has had no time to end a pass.
    pub(super) fn starts_with_campaign(&self, run: &Run<'_>) -> bool {
        self.old.depth == 0 && is_large_with_input(run)
    }

    /// Whether the proofs of the old version's floor are still to be repeated.
    pub(super) fn awaits_floor(&self, run: &Run<'_>) -> bool {
        self.has_floor && !passes::are_past_floor(run)
    }

    /// Whether the comparison needs no more of a `stage`, even though checks are open.
    pub(super) fn has_enough_of(&self, run: &Run<'_>, stage: Kind) -> bool {
        let (old, steps, depth) = (self.old, run.queue[stage].account.steps, run.outlook.depth);
        match stage {
            // The first fixpoint tells which of the changed lines are proved.
            Kind::Passes if has_regression(run) => depth >= old.depth.min(depth::COARSE),
            _ if has_regression(run) => true,
            Kind::Campaign if self.starts_with_campaign(run) && self.campaign_steps.is_none() => {
                let usual = run.verifier.config.change_steps;
                steps >= usual * SUSPICION_FACTOR
                    || steps >= usual && !self.suspects_change(run)
                    || steps >= usual / FIRST_PART && !run.outlook.is_coverage_growing
            }
            Kind::Campaign => {
                let first_part = run.verifier.config.change_steps / FIRST_PART;
                steps >= self.campaign_steps.unwrap_or(first_part)
            }
            _ if self.is_strict => false,
            // Further passes have nothing to be compared with, but may prove what no run reaches.
            Kind::Passes if self.starts_with_campaign(run) && !self.awaits_floor(run) => {
                depth > 0 || is_change_tested(run)
            }
            Kind::Passes => {
                let later_steps = steps.saturating_sub(self.steps_of_resumed_passes);
                let is_for_passes = |check: &Check| !old.searched.contains(&check.id);
                depth >= old.depth.max(depth::MODULAR)
                    || depth >= depth::PRECISE && later_steps >= LATER_PASS_STEPS
                    || depth > 0 && !run.pending().any(is_for_passes)
            }
            // The campaign gets further in a short time.
            _ => stage == Kind::Search && is_large_with_input(run),
        }
    }

    /// Whether the change has an open check that the old version lacks, or that no run has reached.
    fn suspects_change(&self, run: &Run<'_>) -> bool {
        open_checks_of_change(run)
            .any(|(check, is_reached)| !is_reached || !self.old.precedents.contains_key(&check.id))
    }

    /// Takes note that a pass has ended at this `depth`, after so many `steps` of all passes.
    pub(super) fn note_pass(&mut self, depth: usize, steps: Steps) {
        if depth <= depth::PRECISE {
            self.steps_of_resumed_passes = steps;
        }
    }

    /// The checks that the old version has proved within this `depth`, and that are open now.
    fn missing_proofs(&self, run: &Run<'a>, depth: usize) -> Vec<&'a Check> {
        let was_proved = |check: &&Check| {
            let precedent = self.old.precedents.get(&check.id);
            matches!(precedent, Some(&Precedent::Proved { depth: needed }) if needed <= depth)
        };
        run.decisions.open().filter(was_proved).collect()
    }

    /// Does the third step, after the stages have run out of work. Returns the operations whose proofs are
    /// lost, or `None` if the comparison needs no fourth step.
    pub(super) fn find_lost_proofs(
        &mut self,
        run: &mut Run<'a>,
        cx: &Cx,
    ) -> Result<Option<Vec<Span>>, Error> {
        if has_regression(run) {
            return Ok(None);
        }
        if run.outlook.fresh_depth.is_some() {
            self.repeat_passes_from_nothing(run, cx)?;
        }
        let lost = self.missing_proofs(run, run.outlook.fresh_depth.unwrap_or(run.outlook.depth));
        let factor =
            if lost.is_empty() && !self.suspects_change(run) { 1 } else { SUSPICION_FACTOR };
        self.campaign_steps = Some(run.verifier.config.change_steps * factor);
        Ok(Some(lost.iter().map(|check| check.span).collect()))
    }

    /// Runs the passes without the cached fixpoints, for as long as a proof of the old version is missing.
    fn repeat_passes_from_nothing(&self, run: &mut Run<'a>, cx: &Cx) -> Result<(), Error> {
        let Some(incremental) = &run.verifier.incremental else { return Ok(()) };
        let mut last = run.outlook.depth;
        if run.features.contains(&Feature::LargeProgram) && !self.is_strict {
            last = last.min(depth::PRECISE);
        }
        let incremental = incremental.afresh(run.loaded.checked());
        let verifier = Verifier { incremental: Some(incremental.into()), ..run.verifier.silent() };
        let mut fresh =
            Scheduler::new(Run::new(&verifier, &run.meter, run.loaded, &[], &Default::default())?);
        for pass in 1..=last {
            if self.missing_proofs(run, last).is_empty() || run.outlook.fresh_depth >= Some(last) {
                break;
            }
            passes::run_alone(&mut fresh, cx, 1..=pass, None)?;
            let Some(result) = fresh.run.facts.results().last() else { break };
            // The passes may come in another order, and so reach a greater depth than was asked for.
            passes::adopt_proofs(run, &result, &Vec::from_iter(run.decisions.open()));
            run.outlook.fresh_depth = Some(depth::of(&fresh.run.facts));
            run.update_outlook();
        }
        fresh.shut_down(cx)
    }
}

/// Whether an input alone fails a check, and passes in the old version.
fn has_regression(run: &Run<'_>) -> bool {
    let mut findings = run.tested.findings.values();
    findings.any(|it| it.is_regression() && !it.case.is_disturbed())
}

pub(super) fn is_large_with_input(run: &Run<'_>) -> bool {
    run.features.contains(&Feature::LargeProgram) && run.features.contains(&Feature::TestInput)
}

/// The functions that the campaign has reported on, each with its operations in the change and whether a run has reached them.
fn changed_functions<'r>(
    run: &'r Run<'_>,
) -> impl Iterator<Item = (&'r FunctionCoverage, Vec<(Span, bool)>)> {
    let change = run.verifier.testing.as_ref().and_then(|it| it.plan.change.as_ref());
    let is_changed =
        move |it: &(Span, bool)| change.is_some_and(|all| all.operations.contains(&it.0));
    let functions = run.tested.report.iter().flat_map(|report| &report.coverage);
    functions
        .map(move |it| (it, Vec::from_iter(it.operations.iter().copied().filter(is_changed))))
        .filter(|(_, operations)| !operations.is_empty())
}

/// The open checks at each operation of the change, with whether a run has reached that operation.
fn open_checks_of_change<'r>(run: &'r Run<'_>) -> impl Iterator<Item = (&'r Check, bool)> {
    let is_near = |span: Span, check: &Check| {
        span.file == check.span.file && span.start < check.span.end && check.span.start < span.end
    };
    let operations = changed_functions(run).flat_map(|(_, operations)| operations);
    operations.flat_map(move |(span, is_reached)| {
        run.decisions.open().filter(move |it| is_near(span, it)).map(move |it| (it, is_reached))
    })
}

/// Whether runs have entered each changed function, and have reached each open check of the change.
fn is_change_tested(run: &Run<'_>) -> bool {
    changed_functions(run).next().is_some()
        && changed_functions(run).all(|(function, _)| function.is_entered)
        && open_checks_of_change(run).all(|(_, is_reached)| is_reached)
}
