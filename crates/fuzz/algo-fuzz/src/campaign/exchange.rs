// SPDX-License-Identifier: Apache-2.0
//! How the workers of one campaign share what they find.
//!
//! A kept test case travels with its coverage, so no worker runs it again. All workers mutate it at
//! random, but only its finder tries the targeted changes and the solver, whose results would be the same.

use std::collections::VecDeque;
use std::rc::Rc;

use rustc_hash::FxHashMap;
use test_case::TestCase;

use super::{Campaign, Symptom};
use crate::corpus::{Novelty, Requests, Seed, StartUp};
use crate::dictionary::Dictionary;

/// A test case that a worker has added to its corpus. The fields mean the same as those of a [`Seed`].
pub(super) struct KeptRun {
    pub(super) case: TestCase,
    pub(super) work: u64,
    pub(super) is_cut_off: bool,
    pub(super) is_sample: bool,
    pub(super) requests: Requests,
    /// The [cost](crate::corpus::cost) of the run.
    pub(super) cost: u32,
    /// How often the run has entered each block.
    pub(super) counts: Box<[u8]>,
}

/// What one worker of a campaign tells the others.
#[derive(Default)]
pub struct Discoveries {
    /// Whether a run has covered a new block or failed a new check.
    pub is_progress: bool,
    pub(super) kept: Vec<KeptRun>,
    /// The number of the worker. The remaining fields describe all its work so far.
    worker: u64,
    is_covered: Vec<bool>,
    dictionary: Dictionary,
    failed: FxHashMap<Symptom, bool>,
    runs: u64,
    queries: u64,
}

impl Campaign {
    /// Removes and returns what this worker has found since the last call.
    pub fn take_discoveries(&mut self) -> Discoveries {
        self.discoveries.dictionary.merge(&self.dictionary);
        Discoveries {
            worker: self.number,
            is_covered: self.guidance.is_covered.clone(),
            failed: self.failed.clone(),
            runs: self.runs,
            queries: self.explorer.queries,
            ..std::mem::take(&mut self.discoveries)
        }
    }

    /// Takes over the `discoveries` of another worker with the same plan.
    pub fn adopt(&mut self, discoveries: &Discoveries) {
        let Discoveries { kept, worker, is_covered, dictionary, failed, runs, queries, .. } =
            discoveries;
        for run in kept {
            if self.corpus.observe(&run.counts, run.cost) > Novelty::None || run.is_sample {
                self.corpus.add(self.adopted_seed(run), run.cost, &run.counts, &self.importance);
            }
        }
        for (own, other) in self.guidance.is_covered.iter_mut().zip(is_covered) {
            *own |= other;
        }
        for (&symptom, &needs_failing_call) in failed {
            *self.failed.entry(symptom).or_insert(true) &= needs_failing_call;
        }
        self.dictionary.merge(dictionary);
        self.efforts_of_others.insert(*worker, (*runs, *queries));
    }

    /// The seed for a `run` that gets only random mutations.
    pub(super) fn adopted_seed(&self, run: &KeptRun) -> Seed {
        Seed {
            case: Rc::new(run.case.clone()),
            work: run.work,
            is_cut_off: run.is_cut_off,
            is_sample: run.is_sample,
            has_arguments_of_sample: self.sample_arguments.contains(&run.case.arguments),
            relevance: self.guidance.relevance(&run.counts),
            checksums: Vec::new(),
            requests: run.requests.clone(),
            probes: VecDeque::new(),
            failing_calls: Vec::new(),
            start_up: StartUp::Ordinary,
            replacements: None,
            is_explored: true,
            is_adopted: true,
            spent: 0,
        }
    }
}
