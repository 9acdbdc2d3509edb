// SPDX-License-Identifier: Apache-2.0
//! From where control flow leads to given locations, whatever the data.
//!
//! An analysis need not leave a location from which no target can be reached: cutting there is a slice of the program that
//! keeps every path to a target. Calls and returns are not matched, so the answer may contain too many locations, never too
//! few.

use std::collections::BTreeSet;

use crate::ids::NodeId;
use crate::ir::{Edge, NO_BODY, NO_MODEL, ORDER_MATTERS, Op};
use crate::program::Program;

impl Program {
    /// The locations from which some path along the edges leads to one of `targets`, the targets included. A path may enter
    /// a called function, pass over the call, and return from a function to each of its call sites. What is not supported
    /// leads to every target if it may execute a part of the program that stands on no edge: if its text may contain a
    /// call, or, where the address of some function is taken, if it calls a function without body, which may call back.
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

    /// Whether an unsupported construct may execute functions of the program. `indirect`: whether somebody can know their
    /// addresses.
    fn may_call(&self, edge: &Edge, indirect: bool) -> bool {
        match &edge.op {
            // The arguments stand on the edges before.
            Op::Unsupported { construct }
                if construct.ends_with(NO_BODY) || construct.ends_with(NO_MODEL) =>
            {
                indirect
            }
            // The calls stand on the edges behind.
            Op::Unsupported { construct } if **construct == *ORDER_MATTERS => false,
            Op::Unsupported { .. } => contains_call(self.text(edge.span)),
            _ => false,
        }
    }
}

/// Whether a text may contain a call, or assembly that jumps: there is a parenthesis behind something that may be a function.
fn contains_call(text: &str) -> bool {
    if text.is_empty() {
        // What it stands for is not in the text.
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
