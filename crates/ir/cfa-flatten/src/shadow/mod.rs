// SPDX-License-Identifier: Apache-2.0
//! Run-time checks of memory: shadow state and guards.
//!
//! The shadow state of pointers is added on demand (`state`). Each [`Check`] and each access becomes
//! conditions on that state (`memory`, `pointers`, `definedness`, `leaks`), which `guards` turns
//! into branches. A new check is a variant of [`Check`] and a function here; no engine knows it.
//! Shadow state also tells the bytes of addresses from the integers beside them (`address_bits`),
//! and which addresses may have been used again (`reuse`).

mod address_bits;
mod definedness;
mod leaks;
mod lifetimes;
mod memory;
mod pointers;
mod reuse;
mod scopes;
mod state;

use std::collections::BTreeMap;

use cfa::ir::Offsets;
use cfa::{
    Adjacency, Check, ExprId, Fault, Faults, FuncId, IntTy, Lvalues, Module, NodeId, ObjectOp, Op,
    Operands, Region, RegionId, Scope, Span, VarId,
};
use cfa_analysis::memory::{Partition, Pointer, Provenance, Tainted};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

pub use self::lifetimes::escaping_objects;
pub use self::scopes::{Local, Scopes};
use self::state::Shadows;

/// What the instrumentation must know about the source of a module.
pub struct Annotations {
    /// The source blocks in which locals are declared, which determine their lifetimes.
    pub scopes: Scopes,
    /// The source spans of the lvalues, by the expression for their address.
    pub lvalues: Lvalues,
    /// The library models whose accesses are covered by checks at their calls.
    pub prechecked: FxHashSet<FuncId>,
    /// The edges whose accesses are valid by construction. They get no guards.
    pub valid: FxHashSet<usize>,
    /// Whether the ends of the lifetimes of locals are marked.
    pub tracks_lifetimes: bool,
    /// The edges that check for leaks in a loop or a recursion, and not at the end of the process.
    pub leak_checks_in_cycles: FxHashSet<usize>,
}

/// A module with shadow state and guards.
pub(crate) struct Instrumented {
    pub(crate) module: Module,
    pub(crate) regions: Vec<Region>,
    /// For each inserted edge, in order, the index of the original edge at which it was inserted.
    /// The inserted edges are the last edges of the module.
    pub(crate) origins: Vec<usize>,
    /// The ghost variable that counts the live heap objects.
    pub(crate) heap_counter: Option<VarId>,
}

/// The operations to insert around an edge.
#[derive(Default)]
struct Insertions {
    before: Vec<Op>,
    after: Vec<Op>,
}

/// Adds memory guards and shadow state to a module. The operations to insert are collected on the
/// side, so that edges keep their indices meanwhile.
///
/// [`Instrumenter::new`] only creates the guards. The larger part, which updates the shadow state
/// that the guards read, waits for [`Instrumenter::finish`].
pub(crate) struct Instrumenter {
    pub(crate) module: Module,
    annotations: Annotations,
    faults: Faults,
    partition: Partition,
    /// The reachable edges.
    pub(crate) edges: Vec<usize>,
    /// The reachable edges that run before the entry function.
    startup: FxHashSet<usize>,
    leaving: Adjacency,
    provenance: Provenance,
    shadows: Shadows,
    /// The abstract objects that may be used after their lifetime.
    may_die: FixedBitSet,
    /// The abstract objects that start uninitialised.
    poisoned: FixedBitSet,
    /// The expressions, variables and regions that may hold uninitialised bits.
    indeterminate: Tainted,
    /// The expressions, variables and regions that may hold bits of an address.
    addresses: Tainted,
    insertions: BTreeMap<usize, Insertions>,
    /// What is inserted at a node, before all its leaving edges.
    at_nodes: BTreeMap<NodeId, Vec<Op>>,
    /// The initialisation of the shadow state.
    prologue: Vec<Op>,
    /// The allocations of the locals that may be used after their lifetime.
    escaping: Vec<usize>,
    /// Whether the updates of the shadow state are yet to be collected.
    lacks_updates: bool,
    heap_counter: Option<VarId>,
}

/// Whether an operation is expanded with the help of shadow state.
fn needs_shadows(op: &Op) -> bool {
    !matches!(
        op.as_object(),
        None | Some(
            ObjectOp::Check(Check::Guard { .. })
                | ObjectOp::When(..)
                | ObjectOp::StorageLive(_)
                | ObjectOp::StorageDead(_)
        )
    )
}

