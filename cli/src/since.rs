// SPDX-License-Identifier: Apache-2.0
//! `--since REVISION`: one run writes the baseline of that revision, and a second one is compared with it.

use std::io;
use std::process::{Command, ExitStatus, Stdio};

use baseline::revision::Checkout;
use project::Interruption;

const OPTION: &str = "--since";

/// Removes the option from a command line, and returns its value if it has both.
pub(crate) fn take_revision(arguments: &mut Vec<String>) -> Option<String> {
    let joined = format!("{OPTION}=");
    let at = arguments.iter().position(|it| it == OPTION || it.starts_with(&joined))?;
    if let Some(revision) = arguments[at].strip_prefix(&joined).map(String::from) {
        arguments.remove(at);
        return Some(revision);
    }
    arguments.get(at + 1)?;
    arguments.drain(at..=at + 1).next_back()
}

/// Makes both runs with some arguments, and returns the exit code of the second.
pub(crate) fn run(revision: &str, arguments: &[String]) -> Result<u8, String> {
    let failed = |error: io::Error| format!("cannot compare with {revision}: {error}");
    let verifier = std::env::current_exe().map_err(failed)?;
    let interruption = Interruption::watch()?;
    let checkout = Checkout::new(revision).map_err(|why| format!("{OPTION} {revision}: {why}"))?;
    let scratch = tempfile::tempdir().map_err(failed)?;
    let (baseline, errors) = (scratch.path().join("baseline"), scratch.path().join("errors"));

    let mut earlier = Command::new(&verifier);
    earlier.args(arguments.iter().map(|argument| checkout.redirected(argument)));
    earlier.arg("--write-baseline").arg(&baseline).current_dir(checkout.working_directory());
    earlier.stdout(Stdio::null()).stderr(std::fs::File::create(&errors).map_err(failed)?);
    wait_for(earlier, &interruption).map_err(failed)?;
    if let Some(code) = interruption.exit_code() {
        return Ok(code);
    }
    let Ok(findings) = std::fs::read_to_string(&baseline) else {
        let errors = checkout.restored(&std::fs::read_to_string(errors).map_err(failed)?);
        let message = errors.split_once("rror: ").map_or(&*errors, |(_, message)| message);
        return Err(format!("the revision {revision} cannot be verified: {}", message.trim()));
    };
    std::fs::write(&baseline, checkout.restored(&findings)).map_err(failed)?;
    drop(checkout);

    let mut current = Command::new(&verifier);
    current.args(arguments).arg("--baseline").arg(&baseline);
    let status = wait_for(current, &interruption).map_err(failed)?;
    status.code().map(|code| code as u8).ok_or(format!("the verifier has ended with {status}"))
}

/// Runs a command, and passes on a request to terminate.
fn wait_for(mut command: Command, interruption: &Interruption) -> io::Result<ExitStatus> {
    let mut child = command.spawn()?;
    interruption.passed_on(child.id(), || child.wait())
}
