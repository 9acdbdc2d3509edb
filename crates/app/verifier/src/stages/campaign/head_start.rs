// SPDX-License-Identifier: Apache-2.0
//! Runs the campaign of a large program before its module for proofs is loaded.
//!
//! That module takes longer to load than the executable, and a bug needs none of it. The worker is paused at the end
//! of its head start, and becomes the first job of the campaign in the run that follows.

use std::collections::BTreeSet;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, PoisonError};

use algo_fuzz::{Finding, Report};
use cfa::Property;
use cfa_vm::FailureKind;
use cpa_core::{CancelToken, Check, CheckId, CheckKind, Stop};
use steps::Steps;

use super::worker::{self, Batch, Message};
use super::{CampaignResults, LEADING_FACTOR, Testing};
use crate::features::{Feature, features_of_tests};
use crate::queue::{Entry, Profile, Quantum, Queue, Turn};
use crate::resources::Meter;
use crate::schedule::Kind;
use crate::{Error, Verifier};

/// A program with fewer edges in its executable is loaded for proofs in about a second.
const LEAST_EDGES: usize = 60_000;
/// The time for that, in steps for each edge.
const LOADING_STEPS: Steps = Steps::new(7_000);
/// On one core, the head start is at most so many times as long as the loading that it delays.
const FACTOR: u32 = 4;

/// A campaign that has had its head start.
pub struct HeadStart {
    /// The limit of the run that has ended the head start, if one has.
    pub limit: Option<Stop>,
    /// A run takes this over.
    pub(super) paused: Mutex<Option<Box<Paused>>>,
}

/// The worker, and what it has reported.
pub(super) struct Paused {
    pub(super) entry: Entry,
    pub(super) messages: Sender<Message>,
    pub(super) meter: Arc<Meter>,
    pub(super) findings: Vec<Finding>,
    pub(super) report: Option<Arc<Report>>,
}

impl HeadStart {
    pub(super) fn take(&self) -> Option<Paused> {
        self.paused.lock().unwrap_or_else(PoisonError::into_inner).take().map(|paused| *paused)
    }
}

/// What a head start has found so far.
#[derive(Default)]
pub struct EarlyResults {
    /// One check for each place and kind of failure, with the number of its position. They have no targets.
    pub checks: Vec<Check>,
    /// The test case that fails each of the checks, and the report.
    pub campaign: CampaignResults,
    /// The checks that have got a test case in the latest batch of runs.
    pub news: Vec<CheckId>,
}

impl EarlyResults {
    /// Lists a `finding`, unless the `property` permits it or a better one is listed for its check.
    fn add(&mut self, finding: &Finding, property: &Property, library: usize) {
        let kind = match finding.failure.kind {
            FailureKind::Fault(fault) if property.faults.contains(&fault) => {
                CheckKind::Fault(fault)
            }
            FailureKind::Assertion
                if property.calls.iter().any(|it| it == cfa::assertions::FAILURE) =>
            {
                CheckKind::Call(cfa::assertions::FAILURE.into())
            }
            FailureKind::Fault(_) | FailureKind::Assertion => return,
        };
        let span = finding.failure.span;
        // The chosen values of a run are shown by the operations of the module for proofs.
        if span.file as usize >= library || finding.choices.needs_harness(true) {
            return;
        }
        let position = self.checks.iter().position(|it| it.span == span && it.kind == kind);
        let id = CheckId(position.unwrap_or(self.checks.len()) as u32);
        if position.is_none() {
            self.checks.push(Check { id, kind, span, targets: Vec::new(), tests: Vec::new() });
        }
        if self.campaign.findings.get(&id).is_none_or(|it| finding.severity() < it.severity()) {
            self.campaign.findings.insert(id, finding.clone().into());
            self.news.push(id);
        }
    }
}

impl Verifier {
    /// Whether the campaign should have a [head start](Self::give_head_start).
    pub fn wants_head_start(&self) -> bool {
        self.testing.as_ref().is_some_and(|testing| {
            features_of_tests(self).contains(&Feature::BugsFirst)
                && !testing.plan.has_choices()
                && edges(testing) >= LEAST_EDGES
        })
    }