/// Whether a module may get shadow state or guards of memory.
pub fn needs_instrumentation(
    module: &Module,
    partition: &Partition,
    options: &cfa::Options,
) -> bool {
    let uses_memory = !partition.of_edges.is_empty()
        || module.graph.edges.iter().any(|edge| matches!(edge.op, Op::Free { .. }));
    options.faults.contains(&Fault::UnknownPointer) && uses_memory
        || partition.placement.needs_shadows()
        || module.graph.edges.iter().any(|edge| needs_shadows(&edge.op))
}

impl Instrumenter {
    /// Updates the points-to sets and collects the memory guards that `options` selects, for a
    /// module that has the regions of `partition`. The updates of shadow state are added later, by
    /// `finish`.
    pub(crate) fn new(
        module: Module,
        annotations: Annotations,
        options: &cfa::Options,
        partition: Partition,
        mut provenance: Provenance,
    ) -> Self {
        let is_needed = needs_instrumentation(&module, &partition, options);
        let (edges, startup) =
            (module.reachable_edges(), module.startup_edges().into_iter().collect());
        let analysed = if is_needed { &edges[..] } else { &[] };
        provenance.update(&module, partition.regions.len(), analysed, &startup);
        let mut pass = Self {
            shadows: Shadows::new(&module, &provenance, analysed),
            leaving: module.graph.leaving(),
            module,
            annotations,
            faults: options.faults.clone(),
            partition,
            edges,
            startup,
            provenance,
            may_die: FixedBitSet::new(),
            poisoned: FixedBitSet::new(),
            indeterminate: Tainted::default(),
            addresses: Tainted::default(),
            insertions: BTreeMap::new(),
            at_nodes: BTreeMap::new(),
            prologue: Vec::new(),
            escaping: Vec::new(),
            lacks_updates: is_needed,
            heap_counter: None,
        };
        if is_needed {
            pass.state_guards(options);
        }
        pass
    }

    fn state_guards(&mut self, options: &cfa::Options) {
        self.find_freed_objects();
        if self.annotations.tracks_lifetimes {
            self.escaping = self.find_escaping_locals();
        }
        self.reuse_addresses();
        // Guards come first: they read the shadow state before an operation updates it.
        self.havoc_address_bits(options.unwinding.default.is_some());
        self.guard_accesses();
        self.guard_reads();
        self.guard_leaks();
        // Only the updates tell whether such an allocation is unsupported, and so is a check.
        if self.may_repeat_escaping_allocation() {
            self.collect_updates();
        }
    }

    fn collect_updates(&mut self) {
        if std::mem::take(&mut self.lacks_updates) {
            let releases = self.releases();
            self.propagate_shadows();
            self.end_lifetimes(releases);
        }
    }

    /// The reachable operations, followed by the operations to be inserted, each with the edge to which it
    /// belongs. [`Self::finish`] keeps this order, and adds neither guards nor unsupported constructs.
    pub(crate) fn operations(&self) -> impl Iterator<Item = (usize, &Op)> {
        let own = self.edges.iter().map(|&at| (at, &self.module.graph.edges[at].op));
        let at_nodes = self.at_nodes.iter().flat_map(|(node, ops)| {
            let first = self.leaving.of(node.index()).first();
            ops.iter().filter_map(move |op| Some((*first? as usize, op)))
        });
        let around_edges =
            self.insertions.iter().flat_map(|(&at, Insertions { before, after })| {
                before.iter().chain(after).map(move |op| (at, op))
            });
        own.chain(at_nodes).chain(around_edges)
    }

    fn op(&self, at: usize) -> Op {
        self.module.graph.edges[at].op.clone()
    }

    fn has(&self, fault: Fault) -> bool {
        self.faults.contains(&fault)
    }

    fn span(&self, at: usize) -> Span {
        self.module.graph.edges[at].span
    }

    /// The check on an edge.
    fn check(&self, at: usize) -> Option<Check> {
        match self.module.graph.edges[at].op.as_object() {
            Some(&ObjectOp::Check(check)) => Some(check),
            _ => None,
        }
    }

    fn pointer(&self, id: ExprId) -> Pointer {
        self.provenance.value(&self.module, id)
    }

