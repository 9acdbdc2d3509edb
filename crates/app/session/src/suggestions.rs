// SPDX-License-Identifier: Apache-2.0
//! Suggests invariants that would close open lines, for `--explain-unknown`.
//!
//! [`c_candidates`] guesses many candidates at the statements around open checks and their
//! origins. `refutation` drops those that a run violates, and `search`
//! finds the useful ones among the rest. Both work on a `variant` of the program, and start only
//! when the result is complete, so no candidate can affect a status.

mod refutation;
mod search;
mod trials;
mod variant;

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::Duration;

use c_candidates::{Candidate, Guesser, Side};
use c_load::Input;
use c_sema::SemanticModel;
use cfa::Span;
use cfa_c::link::Kept;
use cpa_core::{CancelToken, Check, Cx, Reason, Stop, Verdict};
use itertools::Itertools;
use report::{SourceMap, Summary};
use verifier::{AlarmCause, Config, Error};

use self::search::{Group, Search};
use self::trials::{Line, Trials};
use crate::Failure;
use crate::ledger::Ledger;
use crate::session::Session;

/// The most CPU time without `--suggest-for`.
const DEFAULT_TIME: Duration = Duration::from_secs(20);
/// Without `--suggest-for`, the search ends when only so much is left of the time limit.
const MARGIN: Duration = Duration::from_millis(500);
/// How often the time and signals are looked at.
const TICK: Duration = Duration::from_millis(20);
/// The most open lines for which candidates are guessed.
const MAX_LINES: usize = 64;
const MAX_SUGGESTIONS: usize = 8;
/// The most closed lines that a suggestion names.
const MAX_NAMED: usize = 4;

/// What the search tells the waiting thread.
enum Message {
    Remark(String),
    Suggestion(Group),
}

/// Tries candidates for the open lines of the finished `summary`, and adds the results to its advice.
pub(crate) fn add(
    session: &Arc<Session>,
    summary: &mut Summary,
    is_interrupted: impl Fn() -> bool,
) {
    let Some(ledger) = session.monitor.ledger().clone() else { return };
    let open = open_checks(&ledger, summary);
    let checked = Arc::clone(ledger.loaded.checked());
    // Contracts move the text of the sources.
    if checked.module.has_threads()
        || !session.input.contracts.is_empty()
        || !open.iter().any(|(_, check)| lacks_invariant(&ledger, check))
    {
        return;
    }
    let (limits, start) = (&session.limits, session.limits.cpu_time());
    let may_go_on = || {
        let used = limits.cpu_time().saturating_sub(start);
        let has_time = match session.request.suggest_for {
            Some(time) => used < time,
            None => used < DEFAULT_TIME && limits.has_time(MARGIN + session.output_time()),
        };
        has_time && !is_interrupted()
    };
    let (mut groups, mut remarks, steps_before) = (Vec::new(), Vec::new(), ledger.steps);
    for message in search_while(session, ledger, open, may_go_on) {
        match message {
            Message::Remark(text) => remarks.push(text),
            Message::Suggestion(group) => groups.push(group),
        }
    }
    if !remarks.is_empty() {
        summary.advice.push(format!("Candidate invariants: {}", remarks.join("; ")));
    }
    groups.sort_by_key(|group| Reverse(group.closed.len()));
    let sources = SourceMap::new(&checked);
    summary.advice.extend(groups.iter().map(|group| describe(&sources, group)));
    if !groups.is_empty() {
        summary.advice.push("Try: asserting a candidate that you believe; none is proved".into());
    }
    if let Some(ledger) = session.monitor.ledger().as_ref().filter(|_| session.request.stats) {
        let steps = ledger.steps.saturating_sub(steps_before);
        summary.statistics.push(("Steps for candidate invariants".into(), steps.to_string()));
    }
    summary.times.push(("candidate invariants".into(), limits.cpu_time().saturating_sub(start)));
}

/// The open checks that no review accepts, with their lines.
fn open_checks(ledger: &Ledger, summary: &Summary) -> Vec<(Line, Check)> {
    let mut open = Vec::new();
    for result in &summary.checks {
        if result.doubt().is_some()
            && result.accepted_because.is_none()
            && let Ok(index) = ledger.checks.binary_search_by_key(&result.id, |check| check.id)
        {
            let at = &result.source.location;
            open.push((
                Line { file: at.file.clone(), number: at.line },
                ledger.checks[index].clone(),
            ));
        }
    }
    open
}

/// Whether a condition on numbers or on null may prove an open check.
fn lacks_invariant(ledger: &Ledger, check: &Check) -> bool {
    use AlarmCause::{Null, Range, Reachable, SeveralObjects, SmallExcess};
    match (ledger.verdict(check.id), ledger.alarms.get(&check.id)) {
        (Verdict::Unknown(Reason::Bounded(_)), _) => false,
        (_, Some(alarm)) => {
            matches!(alarm.cause, Null | Range | Reachable | SeveralObjects | SmallExcess)
        }
        // A single analysis leaves no alarms.
        (verdict, None) => matches!(verdict, Verdict::Unknown(Reason::Stopped(Stop::GaveUp(_)))),
    }
}

