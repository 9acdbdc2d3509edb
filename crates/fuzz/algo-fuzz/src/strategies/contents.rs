// SPDX-License-Identifier: Apache-2.0
//! Changes the input, the files or the messages of a seed at random, from a snapshot before they are read.

use super::SeedTurn;
use crate::context::Context;
use crate::scheduler::Strategy;

/// Takes every turn that it is offered.
pub(super) struct Contents;

impl Strategy<SeedTurn> for Contents {
    fn take_turn(&mut self, context: &mut Context, SeedTurn { id, .. }: SeedTurn) -> bool {
        context.take_snapshot(id);
        context.try_random_mutants(id, |mutator| mutator.mutate_contents());
        true
    }
}
