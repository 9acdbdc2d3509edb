// SPDX-License-Identifier: Apache-2.0
//! Removes the bytes of a seed that its own features do not need. A short seed runs faster, and more of its
//! mutants change what matters.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use concrete_libc::Ending;
use steps::{Deadline, Stopwatch};
use test_case::TestCase;

use super::{BATCH_WORK, Context};
use crate::corpus::{SeedId, cost, has_features};
use crate::executor::run;
use crate::minimisation::{Verdict, trim};

/// Trimming gets one in this many steps.
pub(super) const SHARE: u32 = 10;
/// One seed gets the work of so many of its runs, and that of a batch.
const RUNS: u64 = 16;
/// Contents of fewer bytes stay as they are.
const LEAST_SIZE: usize = 16;

impl Context {
    /// Trims the contents of the seed `id`, which must have no probes of its bytes yet.
    pub(super) fn trim(&mut self, id: SeedId) {
        let (seed, watch) = (&self.corpus[id], Stopwatch::start());
        let is_long = |part: &_| seed.case.part(part).is_some_and(|it| it.len() >= LEAST_SIZE);
        let parts = Vec::from_iter(seed.requests.contents.iter().filter(|it| is_long(it)).cloned());
        if !seed.may_be_trimmed || parts.is_empty() || self.trimming.is_exceeded(self.steps) {
            return;
        }
        let (case, relevance, mut work) = (Rc::clone(&seed.case), seed.relevance, seed.work);
        let (features, max_work) = (self.corpus.features_of(id), self.mutant_work(&case, id));
        self.take_snapshot(id);
        let deadline = Deadline::after(INSTRUCTION_COST.of((RUNS * work + BATCH_WORK) as usize));
        let trimmed = trim(TestCase::clone(&case), &parts, |shorter| {
            if features.is_empty() || deadline.is_over() || self.is_interrupted() {
                return Verdict::GiveUp;
            } else if !self.is_affordable(shorter) {
                return Verdict::Lost;
            }
            let shorter = Rc::new(shorter.clone());
            let ending = run(&mut self.executor.focused, &shorter, max_work);
            self.executor.runs += 1;
            let machine = self.executor.focused.machine();
            let is_alike = !matches!(ending, Ending::Failed | Ending::Exhausted(..))
                && has_features(machine.counts(), &features)
                && self.guidance.relevance(machine.counts()) == relevance;
            if is_alike {
                work = self.executor.focused.work_from_start();
            }
            if self.guidance.has_new_block(machine.counts())
                || machine.failures().iter().any(|it| self.findings.is_new(it, &shorter))
            {
                self.try_mutant(shorter, id);
            }
            if is_alike { Verdict::Kept } else { Verdict::Lost }
        });
        if trimmed.size() < case.size() {
            self.corpus.reprice(id, &features, cost(work, trimmed.size()));
            (self.corpus[id].case, self.corpus[id].work) = (trimmed.into(), work);
        }
        self.trimming.charge(watch.elapsed());
    }
}
