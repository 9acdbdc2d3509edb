// SPDX-License-Identifier: Apache-2.0
//! Runs an analysis on a program in which each load gives any value.
//!
//! Whether a driver takes a lock twice usually depends on a few variables, although most of its code works on memory.
//! Without loads and stores, the slice for such a property is much smaller, and a refinement cannot choose to track
//! addresses. The abstraction includes all executions, so it gives proofs. Its counterexamples are not reported.

use cfa::{Construct, HavocOrigin, NodeId, Op, Program};
use cpa_core::{Cx, Engine, Outcome, Reason, Statistics, Verdict};

use crate::verifier::SLICED_EDGE_COST;
use crate::{Config, Error, Task};

/// An analysis of the abstraction.
pub(super) struct WithoutMemory(Box<dyn Engine>);

impl WithoutMemory {
    pub(super) fn new(task: &Task) -> Result<Self, Error> {
        steps::charge(SLICED_EDGE_COST, task.program.edges.len());
        let targets = &task.targets - &unsupported_accesses(&task.program).collect();
        let program = without_memory(&task.program).slice(&targets).program;
        let config = Config { ignores_memory: false, ..task.config.clone() };
        super::build(&Task { program, targets, config, ..task.clone() }).map(Self)
    }
}

/// The targets before the accesses that are not supported. The abstraction includes whatever such an access does, so
/// its proofs settle these targets without showing that they are unreachable.
pub(crate) fn unsupported_accesses(program: &Program) -> impl Iterator<Item = NodeId> {
    let accesses =
        program.checked.unsupported.iter().filter(|it| matches!(it.0, Construct::Access(_)));
    accesses.filter_map(|&(_, point, _)| program.locate(point))
}

fn without_memory(program: &Program) -> Program {
    let mut abstraction = Program { is_exact: false, ..program.clone() };
    let origin = HavocOrigin::Unmodelled { what: "the contents of memory".into() };
    for edge in &mut abstraction.edges {
        edge.op = match edge.op {
            Op::Load { var, .. }
            | Op::Alloc { var, .. }
            | Op::Havoc { var, origin: HavocOrigin::LeakedObject(_) } => {
                Op::Havoc { var, origin: origin.clone() }
            }
            Op::Store { .. }
            | Op::Zero { .. }
            | Op::Free { .. }
            | Op::Unsupported { construct: Construct::Access(_) } => Op::Skip,
            _ => continue,
        };
    }
    abstraction
}

impl Engine for WithoutMemory {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let outcome = self.0.run(cx);
        match outcome.verdict() {
            Verdict::True | Verdict::Unknown(Reason::Stopped(_)) => outcome,
            // An unsupported construct may be reached only because of the abstraction, too.
            Verdict::False(_) | Verdict::Unknown(_) => Outcome::unknown(Reason::Imprecise(
                "the property is not proved without the contents of memory".into(),
            )),
        }
    }

    fn statistics(&self) -> Statistics {
        self.0.statistics()
    }
}
