// SPDX-License-Identifier: Apache-2.0
//! One verification by the command: its signals, its output and its exit code.

use std::io::{self, Write};
use std::panic;
use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use baseline::Severity;
use file_io::console::{say, warn};
use project::{Description, Interruption};
use report::checks::CheckResult;
use report::text::Printed;
use report::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED, VerdictLine};
use session::{Failure, Host, Milestone, Reply, RevisionRunner, Session, Summary};
use signal_hook::consts::SIGINT;
use verifier::Error;

use crate::args::Args;
use crate::heartbeat::Heartbeat;
use crate::output::{print, print_json, print_styled, style};
use crate::process::{self, FreeMemory, set_free_memory};
use crate::{VERSION, editor, live, since};

struct Command {
    args: Args,
    /// Signals are handled from the first use. While the program is read, they end the process.
    interruption: OnceLock<Result<Interruption, String>>,
    heartbeat: Mutex<Heartbeat>,
    printed: Mutex<Printed>,
    /// Whether violations are printed as they are found.
    is_live: OnceLock<bool>,
    panic_message: OnceLock<String>,
}

/// Verifies what `args` request, prints the result, and returns the exit code.
pub(crate) fn verify(args: &Args) -> Result<i32, Failure> {
    let mut request = args.request()?;
    if let Some(revision) = &request.since {
        let cache = since::cache(request.cache.take(), args.no_cache);
        request.cache =
            Some(cache.map_err(|why| format!("cannot compare with {revision}: {why}"))?);
    }
    // A project prunes its cache once, and the old version is needed right after its run.
    let pruned =
        request.cache.clone().filter(|_| !request.describe && request.old_version.is_none());
    let (interruption, printed, is_live, panic_message) = Default::default();
    let heartbeat = Heartbeat::new(args).into();
    let command = Arc::new(Command {
        args: args.clone(),
        interruption,
        heartbeat,
        printed,
        is_live,
        panic_message,
    });
    let witness = Arc::clone(&command);
    panic::set_hook(Box::new(move |info| {
        drop(witness.panic_message.set(info.to_string().replace('\n', " ")))
    }));
    let code = command.conclude(session::verify_in(command.clone(), request));
    pruned.inspect(|cache| cache.close(args.cache_limit.0));
    code
}

