// SPDX-License-Identifier: Apache-2.0
//! The process of `cpa-verify`: arguments, the watchdog, and exit codes.
//!
//! The session runs on its own thread with a large stack. The main thread watches limits and
//! signals, so the process ends on time with its results even if a solver call does not return.

use std::io::{self, IsTerminal, Write};
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use std::{panic, thread};

use baseline::{BaselineFile, Judgement, Severity};
use clap::error::{ContextKind, ErrorKind};
use cpa_core::Stop;
use file_io::Outputs;
use file_io::console::{say, say_verbatim};
use plain_text::{encode, from_os, one_line, to_os};
use project::{Interruption, SARIF_LOG};
use report::change::Change;
use report::summary::Summary;
use report::verdict::VerdictLine;
use report::verdict::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED};
use signal_hook::consts::{SIGINT, SIGTERM};
use verifier::resources::{memory_used, stack_size};
use verifier::{Config, Error};

use crate::args::{self, Args, Dump};
use crate::cache::RunCache;
use crate::limits::Deadline;
use crate::output::{print, print_json, print_styled, style, write_json};
use crate::session::{Reply, Session};
use crate::since::Since;
use crate::{
    Failure, VERSION, help, init, limits, patience, places, project_file, since, suggestions,
};

/// How long a cancelled analysis may take to return before the results are written without it.
const GRACE: Duration = Duration::from_secs(2);
/// The time for writing the output files of a cancelled analysis, in addition to `GRACE`. After
/// that, the result is printed without the files.
const WRITING_GRACE: Duration = Duration::from_secs(15);
/// How often the watchdog looks at limits and signals.
const TICK: Duration = Duration::from_millis(20);

/// Runs `cpa-verify` with `arguments` in [lossless text](plain_text); the first is the program name.
/// Once they are accepted, it ends the process instead of returning.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    let mut arguments = Vec::from_iter(arguments);
    if arguments.get(1).is_some_and(|first| first == project::LITANI_OPTION) {
        return exit_code(project::run_litani_job(&arguments[2..])).into();
    }
    let is_project = arguments.iter().any(|it| it == "--project" || it.starts_with("--project="));
    if let Some(at) = arguments.iter().position(|it| it == "--lsp") {
        arguments.remove(at);
        let served = own_path().and_then(|verifier| lsp::serve(&verifier, arguments.split_off(1)));
        return exit_code(served.map(|()| 0)).into();
    }
    if is_project {
        return run_project(arguments).into();
    }
    if let Some(text) = arguments[1..].iter().find_map(|it| help::requested_by(it)) {
        return u8::from(print(&text).is_err()).into();
    }
    limits::bound_reservations();
    crate::crash::report_fatal_signals();
    let parsed = Args::of_command_line(&arguments[1..]);
    if let Err(error) = &parsed
        && let Some(file) = project_file::nearest()
    {
        let with_project = [&arguments[..], &[format!("--project={}", from_os(&file))]].concat();
        match args::parse::<project::Args>(with_project.iter().map(to_os)) {
            Ok(args) if args.names_no_proof() => {
                return exit_code(
                    project_file::require_own(&file).map(|()| run_project(with_project)),
                )
                .into();
            }
            Err(ref refusal)
                if error.kind() == ErrorKind::MissingRequiredArgument
                    && refusal.kind() == ErrorKind::UnknownArgument
                    && let Some(option) = refusal.get(ContextKind::InvalidArg) =>
            {
                let hint = if option.to_string() == "--cores" {
                    ". -j N verifies N of them at a time"
                } else {
                    ""
                };
                let message = format!(
                    "{option} is for one program, so name its C files; `cpa-verify --list` prints the arguments \
                     of each program in {}{hint}",
                    file.display()
                );
                return exit_code(Err(message)).into();
            }
            Ok(_) | Err(_) => {}
        }
    }
    let args = match parsed {
        Ok(args) => args,
        Err(error) if error.kind() == ErrorKind::DisplayVersion => {
            let printed = print(&format!("cpa-verify {VERSION} ({})", smt_z3::version()));
            return u8::from(printed.is_err()).into();
        }
        Err(error) => {
            let unknown = error.get(ContextKind::InvalidArg).map(ToString::to_string);
            if let Some(message) = unknown.and_then(|option| help::cbmc_counterpart(&option)) {
                return exit_code(Err(message)).into();
            }
            let _ = error.print();
            return u8::from(error.use_stderr()).into();
        }
    };
    let code = exit_code_of_run(&args, run(&args));
    // Cancelled stages may still be inside the solver, so its static destructors must not run.
    let _ = io::stderr().flush();
    signal_hook::low_level::exit(code)
}

