// SPDX-License-Identifier: Apache-2.0
//! Base-pointer analysis: proves that two pointers point into the same object, such as `p` and
//! `end` after `p = malloc(n); end = p + n;`, even if their points-to class has several objects.
//!
//! Locals derived from each other form a group. They share an object if the group has a single
//! origin: a fixed object, a parameter, or an edge executed once per activation. A pair of
//! parameters is checked at all call sites.

use cfa::ir::{BinOp, Edge, ExprKind, Function, HavocOrigin, Op, Scope};
use cfa::{Adjacency, ExprId, FuncId, NodeId, ObjectId, PointerExpr, VarId, components};
use fixedbitset::FixedBitSet;
use petgraph::unionfind::UnionFind;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Input;
use super::points_to::PointsTo;

/// The origin of the pointers in a group of local variables that are derived from each other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Origin {
    Parameter(VarId),
    /// The pointers derive from the value that the edge with this index produces.
    Edge(usize),
    Object(ObjectId),
    /// Several origins, or an edge that may execute repeatedly.
    Several,
}

/// The variable or other source from which a pointer expression is derived, ignoring offsets.
#[derive(Clone, Copy)]
enum Base {
    Var(VarId),
    Object(ObjectId),
    Nothing,
    Other,
}

pub(super) struct Bases<'m> {
    groups: UnionFind<usize>,
    origins: FxHashMap<usize, Origin>,
    /// The groups of related pointer variables with an origin other than a fresh allocation.
    old: FxHashSet<usize>,
    /// The function and the position of each parameter.
    params: FxHashMap<VarId, (FuncId, usize)>,
    /// The arguments of each call of each function.
    calls: Vec<Vec<&'m [ExprId]>>,
}

impl<'m> Bases<'m> {
    pub(super) fn new(input: &Input<'m>, found: &mut PointsTo<'_>) -> Self {
        let edges = &input.edges;
        let mut bases = Bases {
            groups: UnionFind::new(input.module.vars.len()),
            origins: FxHashMap::default(),
            old: FxHashSet::default(),
            params: FxHashMap::default(),
            calls: vec![Vec::new(); input.module.funcs.len()],
        };
        for (func, function) in input.module.funcs.iter().enumerate() {
            for (at, var) in function.params.iter().enumerate() {
                bases.params.insert(*var, (FuncId::new(func), at));
            }
        }
        let repeated = repeated(edges, None);
        let mut origins: Vec<(VarId, Origin, Option<usize>)> =
            bases.params.keys().map(|var| (*var, Origin::Parameter(*var), None)).collect();
        for &(_, edge) in edges {
            if let Op::Call { callee, args, .. } = &edge.op {
                bases.calls[callee.index()].push(args);
            }
        }
        for (at, edge) in edges {
            let of_edge = if repeated.contains(*at) { Origin::Several } else { Origin::Edge(*at) };
            match &edge.op {
                Op::Assign { var, value } => match base(input, found, *value) {
                    Base::Nothing => {}
                    Base::Var(from) if is_local(input, from) && is_local(input, *var) => {
                        bases.groups.union(var.index(), from.index());
                    }
                    Base::Object(object) => origins.push((*var, Origin::Object(object), None)),
                    Base::Var(_) | Base::Other => origins.push((*var, of_edge, None)),
                },
                // An uninitialised pointer has no defined use.
                Op::Havoc { origin: HavocOrigin::Uninitialised, .. } => {}
                Op::Havoc { var, .. }
                | Op::Load { var, .. }
                | Op::Alloc { var, .. }
                | Op::Call { result: Some(var), .. } => origins.push((*var, of_edge, Some(*at))),
                _ => {}
            }
        }
        let made: FxHashSet<usize> = edges
            .iter()
            .filter(|(_, edge)| matches!(edge.op, Op::Alloc { .. }))
            .map(|(at, _)| *at)
            .collect();
        for (var, origin, edge) in origins {
            let group = bases.group(var);
            if edge.is_none_or(|edge| !made.contains(&edge)) {
                bases.old.insert(group);
            }
            bases
                .origins
                .entry(group)
                .and_modify(|known| {
                    *known = if *known == origin { origin } else { Origin::Several }
                })
                .or_insert(origin);
        }
        bases
    }

    /// Whether two addresses must lie in the same object, provided that both are valid.
    pub(super) fn same_object(
        &self,
        input: &Input<'_>,
        found: &mut PointsTo<'_>,
        left: ExprId,
        right: ExprId,
    ) -> bool {
        // Induction: a hypothesis about a parameter pair holds if all calls preserve it.
        let mut assumed: FxHashSet<(VarId, VarId)> = FxHashSet::default();
        let mut todo = vec![(left, right)];
        while let Some((left, right)) = todo.pop() {
            let (one, other) = (base(input, found, left), base(input, found, right));
            if let (Base::Var(a), Base::Var(b)) = (one, other)
                && a == b
            {
                continue;
            }
            match (self.origin(input, one), self.origin(input, other)) {
                (Some(Origin::Several) | None, _) | (_, Some(Origin::Several) | None) => {
                    return false;
                }
                (Some(a), Some(b)) if a == b => {}
                (Some(Origin::Parameter(a)), Some(Origin::Parameter(b))) => {
                    let (Some((func, first)), Some((other, second))) =
                        (self.params.get(&a), self.params.get(&b))
                    else {
                        return false;
                    };
                    if func != other {
                        return false;
                    }
                    if assumed.insert((a, b)) {
                        let calls = self.calls[func.index()].iter();
                        todo.extend(calls.map(|args| (args[*first], args[*second])));
                    }
                }
                _ => return false,
            }
        }
        true
    }

