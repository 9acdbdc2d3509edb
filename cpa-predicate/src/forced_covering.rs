// SPDX-License-Identifier: Apache-2.0
//! Forced covering (McMillan, 2006; Beyer, Dangl and Wendler, 2018, section 3.3).
//!
//! Before a new abstraction state is expanded, the analysis tries to prove the formula of an older
//! state at the same location along the path from their nearest common ancestor. On success the
//! path is strengthened with interpolants, as in [`crate::impact`], and the new state is covered.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use cpa_core::{Arg, ArgId, Cx, Forced, ForcedCovering, Handle, Stop, Strengthening};
use smt::TermId;
use smt::solver::Limits;
use smt_itp::{Budget, PathQuery, PathResult, Portfolio};
use steps::Steps;

use crate::abstract_path::{ArgView, assumption};
use crate::cpa::PredicateCpa;
use crate::impact::{ATTEMPT_STEPS, EndStates, Strengthener, holds, sufficient_suffix};
use crate::manager::{Manager, limits};
use crate::stats::Times;

/// The limit on statements in one covering query. A longer path is cut at an abstraction state,
/// which over-approximates the prefix.
const MAX_STATEMENTS: u32 = 400;

/// The base step budget of forced covering, to which `1 / PARTS` of the run's steps is added. The
/// budget is limited because forced covering only saves refinements. Coverings that strengthen no
/// other state are not charged.
const ALLOWANCE: Steps = Steps::mega(100);
const PARTS: u32 = 3;

/// The forced-covering operator fcover^IMPACT, which strengthens a state and its ancestors by
/// interpolants so that an existing state covers it.
pub struct ImpactCovering {
    manager: Rc<RefCell<Manager>>,
    handle: Handle<PredicateCpa>,
    portfolio: Rc<RefCell<Portfolio>>,
    budget: Budget,
}

impl ImpactCovering {
    /// Creates the operator for the Predicate CPA `handle`; `portfolio` computes interpolants.
    pub fn new(
        manager: Rc<RefCell<Manager>>,
        handle: Handle<PredicateCpa>,
        portfolio: Rc<RefCell<Portfolio>>,
    ) -> Self {
        Self { manager, handle, portfolio, budget: Budget::new(ALLOWANCE, PARTS) }
    }

    /// Computes stronger states for `path` such that the last implies `goal`, which [`holds`] must
    /// have proved. `None` if interpolation fails or a state turns out to be unreachable.
    fn strengthened(
        &self,
        cx: &mut Cx,
        manager: &mut Manager,
        view: ArgView<'_>,
        path: &[ArgId],
        goal: TermId,
        limits: &Limits,
    ) -> Result<Option<Vec<Strengthening>>, Stop> {
        let node = *path.last().expect("a path has nodes");
        let mut strengthener = Strengthener::new(view);
        if path.len() > 2 {
            // There is one cut point for each state of the path.
            let mut blocks = view.blocks_from(manager, path)?;
            blocks.push(assumption(manager.terms.not(goal)));
            let (query, hints) = (PathQuery { blocks }, view.hints(manager, path));
            let result =
                self.portfolio.borrow_mut().solve(&mut manager.terms, &query, &hints, limits);
            cx.check()?;
            let PathResult::Infeasible(sequence) = result else { return Ok(None) };
            for (&between, &interpolant) in
                path.iter().zip(&sequence.interpolants).skip(1).take(path.len() - 2)
            {
                if strengthener.strengthen(cx, manager, between, interpolant)? {
                    // The state is unreachable, which is left to refinement.
                    return Ok(None);
                }
            }
        }
        strengthener.strengthen(cx, manager, node, goal)?;
        Ok(Some(strengthener.finish()))
    }
}

impl ForcedCovering for ImpactCovering {
    fn cover(
        &mut self,
        cx: &mut Cx,
        arg: &Arg,
        node: ArgId,
        candidates: &[ArgId],
    ) -> Result<Option<Forced>, Stop> {
        let Some(attempt) = self.budget.attempt() else { return Ok(None) };
        let start = cx.elapsed();
        let manager = &mut *self.manager.borrow_mut();
        let strengthened = manager.stats.strengthened;
        let limits = attempt.within(&limits(cx).at_most(ATTEMPT_STEPS));
        let view = ArgView { arg, handle: self.handle };
        let answer = self.search(cx, manager, view, node, candidates, &limits);
        if !matches!(answer, Ok(Some(_))) || manager.stats.strengthened > strengthened + 1 {
            self.budget.waste(attempt, attempt.elapsed());
        }
        Times::add(&mut manager.stats.times.forced, cx, start);
        answer
    }
}

impl ImpactCovering {
    /// The index at which the longest suffix of `path` with at most [`MAX_STATEMENTS`] statements
    /// starts.
    fn earliest(view: ArgView<'_>, path: &[ArgId]) -> usize {
        let mut statements = 0;
        for (position, &node) in path.iter().enumerate().skip(1).rev() {
            statements += view.state(node).entry().length;
            if statements > MAX_STATEMENTS {
                return position;
            }
        }
        0
    }

    /// Finds one of `candidates` that covers `node` once the path to `node` is strengthened.
    /// Returns that candidate and the strengthened states.
    fn search(
        &self,
        cx: &mut Cx,
        manager: &mut Manager,
        view: ArgView<'_>,
        node: ArgId,
        candidates: &[ArgId],
        limits: &Limits,
    ) -> Result<Option<Forced>, Stop> {
        let to_node = view.abstraction_path(node);
        // Index of the nearest common ancestor in `to_node`, candidate, and its formula.
        let mut choices: Vec<(usize, ArgId, TermId)> = Vec::new();
        let mut symbols = BTreeSet::new();
        for &candidate in candidates {
            let state = view.state(candidate);
            if !state.is_abstraction() || manager.is_false(state.formula()) {
                continue;
            }
            manager.stats.forced_attempts += 1;
            let goal = manager.formula_term(state.formula());
            let to_candidate = view.abstraction_path(candidate);
            let common = to_node.iter().zip(&to_candidate).take_while(|(a, b)| a == b).count();
            if let Some(ancestor) =
                common.checked_sub(1).filter(|ancestor| ancestor + 1 < to_node.len())
            {
                symbols.extend(manager.terms.symbols(goal).into_iter().map(|(sym, _)| sym));
                choices.push((ancestor, candidate, goal));
            }
        }
        let earliest = Self::earliest(view, &to_node);
        // Most attempts fail and must be cheap. Try the last block alone, then the longest paths
        // first: a countermodel for a path is one for all its suffixes and refutes most other
        // candidates.
        for last_block_only in [true, false] {
            let mut ends = EndStates { symbols: symbols.clone(), states: Vec::new() };
            if !last_block_only {
                choices.sort_by_key(|&(ancestor, ..)| ancestor.max(earliest));
            }
            for &(ancestor, candidate, goal) in &choices {
                let start =
                    if last_block_only { to_node.len() - 2 } else { ancestor.max(earliest) };
                if limits.interrupted() {
                    return Ok(None);
                }
                if ends.refute(&manager.terms, goal) {
                    continue;
                }
                let path = &to_node[start..];
                if !holds(cx, manager, view, path, goal, &mut ends, limits)? {
                    continue;
                }
                let first = sufficient_suffix(cx, manager, view, path, goal, limits)?.unwrap_or(0);
                if let Some(strengthened) =
                    self.strengthened(cx, manager, view, &path[first..], goal, limits)?
                {
                    manager.stats.forced += 1;
                    return Ok(Some(Forced { by: candidate, strengthened }));
                }
            }
        }
        Ok(None)
    }
}
