// SPDX-License-Identifier: Apache-2.0
//! The time limit of `cpa-loopabs`, and the output that it must not cut short.

use std::path::Path;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use c_load::Failure;
use cpa_core::{Cx, Stop};
use file_io::{Kind, Outputs, console};
use plain_text::{encode, one_line};
use report::VerdictLine;
use session::Limits;
use steps::Steps;
use verifier::Config;
use verifier::resources::context;

/// The exit code if a requested result is missing, for lack of a proof or of time.
pub(super) const EXIT_INCOMPLETE: i32 = 2;

/// How far a job has come.
pub(super) enum Progress {
    Loading,
    /// The loops are being abstracted, and this number of files has been written.
    Abstracting(usize),
    /// All files are written, and `--check` is verifying the named program.
    Checking(String),
}

/// The time limit of one invocation, shared by the job and the watchdog.
pub(super) struct Clock {
    pub(super) limits: Limits,
    /// Whether a search must leave time for `--check`.
    pub(super) is_checked: bool,
    /// The watchdog takes this lock before it ends the process.
    pub(super) progress: Mutex<Progress>,
    /// The files that are to be written, once the inputs are known.
    pub(super) outputs: OnceLock<Outputs>,
}

impl Clock {
    pub(super) fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes a file, which the watchdog cannot leave truncated.
    pub(super) fn write(&self, path: &Path, kind: Kind, text: &str) -> Result<(), Failure> {
        let mut progress = self.progress();
        if let Progress::Abstracting(files) = &mut *progress {
            *files += 1;
        }
        let outputs = self.outputs.get().expect("`Job::new` has planned the outputs");
        Ok(outputs.write(path, kind, &encode(text)).map_err(String::from)?)
    }

    /// Removes the outputs of earlier runs that this one has not written again.
    pub(super) fn remove_stale(&self) -> Result<(), Failure> {
        Ok(self.outputs.get().map_or(Ok(()), |it| it.remove_stale(&[])).map_err(String::from)?)
    }

    /// Reports how far the job has come within the time limit, and ends the process.
    pub(super) fn expire(&self) -> ! {
        let progress = self.progress();
        let _no_further_output = std::io::stdout().lock();
        let incomplete = |when: &str| {
            (format!("The time limit was reached {when}; raise --timelimit"), EXIT_INCOMPLETE)
        };
        let (message, code) = match &*progress {
            Progress::Loading => incomplete("while the program was being loaded"),
            Progress::Abstracting(files) => {
                incomplete(&format!("before the output was complete (files written: {files})"))
            }
            Progress::Checking(name) => {
                (format!("{name}: Reason: {}\n{name}: {}", Stop::Timeout, VerdictLine::Unknown), 0)
            }
        };
        exit(self.remove_stale().and_then(|()| message.lines().try_for_each(print)).map(|()| code))
    }

    /// `config` with the time that is left.
    pub(super) fn rest(&self, config: &Config) -> Config {
        self.limits.remaining(config, Duration::ZERO)
    }

    /// A context for a search, which leaves time for the output and for `--check`.
    pub(super) fn search(&self, config: &Config) -> Cx {
        let (rest, part) = (self.rest(config), if self.is_checked { 0.7 } else { 0.9 });
        context(&Config { time_cpu: rest.time_cpu.map(|left| left.mul_f64(part)), ..rest })
    }

    /// `config` with the time that is left, and with at most these steps.
    pub(super) fn share(&self, config: &Config, steps: Steps) -> Config {
        Config {
            steps: Some(config.steps.map_or(steps, |own| own.min(steps))),
            ..self.rest(config)
        }
    }
}

/// Ends the process without static destructors, since a thread may still be inside the solver.
pub(super) fn exit(code: Result<i32, Failure>) -> ! {
    signal_hook::low_level::exit(code.unwrap_or_else(|failure| {
        console::say(&format!("Error: {failure}"));
        1
    }))
}

/// Prints `text` as one line, whatever names it contains.
pub(super) fn print(text: &str) -> Result<(), Failure> {
    crate::output::print(&one_line(text))
}
