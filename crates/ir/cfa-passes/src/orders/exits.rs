// SPDX-License-Identifier: Apache-2.0
//! Operands that follow one which may end the process, or jump away.
//!
//! ```c
//! use(checked(index), table[index]);
//! ```
//!
//! gcc reads the table before `checked` can call `exit`. So the right operand is also evaluated first, on a branch that
//! ends after it. The operands do not affect each other, so the other branch covers all that follows.

use cfa::{HavocOrigin, Op};

use super::{Orders, Resolution, Unsequenced};

impl Orders<'_> {
    /// Accounts for the order in which the right operand of `pair` comes first, if the left one may end the process.
    /// Unless the pair `is_checked`, that order is excluded by an assumption.
    pub(super) fn resolve_exit(&mut self, pair: &Unsequenced, is_checked: bool) {
        let Unsequenced { node, ref left, ref right, span, .. } = *pair;
        if right.edges.is_empty()
            || pair.departures.iter().all(|&at| self.dead[at])
                && self.operand(left).called.callees.is_disjoint(&self.sequencing.exiting)
        {
            return;
        }
        if !is_checked {
            self.assumed.exits_come_first = true;
            return;
        }
        // A conflict has had its other order analysed already, or is an open check.
        let resolution = self.resolutions.get(&right.edges);
        if resolution.is_some_and(|&it| it != Resolution::Permuted)
            || !self.dead[right.edges.clone()].contains(&false)
            || only_allocates(self.module.graph.edges[right.edges.clone()].iter().map(|it| &it.op))
        {
            return;
        }
        self.neighbours.update(&self.module.graph);
        let func = self.module.graph.func(node);
        let end = self.module.funcs[func.index()].body.map(|body| body.exit);
        let (_, written) = self.variables(&Vec::from_iter(left.edges.clone()));
        let piece = self.piece(left.end, right.end, end);
        let Some(piece) = piece.filter(|it| self.variables(&it.edges).0.is_disjoint(&written))
        else {
            return self.leave_open(node, span);
        };
        let next = self.neighbours.split(&mut self.module.graph, node);
        let (early, original) = self.choice(node, func, HavocOrigin::EarlyOperand, span);
        self.copy_of(&piece, early, func, span);
        self.module.graph.edge(original, next, Op::Skip, span);
        self.resolutions.insert(right.edges.clone(), Resolution::RightFirst);
    }
}

/// Whether the `operations` of an operand are a call such as `malloc(8)`, which has no check.
fn only_allocates<'o>(mut operations: impl Iterator<Item = &'o Op> + Clone) -> bool {
    let is_allocation = |op: &Op| matches!(op, Op::Alloc { .. });
    operations.clone().any(is_allocation)
        && operations.all(|op| {
            is_allocation(op)
                || matches!(op, Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. })
        })
}
