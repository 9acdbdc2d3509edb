// SPDX-License-Identifier: Apache-2.0
//! Non-incremental satisfiability queries, decided by a sequential portfolio.
//!
//! Each query gets a fresh solver. Z3 preprocesses only formulas without scopes and assumptions,
//! and on whole-program formulas that saves more than the repeated translation costs.

use std::time::Duration;

use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use cpa_predicate::manager::limits;
use smt::solver::{CheckResult, Limits, Model, Solver};
use smt::{Term, TermId};
use smt_algebra::InIntegers;
use smt_algebra::finite_domain::{FiniteDomainSolver, Progress};

/// The timeout for the formula with nonlinear terms abstracted.
const LINEARISED_TIMEOUT: Duration = Duration::from_millis(500);

/// Timeouts of the first bit-vector attempt and of the subsequent integer attempt.
const BITVECTOR_TIMEOUT: Duration = Duration::from_millis(100);
const INTEGER_TIMEOUT: Duration = Duration::from_millis(400);
/// The timeout of the integer attempt for formulas with arrays, where it comes first.
const INTEGER_ARRAY_TIMEOUT: Duration = Duration::from_millis(100);

/// The initial budgets of the finite-domain solver and the SMT solver, and their growth factor.
const INITIAL_STEPS: u64 = 400_000;
const INITIAL_SLICE: Duration = Duration::from_millis(250);
const GROWTH: u32 = 4;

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

/// Decides the conjunction of `formulas` and passes a model to `read`. `timeout` applies to each
/// solver call.
///
/// # Errors
/// If `cx` stops the run.
pub fn ask<T>(
    cx: &Cx,
    manager: &mut Manager,
    formulas: &[TermId],
    timeout: Option<Duration>,
    read: impl FnOnce(&mut Manager, &Model<'_>) -> T,
) -> Result<Answer<T>, Stop> {
    cx.check()?;
    let formula = simplified(manager, formulas);
    let limits = limited(cx, timeout);
    if refuted(Manager::path_solver, manager, formula, &limits) {
        return Ok(Answer::Unsat);
    }
    let mut read = read;
    if let Some(integers) = integers(manager, formula) {
        // Bit-vector and integer reasoning have complementary strengths; array indices are usually
        // easier as integers.
        let mut time = INTEGER_ARRAY_TIMEOUT;
        if !manager.terms.has_array(formula) {
            match decide(
                Manager::path_solver,
                manager,
                formula,
                &limits.at_most(BITVECTOR_TIMEOUT),
                read,
            ) {
                Ok(answer) => return Ok(answer),
                Err((_, unread)) => read = unread,
            }
            cx.check()?;
            time = INTEGER_TIMEOUT;
        }
        let mut solver = manager.integer_solver();
        solver.assert(&manager.terms, integers.formula);
        match solver.check(&manager.terms, &[], &limits.at_most(time)) {
            CheckResult::Unsat(_) => return Ok(Answer::Unsat),
            CheckResult::Sat(model) => {
                let bits = integers.model_of_bits(&manager.terms, &model);
                let is_model = |bits: &Model<'_>| bits.holds(&manager.terms, formula) == Some(true);
                if let Some(bits) = bits.filter(is_model) {
                    return Ok(Answer::Sat(read(manager, &bits)));
                }
            }
            CheckResult::Unknown(_) => {}
        }
    }
    let answer = decide(Manager::path_solver, manager, formula, &limits, read)
        .unwrap_or_else(|(answer, _)| answer);
    cx.check()?;
    Ok(answer)
}

/// An over-approximation in linear integer arithmetic; `None` for nonlinear formulas.
fn integers(manager: &mut Manager, formula: TermId) -> Option<InIntegers> {
    if smt_algebra::has_product(&manager.terms, formula) {
        return None;
    }
    smt_algebra::in_integers(&mut manager.terms, formula)
}

/// Like [`ask`], for unrollings. Without a timeout, the SMT solver alternates with a finite-domain
/// solver.
pub(crate) fn ask_unrolled<T>(
    cx: &Cx,
    manager: &mut Manager,
    formulas: &[TermId],
    timeout: Option<Duration>,
    mut read: impl FnOnce(&mut Manager, &Model<'_>) -> T,
) -> Result<Answer<T>, Stop> {
    cx.check()?;
    let formula = simplified(manager, formulas);
    let new_solver = Manager::unrolling_solver;
    if refuted(new_solver, manager, formula, &limited(cx, timeout)) {
        return Ok(Answer::Unsat);
    }
    let stopped = || cx.check().is_err();
    let (mut steps, mut slice) = (INITIAL_STEPS, INITIAL_SLICE);
    let mut search = match timeout {
        None => FiniteDomainSolver::new(&mut manager.terms, formula, &stopped),
        Some(_) => None,
    };
    while let Some(domains) = &mut search {
        match domains.run(&manager.terms, steps, &stopped) {
            Progress::Found(found) => {
                let model = Model::new(found);
                if model.holds(&manager.terms, formula) == Some(true) {
                    return Ok(Answer::Sat(read(manager, &model)));
                }
                break;
            }
            // Only the SMT solver is trusted with unsatisfiability.
            Progress::Exhausted => break,
            Progress::Stopped => cx.check()?,
        }
        match decide(new_solver, manager, formula, &limits(cx).at_most(slice), read) {
            Ok(answer) => return Ok(answer),
            Err((_, unread)) => read = unread,
        }
        cx.check()?;
        (steps, slice) = (steps.saturating_mul(GROWTH.into()), slice.saturating_mul(GROWTH));
    }
    let answer = decide(new_solver, manager, formula, &limited(cx, timeout), read)
        .unwrap_or_else(|(answer, _)| answer);
    cx.check()?;
    Ok(answer)
}

fn limited(cx: &Cx, timeout: Option<Duration>) -> Limits {
    let limits = limits(cx);
    timeout.map_or_else(|| limits.clone(), |timeout| limits.at_most(timeout))
}

fn simplified(manager: &mut Manager, formulas: &[TermId]) -> TermId {
    let formula = manager.terms.and_all(formulas);
    smt_algebra::by_cases(&mut manager.terms, formula)
}

/// Whether a formula is unsatisfiable even with its nonlinear terms abstracted.
fn refuted(
    new_solver: fn(&Manager) -> Box<dyn Solver>,
    manager: &mut Manager,
    formula: TermId,
    limits: &Limits,
) -> bool {
    if let Term::False = manager.terms.get(formula) {
        return true;
    }
    let hard = smt_algebra::needs_circuits(&manager.terms, formula);
    hard && smt_algebra::without_products(&mut manager.terms, formula).is_some_and(|free| {
        let mut solver = new_solver(manager);
        solver.assert(&manager.terms, free);
        solver.check(&manager.terms, &[], &limits.at_most(LINEARISED_TIMEOUT)).is_unsat()
    })
}

/// Runs one solver; an unknown answer returns `read` for the next attempt.
fn decide<T, R: FnOnce(&mut Manager, &Model<'_>) -> T>(
    new_solver: fn(&Manager) -> Box<dyn Solver>,
    manager: &mut Manager,
    formula: TermId,
    limits: &Limits,
    read: R,
) -> Result<Answer<T>, (Answer<T>, R)> {
    let mut solver = new_solver(manager);
    solver.assert(&manager.terms, formula);
    match solver.check(&manager.terms, &[], limits) {
        CheckResult::Sat(model) => Ok(Answer::Sat(read(manager, &model))),
        CheckResult::Unsat(_) => Ok(Answer::Unsat),
        CheckResult::Unknown(why) => Err((Answer::Unknown(why), read)),
    }
}
