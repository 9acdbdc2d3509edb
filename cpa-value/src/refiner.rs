// SPDX-License-Identifier: Apache-2.0
//! Solver-free lazy refinement (Stieglmaier, 2014, section 2.4.2).
//!
//! An infeasible path yields lvalues to track, and the ARG is cut at the first node that lacks one,
//! or at its root. For any other path the refiner is inconclusive, so an exact one must follow it.

use std::cell::Cell;
use std::rc::Rc;

use cfa::Op;
use cpa_core::{Arg, ArgId, ComponentPrecision, Cut, Cx, Handle, Refinement, Refiner, Stop};
use rustc_hash::FxHashSet;

use crate::cpa::ValueCpa;
use crate::interpolation::{Refutation, refutations};
use crate::lvalue::{Lvalue, Slot, var_slot};
use crate::precision::{Precision, SlotSet};
use crate::transfer::ValueTransfer;

/// The cost from which tracking an lvalue is likely to unroll a loop.
const UNROLLING_COST: u32 = 100;

/// Where the exploration continues after a refinement.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Restart {
    /// At the first node of the path that lacks a value (lazy abstraction). Other parts of the
    /// graph keep their precision, and may need the same refinement again.
    #[default]
    Pivot,
    /// At the entry of the program. Each lvalue is then discovered once, which suits state machines
    /// whose branches all depend on the same few variables.
    Root,
}

/// Counters of the refiner.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RefinerStatistics {
    /// Paths found infeasible.
    pub refuted: u64,
    /// The total number of lvalues in the chosen refutations.
    pub lvalues: u64,
}

/// Translates refutations into precisions of the analysis being refined.
pub trait Tracker {
    /// Whether the node lacks the value of a slot that a refutation needs there.
    fn lacks(&self, arg: &Arg, node: ArgId, slot: Slot) -> bool;
    /// The precisions of the ARG node `target`, extended to track `slots`, which are all lvalues of
    /// a refutation.
    fn track(&self, arg: &Arg, target: ArgId, slots: &SlotSet) -> Vec<ComponentPrecision>;
    /// Whether to track a refutation that is likely to unroll a loop. If not, its path is left to the next refiner.
    fn accepts_unrolling(&self) -> bool {
        true
    }
}

/// Refines the precision of a [`ValueCpa`].
pub struct ValueTracker {
    handle: Handle<ValueCpa>,
    transfer: Rc<ValueTransfer>,
}

impl ValueTracker {
    /// Creates a tracker that refines the `ValueCpa` with the given `handle`.
    pub fn new(handle: Handle<ValueCpa>, transfer: Rc<ValueTransfer>) -> Self {
        Self { handle, transfer }
    }
}

impl Tracker for ValueTracker {
    fn lacks(&self, arg: &Arg, node: ArgId, slot: Slot) -> bool {
        !arg.state(node).get(self.handle).constrains(&self.transfer.lvalues.borrow(), slot)
    }

    fn track(&self, arg: &Arg, target: ArgId, slots: &SlotSet) -> Vec<ComponentPrecision> {
        let more = Precision::Everywhere(Rc::new(slots.clone()));
        vec![self.handle.precision(arg.precision(target).get(self.handle).union(&more))]
    }
}

/// Checks abstract counterexamples with explicit values.
pub struct ValueRefiner {
    transfer: Rc<ValueTransfer>,
    tracker: Box<dyn Tracker>,
    restart: Restart,
    /// See [`Self::using_all_prefixes`].
    uses_all_prefixes: bool,
    /// Variables that count loop iterations: tracking them unrolls the loop.
    counters: FxHashSet<Slot>,
    statistics: Rc<Cell<RefinerStatistics>>,
}

impl ValueRefiner {
    /// A refiner that reports its refutations to `tracker`.
    pub fn new(transfer: Rc<ValueTransfer>, tracker: Box<dyn Tracker>) -> Self {
        let counters = counters(&transfer);
        let restart = Restart::default();
        Self {
            transfer,
            tracker,
            restart,
            uses_all_prefixes: false,
            counters,
            statistics: Rc::default(),
        }
    }

    /// Sets where the exploration continues after a refinement.
    #[must_use]
    pub fn restarting_at(mut self, restart: Restart) -> Self {
        self.restart = restart;
        self
    }

