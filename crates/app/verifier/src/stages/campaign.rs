// SPDX-License-Identifier: Apache-2.0
//! The stage that searches for test cases, and what its findings mean for the checks.
//!
//! The first [worker] runs the user's samples. Further workers join it, up to one for each core. They
//! divide the share of the stage, so more workers take no steps from the proofs. A worker reports a
//! [`Batch`] after a fixed number of steps, and then receives what the others have discovered.

mod attribution;
mod head_start;
mod worker;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};

use algo_fuzz::{Finding, Plan, Report};
use cfa::{Category, Fault, Span};
use cfa_vm::{Failure, FailureKind};
use cpa_core::{
    Assurance, Check, CheckId, CheckKind, Convergence, Counterexample, Cx, Outcome, Verdict,
};
use steps::Steps;

use self::attribution::{check_of, is_about_argument, is_exact, is_trap_of, is_within};
use self::head_start::Paused;
pub use self::head_start::{EarlyResults, HeadStart};
use self::worker::{Batch, Focus, Message};
use super::search;
use crate::decisions::{is_limitation, under_assumptions};
use crate::features::Feature;
use crate::queue::{Event, JobId};
use crate::run::Run;
use crate::schedule::Kind;
use crate::scheduler::{Demand, Notice, Schedulable};
use crate::unsequenced::hiding_checks;
use crate::{Error, SearchReport, effort};

/// A further worker starts each time that the campaign has taken so many steps. Each compiles the
/// program, which a short campaign would not repay.
const STEPS_PER_WORKER: Steps = Steps::mega(300);
/// The campaign has stalled once its steps have grown by this factor since a run last covered a new
/// block or failed a new check.
const STALLING_FACTOR: u32 = 3;
/// The same for a unit test, which has no other use for the time.
const UNIT_TEST_FACTOR: u32 = 8;
/// A campaign that comes first keeps most of the steps until they have grown by this factor.
const LEADING_FACTOR: u32 = 2;
/// The steps without progress after which a stalled campaign ends, if no other stage has work.
const LAST_PATIENCE: Steps = Steps::mega(300);
/// The percentage by which the number of checks that the campaign aims at must shrink before the
/// program is recompiled with fewer guards.
const REFOCUS_PERCENTAGE: usize = 10;

/// How a run searches for test cases.
pub struct Testing {
    /// The program for execution, and the test cases to start from.
    pub plan: Plan,
    /// The greatest length of an input for which proofs hold, if there is one. Test cases may be longer.
    pub max_proved_input: Option<usize>,
    /// Whether the program is run even if all its checks are proved.
    pub is_coverage_wanted: bool,
}

/// What the search for test cases has found out.
#[derive(Clone, Debug, Default)]
pub struct CampaignResults {
    /// For each check that a test case has failed, that test case.
    pub findings: BTreeMap<CheckId, Arc<Finding>>,
    /// The findings that belong to no check, although their fault is to be checked.
    pub unlisted: Vec<Arc<Finding>>,
    /// The failures of inner calls that the old version does not have, and for which no input is known.
    pub unlifted: Vec<Arc<Finding>>,
    /// The uses of uninitialised values by their places, if that fault is not to be checked.
    pub warnings: BTreeMap<Span, Arc<Finding>>,
    /// The checks that have both a proof and a test case within the bounds of that proof.
    pub contradicted: BTreeSet<CheckId>,
    /// Whether the program may read any part of a test case, such as arguments, standard input or
    /// files.
    pub takes_input: bool,
    /// The samples, coverage and corpus of the campaign; `None` if the campaign has not started.
    pub report: Option<Arc<Report>>,
}

/// The state of the stage.
#[derive(Default)]
pub(super) struct Campaign {
    /// The channel to each worker that has started.
    workers: Vec<Sender<Message>>,
    /// For each possible worker, the messages that it gets at its start or at the end of its next batch.
    unsent: Vec<Vec<Message>>,
    /// The number of checks that the campaign has aimed at since the program was last compiled.
    aimed_at: Option<usize>,
    /// Whether the campaign alone is no reason to continue the run.
    has_given_up: bool,
}

