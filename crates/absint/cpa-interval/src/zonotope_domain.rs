// SPDX-License-Identifier: Apache-2.0
//! Disjunctions of zonotopes as a [`Domain`] (Ghorbal, Goubault and Putot, *The Zonotope Abstract
//! Domain Taylor1+*, 2009), for digital filters (Feret, 2004) and similar loops.
//!
//! The output of a stable filter is the same affine form of its recent inputs in every iteration,
//! plus a small contribution of older inputs. Old symbols are therefore condensed periodically.
//! The result can be inductive over one period even if no box is inductive over one iteration.

use std::sync::Arc;

use cfa::{Program, Step};
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Domain, Env, Level, Passes, Simple};

use crate::domain::IntervalDomain;
use crate::state::IntervalState;
use crate::widening::Widening;

/// The most disjuncts of a state.
const MAX_DISJUNCTS: usize = 128;
/// The total number of states arriving at loop heads beyond which the pass is abandoned.
const MAX_ARRIVALS: u32 = 30_000;
/// The number of updates after which widening ignores the thresholds.
const THRESHOLD_UPDATES: u32 = 8;
/// The number of widenings of one disjunct beyond which the pass is abandoned.
const MAX_UPDATES: u32 = 24;
/// The relative overshoot when an error term is widened.
const MARGIN: f64 = 0.1;
/// The cost of a transfer of long affine forms, in steps of the iterator.
const TRANSFER_COST: u64 = 16;
/// The default number of loop iterations between two condensations, which merge old noise symbols.
const DEFAULT_PERIOD: u32 = 24;

#[derive(Clone, Debug)]
struct Disjunct {
    state: IntervalState,
    /// The number of loop iterations since old noise symbols were last merged (condensed).
    age: u32,
    /// The greatest value number at the last condensation. The next condensation merges the noise
    /// symbols up to this number.
    epoch: u32,
    /// How often the disjunct has been widened.
    updates: u32,
}

/// A state of [`ZonotopeDomain`]: a union of interval states with their affine forms.
#[derive(Clone, Debug)]
pub struct Zonotopes(Vec<Disjunct>);

impl Zonotopes {
    fn of(state: IntervalState) -> Self {
        Self(vec![Disjunct { state, age: 0, epoch: 0, updates: 0 }])
    }

    /// The interval states of which this state is the union.
    pub fn into_states(self) -> Vec<IntervalState> {
        self.0.into_iter().map(|disjunct| disjunct.state).collect()
    }

    fn covers(&self, program: &Program, state: &IntervalState) -> bool {
        self.0.iter().any(|own| own.state == *state || own.state.covers_zonotope(program, state))
    }
}

/// Keeps affine forms across the iterations of loops. Iterators should widen without delay.
///
/// It abandons a pass, which is then not valid, at the first alarm or if the forms do not stabilise.
pub struct ZonotopeDomain {
    intervals: IntervalDomain,
    period: u32,
    transfers: u64,
    arrivals: u32,
    is_abandoned: bool,
}

impl ZonotopeDomain {
    /// The domain for one pass, which condenses old symbols after each `period` of iterations.
    pub fn over(intervals: IntervalDomain, period: u32) -> Self {
        Self { intervals, period, transfers: 0, arrivals: 0, is_abandoned: false }
    }

    /// Counts an iteration of a loop, and condenses the symbols at the end of a period.
    fn arrive(&mut self, disjunct: &mut Disjunct) {
        disjunct.state.collect_forms();
        disjunct.age += 1;
        if disjunct.age == self.period {
            disjunct.state.condense(disjunct.epoch);
            (disjunct.age, disjunct.epoch) = (0, disjunct.state.numbers);
        }
        self.arrivals += 1;
        self.is_abandoned |= self.arrivals > MAX_ARRIVALS;
    }
}

impl Domain for ZonotopeDomain {
    const NAME: &str = "zonotope";
    type State = Zonotopes;

    fn cfg(&self) -> &Cfg {
        self.intervals.cfg()
    }

    fn top(&mut self) -> Zonotopes {
        Zonotopes::of(self.intervals.top())
    }

    fn post(&mut self, _: &mut Env<'_>, all: Zonotopes, step: Step, next: &mut Vec<Zonotopes>) {
        if self.is_abandoned {
            return;
        }
        let transfer = &self.intervals.transfer;
        let destination = step.destination(&transfer.program);
        let is_alarm = transfer.alarms().contains(&destination);
        let is_head =
            transfer.skipping(destination).any(|node| transfer.program.loops.is_head(node));
        for Disjunct { state, age, epoch, .. } in all.0 {
            self.transfers += 1;
            for state in self.intervals.successors(state, step) {
                let mut disjunct = Disjunct { state, age, epoch, updates: 0 };
                if is_head {
                    self.arrive(&mut disjunct);
                }
                self.is_abandoned |= is_alarm;
                next.push(Zonotopes(vec![disjunct]));
            }
        }
    }

    fn leq(&mut self, lesser: &Zonotopes, greater: &Zonotopes) -> bool {
        lesser.0.iter().all(|own| greater.covers(&self.intervals.transfer.program, &own.state))
    }

    /// The union of the disjuncts, or a single box if the union has too many disjuncts.
    fn join(&mut self, mut one: Zonotopes, mut other: Zonotopes) -> Zonotopes {
        one.0.append(&mut other.0);
        if one.0.len() <= MAX_DISJUNCTS {
            return one;
        }
        let mut hull = one.0.swap_remove(0).state;
        for disjunct in &one.0 {
            hull.widen(&self.intervals.transfer.program, &disjunct.state, Widening::None);
        }
        Zonotopes::of(hull)
    }

    /// Each new disjunct that is not covered widens a similar one, or else is kept separately.
    fn widen(&mut self, mut all: Zonotopes, new: Zonotopes, _: u32) -> Zonotopes {
        let IntervalDomain { transfer, thresholds, flags, .. } = &self.intervals;
        for new in new.0 {
            if all.covers(&transfer.program, &new.state) {
                continue;
            }
            let Some(old) = all.0.iter_mut().find(|old| old.state.is_similar(&new.state, flags))
            else {
                all.0.push(new);
                continue;
            };
            let widening = thresholds.schedule(old.updates, 1, THRESHOLD_UPDATES);
            // A margin in every iteration of a period would compound.
            let margin =
                if new.age == 0 || old.updates >= THRESHOLD_UPDATES { MARGIN } else { 0.0 };
            old.state.widen_zonotope(&transfer.program, &new.state, margin, widening);
            old.updates += 1;
            self.is_abandoned |= old.updates > MAX_UPDATES;
        }
        self.is_abandoned |= all.0.len() > MAX_DISJUNCTS;
        all
    }

    /// Partitions states by the length of their longest affine form, in which similar disjuncts
    /// agree. Each iteration between two condensations thus gets an invariant of its own.
    fn key(&self, all: &Zonotopes, _: Level) -> PartitionKey {
        let zonotopes = all.0.iter().flat_map(|disjunct| &disjunct.state.zonotope);
        let forms = zonotopes.flat_map(|zonotope| zonotope.forms.values());
        // A value without a form is a symbol, which is one term.
        PartitionKey::of(forms.map(|(_, form)| form.terms.len()).fold(1, usize::max))
    }
}

impl Simple for ZonotopeDomain {}

impl Passes for ZonotopeDomain {
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        Some(Self::over(IntervalDomain::new(program, cfg)?, DEFAULT_PERIOD))
    }

    fn work(&self) -> u64 {
        TRANSFER_COST * self.transfers
    }

    fn is_valid(&self) -> bool {
        !self.is_abandoned
    }
}
