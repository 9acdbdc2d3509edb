// SPDX-License-Identifier: Apache-2.0
//! The [`Opening`] of a schedule, and what the passes of abstract interpretation mean for the checks.
//!
//! The passes are one stage, which the portfolio runs alone or among the stages of a search. It
//! publishes a [`PassResult`] in the facts of the run after each pass.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use algo_absint::{PRECISIONS, PassResult};
use cfa::NodeId;
use cpa_core::domain::Domain;
use cpa_core::{Check, CheckId, CheckKind, Cx, Outcome, Reason, Stop};
use cpa_memory::MemoryDomain;

use crate::decisions::under_assumptions;
use crate::features::Feature;
use crate::run::targets;
use crate::schedule::Opening;
use crate::search::Run;
use crate::{Activity, Alarm, AlarmCause, Error, SearchReport};

/// The time of which a turn gets its share, if there is more.
const MAX_TIME: Duration = Duration::from_secs(600);
/// A search is not started with less time than this for each edge, which its set-up would take.
const TIME_PER_EDGE: Duration = Duration::from_micros(30);
/// That does not apply up to this many edges.
const SMALL_PROGRAM: usize = 100_000;

/// How far abstract interpretation has come in a run.
#[derive(Default)]
pub(crate) struct Passes<'a> {
    /// The number of passes that the opening consists of; 0 once it is over.
    pub(crate) awaited: usize,
    /// The number of passes that a turn has asked for. Later ones race with the other stages of a
    /// search, so they only prove targets, and do not decide which code counts as dead.
    requested: usize,
    /// The result of the latest requested pass.
    pub(crate) latest: Option<Arc<PassResult>>,
    /// The checks that they have proved.
    pub(crate) proved: Vec<&'a Check>,
    /// Those of them that no execution gets to.
    pub(crate) dead: BTreeSet<CheckId>,
    pub(crate) alarms: BTreeMap<CheckId, Alarm>,
}

