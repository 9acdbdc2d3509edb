// SPDX-License-Identifier: Apache-2.0
//! The pass that adds shadow state and guards to the finished graph.

use std::collections::BTreeMap;

use cfa::builder::Adjacency;
use cfa::ir::Offsets;
use cfa::{ExprId, Fault, FuncId, IntTy, NodeId, Op, Operands, Region, RegionId, Span, VarId};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;

use super::Marker;
use super::provenance::{Carrier, Pointer, Provenance};
use super::shadow::Shadows;
use crate::lower::Lower;

/// Collects operations to insert around edges, which keep their indices meanwhile.
pub(super) struct Instrumenter<'l, 'a> {
    pub(super) lower: &'l mut Lower<'a>,
    pub(super) regions: &'l mut Vec<Region>,
    pub(super) main: FuncId,
    /// The reachable edges.
    pub(super) edges: Vec<usize>,
    /// Those that run before the entry function.
    pub(super) startup: FxHashSet<usize>,
    pub(super) leaving: Adjacency,
    pub(super) provenance: Provenance,
    pub(super) shadows: Shadows,
    /// The abstract objects that may be used after their lifetime.
    pub(super) mortal: FixedBitSet,
    /// The abstract objects that start uninitialised.
    pub(super) poisoned: FixedBitSet,
    /// What may hold uninitialised bits.
    pub(super) indeterminate: FxHashSet<Carrier>,
    /// What is inserted before and after each edge.
    insertions: BTreeMap<usize, [Vec<Op>; 2]>,
    /// What is inserted at a node, before all its leaving edges.
    pub(super) at_nodes: BTreeMap<NodeId, Vec<Op>>,
    /// The initialisation of the shadow state.
    pub(super) prologue: Vec<Op>,
}

impl Lower<'_> {
    /// Instruments the program that starts at `start`, and returns its new start.
    pub(in crate::lower) fn instrument(
        &mut self,
        start: NodeId,
        main: FuncId,
        regions: &mut Vec<Region>,
    ) -> NodeId {
        let has_queries =
            self.checks.markers.values().any(|marker| !matches!(marker, Marker::Guard { .. }));
        if !(has_queries || self.checks.has(Fault::UnknownPointer) && !regions.is_empty()) {
            return start;
        }
        let edges: Vec<usize> =
            (0..).zip(self.live(start, main)).filter(|edge| edge.1).map(|edge| edge.0).collect();
        let (leaving, entry) =
            (self.graph.leaving(), self.funcs[main.index()].body.map(|body| body.entry));
        let (mut startup, mut open) = (FxHashSet::default(), vec![start]);
        while let Some(node) = open.pop() {
            for &at in leaving.of(node.index()).iter().filter(|_| Some(node) != entry) {
                open.extend(startup.insert(at as usize).then(|| self.graph.edges[at as usize].dst));
            }
        }
        let provenance = Provenance::new(self, regions, &edges, &startup);
        let shadows = Shadows::new(self, &provenance, &edges);
        let (mortal, poisoned, indeterminate, insertions, at_nodes, prologue) = Default::default();
        let mut pass = Instrumenter {
            lower: self,
            regions,
            main,
            edges,
            startup,
            leaving,
            provenance,
            shadows,
            mortal,
            poisoned,
            indeterminate,
            insertions,
            at_nodes,
            prologue,
        };
        // Guards come first: they read the shadow state before an operation updates it.
        let scopes = pass.find_mortal_objects();
        pass.guard_accesses();
        pass.guard_reads();
        pass.guard_leaks();
        pass.propagate_shadows();
        pass.end_lifetimes(&scopes);
        pass.insert(start)
    }
}

impl Instrumenter<'_, '_> {
    pub(super) fn op(&self, at: usize) -> Op {
        self.lower.graph.edges[at].op.clone()
    }

    pub(super) fn func(&self, at: usize) -> FuncId {
        self.lower.graph.func(self.lower.graph.edges[at].src)
    }

    /// The marker on an edge, and its operand.
    pub(super) fn marker(&self, at: usize) -> Option<(Marker, ExprId)> {
        let Op::Assign { var, value } = self.lower.graph.edges[at].op else { return None };
        Some((*self.lower.checks.markers.get(&var)?, value))
    }

    pub(super) fn pointer(&self, id: ExprId) -> Pointer {
        self.provenance.value(self.lower, id)
    }

