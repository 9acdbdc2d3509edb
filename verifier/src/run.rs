// SPDX-License-Identifier: Apache-2.0
//! The entry point: follows the schedule, and collects the results.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{PassResult, SelfCheck, spot_check};
use cfa::{NodeId, Program, Slice};
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Check, Counterexample, Cx, Facts, Outcome, Reason, Stop, Verdict};
use steps::Cost;

use crate::concretise::SavedRun;
use crate::decisions::under_assumptions;
use crate::features::{Feature, features, run_features};
use crate::resources::Meter;
use crate::schedule::Schedule;
use crate::search::Run;

use crate::{
    Activity, Config, Error, IncrementalRun, Observer, SearchReport, Testing, Verification,
};

/// Slicing, for each edge of the program.
const SLICED_EDGE_COST: Cost = Cost::new(1_500);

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
            shutdown_grace: None,
            observer: Arc::new(()),
            self_check: None,
            skipped_functions: Vec::new(),
            incremental: None,
            testing: None,
        }
    }

    /// Decides the `checks` of a module. Its program is built only when a search begins.
    /// Checks that are still open when a limit is reached or
    /// `cancel` is triggered are unknown. Limits count from this call.
    ///
    /// For loop abstraction, load the module as [`Config::needs_loop_sites`] says.
    ///
    /// # Errors
    /// If the configuration is invalid, a thread cannot be started, or all stages panic.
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

    /// Decides `checks` within a run that has started, given facts about the same program.
    pub(crate) fn verify_with(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        checks: &[Check],
        known: &Facts,
    ) -> Result<Verification, Error> {
        Run::new(self, meter, loaded, checks, known)?.verify(cx)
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

    /// Describes which stages would run on `program`, and why the others would not.
    ///
    /// # Errors
    /// If the schedule is invalid.
    pub fn explain(&self, program: &Program, checks: &[Check]) -> Result<Vec<String>, Error> {
        let schedule = Schedule::of(&self.config)?;
        let targets = targets(program, &Vec::from_iter(checks));
        let slice = self.slice(program, &targets);
        let sliced = slice.as_ref().map_or(program, |slice| &slice.program);
        let mut lines = schedule.explain(&self.features(sliced));
        if let Some(opening) = &schedule.opening {
            lines.splice(1..1, opening.explain(&run_features(&program.checked, self.until)));
        }
        Ok(lines)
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

    /// The features of a program, and those of a run on it.
    pub(crate) fn features(&self, program: &Program) -> BTreeSet<Feature> {
        &features(program) | &run_features(&program.checked, self.until)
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

impl Run<'_> {
    /// Follows the schedule of the configuration.
    fn verify(mut self, cx: &Cx) -> Result<Verification, Error> {
        let decided = self.follow_schedule(cx);
        self.stop_resident();
        decided?;
        self.conclude(cx)
    }

    /// Finishes the run: ends the campaign, determines the blocked and dead checks, tests a TRUE
    /// verdict by concrete runs, and assembles the result.
    fn conclude(mut self, cx: &Cx) -> Result<Verification, Error> {
        let campaign = self.end_campaign()?;
        self.block_at_the_end(cx)?;
        self.name_limit(cx);
        self.search_dead_code(cx)?;
        let outcome = self.outcome();
        if *outcome.verdict() == Verdict::True {
            self.test_interpreted_proofs()?;
        }
        let Run { decisions, mut searches, dead, facts, passes, possible, outlook, .. } = self;
        let is_proved = *outcome.verdict() == Verdict::True && decisions.blocked.is_empty();
        let reachable = passes.latest.filter(|_| is_proved).map(|result| result.reachable.clone());
        if searches.is_empty() {
            searches.push(SearchReport::new(BTreeSet::new(), outcome.clone()));
        }
        Ok(Verification {
            checks: decisions.outcomes,
            dead,
            reachable,
            alarms: passes.alarms,
            possible,
            campaign,
            outlook,
            outcome,
            searches,
            facts,
            cpu_time: cx.elapsed(),
        })
    }

    /// Tests by a few concrete runs the checks that abstract interpretation has proved.
    fn test_interpreted_proofs(&self) -> Result<(), Error> {
        let (checked, checks) = (self.decisions.checked, self.decisions.checks);
        let passes = Vec::from_iter(self.facts.results::<PassResult>());
        let targets = checks.iter().flat_map(|check| &check.targets).copied();
        // Under CPA++ and BAM, the memory domain is the only analysis, and publishes no passes.
        let proves_all = self.verifier.config.explores_module();
        let proved = targets.filter(|&target| {
            proves_all || passes.iter().any(|pass| !pass.reachable.reaches(target))
        });
        let Some(reached) = spot_check(checked, &proved.collect()) else { return Ok(()) };
        let check = checks.iter().find(|check| check.targets.contains(&reached));
        let span = check.expect("the target is that of a check").span;
        Err(Error::Contradiction(checked.location(span).to_string()))
    }

    /// Runs the whole schedule: the samples, the opening if it applies, the searches, the last
    /// fuzzing turn, and the export of invariants. The resident stage is left suspended.
    fn follow_schedule(&mut self, cx: &Cx) -> Result<(), Error> {
        let features = run_features(self.decisions.checked, self.verifier.until);
        self.run_samples(cx);
        match self.schedule.opening.clone().filter(|opening| opening.applies(&features)) {
            Some(opening) => self.open_and_search(cx, &opening, &features)?,
            None => self.search_to_the_end(cx, None)?,
        }
        self.fuzz_to_the_end(cx);
        self.complete_invariants(cx);
        Ok(())
    }

    /// If a limit has cut off the run, records that limit as the reason for the checks that were
    /// still waiting for their next search.
    fn name_limit(&mut self, cx: &Cx) {
        let Err(limit) = cx.check() else { return };
        let is_waiting = |check: &&Check| {
            *self.decisions.outcomes[&check.id].verdict()
                == Verdict::Unknown(Reason::Stopped(Stop::ShareUsed))
        };
        let waiting = Vec::from_iter(self.decisions.open().filter(is_waiting));
        let outcome = Outcome::unknown(Reason::Stopped(limit));
        self.decisions.report(&waiting, &under_assumptions(self.decisions.checked, outcome));
    }

    /// The outcome of the whole run.
    pub(crate) fn outcome(&self) -> Outcome {
        let (outcomes, blocked) = (&self.decisions.outcomes, &self.decisions.blocked);
        match self.searches.last() {
            Some(search) if outcomes.is_empty() => search.outcome.clone(),
            // What blocks a proof is an open check, or else a skipped call, which is an assumption.
            _ => Outcome::conjunction(
                outcomes.iter().map(|(id, outcome)| blocked.get(id).unwrap_or(outcome)),
            ),
        }
    }
}

/// The locations of the targets of some checks.
pub(crate) fn targets(program: &Program, checks: &[&Check]) -> BTreeSet<NodeId> {
    checks.iter().flat_map(|check| check.locations(program)).collect()
}
