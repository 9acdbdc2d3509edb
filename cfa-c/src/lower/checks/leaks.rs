// SPDX-License-Identifier: Apache-2.0
//! Leak checks. A leaked object stays leaked, so it suffices to look where executions end and in
//! loops that have no exit. A counter of live objects lets any analysis prove that there are none.

use std::collections::BTreeSet;

use cfa::{
    AllocKind, BinOp, Fault, FuncId, HavocOrigin, NodeId, Op, Operands, Roots, Scope, Span, VarId,
};
use rustc_hash::FxHashSet;

use super::Marker;
use super::instrumenter::Instrumenter;
use crate::lower::Lower;

impl Instrumenter<'_, '_> {
    pub(super) fn guard_leaks(&mut self) {
        let allocates =
            |&at: &usize| matches!(self.op(at), Op::Alloc { kind: AllocKind::Heap, .. });
        if !self.lower.checks.has_leaks() || !self.edges.iter().any(allocates) {
            return;
        }
        let ty = self.lower.machine.size_type();
        let var = self.lower.ghost("__live_objects", ty, Scope::Global);
        self.lower.checks.heap_counter = Some(var);
        let (count, zero, one) = (self.read(var), self.word(0), self.word(1));
        self.prologue.push(Op::Assign { var, value: zero });
        let mut exiting = BTreeSet::new();
        for at in self.edges.clone() {
            let value = match (self.op(at), self.marker(at)) {
                (Op::Alloc { .. }, _) if Some(self.func(at)) == self.lower.checks.new_stream => {
                    continue;
                }
                (Op::Alloc { kind: AllocKind::Heap, .. }, _) => {
                    self.lower.exprs.binary(BinOp::Add, count, one)
                }
                (Op::Free { addr }, _) => {
                    let freed = self.lower.exprs.ite(addr, one, zero);
                    self.lower.exprs.binary(BinOp::Sub, count, freed)
                }
                (_, Some((Marker::Exit(roots), _))) => {
                    let ops =
                        self.forget_out_of_scope(self.func(at), self.lower.graph.edges[at].span);
                    ops.into_iter().for_each(|op| self.before(at, op));
                    exiting.insert(self.func(at));
                    for (fault, roots) in
                        [(Fault::MemoryLeak, roots), (Fault::UnfreedMemory, Roots::None)]
                    {
                        let ops = self.leak_guard(
                            var,
                            fault,
                            roots,
                            self.func(at),
                            self.lower.graph.edges[at].span,
                        );
                        ops.into_iter().for_each(|op| self.before(at, op));
                    }
                    continue;
                }
                _ => continue,
            };
            self.before(at, Op::Assign { var, value });
        }
        for (node, span) in self.endless_loops() {
            let func = self.lower.graph.func(node);
            let mut ops = self.forget_out_of_scope(func, span);
            ops.extend(self.leak_guard(var, Fault::MemoryLeak, Roots::StaticAndStack, func, span));
            self.at_nodes.entry(node).or_default().extend(ops);
            exiting.insert(func);
        }
        let callers = self.lower.callers(&self.edges);
        for at in BTreeSet::from_iter(
            exiting
                .into_iter()
                .flat_map(|func| self.lower.transitive_calls(&callers, func, |_| true)),
        ) {
            let ops = self.forget_out_of_scope(self.func(at), self.lower.graph.edges[at].span);
            ops.into_iter().for_each(|op| self.before(at, op));
        }
    }

    /// Clears the pointer variables of the blocks that are apart from a place: they are no roots.
    fn forget_out_of_scope(&mut self, func: FuncId, place: Span) -> Vec<Op> {
        let Lower { checks, vars, exprs, .. } = &mut *self.lower;
        let dead = checks.block_variables.iter().filter(|(var, block)| {
            let data = &vars[var.index()];
            (block.end <= place.start || place.end <= block.start)
                && data.scope == Scope::Local(func)
                && !data.temporary
                && self.provenance.vars[var.index()].objects().next().is_some()
        });
        dead.map(|&(var, _)| Op::Assign { var, value: exprs.constant(vars[var.index()].ty, 0) })
            .collect()
    }

    fn leak_guard(
        &mut self,
        counter: VarId,
        fault: Fault,
        roots: Roots,
        func: FuncId,
        span: Span,
    ) -> Vec<Op> {
        if !self.lower.checks.has(fault) {
            return Vec::new();
        }
        let var = self.lower.local_ghost("leaked", self.lower.machine.size_type(), func);
        let (count, leaked) = (self.read(counter), self.read(var));
        let cond = self.lower.exprs.and(count, leaked);
        let guard = Marker::Guard { fault, span, operands: Operands::Value(leaked) };
        vec![
            Op::Havoc { var, origin: HavocOrigin::LeakedObject(roots) },
            self.lower.marker(guard, cond, func),
        ]
    }

    /// One node of each cycle from which its function cannot return. Other cycles are assumed to end.
    fn endless_loops(&mut self) -> Vec<(NodeId, Span)> {
        let graph = &self.lower.graph;
        let successor = |node: usize, at: usize| {
            Some(graph.edges[*self.leaving.of(node).get(at)? as usize].dst.index())
        };
        let component = cfa::components(graph.len(), successor);
        let mut predecessors = vec![Vec::new(); graph.len()];
        graph.edges.iter().for_each(|edge| predecessors[edge.dst.index()].push(edge.src));
        let (mut returning, mut open) =
            (FxHashSet::default(), Vec::from_iter(self.lower.checks.returns.iter().copied()));
        while let Some(node) = open.pop() {
            returning.insert(node);
            open.append(&mut predecessors[node.index()]);
        }
        let (mut seen, mut endless) = (FxHashSet::default(), Vec::new());
        for edge in self.edges.iter().map(|&at| &graph.edges[at]) {
            let cycle = component[edge.src.index()];
            if cycle == component[edge.dst.index()]
                && seen.insert(cycle)
                && !returning.contains(&edge.src)
            {
                endless.push((edge.src, edge.span));
            }
        }
        if seen.len() > endless.len() && self.lower.checks.has(Fault::MemoryLeak) {
            self.lower
                .assumptions
                .push("after a leak, loops that have an exit can terminate".into());
        }
        endless
    }
}
