// SPDX-License-Identifier: Apache-2.0
//! The resident stage: the one that an opening names, or that is asked for the result of a pass.
//!
//! Any other stage works on the slice of one search, and ends with it. The resident stage works on
//! the whole program and on the facts of the run, so each portfolio takes it over from the one before.
//! It waits after each pass of abstract interpretation until the scheduler has read the result.

use std::ops::RangeInclusive;
use std::thread;

use cpa_core::{Cx, Outcome, Reason, Stop};

use super::{Ending, Portfolio, Problem, Runner};
use crate::schedule::Stage;
use crate::search::Run;
use crate::{Activity, Error};

impl Run<'_> {
    /// Makes a stage the resident one. It starts with its first time slice.
    pub(crate) fn make_resident(&mut self, stage: Stage) {
        let problem = Problem::whole(&self.decisions, self.facts.clone());
        self.resident = Some(Runner { own_problem: Some(problem), ..Runner::new(stage) });
    }

    /// The runner of a stage: the resident one, or else a new one.
    pub(super) fn runner(&mut self, stage: Stage) -> Runner {
        let resident = self.resident.take_if(|runner| runner.stage.name == stage.name);
        resident.unwrap_or_else(|| Runner::new(stage))
    }

    /// The number of stages that may run at the same time.
    pub(super) fn cores(&self) -> usize {
        match self.verifier.config.cores {
            0 => thread::available_parallelism().map_or(1, usize::from),
            cores => cores as usize,
        }
    }

    /// Runs the resident stage alone, until so many passes have ended or nothing is left to do.
    pub(crate) fn run_resident(&mut self, cx: &Cx, passes: usize) -> Result<(), Error> {
        self.verifier.observer.begins(Activity::Search);
        let resident = self.resident.iter();
        let stages = resident.map(|runner| runner.stage.to_completion()).collect();
        let problem = Problem::whole(&self.decisions, self.facts.with_targets([]));
        Portfolio { goal: Some(passes), ..Portfolio::new(self, problem, stages) }.run(cx).map(drop)
    }

    /// Runs the resident stage until the last of the passes with these numbers has ended. If the run
    /// has no such stage, one starts with the first of them.
    pub(crate) fn await_passes(
        &mut self,
        cx: &Cx,
        passes: RangeInclusive<usize>,
    ) -> Result<(), Error> {
        if self.resident.is_none() {
            self.make_resident(Stage::of_passes(passes.start() - 1)?);
        }
        self.run_resident(cx, *passes.end())
    }

    /// Ends the resident stage, if there is one.
    pub(crate) fn stop_resident(&mut self) {
        let Some(coroutine) = self.resident.take().and_then(|runner| runner.coroutine) else {
            return;
        };
        let thread = coroutine.retire();
        if self.verifier.shutdown_grace.is_none() {
            thread.join().expect("workers catch panics");
        }
    }
}

impl Portfolio<'_, '_> {
    /// Takes over the proofs of the passes that have ended.
    pub(super) fn read_passes(&mut self) {
        if self.run.completed_passes() == 0 {
            return;
        }
        self.run.read_passes();
        let (run, facts) = (&*self.run, &self.problem.facts);
        let mut proved = facts.open();
        proved.retain(|&target| {
            run.facts.is_unreachable(target) || run.decisions.proved_targets.contains(&target)
        });
        if !proved.is_empty() {
            facts.prove(proved);
            if facts.open().is_empty() && self.result.reached.is_empty() && self.ending.is_none() {
                self.result.found_by =
                    run.schedule.opening.as_ref().map(|opening| opening.stage.clone());
            }
        }
        let ends_turn = run.passes.awaited > 0 && run.is_finished() || run.has_repeated_passes();
        if self.goal.is_some_and(|goal| run.completed_passes() >= goal || ends_turn) {
            self.ending = Some(Ending::Finished);
        }
    }

    /// Leaves the resident stage to the next portfolio, or removes it from the schedule if it has
    /// ended for good. Its report stays here.
    pub(super) fn hand_over(&mut self, stop: Stop) {
        let Some(index) = self.runners.iter().position(Runner::is_resident) else { return };
        let runner = &mut self.runners[index];
        if self.accounts[index].has_ended {
            self.run.schedule.stages.retain(|stage| stage.name != runner.stage.name);
            return;
        }
        let mut resident = std::mem::replace(runner, Runner::new(runner.stage.clone()));
        std::mem::swap(&mut resident.report, &mut runner.report);
        runner.report.outcome = Some(Outcome::unknown(Reason::Stopped(stop)));
        self.run.resident = Some(resident);
    }
}
