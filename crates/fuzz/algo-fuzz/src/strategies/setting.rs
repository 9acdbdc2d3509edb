// SPDX-License-Identifier: Apache-2.0
//! Changes the *setting* of a seed at random: its arguments, its environment and its tree of files.
//! Also lets one of its library calls fail.

use std::cell::RefCell;
use std::rc::Rc;

use concrete_libc::Entry;
use steps::Stopwatch;
use test_case::TestCase;

use super::SeedTurn;
use crate::context::Context;
use crate::scheduler::Strategy;
use crate::share::Share;

/// One in this many steps goes to mutating the arguments, environment and file tree of seeds that
/// read input. No snapshot speeds up such mutants.
const SHARE: u32 = 5;

pub(super) struct Setting {
    share: Rc<RefCell<Share>>,
}

impl Setting {
    pub(super) fn new() -> Self {
        Self { share: Rc::new(RefCell::new(Share::one_in(SHARE))) }
    }

    /// The share, for another strategy whose mutants repeat the start-up of the program.
    pub(super) fn share(&self) -> Rc<RefCell<Share>> {
        Rc::clone(&self.share)
    }
}

impl Strategy<SeedTurn> for Setting {
    fn take_turn(&mut self, context: &mut Context, SeedTurn { id, .. }: SeedTurn) -> bool {
        let has_contents = context.corpus[id].requests.calls_before_contents.is_some();
        let is_due = self.share.borrow().is_due(context.steps);
        if is_due && let Some(call) = context.corpus[id].known_calls.pop() {
            let watch = Stopwatch::start();
            let failing =
                TestCase { failure: Some(call), ..TestCase::clone(&context.corpus[id].case) };
            context.try_mutant(Rc::new(failing), id);
            self.share.borrow_mut().charge(watch.elapsed());
        }
        let has_setting =
            context.executor.options.entry == Entry::Main && !context.corpus[id].case.is_varied();
        if !has_setting || has_contents && !is_due {
            return false;
        }
        let watch = Stopwatch::start();
        context.try_random_mutants(id, |mutator| mutator.mutate_setting());
        if has_contents {
            self.share.borrow_mut().charge(watch.elapsed());
        }
        true
    }
}
