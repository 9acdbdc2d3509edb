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

use baseline::{Baseline, Severity};
use clap::Parser;
use clap::error::{ContextKind, ErrorKind};
use cpa_core::Stop;
use report::summary::Summary;
use report::verdict::VerdictLine;
use report::verdict::{EXIT_OPEN, EXIT_VIOLATED};
use signal_hook::consts::{SIGINT, SIGTERM};
use verifier::config::PRESETS;
use verifier::resources::{memory_used, stack_size};
use verifier::{Config, Error};

use crate::args::{Args, Dump, expand_preset};
use crate::limits::Deadline;
use crate::output::{print, print_json, style, write, write_json_file};
use crate::session::{Reply, Session};
use crate::{Failure, VERSION, help, input, limits, patience, since, suggestions};

/// How long a cancelled analysis may take to return before the results are written without it.
const GRACE: Duration = Duration::from_secs(2);
/// The time for writing the output files of a cancelled analysis, in addition to `GRACE`. After
/// that, the result is printed without the files.
const WRITING_GRACE: Duration = Duration::from_secs(15);
/// How often the watchdog looks at limits and signals.
const TICK: Duration = Duration::from_millis(20);

/// Runs `cpa-verify`; the first argument is the program name. Once the arguments are accepted, it
/// ends the process instead of returning.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    let mut arguments = Vec::from_iter(arguments);
    if arguments.get(1).is_some_and(|first| first == project::LITANI_OPTION) {
        return exit_code(project::run_litani_job(&arguments[2..])).into();
    }
    let is_project = arguments.iter().any(|it| it == "--project" || it.starts_with("--project="));
    if (is_project || arguments.iter().any(|it| it == "--lsp"))
        && let Some(revision) = since::take_revision(&mut arguments)
    {
        return exit_code(since::run(&revision, &arguments[1..])).into();
    }
    if let Some(at) = arguments.iter().position(|it| it == "--lsp") {
        arguments.remove(at);
        let served = own_path().and_then(|verifier| lsp::serve(&verifier, arguments.split_off(1)));
        return exit_code(served.map(|()| 0)).into();
    }
    if is_project {
        return run_project(arguments).into();
    }
    if arguments[1..] == ["-h"] {
        return u8::from(print(help::SHORT).is_err()).into();
    }
    let command_line = arguments[1..].to_vec();
    let arguments = arguments.into_iter();
    limits::bound_reservations();
    crate::crash::report_fatal_signals();
    let args = match Args::try_parse_from(input::flags::respell(arguments.map(expand_preset))) {
        Ok(args) => Args { command_line, ..args },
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
    let code = run(&args).unwrap_or_else(|failure| {
        eprintln!("Error: {failure}");
        if args.exit_code_verdict && matches!(failure, Failure::Input(_)) { 2 } else { 1 }
    });
    // Cancelled stages may still be inside the solver, so its static destructors must not run.
    let _ = io::stderr().flush();
    signal_hook::low_level::exit(code)
}

/// Runs `cpa-verify --project` and returns the exit code.
fn run_project(arguments: Vec<String>) -> u8 {
    let args = match project::Args::try_parse_from(arguments) {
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
        eprintln!("Error: {message}");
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
        presets(args.verbose)
    } else if let Some(text) = args.description.text::<Args>() {
        text
    } else {
        let session = Session::new(args, configuration(args)?)?;
        if !args.input.list_contracts {
            return supervise(&Arc::new(session));
        }
        session.input.enforceable()?.join("\n")
    };
    print(text.trim_end()).map(|()| 0)
}

/// The text of `--print-presets`: each preset's name with the leading comment of its TOML file or,
/// if `verbose`, with the whole file.
fn presets(verbose: bool) -> String {
    let width = PRESETS.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let describe = |(name, toml): &(&str, &str)| {
        let comment = Vec::from_iter(toml.lines().map_while(|line| line.strip_prefix("# ")));
        match verbose {
            true => format!("{name}\n{toml}\n"),
            false => format!("{name:width$}  {}\n", comment.join(" ")),
        }
    };
    PRESETS.iter().map(describe).collect()
}

fn configuration(args: &Args) -> Result<Config, Failure> {
    let mut config = Config::preset(&args.preset)?;
    config.memory = config.memory.or_else(limits::default_memory_limit);
    let mut keys = Vec::new();
    if let Some(path) = &args.config {
        keys = config
            .apply_toml(&c_build::read(path)?)
            .map_err(|error| error.within(path.display()))?;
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
fn supervise(session: &Arc<Session>) -> Result<i32, Failure> {
    let (args, interruption) = (&session.args, project::Interruption::watch()?);
    args.since.as_deref().map_or(Ok(()), since::require_revision)?;
    let mut baseline = args.baseline.as_deref().map(Baseline::read).transpose()?;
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
    if let Some(revision) = args.since.as_ref().filter(|_| signal() == 0) {
        let findings = session.monitor.ledger().as_ref().map(|it| it.campaign.findings.clone());
        let failing =
            Vec::from_iter(findings.unwrap_or_default().values().map(|it| it.case.clone()));
        let mut arguments = args.command_line.clone();
        if session.monitor.ledger().as_ref().is_some_and(|it| it.driver.is_none()) {
            // Under a driver, the old code would have faults that the old program did not have.
            arguments.insert(0, "--no-driver".into());
        }
        let earlier = since::baseline(revision, &arguments, &failing, &interruption)?;
        baseline = Some(earlier).filter(|_| signal() == 0);
    }
    if let Some(baseline) = &baseline {
        summary.compare_with(baseline);
    }
    summary.printed = session.monitor.printed().clone();
    print_summary(args, &summary)?;
    if let Some(path) = &args.write_sarif {
        write_json_file(path, &summary.sarif())?;
    }
    if signal() != 0 {
        return Ok(128 + signal());
    }
    if let Some(path) = &args.write_baseline {
        let findings = summary.findings().into_iter().map(|(_, finding)| finding);
        return write(path, &Baseline::new(findings).to_string()).map(|()| 0);
    }
    // The process ends now, and freeing the results of a large program takes long.
    Ok(exit_code_of(args, Box::leak(summary)))
}

/// The exit code for the findings that neither a review nor a baseline accepts.
fn exit_code_of(args: &Args, summary: &Summary) -> i32 {
    let severity = match &summary.change {
        Some(change) => change.severity,
        None => summary.unreviewed_severity(),
    };
    let is_open = summary.verdict != VerdictLine::True;
    let is_strict = args.exit_code_verdict && is_open || summary.change.is_some();
    match severity {
        // The rules of the competition count any other code as a failure of the tool.
        Some(Severity::Violated) if is_strict || args.input.spec.is_none() => EXIT_VIOLATED.into(),
        Some(Severity::Blocked | Severity::Open | Severity::Suspect) if is_strict => {
            EXIT_OPEN.into()
        }
        Some(Severity::Assumed) if summary.change.is_some() => EXIT_OPEN.into(),
        _ => 0,
    }
}

/// Prints an internal error in place of all results. Returns the exit code.
fn report_bug(args: &Args, message: &str) -> Result<i32, Failure> {
    eprintln!("Error: internal error: {message}. Please report this bug in cpa-verify.");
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
        _ => print(&summary.lines(style(args)).join("\n")),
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
            let line: String = line.chars().take(most).collect();
            eprint!("\r\x1b[K{line}");
            self.shown = true;
        } else {
            eprintln!("{line}");
        }
    }
}

impl Drop for Heartbeat {
    fn drop(&mut self) {
        if self.shown {
            eprint!("\r\x1b[K");
        }
    }
}
