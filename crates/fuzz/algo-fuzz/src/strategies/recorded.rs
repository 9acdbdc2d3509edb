// SPDX-License-Identifier: Apache-2.0
//! Repeats the runs of a test suite. Those that reach new code become samples.

use std::rc::Rc;

use test_case::TestCase;

use crate::context::{Context, Origin};
use crate::executor::FIRST_WORK;
use crate::scheduler::Strategy;
use crate::share::Share;
use crate::{Plan, RecordedRuns, Report};

/// The runs of a test suite that reach nothing new get one in this many steps.
const SHARE: u32 = 2;

pub(super) struct Recorded {
    share: Share,
    cases: Vec<TestCase>,
    runs: RecordedRuns,
}

impl Recorded {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            share: Share::one_in(SHARE),
            cases: plan.recorded.clone(),
            runs: RecordedRuns::default(),
        }
    }
}

impl Strategy for Recorded {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if self.share.is_exceeded(context.steps) {
            return false;
        }
        let Some(case) = self.cases.get(self.runs.tried) else { return false };
        let examination = context.examine(Rc::new(case.clone()), FIRST_WORK, Origin::Recorded);
        if examination.has_new_block {
            self.runs.kept.push(self.runs.tried);
        } else {
            self.share.charge(examination.steps);
        }
        self.runs.tried += 1;
        true
    }

    fn report(&self, report: &mut Report) {
        report.recorded = self.runs.clone();
    }
}
