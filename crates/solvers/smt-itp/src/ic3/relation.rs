// SPDX-License-Identifier: Apache-2.0
//! One-step reachability queries about a block.

use smt::path::PathFormula;
use smt::solver::{CheckResult, Limits, Solver};
use smt::{Error, TermId, Terms};

use super::justify::State;

/// The result of a one-step reachability query.
#[derive(Debug)]
pub(crate) enum StepResult {
    /// Unreachable, with the positions of the target literals in the core.
    Blocked(Vec<usize>),
    /// Reachable from this state, which includes the inputs.
    Reachable(State),
    /// The solver gave up.
    Unknown(String),
}

/// Searches for a transition of a block from the conjunction `before` to the conjunction `after`.
pub(crate) fn step(
    terms: &mut Terms,
    solver: &mut dyn Solver,
    block: &PathFormula,
    (before, after): (&[TermId], &[TermId]),
    limits: &Limits,
) -> StepResult {
    let after: Vec<TermId> = after.iter().map(|&t| block.instantiate(terms, t)).collect();
    if let Some(i) = after.iter().position(|&t| t == TermId::FALSE) {
        return StepResult::Blocked(vec![i]);
    }
    if before.contains(&TermId::FALSE) {
        return StepResult::Blocked(Vec::new());
    }
    solver.push();
    solver.assert(terms, block.pc);
    // The target comes last, so that the core has only the literals that `before` does not imply.
    let result = match solver.check(terms, &[before, &after].concat(), limits) {
        CheckResult::Unsat(core) => StepResult::Blocked(
            core.indices().iter().filter_map(|i| i.checked_sub(before.len())).collect(),
        ),
        CheckResult::Sat(model) => {
            let reads = terms.symbols_of_all(&[&after[..], &[block.pc]].concat());
            match model.assignment(terms, &Vec::from_iter(reads)) {
                Some(state) => StepResult::Reachable(state),
                None => StepResult::Unknown(Error::Inexpressible.to_string()),
            }
        }
        CheckResult::Unknown(why) => StepResult::Unknown(why),
    };
    solver.pop();
    result
}
