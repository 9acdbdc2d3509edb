// SPDX-License-Identifier: Apache-2.0
//! The stage that searches for test cases, and what its findings mean for the checks.
//!
//! The first [worker] runs the user's samples. Further workers join it, up to one for each core. They
//! divide the share of the stage, so more workers take no steps from the proofs. A worker reports a
//! [`Batch`] after a fixed number of steps, and then receives what the others have discovered.

mod worker;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};

use algo_fuzz::{Finding, Plan, Report};
use cfa::{Fault, Span};
use cfa_vm::{Failure, FailureKind};
use cpa_core::{
    Assurance, Check, CheckId, CheckKind, Convergence, Counterexample, Cx, Outcome, Verdict,
};
use steps::Steps;

pub(crate) use self::worker::Batch;
use self::worker::{Focus, Message};
use crate::attribution::{check_of, is_about_argument, is_exact, is_within};
use crate::decisions::under_assumptions;
use crate::queue::{Event, JobId};
use crate::run::Run;
use crate::schedule::Kind;
use crate::search::is_limitation;
use crate::unsequenced::hiding_checks;
use crate::{Error, SearchReport};

/// A further worker starts each time that the campaign has taken so many steps. Each compiles the
/// program, which a short campaign would not repay.
const STEPS_PER_WORKER: Steps = Steps::mega(300);
/// The campaign has stalled once its steps have grown by this factor since a run last covered a new
/// block or failed a new check.
const STALLING_FACTOR: u32 = 3;
/// The steps without progress after which a stalled campaign ends, if no other stage has work.
const LAST_PATIENCE: Steps = Steps::mega(300);
/// The least steps of the campaign in a run that resumes from the cache. It starts with the cached corpus.
const RESUMED_STEPS: Steps = Steps::mega(500);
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

/// The state of the campaign within a run.
#[derive(Default)]
pub(crate) struct Tests {
    /// The channel to each worker that has started.
    workers: Vec<Sender<Message>>,
    /// For each possible worker, the messages that it gets at its start or at the end of its next batch.
    unsent: Vec<Vec<Message>>,
    /// The number of checks that the campaign has aimed at since the program was last compiled.
    aimed_at: Option<usize>,
    /// Whether the campaign alone is no reason to continue the run.
    pub(crate) has_given_up: bool,
    pub(crate) results: CampaignResults,
}

impl Tests {
    /// A campaign that has not started. One worker suffices for a program without any input.
    pub(crate) fn new(takes_input: bool, has_choices: bool, cores: usize) -> Self {
        let unsent = vec![Vec::new(); if takes_input || has_choices { cores } else { 1 }];
        Self {
            unsent,
            results: CampaignResults { takes_input, ..Default::default() },
            ..Self::default()
        }
    }

    /// Lets all workers aim at the `operations` that have lost their proofs.
    pub(crate) fn suspect(&mut self, operations: Arc<[Span]>) {
        self.has_given_up = false;
        for unsent in &mut self.unsent {
            unsent.push(Message::Suspects(Arc::clone(&operations)));
        }
    }

    /// Sends a worker its messages. The worker must be paused, so that their arrival does not depend on timing.
    fn deliver(&mut self, worker: usize) {
        for message in self.unsent[worker].drain(..) {
            // A worker that has ended needs none.
            _ = self.workers[worker].send(message);
        }
    }
}

impl<'a> Run<'a> {
    /// Whether a check lacks a test case, or the user wants coverage or the runs of the samples.
    pub(crate) fn has_work_for_campaign(&self) -> bool {
        let Some(testing) = &self.verifier.testing else { return false };
        let awaits_samples = testing.plan.has_samples() && self.campaign.results.report.is_none();
        awaits_samples
            || testing.is_coverage_wanted
            || !self.has_repeated_campaign() && self.wants_test_cases()
    }

    /// Whether a run that resumes has decided all that the cached run has, and its campaign has then had
    /// time for the checks that were open.
    fn has_repeated_campaign(&self) -> bool {
        if self.is_comparing() {
            return self.has_compared(Kind::Campaign);
        }
        !self.set_aside.is_empty()
            && self.is_finished()
            && self.queue[Kind::Campaign].account.steps >= RESUMED_STEPS
    }

