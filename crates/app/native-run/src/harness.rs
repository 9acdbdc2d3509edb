// SPDX-License-Identifier: Apache-2.0
//! Confirms a counterexample by executing it: the program and its harness are compiled with the
//! target's C compiler and run, for another processor under qemu-user. A run-time error counts only if a sanitizer reports its kind
//! at its place. The program runs in a [`Sandbox`], without the user's environment.
//!
//! A possible violation is settled in the same way. The harness gives it its inputs, but the unmodelled
//! values come from the real library, so the run may fail elsewhere: its place must agree too.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use c_build::{Unit, first_error, is_installed};
use c_load::Input;
use c_sema::Decisions;
use cfa::ir::Linkage;
use cfa::{Architecture, Fault, MachineModel, NodeId, Program};
use cpa_core::interleaving::Interleaving;
use cpa_core::{Check, CheckKind, Counterexample};
use report::harness::{EXHAUSTED, Harness, LABEL_REACHED, Purpose, REACHED, ZERO_LOCALS};
use report::{baton, sanitizers};
use verifier::PossibleViolation;

use crate::miss::{Miss, excludes};
use crate::place::ExpectedPlace;
use crate::process::{LIMIT, WorkDir, run, run_until};
use crate::sandbox::{Sandbox, stack_size};
use crate::toolchain::Toolchain;

/// The wall-time limit of a compiled program that is expected to hang. The interpreter has seen the
/// program's state repeat much sooner.
const HANG: Duration = Duration::from_secs(2);
/// A minimal runtime for bare-metal targets, and for hosts without a 32-bit C library.
const FREESTANDING: &str = include_str!("freestanding.c");

/// Reproduces `counterexample`, which fails a check at `place`, by compiling and running the
/// program with the test `harness`.
/// Returns a description of the observed failure, or an error that says why none was observed.
pub fn confirm(
    program: &Program,
    input: &Input,
    substituted: &Decisions,
    counterexample: &Counterexample,
    place: &ExpectedPlace<'_>,
    harness: &Harness,
) -> Result<String, Miss> {
    let is_reported = |messages: &str| {
        harness
            .fault
            .is_some_and(|fault| sanitizers::report(fault, &place.reports(messages)).is_ok())
    };
    let run = execute(program, input, substituted, counterexample, harness, &is_reported)?;
    let refutes = harness.caveats.is_empty() && excludes(harness.fault, run.status, &run.messages);
    let miss = |why| Miss { why, refutes };
    if harness.fault.is_none() || is_hang(harness) {
        return run.failure(harness).map_err(miss);
    }
    if !is_reported(&run.messages)
        && let Some(why) = place.mismatch(&run.messages)
    {
        return Err(miss(why + &caveat(harness)));
    }
    NativeRun { messages: place.reports(&run.messages), ..run }.failure(harness).map_err(miss)
}

/// Tries to turn a possible violation of `check` into a real one, by running the compiled program
/// with the same inputs and the real C library. Returns a description of the failure if `check` is
/// the first of all `checks` to fail; the error says why the run is inconclusive.
pub fn settle(
    program: &Program,
    input: &Input,
    substituted: &Decisions,
    checks: &[Check],
    is_proved: &dyn Fn(&Check) -> bool,
    check: &Check,
    possible: &PossibleViolation,
) -> Result<String, String> {
    let property = &input.property;
    if let Some(obstacle) = report::needs::obstacle(program, possible) {
        return Err(obstacle);
    }
    if !is_native(program.machine) {
        return Err("the library of the target does not run on this machine".into());
    }
    let harness = report::harness::harness(program, property, &possible.run, Purpose::Settle);
    let has_whole_report = |messages: &str| messages.contains("\nSUMMARY: ");
    let mut run = execute(program, input, substituted, &possible.run, &harness, &has_whole_report)?;
    run.messages.truncate(sanitizers::first_report(&run.messages).len());
    let observed = run.failure(&harness)?;
    if harness.fault.is_none() && run.messages.contains(sanitizers::UNDEFINED) {
        return Err("the compiled program has undefined behaviour before an assertion fails".into());
    }

    // Only the program's own files have checks; other frames are in the harness or in a library.
    let lines = Vec::from_iter(checks.iter().map(|it| (it, program.location(it.span))));
    let is_file =
        |reported: &str, name: &str| Path::new(reported).ends_with(name.trim_start_matches("./"));
    let places = sanitizers::places(&run.messages);
    let mut own =
        places.iter().filter(|(file, _)| lines.iter().any(|(_, at)| is_file(file, &at.file)));
    let Some(&(file, line)) = own.next() else {
        return Err("the compiled program fails, but does not report where".into());
    };
    let may_be_meant = |other: &Check| match other.kind {
        _ if is_proved(other) => false,
        CheckKind::Call(_) | CheckKind::Label(_) => harness.fault.is_none(),
        CheckKind::Fault(fault) => sanitizers::report(fault, &run.messages).is_ok(),
        CheckKind::Unsupported(_) => false,
    };
    let there = lines.iter().filter(|(_, at)| at.line == line && is_file(file, &at.file));
    let meant = Vec::from_iter(there.filter(|(other, _)| may_be_meant(other)).map(|(it, _)| it.id));
    if !meant.contains(&check.id) {
        Err(format!("the compiled program fails at another place: {file}:{line}"))
    } else if meant.len() > 1 {
        Err(format!("{observed}, but several checks on that line may have failed"))
    } else {
        Ok(format!("and with the real library functions, {observed}"))
    }
}

