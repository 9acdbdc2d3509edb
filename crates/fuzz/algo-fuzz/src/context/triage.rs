// SPDX-License-Identifier: Apache-2.0
//! Turns the failures of a run into findings: makes their test cases small, and finds out what they need.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use cfa::Fault;
use cfa_vm::{Failure, FailureKind};
use steps::{Deadline, Steps, Stopwatch};
use test_case::{Bytes, OldBehaviour, TestCase};

use super::{Context, Origin};
use crate::executor::{MAX_CHARGED_BYTES, MUTANT_FACTOR, MUTANT_WORK, RUN_WORK, run, transcript};
use crate::findings::{FailedRun, symptom};
use crate::minimisation::{Verdict, minimise};
use crate::mutation::switches::SwitchPoints;
use crate::probes::with_variable;
use crate::report::{Finding, ScheduleNeed};

/// The step budget for minimising a failing test case. `SHORT_MINIMISATION_STEPS` applies if the
/// run continues after the failure.
const MINIMISATION_STEPS: Steps = Steps::mega(120);
pub(crate) const SHORT_MINIMISATION_STEPS: Steps = Steps::mega(20);
/// The names of the environment variables that a user's shell usually has set.
const USUAL_VARIABLES: [&str; 10] =
    ["DISPLAY", "EDITOR", "HOME", "LANG", "LOGNAME", "PATH", "PWD", "SHELL", "TERM", "USER"];
/// The number of schedules under which a finding is tried, to see whether it needs its own.
const TRIALS: usize = 32;
/// The most bytes of a test case that is minimised although it overflows the stack.
const MAX_PLAIN_OVERFLOW: usize = 4096;

impl Context {
    /// Reports the new failures of `case`, whose run with all guards has just taken so much `work`.
    pub(super) fn report_failures(&mut self, case: &Rc<TestCase>, origin: Origin, work: u64) {
        let process = &self.executor.complete;
        let failures = process.machine().failures().to_vec();
        let (failed_call, choices) = (process.observations().failed_call, transcript(process));
        let (end, has_lost_bounds) =
            (process.machine().span(), process.observations().has_lost_bounds);
        for (position, failure) in failures.iter().enumerate() {
            // A test expects only its own inputs.
            let is_given = matches!(origin, Origin::Sample(_) | Origin::Recorded | Origin::Start);
            if self.is_expectation(failure) && !self.findings.admits_expectation(failure, is_given)
            {
                continue;
            }
            let (is_new, watch) = (self.findings.is_new(failure, case), Stopwatch::start());
            if !is_new
                && !self.findings.regressions.as_ref().is_some_and(|it| it.is_inherited(failure))
            {
                continue;
            }
            let is_mutant = matches!(origin, Origin::Mutant { .. } | Origin::LongMutant);
            if is_new
                && is_mutant
                && !self.executor.is_modelled
                // Only the complete program has a detector of races.
                && failure.kind != FailureKind::Fault(Fault::DataRace)
                && self.executor.guesses_address(case, failure, work)
            {
                continue;
            }
            let failed =
                FailedRun { case, failure, failed_call, work, end, choices: Some(&choices) };
            let old_behaviour = self
                .findings
                .regressions
                .as_mut()
                .map(|it| it.replay(&self.executor.limits, failed));
            if is_new || old_behaviour == Some(OldBehaviour::Passes) {
                let finding = Finding {
                    case: TestCase::clone(case),
                    choices: choices.clone(),
                    failure: failure.clone(),
                    earlier_failure: failures[..position].first().cloned(),
                    has_lost_bounds,
                    failed_call,
                    sample: if let Origin::Sample(position) = origin {
                        Some(position)
                    } else {
                        None
                    },
                    unset_variables: Vec::new(),
                    uninitialised_use: None,
                    schedule_need: ScheduleNeed::Unknown,
                    old_behaviour,
                };
                self.report_failure(finding, work);
            }
            if let Some(regressions) = self.findings.regressions.as_mut().filter(|_| !is_new) {
                regressions.charge(watch);
            }
        }
    }

    /// Whether a `failure` is that of an assertion which a unit test makes about its own input.
    fn is_expectation(&self, failure: &Failure) -> bool {
        failure.kind == FailureKind::Assertion
            && self.has_only_own_inputs
            && self.executor.options.is_test_code(failure.span)
    }

    /// Minimises the test case of a new `finding`, and adds the finding to the campaign's results.
    /// `work` is the number of instructions of the failing run.
    fn report_failure(&mut self, mut finding: Finding, work: u64) {
        // The user is not shown a failure that the old version has too.
        // The arguments of an inner call are lifted first.
        let is_shown =
            finding.old_behaviour != Some(OldBehaviour::FailsAlike) && finding.case.inner.is_none();
        if !self.executor.is_modelled && is_shown {
            self.minimise(&mut finding);
            finding.unset_variables = self.variables_that_matter(&finding, work);
            finding.schedule_need = self.schedule_need(&finding, work);
            finding.uninitialised_use = self.uninitialised_use_before(&finding);
        } else if !self.executor.is_modelled && finding.failure.turns.is_empty() {
            finding.schedule_need = ScheduleNeed::NoThreads;
        }
        if let (Some(regressions), Some(behaviour)) =
            (&mut self.findings.regressions, finding.old_behaviour)
        {
            regressions.note(&finding.failure, behaviour);
        }
        self.records.is_progress = true;
        for failure in [finding.failure.clone()].into_iter().chain(finding.failure.counterparts()) {
            if self.findings.is_new(&failure, &finding.case) || finding.is_regression() {
                *self.findings.failed.entry(symptom(&failure)).or_insert(true) &=
                    finding.case.is_disturbed();
                self.findings.pending.push(Finding { failure, ..finding.clone() });
            }
        }
    }

