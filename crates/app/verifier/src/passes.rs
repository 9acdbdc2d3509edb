// SPDX-License-Identifier: Apache-2.0
//! The stage of abstract interpretation, and what its passes mean for the checks.
//!
//! One job runs all passes directly on the module, without flattening it. The job publishes a
//! [`PassResult`] after each pass, and the checks that the pass proves are reported at once.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use algo_absint::{COARSE, Extent, HeadStart, PRECISIONS, PassResult, Reachable, Wanted};
use cfa::{Fault, PointId};
use cpa_core::domain::Domain;
use cpa_core::{Check, CheckId, CheckKind, Convergence, Cx, Invariants, Outcome, Stop};
use cpa_memory::MemoryDomain;
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::domains::memory;
use crate::engines::ENGINE_EDGE_COST;
use crate::features::{Feature, MANY_OPERATIONS, estimated_edges};
use crate::incremental::{Expectations, Purpose, Restart};
use crate::queue::{Event, JobId};
use crate::run::Run;
use crate::schedule::Kind;
use crate::task::ModuleTask;
use crate::{Alarm, AlarmCause, Error, SearchReport, StageReport, depth};

/// The steps within which a run that resumes may repeat the passes of the earlier one.
const REPETITION_STEPS: Steps = Steps::giga(60);
/// The steps for each edge of the program within which the first pass over the whole program is
/// expected to end. That pass proves half of the lines of a large program, but nothing before its end.
const STEPS_PER_EDGE: Steps = Steps::new(350_000);
/// The first fixpoint of most programs of a few thousand lines ends within this head start. It takes 8
/// to 25 times the steps of the floor. In a smaller program the order of the passes does not matter, and
/// in a larger one the head start would not suffice.
const HEAD_START: HeadStart =
    HeadStart { floor_steps: Steps::mega(12)..Steps::mega(230), steps: Steps::mega(3600) };
/// A search of a large program is expected to prove no more checks than this.
const FEW_CHECKS: usize = 16;
/// With more open checks than this, no refinement is expected to complete the proof.
const MANY_ALARMS: usize = 100;
/// A pass counts as making progress if it proves this percentage of the open checks.
const GAIN: usize = 1;

/// How far abstract interpretation has come in a run.
#[derive(Default)]
pub(crate) struct Passes<'a> {
    /// Whether the results of further passes decide checks. Otherwise they only go into the facts.
    pub(crate) decide_checks: bool,
    /// The result of the latest pass that has decided checks.
    pub(crate) latest: Option<Arc<PassResult>>,
    /// The checks that the passes have proved.
    pub(crate) proved: Vec<&'a Check>,
    /// The proved checks that no execution reaches.
    pub(crate) dead: BTreeSet<CheckId>,
    pub(crate) alarms: BTreeMap<CheckId, Alarm>,
    /// Whether the slice for most of the open checks is [large](crate::features::Feature::Large). Until that slice
    /// exists, whether the whole program is large.
    pub(crate) is_large: bool,
}

impl<'a> Run<'a> {
    /// Prepares a run whose passes decide checks, and takes over the passes in its facts.
    pub(crate) fn expect_passes(&mut self) {
        self.passes.decide_checks = true;
        self.passes.is_large = estimated_edges(self.decisions.checked) >= MANY_OPERATIONS;
        self.outlook.passes = (0, PRECISIONS.len());
        let is_resumed = self.expectations().is_some_and(|it| it.has_fixpoints);
        self.outlook.fresh_depth = (is_resumed && self.is_comparing()).then_some(0);
        self.update_outlook();
        self.read_passes();
    }

    /// The number of passes that have ended, in this run or in one whose facts it has.
    pub(crate) fn completed_passes(&self) -> usize {
        self.facts.results::<PassResult>().last().map_or(0, |result| result.passes)
    }

    /// Whether no further pass will end, or the run has no such stage.
    pub(crate) fn are_passes_over(&self) -> bool {
        self.queue.get(Kind::Passes).is_none_or(|stage| stage.account.has_ended)
            || self.completed_passes() == PRECISIONS.len()
    }

    pub(crate) fn has_work_for_passes(&self) -> bool {
        !self.are_passes_over() && !self.is_finished() && !self.has_compared(Kind::Passes)
    }

