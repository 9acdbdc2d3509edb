// SPDX-License-Identifier: Apache-2.0
//! The [`Opening`] of a schedule, and what the passes of abstract interpretation mean for the checks.
//!
//! The passes are one stage, which the portfolio runs alone or among the stages of a search. It
//! publishes a [`PassResult`] in the facts of the run after each pass.
//!
//! Passes and searches take turns of fixed numbers of steps. If the program is too large to set up all
//! stages within a turn, one fallback stage gets that turn.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_absint::{Extent, PRECISIONS, PassResult, Reachable};
use cfa::{Fault, PointId};
use cpa_core::domain::Domain;
use cpa_core::{Check, CheckId, CheckKind, Cx, Outcome, Reason, Stop, Verdict};
use cpa_memory::MemoryDomain;
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::features::{Feature, MANY_OPERATIONS};
use crate::portfolio::Fallback;
use crate::schedule::{Opening, Stage, Turn};
use crate::search::Run;
use crate::{Activity, Alarm, AlarmCause, Error, SearchReport};

/// The steps within which a run that resumes may repeat the passes of the earlier one.
const REPETITION_STEPS: Steps = Steps::giga(60);
/// The step budget of the short search that a resumed run gives to the checks which the cached run
/// left open.
const SET_ASIDE_STEPS: Steps = Steps::giga(1);
/// The work that it takes to slice a program and to start all stages on it.
struct SetUp {
    /// The number of edges up to which the cost of setting up a search is ignored.
    small_program: usize,
    steps_per_edge: Steps,
}

/// The cost of setting up a search for few open checks, whose slice may be small.
const SET_UP_FOR_FEW: SetUp = SetUp { small_program: 100_000, steps_per_edge: Steps::new(30_000) };
/// The number of open checks above which a search is assumed to be expensive to set up, because
/// their slice is most of the program.
const MANY_CHECKS: usize = 500;
const SET_UP_FOR_MANY: SetUp = SetUp { small_program: 40_000, steps_per_edge: Steps::new(100_000) };
/// The estimated number of program edges per operation of the module if flattening adds shadow
/// state.
const EDGES_PER_OPERATION: usize = 2;
/// A search of a large program is expected to prove no more checks than this.
const FEW_CHECKS: usize = 16;
/// A pass counts as making progress if it proves this percentage of the open checks.
const GAIN: usize = 1;

/// How far abstract interpretation has come in a run.
#[derive(Default)]
pub(crate) struct Passes<'a> {
    /// The number of passes that the opening consists of; 0 once it is over. Later passes only prove
    /// targets, and do not decide which code counts as dead.
    pub(crate) awaited: usize,
    /// The number of pass results that a resumed run must reproduce; `None` unless it is currently
    /// repeating the passes of the cached run.
    repeated: Option<usize>,
    /// The result of the latest pass of the opening.
    pub(crate) latest: Option<Arc<PassResult>>,
    /// The checks that the passes have proved.
    pub(crate) proved: Vec<&'a Check>,
    /// The proved checks that no execution reaches.
    pub(crate) dead: BTreeSet<CheckId>,
    pub(crate) alarms: BTreeMap<CheckId, Alarm>,
    /// Whether the slice for most of the open checks is [large](Feature::Large). Until that slice
    /// exists, whether the whole program is large.
    pub(crate) is_large: bool,
}

