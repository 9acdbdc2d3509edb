// SPDX-License-Identifier: Apache-2.0
//! The waypoints of a violation witness, and those that fix the inputs of an execution.

use std::collections::BTreeMap;

use cfa::{FloatTy, Program, Span, Var, floats};
use cpa_core::Counterexample;
use serde_json::{Value, json};

use super::positions::call_within;
use super::{Version, location};
use crate::inputs::{Input, Origin, inputs};
use crate::source::SourceMap;

/// The limit on inputs listed in a witness.
pub(super) const MAX_INPUTS: usize = 1_000_000;

/// The waypoints that an execution passes at once. Only a data race has more than one.
pub(super) type Segment = Vec<Waypoint>;

/// What an execution does at a waypoint.
pub(super) enum Passage {
    /// It starts a statement.
    Statement,
    /// It finds the condition of a loop to be true.
    Iteration,
    /// It calls a function.
    Call,
    /// A call returns a result that passes this comparison, such as `== 3`.
    Return(String),
    /// It violates the property.
    Target,
}

/// A point that the execution of a witness passes.
pub(super) struct Waypoint {
    pub(super) passage: Passage,
    /// The statement, full expression or call.
    pub(super) span: Span,
    /// Whether it is passed again and again.
    pub(super) is_in_cycle: bool,
    /// The number of its thread, if there are threads.
    pub(super) thread: Option<usize>,
}

impl Waypoint {
    /// A waypoint that a sequential execution passes once.
    pub(super) fn new(passage: Passage, span: Span) -> Self {
        Self { passage, span, is_in_cycle: false, thread: None }
    }

    /// The waypoint as an item of a segment.
    pub(super) fn render(&self, map: &SourceMap<'_>, version: Version) -> Value {
        let start = || map.location(self.span.file, self.span.start);
        let (kind, at, constraint) = match &self.passage {
            Passage::Statement => {
                ("assumption", start(), Some(json!({"value": "1", "format": "c_expression"})))
            }
            Passage::Iteration => ("branching", start(), Some(json!({"value": "true"}))),
            Passage::Call => ("function_enter", map.end_of_call(self.span), None),
            Passage::Return(test) => {
                let format = match version {
                    Version::V2_0 => "acsl_expression",
                    Version::V2_1 | Version::V2_2 => "ext_c_expression",
                };
                let constraint = json!({"value": format!("\\result {test}"), "format": format});
                ("function_return", map.end_of_call(self.span), Some(constraint))
            }
            Passage::Target => ("target", start(), None),
        };
        let mut waypoint = json!({
            "type": kind,
            "action": if self.is_in_cycle { "cycle" } else { "follow" },
            "location": location(map, at, self.span),
        });
        if let Some(constraint) = constraint {
            waypoint["constraint"] = constraint;
        }
        if let Some(thread) = self.thread {
            waypoint["thread_id"] = thread.into();
        }
        json!({"waypoint": waypoint})
    }
}

/// The results of the input functions in a sequential run, each with its [step](Input::step).
pub(super) fn returns(program: &Program, run: &Counterexample) -> Vec<(Option<usize>, Waypoint)> {
    let inputs = inputs(program, run);
    let allocates = |input: &Input| {
        input.origin == Origin::Library(cfa::Choice::AllocationFailure)
            && program.is_users(program.edge(input.edge).span)
    };
    // If one allocation fails, all are listed, to distinguish the calls at one location.
    let lists_allocations = inputs.iter().any(|input| allocates(input) && input.value != 0);
    let call_of = |input: &Input| {
        let operation = program.edge(input.edge).span;
        let call = match input.called(program) {
            Some(function) => call_within(program, operation, function).unwrap_or(operation),
            None if lists_allocations && allocates(input) => operation,
            None => return None,
        };
        // The code for contracts is in no file.
        let text = program.text(call);
        (text.ends_with(')') && !text.starts_with("__cpa_havoc")).then_some(call)
    };
    let mut calls = BTreeMap::new();
    let waypoint = |input: &Input| {
        let call = (*calls.entry(input.edge).or_insert_with(|| call_of(input)))?;
        let test = match (allocates(input), input.value) {
            (true, 0) => "!= 0".into(),
            (true, _) => "== 0".into(),
            (false, value) => comparison(program.var(input.var), value),
        };
        Some((input.step, Waypoint::new(Passage::Return(test), call)))
    };
    inputs.iter().filter_map(waypoint).take(MAX_INPUTS).collect()
}

/// A comparison with a constant that holds for a value of `var`.
fn comparison(var: &Var, value: i128) -> String {
    match var.float {
        None if value > i128::from(i64::MAX) => format!("== {value}U"),
        None => format!("== {value}"),
        Some(format) => match floats::hexadecimal(format, value) {
            // These have no literal. Without a waypoint, the call would get the next result.
            text if text.contains("nan") || text.contains("inf") => "!= 0".into(),
            text if format == FloatTy::F32 => format!("== {text}f"),
            text => format!("== {text}"),
        },
    }
}
