// SPDX-License-Identifier: Apache-2.0
//! Differential tests of the library models: what glibc does is a behaviour of the model.
//!
//! Each case of `tests/libc/*.c` is compiled and run, which yields a trace of observed values. The
//! test then searches for inputs and unmodelled values with which the interpreter produces the same
//! trace, once with direct calls and once with calls through pointers.
#![cfg(all(target_env = "gnu", target_arch = "x86_64"))]

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::fs;
use std::path::Path;
use std::process::Command;

use cfa::{Allocation, HavocOrigin, IntTy, MachineModel, Op, Options, Program, Property, Source};
use program_interp::{End, InputRequest, Inputs, Interpreter, NanSign, Setup, Storage};

/// The number of runs without progress after which the search gives up.
const RUNS: usize = 3000;
/// The number of upcoming observations that are candidates for a nondeterministic value.
const LOOKAHEAD: usize = 7;
/// What `observe.h` adds to observations of `errno`, so that they need no search.
const ERRNO_TAG: i128 = 0xe44 << 32;

#[test]
fn every_model_has_the_behaviours_of_glibc() {
    let folder = tempfile::tempdir().unwrap();
    let executable = folder.path().join("native");
    let mut untested = cfa_c::modelled_functions();
    // glibc lacks the functions for the program memory of an AVR; `cli/tests/programs/firmware` tests them.
    untested.retain(|name| !name.ends_with("_P"));
    let mut failures = 0;
    let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/libc")).unwrap();
    for file in
        files.map(|entry| entry.unwrap().path()).filter(|file| file.extension().unwrap() == "c")
    {
        cc(&file, &["-DNATIVE", "-fno-builtin", "-lm", "-lz", "-o", executable.to_str().unwrap()]);
        let text = fs::read_to_string(&file).unwrap();
        let cases =
            (1..).zip(text.lines()).filter(|(_, line)| line.trim_start().starts_with("CASE"));
        let traces: Vec<_> =
            cases.map(|(line, _)| (line, native_trace(&executable, line))).collect();
        for variant in ["-DDIRECT", "-DINDIRECT"] {
            let program = model(&file, variant);
            for (name, ..) in program.calls.iter().filter(|(.., span)| program.is_users(*span)) {
                let table = name.replace("_of", "_loc");
                untested.retain(|model| {
                    ![name, cfa::plain_name(name), &table].contains(&model.as_str())
                });
            }
            let targets = program.targets(&Property {
                faults: Default::default(),
                calls: vec!["reach_error".into()],
                ..Property::default_errors()
            });
            let setup =
                Setup { nans: Some(NanSign::Positive), ..Setup::new(&targets, Storage::Inputs) };
            let mut machine = Interpreter::new(&program, &setup, 1 << 28);
            for (line, trace) in &traces {
                if let Err(problem) = reproduce(&program, &mut machine, *line, trace) {
                    eprintln!("{}:{line} {variant}: {problem}", file.display());
                    failures += 1;
                }
            }
        }
    }
    assert!(untested.is_empty(), "models without a test: {untested:?}");
    assert_eq!(failures, 0);
}