impl Run<'_> {
    /// Takes the turns of the opening, and then searches the checks that are still open.
    pub(crate) fn open_and_search(
        &mut self,
        cx: &Cx,
        opening: &Opening,
        features: &BTreeSet<Feature>,
    ) -> Result<(), Error> {
        self.set_aside = self.expectations().map(|it| it.open.clone()).unwrap_or_default();
        self.passes.awaited = opening.passes();
        let stage = self.schedule.stages.iter().find(|stage| stage.name == opening.stage);
        self.make_resident(stage.expect("a schedule has the stage of its opening").clone());
        self.passes.is_large = self.estimated_edges() >= MANY_OPERATIONS;
        self.outlook.passes = (self.completed_passes(), opening.passes());
        self.update_outlook();
        self.repeat_passes(cx, opening)?;
        // A run that has left checks open has taken all turns, so further passes would only take the search's time.
        let has_all_passes = !self.set_aside.is_empty() && self.completed_passes() > 0;
        for turn in opening.turns(features) {
            let are_passes_over =
                has_all_passes || self.has_read_all_passes(opening) || self.resident.is_none();
            if are_passes_over || self.is_finished() || cx.check().is_err() {
                break;
            }
            if turn.passes.is_some() {
                self.fuzz_before_passes(cx);
            } else {
                self.fuzz_before_search(cx);
                self.try_induction(cx, opening);
            }
            let cx = &cx.share(self.steps_of(&turn));
            let Some(passes) = turn.passes else {
                self.search_pending(cx, opening)?;
                continue;
            };
            self.run_resident(cx, passes)?;
            if self.completed_passes() < passes && cx.check().is_ok() {
                // It is not for lack of steps that they have not ended.
                self.outlook.are_passes_gaining = false;
                self.update_outlook();
            }
        }
        self.read_passes();
        self.try_induction(cx, opening);
        self.passes.awaited = 0;
        self.search_to_the_end(cx, Some(opening))?;
        self.search_set_aside(cx, opening)?;
        self.stop_fallback();
        Ok(())
    }

    /// In a run that resumes, gives the checks that it has set aside a short search. An edit anywhere may have
    /// made one of them fail.
    fn search_set_aside(&mut self, cx: &Cx, opening: &Opening) -> Result<(), Error> {
        let set_aside = std::mem::take(&mut self.set_aside);
        if set_aside.is_empty() {
            return Ok(());
        }
        self.search_pending(&cx.share(SET_ASIDE_STEPS), opening)?;
        let is_cut_short = |check: &&Check| {
            let verdict = self.decisions.outcomes[&check.id].verdict();
            set_aside.contains(&check.id)
                && matches!(
                    verdict,
                    Verdict::Unknown(Reason::Skipped | Reason::Stopped(Stop::ShareUsed))
                )
        };
        let cut_short = Vec::from_iter(self.decisions.open().filter(is_cut_short));
        let stop =
            Stop::GaveUp("a run that resumes from the cache makes only a short search".into());
        self.decisions.report(&cut_short, &Outcome::unknown(Reason::Stopped(stop)));
        Ok(())
    }

    /// Searches the pending checks with the whole portfolio. If the steps left in `cx` are too few
    /// to set that up, uses the campaign or the fallback stage of `opening` instead.
    pub(crate) fn search_pending(&mut self, cx: &Cx, opening: &Opening) -> Result<(), Error> {
        if self.is_finished() {
            Ok(())
        } else if cx.check().is_err() || self.is_too_large(cx.left_of_share().unwrap_or(Steps::MAX))
        {
            self.fall_back(cx, opening)
        } else {
            self.search_rest(cx)
        }
    }

    pub(crate) fn has_read_all_passes(&self, opening: &Opening) -> bool {
        self.passes.latest.as_ref().is_some_and(|result| result.passes >= opening.passes())
    }

    /// The size of the program, estimated without building it.
    fn estimated_edges(&self) -> usize {
        let checked = self.decisions.checked;
        let has_shadows = checked.options.faults.contains(&Fault::UnknownPointer);
        checked.flow.size() * if has_shadows { EDGES_PER_OPERATION } else { 1 }
    }

    /// The step budget of an opening `turn`: its `steps`, or its `if_large` budget scaled by the
    /// size of the program if that is more.
    fn steps_of(&self, turn: &Turn) -> Steps {
        let large = SET_UP_FOR_MANY.small_program;
        let part = self.estimated_edges().min(large) as f64 / large as f64;
        turn.steps.unwrap_or(Steps::MAX).max(turn.if_large.unwrap_or_default().mul_f64(part))
    }

    /// The number of passes that have ended, in this run or in one whose facts it has.
    pub(crate) fn completed_passes(&self) -> usize {
        self.facts.results::<PassResult>().last().map_or(0, |result| result.passes)
    }

    /// In a run that resumes from the cache, runs as many passes as the cached run completed,
    /// before any search. Resumed passes are fast, and leave little to search.
    fn repeat_passes(&mut self, cx: &Cx, opening: &Opening) -> Result<(), Error> {
        let Some(expectations) = self.expectations().filter(|it| it.passes > 0) else {
            return Ok(());
        };
        self.passes.repeated = Some(expectations.passes);
        let result = self.run_resident(&cx.share(REPETITION_STEPS), opening.passes());
        self.passes.repeated = None;
        result
    }

    /// Whether [`Self::repeat_passes`] is under way, and all passes of the earlier run have been
    /// repeated.
    pub(crate) fn has_repeated_passes(&self) -> bool {
        self.passes
            .repeated
            .is_some_and(|count| self.facts.results::<PassResult>().count() >= count)
    }

    /// Whether no further pass or search is of use.
    pub(crate) fn is_finished(&self) -> bool {
        !self.searches.is_empty() && self.pending().is_empty() || self.is_refuted()
    }

    /// Processes the newest pass result of the opening, if it is unread: reports the checks that it
    /// proves, records the alarms of the others, and updates which checks are dead or blocked.
    pub(crate) fn read_passes(&mut self) {
        let read = self.passes.latest.as_ref().map_or(0, |result| result.passes);
        let is_wanted =
            |result: &Arc<PassResult>| (read..=self.passes.awaited).contains(&result.passes);
        let Some(result) = self.facts.results().filter(is_wanted).last() else { return };
        if self.passes.latest.as_ref().is_some_and(|latest| Arc::ptr_eq(latest, &result)) {
            return;
        }
        let reachable = &result.reachable;
        let reaches = |point: &PointId| reachable.reaches(*point);
        let (open, proved): (Vec<&Check>, Vec<&Check>) =
            self.decisions.open().partition(|check| check.targets.iter().any(reaches));
        self.outlook.passes.0 = result.passes;
        // The first pass sees no whole program, so what it proves says nothing about the others.
        self.outlook.are_passes_gaining = result.passes < self.outlook.passes.1
            && (result.passes <= 1 || proved.len() * 100 >= GAIN * (open.len() + proved.len()));
        if result.domain == MemoryDomain::NAME {
            // A later pass may remove the doubt about an access.
            let all = [&self.passes.proved[..], &proved].concat();
            self.note_independent(&result, &all);
        }
        self.report_proofs(&proved);
        self.passes.proved.extend(proved);

        self.note_dead(reachable);

        let alarm = |check: &&Check| {
            let cause = if matches!(check.kind, CheckKind::Fault(_)) {
                AlarmCause::NotAnalysed
            } else {
                AlarmCause::Reachable
            };
            let reached = check.targets.iter().filter(|target| reaches(target));
            let alarms = Vec::from_iter(reached.map(|target| result.alarms.get(target)));
            let unexplained = Alarm::new(cause);
            let first = alarms.iter().flatten().next().copied().unwrap_or(&unexplained).clone();
            (
                check.id,
                alarms.iter().fold(first, |all, alarm| all.with(alarm.unwrap_or(&unexplained))),
            )
        };
        self.passes.alarms = open.iter().map(alarm).collect();
        let all = self.decisions.outcomes.len();
        self.log(&format!("Abstract interpretation leaves {} of {all} checks open", open.len()));
        self.passes.latest = Some(result);
        self.update_outlook();
        self.block(&BTreeSet::new());
    }

    /// Notes the proved checks that no execution gets to.
    fn note_dead(&mut self, reachable: &Reachable) {
        let untested = Vec::from_iter(self.passes.proved.iter().filter(|check| {
            !check.tests.iter().any(|&test| reachable.reaches(test))
                && !self.decisions.is_concurrent(check)
        }));
        // An operation may be executed on a path that bypasses its guard.
        let executed = reachable.executed_spans(self.decisions.checked);
        let dead = untested.iter().filter(|check| !executed.contains(&check.span));
        self.passes.dead.extend(dead.map(|check| check.id));
    }

    /// Notes which proofs by the memory domain hold whatever threads and handlers do. Only the
    /// modular pass analyses the functions of threads and handlers for all arguments and all
    /// contents of memory.
    fn note_independent(&mut self, result: &PassResult, proved: &[&Check]) {
        let checked = self.decisions.checked;
        let is_modular = |result: &Arc<PassResult>| {
            result.domain == MemoryDomain::NAME
                && PRECISIONS[..result.passes].last().is_some_and(|it| it.extent == Extent::Modular)
        };
        let modular = self.facts.results().find(is_modular);
        let mut found = Vec::new();
        for check in proved {
            // The condition of such a guard says nothing about other threads.
            if matches!(check.kind, CheckKind::Fault(Fault::DataRace | Fault::Deadlock)) {
                continue;
            }
            // Behind a call that no execution makes, every target counts as unreachable.
            let is_proved_by = |pass: &Arc<PassResult>| {
                let reaches = |point| pass.reachable.reaches(point);
                let is_entered =
                    |&point: &PointId| checked.entry(checked.flow.func(point)).is_some_and(reaches);
                check.targets.iter().chain(&check.tests).all(is_entered)
                    && !check.targets.iter().copied().any(reaches)
                    && !pass.doubtful_accesses.contains(&check.span)
            };
            let is_independent = if self.decisions.is_concurrent(check) {
                modular.as_ref().is_some_and(is_proved_by)
            } else {
                !result.doubtful_accesses.contains(&check.span)
            };
            if is_independent {
                found.push(check.id);
            }
        }
        self.decisions.note_independent(found);
    }

    /// Reports checks as proved by a pass. Consecutive passes share one report.
    fn report_proofs(&mut self, proved: &[&Check]) {
        let proof = under_assumptions(self.decisions.checked, Outcome::proof());
        self.decisions.proved(proved, &proof);
        let found_by = self.schedule.opening.as_ref().map(|opening| opening.stage.clone());
        let is_shared = |last: &SearchReport| last.found_by == found_by && last.stages.is_empty();
        if !self.searches.last().is_some_and(is_shared) {
            self.searches
                .push(SearchReport { found_by, ..SearchReport::new(BTreeSet::new(), proof) });
        }
    }

    /// Tells the observer what more time would do.
    pub(crate) fn update_outlook(&mut self) {
        let options = &self.decisions.checked.options;
        self.outlook.is_beyond_search = self.passes.is_large
            && self.passes.latest.is_some()
            && options.unwinding.default.is_none()
            && self.decisions.open().nth(FEW_CHECKS).is_some();
        self.verifier.observer.expects(&self.outlook);
    }

    /// Whether these steps are too few to set up a search by all stages.
    pub(crate) fn is_too_large(&self, steps: Steps) -> bool {
        if self.has_threads() {
            return false;
        }
        let is_bounded = self.decisions.checked.options.unwinding.default.is_some();
        let has_many = !is_bounded && self.pending().len() > MANY_CHECKS;
        let set_up = if has_many { SET_UP_FOR_MANY } else { SET_UP_FOR_FEW };
        let exceeds =
            |edges| edges > set_up.small_program && steps < set_up.steps_per_edge * edges as u32;
        // The campaign needs no program, so none is built only to be measured.
        self.is_campaign_progressing() && exceeds(self.estimated_edges())
            || exceeds(self.program().edges.len())
    }

    /// Gives the turn to the campaign while that makes progress, and otherwise to the fallback stage of the
    /// opening, unless that can find nothing more.
    fn fall_back(&mut self, cx: &Cx, opening: &Opening) -> Result<(), Error> {
        self.wants_more_steps = true;
        let is_fallback = |stage: &&Stage| Some(&stage.name) == opening.fallback.as_ref();
        let stage = self.schedule.stages.iter().find(is_fallback).map(Stage::to_completion);
        let stop = match (cx.check(), stage, &self.fallback) {
            (Err(stop), ..) => stop,
            (Ok(()), ..) if self.is_campaign_progressing() => {
                self.fuzz_in_place_of_search(cx);
                cx.check().err().unwrap_or(Stop::ShareUsed)
            }
            (Ok(()), None, _) | (Ok(()), _, Fallback::Stuck) => Stop::ShareUsed,
            (Ok(()), Some(stage), Fallback::NotStarted | Fallback::Paused(_)) => {
                return self.search_with_fallback(cx, stage);
            }
        };
        let mut open = self.pending();
        // An earlier reason says more.
        open.retain(|check| {
            let earlier = self.decisions.outcomes[&check.id].verdict();
            matches!(earlier, Verdict::Unknown(Reason::Skipped | Reason::Stopped(_)))
        });
        self.decisions.report(&open, &Outcome::unknown(Reason::Stopped(stop)));
        Ok(())
    }

    /// Searches the open checks on the program without the guards that are proved.
    fn search_rest(&mut self, cx: &Cx) -> Result<(), Error> {
        let (program, open) = (self.program(), self.searchable());
        self.verifier.observer.begins(Activity::Slicing);
        let residual = match self.reachable().filter(|_| !self.has_threads()) {
            Some(reachable) => {
                let feasible = reachable.in_program(program);
                Arc::new(program.without_proved_guards(|edge| feasible.contains(edge)))
            }
            None => Arc::clone(program),
        };
        self.decide(cx, &residual, &open)
    }
}
