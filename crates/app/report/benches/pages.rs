// SPDX-License-Identifier: Apache-2.0
//! Rendering of error traces and the HTML report. The size is the number of steps.

use std::fmt::Write;
use std::hint::black_box;

use cfa::{Options, Program, Property, Source};
use cpa_core::{Check, Counterexample};
use criterion::{BenchmarkId, Criterion};
use program_interp::{Interpreter, NoInputs, Setup, Storage};
use report::checks::{CheckResult, Status};
use report::html::{Extras, report};
use report::{SourceMap, Summary, VerdictLine, Violation};

/// Generates and loads a benchmark program that calls `functions` functions, each with a loop of
/// `iterations` iterations, and then may call `reach_error`.
fn program(functions: usize, iterations: usize) -> Program {
    let mut text = String::from("void reach_error(void); int v[8];\n");
    for at in 0..functions {
        writeln!(
            text,
            "int f{at}(int n) {{\n  int s = {at};\n  for (int i = 0; i < n; i++)\n    if (i % 3) v[i % 8] += s; else s += v[i % 8];\n  return s;\n}}"
        )
        .expect("strings take everything");
    }
    text.push_str("int main(void) {\n  int s = 0;\n");
    for at in 0..functions {
        writeln!(text, "  s ^= f{at}({iterations});").expect("strings take everything");
    }
    text.push_str("  reach_error();\n  return s;\n}\n");
    cfa_c::load(&[Source { name: "bench.c".into(), text }], &Options::default())
        .expect("it is a program")
}

/// The only run of the program.
fn run(program: &Program) -> Counterexample {
    let targets = program.targets(&Property::default_errors());
    let setup = Setup { steps: true, ..Setup::new(&targets, Storage::Inputs) };
    let mut machine = Interpreter::new(program, &setup, 1 << 20);
    machine.limit_steps(usize::MAX);
    machine.run(program, &mut NoInputs, u64::MAX).expect("it ends");
    let steps = machine.steps().iter().copied();
    Counterexample { steps: steps.collect(), ..Counterexample::default() }
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("pages");
    group.sample_size(10);
    let property = Property::default_errors();
    for (functions, iterations) in [(5, 40), (50, 400)] {
        let program = program(functions, iterations);
        let run = run(&program);
        let id = |name: &str| BenchmarkId::new(name, run.steps.len());
        let (sources, check) =
            (SourceMap::new(&program.checked), Check::all(&program.checked, &property).remove(0));
        let explain = || Violation::new(&program, &sources, &check, &run);
        group.bench_function(id("steps"), |bench| bench.iter(|| black_box(explain())));
        let (source, status) = (sources.excerpt(check.span), Status::Violated(explain().into()));
        let (Check { id: check, kind, .. }, (function, finding, accepted_because)) =
            (check, Default::default());
        let checks = vec![CheckResult {
            id: check,
            kind,
            source,
            subject: None,
            function,
            status,
            finding,
            accepted_because,
        }];
        let verdict = VerdictLine::False { property: None };
        let summary = Summary { verdict, checks, ..Summary::default() };
        group.bench_function(id("page"), |bench| {
            bench.iter(|| black_box(report(&program.checked, &summary, &Extras::default())));
        });
    }
    group.finish();
    criterion.final_summary();
}
