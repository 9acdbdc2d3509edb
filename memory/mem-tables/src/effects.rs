// SPDX-License-Identifier: Apache-2.0
//! What a call may change, and where code that is not analysed may run at the same time.

use cfa::{FuncId, Module, NodeId, ObjectOp, Op, Scope};
use cfa_analysis::{CallGraph, Damage, Interference};
use fixedbitset::FixedBitSet;

use crate::callers;

/// An upper bound of what some code may change.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Effect {
    /// Which global variables the code may write.
    pub variables: Damage,
    /// Which objects the code may write.
    pub objects: Damage,
    /// Whether the code may free an allocated object, or close a stream.
    pub releases: bool,
}

/// The syntactic effects of the functions of a module. Each set of functions includes their callers.
pub struct Effects {
    writes_variables: FixedBitSet,
    writes_objects: FixedBitSet,
    releases: FixedBitSet,
    /// The nodes that may follow the start of a thread or callback in the same call of their function.
    after_start: FixedBitSet,
    /// Whether any operation may close a standard stream.
    pub closes_streams: bool,
}

/// The operation that `op` may perform under a condition, or else `op` itself.
fn unconditional(op: &Op) -> &Op {
    match op.as_object() {
        Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) => {
            unconditional(inner)
        }
        _ => op,
    }
}

/// Whether `op` may write to an object other than a named local one of its function `func`.
fn writes_object(module: &Module, func: FuncId, op: &Op) -> bool {
    let address = match (op, op.as_object()) {
        (&Op::Store { addr, .. } | &Op::Zero { addr, .. }, _) => addr,
        (_, Some(&ObjectOp::Copy { to, .. } | &ObjectOp::Fill { to, .. })) => to,
        _ => return matches!(op, Op::Unsupported { .. }),
    };
    let named = module.exprs.as_address(address);
    named.is_none_or(|(object, _)| module.objects[object.index()].scope != Scope::Local(func))
}

fn closes_stream(op: &Op) -> bool {
    match op {
        Op::Unsupported { construct } => construct.may_close_streams() || !construct.is_call(),
        _ => matches!(op.as_object(), Some(ObjectOp::Close(_))),
    }
}

fn is_start(op: &Op) -> bool {
    matches!(op, Op::Unsupported { construct } if Interference::is_start(construct))
}

impl Effects {
    /// Computes the effects of the reachable `edges` of a module.
    pub(crate) fn new(module: &Module, edges: &[usize], calls: &CallGraph) -> Self {
        let op = |at: usize| unconditional(&module.graph.edges[at].op);
        let functions_with = |is_wanted: &dyn Fn(&Op) -> bool| {
            let wanted = edges.iter().filter(|&&at| is_wanted(op(at)));
            callers(module, calls, wanted.map(|&at| module.func_of(at)))
        };
        let (starters, leaving) = (functions_with(&is_start), module.graph.leaving());
        let starts = edges.iter().filter(|&&at| match op(at) {
            Op::Call { callee, .. } => starters.contains(callee.index()),
            other => is_start(other),
        });
        let after_start = cfa::reachable(starts.map(|&at| module.graph.edges[at].dst), |node| {
            leaving.of(node.index()).iter().map(|&at| module.graph.edges[at as usize].dst)
        });
        let writes = edges.iter().filter(|&&at| writes_object(module, module.func_of(at), op(at)));
        let is_global = |var: cfa::VarId| module.vars[var.index()].scope == Scope::Global;
        Self {
            writes_variables: functions_with(&|op| {
                op.written().is_some_and(is_global) || matches!(op, Op::Unsupported { .. })
            }),
            writes_objects: callers(module, calls, writes.map(|&at| module.func_of(at))),
            releases: functions_with(&|op| {
                matches!(op, Op::Free { .. } | Op::Unsupported { .. }) || closes_stream(op)
            }),
            after_start: after_start.into_iter().map(NodeId::index).collect(),
            closes_streams: edges.iter().any(|&at| closes_stream(op(at))),
        }
    }

    /// What a call of `func` may change.
    pub fn of(&self, func: FuncId) -> Effect {
        let damage = |writers: &FixedBitSet| {
            if writers.contains(func.index()) { Damage::All } else { Damage::None }
        };
        Effect {
            variables: damage(&self.writes_variables),
            objects: damage(&self.writes_objects),
            releases: self.releases.contains(func.index()),
        }
    }

    /// Whether the current call of a function may have started a thread or callback at `node`.
    pub fn follows_start(&self, node: NodeId) -> bool {
        self.after_start.contains(node.index())
    }
}