    /// Whether the run resumes from the cache, and has not yet repeated the passes of the cached run.
    /// Resumed passes are fast and leave little to search, so the other stages wait for them.
    pub(crate) fn is_repeating_passes(&self) -> bool {
        let Some(expected) = self.expectations() else { return false };
        if self.is_comparing() && !expected.has_fixpoints {
            // Passes from nothing may take all the time.
            return false;
        }
        let is_for_passes = |check: &Check| !expected.searched.contains(&check.id);
        self.lacks_passes_of(expected)
            && (self.pending().any(is_for_passes) || self.may_pass_mend_checks())
            && self.has_work_for_passes()
    }

    /// Whether a pass that has yet to be repeated may prove a check which the cached run has left open, or computes
    /// the ranges that a comparison needs at such a check.
    pub(crate) fn may_pass_mend_checks(&self) -> bool {
        let Some(expected) = self.expectations() else { return false };
        let is_wanted = match expected.purpose {
            Purpose::Resume => match expected.restart {
                Restart::NoPass => false,
                Restart::CoarsePass => self.outlook.depth < depth::COARSE,
                Restart::AllPasses => true,
            },
            Purpose::Compare => self.outlook.depth < depth::COARSE,
            Purpose::CompareStrictly => true,
        };
        is_wanted && self.lacks_passes_of(expected) && self.decisions.open().next().is_some()
    }

    /// Whether the cached run has completed a pass that this run is still to repeat.
    fn lacks_passes_of(&self, cached_run: &Expectations) -> bool {
        self.outlook.depth < cached_run.depth
            && !self.are_passes_over()
            && self.queue[Kind::Passes].account.steps < REPETITION_STEPS
    }

    pub(crate) fn start_passes(&mut self, cx: &Cx) -> Result<(), Error> {
        let (id, facts, cores) =
            (self.queue.add_job(Kind::Passes), self.facts.copy(), self.queue.cores);
        let is_awaited =
            self.queue.waiting().into_iter().any(|kind| self.queue[kind].stage.after_passes == 1);
        let has_head_start = (self.passes.decide_checks || self.is_comparing())
            && !is_awaited
            && self.expectations().is_none_or(|cached_run| cached_run.depth >= depth::COARSE);
        let mut task = ModuleTask {
            checked: Arc::clone(self.loaded.checked()),
            config: self.queue[id].stage.config.clone(),
            workers: None,
            self_check: self.verifier.self_check.clone(),
            wanted: Wanted {
                head_start: has_head_start.then_some(HEAD_START),
                missing_facts: self.passes.decide_checks && self.expectations().is_none(),
                ..self.wanted.clone()
            },
            incremental: self.verifier.incremental.clone(),
        };
        self.queue[id].facts = facts.clone();
        self.assess_passes(id);
        self.queue.start(cx, id, move |job| {
            steps::charge(ENGINE_EDGE_COST, task.checked.flow.size());
            task.workers = job.helpers(cores);
            let engine = job.engine.insert(Box::new(memory::interpreter(task)));
            engine.share(&facts);
            let yielder = Rc::clone(&job.yielder);
            job.cx.on_progress(move |progress| yielder.note(progress));
            let (outcome, statistics) = (Some(engine.run(&mut job.cx)), engine.statistics());
            Ok((StageReport { outcome, statistics, ..StageReport::default() }, Invariants::new()))
        })
    }

    pub(crate) fn commit_passes(&mut self, job: JobId, event: Event) -> Result<(), Error> {
        self.facts.absorb(&self.queue[job].facts);
        if let Event::PassResult { .. } = event {
            self.verifier.observer.pass_ended(&self.queue[job].stage.name, self.completed_passes());
            self.read_passes();
        }
        self.assess_passes(job);
        if matches!(event, Event::Ended(_)) && self.queue[job].dropped.is_none() {
            // It is not for lack of steps that the passes have ended.
            self.outlook.are_passes_gaining = false;
            self.update_outlook();
        }
        match event.into_result() {
            Err(error) if self.passes.decide_checks && self.schedule.has(Kind::Search) => {
                self.log(format!("Stage {} failed: {error}", self.queue[job].stage.name));
                self.note_failure_of_passes(Stop::Internal(error.to_string()));
                Ok(())
            }
            result => result,
        }
    }

