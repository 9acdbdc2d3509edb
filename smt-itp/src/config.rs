// SPDX-License-Identifier: Apache-2.0
//! Configuration of the interpolation portfolio.

use std::time::Duration;

use smt_z3::{Z3Config, Z3Logic};

/// The engines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum EngineKind {
    /// Weakest preconditions of what the program asserts at the end.
    Assertion,
    /// Clauses block by block, the same ones at the cuts of a place where that is possible.
    Ic3,
    /// Weakest preconditions of a slice.
    Newton,
    /// Weakest preconditions of single blocks, made simpler at every cut.
    Stepwise,
    /// Conjunctions of candidate atoms that hold at every visit of a place.
    Uniform,
    /// Z3's Horn solver on the sliced path.
    Spacer,
    /// Conjunctions and Boolean combinations of candidate atoms.
    Candidates,
    /// Constants and equalities from the symbolic store.
    Strongest,
}

impl EngineKind {
    /// All engines, in the order in which they are asked by default; then [`EngineKind::Ic3`] is not.
    pub const ALL: [EngineKind; 8] = [
        EngineKind::Assertion,
        EngineKind::Ic3,
        EngineKind::Stepwise,
        EngineKind::Uniform,
        EngineKind::Spacer,
        EngineKind::Newton,
        EngineKind::Candidates,
        EngineKind::Strongest,
    ];

    /// The name in statistics and configurations.
    pub fn name(self) -> &'static str {
        match self {
            EngineKind::Assertion => "assertion",
            EngineKind::Ic3 => "ic3",
            EngineKind::Newton => "newton",
            EngineKind::Stepwise => "stepwise",
            EngineKind::Uniform => "uniform",
            EngineKind::Spacer => "spacer",
            EngineKind::Candidates => "candidates",
            EngineKind::Strongest => "sp",
        }
    }

    /// The engine of a name.
    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// The configuration of a [`Portfolio`].
#[derive(Clone, Debug)]
pub struct PortfolioConfig {
    /// The engines in the order in which they are asked.
    pub engines: Vec<EngineKind>,
    /// Solver calls that may be spent on making the unsatisfiable core of a path smaller.
    pub core_attempts: usize,
    /// Solver calls that may be spent on making the interpolant of one cut simpler, in each of two passes.
    pub polish_attempts: usize,
    /// Atoms at one place that differ only in constants count as divergence from this number on.
    pub family: usize,
    /// Engines that are asked for a better answer when one looks like divergence.
    pub opinions: usize,
    /// The logic of all formulas, if a solver made for it shall be used; none for any mixture.
    pub logic: Option<Z3Logic>,
    /// The time for a solver call on which an engine's answer depends.
    pub engine_timeout: Duration,
    /// The time for a call of Spacer.
    pub spacer_timeout: Duration,
    /// The time for a solver call whose answer only improves a result.
    pub attempt_timeout: Duration,
}

impl Default for PortfolioConfig {
    fn default() -> Self {
        PortfolioConfig {
            engines: EngineKind::ALL.into_iter().filter(|&kind| kind != EngineKind::Ic3).collect(),
            core_attempts: 8,
            polish_attempts: 12,
            family: 3,
            opinions: 3,
            logic: None,
            engine_timeout: Duration::from_secs(10),
            spacer_timeout: Duration::from_secs(3),
            attempt_timeout: Duration::from_millis(500),
        }
    }
}

impl PortfolioConfig {
    pub(crate) fn solver(&self) -> Z3Config {
        Z3Config { logic: self.logic, eliminate_arrays: true, ..Z3Config::default() }
    }
}
