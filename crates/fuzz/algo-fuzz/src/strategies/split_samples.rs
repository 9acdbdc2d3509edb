// SPDX-License-Identifier: Apache-2.0
//! Sends each sample of a server line by line, since many servers take one command from each message.

use std::cell::RefCell;
use std::rc::Rc;

use concrete_libc::Process;
use test_case::TestCase;

use crate::context::{Context, Listener, Origin};
use crate::executor::FIRST_WORK;
use crate::mutation::peers;
use crate::scheduler::Strategy;

pub(super) struct SplitSamples {
    waiting: Rc<RefCell<Waiting>>,
}

impl SplitSamples {
    pub(super) fn new(context: &mut Context) -> Self {
        Self { waiting: context.subscribe(Waiting(Vec::new())) }
    }
}

impl Strategy for SplitSamples {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let next = self.waiting.borrow_mut().0.pop();
        let Some(case) = next else { return false };
        context.examine(Rc::new(case), FIRST_WORK, Origin::SplitSample);
        true
    }
}

/// The split samples that have not been run yet.
struct Waiting(Vec<TestCase>);

impl Listener for Waiting {
    fn on_sample(&mut self, case: &Rc<TestCase>, process: &Process) {
        self.0.extend(peers::line_by_line(case, process.observations()));
    }
}
