// SPDX-License-Identifier: Apache-2.0
//! Quick analyses of an edited program, with which candidate invariants are tried out. They give no verdict.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, MODES, PRECISE, Reachable};
use algo_fuzz::{Campaign, Plan};
use cfa::{CheckedModule, Span};
use cpa_core::{Cx, Stop};
use cpa_memory::MemoryDomain;
use steps::Steps;

/// The most work for fuzzing, and the work without progress after which a campaign ends.
const FUZZING_STEPS: Steps = Steps::giga(1);
const PATIENCE: Steps = Steps::mega(200);
/// The most operations of a module that gets more than the precise pass in each trial.
const SMALL_MODULE: usize = 600;
/// The most work for that further pass.
const MODES_STEPS: Steps = Steps::mega(150);

/// The points that abstract interpretation does not soon exclude. Requires a module without threads.
///
/// # Errors
/// If a limit is reached, or a pass gives up.
pub fn reachable_points(cx: &Cx, checked: &Arc<CheckedModule>) -> Result<Reachable, Stop> {
    let mut analyser = Analyser::with_domain(MemoryDomain::of(checked));
    analyser.refine(cx, PRECISE)?;
    if checked.flow.size() <= SMALL_MODULE {
        // If this pass does not end, the proofs of the first one stay.
        analyser.refine(&cx.share(MODES_STEPS), MODES).or_else(|_| cx.check())?;
    }
    Ok(analyser.reachable())
}

/// The operations that a short campaign reaches.
pub fn covered_by_test_cases(cx: &Cx, plan: &Plan) -> BTreeSet<Span> {
    let Ok(mut campaign) = Campaign::new(cx, plan) else { return BTreeSet::new() };
    let cx = cx.share(FUZZING_STEPS);
    while campaign.take_discoveries().is_progress && cx.check().is_ok() {
        campaign.take_findings();
        campaign.fuzz(&cx.share(PATIENCE));
    }
    let coverage = campaign.report().coverage.into_iter().flat_map(|function| function.operations);
    coverage.filter(|&(_, is_covered)| is_covered).map(|(span, _)| span).collect()
}
