// SPDX-License-Identifier: Apache-2.0
//! The verdict, with its reason and its warnings.

use std::collections::BTreeSet;

use c_load::Caller;
use cfa::assertions::{self, AssertionFunction};
use cfa::{CheckedModule, Property};
use cfa_analysis::CallGraph;
use cpa_core::Verdict;
use report::{Summary, UsedContract, VerdictLine, witness};

use super::Results;
use crate::explain::explain;
use crate::{Detail, Failure, library};

impl Results<'_> {
    /// Builds the summary and writes the requested witness.
    pub(crate) fn summary(&self) -> Result<Summary, Failure> {
        let outcome = &self.search.outcome;
        let mut summary = self.summary_of_checks();
        let notes: BTreeSet<&String> =
            self.search.stages.iter().flat_map(|stage| &stage.notes).collect();
        summary.notes.extend(notes.into_iter().cloned());
        summary.contracts = self.contracts();
        for (span, ranking) in self.rankings() {
            summary.rankings.push((self.checked.location(span), ranking.describe(self.checked)));
        }
        summary.warnings.extend(self.unused_bounds());
        if self.request.describe && self.request.report.is_some() {
            summary.coverage = self.ledger.coverage();
        }
        if self.ledger.checks.is_empty() {
            summary.assumptions = outcome.assumptions().to_vec();
        }
        match outcome.verdict() {
            Verdict::True if !summary.questions.is_empty() => {
                summary.reason = Some(library::questions::REASON.into());
            }
            Verdict::True
                if let Some(driver) = &self.input.driver
                    && let Some(reason) =
                        library::adequacy::shortfall(driver, self.ledger, &summary) =>
            {
                summary.reason = Some(reason);
                summary.suggestion = Some(
                    "write the driver to a file with --write-harness FILE.c, add the missing \
                     settings and calls, and verify that file."
                        .into(),
                );
            }
            // The rest of that search might have shown that the proof is vacuous.
            Verdict::True
                if self.input.driver.is_some()
                    && let Some(limit) = &self.ledger.dead_code_cut_off =>
            {
                summary.reason = Some(format!(
                    "no check fails, but it is open how much of the library the guessed driver reaches: {limit}"
                ));
            }
            Verdict::True if let Some(finding) = self.ledger.campaign.unlisted.first() => {
                let place = self.checked.location(finding.failure.span);
                summary.reason = Some(format!("a test case fails at {place}, which has no check"));
            }
            Verdict::True => {
                summary.verdict = VerdictLine::True;
                // That a program has no operation which could fail at run time is a result.
                summary.is_vacuous = self.request.input.spec.is_none()
                    && !self.checked.checks_run_time_errors()
                    && is_vacuous(self.checked, self.property);
                summary.warnings.extend(self.unchecked());
                if self.caller == Caller::Harness && is_mostly_dead(&summary) {
                    summary.suggestion = Some(
                        "the guessed inputs leave most lines dead, so this proves little. Set up the state that \
                         the code needs in the harness that --write-harness FILE.c writes, and verify that."
                            .into(),
                    );
                }
                self.add_invariants(&mut summary);
                self.write_witness(&mut summary, || self.correctness_witness());
            }
            Verdict::False(run) => {
                let path = self.paths.values().next().filter(|_| run.is_test_case);
                self.write_witness(&mut summary, || self.violation_witness(path.unwrap_or(run)));
                match self.caller {
                    Caller::Startup => {}
                    Caller::Harness => summary.notes.push(
                        "the inputs are a guess; if no caller passes them, edit the harness that \
                         --write-harness FILE.c writes"
                            .into(),
                    ),
                    Caller::Fuzzer => self.crash_files(&mut summary)?,
                }
            }
            Verdict::Unknown(reason) => {
                let explanation = self.ledger.explain(reason, &summary);
                summary.reason = Some(explanation.text);
                summary.statistics.push(("Cause of UNKNOWN".into(), explanation.cause.name.into()));
                if self.caller != Caller::Startup && self.request.max_len.is_none() {
                    summary.notes.push(
                        "fewer inputs may be easier to verify: limit their lengths with --max-len N, \
                         or edit the harness that --write-harness FILE.c writes"
                            .into(),
                    );
                }
                if self.request.explain_unknown || self.request.report.is_some() {
                    summary.advice = explain(self, reason, explanation.is_from_checks);
                }
            }
        }
        Ok(summary)
    }

    /// A summary that has only what the ledger knows.
    pub(super) fn summary_of_checks(&self) -> Summary {
        let explains = self.request.detail > Detail::Statuses || self.request.report.is_some();
        self.ledger.summary(self.input, explains)
    }

    /// The contracts that are enforced, or that replace calls.
    fn contracts(&self) -> Vec<UsedContract> {
        let used = self.checked.module.funcs.iter().filter_map(|func| {
            let contract = func.role.contract()?;
            Some(UsedContract {
                name: contract.to_string(),
                digest: contract.digest.to_string(),
                is_enforced: matches!(func.role, cfa::FunctionRole::Enforcement(_)),
            })
        });
        Vec::from_iter(BTreeSet::from_iter(used))
    }

    /// Warnings about the items of `--unwindset` that name no function.
    fn unused_bounds(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, number, _) in &self.request.input.unwindset {
            let is_mangled = name.starts_with(c_syntax::MANGLED);
            let is_named = |func: &cfa::Function| {
                *func.name == **name || is_mangled && name.ends_with(&*func.name)
            };
            if !self.checked.module.funcs.iter().any(is_named) {
                warnings.push(format!(
                    "--unwindset {name}.{number} has no effect: the program has no function '{name}'"
                ));
            }
        }
        warnings
    }

    /// Warnings about a proof that checks less than the user may expect.
    fn unchecked(&self) -> Vec<String> {
        let checked = self.checked;
        let mut warnings = Vec::new();
        if is_vacuous(checked, self.property) {
            let entry = &checked.func(checked.module.main).name;
            let missing = match self.request.input.spec {
                Some(_) => "nothing that the property forbids",
                None => "no assertion (is NDEBUG defined?) or other checked operation",
            };
            warnings.push(format!(
                "nothing to check, so TRUE is vacuous: '{entry}' and its callees contain {missing}"
            ));
        }
        if self.property.faults.is_empty()
            && !self.property.calls.iter().any(|call| call == assertions::FAILURE)
        {
            let is_assertion = |name: &&str| {
                AssertionFunction::named(name) == Some(AssertionFunction::Conditional)
                    && checked.find_func(name).is_none_or(|func| checked.func(func).body.is_none())
            };
            let ignored: BTreeSet<&str> =
                checked.calls.iter().map(|(name, ..)| &**name).filter(is_assertion).collect();
            warnings.extend(
                ignored.iter().map(|name| format!("the property does not check calls of '{name}'")),
            );
        }
        warnings
    }

    fn add_invariants(&self, summary: &mut Summary) {
        let invariants = &self.search.invariants;
        if invariants.locations().next().is_some() {
            let known = witness::loop_invariants(self.program(), invariants);
            let located = known.into_iter().map(|it| (self.program().location(it.place), it.text));
            summary.invariants.extend(located);
        }
    }
}

/// Whether no execution gets to most of the lines with checks.
fn is_mostly_dead(summary: &Summary) -> bool {
    let counts = summary.lines_by_function();
    2 * counts.values().map(|it| it.dead).sum::<usize>()
        > counts.values().map(|it| it.checked).sum()
}

/// Whether the property holds vacuously: no function that the entry function may call contains one
/// of its calls, labels or guards. An assertion that constant folding has discharged counts.
fn is_vacuous(checked: &CheckedModule, property: &Property) -> bool {
    let reachable = CallGraph::of_checked(checked).reachable([checked.module.main]);
    let is_checked =
        |name: &str| property.calls.iter().chain(&property.labels).any(|wanted| wanted == name);
    !checked.mentions.iter().any(|(name, func)| reachable.contains(func) && is_checked(name))
        && !checked.guards.iter().any(|guard| property.faults.contains(&guard.fault))
}
