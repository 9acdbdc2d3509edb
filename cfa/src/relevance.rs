// SPDX-License-Identifier: Apache-2.0
//! Syntactic backward reachability. It is context-insensitive, hence an over-approximation.

use std::collections::BTreeSet;

use crate::Construct;
use crate::ids::NodeId;
use crate::ir::{Edge, Op};
use crate::program::Program;

impl Program {
    /// The destination of an edge and, for a call, the entry of the callee.
    pub fn followers(&self, edge: &Edge) -> impl Iterator<Item = NodeId> + use<> {
        let body = match edge.op {
            Op::Call { callee, .. } => self.func(callee).body,
            _ => None,
        };
        body.map(|body| body.entry).into_iter().chain([edge.dst])
    }

    /// The locations with an interprocedural path to `targets`, including the targets. An
    /// unsupported construct counts as leading to a target, except if it is known to execute no
    /// code of the program and only assertions are checked.
    pub fn leading_to(&self, targets: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        // Only functions whose addresses are taken are objects, and they have no size.
        let indirect = self.objects.iter().any(|object| object.size == 0);
        let may_fault = self.checked.checks_run_time_errors();
        let mut before: Vec<Vec<NodeId>> = vec![Vec::new(); self.nodes.len()];
        let mut found = targets.clone();
        for (end, start) in crate::cut_edges(&self.marks) {
            before[start.index()].push(end);
        }
        for edge in &self.edges {
            before[edge.dst.index()].push(edge.src);
            match &edge.op {
                Op::Call { callee, .. } => {
                    if let Some(body) = self.funcs[callee.index()].body {
                        before[body.entry.index()].push(edge.src);
                        before[edge.dst.index()].push(body.exit);
                    }
                }
                Op::Unsupported { construct } if may_fault || may_call(construct, indirect) => {
                    found.insert(edge.src);
                }
                Op::Unsupported { .. }
                | Op::Skip
                | Op::Assume { .. }
                | Op::Assign { .. }
                | Op::Havoc { .. } => {}
                Op::Load { .. }
                | Op::Store { .. }
                | Op::Alloc { .. }
                | Op::Free { .. }
                | Op::Zero { .. } => {}
                Op::Object(_) => crate::removed_by_passes(),
            }
        }
        crate::reachable(found, |node| before[node.index()].iter().copied()).into_iter().collect()
    }
}

/// Whether an unsupported construct may execute code of the program that is on no edge.
/// `indirect` says whether the address of some function is taken.
fn may_call(construct: &Construct, indirect: bool) -> bool {
    // The C library calls the program only through pointers.
    indirect
        || construct.may_interfere()
        || !matches!(construct.innermost(), Construct::UnmodelledCall(..))
}
