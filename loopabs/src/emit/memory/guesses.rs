// SPDX-License-Identifier: Apache-2.0
//! Guesses an invariant in the terms that a person would use, such as `0 <= i` and `i <= n`.
//!
//! The steps and the branches are those of `strategy::memory`. In place of its count of iterations,
//! one induction variable leads, and the others follow it. Conversions and wrap-around are ignored.

use std::collections::BTreeSet;

use cfa::{CmpOp, ExprKind, VarId};

use super::frame::{Base, Extent, Frame};
use crate::builder::Term;
use crate::strategy::memory::Claim;
use crate::strategy::memory::invariant::{Invariant, Sum, add, increment};
use crate::strategy::memory::iteration::{Alternative, Cell, Change, Iteration, object_of};

/// The greatest guess at how far a variable moves in one iteration.
const MAX_PACE: i128 = 8;

/// A statement about the state at the loop head.
#[derive(PartialEq)]
pub(super) enum Fact {
    /// The sum is at most 0.
    AtMost(Sum),
    /// The sum is at most 0, unless the variable still has its first value.
    Bound(Sum, VarId),
    Zero(Sum),
    /// The variable has moved by a multiple of its step.
    Strides(VarId),
    /// The variable has made as many steps as the leader.
    Follows(VarId),
    /// The pointer, with the index if there is one, points into its object.
    Readable(VarId, Option<VarId>),
    /// The pointer points into its object, or to its end.
    InBounds(VarId),
}

pub(super) struct Guess {
    pub(super) fact: Fact,
    /// Whether it is so rarely wrong that it is made even if nothing can refute it.
    pub(super) is_reliable: bool,
}

/// The base that a pointer variable of a term stands for.
pub(super) fn base_of(iteration: &Iteration<'_>, var: VarId) -> Option<Base> {
    Some(match (object_of(var), iteration.cell_of(var)) {
        (Some(object), _) => Base::Object(object),
        (None, Some(cell)) => {
            let (holder, start) = place_of(iteration, cell)?;
            Base::Loaded(holder.into(), start)
        }
        (None, None) => Base::Value(var),
    })
}

/// The base of a cell and its distance from there, if that is a constant.
pub(super) fn place_of<'b>(iteration: &Iteration<'b>, cell: &Cell<'b>) -> Option<(Base, i64)> {
    let (pointer, offset) = iteration.split(cell.addr)?;
    Some((base_of(iteration, pointer)?, offset.as_const()?.try_into().ok()?))
}

/// The steps that are wrong because callees or nested loops make changes that `iteration` ignores.
pub(super) fn changed_unseen(iteration: &Iteration<'_>, frame: &Frame) -> BTreeSet<Claim> {
    let variables = frame.variables.iter().filter(|(_, target)| target.is_written_by_callee);
    let mut found = BTreeSet::from_iter(variables.map(|(var, _)| Claim::Step(*var)));
    for cell in &iteration.cells {
        let Some((base, start)) = place_of(iteration, cell) else { continue };
        let bytes = Extent::Bytes(start, start.saturating_add((cell.ty.bits / 8).into()));
        let seen = iteration.changes.get(&cell.var).map_or(0, Vec::len);
        if let Some(target) = frame.memory.get(&base).and_then(|targets| targets.get(&bytes))
            && (target.is_written_by_callee || target.causes.len() > seen)
        {
            found.insert(Claim::Step(cell.var));
        }
    }
    found
}

/// The guesses for one loop.
pub(super) struct Guesser<'b> {
    invariant: &'b Invariant<'b>,
    pub(super) guesses: Vec<Guess>,
    /// The induction variable by which iterations are counted.
    pub(super) leader: Option<VarId>,
    /// The induction variables that a reliable guess keeps from wrapping around.
    bounded: BTreeSet<VarId>,
}

impl<'b> Guesser<'b> {
    /// Makes the guesses. Only variables that C can name (`is_named`) lead or limit others.
    pub(super) fn new(
        invariant: &'b Invariant<'b>,
        frame: &Frame,
        is_named: &dyn Fn(VarId) -> bool,
    ) -> Self {
        let mut this =
            Self { invariant, guesses: Vec::new(), leader: None, bounded: BTreeSet::new() };
        this.guess_bounds(is_named);
        this.guess_sentinels(is_named);
        let moving =
            invariant.steps.keys().copied().filter(|&var| this.moves(var) && is_named(var));
        this.leader = moving.min_by_key(|var| {
            let is_pointer = invariant.iteration.is_pointer(*var);
            (!this.bounded.contains(var), invariant.steps[var].abs(), is_pointer)
        });
        if let Some(leader) = this.leader {
            this.guess_followers(leader);
        }
        this.guess_by_templates();
        this.guess_from_comparisons();
        this.guess_pointer_orders(frame);
        this
    }

