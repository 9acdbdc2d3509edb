// SPDX-License-Identifier: Apache-2.0
//! Complete unrolling of short loops, which bounds their sums and cursors without any invariant.
//!
//! The choice of the loops affects only cost and precision. If a loop does not end soon, its unrolled
//! iterations are discarded, and it gets an invariant as usual.

use std::ops::Range;

use cfa::{BinOp, EdgeId, ExprKind, Op, VarId};
use cpa_core::Stop;
use itertools::Itertools;

use crate::Analyser;
use crate::blocks::{Block, Body, Functions, Position};
use crate::erased::AnyDomain;
use crate::iterator::{Frontier, Pass, add_all};

/// The greatest limit of a counter for which a loop is unrolled although it may exit early.
const MAX_LIMIT: i128 = 16;
/// The most unrolled iterations of a loop over the bits of a number, with its final test.
const MAX_DIGITS: u32 = 65;
/// The most unrolled iterations of any other loop, with its final test.
const MAX_ITERATIONS: u32 = 33;
/// The iterations after which a loop that may already have exited counts as long.
const UNDECIDED_ITERATIONS: u32 = 3;
/// The most states that enter a loop and stay apart in it, as those of Duff's device must.
const MAX_ENTRIES: usize = 8;
/// The abstract steps after which the unrolling of a loop is given up.
const MAX_UNROLLING_STEPS: u64 = 20_000;
/// The abstract steps of the earlier passes beyond which a program is too large for one more fixpoint.
const MAX_EARLIER_STEPS: u64 = 250_000;

/// A variable that a loop advances.
#[derive(PartialEq)]
enum Progression {
    /// A constant is added to it.
    Arithmetic(VarId),
    /// It is multiplied by a constant.
    Geometric(VarId),
}

impl Functions {
    /// Whether the loop at `head` is small, and ends when a counter reaches a small constant, or when
    /// a doubled variable reaches any limit.
    fn has_small_limit(&self, body: &Body, head: Position) -> bool {
        let Some(positions) = body.small_loop(head) else { return false };
        let (exprs, blocks) = (self.cfg.exprs(), &body.blocks[positions.clone()]);
        let edges = blocks.iter().flat_map(|block| &block.edges);
        let counters = Vec::from_iter(edges.filter_map(|&edge| self.progression(edge)));
        let tests_counter = |[edge, _]: [EdgeId; 2]| {
            let Op::Assume { cond, .. } = self.cfg.edge(edge).op else { return false };
            let ExprKind::Cmp(_, left, right) = exprs.get(cond).kind else { return false };
            [(left, right), (right, left)].into_iter().any(|(counter, limit)| {
                let Some(var) = exprs.converted_var(counter) else { return false };
                let is_small =
                    exprs.as_const(limit).is_some_and(|it| (1..=MAX_LIMIT).contains(&it));
                counters.contains(&Progression::Geometric(var))
                    || is_small && counters.contains(&Progression::Arithmetic(var))
            })
        };
        let may_exit = |block: &&Block| block.successors.iter().any(|it| !positions.contains(it));
        blocks.iter().filter(may_exit).filter_map(|block| block.branch).any(tests_counter)
    }

    /// Whether the loop `blocks` changes several numbers from one iteration to the next, such as a
    /// counter and a sum.
    fn accumulates(&self, blocks: &[Block]) -> bool {
        let carried = |&edge: &EdgeId| {
            let Op::Assign { var, value } = self.cfg.edge(edge).op else { return None };
            let is_number = !matches!(self.cfg.exprs().get(value).kind, ExprKind::Pointer(_));
            let is_update = self.cfg.exprs().vars(value).contains(&var);
            (is_number && is_update && blocks[0].live.contains(&var)).then_some(var)
        };
        !blocks.iter().flat_map(|block| &block.edges).filter_map(carried).all_equal()
    }

    /// How `edge` advances a variable, if it does so by a constant.
    fn progression(&self, edge: EdgeId) -> Option<Progression> {
        let exprs = self.cfg.exprs();
        let Op::Assign { var, mut value } = self.cfg.edge(edge).op else { return None };
        while let ExprKind::Cast(inner) = exprs.get(value).kind {
            value = inner;
        }
        let ExprKind::Binary(op, old, step) = exprs.get(value).kind else { return None };
        if exprs.converted_var(old) != Some(var) || !exprs.is_constant(step) {
            return None;
        }
        match op {
            BinOp::Add => Some(Progression::Arithmetic(var)),
            BinOp::Mul | BinOp::Shl => Some(Progression::Geometric(var)),
            _ => None,
        }
    }
}

