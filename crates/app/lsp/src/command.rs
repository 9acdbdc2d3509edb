// SPDX-License-Identifier: Apache-2.0
//! Starts processes of the verifier, and forwards their events to the main loop.

use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::Sender;
use std::thread;

use plain_text::{from_os, to_os};
use subprocess::Child;

use crate::Input;

/// The time limit of a run whose arguments set none.
const TIME_LIMIT: &str = "--timelimit=10s";

/// The serial number of a run, which tells current events from those of a cancelled run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct RunId(pub(crate) i32);

/// How the verifier is started.
pub(crate) struct Verifier {
    pub(crate) path: PathBuf,
    /// As lossless text.
    pub(crate) arguments: Vec<String>,
    /// The root of the workspace.
    pub(crate) directory: PathBuf,
    /// The queue of the main loop.
    pub(crate) queue: Sender<Input>,
    /// The number of runs so far.
    pub(crate) runs: i32,
}

impl Verifier {
    /// Whether the arguments name the files of the program. If so, every run has the same program.
    pub(crate) fn has_files(&self) -> bool {
        self.arguments.iter().any(|argument| crate::is_source(argument.as_ref()))
    }

    /// Starts a process for the program of a source file, with some further `options`.
    pub(crate) fn start(&mut self, source: &Path, options: &[String]) -> io::Result<Run> {
        let mut command = Command::new(&self.path);
        command.args(self.arguments.iter().map(to_os)).arg("--events");
        command.args(options.iter().map(to_os)).current_dir(&self.directory);
        if !self.arguments.iter().any(|argument| argument.starts_with("--timelimit")) {
            command.arg(TIME_LIMIT);
        }
        if !self.has_files() {
            let relative = source.strip_prefix(&self.directory).ok();
            // A relative name must not be taken for an option.
            let is_plain = |name: &&Path| !from_os(name).starts_with(['-', '@']);
            command.arg(relative.filter(is_plain).unwrap_or(source));
        }
        let ((output, stdout), (errors, stderr)) = (io::pipe()?, io::pipe()?);
        let child = subprocess::spawn(command.stdin(Stdio::null()).stdout(stdout).stderr(stderr))?;
        self.runs += 1;
        let (id, queue) = (RunId(self.runs), self.queue.clone());
        // Sending fails only if the server is about to exit.
        thread::spawn(move || {
            let errors = thread::spawn(|| read(errors));
            for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
                // The user's arguments may ask for other output too.
                if let Ok(event) = serde_json::from_slice(&line) {
                    let _ = queue.send(Input::Event(id, event));
                }
            }
            let _ = queue.send(Input::Ended(id, errors.join().unwrap_or_default()));
        });
        Ok(Run { id, child })
    }
}

/// A process of the verifier. Dropping the value kills the process and all that it has started.
pub(crate) struct Run {
    pub(crate) id: RunId,
    child: Child,
}

impl Run {
    /// Explains why the process has ended without a result, given its standard error.
    pub(crate) fn failure(mut self, errors: &str) -> String {
        // The verifier writes "Error: ", and the parser of its arguments writes "error: ".
        match (errors.split_once("rror: "), self.child.wait()) {
            (Some((_, message)), _) => message.trim().into(),
            (None, Ok(status)) => format!("the verifier has ended with {status}"),
            (None, Err(error)) => format!("cannot wait for the verifier: {error}"),
        }
    }
}

/// Reads a pipe to its end or to the first error.
fn read(mut pipe: impl Read) -> String {
    let mut bytes = Vec::new();
    let _ = pipe.read_to_end(&mut bytes);
    plain_text::decode(&bytes)
}
