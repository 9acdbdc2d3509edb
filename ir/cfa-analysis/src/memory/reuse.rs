// SPDX-License-Identifier: Apache-2.0
//! Where in a program an object may have the address of one whose lifetime has ended.
//!
//! That takes the end of one lifetime and then the start of another, or a `realloc`. So a program that
//! builds a list and then frees it compares no reused addresses.

use std::cell::OnceCell;

use cfa::objects::CopyShape;
use cfa::{AllocKind, Edge, ExprId, NodeId, ObjectOp, Op};
use rustc_hash::{FxHashMap, FxHashSet};

use super::Input;

/// A part of memory whose addresses are used again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Storage {
    /// The objects of `malloc`, and those that the library hands out and takes back.
    Heap,
    /// Locals, and the objects of `alloca`.
    Stack,
}

impl Storage {
    /// The storage in which `op` starts a lifetime, if it does.
    fn allocated_by(op: &Op) -> Option<Self> {
        match (op, op.as_object()) {
            (Op::Alloc { kind: AllocKind::Stack | AllocKind::VariableLength, .. }, _)
            | (_, Some(ObjectOp::StorageLive(_))) => Some(Self::Stack),
            (Op::Alloc { .. }, _) => Some(Self::Heap),
            _ => None,
        }
    }

    /// Whether a lifetime in this storage may end at `op` or at some time after it.
    fn may_end_from(self, op: &Op) -> bool {
        match self {
            Self::Heap => {
                matches!(op, Op::Free { .. }) || matches!(op.as_object(), Some(ObjectOp::Close(_)))
            }
            // The ends of locals are marked only if they are checked.
            Self::Stack => Self::allocated_by(op) == Some(self),
        }
    }
}

/// The expressions that may follow the reuse of an address, computed on demand for each storage.
#[derive(Default)]
pub(super) struct Reuse {
    heap: OnceCell<FxHashSet<ExprId>>,
    stack: OnceCell<FxHashSet<ExprId>>,
}

impl Reuse {
    /// Whether an address in `storage` may have been used again when `id` is evaluated.
    pub(super) fn may_precede(&self, input: &Input<'_>, storage: Storage, id: ExprId) -> bool {
        let known = match storage {
            Storage::Heap => &self.heap,
            Storage::Stack => &self.stack,
        };
        known.get_or_init(|| expressions_after_reuse(input, storage)).contains(&id)
    }
}

fn expressions_after_reuse(input: &Input<'_>, storage: Storage) -> FxHashSet<ExprId> {
    let edges = || input.edges.iter().map(|&(_, edge)| edge);
    let after_end = nodes_after(input, edges().filter(|edge| storage.may_end_from(&edge.op)));
    let reuses = |edge: &&Edge| match edge.op.as_object() {
        Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }) => storage == Storage::Heap,
        _ => Storage::allocated_by(&edge.op) == Some(storage) && after_end.contains(&edge.src),
    };
    let after_reuse = nodes_after(input, edges().filter(reuses));
    let has_threads = input.module.has_threads();
    let later = edges().filter(|edge| has_threads || after_reuse.contains(&edge.src));
    cfa::reachable(later.flat_map(|edge| edge.op.operands()), |id| input.module.exprs.operands(id))
}

/// The nodes that may follow one of the edges `first`. A path may return to any caller of the
/// function in which it starts, but a call that it makes returns to its own site.
fn nodes_after<'e>(input: &Input<'_>, first: impl Iterator<Item = &'e Edge>) -> FxHashSet<NodeId> {
    let (module, leaving) = (input.module, input.module.graph.leaving());
    let edges_of =
        |node: NodeId| leaving.of(node.index()).iter().map(|&at| &module.graph.edges[at as usize]);
    let callee = |edge: &Edge| match edge.op {
        Op::Call { callee, .. } => module.funcs[callee.index()].body,
        _ => None,
    };
    let mut returns: FxHashMap<NodeId, Vec<NodeId>> = FxHashMap::default();
    for &(_, edge) in &input.edges {
        if let Some(body) = callee(edge) {
            returns.entry(body.exit).or_default().push(edge.dst);
        }
    }
    let in_callers = cfa::reachable(first.map(|edge| edge.dst), |node| {
        edges_of(node).map(|edge| edge.dst).chain(returns.get(&node).into_iter().flatten().copied())
    });
    cfa::reachable(in_callers, |node| {
        edges_of(node).flat_map(|edge| [edge.dst, callee(edge).map_or(edge.dst, |body| body.entry)])
    })
}
