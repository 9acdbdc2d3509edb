// SPDX-License-Identifier: Apache-2.0
//! Counters of the depth in a global variable or in memory, as in `parser->depth++; nest(parser); parser->depth--;`.
//!
//! No analysis of values keeps a counter in memory across recursive calls. So a data-flow analysis shows here that
//! no activation takes the counter back beyond its value at the entry, and that each cycle moves it on. The guards
//! only test its range.

use std::collections::BTreeMap;

use cfa::termination::Direction;
use cfa::{
    Adjacency, BinOp, ExprId, ExprKind, FuncId, FunctionRole, IntTy, Module, NodeId, ObjectOp, Op,
    PointerExpr, Scope, VarId,
};
use cfa_analysis::Bodies;
use cfa_analysis::memory::NeedsExternalsInMemory;
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::Surveyor;
use crate::parameters::follow;
use crate::recursions::{Progress, Recursion, is_outside_window};
use crate::values::Values;

/// The most by which one activation may move a counter.
const MAX_MOVE: i128 = 4;
/// The most edges between the load and the store of an update.
const MAX_UPDATE: usize = 16;

/// Where a function finds a counter.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Place {
    Variable(VarId),
    /// At a constant address.
    Object(ExprId),
    /// So many bytes after the address in a parameter.
    Member(VarId, i128),
}

/// An edge that adds a constant to a place.
#[derive(Clone, Copy)]
struct Update {
    edge: usize,
    place: Place,
    value: ExprId,
    amount: i128,
}

/// A counter that each cycle of a recursion moves in the same direction.
pub(crate) struct Counter {
    /// The updates that move it on.
    advances: Vec<Update>,
    direction: Direction,
    /// Whether a function may return without taking its move back.
    drifts: bool,
    /// For each call, whether the counter has moved since the entry of the caller.
    pub(crate) is_counted: Vec<bool>,
}