    /// Makes the test case of a `finding` smaller. A regression stays one, unless a part of its test case shows the
    /// same failure in the old version: the rest, such as a new option, has then only led to an old fault.
    pub(crate) fn minimise(&mut self, finding: &mut Finding) {
        let (key, work) = (symptom(&finding.failure), finding.choices.work);
        let is_short = finding.failure.is_survived || self.has_choices();
        let steps = if is_short { SHORT_MINIMISATION_STEPS } else { MINIMISATION_STEPS };
        let max_work = if self.has_choices() { work + RUN_WORK } else { 2 * work + MUTANT_WORK };
        let is_expectation = self.is_expectation(&finding.failure);
        let (deadline, process) = (Deadline::after(steps), &mut self.executor.complete);
        // The surplus of a deep nesting lets it overflow the stack of an optimised build too.
        let is_nesting = key.1 == FailureKind::Fault(Fault::StackOverflow)
            && finding.case.size() > MAX_PLAIN_OVERFLOW;
        let is_worthwhile =
            INSTRUCTION_COST.of(work as usize) < steps && !is_nesting && !is_expectation;
        let (mut acts, mut size) = (finding.case.acts.take(), finding.case.size());
        finding.case = minimise(finding.case.clone(), |case| {
            let is_inherited = finding.old_behaviour == Some(OldBehaviour::FailsAlike);
            if !is_worthwhile
                || is_inherited
                || deadline.is_over()
                || self.executor.limits.check().is_err()
            {
                return Verdict::GiveUp;
            }
            steps::charge(INSTRUCTION_COST, case.size().min(MAX_CHARGED_BYTES));
            let case = &Rc::new(case.clone());
            run(process, case, max_work);
            let failures = process.machine().failures();
            let Some(position) = failures.iter().position(|failure| symptom(failure) == key) else {
                return Verdict::Lost;
            };
            if position > 0 && finding.earlier_failure.is_none() {
                return Verdict::Lost;
            }
            if let Some(regressions) = &mut self.findings.regressions {
                let (failure, failed_call) =
                    (&failures[position], process.observations().failed_call);
                let choices = Some(&transcript(process));
                let (work, end) = (process.work_from_start(), process.machine().span());
                let behaviour = regressions.replay(
                    &self.executor.limits,
                    FailedRun { case, failure, failed_call, work, end, choices },
                );
                let is_old_fault = behaviour == OldBehaviour::FailsAlike && case.size() < size;
                if finding.old_behaviour == Some(OldBehaviour::Passes)
                    && behaviour != OldBehaviour::Passes
                    && !is_old_fault
                {
                    return Verdict::Lost;
                }
                (finding.old_behaviour, size) = (Some(behaviour), case.size());
            }
            finding.failure = failures[position].clone();
            finding.earlier_failure = failures[..position].first().cloned();
            finding.failed_call = process.observations().failed_call;
            finding.choices = transcript(process);
            acts.clone_from(&process.observations().acts);
            Verdict::Kept
        });
        finding.case.acts = acts;
    }

    /// The environment variables that must be unset for `finding` to occur, and that a user's shell
    /// may have set.
    fn variables_that_matter(&mut self, finding: &Finding, work: u64) -> Vec<Bytes> {
        if INSTRUCTION_COST.of(work as usize) > SHORT_MINIMISATION_STEPS {
            return Vec::new();
        }
        let mut shows_failure = |case: TestCase| {
            run(&mut self.executor.complete, &case.into(), 2 * work + MUTANT_WORK);
            let mut failures = self.executor.complete.machine().failures().iter();
            let is_shown = failures.any(|failure| symptom(failure) == symptom(&finding.failure));
            (is_shown, self.executor.complete.observations().missing_variables.clone())
        };
        let (_, mut missing) = shows_failure(finding.case.clone());
        missing.retain(|name| USUAL_VARIABLES.iter().any(|usual| usual.as_bytes() == &**name));
        missing.retain(|name| !shows_failure(with_variable(&finding.case, name, b"/")).0);
        missing
    }

    /// Finds out whether a minimised `finding`, whose run takes at most `work`, needs its schedule.
    fn schedule_need(&mut self, finding: &Finding, work: u64) -> ScheduleNeed {
        if finding.failure.turns.is_empty() {
            return ScheduleNeed::NoThreads;
        }
        if INSTRUCTION_COST.of(work as usize) > SHORT_MINIMISATION_STEPS {
            return ScheduleNeed::Unknown;
        }
        if !finding.case.schedule.switches.is_empty() {
            return ScheduleNeed::Particular;
        }
        let max_work = MUTANT_FACTOR * work + MUTANT_WORK;
        let deadline = Deadline::after(SHORT_MINIMISATION_STEPS * 4);
        run(&mut self.executor.complete, &finding.case.clone().into(), max_work);
        let Some(points) = SwitchPoints::of(self.executor.complete.machine()) else {
            return ScheduleNeed::Unknown;
        };
        let mut tried = 1;
        while tried < TRIALS && !deadline.is_over() {
            let mutant = points.mutate(&finding.case, &mut self.random);
            run(&mut self.executor.complete, &mutant.into(), max_work);
            let failures = self.executor.complete.machine().failures();
            let counterparts = Vec::from_iter(failures.iter().flat_map(|it| it.counterparts()));
            if !failures
                .iter()
                .chain(&counterparts)
                .any(|it| symptom(it) == symptom(&finding.failure))
            {
                return ScheduleNeed::Particular;
            }
            tried += 1;
        }
        ScheduleNeed::Independent { tried }
    }
}
