// SPDX-License-Identifier: Apache-2.0
//! Runs the points-to analysis and assigns its regions to the memory operations.

use cfa::ids::{FuncId, NodeId, RegionId};
use cfa::ir::{Op, Region};
use rustc_hash::FxHashSet;

use crate::memory::{Input, divide};

use super::Lower;

impl Lower<'_> {
    /// Partitions memory into regions and eliminates dead stores.
    pub(super) fn partition_memory(&mut self, start: NodeId, main: FuncId) -> Vec<Region> {
        let touches = |op: &Op| {
            matches!(
                op,
                Op::Load { .. }
                    | Op::Store { .. }
                    | Op::Alloc { .. }
                    | Op::Zero { .. }
                    | Op::Free { .. }
            )
        };
        let touched = self.graph.edges.iter().any(|edge| touches(&edge.op));
        let live = self.live(start, main);
        if !touched && self.memory.objects.is_empty() {
            self.define_stubs(&Default::default(), &[]);
            self.resolve_evaluation_order(&[], &FxHashSet::default(), &live);
            return Vec::new();
        }
        let found = divide(&Input {
            exprs: &self.exprs,
            vars: &self.vars,
            funcs: &self.funcs,
            objects: &self.memory.objects,
            aligns: &self.memory.aligns,
            edges: &self.graph.edges,
            live: &live,
            start: &self.start_edges(start, main),
            pointer_bits: self.machine.long_bits(),
            typing: &self.memory.typing,
            library: self.library,
            isolated: self.undefined_functions == cfa::UndefinedFunctions::Competition
                && !self.undefined.is_empty()
                && !self.checks.has_memory(),
            escaping: &self.escaping_pointers(),
            scanned: self.checks.has_leaks(),
            wants_fresh: !self.unsequenced.is_empty() || !self.sorts.is_empty(),
        });
        self.abstract_placement(&found.placement, &live);
        self.define_stubs(&found.reach, &found.regions);
        if !touched {
            self.resolve_evaluation_order(&[], &found.fresh, &live);
            return Vec::new();
        }
        for (object, region) in self.memory.objects.iter_mut().zip(found.of_objects) {
            object.region = region;
        }
        for (at, regions) in found.of_edges {
            self.set_regions(at, &regions);
        }
        for access in &found.unknown {
            self.guard_unknown_access(access);
            self.wanted.externals_in_memory = true;
        }
        self.resolve_evaluation_order(&found.regions, &found.fresh, &live);
        found.regions
    }

    fn set_regions(&mut self, at: usize, regions: &[RegionId]) {
        let Some((first, rest)) = regions.split_first() else {
            self.sites.dead_store(at, std::mem::replace(&mut self.graph.edges[at].op, Op::Skip));
            return;
        };
        let edge = &mut self.graph.edges[at];
        match &mut edge.op {
            Op::Load { region, .. }
            | Op::Store { region, .. }
            | Op::Alloc { region, .. }
            | Op::Zero { region, .. } => {
                *region = *first;
            }
            _ => unreachable!("only these have regions"),
        }
        // One operation for each further region of an object that is zeroed.
        let (op, span, end) = (edge.op.clone(), edge.span, edge.dst);
        let func = self.graph.func(end);
        let mut before = at;
        for next in rest {
            let middle = self.graph.node(func, false);
            self.graph.edges[before].dst = middle;
            let mut op = op.clone();
            if let Op::Zero { region, .. } = &mut op {
                *region = *next;
            }
            before = self.graph.edges.len();
            self.graph.edge(middle, end, op, span);
        }
    }

    /// The edges from the start of the program to the entry function.
    fn start_edges(&self, start: NodeId, main: FuncId) -> Vec<usize> {
        let entry = self.funcs[main.index()].body.map(|body| body.entry);
        let leaving = self.graph.leaving();
        let mut found = Vec::new();
        let mut node = start;
        while Some(node) != entry
            && let [edge] = leaving.of(node.index())
        {
            found.push(*edge as usize);
            node = self.graph.edges[*edge as usize].dst;
        }
        found
    }

    /// Marks the reachable edges.
    pub(super) fn live(&self, start: NodeId, main: FuncId) -> Vec<bool> {
        let leaving = self.graph.leaving();
        let mut edges = vec![false; self.graph.edges.len()];
        let mut entered_funcs = vec![false; self.funcs.len()];
        let mut seen = rustc_hash::FxHashSet::default();
        let mut todo = vec![start];
        let mut entered = vec![main];
        loop {
            while let Some(func) = entered.pop() {
                if !std::mem::replace(&mut entered_funcs[func.index()], true) {
                    todo.extend(self.funcs[func.index()].body.map(|body| body.entry));
                }
            }
            let Some(node) = todo.pop() else { return edges };
            if !seen.insert(node) {
                continue;
            }
            for &at in leaving.of(node.index()) {
                let edge = &self.graph.edges[at as usize];
                edges[at as usize] = true;
                todo.push(edge.dst);
                if let Op::Call { callee, .. } = &edge.op {
                    entered.push(*callee);
                }
            }
        }
    }
}
