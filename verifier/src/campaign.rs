// SPDX-License-Identifier: Apache-2.0
//! The turns of the search for test cases, and what its findings mean for the checks.
//!
//! The samples run before anything else. After that, the campaign gets a turn before each turn of the
//! opening and before each epoch. Its steps stay in proportion to the steps of all other analyses, and it hands a
//! turn back early if it has stalled.
//!
//! A user who gives samples asks for bugs, so the campaign then keeps ahead of the other analyses. Without
//! samples it delays no pass by more than a short first turn, since a pass proves nothing until it ends.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use algo_campaign::{Campaign, Finding, Plan, Report};
use cfa::{Fault, Span};
use cfa_vm::{Failure, FailureKind};
use cpa_core::{Assurance, Check, CheckId, CheckKind, Counterexample, Cx, Outcome, Verdict};
use steps::{Steps, Stopwatch};

use crate::attribution::{check_of, is_about_argument, is_exact, is_within};
use crate::decisions::under_assumptions;
use crate::resources::thread_time;
use crate::search::{Run, is_limitation};
use crate::{Activity, Error, SearchReport, Work};

/// The name under which the campaign appears among the stages.
const STAGE: &str = "fuzzing";
/// The campaign gets this part of the steps of the other analyses. With samples it gets as many as they do.
/// A step of the campaign takes two to three times as long as a step of a pass.
const SHARE_WITHOUT_SAMPLES: f64 = 0.2;
/// The steps that it gets beyond its share before a search, whose counterexamples are no test cases.
const HEAD_START: Steps = Steps::giga(1);
/// The steps that the campaign gets beyond its share if there are samples.
const HEAD_START_WITH_SAMPLES: Steps = Steps::giga(3);
/// Without samples, the campaign gets a turn before passes only until it has had these steps.
const STEPS_BEFORE_PASSES: Steps = Steps::mega(250);
/// The minimum number of steps for which the campaign takes a turn.
const SHORTEST_TURN: Steps = Steps::mega(50);
/// A stalled campaign continues for the steps of its turn divided by this number. If all other
/// analyses have used fewer steps than the turn has, their steps are divided instead.
const PATIENCE_PART: u32 = 2;
/// The steps without progress after which a stalled campaign ends its last turn.
const LAST_PATIENCE: Steps = Steps::mega(300);
/// A program without input is run only if the other analyses have not decided it in these steps.
const DELAY_WITHOUT_INPUT: Steps = Steps::giga(2);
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
    /// The checks that have both a proof and a test case within the bounds of that proof.
    pub contradicted: BTreeSet<CheckId>,
    /// Whether the program may read any part of a test case, such as arguments, standard input or
    /// files.
    pub takes_input: bool,
    /// The samples, coverage and corpus of the campaign; `None` if the campaign has not started.
    pub report: Option<Arc<Report>>,
}

/// The state of fuzzing within a verification run: the campaign, once started, and its results.
#[derive(Default)]
pub(crate) struct Tests {
    /// The campaign; `None` until its first turn, and if the program cannot be started.
    campaign: Option<Campaign>,
    /// The limits of the whole run, kept here until the campaign starts.
    limits: Option<Cx>,
    /// The number of checks that the campaign has aimed at since the program was last compiled.
    aimed_at: Option<usize>,
    results: CampaignResults,
}

impl<'a> Run<'a> {
    /// Prepares the campaign. If the user has given samples, starts the campaign and runs them,
    /// without fuzzing yet.
    pub(crate) fn run_samples(&mut self, cx: &Cx) {
        let Some(testing) = &self.verifier.testing else { return };
        self.campaign.results.takes_input = testing.plan.takes_input();
        self.campaign.limits = Some(cx.share(Steps::MAX));
        if !testing.plan.samples.is_empty() {
            self.take_turn(cx, None);
        }
    }

    /// Gives the campaign its turn before passes of abstract interpretation.
    pub(crate) fn fuzz_before_passes(&mut self, cx: &Cx) {
        self.catch_up(cx, |others| (others / 2).min(STEPS_BEFORE_PASSES));
    }

    /// Gives the campaign its turn before a search.
    pub(crate) fn fuzz_before_search(&mut self, cx: &Cx) {
        self.catch_up(cx, |others| others.mul_f64(SHARE_WITHOUT_SAMPLES) + HEAD_START);
    }

