// SPDX-License-Identifier: Apache-2.0
//! Runs the corpus of an earlier campaign, one test case in each turn.

use std::collections::VecDeque;
use std::rc::Rc;

use test_case::TestCase;

use crate::context::{Context, Origin};
use crate::executor::FIRST_WORK;
use crate::scheduler::Strategy;
use crate::{Plan, Report};

pub(super) struct EarlierCorpus {
    untried: VecDeque<TestCase>,
}

impl EarlierCorpus {
    pub(super) fn new(plan: &Plan) -> Self {
        Self { untried: plan.earlier_corpus.iter().cloned().collect() }
    }
}

impl Strategy for EarlierCorpus {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        let Some(case) = self.untried.pop_front() else { return false };
        context.examine(Rc::new(case), FIRST_WORK, Origin::Earlier);
        true
    }

    /// The untried test cases stay in the corpus, for the next campaign.
    fn report(&self, report: &mut Report) {
        report.corpus.extend(self.untried.iter().cloned());
        report.untried = self.untried.len();
    }
}
