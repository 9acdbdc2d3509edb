// SPDX-License-Identifier: Apache-2.0
//! Runs a session, and ends it on time.
//!
//! The session runs on its own thread with a large stack. The calling thread watches the limits,
//! so that there is a result even if a solver call does not return.

use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use baseline::Judgement;
use cpa_core::Stop;
use report::change::Change;
use report::verdict::VerdictLine;
use verifier::Error;
use verifier::resources::{memory_used, stack_size};

use crate::limits::Deadline;
use crate::{
    Failure, Host, Milestone, Reply, Request, Session, Since, Summary, VERSION, old_version,
    patience, places, suggestions,
};

/// How long a cancelled analysis may take to return before the results are written without it.
const GRACE: Duration = Duration::from_secs(2);
/// The time for writing the output files of a cancelled analysis, in addition to `GRACE`. After
/// that, the result is printed without the files.
const WRITING_GRACE: Duration = Duration::from_secs(15);
/// How often the watchdog looks at limits and signals.
const TICK: Duration = Duration::from_millis(20);

/// Like [`verify`](crate::verify), for a `host` that shows the progress or interrupts.
///
/// # Errors
/// Those of `verify`.
pub fn verify_in(host: Arc<dyn Host>, mut request: Request) -> Result<Reply, Failure> {
    if request.strict && request.since.is_none() && request.baseline.is_none() {
        Err("--strict needs --since or --baseline; without them, use --exit-code-verdict"
            .to_owned())?;
    }
    let config = &mut request.analysis.config;
    if request.old_version.is_some() {
        *config = old_version::config_of(config);
    }
    let old_version = request.cache.as_ref().zip(request.old_version.as_ref());
    let _lock = old_version.and_then(|(cache, version)| cache.lock(version));
    if old_version.is_some_and(|(cache, version)| cache.result(version, config).is_some()) {
        return Ok(Reply::Text(String::new()));
    }
    match panic::catch_unwind(AssertUnwindSafe(|| {
        start(Session::new(&request, Arc::clone(&host))?)
    })) {
        Ok(Err(Failure::Limit(limit))) => conclude_unloaded(&*host, &request, limit),
        Ok(result) => result,
        Err(_) => Err(Error::Panic.into()),
    }
}

/// Verifies the program, or the change since a revision.
fn start(mut session: Session) -> Result<Reply, Failure> {
    let Session { request, host, .. } = &session;
    if request.input.list_contracts {
        return Ok(Reply::Text(session.input.enforceable()?.join("\n")));
    }
    if let Some(revision) = request.since.as_ref().filter(|_| request.states_of.is_empty()) {
        // The old version has limits of its own.
        let pause = session.limits.pause();
        session.since = Some(host.old_version(&session, revision)?);
        session.limits.resume(pause);
    }
    if session.host.interruption().is_some() {
        return Ok(Reply::Text(String::new()));
    }
    if let Some(Since::Unchanged) = session.since {
        let change = Some(Change { revision: session.request.since.clone(), ..Change::default() });
        let reason =
            Some("the code is the same as in the old version, and has not been analysed".into());
        let mut summary = Summary { change, reason, ..session.input.summary() };
        session.host.show(&session.request, &mut summary)?;
        places::finish(&session.outputs, &session.request, &summary, true)?;
        return Ok(Reply::Result(summary.into()));
    }
    supervise(&Arc::new(session))
}

/// The result of a run that has reached a `limit` before it had read the program.
pub(crate) fn conclude_unloaded(
    host: &dyn Host,
    request: &Request,
    limit: Stop,
) -> Result<Reply, Failure> {
    let request = &places::with_default_paths(request);
    let mut summary = Summary::unknown(VERSION, "", &limit.to_string());
    summary.lacks_checks = true;
    summary.notes.push("the run ended before any check was listed; no file is written".into());
    if request.since.is_some() || request.baseline.is_some() {
        let (revision, judgement) = (request.since.clone(), Judgement::Incomplete);
        let mut change =
            Change { revision, judgement, lines: Some(Default::default()), ..Change::default() };
        change.cut_short(Failure::Limit(limit).to_string());
        summary.change = Some(change);
    }
    let outputs = places::plan(request, None, None)?;
    host.show(request, &mut summary)?;
    places::finish(&outputs, request, &summary, true)?;
    Ok(Reply::Result(summary.into()))
}