    /// Spends the remaining steps of `cx` on fuzzing. Used when they are too few to set up a search
    /// by the portfolio.
    pub(crate) fn fuzz_in_place_of_search(&mut self, cx: &Cx) {
        let steps = cx.left_of_share().unwrap_or(Steps::MAX);
        self.take_turn(cx, Some(steps / PATIENCE_PART));
    }

    /// Goes on until the campaign has stalled, after all other analyses have ended.
    pub(crate) fn fuzz_to_the_end(&mut self, cx: &Cx) {
        let Some(testing) = &self.verifier.testing else { return };
        if self.wants_test_cases() || testing.is_coverage_wanted && !self.is_refuted() {
            self.take_turn(cx, Some(LAST_PATIENCE));
        }
    }

    /// Whether the campaign will want further turns.
    pub(crate) fn is_campaign_alive(&self) -> bool {
        let Tests { campaign, results, .. } = &self.campaign;
        results.takes_input && campaign.is_some() && self.wants_test_cases()
    }

    /// Whether the campaign wants further turns and still covers new code.
    pub(crate) fn is_campaign_progressing(&self) -> bool {
        self.campaign.campaign.as_ref().is_some_and(|it| !it.has_stalled())
            && self.is_campaign_alive()
    }

    /// Lets the campaign run until it has had its share. `share_without_samples` computes the share from the
    /// steps of the other analyses.
    fn catch_up(&mut self, cx: &Cx, share_without_samples: fn(Steps) -> Steps) {
        let Some(testing) = &self.verifier.testing else { return };
        let own = self.campaign.campaign.as_ref().map_or(Steps::ZERO, Campaign::steps);
        let others = cx.steps().saturating_sub(own);
        let share = if testing.plan.samples.is_empty() {
            share_without_samples(others)
        } else {
            others + HEAD_START_WITH_SAMPLES
        };
        let steps = share.saturating_sub(own);
        let is_due = self.campaign.results.takes_input || others >= DELAY_WITHOUT_INPUT;
        if is_due && steps >= SHORTEST_TURN && self.wants_test_cases() {
            let patience = steps.min(others.max(SHORTEST_TURN)) / PATIENCE_PART;
            self.take_turn(&cx.share(steps), Some(patience));
        }
    }

    fn wants_test_cases(&self) -> bool {
        !self.is_refuted() && self.decisions.checks.iter().any(|check| self.lacks_test_case(check))
    }

    /// Whether the campaign should still aim at `check`. That holds if the check is unknown, or if
    /// it is violated in a program with input and no test case shows its full effect yet.
    fn lacks_test_case(&self, check: &Check) -> bool {
        match self.decisions.outcomes[&check.id].verdict() {
            Verdict::True => false,
            Verdict::False(_) => {
                // A buffer that is too small for `fgets` is a violation at once, but only a long line shows it.
                let may_get_worse = |finding: &Arc<Finding>| is_about_argument(&finding.failure);
                let CampaignResults { takes_input, findings, .. } = &self.campaign.results;
                *takes_input && findings.get(&check.id).is_none_or(may_get_worse)
            }
            Verdict::Unknown(_) => true,
        }
    }

    /// Starts the campaign if necessary. If `patience` is given, then fuzzes until `cx` ends or the
    /// campaign has stalled and made no progress for that many steps.
    fn take_turn(&mut self, cx: &Cx, patience: Option<Steps>) {
        let Some(testing) = self.verifier.testing.as_ref().filter(|_| cx.check().is_ok()) else {
            return;
        };
        let observer = &self.verifier.observer;
        observer.begins(Activity::Search);
        let (start, mut watch) = (thread_time(), Stopwatch::start());
        if let Some(limits) = self.campaign.limits.take() {
            match Campaign::new(&limits, &testing.plan) {
                Ok(campaign) => self.campaign.campaign = Some(campaign),
                Err(ending) => {
                    let report = Report { obstacle: Some((ending, 0)), ..Report::default() };
                    self.campaign.results.report = Some(report.into());
                    observer.tested(&self.campaign.results);
                }
            }
        }
        let Some(mut campaign) = self.campaign.campaign.take() else { return };
        let mut findings = campaign.take_findings();
        loop {
            if let Some(patience) = patience.filter(|_| findings.is_empty()) {
                self.refocus(&mut campaign);
                campaign.fuzz(cx, patience);
                findings = campaign.take_findings();
            }
            let steps = std::mem::replace(&mut watch, Stopwatch::start()).elapsed();
            observer.worked(&Work { stage: STAGE, pass: None, steps, ends_pass: false });
            let is_over = findings.is_empty() || patience.is_none();
            findings.drain(..).for_each(|finding| self.accept(finding));
            if is_over || !self.wants_test_cases() {
                break;
            }
        }
        self.campaign.results.report = Some(campaign.report().into());
        observer.tested(&self.campaign.results);
        observer.charged(STAGE, thread_time() - start);
        self.outlook.is_coverage_growing =
            self.campaign.results.takes_input && !campaign.has_stalled();
        self.campaign.campaign = Some(campaign);
        self.update_outlook();
    }

