// SPDX-License-Identifier: Apache-2.0
//! The interval prover: tries fixpoint strategies in order and exports the invariants of a proof.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{Assurance, Cx, Engine, Invariants, Outcome, Reason, Statistics, Stop, Verdict};

use crate::fixpoint::{Fixpoint, Proof, Solver, factors};
use crate::state::IntervalState;
use crate::trace_partitioning::Propagator;
use crate::transfer::Transfer;
use crate::zonotope_fixpoint::ZonotopeFixpoint;

/// A method of finding inductive states at loop heads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strategy {
    /// Widening and narrowing with trace partitioning.
    Widening,
    /// The same, subdividing the operands of nonlinear floating-point operations, if there are any.
    SubdivideFactors,
    /// Zonotopes whose old noise symbols are condensed after this many iterations.
    Zonotopes(u32),
    /// A separate fixpoint for each part of a bisection of the inputs before the first loop.
    BisectInputs,
}

/// Proves targets unreachable by abstract interpretation. It never reports a violation.
pub struct IntervalProver {
    propagator: Propagator,
    strategies: VecDeque<Strategy>,
    solver: Option<Box<dyn Solver>>,
    result: Result<Proof, Stop>,
}

impl IntervalProver {
    /// A prover that tries all strategies, cheapest first.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        use Strategy::{BisectInputs, SubdivideFactors, Widening, Zonotopes};
        Self {
            propagator: Propagator::new(Transfer::new(program, targets)),
            strategies: [Widening, SubdivideFactors, Zonotopes(24), Zonotopes(96), BisectInputs]
                .into(),
            solver: None,
            result: Err(Stop::GaveUp("no interval strategy applies".into())),
        }
    }

    /// Replaces the strategies to try.
    pub fn with_strategies(self, strategies: &[Strategy]) -> Self {
        Self { strategies: strategies.iter().copied().collect(), ..self }
    }

    fn next_solver(&mut self) -> Option<Box<dyn Solver>> {
        let (shared, program) = (&self.propagator, &self.propagator.transfer.program);
        Some(match self.strategies.pop_front()? {
            Strategy::Widening => Box::new(Fixpoint::new(shared, Vec::new(), false)),
            Strategy::SubdivideFactors if factors(program).is_empty() => return self.next_solver(),
            Strategy::SubdivideFactors => Box::new(Fixpoint::new(shared, factors(program), false)),
            Strategy::Zonotopes(period) => Box::new(ZonotopeFixpoint::new(shared, period)),
            Strategy::BisectInputs => Box::new(Fixpoint::new(shared, factors(program), true)),
        })
    }
}

impl Engine for IntervalProver {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        while self.result.is_err()
            && let Some(mut solver) = self.solver.take().or_else(|| self.next_solver())
        {
            self.result = solver.solve(cx, &mut self.propagator);
            if !matches!(self.result, Ok(_) | Err(Stop::GaveUp(_))) {
                self.solver = Some(solver);
                break;
            }
        }
        let result = self.result.as_ref().map(|_| Verdict::True).map_err(Stop::clone);
        conclude(result, &self.propagator.transfer.program)
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of interval steps", self.propagator.steps)
    }

    fn invariants(&mut self) -> Invariants {
        let (transfer, mut invariants) = (&self.propagator.transfer, Invariants::new());
        let (program, Ok(proof)) = (&transfer.program, &self.result) else { return invariants };
        let mut add = |node, state: &IntervalState| {
            // Loops that cannot reach a target were not iterated.
            if program.loops.is_head(node) && transfer.relevant.contains(&node) {
                let facts = state.facts(program, program.node(node).func, &mut invariants.exprs);
                invariants.add_case(node, facts);
            }
        };
        // The prefix may include the first visit of a loop head.
        transfer.prefix(&mut add);
        proof.iter().for_each(|(&node, states)| states.iter().for_each(|state| add(node, state)));
        invariants
    }
}

pub(crate) fn conclude(result: Result<Verdict, Stop>, program: &Program) -> Outcome {
    let verdict = result.unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
    Outcome::conclude(verdict, Assurance::full(), program.assumptions.clone())
}