/// Ends the process with the exit code for `result`. Prints the failure, if there is one.
pub(crate) fn exit(args: &Args, result: Result<i32, Failure>) -> ! {
    let code = result.unwrap_or_else(|failure| {
        say(&format!("Error: {failure}"));
        if args.exit_code_verdict && matches!(failure, Failure::Input(_)) { 2 } else { 1 }
    });
    // Cancelled stages may still be inside the solver, so its static destructors must not run.
    let _ = io::stderr().flush();
    signal_hook::low_level::exit(code)
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Command {
    fn signals(&self) -> Result<&Interruption, String> {
        self.interruption.get_or_init(Interruption::watch).as_ref().map_err(String::clone)
    }

    /// Prints the `reply`, and returns the exit code.
    fn conclude(&self, reply: Result<Reply, Failure>) -> Result<i32, Failure> {
        let args = &self.args;
        let after_signal = self.interruption.get().and_then(|it| it.as_ref().ok()?.exit_code());
        let code = match reply {
            Ok(Reply::Text(text)) if text.is_empty() => 0,
            Ok(Reply::Text(text)) => print(text.trim_end()).map(|()| 0)?,
            Ok(Reply::Result(summary)) => {
                // The process ends now, and freeing the results of a large program takes long.
                exit_code_of(args, Box::leak(summary))
            }
            Err(limit @ Failure::Limit(_)) if let Some(revision) = &args.request.since => {
                say(&format!("Error: cannot compare with {revision}: {limit}"));
                EXIT_INCOMPLETE.into()
            }
            Err(Failure::Verifier(Error::Panic)) => {
                return report_bug(args, self.panic_message.get().map_or("", String::as_str));
            }
            Err(Failure::Verifier(error @ (Error::Contradiction(_) | Error::SelfCheck(_)))) => {
                return report_bug(args, &error.to_string());
            }
            Err(failure) => return Err(failure),
        };
        Ok(after_signal.map_or(code, i32::from))
    }
}

impl Host for Command {
    fn interruption(&self) -> Option<&'static str> {
        match self.signals().ok()?.signal() {
            0 => None,
            SIGINT => Some("interrupted"),
            _ => Some("terminated by a signal"),
        }
    }

    fn begin(&self, session: &Arc<Session>) -> Result<(), Failure> {
        self.signals()?;
        self.is_live.get_or_init(|| live::is_wanted(&self.args, session.request()));
        let sends_updates = self.args.events && self.args.request.states_of.is_empty();
        if sends_updates { editor::send_updates(session) } else { Ok(()) }
    }

    fn tick(&self, session: &Session) {
        locked(&self.heartbeat).beat(session);
    }

    fn reach(&self, milestone: Milestone) {
        match milestone {
            Milestone::LoadingBegins => set_free_memory(FreeMemory::Kept),
            Milestone::LoadingEnds => {
                set_free_memory(FreeMemory::Returned);
                verifier::resources::trim_heap();
            }
            Milestone::Cancelled => process::use_one_processor(),
            Milestone::OutputIsLate => process::take_precedence(),
            Milestone::AnalysisEnds => locked(&self.heartbeat).erase(),
        }
    }

    fn violated(&self, results: &dyn Fn() -> Vec<CheckResult>) {
        if self.is_live.get() == Some(&true) {
            let printed = &mut locked(&self.printed);
            live::print_violations(&self.args, &results(), printed);
        }
    }

    fn accepts(&self, description: &Description) -> bool {
        crate::output::ask_project(description).is_some()
    }

    fn states(&self, states: Result<&verifier::LineStates, String>) {
        // If they cannot be sent, neither can the error.
        let _ = editor::send_states(states);
    }

    fn revision_runner(
        &self,
        session: &Session,
        revision: &str,
    ) -> Result<Box<dyn RevisionRunner + '_>, String> {
        Ok(Box::new(since::Repetition {
            args: &self.args,
            interruption: self.signals()?,
            name: revision.into(),
            has_driver: session.input().driver.is_some(),
        }))
    }

    fn warn(&self, message: &str) {
        warn(message);
    }

    /// Standard output is for the result.
    fn output_of_tests(&self) -> Stdio {
        io::stderr().into()
    }

    fn ends_process(&self) -> bool {
        true
    }

    fn show(&self, summary: &mut Summary) -> Result<(), Failure> {
        summary.printed = locked(&self.printed).clone();
        print_summary(&self.args, summary)?;
        if self.args.github {
            let log = serde_json::to_value(summary.sarif()).expect("all keys are strings");
            report::github::publish(&log, &summary.lines(Default::default()).join("\n"))?;
        }
        Ok(())
    }

    fn give_up(&self, result: Result<Reply, Failure>) {
        exit(&self.args, self.conclude(result))
    }
}

/// The exit code for the findings that neither a review nor a baseline accepts.
fn exit_code_of(args: &Args, summary: &Summary) -> i32 {
    if args.request.write_baseline.is_some() {
        return if summary.lacks_checks { EXIT_INCOMPLETE.into() } else { 0 };
    }
    if let Some(change) = &summary.change {
        return change.exit_code().into();
    }
    let is_strict =
        args.exit_code_verdict && (summary.verdict != VerdictLine::True || summary.is_vacuous);
    match summary.unreviewed_severity() {
        // The rules of the competition count any other code as a failure of the tool.
        Some(Severity::Violated) if is_strict || !summary.has_property_file => EXIT_VIOLATED.into(),
        Some(Severity::Blocked | Severity::Open | Severity::Suspect) if is_strict => {
            EXIT_OPEN.into()
        }
        _ => 0,
    }
}

/// Prints an internal error in place of all results. Returns the exit code.
fn report_bug(args: &Args, message: &str) -> Result<i32, Failure> {
    say(&format!("Error: internal error: {message}. Please report this bug in cpa-verify."));
    print_summary(args, &Summary::unknown(VERSION, "", "internal error")).map(|()| 3)
}

fn print_summary(args: &Args, summary: &Summary) -> Result<(), Failure> {
    match (args.json, args.sarif) {
        _ if args.events => editor::send_result(summary),
        (true, _) => print_json(&summary.json()),
        (_, true) => print_json(&summary.sarif()),
        _ => print_styled(&summary.lines(style(args)), style(args)),
    }
}