    /// Whether a head start has a core of its own, so that loading should go on meanwhile.
    pub fn has_spare_core(&self) -> bool {
        self.cores() > 1
    }

    /// Runs the campaign for as long as it finds new code, within a budget that suits the size of the program.
    /// `tell` gets the violations of the `property` after each batch of runs. `None` if there is no campaign.
    ///
    /// # Errors
    /// If the schedule is invalid, or the worker cannot be started or fails.
    pub fn give_head_start(
        &self,
        property: &Property,
        cancel: &CancelToken,
        mut tell: impl FnMut(&EarlyResults),
    ) -> Result<Option<HeadStart>, Error> {
        let features = &features_of_tests(self) | &BTreeSet::from([Feature::LargeProgram]);
        let mut stages = self.schedule()?.stages.into_iter();
        let stage = stages.find(|it| it.kind == Kind::Campaign && it.applies(&features));
        let stage = stage.filter(|stage| stage.first_round == 0);
        let (Some(stage), Some(testing)) = (stage, self.testing.clone()) else { return Ok(None) };
        let library = testing.plan.executable.module.library;
        let factor = if self.has_spare_core() { 1 } else { FACTOR };
        let budget = LOADING_STEPS * edges(&testing) as u32 * factor;

        let (cx, meter) = self.start(cancel);
        let (mut queue, (messages, receiver)) = (Queue::new(self, &meter), mpsc::channel());
        // Beside the loading, the growth of the process says nothing about the worker.
        queue.has_successor = !self.has_spare_core();
        queue.add_stage(stage, Profile::default());
        let id = queue.add_job(Kind::Campaign);
        queue[id].has_partial_results = true;
        queue.start(&cx, id, move |job| {
            worker::fuzz(job, &testing.plan, 0, &receiver);
            Ok(Default::default())
        })?;
        let (mut results, mut findings) = (EarlyResults::default(), Vec::new());
        results.campaign.takes_input = features.contains(&Feature::TestInput);
        let stop = |queue: &mut Queue<'_>, limit: &Stop| {
            Vec::from_iter(queue.stop(&[id], Some(limit)).into_iter().map(|(_, quantum)| quantum))
        };
        while queue[id].is_alive() {
            let account = &queue[Kind::Campaign].account;
            let is_behind = results.campaign.report.is_some()
                && account.steps >= (account.steps_at_reward * LEADING_FACTOR).max(budget / FACTOR);
            let is_refuted =
                self.until == crate::Until::FirstViolation && !results.checks.is_empty();
            let quanta: Vec<Quantum> = match cx.check() {
                Ok(())
                    if is_refuted || is_behind || account.steps >= budget || account.is_spent() =>
                {
                    break;
                }
                Ok(()) => match queue.take_turn(&cx, id, &[]) {
                    Turn::Done(quantum) => vec![*quantum],
                    Turn::MemoryPressure(_) => stop(&mut queue, &Stop::MemoryOut),
                    Turn::CutOff => Vec::new(),
                },
                Err(limit) => stop(&mut queue, &limit),
            };
            for quantum in quanta {
                queue.charge(&cx, id, &quantum);
                let Batch { findings: found, discoveries, report } =
                    match quantum.event.into_message() {
                        Ok(batch) => batch,
                        Err(event) => {
                            event.into_result()?;
                            continue;
                        }
                    };
                if discoveries.is_progress {
                    queue[Kind::Campaign].account.reward();
                }
                results.news.clear();
                found.iter().for_each(|finding| results.add(finding, property, library));
                findings.extend(found);
                results.campaign.report = report.map(Arc::new);
                tell(&results);
            }
        }
        if self.has_spare_core() {
            queue[id].memory = 0;
        }
        let (entry, report) = (queue.remove_stage(Kind::Campaign), results.campaign.report);
        let paused = Mutex::new(Some(Paused { entry, messages, meter, findings, report }.into()));
        Ok(Some(HeadStart { limit: cx.check().err(), paused }))
    }
}

fn edges(testing: &Testing) -> usize {
    testing.plan.executable.module.graph.edges.len()
}
