// SPDX-License-Identifier: Apache-2.0
//! Separates the calls of unknown functions from those of the program's functions with a wrong type.
//!
//! Under the rules of SV-COMP, a pointer that matches no function of a suitable type may point to a function
//! without a body. It may also point to one of the program's other functions, and that call is
//! unsupported. The front end cannot tell which, so it lets the last case of the call branch on the pointer
//! itself: null leads to the function without a body, and all else is unsupported. This pass narrows
//! the condition to the functions to which the pointer may point.

use std::collections::BTreeSet;

use cfa::{
    Adjacency, CmpOp, Construct, Edge, ExprId, ExprKind, HavocOrigin, Module, NodeId, ObjectId, Op,
};
use cfa_analysis::memory::{Carrier, Partition, Provenance, Source, Tag, sources};
use rustc_hash::{FxHashMap, FxHashSet};

/// Rewrites the last case of each call through a pointer. `provenance` is brought up to date if there is one.
pub(crate) fn resolve(module: &mut Module, partition: &Partition, provenance: &mut Provenance) {
    let (edges, leaving) = (module.reachable_edges(), module.graph.leaving());
    let cases = Vec::from_iter(edges.iter().filter_map(|&at| LastCase::at(module, &leaving, at)));
    if cases.is_empty() {
        return;
    }
    let startup = module.startup_edges().into_iter().collect();
    provenance.update(module, partition.regions.len(), &edges, &startup);
    let tested = tested_addresses(module, &edges);
    let encoded =
        addresses_in(module, &edges, provenance, operands_of_arithmetic(module, provenance));
    let mismatches = |case: &LastCase| {
        let is_mismatch = |id: &ObjectId| {
            let object = &module.objects[id.index()];
            let is_function = object.constant && object.size == 0;
            is_function && tested.get(&case.pointer).is_none_or(|tested| !tested.contains(id))
        };
        let targets = provenance.value(module, case.pointer);
        let declared = targets.objects().filter_map(|it| provenance.objects[it].declared);
        let decoded = encoded.iter().copied().filter(|_| targets.may_be(Tag::Unknown));
        BTreeSet::from_iter(declared.chain(decoded).filter(is_mismatch))
    };
    let cases = Vec::from_iter(cases.into_iter().map(|case| (mismatches(&case), case)));
    let doubtful = cases.iter().filter(|(mismatches, _)| !mismatches.is_empty());
    let pointers = doubtful.map(|(_, case)| Carrier::Expr(case.pointer)).collect();
    let selectable = addresses_in(module, &edges, provenance, pointers);
    for (mut mismatches, LastCase { pointer, sides }) in cases {
        mismatches.retain(|id| selectable.contains(id));
        let exprs = &mut module.exprs;
        let mut cond = exprs.truth_const(false);
        for id in mismatches {
            let address = exprs.address(id, 0, exprs.ty(pointer));
            let is_selected = exprs.cmp(CmpOp::Eq, pointer, address);
            cond = exprs.or(cond, is_selected);
        }
        for (at, truth) in sides.into_iter().zip([true, false]) {
            module.graph.edges[at].op = Op::Assume { cond, truth };
        }
    }
}

/// The operands of the operators that give a mere number, from which a program may still recover an address.
fn operands_of_arithmetic(module: &Module, provenance: &Provenance) -> Vec<Carrier> {
    let loses_address = |&id: &ExprId| match module.exprs.get(id).kind {
        ExprKind::FloatFromInt(..) => true,
        ExprKind::Unary(..) | ExprKind::Binary(..) => {
            matches!(provenance.source(module, id), Source::Number)
        }
        _ => false,
    };
    let operators = module.exprs.ids().filter(loses_address);
    operators.flat_map(|id| module.exprs.operands(id)).map(Carrier::Expr).collect()
}

/// The objects whose addresses may flow into one of `pointers`. The points-to sets know only the contents of
/// regions, and one region may hold a table of functions and much else. This keeps its objects apart.
fn addresses_in(
    module: &Module,
    edges: &[usize],
    provenance: &Provenance,
    pointers: Vec<Carrier>,
) -> FxHashSet<ObjectId> {
    if pointers.is_empty() {
        return FxHashSet::default();
    }
    let cells = |at: usize| {
        let (Op::Load { addr, .. } | Op::Store { addr, .. }) = module.graph.edges[at].op else {
            return Vec::new();
        };
        let address = provenance.value(module, addr);
        let may_be_other = address.may_be(Tag::Unknown) || address.may_be(Tag::Invalid);
        let other = may_be_other.then_some(provenance.objects.len());
        address.objects().chain(other).map(Carrier::Cell).collect()
    };
    let sources = sources(module, edges, pointers, cells);
    let reaching = module.exprs.ids().filter(|&id| sources.contains(&Carrier::Expr(id)));
    reaching.filter_map(|id| Some(module.exprs.as_address(id)?.0)).collect()
}

/// The branch between an unsupported call and that of a function without a body.
struct LastCase {
    pointer: ExprId,
    /// The edges that lead to the former and to the latter.
    sides: [usize; 2],
}

impl LastCase {
    /// The branch whose first side is the edge `at`.
    fn at(module: &Module, leaving: &Adjacency, at: usize) -> Option<Self> {
        let edges = &module.graph.edges;
        let Edge { src, dst, op: Op::Assume { cond: pointer, truth: true }, .. } = edges[at] else {
            return None;
        };
        let next = |node: NodeId| Some(&edges[*leaving.of(node.index()).first()? as usize].op);
        if *next(dst)? != (Op::Unsupported { construct: Construct::InvalidCallee }) {
            return None;
        }
        let other = leaving.of(src.index()).iter().map(|&it| it as usize).find(|&it| it != at)?;
        let is_foreign =
            matches!(next(edges[other].dst)?, Op::Havoc { origin: HavocOrigin::ForeignTarget, .. });
        let is_pointer = module.exprs.ty(pointer) == module.machine.size_type()
            && matches!(module.exprs.get(pointer).kind, ExprKind::Var(_));
        (is_foreign && is_pointer).then_some(Self { pointer, sides: [at, other] })
    }
}

/// The objects with whose addresses each expression is compared. The pointer of a call is saved in a
/// variable of its own, so these are the functions of the earlier cases.
fn tested_addresses(module: &Module, edges: &[usize]) -> FxHashMap<ExprId, FxHashSet<ObjectId>> {
    let mut tested = FxHashMap::<_, FxHashSet<_>>::default();
    for &at in edges {
        if let Op::Assume { cond, truth: true } = module.graph.edges[at].op
            && let ExprKind::Cmp(CmpOp::Eq, pointer, address) = module.exprs.get(cond).kind
            && let Some((object, 0)) = module.exprs.as_address(address)
        {
            tested.entry(pointer).or_default().insert(object);
        }
    }
    tested
}
