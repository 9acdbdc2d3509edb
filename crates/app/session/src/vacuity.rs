// SPDX-License-Identifier: Apache-2.0
//! What a verdict does not say about a harness: unsatisfiable assumptions, and coverage goals.

use cfa::{CheckedModule, Mark};
use cfa_c::Loaded;
use cpa_core::Facts;
use report::{Goal, GoalStatus, SourceMap, Summary};
use steps::Steps;
use verifier::Condition;

use crate::Failure;
use crate::session::Session;

/// The fraction of the steps of a non-vacuous proof that is spent on checking its individual
/// assumptions. The budget is at least `LEAST_BRANCH_STEPS`.
const BRANCH_PART: f64 = 0.1;
const LEAST_BRANCH_STEPS: Steps = Steps::mega(250);

/// Tests whether a proof is vacuous, and adds warnings to `summary` about assumptions that no
/// execution satisfies. The budget for individual assumptions is derived from `steps_of_proof`, the
/// cost of the proof.
pub(crate) fn check(
    session: &Session,
    loaded: &Loaded,
    steps_of_proof: Steps,
    summary: &mut Summary,
) -> Result<(), Failure> {
    let for_branches = steps_of_proof.mul_f64(BRANCH_PART).max(LEAST_BRANCH_STEPS);
    let vacuity = session.verifier().vacuity(loaded, for_branches, &session.cancel)?;
    let checked = loaded.checked();
    // Unlike an assumption on one branch of a harness, a contract that nothing satisfies is never meant.
    let is_contract = |it: &Condition| matches!(it.mark, Mark::Precondition | Mark::ReplacedCall);
    summary.is_vacuous |= vacuity.is_total || vacuity.unsatisfiable.iter().any(is_contract);
    if vacuity.is_total {
        let entry = &checked.func(checked.module.main).name;
        let subject = match &**entry {
            c_contracts::ENTRY => "that returns".into(),
            entry => format!("of '{entry}'"),
        };
        let text = format!("TRUE is vacuous: the assumptions exclude every execution {subject}");
        summary.warnings.push(text);
    }
    let sources = SourceMap::new(loaded.checked());
    summary.warnings.extend(vacuity.unsatisfiable.iter().map(|it| warning(checked, &sources, it)));
    Ok(())
}

fn warning(checked: &CheckedModule, sources: &SourceMap<'_>, condition: &Condition) -> String {
    let contract = |func| {
        let function = checked.func(func);
        function.role.contract().map_or(&function.name, |contract| &contract.function)
    };
    let source = sources.excerpt(condition.span);
    let (place, text) = (&source.location, source.text());
    match condition.mark {
        Mark::Precondition => {
            format!("{place}: the precondition of '{}' is unsatisfiable", contract(condition.func))
        }
        Mark::ReplacedCall => {
            let call = checked
                .flow
                .calls()
                .find(|(link, _)| checked.edge(link.edge).span == condition.span);
            let callee = call.map(|(_, callee)| format!(" of '{}'", contract(callee)));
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
    loaded: &Loaded,
    facts: &Facts,
    summary: &mut Summary,
) -> Result<(), Failure> {
    let sources = SourceMap::new(loaded.checked());
    for (span, outcome) in session.verifier().cover(loaded, facts, &session.cancel)? {
        let goal = Goal::new(loaded.program(), &sources, span, &outcome);
        if !matches!(goal.status, GoalStatus::Satisfied(_)) {
            summary.warnings.push(goal.headline());
        }
        summary.goals.push(goal);
    }
    Ok(())
}
