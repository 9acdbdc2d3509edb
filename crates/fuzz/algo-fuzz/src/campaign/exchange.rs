// SPDX-License-Identifier: Apache-2.0
//! How the workers of one campaign share what they find.
//!
//! A kept test case travels with its coverage, so no worker runs it again. All workers mutate it at
//! random, but only its finder tries the targeted changes and the solver, whose results would be the same.

use rustc_hash::FxHashMap;

use super::Campaign;
use crate::context::{Context, KeptRun};
use crate::dictionary::Dictionary;
use crate::findings::Symptom;

/// What one worker of a campaign tells the others.
#[derive(Default)]
pub struct Discoveries {
    /// Whether a run has covered a new block or failed a new check.
    pub is_progress: bool,
    kept: Vec<KeptRun>,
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
        let mut dictionary = Dictionary::default();
        dictionary.merge(&self.context.dictionary);
        let Context { executor, guidance, findings, records, .. } = &mut self.context;
        Discoveries {
            is_progress: std::mem::take(&mut records.is_progress),
            kept: std::mem::take(&mut records.kept),
            worker: self.number,
            is_covered: guidance.is_covered.clone(),
            dictionary,
            failed: findings.failed.clone(),
            runs: executor.runs,
            queries: records.queries,
        }
    }

    /// Takes over the `discoveries` of another worker with the same plan.
    pub fn adopt(&mut self, discoveries: &Discoveries) {
        let Discoveries { kept, worker, is_covered, dictionary, failed, runs, queries, .. } =
            discoveries;
        for run in kept {
            self.context.adopt(run);
        }
        for (own, other) in self.context.guidance.is_covered.iter_mut().zip(is_covered) {
            *own |= other;
        }
        for (&symptom, &needs_failing_call) in failed {
            *self.context.findings.failed.entry(symptom).or_insert(true) &= needs_failing_call;
        }
        self.context.dictionary.merge(dictionary);
        self.efforts_of_others.insert(*worker, (*runs, *queries));
    }
}
