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
    Agenda, Conditions, Driver, FailedStep, Proof, Refutations, Replies, Scenario, Suspects, Worker,
};
use cfa::{Fault, FuncId, NodeId};
use cpa_core::{Check, CheckId, Cx, Outcome, Stop};
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::features::Feature;
use crate::queue::{Event, JobId, JobOrder, Profile};
use crate::run::{Run, targets};
use crate::schedule::Kind;
use crate::scheduler::{Demand, Schedulable, on_behalf_of};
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
pub(super) struct Induction<'a> {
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

/// What a job tells the stage.
enum Message {
    /// The conditions of a scenario are built, or cannot be.
    Encoded(Result<Arc<Conditions>, Stop>),
    /// A worker has answered some queries, and needs a new agenda.
    Replied(Replies),
}

impl<'a> Schedulable<'a> for Induction<'a> {
    fn profile(&self) -> Profile {
        Profile { is_search: true, job_order: JobOrder::FewestSteps }
    }

    fn demand(&self, run: &Run<'a>, _: &Cx) -> Demand {
        let most = self.steps_for_checks + STEPS_FOR_SINGLE_FUNCTIONS;
        Demand::share_if(
            !run.is_finished()
                || run.queue[Kind::Induction].account.steps < most
                    && run.decisions.checks.iter().any(|it| is_tried_for_single_functions(run, it)),
        )
    }

    fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error> {
        if run.queue[Kind::Induction].jobs.is_empty() {
            self.start(run, cx)?;
        }
        Ok(run.queue.next_job_or_end(Kind::Induction))
    }

    fn commit(
        &mut self,
        run: &mut Run<'a>,
        cx: &Cx,
        job: JobId,
        event: Event,
    ) -> Result<(), Error> {
        if !run.is_finished() {
            self.steps_for_checks = run.queue[Kind::Induction].account.steps;
        }
        let Self { attempts, report, .. } = self;
        let index =
            attempts.iter().position(|it| it.has_job(job)).expect("an attempt has started it");
        match event.into_message() {
            // No worker may start while the run is ending its jobs.
            Ok(Message::Encoded(Ok(conditions))) if run.queue[job].is_alive() => {
                let proof = Proof::new(Arc::clone(&conditions), run.queue.cores.min(MAX_WORKERS));
                for _ in 0..proof.workers() {
                    let worker = start_worker(run, cx, Arc::clone(&conditions))?;
                    self.attempts[index].workers.push(worker);
                }
                self.attempts[index].proof = Some(proof);
            }
            Ok(Message::Encoded(Err(Stop::GaveUp(why)))) => _ = report.obstacles.insert(why),
            Ok(Message::Replied(mut replies)) => {
                report.reused.extend(std::mem::take(&mut replies.reused));
                report.solved.extend(std::mem::take(&mut replies.solved));
                attempts[index].proof.as_mut().expect("it has workers").record(replies);
                run.queue[job].is_idle = true;
            }
            Ok(Message::Encoded(_)) => return Ok(()),
            Err(event) => return event.into_result(),
        }
        on_behalf_of(run, Kind::Induction, |run| self.advance_attempt(run, index));
        self.report_inductive_proofs(run, job);
        Ok(())
    }

    /// Publishes the [`InductionReport`], if the stage has run.
    fn finish(&mut self, run: &mut Run<'a>) {
        let Self { goals, attempts, mut report, .. } = std::mem::take(self);
        if attempts.is_empty() {
            return;
        }
        for attempt in &attempts {
            let (suspects, proof) = (attempt.suspects(), attempt.proof.as_ref());
            report.obstacles.extend(proof.and_then(|it| it.obstacle.clone()));
            for check in &goals {
                for target in check.locations(run.program()) {
                    if let Some(more) = suspects.get(&target) {
                        report.suspects.entry(check.id).or_default().add(more);
                    }
                    if let Some(step) = proof.and_then(|it| it.failures.get(&target)) {
                        report.steps.entry(check.id).or_insert_with(|| step.clone());
                    }
                }
            }
        }
        if !run.features.contains(&Feature::TypeInvariants) {
            report.obstacles.clear();
        }
        run.facts.publish(Arc::new(report));
    }
}

