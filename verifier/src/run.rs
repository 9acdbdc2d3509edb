// SPDX-License-Identifier: Apache-2.0
//! The entry point: decides checks by repeated runs of the portfolio on slices of the program.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Program, Slice};
use cpa_core::{Algorithm, CancelToken, Check, Cx, Invariants, Outcome, Until, Verdict};

use crate::concretise::Concretisation;
use crate::features::features;
use crate::portfolio::{Portfolio, Problem};
use crate::resources::Meter;
use crate::schedule::Schedule;
use crate::{Config, Error, Observer, SearchReport, Verification, discharge};

/// Default timeout for reproducing a slice's counterexample on the original program.
const CONCRETISATION_TIMEOUT: Duration = Duration::from_secs(60);

/// Timeout for finding invariants after a proof.
const INVARIANT_TIMEOUT: Duration = Duration::from_secs(2);

/// A configured verifier. It holds no state of a run and may be shared between threads.
#[derive(Clone)]
pub struct Verifier {
    /// The analyses and the limits of each run.
    pub config: Config,
    /// Whether a run continues after a violation, as it does by default.
    pub until: Until,
    /// Whether proofs export their invariants, as they do by default.
    pub invariants: bool,
    /// How long to wait for cancelled stages after a verdict before detaching their threads. By
    /// default (`None`) all threads are joined; set it only in a process that is about to exit.
    pub shutdown_grace: Option<Duration>,
    /// Watches each run.
    pub observer: Arc<dyn Observer>,
}

impl Verifier {
    /// A verifier with the default settings and no observer.
    pub fn new(config: Config) -> Self {
        let (until, observer) = (Until::AllDecided, Arc::new(()));
        Self { config, until, invariants: true, shutdown_grace: None, observer }
    }

    /// Decides the `checks` of `program`. Checks that are still open when a limit is reached or
    /// `cancel` is triggered are unknown. Time limits count from this call.
    ///
    /// `program` must be as the front end has loaded it, because loop abstraction, a stage of the
    /// default schedule, loads its sources again. A portfolio of several stages installs a handler
    /// for `SIGURG`, with which it suspends its own threads.
    ///
    /// # Errors
    /// If the configuration is invalid, a thread cannot be started, or all stages panic.
    pub fn verify(
        &self,
        program: &Arc<Program>,
        checks: &[Check],
        cancel: &CancelToken,
    ) -> Result<Verification, Error> {
        let meter = Meter::new(&self.config);
        let mut cx = Cx::new(Box::new(meter.attach()), cancel.clone());
        let schedule = Schedule::of(&self.config)?;
        let mut run = Run { verifier: self, schedule, meter, searches: Vec::new() };
        let mut outcomes = BTreeMap::new();
        let (mut open, mut unreachable, mut residual) =
            (checks.to_vec(), BTreeSet::new(), Arc::clone(program));
        let is_wanted = self.config.discharge && program.checks_run_time_errors();
        let feasible = is_wanted.then(|| discharge::analyse(&cx, program, checks)).flatten();
        if let Some(feasible) = &feasible {
            let proved = Vec::from_iter(
                open.extract_if(.., |check| discharge::is_proved(program, feasible, check)),
            );
            let is_dead =
                |check: &&Check| !check.tests.iter().any(|&node| feasible.reaches(program, node));
            unreachable.extend(proved.iter().filter(is_dead).map(|check| check.id));
            let proof = discharge::proof(program);
            run.decided(&Vec::from_iter(&proved), &proof);
            outcomes.extend(proved.iter().map(|check| (check.id, proof.clone())));
            let event = format!(
                "Abstract interpretation proves {} of {} checks",
                proved.len(),
                checks.len()
            );
            let (found_by, log) =
                (Some(discharge::NAME.into()), vec![(run.meter.start.elapsed(), event)]);
            let invariants = match open.is_empty() {
                true => self.numerical_invariants(&cx, program),
                false => Invariants::new(),
            };
            run.searches.push(SearchReport {
                invariants,
                found_by,
                log,
                ..SearchReport::new(targets(&proved), proof)
            });
            if !open.is_empty() {
                residual = program.without_proved_guards(|edge| feasible.contains(edge)).into();
            }
        }
        if feasible.is_none() || !open.is_empty() {
            outcomes.extend(run.decide(&mut cx, &residual, &open, self.until)?);
        }
        let unchecked =
            run.searches.iter().filter(|_| checks.is_empty()).map(|search| &search.outcome);
        let outcome = Outcome::conjunction(outcomes.values().chain(unchecked));
        if run.searches.is_empty() {
            run.searches.push(SearchReport::new(targets(checks), outcome.clone()));
        }
        Ok(Verification {
            checks: outcomes,
            unreachable,
            outcome,
            searches: run.searches,
            cpu_time: cx.elapsed(),
        })
    }

