// SPDX-License-Identifier: Apache-2.0
//! The loops that wait for input, such as `while ((c = getchar()) != EOF)`. No proof depends on them: they only
//! tell the user why a check is open.

use cfa::termination::POLL;
use cfa::{HavocOrigin, Module, Op, Scope, VarId};
use cfa_analysis::read_variables;
use rustc_hash::FxHashSet;

use crate::Overview;
use crate::cycles::{Cycle, Shape};
use crate::lassos::Flows;

fn is_input(op: &Op) -> bool {
    use HavocOrigin::{External, Nondet, Output};
    matches!(op, Op::Havoc { origin: Nondet { .. } | Output { .. } | External(_), .. })
}

fn is_poll(op: &Op) -> bool {
    matches!(op, Op::Havoc { origin, .. } if origin.unmodelled() == Some(POLL))
}

/// Whether each exit of a loop depends on an input that the loop reads or on an object that it polls.
/// A loop without exits need only read input.
pub(crate) fn waits_for_input(module: &Module, overview: &Overview, cycle: &Cycle) -> bool {
    if !matches!(cycle.shape, Shape::Loop { .. }) {
        return false;
    }
    let (all, own) = (&module.graph.edges, FxHashSet::from_iter(cycle.edges.iter().copied()));
    let mut edges = overview.bodies.called_edges(&module.graph, &cycle.edges);
    edges.extend(&cycle.edges);
    let polls = edges.iter().any(|&at| is_poll(&all[at].op));
    let brings_input = |&at: &usize| match all[at].op {
        Op::Load { .. } => polls,
        Op::Call { callee, .. } if !overview.is_users(module, callee) => {
            let called = overview.bodies.called_edges(&module.graph, &[at]);
            called.iter().any(|&at| is_input(&all[at].op))
        }
        ref op => is_input(op),
    };
    let inputs = edges.iter().filter(|at| brings_input(at)).filter_map(|&at| all[at].op.written());
    let (inputs, flows) = (FxHashSet::<VarId>::from_iter(inputs), Flows::new(module, &edges));
    let nodes = FxHashSet::from_iter(cycle.edges.iter().map(|&at| all[at].src));
    let function = overview.bodies.of(module.graph.func(cycle.head));
    let exits = function.iter().filter(|at| nodes.contains(&all[**at].src) && !own.contains(at));
    let mut exits = exits.map(|&at| flows.sources(read_variables(&module.exprs, &all[at].op)));
    let is_polled = |var: &VarId| polls && module.vars[var.index()].scope == Scope::Global;
    (polls || !inputs.is_empty())
        && exits.all(|tested| tested.iter().any(|var| inputs.contains(var) || is_polled(var)))
}
