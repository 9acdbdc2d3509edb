// SPDX-License-Identifier: Apache-2.0
//! Repairs the [checksums](crate::checksums) that a mutation has broken, and runs the mutant again.

use std::cell::RefCell;
use std::rc::Rc;

use steps::Stopwatch;
use test_case::TestCase;

use super::Context;
use crate::checksums::MismatchFinder;
use crate::corpus::SeedId;
use crate::executor::run_traced;

/// The repair of checksums gets at most one in this many steps of the campaign.
pub(super) const SHARE: u32 = 3;
/// The most checksums that are repaired in one mutant.
const MAX_REPAIRS: usize = 3;

impl Context {
    /// Runs a mutant of a seed, and runs it again after each repair of a checksum that it has broken.
    pub(crate) fn try_and_repair(&mut self, mutant: TestCase, id: SeedId) {
        let mut mutant = Rc::new(mutant);
        self.try_mutant(Rc::clone(&mutant), id);
        if self.corpus[id].checksums.is_empty() || self.repairs.is_exceeded(self.steps) {
            return;
        }
        let watch = Stopwatch::start();
        for _ in 0..MAX_REPAIRS {
            let Some(repaired) = self.repair(&mutant, id) else { break };
            mutant = Rc::new(repaired);
            self.try_mutant(Rc::clone(&mutant), id);
        }
        self.repairs.charge(watch.elapsed());
    }

    /// Repairs the first broken checksum of the mutant that has just been run, if it has one.
    fn repair(&mut self, mutant: &Rc<TestCase>, id: SeedId) -> Option<TestCase> {
        let (seed, counts) = (&self.corpus[id], self.executor.focused.machine().counts());
        let failed = seed.checksums.iter().filter(|checksum| checksum.has_failed(counts));
        let failed = Vec::from_iter(failed.copied());
        if failed.is_empty() {
            return None;
        }
        let finder = Rc::new(RefCell::new(MismatchFinder::new(failed)));
        // A traced run of the other process would discard its snapshot.
        run_traced(&mut self.executor.complete, mutant, finder.clone(), seed.known_work());
        let repairs = finder.borrow().repairs(mutant, &seed.requests.contents);
        Some(repairs.into_iter().next()?.apply(mutant))
    }
}