    /// The indices of the loads, stores, zeroings and frees whose pointer can only come from an
    /// allocation in the same activation of the function.
    pub(super) fn fresh(&self, input: &Input<'_>, found: &mut PointsTo<'_>) -> FxHashSet<usize> {
        let mut fresh = FxHashSet::default();
        for (at, edge) in &input.edges {
            let (Op::Load { addr, .. }
            | Op::Store { addr, .. }
            | Op::Zero { addr, .. }
            | Op::Free { addr }) = &edge.op
            else {
                continue;
            };
            if let Base::Var(var) = base(input, found, *addr)
                && is_local(input, var)
                && !self.old.contains(&self.group(var))
            {
                fresh.insert(*at);
            }
        }
        fresh
    }

    fn origin(&self, input: &Input<'_>, base: Base) -> Option<Origin> {
        match base {
            Base::Var(var) if is_local(input, var) => self.origins.get(&self.group(var)).copied(),
            Base::Object(object) => Some(Origin::Object(object)),
            Base::Var(_) | Base::Nothing | Base::Other => None,
        }
    }

    fn group(&self, var: VarId) -> usize {
        self.groups.find(var.index())
    }
}

fn is_local(input: &Input<'_>, var: VarId) -> bool {
    matches!(input.module.vars[var.index()].scope, Scope::Local(_))
}

/// Finds the variable or declared object from which the address `id` is computed by adding offsets,
/// such as `p` for `p + i`.
fn base(input: &Input<'_>, found: &mut PointsTo<'_>, mut id: ExprId) -> Base {
    loop {
        let expr = input.module.exprs.get(id);
        id = match expr.kind {
            ExprKind::Var(var) => return Base::Var(var),
            ExprKind::Const(0) => return Base::Nothing,
            ExprKind::Pointer(PointerExpr::Address(object, _)) => return Base::Object(object),
            ExprKind::Pointer(PointerExpr::Offset { base, .. } | PointerExpr::Expose(base)) => base,
            ExprKind::Cast(arg)
                if expr.ty.bits >= input.pointer_bits
                    && input.module.exprs.ty(arg).bits >= input.pointer_bits =>
            {
                arg
            }
            ExprKind::Binary(BinOp::Add, left, right) => {
                match (found.pointed(left), found.pointed(right)) {
                    (Some(_), None) => left,
                    (None, Some(_)) => right,
                    _ => return Base::Other,
                }
            }
            ExprKind::Binary(BinOp::Sub, left, right) if found.pointed(right).is_none() => left,
            _ => return Base::Other,
        };
    }
}

/// The edges that may execute more than once per activation or, with `calls`, per execution.
///
/// These are the edges on cycles of a graph in which a call leads both to its successor and into
/// the callee. A function with one call site returns there; one with several loops back to its
/// entry. A repetition within one activation closes a cycle directly, and one across activations
/// does so by induction over the call chain.
pub(super) fn repeated(edges: &[(usize, &Edge)], calls: Option<&[Function]>) -> FixedBitSet {
    let mut arcs: Vec<(NodeId, NodeId)> =
        edges.iter().map(|(_, edge)| (edge.src, edge.dst)).collect();
    let mut call_of: FxHashMap<FuncId, Vec<&Edge>> = FxHashMap::default();
    for (_, edge) in edges {
        if let Op::Call { callee, .. } = &edge.op {
            call_of.entry(*callee).or_default().push(edge);
        }
    }
    for (callee, calls_of_it) in &call_of {
        let Some(body) = calls.and_then(|funcs| funcs[callee.index()].body) else { continue };
        arcs.extend(calls_of_it.iter().map(|call| (call.src, body.entry)));
        arcs.push((body.exit, if let [call] = calls_of_it[..] { call.dst } else { body.entry }));
    }
    let count = arcs.iter().map(|(from, to)| from.index().max(to.index()) + 1).max().unwrap_or(0);
    let successors =
        Adjacency::with_items(count, arcs.iter().map(|(from, to)| (from.index(), to.index())));
    let component = components(count, |node, at| Some(*successors.of(node).get(at)? as usize));
    let on_cycle = |edge: &Edge| component[edge.src.index()] == component[edge.dst.index()];
    // From the last edge on, the set grows only once.
    edges.iter().rev().filter(|(_, edge)| on_cycle(edge)).map(|(at, _)| *at).collect()
}
