// SPDX-License-Identifier: Apache-2.0
//! The loop of a run: gives a quantum to the stage whose turn it is, and takes over the results.
//!
//! Each kind of stage has a module with three parts: when the stage has work, how it starts its jobs,
//! and what their events mean for the checks. How many steps a stage gets is up to the schedule.

use std::ops::RangeInclusive;

use cpa_core::{Cx, Stop};
use steps::{Steps, Stopwatch};

use crate::queue::{JobId, Quantum, Turn};
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::{Error, Work};

impl Run<'_> {
    /// Runs the stages until none has work or a limit is reached. The jobs stay suspended.
    pub(crate) fn follow_schedule(&mut self, cx: &Cx) -> Result<(), Error> {
        self.run_stages(cx, |run| run.ready_stages(cx))
    }

    /// Runs only abstract interpretation, until the last of `passes` has ended. If the run has no such
    /// stage, starts one at the first of `passes`. The results go into the facts, and decide no check.
    pub(crate) fn await_passes(
        &mut self,
        cx: &Cx,
        passes: RangeInclusive<usize>,
    ) -> Result<(), Error> {
        self.queue.add_stage(Stage::of_passes(passes.start() - 1)?);
        self.passes.decide_checks = false;
        self.run_stages(cx, |run| {
            let is_due = !run.are_passes_over() && run.completed_passes() < *passes.end();
            Vec::from_iter(is_due.then_some(Kind::Passes))
        })
    }

    /// Gives turns to the first of the `ready` stages, until there is none.
    pub(crate) fn run_stages(
        &mut self,
        cx: &Cx,
        ready: impl Fn(&Self) -> Vec<Kind>,
    ) -> Result<(), Error> {
        while cx.check().is_ok() {
            let ready = ready(self);
            let Some(&stage) = ready.first() else { break };
            if let Some(job) = self.on_behalf_of(stage, |run| run.prepare_turn(cx, stage))?
                && cx.check().is_ok()
            {
                self.take_turn(cx, job, &ready)?;
            }
            if self.search.is_running() {
                self.on_behalf_of(Kind::Search, |run| run.review_search(cx))?;
            }
        }
        Ok(())
    }

    /// The stages that have work, beginning with the one whose turn it is.
    fn ready_stages(&self, cx: &Cx) -> Vec<Kind> {
        if self.is_refuted() {
            return Vec::new();
        }
        if self.awaits_kept_test_cases() {
            return vec![Kind::Campaign];
        }
        if self.is_repeating_passes() {
            return vec![Kind::Passes];
        }
        let passes_have_work = self.has_work_for_passes();
        let mut ready = self.queue.waiting();
        ready.retain(|&stage| {
            let may_start = !passes_have_work
                || self.completed_passes() >= self.queue[stage].stage.after_passes;
            match stage {
                Kind::Passes => passes_have_work,
                _ if self.has_compared(stage) => false,
                Kind::Campaign => may_start && self.has_work_for_campaign(),
                Kind::Induction => may_start && self.has_work_for_induction(),
                Kind::Search => may_start && self.has_work_for_search(cx),
                Kind::Suggestions => false,
            }
        });
        let has_own_budget = self.is_comparing() && self.is_large_with_input();
        if ready == [Kind::Campaign] && self.campaign.has_given_up && !has_own_budget {
            ready.clear();
        }
        ready
    }

    /// Starts what a stage needs for its turn. Returns the job that gets the turn, if there is one.
    fn prepare_turn(&mut self, cx: &Cx, stage: Kind) -> Result<Option<JobId>, Error> {
        let is_first = self.queue[stage].jobs.is_empty();
        match stage {
            Kind::Passes if is_first => self.start_passes(cx)?,
            Kind::Induction if is_first => self.start_induction(cx)?,
            Kind::Campaign => self.start_campaign_worker(cx)?,
            Kind::Search => return self.prepare_search_turn(cx),
            Kind::Passes | Kind::Induction | Kind::Suggestions => {}
        }
        let job = self.queue.next_job(stage);
        self.queue[stage].account.has_ended = job.is_none();
        Ok(job)
    }

    /// Runs one quantum of `job`, and ends the job or its stage if that has had all its steps.
    fn take_turn(&mut self, cx: &Cx, job: JobId, ready: &[Kind]) -> Result<(), Error> {
        match self.queue.take_turn(cx, job, ready) {
            Turn::Done(quantum) => self.commit(cx, job, *quantum)?,
            Turn::MemoryPressure(largest) => {
                self.log(format!(
                    "Memory pressure: dropping stage {}",
                    self.queue[largest].stage.name
                ));
                self.stop_jobs(cx, &[largest], Some(&Stop::MemoryOut))?;
                if largest.stage == Kind::Passes && self.passes.decide_checks {
                    self.note_failure_of_passes(Stop::MemoryOut);
                }
            }
            Turn::CutOff => {}
        }
        if self.queue[job.stage].account.is_spent() {
            self.queue[job.stage].account.has_ended = true;
            self.stop_jobs(cx, &Vec::from_iter(self.queue.jobs(job.stage)), Some(&Stop::ShareUsed))
        } else if self.queue[job].account.is_spent() {
            self.stop_jobs(cx, &[job], Some(&Stop::ShareUsed))
        } else {
            Ok(())
        }
    }

    /// Takes over the results of a quantum. A stage that has settled a check regains its full share.
    fn commit(&mut self, cx: &Cx, job: JobId, quantum: Quantum) -> Result<(), Error> {
        self.queue.charge(cx, job, &quantum);
        let settled = self.decisions.settled_count();
        match job.stage {
            Kind::Passes => self.commit_passes(job, quantum.event)?,
            Kind::Campaign => self.commit_campaign(cx, job, quantum.event)?,
            Kind::Induction => self.commit_induction(cx, job, quantum.event)?,
            Kind::Search => self.commit_search(job, quantum.event),
            Kind::Suggestions => quantum.event.into_result()?,
        }
        if self.decisions.settled_count() > settled {
            self.queue[job].account.reward();
            self.queue[job.stage].account.reward();
            if job.stage != Kind::Search {
                self.withdraw_settled_checks(job.stage);
            }
        }
        Ok(())
    }

    /// Ends `jobs` at a `limit` and takes over their last results, or ends them without a limit if no
    /// result is needed.
    pub(crate) fn stop_jobs(
        &mut self,
        cx: &Cx,
        jobs: &[JobId],
        limit: Option<&Stop>,
    ) -> Result<(), Error> {
        let quanta = self.queue.stop(jobs, limit);
        quanta.into_iter().try_for_each(|(job, quantum)| self.commit(cx, job, quantum))
    }

    /// Ends all jobs.
    pub(crate) fn shut_down(&mut self, cx: &Cx) -> Result<(), Error> {
        let limit = cx.check().err();
        self.stop_jobs(cx, &Vec::from_iter(self.queue.all_jobs()), limit.as_ref())?;
        self.end_search(cx, limit)
    }

    /// Does `work` on the scheduler's own thread, and charges its steps to `stage`.
    pub(crate) fn on_behalf_of<T>(&mut self, stage: Kind, work: impl FnOnce(&mut Self) -> T) -> T {
        let (watch, before) = (Stopwatch::start(), self.queue[stage].account.steps);
        let result = work(self);
        let entry = &mut self.queue[stage];
        // The quanta that `work` has committed are charged already.
        let steps = (before + watch.elapsed()).saturating_sub(entry.account.steps);
        if steps > Steps::ZERO {
            entry.account.charge(steps, steps);
            let is_search = matches!(stage, Kind::Search | Kind::Induction);
            let work =
                Work { stage: &entry.stage.name, is_search, pass: None, steps, ends_pass: false };
            self.verifier.observer.worked(&work);
        }
        result
    }
}
