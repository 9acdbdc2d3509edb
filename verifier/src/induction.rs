// SPDX-License-Identifier: Apache-2.0
//! The turn in which [`prove_by_induction`] gets the checks that abstract interpretation has left.
//!
//! It is no stage of the portfolio, since a slice lacks the proved checks, which are its assumptions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_bmc_sat::{FailedStep, InductionResult, prove_by_induction};
use cfa::{Fault, FunctionRole, Op, Program};
use cpa_core::{Check, CheckId, Cx, Outcome, Stop};
use steps::Steps;

use crate::decisions::under_assumptions;
use crate::run::targets;
use crate::schedule::Opening;
use crate::search::Run;
use crate::vacuity::goal_kind;
use crate::{Activity, SearchReport, StageReport, Until};

const NAME: &str = "induction over calls";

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

impl Run<'_> {
    /// Tries to prove the open checks by induction, once in a run and if the program suits that.
    pub(crate) fn try_induction(&mut self, cx: &Cx, opening: &Opening) {
        if self.has_tried_induction || self.is_finished() || cx.check().is_err() {
            return;
        }
        let Some(steps) = self.induction_steps(opening) else { return };
        let program = self.program();
        let Some(feasible) = self.reachable().map(|it| it.in_program(program)) else { return };
        self.has_tried_induction = true;
        self.verifier.observer.begins(Activity::Search);
        let start = cx.elapsed();
        let mut checks = self.searchable();
        checks.retain(|check| check.locations(program).next().is_some());
        let may_reach = |node| feasible.reaches(program, node);
        let goals = targets(program, &checks);
        let result = prove_by_induction(&mut cx.share(steps), program, &goals, &may_reach);

        if self.has_type_invariants() {
            self.facts.publish(Arc::new(InductionFailures::new(program, &checks, &result)));
        }
        checks.retain(|check| check.locations(program).all(|node| result.proved.contains(&node)));
        if checks.is_empty() {
            return;
        }
        let proof = under_assumptions(self.decisions.checked, Outcome::proof());
        self.decisions.proved(&checks, &proof);
        let stage = StageReport {
            name: NAME.into(),
            outcome: Some(proof.clone()),
            cpu_time: cx.elapsed().saturating_sub(start),
            ..StageReport::default()
        };
        let report = SearchReport::new(result.proved, proof);
        self.searches.push(SearchReport {
            found_by: Some(NAME.into()),
            stages: vec![stage],
            ..report
        });
        self.block(&BTreeSet::new());
    }

    /// The budget of the proof; `None` if it is not to be tried now.
    fn induction_steps(&self, opening: &Opening) -> Option<Steps> {
        let checked = self.decisions.checked;
        if checked.options.has_frames
            || checked.options.faults.contains(&Fault::UnwindingBound)
            || checked.options.faults.contains(&Fault::NonTermination)
            || checked.module.has_threads()
            || self.decisions.checks.iter().any(|check| check.kind == goal_kind())
        {
            return None;
        }
        if self.has_type_invariants() {
            return opening.induction_with_invariants;
        }
        let is_promising = self.verifier.until == Until::AllDecided
            && self.has_read_all_passes(opening)
            && !self.passes.is_large
            && is_driver(self.program());
        opening.induction.filter(|_| is_promising)
    }

    /// In a program without frames, only the invariants of types are enforced.
    fn has_type_invariants(&self) -> bool {
        let mut functions = self.decisions.checked.module.funcs.iter();
        functions.any(|function| matches!(function.role, FunctionRole::Enforcement(_)))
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
