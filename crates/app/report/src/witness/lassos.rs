// SPDX-License-Identifier: Apache-2.0
//! Witnesses of non-termination (format 2.1): a stem, and a cycle that is repeated for ever.
//!
//! The counterexample ends where its state equals a saved one (`cfa-termination`), so its cycle
//! starts where that state was saved. The inputs of the cycle describe it. A cycle without inputs
//! is described by the head of its loop, or by its recursive call.

use cfa::{NodeId, Program, Scope};
use cpa_core::{Counterexample, Step};
use itertools::Itertools;

use super::positions::{LoopHead, Positions, call_within};
use super::waypoints::{MAX_INPUTS, Passage, Segment, Waypoint, returns};

/// The segments for a run that fails a check of termination; `None` if its cycle has no position.
pub(super) fn segments(positions: &Positions<'_>, run: &Counterexample) -> Option<Vec<Segment>> {
    let returns = returns(positions.program, run);
    let start = start_of_cycle(positions.program, run).filter(|_| returns.len() < MAX_INPUTS);
    let mut waypoints = Vec::from_iter(returns.into_iter().map(|(step, waypoint)| {
        let is_in_cycle = start.zip(step).is_some_and(|(start, step)| start < step);
        Waypoint { is_in_cycle, ..waypoint }
    }));
    if !waypoints.last().is_some_and(|last| last.is_in_cycle) {
        waypoints.push(Waypoint { is_in_cycle: true, ..repeated_point(positions, run)? });
    }
    Some(waypoints.into_iter().map(|waypoint| vec![waypoint]).collect())
}

/// The step that has saved the state which the last step compares with; `None` if the run is too
/// long to list its steps. The saved state is in local variables, so completed calls are skipped.
fn start_of_cycle(program: &Program, run: &Counterexample) -> Option<usize> {
    let comparison = run.steps.last().filter(|_| run.rest.is_none())?;
    let compared = program.read_by(&program.edge(comparison.edge()).op).into_iter();
    let saved =
        compared.filter(|&var| program.var(var).scope != Scope::Global).exactly_one().ok()?;
    let mut depth = 0;
    for (index, &step) in run.steps.iter().enumerate().rev() {
        match step {
            Step::Leave(_) => depth += 1,
            Step::Enter(_) => depth -= 1,
            Step::Edge(edge) if depth == 0 && program.edge(edge).op.written() == Some(saved) => {
                return Some(index);
            }
            Step::Edge(_) => {}
        }
    }
    None
}

/// A waypoint that each repetition of the cycle passes, and that the stem never fails.
fn repeated_point(positions: &Positions<'_>, run: &Counterexample) -> Option<Waypoint> {
    let (program, target) = (positions.program, run.end(positions.program));
    let Some(head) = head_after(program, &positions.loop_heads(), target) else {
        let node = program.node(target);
        let operation = program.edge(*node.entering.first()?).span;
        let call = call_within(program, operation, &program.func(node.func).name)?;
        return Some(Waypoint::new(Passage::Call, call));
    };
    // The condition of a loop that the stem has left may have been false.
    Some(match head.pre_test_loop.filter(|_| enters_once(program, run, head.node)) {
        Some(statement) => Waypoint::new(Passage::Iteration, statement),
        None => Waypoint::new(Passage::Statement, head.first_statement),
    })
}

/// The head of the loop whose check of termination, on a back edge, fails at `target`.
pub(super) fn head_after(
    program: &Program,
    heads: &[LoopHead],
    target: NodeId,
) -> Option<LoopHead> {
    let next = program.edge(*program.node(target).leaving.first()?).dst;
    heads.iter().find(|head| head.node == next).copied()
}

/// Whether a run is known to enter a loop only once.
fn enters_once(program: &Program, run: &Counterexample, head: NodeId) -> bool {
    let Some(id) = program.loops.of_head(head) else { return false };
    let own = program.loops.get(id);
    let enters =
        |step: &&Step| step.destination(program) == head && !own.back_edges.contains(&step.edge());
    own.reducible && run.rest.is_none() && run.steps.iter().filter(enters).count() == 1
}
