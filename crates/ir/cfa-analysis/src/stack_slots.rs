// SPDX-License-Identifier: Apache-2.0
//! The allocations on the stack, and the operations that end their objects.
//!
//! Each local without a fixed address and each call of `alloca` has a *slot*: a temporary variable that
//! only its allocation writes. An [`ObjectOp::StorageDead`] of a slot ends all objects that the current
//! activation has allocated into the slot.

use std::collections::BTreeMap;

use cfa::{Adjacency, AllocKind, EdgeId, ExprId, ExprKind, Module, ObjectOp, Op, VarId};
use rustc_hash::FxHashSet;
use test_assertions::test_assert;

/// The stack slots of a module, each with the edges that allocate into it. A slot is the temporary
/// variable that holds the address of an allocation on the stack.
pub struct StackSlots(BTreeMap<VarId, Vec<EdgeId>>);

impl StackSlots {
    /// Finds the variables that receive the addresses of stack allocations. Allocations before the
    /// entry function are left out, since their lifetimes never end.
    pub fn new(module: &Module) -> Self {
        let startup = std::cell::LazyCell::new(|| FxHashSet::from_iter(module.startup_edges()));
        let mut slots: BTreeMap<VarId, Vec<EdgeId>> = BTreeMap::new();
        for (at, edge) in module.graph.edges.iter().enumerate() {
            if let Op::Alloc { var, kind: AllocKind::Stack | AllocKind::VariableLength, .. } =
                edge.op
                && !startup.contains(&at)
            {
                test_assert!(module.vars[var.index()].temporary, "the program cannot name a slot");
                slots.entry(var).or_default().push(EdgeId::new(at));
            }
        }
        Self(slots)
    }

    /// All slots with their allocations, in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = (VarId, &[EdgeId])> {
        self.0.iter().map(|(&slot, edges)| (slot, &edges[..]))
    }

    /// The edges that allocate into a variable; none unless it is a slot.
    pub fn allocations(&self, var: VarId) -> &[EdgeId] {
        self.0.get(&var).map_or(&[], Vec::as_slice)
    }
}

/// The slot that the operand of an [`ObjectOp::StorageDead`] names; `None` for a declared object.
pub fn slot_of(module: &Module, address: ExprId) -> Option<VarId> {
    match module.exprs.get(address).kind {
        ExprKind::Var(slot) => Some(slot),
        _ => None,
    }
}

/// Whether one activation may have several live objects of an allocation, as with `alloca` in a loop.
/// `leaving` has the edges that leave each node of the module.
pub fn may_accumulate(module: &Module, leaving: &Adjacency, allocation: EdgeId) -> bool {
    let allocation = &module.graph[allocation];
    let ends_objects = |op: &Op| match op.as_object() {
        Some(&ObjectOp::StorageDead(address)) => {
            slot_of(module, address) == allocation.op.written()
        }
        _ => false,
    };
    let while_live = cfa::reachable([allocation.dst], |node| {
        let edges = leaving.of(node.index()).iter().map(|&at| &module.graph.edges[at as usize]);
        edges.filter(|edge| !ends_objects(&edge.op)).map(|edge| edge.dst)
    });
    while_live.contains(&allocation.src)
}
