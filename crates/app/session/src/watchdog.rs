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

use cpa_core::Stop;
use report::VerdictLine;
use report::change::Change;
use subprocess::Owner;
use verifier::Error;
use verifier::resources::{memory_used, stack_size};

use crate::host::Silent;
use crate::limits::Deadline;
use crate::old_version::Since;
use crate::session::preparation::conclude_unloaded;
use crate::{
    Failure, Host, Milestone, Reply, Request, Session, Summary, VERSION, old_version, patience,
    places, since, suggestions,
};

/// How long a cancelled analysis may take to return before the results are written without it.
const GRACE: Duration = Duration::from_secs(2);
/// The time for writing the output files of a cancelled analysis, in addition to `GRACE`. After
/// that, the result is printed without the files.
const WRITING_GRACE: Duration = Duration::from_secs(15);
/// How often the watchdog looks at limits and signals.
const TICK: Duration = Duration::from_millis(20);

/// Does what a `request` asks for, writes the files that it names, and returns the result. If it
/// asks only for a text, such as a dump of the program, that is the `dump` of an UNKNOWN result.
///
/// # Errors
/// If the program cannot be read or is refused, the options contradict each other, or a file
/// cannot be written. Reaching a limit is no error, but leaves checks open.
pub fn verify(request: Request) -> Result<Summary, Failure> {
    // Deeply nested code needs more stack than the caller may have.
    let thread = thread::Builder::new().stack_size(stack_size(1));
    let running = thread.spawn(|| verify_in(Arc::new(Silent), request)).map_err(Error::Thread)?;
    Ok(match running.join().map_err(|_| Error::Panic)?? {
        Reply::Result(summary) => *summary,
        Reply::Text(text) => {
            let dump = text.lines().map(String::from).collect();
            Summary { dump, ..Summary::unknown(VERSION, "", "no verification was requested") }
        }
    })
}

/// Like [`verify`], for a `host` that shows the progress or interrupts.
///
/// # Errors
/// Those of `verify`.
pub fn verify_in(host: Arc<dyn Host>, mut request: Request) -> Result<Reply, Failure> {
    let listener = Arc::clone(&host);
    request.cache = request.cache.map(|cache| cache.warning(move |it| listener.warn(it)));
    // A limit must not end the children of another verification.
    let owner = Owner::unique();
    let reply = owner.act(|| answer(&host, request));
    // An abandoned analysis may still be waiting for one.
    owner.kill_children();
    reply
}

/// Does nothing for an old version whose result is in the cache, and turns a panic into an error.
fn answer(host: &Arc<dyn Host>, request: Request) -> Result<Reply, Failure> {
    request.validate()?;
    let config = &old_version::config_of(&request.analysis.config, request.allowance);
    let old_version = request.cache.as_ref().zip(request.old_version.as_ref());
    let _lock = old_version.and_then(|(cache, version)| cache.lock(version));
    if old_version.is_some_and(|(cache, version)| cache.result(version, config).is_some()) {
        return Ok(Reply::Text(String::new()));
    }
    match panic::catch_unwind(AssertUnwindSafe(|| start(Session::new(&request, host)?, host))) {
        Ok(Err(Failure::Limit(limit))) => conclude_unloaded(&**host, &request, limit),
        Ok(result) => result,
        Err(_) => Err(Error::Panic.into()),
    }
}

/// Verifies the program, or the change since a revision.
fn start(mut session: Session, host: &Arc<dyn Host>) -> Result<Reply, Failure> {
    let request = &session.request;
    if request.input.list_contracts {
        return Ok(Reply::Text(session.input.enforceable()?.join("\n")));
    }
    if let Some(revision) = request.since.clone().filter(|_| request.states_of.is_empty()) {
        since::find(&mut session, &**host, &revision)?;
    }
    if host.interruption().is_some() || matches!(session.since, Some(Since::Declined)) {
        return Ok(Reply::Text(String::new()));
    }
    if let Some(Since::Unchanged) = session.since {
        let (revision, files) = (session.request.since.clone(), session.code.files());
        let change = Some(Change { revision, files, ..Change::default() });
        let reason =
            Some("the code is the same as in the old version, and has not been analysed".into());
        let mut summary = Summary { change, reason, ..session.input.summary() };
        host.show(&mut summary)?;
        places::finish(&session.outputs, &session.request, &summary, true)?;
        return Ok(Reply::Result(summary.into()));
    }
    supervise(&Arc::new(session), host)
}

