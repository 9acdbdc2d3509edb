// SPDX-License-Identifier: Apache-2.0
//! Decides checks in groups, each by a portfolio on a slice of the program.
//!
//! All checks are first searched jointly, and the search goes on after a violation. The rest of a
//! group whose search is inconclusive in its share of the steps is bisected (compare Apel, Beyer,
//! Mordan, Mutilin, Stahlbauer, 2016). Leaks start in a group of their own, and limitations get one
//! as soon as a search is inconclusive, as do the checks with a possible violation.
//!
//! The shares are those of an *epoch*, and not of a limit. If a search has used up its share, a longer
//! epoch follows for the checks that are still open.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use algo_absint::{Reachable, Wanted};
use cfa::{Program, Slice};
use cfa_passes::Loaded;
use cpa_core::{Check, CheckId, CheckKind, Convergence, Cx, Facts, Outcome, Reason, Stop, Verdict};
use itertools::Itertools;
use steps::Steps;

use crate::campaign::Tests;
use crate::config::Technique;
use crate::decisions::{Decisions, under_assumptions};
use crate::features::Feature;
use crate::incremental::Expectations;
use crate::opening::Passes;
use crate::portfolio::{Ending, Fallback, Portfolio, Problem, Runner};
use crate::resources::{Meter, trim_heap};
use crate::run::targets;
use crate::schedule::{Opening, Schedule, Stage};
use crate::{
    Activity, DeadCode, Error, Outlook, PossibleViolation, SearchReport, Until, Verifier, threads,
};

/// The steps of the first epoch. Each later epoch is `EPOCH_FACTOR` times as long as the previous
/// one.
const FIRST_EPOCH: Steps = Steps::giga(2);
const EPOCH_FACTOR: u32 = 4;
/// The steps of the first epoch if all stages decide checks one by one. The epoch is long, since
/// restarting such stages would only lose their work.
const FIRST_INCREMENTAL_EPOCH: Steps = Steps::giga(40);
/// The fewest steps for the search of one of several groups.
const MIN_SHARE: Steps = Steps::mega(250);

/// Checks that are searched jointly.
#[derive(Default)]
struct Group<'c> {
    checks: Vec<&'c Check>,
    /// The steps that a search of this group has used without a result.
    spent: Steps,
}

impl<'c> Group<'c> {
    fn new(checks: Vec<&'c Check>) -> Self {
        Self { checks, spent: Steps::ZERO }
    }

