// SPDX-License-Identifier: Apache-2.0
//! The phases of loop abstraction and their shares of the remaining time.

use std::time::Duration;

use cpa_core::Cx;
use loopabs::Purpose;

/// The time of a phase if there is no limit.
const DEFAULT_SHARE: Duration = Duration::from_secs(60);

/// The phases, in order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Phase {
    /// The exact strategies, with one for each loop.
    Exact,
    /// The strategies that need no invariants.
    Abstractions,
    /// Memory abstraction, with fewer guesses in each attempt.
    Memory,
    /// Those with invariants of k-induction.
    WithInvariants,
    /// The program itself.
    Plain,
}

impl Phase {
    /// The time for this phase, and for generating its invariants.
    pub(super) fn time(self, cx: &Cx, purpose: Purpose) -> Duration {
        let part = match self {
            Phase::Exact | Phase::Abstractions => 0.1,
            Phase::Memory => 0.4,
            // A proof of the program itself yields nothing to emit, so it is left less time.
            Phase::WithInvariants if purpose == Purpose::Emission => 0.6,
            Phase::WithInvariants => 0.2,
            Phase::Plain => 1.0,
        };
        cx.remaining().map_or(DEFAULT_SHARE, |left| left.mul_f64(part))
    }
}