    /// Whether the campaign has work and still covers new code.
    pub(crate) fn is_campaign_progressing(&self) -> bool {
        self.campaign.results.takes_input
            && self.queue.next_job(Kind::Campaign).is_some()
            && !self.has_campaign_stalled()
            && !self.has_repeated_campaign()
            && self.wants_test_cases()
    }

    fn has_campaign_stalled(&self) -> bool {
        let account = &self.queue[Kind::Campaign].account;
        self.campaign.results.report.is_some()
            && account.steps >= account.steps_at_reward * STALLING_FACTOR
    }

    /// Starts the next worker, if one is due.
    pub(crate) fn start_campaign_worker(&mut self, cx: &Cx) -> Result<(), Error> {
        let Tests { workers, unsent, results, .. } = &self.campaign;
        let index = workers.len();
        let may_join = results.report.is_some()
            && index < unsent.len()
            && self.queue.next_job(Kind::Campaign).is_some()
            && self.queue[Kind::Campaign].account.steps >= STEPS_PER_WORKER * index as u32;
        let Some(testing) = self.verifier.testing.clone().filter(|_| index == 0 || may_join) else {
            return Ok(());
        };
        if index == 0 && testing.plan.has_samples() {
            // A sample earns nothing until it has ended. The first batch sets the usual share.
            self.queue[Kind::Campaign].account.expect(Convergence::Converging);
        }
        let (sender, messages) = mpsc::channel();
        self.campaign.workers.push(sender);
        self.campaign.deliver(index);
        let id = self.queue.add_job(Kind::Campaign);
        // The samples that have run are reported even if a later one is cut off.
        self.queue[id].has_partial_results = index == 0;
        self.queue.start(cx, id, move |job| {
            worker::fuzz(job, &testing.plan, index, &messages);
            Ok(Default::default())
        })
    }

    pub(crate) fn commit_campaign(
        &mut self,
        cx: &Cx,
        job: JobId,
        event: Event,
    ) -> Result<(), Error> {
        let Event::Tested(batch) = event else { return event.into_result() };
        let Batch { findings, discoveries, report } = *batch;
        // From now on, running ahead is worth more than a finding that is cut off in its minimisation.
        self.queue[job].has_partial_results = self.queue.cores == 1;
        if discoveries.is_progress {
            self.queue[Kind::Campaign].account.reward();
        }
        let discoveries = Arc::new(discoveries);
        for (worker, unsent) in self.campaign.unsent.iter_mut().enumerate() {
            if worker != job.index {
                unsent.push(Message::Discoveries(Arc::clone(&discoveries)));
            }
        }
        findings.into_iter().for_each(|finding| self.accept(cx, finding));
        if let Some(report) = report {
            self.campaign.results.report = Some(report.into());
            self.verifier.observer.tested(&self.campaign.results);
        }
        self.refocus();
        self.campaign.deliver(job.index);

        let has_stalled = self.has_campaign_stalled();
        let convergence = if has_stalled { Convergence::Diverging } else { Convergence::Unknown };
        let entry = &mut self.queue[Kind::Campaign];
        entry.account.expect(convergence);
        self.campaign.has_given_up =
            has_stalled && entry.account.fruitless_steps() >= LAST_PATIENCE;
        // Later stages wait for a stage without time slices.
        entry.account.has_ended |= self.campaign.has_given_up && entry.stage.time_slice.is_none();
        self.outlook.is_coverage_growing = self.campaign.results.takes_input && !has_stalled;
        self.update_outlook();
        Ok(())
    }

    fn wants_test_cases(&self) -> bool {
        self.decisions.checks.iter().any(|check| self.lacks_test_case(check))
    }

