// SPDX-License-Identifier: Apache-2.0
//! Fixpoints over zonotopes (Ghorbal, Goubault and Putot, *The Zonotope Abstract Domain Taylor1+*,
//! 2009), for digital filters (Feret, 2004) and similar loops.
//!
//! The output of a stable filter is the same affine form of its recent inputs in every iteration,
//! plus a small contribution of older inputs. Old symbols are therefore condensed periodically.
//! The result can be inductive over one period even if no box is inductive over one iteration.

use std::collections::{BTreeMap, VecDeque};

use cpa_core::{Cx, Stop};

use crate::fixpoint::{Proof, Solver};
use crate::input_box::InputBox;
use crate::state::IntervalState;
use crate::trace_partitioning::{Propagator, Segment};
use crate::transfer::Point;

/// The most states over all loop heads.
const MAX_STATES: usize = 768;
/// The number of updates after which widening ignores the thresholds.
const THRESHOLD_UPDATES: u32 = 8;
/// The most updates of one state.
const MAX_UPDATES: u32 = 24;
/// The relative overshoot when an error term is widened.
const MARGIN: f64 = 0.1;

/// One disjunct of the invariant.
struct Disjunct {
    point: Point,
    state: IntervalState,
    /// The number of iterations since the last condensation.
    age: u32,
    /// The greatest value number at the last condensation.
    epoch: u32,
    updates: u32,
}

/// Finds an inductive disjunction of zonotopes.
pub(crate) struct ZonotopeFixpoint {
    /// The number of iterations between condensations.
    period: u32,
    /// The first one is the start of the program.
    disjuncts: Vec<Disjunct>,
    by_head: BTreeMap<Point, Vec<usize>>,
    worklist: VecDeque<usize>,
}

impl Solver for ZonotopeFixpoint {
    fn solve(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<Proof, Stop> {
        while let Some(&at) = self.worklist.front() {
            let Disjunct { ref point, ref state, age, epoch, .. } = self.disjuncts[at];
            let (from, mut segment) = ((point.clone(), state.clone()), Segment::default());
            propagator.follow(cx, &InputBox::default(), from, &mut segment)?;
            if let Some(alarm) = segment.alarm {
                return Err(alarm.stop(&propagator.transfer.program));
            }
            self.worklist.pop_front();
            for (point, states) in segment.arrived {
                for state in states {
                    let new =
                        Disjunct { point: point.clone(), state, age: age + 1, epoch, updates: 0 };
                    self.add(propagator, new)?;
                }
            }
        }
        let mut proof = Proof::new();
        for Disjunct { point, state, .. } in self.disjuncts.drain(1..) {
            proof.entry(point.1).or_default().push(state);
        }
        Ok(proof)
    }
}

impl ZonotopeFixpoint {
    pub(crate) fn new(propagator: &Propagator, period: u32) -> Self {
        let (point, state) = propagator.start.clone();
        let disjuncts = vec![Disjunct { point, state, age: 0, epoch: 0, updates: 0 }];
        Self { period, disjuncts, by_head: BTreeMap::new(), worklist: VecDeque::from([0]) }
    }

    /// Drops a covered disjunct, widens a similar one by it, or else keeps it separately.
    fn add(&mut self, propagator: &Propagator, mut new: Disjunct) -> Result<(), Stop> {
        new.state.collect_forms();
        if new.age == self.period {
            new.state.condense(new.epoch);
            (new.age, new.epoch) = (0, new.state.numbers);
        }
        let program = &propagator.transfer.program;
        let known = self.by_head.entry(new.point.clone()).or_default();
        if known.iter().any(|&at| self.disjuncts[at].state.covers_zonotope(program, &new.state)) {
            return Ok(());
        }
        let similar =
            |&at: &usize| self.disjuncts[at].state.is_similar(&new.state, &propagator.flags);
        let at = known.iter().copied().find(similar).unwrap_or(self.disjuncts.len());
        if let Some(old) = self.disjuncts.get_mut(at) {
            let widening = propagator.thresholds.schedule(old.updates, 1, THRESHOLD_UPDATES);
            // A margin in every iteration of a period would compound.
            let margin =
                if new.age == 0 || old.updates >= THRESHOLD_UPDATES { MARGIN } else { 0.0 };
            old.state.widen_zonotope(program, &new.state, margin, widening);
            old.updates += 1;
        } else {
            self.disjuncts.push(new);
            known.push(at);
        }
        if at > MAX_STATES || self.disjuncts[at].updates > MAX_UPDATES {
            return Err(Stop::GaveUp("the zonotopes do not stabilise".into()));
        }
        if !self.worklist.contains(&at) {
            self.worklist.push_back(at);
        }
        Ok(())
    }
}
