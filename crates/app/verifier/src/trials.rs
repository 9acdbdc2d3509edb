// SPDX-License-Identifier: Apache-2.0
//! The stage that tries out candidate invariants, and its quick analyses of an edited program. They give
//! no verdict.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, MODES, PRECISE, Reachable};
use algo_fuzz::{Campaign, Plan};
use cfa::{CheckedModule, Span};
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Cx, Facts, Stop};
use cpa_memory::MemoryDomain;
use steps::Steps;

use crate::run::Run;
use crate::schedule::Kind;
use crate::{Error, Verifier};

/// The most work for fuzzing, and the work without progress after which a campaign ends.
const FUZZING_STEPS: Steps = Steps::giga(1);
const PATIENCE: Steps = Steps::mega(200);
/// The most operations of a module that gets more than the precise pass in each trial.
const SMALL_MODULE: usize = 600;
/// The most work for that further pass.
const MODES_STEPS: Steps = Steps::mega(150);

impl Verifier {
    /// Runs `trials` as the schedule's stage for suggestions, after a run on `loaded`. Returns the limit
    /// that has cut the trials off, if any.
    ///
    /// # Errors
    /// If the schedule is invalid, a thread cannot be started, or `trials` panics.
    pub fn suggest(
        &self,
        loaded: &Loaded,
        cancel: &CancelToken,
        trials: impl FnOnce(&Cx) + Send + 'static,
    ) -> Result<Option<Stop>, Error> {
        let (cx, meter) = self.start(cancel);
        let mut run = Run::new(self, &meter, loaded, &[], &Facts::default())?;
        if self.config.schedule.is_none() {
            run.schedule.provide(Kind::Suggestions)?;
        }
        let mut stages = run.schedule.stages.iter().filter(|stage| stage.applies(&run.features));
        let Some(stage) = stages.find(|stage| stage.kind == Kind::Suggestions) else {
            return Ok(None);
        };
        if let Err(limit) = cx.check() {
            return Ok(Some(limit));
        }
        run.queue.add_stage(stage.clone());
        let id = run.queue.add_job(Kind::Suggestions);
        run.queue.start(&cx, id, |job| {
            trials(&job.cx);
            Ok(Default::default())
        })?;
        let ended = run.run_stages(&cx, |run| run.queue.waiting());
        let is_cut_off = run.queue[id].is_alive();
        // No result depends on how the trials end, so their thread is not waited for.
        run.stop_jobs(&cx, &[id], None)?;
        ended.map(|()| if is_cut_off { cx.check().err() } else { run.queue[id].dropped.clone() })
    }
}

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
