// SPDX-License-Identifier: Apache-2.0
//! The test vector of a counterexample and the program's input functions, shared by all output
//! formats.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::ir::{FloatTy, HavocOrigin, Op, Var};
use cfa::{Choice, EdgeId, Program, VarId};
use cpa_core::Counterexample;

/// Where an input comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Origin {
    /// The value that a function without body returns.
    Function(Arc<str>),
    /// What the named function without body writes to memory or returns in a structure.
    Output(Arc<str>),
    /// A choice of the environment inside the C library.
    Library(Choice),
    /// A device, an interrupt or a signal.
    External(cfa::firmware::External),
    /// The value of a variable that the program has not initialised.
    Uninitialised,
}

/// One input of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Input {
    /// The edge that consumes the input.
    pub edge: EdgeId,
    /// The index of the step that consumes the input; `None` beyond the recorded prefix of a long
    /// execution.
    pub step: Option<usize>,
    /// Where the input comes from.
    pub origin: Origin,
    /// The assigned variable.
    pub var: VarId,
    /// The value; a truth value is 0 or 1, a floating-point number its bits.
    pub value: i128,
}

impl Input {
    /// The function that returns this input, if user code calls it directly. Inputs read inside
    /// library models, such as `scanf`, have none.
    pub fn called(&self, program: &Program) -> Option<&str> {
        let Origin::Function(function) = &self.origin else { return None };
        let span = program.edge(self.edge).span;
        (program.is_users(span) && program.text(span).contains(&**function)).then_some(&**function)
    }
}

/// All inputs of a run in the order of execution.
pub fn inputs(program: &Program, counterexample: &Counterexample) -> Vec<Input> {
    let listed = counterexample
        .inputs
        .iter()
        .map(|&(index, value)| (counterexample.steps[index].edge(), Some(index), value));
    let rest = counterexample
        .rest
        .iter()
        .flat_map(|rest| rest.inputs.iter().map(|&(edge, value)| (edge, None, value)));
    listed.chain(rest).filter_map(|(edge, step, value)| input(program, edge, step, value)).collect()
}

fn input(program: &Program, edge: EdgeId, step: Option<usize>, value: i128) -> Option<Input> {
    let Op::Havoc { var, origin } = &program.edge(edge).op else { return None };
    let origin = match origin {
        HavocOrigin::Nondet { function } if Choice::of(function) == Some(Choice::StringLength) => {
            return None;
        }
        HavocOrigin::Nondet { function } => Choice::of(function)
            .map_or_else(|| Origin::Function(Arc::clone(function)), Origin::Library),
        HavocOrigin::Output { function } => Origin::Output(Arc::clone(function)),
        HavocOrigin::External(external) => Origin::External(external.clone()),
        HavocOrigin::Uninitialised => Origin::Uninitialised,
        HavocOrigin::Unmodelled { .. }
        | HavocOrigin::ForeignTarget
        | HavocOrigin::NanBits
        | HavocOrigin::Placement
        | HavocOrigin::Derivation
        | HavocOrigin::EarlyOperand
        | HavocOrigin::Padding
        | HavocOrigin::LeakedObject(_) => {
            return None;
        }
    };
    let value = if program.var(*var).truth { i128::from(value != 0) } else { value };
    Some(Input { edge, step, origin, var: *var, value })
}

/// Formats a value of `var` in decimal notation.
pub(crate) fn decimal(var: &Var, value: i128) -> String {
    var.float.map_or_else(|| value.to_string(), |ty| cfa::floats::decimal(ty, value))
}

/// The functions that a program calls.
pub(crate) fn called(program: &Program) -> BTreeSet<&str> {
    program.calls.iter().map(|(name, ..)| &**name).collect()
}

/// Whether a function has a definition.
pub(crate) fn has_body(program: &Program, name: &str) -> bool {
    program.find_func(name).is_some_and(|func| program.func(func).body.is_some())
}

/// The nondeterministic functions, each with a variable of its result type.
pub(crate) fn nondet_functions(program: &Program) -> BTreeMap<&str, VarId> {
    let mut functions = BTreeMap::new();
    for edge in &program.edges {
        if let Op::Havoc { var, origin: HavocOrigin::Nondet { function } } = &edge.op
            && cfa::Choice::of(function).is_none()
        {
            functions.entry(&**function).or_insert(*var);
        }
    }
    functions
}

/// The type of a variable in C.
pub(crate) fn type_name(var: &Var) -> &'static str {
    match var.float {
        Some(FloatTy::F32) => "float",
        Some(FloatTy::F64) => "double",
        None => var.ty.c_name(),
    }
}
