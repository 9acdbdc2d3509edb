// SPDX-License-Identifier: Apache-2.0
//! When a candidate invariant is joined, widened and narrowed.

use crate::erased::{AnyDomain, State};

/// The number of plain joins after which `Candidate::join` widens instead.
const MAX_JOINS: u32 = 30;

/// A candidate invariant of a loop head, with the counters that decide when widening starts.
#[derive(Clone)]
pub(crate) struct Candidate {
    pub(crate) state: State,
    /// How often the candidate has grown by a state that follows from it.
    rounds: u32,
    delay: u32,
    joins: u32,
}

impl Candidate {
    /// Creates a candidate from a first `state`. The first `delay` calls of `widen` only join.
    pub(crate) fn new(state: State, delay: u32) -> Self {
        Self { state, rounds: 0, delay, joins: 0 }
    }

    pub(crate) fn is_widened(&self) -> bool {
        self.rounds > self.delay
    }

    /// Enlarges the candidate to include `state`: by a join during the initial delay, and by
    /// widening afterwards.
    pub(crate) fn widen(&mut self, domain: &mut dyn AnyDomain, state: &State) {
        let (old, new) = (self.state.clone(), state.clone());
        self.state = match self.rounds.checked_sub(self.delay) {
            Some(earlier) => domain.widen(old, new, earlier),
            None => domain.join(old, new),
        };
        self.rounds += 1;
    }

    /// Joins `state`, which was not computed from this candidate, into the candidate. Widens
    /// instead after `MAX_JOINS` such joins.
    pub(crate) fn join(&mut self, domain: &mut dyn AnyDomain, state: &State) {
        self.joins += 1;
        if self.joins > MAX_JOINS {
            self.widen(domain, state);
        } else {
            self.state = domain.join(self.state.clone(), state.clone());
        }
    }

    /// One descending step: tightens an inductive candidate to the join of all states that reach
    /// it. Returns whether the candidate has become smaller.
    pub(crate) fn narrow(&mut self, domain: &mut dyn AnyDomain, arrivals: Vec<State>) -> bool {
        let Some(joined) = arrivals.into_iter().reduce(|one, other| domain.join(one, other)) else {
            return false;
        };
        let is_tighter = domain.leq(&joined, &self.state) && !domain.leq(&self.state, &joined);
        if is_tighter {
            self.state = joined;
        }
        is_tighter
    }
}
