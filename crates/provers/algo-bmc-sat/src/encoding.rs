// SPDX-License-Identifier: Apache-2.0
//! Chooses between two encodings: states partitioned by their cursors, or one state at each location.
//! The size of the circuit predicts which is easier to solve.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{NodeId, Program};
use cpa_core::{Cx, Stop};
use sat_circuit::{Answer, Circuit, Word};

use crate::cursors::Cursors;
use crate::engine::Bounds;
use crate::executor::{Executor, Unrolling};
use crate::oracle::Oracle;

/// The maximum number of symbolic states that are kept unmerged at one program location.
const BREADTH: usize = 128;
/// An unrolling of at most this cost is accepted without comparing the encodings with and without
/// state partitioning.
const SMALL_COST: usize = 1 << 13;
/// The initial limit on the cost of an unrolling while the encodings with and without state
/// partitioning are compared.
const FIRST_LIMIT: usize = 1 << 17;
const GROWTH: usize = 4;

/// A program with its targets and the static analyses that unrolling needs.
pub(crate) struct Problem {
    pub(crate) program: Arc<Program>,
    pub(crate) targets: BTreeSet<NodeId>,
    /// Whether paths continue through targets. As long as no target has been reached, ending paths
    /// at targets is cheaper.
    pub(crate) passes_targets: bool,
    pub(crate) dead: DeadVars,
    pub(crate) cursors: Cursors,
}

impl Problem {
    pub(crate) fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let (dead, cursors) = (DeadVars::new(&program), Cursors::new(&program));
        Self { program, targets, passes_targets: false, dead, cursors }
    }
}

/// A circuit and its incremental solver, which successive unrollings reuse. An encoding either
/// partitions the states at a location or merges them all.
pub(crate) struct Encoding {
    pub(crate) circuit: Circuit,
    pub(crate) oracle: Oracle,
    /// The maximum number of unmerged states at one program location; 1 merges all paths.
    pub(crate) breadth: usize,
    /// Whether this encoding has won the cost comparison between partitioning states and merging
    /// all states.
    is_chosen: bool,
}

impl Default for Encoding {
    fn default() -> Self {
        Self::new(BREADTH)
    }
}

impl Encoding {
    pub(crate) fn new(breadth: usize) -> Self {
        Self { circuit: Circuit::default(), oracle: Oracle::default(), breadth, is_chosen: false }
    }

    /// Checks whether all `bits` can be true at once. The SAT solver gives up after `conflicts`
    /// conflicts, if a limit is given.
    pub(crate) fn check(&mut self, bits: &[Word], conflicts: Option<i32>) -> Answer {
        self.oracle.check(&self.circuit, bits, conflicts)
    }

    /// Lets the solver give up when `cx` stops.
    pub(crate) fn stop_with(&mut self, cx: &Cx) {
        let allowance = cx.allowance_probe();
        self.oracle.solver.sat().stop_when(move || allowance().is_zero());
    }

    /// Unrolls the program. The first costly unrolling that partitions states competes with one
    /// that does not, which replaces this encoding if it costs no more.
    pub(crate) fn unroll(
        &mut self,
        cx: &mut Cx,
        problem: &Problem,
        bounds: &Bounds,
    ) -> Result<Unrolling, Stop> {
        let (mut merged, mut limit) = (None, if self.is_chosen { usize::MAX } else { FIRST_LIMIT });
        loop {
            let own = self.unroll_within(cx, problem, bounds, limit)?;
            let is_final =
                |own: &Unrolling| self.is_chosen || !own.is_partitioned || own.cost <= SMALL_COST;
            let own = match own {
                Some(own) if is_final(&own) => return Ok(own),
                own => own,
            };
            let mut candidate = merged.take().unwrap_or_else(|| Self::new(1));
            let most = own.as_ref().map_or(limit, |own| own.cost);
            let is_complete = own.as_ref().is_some_and(|own| own.cuts.is_empty());
            let other = candidate.unroll_within(cx, problem, bounds, most)?;
            if let Some(other) = other.filter(|other| other.cuts.is_empty() || !is_complete) {
                *self = Self { is_chosen: true, ..candidate };
                return Ok(other);
            }
            if let Some(own) = own {
                self.is_chosen = true;
                return Ok(own);
            }
            (merged, limit) = (Some(candidate), limit.saturating_mul(GROWTH));
        }
    }

    /// Unrolls the program up to `bounds`. Returns `None` if the cost exceeds `limit`.
    fn unroll_within(
        &mut self,
        cx: &mut Cx,
        problem: &Problem,
        bounds: &Bounds,
        limit: usize,
    ) -> Result<Option<Unrolling>, Stop> {
        self.stop_with(cx);
        let mut executor = Executor::new(cx, problem, bounds, self, limit);
        let initial = executor.initial_state();
        let exits = executor.function(problem.program.entry, initial);
        match exits.and_then(|_| executor.instantiate_quantifiers()) {
            Ok(()) => Ok(executor.finish()),
            Err(_) if executor.exceeds_limit() => Ok(None),
            Err(stop) => Err(stop),
        }
    }
}