    fn before(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default().before.push(op);
    }

    /// Schedules `op` for insertion after the edge `at`. After an allocation, `op` goes behind the
    /// edges that zero the new object, which must stay adjacent to the allocation.
    fn after(&mut self, mut at: usize, op: Op) {
        if let Op::Alloc { .. } = self.op(at) {
            at = self.zeroings(self.module.graph.edges[at].dst).last().unwrap_or(at);
        }
        self.insertions.entry(at).or_default().after.push(op);
    }

    /// Inserts before an edge, ahead of all other insertions there.
    fn first_before(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default().before.insert(0, op);
    }

    /// Inserts after an edge, ahead of all other insertions there.
    fn first_after(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default().after.insert(0, op);
    }

    /// The consecutive [`Op::Zero`] edges from a node on.
    fn zeroings(&self, node: NodeId) -> impl Iterator<Item = usize> {
        let edges = &self.module.graph.edges;
        let next = |node: NodeId| match *self.leaving.of(node.index()) {
            [at] if matches!(edges[at as usize].op, Op::Zero { .. }) => Some(at as usize),
            _ => None,
        };
        std::iter::successors(next(node), move |&at| next(edges[at].dst))
    }

    /// Inserts before the edge `at` a guard that reports `fault` if `cond` holds. Does nothing if
    /// that fault is not checked. `operands` are the values that describe a failure.
    fn guard(&mut self, at: usize, span: Span, fault: Fault, cond: ExprId, operands: Operands) {
        if self.has(fault) {
            self.before(
                at,
                Check::Guard { fault, span, cond, operands, is_fatal: fault.is_fatal() }.into(),
            );
        }
    }

    /// A load from shadow memory into a new variable, and the loaded value.
    fn load(&mut self, at: usize, region: RegionId, addr: ExprId, ty: IntTy) -> (Op, ExprId) {
        let var = self.module.ghost("shadow", ty, Scope::Local(self.module.func_of(at)));
        (Op::Load { var, addr, region }, self.module.read(var))
    }

    fn shadow_region(&mut self, width: Option<u32>) -> RegionId {
        let (objects, offsets) = (Vec::new(), Offsets::ALL);
        self.partition.regions.push(Region {
            width,
            zeroed: true,
            objects,
            others: true,
            offsets,
            shadow: true,
        });
        RegionId::new(self.partition.regions.len() - 1)
    }

    /// Adds the updates of the shadow state, and performs all insertions.
    pub(crate) fn finish(mut self) -> Instrumented {
        self.collect_updates();
        let (prologue, start) = (std::mem::take(&mut self.prologue), self.module.start);
        // Static objects are zeroed before anything else happens.
        if let Some(last) = self.zeroings(start).filter(|at| self.startup.contains(at)).last() {
            prologue.into_iter().for_each(|op| self.after(last, op));
        } else if !prologue.is_empty() {
            let Module { graph, funcs, main, start: first, .. } = &mut self.module;
            let span = funcs[main.index()].span;
            *first = graph.node(*main, true);
            let end = graph.chain(*first, prologue, span);
            graph.edge(end, start, Op::Skip, span);
        }
        let (graph, mut origins) = (&mut self.module.graph, Vec::new());
        let first_inserted = graph.edges.len();
        for (node, ops) in self.at_nodes {
            let leaving = self.leaving.of(node.index());
            let Some(&first) = leaving.first() else { continue };
            let end = graph.chain(node, ops, graph.edges[first as usize].span);
            leaving.iter().for_each(|&at| graph.edges[at as usize].src = end);
            origins.resize(graph.edges.len() - first_inserted, first as usize);
        }
        for (at, Insertions { before, after }) in self.insertions {
            let cfa::Edge { src, dst, span, .. } = graph.edges[at];
            graph.edges[at].src = graph.chain(src, before, span);
            if !after.is_empty() {
                let middle = graph.node(graph.func(src), false);
                graph.edges[at].dst = middle;
                let end = graph.chain(middle, after, span);
                graph.edge(end, dst, Op::Skip, span);
            }
            origins.resize(graph.edges.len() - first_inserted, at);
        }
        Instrumented {
            module: self.module,
            regions: self.partition.regions,
            origins,
            heap_counter: self.heap_counter,
        }
    }
}
