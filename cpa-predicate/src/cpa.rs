// SPDX-License-Identifier: Apache-2.0
//! The Predicate CPA (Wendler, 2010, section 3.1; Beyer, Dangl and Wendler, 2018, section 3.1).
//!
//! A state (ψ, lψ, φ) consists of the abstraction formula, the abstraction location and the path
//! formula from there. Intermediate states of one block merge by disjunction and are never covered.
//! Abstraction states cover each other by implication. Precision adjustment computes an abstraction
//! wherever the block operator ends a block.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use cfa::NodeId;
use cfa::ir::Op;
use cpa_core::{Adjusted, At, Cpa, Cx, Merge, PartitionKey, Step, Stop};
use rustc_hash::FxHasher;
use smt::Terms;
use smt::path::PathFormula;

use crate::activations::Activations;
use crate::block::{BlockEnd, BlockOperator};
use crate::formula::Formula;
use crate::iterations::{IterationCounter, Iterations};
use crate::manager::Manager;
use crate::precision::{Precision, PredId};
use crate::reducer::BlockPredicates;
use crate::stats::Times;

/// An abstract state of the Predicate CPA.
#[derive(Clone, Debug)]
pub struct PredicateState {
    /// ψ, the abstraction at the start of the block.
    formula: Formula,
    /// Identifies the block's abstraction state; states of different blocks never merge.
    block: u64,
    /// φ, the path formula since the last abstraction; empty for abstraction states.
    path: Rc<PathFormula>,
    /// For abstraction states, the formula of the preceding block.
    entry: Rc<PathFormula>,
    /// The longest path of the block, in edges.
    length: u32,
    /// Whether the state is the start of a block.
    abstraction: bool,
    /// The block length, in edges, at which the path formula was last checked for satisfiability.
    checked: u32,
    /// The number of visits of each enclosing loop head since the start of the block.
    counts: Iterations,
    /// The predicates that the abstraction formula was computed with. The precision of the node may
    /// have grown since.
    tracked: Rc<[PredId]>,
    /// The call stack, with the recursion depth of each activation.
    calls: Activations,
}

impl PredicateState {
    /// Whether the state was computed by an abstraction and starts a block.
    pub fn is_abstraction(&self) -> bool {
        self.abstraction
    }

    /// The abstraction formula at the start of the block.
    pub fn formula(&self) -> Formula {
        self.formula
    }

    /// A copy of this state with `formula` as its abstraction formula.
    #[must_use]
    pub(crate) fn with_formula(&self, formula: Formula) -> Self {
        Self { formula, ..self.clone() }
    }

    /// For abstraction states, the formula of the preceding block.
    pub(crate) fn entry(&self) -> &PathFormula {
        &self.entry
    }

    /// The predicates that the abstraction formula at the start of the block was computed with.
    pub(crate) fn tracked(&self) -> &[PredId] {
        &self.tracked
    }

    /// The call stack, with the recursion depth of each activation.
    pub(crate) fn calls(&self) -> &Activations {
        &self.calls
    }

    /// An abstraction state, which starts the block numbered `block`.
    pub(crate) fn new(
        formula: Formula,
        block: u64,
        tracked: Rc<[PredId]>,
        calls: Activations,
    ) -> Self {
        let path = Rc::new(PathFormula::empty());
        let entry = Rc::clone(&path);
        let counts = Iterations::default();
        Self {
            formula,
            block,
            entry,
            path,
            length: 0,
            checked: 0,
            abstraction: true,
            counts,
            tracked,
            calls,
        }
    }

    /// An intermediate successor in the same block.
    pub(crate) fn inside(&self, path: Rc<PathFormula>, calls: Activations) -> Self {
        Self { path, length: self.length + 1, abstraction: false, calls, ..self.clone() }
    }

    /// A copy of this state of a BAM block, with the predicates `tracked` and the call stack
    /// `calls` that it has in a whole-program path.
    pub(crate) fn unfolded(&self, tracked: Rc<[PredId]>, calls: Activations) -> Self {
        Self { tracked, calls, ..self.clone() }
    }

    /// The path formula since the start of the block.
    pub fn path(&self) -> &PathFormula {
        &self.path
    }

    /// The path formula extended by `step`.
    ///
    /// # Errors
    /// See [`Manager::follow`].
    pub fn follow(&self, manager: &mut Manager, step: Step) -> Result<PathFormula, Stop> {
        let activation = self.calls.activation(manager.encoder.program(), step);
        manager.follow(&self.path, step, activation)
    }
}

