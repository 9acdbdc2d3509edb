// SPDX-License-Identifier: Apache-2.0
//! The outcomes of the checks so far, from which a result can be printed at any time.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use algo_fuzz::Finding;
use baseline::Severity;
use c_load::{Assumption, Caller, Input, stated_assumptions};
use cfa_c::Loaded;
use cfa_vm::FailureKind;
use cpa_core::domain::Hypothesis;
use cpa_core::domain::Known;
use cpa_core::{
    Assurance, Check, CheckId, CheckKind, Counterexample, Facts, Outcome, Reason, Stop, Verdict,
};
use itertools::Itertools;
use report::change::Version;
use report::checks::{Call, Cause, CheckResult, Doubt, Status};
use report::identity::{Identities, anonymous_finding, count_masked};
use report::listing::Listing;
use report::reviewed::Comments;
use report::root_cause::RootCause;
use report::source::{Excerpt, SourceMap};
use report::summary::{CoveredLine, Draft, StatedAssumption, Summary};
use report::type_invariant::describe_failed_step;
use report::verdict::VerdictLine;
use report::violation::Violation;
use test_case::TestCase;
use verifier::{
    Alarm, AlarmCause, CallStatus, CampaignResults, DeadCode, Outlook, PossibleViolation, Reachable,
};

use crate::causes::{self, cause};
use crate::efforts::Efforts;
use crate::library::questions;
use crate::patience::{Patience, stall};
use crate::testing::findings;

/// The reason that is shown for an open check with an alarm, where naming the time limit would be
/// less informative.
const ALARM: &str = "abstract interpretation does not exclude it, and no violation was found";

/// Why the verdict is unknown, as the user is told.
pub(crate) struct Explanation {
    pub(crate) text: String,
    pub(crate) cause: &'static Cause,
    /// Whether the explanation comes from the open checks, and replaces the reason with which the
    /// search ended.
    pub(crate) is_from_checks: bool,
}

/// The maximum number of functions that get a draft specification. Each draft costs a traversal of
/// the program.
const MAX_DRAFTS: usize = 24;

/// The most counterexamples to induction that are shown.
const MAX_INDUCTION_NOTES: usize = 3;

/// Where a check is in the user's text.
#[derive(Clone)]
struct Site {
    source: Excerpt,
    function: Option<cfa::FunctionKey>,
}

#[derive(Clone)]
pub(crate) struct Ledger {
    pub(crate) loaded: Loaded,
    pub(crate) checks: Arc<[Check]>,
    /// The source position of each check. The positions are computed before the analysis, so that
    /// the results can be written quickly afterwards.
    sites: Arc<[Site]>,
    /// The assumptions that the program states outside its harness.
    assumptions: Arc<[Assumption]>,
    /// The outcome of each check. A check counts as cancelled until another outcome is recorded.
    pub(crate) outcomes: BTreeMap<CheckId, Arc<Outcome>>,
    pub(crate) dead: BTreeMap<CheckId, DeadCode>,
    pub(crate) reachable: Option<Reachable>,
    pub(crate) alarms: BTreeMap<CheckId, Alarm>,
    pub(crate) possible: BTreeMap<CheckId, Arc<PossibleViolation>>,
    /// The result of `--confirm` for each check with a possible violation: the observed failure, or
    /// why the run decides nothing.
    pub(crate) settled: BTreeMap<CheckId, Result<String, String>>,
    pub(crate) campaign: CampaignResults,
    /// How the entry function gets its arguments.
    pub(crate) caller: Caller,
    /// The generated driver, if the program is a library.
    pub(crate) driver: Option<Arc<c_harness::library::Driver>>,
    pub(crate) judge: Arc<questions::Judge>,
    /// The checks that failed in a way that a guess of the driver may explain, and that are open again.
    pub(crate) questioned_failures: BTreeMap<CheckId, questions::QuestionedFailure>,
    pub(crate) reviews: Comments,
    pub(crate) outlook: Outlook,
    pub(crate) facts: Facts,
    pub(crate) efforts: Efforts,
    /// The steps that count towards the step limit. Unlike the efforts, they include the searches for
    /// dead code, and the stages that follow the result.
    pub(crate) steps: steps::Steps,
    /// The lines of the program; empty unless the result will be compared with that of another run.
    pub(crate) listing: Arc<Listing>,
    /// The total length of the counterexamples, each of which is replayed for the output.
    pub(crate) path_steps: usize,
    /// Set if the run is to end when it has stopped improving.
    pub(crate) patience: Option<Patience>,
    /// The number of checks that are neither proved nor violated.
    pub(crate) open_checks: usize,
    /// The number of violated checks.
    pub(crate) violations: usize,
    /// Whether the analysis has ended or was abandoned. Later outcomes are not recorded.
    pub(crate) is_closed: bool,
    /// Whether the outputs need error paths, which the test cases of this program do not have.
    pub(crate) lacks_paths: bool,
}