/// Runs a session under the watchdog, and completes its result.
fn supervise(session: &Arc<Session>, host: &Arc<dyn Host>) -> Result<Reply, Failure> {
    let request = &session.request;
    host.begin(session)?;
    let reply = watch(session, host);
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
    host.show(&mut summary)?;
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
fn watch(session: &Arc<Session>, host: &Arc<dyn Host>) -> Result<Reply, Failure> {
    let (sender, receiver) = mpsc::channel();
    spawn("analysis", session, host, &sender, Session::run)?;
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
            Owner::current().kill_children();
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
            spawn("results", session, host, &sender, move |it, host| {
                it.conclude(host, &ledger, None).map(Some)
            })?;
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
    host: &Arc<dyn Host>,
    replies: &Sender<Result<Reply, Failure>>,
    work: impl FnOnce(&Session, &dyn Host) -> Result<Option<Reply>, Failure> + Send + 'static,
) -> Result<(), Error> {
    let (session, host, replies) = (Arc::clone(session), Arc::clone(host), replies.clone());
    let owner = Owner::current();
    let run = move || {
        let result = panic::catch_unwind(AssertUnwindSafe(|| owner.act(|| work(&session, &*host))));
        if let Some(reply) = result.unwrap_or(Err(Error::Panic.into())).transpose() {
            // The watchdog may have replied already.
            let _ = replies.send(reply);
        }
    };
    let thread = thread::Builder::new().name(name.into()).stack_size(stack_size(1));
    thread.spawn(run).map(drop).map_err(Error::Thread)
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};
    use std::sync::Mutex;

    use super::*;
    use crate::RunCache;

    /// A request for a small program in `folder`.
    fn request_in(folder: &tempfile::TempDir) -> Request {
        let file = folder.path().join("a.c");
        std::fs::write(&file, "#include <stddef.h>\nint main(void) { return 0; }").unwrap();
        let mut request = Request { programs: vec![file], ..Request::default() };
        request.analysis.config.set("limits.steps", "1G").unwrap();
        request
    }

    #[test]
    fn contradictory_requests_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        let refusal = |change: fn(&mut Request)| {
            let mut request = request_in(&folder);
            change(&mut request);
            verify(request).expect_err("a refusal").to_string()
        };
        let both = refusal(|request| {
            request.input.checks.push([cfa::Category::Overflow].into());
            request.input.spec = Some("unreach-call.prp".into());
        });
        assert_eq!(both, "--checks cannot be used with --spec");
        let bits = refusal(|request| request.input.firmware.priority_bits = Some(9));
        assert_eq!(bits, "--priority-bits must be from 2 to 8");
        assert_eq!(refusal(|it| it.max_depth = Some(0)), "--max-depth must be from 1 to 64");
        let validation = refusal(|request| {
            request.validate_witness = Some("witness.yml".into());
            request.self_check = true;
        });
        assert_eq!(validation, "--validate-witness cannot be used with --self-check");
    }

    #[test]
    fn a_limit_spares_the_children_of_others() {
        let folder = tempfile::tempdir().unwrap();
        let mut other = subprocess::spawn(Command::new("cat").stdin(Stdio::piped())).unwrap();
        let mut request = request_in(&folder);
        // The preprocessor waits for the pipe until it is killed.
        assert!(Command::new("mkfifo").arg(folder.path().join("pipe")).status().unwrap().success());
        std::fs::write(&request.programs[0], "#include \"pipe\"").unwrap();
        request.analysis.config.memory = Some(bytesize::ByteSize(1));
        let Ok(Reply::Result(summary)) = verify_in(Arc::new(Silent), request) else { panic!() };
        assert_eq!(summary.reason, Some(Stop::MemoryOut.to_string()));
        assert!(other.wait().unwrap().success());
    }

    #[test]
    fn the_host_gets_the_warnings_and_the_output_of_the_tests() {
        struct Listener(Mutex<String>, tempfile::NamedTempFile);
        impl Host for Listener {
            fn warn(&self, message: &str) {
                self.0.lock().unwrap().push_str(message);
            }

            fn output_of_tests(&self) -> Stdio {
                self.1.as_file().try_clone().unwrap().into()
            }
        }
        let folder = tempfile::tempdir().unwrap();
        let host = Arc::new(Listener(Mutex::default(), tempfile::NamedTempFile::new().unwrap()));
        let cache = RunCache::temporary().unwrap();
        cache.close(0);
        verify_in(host.clone(), Request { cache: Some(cache), ..request_in(&folder) }).unwrap();
        assert!(host.0.lock().unwrap().starts_with("the cache has not kept a result"));

        let mut request = request_in(&folder);
        request.tests.samples_from.push("echo out; echo error >&2".into());
        // The command does not run the program.
        assert!(verify_in(host.clone(), request).is_err());
        assert_eq!(std::fs::read_to_string(host.1.path()).unwrap(), "out\nerror\n");
    }
}
