// SPDX-License-Identifier: Apache-2.0
//! The stage in which a proof by induction gets the checks that abstract interpretation has left.
//!
//! It is no engine of the search, since a slice lacks the proved checks, which are its assumptions.
//! For each scenario of the driver, one job builds the conditions. Then a worker for each core answers
//! the queries about some of the functions. A check is reported as soon as each scenario has proved it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};

use algo_bmc_sat::induction::{
    Agenda, Conditions, Driver, FailedStep, Proof, Refutations, Scenario, Suspects, Worker,
};
use cfa::{Fault, FuncId, NodeId};
use cpa_core::{Check, CheckId, Cx, Outcome, Stop};
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::features::Feature;
use crate::queue::{Event, JobId};
use crate::run::{Run, targets};
use crate::schedule::Kind;
use crate::vacuity::goal_kind;
use crate::{Error, SearchReport, StageReport};

/// The most workers for one scenario.
const MAX_WORKERS: usize = 16;
/// When no check is pending, the stage may take so many further steps to prove the checks that fail
/// with one function for the other functions.
const STEPS_FOR_SINGLE_FUNCTIONS: Steps = Steps::giga(2);

/// What the induction has found out besides its proofs. A run publishes it in its facts.
#[derive(Default, Debug)]
pub struct InductionReport {
    /// The counterexamples to induction. A search may have decided such a check since.
    pub steps: BTreeMap<CheckId, FailedStep>,
    /// What has prevented any proof from the type invariants in a scenario, other than a limit.
    pub obstacles: BTreeSet<String>,
    /// For the checks that the induction has tried and not proved, the calls that keep them open.
    pub suspects: BTreeMap<CheckId, Suspects>,
    /// The functions that count as the driver. The suspects say nothing about their calls.
    pub driver: BTreeSet<FuncId>,
    /// The refutations that were taken from the cache.
    pub reused: Refutations,
    /// The refutations that the cache has lacked.
    pub solved: Refutations,
}

/// The state of the stage.
#[derive(Default)]
pub(crate) struct Induction<'a> {
    /// The checks that the stage tries, until they are proved.
    goals: Vec<&'a Check>,
    attempts: Vec<Attempt>,
    report: InductionReport,
    /// The steps of the stage when a check was last pending.
    steps_for_checks: Steps,
}

/// The work on one scenario.
struct Attempt {
    scenario: Arc<Scenario>,
    /// The targets that the scenario may reach, as far as is known.
    open: BTreeSet<NodeId>,
    /// The job that builds the conditions.
    encoder: JobId,
    /// `None` until the conditions are built.
    proof: Option<Proof>,
    workers: Vec<(JobId, Sender<Agenda>)>,
}

impl Attempt {
    fn has_job(&self, job: JobId) -> bool {
        self.encoder == job || self.workers.iter().any(|&(worker, _)| worker == job)
    }

    fn suspects(&self) -> BTreeMap<NodeId, Suspects> {
        self.proof.as_ref().and_then(Proof::open_targets).unwrap_or_else(|| {
            let all = Suspects { others: self.scenario.functions(), ..Suspects::default() };
            self.open.iter().map(|&target| (target, all.clone())).collect()
        })
    }
}

