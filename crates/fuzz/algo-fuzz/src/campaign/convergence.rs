// SPDX-License-Identifier: Apache-2.0
//! Estimates whether further fuzzing of nondeterministic values is likely to find anything.

use cpa_core::Convergence;
use steps::Steps;

use super::Campaign;
use crate::context::Context;

/// A campaign converges until its steps have grown by `GROWTH_FACTOR` since a run covered a new block,
/// and at least for `MIN_STEPS`. It may diverge from `PLATEAU_FACTOR` since the last new feature.
const GROWTH_FACTOR: u32 = 4;
const PLATEAU_FACTOR: u32 = 8;
const MIN_STEPS: Steps = Steps::mega(4);
/// A campaign is stale if its steps have grown by `STALE_FACTOR`, and then by `STALE_STEPS`, since the
/// last new feature.
const STALE_FACTOR: u32 = 16;
const STALE_STEPS: Steps = Steps::mega(200);

impl Campaign {
    /// Whether the campaign still finds new code.
    pub(crate) fn convergence(&self) -> Convergence {
        let Context { records, steps, .. } = &self.context;
        if !self.context.has_choices() {
            Convergence::Diverging
        } else if *steps < MIN_STEPS.max(records.covered_at * GROWTH_FACTOR) {
            Convergence::Converging
        } else if *steps < records.counted_at * PLATEAU_FACTOR || records.expects_longer_runs {
            Convergence::Unknown
        } else {
            Convergence::Diverging
        }
    }

    /// Whether choices are all the input, and have shown nothing new for a very long time.
    pub(crate) fn is_stale(&self) -> bool {
        let Context { executor, records, steps, .. } = &self.context;
        self.context.has_choices()
            && !executor.takes_input
            && *steps > records.counted_at * STALE_FACTOR + STALE_STEPS
    }
}
