// SPDX-License-Identifier: Apache-2.0
//! The resident stage: the one that an opening names, or that is asked for the result of a pass.
//!
//! Any other stage works on the slice of one search, and ends with it. The resident stage works on
//! the whole module and on the facts of the run, so each portfolio takes it over from the one before.
//! It waits after each pass of abstract interpretation until the scheduler has read the result.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::thread;

use algo_absint::{PassResult, Reachable};
use cfa::NodeId;
use cpa_core::{Cx, Stop};

use super::{Ending, Portfolio, Problem, Runner};
use crate::domains::memory;
use crate::run::targets;
use crate::schedule::Stage;
use crate::search::Run;
use crate::{Activity, Error, Verifier};

impl Run<'_> {
    /// Makes `stage` the resident stage, unless the run has one already. Its thread is not started
    /// until its first time slice.
    pub(crate) fn make_resident(&mut self, stage: Stage) {
        if self.resident.is_some() {
            return;
        }
        let mut facts = self.facts.clone();
        if !memory::is_selected(&stage.config) {
            facts =
                facts.with_targets(targets(self.program(), &Vec::from_iter(self.decisions.checks)));
        }
        let problem = Problem::whole(self.loaded, facts);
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
        let problem = Problem::whole(self.loaded, self.facts.clone());
        Portfolio { goal: Some(passes), ..Portfolio::new(self, problem, stages) }.run(cx).map(drop)
    }

    /// Runs the resident stage until the last of `passes` has ended. If the run has no resident
    /// stage, starts one at the first of `passes`.
    pub(crate) fn await_passes(
        &mut self,
        cx: &Cx,
        passes: RangeInclusive<usize>,
    ) -> Result<(), Error> {
        self.make_resident(Stage::of_passes(passes.start() - 1)?);
        self.run_resident(cx, *passes.end())
    }

    /// Ends the resident stage, if there is one.
    pub(crate) fn stop_resident(&mut self) {
        if let Some(runner) = self.resident.take() {
            runner.stop(self.verifier);
        }
    }
}

impl Runner {
    /// Cancels a stage that is suspended between searches. Waits for its thread unless the verifier
    /// has a `shutdown_grace`.
    pub(crate) fn stop(self, verifier: &Verifier) {
        let Some(coroutine) = self.coroutine else { return };
        let thread = coroutine.retire();
        if verifier.shutdown_grace.is_none() {
            thread.join().expect("workers catch panics");
        }
    }
}

impl Portfolio<'_, '_> {
    /// Takes over the proofs of the passes that have ended.
    pub(super) fn read_passes(&mut self) {
        let Some(latest) = self.run.facts.results::<PassResult>().last() else { return };
        self.run.read_passes();
        let (run, facts) = (&*self.run, &self.problem.facts);
        let proved = self.proved_targets(&latest.reachable);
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

    /// The open targets of the problem whose checks are proved, or that a pass has excluded together with
    /// all unsupported constructs.
    fn proved_targets(&self, reachable: &Reachable) -> BTreeSet<NodeId> {
        let decisions = &self.run.decisions;
        let mut unsupported = decisions.checked.unsupported.iter();
        let is_supported = !unsupported.any(|(construct, point, _)| {
            reachable.reaches(*point)
                && !(decisions.covers_threads && *construct == cfa::Construct::Spawn)
        });
        let mut proved = self.problem.facts.open();
        for &point in self.problem.checks.iter().flat_map(|check| &check.targets) {
            let is_excluded = is_supported && !reachable.reaches(point);
            if !is_excluded
                && !decisions.proved_targets.contains(&point)
                && let Some(target) = self.problem.original().locate(point)
            {
                proved.remove(&target);
            }
        }
        proved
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
        self.run.resident = Some(runner.take(stop));
    }
}
