// SPDX-License-Identifier: Apache-2.0
//! A stand-in for litani, to which the rules of the starter kit hand their commands.
//!
//! litani only queues a job. The stand-in runs it at once, so that `make` leaves the generated source.

use std::path::Path;
use std::process::{Command, Stdio};

use plain_text::{from_os, to_os, to_path};

/// The first argument that makes the verifier act as a stand-in for litani, the job runner of the
/// CBMC starter kit.
pub const LITANI_OPTION: &str = "--as-litani";

/// The value of the variable `LITANI` that makes a Makefile call `verifier` in place of litani.
pub(crate) fn command(verifier: &Path) -> Result<String, String> {
    let path = from_os(verifier);
    let path = shlex::try_quote(&path).map_err(|error| format!("{path}: {error}"))?;
    Ok(format!("{} {LITANI_OPTION}", path.replace('$', "$$").replace(',', "$(firstword ,)")))
}

/// Runs the job that the arguments of `litani add-job` describe. Returns the exit code 0.
///
/// # Errors
/// If the arguments are no such job, if its command fails, or if its output cannot be written.
pub fn run_litani_job(arguments: &[String]) -> Result<u8, String> {
    let value = |option: &str| {
        let at = arguments.iter().position(|argument| argument == option)?;
        arguments.get(at + 1)
    };
    let command = value("--command").filter(|_| arguments[0] == "add-job");
    let command = command.ok_or("of litani, only `add-job --command COMMAND` is supported")?;
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(to_os(command)).stderr(Stdio::inherit());
    if let Some(directory) = value("--cwd") {
        shell.current_dir(to_path(directory));
    }
    let output =
        subprocess::output(&mut shell).map_err(|error| format!("cannot run sh: {error}"))?;
    let code = output.status.code().map(|code| code.to_string());
    if !output.status.success()
        && code.as_ref().is_none_or(|code| Some(code) != value("--ignore-returns"))
    {
        return Err(format!("the job `{command}` ended with {}", output.status));
    }
    if let Some(path) = value("--stdout-file") {
        replace(&to_path(path), &output.stdout).map_err(|error| format!("{path}: {error}"))?;
    }
    Ok(0)
}

/// Atomically replaces the contents of the file at `path`, since the Makefile of another proof may
/// be reading it. A file that already has these contents is not touched.
fn replace(path: &Path, contents: &[u8]) -> std::io::Result<()> {
    if std::fs::read(path).is_ok_and(|old| old == contents) {
        return Ok(());
    }
    std::fs::create_dir_all(path.parent().unwrap_or(path))?;
    file_io::replace_own_file(path, contents).map_err(std::io::Error::other)
}
