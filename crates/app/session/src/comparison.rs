// SPDX-License-Identifier: Apache-2.0
//! What a run takes from an earlier version: before the analysis its aim, and afterwards the answer about the change.

mod gaps;
mod influence;
mod unlifted;
mod untested;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use baseline::{Baseline, Correspondence, Effort, Judgement, Severity, Standing, Strictness};
use cfa::Span;
use cpa_core::{Check, CheckId};
use itertools::Itertools;
use report::Summary;
use report::change::{Change, Difference};
use report::checks::CheckResult;
use test_case::OldBehaviour;
use verifier::{Earlier, Precedent, Purpose, Record};

pub(crate) use self::untested::{Alone, lower_alone};
use crate::ledger::Ledger;
use crate::old_version::{OldProgram, OldVersion, Since};
use crate::patience::stall;
use crate::session::Session;

/// An operation with more lines is a compound statement, which a change within it does not affect.
const MAX_LINES_OF_OPERATION: usize = 8;
/// The most cases of the old state that a lost proof shows.
const MAX_CASES: usize = 2;
/// The most facts of each such case.
const MAX_FACTS: usize = 3;

/// The precedent of each check of `ledger` in the baseline of `correspondence`, whose run had this `depth`.
fn precedents(
    ledger: &Ledger,
    correspondence: &Correspondence<'_>,
    depth: usize,
) -> BTreeMap<CheckId, Precedent> {
    let precedent = |check: &Check| {
        let precedent = match correspondence.precedent(ledger.site(check)?) {
            baseline::Precedent::New => return None,
            baseline::Precedent::Proved(Effort::Depth(depth)) => Precedent::Proved { depth },
            baseline::Precedent::Proved(Effort::Search(_)) => Precedent::Searched,
            // A blocked check is proved by some pass, but has no proof to lose.
            baseline::Precedent::Unproved(Severity::Blocked) => {
                Precedent::Proved { depth: depth + 1 }
            }
            baseline::Precedent::Unproved(Severity::Violated) => Precedent::Violated,
            baseline::Precedent::Unproved(_) => Precedent::Open,
        };
        Some((check.id, precedent))
    };
    ledger.checks.iter().filter_map(precedent).collect()
}

/// What the result of an earlier version, the `baseline`, says about the checks of `ledger`.
pub(crate) fn earlier(
    ledger: &Ledger,
    baseline: &Baseline,
    record: Option<Record>,
    purpose: Purpose,
) -> Earlier {
    let correspondence = Correspondence::between(baseline, &ledger.listing.lines);
    let precedents = precedents(ledger, &correspondence, baseline.depth);
    Earlier { purpose, record, precedents, depth: baseline.depth }
}

impl Session {
    fn strictness(&self) -> Strictness {
        if self.request.strict { Strictness::Strict } else { Strictness::Evidence }
    }

    /// Why the analysis is told of the `old` version.
    pub(crate) fn purpose(&self, old: &OldVersion) -> Purpose {
        if self.request.strict || old.result.baseline.is_clean() {
            Purpose::CompareStrictly
        } else {
            Purpose::Compare
        }
    }

    /// The [affected rows](Correspondence::affected_rows), and those that expand otherwise than in the `old` version.
    pub(crate) fn affected_rows(
        &self,
        correspondence: &Correspondence<'_>,
        old: &OldVersion,
    ) -> BTreeSet<usize> {
        let mut affected =
            correspondence.affected_rows(|row| self.code.bodies(&self.input).contains_key(&row));
        let expansions = self.code.expansions(&self.input, str::to_owned);
        let differs = |&row: &usize| {
            correspondence
                .old_row(row)
                .is_some_and(|it| old.expansions.get(&it) != expansions.get(&row))
        };
        affected.extend((0..self.code.listing.lines.len()).filter(differs));
        affected
    }

    /// The functions with [affected rows](Self::affected_rows), if the program is compared with an old version.
    pub(crate) fn affected_functions(&self) -> BTreeSet<&str> {
        let Some(old) = self.since.as_ref().and_then(Since::old_version) else {
            return BTreeSet::new();
        };
        let correspondence =
            Correspondence::between(&old.result.baseline, &self.code.listing.lines);
        let (rows, bodies) =
            (self.affected_rows(&correspondence, old), self.code.bodies(&self.input));
        rows.iter().filter_map(|row| Some(&**bodies.get(row)?)).collect()
    }

