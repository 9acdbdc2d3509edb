// SPDX-License-Identifier: Apache-2.0
//! The entry point: a configured verifier, which starts runs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use algo_absint::SelfCheck;
use cfa::{NodeId, Program, Slice};
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Check, Counterexample, Cx, Facts};
use steps::Cost;

use crate::concretise::{Concretisation, SavedRun};
use crate::features::{features, run_features};
use crate::resources::Meter;
use crate::run::{Run, targets};
use crate::schedule::{Kind, Schedule};
use crate::{
    Activity, Config, Error, HeadStart, IncrementalRun, Observer, Testing, Verification, course,
};

/// Slicing, for each edge of the program.
pub(crate) const SLICED_EDGE_COST: Cost = Cost::new(1_500);

/// When [`Verifier::verify`] returns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Until {
    /// When every check is decided or has been tried on its own.
    #[default]
    AllDecided,
    /// At the first violation. Groups of checks are not bisected.
    FirstViolation,
}

/// A configured verifier. It holds no state of a run and may be shared between threads.
#[derive(Clone)]
pub struct Verifier {
    /// The analyses and the limits of each run.
    pub config: Config,
    /// Whether a run continues after a violation, as it does by default.
    pub until: Until,
    /// Whether proofs export their invariants, as they do by default.
    pub invariants: bool,
    /// Whether a proof that lacks invariants is attempted again by analyses that have them, so that the
    /// validator of a witness need not find them. Off by default.
    pub inductive_invariants: bool,
    /// Whether to find out which of the checks that a search has proved lie in dead code.
    pub finds_dead_code: bool,
    /// Whether the result is only for later comparisons. They need a pass that has ended, so no long one comes first.
    pub is_for_comparisons: bool,
    /// How long to wait for cancelled stages after a verdict before detaching their threads. By
    /// default (`None`) all threads are joined; set it only in a process that is about to exit.
    pub shutdown_grace: Option<Duration>,
    /// Receives the progress and the intermediate results of each run.
    pub observer: Arc<dyn Observer>,
    /// Tests each pass of abstract interpretation over its program; see [`Verifier::prepare_self_check`].
    pub self_check: Option<Arc<SelfCheck>>,
    /// The functions whose effects are left out. A check in dead code that may follow a call of one
    /// is blocked instead of unreachable, which does not change the verdict.
    pub skipped_functions: Vec<String>,
    /// The state for `--cache`, with which the run resumes from an earlier record or prepares a new
    /// one. The state must have been created for the same program and checks.
    pub incremental: Option<Arc<IncrementalRun>>,
    /// The settings of the fuzzing campaign; `None` if the program is not run on test cases.
    pub testing: Option<Arc<Testing>>,
    /// The campaign that the first run continues, instead of starting one. It must be that of `testing`.
    pub head_start: Option<Arc<HeadStart>>,
}

impl Verifier {
    /// A verifier with the default settings and no observer.
    pub fn new(config: Config) -> Self {
        Self {
            config,
            until: Until::AllDecided,
            invariants: true,
            inductive_invariants: false,
            finds_dead_code: false,
            is_for_comparisons: false,
            shutdown_grace: None,
            observer: Arc::new(()),
            self_check: None,
            skipped_functions: Vec::new(),
            incremental: None,
            testing: None,
            head_start: None,
        }
    }

    /// Decides the `checks` of a module. Its program is built only when a search begins.
    /// Checks that are still open when a limit is reached or
    /// `cancel` is triggered are unknown. Limits count from this call.
    ///
    /// For loop abstraction, load the module as [`Config::needs_loop_sites`] says.
    ///
    /// # Errors
    /// If the configuration is invalid, the wrong Z3 is loaded, a thread cannot be started, or all stages panic.
    pub fn verify(
        &self,
        loaded: &Loaded,
        checks: &[Check],
        cancel: &CancelToken,
    ) -> Result<Verification, Error> {
        let (cx, meter) = self.start(cancel);
        self.verify_with(&cx, &meter, loaded, checks, &Facts::default())
    }

    /// Starts measuring a new run on the calling thread. Returns its context and the meter that
    /// tracks its limits.
    pub(crate) fn start(&self, cancel: &CancelToken) -> (Cx, Arc<Meter>) {
        let meter = Meter::new(&self.config);
        (Cx::new(Box::new(meter.attach()), cancel.clone()), meter)
    }

    /// The functions that the unit test of a `plan` enters as it is, within so many `steps`.
    pub fn reached_functions(
        &self,
        plan: &algo_fuzz::Plan,
        steps: steps::Steps,
        cancel: &CancelToken,
    ) -> std::collections::BTreeSet<Arc<str>> {
        let (cx, _meter) = self.start(cancel);
        algo_fuzz::reached_functions(&cx.share(steps), plan)
    }

