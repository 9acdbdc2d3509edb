// SPDX-License-Identifier: Apache-2.0
//! The union of the effects of several operations.

use std::collections::BTreeSet;

use cfa::{
    ExprId, ExprKind, Exprs, FuncId, Module, NodeId, ObjectId, Op, PointerExpr, Program, RegionId,
    VarId,
};
use fixedbitset::FixedBitSet;

use super::operation::{OpEffect, operands, read_variables};
use crate::subexpressions::{expressions_containing, objects_in};

/// The variables of a module whose reads and writes are of interest. Leaving out the others keeps
/// the sets small, and saves the traversal of most expressions.
pub struct TrackedVariables {
    vars: FixedBitSet,
    /// The expressions that read one of `vars`.
    readers: FixedBitSet,
}

impl TrackedVariables {
    /// The variables that satisfy `is_tracked`. Expressions that are created later count as reading
    /// none of them.
    pub fn new(module: &Module, is_tracked: impl Fn(VarId) -> bool) -> Self {
        let all = 0..module.vars.len();
        let vars = FixedBitSet::from_iter(all.filter(|&index| is_tracked(VarId::new(index))));
        let exprs = &module.exprs;
        let readers = expressions_containing(
            exprs,
            |id| matches!(exprs.get(id).kind, ExprKind::Var(var) if vars.contains(var.index())),
        );
        Self { vars, readers }
    }
}

/// The objects that some accesses reach, as far as the expressions of their addresses tell.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Objects {
    /// The declared objects that are accessed by name, as `a` is in `a[i]`.
    pub named: BTreeSet<ObjectId>,
    /// Whether an access goes through a pointer. In a program, whose addresses are integers, each
    /// access does.
    pub has_indirect: bool,
}

impl Objects {
    fn add_access(&mut self, exprs: &Exprs, address: ExprId) {
        match exprs.get(address).kind {
            ExprKind::Pointer(PointerExpr::Address(object, _)) => _ = self.named.insert(object),
            ExprKind::Pointer(PointerExpr::Offset { base, .. }) => self.add_access(exprs, base),
            _ => {
                self.has_indirect = true;
                // An address may also occur in a choice, without getting into a pointer.
                self.named.extend(objects_in(exprs, address));
            }
        }
    }

    fn add(&mut self, other: &Self) {
        self.named.extend(&other.named);
        self.has_indirect |= other.has_indirect;
    }

    fn union<'a>(parts: impl Iterator<Item = &'a Self> + Clone) -> Self {
        Self {
            named: parts.clone().flat_map(|part| &part.named).copied().collect(),
            has_indirect: parts.into_iter().any(|part| part.has_indirect),
        }
    }
}

/// What some operations may do. Local variables count, whichever activation they belong to; the
/// binding of parameters and the reading of a returned value do not.
///
/// The regions are meaningful only after a pass has assigned them and has expanded copies and
/// fills. The objects are meaningful at any time.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Effects {
    /// The variables that are read.
    pub reads: BTreeSet<VarId>,
    /// The variables that are written.
    pub writes: BTreeSet<VarId>,
    /// The regions that are read.
    pub loads: BTreeSet<RegionId>,
    /// The regions that are written.
    pub stores: BTreeSet<RegionId>,
    /// The regions in which objects are allocated.
    pub allocations: BTreeSet<RegionId>,
    /// The objects that are read, queried or released.
    pub used_objects: Objects,
    /// The objects that are written.
    pub written_objects: Objects,
    /// The functions that are called.
    pub callees: BTreeSet<FuncId>,
    /// Whether an object is deallocated.
    pub frees: bool,
    /// Whether a stream, or other storage of the library, is closed.
    pub closes: bool,
    /// Whether there is an unsupported construct, whose effect is unknown.
    pub unsupported: bool,
    /// Whether such a construct is no call, so that it may even write what no other code can name.
    pub writes_anything: bool,
}

impl Effects {
    /// The effects of the edges that leave some locations, without those of their callees.
    pub fn leaving(program: &Program, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        let mut effects = Self::default();
        for &edge in nodes.into_iter().flat_map(|node| &program.node(node).leaving) {
            effects.add_operation(&program.exprs, &program.edge(edge).op);
        }
        effects
    }

