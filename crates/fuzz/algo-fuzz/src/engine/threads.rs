// SPDX-License-Identifier: Apache-2.0
//! Confirms the runs that start threads. `module-interp` follows their scripts, and yields their interleavings.

use std::rc::Rc;

use cpa_core::{Counterexample, Cx, Stop, Verdict};
use module_interp::threads::Runner;
use test_case::TestCase;

use super::{Problem, Search};
use crate::Finding;

impl Search {
    /// The counterexample that a test case leads to, if any. Its run takes about so much `work`.
    pub(super) fn follow(
        &mut self,
        cx: &Cx,
        problem: &Problem,
        runner: &mut Runner<'_>,
        case: &Rc<TestCase>,
        work: u64,
    ) -> Option<Counterexample> {
        runner
            .follow(cx, &self.campaign.script(case, work), &|target| problem.facts.is_open(target))
    }

    /// FALSE if the test case of a finding leads to a counterexample. It is minimised if it still does then.
    pub(super) fn follow_finding(
        &mut self,
        cx: &Cx,
        problem: &Problem,
        runner: &mut Runner<'_>,
        mut finding: Finding,
    ) -> Result<Option<Verdict>, Stop> {
        let case = Rc::new(finding.case.clone());
        let Some(run) = self.follow(cx, problem, runner, &case, finding.choices.work) else {
            return cx.check().map(|()| None);
        };
        self.campaign.minimise(&mut finding);
        let smaller = self.follow(cx, problem, runner, &finding.case.into(), finding.choices.work);
        Ok(Some(Verdict::False(smaller.unwrap_or(run))))
    }
}