fn cc(file: &Path, arguments: &[&str]) -> String {
    let output =
        Command::new("cc").args(["-w", "-std=gnu11"]).arg(file).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn native_trace(executable: &Path, case: i128) -> Vec<i128> {
    let mut command = Command::new(executable);
    command
        .arg(case.to_string())
        .env("TZ", "EST5EDT,M3.2.0,M11.1.0")
        .current_dir(executable.parent().unwrap());
    let messages = command.output().unwrap().stderr;
    let messages = String::from_utf8_lossy(&messages);
    let trace: Vec<_> =
        messages.lines().filter_map(|line| line.strip_prefix("seen ")?.parse().ok()).collect();
    assert!(!trace.is_empty(), "case {case} observes nothing");
    trace
}

/// Loads `file`, preprocessed with the flag `variant`, and turns the unmodelled results and choices
/// of the library models into inputs, so that a search can choose them.
fn model(file: &Path, variant: &str) -> Program {
    let source =
        Source { name: file.display().to_string(), text: cc(file, &["-E", "-P", variant]) };
    let options = Options {
        machine: MachineModel::LP64,
        allocation: Allocation::MayFail,
        ..Options::default()
    };
    let mut program = cfa_c::load(&[source], &options).unwrap();
    for edge in &mut program.edges {
        if let Op::Havoc { origin, .. } = &mut edge.op
            && let HavocOrigin::Unmodelled { what } = origin
            && [
                "result of",
                "choice of",
                "whether",
                "value that its library",
                "what the program reads",
                "the version",
                "the CRC table",
            ]
            .iter()
            .any(|kind| what.starts_with(kind))
        {
            *origin = HavocOrigin::Nondet { function: what.clone() };
        }
        if let Op::Havoc { origin, .. } = &mut edge.op
            && *origin == HavocOrigin::External(cfa::firmware::External::SignalNumber)
        {
            *origin = HavocOrigin::Nondet { function: "signal".into() };
        }
    }
    program
}

/// Searches for inputs with which the models reproduce `trace`, the observations of the test `case`
/// on real glibc. The search is best-first, and prefers choices that match more of the trace.
fn reproduce(
    program: &Program,
    machine: &mut Interpreter,
    case: i128,
    trace: &[i128],
) -> Result<(), String> {
    let mut queue = BinaryHeap::from([(0, Reverse(0), Vec::new())]);
    let mut furthest = (0, None);
    let mut stalled = 0;
    while stalled < RUNS
        && let Some((_, _, choices)) = queue.pop()
    {
        let mut oracle = Oracle {
            program,
            case,
            trace,
            seen: 0,
            choices: &choices,
            candidates: BTreeSet::new(),
        };
        machine.reset(program);
        let end = machine.run(program, &mut oracle, 1 << 22);
        if oracle.seen == trace.len() && matches!(end, Some(End::Returned | End::Halted(_))) {
            return Ok(());
        }
        let longer = oracle.candidates.iter().map(|value| [&choices[..], &[*value]].concat());
        queue.extend(longer.map(|choices| (oracle.seen, Reverse(choices.len()), choices)));
        stalled = if oracle.seen > furthest.0 { 0 } else { stalled + 1 };
        if oracle.seen >= furthest.0 {
            furthest = (oracle.seen, end);
        }
    }
    let (seen, end) = furthest;
    Err(format!(
        "no run gets past observation {seen} (last: {:?}): {end:?}",
        &trace[seen.saturating_sub(5)..seen]
    ))
}

/// The source of inputs for one run of the search. Supplies the case, glibc's trace and the fixed
/// `choices`, and then collects candidate values for the next choice.
struct Oracle<'a> {
    program: &'a Program,
    case: i128,
    trace: &'a [i128],
    seen: usize,
    choices: &'a [i128],
    candidates: BTreeSet<i128>,
}

impl Inputs for Oracle<'_> {
    fn value(&mut self, asked: InputRequest, ty: IntTy) -> Option<i128> {
        let Op::Havoc { var, origin: HavocOrigin::Nondet { function } } =
            &self.program.edge(asked.edge).op
        else {
            return Some(0);
        };
        let func = self.program.node(self.program.edge(asked.edge).src).func;
        match (&**function, self.choices) {
            // A search for all members of a structure would not end.
            _ if self.program.func(func).name.starts_with("__fill_") => Some(0),
            // Nor would one for the lengths of strings whose contents are not compared.
            _ if matches!(&*self.program.func(func).name, "__any_length" | "__is_unusual") => {
                Some(0)
            }
            ("__VERIFIER_nondet_case", _) => Some(self.case),
            ("__VERIFIER_nondet_observed", _) => {
                self.trace.get(self.seen).copied().inspect(|_| self.seen += 1)
            }
            // The values of glibc's functions, as opposed to those of GCC's builtins.
            (name, _) if name == cfa::Choice::Implementation.function() => Some(0),
            (name, _) if name == cfa::Choice::PosixlyCorrect.function() => Some(0),
            (name, _) if name.ends_with("'errno'") => {
                let mut upcoming = self.trace[self.seen..].iter().map(|value| value - ERRNO_TAG);
                Some(upcoming.find(|code| (0..256).contains(code)).unwrap_or(0))
            }
            (_, [next, rest @ ..]) => {
                self.choices = rest;
                Some(*next)
            }
            (_, []) => {
                let count = if self.program.var(*var).truth { 0 } else { LOOKAHEAD };
                let upcoming = self.trace[self.seen..].iter().take(count);
                self.candidates = upcoming.chain(&[0, 1]).map(|value| ty.wrap(*value)).collect();
                None
            }
        }
    }

    fn byte(&mut self, _: InputRequest, _: u64) -> Option<u8> {
        Some(0)
    }
}
