// SPDX-License-Identifier: Apache-2.0
//! The operations that a call may perform, and the calls that may perform an operation.

use std::collections::BTreeSet;

use cfa::{FuncId, Module, RawGraph};

use super::OpEffect;
use crate::CallGraph;

/// Some edges of a module, grouped by function, with the call graph that they form. Edges are given
/// by their indices.
pub struct Bodies {
    edges: Vec<Vec<usize>>,
    call_graph: CallGraph,
}

impl Bodies {
    /// Groups the `edges` of a `graph` over the entities of `module`, and keeps their order.
    pub fn new(module: &Module, graph: &RawGraph, edges: impl IntoIterator<Item = usize>) -> Self {
        let (mut bodies, mut calls) = (vec![Vec::new(); module.funcs.len()], Vec::new());
        for at in edges {
            let edge = &graph.edges[at];
            let func = graph.func(edge.src);
            bodies[func.index()].push(at);
            calls.extend(OpEffect::of(&edge.op).callee.map(|callee| (func, callee)));
        }
        Self { call_graph: CallGraph::from_calls(bodies.len(), calls), edges: bodies }
    }

    /// The call graph.
    pub fn call_graph(&self) -> &CallGraph {
        &self.call_graph
    }

    /// The edges of a function.
    pub fn of(&self, func: FuncId) -> &[usize] {
        &self.edges[func.index()]
    }

    /// The edges of all functions.
    pub fn all(&self) -> impl Iterator<Item = usize> + Clone {
        self.edges.iter().flatten().copied()
    }

    /// The functions that some `edges` of `graph` may call, directly or not.
    pub fn callees(&self, graph: &RawGraph, edges: &[usize]) -> BTreeSet<FuncId> {
        self.call_graph.reachable(direct_callees(graph, edges))
    }

    /// The edges of all [callees](Self::callees) of some `edges`.
    pub fn called_edges(&self, graph: &RawGraph, edges: &[usize]) -> Vec<usize> {
        self.callees(graph, edges).into_iter().flat_map(|func| self.of(func)).copied().collect()
    }

    /// The functions that may take an edge for which `is_wanted` holds, themselves or in a callee.
    /// Takes linear time.
    pub fn functions_with(&self, is_wanted: impl Fn(usize) -> bool) -> BTreeSet<FuncId> {
        let all = (0..self.edges.len()).map(FuncId::new);
        self.call_graph.reaching(all.filter(|&func| self.of(func).iter().any(|&at| is_wanted(at))))
    }
}

/// The function that each call among the `edges` of `graph` names.
pub fn direct_callees(graph: &RawGraph, edges: &[usize]) -> impl Iterator<Item = FuncId> {
    edges.iter().filter_map(|&at| OpEffect::of(&graph.edges[at].op).callee)
}
