// SPDX-License-Identifier: Apache-2.0
//! When a candidate invariant is joined, and when it is widened.

use cpa_core::domain::{Candidates, Round};

/// The number of plain joins after which `Candidate::join` widens instead.
const MAX_JOINS: u32 = 30;

/// A candidate invariant of a loop head or function entry, with the counters that decide when
/// widening starts.
pub(crate) struct Candidate<D: Candidates> {
    pub(crate) inner: D::Candidate,
    round: Round,
    joins: u32,
}

impl<D: Candidates> Candidate<D> {
    /// Creates a candidate from the state `seed`. The first `delay` calls of `widen` only join.
    pub(crate) fn new(domain: &mut D, seed: D::State, epoch: D::Epoch, delay: u32) -> Self {
        Self { inner: domain.candidate(seed, epoch), round: Round { count: 0, delay }, joins: 0 }
    }

    /// A copy of this candidate that starts at `epoch`, with the same state and the same count of
    /// growth steps.
    pub(crate) fn copy(&self, domain: &mut D, epoch: D::Epoch) -> Self {
        let seed = domain.state(&self.inner);
        Self { inner: domain.candidate(seed, epoch), round: self.round, joins: self.joins }
    }

    pub(crate) fn rounds(&self) -> u32 {
        self.round.count
    }

    pub(crate) fn is_widened(&self) -> bool {
        self.round.count > self.round.delay
    }

    /// Enlarges the candidate to include `state`: by a join during the initial delay, and by
    /// widening afterwards. Returns the values of the candidate's symbols that give `state`.
    pub(crate) fn widen(&mut self, domain: &mut D, state: &mut D::State) -> D::Instance {
        let round = self.round;
        self.round.count += 1;
        domain.extend(&mut self.inner, state, round, round.count >= round.delay)
    }

    /// Joins `state`, which was not computed from this candidate, into the candidate. Widens
    /// instead after `MAX_JOINS` such joins.
    pub(crate) fn join(&mut self, domain: &mut D, state: &mut D::State) {
        self.joins += 1;
        if self.joins > MAX_JOINS {
            self.widen(domain, state);
        } else {
            domain.extend(&mut self.inner, state, self.round, false);
        }
    }

    /// See [`Candidates::guess`].
    pub(crate) fn guess(&mut self, domain: &mut D) -> bool {
        domain.guess(&mut self.inner, self.round)
    }
}
