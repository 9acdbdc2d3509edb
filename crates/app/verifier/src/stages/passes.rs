// SPDX-License-Identifier: Apache-2.0
//! The stage of abstract interpretation, and what its passes mean for the checks.
//!
//! One job runs all passes directly on the module, without flattening it. The job publishes a
//! [`PassResult`] after each pass, and the checks that the pass proves are reported at once.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::Arc;

use algo_absint::{
    COARSE, Extent, FLOOR, HeadStart, Lines, PRECISIONS, PassResult, Reachable, Wanted,
};
use cfa::{Fault, PointId};
use cpa_core::domain::{Domain, Spills};
use cpa_core::{Check, CheckId, CheckKind, Convergence, Cx, Invariants, Outcome, Stop};
use cpa_memory::MemoryDomain;
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::domains::memory;
use crate::engines::ENGINE_EDGE_COST;
use crate::features::{Feature, MANY_OPERATIONS, estimated_edges};
use crate::queue::{Event, JobId};
use crate::resources::trim_heap;
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::scheduler::{Demand, Notice, Schedulable, Scheduler};
use crate::task::ModuleTask;
use crate::{Alarm, AlarmCause, Error, SearchReport, StageReport, depth, effort};

/// The steps for each edge of the program within which the first pass over the whole program is
/// expected to end. That pass proves half of the lines of a large program, but nothing before its end.
const STEPS_PER_EDGE: Steps = Steps::new(350_000);
/// The first fixpoint of most programs of a few thousand lines ends within this head start. It takes 8
/// to 25 times the steps of the floor. In a smaller program the order of the passes does not matter, and
/// in a larger one the head start would not suffice.
const HEAD_START: HeadStart =
    HeadStart { floor_steps: Steps::mega(12)..Steps::mega(230), steps: Steps::mega(3600) };
/// With more open checks than this, no refinement is expected to complete the proof.
const MANY_ALARMS: usize = 100;
/// A pass counts as making progress if it proves this percentage of the open checks.
const GAIN: usize = 1;

/// What the passes have found out about the checks of a run.
#[derive(Default)]
pub(crate) struct PassResults<'a> {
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

/// The state of the stage.
#[derive(Default)]
pub(super) struct Passes {
    /// Whether the results of further passes decide checks. Otherwise they only go into the facts.
    decide_checks: bool,
    /// The lines whose abstract states each pass publishes.
    lines: Option<Lines>,
}

impl<'a> Schedulable<'a> for Passes {
    fn demand(&self, run: &Run<'a>, _: &Cx) -> Demand {
        Demand::share_if(has_work(run))
    }

    fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error> {
        if run.queue[Kind::Passes].jobs.is_empty() {
            self.start(run, cx)?;
        }
        Ok(run.queue.next_job_or_end(Kind::Passes))
    }

    fn commit(&mut self, run: &mut Run<'a>, _: &Cx, job: JobId, event: Event) -> Result<(), Error> {
        run.facts.absorb(&run.queue[job].facts);
        if let Event::PassResult { .. } = event {
            trim_heap();
            run.verifier.observer.pass_ended(&run.queue[job].stage.name, completed(run));
            if self.decide_checks {
                read_passes(run);
            }
        }
        assess_passes(run, job);
        if matches!(event, Event::Ended(_)) && run.queue[job].dropped.is_none() {
            // It is not for lack of steps that the passes have ended.
            run.outlook.are_passes_gaining = false;
            run.update_outlook();
        }
        match event.into_result() {
            Err(error) if self.decide_checks && run.schedule.has(Kind::Search) => {
                run.log(format!("Stage {} failed: {error}", run.queue[job].stage.name));
                note_failure_of_passes(run, Stop::Internal(error.to_string()));
                Ok(())
            }
            result => result,
        }
    }

    fn notice(&mut self, run: &mut Run<'a>, _: &Cx, notice: Notice<'_>) -> Result<(), Error> {
        match notice {
            Notice::DecisionsBegin => {
                self.decide_checks = true;
                run.interpreted.is_large =
                    estimated_edges(run.decisions.checked) >= MANY_OPERATIONS;
                run.outlook.passes = (0, PRECISIONS.len());
                run.update_outlook();
                // The facts may have the passes of another run.
                read_passes(run);
            }
            Notice::DecisionsEnd => self.decide_checks = false,
            Notice::JobDropped if self.decide_checks => {
                note_failure_of_passes(run, Stop::MemoryOut)
            }
            _ => {}
        }
        Ok(())
    }
}

