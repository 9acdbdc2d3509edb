// SPDX-License-Identifier: Apache-2.0
//! Replays a counterexample on the object-level IR, from which the passes have made the program.
//!
//! This interpreter knows no regions, points-to sets or shadow state. It has all stores, and evaluates
//! memory checks on the objects themselves, so a fault in those passes cannot cause a FALSE. It takes
//! from the program's run only the inputs and the addresses of allocations. It also follows the
//! bits of unspecified padding, on which no branch, check or address may depend.

use std::collections::BTreeMap;

use cfa::{Check, CheckedModule, EdgeId, Fault, HavocOrigin, NodeId, ObjectOp, Program, Span};

use crate::machine::{MAX_STEPS, Machine, Stop};

/// Why a counterexample of the flattened program failed its independent replay on the module.
#[derive(Debug)]
pub enum Rejection {
    /// The module's run ends at this place, which is not the target.
    Differs(Span),
    /// The module's run depends on the described value, which is not modelled, at this place.
    Unmodelled(String, Span),
}

/// Replays a counterexample of the flattened `program` on its module, independently of regions and
/// shadow state, and checks that the module reaches what `target` stands for. `inputs` are the
/// values of the run's havocs and allocations, `memory` its uninitialised memory, and `length` its
/// number of steps.
///
/// Succeeds without a full replay if the program has no memory or is not `is_exact`, the target's
/// fault is not conclusive, or the run is too long.
///
/// # Errors
///
/// If the run ends elsewhere, or depends on padding.
pub fn confirm(
    program: &Program,
    inputs: &[(EdgeId, i128)],
    memory: &BTreeMap<u64, u8>,
    target: NodeId,
    length: u64,
) -> Result<(), Rejection> {
    // Without memory the passes have done nothing that depends on an analysis.
    let has_memory = !program.regions.is_empty() || !program.objects.is_empty();
    if !program.is_exact || !has_memory {
        return Ok(());
    }
    let CheckedModule { module, replay_graph: graph, .. } = &*program.checked;
    let derivation = &*program.derivation;
    let guard = derivation.guards.iter().find(|(guard, _)| guard.target == Some(target));
    let (fault, failing) = guard.map(|(guard, edge)| (guard.fault, *edge)).unzip();
    if length > MAX_STEPS || fault.is_some_and(|fault| !fault.is_conclusive()) {
        return Ok(());
    }
    // These are decided on the program's run; the module must get to the same place.
    let is_delegated =
        matches!(fault, Some(Fault::MemoryLeak | Fault::UnfreedMemory | Fault::UninitializedRead));
    let (mut machine, leaving) = (Machine::new(program, graph, inputs, memory), graph.leaving());
    let (mut node, mut span) = (module.start, module.funcs[module.main.index()].span);
    while failing.is_some() || derivation.nodes[node.index()] != Some(target) {
        machine.steps += 1;
        let Some(at) = machine.next_edge(&leaving, node).ok().flatten() else {
            node = machine.leave(node).ok_or(Rejection::Differs(span))?;
            continue;
        };
        let op = &graph.edges[at].op;
        span = graph.edges[at].span;
        if machine.depends_on_padding(op, failing == Some(at)) {
            let what = HavocOrigin::Padding.unmodelled().unwrap_or_default();
            return Err(Rejection::Unmodelled(what.into(), span));
        }
        if failing == Some(at) && is_delegated && machine.unused == 0 {
            return Ok(());
        }
        // Only the program's run decides whether a pointer outside of its object ends an execution.
        let goes_on = match op.as_object() {
            Some(ObjectOp::Check(Check::Guard { is_fatal, .. })) => !is_fatal,
            Some(ObjectOp::Check(Check::InBounds(_) | Check::NoWrap(_))) => true,
            _ => false,
        };
        node = match machine.execute(at) {
            Ok(next) => next,
            Err(Stop::TooLong) => return Ok(()),
            Err(Stop::Unmodelled(what)) => return Err(Rejection::Unmodelled(what.into(), span)),
            Err(_) if failing == Some(at) => return Ok(()),
            Err(_) if goes_on => graph.edges[at].dst,
            Err(_) => return Err(Rejection::Differs(span)),
        };
        // The module takes more steps only for its checks and for the stores that are dead.
        if machine.steps > MAX_STEPS + 8 * length {
            return Err(Rejection::Differs(span));
        }
    }
    Ok(())
}
