// SPDX-License-Identifier: Apache-2.0
//! Execution under gcc's sanitizers.

use std::path::Path;
use std::process::Command;

use super::generator::Program;
use crate::system;

const COMPILE: &str = "-w -O0 -g1 -pipe -no-pie -fno-builtin -fno-sanitize-recover=all \
    -fsanitize=address,undefined,float-cast-overflow -Wl,--wrap=main program.c driver.o -o program";

/// An error that an execution has shown.
pub(super) struct Report {
    pub(super) message: String,
    /// The line of the faulty operation, if known. A leak has none.
    pub(super) line: Option<u64>,
}

/// Compiles `driver.c`, which runs a generated program on its input vectors, to an object file in
/// `scratch`.
pub(super) fn prepare(scratch: &Path) -> Result<(), String> {
    system::write(&scratch.join("driver.c"), include_str!("driver.c"))?;
    gcc(scratch, "-c driver.c")
}

pub(super) fn gcc(scratch: &Path, arguments: &str) -> Result<(), String> {
    let output =
        system::capture(Command::new("gcc").args(arguments.split(' ')).current_dir(scratch))?;
    if output.status.success() {
        return Ok(());
    }
    Err(format!("gcc failed: {}", String::from_utf8_lossy(&output.stderr)))
}

/// Compiles `program` with sanitizers and runs it on its inputs. Returns the error that it shows,
/// if any, and leaves the text to verify in `program.c` in `scratch`.
pub(super) fn execute(scratch: &Path, program: &Program) -> Result<Option<Report>, String> {
    let (source, binary) = (scratch.join("program.c"), scratch.join("program"));
    system::write(&source, &program.text)?;
    gcc(scratch, COMPILE)?;
    let options = format!(
        "symbolize=0:detect_stack_use_after_return=1:detect_leaks={}",
        program.checks_leaks
    );
    let variables = [("INPUTS", &program.inputs), ("ASAN_OPTIONS", &options)];
    let output = system::capture(Command::new(&binary).envs(variables))?;
    if output.status.success() {
        return Ok(None);
    }
    let log = String::from_utf8_lossy(&output.stderr);
    let is_report = |line: &&str| ["PROBE", "ERROR", "error"].iter().any(|key| line.contains(key));
    let message = log.lines().find(is_report).ok_or_else(|| format!("the run failed: {log}"))?;
    let line = if let Some(values) = message.strip_prefix("PROBE ") {
        let (text, line) = with_assertion(&program.text, values).ok_or("there is no probe")?;
        system::write(&source, &text)?;
        Some(line)
    } else if message.contains("LeakSanitizer") {
        None
    } else if message.contains("runtime error") {
        first_line_number(message)
    } else {
        let frames = log.lines().filter(|line| line.trim_start().starts_with('#'));
        let mut command = Command::new("addr2line");
        command.arg("-e").arg(binary).args(frames.filter_map(|f| f.split_whitespace().nth(1)));
        first_line_number(&system::output(command)?)
    };
    let inputs = log.lines().last().unwrap_or_default();
    Ok(Some(Report { message: format!("{message} ({inputs})"), line }))
}

fn first_line_number(text: &str) -> Option<u64> {
    text.split_once("program.c:")?.1.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// Replaces the `PROBE(...)` mark in `text` by an assertion that fails for the observed values;
/// also returns its line.
fn with_assertion(text: &str, values: &str) -> Option<(String, u64)> {
    let (before, rest) = text.split_once("  PROBE(")?;
    let (operands, after) = rest.split_once(");")?;
    let pairs = operands.split(", ").zip(values.split(' '));
    let tests: Vec<_> = pairs.map(|(operand, value)| format!("{operand} == {value}ul")).collect();
    let text = format!("{before}  if ({}) reach_error();{after}", tests.join(" && "));
    Some((text, before.lines().count() as u64 + 1))
}