impl<'a> Schedulable<'a> for Campaign {
    /// There is work if a check lacks a test case, or the user wants coverage or the runs of the samples.
    fn demand(&self, run: &Run<'a>, _: &Cx) -> Demand {
        let Some(testing) = &run.verifier.testing else { return Demand::Nothing };
        let awaits_samples = testing.plan.has_samples() && run.tested.report.is_none();
        let has_work = awaits_samples
            || testing.is_coverage_wanted
            || !effort::has_fuzzed_enough(run) && wants_test_cases(run);
        // No other stage may be left to find a bug.
        let is_dispensable = self.has_given_up && !search::has_too_many_checks(run);
        if has_work && is_dispensable { Demand::Background } else { Demand::share_if(has_work) }
    }

    fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error> {
        self.start_worker(run, cx)?;
        Ok(run.queue.next_job_or_end(Kind::Campaign))
    }

    fn commit(
        &mut self,
        run: &mut Run<'a>,
        cx: &Cx,
        job: JobId,
        event: Event,
    ) -> Result<(), Error> {
        let Batch { findings, discoveries, report } = match event.into_message() {
            Ok(batch) => batch,
            Err(event) => return event.into_result(),
        };
        // From now on, running ahead is worth more than a finding that is cut off in its minimisation.
        run.queue[job].has_partial_results = run.queue.cores == 1;
        if discoveries.is_progress {
            run.queue[Kind::Campaign].account.reward();
        }
        let discoveries = Arc::new(discoveries);
        for (worker, unsent) in self.unsent.iter_mut().enumerate() {
            if worker != job.index {
                unsent.push(Message::Discoveries(Arc::clone(&discoveries)));
            }
        }
        findings.into_iter().for_each(|finding| accept(run, cx, finding));
        if let Some(report) = report {
            run.tested.report = Some(report.into());
            effort::note_report(run);
            run.verifier.observer.tested(&run.tested);
        }
        self.refocus(run);
        self.deliver(job.index);

        let has_stalled = has_stalled(run);
        let convergence = if has_stalled {
            Convergence::Diverging
        } else if run.features.contains(&Feature::BugsFirst) && !is_fruitless(run, LEADING_FACTOR) {
            Convergence::Converging
        } else {
            Convergence::Unknown
        };
        let entry = &mut run.queue[Kind::Campaign];
        entry.account.expect(convergence);
        self.has_given_up = has_stalled && entry.account.fruitless_steps() >= LAST_PATIENCE;
        // Later stages wait for a stage without time slices.
        entry.account.has_ended |= self.has_given_up && entry.stage.time_slice.is_none();
        run.outlook.is_coverage_growing = run.tested.takes_input && !has_stalled;
        run.update_outlook();
        Ok(())
    }

    fn notice(&mut self, run: &mut Run<'a>, cx: &Cx, notice: Notice<'_>) -> Result<(), Error> {
        match notice {
            Notice::DecisionsBegin => {
                let testing = run.verifier.testing.as_ref();
                run.decisions.has_only_own_inputs =
                    testing.is_some_and(|it| it.plan.has_only_own_inputs());
                // One worker suffices for a program without any input.
                let has_input =
                    run.tested.takes_input || run.features.contains(&Feature::TestChoices);
                self.unsent = vec![Vec::new(); if has_input { run.queue.cores } else { 1 }];
                if let Some(paused) = run.verifier.head_start.as_deref().and_then(HeadStart::take) {
                    self.resume(run, cx, paused);
                }
            }
            Notice::ProofsLost(operations) => {
                self.has_given_up = false;
                let message = Message::Suspects(operations.into());
                self.unsent.iter_mut().for_each(|unsent| unsent.push(message.clone()));
            }
            _ => {}
        }
        Ok(())
    }
}

impl Campaign {
    /// Takes over the worker of a head start, and what that has found.
    fn resume(&mut self, run: &mut Run<'_>, cx: &Cx, paused: Paused) {
        let Paused { entry, messages, meter, findings, report } = paused;
        steps::advance(entry.account.steps);
        run.meter.take_over(&meter);
        let own = &mut run.queue[Kind::Campaign];
        own.account.resume(&entry.account);
        own.jobs = entry.jobs;
        if report.is_none() {
            // The samples are still running.
            own.account.expect(Convergence::Converging);
        }
        self.workers.push(messages);
        findings.into_iter().for_each(|finding| accept(run, cx, finding));
        run.tested.report = report;
        run.verifier.observer.tested(&run.tested);
        self.refocus(run);
        self.deliver(0);
    }

