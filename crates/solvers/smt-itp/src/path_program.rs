// SPDX-License-Identifier: Apache-2.0
//! The path program of a path: its locations, connected by its blocks (Beyer, Henzinger, Majumdar and
//! Rybalchenko, *Path Invariants*, 2007). It has all unwindings of the path's loops as executions.

use std::collections::BTreeMap;

use itertools::Itertools;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;
use smt::{Evaluator, PathFormula, Sort, SymId, TermId, Terms, Value};

use crate::samples::{State, states_after_first_block};
use crate::task::Task;

/// The most blocks of one random execution.
const MAX_STEPS: usize = 300;
/// How often inputs are drawn for one step before an execution ends.
const ATTEMPTS: usize = 6;
/// The most term nodes that are evaluated for all executions together.
const MAX_WORK: usize = 300_000;

/// A block between two locations. `None` is the start or the end of the path.
#[derive(Clone, Copy)]
pub(crate) struct Transition<'p> {
    pub(crate) from: Option<u32>,
    pub(crate) to: Option<u32>,
    pub(crate) formula: &'p PathFormula,
    /// The position in the path where the block first occurs.
    pub(crate) block: usize,
}

/// Identifies a path program across paths.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Key(Vec<TransitionKey>);

#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
struct TransitionKey {
    from: Option<u32>,
    to: Option<u32>,
    condition: TermId,
    assignments: Vec<(SymId, TermId)>,
}

impl Transition<'_> {
    fn key(&self) -> TransitionKey {
        let (condition, assignments) = (self.formula.pc, self.formula.assignments().collect());
        TransitionKey { from: self.from, to: self.to, condition, assignments }
    }
}

/// The program that consists of the distinct blocks of a path, in which visits of the same location
/// are identified, so that loops reappear. The transitions are ordered by their keys.
pub(crate) struct PathProgram<'p> {
    pub(crate) transitions: Vec<Transition<'p>>,
}

impl<'p> PathProgram<'p> {
    /// The path program of a task; `None` if a block has no execution.
    pub(crate) fn of(task: &Task<'p>) -> Option<Self> {
        let mut found = BTreeMap::new();
        for (block, formula) in task.path.formulas.iter().enumerate() {
            let from = block.checked_sub(1).map(|cut| task.location(cut));
            let to = (block + 1 < task.path.len()).then(|| task.location(block));
            let transition = Transition { from, to, formula: formula.as_ref()?, block };
            found.entry(transition.key()).or_insert(transition);
        }
        Some(PathProgram { transitions: found.into_values().collect() })
    }

    pub(crate) fn key(&self) -> Key {
        Key(self.transitions.iter().map(Transition::key).collect())
    }
}

/// A transition compiled for execution.
struct Executable {
    to: u32,
    /// Evaluates the path condition, then the values of `written`.
    evaluator: Evaluator,
    written: Vec<SymId>,
    size: usize,
}

/// The states that random executions of the path program reach at each location.
pub(crate) fn sample(task: &mut Task<'_>, transitions: &[Transition]) -> BTreeMap<u32, Vec<State>> {
    let (starts, first) = (states_after_first_block(task), task.location(0));
    let terms = &*task.terms;
    let compile = |transition: &Transition| {
        let (written, values): (Vec<_>, Vec<_>) = transition.formula.assignments().unzip();
        let roots: Vec<TermId> = [transition.formula.pc].into_iter().chain(values).collect();
        let (evaluator, size) = (Evaluator::new(terms, &roots), terms.size_of_all(&roots));
        Some((transition.from?, Executable { to: transition.to?, evaluator, written, size }))
    };
    let mut leaving = transitions.iter().filter_map(compile).into_group_map();
    let (mut states, mut rng) = (BTreeMap::<_, Vec<_>>::new(), Pcg32::seed_from_u64(0));
    let work = MAX_WORK / starts.len().max(1);
    for start in starts {
        let (mut next, mut work) = (Some((first, start)), work);
        for _ in 0..MAX_STEPS {
            let Some((location, state)) = next else { break };
            let choices = leaving.entry(location).or_default();
            choices.shuffle(&mut rng);
            next = (0..ATTEMPTS).cartesian_product(0..choices.len()).find_map(|(_, choice)| {
                work = work.checked_sub(choices[choice].size)?;
                choices[choice].run(terms, &state, &mut rng)
            });
            states.entry(location).or_default().push(state);
        }
    }
    states
}

impl Executable {
    /// The successor of a state for random inputs, if they satisfy the path condition.
    fn run(&mut self, terms: &Terms, state: &State, rng: &mut Pcg32) -> Option<(u32, State)> {
        let mut value = |sym, index| match (state.get(&sym), terms.symbol_sort(sym)) {
            (Some(value), _) if index == 0 => value.clone(),
            (_, Sort::Bool) => Value::Bool(rng.random()),
            // Zero is frequent, because many inputs are conditions.
            (_, Sort::Bv(width)) => {
                let bits = if rng.random_ratio(1, 4) { 0 } else { rng.random_range(1..32) };
                Value::Bv { width, bits: bits % (1 << width.min(8)) }
            }
            (_, Sort::Int | Sort::Array { .. }) => terms.default_value(sym),
        };
        let mut values = self.evaluator.run(terms, &mut value)?.into_iter();
        values.next().filter(|holds| *holds == Value::Bool(true))?;
        let mut next = state.clone();
        next.extend(self.written.iter().copied().zip(values));
        Some((self.to, next))
    }
}
