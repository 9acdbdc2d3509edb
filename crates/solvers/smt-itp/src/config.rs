// SPDX-License-Identifier: Apache-2.0
//! Configuration of the interpolation portfolio.

use smt_z3::{Z3Config, Z3Logic};
use steps::Steps;

/// An algorithm that proposes interpolants for an infeasible path.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum EngineKind {
    /// The values that explain the last of several contradictions with constants.
    Constants,
    /// Invariants of the path program, by Houdini.
    Invariants,
    /// IC3/PDR on the path program.
    Ic3,
    /// Weakest preconditions of a slice.
    Newton,
    /// Weakest preconditions of single blocks, generalised at every cut.
    Stepwise,
}

impl EngineKind {
    /// All engines in their default order.
    pub(crate) const ALL: [EngineKind; 5] = [
        EngineKind::Constants,
        EngineKind::Stepwise,
        EngineKind::Invariants,
        EngineKind::Ic3,
        EngineKind::Newton,
    ];

    /// Whether the engine takes a single pass over the path.
    pub(crate) fn is_cheap(self) -> bool {
        matches!(self, EngineKind::Constants | EngineKind::Stepwise)
    }

    /// Whether the engine works on the path program, and so generalises over the iterations of loops.
    pub(crate) fn generalises(self) -> bool {
        matches!(self, EngineKind::Invariants | EngineKind::Ic3)
    }

    /// The name in statistics.
    pub fn name(self) -> &'static str {
        match self {
            EngineKind::Constants => "constants",
            EngineKind::Invariants => "invariants",
            EngineKind::Ic3 => "ic3",
            EngineKind::Stepwise => "stepwise",
            EngineKind::Newton => "newton",
        }
    }
}

/// The configuration of a [`Portfolio`](crate::Portfolio).
#[derive(Clone, Debug)]
pub struct PortfolioConfig {
    /// The engines, in the order in which they run.
    pub engines: Vec<EngineKind>,
    /// Solver calls for minimising the unsatisfiable core of a path.
    pub core_attempts: usize,
    /// Solver calls for simplifying one interpolant, in each of two passes.
    pub simplify_attempts: usize,
    /// This many atoms at a location that differ only in constants indicate divergence.
    pub family: usize,
    /// Steps that each engine may waste, besides its share of the run.
    pub engine_allowance: Steps,
    /// Steps that IC3's search for a fixpoint may waste, besides its share of the run.
    pub fixpoint_allowance: Steps,
    /// The logic of all formulas; `None` selects the general solver.
    pub logic: Option<Z3Logic>,
    /// Steps per solver call that an engine depends on.
    pub engine_steps: Steps,
    /// Steps per solver call that only improves a result.
    pub attempt_steps: Steps,
}

impl Default for PortfolioConfig {
    fn default() -> Self {
        PortfolioConfig {
            engines: EngineKind::ALL.into(),
            core_attempts: 8,
            simplify_attempts: 12,
            family: 3,
            engine_allowance: Steps::giga(1),
            fixpoint_allowance: Steps::mega(400),
            logic: None,
            engine_steps: Steps::giga(10),
            attempt_steps: Steps::mega(500),
        }
    }
}

impl PortfolioConfig {
    pub(crate) fn solver(&self) -> Z3Config {
        Z3Config { logic: self.logic, eliminate_arrays: true, ..Z3Config::default() }
    }
}
