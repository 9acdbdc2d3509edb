// SPDX-License-Identifier: Apache-2.0
//! Newton-WP: slice the path by an unsatisfiable core, then take weakest preconditions of the slice.
//!
//! Follows Dietsch et al., *Craig vs. Newton in Software Model Checking* (FSE 2017), sections 3 and 4, with block graphs
//! in place of single statements. Left out: projection to live variables after the fact; a precondition reads only
//! variables that the slice reads later.

use crate::checker::check;
use crate::engine::{Proposal, Task};
use crate::minimise::{infeasible_slice, slice_for};
use crate::slice::Slice;
use crate::unwrap::Cases;
use crate::wp::Backward;
use smt::path::Stmt;
use smt::term::TermId;

/// An infeasible slice of the path: what an earlier sequence needs, or else what an unsatisfiable core of the path says.
pub(crate) fn slice(task: &mut Task<'_>) -> Result<Slice, String> {
    if let Some(slice) = &task.found.slice {
        return Ok(slice.clone());
    }
    let local = task.found.sequence.clone().and_then(|cuts| slice_for(task, &cuts));
    let slice = local.map_or_else(|| infeasible_slice(task), Ok)?;
    task.found.slice = Some(slice.clone());
    Ok(slice)
}

/// Interpolates with the weakest preconditions of an infeasible slice.
pub(crate) fn interpolate(task: &mut Task<'_>) -> Proposal {
    let slice = slice(task)?;
    let cases = Cases::new(task);
    if let Some(found) = unwrapped(task, &slice, &cases, true) {
        return Ok(share(task, found));
    }
    let (_, slice, cuts) = preconditions(task, &slice, &Cases::default())?;
    Ok(share(task, (slice, cuts)))
}

/// Interpolates with the slice of all assignments and the final assumption, which is the violated
/// assertion. Suits polynomial equations, where normal forms are stronger than the solver, and
/// often gives the most general interpolants.
pub(crate) fn assertion(task: &mut Task<'_>) -> Proposal {
    let slice = assertion_slice(task).ok_or("the path does not end in an assumption")?;
    let cases = Cases::new(task);
    if let Some(found) = unwrapped(task, &slice, &cases, false) {
        return Ok(share(task, found));
    }
    syntactic_assertion(task).ok_or("the final assumption alone does not suffice".into())
}

/// The sequence, if the builders see that the precondition of the path is true. Needs no solver, as a rule, and need not
/// know that the path is infeasible.
pub(crate) fn syntactic_assertion(task: &mut Task<'_>) -> Option<Vec<TermId>> {
    let slice = assertion_slice(task)?;
    let (front, slice, cuts) = preconditions(task, &slice, &Cases::default()).ok()?;
    (front == TermId::TRUE).then(|| share(task, (slice, cuts)))
}

/// Leaves the findings for engines to come.
fn share(task: &mut Task<'_>, (slice, cuts): (Slice, Vec<TermId>)) -> Vec<TermId> {
    task.found.slice = Some(slice);
    task.found.preconditions = Some(cuts.clone());
    cuts
}

/// The slice that keeps all assignments and the assertion.
fn assertion_slice(task: &Task<'_>) -> Option<Slice> {
    let last = task.path.len() - 1;
    let (dag, graph) = (task.path.dag(last), &task.path.graphs[last]);
    let assertion = (0..dag.nodes - 1).rev().find_map(|node| match graph.outs(node) {
        &[e] if graph.is_bottleneck(node) => match dag.edges[e as usize].stmt {
            Stmt::Assume(_) => Some(e),
            Stmt::Skip | Stmt::Assign(..) | Stmt::Havoc(_) => None,
        },
        _ => None,
    })?;
    let mut slice = Slice::uniform(task.path, false);
    for (block, edge, stmt) in task.path.edges() {
        if let Stmt::Assign(..) = stmt {
            slice.keep(block, edge);
        }
    }
    slice.keep(last, assertion);
    Some(slice)
}

/// The preconditions with the guess that nothing wraps around, if there is something to guess and the path bears it out.
/// `guard` allows more assumptions to show that.
fn unwrapped(
    task: &mut Task<'_>,
    slice: &Slice,
    cases: &Cases,
    guard: bool,
) -> Option<(Slice, Vec<TermId>)> {
    if cases.is_empty() {
        return None;
    }
    let bold = cases.without_requirements();
    let mut guesses = vec![(slice.clone(), cases), (slice.clone(), &bold)];
    if guard {
        guesses.insert(1, (cases.guarded(task.terms, task.path, slice), cases));
    }
    for (slice, cases) in guesses {
        if let Ok((_, slice, cuts)) = preconditions(task, &slice, cases)
            && check(task, &cuts, "newton").is_ok()
        {
            return Some((slice, cuts));
        }
    }
    None
}

/// The weakest preconditions of a slice: at the start, and at the cuts; and the slice with what had to be put back.
fn preconditions(
    task: &mut Task<'_>,
    slice: &Slice,
    cases: &Cases,
) -> Result<(TermId, Slice, Vec<TermId>), String> {
    let mut backward = Backward::new(task.path, slice.clone(), cases, task.solver, &task.attempt);
    let mut cuts = backward.sequence(task.terms)?;
    let front = cuts.remove(0);
    Ok((front, backward.slice, cuts))
}