/// A run of the compiled program.
struct NativeRun {
    /// The exit status; `None` after a timeout.
    status: Option<ExitStatus>,
    /// The standard error of the program.
    messages: String,
    /// A description of how the program was run: the compiler, the emulator, and the functions that
    /// the harness simulates.
    how: String,
}

/// Compiles and runs the program with the harness, until its standard error `is_enough`.
fn execute(
    program: &Program,
    input: &Input,
    substituted: &Decisions,
    counterexample: &Counterexample,
    harness: &Harness,
    is_enough: &(dyn Fn(&str) -> bool + Sync),
) -> Result<NativeRun, String> {
    if let Some(obstacle) = report::external::obstacle(program, counterexample) {
        return Err(obstacle);
    }
    let (emulator, folder) = (emulator(program.machine)?, WorkDir::new()?);
    let executable = folder.path().join("run");
    let build = |gated| {
        let end = counterexample.end(program);
        let sources = sources(program, substituted, input, end, gated, harness, &folder)?;
        compile(&input.units, program.machine, harness, &sources, &folder, &executable)
    };
    // A substitution moves the text that the gates are known by, and one for a bit-field does not compile.
    let gated = counterexample.interleaving.as_deref();
    let mut how = match gated.filter(|_| substituted.units.iter().all(|it| it.is_empty())) {
        Some(interleaving) => build(Some(interleaving)).or_else(|_| build(None))?,
        None => build(None)?,
    };
    let mut command = Command::new(&executable);
    let search_path = std::env::var_os("PATH").unwrap_or_default();
    let mut tools = Vec::new();
    if let Some(emulator) = emulator {
        tools.extend(std::env::split_paths(&search_path).map(|it| it.join(&emulator)));
        command = Command::new(&emulator);
        command.arg(&executable);
        how += &format!(", under {emulator}");
    }
    if !harness.simulated.is_empty() {
        let names = Vec::from_iter(harness.simulated.iter().map(|name| format!("'{name}'")));
        how += &format!("; the environment is simulated for {}", names.join(", "));
    }
    // The sanitizers find their symbolizer by the search path.
    command.current_dir(folder.path()).env_clear().env("PATH", search_path);
    command.args((0..harness.arguments).map(|_| "")).env("MALLOC_PERTURB_", "255");
    command.env("TSAN_OPTIONS", "report_thread_leaks=0:detect_deadlocks=0");
    let readable = tools.iter().map(PathBuf::as_path).collect();
    let stack_size = stack_size(harness.fault, &program.options);
    let sandbox =
        Sandbox { writable: vec![folder.path()], readable, has_private_network: false, stack_size };
    let limit = if is_hang(harness) { HANG } else { LIMIT };
    sandbox.confine(&mut command)?;
    let (status, messages) = run_until(command, Stdio::null(), &folder, limit, is_enough)?;
    Ok(NativeRun { status, messages, how })
}

/// The end of a sentence that says why a run of the harness may differ from its counterexample.
fn caveat(harness: &Harness) -> String {
    harness.caveats.first().map(|caveat| format!("; {caveat}")).unwrap_or_default()
}

fn toolchain(units: &[Unit], harness: &Harness) -> Result<Toolchain, String> {
    Toolchain::new(&units[0], harness.fault.and_then(sanitizers::clang_only))
}

fn is_hang(harness: &Harness) -> bool {
    matches!(harness.fault, Some(Fault::NonTermination | Fault::Deadlock))
}

