// SPDX-License-Identifier: Apache-2.0
//! Syntactic backward reachability. It is context-insensitive, hence an over-approximation.

use std::collections::BTreeSet;

use crate::ids::NodeId;
use crate::ir::{Edge, NO_BODY, NO_MODEL, ORDER_MATTERS, Op};
use crate::program::Program;

impl Program {
    /// The locations with an interprocedural path to `targets`, these included. An unsupported
    /// construct reaches every target if it may hide a call or, when some function's address is
    /// taken, a callback.
    pub fn leading_to(&self, targets: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        // Only functions whose addresses are taken are objects, and they have no size.
        let indirect = self.objects.iter().any(|object| object.size == 0);
        let mut before: Vec<Vec<NodeId>> = vec![Vec::new(); self.nodes.len()];
        let mut found = targets.clone();
        for edge in &self.edges {
            before[edge.dst.index()].push(edge.src);
            match &edge.op {
                Op::Call { callee, .. } => {
                    if let Some(body) = self.funcs[callee.index()].body {
                        before[body.entry.index()].push(edge.src);
                        before[edge.dst.index()].push(body.exit);
                    }
                }
                Op::Unsupported { .. } if self.may_call(edge, indirect) => {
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
            }
        }
        let mut open: Vec<NodeId> = found.iter().copied().collect();
        while let Some(node) = open.pop() {
            for &previous in &before[node.index()] {
                if found.insert(previous) {
                    open.push(previous);
                }
            }
        }
        found
    }

    /// Whether an unsupported construct may call into the program. `indirect` says whether any
    /// function's address is taken.
    fn may_call(&self, edge: &Edge, indirect: bool) -> bool {
        match &edge.op {
            // Preceding edges evaluate the arguments.
            Op::Unsupported { construct }
                if construct.ends_with(NO_BODY) || construct.ends_with(NO_MODEL) =>
            {
                indirect
            }
            // The following edges contain the calls.
            Op::Unsupported { construct } if **construct == *ORDER_MATTERS => false,
            Op::Unsupported { .. } => contains_call(self.text(edge.span)),
            _ => false,
        }
    }
}

/// Whether source text may contain a call or a jump in assembly.
fn contains_call(text: &str) -> bool {
    if text.is_empty() {
        // The text does not show the construct.
        return true;
    }
    let none = [
        "asm",
        "__asm",
        "__asm__",
        "volatile",
        "__volatile",
        "__volatile__",
        "sizeof",
        "return",
        "if",
        "while",
    ];
    text.match_indices('(').any(|(at, _)| {
        let before = text[..at].trim_end();
        let word = before
            .rsplit(|c: char| !c.is_alphanumeric() && c != '_' && c != '$')
            .next()
            .unwrap_or("");
        match word {
            "" => before.ends_with([')', ']', '}', '/']),
            word => !none.contains(&word),
        }
    })
}
