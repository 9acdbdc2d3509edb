// SPDX-License-Identifier: Apache-2.0
//! The block operator of adjustable-block encoding, which decides where to compute abstractions.
//!
//! Implements abs^SBE, abs^LBE, abs_k and their combinations (Wendler, 2010, chapter 3) and blk^l,
//! blk^lf and blk^never (Beyer, Dangl and Wendler, 2018, section 3.1.6). The operators based on
//! memory, time or the precision, which Wendler only proposes, are not implemented.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::Step;

/// The length from which a block ends at the loops of the library too.
const MAX_UNROLLED_LENGTH: u32 = 4_000;

/// Selects where a block of adjustable-block encoding ends, that is, where an abstraction is
/// computed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BlockOptions {
    /// Abstract at loop heads.
    pub at_loops: bool,
    /// Continue a block through a loop of the C library while constants decide its test, as in a
    /// `memcpy` of a structure. Refinement would otherwise find such iterations one at a time.
    pub through_library_loops: bool,
    /// Abstract after function calls and returns.
    pub at_functions: bool,
    /// The block length in edges from which `from_threshold`, `loops_from_threshold` and
    /// `functions_from_threshold` apply; 0 disables these options.
    pub threshold: u32,
    /// Whether a block ends at any location once it has `threshold` edges.
    pub from_threshold: bool,
    /// Whether a block ends at a loop head once it has `threshold` edges.
    pub loops_from_threshold: bool,
    /// Whether a block ends after a call or return once it has `threshold` edges.
    pub functions_from_threshold: bool,
    /// Abstract at targets, so that infeasible blocks produce no target state.
    pub at_targets: bool,
    /// Whether another CPA, such as the loop-bound CPA, already partitions loop iterations.
    pub unrolled: bool,
}

impl BlockOptions {
    /// blk^never: the whole program, unrolled up to some bound, is one block.
    pub const NEVER: BlockOptions = BlockOptions {
        at_loops: false,
        through_library_loops: false,
        at_functions: false,
        threshold: 0,
        from_threshold: true,
        loops_from_threshold: false,
        functions_from_threshold: false,
        at_targets: false,
        unrolled: true,
    };
    /// Blocks end only at targets and at borders, which are the locations of a summarised
    /// automaton.
    pub const BORDERS: BlockOptions = BlockOptions { at_targets: true, ..Self::NEVER };
    /// blk^l: large blocks from loop head to loop head, calls are inlined.
    pub const LOOPS: BlockOptions =
        BlockOptions { at_loops: true, at_targets: true, unrolled: false, ..Self::NEVER };
}

/// Why a block ended; also counted in the statistics.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum BlockEnd {
    /// A target state, where feasibility is checked.
    Target,
    /// A loop head.
    LoopHead,
    /// A call or return edge.
    Function,
    /// The block is as long as the threshold.
    Threshold,
    /// The entry or exit of a separately analysed program fragment, such as a BAM block.
    Border,
}

/// Decides where blocks end in one program.
pub struct BlockOperator {
    options: BlockOptions,
    program: Arc<Program>,
    borders: BTreeSet<NodeId>,
}

impl BlockOperator {
    /// The operator for a program.
    pub fn new(options: BlockOptions, program: Arc<Program>) -> Self {
        Self { options, program, borders: BTreeSet::new() }
    }

    /// Additionally ends blocks at `borders`.
    #[must_use]
    pub fn with_borders(mut self, borders: BTreeSet<NodeId>) -> Self {
        self.borders = borders;
        self
    }

    /// Whether and why the block ends at `node` after `step`. `length` is the longest path of the
    /// block in edges, including `step`.
    pub(crate) fn ends(
        &self,
        node: NodeId,
        step: Step,
        length: u32,
        target: bool,
    ) -> Option<BlockEnd> {
        let options = &self.options;
        if target && options.at_targets {
            return Some(BlockEnd::Target);
        }
        let long = options.threshold > 0 && length >= options.threshold;
        if (options.at_loops || (long && options.loops_from_threshold))
            && self.program.loops.is_head(node)
        {
            return Some(BlockEnd::LoopHead);
        }
        if (options.at_functions || (long && options.functions_from_threshold))
            && matches!(step, Step::Enter(_) | Step::Leave(_))
        {
            return Some(BlockEnd::Function);
        }
        if self.borders.contains(&node) {
            return Some(BlockEnd::Border);
        }
        (long && options.from_threshold).then_some(BlockEnd::Threshold)
    }

    /// Whether a block may span several loop iterations, which must then be partitioned.
    pub(crate) fn unrolls(&self) -> bool {
        let options = &self.options;
        let single =
            options.threshold == 1 && (options.from_threshold || options.loops_from_threshold);
        options.through_library_loops || !(options.at_loops || single || options.unrolled)
    }

    /// The branches of the loop at `head`, if a block of some `length` may continue through it.
    pub(crate) fn passable_test(&self, head: NodeId, length: u32) -> Option<[Step; 2]> {
        let node = self.program.node(head);
        let &[first, second] = &node.leaving[..] else { return None };
        let is_passable = self.options.through_library_loops
            && length < MAX_UNROLLED_LENGTH
            && !self.program.is_users(self.program.func(node.func).span);
        is_passable.then_some([Step::Edge(first), Step::Edge(second)])
    }
}