impl Ledger {
    pub(crate) fn new(loaded: &Loaded, checks: Vec<Check>) -> Self {
        let checked = loaded.checked();
        let sources = SourceMap::new(checked);
        let site = |check: &Check| Site {
            source: sources.excerpt(check.span),
            function: sources.function_at(check.span).map(|func| checked.function_key(func)),
        };
        // An access has several checks.
        let sites = checks
            .chunk_by(|one, other| one.span == other.span)
            .flat_map(|same| std::iter::repeat_n(site(&same[0]), same.len()));
        let cancelled = Arc::new(Outcome::unknown(Reason::Stopped(Stop::Cancelled)));
        Self {
            loaded: loaded.clone(),
            sites: sites.collect(),
            assumptions: stated_assumptions(checked).into(),
            outcomes: checks.iter().map(|check| (check.id, cancelled.clone())).collect(),
            listing: Arc::default(),
            path_steps: 0,
            patience: None,
            open_checks: checks.len(),
            checks: checks.into(),
            dead: BTreeMap::new(),
            reachable: None,
            alarms: BTreeMap::new(),
            possible: BTreeMap::new(),
            settled: BTreeMap::new(),
            campaign: CampaignResults::default(),
            caller: Caller::Startup,
            driver: None,
            judge: Arc::default(),
            questioned_failures: BTreeMap::new(),
            reviews: Comments::default(),
            outlook: Outlook::default(),
            facts: Facts::default(),
            efforts: Efforts::default(),
            steps: steps::Steps::ZERO,
            violations: 0,
            is_closed: false,
            lacks_paths: false,
        }
    }

    /// Prepares for a comparison of the result, given the `listing` of the program's files.
    pub(crate) fn list(&mut self, mut listing: Listing) {
        listing.complete(self.loaded.checked(), self.sites.iter().map(|site| &site.source));
        self.listing = listing.into();
    }

    /// Whether the findings get their places in a baseline, which takes longer than all other output.
    pub(crate) fn identifies_findings(&self) -> bool {
        !self.listing.lines.is_empty()
    }