impl PartialEq for PredicateState {
    fn eq(&self, other: &Self) -> bool {
        self.formula == other.formula
            && self.block == other.block
            && self.length == other.length
            && self.abstraction == other.abstraction
            && self.counts == other.counts
            && (Rc::ptr_eq(&self.path, &other.path) || self.path == other.path)
    }
}

impl fmt::Display for PredicateState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.abstraction {
            write!(f, "abstraction {}", self.block)
        } else {
            write!(f, "block {}+{}", self.block, self.length)
        }
    }
}

/// Options of a [`PredicateCpa`] other than its block operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PredicateOptions {
    /// Whether the states of a block merge.
    pub merge: bool,
    /// Check the satisfiability of a path at a branch if this many edges were added since the last
    /// check; 0 for never.
    pub sat_check: u32,
}

impl Default for PredicateOptions {
    fn default() -> Self {
        Self { merge: true, sat_check: 0 }
    }
}

/// The Predicate CPA over a shared [`Manager`].
pub struct PredicateCpa {
    manager: Rc<RefCell<Manager>>,
    operator: BlockOperator,
    options: PredicateOptions,
    /// Partitions loop iterations if blocks may span several.
    counts: Option<IterationCounter>,
    /// The relevant predicates of each BAM block; `None` without block-abstraction memoization.
    bam: Option<Rc<BlockPredicates>>,
    next_block: u64,
}

impl PredicateCpa {
    /// The CPA with the given block operator.
    pub fn new(manager: Rc<RefCell<Manager>>, operator: BlockOperator) -> Self {
        Self::with_options(manager, operator, PredicateOptions::default())
    }

    /// The CPA with the given block operator and other settings.
    pub fn with_options(
        manager: Rc<RefCell<Manager>>,
        operator: BlockOperator,
        options: PredicateOptions,
    ) -> Self {
        let unrolls = options.merge && operator.unrolls();
        let counts = unrolls.then(|| IterationCounter::new(manager.borrow().encoder.program()));
        Self { manager, operator, options, counts, bam: None, next_block: 0 }
    }

    /// Prepares the CPA for BAM. The block operator must end blocks at the borders of BAM blocks.
    #[must_use]
    pub fn over_blocks(mut self, bam: Rc<BlockPredicates>) -> Self {
        self.bam = Some(bam);
        self
    }

    fn abstraction_state(
        &mut self,
        formula: Formula,
        before: Option<&PredicateState>,
        tracked: Rc<[PredId]>,
    ) -> PredicateState {
        let block = self.next_block;
        self.next_block += 1;
        let calls = before.map(|state| state.calls.clone()).unwrap_or_default();
        let mut state = PredicateState::new(formula, block, tracked, calls);
        if let Some(before) = before {
            state.entry = Rc::clone(&before.path);
        }
        state
    }

