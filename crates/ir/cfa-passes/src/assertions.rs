// SPDX-License-Identifier: Apache-2.0
//! Keeps the code after an assertion of a false constant in the graph, so that its checks are listed.
//!
//! A branch that no execution takes leads there from the failure.

use cfa::{Builder, Module, NodeId, Op, Span};
use rustc_hash::FxHashSet;

use crate::Sites;

/// The failure of an assertion, after which an execution ends.
#[derive(Clone, Copy)]
pub struct Failure {
    /// The call site that marks the failure.
    pub site: NodeId,
    /// The node at which an execution would continue if the failure did not end it.
    pub next: NodeId,
    /// The source span of the assertion.
    pub span: Span,
}

/// Adds a branch that is never taken from each assertion failure to the code after it, if that code
/// has checks to which no other path leads. The checks after `assert(0)` thus stay in the graph.
pub(crate) fn keep_continuations(module: &mut Module, failures: &[Failure], sites: &Sites) {
    if failures.is_empty() {
        return;
    }
    let leaving = module.graph.leaving();
    let edges_from =
        |node: NodeId| leaving.of(node.index()).iter().map(|&at| &module.graph.edges[at as usize]);
    let new_nodes = |mut open: Vec<NodeId>, known: &FxHashSet<NodeId>| {
        let mut found = FxHashSet::default();
        while let Some(node) = open.pop() {
            if !known.contains(&node) && found.insert(node) {
                open.extend(edges_from(node).map(|edge| edge.dst));
            }
        }
        found
    };
    let calls = sites.calls.iter().map(|call| call.1);
    let named: FxHashSet<NodeId> = calls.chain(sites.labels.iter().map(|label| label.1)).collect();
    let may_have_check = |node: &NodeId| {
        named.contains(node) || edges_from(*node).any(|edge| may_be_checked(&edge.op))
    };

    let entries = module.funcs.iter().filter_map(|func| Some(func.body?.entry));
    let mut reached = new_nodes(entries.collect(), &FxHashSet::default());
    let (mut waiting, mut kept) = (failures.to_vec(), Vec::new());
    loop {
        let ready =
            Vec::from_iter(waiting.extract_if(.., |failure| reached.contains(&failure.site)));
        if ready.is_empty() {
            break;
        }
        for failure in ready {
            let cut_off = new_nodes(vec![failure.next], &reached);
            if cut_off.iter().any(may_have_check) {
                reached.extend(cut_off);
                kept.push(failure);
            }
        }
    }

    for Failure { site, next, span } in kept {
        Builder::at_node(module, site, leaving.of(site.index()), span, |code| {
            let (never, end) = (code.never(), code.fresh());
            code.branch(never, end);
            code.flow_to(next);
            code.current = end;
        });
    }
}

/// Whether an operation may be a check, get one, or lead to one.
fn may_be_checked(op: &Op) -> bool {
    !matches!(op, Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. })
}