    /// Where `check` is in the listing.
    pub(crate) fn site(&self, check: &Check) -> Option<baseline::Site<'static>> {
        let position = self.checks.partition_point(|other| other.id < check.id);
        self.listing.site(&self.sites[position].source, report::checks::rule(&check.kind))
    }

    /// Finds the comments that accept open checks, in the files that have a check or an assumption.
    pub(crate) fn read_reviews(&mut self) -> Result<(), String> {
        let of_assumptions = self.assumptions.iter().map(|assumption| &assumption.location);
        let of_checks = self.sites.iter().map(|site| &site.source.location);
        let files = of_checks.chain(of_assumptions).map(|location| &*location.file).collect();
        self.reviews = Comments::read(&SourceMap::new(self.loaded.checked()), &files)?;
        Ok(())
    }

    /// Records the outcomes of checks. Consecutive checks with equal outcomes share one copy.
    pub(crate) fn record<'a>(&mut self, outcomes: impl Iterator<Item = (CheckId, &'a Outcome)>) {
        for (outcome, checks) in &outcomes.chunk_by(|&(_, outcome)| outcome) {
            let shared = Arc::new(outcome.clone());
            for (id, _) in checks {
                let old = self.outcomes.insert(id, shared.clone());
                if let Verdict::False(run) = outcome.verdict()
                    && old.as_deref().is_some_and(is_open)
                {
                    self.path_steps += run.steps.len();
                }
                self.open_checks += usize::from(is_open(outcome));
                self.open_checks -= usize::from(old.as_deref().is_some_and(is_open));
                self.violations += usize::from(outcome.is_violation());
                self.violations -= usize::from(old.is_some_and(|old| old.is_violation()));
            }
        }
    }

    /// Replaces the reason "cancelled" in all outcomes by `limit`, the resource limit that caused
    /// the cancellation. The verifier itself does not know why it was cancelled.
    pub(crate) fn explain_cancellation(&mut self, limit: &Stop) {
        let stopped = Arc::new(Outcome::unknown(Reason::Stopped(limit.clone())));
        for outcome in self.outcomes.values_mut().filter(|outcome| is_cancelled(outcome)) {
            *outcome = match outcome.assumptions() {
                [] => stopped.clone(),
                assumed => Arc::new(Outcome::clone(&stopped).assuming(assumed.to_vec())),
            };
        }
    }

    /// The outcome of the whole program; `None` if it has no checks.
    pub(crate) fn outcome(&self) -> Option<Outcome> {
        let outcomes = self.outcomes.values().map(|outcome| &**outcome);
        (!self.checks.is_empty()).then(|| Outcome::conjunction(outcomes))
    }

    pub(crate) fn verdict(&self, id: CheckId) -> &Verdict {
        self.outcomes[&id].verdict()
    }

    /// The counterexample path of the check `id`; `None` if the check is not violated, or if a test
    /// case shows the violation.
    pub(crate) fn counterexample(&self, id: CheckId) -> Option<&Counterexample> {
        match self.verdict(id) {
            Verdict::False(run) if !run.is_test_case => Some(run),
            _ => None,
        }
    }

    /// The test case that fails a check, if there is one.
    pub(crate) fn finding(&self, id: CheckId) -> Option<&Finding> {
        self.campaign.findings.get(&id).map(|finding| &**finding)
    }

    /// The inputs of the test case that fails a `check`, if the program needs a harness to get them.
    pub(crate) fn choices_of_finding(&self, check: &Check) -> Option<Counterexample> {
        let choices = &self.finding(check.id)?.choices;
        if !choices.needs_harness(self.caller == Caller::Fuzzer) {
            return None;
        }
        let program = self.loaded.program();
        Some(
            choices.without_path(program, check.locations(program).next().unwrap_or(program.entry)),
        )
    }

    /// Explains the test case of a `finding`, with its nondeterministic values.
    fn describe_finding(
        &self,
        sources: &SourceMap<'_>,
        check: &Check,
        finding: &Finding,
    ) -> Violation {
        let checked = self.loaded.checked();
        let mut violation = findings::violation(checked, sources, check, finding, self.caller);
        if let Some(run) = self.choices_of_finding(check) {
            let program = self.loaded.program();
            violation.inputs = report::counterexample::inputs(program, sources, &run);
            if let Some(driver) = &self.driver {
                crate::library::show_calls(driver, program, &run, &mut violation);
            }
            let rest = TestCase { streams: Default::default(), ..finding.case.clone() };
            violation.reproducer.take_if(|_| rest == TestCase::default());
        }
        violation
    }

    /// The verdict that names the violation which is listed first, if a check is violated.
    fn violated(&self, input: &Input) -> Option<VerdictLine> {
        let violated = self.checks.iter().filter(|check| self.outcomes[&check.id].is_violation());
        let priority =
            |check: &&Check| self.finding(check.id).map(findings::priority).unwrap_or_default();
        let first = violated.min_by_key(priority)?;
        Some(match self.finding(first.id).map(|finding| finding.failure.kind) {
            Some(FailureKind::Fault(fault)) => input.verdict_of(Some(fault)),
            Some(FailureKind::Assertion) => input.verdict_of(None),
            None => {
                let program = self.loaded.program();
                input.violated(program, self.counterexample(first.id)?.end(program))
            }
        })
    }

    /// The possible violation of a check that is still open.
    pub(crate) fn possible_violation(&self, id: CheckId) -> Option<&Arc<PossibleViolation>> {
        match self.verdict(id) {
            Verdict::Unknown(_) => self.possible.get(&id),
            Verdict::True | Verdict::False(_) => None,
        }
    }

    /// Records the `result` of running the compiled program on the possible violation of the check
    /// `id`. If the result is `Ok`, the check becomes violated.
    pub(crate) fn settle(&mut self, id: CheckId, result: Result<String, String>) {
        if result.is_ok() {
            let violation = Verdict::False(self.possible[&id].run.clone());
            let outcome = Outcome::conclude(violation, Assurance::full(), Vec::new());
            self.record([(id, &outcome)].into_iter());
        }
        self.settled.insert(id, result);
    }

    /// Whether the violation of the check `id` was shown by running the compiled program, rather
    /// than by a counterexample.
    pub(crate) fn is_confirmed_natively(&self, id: CheckId) -> bool {
        matches!(self.settled.get(&id), Some(Ok(_)))
    }

    /// Why the verdict is unknown, given the `reason` of the search and the `summary` of the checks.
    /// The time limit is named only if it is the reason for some check.
    pub(crate) fn explain(&self, reason: &Reason, summary: &Summary) -> Explanation {
        if !summary.questions.is_empty() {
            let (text, cause) = (questions::REASON.into(), causes::of_question());
            return Explanation { text, cause, is_from_checks: true };
        }
        let (text, cause) = (reason.to_string(), causes::of_reason(reason));
        if let (
            Some((check, possible)),
            Reason::Stopped(Stop::Timeout | Stop::StepLimit | Stop::GaveUp(_))
            | Reason::Imprecise(_)
            | Reason::Unconfirmed(_),
        ) = (summary.possible().first(), reason)
        {
            let text = match reason {
                Reason::Unconfirmed(_) => text,
                _ => {
                    format!("the check at {} fails {}", check.source.location, possible.condition())
                }
            };
            return Explanation {
                text,
                cause: causes::of_possible_violation(),
                is_from_checks: true,
            };
        }
        let doubts = summary.checks.iter().filter_map(CheckResult::doubt);
        if is_limit(reason) && doubts.clone().all(|it| it.reason != text) {
            let alarms = doubts.filter(|doubt| doubt.reason == ALARM).map(|doubt| doubt.cause);
            if let Some((_, cause)) = alarms.sorted().dedup_with_count().max() {
                let text = format!(
                    "no violation was found, but checks are left open, most often because {}",
                    cause.title
                );
                return Explanation { text, cause, is_from_checks: true };
            }
        }
        Explanation { text, cause, is_from_checks: false }
    }

    /// The checks that are listed as proved, unreachable or violated.
    pub(crate) fn decided(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| {
            check.kind.limitation().is_none()
                && !matches!(self.verdict(check.id), Verdict::Unknown(_))
        })
    }

    /// Why the type invariants have not proved the first of the open checks, and what the induction has
    /// taken from the cache.
    pub(crate) fn induction_notes(&self) -> Vec<String> {
        let Some(report) = self.facts.results::<verifier::InductionReport>().next() else {
            return Vec::new();
        };
        let obstacles = report.obstacles.iter().filter(|_| self.open_checks > 0).map(|obstacle| {
            format!("there is no proof by induction from the type invariants: {obstacle}")
        });
        let open = self.checks.iter().filter(|check| is_open(&self.outcomes[&check.id]));
        let steps = open.filter_map(|check| {
            let step = report.steps.get(&check.id)?;
            Some(describe_failed_step(self.loaded.checked(), check, &step.function, &step.state))
        });
        let mut notes = Vec::from_iter(obstacles.chain(steps).take(MAX_INDUCTION_NOTES));
        if !report.reused.is_empty() {
            let (reused, solved) = (report.reused.len(), report.solved.len());
            notes.push(format!(
                "the induction has proved {solved} of its conditions anew, and taken {reused} from the cache"
            ));
        }
        notes
    }

    /// The counts for the status line.
    pub(crate) fn progress(&self) -> String {
        let checks = self.checks.iter().filter(|check| check.kind.limitation().is_none());
        let decided = self.decided().count();
        format!("{decided}/{} checks decided, {} violated", checks.count(), self.violations)
    }

    /// The status of one check. A violation with a path has details only if `explain` is set.
    pub(crate) fn result(
        &self,
        sources: &SourceMap<'_>,
        check: &Check,
        explain: bool,
    ) -> CheckResult {
        let position = self.checks.partition_point(|other| other.id < check.id);
        let (checked, site) = (self.loaded.checked(), &self.sites[position]);
        let mut result = CheckResult {
            id: check.id,
            kind: self.finding(check.id).map_or(check.kind.clone(), |it| findings::kind(check, it)),
            source: site.source.clone(),
            subject: match self.verdict(check.id) {
                Verdict::True => None,
                _ => report::assertion::subject(checked, check),
            },
            function: site.function.clone(),
            finding: None,
            accepted_because: None,
            status: match self.verdict(check.id) {
                Verdict::True => match self.dead.get(&check.id) {
                    Some(DeadCode::Unreachable) => Status::Unreachable,
                    Some(DeadCode::IfChecksHold) => Status::Dead,
                    None => Status::Proved,
                },
                Verdict::False(_) if let Some(finding) = self.finding(check.id) => {
                    Status::Violated(self.describe_finding(sources, check, finding).into())
                }
                Verdict::False(_) if self.is_confirmed_natively(check.id) => {
                    Status::Violated(self.describe_possible(sources, check))
                }
                Verdict::Unknown(why)
                    if let Some(failure) = self.questioned_failures.get(&check.id) =>
                {
                    Status::Unknown(Doubt {
                        cause: causes::of_question(),
                        reason: failure.question.text.clone(),
                        is_own: true,
                        ..self.doubt(sources, check, why)
                    })
                }
                Verdict::Unknown(why) if self.possible.contains_key(&check.id) => {
                    Status::Unknown(Doubt {
                        cause: causes::of_possible_violation(),
                        possible: Some(self.describe_possible(sources, check)),
                        ..self.doubt(sources, check, why)
                    })
                }
                Verdict::False(run) if explain => {
                    let program = self.loaded.program();
                    let violation = match &self.driver {
                        Some(driver) => {
                            crate::library::violation(driver, program, sources, check, run)
                        }
                        None => Violation::new(program, sources, check, run),
                    };
                    Status::Violated(violation.into())
                }
                Verdict::False(_) => Status::Violated(Box::default()),
                Verdict::Unknown(why @ Reason::Bounded(_)) => {
                    Status::Bounded(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why @ Reason::Blocked(_)) => {
                    Status::Blocked(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why @ Reason::Unsupported { construct, .. })
                    if construct.may_interfere() && check.kind.limitation().is_none() =>
                {
                    Status::Blocked(self.doubt(sources, check, why))
                }
                Verdict::Unknown(why) => Status::Unknown(self.doubt(sources, check, why)),
            },
        };
        let values = self.alarms.get(&check.id).map(|alarm| alarm.values);
        result.finding = anonymous_finding(&result, values);
        if let Status::Violated(violation) = &mut result.status {
            let failed_call = self.finding(check.id).filter(|it| it.case.failure.is_some());
            let failed_call = failed_call.and_then(|finding| finding.failed_call);
            violation.root_cause =
                RootCause::of(checked, sources, check, &result.kind, failed_call);
        }
        if let Status::Violated(violation) = &mut result.status
            && let calls @ [_, _, ..] = &self.open_calls(check.id)[..]
        {
            let mut others = Vec::from_iter(calls.iter().map(|&span| sources.excerpt(span)));
            others.retain(|call| violation.related.iter().all(|(known, _)| known != call));
            let role = "not proved for this call either";
            violation.related.extend(others.into_iter().map(|call| (call, role.to_owned())));
        }
        result
    }

    /// The status of each check; violations have details only if `explain` is set. The verdict is
    /// FALSE if there is one, and otherwise UNKNOWN.
    pub(crate) fn summary(&self, input: &Input, explain: bool) -> Summary {
        let (checked, mut summary) = (self.loaded.checked(), input.summary());
        let sources = SourceMap::new(checked);
        let results = self.checks.iter().map(|check| self.result(&sources, check, explain));
        let mut results = Vec::from_iter(results);
        self.drop_refuted_facts(&mut results);
        if self.identifies_findings() || !self.assumptions.is_empty() {
            summary.stated_assumptions = self.identify(&sources, &mut results);
        }
        if self.identifies_findings() {
            let listing = crate::comparison::proved_lines(self, &results);
            // A dead line has no proofs, so its checks need not be set apart from them.
            let is_dead_line = |it: &baseline::Finding| {
                it.row.is_none_or(|row| listing.lines[row].proof.is_none())
            };
            for result in &mut results {
                result.finding.take_if(|it| it.severity == Severity::Dead && is_dead_line(it));
            }
            summary.version_of_code = Some(Version {
                listing,
                depth: self.outlook.depth,
                search_steps: self.efforts.search_steps.count(),
                notes: summary.notes.clone(),
            });
        }
        self.reviews.apply(&mut results, &mut summary);
        if self.identifies_findings() {
            count_masked(&mut results);
        }
        summary.set_checks(results);
        summary
            .questions
            .extend(input.answers.first().into_iter().flat_map(|it| questions::list(self, it)));
        summary.drafts = self.drafts(&summary.checks);
        let distinct = self
            .outcomes
            .values()
            .dedup_by(|one, other| Arc::ptr_eq(one, other))
            .unique_by(|outcome| Arc::as_ptr(outcome));
        let assumptions = distinct.flat_map(|outcome| outcome.assumptions());
        let assumptions = assumptions.chain(&checked.assumptions).unique();
        summary.assumptions = assumptions.sorted().cloned().collect();
        if let Some(verdict) = self.violated(input) {
            summary.verdict = verdict;
        }
        summary
    }

    /// Adds to the `results` of all checks what identifies their findings in other runs. Returns the
    /// stated assumptions, identified in the same way.
    fn identify(
        &self,
        sources: &SourceMap<'_>,
        results: &mut [CheckResult],
    ) -> Vec<StatedAssumption> {
        let places = self.checks.iter().zip(&*self.sites).map(|(it, site)| (it.span, &site.source));
        let identities = Identities::new(sources, &self.listing, places);
        for (check, result) in self.checks.iter().zip(results) {
            let alarm = self.alarms.get(&check.id);
            identities.identify(check, result, alarm.map(|alarm| alarm.values));
            let Some(finding) = &mut result.finding else { continue };
            finding.has_alarm = alarm.is_some_and(|alarm| alarm.cause != AlarmCause::NotAnalysed);
            finding.open_calls = Some(self.open_calls(check.id).len()).filter(|&calls| calls > 0);
            finding.old_behaviour = self.finding(check.id).and_then(|it| it.old_behaviour);
            if let Some(failure) = self.questioned_failures.get(&check.id) {
                (finding.is_questioned, finding.old_behaviour) = (true, failure.old_behaviour);
            }
        }
        self.assumptions.iter().map(|assumption| assumption.identified(&identities)).collect()
    }

    /// The calls of its function for which a check is not proved, if each call was analysed apart.
    fn open_calls(&self, check: CheckId) -> Vec<cfa::Span> {
        let calls = self.alarms.get(&check).into_iter().flat_map(|alarm| &alarm.calls);
        calls.filter(|call| !call.is_proved).map(|call| call.span).collect()
    }

    /// Draft specifications for the functions without a body whose calls precede lines with open
    /// checks, sorted by descending number of such lines. If there are too many functions, the most
    /// often called ones are considered.
    fn drafts(&self, results: &[CheckResult]) -> Vec<Draft> {
        let checked = self.loaded.checked();
        let open = results.iter().filter(|result| result.doubt().is_some());
        let places = BTreeMap::from_iter(open.map(|result| (result.id, &result.source.location)));
        if places.is_empty() || checked.drafts.is_empty() {
            return Vec::new();
        }
        let called = checked.calls.iter().map(|(name, ..)| &**name);
        let counts = called.filter(|&name| checked.drafts.contains_key(name)).counts();
        let ranked = counts.into_iter().sorted_by_key(|&(name, calls)| (Reverse(calls), name));
        let functions = Vec::from_iter(ranked.take(MAX_DRAFTS).map(|(name, _)| name));
        let open =
            Vec::from_iter(self.checks.iter().filter(|check| places.contains_key(&check.id)));

        let mut drafts = Vec::new();
        let following = verifier::checks_after_calls(checked, &functions, &open);
        for (function, checks) in functions.into_iter().zip(following) {
            let lines = checks.iter().map(|check| places[&check.id]).map(|at| (&at.file, at.line));
            if let open_lines @ 1.. = lines.unique().count() {
                let specification = checked.drafts[function].clone();
                drafts.push(Draft { function: function.into(), open_lines, specification });
            }
        }
        drafts.sort_by_key(|draft| Reverse(draft.open_lines));
        drafts
    }

    /// The lines of the user's functions at which an operation starts, each with whether the
    /// analysis considers it possibly reachable.
    pub(crate) fn coverage(&self) -> Vec<CoveredLine> {
        let (program, mut lines) = (self.loaded.program(), BTreeMap::<_, bool>::new());
        let sources = SourceMap::new(&program.checked);
        let feasible = self.reachable.as_ref().map(|reachable| reachable.in_program(program));
        let mut functions = BTreeMap::<_, bool>::new();
        for edge in program.edge_ids() {
            let span = program.edge(edge).span;
            if program.is_users(span)
                && let Some(func) = sources.function_at(span)
            {
                let at = program.location(span);
                let may_be_reached =
                    feasible.as_ref().is_none_or(|feasible| feasible.contains(edge));
                *lines.entry((at.file, at.line)).or_default() |= may_be_reached;
                *functions.entry(func).or_default() |= may_be_reached;
            }
        }
        let mut names = BTreeMap::<_, Vec<String>>::new();
        for (func, may_be_reached) in functions {
            let function = program.checked.func(func);
            if let Some(span) =
                report::lcov::name_span(&program.checked, &function.name, function.span)
            {
                let at = program.location(span);
                *lines.entry((at.file.clone(), at.line)).or_default() |= may_be_reached;
                names.entry((at.file, at.line)).or_default().push(function.name.to_string());
            }
        }
        let covered = |(place, may_be_reached): ((String, u32), bool)| {
            let functions = names.remove(&place).unwrap_or_default();
            CoveredLine { file: place.0, line: place.1, may_be_reached, functions }
        };
        lines.into_iter().map(covered).collect()
    }

    fn describe_possible(&self, sources: &SourceMap<'_>, check: &Check) -> Box<Violation> {
        let violation =
            Violation::possible(self.loaded.program(), sources, check, &self.possible[&check.id]);
        Box::new(Violation { confirmation: self.settled.get(&check.id).cloned(), ..violation })
    }

    fn doubt(&self, sources: &SourceMap<'_>, check: &Check, reason: &Reason) -> Doubt {
        let alarm = self.alarms.get(&check.id);
        let known = match (&check.kind, reason) {
            (CheckKind::Unsupported(_), Reason::Unsupported { .. }) => None,
            (CheckKind::Unsupported(construct), _) => Some(construct.to_string()),
            // Its operand is the address of a function, whose range says nothing.
            (CheckKind::Fault(cfa::Fault::IncompatibleCall), _) => None,
            _ => alarm.map(|alarm| alarm.known.clone()).filter(|known| !known.is_empty()),
        };
        let origin = alarm.and_then(|alarm| alarm.origin).map(|span| sources.excerpt(span));
        let statuses = alarm.map_or(&[][..], |alarm| &alarm.calls);
        let call = |it: &CallStatus| Call {
            location: sources.excerpt(it.span).location,
            is_proved: it.is_proved,
        };
        let mut calls = Vec::from_iter(statuses.iter().map(call));
        let summary = Call::summary(&calls);
        if summary.is_none() {
            calls.clear();
        }
        let known =
            known.into_iter().chain(summary).reduce(|known, calls| format!("{known}; {calls}"));
        let has_step_one = |alarm: &Alarm| matches!(&alarm.values, Known::Operands([_, step]) if step.as_constant() == Some(1));
        let text = self.loaded.checked().text(check.span);
        let is_counter = check.kind == CheckKind::Fault(cfa::Fault::SignedOverflow)
            && alarm.is_some_and(has_step_one)
            && ["++", "--", "+=", "-="].iter().any(|it| text.contains(it));
        let alarm = alarm.map(|alarm| alarm.cause);
        let is_alarm_the_reason = is_limit(reason)
            && self.outlook.is_beyond_search
            && alarm.and_then(causes::of_alarm).is_some();
        Doubt {
            cause: cause(self.loaded.checked(), check, reason, alarm),
            reason: if is_alarm_the_reason { ALARM.into() } else { reason.to_string() },
            known,
            origin,
            blocker: match reason {
                Reason::Blocked(place) | Reason::Bounded(place) => Some(place.clone()),
                Reason::Unsupported { place, .. } if alarm.is_none() => Some(place.clone()),
                _ => None,
            },
            calls,
            possible: None,
            is_counter,
            missing_facts: verifier::missing_facts(&self.facts, check),
            is_own: alarm.is_some() || check.kind.limitation().is_some(),
        }
    }

    /// Removes each missing fact that would prove a check which a run fails.
    fn drop_refuted_facts(&self, results: &mut [CheckResult]) {
        let failed =
            self.checks.iter().filter(|it| matches!(self.verdict(it.id), Verdict::False(_)));
        let mut refuted =
            Vec::from_iter(failed.flat_map(|it| verifier::missing_facts(&self.facts, it)));
        refuted.retain(|fact| *fact != Hypothesis::AllocationsSucceed);
        for result in results {
            if let Status::Unknown(doubt) | Status::Blocked(doubt) | Status::Bounded(doubt) =
                &mut result.status
            {
                doubt.missing_facts.retain(|fact| !refuted.contains(fact));
            }
        }
    }
}

/// Whether more time or more steps would have let the search go on.
fn is_limit(reason: &Reason) -> bool {
    matches!(reason, Reason::Stopped(stop) if stop.is_lack_of_effort() || *stop == stall())
}

/// Whether a limit of the whole run has ended the work on a check.
pub(crate) fn is_at_limit(outcome: &Outcome) -> bool {
    matches!(
        outcome.verdict(),
        Verdict::Unknown(Reason::Stopped(Stop::Timeout | Stop::StepLimit | Stop::MemoryOut))
    )
}

fn is_open(outcome: &Outcome) -> bool {
    matches!(outcome.verdict(), Verdict::Unknown(_))
}

/// Whether a run was cancelled before it had another outcome.
pub(crate) fn is_cancelled(outcome: &Outcome) -> bool {
    matches!(
        outcome.verdict(),
        Verdict::Unknown(Reason::Stopped(Stop::Cancelled | Stop::ShareUsed))
    )
}