    /// Starts the next worker, if one is due.
    fn start_worker(&mut self, run: &mut Run<'_>, cx: &Cx) -> Result<(), Error> {
        let index = self.workers.len();
        let may_join = run.tested.report.is_some()
            && index < self.unsent.len()
            && run.queue.next_job(Kind::Campaign).is_some()
            && run.queue[Kind::Campaign].account.steps >= STEPS_PER_WORKER * index as u32;
        let Some(testing) = run.verifier.testing.clone().filter(|_| index == 0 || may_join) else {
            return Ok(());
        };
        if index == 0 && testing.plan.has_samples() {
            // A sample earns nothing until it has ended. The first batch sets the usual share.
            run.queue[Kind::Campaign].account.expect(Convergence::Converging);
        }
        let (sender, messages) = mpsc::channel();
        self.workers.push(sender);
        self.deliver(index);
        let id = run.queue.add_job(Kind::Campaign);
        // The samples that have run are reported even if a later one is cut off.
        run.queue[id].has_partial_results = index == 0;
        run.queue.start(cx, id, move |job| {
            worker::fuzz(job, &testing.plan, index, &messages);
            Ok(Default::default())
        })
    }

    /// Sends a worker its messages. The worker must be paused, so that their arrival does not depend on timing.
    fn deliver(&mut self, worker: usize) {
        for message in self.unsent[worker].drain(..) {
            // A worker that has ended needs none.
            _ = self.workers[worker].send(message);
        }
    }

    /// Tells the campaign which checks are left, if they have become noticeably fewer.
    fn refocus(&mut self, run: &Run<'_>) {
        let checks = run.decisions.checks;
        let open = Vec::from_iter(checks.iter().filter(|check| lacks_test_case(run, check)));
        let is_current = |known: usize| open.len() * 100 >= known * (100 - REFOCUS_PERCENTAGE);
        if self.aimed_at.is_some_and(is_current) {
            return;
        }
        self.aimed_at = Some(open.len());
        // A run must still end at a violation that it does not survive.
        let needs_no_guard =
            |check: &Check, fault: Fault| match run.decisions.outcomes[&check.id].verdict() {
                Verdict::True => !is_unit_test(run),
                Verdict::False(found) => {
                    found.is_test_case && FailureKind::Fault(fault).is_survivable()
                }
                Verdict::Unknown(_) => false,
            };
        let skipped =
            HashSet::<(Span, Fault)>::from_iter(checks.iter().filter_map(
                |check| match check.kind {
                    CheckKind::Fault(fault) if needs_no_guard(check, fault) => {
                        Some((check.span, fault))
                    }
                    _ => None,
                },
            ));
        let focus =
            Arc::new(Focus { skipped, open: open.iter().map(|check| check.span).collect() });
        for unsent in &mut self.unsent {
            unsent.retain(|message| !matches!(message, Message::Focus(_)));
            unsent.push(Message::Focus(Arc::clone(&focus)));
        }
    }
}

/// Whether the campaign has work and still covers new code.
pub(super) fn is_progressing(run: &Run<'_>) -> bool {
    run.tested.takes_input
        && run.queue.next_job(Kind::Campaign).is_some()
        && !has_stalled(run)
        && !effort::has_fuzzed_enough(run)
        && wants_test_cases(run)
}

/// Whether the program is a unit test. Its proofs hold only for its own values, so they tell the campaign nothing.
fn is_unit_test(run: &Run<'_>) -> bool {
    run.verifier.testing.as_ref().is_some_and(|it| it.plan.is_unit_test())
}

fn has_stalled(run: &Run<'_>) -> bool {
    is_fruitless(run, if is_unit_test(run) { UNIT_TEST_FACTOR } else { STALLING_FACTOR })
}