impl Counter {
    /// Finds a counter of a recursion. `values` has those of each of its functions.
    pub(crate) fn find(
        module: &Module,
        bodies: &Bodies,
        recursion: &Recursion<'_>,
        values: &[Values<'_>],
        surveyor: &mut Surveyor<'_>,
    ) -> Result<Option<Self>, NeedsExternalsInMemory> {
        if module.has_threads() || recursion.calls.iter().any(|call| call.jump.is_some()) {
            return Ok(None);
        }
        let edges = recursion.functions.iter().flat_map(|&func| bodies.of(func)).copied();
        let entering = edges.clone().into_group_map_by(|&at| module.graph.edges[at].dst);
        let values_at = |edge| &values[recursion.position(module.func_of(edge))];
        let updates = edges.filter_map(|edge| update(module, values_at(edge), &entering, edge));
        let updates = Vec::from_iter(updates);
        let is_undone = |it: &&Update| {
            updates.iter().any(|other| other.place == it.place && other.amount == -it.amount)
        };
        for seed in updates.iter().filter(is_undone).unique_by(|update| update.place) {
            let Some(places) = places(module, recursion, values, seed) else { continue };
            let is_own =
                |it: &&Update| it.place == places[recursion.position(module.func_of(it.edge))];
            let own = BTreeMap::from_iter(updates.iter().filter(is_own).map(|it| (it.edge, *it)));
            let leaving = module.graph.leaving();
            let analyse = |direction| analyse(module, &leaving, recursion, &own, direction);
            if own.values().map(|update| module.exprs.ty(update.value)).all_equal()
                && let Some(counter) =
                    analyse(Direction::Increases).or_else(|| analyse(Direction::Decreases))
                && has_no_other_writer(module, bodies, recursion, &own, seed, surveyor)?
            {
                return Ok(Some(counter));
            }
        }
        Ok(None)
    }

    /// The conditions under which counted calls are not among at most `levels` that the counter justifies.
    pub(crate) fn progress(
        &self,
        module: &mut Module,
        recursion: &Recursion<'_>,
        levels: u64,
    ) -> Progress {
        let (mut progress, mut latest) = (Progress::default(), BTreeMap::new());
        let ty = module.exprs.ty(self.advances[0].value);
        // A signed `int` does not wrap around, and no execution is long enough for 64 bits.
        let may_wrap = self.drifts && ty.bits < if ty.signed { 32 } else { 64 };
        for &Update { edge, value, .. } in &self.advances {
            let func = module.func_of(edge);
            let new_ghost = || module.ghost("counter", ty, Scope::Local(func));
            let var = *latest.entry(func).or_insert_with(new_ghost);
            progress.updates.push((edge, Op::Assign { var, value }));
            if may_wrap {
                let amount = self.advances.iter().map(|it| it.amount.abs()).max().unwrap_or(1);
                let has_wrapped = match self.direction {
                    Direction::Increases => {
                        module.exprs.outside(value, ty.min() + amount, ty.max())
                    }
                    Direction::Decreases => {
                        module.exprs.outside(value, ty.min(), ty.max() - amount)
                    }
                };
                progress.doubts.insert(edge, has_wrapped);
            }
        }
        // A narrow counter that takes all its values may go round and round.
        let width = levels.saturating_sub(2 * MAX_MOVE as u64);
        let width = width.min(((ty.max() - 2 * MAX_MOVE) as u64).min(u64::MAX / 2));
        for (call, _) in recursion.calls.iter().zip(&self.is_counted).filter(|(_, it)| **it) {
            let value = module.read(latest[&call.caller]);
            progress.doubts.insert(call.edge, is_outside_window(module, value, width));
        }
        progress
    }
}

/// The place of the counter in each function, given an update of it. All calls must pass its structure on.
fn places(
    module: &Module,
    recursion: &Recursion<'_>,
    values: &[Values<'_>],
    seed: &Update,
) -> Option<Vec<Place>> {
    let Place::Member(base, offset) = seed.place else {
        return Some(vec![seed.place; values.len()]);
    };
    let params = |func: FuncId| &module.funcs[func.index()].params;
    let is_passed = |call: &crate::calls::Call, arg, param| {
        values[recursion.position(call.caller)].parameter(arg) == Some(param)
    };
    let start = module.func_of(seed.edge);
    let position = params(start).iter().position(|&param| param == base)?;
    let positions = follow(module, recursion, start, position, is_passed)?;
    let position = |func| positions[recursion.position(func)];
    let base = |func| params(func)[position(func)];
    let mut calls = recursion.calls.iter();
    calls.all(|call| is_passed(call, call.args[position(call.callee)], base(call.caller))).then(
        || recursion.functions.iter().map(|&func| Place::Member(base(func), offset)).collect(),
    )
}

fn place_at(module: &Module, values: &Values<'_>, address: ExprId) -> Option<Place> {
    let address = values.origin(address);
    match module.exprs.get(address).kind {
        ExprKind::Pointer(PointerExpr::Address(..)) => Some(Place::Object(address)),
        ExprKind::Pointer(PointerExpr::Offset { base, index, scale: 1 }) => {
            Some(Place::Member(values.parameter(base)?, module.exprs.as_const(index)?))
        }
        _ => Some(Place::Member(values.parameter(address)?, 0)),
    }
}

/// The variable and the constant whose sum is `id`, modulo the size of the type `ty`.
fn as_sum(module: &Module, id: ExprId, ty: IntTy) -> Option<(VarId, i128)> {
    let exprs = &module.exprs;
    match exprs.get(id).kind {
        _ if exprs.ty(id).bits < ty.bits => None,
        ExprKind::Var(var) => Some((var, 0)),
        ExprKind::Cast(operand) => as_sum(module, operand, ty),
        ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), left, right) => {
            let ((var, sum), amount) = (as_sum(module, left, ty)?, exprs.as_const(right)?);
            Some((var, if op == BinOp::Add { sum + amount } else { sum - amount }))
        }
        _ => None,
    }
}

