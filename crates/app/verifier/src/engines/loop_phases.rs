// SPDX-License-Identifier: Apache-2.0
//! The phases of loop abstraction and their shares of the steps.

use loopabs::Purpose;
use steps::Steps;

/// The phases of loop abstraction in the order in which they are tried. Each uses a different group
/// of strategies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Phase {
    /// The exact strategies, with one for each loop.
    Exact,
    /// The strategies that need no invariants.
    Abstractions,
    /// Memory abstraction, with fewer guesses in each attempt.
    Memory,
    /// The strategies that use invariants from k-induction.
    WithInvariants,
    /// The original program, with no loop abstracted.
    Plain,
}

impl Phase {
    /// The step budget of this phase, which also applies to generating its invariants: a fraction
    /// of `all`, or unlimited for `Plain`.
    pub(super) fn steps(self, all: Steps, purpose: Purpose) -> Steps {
        let part = match self {
            Phase::Exact | Phase::Abstractions => 0.1,
            Phase::Memory => 0.4,
            // A proof of the program itself yields nothing to emit, so it is left less time.
            Phase::WithInvariants if purpose == Purpose::Emission => 0.6,
            Phase::WithInvariants => 0.2,
            Phase::Plain => return Steps::MAX,
        };
        all.mul_f64(part)
    }
}