    /// What has changed since the `old` version, for the campaign of a `plan`. That may call one function `alone`.
    pub(crate) fn change_of(
        &self,
        plan: &algo_fuzz::Plan,
        ledger: &Ledger,
        old: &Arc<OldVersion>,
        alone: Option<&str>,
    ) -> algo_fuzz::Change {
        let (checked, listing) = (ledger.loaded.checked(), &ledger.listing);
        let correspondence = Correspondence::between(&old.result.baseline, &listing.lines);
        let old_rows =
            Vec::from_iter((0..listing.lines.len()).map(|row| correspondence.old_row(row)));
        let affected = self.affected_rows(&correspondence, old);
        let is_affected = |&span: &Span| {
            let rows = listing.rows_of(checked, span);
            let own =
                if rows.len() > MAX_LINES_OF_OPERATION { rows.start..rows.start + 1 } else { rows };
            affected.range(own).next().is_some()
        };
        let edges = plan.executable.module.graph.edges.iter();
        let spans = edges.map(|edge| edge.span).dedup().filter(|&span| checked.is_users(span));
        let old_version = Arc::new(OldProgram {
            version: Arc::clone(old),
            checked: Arc::clone(checked),
            listing: Arc::clone(listing),
            old_rows,
            options: concrete_libc::Options { test_code: Arc::default(), ..plan.options.clone() },
            alone: alone.map(String::from),
            installed: self.input.libraries.defined().cloned().unwrap_or_default(),
            lowered: Default::default(),
        });
        let operations = spans.filter(is_affected).collect();
        algo_fuzz::Change { operations, old_version }
    }

    /// Makes an intermediate `summary` one about the change, if the run is compared with an old version.
    pub(crate) fn compare_so_far(&self, summary: &mut Summary) {
        let mut new = summary.baseline();
        let none = Baseline::default();
        let old = match (&self.baseline, &self.since) {
            (Some(baseline), _) => {
                new = new.trimmed();
                baseline
            }
            (None, Some(since)) => since.baseline().unwrap_or(&none),
            (None, None) => return,
        };
        if let Some(ledger) = self.monitor.ledger().as_ref() {
            new.is_behind = ledger.outlook.depth < old.depth && self.has_run_out(ledger);
            new.depth = ledger.outlook.fresh_depth.unwrap_or(new.depth);
            // Engines that have given up would not have got further in the time of the old run.
            let is_unlimited = self.baseline.is_some() || self.request.strict || old.is_clean();
            if is_unlimited && ledger.is_closed && !self.has_run_out(ledger) {
                new.search_steps = u64::MAX;
            }
        }
        let influence = LazyCell::new(|| {
            let ledger = self.monitor.ledger().clone()?;
            self.influence(self.since.as_ref()?.old_version()?, &ledger)
        });
        let is_influenced = |row| influence.as_ref().is_none_or(|rows| rows.contains(&row));
        let change = summary.compare_with(old, &new, self.strictness(), &is_influenced);
        change.revision.clone_from(&self.request.since);
        change.lists_all = self.request.list_open;
    }

    /// Makes the final `summary` one about the change, if the run is compared with an old version.
    pub(crate) fn compare(&self, summary: &mut Summary) {
        let ledger = self.monitor.ledger().clone();
        self.compare_checks(summary, ledger.as_ref());
        if let Some(ledger) = &ledger {
            self.add_unlifted(summary, ledger);
            self.add_gaps(summary, ledger);
        }
    }

