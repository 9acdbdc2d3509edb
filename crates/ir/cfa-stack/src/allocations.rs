// SPDX-License-Identifier: Apache-2.0
//! The guards of `alloca` and of variable-length arrays.

use cfa::{BinOp, ExprId, FuncId, Mark, Module, Op, Operands, Scope, Sites};

use crate::budget::Budget;
use crate::frames::Allocation;
use crate::{Frames, Prologues, exceeds};

/// The bytes by which an allocation may be rounded up, apart from an alignment that it asks for.
const PADDING: u64 = 32;

/// Compares the size of each allocation with its share, and with all that can be left of the stack.
pub(crate) fn guard(
    module: &mut Module,
    frames: &Frames,
    sites: &Sites,
    budget: &Budget<'_>,
    prologues: &mut Prologues,
) {
    if frames.allocations.is_empty() {
        return;
    }
    let (leaving, mut insertions) = (module.graph.leaving(), Vec::new());
    for (&func, allocations) in &frames.allocations {
        // gcc keeps the arrays of a block that also calls `alloca`.
        let keeps_memory = allocations.iter().any(|allocation| allocation.is_alloca);
        // One iteration stands for all of a loop with a contract.
        let has_cut_loop = sites.marks.iter().any(|(mark, node, _)| {
            *mark == Mark::IterationStart && module.graph.func(*node) == func
        });
        let left = budget.most_left(func).map(|left| left.saturating_sub(frames.of(func).least));
        for &Allocation { edge, size, .. } in allocations {
            let cfa::Edge { src, dst, span, .. } = module.graph.edges[edge];
            let successors = |node: cfa::NodeId| {
                leaving.of(node.index()).iter().map(|&at| module.graph.edges[at as usize].dst)
            };
            let accumulates = keeps_memory && cfa::reachable([dst], successors).contains(&src);
            let padding = PADDING + module.alignments.get(&edge).copied().unwrap_or(0);
            let share = budget.share_of_allocation(func);
            let (may_overflow, update) = if keeps_memory && has_cut_loop {
                (module.exprs.truth_const(true), None)
            } else if accumulates {
                let (cond, update) = add_to_total(module, func, size, [share, padding], prologues);
                (cond, Some(update))
            } else {
                (exceeds(module, size, share.saturating_sub(padding)), None)
            };
            let overflows = exceeds(module, size, left.unwrap_or(u64::MAX));
            let mut ops =
                crate::guards(module, span, [overflows, may_overflow], Operands::Value(size));
            ops.extend(update);
            insertions.push((edge, ops));
        }
    }
    for (edge, ops) in insertions {
        crate::insert_before(module, edge, ops);
    }
}

/// Gives `func` a ghost variable for the sum of an allocation in a loop. Returns the condition that the sum may
/// exceed its `share` after the next `size`, and the operation that adds it.
fn add_to_total(
    module: &mut Module,
    func: FuncId,
    size: ExprId,
    [share, padding]: [u64; 2],
    prologues: &mut Prologues,
) -> (ExprId, Op) {
    let var = module.ghost("allocated", module.machine.size_type(), Scope::Local(func));
    let entry = module.funcs[func.index()].body.expect("it allocates").entry;
    prologues.entry(entry).or_default().push(Op::Assign { var, value: module.word(0) });
    // Two bounds on single variables are easier to prove than one on their sum.
    let (total, half) = (module.read(var), (share / 2).saturating_sub(padding));
    let (is_large, is_full) = (exceeds(module, size, half), exceeds(module, total, half));
    let padding = module.word(padding.into());
    let padded = module.exprs.binary(BinOp::Add, size, padding);
    let value = module.exprs.binary(BinOp::Add, total, padded);
    (module.exprs.or(is_large, is_full), Op::Assign { var, value })
}