/// How far a loop is unrolled.
#[derive(Clone, Copy)]
struct Plan {
    iterations: u32,
    /// Whether the unrolling goes on after an iteration that may both exit and continue.
    allows_early_exits: bool,
}

impl Pass<'_> {
    /// How the loop at `head` is unrolled, if that is promising.
    fn plan(&self, body: &Body, head: Position) -> Option<Plan> {
        let positions = body.small_loop(head).filter(|_| !self.cfg.is_model(body.func))?;
        let (blocks, functions) = (&body.blocks[positions], self.functions);
        if functions.is_over_digits(body, head) || functions.has_small_limit(body, head) {
            return Some(Plan { iterations: MAX_DIGITS, allows_early_exits: true });
        }
        let open = self.open_edges.get_or_init(|| {
            let obligations = self.findings.obligations.iter();
            obligations.filter(|(_, alarm)| alarm.is_some()).map(|(it, _)| it.edge).collect()
        });
        let is_open = blocks.iter().flat_map(|block| &block.edges).any(|edge| open.contains(edge));
        (is_open || functions.accumulates(blocks))
            .then_some(Plan { iterations: MAX_ITERATIONS, allows_early_exits: false })
    }

    /// Tries to replace the states of `frontier` inside the loop `blocks` by those that leave it, one
    /// iteration after the other. Returns whether that has succeeded.
    pub(crate) fn unroll_completely(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        frontier: &mut Frontier,
    ) -> Result<bool, Stop> {
        let site = (body.blocks[blocks.start].node, self.calls.clone());
        if self.solver.long_loops.contains(&site) {
            return Ok(false);
        }
        let Some(plan) = self.plan(body, blocks.start) else { return Ok(false) };
        let entries = frontier.range(blocks.clone());
        let entries =
            entries.flat_map(|(&at, states)| states.iter().map(move |it| (at, it.clone())));
        let entries = Vec::from_iter(entries);
        if entries.len() > MAX_ENTRIES {
            return Ok(false);
        }
        let mut exits = Frontier::new();
        for (position, state) in entries {
            let entry = Frontier::from([(position, vec![state])]);
            let Some(own) = self.exits_by_unrolling(body, blocks, entry, plan)? else {
                self.solver.long_loops.insert(site);
                return Ok(false);
            };
            add_all(&mut exits, own);
        }
        frontier.retain(|position, _| !blocks.contains(position));
        add_all(frontier, exits);
        Ok(true)
    }

    /// The states that leave the loop `blocks` after those of `frontier` have entered it. `None` if the
    /// loop does not end according to the `plan`.
    fn exits_by_unrolling(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        mut frontier: Frontier,
        plan: Plan,
    ) -> Result<Option<Frontier>, Stop> {
        let last_step = self.steps() + MAX_UNROLLING_STEPS;
        self.sweep(body, blocks.start + 1..blocks.end, &mut frontier)?;
        for count in 0..=plan.iterations {
            let Some(states) = frontier.remove(&blocks.start) else { return Ok(Some(frontier)) };
            let is_undecided = !frontier.is_empty() && count > UNDECIDED_ITERATIONS;
            if is_undecided && !plan.allows_early_exits || self.steps() > last_step {
                break;
            }
            let states = self.merge(states);
            add_all(&mut frontier, self.iteration(body, blocks, states)?);
        }
        Ok(None)
    }
}

impl Analyser<dyn AnyDomain> {
    /// Whether the program is small, and a function with an open check or one of its callees has a
    /// small loop.
    pub(crate) fn may_need_unrolling(&self) -> bool {
        let functions = &self.functions;
        let has_loop = |func| {
            let body = functions.body(func);
            !functions.cfg.is_model(func)
                && (0..body.blocks.len()).any(|at| body.small_loop(at).is_some())
        };
        self.steps() <= MAX_EARLIER_STEPS
            && functions
                .calls
                .reachable(self.open_functions(&self.ignored))
                .into_iter()
                .any(has_loop)
    }
}
