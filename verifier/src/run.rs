// SPDX-License-Identifier: Apache-2.0
//! The entry point: decides checks by repeated runs of the portfolio on slices of the program.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Program, Slice};
use cpa_core::{Algorithm, CancelToken, Check, Cx, Outcome, Until, Verdict};

use crate::concretise::Concretisation;
use crate::features::features;
use crate::portfolio::Portfolio;
use crate::resources::Meter;
use crate::schedule::Schedule;
use crate::{Config, Error, Observer, SearchReport, Verification};

/// Default timeout for reproducing a slice's counterexample on the original program.
const CONCRETISATION_TIMEOUT: Duration = Duration::from_secs(60);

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
        let checks = run.decide(&mut cx, program, checks, self.until)?;
        Ok(Verification { checks, searches: run.searches, cpu_time: cx.elapsed() })
    }

    /// Describes which stages would run on `program`, and why the others would not.
    ///
    /// # Errors
    /// If the schedule is invalid.
    pub fn explain(&self, program: &Program, checks: &[Check]) -> Result<Vec<String>, Error> {
        let schedule = Schedule::of(&self.config)?;
        let targets = checks.iter().map(|check| check.target).collect();
        let slice = self.slice(&schedule, program, &targets);
        Ok(schedule.explain(&features(slice.as_ref().map_or(program, |s| &s.program), &targets)))
    }

    /// The slice to analyse, if slicing is enabled and removes something.
    fn slice(
        &self,
        schedule: &Schedule,
        program: &Program,
        targets: &BTreeSet<NodeId>,
    ) -> Option<Slice> {
        // Loop abstraction reloads the program from its sources.
        let reloads = schedule.stages.iter().any(|stage| stage.config.loop_abstraction);
        let slice = (self.config.slice && !reloads).then(|| program.slice(targets));
        slice.filter(|slice| slice.branches + slice.steps > 0)
    }
}

struct Run<'a> {
    verifier: &'a Verifier,
    schedule: Schedule,
    meter: Arc<Meter>,
    searches: Vec<SearchReport>,
}

impl Algorithm for Run<'_> {
    type Error = Error;

    fn search(
        &mut self,
        cx: &mut Cx,
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
    ) -> Result<Outcome, Error> {
        let portfolio = |program: &Arc<Program>, log| {
            let stages = self.schedule.applicable(&features(program, targets));
            Portfolio::spawn(self.verifier, &self.meter, program, targets, stages, log)?.run(cx)
        };
        let event = |text: &str| (self.meter.start.elapsed(), text.to_owned());
        let mut report;
        if let Some(slice) = self.verifier.slice(&self.schedule, program, targets) {
            let Slice { branches, steps, .. } = slice;
            let removed =
                format!("The slice leaves out {branches} branches and {steps} other steps");
            report = portfolio(&slice.program, vec![event(&removed)])?;
            report.invariants = report.invariants.about(|node, var| slice.agrees(node, var));
            if let Verdict::False(run) = report.outcome.verdict() {
                let share = cx.share(cx.remaining().map_or(CONCRETISATION_TIMEOUT, |t| t / 4));
                let found = Concretisation { from: &slice.program, run, to: program, targets };
                if let Ok(Some(cex)) = found.of_slice(&share) {
                    let assurance = report.outcome.assurance().clone();
                    let assumptions = program.assumptions.clone();
                    report.outcome = Outcome::conclude(Verdict::False(cex), assurance, assumptions);
                } else {
                    report.log.push(event("Counterexample not reproduced; restarting unsliced"));
                    report = portfolio(program, report.log)?;
                }
            }
        } else {
            report = portfolio(program, Vec::new())?;
        }
        // The assumptions of the front end apply whichever engine has answered.
        let (verdict, assurance) = (report.outcome.verdict(), report.outcome.assurance());
        let mut assumptions = [report.outcome.assumptions(), &program.assumptions].concat();
        if *verdict == Verdict::True {
            assumptions.extend(program.allocation_assumptions());
        }
        let outcome = Outcome::conclude(verdict.clone(), assurance.clone(), assumptions);
        report.outcome = outcome.clone();
        self.searches.push(report);
        Ok(outcome)
    }
}