    /// Tells the campaign which checks are left, if they have become noticeably fewer.
    fn refocus(&mut self, campaign: &mut Campaign) {
        let checks = self.decisions.checks;
        let open = Vec::from_iter(checks.iter().filter(|check| self.lacks_test_case(check)));
        let is_current = |known: usize| open.len() * 100 > known * (100 - REFOCUS_PERCENTAGE);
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
        let spans = open.iter().map(|check| check.span).collect();
        campaign.focus(&|span, fault| skipped.contains(&(span, fault)), spans);
    }

    /// Attributes the fuzzer's `finding` to a check and reports that check as violated, unless it
    /// already has a more informative violation. A fault that was not selected for checking is
    /// ignored.
    fn accept(&mut self, finding: Finding) {
        let (finding, checked) = (Arc::new(finding), self.decisions.checked);
        let is_checked = match finding.failure.kind {
            FailureKind::Fault(fault) => checked.options.faults.contains(&fault),
            FailureKind::Assertion => true,
        };
        if !is_checked {
            return;
        }
        let outcomes = &self.decisions.outcomes;
        let is_proved = |check: &Check| outcomes[&check.id].is_proof();
        let Some(check) = check_of(self.decisions.checks, &finding.failure, is_proved) else {
            if finding.failure.kind != FailureKind::Assertion {
                self.campaign.results.unlisted.push(finding);
            }
            return;
        };
        let is_news = match self.campaign.results.findings.get(&check.id) {
            Some(known) => finding.severity() < known.severity(),
            None => is_proved(check) || self.lacks_test_case(check),
        };
        if !is_news {
            return;
        }
        if is_proved(check) && is_exact(check, &finding.failure) && self.is_within_proofs(&finding)
        {
            self.campaign.results.contradicted.insert(check.id);
        }
        self.campaign.results.findings.insert(check.id, finding);
        self.verifier.observer.tested(&self.campaign.results);

        let run = Counterexample { is_test_case: true, ..Counterexample::default() };
        let violation = Outcome::conclude(Verdict::False(run), Assurance::full(), Vec::new());
        let violation = under_assumptions(checked, violation);
        self.decisions.refuted(check, &violation);
        let reached = [(check.id, STAGE.to_owned())].into();
        self.searches
            .push(SearchReport { reached, ..SearchReport::new(BTreeSet::new(), violation) });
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

    /// Ends the campaign and returns its results, noting each finding that contradicts a proof by
    /// abstract interpretation. Fails if an unmutated sample contradicts a proof and no unchecked
    /// operation can explain that.
    ///
    /// # Errors
    /// If a sample contradicts a proof that rests on no unchecked operation.
    pub(crate) fn end_campaign(&mut self) -> Result<CampaignResults, Error> {
        let mut results = std::mem::take(&mut self.campaign).results;
        let checks = self.decisions.checks;
        let is_unchecked =
            |check: &Check| is_limitation(check) && !self.decisions.outcomes[&check.id].is_proof();
        let has_unchecked_operations = checks.iter().any(is_unchecked);
        for check in checks {
            let Some(finding) = results.findings.get(&check.id) else { continue };
            if self.is_excluded(check, &finding.failure) && self.is_within_proofs(finding) {
                results.contradicted.insert(check.id);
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
