// SPDX-License-Identifier: Apache-2.0
//! Unrolls a loop for as long as an iteration is feasible and within its bound.
//!
//! A bound limits the total *weight* of the iterations, not their number. An iteration that may leave
//! the loop weighs [`Bounds::ITERATION`]. One that cannot, or that scans a small object, weighs only
//! the circuit nodes (words) that it adds, so loops over constants and short strings unroll fully.

use std::rc::Rc;

use cfa::{HavocOrigin, Loop, NodeId, Op};
use cpa_core::Stop;
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::Word;

use crate::block_loops::BlockLoop;
use crate::engine::Bounds;
use crate::executor::{Executor, Frontier};
use crate::pointers::Object;
use crate::quantifiers::ReadOnlyLoop;
use crate::state::State;

/// The size in bytes up to which the traversal of an object counts as a scan.
const SMALL_OBJECT: u64 = 512;
/// The weight of a scanning iteration is the number of its new words, divided by this.
const SCAN_DISCOUNT: u64 = 4;
/// A loop that reads inputs in more iterations than this probably has no bound.
const MAX_INPUT_ITERATIONS: u32 = 3;

/// Detects iterations that *scan*: they access a cell of a small object that is older than their loop
/// and that the loop has not accessed yet. A loop has finitely many of them.
#[derive(Default)]
pub(crate) struct Scans {
    /// The number of accesses and allocations so far.
    clock: u64,
    /// The time of the latest access to each address.
    latest: FxHashMap<u64, u64>,
    /// The earliest previous access time among the addresses that the current iteration has
    /// accessed.
    earliest: u64,
    /// The heads of the loops whose unrolling ended because a solver query showed a further
    /// iteration to be infeasible.
    refuted: FxHashSet<NodeId>,
    /// The size of the circuit at the latest query.
    queried: usize,
}

impl Scans {
    /// Advances the clock and returns its time.
    pub(crate) fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }

    /// Records an access at a constant offset of an object.
    pub(crate) fn visit(&mut self, base: u64, object: &Object, offset: u64) {
        if offset < object.extent && object.extent <= SMALL_OBJECT {
            let now = self.tick();
            let before = self.latest.insert(base + offset, now).unwrap_or(object.created);
            self.earliest = self.earliest.min(before);
        }
    }

    /// Whether the scanning loop at `head` may continue without a solver query. Constant
    /// propagation ends most such loops, so queries are spaced geometrically until a query has
    /// ended this loop.
    fn may_skip_query(&self, head: NodeId, words: usize) -> bool {
        !self.refuted.contains(&head) && words < self.queried + self.queried / 2
    }
}

/// The effect of one iteration.
struct Iteration {
    /// The states that are back at the head.
    arrivals: Vec<State>,
    may_exit: bool,
    scans: bool,
    reads_inputs: bool,
    /// The number of words that the iteration has added to the circuit.
    words: u64,
}

impl Iteration {
    /// How much of the loop's bound this iteration uses up.
    fn weight(&self) -> u64 {
        match (self.scans, self.may_exit) {
            (true, _) => self.words / SCAN_DISCOUNT,
            (false, true) => Bounds::ITERATION,
            (false, false) => self.words,
        }
        .clamp(1, Bounds::ITERATION)
    }
}

/// The states at a loop head.
///
/// While cursors only advance, the states that lag behind iterate first. Paths that reach a position
/// after different numbers of iterations are thus merged. Otherwise all iterate in lockstep.
struct Waitlist {
    states: Vec<State>,
    /// The progress (sum of the constant cursors) of the states that were taken for the previous
    /// iteration.
    reached: Option<u64>,
    is_ordered: bool,
}

impl Waitlist {
    /// Removes and returns the states that iterate next: those with the least progress while the
    /// cursors keep advancing, otherwise all.
    fn pop(&mut self, executor: &mut Executor) -> Vec<State> {
        if self.is_ordered {
            let progress = Vec::from_iter(self.states.iter().map(|state| executor.progress(state)));
            let least = progress.iter().min().copied();
            self.is_ordered = self.reached < least;
            self.reached = least;
            if self.is_ordered {
                let mut progress = progress.into_iter();
                return self.states.extract_if(.., |_| progress.next() == least).collect();
            }
        }
        std::mem::take(&mut self.states)
    }
}

