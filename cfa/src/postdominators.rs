// SPDX-License-Identifier: Apache-2.0
//! Post-dominators (Cooper, Harvey and Kennedy, 2001) and control dependence (Ferrante, Ottenstein
//! and Warren, 1987).

use petgraph::algo::dominators;
use petgraph::graph::DiGraph;
use rustc_hash::FxHashSet;

use crate::ids::NodeId;
use crate::program::Program;
use crate::scc::components;

/// The post-dominator trees of all functions, indexed by node.
pub struct Postdominators {
    /// The immediate post-dominator; `None` if it is the virtual exit.
    pub immediate: Vec<Option<NodeId>>,
    /// The branches on which each node is control dependent.
    pub control_dependences: Vec<Vec<NodeId>>,
    /// One node of each terminal strongly connected component other than a function exit.
    pub sinks: Vec<NodeId>,
}

impl Postdominators {
    /// Analyses all functions.
    pub fn new(program: &Program) -> Self {
        let count = program.nodes.len();
        let successor = |node: usize, at: usize| {
            Some(program.edge(*program.nodes[node].leaving.get(at)?).dst.index())
        };
        let component = components(count, successor);
        let leaves = |node: NodeId| {
            let edges = program.node(node).leaving.iter();
            edges
                .map(|&id| program.edge(id).dst)
                .any(|to| component[to.index()] != component[node.index()])
        };
        let open =
            program.node_ids().filter(|&node| leaves(node)).map(|node| component[node.index()]);
        let mut passed: FxHashSet<u32> = open.collect();
        let exits: FxHashSet<NodeId> =
            program.funcs.iter().filter_map(|func| Some(func.body?.exit)).collect();
        let mut ends = Vec::new();
        let mut sinks = Vec::new();
        // The first node of a cycle in reverse post-order is the head of its loop.
        let mut order: Vec<NodeId> = program.node_ids().collect();
        order.sort_by_key(|&node| program.node(node).rpo);
        for node in order {
            if passed.insert(component[node.index()]) {
                ends.push(node.index());
                if !exits.contains(&node) {
                    sinks.push(node);
                }
            }
        }
        // The reversed graph is rooted at a virtual exit, whose index is `count`.
        let mut reversed = DiGraph::<(), (), usize>::default();
        let edges = program.edges.iter().map(|edge| (edge.dst.index(), edge.src.index()));
        reversed.extend_with_edges(edges.chain(ends.into_iter().map(|end| (count, end))));
        let tree = dominators::simple_fast(&reversed, count.into());
        let parent = |node: usize| {
            tree.immediate_dominator(node.into()).expect("every node reaches a sink").index()
        };
        let parents: Vec<usize> = (0..count).map(parent).collect();
        let mut control_dependences = vec![Vec::new(); count];
        for node in program.node_ids().filter(|&node| program.node(node).leaving.len() == 2) {
            for &id in &program.node(node).leaving {
                let mut at = program.edge(id).dst.index();
                while at != parents[node.index()] && at != count {
                    if control_dependences[at].last() != Some(&node) {
                        control_dependences[at].push(node);
                    }
                    at = parents[at];
                }
            }
        }
        let immediate = parents.iter().map(|&at| (at < count).then(|| NodeId::new(at))).collect();
        Postdominators { immediate, control_dependences, sinks }
    }
}