    /// Describes which stages would run on `program`, and why the others would not.
    ///
    /// # Errors
    /// If the schedule is invalid.
    pub fn explain(&self, program: &Program, checks: &[Check]) -> Result<Vec<String>, Error> {
        let schedule = Schedule::of(&self.config)?;
        let targets = targets(checks);
        let slice = self.slice(program, &targets);
        Ok(schedule.explain(&features(slice.as_ref().map_or(program, |s| &s.program))))
    }

    /// Loop invariants by abstract interpretation, for a proof that has none which C can express,
    /// such as one by exhaustive execution or by shapes. Empty if none are wanted.
    fn numerical_invariants(&self, cx: &Cx, program: &Program) -> Invariants {
        if !self.invariants || program.loops.heads.is_empty() {
            return Invariants::new();
        }
        algo_absint::loop_invariants(&cx.share(INVARIANT_TIMEOUT), program).unwrap_or_default()
    }

    /// The slice to analyse, if slicing is enabled and removes something.
    fn slice(&self, program: &Program, targets: &BTreeSet<NodeId>) -> Option<Slice> {
        let slice = self.config.slice.then(|| program.slice(targets));
        slice.filter(|slice| slice.branches + slice.steps > 0)
    }
}

fn targets(checks: &[Check]) -> BTreeSet<NodeId> {
    checks.iter().flat_map(|check| &check.targets).copied().collect()
}

struct Run<'a> {
    verifier: &'a Verifier,
    schedule: Schedule,
    meter: Arc<Meter>,
    searches: Vec<SearchReport>,
}

impl Algorithm for Run<'_> {
    type Error = Error;

    fn decided(&mut self, checks: &[&Check], outcome: &Outcome) {
        self.verifier.observer.decided(checks, outcome);
    }

    fn search(
        &mut self,
        cx: &mut Cx,
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
    ) -> Result<Outcome, Error> {
        let unsliced = program;
        let portfolio = |cx: &Cx, program: &Arc<Program>, log| {
            let stages = self.schedule.applicable(&features(program));
            let problem = Problem { program, unsliced, targets };
            Portfolio::new(self.verifier, &self.meter, problem, stages, log).run(cx)
        };
        let event = |text: &str| (self.meter.start.elapsed(), text.to_owned());
        // Loop abstraction works on the unsliced program.
        let slices_help = self.schedule.stages.iter().any(|stage| !stage.config.loop_abstraction);
        let slice = slices_help.then(|| self.verifier.slice(program, targets)).flatten();
        let (mut log, mut decisive) = (Vec::new(), None);
        if let Some(slice) = &slice {
            let Slice { branches, steps, .. } = slice;
            let left_out =
                event(&format!("The slice leaves out {branches} branches and {steps} other steps"));
            let mut report = portfolio(cx, &slice.program, vec![left_out])?;
            report.invariants = report.invariants.about(|node, var| slice.agrees(node, var));
            let is_final = match report.outcome.verdict() {
                Verdict::True | Verdict::Unknown(_) => true,
                Verdict::False(run) => {
                    let share = cx.share(cx.remaining().map_or(CONCRETISATION_TIMEOUT, |t| t / 4));
                    let found = Concretisation { from: &slice.program, run, to: program, targets };
                    if let Ok(Some(cex)) = found.of_slice(&share) {
                        let assurance = report.outcome.assurance().clone();
                        let assumptions = program.assumptions.clone();
                        report.outcome =
                            Outcome::conclude(Verdict::False(cex), assurance, assumptions);
                        true
                    } else {
                        false
                    }
                }
            };
            if is_final {
                decisive = Some(report);
            } else {
                log = report.log;
                log.push(event("Counterexample not reproduced; restarting unsliced"));
            }
        }
        let mut report = decisive.map_or_else(|| portfolio(cx, program, log), Ok)?;
        // The assumptions of the front end apply whichever engine has answered.
        let (verdict, assurance) = (report.outcome.verdict(), report.outcome.assurance());
        let mut assumptions = [report.outcome.assumptions(), &program.assumptions].concat();
        if *verdict == Verdict::True {
            assumptions.extend(program.allocation_assumptions());
        }
        let outcome = Outcome::conclude(verdict.clone(), assurance.clone(), assumptions);
        let lacks_invariants = report.invariants.locations().next().is_none();
        if *outcome.verdict() == Verdict::True && lacks_invariants {
            report.invariants = self.verifier.numerical_invariants(cx, program);
        }
        report.outcome = outcome.clone();
        self.searches.push(report);
        Ok(outcome)
    }
}
