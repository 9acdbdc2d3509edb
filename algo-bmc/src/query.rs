// SPDX-License-Identifier: Apache-2.0
//! One-shot satisfiability queries about whole unrollings.
//!
//! Each query gets a fresh solver and is one assertion, which lets the solver simplify all of it.

use cpa_core::{Cx, Stop};
use cpa_predicate::{Manager, limits};
use smt::TermId;
use smt::solver::{CheckResult, Model, Solver};
use steps::Steps;

/// The answer to a query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer<T> {
    /// Satisfiable, with the data read from the model.
    Sat(T),
    /// Unsatisfiable.
    Unsat,
    /// Undecided, with the solver's reason.
    Unknown(String),
}

/// Decides the conjunction of `formulas` and passes a model to `read`. `max_steps` applies to each
/// solver call.
///
/// # Errors
/// If `cx` stops the run.
pub fn ask<T>(
    cx: &Cx,
    manager: &mut Manager,
    formulas: &[TermId],
    max_steps: Option<Steps>,
    read: impl FnOnce(&mut Manager, &Model<'_>) -> T,
) -> Result<Answer<T>, Stop> {
    let solver = manager.path_solver();
    decide(cx, solver, manager, formulas, max_steps, read)
}

/// Like [`ask`], with the solver for unrollings.
pub(crate) fn ask_unrolled<T>(
    cx: &Cx,
    manager: &mut Manager,
    formulas: &[TermId],
    max_steps: Option<Steps>,
    read: impl FnOnce(&mut Manager, &Model<'_>) -> T,
) -> Result<Answer<T>, Stop> {
    let solver = manager.unrolling_solver();
    decide(cx, solver, manager, formulas, max_steps, read)
}

fn decide<T>(
    cx: &Cx,
    mut solver: Box<dyn Solver>,
    manager: &mut Manager,
    formulas: &[TermId],
    max_steps: Option<Steps>,
    read: impl FnOnce(&mut Manager, &Model<'_>) -> T,
) -> Result<Answer<T>, Stop> {
    cx.check()?;
    let formula = manager.terms.and_all(formulas);
    let formula = smt_algebra::by_cases(&mut manager.terms, formula, &limits(cx));
    solver.assert(&manager.terms, formula);
    let limits = match max_steps {
        Some(max_steps) => limits(cx).at_most(max_steps),
        None => limits(cx),
    };
    let answer = match solver.check(&mut manager.terms, &[], &limits) {
        CheckResult::Sat(model) => Answer::Sat(read(manager, &model)),
        CheckResult::Unsat(_) => Answer::Unsat,
        CheckResult::Unknown(why) => Answer::Unknown(why),
    };
    cx.check()?;
    Ok(answer)
}
