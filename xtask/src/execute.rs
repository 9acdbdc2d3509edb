// SPDX-License-Identifier: Apache-2.0
//! Differential testing of the interpreter against gcc on input-free tasks: both must agree on
//! whether `reach_error` is called.
//!
//! 32-bit programs are linked with a minimal C library, since few hosts have one. Programs that
//! fail to build or time out are counted and skipped.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

use crate::system;

const LIMIT: Duration = Duration::from_secs(2);
/// The exit code of a compiled program that calls `reach_error`.
const ERROR: i32 = 99;
const LIBRARY: &str = include_str!("execute/library.c");

/// Whether an execution reaches the error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RunResult {
    Error,
    NoError,
}

pub(crate) fn compare(root: &Path, set: &Path) -> Result<String, String> {
    let runner = built(root, "examples/run", true)?;
    let folder = set.parent().unwrap_or(Path::new("."));
    let list = system::read(set)?;
    let scratch = system::temp_dir()?;
    let (mut agreed, mut undecided, mut not_compiled, mut different) = (0, 0, 0, Vec::new());
    for line in
        list.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        let Some((input, is_64)) = task(&folder.join(line)) else {
            return Err(format!("{line} is not a task"));
        };
        let Some(result) = interpreted(&runner, &input, is_64) else {
            undecided += 1;
            continue;
        };
        match compiled(scratch.path(), &input, is_64, &["-fno-builtin"]) {
            None => not_compiled += 1,
            Some(gcc) if gcc == result => agreed += 1,
            Some(gcc) => different.push(format!("{line}: interpreter {result:?}, gcc {gcc:?}")),
        }
    }
    let summary = format!(
        "execute: {agreed} agree, {} differ, {undecided} undecided, {not_compiled} not compiled",
        different.len()
    );
    if different.is_empty() {
        Ok(summary)
    } else {
        Err(format!("{}\n{summary}", different.join("\n")))
    }
}

/// Builds the `cpa-*` tools and the example interpreter. Returns `path` within `target/release` if
/// `optimised` or this program is there, and otherwise within `target/debug`.
pub(crate) fn built(root: &Path, path: &str, optimised: bool) -> Result<PathBuf, String> {
    let release = system::target_dir(root).join("release").canonicalize();
    let is_own = |folder| std::env::current_exe().is_ok_and(|own| own.starts_with(folder));
    let optimised = optimised || release.is_ok_and(is_own);
    // This selection resolves the same features as `cargo test --workspace`, and so shares its build.
    let mut command = system::cargo(root, "build --quiet --workspace --bin cpa-* --example run");
    command.args(optimised.then_some("--release"));
    if !command.status().is_ok_and(|status| status.success()) {
        return Err(format!("{path} cannot be built"));
    }
    let target = system::target_dir(root);
    Ok(target.join(if optimised { "release" } else { "debug" }).join(path))
}

/// The program of a task and whether it is for a 64-bit machine.
fn task(definition: &Path) -> Option<(PathBuf, bool)> {
    let text = fs::read_to_string(definition).ok()?;
    let value = |line: &str, key: &str| {
        let value = line.trim().strip_prefix(key)?.trim();
        Some(value.trim_matches(['\'', '"']).to_string())
    };
    let input = text.lines().find_map(|line| value(line, "input_files:"))?;
    let is_64 = text
        .lines()
        .find_map(|line| value(line, "data_model:"))
        .is_some_and(|model| model == "LP64");
    Some((definition.parent()?.join(input), is_64))
}

/// Runs the C file `input` with the interpreter executable `runner`, and returns whether it reaches
/// the error. `None` for any other outcome, such as a need for input or a timeout.
fn interpreted(runner: &Path, input: &Path, is_64: bool) -> Option<RunResult> {
    let mut command = Command::new(runner);
    command.arg("--plain").args(is_64.then_some("--64")).arg(input);
    let output = run_with_timeout(command.stdout(Stdio::piped()), 4 * LIMIT)?.1;
    match output.split_whitespace().next()? {
        "ERROR" => Some(RunResult::Error),
        "RETURN" | "ABORT" | "EXIT" | "ASSUME" => Some(RunResult::NoError),
        _ => None,
    }
}

