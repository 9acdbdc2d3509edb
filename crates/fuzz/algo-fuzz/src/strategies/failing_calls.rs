// SPDX-License-Identifier: Apache-2.0
//! Lets the library calls of a slow seed fail before its other probes are tried.
//!
//! A slow seed may never get through its probes, and a failing call often ends a run early.

use steps::Stopwatch;

use super::SeedTurn;
use crate::context::{Context, SLOW_WORK};
use crate::scheduler::Strategy;
use crate::share::Share;

/// The failing calls of slow seeds overtake other probes for at most one in this many steps.
const SHARE: u32 = 4;

pub(super) struct FailingCalls {
    share: Share,
}

impl FailingCalls {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE) }
    }
}

impl Strategy<SeedTurn> for FailingCalls {
    fn take_turn(&mut self, context: &mut Context, SeedTurn { id, .. }: SeedTurn) -> bool {
        if context.corpus[id].work <= SLOW_WORK || !self.share.is_due(context.steps) {
            return false;
        }
        let Some(probe) = context.corpus[id].take_failing_probe() else { return false };
        let watch = Stopwatch::start();
        context.try_probe(probe, id);
        self.share.charge(watch.elapsed());
        true
    }
}