/// The exit code for the `result` of a run. Prints the failure, if there is one.
pub(crate) fn exit_code_of_run(args: &Args, result: Result<i32, Failure>) -> i32 {
    match result {
        Ok(code) => code,
        Err(Failure::Limit(limit)) => exit_code_of_run(args, conclude_unloaded(args, limit)),
        Err(failure) => {
            say(&format!("Error: {failure}"));
            if args.exit_code_verdict && matches!(failure, Failure::Input(_)) { 2 } else { 1 }
        }
    }
}

/// Gives the result of a run that has reached a `limit` before it had read the program.
fn conclude_unloaded(args: &Args, limit: Stop) -> Result<i32, Failure> {
    let args = &places::with_default_paths(args);
    let mut summary = Summary::unknown(VERSION, "", &limit.to_string());
    summary.lacks_checks = true;
    summary.notes.push("the run ended before any check was listed; no file is written".into());
    if args.since.is_some() || args.baseline.is_some() {
        let (revision, judgement) = (args.since.clone(), Judgement::Incomplete);
        let mut change =
            Change { revision, judgement, lines: Some(Default::default()), ..Change::default() };
        change.cut_short(Failure::Limit(limit).to_string());
        summary.change = Some(change);
    }
    let outputs = places::plan(args, None, None)?;
    write_summary(args, &outputs, &summary)?;
    finish(args, &outputs, &summary)
}

/// Runs `cpa-verify --project` and returns the exit code.
fn run_project(arguments: Vec<String>) -> u8 {
    let args = match args::parse::<project::Args>(arguments.iter().map(to_os)) {
        Ok(args) => args,
        Err(error) => {
            let _ = error.print();
            return error.use_stderr().into();
        }
    };
    exit_code(own_path().and_then(|verifier| project::run(&args, &verifier)))
}

pub(crate) fn own_path() -> Result<PathBuf, String> {
    std::env::current_exe().map_err(|error| format!("cannot find itself: {error}"))
}

/// The exit code for `result`. Prints the error, if there is one.
fn exit_code(result: Result<u8, String>) -> u8 {
    result.unwrap_or_else(|message| {
        say(&format!("Error: {message}"));
        1
    })
}

/// Does what `args` request and returns the exit code.
fn run(args: &Args) -> Result<i32, Failure> {
    let text = if args.print_options {
        Config::documentation().join("\n")
    } else if args.print_header {
        c_build::HEADER.into()
    } else if args.print_presets {
        help::presets(|_| true, args.verbose)
    } else if let Some(text) = args.description.text::<Args>() {
        text
    } else if args.init {
        return init::run(args);
    } else if args.input.list_contracts {
        Session::new(args, configuration(args)?)?.input.enforceable()?.join("\n")
    } else {
        let mut args = args.clone();
        if args.strict && args.since.is_none() && args.baseline.is_none() {
            Err("--strict needs --since or --baseline; without them, use --exit-code-verdict"
                .to_owned())?;
        }
        if let Some(revision) = &args.since {
            let cache = RunCache::for_comparison(args.input.cache.take(), args.no_cache);
            args.input.cache =
                Some(cache.map_err(|why| format!("cannot compare with {revision}: {why}"))?);
        }
        let code = verify(&args);
        // A project prunes its cache once, and the old version is needed right after its run.
        if let Some(cache) =
            args.input.cache.filter(|_| !args.describe && args.old_version.is_none())
        {
            cache.close(args.cache_limit.0);
        }
        return code;
    };
    print(text.trim_end()).map(|()| 0)
}

/// Verifies the program, or the change since a revision. Returns the exit code.
fn verify(args: &Args) -> Result<i32, Failure> {
    let mut config = configuration(args)?;
    if args.old_version.is_some() {
        config = since::config_of_old_version(&config);
    }
    let old_version = args.input.cache.as_ref().zip(args.old_version.as_ref());
    let _lock = old_version.and_then(|(cache, version)| cache.lock(version));
    if old_version.is_some_and(|(cache, version)| cache.result(version, &config).is_some()) {
        return Ok(0);
    }
    let mut session = Session::new(args, config)?;
    let interruption = Interruption::watch()?;
    if let Some(revision) = args.since.as_ref().filter(|_| args.states_of.is_empty()) {
        // The old version has limits of its own.
        let pause = session.limits.pause();
        session.since = Some(since::find(&session, revision, &interruption)?);
        session.limits.resume(pause);
    }
    if let Some(code) = interruption.exit_code() {
        return Ok(code.into());
    }
    if let Some(Since::Unchanged) = session.since {
        let change = Some(Change { revision: args.since.clone(), ..Change::default() });
        let reason =
            Some("the code is the same as in the old version, and has not been analysed".into());
        let summary = Summary { change, reason, ..session.input.summary() };
        return write_summary(&session.args, &session.outputs, &summary).map(|()| 0);
    }
    supervise(&Arc::new(session), &interruption)
}

