// SPDX-License-Identifier: Apache-2.0
//! The inputs of counterexamples as text.

use std::collections::BTreeSet;

use cfa::ir::{Scope, Var};
use cfa::{Program, VarId, floats};
use cpa_core::Counterexample;

use crate::inputs::{self, Input, Origin};

/// Formats a value; floats appear in decimal and hexadecimal notation.
fn shown(var: &Var, value: i128) -> String {
    match var.float {
        Some(ty) => format!("{} ({})", floats::decimal(ty, value), floats::hexadecimal(ty, value)),
        None => value.to_string(),
    }
}

/// One line per input in execution order, such as `file:line:column: __VERIFIER_nondet_int() = 5`,
/// followed by the non-zero uninitialised bytes read.
pub fn inputs(program: &Program, counterexample: &Counterexample) -> Vec<String> {
    let bytes = counterexample.memory.iter().filter(|(_, byte)| **byte != 0);
    // Headers declare many variables that a program does not use.
    let read: BTreeSet<VarId> =
        program.edges.iter().flat_map(|edge| program.read_by(&edge.op)).collect();
    let is_unused = |input: &Input| {
        input.origin == Origin::Uninitialised
            && program.var(input.var).scope == Scope::Global
            && !read.contains(&input.var)
    };
    inputs::inputs(program, counterexample)
        .iter()
        .filter(|input| !is_unused(input))
        .filter_map(|input| line(program, input))
        .chain(bytes.map(|(addr, byte)| format!("memory at {addr:#x}: {byte} (uninitialised)")))
        .collect()
}

/// Formats one input; `None` for temporaries and default library choices.
pub fn line(program: &Program, input: &Input) -> Option<String> {
    let var = program.var(input.var);
    let place = program.location(program.edge(input.edge).span);
    let value = shown(var, input.value);
    match &input.origin {
        Origin::Function(function) => Some(format!("{place}: {function}() = {value}")),
        Origin::Library(choice) => {
            (input.value != 0).then(|| format!("{place}: {}", choice.describe(input.value)))
        }
        Origin::Uninitialised => {
            (!var.temporary).then(|| format!("{place}: {} = {value} (uninitialised)", var.name))
        }
    }
}
