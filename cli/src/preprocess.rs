// SPDX-License-Identifier: Apache-2.0
//! Runs the system's C preprocessor. Its line markers map locations back to the user's files.

use std::io::{self, ErrorKind, Seek, Write};
use std::path::Path;
use std::process::{Command, Stdio};

/// The compilers that are tried, in this order.
pub(crate) const COMPILERS: [&str; 3] = ["cc", "gcc", "clang"];

/// The preprocessed text of a file.
pub(crate) fn run(path: &Path, lp64: bool) -> Result<String, String> {
    let width = if lp64 { "-m64" } else { "-m32" };
    for compiler in COMPILERS {
        let output = match command(compiler, Mode::Preprocess, width, path).output() {
            Ok(output) => output,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) => return Err(format!("cannot run {compiler}: {error}")),
        };
        if output.status.success() {
            return Ok(cfa::encoding::decode(&output.stdout));
        }
        let messages = String::from_utf8_lossy(&output.stderr);
        let first = messages
            .lines()
            .find(|line| line.contains("error:"))
            .or_else(|| messages.lines().next());
        let first = first.unwrap_or("no message");
        let advice = if !lp64
            && command(compiler, Mode::Preprocess, "-m64", path)
                .output()
                .is_ok_and(|wide| wide.status.success())
        {
            "; install the 32-bit headers (gcc-multilib), or pass --64 if that is the machine"
        } else {
            ""
        };
        return Err(format!("Parsing failed: {compiler} -E {width}: {first}{advice}"));
    }
    Err(format!(
        "Parsing failed: {} has preprocessor directives, and there is no C compiler \
         (cc, gcc or clang) to expand them",
        path.display()
    ))
}

/// What the compiler is asked to do.
#[derive(Clone, Copy)]
pub(crate) enum Mode {
    Preprocess,
    CheckSyntax,
}

/// Runs the compiler on a text as if it were the file `path`. Returns its output or its first
/// error.
pub(crate) fn run_on_text(
    mode: Mode,
    text: &str,
    path: &Path,
    lp64: bool,
) -> Result<String, String> {
    let run = |compiler: &str| {
        let mut input = tempfile::tempfile()?;
        writeln!(input, "#line 1 {path:?}")?;
        input.write_all(&cfa::encoding::encode(text))?;
        input.rewind()?;
        let folder = path.parent().filter(|folder| folder.is_dir()).unwrap_or(Path::new("."));
        let width = if lp64 { "-m64" } else { "-m32" };
        command(compiler, mode, width, Path::new("-"))
            .arg("-w")
            .current_dir(folder)
            .stdin(input)
            .output()
    };
    let installed = |result: &io::Result<_>| {
        result.as_ref().err().is_none_or(|error| error.kind() != ErrorKind::NotFound)
    };
    let output = COMPILERS.into_iter().map(run).find(installed).ok_or("there is no C compiler")?;
    let output = output.map_err(|error| format!("cannot run the C compiler: {error}"))?;
    if output.status.success() {
        return Ok(cfa::encoding::decode(&output.stdout));
    }
    let messages = String::from_utf8_lossy(&output.stderr);
    Err(messages
        .lines()
        .find_map(|line| Some(line.split_once("error: ")?.1))
        .unwrap_or("no message")
        .to_owned())
}

fn command(compiler: &str, mode: Mode, width: &str, path: &Path) -> Command {
    let mut command = Command::new(compiler);
    command.arg(match mode {
        Mode::Preprocess => "-E",
        Mode::CheckSyntax => "-fsyntax-only",
    });
    // `__NO_CTYPE` avoids glibc's character tables, which exist only in its binary.
    command.args(["-std=gnu11", width, "-D__NO_CTYPE", "-x", "c"]).arg(path).stdin(Stdio::null());
    command
}
