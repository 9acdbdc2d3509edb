// SPDX-License-Identifier: Apache-2.0
//! The results of a run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{Alarm, Reachable};
use cfa::NodeId;
use cpa_core::{CheckId, Facts, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use program_interp::PossibleViolation;

use crate::CampaignResults;

/// In which sense no execution gets to a proved check.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeadCode {
    /// The check is unreachable, and follows no check that may fail.
    Unreachable,
    /// No execution that passes all earlier checks reaches the check, as for `if (i >= 10)` after
    /// `a[i]`.
    IfChecksHold,
}

/// The result of [`Verifier::verify`](crate::Verifier::verify).
#[derive(Debug)]
pub struct Verification {
    /// For each check: proved, violated by a replayed counterexample, or unknown for a reason. A
    /// check that holds only up to an unwinding bound is unknown for [`cpa_core::Reason::Bounded`].
    pub checks: BTreeMap<CheckId, Outcome>,
    /// The proved checks that were found to be in dead code.
    pub dead: BTreeMap<CheckId, DeadCode>,
    /// The limit that has ended the search for dead code early, so that `dead` may lack checks.
    pub dead_code_cut_off: Option<cpa_core::Stop>,
    /// Where executions can get, by abstract interpretation. `None` unless all checks are
    /// proved, since an unsupported construct or an unwinding bound may hide executions.
    pub reachable: Option<Reachable>,
    /// What abstract interpretation knows about the checks that it did not prove. A search may have
    /// decided such a check since.
    pub alarms: BTreeMap<CheckId, Alarm>,
    /// For each check that has one, an execution that fails the check for suitable unmodelled
    /// values. A search may have found a counterexample for such a check since.
    pub possible: BTreeMap<CheckId, Arc<PossibleViolation>>,
    /// The test cases that fail checks, and what else the search for them has found out.
    pub campaign: CampaignResults,
    /// What more time would do for the open checks.
    pub outlook: Outlook,
    /// The first violation, or else the first reason for an unknown check, or else a proof with the
    /// assumptions of all checks. A blocked check counts as proved here.
    pub outcome: Outcome,
    /// The searches in order; there is at least one.
    pub searches: Vec<SearchReport>,
    /// What was found out about the program, for [`Verifier::cover`](crate::Verifier::cover).
    pub facts: Facts,
    /// Scheduling events with the wall time since the start of the run.
    pub log: Vec<(Duration, String)>,
    /// The steps that count towards the step limit.
    pub steps: steps::Steps,
    /// The CPU time of the run's own threads.
    pub cpu_time: Duration,
}

/// The invariants of objects that abstract interpretation has found in a run with these facts: each a
/// condition in C, with a place that it concerns.
pub fn object_invariants(facts: &Facts) -> Vec<(cfa::Span, String)> {
    let latest = facts.results::<algo_absint::PassResult>().last();
    latest.map(|result| result.object_invariants.clone()).unwrap_or_default()
}

/// The ranking functions that abstract interpretation has proved in a run with these `facts`, each
/// with the place of its loop or recursion.
pub fn rankings(facts: &Facts) -> Vec<(cfa::Span, cfa::termination::Ranking)> {
    let latest = facts.results::<algo_absint::PassResult>().last();
    latest.map(|result| result.rankings.clone()).unwrap_or_default()
}

impl Verification {
    /// The search that explains [`Verification::outcome`] best, with that outcome.
    pub fn into_decisive(mut self) -> SearchReport {
        let first = self.checks.iter().find(|(_, outcome)| **outcome == self.outcome);
        let finder = |search: &SearchReport| search.reached.get(first?.0).cloned();
        let explains = |search: &SearchReport| {
            finder(search).is_some() || search.outcome.verdict() == self.outcome.verdict()
        };
        let index = self.searches.iter().rposition(explains).unwrap_or(self.searches.len() - 1);
        let search = self.searches.remove(index);
        let found_by = finder(&search).or(search.found_by);
        SearchReport { outcome: self.outcome, found_by, log: self.log, ..search }
    }
}

