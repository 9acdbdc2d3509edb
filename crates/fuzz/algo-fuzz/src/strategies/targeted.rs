// SPDX-License-Identifier: Apache-2.0
//! Runs the probes of a seed: the targeted changes that its requests, its comparisons and the solver
//! have suggested.

use std::cell::RefCell;
use std::rc::Rc;

use rand::prelude::*;
use steps::Stopwatch;

use super::SeedTurn;
use crate::context::Context;
use crate::corpus::{SeedId, StartUp};
use crate::scheduler::Strategy;
use crate::share::Share;

pub(super) struct Targeted {
    /// The share of the [setting](super::setting), which is for all mutants that no snapshot speeds up.
    setting: Rc<RefCell<Share>>,
}

impl Strategy<SeedTurn> for Targeted {
    /// Passes the turn on if the probes run out before its deadline.
    fn take_turn(&mut self, context: &mut Context, SeedTurn { id, deadline }: SeedTurn) -> bool {
        // A seed with many probes gets random mutants in between.
        if !context.corpus[id].probes.is_empty()
            && (!context.executor.takes_input || context.random.random_ratio(3, 4))
        {
            while self.try_next_probe(context, id) {
                if deadline.is_over() {
                    return true;
                }
            }
        }
        false
    }
}

impl Targeted {
    pub(super) fn new(setting: Rc<RefCell<Share>>) -> Self {
        Self { setting }
    }

    /// Runs the next probe of the seed `id`, and returns whether one was due. The probes that repeat a
    /// long start-up get only the share of the setting.
    fn try_next_probe(&mut self, context: &mut Context, id: SeedId) -> bool {
        let (seed, watch) = (&mut context.corpus[id], Stopwatch::start());
        let is_rationed = seed.start_up == StartUp::Long;
        let probe = if is_rationed && !self.setting.borrow().is_due(context.steps) {
            seed.take_probe_of_contents()
        } else {
            seed.probes.pop_front()
        };
        let Some(probe) = probe else { return false };
        let repeats_start_up = !probe.changes_contents();
        context.try_probe(probe, id);
        if is_rationed && repeats_start_up {
            // The snapshot is lost too, and has to be taken again.
            self.setting.borrow_mut().charge(watch.elapsed() * 2);
        }
        true
    }
}