    fn guess(&mut self, fact: Fact, is_reliable: bool) {
        match self.guesses.iter_mut().find(|known| known.fact == fact) {
            Some(known) => known.is_reliable |= is_reliable,
            None => self.guesses.push(Guess { fact, is_reliable }),
        }
    }

    fn moves(&self, var: VarId) -> bool {
        self.invariant.steps.get(&var).is_some_and(|step| *step != 0)
    }

    /// Whether a new value of a loop-carried variable is computed from an old value, unlike a
    /// character that is read.
    fn is_counter(&self, var: VarId) -> bool {
        let mut changes = self.invariant.iteration.changes.get(&var).into_iter().flatten();
        let is_derived = |change: &Change<'_>| {
            change.old.vars().iter().any(|old| change.new.vars().contains(old))
        };
        self.invariant.carried.contains_key(&var) && changes.any(is_derived)
    }

    /// The sum of the distances that variables have moved, each with a factor.
    fn moved(&self, terms: &[(VarId, i128)]) -> Sum {
        let mut sum = Sum::new();
        for (var, factor) in terms {
            add(&mut sum, self.invariant.carried[var].current, *factor);
            add(&mut sum, self.invariant.carried[var].first, -factor);
        }
        sum
    }

    /// Guesses that an induction variable does not wrap around.
    fn guess_direction(&mut self, var: VarId, is_reliable: bool) {
        let backwards = self.moved(&[(var, -self.invariant.steps[&var].signum())]);
        self.guess(Fact::AtMost(backwards), is_reliable);
        self.bounded.extend(is_reliable.then_some(var));
    }

    /// The previous iteration has passed each test that all iterations make.
    fn guess_bounds(&mut self, is_named: &dyn Fn(VarId) -> bool) {
        let (invariant, iteration) = (self.invariant, self.invariant.iteration);
        for branch in &iteration.branches {
            let (cond, mut vars) = (branch.cond, branch.cond.vars());
            let ExprKind::Cmp(op, left, right) = cond.kind() else { continue };
            let (mut left, mut right) = (cond.at(left), cond.at(right));
            let Some((one, other)) = invariant.slope(left).zip(invariant.slope(right)) else {
                continue;
            };
            let mut approach = one - other;
            if op == CmpOp::Ne && approach < 0 {
                (left, right, approach) = (right, left, -approach);
            }
            let is_limit = op != CmpOp::Eq
                && approach > 0
                && branch.alternative == Alternative::Leaves
                && iteration.is_certain(branch.edge);
            if !is_limit || !vars.iter().copied().all(is_named) {
                continue;
            }
            let is_reliable = invariant.is_reliable(Claim::Bound(branch.edge));
            vars.retain(|var| self.moves(*var));
            vars.iter().for_each(|var| self.guess_direction(*var, is_reliable));
            let excess = difference(left, right, i128::from(op != CmpOp::Le) - approach);
            self.guess(Fact::Bound(excess, vars[0]), is_reliable);
        }
    }

    /// A loop that searches for a sentinel ends before it comes to the end of its object.
    fn guess_sentinels(&mut self, is_named: &dyn Fn(VarId) -> bool) {
        let iteration = self.invariant.iteration;
        for read in &iteration.reads {
            let Some((pointer, offset)) = iteration.split(read.addr) else { continue };
            let mut sum = Sum::new();
            add(&mut sum, offset, 1);
            let index = match offset.vars()[..] {
                [] => None,
                [index] => Some(index),
                _ => continue,
            };
            let cursor = index.unwrap_or(pointer);
            if !self.invariant.carried.contains_key(&cursor)
                || self.invariant.steps.get(&cursor) == Some(&0)
                || !is_named(pointer)
            {
                continue;
            }
            let is_reliable = read.precedes_branches && sum[&None] == 0;
            if self.moves(cursor) {
                self.guess_direction(cursor, is_reliable);
            }
            self.guess(Fact::Readable(pointer, index), is_reliable);
        }
    }

    fn guess_followers(&mut self, leader: VarId) {
        let Invariant { carried, steps, iteration, .. } = self.invariant;
        let (pace, is_bounded) = (steps[&leader], self.bounded.contains(&leader));
        let bits = |var: VarId| carried[&var].current.ty().bits;
        if pace.abs() > 1 {
            self.guess(Fact::Strides(leader), is_bounded || pace.unsigned_abs().is_power_of_two());
        }
        for &var in carried.keys().filter(|var| **var != leader) {
            if self.moves(var) {
                let wraps_alike = steps[&var] % pace == 0 && bits(var) <= bits(leader);
                self.guess(Fact::Follows(var), is_bounded || wraps_alike);
            } else if let Some(changes) = iteration.changes.get(&var) {
                // A cursor that only some iterations advance stays behind the leader.
                let most = changes.iter().map(|&it| increment(it).filter(|(low, _)| *low >= 0));
                let most: Option<i128> = most.map(|range| Some(range?.1)).sum();
                for own_pace in 1..=most.unwrap_or(0).min(MAX_PACE) {
                    let lead =
                        self.moved(&[(var, pace.abs()), (leader, -own_pace * pace.signum())]);
                    self.guess(Fact::AtMost(self.moved(&[(var, -1)])), false);
                    self.guess(Fact::AtMost(lead), false);
                }
            }
        }
    }

    /// A variable stays on one side of what it is compared with: for `if (++p == end) break;`, the
    /// guesses include `p <= end` and `p < end`.
    fn guess_from_comparisons(&mut self) {
        let iteration = self.invariant.iteration;
        let tests = iteration.branches.iter().filter(|it| it.alternative != Alternative::Fails);
        for cond in tests.map(|branch| branch.cond).chain(iteration.conditions()) {
            let ExprKind::Cmp(_, left, right) = cond.kind() else { continue };
            let Some(var) = cond.vars().into_iter().find(|var| self.is_counter(*var)) else {
                continue;
            };
            let (left, right) = (cond.at(left), cond.at(right));
            for (low, high) in [(left, right), (right, left)] {
                // What the iteration has added to a variable before the test is left out.
                let limit = low.as_const().unwrap_or(0) - high.as_const().unwrap_or(0);
                for strictness in [0, 1] {
                    let mut excess = difference(low, high, 0);
                    excess.insert(None, limit + strictness);
                    self.guess(Fact::Bound(excess, var), false);
                }
            }
        }
    }

    /// A pointer stays in bounds, moves in one direction, and stays behind a pointer from which it is assigned.
    fn guess_pointer_orders(&mut self, frame: &Frame) {
        let Invariant { carried, iteration, .. } = self.invariant;
        for (&var, own) in carried {
            if !iteration.is_pointer(var) || !iteration.changes.contains_key(&var) {
                continue;
            }
            // Offsets are unsigned, so a pointer before its object would seem to have risen.
            let has_no_other_bound =
                !self.moves(var) && self.invariant.is_reliable(Claim::Rises(var));
            self.guess(Fact::InBounds(var), has_no_other_bound);
            for direction in [-1, 1] {
                self.guess(Fact::AtMost(self.moved(&[(var, direction)])), false);
            }
            let Some(target) = frame.variables.get(&var) else { continue };
            for (&other, source) in carried {
                if other != var && target.values.offsets.contains_key(&Base::Value(other)) {
                    for strictness in [0, 1] {
                        self.guess(
                            Fact::AtMost(difference(own.current, source.current, strictness)),
                            false,
                        );
                    }
                }
            }
        }
    }

    /// The guesses of `strategy::memory` about variables without a constant step.
    fn guess_by_templates(&mut self) {
        let invariant = self.invariant;
        for (claim, holds) in invariant.conjuncts() {
            let ExprKind::Cmp(op @ (CmpOp::Lt | CmpOp::Le | CmpOp::Eq), left, right) = holds.kind()
            else {
                continue;
            };
            let sum = difference(holds.at(left), holds.at(right), (op == CmpOp::Lt).into());
            let changes = |var: &VarId| invariant.iteration.changes.contains_key(var);
            let fact = match (claim, holds.vars().into_iter().find(changes)) {
                (Claim::Rises(_) | Claim::Falls(_), _) => Fact::AtMost(sum),
                (Claim::Proportion(..), _) => Fact::Zero(sum),
                (Claim::Condition(_), Some(var)) => Fact::Bound(sum, var),
                _ => continue,
            };
            self.guess(fact, invariant.is_reliable(claim));
        }
    }
}

/// `left - right + constant`.
fn difference(left: Term<'_>, right: Term<'_>, constant: i128) -> Sum {
    let mut sum = Sum::from([(None, constant)]);
    add(&mut sum, left, 1);
    add(&mut sum, right, -1);
    sum
}
