// SPDX-License-Identifier: Apache-2.0
//! Sampled executions of the first block of a path.
//!
//! Samples only suggest candidates, which are checked later. Soft constraints steer inputs to small
//! random values, which makes coincidental equalities rare.

use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;
use std::collections::BTreeMap;

use crate::feasibility::ComposedPath;
use crate::query::Witness;
use crate::task::Task;
use smt::path::Stmt;
use smt::solver::CheckResult;
use smt::term::{Sort, SymId, TermId, Value};

/// The number of executions to sample.
const SAMPLES: usize = 6;

/// How often conflicting soft constraints are relaxed.
const MAX_ITERATIONS: usize = 6;

/// The symbol of the activation literals of soft constraints.
const SOFT: &str = "soft!";

/// The values of the variables at some point.
pub(crate) type State = BTreeMap<SymId, Value>;

/// Some states after the first block of the path.
pub(crate) fn states_after_first_block(task: &mut Task<'_>) -> Vec<State> {
    let composed = ComposedPath::new(task.terms, task.path);
    let runs = runs(task, &composed);
    runs.iter().map(|run| end_state(task, run)).collect()
}

/// The state after an execution of the first block.
fn end_state(task: &Task<'_>, run: &Witness) -> State {
    let mut state: State = run.initial.iter().cloned().collect();
    for step in &run.steps {
        let value = |t: TermId| task.terms.eval(t, &mut |sym, _| state[&sym].clone());
        let written = match task.path.dag(0).edges[step.edge].stmt {
            Stmt::Skip | Stmt::Assume(_) => None,
            Stmt::Assign(sym, t) => Some((sym, value(t))),
            Stmt::Havoc(sym) => step.input.clone().map(|input| (sym, input)),
        };
        state.extend(written);
    }
    state
}

/// A few executions of the first block.
fn runs(task: &mut Task<'_>, composed: &ComposedPath) -> Vec<Witness> {
    let choices = composed.choices(task.terms);
    task.solver.push();
    task.solver.assert(task.terms, composed.conditions[0]);
    let mut found = Vec::new();
    let mut rng = Pcg32::seed_from_u64(0);
    let guard = task.terms.symbol(SOFT, Sort::Bool);
    for sample in 0..SAMPLES {
        let mut soft_literals = Vec::with_capacity(choices.len());
        for (i, &choice) in choices.iter().enumerate() {
            let number = rng.random_range(0..64u128) + (i % 16) as u128 + 1;
            let Some(value) = value(task, choice, number) else { continue };
            let equal = task.terms.eq(choice, value);
            let literal =
                task.terms.var(guard, u32::try_from(sample * choices.len() + i + 1).unwrap_or(0));
            let soft = task.terms.implies(literal, equal);
            task.solver.assert(task.terms, soft);
            soft_literals.push(literal);
        }
        for _ in 0..MAX_ITERATIONS {
            match task.solver.check(task.terms, &soft_literals, &task.attempt) {
                CheckResult::Sat(model) => {
                    let run = composed.run(task.terms, &model);
                    found.extend(run.and_then(|run| run.walk(task.terms, task.path, 1)));
                    break;
                }
                CheckResult::Unsat(core) if core.is_empty() => break,
                CheckResult::Unsat(core) => {
                    let mut i = 0;
                    soft_literals.retain(|_| {
                        i += 1;
                        !core.contains(i - 1)
                    });
                }
                CheckResult::Unknown(_) => break,
            }
        }
        if found.is_empty() {
            break;
        }
    }
    task.solver.pop();
    found
}

/// The constant `number` in the sort of `var`, truncated or clamped to its range; `None` for
/// Booleans and arrays.
fn value(task: &mut Task<'_>, var: TermId, number: u128) -> Option<TermId> {
    match task.terms.sort(var) {
        Sort::Bool | Sort::Array { .. } => None,
        Sort::Bv(width) => Some(task.terms.bv(width, number)),
        Sort::Int => {
            let (sym, _) = task.terms.as_var(var)?;
            let (lo, hi) = task.terms.symbol_bounds(sym).unwrap_or((0, i128::MAX));
            Some(task.terms.int((number as i128).clamp(lo, hi)))
        }
    }
}
