// SPDX-License-Identifier: Apache-2.0
//! The resident stage: the one that an opening names, or that is asked for the result of a pass.
//!
//! Any other stage works on the slice of one search, and ends with it. The resident stage works on
//! the whole program and on the facts of the run, so each portfolio takes it over from the one before.
//! It waits after each pass of abstract interpretation until the scheduler has read the result.
//! Given a second core, it goes on with the passes of the opening during a search.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;

use cpa_core::{Cx, Outcome, Reason, Stop};

use super::policy::Status;
use super::worker::Message;
use super::{Ending, Portfolio, Problem, Runner};
use crate::resources::trim_heap;
use crate::schedule::Stage;
use crate::search::Run;
use crate::{Activity, Error, StageReport};

/// What one portfolio of a run leaves to the next.
pub(crate) struct Handover {
    /// The resident stage, while no portfolio has it.
    pub(super) resident: Option<Runner>,
    pub(super) sender: Sender<Message>,
    pub(super) receiver: Receiver<Message>,
}

impl Handover {
    pub(crate) fn new() -> Self {
        let (sender, receiver) = mpsc::channel();
        Self { resident: None, sender, receiver }
    }

    /// The runner of a stage: the resident one, or else a new one.
    pub(super) fn runner(&mut self, stage: Stage) -> Runner {
        let resident = self.resident.take_if(|runner| runner.stage.name == stage.name);
        resident.unwrap_or_else(|| Runner::new(stage))
    }
}

impl Runner {
    /// The same stage before its first time slice.
    fn unstarted(&self) -> Self {
        Self { own_problem: self.own_problem.clone(), ..Self::new(self.stage.clone()) }
    }

    /// Cancels its thread, and waits for the end of that if `joins`.
    pub(super) fn stop(&mut self, joins: bool) {
        self.signals.cancel.cancel();
        let Some(thread) = self.thread.take() else { return };
        thread.resume();
        if joins {
            thread.join().expect("workers catch panics");
        }
    }
}

impl Run<'_> {
    /// Makes a stage the resident one. It starts with its first time slice.
    pub(crate) fn make_resident(&mut self, cx: &Cx, stage: Stage) {
        let problem = Problem::whole(cx, &self.decisions, self.facts.clone());
        self.handover.resident =
            Some(Runner { own_problem: Some(Arc::new(problem)), ..Runner::new(stage) });
    }

    /// The number of stages that may run at the same time.
    pub(super) fn cores(&self) -> usize {
        match self.verifier.config.cores {
            0 => thread::available_parallelism().map_or(1, usize::from),
            cores => cores as usize,
        }
    }

    /// Whether the passes of the opening go on during a search, on a core of their own.
    pub(crate) fn has_core_for_passes(&self) -> bool {
        self.cores() > 1
            && self.handover.resident.is_some()
            && self.completed_passes() < self.passes.awaited
    }

    /// The stages of a search. If the resident one has a core of its own, it comes first.
    pub(super) fn with_passes_beside(&self, mut stages: Vec<Stage>) -> Vec<Stage> {
        if let Some(Runner { stage, .. }) = &self.handover.resident
            && self.has_core_for_passes()
        {
            stages.retain(|other| other.name != stage.name);
            stages.insert(0, stage.on_own_core());
        }
        stages
    }

    /// Runs the resident stage alone, until so many passes have ended or nothing is left to do.
    pub(crate) fn run_resident(&mut self, cx: &Cx, passes: usize) -> Result<(), Error> {
        self.verifier.observer.begins(Activity::Search);
        let resident = self.handover.resident.iter();
        let stages = resident.map(|runner| runner.stage.to_completion()).collect();
        let problem = Problem::whole(cx, &self.decisions, self.facts.with_targets([]));
        Portfolio { goal: Some(passes), ..Portfolio::new(self, problem, stages) }.run(cx).map(drop)
    }

    /// Runs the resident stage until the last of the passes with these numbers has ended. If the run
    /// has no such stage, one starts with the first of them.
    pub(crate) fn await_passes(
        &mut self,
        cx: &Cx,
        passes: RangeInclusive<usize>,
    ) -> Result<(), Error> {
        if self.handover.resident.is_none() {
            self.make_resident(cx, Stage::of_passes(passes.start() - 1)?);
        }
        self.run_resident(cx, *passes.end())
    }

    /// Gives up the current pass. The next time slice starts the pass with this index.
    pub(crate) fn skip_to_pass(&mut self, pass: usize) {
        let Some(runner) = &mut self.handover.resident else { return };
        runner.stop(true);
        runner.stage.config.absint_precision = pass as u32;
        *runner = runner.unstarted();
        trim_heap();
    }

    /// Ends the resident stage, if there is one.
    pub(crate) fn stop_resident(&mut self) {
        if let Some(mut runner) = self.handover.resident.take() {
            runner.stop(self.verifier.shutdown_grace.is_none());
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

    /// Whether a stage goes on after this portfolio.
    pub(super) fn outlives(&self, index: usize) -> bool {
        self.runners[index].is_resident() && self.accounts[index].status != Status::Ended
    }

    /// Leaves the resident stage to the next portfolio, or removes it from the schedule if it has
    /// ended for good. Its report stays here.
    pub(super) fn hand_over(&mut self, stop: Stop) {
        let Some(index) = self.runners.iter().position(Runner::is_resident) else { return };
        let (outlives, runner) = (self.outlives(index), &mut self.runners[index]);
        if outlives {
            let outcome = Some(Outcome::unknown(Reason::Stopped(stop)));
            let report = StageReport { outcome, ..runner.report.clone() };
            let rest = Runner { report, ..Runner::new(runner.stage.clone()) };
            let mut resident = std::mem::replace(runner, rest);
            resident.earlier += self.accounts[index].time - self.accounts[index].lost;
            self.run.handover.resident = Some(resident);
        } else if runner.restart.is_some() {
            self.run.handover.resident = Some(runner.unstarted());
        } else {
            self.run.schedule.stages.retain(|stage| stage.name != runner.stage.name);
        }
    }
}