impl NativeRun {
    /// Describes how the run shows the kind of failure that `harness` expects. The error describes
    /// what the run did instead.
    fn failure(&self, harness: &Harness) -> Result<String, String> {
        let Self { status, messages, how } = self;
        let ending = match status.map(|status| status.code()) {
            Some(Some(REACHED)) if harness.fault.is_none() => {
                return Ok(format!("the program reaches the error ({how})"));
            }
            None if is_hang(harness) => {
                return Ok(format!("the program still runs after {} s ({how})", HANG.as_secs()));
            }
            Some(Some(EXHAUSTED)) => "asks for other inputs".into(),
            Some(Some(code)) => format!("ends with exit code {code}"),
            Some(None) => "ends by a signal".into(),
            None => format!("runs longer than {} s", LIMIT.as_secs()),
        };
        let why = match harness.fault.map(|fault| sanitizers::report(fault, messages)) {
            Some(Ok(report)) => return Ok(format!("the program triggers {report} ({how})")),
            Some(Err(Some(other))) => format!("the report is of another kind: {other}"),
            Some(Err(None)) => sanitizers::explain_silence(harness.fault, &ending),
            None => format!("the compiled program {ending}"),
        };
        Err(why + &caveat(harness))
    }
}

/// Whether this machine executes the programs of a target.
fn is_native(machine: MachineModel) -> bool {
    let host = std::env::consts::ARCH;
    machine.processor() == host
        || machine.architecture == Architecture::X86 && host.starts_with("x86")
}

/// The qemu-user command that runs programs for `machine`; `None` if the host runs them directly.
/// Fails if no suitable emulator is installed.
fn emulator(machine: MachineModel) -> Result<Option<String>, String> {
    let name = match machine.architecture {
        _ if is_native(machine) => return Ok(None),
        Architecture::Avr => return Err("qemu-user cannot run programs for AVR".into()),
        Architecture::PowerPc => "qemu-ppc".into(),
        Architecture::Arm if machine.big_endian => "qemu-armeb".into(),
        _ => format!("qemu-{}", machine.processor()),
    };
    let found = [name.clone(), format!("{name}-static")].into_iter().find(|it| is_installed(it));
    found.map(Some).ok_or(format!("it takes {name} to run the program; install qemu-user"))
}

/// Comments for a harness on what else it takes to compile the program by hand.
pub fn build_notes(program: &Program, input: &Input, substituted: &Decisions) -> String {
    let mut notes = String::new();
    for ((Unit { compiler, .. }, changes), read) in
        input.units.iter().zip(&substituted.units).zip(&program.checked.sources)
    {
        let mut flags = compiler.preprocessor.clone();
        flags.extend(compiler.flags().into_iter().filter(|flag| flag != "-m64"));
        let name = plain_text::c_string(&read.name);
        if !flags.is_empty() {
            notes +=
                &format!("// Compile {name} with {}.\n", plain_text::c_string(&flags.join(" ")));
        }
        if read.text.contains(c_load::MARKER) {
            notes += &format!("// In place of {name}, compile the file of --write-harness.\n");
        }
        if !changes.is_empty() {
            notes += &format!("// Functions of {name} were substituted; use --confirm.\n");
        }
    }
    notes
}

/// Writes the test harness and the program's sources into `folder` and returns their paths, harness
/// first. `end` is the last node of the counterexample. If `gated` gives a thread schedule, gates
/// that enforce it are inserted.
fn sources(
    program: &Program,
    substituted: &Decisions,
    input: &Input,
    end: NodeId,
    gated: Option<&Interleaving>,
    harness: &Harness,
    folder: &WorkDir,
) -> Result<Vec<PathBuf>, String> {
    let at =
        |name: &str| program.labels.iter().any(|(label, node)| &**label == name && *node == end);
    let toolchain = toolchain(&input.units, harness)?;
    let label = input.property.labels.iter().find(|name| at(name));
    let printed = substituted
        .print(&program.checked.sources, &program.options)
        .map_err(|error| error.to_string())?;
    let (names, mut texts): (Vec<_>, Vec<_>) =
        printed.into_iter().map(|it| (it.name, it.text)).unzip();
    let header = gated.map(|it| baton::add_gates(&mut texts, it)).unwrap_or_default();
    let mut files = vec![folder.file("harness.c", &format!("{header}{}", harness.text))?];
    for (number, (name, mut text)) in names.into_iter().zip(texts).enumerate() {
        if let Some(label) = label {
            text = with_visible_label(&text, label);
        }
        let mut text = toolchain.source(&name, &text);
        let entry = program.func(program.main);
        if entry.linkage == Linkage::Internal && entry.span.file as usize == number {
            text += &format!("\n__asm__(\".globl {}\");\n", entry.name);
        }
        files.push(folder.file(&format!("program{number}.c"), &text)?);
    }
    Ok(files)
}

