// SPDX-License-Identifier: Apache-2.0
//! What is left to search once an unsupported construct is known to be reachable.
//!
//! No search can then end in a proof, and no counterexample can pass the construct. So only the checks
//! that may fail before it are worth any time. Abstract interpretation finds them, on a copy of the
//! program in which executions end at each unsupported construct.

use std::sync::Arc;
use std::time::Duration;

use algo_absint::{Feasible, PRECISIONS};
use cfa::{Op, Program};
use cpa_core::{Check, Cx, Outcome};

use crate::domains::{Analyser, RUNS_ON_MODULES};
use crate::search::{Run, is_limitation};

/// The part of the remaining time for that analysis, and the most time.
const PART: f64 = 0.15;
const MAX_TIME: Duration = Duration::from_secs(5);
/// The number of its passes.
const PASSES: usize = 4;

/// The locations that executions may reach without passing an unsupported construct.
pub(crate) struct Unobstructed {
    program: Arc<Program>,
    /// `None` if no pass has ended in time.
    feasible: Option<Feasible>,
}

impl Unobstructed {
    fn of(cx: &Cx, program: &Program) -> Self {
        let mut program = program.clone();
        let module = &mut Arc::make_mut(&mut program.derivation).module;
        let never = Op::Assume { cond: module.exprs.truth_const(false), truth: true };
        for edge in &mut module.graph.edges {
            if let Op::Unsupported { .. } = edge.op {
                edge.op = never.clone();
            }
        }
        let (program, mut feasible) = (Arc::new(program), None);
        let cx = cx.share(cx.remaining().map_or(MAX_TIME, |left| left.mul_f64(PART).min(MAX_TIME)));
        let mut analyser = Analyser::new(&program).expect(RUNS_ON_MODULES);
        for &precision in &PRECISIONS[..PASSES] {
            if analyser.refine(&cx, precision).is_err() {
                break;
            }
            feasible = Some(analyser.feasible());
        }
        Self { program, feasible }
    }

    fn may_fail(&self, check: &Check) -> bool {
        let Some(feasible) = &self.feasible else { return true };
        check.targets.iter().any(|&target| feasible.reaches(&self.program, target))
    }
}

impl Run<'_> {
    /// If an unsupported construct is known to be reachable, reports and removes the `checks` of which
    /// no search can find a violation. Returns their outcome.
    pub(crate) fn drop_obstructed(&mut self, cx: &Cx, checks: &mut Vec<&Check>) -> Option<Outcome> {
        let outcome = Outcome::unknown(self.decisions.obstacle.clone()?);
        let mut dropped = Vec::from_iter(checks.extract_if(.., |check| is_limitation(check)));
        if !checks.is_empty() {
            let program = self.decisions.program;
            let unobstructed =
                self.unobstructed.get_or_insert_with(|| Unobstructed::of(cx, program));
            dropped.extend(checks.extract_if(.., |check| !unobstructed.may_fail(check)));
        }
        self.decisions.report(&dropped, &outcome);
        Some(outcome)
    }
}
