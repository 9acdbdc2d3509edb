// SPDX-License-Identifier: Apache-2.0
//! Keeps the weights of the seeds up to date, for the later strategies that choose a seed by them.

use crate::context::Context;
use crate::scheduler::Strategy;

/// The number of turns after which the weights of the seeds are computed anew.
const TURNS_PER_WEIGHING: u64 = 64;

#[derive(Default)]
pub(super) struct Weighing {
    /// The turns that the earlier strategies have left.
    turns: u64,
}

impl Strategy for Weighing {
    /// Always passes the turn on.
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.turns += 1;
        if self.turns.is_multiple_of(TURNS_PER_WEIGHING) {
            context.reweigh();
        }
        false
    }
}