    /// Whether the campaign should still aim at `check`. That holds if the check is unknown, or if
    /// it is violated in a program with input and no test case shows its full effect yet.
    fn lacks_test_case(&self, check: &Check) -> bool {
        match self.decisions.outcomes[&check.id].verdict() {
            Verdict::True => false,
            Verdict::False(_) => {
                // A buffer that is too small for `fgets` is a violation at once, but only a long line shows it.
                // Another input for a fault of the old version may be a regression.
                let may_get_worse = |finding: &Arc<Finding>| {
                    is_about_argument(&finding.failure)
                        || self.is_comparing() && !finding.is_regression()
                };
                let CampaignResults { takes_input, findings, .. } = &self.campaign.results;
                *takes_input && findings.get(&check.id).is_none_or(may_get_worse)
            }
            Verdict::Unknown(_) => true,
        }
    }

    /// Tells the campaign which checks are left, if they have become noticeably fewer.
    fn refocus(&mut self) {
        let checks = self.decisions.checks;
        let open = Vec::from_iter(checks.iter().filter(|check| self.lacks_test_case(check)));
        let is_current = |known: usize| open.len() * 100 >= known * (100 - REFOCUS_PERCENTAGE);
        if self.campaign.aimed_at.is_some_and(is_current) {
            return;
        }
        self.campaign.aimed_at = Some(open.len());
        // A run must still end at a violation that it does not survive.
        let needs_no_guard = |check: &Check, fault: Fault| match self.decisions.outcomes[&check.id]
            .verdict()
        {
            Verdict::True => true,
            Verdict::False(run) => run.is_test_case && FailureKind::Fault(fault).is_survivable(),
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
        for unsent in &mut self.campaign.unsent {
            unsent.retain(|message| !matches!(message, Message::Focus(_)));
            unsent.push(Message::Focus(Arc::clone(&focus)));
        }
    }

    /// Attributes the fuzzer's `finding` to a check and reports that check as violated, unless it
    /// already has a more informative violation. A fault that was not selected for checking is
    /// at most a warning.
    fn accept(&mut self, cx: &Cx, finding: Finding) {
        let (finding, checked) = (Arc::new(finding), self.decisions.checked);
        let is_checked = match finding.failure.kind {
            FailureKind::Fault(fault) => checked.options.faults.contains(&fault),
            FailureKind::Assertion => true,
        };
        if !is_checked {
            // A comparison cannot tell whether a warning is new.
            if finding.failure.kind == FailureKind::Fault(Fault::UninitializedRead)
                && !self.is_comparing()
            {
                self.campaign.results.warnings.entry(finding.failure.span).or_insert(finding);
            }
            return;
        }
        let outcomes = &self.decisions.outcomes;
        let is_proved = |check: &Check| outcomes[&check.id].is_proof();
        let Some(check) = check_of(self.decisions.checks, &finding.failure, is_proved) else {
            // Two workers may find the same failure before they hear of each other.
            let key = |it: &Finding| (it.failure.span, it.failure.kind, it.severity());
            let is_known = self.campaign.results.unlisted.iter().any(|it| key(it) == key(&finding));
            let is_old = self.is_comparing() && !finding.is_regression();
            if finding.failure.kind != FailureKind::Assertion && !is_known && !is_old {
                self.campaign.results.unlisted.push(finding);
            }
            return;
        };
        let rank = |it: &Finding| (!it.is_regression(), it.severity());
        let is_news = match self.campaign.results.findings.get(&check.id) {
            Some(known) => rank(&finding) < rank(known),
            None => is_proved(check) || self.lacks_test_case(check),
        };
        if !is_news {
            return;
        }
        if is_proved(check) && is_exact(check, &finding.failure) && self.is_within_proofs(&finding)
        {
            self.campaign.results.contradicted.insert(check.id);
        }
        let path = if is_proved(check) { None } else { self.path_of(cx, &finding, check) };
        if path.is_none() {
            self.campaign.results.findings.insert(check.id, finding);
            self.verifier.observer.tested(&self.campaign.results);
        }
        let run = path.unwrap_or(Counterexample { is_test_case: true, ..Default::default() });
        let violation = Outcome::conclude(Verdict::False(run), Assurance::full(), Vec::new());
        let violation = under_assumptions(checked, violation);
        self.decisions.refuted(check, &violation);
        let reached = [(check.id, self.queue[Kind::Campaign].stage.name.clone())].into();
        self.searches
            .push(SearchReport { reached, ..SearchReport::new(BTreeSet::new(), violation) });
    }

    /// The path of a `finding` in a harness, if the models of the library lead to the same `check`.
    fn path_of(&self, cx: &Cx, finding: &Finding, check: &Check) -> Option<Counterexample> {
        let CampaignResults { takes_input, findings, .. } = &self.campaign.results;
        let is_harness = finding.choices.needs_harness(*takes_input);
        if !is_harness || *takes_input || findings.contains_key(&check.id) {
            return None;
        }
        let program = self.loaded.program();
        finding.choices.path(cx, program, &check.locations(program).collect())
    }

    /// Whether the run of `finding` meets the assumptions of proofs: no undefined behaviour has
    /// happened earlier, and the input is not too long.
    fn is_within_proofs(&self, finding: &Finding) -> bool {
        let bound = self.verifier.testing.as_ref().and_then(|testing| testing.max_proved_input);
        finding.earlier_failure.is_none()
            && bound.is_none_or(|bound| finding.case.input.len() <= bound)
    }

    /// Whether abstract interpretation contradicts the `failure` of a test case: `check` forbids
    /// exactly this failure, and was proved although its operation is reachable.
    fn is_excluded(&self, check: &Check, failure: &Failure) -> bool {
        let Some(reachable) = self.reachable() else { return false };
        // In a program with signal handlers, the argument of a call may have a check of its own. The
        // check of the call then holds only because the check of the argument fails first.
        let related = self.decisions.checks.iter().filter(|other| is_within(other, failure));
        is_exact(check, failure)
            && check.tests.iter().any(|&test| reachable.reaches(test))
            && !related.flat_map(|other| &other.targets).any(|&target| reachable.reaches(target))
    }

    /// Whether a proof of `check` may hold only because another operand of its expression fails first. A test
    /// case may take the operands in the other order.
    fn may_be_hidden(&self, check: &Check) -> bool {
        let is_open =
            |other: &&Check| other.id != check.id && !self.decisions.outcomes[&other.id].is_proof();
        let open = Vec::from_iter(self.decisions.checks.iter().filter(is_open));
        let is_covered = |index| self.reachable().is_some_and(|it| it.covers_both_orders(index));
        !hiding_checks(self.decisions.checked, &[check], &open, is_covered).is_empty()
    }

    /// Ends the campaign and returns its results, noting each finding that contradicts a proof by
    /// abstract interpretation. Fails if an unmutated sample contradicts a proof and no unchecked
    /// operation can explain that.
    ///
    /// # Errors
    /// If a sample contradicts a proof that rests on no unchecked operation.
    pub(crate) fn end_campaign(&mut self) -> Result<CampaignResults, Error> {
        for worker in self.queue.jobs(Kind::Campaign) {
            self.outlook.search_time += self.queue[worker].report.cpu_time;
        }
        self.update_outlook();
        let mut results = std::mem::take(&mut self.campaign).results;
        let checks = self.decisions.checks;
        let is_unchecked =
            |check: &Check| is_limitation(check) && !self.decisions.outcomes[&check.id].is_proof();
        let has_unchecked_operations = checks.iter().any(is_unchecked);
        for (check, finding) in
            checks.iter().filter_map(|check| Some((check, results.findings.get(&check.id)?)))
        {
            if self.is_excluded(check, &finding.failure) && self.is_within_proofs(finding) {
                results.contradicted.insert(check.id);
            }
            if results.contradicted.contains(&check.id) && self.may_be_hidden(check) {
                results.contradicted.remove(&check.id);
            }
            if results.contradicted.contains(&check.id)
                && finding.sample.is_some()
                && !has_unchecked_operations
            {
                return Err(Error::Contradiction(
                    self.decisions.checked.location(check.span).to_string(),
                ));
            }
        }
        Ok(results)
    }
}