    /// Tells the observer that the run goes on without further passes.
    pub(crate) fn note_failure_of_passes(&mut self, failure: Stop) {
        self.outlook.failure_of_passes = Some(failure);
        self.outlook.are_passes_gaining = false;
        self.update_outlook();
    }

    /// Tells the queue what to expect of the current pass.
    fn assess_passes(&mut self, job: JobId) {
        let passes = self.completed_passes();
        // The modular pass keeps the result of each function that it completes.
        let has_ended =
            |extent| self.facts.results::<PassResult>().any(|it| it.extent == Some(extent));
        let awaits_fixpoint = passes <= 1 && !has_ended(Extent::Whole);
        let is_in_fixpoint = awaits_fixpoint && self.queue[job].status.pass == Some(COARSE.name);
        self.queue[job].has_partial_results =
            passes <= 1 && !has_ended(Extent::Modular) && !is_in_fixpoint;
        let expected = STEPS_PER_EDGE * estimated_edges(self.decisions.checked) as u32;
        let convergence = if passes == 0 && !is_in_fixpoint
            || awaits_fixpoint && self.queue[job].account.steps < expected
        {
            Convergence::Converging
        } else if !awaits_fixpoint && self.favours_campaign() {
            Convergence::Diverging
        } else if self.set_aside.is_empty() || self.is_repeating_passes() {
            Convergence::Unknown
        } else {
            // The cached run had as much time, and did not get further.
            Convergence::Diverging
        };
        self.queue[Kind::Passes].account.expect(convergence);
    }

    /// Whether so many checks are open that the campaign is likely to decide more of them than a refinement
    /// of the first fixpoint.
    fn favours_campaign(&self) -> bool {
        self.features.contains(&Feature::TestInput) && self.passes.alarms.len() > MANY_ALARMS
    }

    /// Processes the newest pass result, if it is unread: reports the checks that it proves, records the
    /// alarms of the others, and updates which checks are dead or blocked.
    fn read_passes(&mut self) {
        let newest = self.facts.results::<PassResult>().last();
        let Some(result) = newest.filter(|_| self.passes.decide_checks) else { return };
        if self.passes.latest.as_ref().is_some_and(|latest| Arc::ptr_eq(latest, &result)) {
            return;
        }
        let reachable = &result.reachable;
        let reaches = |point: &PointId| reachable.reaches(*point);
        let (open, proved): (Vec<&Check>, Vec<&Check>) =
            self.decisions.open().partition(|check| check.targets.iter().any(reaches));
        self.outlook.passes.0 = result.passes;
        self.outlook.depth = depth::of(&self.facts);
        self.note_pass_for_comparison();
        // The modular pass sees no whole program, so what it proves says nothing about the others.
        self.outlook.are_passes_gaining = result.passes < self.outlook.passes.1
            && (result.passes <= 1
                || result.extent == Some(Extent::Modular)
                || proved.len() * 100 >= GAIN * (open.len() + proved.len()));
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
        self.passes.alarms =
            open.iter().filter(|check| check.targets.iter().any(reaches)).map(alarm).collect();
        let all = self.decisions.outcomes.len();
        self.log(format!("Abstract interpretation leaves {} of {all} checks open", open.len()));
        self.passes.latest = Some(result);
        self.update_outlook();
        self.block(&BTreeSet::new());
    }

    /// Reports those of the open `checks` that the `result` of another run on the same program proves.
    pub(crate) fn adopt_proofs(&mut self, result: &Arc<PassResult>, checks: &[&'a Check]) {
        let is_proved =
            |check: &&Check| !check.targets.iter().any(|&it| result.reachable.reaches(it));
        let proved = Vec::from_iter(checks.iter().copied().filter(is_proved));
        self.note_independent(result, &proved);
        self.report_proofs(&proved);
        self.passes.alarms.retain(|id, _| proved.iter().all(|check| check.id != *id));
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
            result.domain == MemoryDomain::NAME && result.extent == Some(Extent::Modular)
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
        let found_by = Some(self.queue[Kind::Passes].stage.name.clone());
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
}
