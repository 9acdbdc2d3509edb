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
        // One test case may take seconds, and the samples are run anyway.
        let mut untried = VecDeque::new();
        for case in &plan.earlier_corpus {
            if !plan.samples.contains(case) && !untried.contains(case) {
                untried.push_back(case.clone());
            }
        }
        Self { untried }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_test_case_is_run_twice() {
        let text = "int main(void) { return 0; }";
        let executable = cfa_c::load_executable(text, concrete_libc::provides).unwrap();
        let [sample, other] =
            [1, 2].map(|input_modified| TestCase { input_modified, ..TestCase::default() });
        let mut plan = Plan::new(executable.into(), Default::default());
        plan.earlier_corpus = vec![sample.clone(), other.clone(), sample.clone(), other.clone()];
        plan.samples = vec![sample];
        assert_eq!(EarlierCorpus::new(&plan).untried, [other]);
    }
}
