// SPDX-License-Identifier: Apache-2.0
//! Sampled executions of the first block of a path.
//!
//! Samples only suggest candidates, which are checked later. Soft constraints steer inputs to small
//! random values, which makes coincidental equalities rare.

use std::collections::{BTreeMap, BTreeSet};

use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;
use smt::solver::CheckResult;
use smt::term::{Evaluator, Sort, SymId, TermId, Value};

use crate::task::Task;

/// The number of executions to sample.
const SAMPLES: usize = 6;

/// How often conflicting soft constraints are relaxed.
const MAX_ITERATIONS: usize = 6;

/// The values of the variables at some point.
pub(crate) type State = BTreeMap<SymId, Value>;

/// The initial value of a variable, or an input.
type Instance = (SymId, u32);

/// Some states after the first block of the path.
pub(crate) fn states_after_first_block(task: &mut Task<'_>) -> Vec<State> {
    let Some(formula) = &task.path.formulas[0] else { return Vec::new() };
    let symbols = task.path.symbols(task.terms);
    let results = Vec::from_iter(symbols.iter().map(|&sym| formula.value(task.terms, sym)));
    let constrained = task.terms.symbols(formula.pc);
    let instances = &constrained | &task.terms.symbols_of_all(&results);
    let mut evaluator = Evaluator::new(task.terms, &results);
    let (mut states, mut rng) = (Vec::new(), Pcg32::seed_from_u64(0));
    task.solver.push();
    task.solver.assert(task.terms, formula.pc);
    for _ in 0..SAMPLES {
        let wanted = random_values(task, &instances, &mut rng);
        if let Some(solved) = solve_near(task, &constrained, &wanted) {
            let terms = &*task.terms;
            let mut value = |sym, index| {
                let unconstrained = || terms.as_value(*wanted.get(&(sym, index))?);
                let value = solved.get(&(sym, index)).cloned().or_else(unconstrained);
                value.unwrap_or_else(|| terms.default_value(sym))
            };
            let values = evaluator.run(terms, &mut value);
            states.extend(values.map(|values| symbols.iter().copied().zip(values).collect()));
        }
        if states.is_empty() {
            break;
        }
    }
    task.solver.pop();
    states
}

/// A small random constant for each instance that is a number.
fn random_values(
    task: &mut Task<'_>,
    instances: &BTreeSet<Instance>,
    rng: &mut Pcg32,
) -> BTreeMap<Instance, TermId> {
    let draw = |(position, &(sym, index)): (usize, &Instance)| {
        let number = rng.random_range(0..64u128) + (position % 16) as u128 + 1;
        let var = task.terms.var(sym, index);
        Some(((sym, index), value(task, var, number)?))
    };
    instances.iter().enumerate().filter_map(draw).collect()
}

/// Values of the `constrained` instances that satisfy the solver's assertions, and of which many are
/// the `wanted` ones.
fn solve_near(
    task: &mut Task<'_>,
    constrained: &BTreeSet<Instance>,
    wanted: &BTreeMap<Instance, TermId>,
) -> Option<BTreeMap<Instance, Value>> {
    let equation = |&(sym, index): &Instance| {
        let var = task.terms.var(sym, index);
        Some(task.terms.eq(var, *wanted.get(&(sym, index))?))
    };
    let mut soft = Vec::from_iter(constrained.iter().filter_map(equation));
    for _ in 0..MAX_ITERATIONS {
        match task.solver.check(task.terms, &soft, &task.attempt) {
            CheckResult::Sat(model) => {
                let value =
                    |&(sym, i): &Instance| Some(((sym, i), model.value(task.terms, sym, i)?));
                return constrained.iter().map(value).collect();
            }
            CheckResult::Unsat(core) if !core.is_empty() => {
                let kept = (0..soft.len()).filter(|&position| !core.contains(position));
                soft = kept.map(|position| soft[position]).collect();
            }
            CheckResult::Unsat(_) | CheckResult::Unknown(_) => break,
        }
    }
    None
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