    /// Also tracks the lvalues that refute the other infeasible prefixes of a path, unless they count
    /// iterations. A state machine then needs few refinements, each of which would explore all
    /// branches on the variables that are still missing.
    #[must_use]
    pub fn using_all_prefixes(mut self) -> Self {
        self.uses_all_prefixes = true;
        self
    }

    /// A shared handle to the refiner's statistics, which reflects later updates.
    pub fn statistics(&self) -> Rc<Cell<RefinerStatistics>> {
        Rc::clone(&self.statistics)
    }

    fn cost(&self, slot: Slot) -> u32 {
        match self.transfer.lvalue(slot) {
            Lvalue::Var(_) if self.counters.contains(&slot) => 10 * UNROLLING_COST,
            Lvalue::Var(_) => 1,
            Lvalue::Cell(_) => 2,
            Lvalue::Zeros(_) => 1,
            // In a loop that allocates, the heap pointer is a counter too.
            Lvalue::Heap => UNROLLING_COST,
        }
    }

    /// Whether tracking the lvalues of `refutation` is likely to unroll a loop.
    fn may_unroll(&self, refutation: &Refutation) -> bool {
        refutation.slots.iter().any(|slot| self.cost(slot) >= UNROLLING_COST)
    }

    /// Selects one of the refutations of a path, which are ordered by the lengths of their prefixes
    /// (Beyer, Löwe and Wendler, *Refinement Selection*, 2015).
    ///
    /// A path to a double lock may contradict itself at many unrelated tests, and last at the test
    /// of the lock. Only the last contradiction also excludes the other paths to the target. So the
    /// choice is the longest prefix that unrolls no loop, and otherwise the cheapest prefix.
    fn select<'r>(&self, refutations: &'r [Refutation]) -> Option<&'r Refutation> {
        let cost = |refutation: &&Refutation| {
            refutation.slots.iter().map(|slot| u64::from(self.cost(slot))).sum::<u64>()
        };
        let longest = refutations.iter().rfind(|refutation| !self.may_unroll(refutation));
        longest.or_else(|| refutations.iter().min_by_key(cost))
    }

    fn count(&self, change: impl FnOnce(&mut RefinerStatistics)) {
        let mut statistics = self.statistics.get();
        change(&mut statistics);
        self.statistics.set(statistics);
    }
}

impl Refiner for ValueRefiner {
    fn name(&self) -> &'static str {
        "value"
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = arg.path_to(target);
        let found = refutations(cx, &self.transfer, &path.steps, &|slot| self.cost(slot))?;
        let is_accepted =
            |it: &&Refutation| !self.may_unroll(it) || self.tracker.accepts_unrolling();
        let Some(refutation) = self.select(&found).filter(is_accepted) else {
            return Ok(Refinement::Inconclusive);
        };
        let lacking = |position: &usize| {
            let node = path.nodes[*position];
            refutation.needed[*position].iter().any(|&slot| self.tracker.lacks(arg, node, slot))
        };
        // At the root nothing is known.
        let Some(first_lacking) = (1..refutation.needed.len()).find(lacking) else {
            return Ok(Refinement::Inconclusive);
        };
        let mut slots = refutation.slots.clone();
        if self.uses_all_prefixes {
            for other in found.iter().filter(|other| !self.may_unroll(other)) {
                slots.extend(&other.slots);
            }
        }
        self.count(|statistics| {
            statistics.refuted += 1;
            statistics.lvalues += slots.iter().count() as u64;
        });
        let precisions = self.tracker.track(arg, target, &slots);
        let pivot = match self.restart {
            Restart::Pivot => path.nodes[first_lacking],
            Restart::Root => path.nodes[0],
        };
        Ok(Refinement::Spurious { cuts: vec![Cut { pivot, precisions }] })
    }
}

/// The variables with an assignment that reads the variable itself, such as `i = i + 1`.
fn counters(transfer: &ValueTransfer) -> FxHashSet<Slot> {
    let program = transfer.program();
    let mut counters = FxHashSet::default();
    for edge in program.edge_ids() {
        if let Op::Assign { var, value } = &program.edge(edge).op
            && program.exprs.vars(*value).contains(var)
        {
            counters.insert(var_slot(*var));
        }
    }
    counters
}