impl<'a> Induction<'a> {
    /// Starts the proof of the open checks, if the program suits induction.
    fn start(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<(), Error> {
        let Some(reachable) = run.reachable() else { return Ok(()) };
        let Some(driver) = driver_for_induction(run) else { return Ok(()) };
        let program = run.program();
        let feasible = Arc::new(reachable.in_program(program));
        let mut goals = run.searchable();
        goals.extend(
            run.decisions.checks.iter().filter(|it| is_tried_for_single_functions(run, it)),
        );
        goals.retain(|check| check.locations(program).next().is_some());
        let all = targets(program, &goals);
        self.goals = goals;
        self.report.driver.clone_from(&driver.functions);

        let scenarios = Vec::from_iter(driver.scenarios().into_iter().map(Arc::new));
        // Only an unsupported construct leads to such a target, so each scenario must exclude those.
        let is_stray = |target| !scenarios.iter().any(|it| it.may_reach(target));
        for scenario in &scenarios {
            let mut open = all.clone();
            open.retain(|&target| scenario.may_reach(target) || is_stray(target));
            if open.is_empty() {
                continue;
            }
            let encoder = run.queue.add_job(Kind::Induction);
            self.attempts.push(Attempt {
                scenario: Arc::clone(scenario),
                open: open.clone(),
                encoder,
                proof: None,
                workers: Vec::new(),
            });
            let (scenario, program) = (Arc::clone(scenario), Arc::clone(program));
            let feasible = Arc::clone(&feasible);
            run.queue.start(cx, encoder, move |job| {
                let may_reach = |node| feasible.reaches(&program, node);
                let conditions = Conditions::of(&mut job.cx, &scenario, &open, &may_reach);
                job.yielder.tell(Message::Encoded(conditions.map(Arc::new)));
                Ok(Default::default())
            })?;
        }
        Ok(())
    }

    /// Notes what an attempt has proved, and gives its idle workers their next queries, or ends them.
    fn advance_attempt(&mut self, run: &mut Run<'_>, index: usize) {
        let mut goals = std::mem::take(&mut self.goals);
        goals.retain(|it| !run.decisions.is_settled(it) || is_tried_for_single_functions(run, it));
        let wanted = targets(run.program(), &goals);
        self.goals = goals;
        let Attempt { open, proof: Some(proof), workers, .. } = &mut self.attempts[index] else {
            return;
        };
        if let Some(left) = proof.open_targets() {
            open.retain(|target| left.contains_key(target));
        }
        let agendas = proof.agendas(&(&wanted & open));
        if agendas.is_empty() {
            workers.iter().for_each(|&(job, _)| run.queue.retire(job));
        }
        for (number, agenda) in agendas {
            let (job, sender) = &workers[number];
            if std::mem::take(&mut run.queue[*job].is_idle) {
                // The job may have been ended for lack of memory.
                _ = sender.send(agenda);
            }
        }
    }

    /// Reports the checks that no scenario fails, as found by `job`.
    fn report_inductive_proofs(&self, run: &mut Run<'_>, job: JobId) {
        let (program, attempts) = (run.program(), &self.attempts);
        let is_open = |target| attempts.iter().any(|attempt| attempt.open.contains(&target));
        let mut checks = self.goals.clone();
        checks.retain(|it| !run.decisions.is_settled(it) && !it.locations(program).any(is_open));
        if checks.is_empty() {
            return;
        }
        let proof = under_assumptions(run.decisions.checked, Outcome::proof());
        run.decisions.proved(&checks, &proof);
        let stage = StageReport {
            outcome: Some(proof.clone()),
            cpu_time: run.queue[Kind::Induction].jobs.iter().map(|it| it.report.cpu_time).sum(),
            ..run.queue[job].report.clone()
        };
        run.searches.push(SearchReport {
            found_by: Some(stage.name.clone()),
            stages: vec![stage],
            ..SearchReport::new(targets(program, &checks), proof)
        });
        run.block(&BTreeSet::new());
    }
}

/// Whether a check is not pending, but may yet be proved for some of the functions that reach it.
fn is_tried_for_single_functions(run: &Run<'_>, check: &Check) -> bool {
    run.features.contains(&Feature::TypeInvariants)
        && !check.kind.is_for_memory_domain()
        && (run.decisions.outcomes[&check.id].is_violation()
            || run.effort.set_aside.contains(&check.id) && !run.decisions.is_settled(check))
}

/// Starts a job that is idle until it is sent an agenda.
fn start_worker(
    run: &mut Run<'_>,
    cx: &Cx,
    conditions: Arc<Conditions>,
) -> Result<(JobId, Sender<Agenda>), Error> {
    let cache = run.verifier.incremental.as_ref().map(|it| Arc::clone(&it.refutations));
    let (sender, agendas) = mpsc::channel();
    let id = run.queue.add_job(Kind::Induction);
    run.queue[id].is_idle = true;
    run.queue.start(cx, id, move |job| {
        let mut worker = Worker::new(conditions, cache);
        while let Ok(agenda) = agendas.try_recv()
            && let Ok(replies) = worker.answer(&job.cx, agenda)
        {
            job.yielder.tell(Message::Replied(replies));
        }
        Ok(Default::default())
    })?;
    Ok((id, sender))
}

/// The driver, if the proof covers the program, and has type invariants or a small driver to work with.
fn driver_for_induction(run: &Run<'_>) -> Option<Arc<Driver>> {
    let checked = run.decisions.checked;
    let has_invariants = run.features.contains(&Feature::TypeInvariants);
    if checked.options.has_frames
        || checked.options.faults.contains(&Fault::UnwindingBound)
        || checked.options.faults.contains(&Fault::NonTermination)
        || checked.module.has_threads()
        || run.decisions.checks.iter().any(|check| check.kind == goal_kind())
        || run.interpreted.is_large && !has_invariants
    {
        return None;
    }
    let driver = Driver::of(run.program());
    (has_invariants || driver.has_loop_of_calls()).then(|| driver.into())
}
