// SPDX-License-Identifier: Apache-2.0
//! Runs the corpus of an earlier campaign, one test case in each turn.

use std::collections::VecDeque;
use std::rc::Rc;

use test_case::TestCase;

use crate::context::{Context, Origin};
use crate::executor::FIRST_WORK;
use crate::scheduler::Strategy;
use crate::{Plan, Report};

/// The search for the bugs of a change leaves out the test cases with more bytes than this and than each of the user's. They
/// come from the search for deep nesting, and each may take as long as a thousand others.
const MAX_BYTES: usize = 16 << 10;

pub(super) struct EarlierCorpus {
    untried: VecDeque<TestCase>,
}

impl EarlierCorpus {
    pub(super) fn new(plan: &Plan) -> Self {
        let users = plan.samples.iter().chain(&plan.recorded).map(TestCase::size);
        let most =
            if plan.change.is_some() { users.fold(MAX_BYTES, usize::max) } else { usize::MAX };
        let mut untried = VecDeque::new();
        // A scenario has the sizes and the offsets of the test from which it is cut.
        let test = plan.interface.unit_test.as_ref().map(|it| it.digest);
        let is_valid =
            |case: &TestCase| case.scenario.as_ref().is_none_or(|it| Some(it.test) == test);
        for case in plan.earlier_corpus.iter().filter(|case| case.size() <= most && is_valid(case))
        {
            // The samples are run anyway.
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
    use std::sync::Arc;

    use super::*;

    struct NoProgram;

    impl crate::OldVersion for NoProgram {
        fn program(&self) -> Option<(Arc<cfa_c::Executable>, concrete_libc::Options)> {
            None
        }

        fn is_same_line(&self, _: cfa::Span, _: cfa::Span) -> Option<bool> {
            None
        }
    }

    fn plan() -> Plan {
        let text = "int main(void) { return 0; }";
        let executable = cfa_c::load_executable(text, concrete_libc::provides).unwrap();
        Plan::new(executable.into(), Default::default())
    }

    #[test]
    fn a_comparison_leaves_out_what_is_larger_than_any_sample() {
        let [small, sample, large] = [1, 2, 3]
            .map(|n| TestCase { input: vec![0; n * MAX_BYTES].into(), ..TestCase::default() });
        let mut plan = plan();
        (plan.samples, plan.earlier_corpus) = (vec![sample], vec![small.clone(), large]);
        assert_eq!(EarlierCorpus::new(&plan).untried.len(), 2);
        let old_version = Arc::new(NoProgram);
        plan.change = Some(crate::Change { operations: Default::default(), old_version });
        assert_eq!(EarlierCorpus::new(&plan).untried, [small]);
    }

    #[test]
    fn no_test_case_is_run_twice() {
        let [sample, other] =
            [1, 2].map(|input_modified| TestCase { input_modified, ..TestCase::default() });
        let mut plan = plan();
        plan.earlier_corpus = vec![sample.clone(), other.clone(), sample.clone(), other.clone()];
        plan.samples = vec![sample];
        assert_eq!(EarlierCorpus::new(&plan).untried, [other]);
    }
}
