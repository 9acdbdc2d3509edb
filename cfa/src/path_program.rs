// SPDX-License-Identifier: Apache-2.0
//! Path programs: what is left of a program when only the edges of one path may be taken (Beyer, Henzinger, Majumdar,
//! Rybalchenko, *Path Invariants*, 2007).
//!
//! An edge that is not on the path leads to a new location without leaving edges and does nothing. Locations, edges and
//! variables keep their numbers, so a run of the path program to a location of the program is a run of the program, and
//! the path itself is one of the path program's. Loops of the path stay loops, so it stands for all paths along its edges.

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

    /// Only the given edges can be taken any more; the loops are to be found anew.
    pub(crate) fn cut(&mut self, edges: &BTreeSet<EdgeId>) {
        let mut ends: BTreeMap<FuncId, NodeId> = BTreeMap::new();
        for id in self.edge_ids().filter(|id| !edges.contains(id)) {
            let func = self.node(self.edge(id).src).func;
            let nodes = &mut self.nodes;
            let end = *ends.entry(func).or_insert_with(|| {
                let rpo = u32::try_from(nodes.len()).expect("fewer than 2^32 nodes");
                nodes.push(Node { func, rpo, leaving: Vec::new(), entering: Vec::new() });
                NodeId::new(nodes.len() - 1)
            });
            self.redirect(id, end);
            let edge = &mut self.edges[id.index()];
            // The two sides of a branch stay complementary.
            if !matches!(edge.op, Op::Assume { .. }) {
                edge.op = Op::Skip;
            }
        }
    }

    /// An edge arrives elsewhere.
    pub(crate) fn redirect(&mut self, id: EdgeId, to: NodeId) {
        let from = std::mem::replace(&mut self.edges[id.index()].dst, to);
        self.nodes[from.index()].entering.retain(|entering| *entering != id);
        self.nodes[to.index()].entering.push(id);
    }
}