    /// Runs only the campaign of a `plan`, for at most so many `steps`. Returns its first finding that `is_wanted`.
    ///
    /// # Errors
    /// If the program cannot be started, or a limit of the verifier comes first.
    pub fn fuzz(
        &self,
        plan: &algo_fuzz::Plan,
        steps: steps::Steps,
        cancel: &CancelToken,
        is_wanted: impl Fn(&algo_fuzz::Finding) -> bool,
    ) -> Result<Option<algo_fuzz::Finding>, cpa_core::Stop> {
        let (cx, _meter) = self.start(cancel);
        let mut campaign =
            algo_fuzz::Campaign::new(&cx, plan).map_err(|_| cpa_core::Stop::Cancelled)?;
        let (share, mut has_work) = (cx.share(steps), true);
        loop {
            let found = campaign.take_findings().into_iter().find(&is_wanted);
            if found.is_some() {
                return Ok(found);
            } else if !has_work || share.check().is_err() {
                return cx.check().map(|()| None);
            }
            has_work = campaign.fuzz(&share);
        }
    }

    /// Decides `checks` within a run that has started, given facts about the same program.
    pub(crate) fn verify_with(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        checks: &[Check],
        known: &Facts,
    ) -> Result<Verification, Error> {
        smt_z3::check_version().map_err(Error::Solver)?;
        course::verify(Run::new(self, meter, loaded, checks, known)?, cx)
    }

    /// Executes the program `to` on the inputs of a counterexample of `from`, which has about the same source
    /// text. Returns the replayed execution, if it soon reaches one of the `targets`.
    pub fn repeat(
        &self,
        from: &Program,
        run: &Counterexample,
        to: &Program,
        targets: &BTreeSet<NodeId>,
        cancel: &CancelToken,
    ) -> Option<Counterexample> {
        let (cx, _) = self.start(cancel);
        SavedRun::of(from, run).tried_on(&cx, to, targets)
    }

    /// Whether the `old` version of a program fails a check of `property` on the inputs of a counterexample of
    /// the `new` version. The inputs are matched by the operations that read them, and then by their order.
    pub fn fails_on_inputs(
        &self,
        (new, run): (&Program, &Counterexample),
        old: &Program,
        property: &cfa::Property,
        cancel: &CancelToken,
    ) -> bool {
        let targets = &old.targets(property);
        let in_order = Concretisation { from: new, run, to: old, targets };
        self.repeat(new, run, old, targets, cancel).is_some()
            || matches!(
                in_order.of_abstraction(&self.start(cancel).0, |_| false, false),
                Ok(Some(_))
            )
    }

    /// Describes which stages would run on `program`, and why the others would not.
    ///
    /// # Errors
    /// If the schedule is invalid.
    pub fn explain(&self, program: &Program, checks: &[Check]) -> Result<Vec<String>, Error> {
        let targets = targets(program, &Vec::from_iter(checks));
        let slice = self.slice(program, &targets);
        let sliced = slice.as_ref().map_or(program, |slice| &slice.program);
        let of_run = run_features(&program.checked, self);
        Ok(self.schedule()?.explain(&of_run, &(&features(sliced) | &of_run)))
    }

    /// The number of jobs that may run at the same time.
    pub(crate) fn cores(&self) -> usize {
        match self.config.cores {
            0 => std::thread::available_parallelism().map_or(1, usize::from),
            cores => cores as usize,
        }
    }

    /// The schedule of the configuration, with a campaign if the program is to be run on test cases.
    pub(crate) fn schedule(&self) -> Result<Schedule, Error> {
        let mut schedule = Schedule::of(&self.config)?;
        if self.testing.is_some() {
            schedule.provide(Kind::Campaign)?;
        }
        Ok(schedule)
    }

    /// The flattened program of `loaded`, built on first use. The observer is notified if
    /// flattening takes place.
    pub(crate) fn program_of<'l>(&self, loaded: &'l Loaded) -> &'l Arc<Program> {
        if loaded.built_program().is_none() {
            self.observer.begins(Activity::Flattening);
            loaded.program();
            self.observer.begins(Activity::Search);
        }
        loaded.program()
    }

    /// The slice to analyse, if slicing is enabled and removes something.
    pub(crate) fn slice(&self, program: &Program, targets: &BTreeSet<NodeId>) -> Option<Slice> {
        // A slice does not keep what threads do to each other.
        if !self.config.slice || cpa_memory::analyses_threads(&program.checked) {
            return None;
        }
        steps::charge(SLICED_EDGE_COST, program.edges.len());
        Some(program.slice(targets)).filter(|slice| slice.branches + slice.steps > 0)
    }
}
