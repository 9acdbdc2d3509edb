// SPDX-License-Identifier: Apache-2.0
//! `--events`: what a run tells the language server, during the analysis and at its end.

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use baseline::{Judgement, Standing};
use c_harness::library::PROTOCOL;
use cfa::Location;
use cfa_c::Loaded;
use file_io::console;
use lsp::events::{Check, Event, LineStates, Note, Place, Severity};
use report::checks::{CheckResult, Status};
use report::source::Excerpt;
use report::summary::Summary;
use report::violation::Violation;
use verifier::resources::stack_size;

use crate::Failure;
use crate::entry::HARNESS_FILE;
use crate::ledger::{Ledger, is_cancelled};
use crate::session::Session;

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

/// Sends the states in the files of `--states-of` after each pass of abstract interpretation.
pub(crate) fn send_states(session: &Session, loaded: &Loaded) -> Result<(), Failure> {
    let lines = verifier::Lines {
        files: session.args.states_of.clone(),
        selection: verifier::Selection::All,
    };
    let mut sent = Ok(());
    let ended = session.verifier().states_at(loaded, lines, &session.cancel, &mut |found| {
        let found = found.clone().into_iter();
        let lines = found.map(|((file, line), states)| LineStates { file, line, states });
        sent = send(&Event::States(lines.collect()));
    });
    match ended {
        Ok(()) => sent,
        // The analysis knows only that it was cancelled, and the session knows for which limit.
        Err(stop) => send(&Event::Failed(session.limit_reached.get().unwrap_or(&stop).to_string())),
    }
}

/// Starts a thread that sends progress and intermediate results until the process ends.
pub(crate) fn send_updates(session: &Arc<Session>) -> Result<(), Failure> {
    let session = Arc::clone(session);
    let run = move || {
        // Nobody gets the results if they cannot be sent.
        if follow(&session).is_err() {
            session.cancel.cancel();
        }
    };
    let thread = thread::Builder::new().name("editor".into()).stack_size(stack_size(1));
    Ok(thread.spawn(run).map(drop).map_err(verifier::Error::Thread)?)
}

fn follow(session: &Session) -> Result<(), Failure> {
    let (mut sent, mut sent_at, mut cost) = (Tally::default(), Instant::now(), Duration::ZERO);
    loop {
        let counts = session.monitor.ledger().as_ref().map(Ledger::progress);
        send(&Event::Progress(counts.unwrap_or_else(|| "reading the program".into())))?;
        let start = Instant::now();
        let is_due = |ledger: &&Ledger| {
            let is_urgent = ledger.violations > sent.violated;
            let pause = cost * if is_urgent { URGENT_PAUSE_FACTOR } else { PAUSE_FACTOR };
            sent_at.elapsed() >= pause && tally(ledger) != sent && can_send(ledger)
        };
        // Working on a copy keeps the ledger free for the analysis.
        let ledger = session.monitor.ledger().as_ref().filter(is_due).cloned();
        if let Some(ledger) = ledger {
            send(&intermediate_results(session, &ledger))?;
            (sent, sent_at, cost) = (tally(&ledger), Instant::now(), start.elapsed());
        }
        thread::sleep(PAUSE);
    }
}

/// The counts whose change calls for an update.
#[derive(Default, PartialEq)]
struct Tally {
    decided: usize,
    violated: usize,
    possibly_violated: usize,
    alarms: usize,
}

fn tally(ledger: &Ledger) -> Tally {
    Tally {
        decided: ledger.decided().count(),
        violated: ledger.violations,
        possibly_violated: ledger.possible.len(),
        alarms: ledger.alarms.len(),
    }
}

/// Whether the analysis is still running, and has recorded the path or test case of each violation.
fn can_send(ledger: &Ledger) -> bool {
    let mut violated = ledger.outcomes.iter().filter(|(_, outcome)| outcome.is_violation());
    !ledger.is_closed
        && violated
            .all(|(&id, _)| ledger.finding(id).is_some() || ledger.counterexample(id).is_some())
}

fn intermediate_results(session: &Session, ledger: &Ledger) -> Event {
    let mut summary = ledger.summary(&session.input, true);
    session.compare_so_far(&mut summary);
    for result in &mut summary.checks {
        if let Status::Unknown(doubt) = &mut result.status
            && is_cancelled(&ledger.outcomes[&result.id])
        {
            doubt.reason = "not decided yet".into();
        }
    }
    let provisional = |result: &CheckResult| {
        let mut check = check(&summary, result);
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
