// SPDX-License-Identifier: Apache-2.0
//! The outcomes of the checks so far, from which a result can be printed at any time.

pub(crate) mod status;
mod summary;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use algo_fuzz::Finding;
use c_load::{Assumption, Caller, stated_assumptions};
use cfa_c::Loaded;
use cpa_core::{Assurance, Check, CheckId, Counterexample, Facts, Outcome, Reason, Stop, Verdict};
use itertools::Itertools;
use report::reviewed::Comments;
use report::{Excerpt, Listing, SourceMap};
use verifier::{Alarm, CampaignResults, DeadCode, Outlook, PossibleViolation, Reachable};

use crate::efforts::Efforts;
use crate::library::judge::{Judge, QuestionedFailure};
use crate::patience::{MAIN_PASSES, Patience, Standing};

/// Where a check is in the user's text.
#[derive(Clone)]
struct Site {
    source: Excerpt,
    function: Option<cfa::FunctionKey>,
}

/// What `--confirm` has observed for each violation that it has run.
pub(crate) type Confirmations = BTreeMap<CheckId, Result<String, native_run::Miss>>;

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
    /// The limit that has kept the analysis from finding all the dead code that it can.
    pub(crate) dead_code_cut_off: Option<Stop>,
    pub(crate) reachable: Option<Reachable>,
    pub(crate) alarms: BTreeMap<CheckId, Alarm>,
    pub(crate) possible: BTreeMap<CheckId, Arc<PossibleViolation>>,
    /// The result of `--confirm` for each check with a possible violation: the observed failure, or
    /// why the run decides nothing.
    pub(crate) settled: BTreeMap<CheckId, Result<String, String>>,
    /// The same for each violation that still stands.
    confirmations: BTreeMap<CheckId, Result<String, String>>,
    pub(crate) campaign: CampaignResults,
    /// How the entry function gets its arguments.
    pub(crate) caller: Caller,
    /// The generated driver, if the program is a library.
    pub(crate) driver: Option<Arc<c_harness::library::Driver>>,
    pub(crate) judge: Arc<Judge>,
    /// The checks that failed in a way that a guess of the driver may explain, and that are open again.
    pub(crate) questioned_failures: BTreeMap<CheckId, QuestionedFailure>,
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
    /// Whether the program is only its [outline](Loaded::outline), so that only violated checks are listed.
    pub(crate) is_outline: bool,
    /// The ledger of the head start that has preceded this one, if that has results.
    pub(crate) early: Option<Arc<Self>>,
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
            dead_code_cut_off: None,
            reachable: None,
            alarms: BTreeMap::new(),
            possible: BTreeMap::new(),
            settled: BTreeMap::new(),
            confirmations: BTreeMap::new(),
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
            is_outline: false,
            early: None,
        }
    }

    /// Lists further checks. `checks` begins with those that are listed.
    pub(crate) fn extend(&mut self, checks: &[Check]) {
        let Self { checks, sites, mut outcomes, .. } = Self::new(&self.loaded, checks.to_vec());
        self.open_checks += checks.len() - self.checks.len();
        outcomes.append(&mut self.outcomes);
        (self.checks, self.sites, self.outcomes) = (checks, sites, outcomes);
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

    /// Records the `results` of running the compiled program on violations. A refuted one is open again.
    pub(crate) fn confirm(&mut self, results: Confirmations) {
        for (id, result) in results {
            match result {
                Err(native_run::Miss { why, refutes: true }) => {
                    let why = format!("with its inputs, {why}");
                    self.record([(id, &Outcome::unknown(Reason::Unconfirmed(why)))].into_iter());
                    self.campaign.findings.remove(&id);
                    self.possible.remove(&id);
                    self.alarms.remove(&id);
                }
                _ => _ = self.confirmations.insert(id, result.map_err(|miss| miss.why)),
            }
        }
    }

    /// Whether the violation of the check `id` was shown by running the compiled program, rather
    /// than by a counterexample.
    pub(crate) fn is_confirmed_natively(&self, id: CheckId) -> bool {
        matches!(self.settled.get(&id), Some(Ok(_)))
    }

    /// The checks that are listed as proved, unreachable or violated.
    pub(crate) fn decided(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| {
            check.kind.limitation().is_none()
                && !matches!(self.verdict(check.id), Verdict::Unknown(_))
        })
    }

    /// How far the run has come after some CPU time.
    pub(crate) fn standing(&self, time: Duration) -> Standing {
        let (ended, wanted) = self.outlook.passes;
        Standing {
            time,
            open_checks: self.open_checks,
            violations: self.violations,
            awaits_main_passes: ended < wanted.min(MAIN_PASSES),
            delay: if ended <= 1 { self.efforts.time_beside_passes() } else { Duration::ZERO },
        }
    }

    /// The counts for the status line.
    pub(crate) fn progress(&self) -> String {
        let checks = self.checks.iter().filter(|check| check.kind.limitation().is_none());
        let decided = self.decided().count();
        format!("{decided}/{} checks decided, {} violated", checks.count(), self.violations)
    }

    /// The calls of its function for which a check is not proved, if each call was analysed apart.
    fn open_calls(&self, check: CheckId) -> Vec<cfa::Span> {
        let calls = self.alarms.get(&check).into_iter().flat_map(|alarm| &alarm.calls);
        calls.filter(|call| !call.is_proved).map(|call| call.span).collect()
    }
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