fn configuration(args: &Args) -> Result<Config, Failure> {
    let mut config = Config::preset(&args.preset)?;
    config.memory = config.memory.or_else(limits::default_memory_limit);
    let mut keys = Vec::new();
    if let Some(path) = &args.config {
        keys = config
            .apply_toml(&file_io::read_text(path)?)
            .map_err(|error| error.within(file_io::shown(path)))?;
    }
    for option in &args.options {
        keys.push(config.assign(option)?);
    }
    let read_by_dump: &[&str] = match args.dump {
        Some(Dump::Cfa) => &["cfa.summarize"],
        Some(Dump::Blocks) => &["cpa.bam.blockHeuristic", "cpa.bam.minBlockSize"],
        _ => &[],
    };
    for key in keys.iter().filter(|key| !read_by_dump.contains(&key.as_str())) {
        config.require_effect(key)?;
    }
    args.timelimit.iter().try_for_each(|limit| config.set("limits.time.cpu", limit))?;
    args.steplimit.iter().try_for_each(|limit| config.set("limits.steps", limit))?;
    args.memlimit.iter().try_for_each(|limit| config.set("limits.memory", limit))?;
    config.entry_function = args.input.entry_function.clone().unwrap_or(config.entry_function);
    Ok(Config { cores: args.cores.unwrap_or(config.cores), ..config })
}

/// Runs a session under the watchdog and prints its reply. Returns the exit code.
fn supervise(session: &Arc<Session>, interruption: &Interruption) -> Result<i32, Failure> {
    let args = &session.args;
    let signal = || interruption.signal();
    let panic_message = Arc::new(OnceLock::new());
    let slot = Arc::clone(&panic_message);
    panic::set_hook(Box::new(move |info| drop(slot.set(info.to_string().replace('\n', " ")))));

    if args.events && args.states_of.is_empty() {
        crate::editor::send_updates(session)?;
    }
    let mut summary = match watch(session, signal) {
        Ok(Reply::Result(summary)) => summary,
        Ok(Reply::Text(text)) => return print(text.trim_end()).map(|()| 0),
        Err(Failure::Verifier(Error::Panic)) => {
            return report_bug(args, panic_message.get().map_or("", String::as_str));
        }
        Err(Failure::Verifier(error @ (Error::Contradiction(_) | Error::SelfCheck(_)))) => {
            return report_bug(args, &error.to_string());
        }
        Err(failure) => return Err(failure),
    };
    if summary.verdict == VerdictLine::Unknown {
        // Stages know only that they were cancelled.
        let cancelled = Stop::Cancelled.to_string();
        summary.reason = match (signal(), session.limit_reached.get()) {
            (SIGINT, _) => Some("interrupted".into()),
            (SIGTERM, _) => Some("terminated by a signal".into()),
            (_, Some(limit)) => summary.reason.map(|it| it.replace(&cancelled, &limit.to_string())),
            (_, None) => summary.reason,
        };
    }
    if signal() != 0 {
        summary.unfinished.get_or_insert_with(|| "the run was interrupted".into());
    }
    if args.explain_unknown && signal() == 0 {
        suggestions::add(session, &mut summary, || signal() != 0);
    }
    session.compare(&mut summary);
    summary.printed = session.monitor.printed().clone();
    write_summary(args, &session.outputs, &summary)?;
    if signal() != 0 {
        return Ok(128 + signal());
    }
    session.keep_result(&summary);
    // The process ends now, and freeing the results of a large program takes long.
    finish(args, &session.outputs, Box::leak(summary))
}

/// Writes the baseline if that is requested, and returns the exit code.
fn finish(args: &Args, outputs: &Outputs, summary: &Summary) -> Result<i32, Failure> {
    let Some(path) = &args.write_baseline else { return Ok(exit_code_of(args, summary)) };
    if summary.lacks_checks {
        return Ok(EXIT_INCOMPLETE.into());
    }
    let text = BaselineFile::of_run(&summary.baseline()).to_string();
    outputs.write(path, BaselineFile::OF_RUN, &encode(&text))?;
    Ok(0)
}

/// The exit code for the findings that neither a review nor a baseline accepts.
fn exit_code_of(args: &Args, summary: &Summary) -> i32 {
    if let Some(change) = &summary.change {
        return change.exit_code().into();
    }
    let is_strict = args.exit_code_verdict && summary.verdict != VerdictLine::True;
    match summary.unreviewed_severity() {
        // The rules of the competition count any other code as a failure of the tool.
        Some(Severity::Violated) if is_strict || args.input.spec.is_none() => EXIT_VIOLATED.into(),
        Some(Severity::Blocked | Severity::Open | Severity::Suspect) if is_strict => {
            EXIT_OPEN.into()
        }
        _ => 0,
    }
}

