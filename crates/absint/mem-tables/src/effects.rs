// SPDX-License-Identifier: Apache-2.0
//! What a call may change, and where code that is not analysed may run at the same time.

use cfa::{FuncId, Module, NodeId, Scope};
use cfa_analysis::{Bodies, Damage, Interference, OpEffect};
use fixedbitset::FixedBitSet;

use crate::bit_set;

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

/// The answers of [`cfa_analysis::Effects`] that the domain needs for each function of a module.
/// Each set of functions includes their callers.
pub struct Effects {
    writes_variables: FixedBitSet,
    writes_objects: FixedBitSet,
    releases: FixedBitSet,
    /// The nodes that may follow the start of a thread or callback in the same call of their function.
    after_start: FixedBitSet,
    /// Whether any operation may close a standard stream.
    pub closes_streams: bool,
}

/// Whether `effect` may write to an object other than a named local one of its function `func`.
fn writes_object(module: &Module, func: FuncId, effect: OpEffect<'_>) -> bool {
    let Some(store) = effect.store else { return effect.unsupported.is_some() };
    let named = module.exprs.as_address(store.address);
    named.is_none_or(|(object, _)| module.objects[object.index()].scope != Scope::Local(func))
}

fn writes_global(module: &Module, effect: OpEffect<'_>) -> bool {
    effect.assigned.is_some_and(|var| module.vars[var.index()].scope == Scope::Global)
        || effect.unsupported.is_some()
}

fn releases(effect: OpEffect<'_>) -> bool {
    effect.released().is_some() || effect.unsupported.is_some()
}

fn closes_stream(effect: OpEffect<'_>) -> bool {
    effect.closed.is_some()
        || effect.unsupported.is_some_and(|it| it.may_close_streams() || !it.is_call())
}

fn is_start(effect: OpEffect<'_>) -> bool {
    effect.unsupported.is_some_and(Interference::is_start)
}

impl Effects {
    /// Computes the effects of the `bodies` of a module, which have its reachable edges.
    pub(crate) fn new(module: &Module, bodies: &Bodies) -> Self {
        let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
        let effect = |at: usize| OpEffect::of(&edges[at].op);
        let starters = bodies.functions_with(|at| is_start(effect(at)));
        let starts = bodies.all().filter(|&at| {
            let effect = effect(at);
            is_start(effect) || effect.callee.is_some_and(|callee| starters.contains(&callee))
        });
        let after_start = cfa::reachable(starts.map(|at| edges[at].dst), |node| {
            leaving.of(node.index()).iter().map(|&at| edges[at as usize].dst)
        });
        Self {
            writes_variables: bit_set(
                bodies.functions_with(|at| writes_global(module, effect(at))),
            ),
            writes_objects: bit_set(
                bodies.functions_with(|at| writes_object(module, module.func_of(at), effect(at))),
            ),
            releases: bit_set(bodies.functions_with(|at| releases(effect(at)))),
            after_start: after_start.into_iter().map(NodeId::index).collect(),
            closes_streams: bodies.all().any(|at| closes_stream(effect(at))),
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
