// SPDX-License-Identifier: Apache-2.0
//! Reproduces violations natively: harnesses, `--confirm`, and the inputs of a fuzz target.

use std::time::Duration;

use cpa_core::{Check, Stop, Verdict};
use file_io::{Kind, shown};
use native_run::{ExpectedPlace, build_notes, confirm, settle};
use plain_text::encode;
use report::checks::{CheckResult, Status};
use report::harness::Purpose;
use report::{Summary, harness};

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

    /// Writes and runs the harness of each violation, as requested.
    pub(crate) fn execute(&self, summary: &mut Summary) -> Result<(), Failure> {
        let Self { property, request, .. } = self;
        if request.harness.is_none() && !request.confirm {
            return Ok(());
        }
        if request.confirm {
            self.confirm_test_cases(summary);
        }
        let lacks_harness = |check: &CheckResult| {
            check.violation().is_some_and(|it| it.reproducer.is_some())
                && !self.paths.contains_key(&check.id)
        };
        if request.harness.is_some() && summary.checks.iter().any(lacks_harness) {
            let note = "no harness has the arguments and files of a test case; --reproducers DIR writes them";
            summary.notes.push(note.into());
        }
        let violations = summary.checks.iter_mut().filter_map(|check| match &mut check.status {
            Status::Violated(violation) => {
                let check = self.ledger.checks.iter().find(|it| it.id == check.id)?;
                let path =
                    self.ledger.counterexample(check.id).or(self.paths.get(&check.id)).cloned();
                Some((violation, check, path.or_else(|| self.ledger.choices_of_finding(check))?))
            }
            _ => None,
        });
        for (number, (violation, check, ref run)) in (1..).zip(violations) {
            // The test case of a violation with an additional path has been confirmed above.
            let is_additional = self.paths.contains_key(&check.id);
            let is_test_case = self.ledger.finding(check.id).is_some() && !is_additional;
            let program = self.program();
            let notes = build_notes(program, self.input, self.substituted);
            let save = |text: &str| {
                let path = places::harness(request, number);
                path.map_or(Ok(()), |path| self.outputs.write(&path, Kind::C, &encode(text)))
            };
            // The commands of a reproducer supply the other inputs, and have been confirmed above.
            if is_test_case && violation.reproducer.is_some() {
                save(&(harness::values(program, run) + &notes))?;
                continue;
            }
            let is_replayed = !is_test_case && self.is_replayed(run);
            let purpose = if is_replayed { Purpose::Reproduce } else { Purpose::Settle };
            let mut harness = harness::harness(program, property, run, purpose);
            harness.text += &notes;
            save(&harness.text)?;
            if request.confirm && (is_replayed || is_test_case) && !is_additional {
                let place = ExpectedPlace::new(self.checked, harness.fault, check.span)
                    .with_allocation(self.checked, violation);
                violation.confirmation = Some(match self.limits.has_time(Duration::ZERO) {
                    true => confirm(program, self.input, self.substituted, run, &place, &harness),
                    false => Err(Stop::Timeout.to_string()),
                });
            }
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
        for (path, (check, FuzzInput { bytes, caveat })) in paths.zip(inputs) {
            self.outputs.write(&path, Kind::Listed, &bytes)?;
            let caveat = caveat.map(|caveat| format!("; {caveat}")).unwrap_or_default();
            let (path, place) = (shown(path), &check.source.location);
            summary
                .notes
                .push(format!("{path} holds the input for the violation at {place}{caveat}"));
        }
        Ok(())
    }
}