/// An estimate of whether a longer time limit would decide more checks, used for advice to the
/// user. No verdict depends on it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Outlook {
    /// Whether so many checks of so large a program are open that no search is expected to prove them.
    /// The alarm of such a check then says more than the limit that has ended its search.
    pub is_beyond_search: bool,
    /// The passes of abstract interpretation that have ended, and how many there are.
    pub passes: (usize, usize),
    /// How far the passes have come: 1 after the modular pass alone, 2 after the coarse pass alone, 3 after both, and
    /// one more after each further pass. A proof counts as lost only in a run of at least its depth.
    pub depth: usize,
    /// If a comparison has resumed from cached fixpoints or ignored checks, the same number for the passes that it has repeated from
    /// nothing. Only these show that a proof is lost.
    pub fresh_depth: Option<usize>,
    /// Whether passes are left, and the latest one has still proved a fair part of the open checks.
    pub are_passes_gaining: bool,
    /// Why the passes have ended early while the run went on: too little memory, or an internal error.
    pub failure_of_passes: Option<cpa_core::Stop>,
    /// Whether the fuzzer was still covering new branches when its time ended.
    pub is_coverage_growing: bool,
    /// The CPU time of the campaign, and of the engines of all searches.
    pub search_time: Duration,
}

/// One run of the portfolio on a set of targets.
#[derive(Debug)]
pub struct SearchReport {
    /// The targets of the checks that were searched jointly, in the program. A pass over the module has none.
    pub targets: BTreeSet<NodeId>,
    /// The checks whose targets were reached, each with the name of the stage that found the
    /// execution.
    pub reached: BTreeMap<CheckId, String>,
    /// The common outcome of the checks that were still open when the search ended.
    pub outcome: Outcome,
    /// The name of the stage that found the verdict of `outcome`.
    pub found_by: Option<String>,
    /// The invariants of a proof, if they were requested.
    pub invariants: Invariants,
    /// The stages that were started, in schedule order.
    pub stages: Vec<StageReport>,
    /// The [log](Verification::log) of the run, in the [decisive](Verification::into_decisive) search only.
    pub log: Vec<(Duration, String)>,
}

/// The result of a stage.
#[derive(Clone, Debug, Default)]
pub struct StageReport {
    /// The name of the stage.
    pub name: String,
    /// The outcome of the stage; `None` if its engine has not returned.
    pub outcome: Option<Outcome>,
    /// Fallbacks and failures that the user should know about.
    pub notes: Vec<String>,
    /// The statistics of the stage's engine.
    pub statistics: Statistics,
    /// The CPU time of all time slices of the stage.
    pub cpu_time: Duration,
}

impl StageReport {
    /// Why the stage has ended without a verdict, if it has.
    pub(crate) fn reason(&self) -> Option<Reason> {
        match self.outcome.as_ref()?.verdict() {
            Verdict::Unknown(reason) => Some(reason.clone()),
            Verdict::True | Verdict::False(_) => None,
        }
    }

    /// Whether the stage has no outcome of its own.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.outcome.is_none() || self.reason() == Some(Reason::Stopped(Stop::Cancelled))
    }
}

impl SearchReport {
    /// The report of a search in which no stage has run.
    pub fn new(targets: BTreeSet<NodeId>, outcome: Outcome) -> Self {
        Self {
            targets,
            reached: BTreeMap::new(),
            outcome,
            found_by: None,
            invariants: Invariants::new(),
            stages: Vec::new(),
            log: Vec::new(),
        }
    }
}

/// Whether no pass of abstract interpretation in the `facts` of a run has excluded `point`.
pub fn may_reach(facts: &Facts, point: cfa::PointId) -> bool {
    facts.results::<algo_absint::PassResult>().all(|pass| pass.reachable.reaches(point))
}

/// The operations of `checked` that the passes in `facts` have not excluded; all if no pass has ended.
pub fn reached_spans(facts: &Facts, checked: &cfa::CheckedModule) -> Vec<cfa::Span> {
    match facts.results::<algo_absint::PassResult>().last() {
        Some(latest) => Vec::from_iter(latest.reachable.executed_spans(checked)),
        None => checked.module.graph.edges.iter().map(|edge| edge.span).collect(),
    }
}

/// The unproved facts from each of which `check` would follow, according to the trials in a run with these facts.
pub fn missing_facts(facts: &Facts, check: &cpa_core::Check) -> Vec<cpa_core::domain::Hypothesis> {
    let Some(latest) = facts.results::<algo_absint::PassResult>().last() else { return Vec::new() };
    let open = Vec::from_iter(check.targets.iter().filter(|&&it| latest.reachable.reaches(it)));
    let all = facts.results::<algo_absint::MissingFact>();
    all.filter(|fact| !open.is_empty() && open.iter().all(|it| fact.closed.contains(it)))
        .map(|fact| fact.hypothesis.clone())
        .collect()
}