/// Whether the steps of the campaign have grown by `factor` since its latest progress.
fn is_fruitless(run: &Run<'_>, factor: u32) -> bool {
    let account = &run.queue[Kind::Campaign].account;
    run.tested.report.is_some() && account.steps >= account.steps_at_reward * factor
}

fn wants_test_cases(run: &Run<'_>) -> bool {
    is_unit_test(run) || run.decisions.checks.iter().any(|check| lacks_test_case(run, check))
}

/// Whether the campaign should still aim at `check`. That holds if the check is unknown, or if
/// it is violated in a program with input and no test case shows its full effect yet.
fn lacks_test_case(run: &Run<'_>, check: &Check) -> bool {
    match run.decisions.outcomes[&check.id].verdict() {
        Verdict::True => is_unit_test(run),
        Verdict::False(_) => {
            // A buffer that is too small for `fgets` is a violation at once, but only a long line shows it.
            // Another input for a fault of the old version may be a regression.
            let may_get_worse = |finding: &Arc<Finding>| {
                is_about_argument(&finding.failure) || run.effort.disregards(finding)
            };
            let CampaignResults { takes_input, findings, .. } = &run.tested;
            *takes_input && findings.get(&check.id).is_none_or(may_get_worse)
        }
        Verdict::Unknown(_) => true,
    }
}

/// Attributes the fuzzer's `finding` to a check and reports that check as violated, unless it
/// already has a more informative violation. A fault that was not selected for checking is
/// at most a warning.
fn accept(run: &mut Run<'_>, cx: &Cx, finding: Finding) {
    let (finding, checked) = (Arc::new(finding), run.decisions.checked);
    if finding.case.inner.is_some() {
        run.tested.unlifted.push(finding);
        return run.verifier.observer.tested(&run.tested);
    }
    let is_checked = match finding.failure.kind {
        FailureKind::Fault(fault) => checked.options.faults.contains(&fault),
        FailureKind::Assertion => true,
    };
    if !is_checked {
        if finding.failure.kind == FailureKind::Fault(Fault::UninitializedRead)
            && run.effort.wants_by_products()
        {
            run.tested.warnings.entry(finding.failure.span).or_insert(finding);
        }
        return;
    }
    let outcomes = &run.decisions.outcomes;
    let is_proved = |check: &Check| outcomes[&check.id].is_proof();
    let Some(check) = check_of(checked, run.decisions.checks, &finding.failure, is_proved) else {
        // Two workers may find the same failure before they hear of each other.
        let key = |it: &Finding| (it.failure.span, it.failure.kind, it.severity());
        let is_known = run.tested.unlisted.iter().any(|it| key(it) == key(&finding));
        let is_old = run.effort.disregards(&finding);
        if finding.failure.kind != FailureKind::Assertion && !is_known && !is_old {
            run.tested.unlisted.push(finding);
        }
        return;
    };
    let rank = |it: &Finding| (!it.is_regression(), it.severity());
    let is_news = match run.tested.findings.get(&check.id) {
        Some(known) => rank(&finding) < rank(known),
        None => is_proved(check) || lacks_test_case(run, check),
    };
    if !is_news {
        return;
    }
    if is_proved(check) && is_exact(check, &finding.failure) && is_within_proofs(run, &finding) {
        run.tested.contradicted.insert(check.id);
    }
    let path = if is_proved(check) { None } else { path_of(run, cx, &finding, check) };
    if path.is_none() {
        run.tested.findings.insert(check.id, finding);
        run.verifier.observer.tested(&run.tested);
    }
    let witness = path.unwrap_or(Counterexample { is_test_case: true, ..Default::default() });
    let violation = Outcome::conclude(Verdict::False(witness), Assurance::full(), Vec::new());
    let violation = under_assumptions(checked, violation);
    run.decisions.refuted(check, &violation);
    let reached = [(check.id, run.queue[Kind::Campaign].stage.name.clone())].into();
    run.searches.push(SearchReport { reached, ..SearchReport::new(BTreeSet::new(), violation) });
}