impl Passes {
    fn start(&self, run: &mut Run<'_>, cx: &Cx) -> Result<(), Error> {
        let (id, facts, cores) =
            (run.queue.add_job(Kind::Passes), run.facts.copy(), run.queue.cores);
        let is_awaited =
            run.queue.waiting().into_iter().any(|kind| run.queue[kind].stage.after_passes == 1);
        let has_head_start = !is_awaited
            && !run.verifier.is_for_comparisons
            && run.effort.allows_head_start(self.decide_checks);
        // A run that is compared with another must prove no more than its depth says.
        let is_compared = run.verifier.is_for_comparisons || run.verifier.incremental.is_some();
        let mut task = ModuleTask {
            checked: Arc::clone(run.loaded.checked()),
            config: run.queue[id].stage.config.clone(),
            workers: None,
            self_check: run.verifier.self_check.clone(),
            wanted: Wanted {
                head_start: has_head_start.then_some(HEAD_START),
                floor_pause: run.queue[id].stage.config.absint_floor_pause.filter(|_| !is_compared),
                missing_facts: self.decide_checks && run.effort.is_fresh(),
                all_passes: true,
                invariants: run.verifier.invariants,
                lines: self.lines.clone(),
                ..Wanted::default()
            },
            incremental: run.verifier.incremental.clone(),
        };
        run.queue[id].facts = facts.clone();
        assess_passes(run, id);
        run.queue.start(cx, id, move |job| {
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
}

/// Runs only abstract interpretation, until the last of `passes` has ended. If the run has no such stage,
/// starts one at the first of `passes`, which describes the `lines`. The results go into the facts, and decide
/// no check.
pub(crate) fn run_alone(
    scheduler: &mut Scheduler<'_>,
    cx: &Cx,
    passes: RangeInclusive<usize>,
    lines: Option<&Lines>,
) -> Result<(), Error> {
    let stage = Passes { decide_checks: false, lines: lines.cloned() };
    scheduler.add(Stage::of_passes(passes.start() - 1)?, Box::new(stage));
    scheduler.notify(cx, Notice::DecisionsEnd)?;
    scheduler.give_turns(cx, |run, kind, _| {
        Demand::share_if(kind == Kind::Passes && !are_over(run) && completed(run) < *passes.end())
    })
}

/// The number of passes that have ended, in this run or in one whose facts it has.
pub(crate) fn completed(run: &Run<'_>) -> usize {
    run.facts.results::<PassResult>().last().map_or(0, |result| result.passes)
}

/// Whether no further pass will end, or the run has no such stage.
pub(crate) fn are_over(run: &Run<'_>) -> bool {
    run.queue.get(Kind::Passes).is_none_or(|stage| stage.account.has_ended)
        || completed(run) == PRECISIONS.len()
}

/// Whether the floor has ended or given up, or will not run.
pub(crate) fn are_past_floor(run: &Run<'_>) -> bool {
    let current = || run.queue[Kind::Passes].jobs.iter().filter_map(|job| job.status.pass);
    are_over(run) || completed(run) > 0 || current().any(|pass| pass != FLOOR.name)
}

pub(crate) fn has_work(run: &Run<'_>) -> bool {
    !are_over(run) && !run.is_finished() && !effort::has_compared(run, Kind::Passes)
}

/// Whether a `stage` still waits for the passes that the schedule puts [before it](Stage::after_passes).
pub(crate) fn are_awaited_by(run: &Run<'_>, stage: Kind) -> bool {
    let awaited = run.queue[stage].stage.after_passes;
    awaited > 0 && completed(run) < awaited && has_work(run)
}

/// Tells the observer that the run goes on without further passes.
fn note_failure_of_passes(run: &mut Run<'_>, failure: Stop) {
    run.outlook.failure_of_passes = Some(failure);
    run.outlook.are_passes_gaining = false;
    run.update_outlook();
}

/// Tells the queue what to expect of the current pass.
fn assess_passes(run: &mut Run<'_>, job: JobId) {
    let passes = completed(run);
    // The modular pass keeps the result of each function that it completes.
    let has_ended = |extent| run.facts.results::<PassResult>().any(|it| it.extent == Some(extent));
    let awaits_fixpoint = passes <= 1 && !has_ended(Extent::Whole);
    let is_in_fixpoint = awaits_fixpoint && run.queue[job].status.pass == Some(COARSE.name);
    run.queue[job].has_partial_results =
        passes <= 1 && !has_ended(Extent::Modular) && !is_in_fixpoint;
    let expected = STEPS_PER_EDGE * estimated_edges(run.decisions.checked) as u32;
    let convergence = if awaits_fixpoint && has_ended(Extent::Modular) && is_on_cliff(run) {
        Convergence::Diverging
    } else if passes == 0 && !is_in_fixpoint
        || awaits_fixpoint && run.queue[job].account.steps < expected
    {
        Convergence::Converging
    } else if !awaits_fixpoint && favours_campaign(run) {
        Convergence::Diverging
    } else if effort::is_beyond_cached_passes(run) {
        // The cached run had as much time, and did not get further.
        Convergence::Diverging
    } else {
        Convergence::Unknown
    };
    run.queue[Kind::Passes].account.expect(convergence);
}

/// Whether the floor has lost all objects, and left many checks open. A fixpoint over the whole program then takes
/// long, and proves little more than the modular pass.
fn is_on_cliff(run: &Run<'_>) -> bool {
    run.facts.results::<Spills>().any(|it| it.is_general)
        && run.interpreted.alarms.len() > MANY_ALARMS
}

/// Whether so many checks are open that the campaign is likely to decide more of them than a refinement
/// of the first fixpoint.
fn favours_campaign(run: &Run<'_>) -> bool {
    run.features.contains(&Feature::TestInput) && run.interpreted.alarms.len() > MANY_ALARMS
}

/// Processes the newest pass result, if it is unread: reports the checks that it proves, records the
/// alarms of the others, and updates which checks are dead or blocked.
fn read_passes(run: &mut Run<'_>) {
    let Some(result) = run.facts.results::<PassResult>().last() else { return };
    if run.interpreted.latest.as_ref().is_some_and(|latest| Arc::ptr_eq(latest, &result)) {
        return;
    }
    run.verifier.observer.reads_pass();
    let reachable = &result.reachable;
    let reaches = |point: &PointId| reachable.reaches(*point);
    let (open, proved): (Vec<&Check>, Vec<&Check>) =
        run.decisions.open().partition(|check| check.targets.iter().any(reaches));
    run.outlook.passes.0 = result.passes;
    run.outlook.depth = depth::of(&run.facts);
    effort::note_pass(run);
    // The modular pass sees no whole program, so what it proves says nothing about the others.
    run.outlook.are_passes_gaining = result.passes < run.outlook.passes.1
        && (result.passes <= 1
            || result.extent == Some(Extent::Modular)
            || proved.len() * 100 >= GAIN * (open.len() + proved.len()));
    if result.domain == MemoryDomain::NAME {
        // A later pass may remove the doubt about an access.
        let all = [&run.interpreted.proved[..], &proved].concat();
        note_independent(run, &result, &all);
    }
    report_proofs(run, &proved);
    run.interpreted.proved.extend(proved);

    if covers_jumps(run, &result) {
        note_dead(run, reachable);
    }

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
        (check.id, alarms.iter().fold(first, |all, alarm| all.with(alarm.unwrap_or(&unexplained))))
    };
    run.interpreted.alarms =
        open.iter().filter(|check| check.targets.iter().any(reaches)).map(alarm).collect();
    let all = run.decisions.outcomes.len();
    run.log(format!("Abstract interpretation leaves {} of {all} checks open", open.len()));
    run.interpreted.latest = Some(result);
    run.update_outlook();
    run.block(&BTreeSet::new());
}

/// Reports those of the open `checks` that the `result` of another run on the same program proves.
pub(crate) fn adopt_proofs(run: &mut Run<'_>, result: &Arc<PassResult>, checks: &[&Check]) {
    let is_proved = |check: &&Check| !check.targets.iter().any(|&it| result.reachable.reaches(it));
    let proved = Vec::from_iter(checks.iter().copied().filter(is_proved));
    note_independent(run, result, &proved);
    report_proofs(run, &proved);
    run.interpreted.alarms.retain(|id, _| proved.iter().all(|check| check.id != *id));
}

/// Whether `result` allows for all jumps that may occur.
fn covers_jumps(run: &Run<'_>, result: &PassResult) -> bool {
    result.passes == 0 && !result.is_stand_in() || !run.decisions.may_jump_at_any_time()
}

/// Notes the proved checks that no execution gets to.
fn note_dead(run: &mut Run<'_>, reachable: &Reachable) {
    let untested = Vec::from_iter(run.interpreted.proved.iter().filter(|check| {
        !check.tests.iter().any(|&test| reachable.reaches(test))
            && !run.decisions.is_concurrent(check)
    }));
    // An operation may be executed on a path that bypasses its guard.
    let executed = reachable.executed_spans(run.decisions.checked);
    let dead = untested.iter().filter(|check| !executed.contains(&check.span));
    run.interpreted.dead.extend(dead.map(|check| check.id));
}

/// Notes which proofs by the memory domain hold whatever threads and handlers do. Only the
/// modular pass analyses the functions of threads and handlers for all arguments and all
/// contents of memory.
fn note_independent(run: &mut Run<'_>, result: &PassResult, proved: &[&Check]) {
    if !covers_jumps(run, result) {
        return;
    }
    let checked = run.decisions.checked;
    let is_modular = |result: &Arc<PassResult>| {
        result.domain == MemoryDomain::NAME && result.extent == Some(Extent::Modular)
    };
    let modular = run.facts.results().find(is_modular);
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
        let is_independent = if run.decisions.is_concurrent(check) {
            modular.as_ref().is_some_and(is_proved_by)
        } else {
            // The floor does not vouch for what only its stand-in has proved.
            !check.targets.iter().any(|&it| result.reachable.reaches(it))
                && !result.doubtful_accesses.contains(&check.span)
        };
        if is_independent {
            found.push(check.id);
        }
    }
    run.decisions.note_independent(found);
}

/// Reports checks as proved by a pass. Consecutive passes share one report.
fn report_proofs(run: &mut Run<'_>, proved: &[&Check]) {
    let proof = under_assumptions(run.decisions.checked, Outcome::proof());
    run.decisions.proved(proved, &proof);
    let found_by = Some(run.queue[Kind::Passes].stage.name.clone());
    let is_shared = |last: &SearchReport| last.found_by == found_by && last.stages.is_empty();
    if !run.searches.last().is_some_and(is_shared) {
        run.searches.push(SearchReport { found_by, ..SearchReport::new(BTreeSet::new(), proof) });
    }
}
