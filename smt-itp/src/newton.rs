// SPDX-License-Identifier: Apache-2.0
//! Newton-style interpolation: weakest preconditions of a path sliced by an unsatisfiable core.
//!
//! Follows Dietsch et al. (2017), with acyclic blocks instead of single statements. Projection to
//! live variables is unnecessary, since preconditions only mention variables that are read later.

use crate::checker::check;
use crate::slice::Slice;
use crate::task::{Proposal, Task};
use crate::unsat_core::{infeasible_slice, slice_for};
use crate::weakest_pre::WeakestPre;
use crate::wraparound::WrapCases;
use smt::path::Stmt;
use smt::term::TermId;

/// An infeasible slice, derived from an earlier sequence or else from an unsatisfiable core.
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
    let cases = WrapCases::new(task);
    if let Some(found) = without_wraparound(task, &slice, &cases, true) {
        return Ok(share(task, found));
    }
    let (_, slice, cuts) = preconditions(task, &slice, &WrapCases::default())?;
    Ok(share(task, (slice, cuts)))
}

/// Interpolates with the slice of all assignments and the final assumption, which is the violated
/// assertion. Suits polynomial equations, where normal forms are stronger than the solver, and
/// often gives the most general interpolants.
pub(crate) fn assertion(task: &mut Task<'_>) -> Proposal {
    let slice = assertion_slice(task).ok_or("the path does not end in an assumption")?;
    let cases = WrapCases::new(task);
    if let Some(found) = without_wraparound(task, &slice, &cases, false) {
        return Ok(share(task, found));
    }
    syntactic_assertion(task).ok_or("the final assumption alone does not suffice".into())
}

/// Like [`assertion`], but succeeds only if the path's precondition simplifies to true. The path
/// may be feasible.
pub(crate) fn syntactic_assertion(task: &mut Task<'_>) -> Option<Vec<TermId>> {
    let slice = assertion_slice(task)?;
    let (front, slice, cuts) = preconditions(task, &slice, &WrapCases::default()).ok()?;
    (front == TermId::TRUE).then(|| share(task, (slice, cuts)))
}

/// Records the slice and its preconditions for later engines.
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
        &[e] if graph.dominates_exit(node) => match dag.edges[e as usize].stmt {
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

/// Preconditions that speculate on the absence of wraparound, if they pass the checker. With
/// `guard`, assumptions may be added to the slice to justify the speculation.
fn without_wraparound(
    task: &mut Task<'_>,
    slice: &Slice,
    cases: &WrapCases,
    guard: bool,
) -> Option<(Slice, Vec<TermId>)> {
    if cases.is_empty() {
        return None;
    }
    let unguarded = cases.without_requirements();
    let mut guesses = vec![(slice.clone(), cases), (slice.clone(), &unguarded)];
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

/// The weakest precondition of the path, the slice with any restored assignments, and the
/// preconditions at the cuts.
fn preconditions(
    task: &mut Task<'_>,
    slice: &Slice,
    cases: &WrapCases,
) -> Result<(TermId, Slice, Vec<TermId>), String> {
    let mut backward = WeakestPre::new(task.path, slice.clone(), cases, task.solver, &task.attempt);
    let mut cuts = backward.sequence(task.terms)?;
    let front = cuts.remove(0);
    Ok((front, backward.slice, cuts))
}