    fn compare_checks(&self, summary: &mut Summary, ledger: Option<&Ledger>) {
        let old = self.since.as_ref().and_then(Since::old_version);
        if let (Some(old), Some(ledger)) = (old, ledger) {
            for result in &mut summary.checks {
                self.replay_on_old_version(old, ledger, result);
            }
        }
        self.compare_so_far(summary);
        let before = old.and_then(|old| self.fact_before_first_loss(old, summary));
        let Some(change) = &mut summary.change else { return };
        if let Some((check, fact)) = before {
            change.checks.entry(check).and_modify(|difference| difference.before = Some(fact));
        }
        let revision = self.request.since.as_deref().unwrap_or_default();
        match &self.since {
            Some(Since::Unverifiable(reason)) => {
                let note = format!("Note: all findings count as new, because {revision} cannot be verified: {reason}");
                change.remarks = vec![note];
                if change.judgement == Judgement::Passed && !change.checks.is_empty() {
                    change.judgement = Judgement::Incomplete;
                    change.reason = Some("the open checks have no old version to be compared with".into());
                    return;
                }
            }
            Some(Since::Changed(old)) if !old.borrowed_files.is_empty() => change.remarks.insert(
                0,
                format!(
                    "Note: {revision} lacks files that this command needs, so the old version is the old code \
                     together with the new files"
                ),
            ),
            Some(Since::Changed(_) | Since::Unchanged | Since::Declined) | None => {}
        }
        let limit = self.limit_reached.get().map(ToString::to_string);
        let limit =
            limit.or(summary.reason.clone()).unwrap_or("the analysis has ended early".into());
        let is_untried = |it: &Difference| {
            it.judgement == Judgement::Incomplete && matches!(it.standing, Standing::Worse(_))
        };
        match ledger {
            None => {
                change.judgement = Judgement::Incomplete;
                change.cut_short(format!("{limit} before the program was loaded"));
            }
            Some(_)
                if change.judgement == Judgement::Incomplete
                    && change.checks.values().any(is_untried) =>
            {
                let reason = "an edited function has a violation that may be new".into();
                change.leave_incomplete(
                    reason,
                    "fix the violation; a run without --since shows its input.",
                );
            }
            Some(_) if change.judgement == Judgement::Incomplete => {
                change.cut_short(format!("{limit} before the old proofs were repeated"));
            }
            Some(ledger) if old.is_some() && self.has_untried_test_cases(ledger) => {
                change.cut_short(format!("{limit} before the kept test cases were run"));
            }
            Some(ledger)
                if self.has_run_out(ledger)
                    && ledger.outlook.depth == 0
                    && self.is_untested(change, ledger) =>
            {
                change.cut_short(format!(
                    "{limit} before an analysis or a run had reached the change"
                ));
            }
            Some(_) => {}
        }
    }

    /// Whether the runs have missed an open check of the `change`, or one of the functions that it edits.
    fn is_untested(&self, change: &Change, ledger: &Ledger) -> bool {
        let coverage = ledger.campaign.report.iter().flat_map(|it| &it.coverage);
        let entered = BTreeSet::from_iter(coverage.filter(|it| it.is_entered).map(|it| &*it.name));
        let analysed =
            change.edited.iter().filter(|&&row| ledger.listing.lines[row].is_in_function);
        let mut functions = analysed.filter_map(|row| self.code.bodies(&self.input).get(row));
        change.lines.as_ref().is_some_and(|it| !it.never_reached.is_empty())
            || self.since.is_some() && functions.any(|name| !entered.contains(&**name))
    }

    /// Whether a limit or a signal has ended the analysis.
    fn has_run_out(&self, ledger: &Ledger) -> bool {
        let is_stalled = self.limit_reached.get() == Some(&stall());
        !is_stalled
            && (self.cancel.is_cancelled()
                || ledger.outcomes.values().any(|it| crate::ledger::is_at_limit(it)))
    }

    fn has_untried_test_cases(&self, ledger: &Ledger) -> bool {
        self.is_tested()
            && ledger.open_checks > 0
            && self.has_run_out(ledger)
            && ledger.campaign.report.as_ref().is_none_or(|report| report.untried > 0)
    }

