// SPDX-License-Identifier: Apache-2.0
//! What is left to search once an unsupported construct is known to be reachable.
//!
//! No search can then end in a proof, and no counterexample can pass the construct. So only the checks
//! that may fail before it are worth any time. Abstract interpretation finds them, on a copy of the
//! program in which executions end at each unsupported construct. The results in the facts of the run
//! do not tell, since there executions go on from such a construct in any state.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Op, Program};
use cfa_passes::Loaded;
use cpa_core::{Check, CheckId, Cx, Outcome};
use steps::Steps;

use super::Search;
use crate::Error;
use crate::decisions::is_limitation;
use crate::run::Run;

/// The step budget of the analysis that finds the checks which may fail before any unsupported
/// construct.
const MAX_STEPS: Steps = Steps::giga(1);
/// The number of passes of the analysis that finds the checks which may fail before any unsupported
/// construct.
const PASSES: usize = 5;

impl Search<'_> {
    /// If an unsupported construct is known to be reachable, removes from `checks` the limitations
    /// and the checks that can fail only after such a construct, since no search could show them
    /// violated. Reports them as unknown.
    pub(super) fn drop_obstructed(
        &mut self,
        run: &mut Run<'_>,
        cx: &Cx,
        checks: &mut Vec<&Check>,
    ) -> Result<(), Error> {
        let Some(obstacle) = run.decisions.obstacle.clone() else { return Ok(()) };
        let mut dropped = Vec::from_iter(checks.extract_if(.., |check| is_limitation(check)));
        if !checks.is_empty() && self.obstructed.is_none() {
            self.obstructed = Some(find_obstructed(run, cx)?);
        }
        if let Some(obstructed) = &self.obstructed {
            dropped.extend(checks.extract_if(.., |check| obstructed.contains(&check.id)));
        }
        run.decisions.report(&dropped, &Outcome::unknown(obstacle));
        Ok(())
    }
}

/// The checks that no execution fails without first passing an unsupported construct, according
/// to the passes that finish in time.
fn find_obstructed(run: &Run<'_>, cx: &Cx) -> Result<BTreeSet<CheckId>, Error> {
    let mut program = Program::clone(run.program());
    let module = &mut Arc::make_mut(&mut program.checked).module;
    let never = Op::Assume { cond: module.exprs.truth_const(false), truth: true };
    for edge in &mut module.graph.edges {
        if let Op::Unsupported { construct } = &edge.op
            && !run.decisions.covers(construct)
        {
            edge.op = never.clone();
        }
    }
    let loaded = Loaded::from(&Arc::new(program));
    let cx = cx.share(cx.left_of_share().map_or(MAX_STEPS, |left| MAX_STEPS.min(left / 4)));
    let result = run.verifier.interpret(&cx, &run.meter, &loaded, 1..=PASSES)?;
    let Some(result) = result else { return Ok(BTreeSet::new()) };
    let is_obstructed =
        |check: &&Check| check.targets.iter().all(|&target| !result.reachable.reaches(target));
    Ok(run.decisions.open().filter(is_obstructed).map(|check| check.id).collect())
}
