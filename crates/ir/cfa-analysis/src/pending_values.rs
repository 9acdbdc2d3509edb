// SPDX-License-Identifier: Apache-2.0
//! The operands that an unfinished expression has evaluated and will still use.
//!
//! In `insert(new_key(), new_value())`, only a temporary holds the key while `new_value` runs. If that
//! function ends the process, the key has not leaked. Any other temporary may be stale, and is no root.
//! A named variable that will still be read is pending too, even where its name is hidden.

use cfa::{Check, EdgeId, Module, ObjectOp, Op, Roots, Scope, Span, VarId};
use rustc_hash::FxHashMap;

/// The local variables that hold pending operands during each call, and at each check for leaks.
#[derive(Default)]
pub struct PendingValues(FxHashMap<EdgeId, Vec<VarId>>);

impl PendingValues {
    /// Analyses the reachable edges of `module`.
    pub fn new(module: &Module) -> Self {
        let live = cfa::liveness::live_locals(module, Op::operands);
        let mut by_function = vec![Vec::new(); module.funcs.len()];
        for at in module.reachable_edges() {
            by_function[module.func_of(at).index()].push(at);
        }
        let mut pending = FxHashMap::default();
        for edges in &by_function {
            for &at in edges {
                let edge = &module.graph.edges[at];
                let mut vars = match (&edge.op, edge.op.as_object()) {
                    (Op::Call { .. }, _) => Vec::new(),
                    (_, Some(ObjectOp::Check(Check::NoLeaks(Roots::StaticAndStack)))) => {
                        earlier_operands(module, edges, edge.span)
                    }
                    _ => continue,
                };
                vars.extend(&live[edge.dst.index()]);
                vars.retain(|&var| holds_operand(module, var) && edge.op.written() != Some(var));
                vars.sort_unstable();
                vars.dedup();
                pending.insert(EdgeId::new(at), vars);
            }
        }
        Self(pending)
    }

    /// The local variables that are pending at `edge`. They belong to its function.
    pub fn at(&self, edge: EdgeId) -> &[VarId] {
        self.0.get(&edge).map_or(&[], Vec::as_slice)
    }
}

fn holds_operand(module: &Module, var: VarId) -> bool {
    let var = &module.vars[var.index()];
    !var.ghost && var.scope != Scope::Global
}

/// The variables that the calls and stores around `place` read, and that their operands to the left
/// of `place` write. Liveness misses them if the process ends there, as in a macro that calls `exit`.
fn earlier_operands(module: &Module, edges: &[usize], place: Span) -> Vec<VarId> {
    let edges = || edges.iter().map(|&at| &module.graph.edges[at]);
    let mut operands = Vec::new();
    for user in edges().filter(|edge| matches!(edge.op, Op::Call { .. } | Op::Store { .. })) {
        if user.span.start < place.start && place.end <= user.span.end {
            let read =
                Vec::from_iter(user.op.operands().into_iter().flat_map(|id| module.exprs.vars(id)));
            let earlier =
                edges().filter(|it| user.span.start <= it.span.start && it.span.end <= place.start);
            operands
                .extend(earlier.filter_map(|it| it.op.written()).filter(|var| read.contains(var)));
        }
    }
    operands
}