/// Inserts a call of the function `LABEL_REACHED` after each `label:` in the C `text`, so that a
/// run shows when it reaches the error label. Matches in strings and comments are never executed.
fn with_visible_label(text: &str, label: &str) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(at) = rest.find(label) {
        let (before, after) = rest.split_at(at + label.len());
        result.push_str(before);
        rest = after;
        let head = before[..at].trim_end();
        let whole =
            head.len() < at || head.is_empty() || head.ends_with([';', '{', '}', ':', ')', '/']);
        let colon = after.trim_start().strip_prefix(':').filter(|_| whole && !head.ends_with('?'));
        if let Some(tail) = colon {
            result.push_str(&format!(": {LABEL_REACHED}();"));
            rest = tail;
        }
    }
    result + rest
}

/// Compiles the files and returns a description of the compiler.
fn compile(
    units: &[Unit],
    machine: MachineModel,
    harness: &Harness,
    sources: &[PathBuf],
    folder: &WorkDir,
    executable: &Path,
) -> Result<String, String> {
    let target = &units[0].compiler.target;
    let mut flags = vec!["-w", "-O0", "-fno-builtin", "-fno-math-errno"];
    // Functions that the entry does not reach may refer to files that were not given.
    flags.extend(["-ffunction-sections", "-fdata-sections", "-Wl,--gc-sections"]);
    flags.extend(target.iter().chain(&harness.flags).map(String::as_str));
    flags.extend((!is_native(machine)).then_some("-static"));
    if harness.fault.is_some() && !is_native(machine) {
        return Err(
            "sanitizers do not run under qemu-user, so only assertions can be confirmed".into()
        );
    }
    let toolchain = toolchain(units, harness)?;
    let compiler = toolchain.compiler.as_str();
    let zeros = (harness.fault != Some(Fault::UninitializedRead)).then_some(ZERO_LOCALS);
    // Not all compilers can zero-initialise automatic variables.
    let attempt = |extra: &[&str], files: &[PathBuf]| {
        let once = |zeros: Option<&str>| {
            let invoke = |inputs: &[PathBuf], output: &Path, more: &[String]| {
                let mut command = Command::new(plain_text::to_os(compiler));
                command
                    .args(flags.iter().map(plain_text::to_os))
                    .args(extra)
                    .args(zeros)
                    .arg("-o")
                    .arg(output)
                    .args(inputs)
                    .args(more);
                let (status, messages) = run(command, folder, LIMIT)?;
                let succeeded = status.is_some_and(|status| status.success());
                if succeeded { Ok(()) } else { Err(first_error(&messages)) }
            };
            let mut files = files.to_vec();
            for (file, unit) in files[1..].iter_mut().zip(units) {
                let source = std::mem::replace(file, file.with_extension("o"));
                let standard = unit.compiler.standard.iter().map(|it| format!("-std={it}"));
                invoke(&[source], file, &Vec::from_iter(standard.chain(["-c".into()])))?;
            }
            if harness.fault == Some(Fault::DataRace) {
                // The races within the harness are not the program's.
                let source = files[0].clone();
                files[0].set_extension("o");
                invoke(&[source], &files[0], &["-fno-sanitize=thread".into(), "-c".into()])?;
            }
            let library = match machine.architecture {
                _ if extra.is_empty() => Some("-lm".into()),
                Architecture::X86 => None,
                _ => Some("-lgcc".into()),
            };
            let own = ["-std=gnu11".into()].into_iter().chain(library);
            invoke(&files, executable, &Vec::from_iter(own))
        };
        once(zeros).or_else(|_| once(None))
    };
    let how =
        Vec::from_iter([compiler].into_iter().chain(target.iter().map(String::as_str))).join(" ");
    let mut failure = format!("{how}:");
    if machine.is_linux {
        let Err(error) = attempt(&[], sources) else { return Ok(how) };
        failure = format!("{failure} {error}");
        if machine.processor() != "i386" || harness.fault.is_some() {
            return Err(failure);
        }
        failure.push(';');
    }
    let mut files = sources.to_vec();
    files.push(folder.file("freestanding.c", FREESTANDING)?);
    let alone = ["-ffreestanding", "-nostdlib", "-static", "-fno-stack-protector", "-fno-pie"];
    attempt(&alone, &files)
        .map(|()| format!("{how}, without a C library"))
        .map_err(|second| format!("{failure} without a C library: {second}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_instrumented_with_calls() {
        let text = "if (x) goto ERROR; MYERROR: ; return 0; ERROR : f(); y = z ? ERROR : 1;";
        let expected = "if (x) goto ERROR; MYERROR: ; return 0; ERROR: __cpa_label_reached(); f(); y = z ? ERROR : 1;";
        assert_eq!(with_visible_label(text, "ERROR"), expected);
    }
}
