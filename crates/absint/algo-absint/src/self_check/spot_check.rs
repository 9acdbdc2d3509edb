// SPDX-License-Identifier: Apache-2.0
//! Tests proofs by a few short runs of the module on boundary values.
//!
//! The runs need neither a program nor abstract states, and their work is linear in the size of the module.
//! They test the results of all passes together, and so also find proofs that rely on each other.

use std::collections::BTreeSet;
use std::hash::BuildHasher;

use cfa::{CheckedModule, Choice, EdgeId, Fault, HavocOrigin, Op, PointId, Var};
use module_interp::{Advance, Execution};
use rustc_hash::FxBuildHasher;

use super::derivations::Derivations;
use super::runs::is_decisive;

const RUNS: usize = 6;
/// The base limit on the edges of a concrete run. Each operation of the module adds one edge to the
/// limit.
const MIN_EDGES: usize = 200;
/// The bytes that a concrete run may copy or fill, per edge of its edge limit.
const BYTES_PER_EDGE: u64 = 8;

/// Tests proofs by a few short, deterministic concrete runs. Returns a target in `proved` that a
/// run reaches, which shows that its proof is wrong.
pub fn spot_check(checked: &CheckedModule, proved: &BTreeSet<PointId>) -> Option<PointId> {
    if proved.is_empty() {
        return None;
    }
    let (module, leaving) = (&checked.module, checked.module.graph.leaving());
    let max_edges = MIN_EDGES + checked.flow.size();
    for run in 0..RUNS {
        let mut execution =
            Execution::of_module(checked, &leaving, BYTES_PER_EDGE * max_edges as u64);
        let (mut inputs, mut derivations) = (0, Derivations::default());
        for _ in 0..max_edges {
            let point = PointId::from(execution.node());
            if proved.contains(&point) {
                return Some(point);
            }
            match execution.step() {
                Advance::Entered => {}
                Advance::Completed(at) => {
                    let (edge, op) = (EdgeId::new(at), &module.graph.edges[at].op);
                    let is_open =
                        || proved_guard(checked, proved, edge, Fault::OutOfBoundsWrite).is_none();
                    if derivations.may_hide_fault(op, is_open) {
                        break;
                    }
                    if let Op::Havoc { var, ref origin } = *op
                        && is_data(origin)
                    {
                        execution.choose_input(var, input(checked.var(var), run, inputs));
                        inputs += 1;
                    }
                }
                Advance::Failed(at, Some(fault)) => {
                    match proved_guard(checked, proved, EdgeId::new(at), fault) {
                        Some(target) => return Some(target),
                        None => break,
                    }
                }
                Advance::Failed(_, None) | Advance::Ended => break,
            }
        }
        if inputs == 0 {
            // All other runs would be the same.
            break;
        }
    }
    None
}

/// Whether the concrete runs vary the value of a havoc with this origin. Failures of library
/// functions are not varied, since they would mostly cut the runs short.
fn is_data(origin: &HavocOrigin) -> bool {
    match origin {
        HavocOrigin::Nondet { function } => Choice::of(function).is_none(),
        _ => matches!(origin, HavocOrigin::Output { .. } | HavocOrigin::Uninitialised),
    }
}

/// Chooses the value of `var`, the input at `position` in run number `run`, from some small and
/// extreme values. Run 0 has only zeros, and run 1 only ones.
fn input(var: &Var, run: usize, position: usize) -> i128 {
    let values = [0, 1, 2, 3, 5, 8, 10, 100, -1, var.ty.min(), var.ty.max()];
    let index = if run < 2 { run } else { FxBuildHasher.hash_one((run, position)) as usize };
    let value = values[index % values.len()];
    if var.truth { value & 1 } else { var.ty.wrap(value) }
}

/// The target of a guard against a fault at an edge, if all such guards are proved. In a library model,
/// the edge has one for each call.
fn proved_guard(
    checked: &CheckedModule,
    proved: &BTreeSet<PointId>,
    edge: EdgeId,
    fault: Fault,
) -> Option<PointId> {
    // A ranking function proves that a cycle ends, not that its guard holds.
    if !is_decisive(&checked.edge(edge).op) || fault == Fault::NonTermination {
        return None;
    }
    let guards = checked.guards.iter().filter(|guard| guard.edge == edge && guard.fault == fault);
    let targets = BTreeSet::from_iter(guards.filter_map(|guard| guard.target));
    if targets.is_subset(proved) { targets.first().copied() } else { None }
}
