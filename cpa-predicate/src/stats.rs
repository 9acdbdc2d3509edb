// SPDX-License-Identifier: Apache-2.0
//! Statistics of the Predicate CPA, with CPAchecker's labels.

use std::collections::BTreeMap;
use std::time::Duration;

use cpa_core::Cx;

use crate::block::BlockEnd;

/// Counters of one predicate analysis.
#[derive(Clone, Default, Debug)]
pub struct Statistics {
    /// Abstractions computed or taken from the cache.
    pub abstractions: u64,
    /// Ends of blocks by reason.
    pub block_ends: BTreeMap<BlockEnd, u64>,
    /// Abstractions that were found in the cache.
    pub cached: u64,
    /// Abstractions without predicates.
    pub empty_precision: u64,
    /// Abstractions that only asked for satisfiability.
    pub false_precision: u64,
    /// Abstractions whose result was false.
    pub result_false: u64,
    /// Solver checks for abstractions.
    pub checks: u64,
    /// Models found by the solver.
    pub models: u64,
    /// Hits in the model caches.
    pub recalled: u64,
    /// Abstractions that enumerated models.
    pub enumerations: u64,
    /// Queries that the solver could not answer; the result was over-approximated.
    pub unanswered: u64,
    /// The number of implication checks between abstraction formulas.
    pub coverage_checks: u64,
    /// States strengthened by refinement or forced covering.
    pub strengthened: u64,
    /// Attempted forced coverings.
    pub forced_attempts: u64,
    /// Successful forced coverings.
    pub forced: u64,
    /// The length in edges of the longest path in any block.
    pub max_block: u32,
    /// Sum of the longest paths of all blocks.
    pub total_block: u64,
    /// The number of blocks.
    pub blocks: u64,
    /// Longest abstract counterexample, in blocks.
    pub max_path: usize,
    /// Time per phase.
    pub times: Times,
}

/// Time per phase, on the clock of the run's budget.
#[derive(Clone, Copy, Default, Debug)]
pub struct Times {
    /// Abstractions, the checks of targets included.
    pub abstraction: Duration,
    /// Backbone computation; part of `abstraction`.
    pub cartesian: Duration,
    /// Model enumeration; part of `abstraction`.
    pub enumeration: Duration,
    /// Coverage checks.
    pub coverage: Duration,
    /// Feasibility and interpolation of abstract counterexamples.
    pub interpolation: Duration,
    /// Forced coverings.
    pub forced: Duration,
}

impl Times {
    /// Adds the time elapsed since `start`.
    pub(crate) fn add(total: &mut Duration, cx: &Cx, start: Duration) {
        *total += cx.elapsed().saturating_sub(start);
    }
}

impl Statistics {
    pub(crate) fn count_end(&mut self, reason: BlockEnd, length: u32) {
        *self.block_ends.entry(reason).or_default() += 1;
        self.max_block = self.max_block.max(length);
        self.total_block += u64::from(length);
        self.blocks += 1;
    }

    /// The counters and times as labelled lines for the statistics output, in a fixed order.
    pub fn report(&self) -> cpa_core::Statistics {
        let end = |reason| self.block_ends.get(&reason).copied().unwrap_or(0);
        let average = |sum: u64, count: u64| sum as f64 / count.max(1) as f64;
        cpa_core::Statistics::default()
            .with("Number of abstractions", self.abstractions)
            .with("Because of function entry/exit", end(BlockEnd::Function))
            .with("Because of loop head", end(BlockEnd::LoopHead))
            .with("Because of threshold", end(BlockEnd::Threshold))
            .with("Because of block borders", end(BlockEnd::Border))
            .with("Because of target state", end(BlockEnd::Target))
            .with("Times abstraction was reused", self.cached)
            .with("Times precision was empty", self.empty_precision)
            .with("Times precision was {false}", self.false_precision)
            .with("Times result was 'false'", self.result_false)
            .with("Max ABE block size", self.max_block)
            .with("Avg ABE block size", average(self.total_block, self.blocks))
            .with("Number of satisfiability checks", self.checks)
            .with("Number of coverage checks", self.coverage_checks)
            .with("Number of strengthened states", self.strengthened)
            .with("Attempted forced coverings", self.forced_attempts)
            .with("Successful forced coverings", self.forced)
            .with("Number of models for allsat", self.models)
            .with("Number of models recalled", self.recalled)
            .with("Avg number of models for allsat", average(self.models, self.enumerations))
            .with("Queries without answer", self.unanswered)
            .with("Time for abstraction", self.times.abstraction)
            .with("Cartesian abstraction", self.times.cartesian)
            .with("Model enumeration time", self.times.enumeration)
            .with("Time for coverage checks", self.times.coverage)
            .with("Time for interpolation", self.times.interpolation)
            .with("Time for forced covering", self.times.forced)
    }
}
