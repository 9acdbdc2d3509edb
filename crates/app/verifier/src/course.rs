// SPDX-License-Identifier: Apache-2.0
//! The course of a run that decides checks: it follows the schedule, and then collects the results.

use std::collections::BTreeSet;

use algo_absint::{PassResult, spot_check};
use cpa_core::{Check, Cx, Outcome, Reason, Stop, Verdict};

use crate::decisions::under_assumptions;
use crate::run::Run;
use crate::schedule::Kind;
use crate::scheduler::{Demand, Notice, Scheduler};
use crate::stages::{campaign, passes, search};
use crate::{Error, SearchReport, StageReport, Verification, effort, invariants};

/// Decides the checks of a `run` with the stages of its schedule.
pub(crate) fn verify(run: Run<'_>, cx: &Cx) -> Result<Verification, Error> {
    let mut stages = Vec::new();
    for entry in run.schedule.stages.iter().filter(|entry| entry.applies(&run.features)) {
        let stage = entry.kind.instantiate();
        stages.push((effort::limited(&run, entry, stage.profile()), stage));
    }
    let mut scheduler = Scheduler::new(run);
    stages.into_iter().for_each(|(entry, stage)| scheduler.add(entry, stage));
    let decided = decide(&mut scheduler, cx);
    decided.and(scheduler.shut_down(cx))?;
    scheduler.finish();
    explain_open_checks(&mut scheduler.run, cx);
    conclude(scheduler.run, cx)
}

/// Does all the work that needs jobs. They stay suspended.
fn decide(scheduler: &mut Scheduler<'_>, cx: &Cx) -> Result<(), Error> {
    effort::begin(&mut scheduler.run);
    scheduler.notify(cx, Notice::DecisionsBegin)?;
    follow_schedule(scheduler, cx)?;
    if let Some(lost) = effort::find_lost_proofs(&mut scheduler.run, cx)? {
        scheduler.notify(cx, Notice::ProofsLost(&lost))?;
        follow_schedule(scheduler, cx)?;
    }
    if scheduler.run.effort.wants_by_products() {
        invariants::complete(scheduler, cx);
    }
    Ok(())
}

/// Gives turns to the stages as they demand, unless an earlier run or the schedule holds them back.
fn follow_schedule(scheduler: &mut Scheduler<'_>, cx: &Cx) -> Result<(), Error> {
    scheduler.give_turns(cx, |run, kind, stage| {
        effort::demand(run, kind, || {
            if passes::are_awaited_by(run, kind) { Demand::Nothing } else { stage.demand(run, cx) }
        })
    })
}

/// Finishes the run: concludes the campaign, determines the blocked and dead checks, tests a TRUE
/// verdict by concrete runs, and assembles the result.
fn conclude(mut run: Run<'_>, cx: &Cx) -> Result<Verification, Error> {
    let campaign = campaign::conclude(&mut run)?;
    run.block_at_the_end(cx)?;
    let dead_code_cut_off = run.search_dead_code(cx)?;
    let outcome = run.outcome();
    if *outcome.verdict() == Verdict::True {
        test_interpreted_proofs(&run)?;
    }
    let Run { decisions, searches, dead, facts, interpreted, possible, outlook, log, .. } = run;
    let is_proved = *outcome.verdict() == Verdict::True && decisions.blocked.is_empty();
    let reachable = interpreted.latest.filter(|_| is_proved).map(|result| result.reachable.clone());
    Ok(Verification {
        checks: decisions.outcomes,
        dead,
        dead_code_cut_off,
        reachable,
        alarms: interpreted.alarms,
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
fn test_interpreted_proofs(run: &Run<'_>) -> Result<(), Error> {
    let (checked, checks) = (run.decisions.checked, run.decisions.checks);
    let passes = Vec::from_iter(run.facts.results::<PassResult>());
    let targets = checks.iter().flat_map(|check| &check.targets).copied();
    // Under CPA++ and BAM, the memory domain is the only analysis, and publishes no passes.
    let proves_all = run.verifier.config.explores_module();
    let proved = targets
        .filter(|&target| proves_all || passes.iter().any(|pass| !pass.reachable.reaches(target)));
    let Some(reached) = spot_check(checked, &proved.collect()) else { return Ok(()) };
    let check = checks.iter().find(|check| check.targets.contains(&reached));
    let span = check.expect("the target is that of a check").span;
    Err(Error::Contradiction(checked.location(span).to_string()))
}

/// Gives a reason to the open checks that no search has dealt with, or that were waiting for
/// their next search. A run without any result gets an unknown one, even if it has no check.
fn explain_open_checks(run: &mut Run<'_>, cx: &Cx) {
    if run.is_refuted() {
        return;
    }
    // The passes might have proved a check on which all engines have given up.
    let were_passes_cut_off = cx.check().is_err() && !passes::are_over(run);
    let is_waiting = |check: &&Check| match run.decisions.outcomes[&check.id].verdict() {
        Verdict::Unknown(Reason::Skipped | Reason::Stopped(Stop::ShareUsed)) => true,
        Verdict::Unknown(Reason::Stopped(Stop::GaveUp(_))) => were_passes_cut_off,
        Verdict::Unknown(_) | Verdict::True | Verdict::False(_) => false,
    };
    let waiting = Vec::from_iter(run.decisions.open().filter(is_waiting));
    if waiting.is_empty() && !run.searches.is_empty() {
        return;
    }
    let passes = run.queue.jobs(Kind::Passes).next().map(|job| run.queue[job].report.clone());
    let has_search = run.queue.get(Kind::Search).is_some();
    let gave_up = |why: &str| Reason::Stopped(Stop::GaveUp(why.into()));
    let reason = if let Err(limit) = cx.check() {
        Reason::Stopped(limit)
    } else if let Some(why) = run.effort.why_spared(has_search) {
        gave_up(why)
    } else if search::has_too_many_checks(run) {
        gave_up("too many checks are open for the solvers")
    } else if has_search {
        if !run.queue[Kind::Search].account.is_spent() {
            // The search has skipped the limitations that follow the first one.
            return;
        }
        Reason::Stopped(Stop::ShareUsed)
    } else if passes::completed(run) == algo_absint::PRECISIONS.len() {
        gave_up("the invariants do not exclude a failure")
    } else {
        let reason = passes.as_ref().and_then(|report| report.reason());
        reason.unwrap_or(gave_up("no stage of the schedule can prove a check"))
    };
    let outcome = under_assumptions(run.decisions.checked, Outcome::unknown(reason));
    run.decisions.report(&waiting, &outcome);
    if !has_search || run.searches.is_empty() {
        let stages = Vec::from_iter(
            passes.map(|report| StageReport { outcome: Some(outcome.clone()), ..report }),
        );
        run.searches.push(SearchReport { stages, ..SearchReport::new(BTreeSet::new(), outcome) });
    }
}
