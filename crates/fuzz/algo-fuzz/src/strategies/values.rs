// SPDX-License-Identifier: Apache-2.0
//! Changes the nondeterministic values of a seed at random.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use rand::prelude::*;
use steps::Deadline;

use super::SeedTurn;
use crate::context::{Context, TURN_WORK};
use crate::scheduler::Strategy;

/// Takes every turn if values are all the input, and otherwise one in two.
pub(super) struct Values;

impl Strategy<SeedTurn> for Values {
    fn take_turn(&mut self, context: &mut Context, SeedTurn { id, .. }: SeedTurn) -> bool {
        if context.executor.takes_input && !context.random.random::<bool>() {
            return false;
        }
        let deadline = Deadline::after(INSTRUCTION_COST.of(TURN_WORK as usize));
        let case = Rc::clone(&context.corpus[id].case);
        context.take_snapshot(id);
        while !deadline.is_over() && context.findings.pending.is_empty() {
            let (features, (mutant, stream)) = (context.corpus.features(), context.vary(&case, id));
            context.try_and_repair(mutant, id);
            let is_success = context.corpus.features() > features;
            if let Some(stream) = stream {
                context.value_mutator().note_trial(stream, is_success);
            }
        }
        true
    }
}