/// The path of a `finding` in a harness, if the models of the library lead to the same `check`.
fn path_of(run: &Run<'_>, cx: &Cx, finding: &Finding, check: &Check) -> Option<Counterexample> {
    let CampaignResults { takes_input, findings, .. } = &run.tested;
    let is_harness = finding.choices.needs_harness(*takes_input);
    // A path would only show that the stack may overflow, or have a step for each of its frames.
    let is_about_stack = check.kind.category() == Some(Category::Stack);
    if !is_harness || is_about_stack || *takes_input || findings.contains_key(&check.id) {
        return None;
    }
    let program = run.loaded.program();
    finding.choices.path(cx, program, &check.locations(program).collect())
}

/// Whether the run of `finding` meets the assumptions of proofs: no undefined behaviour can have
/// happened earlier, the input is not too long, and no call has other arguments than the program gives it.
fn is_within_proofs(run: &Run<'_>, finding: &Finding) -> bool {
    let bound = run.verifier.testing.as_ref().and_then(|testing| testing.max_proved_input);
    let mut inputs = finding.case.earlier_inputs.iter().chain([&finding.case.input]);
    let mut behaviours = run.decisions.checked.module.behaviours.values();
    finding.earlier_failure.is_none()
        && !finding.has_lost_bounds
        && !behaviours.any(|it| it.contains(cfa::Behaviour::DividesBlock))
        && !finding.case.is_varied()
        && bound.is_none_or(|bound| inputs.all(|it| it.len() <= bound))
}

/// Whether abstract interpretation contradicts the `failure` of a test case: `check` forbids
/// exactly this failure, and was proved although its operation is reachable.
fn is_excluded(run: &Run<'_>, check: &Check, failure: &Failure) -> bool {
    let Some(reachable) = run.reachable() else { return false };
    // In a program with signal handlers, the argument of a call may have a check of its own. The
    // check of the call then holds only because the check of the argument fails first.
    let related = run.decisions.checks.iter().filter(|other| is_within(other, failure));
    is_exact(check, failure)
        && check.tests.iter().any(|&test| reachable.reaches(test))
        && !related.flat_map(|other| &other.targets).any(|&target| reachable.reaches(target))
}

/// Whether a proof of `check` may hold only because another operand of its expression fails first. A test
/// case may take the operands in the other order.
fn may_be_hidden(run: &Run<'_>, check: &Check) -> bool {
    let is_open =
        |other: &&Check| other.id != check.id && !run.decisions.outcomes[&other.id].is_proof();
    let open = Vec::from_iter(run.decisions.checks.iter().filter(is_open));
    let is_covered = |index| run.reachable().is_some_and(|it| it.covers_both_orders(index));
    !hiding_checks(run.decisions.checked, &[check], &open, is_covered).is_empty()
}

/// Takes the results of a campaign whose workers have ended, noting each finding that contradicts a proof by
/// abstract interpretation. Fails if an unmutated sample contradicts a proof and no unchecked
/// operation can explain that.
///
/// # Errors
/// If a sample contradicts a proof that rests on no unchecked operation.
pub(crate) fn conclude(run: &mut Run<'_>) -> Result<CampaignResults, Error> {
    for worker in run.queue.jobs(Kind::Campaign) {
        run.outlook.search_time += run.queue[worker].report.cpu_time;
    }
    run.update_outlook();
    let mut results = std::mem::take(&mut run.tested);
    let checks = run.decisions.checks;
    let is_unchecked =
        |check: &Check| is_limitation(check) && !run.decisions.outcomes[&check.id].is_proof();
    let has_unchecked_operations = checks.iter().any(is_unchecked);
    for (check, finding) in
        checks.iter().filter_map(|check| Some((check, results.findings.get(&check.id)?)))
    {
        if is_excluded(run, check, &finding.failure) && is_within_proofs(run, finding) {
            results.contradicted.insert(check.id);
        }
        let is_open_trap =
            |other: &Check| is_trap_of(other, &finding.failure) && is_unchecked(other);
        if results.contradicted.contains(&check.id)
            && (may_be_hidden(run, check) || checks.iter().any(is_open_trap))
        {
            results.contradicted.remove(&check.id);
        }
        if results.contradicted.contains(&check.id)
            && finding.sample.is_some()
            && !has_unchecked_operations
        {
            return Err(Error::Contradiction(
                run.decisions.checked.location(check.span).to_string(),
            ));
        }
    }
    Ok(results)
}