impl Run<'_> {
    pub(crate) fn has_work_for_induction(&self) -> bool {
        let most = self.induction.steps_for_checks + STEPS_FOR_SINGLE_FUNCTIONS;
        !self.is_finished()
            || self.queue[Kind::Induction].account.steps < most
                && self.decisions.checks.iter().any(|it| self.is_tried_for_single_functions(it))
    }

    /// Whether a check is not pending, but may yet be proved for some of the functions that reach it.
    fn is_tried_for_single_functions(&self, check: &Check) -> bool {
        self.features.contains(&Feature::TypeInvariants)
            && !check.kind.is_for_memory_domain()
            && (self.decisions.outcomes[&check.id].is_violation()
                || self.set_aside.contains(&check.id) && !self.decisions.is_settled(check))
    }

    /// Starts the proof of the open checks, if the program suits induction.
    pub(crate) fn start_induction(&mut self, cx: &Cx) -> Result<(), Error> {
        let Some(reachable) = self.reachable() else { return Ok(()) };
        let Some(driver) = self.driver_for_induction() else { return Ok(()) };
        let program = self.program();
        let feasible = Arc::new(reachable.in_program(program));
        let mut goals = self.searchable();
        goals.extend(
            self.decisions.checks.iter().filter(|it| self.is_tried_for_single_functions(it)),
        );
        goals.retain(|check| check.locations(program).next().is_some());
        let all = targets(program, &goals);
        self.induction.goals = goals;
        self.induction.report.driver.clone_from(&driver.functions);

        let scenarios = Vec::from_iter(driver.scenarios().into_iter().map(Arc::new));
        // Only an unsupported construct leads to such a target, so each scenario must exclude those.
        let is_stray = |target| !scenarios.iter().any(|it| it.may_reach(target));
        for scenario in &scenarios {
            let mut open = all.clone();
            open.retain(|&target| scenario.may_reach(target) || is_stray(target));
            if open.is_empty() {
                continue;
            }
            let encoder = self.queue.add_job(Kind::Induction);
            self.induction.attempts.push(Attempt {
                scenario: Arc::clone(scenario),
                open: open.clone(),
                encoder,
                proof: None,
                workers: Vec::new(),
            });
            let (scenario, program) = (Arc::clone(scenario), Arc::clone(program));
            let feasible = Arc::clone(&feasible);
            self.queue.start(cx, encoder, move |job| {
                let may_reach = |node| feasible.reaches(&program, node);
                let conditions = Conditions::of(&mut job.cx, &scenario, &open, &may_reach);
                job.yielder.pause(Event::Encoded(conditions.map(Arc::new)));
                Ok(Default::default())
            })?;
        }
        Ok(())
    }

    /// Starts a job that is idle until it is sent an agenda.
    fn start_induction_worker(
        &mut self,
        cx: &Cx,
        conditions: Arc<Conditions>,
    ) -> Result<(JobId, Sender<Agenda>), Error> {
        let cache = self.verifier.incremental.as_ref().map(|it| Arc::clone(&it.refutations));
        let (sender, agendas) = mpsc::channel();
        let id = self.queue.add_job(Kind::Induction);
        self.queue[id].is_idle = true;
        self.queue.start(cx, id, move |job| {
            let mut worker = Worker::new(conditions, cache);
            while let Ok(agenda) = agendas.try_recv()
                && let Ok(replies) = worker.answer(&job.cx, agenda)
            {
                job.yielder.pause(Event::Replied(replies));
            }
            Ok(Default::default())
        })?;
        Ok((id, sender))
    }

    pub(crate) fn commit_induction(
        &mut self,
        cx: &Cx,
        job: JobId,
        event: Event,
    ) -> Result<(), Error> {
        if !self.is_finished() {
            self.induction.steps_for_checks = self.queue[Kind::Induction].account.steps;
        }
        let Induction { attempts, report, .. } = &mut self.induction;
        let index =
            attempts.iter().position(|it| it.has_job(job)).expect("an attempt has started it");
        match event {
            // No worker may start while the run is ending its jobs.
            Event::Encoded(Ok(conditions)) if self.queue[job].is_alive() => {
                let proof = Proof::new(Arc::clone(&conditions), self.queue.cores.min(MAX_WORKERS));
                for _ in 0..proof.workers() {
                    let worker = self.start_induction_worker(cx, Arc::clone(&conditions))?;
                    self.induction.attempts[index].workers.push(worker);
                }
                self.induction.attempts[index].proof = Some(proof);
            }
            Event::Encoded(Err(Stop::GaveUp(why))) => _ = report.obstacles.insert(why),
            Event::Replied(mut replies) => {
                report.reused.extend(std::mem::take(&mut replies.reused));
                report.solved.extend(std::mem::take(&mut replies.solved));
                attempts[index].proof.as_mut().expect("it has workers").record(replies);
                self.queue[job].is_idle = true;
            }
            event => return event.into_result(),
        }
        self.on_behalf_of(Kind::Induction, |run| run.advance_attempt(index));
        self.report_inductive_proofs(job);
        Ok(())
    }

    /// Notes what an attempt has proved, and gives its idle workers their next queries, or ends them.
    fn advance_attempt(&mut self, index: usize) {
        let mut goals = std::mem::take(&mut self.induction.goals);
        goals.retain(|it| !self.decisions.is_settled(it) || self.is_tried_for_single_functions(it));
        let wanted = targets(self.program(), &goals);
        self.induction.goals = goals;
        let Attempt { open, proof: Some(proof), workers, .. } = &mut self.induction.attempts[index]
        else {
            return;
        };
        if let Some(left) = proof.open_targets() {
            open.retain(|target| left.contains_key(target));
        }
        let agendas = proof.agendas(&(&wanted & open));
        if agendas.is_empty() {
            workers.iter().for_each(|&(job, _)| self.queue.retire(job));
        }
        for (number, agenda) in agendas {
            let (job, sender) = &workers[number];
            if std::mem::take(&mut self.queue[*job].is_idle) {
                // The job may have been ended for lack of memory.
                _ = sender.send(agenda);
            }
        }
    }

    /// Reports the checks that no scenario fails, as found by `job`.
    fn report_inductive_proofs(&mut self, job: JobId) {
        let (program, attempts) = (self.program(), &self.induction.attempts);
        let is_open = |target| attempts.iter().any(|attempt| attempt.open.contains(&target));
        let mut checks = self.induction.goals.clone();
        checks.retain(|it| !self.decisions.is_settled(it) && !it.locations(program).any(is_open));
        if checks.is_empty() {
            return;
        }
        let proof = under_assumptions(self.decisions.checked, Outcome::proof());
        self.decisions.proved(&checks, &proof);
        let stage = StageReport {
            outcome: Some(proof.clone()),
            cpu_time: self.queue[Kind::Induction].jobs.iter().map(|it| it.report.cpu_time).sum(),
            ..self.queue[job].report.clone()
        };
        self.searches.push(SearchReport {
            found_by: Some(stage.name.clone()),
            stages: vec![stage],
            ..SearchReport::new(targets(program, &checks), proof)
        });
        self.block(&BTreeSet::new());
    }

    /// Publishes the [`InductionReport`], if the stage has run. Its jobs must have ended.
    pub(crate) fn end_induction(&mut self) {
        let Induction { goals, attempts, mut report, .. } = std::mem::take(&mut self.induction);
        if attempts.is_empty() {
            return;
        }
        for attempt in &attempts {
            let (suspects, proof) = (attempt.suspects(), attempt.proof.as_ref());
            report.obstacles.extend(proof.and_then(|it| it.obstacle.clone()));
            for check in &goals {
                for target in check.locations(self.program()) {
                    if let Some(more) = suspects.get(&target) {
                        report.suspects.entry(check.id).or_default().add(more);
                    }
                    if let Some(step) = proof.and_then(|it| it.failures.get(&target)) {
                        report.steps.entry(check.id).or_insert_with(|| step.clone());
                    }
                }
            }
        }
        if !self.features.contains(&Feature::TypeInvariants) {
            report.obstacles.clear();
        }
        self.facts.publish(Arc::new(report));
    }

    /// The driver, if the proof covers the program, and has type invariants or a small driver to work with.
    fn driver_for_induction(&self) -> Option<Arc<Driver>> {
        let checked = self.decisions.checked;
        let has_invariants = self.features.contains(&Feature::TypeInvariants);
        if checked.options.has_frames
            || checked.options.faults.contains(&Fault::UnwindingBound)
            || checked.options.faults.contains(&Fault::NonTermination)
            || checked.module.has_threads()
            || self.decisions.checks.iter().any(|check| check.kind == goal_kind())
            || self.passes.is_large && !has_invariants
        {
            return None;
        }
        let driver = Driver::of(self.program());
        (has_invariants || driver.has_loop_of_calls()).then(|| driver.into())
    }
}
