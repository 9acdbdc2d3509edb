// SPDX-License-Identifier: Apache-2.0
//! Sampled executions of a feasible prefix of a path.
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

/// Executions of the first blocks of a path.
#[derive(Default)]
pub(crate) struct Samples {
    runs: Vec<Witness>,
}

impl Samples {
    /// Samples the longest feasible proper prefix.
    pub(crate) fn new(task: &mut Task<'_>) -> Self {
        let composed = ComposedPath::new(task.terms, task.path);
        // Usually only the last block is infeasible; otherwise bisect.
        let (mut few, mut many) = (0, composed.conditions.len().min(task.path.len() - 1));
        let (mut best, mut next) = (Vec::new(), many);
        for _ in 0..5 {
            if few == many {
                break;
            }
            let found = runs(task, &composed, next);
            if found.is_empty() {
                many = next - 1;
            } else {
                (few, best) = (next, found);
            }
            next = (few + many).div_ceil(2);
        }
        Samples { runs: best }
    }

    /// Replays the samples, continuing past their end where possible. Calls `at_edge` for each
    /// outgoing edge of a visited node and `at_cut` for each cut reached.
    pub(crate) fn replay(
        &self,
        task: &Task<'_>,
        mut at_edge: impl FnMut(usize, u32, &State),
        mut at_cut: impl FnMut(usize, &State),
    ) {
        let path = task.path;
        for run in &self.runs {
            let mut state: State = run.initial.iter().cloned().collect();
            let mut steps = run.steps.iter();
            let (mut block, mut node) = (0, 0);
            while block < path.len() {
                let dag = path.dag(block);
                if node == dag.nodes - 1 {
                    if block < path.len() - 1 {
                        at_cut(block, &state);
                    }
                    (block, node) = (block + 1, 0);
                    continue;
                }
                let outs = path.graphs[block].outs(node);
                for &e in outs {
                    at_edge(block, e, &state);
                }
                let value = |t: TermId| task.terms.eval(t, &mut |sym, _| state[&sym].clone());
                let (edge, input) = match steps.next() {
                    Some(step) => (step.edge as u32, step.input.clone()),
                    None => {
                        let open = outs.iter().find(|&&e| match dag.edges[e as usize].stmt {
                            Stmt::Assume(cond) => value(cond) == Value::Bool(true),
                            Stmt::Skip | Stmt::Assign(..) => true,
                            Stmt::Havoc(_) => false,
                        });
                        match open {
                            Some(&e) => (e, None),
                            None => break,
                        }
                    }
                };
                let written = match dag.edges[edge as usize].stmt {
                    Stmt::Skip | Stmt::Assume(_) => None,
                    Stmt::Assign(sym, t) => Some((sym, value(t))),
                    Stmt::Havoc(sym) => input.map(|v| (sym, v)),
                };
                state.extend(written);
                node = dag.edges[edge as usize].to;
            }
        }
    }
}

/// Some states after the first block of the path.
pub(crate) fn states_after_first_block(task: &mut Task<'_>) -> Vec<State> {
    let (composed, mut states) = (ComposedPath::new(task.terms, task.path), Vec::new());
    let runs = runs(task, &composed, 1);
    let at_cut = |cut, state: &State| states.extend((cut == 0).then(|| state.clone()));
    Samples { runs }.replay(task, |_, _, _| {}, at_cut);
    states
}

/// A few executions of the first blocks.
fn runs(task: &mut Task<'_>, composed: &ComposedPath, blocks: usize) -> Vec<Witness> {
    let choices = composed.choices(task.terms);
    task.solver.push();
    for &condition in &composed.conditions[..blocks] {
        task.solver.assert(task.terms, condition);
    }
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
                    found.extend(run.and_then(|run| run.walk(task.terms, task.path, blocks)));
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

/// A constant of the variable's sort.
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
