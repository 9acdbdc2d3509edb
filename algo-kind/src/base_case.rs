// SPDX-License-Identifier: Apache-2.0
//! The base case and the forward condition, which may run ahead of the step case.
//!
//! In the paper, invariants are generated in parallel with the growth of k. On one core, the base
//! case gets a share of the steps instead, so a shallow bug need not wait for the last generator.

use algo_bmc::{Bmc, Options};
use cpa_core::{Cx, Stop, Verdict};

use steps::Steps;

/// The steps for bounds that the step case does not need yet, besides half of the run.
const HEAD_START: Steps = Steps::mega(100);

/// Bounded model checking that remembers how far it has got.
pub(crate) struct BaseCase {
    pub(crate) bmc: Bmc,
    options: Options,
    /// The greatest bound for which the search for a violation has ended.
    searched: Option<u32>,
    /// The greatest bound for which the forward condition has failed.
    exceeded: Option<u32>,
    pub(crate) may_run_ahead: bool,
    /// The steps that running ahead has taken.
    spent: Steps,
    /// The steps that have not sufficed for the next bound. Another attempt waits for twice as many.
    insufficient: Steps,
}

impl BaseCase {
    pub(crate) fn new(bmc: Bmc, options: Options) -> Self {
        let (spent, insufficient) = (Steps::ZERO, Steps::ZERO);
        Self {
            bmc,
            options,
            searched: None,
            exceeded: None,
            may_run_ahead: false,
            spent,
            insufficient,
        }
    }

    /// Searches for a violation within the bound `k`, unless that has been done.
    pub(crate) fn violation(&mut self, cx: &mut Cx, k: u32) -> Result<Option<Verdict>, Stop> {
        if self.searched >= Some(k) {
            return Ok(None);
        }
        let verdict = self.bmc.violation(cx, k)?;
        if verdict.is_none() {
            self.searched = Some(k);
        }
        Ok(verdict)
    }

    /// Checks the forward condition for a bound `k` that has been searched, unless it is known to fail.
    pub(crate) fn completeness(&mut self, cx: &mut Cx, k: u32) -> Result<Option<Verdict>, Stop> {
        if self.exceeded >= Some(k) {
            return Ok(None);
        }
        // No greater bound is begun before this one is exceeded.
        assert_eq!((self.searched, self.bmc.bound()), (Some(k), k));
        let verdict = self.bmc.completeness(cx)?;
        if verdict.is_none() {
            self.exceeded = Some(k);
        }
        Ok(verdict)
    }

    /// Checks further bounds for as long as the share of the base case lasts.
    pub(crate) fn run_ahead(&mut self, cx: &Cx) -> Result<Option<Verdict>, Stop> {
        while let Some(k) = self.next_bound() {
            let begin = cx.steps();
            let granted = (HEAD_START + begin / 2).saturating_sub(self.spent);
            if granted <= self.insufficient * 2 {
                break;
            }
            let result = self.check(&mut cx.share(granted), k);
            self.spent += cx.steps().saturating_sub(begin);
            match result {
                Ok(None) => self.insufficient = Steps::ZERO,
                Err(Stop::ShareUsed) => {
                    cx.check()?;
                    self.insufficient = granted;
                }
                decided => return decided,
            }
        }
        Ok(None)
    }

    fn next_bound(&self) -> Option<u32> {
        self.exceeded.map_or(Some(self.options.first), |k| self.options.next(k))
    }

    fn check(&mut self, cx: &mut Cx, k: u32) -> Result<Option<Verdict>, Stop> {
        match self.violation(cx, k)? {
            None => self.completeness(cx, k),
            found => Ok(found),
        }
    }
}
