// SPDX-License-Identifier: Apache-2.0
//! The variables of all expressions, computed in one pass. Large expressions that many edges share
//! make a traversal for each edge too slow.

use std::ops::Range;

use cfa::{ExprId, ExprKind, Op, Program, VarId};

pub(crate) struct Variables {
    /// The sorted variable sets of the expressions, stored one after the other.
    pool: Vec<VarId>,
    /// For each expression, the range of `pool` that holds its variables.
    sets: Vec<Range<u32>>,
}

impl Variables {
    pub(crate) fn new(program: &Program) -> Self {
        let exprs = &program.exprs;
        let mut result = Self { pool: Vec::new(), sets: Vec::with_capacity(exprs.len()) };
        let mut union = Vec::new();
        // Operands precede their uses.
        for id in exprs.ids() {
            union.clear();
            let mut largest = 0..0;
            if let ExprKind::Var(var) = exprs.get(id).kind {
                union.push(var);
            }
            for operand in exprs.operands(id) {
                union.extend_from_slice(result.of(operand));
                if result.of(operand).len() > largest.len() {
                    largest = result.sets[operand.index()].clone();
                }
            }
            union.sort_unstable();
            union.dedup();
            if union.len() > largest.len() {
                largest = result.pool.len() as u32..(result.pool.len() + union.len()) as u32;
                result.pool.extend_from_slice(&union);
            }
            result.sets.push(largest);
        }
        result
    }

    pub(crate) fn of(&self, id: ExprId) -> &[VarId] {
        let set = &self.sets[id.index()];
        &self.pool[set.start as usize..set.end as usize]
    }

    /// The variables that an operation reads, possibly repeated.
    pub(crate) fn read_by(&self, op: &Op) -> impl Iterator<Item = VarId> + use<'_> {
        op.operands().into_iter().flat_map(|id| self.of(id).iter().copied())
    }
}