/// Prints the result, writes it as `--github` and `--write-sarif` request, and removes stale outputs.
fn write_summary(args: &Args, outputs: &Outputs, summary: &Summary) -> Result<(), Failure> {
    print_summary(args, summary)?;
    if args.github {
        let log = serde_json::to_value(summary.sarif()).expect("all keys are strings");
        report::github::publish(&log, &summary.lines(Default::default()).join("\n"))?;
    }
    if let Some(path) = &args.write_sarif {
        outputs.write_with(path, SARIF_LOG, &mut |out| write_json(out, &summary.sarif()))?;
    }
    places::remove_stale(outputs, args, summary)
}

/// Prints an internal error in place of all results. Returns the exit code.
fn report_bug(args: &Args, message: &str) -> Result<i32, Failure> {
    say(&format!("Error: internal error: {message}. Please report this bug in cpa-verify."));
    print_summary(args, &Summary::unknown(VERSION, "", "internal error")).map(|()| 3)
}

/// The watchdog: runs `session` on another thread, and cancels it when a limit is reached or
/// `signal` returns a signal number. If the analysis does not return in time, the reply is made
/// from the results so far.
fn watch(session: &Arc<Session>, signal: impl Fn() -> i32) -> Result<Reply, Failure> {
    let (sender, receiver) = mpsc::channel();
    spawn("analysis", session, &sender, Session::run)?;
    let mut heartbeat = Heartbeat::new(&session.args);
    let mut cancelled = None;
    loop {
        if let Ok(reply) = receiver.recv_timeout(TICK) {
            return reply;
        }
        heartbeat.beat(session);
        let output = session.output_time();
        let limit = session.limits.reached(Deadline::Analysis(output));
        if limit == Some(Stop::MemoryOut) && subprocess::usage().memory > memory_used().unwrap_or(0)
        {
            // A child, such as the compiled program of `--confirm`, does not notice the cancellation.
            subprocess::kill_all();
        }
        // A run that merely stalls has all the time that it needs for its output.
        let is_urgent = limit.is_some() || signal() != 0;
        let limit = limit.or_else(|| session.has_stalled().then(patience::stall));
        if cancelled.is_none() && (limit.is_some() || signal() != 0) {
            limit.map(|limit| session.limit_reached.set(limit));
            session.cancel.cancel();
            limits::use_one_processor();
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

fn print_summary(args: &Args, summary: &Summary) -> Result<(), Failure> {
    match (args.json, args.sarif) {
        _ if args.events => crate::editor::send_result(summary),
        (true, _) => print_json(&summary.json()),
        (_, true) => print_json(&summary.sarif()),
        _ => print_styled(&summary.lines(style(args)), style(args)),
    }
}

/// Prints the progress line periodically: twice a second on a terminal, otherwise every 60 s (10 s
/// with `--verbose`).
struct Heartbeat {
    terminal: bool,
    active: bool,
    pause: Duration,
    last: Instant,
    shown: bool,
}

impl Heartbeat {
    fn new(args: &Args) -> Self {
        let terminal = io::stderr().is_terminal();
        let pause = match (terminal, args.verbose) {
            (true, _) => Duration::from_millis(500),
            (false, true) => Duration::from_secs(10),
            (false, false) => Duration::from_secs(60),
        };
        Self { terminal, active: !args.quiet, pause, last: Instant::now(), shown: false }
    }

    fn beat(&mut self, session: &Session) {
        if !self.active || self.last.elapsed() < self.pause {
            return;
        }
        self.last = Instant::now();
        let (text, start) = (session.monitor.status_line(), session.limits.start);
        let memory = memory_used().unwrap_or(0) / 1_000_000;
        let line = format!("[{:>5.0} s, {memory} MB] {text}", start.elapsed().as_secs_f64());
        if self.terminal {
            // A wrapped line could not be erased.
            let width = rustix::termios::tcgetwinsize(io::stderr())
                .map_or(0, |size| usize::from(size.ws_col));
            let most = if width > 1 { width - 1 } else { usize::MAX };
            let line: String = one_line(&line).chars().take(most).collect();
            say_verbatim(&format!("\r\x1b[K{line}"));
            self.shown = true;
        } else {
            say(&line);
        }
    }
}

impl Drop for Heartbeat {
    fn drop(&mut self) {
        if self.shown {
            say_verbatim("\r\x1b[K");
        }
    }
}
