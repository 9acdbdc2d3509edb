// SPDX-License-Identifier: Apache-2.0
//! The stage in which [`prove_by_induction`] gets the checks that abstract interpretation has left.
//!
//! It is no engine of the search, since a slice lacks the proved checks, which are its assumptions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_bmc_sat::{FailedStep, InductionResult, prove_by_induction};
use cfa::{Fault, Op, Program};
use cpa_core::{Check, CheckId, Cx, Outcome, Stop};

use crate::decisions::under_assumptions;
use crate::features::Feature;
use crate::queue::{Event, JobId};
use crate::run::{Run, targets};
use crate::schedule::Kind;
use crate::vacuity::goal_kind;
use crate::{Error, SearchReport, StageReport};

/// Why the type invariants have not proved some checks. A run publishes it in its facts.
#[derive(Debug)]
pub struct InductionFailures {
    /// The counterexamples to induction. A search may have decided such a check since.
    pub steps: BTreeMap<CheckId, FailedStep>,
    /// What has prevented any proof, other than a limit.
    pub obstacle: Option<String>,
}

impl InductionFailures {
    fn new(program: &Program, checks: &[&Check], result: &InductionResult) -> Self {
        let step_of = |check: &&Check| {
            let step = check.locations(program).find_map(|node| result.failures.get(&node))?;
            Some((check.id, step.clone()))
        };
        let obstacle = match &result.stop {
            Some(Stop::GaveUp(why)) => Some(why.clone()),
            _ => None,
        };
        Self { steps: checks.iter().filter_map(step_of).collect(), obstacle }
    }
}

impl<'a> Run<'a> {
    /// Starts the proof of the open checks, if the program suits induction.
    pub(crate) fn start_induction(&mut self, cx: &Cx) -> Result<(), Error> {
        let Some(reachable) = self.reachable().filter(|_| self.suits_induction()) else {
            return Ok(());
        };
        let program = Arc::clone(self.program());
        let feasible = reachable.in_program(&program);
        let goals = targets(&program, &self.goals_of_induction());
        let id = self.queue.add_job(Kind::Induction);
        self.queue[id].has_partial_results = true;
        self.queue.start(cx, id, move |job| {
            let may_reach = |node| feasible.reaches(&program, node);
            let result = prove_by_induction(&mut job.cx, &program, &goals, &may_reach);
            job.yielder.pause(Event::Induction(result));
            Ok(Default::default())
        })
    }

    fn goals_of_induction(&self) -> Vec<&'a Check> {
        let mut checks = self.searchable();
        checks.retain(|check| check.locations(self.program()).next().is_some());
        checks
    }

    pub(crate) fn commit_induction(&mut self, job: JobId, event: Event) -> Result<(), Error> {
        let Event::Induction(result) = event else { return event.into_result() };
        let (program, mut checks) = (self.program(), self.goals_of_induction());
        if self.features.contains(&Feature::TypeInvariants) {
            self.facts.publish(Arc::new(InductionFailures::new(program, &checks, &result)));
        }
        checks.retain(|check| check.locations(program).all(|node| result.proved.contains(&node)));
        if checks.is_empty() {
            return Ok(());
        }
        let proof = under_assumptions(self.decisions.checked, Outcome::proof());
        self.decisions.proved(&checks, &proof);
        let stage = StageReport { outcome: Some(proof.clone()), ..self.queue[job].report.clone() };
        self.searches.push(SearchReport {
            found_by: Some(stage.name.clone()),
            stages: vec![stage],
            ..SearchReport::new(result.proved, proof)
        });
        self.block(&BTreeSet::new());
        Ok(())
    }

    /// Whether the proof covers the program, and has type invariants or a small driver to work with.
    fn suits_induction(&self) -> bool {
        let checked = self.decisions.checked;
        if checked.options.has_frames
            || checked.options.faults.contains(&Fault::UnwindingBound)
            || checked.options.faults.contains(&Fault::NonTermination)
            || checked.module.has_threads()
            || self.decisions.checks.iter().any(|check| check.kind == goal_kind())
        {
            return false;
        }
        self.features.contains(&Feature::TypeInvariants)
            || !self.passes.is_large && is_driver(self.program())
    }
}

/// Whether the entry function has a loop that reads an input and passes arguments to a function of the
/// program.
fn is_driver(program: &Program) -> bool {
    let is_input =
        |op: &Op| matches!(op, Op::Havoc { origin: cfa::HavocOrigin::Nondet { .. }, .. });
    let is_call = |op: &Op| {
        matches!(op, Op::Call { callee, args, .. }
            if !args.is_empty() && program.is_users(program.func(*callee).span))
    };
    let heads = program.loops.heads.iter().filter(|&&head| program.node(head).func == program.main);
    heads.filter_map(|&head| program.loops.of_head(head)).any(|id| {
        let edges = program.loops.get(id).body.iter().flat_map(|&node| &program.node(node).leaving);
        let mut operations = edges.map(|&edge| &program.edge(edge).op);
        operations.clone().any(is_input) && operations.any(is_call)
    })
}
