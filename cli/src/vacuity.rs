// SPDX-License-Identifier: Apache-2.0
//! What a verdict does not say about a harness: unsatisfiable assumptions, and coverage goals.

use std::sync::Arc;
use std::time::Duration;

use cfa::{Mark, Op, Program};
use cpa_core::Facts;
use report::coverage::{Goal, GoalStatus};
use report::source::SourceMap;
use report::summary::Summary;
use verifier::Condition;

use crate::Failure;
use crate::session::Session;

/// The most CPU time for deciding whether a proof is vacuous.
const VACUITY_TIME: Duration = Duration::from_secs(2);

/// If it is not, single assumptions get this part of the time so far, or else the least time.
const BRANCH_PART: f64 = 0.1;
const LEAST_BRANCH_TIME: Duration = Duration::from_millis(250);

/// The part of the remaining time for coverage goals.
const COVER_PART: f64 = 0.8;

/// Adds warnings about the assumptions of a proof.
pub(crate) fn check(
    session: &Session,
    program: &Arc<Program>,
    summary: &mut Summary,
) -> Result<(), Failure> {
    let mut verifier = session.verifier();
    let left = verifier.config.time_cpu;
    verifier.config.time_cpu = Some(left.map_or(VACUITY_TIME, |left| VACUITY_TIME.min(left / 2)));
    let for_branches = session.limits.cpu_time().mul_f64(BRANCH_PART).max(LEAST_BRANCH_TIME);
    let vacuity = verifier.vacuity(program, for_branches, &session.cancel)?;
    if vacuity.is_total {
        let entry = &program.func(program.main).name;
        let subject = match &**entry {
            c_contracts::ENTRY => "that returns".into(),
            entry => format!("of '{entry}'"),
        };
        let text = format!("TRUE is vacuous: the assumptions exclude every execution {subject}");
        summary.warnings.push(text);
    }
    let sources = SourceMap::new(program);
    summary.warnings.extend(vacuity.unsatisfiable.iter().map(|it| warning(program, &sources, it)));
    Ok(())
}

fn warning(program: &Program, sources: &SourceMap<'_>, condition: &Condition) -> String {
    let contract = |func| {
        let function = program.func(func);
        function.role.contract().map_or(&function.name, |contract| &contract.function)
    };
    let source = sources.excerpt(condition.span);
    let (place, text) = (&source.location, source.text());
    match condition.mark {
        Mark::Precondition => {
            format!("{place}: the precondition of '{}' is unsatisfiable", contract(condition.func))
        }
        Mark::ReplacedCall => {
            let mut edges = program.edges.iter().filter(|edge| edge.span == condition.span);
            let callee = edges.find_map(|edge| match edge.op {
                Op::Call { callee, .. } => Some(format!(" of '{}'", contract(callee))),
                _ => None,
            });
            format!(
                "{place}: the postcondition{} is unsatisfiable at this call, so nothing after it \
                 is checked",
                callee.unwrap_or_default()
            )
        }
        Mark::Alternative => format!(
            "{place}: `{text}` never holds where the assumption needs it, so those cases are not checked"
        ),
        Mark::Assumption
        | Mark::Cover
        | Mark::Satisfied
        | Mark::Obligation
        | Mark::IterationStart
        | Mark::IterationEnd => {
            format!("{place}: `{text}` never holds, so nothing after it is checked")
        }
    }
}

/// Adds the results of the coverage goals, with a warning for each that is not satisfied.
pub(crate) fn cover(
    session: &Session,
    program: &Arc<Program>,
    facts: &Facts,
    summary: &mut Summary,
) -> Result<(), Failure> {
    let mut verifier = session.verifier();
    verifier.config.time_cpu = verifier.config.time_cpu.map(|left| left.mul_f64(COVER_PART));
    let sources = SourceMap::new(program);
    for (span, outcome) in verifier.cover(program, facts, &session.cancel)? {
        let goal = Goal::new(&sources, span, &outcome);
        if !matches!(goal.status, GoalStatus::Satisfied(_)) {
            summary.warnings.push(goal.headline());
        }
        summary.goals.push(goal);
    }
    Ok(())
}
