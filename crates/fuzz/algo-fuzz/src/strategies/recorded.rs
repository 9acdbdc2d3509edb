// SPDX-License-Identifier: Apache-2.0
//! Repeats the runs of a test suite. Those that reach new code become samples.

use std::rc::Rc;

use test_case::TestCase;

use crate::context::{Context, Origin};
use crate::executor::{FIRST_WORK, LONG_WORK};
use crate::scheduler::Strategy;
use crate::share::Share;
use crate::{Plan, RecordedRuns, Report};

/// The runs of a test suite that reach nothing new get one in this many steps.
const SHARE: u32 = 2;

pub(super) struct Recorded {
    share: Share,
    cases: Vec<TestCase>,
    runs: RecordedRuns,
    /// The instruction limit of the next run, and that after one has been cut off.
    limit: u64,
    later_limit: u64,
}

impl Recorded {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            share: Share::one_in(SHARE),
            cases: plan.recorded.clone(),
            runs: RecordedRuns::default(),
            limit: FIRST_WORK,
            // The earlier corpus has what the runs that end contribute.
            later_limit: match plan.change.is_some()
                && !plan.earlier_corpus.is_empty()
                && !plan.is_unit_test()
            {
                true => LONG_WORK / 4,
                false => FIRST_WORK,
            },
        }
    }
}

impl Strategy for Recorded {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if self.share.is_exceeded(context.steps) {
            return false;
        }
        let Some(case) = self.cases.get(self.runs.tried) else { return false };
        let examination = context.examine(Rc::new(case.clone()), self.limit, Origin::Recorded);
        if examination.is_cut_off {
            self.limit = self.later_limit;
        }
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
