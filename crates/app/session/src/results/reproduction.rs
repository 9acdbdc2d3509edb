// SPDX-License-Identifier: Apache-2.0
//! Reproduces violations natively: harnesses, `--confirm`, and the inputs of a fuzz target.

use std::time::Duration;

use cpa_core::{Check, CheckId, Counterexample, Stop, Verdict};
use file_io::{Kind, shown};
use native_run::{ExpectedPlace, build_notes, confirm, settle};
use plain_text::encode;
use report::checks::CheckResult;
use report::harness::{Harness, Purpose};
use report::{Summary, Violation, harness};
use test_case::{earlier_input_file, fuzzer_arguments};

use super::Results;
use crate::fuzz_input::FuzzInput;
use crate::ledger::Ledger;
use crate::{Failure, places};

impl Results<'_> {
    /// Compiles and runs the program for each possible violation while time remains. Returns a copy
    /// of the ledger in which the reproduced failures are violations.
    pub(crate) fn settle(&self) -> Ledger {
        let mut ledger = self.ledger.clone();
        for check in self.ledger.checks.iter() {
            let Some(possible) = self.ledger.possible_violation(check.id) else { continue };
            let result = if self.limits.has_time(Duration::ZERO) {
                let is_proved = |check: &Check| *self.ledger.verdict(check.id) == Verdict::True;
                settle(
                    self.program(),
                    self.input,
                    self.substituted,
                    &self.ledger.checks,
                    &is_proved,
                    check,
                    possible,
                )
            } else {
                Err(Stop::Timeout.to_string())
            };
            ledger.settle(check.id, result);
        }
        ledger
    }

    /// Compiles and runs the program for each violation while time remains. Returns a copy of the
    /// ledger with the results, in which the refuted violations are open again.
    pub(crate) fn confirm(&self) -> Ledger {
        let summary = self.summary_of_checks();
        let mut results = self.confirm_test_cases(&summary);
        for (violation, check, ref run) in self.executions(&summary) {
            let is_test_case = self.ledger.finding(check.id).is_some();
            if results.contains_key(&check.id) || !(is_test_case || self.is_replayed(run)) {
                continue;
            }
            let harness = self.harness(check, run);
            let place = ExpectedPlace::new(self.checked, harness.fault, check.span)
                .with_allocation(self.checked, violation);
            let result = match self.limits.has_time(Duration::ZERO) {
                true => {
                    confirm(self.program(), self.input, self.substituted, run, &place, &harness)
                }
                false => Err(Stop::Timeout.to_string().into()),
            };
            results.insert(check.id, result);
        }
        let mut ledger = self.ledger.clone();
        ledger.confirm(results);
        ledger
    }

    /// The violations whose inputs a harness can supply, each with its check and its execution.
    fn executions<'s>(
        &'s self,
        summary: &'s Summary,
    ) -> impl Iterator<Item = (&'s Violation, &'s Check, Counterexample)> {
        summary.checks.iter().filter_map(|result| {
            let violation = result.violation()?;
            let check = self.ledger.checks.iter().find(|it| it.id == result.id)?;
            let path = self.ledger.counterexample(check.id).or(self.paths.get(&check.id)).cloned();
            Some((violation, check, path.or_else(|| self.ledger.choices_of_finding(check))?))
        })
    }

    /// Whether a test case shows the violation of `check`, and no path has been found for it.
    fn has_only_test_case(&self, check: CheckId) -> bool {
        self.ledger.finding(check).is_some() && !self.paths.contains_key(&check)
    }

    fn harness(&self, check: &Check, run: &Counterexample) -> Harness {
        let is_replayed = !self.has_only_test_case(check.id) && self.is_replayed(run);
        let purpose = if is_replayed { Purpose::Reproduce } else { Purpose::Settle };
        harness::harness(self.program(), self.property, run, purpose)
    }

    /// Writes the harness of each violation, if that is requested.
    pub(crate) fn write_harnesses(&self, summary: &mut Summary) -> Result<(), Failure> {
        let request = self.request;
        if request.harness.is_none() && !request.confirm {
            return Ok(());
        }
        let lacks_harness = |check: &CheckResult| {
            check.violation().is_some_and(|it| it.reproducer.is_some())
                && !self.paths.contains_key(&check.id)
        };
        if request.harness.is_some() && summary.checks.iter().any(lacks_harness) {
            let note = "no harness has the arguments and files of a test case; --reproducers DIR writes them";
            summary.notes.push(note.into());
        }
        for (number, (violation, check, ref run)) in (1..).zip(self.executions(summary)) {
            let Some(path) = places::harness(request, number) else { break };
            // The commands of a reproducer supply the other inputs.
            let text = if self.has_only_test_case(check.id) && violation.reproducer.is_some() {
                harness::values(self.program(), run)
            } else {
                self.harness(check, run).text
            };
            let notes = build_notes(self.program(), self.input, self.substituted);
            self.outputs.write(&path, Kind::C, &encode(&(text + &notes)))?;
        }
        Ok(())
    }

    /// Writes the input of each violation of a fuzz target, or says how to get it.
    pub(super) fn crash_files(&self, summary: &mut Summary) -> Result<(), Failure> {
        if places::crash_file(self.request, 1).is_none() {
            summary.notes.push("--crash-file FILE writes the input for the fuzz target".into());
            return Ok(());
        }
        let violations = summary.checks.iter().filter(|check| check.violation().is_some());
        let input = |id| match self.ledger.finding(id) {
            Some(finding) => Some(FuzzInput::of_test_case(&finding.case)),
            None => Some(FuzzInput::of(self.program(), self.ledger.counterexample(id)?)),
        };
        let inputs = violations.filter_map(|check| Some((check, input(check.id)?)));
        let paths = (1..).map_while(|number| places::crash_file(self.request, number));
        for (path, (check, FuzzInput { earlier, bytes, caveat })) in paths.zip(inputs) {
            self.outputs.write(&path, Kind::Listed, &bytes)?;
            for (number, input) in (1..).zip(&earlier) {
                self.outputs.write(&earlier_input_file(&path, number), Kind::Listed, input)?;
            }
            let caveat = caveat.map(|caveat| format!("; {caveat}")).unwrap_or_default();
            let (path, place) = (shown(path), &check.source.location);
            let calls = match earlier.len() {
                0 => String::new(),
                count => {
                    format!("; it needs earlier calls: ./fuzzer {}", fuzzer_arguments(&path, count))
                }
            };
            let note =
                format!("{path} holds the input for the violation at {place}{calls}{caveat}");
            summary.notes.push(note);
        }
        Ok(())
    }
}
