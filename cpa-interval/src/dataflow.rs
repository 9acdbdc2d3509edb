// SPDX-License-Identifier: Apache-2.0
//! A context-sensitive data-flow analysis that proposes auxiliary invariants for k-induction
//! (Beyer, Dangl and Wendler, *Boosting k-Induction with Continuously-Refined Invariants*, 2015).
//!
//! It widens with thresholds at loop heads and then narrows twice. Paths end at targets, recursive
//! calls and unsupported constructs, so the results are candidates that the caller must check.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{NodeId, Op, Program};
use cpa_core::{Cx, Stop};
use numeric::Interval;

use crate::set_state::SetState;
use crate::transfer::{Point, Transfer};

/// The precision of one analysis.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Precision {
    /// The most intervals per variable.
    pub parts: usize,
    /// The number of joins at a loop head before widening starts.
    pub delay: u32,
}

/// A coarse and a fine precision.
pub const PRECISIONS: [Precision; 2] =
    [Precision { parts: 1, delay: 2 }, Precision { parts: 12, delay: 30 }];

/// The number of steps after which the analysis gives up.
const MAX_STEPS: u64 = 400_000;

/// The states at the reachable loop heads and join points; `None` if the step limit is exceeded.
///
/// # Errors
/// If the budget of `cx` runs out.
pub fn analyse(
    cx: &Cx,
    program: &Arc<Program>,
    targets: &BTreeSet<NodeId>,
    Precision { parts, delay }: Precision,
) -> Result<Option<BTreeMap<Point, SetState>>, Stop> {
    let transfer = Transfer::new(Arc::clone(program), targets.clone());
    let constants = program.exprs.ids().filter_map(|id| program.exprs.as_const(id)).chain([0]);
    let thresholds = Vec::from_iter(BTreeSet::from_iter(constants.flat_map(|c| [c - 1, c, c + 1])));
    let entry = (Vec::new(), program.entry);
    let initial = BTreeMap::from([(entry.clone(), SetState::top(parts))]);
    let (mut states, mut updates, mut steps) = (initial.clone(), BTreeMap::new(), 0);
    let mut worklist = BTreeSet::from([(transfer.rank(&entry), entry)]);
    while let Some((_, point)) = worklist.pop_first() {
        cx.check()?;
        if steps > MAX_STEPS {
            return Ok(None);
        }
        for (to, new) in propagate(&transfer, &point, &states[&point], &mut steps) {
            let new = match states.get(&to) {
                None => new,
                Some(old) if new.leq(old) => continue,
                Some(old) => {
                    let count = updates.entry(to.clone()).or_insert(0);
                    *count += u32::from(program.loops.is_head(to.1));
                    let parts = if *count <= 2 * delay { parts } else { 1 };
                    if *count <= delay {
                        old.join(program, &new)
                    } else {
                        old.combine(program, &new, |a, b, ty| {
                            a.widen(b, &thresholds, Interval::of_type(ty), parts)
                        })
                    }
                }
            };
            states.insert(to.clone(), new);
            worklist.insert((transfer.rank(&to), to));
        }
    }
    for _ in 0..2 {
        let mut next = initial.clone();
        for (point, state) in &states {
            cx.check()?;
            for (to, new) in propagate(&transfer, point, state, &mut steps) {
                next.entry(to).and_modify(|old| *old = old.join(program, &new)).or_insert(new);
            }
        }
        let descends = next.iter().all(|(at, new)| states.get(at).is_some_and(|old| new.leq(old)));
        if !descends || next == states {
            break;
        }
        states = next;
    }
    Ok(Some(states))
}

/// Follows all paths to the next join points, loop heads, function entries and return sites.
fn propagate(
    transfer: &Transfer,
    point: &Point,
    state: &SetState,
    steps: &mut u64,
) -> Vec<(Point, SetState)> {
    let program = &transfer.program;
    let (mut stack, mut arrived) = (vec![(point.clone(), state.clone())], Vec::new());
    while let Some((point, state)) = stack.pop() {
        *steps += 1;
        for (to, state) in transfer.successors(&point, state).unwrap_or_default() {
            let stored = match program.node(to.1).entering[..] {
                [edge] => {
                    program.loops.is_head(to.1) || matches!(program.edge(edge).op, Op::Call { .. })
                }
                _ => true,
            };
            if stored { &mut arrived } else { &mut stack }.push((to, state));
        }
    }
    arrived
}
