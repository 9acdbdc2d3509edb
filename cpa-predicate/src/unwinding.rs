// SPDX-License-Identifier: Apache-2.0
//! Counterexamples with loops (Kroening and Weissenbacher, *Counterexamples with Loops for Predicate
//! Abstraction*, 2006).
//!
//! Refinement rules out one unwinding of a loop at a time, so an error after `n` iterations costs
//! `n` refinements. Before a spurious path is refined, it is therefore tried with further
//! iterations of one of its loops.

use std::ops::Range;

use cpa_core::Cx;
use rustc_hash::FxHashMap;
use smt::Terms;
use smt_itp::{Budget, PathQuery, Portfolio, Witness};
use steps::Steps;

use crate::abstract_path::Block;
use crate::manager::limits;

/// The search for longer counterexamples by loop unwinding gets `1 / SHARE` of the time of the
/// analysis.
const SHARE: u32 = 8;
/// The most statements of an unwound path.
const MAX_STATEMENTS: usize = 50_000;
/// The initial step limit of a query about an unwound path. The limit doubles whenever it does not
/// suffice.
const FIRST_STEPS: Steps = Steps::mega(100);

/// The progress of the search for a feasible counterexample with more loop iterations.
pub(crate) struct Unwinder {
    /// The unwindings tried so far, keyed by the contexts of the cycle and the contexts of the rest
    /// of the path.
    tried: FxHashMap<(Vec<u32>, Vec<u32>), Tried>,
    budget: Budget,
}

#[derive(Default)]
struct Tried {
    /// The greatest length of the path, in blocks, that was found infeasible.
    length: usize,
    timeouts: u32,
}

impl Unwinder {
    pub(crate) fn new() -> Self {
        Unwinder { tried: FxHashMap::default(), budget: Budget::new(Steps::ZERO, SHARE) }
    }

    /// Repeats the last cycle of the path `blocks` until the path is feasible. Returns the longer
    /// path as indices into `blocks`, with a satisfying execution, or `None` if none is found
    /// within the budget. `contexts` identifies the location and call stack after each block.
    pub(crate) fn search(
        &mut self,
        cx: &Cx,
        (terms, portfolio): (&mut Terms, &mut Portfolio),
        blocks: &[Block],
        contexts: &[u32],
    ) -> Option<(Vec<usize>, Witness)> {
        let (cycle, attempt) = (last_cycle(contexts)?, self.budget.attempt()?);
        let key = (contexts[cycle.clone()].to_vec(), contexts[cycle.end..].to_vec());
        let (tried, mut order) =
            (self.tried.entry(key).or_default(), Vec::from_iter(0..blocks.len()));
        let mut found = None;
        while found.is_none() && cx.check().is_ok() && !attempt.is_over() {
            order.splice(cycle.end..cycle.end, cycle.clone());
            if order.iter().map(|&at| blocks[at].steps.len()).sum::<usize>() > MAX_STATEMENTS {
                break;
            } else if order.len() <= tried.length {
                continue;
            }
            let query =
                PathQuery { blocks: order.iter().map(|&at| blocks[at].dag.clone()).collect() };
            let limits = limits(cx).at_most(FIRST_STEPS * (1 << tried.timeouts.min(10)));
            match portfolio.witness(terms, &query, &limits) {
                Ok(Some(witness)) => found = Some(witness),
                Ok(None) => tried.length = order.len(),
                Err(_) => {
                    tried.timeouts += 1;
                    break;
                }
            }
        }
        self.budget.charge(attempt.elapsed());
        Some((order, found?))
    }
}

/// The indices of the blocks that form the last cycle of a path, if any. `contexts` identifies the
/// location and call stack after each block.
fn last_cycle(contexts: &[u32]) -> Option<Range<usize>> {
    (0..contexts.len()).rev().find_map(|last| {
        let before = contexts[..last].iter().rposition(|other| *other == contexts[last])?;
        Some(before + 1..last + 1)
    })
}
