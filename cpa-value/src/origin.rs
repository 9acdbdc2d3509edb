// SPDX-License-Identifier: Apache-2.0
//! Static equalities between variables and memory cells: after `t = p->state; [t == 3]`, the cell
//! `p->state` is 3.
//!
//! Conditions never read memory, so only these equalities let an assumption constrain a cell. One
//! holds if the unique path from the load to the assumption has no store and leaves the address
//! unchanged.

use std::collections::BTreeSet;

use cfa::{EdgeId, ExprId, ExprKind, Op, Program, RegionId, VarId};
use rustc_hash::FxHashMap;

/// The maximum number of edges searched backwards from an assumption for the loads of its
/// variables.
const STEPS: usize = 64;

/// The fact that `var` was loaded from `addr` and still equals `*addr`, so that a test of `var`
/// also tells the value in memory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Origin {
    pub(crate) var: VarId,
    pub(crate) addr: ExprId,
    pub(crate) region: RegionId,
}

/// For each assume edge, the equalities `var == *addr` that hold before it.
#[derive(Debug)]
pub(crate) struct Origins(FxHashMap<EdgeId, Vec<Origin>>);

impl Origins {
    pub(crate) fn new(program: &Program) -> Self {
        let mut all = FxHashMap::default();
        for edge in program.edge_ids() {
            let Op::Assume { cond, .. } = program.edge(edge).op else { continue };
            let found = before(program, edge);
            let read = program.exprs.vars(cond);
            if found.iter().any(|origin| read.contains(&origin.var)) {
                all.insert(edge, found);
            }
        }
        Origins(all)
    }

    /// The equalities `var == *addr` that hold before the assumption `edge`; empty unless its
    /// condition reads one of their variables.
    pub(crate) fn of(&self, edge: EdgeId) -> &[Origin] {
        self.0.get(&edge).map_or(&[], Vec::as_slice)
    }
}

/// Finds the equalities `var == *addr` that hold before the assumption `edge`, by walking backwards
/// while the predecessor is unique.
fn before(program: &Program, edge: EdgeId) -> Vec<Origin> {
    let mut found = Vec::new();
    // The variables assigned between the current location and the assumption.
    let mut written = BTreeSet::new();
    // Variables at the assumption, and those that they are copies of.
    let mut copies: Vec<(VarId, VarId)> = Vec::new();
    let mut at = program.edge(edge).src;
    for _ in 0..STEPS {
        let [only] = program.node(at).entering[..] else { break };
        match program.edge(only).op {
            Op::Skip | Op::Assume { .. } => {}
            Op::Assign { var, value } => {
                let source = match program.exprs.get(value).kind {
                    ExprKind::Var(source) if program.var(source).ty == program.var(var).ty => {
                        Some(source)
                    }
                    _ => None,
                };
                if !written.contains(&var) {
                    copies.push((var, var));
                }
                match source {
                    Some(source) => copies
                        .iter_mut()
                        .filter(|(_, now)| *now == var)
                        .for_each(|(_, now)| *now = source),
                    None => copies.retain(|(_, now)| *now != var),
                }
                written.insert(var);
            }
            Op::Load { var, addr, region } => {
                if !written.contains(&var) {
                    copies.push((var, var));
                }
                written.insert(var);
                let fixed = program.exprs.vars(addr).iter().all(|var| !written.contains(var));
                let loaded = copies.iter().filter(|(_, now)| fixed && *now == var);
                found.extend(loaded.map(|&(var, _)| Origin { var, addr, region }));
                copies.retain(|(_, now)| *now != var);
            }
            Op::Havoc { var, .. } => {
                copies.retain(|(_, now)| *now != var);
                written.insert(var);
            }
            Op::Store { .. }
            | Op::Zero { .. }
            | Op::Alloc { .. }
            | Op::Free { .. }
            | Op::Call { .. }
            | Op::Unsupported { .. } => break,
            Op::Object(_) => cfa::removed_by_passes(),
        }
        at = program.edge(only).src;
    }
    found
}
