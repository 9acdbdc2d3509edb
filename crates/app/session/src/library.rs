// SPDX-License-Identifier: Apache-2.0
//! The results for a library with a generated driver: its calls, its questions and its functions.

pub(crate) mod adequacy;
pub(crate) mod functions;
pub(crate) mod judge;
pub(crate) mod questions;

use c_harness::library::{Driver, Event};
use c_load::HARNESS_FILE;
use cfa::{Choice, EdgeId, Program};
use cpa_core::{Check, Counterexample};
use itertools::Itertools;
use report::inputs::{Origin, inputs};
use report::{SourceMap, Violation};

/// The edge that decides whether the driver makes a further call, if `run` gets there.
fn loop_test(program: &Program, sources: &SourceMap<'_>, run: &Counterexample) -> Option<EdgeId> {
    inputs(program, run)
        .into_iter()
        .map(|input| input.edge)
        .unique()
        .filter(|&edge| {
            let span = program.edge(edge).span;
            let code = program.is_users(span).then(|| sources.excerpt(span));
            code.is_some_and(|it| {
                it.location.file == HARNESS_FILE && it.line.trim_start().starts_with("while")
            })
        })
        .last()
}

/// Explains the counterexample `run` by a short program of calls, in place of the driver's inputs
/// and steps.
pub(crate) fn violation(
    driver: &Driver,
    program: &Program,
    sources: &SourceMap<'_>,
    check: &Check,
    run: &Counterexample,
) -> Violation {
    let shrunk = algo_fuzz::minimise_iterations(program, run, loop_test(program, sources, run));
    let run = shrunk.as_ref().unwrap_or(run);
    let mut violation = Violation::new(program, sources, check, run);
    show_calls(driver, program, run, &mut violation);
    violation
}

/// Replaces the driver's inputs and steps in a `violation` by the calls that it makes in `run`.
pub(crate) fn show_calls(
    driver: &Driver,
    program: &Program,
    run: &Counterexample,
    violation: &mut Violation,
) {
    violation.calls = driver.replay(&events(driver, program, run));
    violation.inputs.retain(|line| !line.split(':').next().is_some_and(c_build::is_built_in));
    let before_error = violation.steps.len().saturating_sub(1);
    for step in &mut violation.steps[..before_error] {
        step.matters &= !step.place.as_ref().is_some_and(|place| c_build::is_built_in(&place.file));
    }
}

/// What the execution `run` of a driver depends on.
fn events(driver: &Driver, program: &Program, run: &Counterexample) -> Vec<Event> {
    let events = inputs(program, run).into_iter().filter_map(|input| match &input.origin {
        Origin::Function(_) => {
            let line = driver.appendix.line_at(program.edge(input.edge).span)?;
            Some(Event::Choice { line, value: input.value })
        }
        Origin::Library(_) if input.value == 0 => None,
        Origin::Library(Choice::AllocationFailure) => {
            Some(Event::Remark("an allocation fails".into()))
        }
        Origin::Library(choice) => Some(Event::Remark(choice.describe(input.value))),
        Origin::Output(_) | Origin::External(_) | Origin::Uninitialised => None,
    });
    events.collect()
}