    pub(super) fn read(&mut self, var: VarId) -> ExprId {
        self.lower.exprs.var(var, self.lower.vars[var.index()].ty)
    }

    /// A constant of the type of pointers.
    pub(super) fn word(&mut self, value: i128) -> ExprId {
        self.lower.exprs.constant(self.lower.machine.size_type(), value)
    }

    pub(super) fn before(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default()[0].push(op);
    }

    /// Inserts after an edge. An allocation stays adjacent to the zeroing of its object.
    pub(super) fn after(&mut self, mut at: usize, op: Op) {
        if let Op::Alloc { .. } = self.op(at) {
            at = self.zeroings(self.lower.graph.edges[at].dst).last().unwrap_or(at);
        }
        self.insertions.entry(at).or_default()[1].push(op);
    }

    /// Inserts before an edge, ahead of all other insertions there.
    pub(super) fn first_before(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default()[0].insert(0, op);
    }

    /// Inserts after an edge, ahead of all other insertions there.
    pub(super) fn first_after(&mut self, at: usize, op: Op) {
        self.insertions.entry(at).or_default()[1].insert(0, op);
    }

    /// The consecutive [`Op::Zero`] edges from a node on.
    pub(super) fn zeroings(&self, node: NodeId) -> impl Iterator<Item = usize> {
        let edges = &self.lower.graph.edges;
        let next = |node: NodeId| match *self.leaving.of(node.index()) {
            [at] if matches!(edges[at as usize].op, Op::Zero { .. }) => Some(at as usize),
            _ => None,
        };
        std::iter::successors(next(node), move |&at| next(edges[at].dst))
    }

    /// Inserts a guard before an edge.
    pub(super) fn guard(
        &mut self,
        at: usize,
        span: Span,
        fault: Fault,
        cond: ExprId,
        operands: Operands,
    ) {
        if self.lower.checks.has(fault) {
            let op =
                self.lower.marker(Marker::Guard { fault, span, operands }, cond, self.func(at));
            self.before(at, op);
        }
    }

    /// A load from shadow memory into a new variable, and the loaded value.
    pub(super) fn load(
        &mut self,
        at: usize,
        region: RegionId,
        addr: ExprId,
        ty: IntTy,
    ) -> (Op, ExprId) {
        let var = self.lower.local_ghost("shadow", ty, self.func(at));
        (Op::Load { var, addr, region }, self.read(var))
    }

    pub(super) fn shadow_region(&mut self, width: Option<u32>) -> RegionId {
        let (objects, offsets) = (Vec::new(), Offsets::ALL);
        self.regions.push(Region {
            width,
            zeroed: true,
            objects,
            others: true,
            offsets,
            shadow: true,
        });
        RegionId::new(self.regions.len() - 1)
    }

    /// Performs all insertions and returns the start of the program.
    fn insert(mut self, mut start: NodeId) -> NodeId {
        let prologue = std::mem::take(&mut self.prologue);
        // Static objects are zeroed before anything else happens.
        if let Some(last) = self.zeroings(start).filter(|at| self.startup.contains(at)).last() {
            prologue.into_iter().for_each(|op| self.after(last, op));
        } else if !prologue.is_empty() {
            let (graph, span) = (&mut self.lower.graph, self.lower.funcs[self.main.index()].span);
            let old = std::mem::replace(&mut start, graph.node(self.main, true));
            let end = graph.chain(start, prologue, span);
            graph.edge(end, old, Op::Skip, span);
        }
        let graph = &mut self.lower.graph;
        for (node, ops) in self.at_nodes {
            let leaving = self.leaving.of(node.index());
            let Some(&first) = leaving.first() else { continue };
            let end = graph.chain(node, ops, graph.edges[first as usize].span);
            leaving.iter().for_each(|&at| graph.edges[at as usize].src = end);
        }
        for (at, [before, after]) in self.insertions {
            let cfa::Edge { src, dst, span, .. } = graph.edges[at];
            graph.edges[at].src = graph.chain(src, before, span);
            if !after.is_empty() {
                graph.edges[at].dst = graph.node(graph.func(src), false);
                let end = graph.chain(graph.edges[at].dst, after, span);
                graph.edge(end, dst, Op::Skip, span);
            }
        }
        start
    }
}
