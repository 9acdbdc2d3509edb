// SPDX-License-Identifier: Apache-2.0
//! Tests of the interpreter and of counterexample replay.

mod acceleration;
mod interpreter;
mod replay;

use cfa::{MachineModel, Options, Program, Source};
use cfa_c::LoadError;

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