/// The update that ends with an `edge`, if straight code without other effects leads to it from the read of its place.
fn update(
    module: &Module,
    values: &Values<'_>,
    entering: &std::collections::HashMap<NodeId, Vec<usize>>,
    edge: usize,
) -> Option<Update> {
    let is_global = |var: VarId| module.vars[var.index()].scope == Scope::Global;
    let (place, value) = match module.graph.edges[edge].op {
        Op::Assign { var, value } if is_global(var) => (Place::Variable(var), value),
        Op::Store { addr, value, .. } => (place_at(module, values, addr)?, value),
        _ => return None,
    };
    let (ty, mut at) = (module.exprs.ty(value), edge);
    let (mut source, mut amount) = as_sum(module, value, ty)?;
    for _ in 0..MAX_UPDATE {
        let mut is_read = place == Place::Variable(source);
        if !is_read {
            let &[previous] = &entering.get(&module.graph.edges[at].src)?[..] else { return None };
            at = previous;
            match module.graph.edges[at].op {
                Op::Load { var, addr, .. } if var == source => {
                    is_read = module.vars[var.index()].ty == ty
                        && place_at(module, values, addr) == Some(place);
                    is_read.then_some(())?;
                }
                Op::Assign { var, value } if var == source && !is_global(var) => {
                    let (earlier, more) = as_sum(module, value, ty)?;
                    (source, amount) = (earlier, amount + more);
                }
                Op::Assign { var, .. } | Op::Load { var, .. } if !is_global(var) => {}
                Op::Skip | Op::Assume { .. } => {}
                ref op if matches!(op.as_object(), Some(ObjectOp::Check(_))) => {}
                _ => return None,
            }
        }
        if is_read {
            let amount = IntTy { signed: true, ..ty }.wrap(amount);
            return (1..=MAX_MOVE).contains(&amount.abs()).then_some(Update {
                edge,
                place,
                value,
                amount,
            });
        }
    }
    None
}

/// The counter with these `updates`, if it moves in a `direction`.
fn analyse(
    module: &Module,
    leaving: &Adjacency,
    recursion: &Recursion<'_>,
    updates: &BTreeMap<usize, Update>,
    direction: Direction,
) -> Option<Counter> {
    let sign = if direction == Direction::Increases { 1 } else { -1 };
    // The least move since the entry of the function, at each node.
    let (mut moves, mut drifts) = (FxHashMap::<NodeId, i128>::default(), false);
    for func in &recursion.functions {
        let body = module.funcs[func.index()].body?;
        let mut pending = vec![(body.entry, 0)];
        while let Some((node, moved)) = pending.pop() {
            let known = moves.get(&node).copied();
            drifts |= known.is_some_and(|known| known != moved) || node == body.exit && moved > 0;
            if known.is_some_and(|known| known <= moved) {
                continue;
            }
            (0..=MAX_MOVE).contains(&moved).then_some(())?;
            moves.insert(node, moved);
            for at in leaving.of(node.index()).iter().map(|&at| at as usize) {
                let amount = updates.get(&at).map_or(0, |update| sign * update.amount);
                pending.push((module.graph.edges[at].dst, moved + amount));
            }
        }
    }
    let has_moved = |node| moves.get(&node).is_some_and(|&moved| moved > 0);
    let is_counted = Vec::from_iter(recursion.calls.iter().map(|call| has_moved(call.node)));
    let advances = updates.values().filter(|update| sign * update.amount > 0).copied().collect();
    recursion.is_cut_by(&is_counted).then_some(Counter { advances, direction, drifts, is_counted })
}

/// Whether nothing but the `updates`, of which `seed` is one, may write their counter while the recursion is active.
fn has_no_other_writer(
    module: &Module,
    bodies: &Bodies,
    recursion: &Recursion<'_>,
    updates: &BTreeMap<usize, Update>,
    seed: &Update,
    surveyor: &mut Surveyor<'_>,
) -> Result<bool, NeedsExternalsInMemory> {
    let all = (0..module.funcs.len()).map(FuncId::new);
    let dispatchers = all.filter(|it| module.funcs[it.index()].role == FunctionRole::Dispatcher);
    let roots = recursion.functions.iter().copied().chain(dispatchers);
    let active = bodies.call_graph().reachable(roots);
    let is_other = |at: &usize| !updates.contains_key(at);
    if let Place::Variable(var) = seed.place {
        let mut edges = active.iter().flat_map(|&func| bodies.of(func)).copied().filter(is_other);
        return Ok(edges.all(|at| module.graph.edges[at].op.written() != Some(var)));
    }
    let survey = surveyor(module)?;
    let edges = &survey.module.graph.edges;
    let written = |at: usize| match edges.get(at)?.op {
        Op::Store { region, .. } | Op::Zero { region, .. } => Some(region),
        _ => None,
    };
    let Some(regions) = updates.keys().map(|&at| written(at)).collect::<Option<Vec<_>>>() else {
        return Ok(false);
    };
    let mut others = survey.edges_of_copy.iter().copied().filter(is_other);
    Ok(others.all(|at| {
        written(at).is_none_or(|region| !regions.contains(&region))
            || !active.contains(&survey.module.func_of(at))
            || survey.startup_of_copy.contains(&at)
    }))
}
