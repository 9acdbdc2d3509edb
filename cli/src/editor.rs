// SPDX-License-Identifier: Apache-2.0
//! `--events`: what a run tells the language server, during the analysis and at its end.

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use baseline::{Judgement, Standing};
use c_harness::library::PROTOCOL;
use c_load::HARNESS_FILE;
use cfa::Location;
use file_io::console;
use lsp::events::{Check, Event, LineStates, Note, Place, Severity};
use report::checks::{CheckResult, Status};
use report::{Excerpt, Summary, Violation};
use session::{Failure, Session, Tally};
use verifier::resources::stack_size;

/// The least time between two updates.
const PAUSE: Duration = Duration::from_millis(250);
/// The pause after intermediate results, as a multiple of the time that sending them has taken.
const PAUSE_FACTOR: u32 = 20;
/// The shorter pause that applies if there is a new violation.
const URGENT_PAUSE_FACTOR: u32 = 2;
/// The most steps that are sent of a counterexample. The last steps are kept.
const MAX_STEPS: usize = 30;

fn send(event: &Event) -> Result<(), Failure> {
    // Paths must arrive as they are, and JSON escapes what would control a terminal.
    Ok(console::print_verbatim(|out| writeln!(out, "{}", event.to_line()))?)
}

/// Sends the final results.
pub(crate) fn send_result(summary: &Summary) -> Result<(), Failure> {
    if let (Some(reason), []) = (&summary.reason, &summary.checks[..]) {
        return send(&Event::Failed(reason.clone()));
    }
    let checks = summary
        .checks
        .iter()
        .map(|result| check(summary, result))
        .chain(protocol(summary))
        .collect();
    send(&Event::Checks { checks, is_final: true })
}

/// For a library, an entry that tells which calls the results cover.
fn protocol(summary: &Summary) -> Option<Check> {
    let orders =
        Vec::from_iter(summary.assumptions.iter().filter(|it| it.starts_with(PROTOCOL)).cloned());
    (!orders.is_empty()).then(|| Check {
        place: Place { file: HARNESS_FILE.into(), line: 1, column: 1, length: 0 },
        operation: String::new(),
        rule: "protocol".into(),
        status: "assumed".into(),
        holds: false,
        severity: Some(Severity::Open),
        message: [&orders[..], &summary.warnings].concat().join("\n"),
        origin: None,
        related: Vec::new(),
        reproducer: Vec::new(),
    })
}

/// Sends the states in the files of `--states-of`, or why there are none.
pub(crate) fn send_states(states: Result<&verifier::LineStates, String>) -> Result<(), Failure> {
    let lines = |found: &verifier::LineStates| {
        found
            .clone()
            .into_iter()
            .map(|((file, line), states)| LineStates { file, line, states })
            .collect()
    };
    send(&states.map(lines).map_or_else(Event::Failed, Event::States))
}

/// Starts a thread that sends progress and intermediate results until the process ends.
pub(crate) fn send_updates(session: &Arc<Session>) -> Result<(), Failure> {
    let session = Arc::clone(session);
    let run = move || {
        // Nobody gets the results if they cannot be sent.
        if follow(&session).is_err() {
            session.cancel();
        }
    };
    let thread = thread::Builder::new().name("editor".into()).stack_size(stack_size(1));
    Ok(thread.spawn(run).map(drop).map_err(verifier::Error::Thread)?)
}

fn follow(session: &Session) -> Result<(), Failure> {
    let (mut sent, mut sent_at, mut cost) = (Tally::default(), Instant::now(), Duration::ZERO);
    loop {
        let counts = session.progress();
        send(&Event::Progress(counts.unwrap_or_else(|| "reading the program".into())))?;
        let start = Instant::now();
        let is_due = |tally: Tally| {
            let is_urgent = tally.violated > sent.violated;
            let pause = cost * if is_urgent { URGENT_PAUSE_FACTOR } else { PAUSE_FACTOR };
            sent_at.elapsed() >= pause && tally != sent
        };
        if let Some((tally, summary)) = session.interim_results(is_due) {
            send(&intermediate_results(&summary))?;
            (sent, sent_at, cost) = (tally, Instant::now(), start.elapsed());
        }
        thread::sleep(PAUSE);
    }
}

fn intermediate_results(summary: &Summary) -> Event {
    let provisional = |result: &CheckResult| {
        let mut check = check(summary, result);
        // Most checks that are open now will be proved, so a diagnostic needs a failing execution.
        if result.execution().is_none() {
            check.severity = None;
        }
        check
    };
    Event::Checks { checks: summary.checks.iter().map(provisional).collect(), is_final: false }
}

fn check(summary: &Summary, result: &CheckResult) -> Check {
    let origin = result.doubt().and_then(|doubt| doubt.origin.as_ref());

    let mut message = summary.message(result);
    // Space is scarce in an editor, and the known ranges say more than why the search has ended.
    if let Some(doubt) = result.doubt()
        && doubt.known.is_some()
    {
        message = message.replacen(&format!("; {}", doubt.reason), "", 1);
    }
    if let Some(reason) = &result.accepted_because {
        message += &format!(" (reviewed: {reason})");
    }
    Check {
        place: place(&result.source),
        operation: result.source.text(),
        rule: result.rule().into(),
        status: result.status.label().into(),
        holds: result.doubt().is_none() && result.violation().is_none(),
        severity: severity(summary, result),
        message,
        origin: origin
            .map(|at| Note { place: place(at), text: format!("origin: `{}`", at.text()) }),
        related: result.execution().map(related).unwrap_or_default(),
        reproducer: result.violation().map(Violation::how_to_reproduce).unwrap_or_default(),
    }
}

fn severity(summary: &Summary, result: &CheckResult) -> Option<Severity> {
    if result.accepted_because.is_some() || summary.is_worse(result) == Some(false) {
        return None;
    }
    let difference = summary.difference(result);
    let is_suspect =
        result.finding.as_ref().is_some_and(|it| it.severity == baseline::Severity::Suspect)
            || difference.is_some_and(|it| it.judgement == Judgement::Open);
    match result.status {
        _ if difference.is_some_and(|it| matches!(it.standing, Standing::LostProof { .. })) => {
            Some(Severity::Suspect)
        }
        Status::Violated(_) => Some(Severity::Violated),
        Status::Unknown(_) | Status::Bounded(_) if is_suspect => Some(Severity::Suspect),
        Status::Unknown(_) | Status::Bounded(_) => Some(Severity::Open),
        Status::Blocked(_) | Status::Proved | Status::Dead | Status::Unreachable => None,
    }
}

/// The last steps of a violation that matter, followed by the related places.
fn related(violation: &Violation) -> Vec<Note> {
    let steps = violation.steps.iter().rev().filter(|step| step.matters).filter_map(|step| {
        Some(Note { place: point(step.place.as_ref()?), text: step.with_values(" ") })
    });
    let mut notes = Vec::from_iter(steps.take(MAX_STEPS));
    notes.reverse();
    for (at, role) in &violation.related {
        notes.push(Note { place: place(at), text: role.clone() });
    }
    notes
}

fn point(at: &Location) -> Place {
    Place { file: at.file.clone(), line: at.line, column: at.column, length: 0 }
}

fn place(at: &Excerpt) -> Place {
    Place { length: at.line[at.range.clone()].chars().count(), ..point(&at.location) }
}