    /// Whether the block of `state` goes on at the loop `head`, because constants decide its test.
    fn passes_loop(&self, state: &PredicateState, head: NodeId) -> Result<bool, Stop> {
        for branch in self.operator.passable_test(head, state.length).into_iter().flatten() {
            if state.follow(&mut self.manager.borrow_mut(), branch)?.pc == Terms::fls() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the satisfiability of the path is due to be checked.
    fn check_is_due(&self, state: &PredicateState, step: Step) -> bool {
        self.options.sat_check > 0
            && state.length - state.checked >= self.options.sat_check
            && matches!(
                self.manager.borrow().encoder.program().edge(step.edge()).op,
                Op::Assume { .. }
            )
    }
}

impl Cpa for PredicateCpa {
    type State = PredicateState;
    type Precision = Precision;

    fn name(&self) -> &'static str {
        "predicate"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(PredicateState, Precision), Stop> {
        let top = self.manager.borrow_mut().top();
        Ok((self.abstraction_state(top, None, Rc::new([])), Precision::default()))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &PredicateState,
        step: Step,
        _precision: &Precision,
    ) -> Result<Vec<PredicateState>, Stop> {
        let manager = &mut *self.manager.borrow_mut();
        if manager.is_false(state.formula) {
            return Ok(Vec::new());
        }
        let path = state.follow(manager, step)?;
        if path.pc == Terms::fls() {
            return Ok(Vec::new());
        }
        let length = state.length + 1;
        let calls = state.calls.after(manager.encoder.program(), step);
        let counts = match &self.counts {
            Some(counter) => counter.after(&state.counts, manager.encoder.program(), step),
            None => Iterations::default(),
        };
        let path = Rc::new(path);
        Ok(vec![PredicateState {
            path,
            length,
            abstraction: false,
            calls,
            counts,
            ..state.clone()
        }])
    }

    fn leq(
        &mut self,
        cx: &mut Cx,
        left: &PredicateState,
        right: &PredicateState,
    ) -> Result<bool, Stop> {
        if left.abstraction && right.abstraction {
            return self.manager.borrow_mut().implies(cx, left.formula, right.formula);
        }
        Ok(left == right)
    }

    fn merge(
        &mut self,
        _cx: &mut Cx,
        new: &PredicateState,
        reached: &PredicateState,
        _precision: &Precision,
    ) -> Result<Merge<PredicateState>, Stop> {
        if !self.options.merge
            || new.abstraction
            || reached.abstraction
            || new.block != reached.block
        {
            return Ok(Merge::Separate);
        }
        if new.counts != reached.counts {
            return Ok(Merge::Separate);
        }
        if new.path == reached.path && new.length <= reached.length {
            return Ok(Merge::Contained);
        }
        let manager = &mut *self.manager.borrow_mut();
        // Blocks are acyclic, so merged paths are mutually exclusive.
        let path = reached.path.merge(&mut manager.terms, &new.path, true);
        Ok(Merge::Changed(PredicateState {
            path: Rc::new(path),
            checked: new.checked.min(reached.checked),
            length: new.length.max(reached.length),
            ..reached.clone()
        }))
    }

    fn join_precision(&self, new: &Precision, old: &Precision) -> Precision {
        old.union(new)
    }

    fn coverable(&self, state: &PredicateState) -> bool {
        state.abstraction
    }

    fn adjust(
        &mut self,
        cx: &mut Cx,
        state: &PredicateState,
        precision: &Precision,
        at: &At,
    ) -> Result<Adjusted<PredicateState, Precision>, Stop> {
        let Some(step) = at.step else { return Ok(Adjusted::Unchanged) };
        let Some(end) = self.operator.ends(at.node, step, state.length, at.target) else {
            if !self.check_is_due(state, step) {
                return Ok(Adjusted::Unchanged);
            }
            if !self.manager.borrow_mut().branch_feasible(cx, state.formula, &state.path)? {
                return Ok(Adjusted::Bottom);
            }
            return Ok(Adjusted::Keep(
                PredicateState { checked: state.length, ..state.clone() },
                precision.clone(),
            ));
        };
        if end == BlockEnd::LoopHead && self.bam.is_none() && self.passes_loop(state, at.node)? {
            return Ok(Adjusted::Unchanged);
        }
        let start = cx.elapsed();
        let (formula, tracked) = {
            let manager = &mut *self.manager.borrow_mut();
            manager.stats.count_end(end, state.length);
            let (formula, tracked) = if end == BlockEnd::Target {
                manager.stats.false_precision += 1;
                let feasible = if self.options.sat_check > 0 {
                    manager.branch_feasible(cx, state.formula, &state.path)
                } else {
                    manager.feasible(cx, state.formula, &state.path)
                };
                let top = manager.top();
                (feasible.map(|feasible| feasible.then_some(top)), Rc::new([]) as Rc<[PredId]>)
            } else {
                let tracked = tracked(manager, precision, at.node, step, self.bam.as_deref());
                (manager.abstraction(cx, state.formula, &state.path, &tracked), tracked)
            };
            // An abstraction that runs into the time limit counts too.
            Times::add(&mut manager.stats.times.abstraction, cx, start);
            (formula?, tracked)
        };
        Ok(match formula {
            Some(formula) => Adjusted::Keep(
                self.abstraction_state(formula, Some(state), tracked),
                precision.clone(),
            ),
            None => Adjusted::Bottom,
        })
    }

    fn partition(&self, state: &PredicateState) -> Option<PartitionKey> {
        if state.abstraction {
            return None;
        }
        let mut hasher = FxHasher::default();
        (state.block, &state.counts).hash(&mut hasher);
        Some(PartitionKey(hasher.finish()))
    }
}

/// The predicates to track at `node` after `step`: those of `precision`, the shared ones, and those
/// that BAM adds at block entries and returns.
fn tracked(
    manager: &mut Manager,
    precision: &Precision,
    node: NodeId,
    step: Step,
    bam: Option<&BlockPredicates>,
) -> Rc<[PredId]> {
    let func = manager.encoder.program().node(node).func;
    let tracked = precision.tracked(&manager.shared, func, node);
    let Some(bam) = bam else { return tracked };
    let mut lifted = bam.lifted(manager, precision, node);
    lifted.extend(bam.returned(manager, precision, step));
    if lifted.is_empty() {
        return tracked;
    }
    tracked.iter().copied().chain(lifted).collect::<BTreeSet<PredId>>().into_iter().collect()
}