/// Runs the search as a stage, which is cancelled as soon as `may_go_on` is false. Without
/// `--suggest-for`, the stage has the steps that the analysis has left of the step limit.
fn search_while(
    session: &Arc<Session>,
    ledger: Ledger,
    open: Vec<(Line, Check)>,
    may_go_on: impl Fn() -> bool,
) -> Vec<Message> {
    let mut verifier = session.verifier();
    let limit = verifier.config.steps.filter(|_| session.request.suggest_for.is_none());
    let steps = limit.map(|limit| limit.saturating_sub(ledger.steps));
    verifier.config = Config { time_cpu: None, time_wall: None, steps, ..verifier.config };
    let (sender, receiver) = mpsc::channel();
    let failed = |why: String| Message::Remark(format!("the trials have stopped: {why}"));
    let (session, loaded, cancel) =
        (Arc::clone(session), ledger.loaded.clone(), CancelToken::new());
    let trials = move |cx: &Cx| {
        let result = Trials { session: &session, ledger: &ledger, open: &open, cx }.run(&sender);
        if let (Err(failure), Ok(())) = (result, cx.check()) {
            _ = sender.send(failed(failure.to_string()));
        }
    };
    let watch = || {
        if !may_go_on() {
            cancel.cancel();
        }
    };
    watch();
    let ended = thread::scope(|scope| {
        let stage = || verifier.suggest(&loaded, &cancel, trials);
        let stage = thread::Builder::new().spawn_scoped(scope, stage).map_err(Error::Thread)?;
        while !stage.is_finished() {
            thread::sleep(TICK);
            watch();
        }
        stage.join().unwrap_or(Err(Error::Panic))
    });
    let ran_out =
        |what| Message::Remark(format!("the {what} ran out (--suggest-for 1min gives more)"));
    let last = match ended {
        Ok(None) => None,
        Ok(Some(Stop::Cancelled)) => Some(ran_out("time")),
        Ok(Some(Stop::StepLimit)) => Some(ran_out("steps")),
        Ok(Some(limit)) => Some(failed(limit.to_string())),
        Err(error) => Some(failed(error.to_string())),
    };
    receiver.try_iter().chain(last).collect()
}

fn describe(sources: &SourceMap<'_>, Group { candidates, closed, .. }: &Group) -> String {
    let site = candidates[0].site;
    let place = sources.excerpt(site.statement).location;
    let condition = candidates.iter().map(|candidate| &candidate.condition.text).join(" && ");
    let side = if site.side == Side::Before { "here" } else { "after this statement" };
    let name = |Line { file, number }: &Line| {
        if *file == place.file { number.to_string() } else { format!("{file}:{number}") }
    };
    let names = closed.iter().take(MAX_NAMED).map(name).join(", ");
    let lines = match closed.len() {
        1 => format!("1 line ({names})"),
        count @ ..=MAX_NAMED => format!("{count} lines ({names})"),
        count => format!("{count} lines ({names}, ...)"),
    };
    format!("  {place}: `{condition}` {side} would close {lines}")
}

impl Trials<'_> {
    fn run(&self, messages: &Sender<Message>) -> Result<(), Failure> {
        let send = |message| {
            // A trial that was cut off has not seen all runs.
            if self.cx.check().is_ok() {
                _ = messages.send(message);
            }
        };
        let candidates = self.guess()?;
        if candidates.is_empty() {
            return Ok(());
        }
        let seen = self.observe(&candidates)?;
        let standing = seen.satisfied.difference(&seen.refuted);
        let standing = Vec::from_iter(standing.map(|&index| candidates[index].clone()));
        let (guessed, refuted) = (candidates.len(), seen.refuted.len());
        let unreached = guessed - refuted - standing.len();
        send(Message::Remark(format!(
            "{guessed} guessed, {refuted} refuted by a run, {unreached} reached by no run"
        )));
        if standing.is_empty() {
            return Ok(());
        }
        let mut search = Search::new(self, &standing)?;
        for found in 0..MAX_SUGGESTIONS {
            let Some(group) = search.next_result()? else {
                if found == 0 {
                    send(Message::Remark("none was found to close a line".into()));
                }
                break;
            };
            send(Message::Suggestion(group));
        }
        Ok(())
    }

    /// The candidates around the open checks and their origins, sorted by site.
    fn guess(&self) -> Result<Vec<Candidate>, Failure> {
        let origin = |check: &Check| self.ledger.alarms.get(&check.id)?.origin;
        let open = self.open.iter().filter(|(_, check)| lacks_invariant(self.ledger, check));
        let mut checks = Vec::from_iter(open.unique_by(|(line, _)| line).map(|(_, check)| check));
        let sizes = checks.iter().filter_map(|check| origin(check)).counts();
        checks.sort_by_key(|check| Reverse(origin(check).map_or(0, |span| sizes[&span])));
        checks.truncate(MAX_LINES);

        let checked = self.ledger.loaded.checked();
        let Input { sources, unused, options, .. } = &self.session.input;
        self.session.input.with_trees(sources, unused, options, Kept::Reachable, |parsed| {
            let model = SemanticModel::of_program(parsed.sources, &parsed.asts, &parsed.options);
            let mut found = Vec::new();
            for (file, ast) in parsed.asts.iter().enumerate() {
                let guesser =
                    LazyCell::new(|| Guesser::new(checked, file as u32, model.unit(file, ast)));
                let is_here = |span: &Span| span.file as usize == file;
                let origins = checks.iter().filter_map(|check| origin(check)).unique();
                found.extend(origins.filter(is_here).flat_map(|span| guesser.for_origin(span)));
                let operations = checks.iter().map(|check| check.span);
                found.extend(operations.filter(is_here).flat_map(|span| guesser.for_check(span)));
            }
            found.sort_by_key(|it| (it.site.statement, it.site.side == Side::After));
            Ok(found.into_iter().unique().collect())
        })
    }
}
