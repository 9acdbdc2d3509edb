// SPDX-License-Identifier: Apache-2.0
//! Run-time checks of memory: shadow state and guards.
//!
//! The shadow state of pointers is added on demand (`state`). Each [`Check`] and each access becomes
//! conditions on that state (`memory`, `pointers`, `definedness`, `leaks`), which `guards` turns
//! into branches. A new check is a variant of [`Check`] and a function here; no engine knows it.
//! Shadow state also tells the bytes of addresses from the integers beside them (`address_bits`).

mod address_bits;
mod definedness;
mod leaks;
mod lifetimes;
mod memory;
mod pointers;
mod scopes;
mod state;

use std::collections::BTreeMap;

use cfa::builder::Adjacency;
use cfa::ir::Offsets;
use cfa::lvalues::Lvalues;
use cfa::objects::Check;
use cfa::{
    ExprId, Fault, Faults, FuncId, IntTy, Module, NodeId, ObjectOp, Op, Operands, Region, RegionId,
    Scope, Span, VarId,
};
use cfa_analysis::memory::{Partition, Pointer, Provenance, Tainted};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

pub use self::lifetimes::escaping_objects;
pub use self::scopes::{Local, Scopes};
use self::state::Shadows;

/// What the instrumentation must know about the source of a module.
#[derive(Clone, Copy)]
pub struct Annotations<'a> {
    /// The blocks of the locals.
    pub scopes: &'a Scopes,
    /// Its lvalues.
    pub lvalues: &'a Lvalues,
    /// The library models whose accesses are covered by checks at their calls.
    pub prechecked: &'a FxHashSet<FuncId>,
}

/// What the instrumentation produces besides the edges.
#[derive(Default)]
pub struct Instrumentation {
    /// The edge to which each inserted edge belongs.
    pub origins: FxHashMap<usize, usize>,
    /// The ghost variable that counts the live heap objects.
    pub heap_counter: Option<VarId>,
    /// What the checks assume.
    pub assumptions: Vec<String>,
}

/// The operations to insert around an edge.
#[derive(Default)]
struct Insertions {
    before: Vec<Op>,
    after: Vec<Op>,
}

/// Collects operations to insert around edges, which keep their indices meanwhile.
struct Instrumenter<'m> {
    module: &'m mut Module,
    annotations: Annotations<'m>,
    faults: &'m Faults,
    partition: &'m mut Partition,
    /// The edges whose accesses are valid by construction.
    valid: &'m FxHashSet<usize>,
    /// The reachable edges.
    edges: Vec<usize>,
    /// Those that run before the entry function.
    startup: FxHashSet<usize>,
    leaving: Adjacency,
    provenance: Provenance,
    shadows: Shadows,
    /// The abstract objects that may be used after their lifetime.
    may_die: FixedBitSet,
    /// The abstract objects that start uninitialised.
    poisoned: FixedBitSet,
    /// What may hold uninitialised bits.
    indeterminate: Tainted,
    /// What may hold bits of an address.
    addresses: Tainted,
    insertions: BTreeMap<usize, Insertions>,
    /// What is inserted at a node, before all its leaving edges.
    at_nodes: BTreeMap<NodeId, Vec<Op>>,
    /// The initialisation of the shadow state.
    prologue: Vec<Op>,
    result: Instrumentation,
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

/// Whether [`instrument`] may change a module.
pub fn needs_instrumentation(
    module: &Module,
    partition: &Partition,
    options: &cfa::Options,
) -> bool {
    options.faults.contains(&Fault::UnknownPointer) && !partition.of_edges.is_empty()
        || partition.placement.needs_shadows()
        || module.graph.edges.iter().any(|edge| needs_shadows(&edge.op))
}

/// Adds shadow state and guards to a module with regions. The accesses on `valid` edges get no guards.
pub fn instrument(
    module: &mut Module,
    annotations: Annotations<'_>,
    options: &cfa::Options,
    partition: &mut Partition,
    valid: &FxHashSet<usize>,
    tracks_lifetimes: bool,
) -> Instrumentation {
    if !needs_instrumentation(module, partition, options) {
        return Instrumentation::default();
    }
    let (edges, startup) = (module.reachable_edges(), module.startup_edges().into_iter().collect());
    let provenance = Provenance::new(module, partition.regions.len(), &edges, &startup);
    let mut pass = Instrumenter {
        shadows: Shadows::new(module, &provenance, &edges),
        leaving: module.graph.leaving(),
        module,
        annotations,
        faults: &options.faults,
        partition,
        valid,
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
        result: Instrumentation::default(),
    };
    pass.find_freed_objects();
    let escaping = if tracks_lifetimes { pass.find_escaping_locals() } else { Vec::new() };
    // Guards come first: they read the shadow state before an operation updates it.
    pass.havoc_address_bits(options.unwinding.default.is_some());
    pass.guard_accesses();
    pass.guard_reads();
    pass.guard_leaks();
    pass.propagate_shadows();
    pass.end_lifetimes(&escaping);
    pass.insert()
}

impl Instrumenter<'_> {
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
        self.provenance.value(self.module, id)
    }

    fn before(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default().before.push(op);
    }

    /// Inserts after an edge. An allocation stays adjacent to the zeroing of its object.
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

    /// Inserts a guard before an edge.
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

    /// Performs all insertions.
    fn insert(mut self) -> Instrumentation {
        let (prologue, start) = (std::mem::take(&mut self.prologue), self.module.start);
        // Static objects are zeroed before anything else happens.
        if let Some(last) = self.zeroings(start).filter(|at| self.startup.contains(at)).last() {
            prologue.into_iter().for_each(|op| self.after(last, op));
        } else if !prologue.is_empty() {
            let Module { graph, funcs, main, .. } = self.module;
            let span = funcs[main.index()].span;
            self.module.start = graph.node(*main, true);
            let end = graph.chain(self.module.start, prologue, span);
            graph.edge(end, start, Op::Skip, span);
        }
        let (graph, origins) = (&mut self.module.graph, &mut self.result.origins);
        let mut chain = |graph: &mut cfa::builder::RawGraph, from, ops, at: usize| {
            let first = graph.edges.len();
            let end = graph.chain(from, ops, graph.edges[at].span);
            origins.extend((first..graph.edges.len()).map(|inserted| (inserted, at)));
            end
        };
        for (node, ops) in self.at_nodes {
            let leaving = self.leaving.of(node.index());
            let Some(&first) = leaving.first() else { continue };
            let end = chain(graph, node, ops, first as usize);
            leaving.iter().for_each(|&at| graph.edges[at as usize].src = end);
        }
        for (at, Insertions { before, after }) in self.insertions {
            let cfa::Edge { src, dst, span, .. } = graph.edges[at];
            graph.edges[at].src = chain(graph, src, before, at);
            if !after.is_empty() {
                let middle = graph.node(graph.func(src), false);
                graph.edges[at].dst = middle;
                let end = chain(graph, middle, after, at);
                graph.edge(end, dst, Op::Skip, span);
            }
        }
        self.result
    }
}