/// Compiles the C file `input` with GCC and the extra `flags` in `scratch`, runs it, and returns
/// whether it calls `reach_error`. `None` if it fails to build or times out.
pub(crate) fn compiled(
    scratch: &Path,
    input: &Path,
    is_64: bool,
    flags: &[&str],
) -> Option<RunResult> {
    let text = fs::read_to_string(input).ok()?;
    fs::write(scratch.join("program.c"), instrumented(&text)).ok()?;
    let common = ["-O1", "-w", "-fwrapv", "-fno-strict-aliasing", "-std=gnu11"];
    let of_model: &[&str] = match is_64 {
        true => &["-DHOSTED"],
        false => &[
            "-m32",
            "-msse2",
            "-mfpmath=sse",
            "-fno-pic",
            "-fno-stack-protector",
            "-nostdlib",
            "-static",
        ],
    };
    let gcc = |arguments: &[&str]| {
        let mut gcc = Command::new("gcc");
        gcc.args(common)
            .args(flags)
            .args(of_model)
            .args(arguments)
            .current_dir(scratch)
            .stderr(Stdio::null());
        gcc.status().is_ok_and(|status| status.success())
    };
    let library = if is_64 { "library-64.o" } else { "library-32.o" };
    if !scratch.join(library).exists() {
        fs::write(scratch.join("library.c"), LIBRARY).ok()?;
        if !gcc(&["-fno-builtin", "-c", "-o", library, "library.c"]) {
            return None;
        }
    }
    let math: &[&str] = if is_64 { &["-lm"] } else { &[] };
    if !gcc(&[&["-o", "program", library, "program.c"], math].concat()) {
        return None;
    }
    match run_with_timeout(&mut Command::new(scratch.join("program")), LIMIT)?.0 {
        Some(ERROR) => Some(RunResult::Error),
        _ => Some(RunResult::NoError),
    }
}

/// The program with a call of `error_reached` at the beginning of the body of `reach_error`.
fn instrumented(text: &str) -> String {
    let mut result = "extern void error_reached(void);\n".to_string();
    let mut rest = text;
    while let Some(at) = rest.find("reach_error") {
        let (before, found) = rest.split_at(at + "reach_error".len());
        result.push_str(before);
        rest = found;
        // In a definition, a body follows the parameter list.
        let Some(close) = found.trim_start().strip_prefix('(').and_then(|_| found.find(')')) else {
            continue;
        };
        let after = &found[close + 1..];
        if after.trim_start().starts_with('{') {
            let brace = close + 1 + (after.len() - after.trim_start().len()) + 1;
            result.push_str(&found[..brace]);
            result.push_str(" error_reached(); ");
            rest = &found[brace..];
        }
    }
    result.push_str(rest);
    result
}

/// Returns the exit code (`None` after a signal) and standard output; `None` on timeout.
pub(crate) fn run_with_timeout(
    command: &mut Command,
    limit: Duration,
) -> Option<(Option<i32>, String)> {
    let mut child = command.stdin(Stdio::null()).stderr(Stdio::null()).spawn().ok()?;
    let start = Instant::now();
    loop {
        match child.try_wait().ok()? {
            Some(status) => {
                let mut output = String::new();
                if let Some(mut stdout) = child.stdout.take() {
                    std::io::Read::read_to_string(&mut stdout, &mut output).ok()?;
                }
                return Some((status.code(), output));
            }
            None if start.elapsed() > limit => {
                // The child may have exited meanwhile.
                let _ = child.kill();
                let _ = child.wait();
                return None;
            }
            None => thread::sleep(Duration::from_millis(2)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::instrumented;

    #[test]
    fn only_definitions_are_instrumented() {
        let text = "void reach_error(void);\nvoid reach_error(void)\n{ }\nint main(void) { reach_error(); }";
        let expected = "extern void error_reached(void);\nvoid reach_error(void);\nvoid reach_error(void)\n{ \
            error_reached();  }\nint main(void) { reach_error(); }";
        assert_eq!(instrumented(text), expected);
    }
}
