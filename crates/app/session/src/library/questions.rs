// SPDX-License-Identifier: Apache-2.0
//! Turns the violations that a guess of the driver may explain into questions.

use std::path::Path;
use std::sync::{Arc, PoisonError};

use c_harness::execution::Runner;
use c_harness::library::{Counterexample, Question};
use cpa_core::{Check, CheckKind, Outcome, Reason};
use driver_runs::DriverProcess;
use itertools::Itertools;
use report::OpenQuestion;

use super::judge::QuestionedFailure;
use crate::ledger::Ledger;

/// The reason for UNKNOWN if there is a question.
pub(crate) const REASON: &str = "a question about the use of the library has no answer";

/// Reopens the violated checks of a `ledger` that a guess may explain, and records their questions.
pub(crate) fn raise(ledger: &mut Ledger) {
    let Some(driver) = ledger.driver.clone() else { return };
    let (judge, checks, mut process) =
        (Arc::clone(&ledger.judge), Arc::clone(&ledger.checks), None);
    let mut judged = judge.judged.lock().unwrap_or_else(PoisonError::into_inner);
    for check in checks.iter() {
        if !ledger.outcomes[&check.id].is_violation() {
            continue;
        }
        let question = judged.entry(check.id).or_insert_with(|| {
            let run = ledger
                .choices_of_finding(check)
                .or_else(|| ledger.counterexample(check.id).cloned());
            let events = run.map(|run| super::events(&driver, ledger.loaded.program(), &run));
            let start =
                || DriverProcess::new(judge.executable.clone()?, Arc::clone(&driver.appendix));
            let runner = process.get_or_insert_with(start).as_mut().map(|it| it as &mut dyn Runner);
            let fault = fault_of(check);
            driver.question(
                &Counterexample { span: check.span, fault, events: events.unwrap_or_default() },
                runner,
            )
        });
        if let Some(question) = question {
            let failure = QuestionedFailure {
                question: question.clone(),
                run: ledger.counterexample(check.id).cloned(),
                old_behaviour: ledger.finding(check.id).and_then(|it| it.old_behaviour),
            };
            reopen(ledger, check, failure);
        }
    }
}

/// Records a question for each open check of a `ledger` that fails with a very long array.
pub(crate) fn try_long_arrays(ledger: &mut Ledger) {
    let checks = Arc::clone(&ledger.checks);
    let open = Vec::from_iter(checks.iter().filter(|check| {
        let outcome = &ledger.outcomes[&check.id];
        !outcome.is_proof()
            && !outcome.is_violation()
            && !ledger.questioned_failures.contains_key(&check.id)
    }));
    let (Some(driver), Some(executable), false) =
        (ledger.driver.clone(), ledger.judge.executable.clone(), open.is_empty())
    else {
        return;
    };
    let Some(mut process) = DriverProcess::new(executable, Arc::clone(&driver.appendix)) else {
        return;
    };
    for (failure, question) in driver.questions_about_long_arrays(&mut process) {
        let is_failed = |it: &&&Check| failure.is_at(it.span) && fault_of(it) == failure.fault;
        for check in open.iter().filter(is_failed) {
            let question = question.clone();
            reopen(ledger, check, QuestionedFailure { question, run: None, old_behaviour: None });
        }
    }
}

fn fault_of(check: &Check) -> Option<cfa::Fault> {
    if let CheckKind::Fault(fault) = check.kind { Some(fault) } else { None }
}

/// Leaves a `check` open until the question of its `failure` is answered.
fn reopen(ledger: &mut Ledger, check: &Check, failure: QuestionedFailure) {
    ledger.questioned_failures.insert(check.id, failure);
    ledger.campaign.findings.remove(&check.id);
    ledger.possible.remove(&check.id);
    let open = Outcome::unknown(Reason::NotPrecise(REASON.into()));
    ledger.record([(check.id, &open)].into_iter());
}

/// One question for each topic, with the checks that depend on it. Answers belong in `file`.
pub(crate) fn list(ledger: &Ledger, file: &Path) -> Vec<OpenQuestion> {
    let of_failures = ledger.questioned_failures.values().map(|failure| &failure.question);
    let all = of_failures.chain(ledger.driver.iter().flat_map(|it| &it.questions));
    let open = |Question { topic, text, yes, no }: &Question| {
        let depends = |check: &&Check| {
            ledger.questioned_failures.get(&check.id).is_some_and(|it| it.question.topic == *topic)
        };
        let places = ledger
            .checks
            .iter()
            .filter(depends)
            .map(|it| ledger.loaded.checked().location(it.span));
        OpenQuestion {
            text: text.clone(),
            places: places.map(|it| format!("{}:{}", it.file, it.line)).unique().collect(),
            file: plain_text::from_os(file),
            yes: yes.clone(),
            no: no.clone(),
        }
    };
    all.unique_by(|question| &question.topic).map(open).collect()
}