impl Run<'_> {
    /// Takes the turns of the opening, and then searches the checks that are still open.
    pub(crate) fn open_and_search(
        &mut self,
        cx: &Cx,
        opening: &Opening,
        features: &BTreeSet<Feature>,
    ) -> Result<(), Error> {
        self.passes.awaited = opening.passes();
        let stage = self.schedule.stages.iter().find(|stage| stage.name == opening.stage);
        self.make_resident(cx, stage.expect("a schedule has the stage of its opening").clone());
        for turn in opening.turns(features) {
            let left = cx.remaining().map_or(MAX_TIME, |left| left.min(MAX_TIME));
            let cx = &cx.share(left.mul_f64(turn.share));
            if let Some(passes) = turn.passes {
                self.passes.requested = self.passes.requested.max(passes);
                self.run_resident(cx, passes)?;
                if turn.required && self.completed_passes() < passes && !self.is_finished() {
                    self.skip_to_pass(opening.passes());
                    // A modular pass keeps the functions that it has completed.
                    self.read_passes();
                    break;
                }
            } else {
                self.search_rest(cx)?;
            }
            let read = self.passes.latest.as_ref().map_or(0, |result| result.passes);
            if read >= opening.passes() || self.is_finished() {
                break;
            }
        }
        self.passes.awaited = 0;
        if self.is_finished() { Ok(()) } else { self.search_rest(cx) }
    }

    /// The number of passes that have ended, in this run or in one whose facts it has.
    pub(crate) fn completed_passes(&self) -> usize {
        self.facts.results::<PassResult>().last().map_or(0, |result| result.passes)
    }

    /// Whether no further pass or search is of use.
    pub(crate) fn is_finished(&self) -> bool {
        !self.searches.is_empty() && self.decisions.open().next().is_none() || self.is_refuted()
    }

    /// Reports the checks that a new pass has proved, and describes the others.
    pub(crate) fn read_passes(&mut self) {
        let read = self.passes.latest.as_ref().map_or(0, |result| result.passes);
        let is_new = |result: &Arc<PassResult>| {
            read < result.passes && result.passes <= self.passes.requested
        };
        let Some(result) = self.facts.results().filter(is_new).last() else { return };
        let (program, feasible) = (self.decisions.program, &result.feasible);
        let reaches = |node: &NodeId| feasible.reaches(program, *node);
        let (open, proved): (Vec<&Check>, Vec<&Check>) =
            self.decisions.open().partition(|check| check.targets.iter().any(reaches));
        if result.domain == MemoryDomain::NAME {
            // A later pass may remove the doubt about an access.
            let all = [&self.passes.proved[..], &proved].concat();
            self.note_independent(&result, &all);
        }
        self.report_proofs(&proved);
        self.passes.proved.extend(proved);

        // An operation may be executed on a path that bypasses its guard.
        let taken = program.edge_ids().filter(|&edge| feasible.contains(edge));
        let executed = HashSet::<_>::from_iter(taken.map(|edge| program.edge(edge).span));
        for check in &self.passes.proved {
            if !check.tests.iter().any(reaches)
                && !executed.contains(&check.span)
                && !self.decisions.is_concurrent(check)
            {
                self.passes.dead.insert(check.id);
            }
        }

        let alarm = |check: &&Check| {
            let mut reached = check.targets.iter().filter(|target| reaches(target));
            let found = reached.find_map(|target| result.alarms.get(target));
            let cause = if matches!(check.kind, CheckKind::Fault(_)) {
                AlarmCause::NotAnalysed
            } else {
                AlarmCause::Reachable
            };
            (check.id, found.cloned().unwrap_or(Alarm { cause, known: String::new() }))
        };
        self.passes.alarms = open.iter().map(alarm).collect();
        let all = self.decisions.outcomes.len();
        self.log(&format!("Abstract interpretation leaves {} of {all} checks open", open.len()));
        self.passes.latest = Some(result);
        self.block(&BTreeSet::new());
    }

    /// Notes which proofs by the memory domain hold whatever threads and handlers do. Only the modular
    /// pass analyses the functions that those may run for all arguments and all memory.
    fn note_independent(&mut self, result: &PassResult, proved: &[&Check]) {
        let program = self.decisions.program;
        let is_modular = |result: &Arc<PassResult>| {
            result.domain == MemoryDomain::NAME && PRECISIONS[result.passes - 1].is_modular
        };
        let modular = self.facts.results().find(is_modular);
        let mut found = Vec::new();
        for check in proved {
            // Behind a call that no execution makes, every target counts as unreachable.
            let is_proved_by = |pass: &Arc<PassResult>| {
                let reaches = |node| pass.feasible.reaches(program, node);
                let is_entered = |&node: &NodeId| {
                    program
                        .func(program.node(node).func)
                        .body
                        .is_some_and(|body| reaches(body.entry))
                };
                check.targets.iter().chain(&check.tests).all(is_entered)
                    && !check.targets.iter().copied().any(reaches)
                    && !pass.doubtful_accesses.contains(&check.span)
            };
            let is_independent = if self.decisions.is_concurrent(check) {
                modular.as_ref().is_some_and(is_proved_by)
            } else {
                !result.doubtful_accesses.contains(&check.span)
            };
            if is_independent {
                found.push(check.id);
            }
        }
        self.decisions.note_independent(found);
    }

    /// Reports checks as proved by a pass. Consecutive passes share one report.
    fn report_proofs(&mut self, proved: &[&Check]) {
        let proof = under_assumptions(self.decisions.program, Outcome::proof());
        self.decisions.proved(proved, &proof);
        let found_by = self.schedule.opening.as_ref().map(|opening| opening.stage.clone());
        match self.searches.last_mut() {
            Some(last) if last.found_by == found_by && last.stages.is_empty() => {
                last.targets.extend(targets(proved));
            }
            _ => {
                let report = SearchReport::new(targets(proved), proof);
                self.searches.push(SearchReport { found_by, ..report });
            }
        }
    }

    /// Searches the open checks on the program without the guards that are proved.
    fn search_rest(&mut self, cx: &Cx) -> Result<(), Error> {
        let (program, open) = (self.decisions.program, Vec::from_iter(self.decisions.open()));
        let edges = program.edges.len();
        if edges > SMALL_PROGRAM
            && cx.remaining().is_some_and(|left| left < TIME_PER_EDGE * edges as u32)
        {
            self.decisions.report(&open, &Outcome::unknown(Reason::Stopped(Stop::Timeout)));
            return Ok(());
        }
        self.verifier.observer.begins(Activity::Slicing);
        let residual = match self.feasible() {
            Some(feasible) => {
                Arc::new(program.without_proved_guards(|edge| feasible.contains(edge)))
            }
            None => Arc::clone(program),
        };
        self.decide(cx, &residual, &open)
    }
}
