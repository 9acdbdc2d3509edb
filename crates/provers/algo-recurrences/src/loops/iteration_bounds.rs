// SPDX-License-Identifier: Apache-2.0
//! Inductive bounds on the iteration counter. A loop guarded by `x != y` cannot pass the iteration
//! at which an affine difference reaches zero; in a do-while loop, the previous iteration satisfied
//! the guard.

use cfa::ir::{BinOp, ExprKind, Op};
use cfa::{CmpOp, ExprId};
use rustc_hash::FxHashSet;

use crate::error::{Result, try_all};
use crate::executor::Executor;
use crate::loops::summary::{Guess, Loop, Summary};
use crate::state::State;
use crate::term::polynomial::Poly;
use crate::term::store::{CondId, CondKind};

/// The maximum number of guessed bounds on the iteration counter of one loop.
const LIMITS: usize = 3;

impl Executor<'_> {
    /// Guesses upper bounds on the iteration counter from the path conditions at the back edges,
    /// such as `i <= n` from `i != n`, and adds them to `summary`.
    pub(crate) fn guess_limits(
        &mut self,
        lp: &Loop,
        back: &[State],
        guess: &Guess,
        summary: &mut Summary,
    ) -> Result<()> {
        let Guess { unsolved, failed, base, .. } = *guess;
        let walks = summary.vars.values().any(|form| self.terms.has_address(form));
        if !walks && !self.conditions_wrap(lp) && self.tested_at_head(lp) {
            return Ok(());
        }
        let mut facts: Vec<CondId> =
            back.iter().flat_map(|state| &state.facts[base..]).copied().collect();
        while let Some(fact) = facts.pop() {
            let (distance, differs) = match self.terms.cond(fact) {
                CondKind::And(parts) => {
                    facts.extend(parts.clone());
                    continue;
                }
                CondKind::Not(equal) => match self.terms.cond(*equal) {
                    CondKind::Zero(distance) => (distance.clone(), true),
                    _ => continue,
                },
                CondKind::AtMostZero(distance) => (distance.clone(), false),
                _ => continue,
            };
            let Some((step, rest)) = self.terms.affine_in(&distance, lp.time) else { continue };

            if unsolved.in_poly(&self.terms, &rest) {
                continue;
            }
            let excess = if differs {
                if !self.terms.is_multiple(&rest, step.abs())? {
                    continue;
                }
                Poly::atom(lp.time).minus(&rest.over(-step)?)?
            } else if step > 0 {
                // The guard held in the previous iteration.
                distance.offset(-step)?
            } else {
                continue;
            };
            if summary.limits.len() < LIMITS
                && !summary.limits.contains(&excess)
                && !failed.limits.contains(&excess)
            {
                summary.limits.push(excess);
            }
        }
        Ok(())
    }

    /// Whether the loop tests its condition before any side effect.
    fn tested_at_head(&self, lp: &Loop) -> bool {
        let program = self.program;
        let mut open = vec![lp.scope.head];
        let mut seen = FxHashSet::default();
        while let Some(node) = open.pop() {
            for edge in &program.node(node).leaving {
                let edge = program.edge(*edge);
                if !lp.scope.body.contains(&edge.dst) {
                    return true;
                }
                if matches!(edge.op, Op::Skip) && seen.insert(edge.dst) {
                    open.push(edge.dst);
                }
            }
        }
        false
    }

    /// Whether the loop tests an equality, or compares a sum that may wrap around.
    fn conditions_wrap(&self, lp: &Loop) -> bool {
        let exprs = &self.program.exprs;
        let sum = |value: ExprId| {
            matches!(exprs.get(value).kind, ExprKind::Binary(BinOp::Add | BinOp::Sub, ..))
        };
        let wraps = |cond: ExprId| match exprs.get(cond).kind {
            ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, ..) => true,
            ExprKind::Cmp(CmpOp::Lt | CmpOp::Le, left, right) => sum(left) || sum(right),
            _ => false,
        };
        let edges = lp.scope.body.iter().flat_map(|&node| &self.program.node(node).leaving);
        edges
            .map(|&edge| &self.program.edge(edge).op)
            .any(|op| matches!(*op, Op::Assume { cond, .. } if wraps(cond)))
    }

    /// Adds the summary's bounds on the iteration counter to the path condition of `state`, the
    /// state at the start of an iteration.
    pub(crate) fn assume_limits(
        &mut self,
        lp: &Loop,
        summary: &Summary,
        state: &mut State,
    ) -> Result<()> {
        let now = Poly::atom(lp.time);
        for excess in &summary.limits {
            let within = self.within(lp, excess, &now)?;
            state.assume(&self.terms, within);
        }
        Ok(())
    }

    /// Whether `excess <= 0` is provably an inductive loop invariant: it holds before the loop, and
    /// for the next iteration in every state of `back`.
    pub(crate) fn limit_holds(&mut self, lp: &Loop, back: &[State], excess: &Poly) -> Result<bool> {
        let first = self.within(lp, excess, &Poly::constant(0))?;
        if !self.follows(&lp.before.facts, first)? {
            return Ok(false);
        }
        let next = Poly::atom(lp.time).offset(1)?;
        let within = self.within(lp, excess, &next)?;
        try_all(back, |state| self.holds(state, within))
    }

    /// The condition `excess <= 0`, with `count` in place of the iteration counter.
    fn within(&mut self, lp: &Loop, excess: &Poly, count: &Poly) -> Result<CondId> {
        let excess = self.terms.subst(excess, lp.time, count)?;
        self.terms.at_most(&excess, &Poly::constant(0))
    }
}