    /// Adds the effects of an operation, without those of its callee.
    pub fn add_operation(&mut self, exprs: &Exprs, op: &Op) {
        self.reads.extend(read_variables(exprs, op));
        self.writes.extend(op.written());
        self.add_except_variables(exprs, op);
    }

    /// Adds only the reads and writes of the `tracked` variables by an operation.
    pub fn add_variables(&mut self, exprs: &Exprs, op: &Op, tracked: &TrackedVariables) {
        let is_tracked = |var: &VarId| tracked.vars.contains(var.index());
        for operand in operands(op).into_iter().filter(|id| tracked.readers.contains(id.index())) {
            self.reads.extend(exprs.vars(operand).into_iter().filter(is_tracked));
        }
        self.writes.extend(op.written().filter(is_tracked));
    }

    /// Like [`Self::add_operation`], without `reads` and `writes`.
    pub fn add_except_variables(&mut self, exprs: &Exprs, op: &Op) {
        let effect = OpEffect::of(op);
        self.loads.extend(effect.load.and_then(|load| load.region));
        self.stores.extend(effect.store.and_then(|store| store.region));
        self.allocations.extend(effect.allocation.map(|(_, region)| region));
        for pointer in effect.used_pointers() {
            self.used_objects.add_access(exprs, pointer);
        }
        if let Some(store) = effect.store {
            self.written_objects.add_access(exprs, store.address);
        }
        self.callees.extend(effect.callee);
        self.frees |= effect.freed.is_some();
        self.closes |= effect.closed.is_some();
        self.unsupported |= effect.unsupported.is_some();
        self.writes_anything |= effect.unsupported.is_some_and(|construct| !construct.is_call());
    }

    /// Adds the effects of other operations.
    pub fn add(&mut self, other: &Self) {
        if *self == Self::default() {
            // Cloning a set is much faster than inserting its elements.
            return self.clone_from(other);
        }
        self.reads.extend(&other.reads);
        self.writes.extend(&other.writes);
        self.loads.extend(&other.loads);
        self.stores.extend(&other.stores);
        self.allocations.extend(&other.allocations);
        self.used_objects.add(&other.used_objects);
        self.written_objects.add(&other.written_objects);
        self.callees.extend(&other.callees);
        self.frees |= other.frees;
        self.closes |= other.closes;
        self.unsupported |= other.unsupported;
        self.writes_anything |= other.writes_anything;
    }

    /// The union of many `parts`, with the given `callees` in place of theirs.
    pub(super) fn union(parts: &[&Self], callees: BTreeSet<FuncId>) -> Self {
        // Building a set at once is much faster than inserting its elements.
        Self {
            reads: parts.iter().flat_map(|it| &it.reads).copied().collect(),
            writes: parts.iter().flat_map(|it| &it.writes).copied().collect(),
            loads: parts.iter().flat_map(|it| &it.loads).copied().collect(),
            stores: parts.iter().flat_map(|it| &it.stores).copied().collect(),
            allocations: parts.iter().flat_map(|it| &it.allocations).copied().collect(),
            used_objects: Objects::union(parts.iter().map(|it| &it.used_objects)),
            written_objects: Objects::union(parts.iter().map(|it| &it.written_objects)),
            callees,
            frees: parts.iter().any(|it| it.frees),
            closes: parts.iter().any(|it| it.closes),
            unsupported: parts.iter().any(|it| it.unsupported),
            writes_anything: parts.iter().any(|it| it.writes_anything),
        }
    }

    /// The variables that are read or written.
    pub fn vars(&self) -> impl Iterator<Item = VarId> {
        self.reads.union(&self.writes).copied()
    }

    /// The regions that are read, written or allocated in.
    pub fn regions(&self) -> BTreeSet<RegionId> {
        self.loads.iter().chain(&self.stores).chain(&self.allocations).copied().collect()
    }

    /// The parameters of the callees.
    pub fn parameters(&self, program: &Program) -> impl Iterator<Item = VarId> {
        self.callees.iter().flat_map(|&callee| program.func(callee).params.iter().copied())
    }
}
