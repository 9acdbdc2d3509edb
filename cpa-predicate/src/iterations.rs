// SPDX-License-Identifier: Apache-2.0
//! Partitioning by loop iteration within a block.
//!
//! If blocks do not end at every loop head, they span several iterations (Wendler, 2010, section
//! 3.2). Wendler merges all iterations at a location. Here they are partitioned until the loop
//! exits, which keeps blocks acyclic for merging and interpolation. The abstraction locations are
//! the same, because block length is that of the longest path.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::ir::Op;
use cfa::{FuncId, NodeId, Program};
use cpa_core::Step;

/// Visit counts of the enclosing loop heads since the start of the block.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Iterations(Option<Rc<BTreeMap<NodeId, u32>>>);

/// Counts loop iterations in one program.
pub(crate) struct IterationCounter {
    /// The locations of each loop, by head.
    bodies: BTreeMap<NodeId, BTreeSet<NodeId>>,
}

impl IterationCounter {
    pub(crate) fn new(program: &Program) -> Self {
        let bodies = program
            .loops
            .loops
            .iter()
            .map(|l| (l.head, l.body.iter().copied().collect()))
            .collect();
        Self { bodies }
    }

    /// The counts after a step; leaving a loop drops its counter.
    pub(crate) fn after(&self, counts: &Iterations, program: &Program, step: Step) -> Iterations {
        let node = step.destination(program);
        let here = program.node(node).func;
        let left: Option<FuncId> = match (step, &program.edge(step.edge()).op) {
            (Step::Leave(_), Op::Call { callee, .. }) => Some(*callee),
            _ => None,
        };
        let stays = |head: NodeId| {
            let func = program.node(head).func;
            left != Some(func) && (func != here || self.bodies[&head].contains(&node))
        };
        let visit = self.bodies.contains_key(&node);
        let kept = counts.0.as_ref().is_none_or(|known| known.keys().all(|&head| stays(head)));
        if kept && !visit {
            return counts.clone();
        }
        let mut known: BTreeMap<NodeId, u32> = counts.0.as_deref().cloned().unwrap_or_default();
        known.retain(|&head, _| stays(head));
        if visit {
            *known.entry(node).or_default() += 1;
        }
        Iterations((!known.is_empty()).then(|| Rc::new(known)))
    }
}
