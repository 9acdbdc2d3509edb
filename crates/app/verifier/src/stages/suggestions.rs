// SPDX-License-Identifier: Apache-2.0
//! The stage that runs the caller's [trials](crate::trials) of candidate invariants, in a run of its own.

use cfa_passes::Loaded;
use cpa_core::{CancelToken, Cx, Facts, Stop};

use crate::queue::{Event, JobId};
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::scheduler::{Demand, Schedulable, Scheduler};
use crate::{Error, Verifier};

/// The stage, whose only job [`Verifier::suggest`] starts. In any other run it has no work.
pub(super) struct Suggestions;

impl<'a> Schedulable<'a> for Suggestions {
    fn demand(&self, run: &Run<'a>, _: &Cx) -> Demand {
        Demand::share_if(!run.queue[Kind::Suggestions].jobs.is_empty())
    }

    fn prepare_turn(&mut self, run: &mut Run<'a>, _: &Cx) -> Result<Option<JobId>, Error> {
        Ok(run.queue.next_job_or_end(Kind::Suggestions))
    }

    fn commit(&mut self, _: &mut Run<'a>, _: &Cx, _: JobId, event: Event) -> Result<(), Error> {
        event.into_result()
    }
}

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
        let is_chosen =
            |stage: &&Stage| stage.kind == Kind::Suggestions && stage.applies(&run.features);
        let Some(stage) = run.schedule.stages.iter().find(is_chosen) else {
            return Ok(None);
        };
        if let Err(limit) = cx.check() {
            return Ok(Some(limit));
        }
        let (stage, mut scheduler) = (stage.clone(), Scheduler::new(run));
        scheduler.add(stage, Box::new(Suggestions));
        let id = scheduler.run.queue.add_job(Kind::Suggestions);
        scheduler.run.queue.start(&cx, id, |job| {
            trials(&job.cx);
            Ok(Default::default())
        })?;
        let ended = scheduler.give_turns(&cx, |run, _, stage| stage.demand(run, &cx));
        let is_cut_off = scheduler.run.queue[id].is_alive();
        // No result depends on how the trials end, so their thread is not waited for.
        scheduler.stop_jobs(&cx, &[id], None)?;
        ended.map(|()| {
            if is_cut_off { cx.check().err() } else { scheduler.run.queue[id].dropped.clone() }
        })
    }
}
