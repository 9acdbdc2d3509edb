// SPDX-License-Identifier: Apache-2.0
//! The summary of a ledger: the results of all checks, and what concerns the whole program.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use baseline::{Effort, Severity};
use c_load::Input;
use cfa_vm::FailureKind;
use cpa_core::domain::Hypothesis;
use cpa_core::{Check, Verdict};
use itertools::Itertools;
use report::change::Version;
use report::checks::{CheckResult, Status};
use report::{
    CoveredLine, Draft, Identities, Listing, SourceMap, StatedAssumption, Summary, VerdictLine,
    count_masked, describe_failed_step,
};
use verifier::AlarmCause;

use super::{Ledger, is_open};
use crate::library::questions;
use crate::testing::findings;

/// The maximum number of functions that get a draft specification. Each draft costs a traversal of
/// the program.
const MAX_DRAFTS: usize = 24;

/// The most counterexamples to induction that are shown.
const MAX_INDUCTION_NOTES: usize = 3;

impl Ledger {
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
            let listing = proved_lines(self, &results);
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
        if self.is_outline {
            summary.lacks_checks = true;
            summary.notes.push("the run ended before the program was loaded for proofs, so only the checks that test cases fail are listed".into());
        }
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
            finding.fails_if_reached = (Severity::Open..Severity::Violated)
                .contains(&finding.severity)
                && alarm.is_some_and(|alarm| alarm.cause == AlarmCause::Inevitable);
            finding.is_untracked = finding.severity == Severity::Open
                && alarm.is_some_and(|alarm| alarm.cause == AlarmCause::UnknownObject);
            finding.open_calls = Some(self.open_calls(check.id).len()).filter(|&calls| calls > 0);
            finding.old_behaviour = self.finding(check.id).and_then(|it| it.old_behaviour);
            if let Some(failure) = self.questioned_failures.get(&check.id) {
                (finding.is_questioned, finding.old_behaviour) = (true, failure.old_behaviour);
            }
        }
        self.assumptions.iter().map(|assumption| assumption.identified(&identities)).collect()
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
}

/// The lines of `listing` with what it took to prove them, given the results of the checks of `ledger`.
fn proved_lines(ledger: &Ledger, results: &[CheckResult]) -> Listing {
    let (mut listing, checked) = (Listing::clone(&ledger.listing), ledger.loaded.checked());
    // A line has no guard that the lowering finds unnecessary, and a later version may need a pass to exclude it.
    let least = Effort::Depth(ledger.outlook.depth).min(Effort::FIRST_FIXPOINT);
    for span in verifier::reached_spans(&ledger.facts, checked)
        .into_iter()
        .filter(|&it| checked.is_users(it))
    {
        if let Some(row) = listing.row(&checked.location(span)) {
            listing.lines[row].proof = Some(least);
        }
    }
    let depths = verifier::depths_of_proofs(&ledger.facts, &ledger.checks);
    for (result, depth) in results.iter().zip(depths).filter(|(result, _)| result.finding.is_none())
    {
        let effort = match (depth, ledger.efforts.search_steps_until(result.id)) {
            (Some(depth), _) => Effort::Depth(depth),
            // The search of another version may take longer for the same proof.
            (None, Some(steps)) => {
                Effort::Search(steps.count().saturating_mul(2).next_power_of_two())
            }
            (None, None) => Effort::Depth(ledger.outlook.depth),
        };
        if let Some(row) = listing.row(&result.source.location) {
            listing.lines[row].proof = listing.lines[row].proof.max(Some(effort.max(least)));
        }
    }
    listing
}