    /// Partitions `checks` into two groups, with those for which `is_later` holds in the second. An
    /// empty group is omitted.
    fn split(checks: &[&'c Check], is_later: impl Fn(&Check) -> bool) -> VecDeque<Self> {
        let (later, first): (Vec<_>, Vec<_>) = checks.iter().partition(|check| is_later(check));
        [first, later].into_iter().filter(|checks| !checks.is_empty()).map(Self::new).collect()
    }
}

pub(crate) fn is_limitation(check: &Check) -> bool {
    check.kind.limitation().is_some()
}

fn is_leak(check: &Check) -> bool {
    matches!(check.kind, CheckKind::Fault(fault) if fault.is_leak())
}

/// The state of one call of [`Verifier::verify`].
pub(crate) struct Run<'a> {
    pub(crate) verifier: &'a Verifier,
    pub(crate) loaded: &'a Loaded,
    pub(crate) schedule: Schedule,
    pub(crate) meter: Arc<Meter>,
    pub(crate) decisions: Decisions<'a>,
    pub(crate) searches: Vec<SearchReport>,
    /// What is known about the whole program: the results of passes.
    pub(crate) facts: Facts,
    /// The results that the resident stage is to publish in `facts`.
    pub(crate) wanted: Wanted,
    pub(crate) passes: Passes<'a>,
    /// The resident stage, while no portfolio has it.
    pub(crate) resident: Option<Runner>,
    pub(crate) fallback: Fallback,
    pub(crate) campaign: Tests,
    /// Whether a search of the current epoch has lacked steps.
    pub(crate) wants_more_steps: bool,
    /// Whether the proof by induction has had its turn.
    pub(crate) has_tried_induction: bool,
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
        let schedule = Schedule::of(&verifier.config)?;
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
            wanted: Wanted { all_passes: true, invariants: verifier.invariants, lines: None },
            passes: Passes::default(),
            resident: None,
            fallback: Fallback::default(),
            campaign: Tests::default(),
            wants_more_steps: false,
            has_tried_induction: false,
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
    pub(crate) fn pending(&self) -> Vec<&'a Check> {
        self.decisions.open().filter(|check| !self.set_aside.contains(&check.id)).collect()
    }

    /// The pending checks that are given to a search. During the opening, the checks for unchecked
    /// output are left out: their guards fail whenever they are reached, so a search would settle
    /// these checks before the passes can prove them.
    pub(crate) fn searchable(&self) -> Vec<&'a Check> {
        let is_for_passes = |check: &Check| {
            self.passes.awaited > 0 && check.kind == CheckKind::Fault(cfa::Fault::UncheckedOutput)
        };
        self.pending().into_iter().filter(|check| !is_for_passes(check)).collect()
    }

    /// The program, which is built now unless it has been needed before.
    pub(crate) fn program(&self) -> &'a Arc<Program> {
        self.verifier.program_of(self.loaded)
    }

    /// The points and edges of the module that may be reachable according to the latest pass of the
    /// opening; `None` before the first pass.
    pub(crate) fn reachable(&self) -> Option<&Reachable> {
        self.passes.latest.as_ref().map(|result| &result.reachable)
    }

    /// Whether the run is to stop at the first violation, and has one.
    pub(crate) fn is_refuted(&self) -> bool {
        let is_violated = |outcome: &Outcome| matches!(outcome.verdict(), Verdict::False(_));
        self.verifier.until == Until::FirstViolation
            && self.decisions.outcomes.values().any(is_violated)
    }

    /// Searches the pending checks in ever longer epochs, until more steps are of no use.
    pub(crate) fn search_to_the_end(
        &mut self,
        cx: &Cx,
        opening: Option<&Opening>,
    ) -> Result<(), Error> {
        let is_incremental = |stage: &Stage| {
            matches!(
                stage.config.algorithm,
                Technique::AbstractInterpretation | Technique::BmcSat | Technique::Execution
            )
        };
        let mut steps = if self.schedule.stages.iter().all(is_incremental) {
            FIRST_INCREMENTAL_EPOCH
        } else {
            FIRST_EPOCH
        };
        loop {
            self.fuzz_before_search(cx);
            // Only a search that takes place may ask for the size of the program, which builds it.
            let may_fall_back = opening.is_some() && !self.is_finished() && cx.check().is_ok();
            let is_last = self.is_one_group()
                && !self.is_campaign_alive()
                && !(may_fall_back && self.is_too_large(steps));
            let share = cx.share(steps);
            let epoch = if is_last { cx } else { &share };
            self.wants_more_steps = false;
            match opening {
                Some(opening) => self.search_pending(epoch, opening)?,
                None => self.decide(epoch, self.program(), &self.pending())?,
            }
            let is_cut_short = self.wants_more_steps || epoch.check().is_err();
            if is_last || !is_cut_short || self.is_finished() || cx.check().is_err() {
                return Ok(());
            }
            steps = steps * EPOCH_FACTOR;
        }
    }

    /// Whether one joint search of the pending checks gets all steps.
    fn is_one_group(&self) -> bool {
        let pending = self.pending();
        match self.verifier.until {
            // Each search would try the same schedules again.
            _ if self.has_threads() => true,
            Until::AllDecided => pending.len() <= 1,
            Until::FirstViolation => pending.into_iter().map(is_leak).all_equal(),
        }
    }

    /// Gives each check an outcome, unless the run is to stop at the first violation.
    pub(crate) fn decide(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        checks: &[&Check],
    ) -> Result<(), Error> {
        if checks.is_empty() {
            // An unsupported construct may still hide an error.
            return self.search(cx, program, &mut Vec::new()).map(drop);
        }
        let may_split = !self.has_threads();
        let decides_all = self.verifier.until == Until::AllDecided && may_split;
        let mut open = Group::split(checks, |check| may_split && is_leak(check));
        while let Some(Group { mut checks, spent }) = open.pop_front() {
            // A pass may have ended during the search of another group.
            checks.retain(|check| !self.decisions.is_settled(check));
            if checks.is_empty() {
                continue;
            }
            let size = checks.len();
            // No steps are kept for a group that has already failed with as many as it would get.
            let left = cx.left_of_share().unwrap_or(Steps::MAX);
            let fair = left / (open.len() as u32 + 1);
            let waiting = open.iter().filter(|group| group.spent < fair).count();
            let shares = waiting as u32 + 1 + u32::from(decides_all && size > 1);
            let steps = (left / shares).max(MIN_SHARE);
            if steps <= spent && !open.is_empty() {
                continue;
            }
            let outcome = match cx.check() {
                Err(stop) => Outcome::unknown(Reason::Stopped(stop)),
                Ok(()) if shares > 1 => self.search(&cx.share(steps), program, &mut checks)?,
                Ok(()) => self.search(cx, program, &mut checks)?,
            };
            if self.is_refuted() {
                break;
            }
            if checks.is_empty() {
                continue;
            }
            let Verdict::Unknown(reason) = outcome.verdict() else {
                // Checks without targets are left, which an unsupported construct may affect.
                open.push_front(Group::new(checks));
                continue;
            };
            let is_possible = |check: &Check| self.possible.contains_key(&check.id);
            if may_split
                && cx.check().is_ok()
                && !checks.iter().map(|check| is_limitation(check)).all_equal()
            {
                open.extend(Group::split(&checks, is_limitation));
            } else if let Reason::Unsupported { .. } = reason {
                // It affects every part of the group.
            } else if cx.check().is_err() {
                // An earlier reason says more than the limit.
                checks.retain(|check| {
                    let earlier = self.decisions.outcomes[&check.id].verdict();
                    matches!(earlier, Verdict::Unknown(Reason::Skipped | Reason::Stopped(_)))
                });
            } else if decides_all && !checks.iter().map(|check| is_possible(check)).all_equal() {
                // They cannot be proved, and would keep the others from a joint proof.
                open.extend(Group::split(&checks, is_possible));
            } else if decides_all && size > 1 {
                let halves = checks.chunks(checks.len().div_ceil(2));
                open.extend(halves.map(|half| Group::new(half.to_vec())));
            } else if *reason == Reason::Stopped(Stop::ShareUsed) && shares > 1 {
                open.push_back(Group { checks: checks.clone(), spent: steps });
            }
            self.decisions.report(&checks, &outcome);
        }
        Ok(())
    }

    /// Searches `checks` jointly, on a slice first, and removes the settled ones from the vector.
    /// If the returned outcome is unknown, it applies to the checks that remain.
    fn search(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        checks: &mut Vec<&Check>,
    ) -> Result<Outcome, Error> {
        // Loop abstraction works on the unsliced program.
        let slices_help = self.schedule.stages.iter().all(|stage| !stage.config.loop_abstraction);
        let mut may_slice = slices_help;
        loop {
            if let Some(outcome) = self.drop_obstructed(cx, checks)?
                && checks.is_empty()
            {
                return Ok(outcome);
            }
            self.verifier.observer.begins(Activity::Slicing);
            let slice = if may_slice {
                self.verifier.slice(program, &targets(program, checks))
            } else {
                None
            };
            match self.attempt(cx, program, slice.as_ref(), checks)? {
                (outcome, Ending::Finished) => return Ok(outcome),
                (_, Ending::SmallerSlice) => {
                    self.log("The open checks have a smaller slice; restarting");
                    may_slice = slices_help;
                }
                (_, Ending::Obstructed) => self.log("An unsupported construct is reachable"),
                (_, Ending::Spurious) => {
                    self.log("Counterexample not reproduced; restarting unsliced");
                    may_slice = false;
                }
            }
        }
    }

    /// Runs the portfolio on a slice or on the program itself, and removes the settled `checks`.
    fn attempt(
        &mut self,
        cx: &Cx,
        program: &Arc<Program>,
        slice: Option<&Slice>,
        checks: &mut Vec<&Check>,
    ) -> Result<(Outcome, Ending), Error> {
        let analysed = slice.map_or(program, |slice| &slice.program);
        let problem = Problem::new(
            self.loaded,
            &self.decisions,
            program,
            analysed,
            checks,
            self.verifier.until,
        );
        let mut features = self.verifier.features(analysed);
        if !self.has_threads() {
            features.remove(&Feature::Threads);
        }
        let stages = self.schedule.applicable(&features);
        if self.decisions.open().count() <= 2 * checks.len() {
            self.passes.is_large = features.contains(&Feature::Large);
            self.update_outlook();
        }
        self.verifier.observer.begins(Activity::Search);
        // Earlier searches have left free memory in the arenas of their threads.
        trim_heap();
        let mut portfolio = Portfolio::new(self, problem, stages);
        if let Some(Slice { branches, steps, .. }) = slice {
            portfolio
                .log(format!("The slice leaves out {branches} branches and {steps} other steps"));
        }
        let (mut report, ending) = portfolio.run(cx)?;
        self.wants_more_steps |= ending == Ending::Finished && cx.check().is_err();
        checks.retain(|check| !self.decisions.is_settled(check));
        if self.verifier.until == Until::FirstViolation && !report.reached.is_empty() {
            // One limitation suffices to explain an unknown verdict.
            checks.retain(|check| !is_limitation(check));
        }
        if let Some(slice) = slice {
            report.invariants = report.invariants.about(|node, var| slice.agrees(node, var));
        }
        report.outcome = under_assumptions(&program.checked, report.outcome);
        let outcome = report.outcome.clone();
        self.add_search(report);
        Ok((outcome, ending))
    }

    /// Searches the open checks with the fallback stage, on the program as it is.
    pub(crate) fn search_with_fallback(&mut self, cx: &Cx, stage: Stage) -> Result<(), Error> {
        let (program, mut open) = (self.program(), self.searchable());
        let problem = Problem::new(
            self.loaded,
            &self.decisions,
            program,
            program,
            &open,
            self.verifier.until,
        );
        self.verifier.observer.begins(Activity::Search);
        let (mut report, _) = Portfolio::of_fallback(self, problem, stage).run(cx)?;
        report.outcome = under_assumptions(&program.checked, report.outcome);
        open.retain(|check| !self.decisions.is_settled(check));
        if let Verdict::Unknown(_) = report.outcome.verdict()
            && !self.is_refuted()
        {
            self.decisions.report(&open, &report.outcome);
        }
        self.add_search(report);
        Ok(())
    }

    /// Records a search that has ended.
    fn add_search(&mut self, report: SearchReport) {
        let resident = self.schedule.opening.as_ref().map(|opening| &opening.stage);
        for searched in report.stages.iter().filter(|stage| Some(&stage.name) != resident) {
            self.outlook.search_time += searched.cpu_time;
            let is_fuzzer = |stage: &Stage| {
                stage.name == searched.name && stage.config.algorithm == Technique::Execution
            };
            if self.schedule.stages.iter().any(is_fuzzer) {
                self.outlook.is_coverage_growing = searched.convergence == Convergence::Converging
                    && searched.outcome.as_ref().is_none_or(|outcome| {
                        matches!(
                            outcome.verdict(),
                            Verdict::Unknown(Reason::Stopped(
                                Stop::Timeout | Stop::StepLimit | Stop::ShareUsed | Stop::Cancelled
                            ))
                        )
                    });
            }
        }
        self.searches.push(report);
        self.update_outlook();
    }

    /// Adds an event to the latest search, if there is one.
    pub(crate) fn log(&mut self, text: &str) {
        if let Some(search) = self.searches.last_mut() {
            search.log.push((self.meter.start.elapsed(), text.into()));
        }
    }
}
