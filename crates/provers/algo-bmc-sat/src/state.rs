// SPDX-License-Identifier: Apache-2.0
//! Symbolic states and their merging.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::{Scope, VarId};
use sat_circuit::Word;
use steps::Cost;

use crate::executor::Executor;
use crate::memory::{Block, Location};
use crate::path_condition::PathCondition;

/// Merging two symbolic states, for each variable and object.
const SYMBOLIC_MERGE_COST: Cost = Cost::new(31);

pub(crate) type Values = BTreeMap<VarId, Word>;

#[derive(Clone, Default)]
pub(crate) struct State {
    pub(crate) path: PathCondition,
    /// The live variables of the current function.
    pub(crate) locals: Values,
    pub(crate) globals: Rc<Values>,
    /// The blocks that have been written.
    pub(crate) memory: Rc<BTreeMap<Location, Rc<Block>>>,
    /// The addresses of the dynamic objects that may have been allocated.
    pub(crate) allocated: Rc<BTreeSet<u64>>,
}

impl Executor<'_> {
    pub(crate) fn get(&mut self, state: &State, var: VarId) -> Word {
        match state.locals.get(&var).or_else(|| state.globals.get(&var)) {
            Some(&word) => state.path.simplify(self.circuit, word),
            None => self.fresh(self.program.var(var).ty.bits),
        }
    }

    pub(crate) fn set(&self, state: &mut State, var: VarId, value: Word) {
        match self.program.var(var).scope {
            Scope::Global => Rc::make_mut(&mut state.globals).insert(var, value),
            Scope::Local(_) => state.locals.insert(var, value),
        };
    }

    /// Merges the states of disjoint paths into one state. The paths that diverged last are merged
    /// first.
    pub(crate) fn merge_all(&mut self, mut states: Vec<State>) -> Option<State> {
        states.sort_by(|a, b| a.path.cmp(&b.path));
        let mut prefixes =
            Vec::from_iter(states.windows(2).map(|pair| pair[0].path.common_prefix(&pair[1].path)));
        while let Some(at) = (0..prefixes.len()).max_by_key(|&at| prefixes[at]) {
            prefixes.remove(at);
            let other = states.remove(at + 1);
            self.merge(&mut states[at], &other);
        }
        states.pop()
    }

    fn merge(&mut self, state: &mut State, other: &State) {
        let selector = state.path.merge(self.circuit, &other.path);
        self.merge_values(selector, &mut state.locals, &other.locals);
        if state.globals != other.globals {
            self.merge_values(selector, Rc::make_mut(&mut state.globals), &other.globals);
        }
        if !Rc::ptr_eq(&state.memory, &other.memory) {
            self.merge_memory(selector, state, other);
        }
        if state.allocated != other.allocated {
            Rc::make_mut(&mut state.allocated).extend(&*other.allocated);
        }
    }

    fn merge_memory(&mut self, selector: Word, state: &mut State, other: &State) {
        steps::charge(SYMBOLIC_MERGE_COST, state.memory.len());
        let differs = |a: &State, b: &State| {
            let changed = a.memory.iter().filter(|(at, block)| {
                b.memory.get(at).is_none_or(|other| !Rc::ptr_eq(block, other))
            });
            Vec::from_iter(changed.map(|entry| *entry.0))
        };
        let added = other.memory.keys().filter(|at| !state.memory.contains_key(at));
        for location in [differs(state, other), added.copied().collect()].concat() {
            let [ours, theirs] = [&*state, other].map(|state| state.memory.get(&location).cloned());
            let merged = match (ours, theirs) {
                // The object was allocated on one of the paths.
                (Some(only), None) | (None, Some(only))
                    if !self.exists(state, location) || !self.exists(other, location) =>
                {
                    only
                }
                (ours, theirs) => {
                    let [ours, theirs] = [ours, theirs].map(Option::unwrap_or_default);
                    self.merge_blocks(location, selector, [&ours, &theirs]).into()
                }
            };
            Rc::make_mut(&mut state.memory).insert(location, merged);
        }
    }

    fn exists(&self, state: &State, location: Location) -> bool {
        location.base < self.program.heap_start() || state.allocated.contains(&location.base)
    }

    fn merge_values(&mut self, selector: Word, ours: &mut Values, theirs: &Values) {
        steps::charge(SYMBOLIC_MERGE_COST, theirs.len());
        for (&var, &value) in theirs {
            ours.entry(var).or_insert_with(|| self.fresh(self.circuit.width(value)));
        }
        for (var, value) in ours {
            let other =
                theirs.get(var).copied().unwrap_or_else(|| self.fresh(self.circuit.width(*value)));
            *value = self.circuit.ite(selector, *value, other);
        }
    }
}
