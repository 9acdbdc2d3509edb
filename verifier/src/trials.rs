// SPDX-License-Identifier: Apache-2.0
//! Quick analyses of an edited program, for trying out candidate invariants. They give no verdict.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, MODES, PRECISE, Reachable};
use algo_campaign::{Campaign, Plan};
use algo_exec::FuzzerOptions;
use cfa::{CheckedModule, Program, Span};
use cpa_core::{CancelToken, Stop};
use cpa_memory::MemoryDomain;
use steps::Steps;

use crate::Verifier;

/// The most work for fuzzing, and the work without progress after which a campaign ends.
const FUZZING_STEPS: Steps = Steps::giga(1);
const PATIENCE: Steps = Steps::mega(200);
const MAX_RUNS: u64 = 20_000;
/// The number of fuzzer runs that are replayed for their coverage.
const REPLAYED_RUNS: usize = 256;
/// The maximum length of a fuzzer run, in back edges and calls.
const RUN_LENGTH: u64 = 1 << 14;
/// The most operations of a module that gets more than the precise pass in each trial.
const SMALL_MODULE: usize = 600;
/// The most work for that further pass.
const MODES_STEPS: Steps = Steps::mega(150);

impl Verifier {
    /// The points that abstract interpretation does not soon exclude. Requires a module without
    /// threads.
    ///
    /// # Errors
    /// If a limit is reached, or a pass gives up.
    pub fn reachable_points(
        &self,
        checked: &Arc<CheckedModule>,
        cancel: &CancelToken,
    ) -> Result<Reachable, Stop> {
        let (cx, _meter) = self.start(cancel);
        let mut analyser = Analyser::with_domain(MemoryDomain::of(checked));
        analyser.refine(&cx, PRECISE)?;
        if checked.flow.size() <= SMALL_MODULE {
            // If this pass does not end, the proofs of the first one stay.
            analyser.refine(&cx.share(MODES_STEPS), MODES).or_else(|_| cx.check())?;
        }
        Ok(analyser.reachable())
    }

    /// The operations that a short campaign reaches in the concrete world.
    pub fn covered_by_test_cases(&self, plan: &Plan, cancel: &CancelToken) -> BTreeSet<Span> {
        let (cx, _meter) = self.start(cancel);
        let Ok(mut campaign) = Campaign::new(&cx, plan) else { return BTreeSet::new() };
        let cx = cx.share(FUZZING_STEPS);
        campaign.fuzz(&cx, PATIENCE);
        while !campaign.take_findings().is_empty() {
            campaign.fuzz(&cx, PATIENCE);
        }
        let coverage = campaign.report().coverage.into_iter();
        coverage.filter(|&(_, is_covered)| is_covered).map(|(span, _)| span).collect()
    }

    /// The operations that the fuzzer for harnesses soon reaches.
    pub fn covered_by_fuzzer(
        &self,
        program: &Arc<Program>,
        cancel: &CancelToken,
    ) -> BTreeSet<Span> {
        let (cx, _meter) = self.start(cancel);
        let options = FuzzerOptions {
            max_runs: MAX_RUNS,
            max_length: RUN_LENGTH,
            ..FuzzerOptions::default()
        };
        // Replaying the runs needs a part of any step limit.
        let half_of_limit = self.config.steps.unwrap_or(Steps::MAX) / 2;
        let budget = cx.share(FUZZING_STEPS.min(half_of_limit));
        let runs = algo_exec::sample_runs(&budget, Arc::clone(program), options, REPLAYED_RUNS);
        algo_exec::covered_spans(&cx, program, &runs)
    }
}