impl<'e> Executor<'e> {
    /// Unrolls a loop and adds the states that leave it to `outer`.
    pub(crate) fn unroll(
        &mut self,
        it: &'e Loop,
        mut states: Vec<State>,
        outer: &mut Frontier,
    ) -> Result<(), Stop> {
        let recognise = || {
            if it.body.iter().any(|node| self.goals.contains(node)) {
                return None;
            }
            BlockLoop::recognise(self.program, self.dead, it).map(Rc::new)
        };
        if let Some(block) = self.block_loops.entry(it.head).or_insert_with(recognise).clone() {
            states.iter_mut().for_each(|state| self.transfer_block(&block, state));
        }
        if self.induction.is_some() {
            return states.into_iter().try_for_each(|state| self.cover_loop(it, state, outer));
        }
        if !self.bounds.unrolls_quantifiers {
            let recognise = || ReadOnlyLoop::recognise(self.program, self.dead, it).map(Rc::new);
            if let Some(read_only) =
                self.read_only_loops.entry(it.head).or_insert_with(recognise).clone()
            {
                for state in std::mem::take(&mut states) {
                    if !self.quantify(it, &read_only, &state, outer)? {
                        states.push(state);
                    }
                }
            }
        }
        self.heads.push(it.head);
        let mut waiting = Waitlist { states, reached: None, is_ordered: self.breadth > 1 };
        let entered = self.scans.clock;
        let mut weight = 0;
        let mut input_iterations = 0;
        let mut needs_query = false;
        while !waiting.states.is_empty() {
            let states = waiting.pop(self);
            if needs_query && !self.may_iterate(it.head, weight, &states) {
                continue;
            }
            let iteration = self.iterate(it, entered, states, outer)?;
            weight += iteration.weight();
            input_iterations += u32::from(iteration.reads_inputs && !iteration.scans);
            if input_iterations > MAX_INPUT_ITERATIONS {
                self.mark_unbounded(it.head);
            }
            // An iteration that no path can leave needs no query.
            let may_skip =
                iteration.scans && self.scans.may_skip_query(it.head, self.circuit.size());
            needs_query = (iteration.may_exit && !may_skip) || weight > self.bounds.get(it.head);
            waiting.states.extend(iteration.arrivals);
            waiting.states = self.merge_similar(waiting.states, self.breadth);
        }
        self.heads.pop();
        self.mark_bounded(it.head);
        Ok(())
    }

    fn may_iterate(&mut self, head: NodeId, weight: u64, states: &[State]) -> bool {
        let paths = states.iter().map(|state| state.path.word());
        let any = paths.fold(Word::FALSE, |any, path| self.circuit.or(any, path));
        self.scans.queried = self.circuit.size();
        let may_repeat = self.may_repeat(head, weight, any);
        if !may_repeat {
            self.scans.refuted.insert(head);
        }
        may_repeat
    }

    /// Executes the body of a loop that is not active, and returns the states that are back at its head.
    pub(crate) fn iterate_once(
        &mut self,
        it: &Loop,
        state: State,
        outer: &mut Frontier,
    ) -> Result<Vec<State>, Stop> {
        self.heads.push(it.head);
        let iteration = self.iterate(it, 0, vec![state], outer)?;
        self.heads.pop();
        Ok(iteration.arrivals)
    }

    /// Executes the loop body once for each state, and adds the states that leave the loop to
    /// `outer`. `entered` is the time at which the loop was entered, on the clock of [`Scans`].
    fn iterate(
        &mut self,
        it: &Loop,
        entered: u64,
        states: Vec<State>,
        outer: &mut Frontier,
    ) -> Result<Iteration, Stop> {
        let (words, choices) = (self.circuit.size(), self.unrolling.choices.len());
        let earlier = std::mem::replace(&mut self.scans.earliest, u64::MAX);
        let mut frontier = Frontier::new();
        self.run_all(it.head, states, &mut frontier)?;
        let mut exits = self.propagate(frontier, Some(it))?;
        let is_input = |edge| match &self.program.edge(edge).op {
            Op::Havoc { origin, .. } => {
                !matches!(origin, HavocOrigin::Uninitialised | HavocOrigin::Unmodelled { .. })
            }
            _ => false,
        };
        let iteration = Iteration {
            arrivals: exits.remove(&self.key(it.head)).unwrap_or_default(),
            may_exit: !exits.is_empty(),
            scans: self.scans.earliest <= entered,
            reads_inputs: self.unrolling.choices[choices..].iter().any(|choice| is_input(choice.1)),
            words: (self.circuit.size() - words) as u64,
        };
        self.scans.earliest = self.scans.earliest.min(earlier);
        for (key, states) in exits {
            outer.entry(key).or_default().extend(states);
        }
        Ok(iteration)
    }

    /// Records that a loop or a recursion seems to have no bound.
    pub(crate) fn mark_unbounded(&mut self, node: NodeId) {
        self.unbounded.insert(node);
        self.cx.report(&self.bounds.convergence(true));
    }

    /// Records that the loop or recursion at `node` has ended, unless some path has been cut off at
    /// a bound. Reports convergence once nothing seems unbounded any more.
    pub(crate) fn mark_bounded(&mut self, node: NodeId) {
        if self.unrolling.cuts.is_empty()
            && self.unbounded.remove(&node)
            && self.unbounded.is_empty()
        {
            self.cx.report(&self.bounds.convergence(false));
        }
    }
}