/// Runs a session under the watchdog, and completes its result.
fn supervise(session: &Arc<Session>) -> Result<Reply, Failure> {
    let Session { request, host, .. } = &**session;
    host.begin(session)?;
    let reply = watch(session);
    host.reach(Milestone::AnalysisEnds);
    let mut summary = match reply? {
        Reply::Result(summary) => summary,
        text @ Reply::Text(_) => return Ok(text),
    };
    let is_interrupted = || host.interruption().is_some();
    if summary.verdict == VerdictLine::Unknown {
        // Stages know only that they were cancelled.
        let cancelled = Stop::Cancelled.to_string();
        summary.reason = match (host.interruption(), session.limit_reached.get()) {
            (Some(reason), _) => Some(reason.into()),
            (None, Some(limit)) => {
                summary.reason.map(|it| it.replace(&cancelled, &limit.to_string()))
            }
            (None, None) => summary.reason,
        };
    }
    if is_interrupted() {
        summary.unfinished.get_or_insert_with(|| "the run was interrupted".into());
    } else if request.explain_unknown {
        suggestions::add(session, &mut summary, is_interrupted);
    }
    session.compare(&mut summary);
    host.show(request, &mut summary)?;
    let is_complete = !is_interrupted();
    if is_complete {
        session.keep_result(&summary);
    }
    places::finish(&session.outputs, request, &summary, is_complete)?;
    Ok(Reply::Result(summary))
}

/// The watchdog: runs `session` on another thread, and cancels it when a limit is reached or
/// the host interrupts. If the analysis does not return in time, the reply is made
/// from the results so far.
fn watch(session: &Arc<Session>) -> Result<Reply, Failure> {
    let (sender, receiver) = mpsc::channel();
    spawn("analysis", session, &sender, Session::run)?;
    let host = &session.host;
    let mut cancelled = None;
    loop {
        if let Ok(reply) = receiver.recv_timeout(TICK) {
            return reply;
        }
        host.tick(session);
        let output = session.output_time();
        let limit = session.limits.reached(Deadline::Analysis(output));
        if limit == Some(Stop::MemoryOut) && subprocess::usage().memory > memory_used().unwrap_or(0)
        {
            // A child, such as the compiled program of `--confirm`, does not notice the cancellation.
            subprocess::kill_all();
        }
        // A run that merely stalls has all the time that it needs for its output.
        let is_urgent = limit.is_some() || host.interruption().is_some();
        let limit = limit.or_else(|| session.has_stalled().then(patience::stall));
        if cancelled.is_none() && (limit.is_some() || host.interruption().is_some()) {
            limit.map(|limit| session.limit_reached.set(limit));
            session.cancel.cancel();
            host.reach(Milestone::Cancelled);
            cancelled = Some(Instant::now());
        }
        let Some(waited) = cancelled.map(|since| since.elapsed()) else { continue };
        if waited < GRACE && session.limits.reached(Deadline::Output(output)).is_none() {
            continue;
        }
        if let Some(ledger) = session.close_ledger(None) {
            spawn("results", session, &sender, move |it| it.conclude(&ledger, None).map(Some))?;
        } else if session.monitor.ledger().is_none() || is_urgent && waited > GRACE + WRITING_GRACE
        {
            return Ok(Reply::Result(session.abandon().into()));
        }
    }
}

/// Runs `work` on a thread with a large stack, and sends its reply if it has one.
fn spawn(
    name: &str,
    session: &Arc<Session>,
    replies: &Sender<Result<Reply, Failure>>,
    work: impl FnOnce(&Session) -> Result<Option<Reply>, Failure> + Send + 'static,
) -> Result<(), Error> {
    let (session, replies) = (Arc::clone(session), replies.clone());
    let run = move || {
        let result = panic::catch_unwind(AssertUnwindSafe(|| work(&session)));
        if let Some(reply) = result.unwrap_or(Err(Error::Panic.into())).transpose() {
            // The watchdog may have replied already.
            let _ = replies.send(reply);
        }
    };
    let thread = thread::Builder::new().name(name.into()).stack_size(stack_size(1));
    thread.spawn(run).map(drop).map_err(Error::Thread)
}
