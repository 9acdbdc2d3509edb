// SPDX-License-Identifier: Apache-2.0
//! Path programs (Beyer, Henzinger, Majumdar and Rybalchenko, *Path Invariants*, 2007).
//!
//! Edges off the path are redirected to a sink. Ids are preserved, so every execution of the path
//! program to an original location is an execution of the program.

use std::collections::{BTreeMap, BTreeSet};

use crate::ids::{EdgeId, FuncId, NodeId};
use crate::ir::{Node, Op};
use crate::loops::Loops;
use crate::program::Program;

impl Program {
    /// The program in which only the given edges can be taken.
    pub fn path_program(&self, edges: &BTreeSet<EdgeId>) -> Program {
        let mut program = self.clone();
        program.cut(edges);
        program.loops = Loops::find(&program);
        program
    }

    /// Disables all edges that are not in `edges`, by redirecting them to a new dead-end node of
    /// their function. The caller must recompute the loops.
    pub(crate) fn cut(&mut self, edges: &BTreeSet<EdgeId>) {
        let mut ends: BTreeMap<FuncId, NodeId> = BTreeMap::new();
        for id in self.edge_ids().filter(|id| !edges.contains(id)) {
            let func = self.node(self.edge(id).src).func;
            let nodes = &mut self.nodes;
            let end = *ends.entry(func).or_insert_with(|| {
                let rpo = u32::try_from(nodes.len()).expect("fewer than 2^32 nodes");
                nodes.push(Node::new(func, rpo));
                NodeId::new(nodes.len() - 1)
            });
            let edge = &mut self.edges[id.index()];
            edge.dst = end;
            // The two sides of a branch stay complementary.
            if !matches!(edge.op, Op::Assume { .. }) {
                edge.op = Op::Skip;
            }
            self.nodes[end.index()].entering.push(id);
        }
        for (at, node) in self.nodes.iter_mut().enumerate() {
            node.entering.retain(|id| self.edges[id.index()].dst.index() == at);
        }
    }

    /// Changes the destination of an edge.
    pub(crate) fn redirect(&mut self, id: EdgeId, to: NodeId) {
        let from = std::mem::replace(&mut self.edges[id.index()].dst, to);
        self.nodes[from.index()].entering.retain(|entering| *entering != id);
        self.nodes[to.index()].entering.push(id);
    }
}
