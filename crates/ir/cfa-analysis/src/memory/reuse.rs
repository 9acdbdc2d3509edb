// SPDX-License-Identifier: Apache-2.0
//! Where in a program an object may have the address of one whose lifetime has ended.
//!
//! That takes the end of one lifetime and then the start of another, or a `realloc`. So a program that
//! builds a list and then frees it compares no reused addresses.

use std::cell::OnceCell;

use cfa::{Adjacency, AllocKind, CopyShape, Edge, ExprId, ObjectOp, Op};
use fixedbitset::FixedBitSet;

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
    paths: OnceCell<Paths>,
    heap: OnceCell<FixedBitSet>,
    stack: OnceCell<FixedBitSet>,
}

impl Reuse {
    /// Whether an address in `storage` may have been used again when `id` is evaluated.
    pub(super) fn may_precede(&self, input: &Input<'_>, storage: Storage, id: ExprId) -> bool {
        let known = match storage {
            Storage::Heap => &self.heap,
            Storage::Stack => &self.stack,
        };
        let paths = self.paths.get_or_init(|| Paths::new(input));
        known.get_or_init(|| expressions_after_reuse(input, paths, storage)).contains(id.index())
    }
}

fn expressions_after_reuse(input: &Input<'_>, paths: &Paths, storage: Storage) -> FixedBitSet {
    let edges = || input.edges.iter().map(|&(_, edge)| edge);
    let after_end = paths.nodes_after(edges().filter(|edge| storage.may_end_from(&edge.op)));
    let reuses = |edge: &&Edge| match edge.op.as_object() {
        Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. }) => storage == Storage::Heap,
        _ => {
            Storage::allocated_by(&edge.op) == Some(storage) && after_end.contains(edge.src.index())
        }
    };
    let after_reuse = paths.nodes_after(edges().filter(reuses));
    let has_threads = input.module.has_threads();
    let later = edges().filter(|edge| has_threads || after_reuse.contains(edge.src.index()));
    let exprs = &input.module.exprs;
    let mut found = FixedBitSet::with_capacity(exprs.len());
    found.extend(later.flat_map(|edge| edge.op.operands()).map(|id| id.index()));
    // Operands have smaller ids than their users.
    for index in (0..exprs.len()).rev() {
        if found.contains(index) {
            found.extend(exprs.operands(ExprId::new(index)).map(|id| id.index()));
        }
    }
    found
}

/// The successors of each node, by the kind of step.
struct Paths {
    nodes: usize,
    within_function: Adjacency,
    calls: Adjacency,
    returns: Adjacency,
}

impl Paths {
    fn new(Input { module, edges, .. }: &Input<'_>) -> Self {
        let (mut within_function, mut calls, mut returns) = (Vec::new(), Vec::new(), Vec::new());
        for (_, edge) in edges {
            within_function.push((edge.src, edge.dst));
            if let Op::Call { callee, .. } = edge.op
                && let Some(body) = module.funcs[callee.index()].body
            {
                calls.push((edge.src, body.entry));
                returns.push((body.exit, edge.dst));
            }
        }
        let nodes = module.graph.len();
        let [within_function, calls, returns] = [within_function, calls, returns].map(|pairs| {
            Adjacency::with_items(nodes, pairs.iter().map(|(from, to)| (from.index(), to.index())))
        });
        Self { nodes, within_function, calls, returns }
    }

    /// The nodes that may follow one of the edges `first`. A path may return to any caller of the
    /// function in which it starts, but a call that it makes returns to its own site.
    fn nodes_after<'e>(&self, first: impl Iterator<Item = &'e Edge>) -> FixedBitSet {
        let in_callers =
            self.reachable(first.map(|edge| edge.dst.index()).collect(), &self.returns);
        self.reachable(in_callers.ones().collect(), &self.calls)
    }

    /// The nodes that are reachable from the `open` ones by steps within functions and by `jumps`.
    fn reachable(&self, mut open: Vec<usize>, jumps: &Adjacency) -> FixedBitSet {
        let mut found = FixedBitSet::with_capacity(self.nodes);
        while let Some(node) = open.pop() {
            if !found.put(node) {
                let successors = self.within_function.of(node).iter().chain(jumps.of(node));
                open.extend(successors.map(|&next| next as usize));
            }
        }
        found
    }
}
