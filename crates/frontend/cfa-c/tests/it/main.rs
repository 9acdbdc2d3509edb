// SPDX-License-Identifier: Apache-2.0
//! Tests of the front end on small C programs; every loaded program goes through the verifier
//! first.

mod assembly;
mod conversions;
mod dialects;
mod errors;
mod floats;
mod functions;
mod glibc;
mod labels;
mod library;
mod links;
mod lowering;
mod memory;
mod orders;
mod placement;
mod pointers;
mod repair;
mod unsequenced;
mod variadic;

use cfa::{MachineModel, Options, Program, Source};
use cfa_c::LoadError;
use expect_test::Expect;

/// Loads a program from one file for the given machine.
fn try_load(text: &str, machine: MachineModel) -> Result<Program, LoadError> {
    let sources = [Source { name: "t.c".into(), text: text.into() }];
    let program = cfa_c::load(&sources, &Options { machine, ..Options::default() })?;
    if let Err(problem) = cfa::verify::verify(&program) {
        panic!("{problem}\n{}", program.dump());
    }
    Ok(program)
}

fn load(text: &str) -> Program {
    try_load(text, MachineModel::ILP32).unwrap_or_else(|error| panic!("{error}"))
}

/// Asserts that the CFA dump of the program `text`, without source locations, equals `expect`.
fn check(text: &str, expect: Expect) {
    let dump = load(text).dump();
    let lines: Vec<&str> =
        dump.lines().map(|line| line.split("   //").next().unwrap_or(line)).collect();
    expect.assert_eq(&(lines.join("\n") + "\n"));
}

/// Wraps `statements` in a `main` after `PRELUDE`, which declares the `int` variables `x`, `y`, `z`
/// and some functions. Asserts that the CFA dump of `main` equals `expect`.
fn check_body(statements: &str, expect: Expect) {
    let text = format!("{PRELUDE}int main(void) {{ {statements} }}");
    let dump = load(&text).dump();
    let lines: Vec<&str> = dump
        .lines()
        .skip_while(|line| !line.starts_with("main("))
        .map(|line| line.split("   //").next().unwrap_or(line))
        .collect();
    expect.assert_eq(&(lines.join("\n").replace("main::", "") + "\n"));
}

const PRELUDE: &str = "extern int x, y, z; extern int nondet_int(void); extern void abort(void); \
    typedef unsigned char T; typedef short S; int f(int a) { return a; } void g(void) { }\n";