    /// Gives the old version the inputs of a violated or questioned check, unless the campaign knows what happens there.
    ///
    /// The campaign replays its choices in their order, which fails if a change has added or removed one. Here they
    /// are matched by the operations that read them, like the inputs of any other counterexample.
    fn replay_on_old_version(&self, old: &OldVersion, ledger: &Ledger, result: &mut CheckResult) {
        let Some(finding) = &mut result.finding else { return };
        if finding.severity != Severity::Violated && !finding.is_questioned {
            return;
        }
        if finding
            .row
            .is_some_and(|row| old.borrowed_files.contains(&ledger.listing.lines[row].file))
        {
            finding.old_behaviour = None;
            return;
        }
        if matches!(
            finding.old_behaviour,
            Some(OldBehaviour::Passes | OldBehaviour::FailsAlike | OldBehaviour::FailsElsewhere)
        ) {
            return;
        }
        finding.old_behaviour = Some(OldBehaviour::Unknown);
        let check = ledger
            .checks
            .iter()
            .find(|check| check.id == result.id)
            .expect("the result is of a check");
        let has_only_choices = !ledger.campaign.takes_input;
        let choices = || ledger.choices_of_finding(check).filter(|_| has_only_choices);
        let questioned = ledger.questioned_failures.get(&check.id).and_then(|it| it.run.as_ref());
        if let Some(run) = ledger.counterexample(check.id).or(questioned).cloned().or_else(choices)
            && !ledger.loaded.checked().module.has_threads()
            && let Some(loaded) = old.loaded()
        {
            let (new, property) = ((&**ledger.loaded.program(), &run), &self.input.property);
            let replayer = verifier::Verifier::new(verifier::Config::default());
            let fails =
                replayer.fails_on_inputs(new, loaded.program(), property, &Default::default());
            // The input of the library's models need not mean the same in both versions.
            let is_exact = has_only_choices || fails;
            finding.old_behaviour = Some(match (is_exact, fails) {
                (false, _) => OldBehaviour::Unknown,
                (true, true) => OldBehaviour::FailsElsewhere,
                (true, false) => OldBehaviour::Passes,
            });
        }
    }

    /// The first lost proof that `summary` shows, and what held of its operands in the `old` version.
    fn fact_before_first_loss(
        &self,
        old: &OldVersion,
        summary: &Summary,
    ) -> Option<(CheckId, String)> {
        let change = summary.change.as_ref().filter(|it| it.judgement == Judgement::Open)?;
        let check = *summary.lost_proofs().first().filter(|_| !self.cancel.is_cancelled())?;
        let Standing::LostProof { old_row } = change.checks[&check.id].standing else {
            return None;
        };
        let line = old.code.listing.lines.get(old_row)?;
        let file = Path::new(&*line.file).file_name()?;
        let lines = verifier::Lines {
            files: vec![file.into()],
            selection: verifier::Selection::Line(line.number),
        };
        let (mut cases, cancel) = (Vec::new(), cpa_core::CancelToken::new());
        let report = &mut |found: &verifier::LineStates| {
            cases = found.values().flatten().cloned().collect();
            // The first states do not explain a proof that has taken a more precise pass.
            if old.result.baseline.lines[old_row].proof <= Some(Effort::FIRST_FIXPOINT) {
                cancel.cancel();
            }
        };
        self.verifier().states_at(old.loaded()?, lines, &cancel, report).ok()?;
        Some((check.id, facts_about(&check.source.text(), &cases)?))
    }
}

/// The facts of the `cases` of a state that name a variable of an `operation`, as one condition.
fn facts_about(operation: &str, cases: &[Vec<String>]) -> Option<String> {
    let names = |text: &str| {
        let words = text.split(|c: char| !c.is_alphanumeric() && c != '_');
        BTreeSet::from_iter(
            words.filter(|word| word.starts_with(|c: char| !c.is_ascii_digit())).map(String::from),
        )
    };
    let operands = names(operation);
    let of_case = |facts: &Vec<String>| {
        let relevant = facts.iter().filter(|it| !names(it).is_disjoint(&operands));
        // What no condition can express is a comment in the state.
        relevant.take(MAX_FACTS).map(|fact| fact.trim_start_matches("// ")).join(" && ")
    };
    let conditions = Vec::from_iter(cases.iter().map(of_case).unique());
    if conditions.is_empty() || conditions.iter().any(String::is_empty) {
        return None;
    }
    let more = if conditions.len() > MAX_CASES { " || ..." } else { "" };
    Some(conditions.iter().take(MAX_CASES).join(" || ") + more)
}
